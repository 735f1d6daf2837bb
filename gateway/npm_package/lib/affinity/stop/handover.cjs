// Gives the keys of a stopping worker to workers that stay, with the rules `save` and `restore`.
//
//     the old holder: pauses the key, saves it ── restore ──> the new holder restores it
//     the old holder: closes the key's clients ── commit ──> the new holder holds the key
//
// The clients stay until the value is restored, because many `disconnect` handlers delete an empty game. If no worker restores
// a key, it goes on here. If a commit fails, the saved value is sent again.
//
// A connection may use several keys, and its `disconnect` handlers may change them all. So all are saved before it closes.
//
// Limits: a value has at most `valueBytesMax`, and all keys together get `handoverMs`, in a reload after the wait for work.
// A worker that does not answer for `takerAnswerMs` is passed over only if there is another, because a key that is not handed
// over ends with this worker.
'use strict';
const { performance } = require('node:perf_hooks');
const { setTimeout: delay } = require('node:timers/promises');
const { unpack } = require('../../base/values.cjs');
const { pauseAfterWork } = require('./key_work.cjs');
const { applicationKey } = require('../keys/rules.cjs');
const { packState } = require('../keys/saved_state.cjs');
const { Condition, within } = require('../keys/waits.cjs');
const { noteLoss } = require('../../process/exit_code.cjs');
const { awaitsKeys } = require('../../process/stop_state.cjs');
const { warn, warnOnce } = require('../../base/warnings.cjs');
const { drainMs: usualDrainMs, handoverMs, stopWorkMs, takerAnswerMs } = require('../../base/timeouts.cjs');

/**
 * @typedef {import('../keys/keys.cjs').HeldKey} HeldKey
 * @typedef {object} Copy A key's saved value with the worker that has restored it. It is empty if the key has no state.
 * @property {Buffer} [value]
 * @property {string} [worker]
 * @property {string} [problem] says why the key stays here
 */

const valueBytesMax = 32 << 20;
const sendingBytesMax = 16 << 20;
const concurrentKeysMax = 128;
/** Keeps a key whose commit is really lost from waiting for its new holder's announcement. */
const announcementWaitMs = 1500;
/** Keeps a slow worker from delaying the choice among those that have answered. */
const otherTakersWaitMs = 50;
/** With this pace, a few clients do not take the whole time of a spread. */
const paceMsMax = 10;
const overdueText = `the handover has taken ${handoverMs / 1000} s`;

/** @type {(failure: any) => string} */
const textOf = (failure) => String(failure?.message ?? failure);

class Handover {
  /** @type {Promise<import('../../../index.d.cts').HandoverResult> | undefined} */
  running;
  /** @type {Map<string, number>} the workers that have said that they take keys, each with the number of its keys */
  #takers = new Map();
  /** @type {Promise<void> | undefined} */
  #takerSearch;
  /**
   * The keys of other workers that wait for their commit.
   * @type {Map<string, { sender: string, restored: Promise<string>, aborted?: Promise<void> }>}
   */
  #incoming = new Map();
  /** @type {Map<HeldKey, string>} */
  #reportedProblems = new Map();
  /** @type {Map<HeldKey, Promise<Copy>>} the keys that are under way */
  #copies = new Map();
  /** @type {Map<HeldKey, boolean>} for each key of this run, true if it is saved and restored, and false if that has failed */
  #copiedEntries = new Map();
  /** @type {HeldKey[]} the keys that wait for their handover, with the next one last */
  #queue = [];
  /** @type {Map<object, Set<HeldKey>> | undefined} the keys of each connection, while keys are handed over */
  #entriesByRouter;
  /** It is notified when a worker answers, or an incoming key ends. */
  #progress = new Condition();
  #sendingBytes = 0;
  #deadline = 0;
  #workLimits = { startedAt: 0, deadline: 0, awaitsStreams: false };
  /** The time by which each client of a key delays the next key. */
  #paceMs = 0;
  #nextKeyAt = 0;
  /** @type {WeakSet<HeldKey>} */
  #endingEntries = new WeakSet();
  /** After a worker has been lost, the search for takers goes on until this time, because a child may be restarting. */
  #searchDeadline = 0;
  #affinity;
  #keys;
  #workers;

  /** @param {import('../affinity.cjs').Affinity} affinity */
  constructor(affinity) {
    this.#affinity = affinity;
    this.#keys = affinity.keys;
    this.#workers = affinity.workers;
    const { handlers } = this.#workers;
    handlers.set('takesKeys', () => this.#takesKeys && { keyCount: this.#keys.held.size });
    handlers.set('restore', ({ key, value }, sender) => this.#restore(sender, key, value));
    handlers.set('commit', ({ key, tenure }) => this.#commit(key, tenure));
    handlers.set('abort', ({ key }, sender) => this.#abort(sender, key));
    this.#workers.on('lost', (worker) => {
      for (const [key, { sender }] of this.#incoming) this.#abort(worker ?? sender, key);
    });
  }

  /** True if a stop must wait for `run`. */
  get isAwaited() {
    const { drain, rules: { save, drainMs } } = this.#affinity;
    return Boolean(this.#workers.child?.hasCluster) && awaitsKeys({
      isHandingOver: Boolean(this.running), saves: Boolean(save), keyCount: this.#keys.held.size + this.#incoming.size, drainMs,
      isDraining: drain.isRunning, isDrained: drain.isOver,
    });
  }

  /** @returns {Promise<unknown> | undefined} like `run`, but nothing if there is nothing to wait for */
  beforeStop() {
    if (this.isAwaited) return this.run().then(() => this.#drainKept()).then(() => this.warnOfEndingKeys());
    if (!this.#workers.child?.hasCluster) return undefined;
    this.#keys.setStopping(true);
    this.warnOfEndingKeys();
    return undefined;
  }

  /** True if the last handover has left keys here. They drain, as they would without `save`. */
  get hasFailed() {
    return this.#reportedProblems.size > 0;
  }

  #drainKept() {
    const { drain, rules } = this.#affinity;
    return this.hasFailed && rules.drainMs && !drain.isOver ? this.#drain() : undefined;
  }

  /** A stop passes here several times, so a key causes only one warning. A failed handover has its own. */
  warnOfEndingKeys() {
    if (!this.#workers.child?.hasCluster || this.#affinity.rules.load) return;
    const entries = this.#affinity.dependents.endingKeys
      .filter((entry) => !this.#endingEntries.has(entry) && !this.#reportedProblems.has(entry));
    for (const entry of entries) this.#endingEntries.add(entry);
    if (entries.length === 0) return;
    warn('keys_ended', `this worker stops with clients or an unreleased game in ${entries.length} of its keys, such as `
      + `${JSON.stringify(entries[0].key)}, so their state ends. Let them finish with drainMs, or keep them with load or save`);
  }

  /**
   * Takes no more keys, and gives up the present ones as the rules say. It never rejects.
   * @param {number} [spreadMs] the time over which `save` lets the clients go
   * @param {number} [workDeadline] is that of a reload. A later call can only shorten the wait for work.
   */
  run(spreadMs = 0, workDeadline = undefined) {
    this.#limitWork(workDeadline);
    const memberCount = this.#keys.held.values().reduce((sum, { members }) => sum + members.size, 1);
    this.#paceMs = Math.min(paceMsMax, Math.min(spreadMs, handoverMs / 2) / memberCount);
    this.#keys.setStopping(true);
    return (this.running ??= (this.#affinity.rules.save ? this.#handOverAll() : this.#drain()).then((handedOver) => {
      this.running = undefined;
      this.#affinity.closing.check();
      return { handedOver, kept: this.#keys.held.size };
    }));
  }

  /** @param {number} [reloadDeadline] */
  #limitWork(reloadDeadline) {
    const now = performance.now();
    const deadline = reloadDeadline === undefined ? now + stopWorkMs : Math.min(reloadDeadline, now + usualDrainMs);
    if (this.running) this.#workLimits.deadline = Math.min(this.#workLimits.deadline, deadline);
    else this.#workLimits = { startedAt: now, deadline, awaitsStreams: reloadDeadline !== undefined };
  }

  /** Hands over a key that a stopping worker has just made. A handover that is running takes it along. */
  async addKey() {
    await (this.running ?? this.run());
  }

  // -- at the old holder --

  /** @type {(entry: HeldKey, member: import('../keys/keys.cjs').Member) => void} */
  noteMember(entry, { router }) {
    if (router) this.#entriesByRouter?.getOrInsert(router, new Set()).add(entry);
  }

  /**
   * Saves the keys of a connection that is about to close, ahead of the queue.
   * @type {(router?: object) => Promise<unknown> | undefined} nothing if no key of the connection remains to be saved
   */
  whenSaved(router) {
    const entries = this.#heldKeysOf(router).filter((entry) => !this.#copiedEntries.has(entry));
    for (const entry of entries) if (!this.#copies.has(entry)) this.#queue.push(entry);
    return entries.length > 0 ? Promise.all(entries.map((entry) => this.#copyOnce(entry))) : undefined;
  }

  /** @param {object} [router] */
  #heldKeysOf(router) {
    return [...(router && this.#entriesByRouter?.get(router)) ?? []].filter((entry) => this.#keys.isHeld(entry));
  }

  async #drain() {
    const { drain, rules: { drainMs = 0 } } = this.#affinity;
    if (drainMs > 0 || drain.isRunning) await drain.beforeStop(drainMs);
    return 0;
  }

  /** @param {HeldKey} entry */
  #awaitPace({ members }) {
    const waitMs = Math.max(0, this.#nextKeyAt - performance.now());
    this.#nextKeyAt = performance.now() + waitMs + members.size * this.#paceMs;
    return delay(waitMs);
  }

  async #handOverAll() {
    this.#deadline = Math.max(performance.now(), this.#workLimits.awaitsStreams ? this.#workLimits.deadline : 0) + handoverMs;
    /** @type {Map<HeldKey, string>} */
    const problems = new Map();
    const triedEntries = new Set();
    let count = 0;
    // A key that was copied ahead of the queue must pass it even if it is lost, so that its copy is dropped.
    const untriedEntries = () => [...this.#keys.held.values(), ...this.#queue].filter((entry) => !triedEntries.has(entry));
    this.#takers.clear();
    this.#takerSearch = undefined;
    this.#entriesByRouter = new Map();
    for (const entry of this.#keys.held.values()) for (const member of entry.members) this.noteMember(entry, member);
    do {
      // The keys with clients go first, because a process manager may soon kill this worker.
      this.#queue = untriedEntries().sort((a, b) => a.members.size - b.members.size);
      await Promise.all(Array.from({ length: concurrentKeysMax }, async () => {
        for (let entry; (entry = this.#queue.pop());) {
          if (triedEntries.has(entry)) continue;
          triedEntries.add(entry);
          if (this.#paceMs > 0 && !entry.pause) await this.#awaitPace(entry);
          try {
            if (await this.#handOver(entry)) count++;
          } catch (failure) {
            problems.set(entry, textOf(failure));
          }
        }
      }));
      await this.#progress.until(() => this.#incoming.size === 0, takerAnswerMs);
    } while (untriedEntries().length > 0);
    this.#entriesByRouter = undefined;
    this.#copiedEntries.clear();
    this.#warnOfKept(problems);
    return count;
  }

  /**
   * A stop often tries twice, at the signal and at `io.close()`, so a key causes only one warning.
   * @param {Map<HeldKey, string>} problems
   */
  #warnOfKept(problems) {
    const [entry, problem] = [...problems].find(([keptEntry]) => !this.#reportedProblems.has(keptEntry)) ?? [];
    this.#reportedProblems = problems;
    if (!entry) return;
    warn('handover_failed',
      `${problems.size} of this worker's keys are not handed over, such as ${JSON.stringify(entry.key)}: ${problem}`
      + (this.#affinity.drain.isRetiring ? '. They drain in this worker' : ''));
  }

  get #remainingMs() {
    return Math.max(0, this.#deadline - performance.now());
  }

  /** @type {(worker: string, note: object) => Promise<any>} resolves to nothing if the worker is lost, or the time is up */
  async #ask(worker, note) {
    const answer = await this.#workers.ask(worker, note, Math.max(this.#remainingMs, takerAnswerMs));
    if (answer === undefined && !this.#workers.hasStopped(worker)) this.#searchDeadline = performance.now() + takerAnswerMs;
    return answer;
  }

  /** Asks all workers, because a blocked worker would use up the time of the keys that went to it. */
  async #findTakers() {
    const askedWorkers = new Set();
    let openCount = 0;
    const newWorkers = () => this.#workers.stayingIds.filter((id) => !askedWorkers.has(id));
    while (this.#takers.size === 0 && this.#remainingMs > 0) {
      for (const worker of newWorkers()) {
        askedWorkers.add(worker);
        openCount++;
        this.#ask(worker, { kind: 'takesKeys' }).then((answer) => {
          openCount--;
          if (answer) this.#takers.set(worker, answer.keyCount);
          else if (answer === undefined) askedWorkers.delete(worker);
          this.#progress.notify();
        });
      }
      const formerCount = openCount;
      const hasNews = () => openCount !== formerCount || newWorkers().length > 0;
      const waitMs = Math.min(this.#remainingMs, openCount > 0 ? Infinity : this.#searchDeadline - performance.now());
      if (waitMs > 0) await Condition.until([this.#progress, this.#workers.changes], hasNews, waitMs);
      else if (this.#workers.missesPeers) await this.#workers.awaitPeers();
      else break;
    }
    await this.#progress.until(() => openCount === 0, otherTakersWaitMs);
    // Once these workers have stopped too, newer workers may be there.
    if (this.#takers.size > 0) this.#takerSearch = undefined;
  }

  /** @returns {Promise<boolean>} false if no worker takes keys */
  async #awaitTakers() {
    if (this.#takers.size === 0) await (this.#takerSearch ??= this.#findTakers());
    return this.#takers.size > 0;
  }

  /**
   * Chooses the worker with the fewest keys. In a roll that is the newest worker, so most keys move only once.
   * @type {(failedWorkers: Set<string>) => string | undefined}
   */
  #chooseTaker(failedWorkers) {
    const [taker] = [...this.#takers].filter(([worker]) => !failedWorkers.has(worker)).sort((a, b) => a[1] - b[1]);
    if (taker) this.#takers.set(taker[0], taker[1] + 1);
    return taker?.[0];
  }

  /**
   * Throws if the key stays here.
   * @param {HeldKey} entry
   * @returns {Promise<boolean>} false if the key has no state, or has ended meanwhile
   */
  async #handOver(entry) {
    try {
      const copy = await this.#copyOnce(entry);
      if (copy.problem) throw new Error(copy.problem);
      return await this.#transfer(entry, copy);
    } finally {
      this.#copies.delete(entry);
      if (entry.pause) this.#keys.endPause(entry);
    }
  }

  /** @type {(entry: HeldKey) => Promise<Copy>} It never rejects, and never waits for another key. */
  #copyOnce(entry) {
    const copy = this.#copies.get(entry)
      ?? this.#copy(entry).catch((failure) => /** @type {Copy} */ ({ problem: textOf(failure) })).then((result) => {
        this.#copiedEntries.set(entry, !result.problem);
        return result;
      });
    this.#copies.set(entry, copy);
    return copy;
  }

  /** @type {(entry: HeldKey) => Promise<Copy>} pauses a key, saves it, and lets another worker restore it */
  async #copy(entry) {
    const keys = this.#keys;
    if (this.#remainingMs === 0) throw new Error(overdueText);
    if (!await this.#awaitTakers()) throw new Error('no other worker takes keys');
    if (!await pauseAfterWork(keys, entry, this.#workLimits)) {
      noteLoss();
      warnOnce('work_cut', 'this worker saves a key although handlers of its clients still run, so their later changes are lost');
    }
    if (!keys.isHeld(entry)) return {};
    const value = await this.#save(entry);
    return { value, worker: value && await this.#sendValue(entry, value) };
  }

  /** @type {(entry: HeldKey, copy: Copy) => Promise<boolean>} closes the clients of a copied key, and commits the copy */
  async #transfer(entry, { value, worker }) {
    const { key, members } = entry;
    const otherSaves = () => [...members].flatMap(({ router }) => this.whenSaved(router) ?? []);
    for (let saves; (saves = otherSaves()).length > 0;) await Promise.all(saves);
    // A key without state, such as that of a finished game, is no reason to close the players of a game that must stay.
    const hasFailed = (/** @type {HeldKey} */ other) => this.#copiedEntries.get(other) === false;
    if (!value && members.values().some(({ router }) => this.#heldKeysOf(router).some(hasFailed))) return false;
    let isGiven = false;
    while (this.#keys.isHeld(entry)) {
      isGiven = true;
      this.#keys.give(entry);
      if (!worker || !value) return false;
      if (await this.#ask(worker, { kind: 'commit', key, tenure: entry.tenure })) return true;
      // If only the answer is lost, the new holder announces the key, and this worker's child then ends the entry.
      await this.#keys.until([entry], () => !this.#keys.isHeld(entry), announcementWaitMs);
      worker = await this.#sendValue(entry, value);
    }
    if (worker) this.#workers.tell(worker, { kind: 'abort', key });
    return isGiven;
  }

  /** @type {(entry: HeldKey) => Promise<Buffer | undefined>} */
  async #save(entry) {
    const { rules } = this.#affinity;
    try {
      const isUnread = this.#keys.needsLoad(entry); // The application may have a stale copy.
      const mayHaveState = !isUnread && (entry.tenure.isUsed || entry.members.size > 0 || rules.has);
      const hasClients = !isUnread && !entry.isReleased && entry.hasMember(({ socket }) => socket);
      const saving = Promise.all([mayHaveState ? rules.save?.(applicationKey(rules, entry.key)) : undefined]);
      this.#keys.noteSave(entry);
      // A later answer would confirm a change that the saved value may lack.
      for (const member of entry.members) if (member.isRequest && member.isPending()) member.close();
      const result = await within(saving, this.#remainingMs);
      if (!result) throw new Error(overdueText);
      if (result[0] === undefined && hasClients) {
        warnOnce('save_empty', 'save has returned nothing for a key that has clients, so any state of that key ends');
      }
      return result[0] === undefined ? undefined : packState(result[0], valueBytesMax);
    } catch (cause) {
      throw new Error(`save has failed: ${textOf(cause)}`, { cause });
    }
  }

  /**
   * Returns the worker that has restored the value, or nothing if this worker no longer holds the key. Throws if no worker does.
   * @type {(entry: HeldKey, value: Buffer) => Promise<string | undefined>}
   */
  async #sendValue(entry, value) {
    const { key } = entry;
    const failedWorkers = new Set();
    let problem = 'no other worker takes keys';
    while (this.#keys.isHeld(entry)) {
      if (this.#remainingMs === 0) throw new Error(overdueText);
      const worker = await this.#awaitTakers() && this.#chooseTaker(failedWorkers);
      if (!worker) throw new Error(problem);
      while (this.#sendingBytes > sendingBytesMax) await this.#progress.until(() => this.#sendingBytes <= sendingBytesMax);
      this.#sendingBytes += value.length;
      const pendingAnswer = this.#ask(worker, { kind: 'restore', key, value }).then((answer) => ({ answer }));
      const hasOtherTaker = () => this.#takers.keys().some((id) => id !== worker && !failedWorkers.has(id));
      let result;
      do result = await within(pendingAnswer, takerAnswerMs); while (!result && !hasOtherTaker());
      this.#sendingBytes -= value.length;
      this.#progress.notify();
      if (result?.answer === '') return worker;
      this.#workers.tell(worker, { kind: 'abort', key });
      if (result?.answer) {
        problem = result.answer;
        failedWorkers.add(worker);
      } else {
        this.#takers.delete(worker);
      }
    }
    return undefined;
  }

  // -- at the new holder --

  get #takesKeys() {
    return !this.#keys.isStopping && this.#affinity.rules.restore !== undefined;
  }

  /**
   * @type {(sender: string, key: string, value: Buffer) => Promise<string | false>}
   * @returns a problem, an empty string for success, or false if this worker takes no keys
   */
  async #restore(sender, key, value) {
    const earlierAbort = this.#incoming.get(key)?.aborted;
    if (earlierAbort) await earlierAbort;
    if (!this.#takesKeys) return false;
    if (this.#incoming.has(key) || this.#keys.held.has(key)) return 'the other worker already has this key';
    const { rules } = this.#affinity;
    const restored = Promise.try(() => rules.restore?.(applicationKey(rules, key), unpack(value)))
      .then(() => '', (failure) => `restore has failed: ${textOf(failure)}`);
    this.#incoming.set(key, { sender, restored });
    return restored;
  }

  /** @type {(key: string, tenure: import('../keys/keys.cjs').Tenure) => boolean} */
  #commit(key, tenure) {
    const isRestored = this.#incoming.delete(key);
    if (isRestored) this.#keys.adopt(key, tenure);
    this.#progress.notify();
    return isRestored;
  }

  /** @type {(sender: string, key: string) => void} */
  #abort(sender, key) {
    const arrival = this.#incoming.get(key);
    if (arrival?.sender !== sender) return;
    arrival.aborted ??= arrival.restored.then((problem) => {
      if (this.#incoming.delete(key) && !problem && !this.#keys.held.has(key)) this.#affinity.emitLoss(key);
      this.#progress.notify();
    });
  }
}

exports.Handover = Handover;
