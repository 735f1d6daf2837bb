// Gives the keys of a stopping worker to workers that stay, with the rules `save` and `restore`.
//
//     the old holder: pauses the key, saves it ── restore ──> the new holder restores it
//     the old holder: closes the key's clients ── commit ──> the new holder holds the key
//
// The clients stay until the value is restored, because many `disconnect` handlers delete an empty game. If no worker restores
// a key, it goes on here.
//
// Limits: a value has at most `valueBytesMax`. `save` and `restore` each get `callTimeoutMs`, and all keys `totalTimeoutMs`.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { warn } = require('../program.cjs');
const { pack, unpack } = require('../values.cjs');
const { closeMembers } = require('./keys.cjs');
const { waitUntil, within } = require('./waits.cjs');

/** @typedef {import('./keys.cjs').HeldKey} HeldKey */

const valueBytesMax = 32 << 20;
const sendingBytesMax = 16 << 20;
const concurrentKeysMax = 128;
const callTimeoutMs = 5000;
const totalTimeoutMs = 60_000;
const requestWaitMs = 500;
const otherTakersWaitMs = 50;
const drainIntervalMs = 50;

/** @type {(failure: any) => string} */
const textOf = (failure) => String(failure?.message ?? failure);

class Handover {
  /** @type {Promise<import('../../index.d.cts').HandoverResult> | undefined} */
  #running;
  /** @type {Map<string, number>} the workers that have said that they take keys, each with the number of its keys */
  #takers = new Map();
  /** @type {Promise<void> | undefined} */
  #takerSearch;
  /** @type {Map<string, { sender: string, restored: Promise<string> }>} the keys of other workers that wait for their commit */
  #incoming = new Map();
  /** @type {Map<HeldKey, string>} */
  #reportedProblems = new Map();
  #sendingBytes = 0;
  #drainDeadline = 0;
  #affinity;
  #keys;
  #workers;

  /** @param {import('./affinity.cjs').Affinity} affinity */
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

  /** @returns {Promise<unknown> | undefined} like `run`, but nothing if there is nothing to wait for */
  beforeStop() {
    const { save, drainMs } = this.#affinity.rules;
    if (!this.#workers.child?.hasCluster) return undefined;
    if (this.#running || ((save || drainMs) && this.#keys.held.size + this.#incoming.size > 0)) return this.run();
    this.#keys.setStopping(true);
    return undefined;
  }

  /** Takes no more keys, and gives up the present ones as the rules say. It never rejects. */
  run() {
    const { save, drainMs = 0 } = this.#affinity.rules;
    if (!this.#keys.isStopping) this.#drainDeadline = performance.now() + drainMs;
    this.#keys.setStopping(true);
    return (this.#running ??= (save ? this.#handOverAll() : this.#drain()).then((handedOver) => {
      this.#running = undefined;
      return { handedOver, kept: this.#keys.held.size };
    }));
  }

  // -- at the old holder --

  async #drain() {
    const isEmpty = () => [...this.#keys.held.values()].every(({ members }) => members.size === 0);
    await waitUntil(isEmpty, this.#drainDeadline - performance.now(), drainIntervalMs);
    return 0;
  }

  async #handOverAll() {
    const deadline = performance.now() + totalTimeoutMs;
    /** @type {Map<HeldKey, string>} */
    const problems = new Map();
    let count = 0;
    const untriedEntries = () => [...this.#keys.held.values()].filter((entry) => !problems.has(entry));
    this.#takers.clear();
    this.#takerSearch = undefined;
    do {
      // The keys with clients go first, because a process manager may soon kill this worker.
      const entries = untriedEntries().sort((a, b) => a.members.size - b.members.size);
      await Promise.all(Array.from({ length: concurrentKeysMax }, async () => {
        for (let entry; (entry = entries.pop());) {
          try {
            if (performance.now() > deadline) throw new Error(`the handover has taken ${totalTimeoutMs / 1000} s`);
            if (await this.#handOver(entry)) count++;
          } catch (failure) {
            problems.set(entry, textOf(failure));
          }
        }
      }));
      await waitUntil(() => this.#incoming.size === 0, callTimeoutMs);
    } while (untriedEntries().length > 0);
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
    warn(`${problems.size} of this worker's keys are not handed over, such as ${JSON.stringify(entry.key)}: ${problem}`);
  }

  /** Asks all workers, because a blocked worker would use up the time of the keys that went to it. */
  async #findTakers() {
    let openCount = 0;
    for (const worker of this.#workers.stayingIds) {
      openCount++;
      this.#workers.ask(worker, { kind: 'takesKeys' }, callTimeoutMs).then((answer) => {
        openCount--;
        if (answer) this.#takers.set(worker, answer.keyCount);
      });
    }
    await waitUntil(() => openCount === 0 || this.#takers.size > 0, callTimeoutMs);
    await waitUntil(() => openCount === 0, otherTakersWaitMs);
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
   * @type {(triedWorkers: Set<string>) => string | undefined}
   */
  #chooseTaker(triedWorkers) {
    const [taker] = [...this.#takers].filter(([worker]) => !triedWorkers.has(worker)).sort((a, b) => a[1] - b[1]);
    if (taker) this.#takers.set(taker[0], taker[1] + 1);
    return taker?.[0];
  }

  /**
   * Throws if the key stays here.
   * @param {HeldKey} entry
   * @returns {Promise<boolean>} false if the key had no state
   */
  async #handOver(entry) {
    if (!await this.#awaitTakers()) throw new Error('no other worker takes keys');
    const { key } = entry;
    const transfer = this.#transfer(entry);
    entry.pause = transfer.catch(() => {}).then(() => { entry.pause = undefined; });
    const worker = await transfer;
    const isCommitted = worker && await this.#workers.ask(worker, { kind: 'commit', key, tenure: entry.tenure }, callTimeoutMs);
    if (worker && !isCommitted) warn(`the worker that has restored the key ${JSON.stringify(key)} does not confirm it`);
    this.#keys.release(key);
    return Boolean(isCommitted);
  }

  /**
   * Saves a paused key, lets another worker restore it, and stops serving it.
   * @param {HeldKey} entry
   * @returns {Promise<string | undefined>} the other worker, unless the key has no state or has been released meanwhile
   */
  async #transfer(entry) {
    const { key, members } = entry;
    await nextTurn();
    await waitUntil(() => ![...members].some(({ isRequest }) => isRequest), requestWaitMs);
    if (!this.#keys.isHeld(entry)) return undefined;
    const value = entry.tenure.isUsed || members.size > 0 ? await this.#save(key) : undefined;
    const worker = value && await this.#sendValue(key, value);
    if (!this.#keys.isHeld(entry)) {
      if (worker) this.#workers.tell(worker, { kind: 'abort', key });
      return undefined;
    }
    this.#keys.forget(key);
    this.#keys.givenKeys.add(key);
    closeMembers(entry);
    return worker;
  }

  /** @type {(key: string) => Promise<Buffer | undefined>} */
  async #save(key) {
    try {
      const result = await within(Promise.all([this.#affinity.rules.save?.(key)]), callTimeoutMs);
      if (!result) throw new Error(`it has given no result within ${callTimeoutMs} ms`);
      return result[0] === undefined ? undefined : pack(result[0], valueBytesMax);
    } catch (cause) {
      throw new Error(`save has failed: ${textOf(cause)}`, { cause });
    }
  }

  /** @type {(key: string, value: Buffer) => Promise<string>} returns the worker that has restored the value, or throws */
  async #sendValue(key, value) {
    const triedWorkers = new Set();
    let problem = 'no other worker takes keys';
    for (let worker; await this.#awaitTakers() && (worker = this.#chooseTaker(triedWorkers));) {
      triedWorkers.add(worker);
      while (this.#sendingBytes > sendingBytesMax) await waitUntil(() => this.#sendingBytes <= sendingBytesMax, callTimeoutMs);
      this.#sendingBytes += value.length;
      const answer = await this.#workers.ask(worker, { kind: 'restore', key, value }, callTimeoutMs);
      this.#sendingBytes -= value.length;
      if (answer === '') return worker;
      this.#workers.tell(worker, { kind: 'abort', key });
      if (!answer) this.#takers.delete(worker);
      if (answer !== false) problem = answer ?? `the other worker has ended, or its restore has taken ${callTimeoutMs} ms`;
    }
    throw new Error(problem);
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
    if (!this.#takesKeys) return false;
    if (this.#incoming.has(key) || this.#keys.held.has(key)) return 'the other worker already has this key';
    const restored = new Promise((resolve) => resolve(this.#affinity.rules.restore?.(key, unpack(value))))
      .then(() => '', (failure) => `restore has failed: ${textOf(failure)}`);
    this.#incoming.set(key, { sender, restored });
    return restored;
  }

  /** @type {(key: string, tenure: import('./keys.cjs').Tenure) => boolean} */
  #commit(key, tenure) {
    const isRestored = this.#incoming.delete(key);
    if (isRestored) this.#keys.adopt(key, tenure);
    return isRestored;
  }

  /** @type {(sender: string, key: string) => Promise<void>} */
  async #abort(sender, key) {
    const arrival = this.#incoming.get(key);
    if (arrival?.sender !== sender) return;
    const problem = await arrival.restored;
    if (this.#incoming.delete(key) && !problem && !this.#keys.held.has(key)) this.#affinity.emitLoss(key);
  }
}

module.exports = { Handover };
