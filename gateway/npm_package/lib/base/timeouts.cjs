// The durations that depend on each other, in milliseconds. The assertions at the end say in which order they must expire.
// A duration that depends on no other stands in the file that uses it.
'use strict';
const assert = require('node:assert');

const timeouts = Object.freeze({
  // -- `gossamer run` --

  /** A worker reports its status this often. */
  reportMs: 500,
  /** A new worker must last this long, because code that listens and then throws must not replace code that works. */
  trialMs: 2000,
  /** A new worker has this time to open the further ports of the old workers. */
  missingPortMs: 30_000,
  /** Keeps code that never listens from blocking a reload for ever. */
  startMsMax: 120_000,
  /** The primary kills a worker that is silent for this time, or that has not ended this long after its listeners' signal. */
  hangMs: 45_000,

  // -- signals and the exit --

  /** A signal to the whole process group arrives within this time, and the application must not get a second one. */
  groupSignalMs: 100,
  /** A terminal and a launcher may both pass on one signal. Only a later repetition counts as a second signal. */
  repeatedSignalMs: 1000,
  /** A signal ends a process whose event loop makes no progress for this time, as it would without a listener. */
  stuckMs: 5000,
  /** Keeps a child that hangs from blocking its process's exit, or the start of the next child. */
  childExitMs: 10_000,
  /** After the server has closed, clients that keep reading have this time for their last events. */
  readersMs: 15_000,

  // -- a retiring worker --

  /** A busy connection ends with its next response within this time. Closing it instead could cut a request off. */
  keepAliveMs: 1000,
  /** The time over which a worker closes its clients, so that they do not all reconnect at once. Many clients take longer. */
  spreadMs: 5000,
  /** The usual time between two closes. Admitting clients at this pace costs a successor about a fifth of a core. */
  closeGapMs: 10,
  /** Keeps a client that never falls silent from staying on the old code. */
  busyClientMs: 5000,
  /** A client that was closed between two polls fetches its last events within this time. */
  lastPollMs: 2000,
  /** Some handlers never ack, and some middleware drops events. Without a pending promise, neither is awaited for longer. */
  owedAckMs: 10_000,
  /** A listener that returns no promise may still have begun work, which gets this time. */
  hiddenWorkMs: 10_000,
  /** A retiring worker without affinity has this time for its work, unless `reload --drain` says otherwise. */
  drainMs: 60_000,
  /** The same after SIGTERM, unless `run --drain` says otherwise. */
  stopMs: 5000,
  /** A connection that was accepted just before the worker left its port sends its request within this time. */
  firstRequestMs: 250,
  /** Keeps the requests of a worker whose time is up from delaying it further. */
  lastRequestsMs: 2000,
  /** A proxy does not repeat a POST that meets a close, so it should close first. Most do so after 60 idle seconds. */
  proxyMs: 65_000,
  /** Keeps a game that never ends from keeping the old code for ever. */
  keysDrainMs: 3_600_000,

  // -- affinity --

  /** Keeps a rule that hangs from holding a client's packets for ever. */
  ruleMs: 5000,
  /** The same for the rule `load`, which may read a large document. */
  loadMs: 10_000,
  /** A closed server frees its keys after this time, although its process has not exited. */
  closedKeysMs: 15_000,
  /** Keeps a client from waiting for ever for a holder that declines it. */
  keySearchMs: 20_000,
  /** Keeps a silent worker from holding a client for ever. */
  workerAnswerMs: 30_000,
  /** Keeps middleware that never decides from holding a client's packets. It is Socket.IO's default for `connectTimeout`. */
  admissionMs: 45_000,
  /** Keeps a request or middleware that never answers from delaying `save`. */
  pendingWorkMs: 2000,
  /** After a signal, a key's handover waits this long for the work that its clients have begun, before it pauses the key. */
  stopWorkMs: 3000,
  /** In a reload, a paused key waits this long for its last handlers. */
  pausedWorkMs: 10_000,
  /** Keeps one silent worker from using up the time of all keys of a handover. */
  takerAnswerMs: 5000,
  /** Keeps a `save` or `restore` that hangs from blocking the stop. */
  handoverMs: 60_000,
});

const dockerKillMs = 10_000;

/** @type {(reason: string, ...durations: number[]) => void} */
const assertOrder = (reason, ...durations) => assert(durations.every((ms, i) => i === 0 || durations[i - 1] < ms), reason);

assertOrder('a trial sees several reports, and a missing port fails a start before its limit does',
  2 * timeouts.reportMs, timeouts.trialMs, timeouts.missingPortMs, timeouts.startMsMax);
assertOrder("the primary's order and the group's signal count as one", timeouts.groupSignalMs, timeouts.repeatedSignalMs);
assertOrder('a stuck worker ends by itself before its primary kills it', timeouts.stuckMs, timeouts.hangMs);
assertOrder('the primary does not kill a worker that waits for its child',
  timeouts.childExitMs + timeouts.readersMs, timeouts.hangMs);
assertOrder("a client's last poll may come on a new connection", timeouts.keepAliveMs, timeouts.lastPollMs);
assertOrder('the last busy client finishes its work within a drain',
  timeouts.spreadMs + timeouts.busyClientMs + 2 * timeouts.owedAckMs + timeouts.hiddenWorkMs, timeouts.drainMs);
assertOrder('a stop leaves time for the last polls, and for the exit before Docker kills the container',
  timeouts.firstRequestMs, timeouts.keepAliveMs, timeouts.stopMs / 2, timeouts.stopMs, dockerKillMs);
assertOrder('a search outlasts a closed server that keeps the key', timeouts.closedKeysMs, timeouts.keySearchMs);
assertOrder('a search outlasts a stop that keeps the key for hidden work', timeouts.hiddenWorkMs, timeouts.keySearchMs);
assertOrder('a search outlasts the loading of its key', timeouts.loadMs, timeouts.keySearchMs);
assertOrder('a handover after a signal begins before Docker kills the container',
  timeouts.stopWorkMs + timeouts.pendingWorkMs, dockerKillMs);
assertOrder('a front outlasts the rule and the search of another worker',
  timeouts.ruleMs + timeouts.keySearchMs, timeouts.workerAnswerMs);
assertOrder('a search outlasts the pause of a key whose first taker is silent',
  timeouts.pendingWorkMs, timeouts.pausedWorkMs + timeouts.takerAnswerMs, timeouts.keySearchMs, timeouts.handoverMs);

module.exports = timeouts;
