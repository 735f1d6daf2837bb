// Knows the other workers that have rules of affinity, and exchanges notes with single workers. A note is an object with a
// `kind`. Notes travel through the children in order, so no client can forge one.
'use strict';
const { EventEmitter } = require('node:events');
const { performance } = require('node:perf_hooks');
const v8 = require('node:v8');
const { Condition, within } = require('./waits.cjs');
const { warn, warnOnce } = require('../../base/warnings.cjs');
const { keySearchMs, workerAnswerMs } = require('../../base/timeouts.cjs');

/** @typedef {{ id: string, socketName: string, isStarting: boolean, isStopping: boolean }} Peer */

/** The ends of a stopped worker's connections may arrive later than the news that it has gone. */
const afterStopMs = 1000;
/** Keeps a worker that has ended together with this worker's child from blocking new keys. */
const returnWaitMs = 2000;
/** Keeps a silent member from suppressing the warning of missing rules. */
const countTimeoutMs = 5000;
const warningIntervalSeconds = 60;

/** Emits `lost` with a worker's id when notes to or from that worker may be lost, and without an id for all workers. */
class Workers extends EventEmitter {
  /** @type {import('../../server/child.cjs').Child | undefined} */
  child;
  ownId = '';
  /** @type {Peer[]} */
  peers = [];
  /** It is notified of each new list of peers. */
  changes = new Condition();
  /** @type {Map<string, (note: any, sender: string) => unknown>} by kind; the result answers `ask` */
  handlers = new Map();
  /** @type {Map<number, { worker: string, resolve: (answer?: any) => void }>} */
  #questions = new Map();
  #lastNumber = 0;
  #secondsToCheck = Infinity;
  #rollEndsAt = 0;
  /** @type {Peer[]} the list before `peers` */
  #formerPeers = [];
  /** The number of peers at the end of the last child, and the time until which they are awaited. */
  #awaited = { count: 0, until: 0 };

  /** The workers that take new keys. */
  get stayingIds() {
    return this.peers.filter(({ isStopping }) => !isStopping).map(({ id }) => id);
  }

  /** @param {string} worker */
  isOnHost(worker) {
    return Boolean(this.child?.upgrades.hasSibling(this.peers.find(({ id }) => id === worker)?.socketName));
  }

  /** True while another worker stops, and shortly after it has gone. */
  get isRolling() {
    return performance.now() < this.#rollEndsAt;
  }

  /** True while a new child lacks workers that the last one had. If their children have ended too, nobody knows their keys. */
  get missesPeers() {
    const { count, until } = this.#awaited;
    return performance.now() < until && this.peers.filter(({ isStarting }) => !isStarting).length < count;
  }

  /** Resolves when `missesPeers` is false. */
  async awaitPeers() {
    while (this.missesPeers) {
      const { until } = this.#awaited;
      await this.changes.until(() => !this.missesPeers || this.#awaited.until !== until, until - performance.now());
    }
  }

  /** A child reads nothing until it has joined, which may take long. The other new children join at about the same time. */
  onNewChild() {
    if (!this.missesPeers) return;
    const awaited = this.#awaited;
    awaited.until = performance.now() + keySearchMs;
    this.child?.afterRoundTrip(() => {
      awaited.until = performance.now() + returnWaitMs;
      this.changes.notify();
    });
  }

  /** @type {(worker: string) => boolean} true if the worker stops, or has just ended after a stop */
  hasStopped(worker) {
    return [...this.peers, ...this.#formerPeers].some(({ id, isStopping }) => id === worker && isStopping);
  }

  /** @type {(worker: string, note: object) => void} */
  tell(worker, note) {
    const payload = v8.serialize(note);
    this.child?.link.toChild.tellWorker(worker, payload);
  }

  /** @type {(worker: string, note: any, timeoutMs?: number) => Promise<any>} resolves to nothing if no answer comes */
  async ask(worker, note, timeoutMs = workerAnswerMs) {
    if (!this.child) return undefined;
    const question = ++this.#lastNumber;
    this.tell(worker, { ...note, question });
    const pendingAnswer = new Promise((resolve) => this.#questions.set(question, { worker, resolve }));
    const outcome = await within(pendingAnswer.then((answer) => ({ answer })), timeoutMs);
    this.#questions.delete(question);
    if (!outcome) {
      warnOnce('limit_reached', `limit reached: another worker has not answered in time, so a "${note.kind}" is given up`);
    }
    return outcome?.answer;
  }

  /** @type {(sender: string, payload: Buffer) => Promise<void>} */
  async onNote(sender, payload) {
    const note = v8.deserialize(payload);
    if (note.kind === 'answer') return this.#questions.get(note.question)?.resolve(note.answer);
    const answer = this.handlers.get(note.kind)?.(note, sender);
    if (note.question) this.tell(sender, { kind: 'answer', question: note.question, answer: await answer });
  }

  /** @param {string} [lostWorker] is missing if this worker's child has ended */
  onLost(lostWorker) {
    if (!lostWorker) {
      // A child may end before it has found the peers of the one before it.
      const count = Math.max(this.missesPeers ? this.#awaited.count : 0, this.peers.splice(0).length);
      this.#awaited = { count, until: performance.now() + returnWaitMs };
      this.changes.notify();
    }
    for (const { worker, resolve } of this.#questions.values()) if (!lostWorker || worker === lostWorker) resolve();
    this.emit('lost', lostWorker);
  }

  /** @type {(ownId: string, peers: Peer[], otherCount: number) => void} */
  onList(ownId, peers, otherCount) {
    this.ownId = ownId;
    this.#formerPeers = this.peers;
    this.peers = peers;
    const hasStoppingPeer = peers.some(({ isStopping }) => isStopping);
    this.#rollEndsAt = hasStoppingPeer ? Infinity : Math.min(this.#rollEndsAt, performance.now() + afterStopMs);
    this.#secondsToCheck = otherCount > 0 ? 2 : Infinity;
    this.changes.notify();
  }

  /** Warns of workers without rules. Jobs and other servers are members too, but do not answer the request for receipts. */
  onSecond() {
    if (--this.#secondsToCheck > 0) return;
    this.#secondsToCheck = warningIntervalSeconds;
    const { peers } = this;
    this.child?.requestReceipts(countTimeoutMs, (outcome) => {
      const count = (outcome?.items.length ?? 0) - peers.length;
      if (count <= 0 || peers !== this.peers) return;
      warn('rules_missing',
        `${count} of the other workers ${count === 1 ? 'has' : 'have'} no rules of affinity, so a key can be served in `
        + 'several places. Give all workers the same rules');
    });
  }
}

exports.Workers = Workers;
