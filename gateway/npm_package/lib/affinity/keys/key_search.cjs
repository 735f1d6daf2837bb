// Finds the holder of a key, and gives a free key a holder. The children decide who gets it.
'use strict';
const { performance } = require('node:perf_hooks');
const { setTimeout: delay } = require('node:timers/promises');
const { lookupModes, lookupResults } = require('../../child/messages.cjs');
const { Refusal } = require('./rules.cjs');
const { within } = require('./waits.cjs');
const { warnOnce } = require('../../base/warnings.cjs');
const { keySearchMs } = require('../../base/timeouts.cjs');

/** @import { Claimant, HeldKey, Keys, Location } from './keys.cjs' */

const retryMsMax = 200;
/** Keeps a blocked worker from delaying a new key. */
const offerTimeoutMs = 250;

class KeySearch {
  /** @type {Set<string>} the workers whose answer to the offer of a key is overdue */
  #slowWorkers = new Set();
  #keys;
  #workers;

  /**
   * @param {Keys} keys
   * @param {import('./workers.cjs').Workers} workers
   */
  constructor(keys, workers) {
    this.#keys = keys;
    this.#workers = workers;
    workers.handlers.set('offer', ({ key, claimant }) => this.askChild(key, claimant, lookupModes.claim));
    workers.handlers.set('awaitOpen', ({ key }) => keys.awaitOpen(key));
  }

  /** @type {(key: string, claimant: Claimant, mode?: number) => Promise<Location | undefined>} nothing without a child */
  askChild(key, claimant, mode) {
    const { child } = this.#workers;
    return new Promise((resolve) => {
      if (!child) return resolve(undefined);
      const number = child.expect(resolve);
      child.link.toChild.locateKey(number, key, mode === undefined, mode ?? 0, claimant.user, claimant);
    });
  }

  /**
   * Asks all workers about a key that this one holds, or has just made. If the child ends meanwhile, the next one asks again.
   * @type {(key: string, claimant: Claimant, isMade?: boolean) => Promise<Location | undefined>} nothing if no child runs
   */
  async confirm(key, claimant, isMade = false) {
    const modes = [...isMade ? [lookupModes.make] : [], lookupModes.confirm];
    for (const deadline = performance.now() + keySearchMs; performance.now() < deadline; await delay(1)) {
      if (this.#workers.missesPeers) await this.#workers.awaitPeers();
      if (!this.#workers.child) return undefined;
      const locations = await Promise.all(modes.map((mode) => this.askChild(key, claimant, mode)));
      if (locations.includes(undefined)) continue;
      return locations.find((location) => location?.result !== lookupResults.held) ?? locations.at(-1);
    }
    return { result: lookupResults.unavailable, worker: '' };
  }

  /**
   * Finds a key's holder, and gives the key one if it has none. Yields this worker's entry, or another worker's id. That worker
   * may have given the key up meanwhile, and the caller then asks for the next holder. Throws a `Refusal` in the end.
   * @param {string} key
   * @param {Claimant} claimant
   * @param {boolean} maySpread is false if a new key should stay with this worker
   * @param {boolean} [hasTraffic] is false if the caller sends nothing to the holder
   * @returns {AsyncGenerator<HeldKey | string, never>}
   */
  async * holders(key, claimant, maySpread, hasTraffic = true) {
    const deadline = performance.now() + keySearchMs;
    for (let retryMs = 1; performance.now() < deadline; retryMs = Math.min(2 * retryMs, retryMsMax)) {
      const isHere = this.#keys.held.has(key) && !this.#keys.isSuspended;
      let worker = isHere ? this.#workers.ownId : await this.#locate(key, claimant, maySpread);
      // Traffic that meets a worker's exit cannot be repeated safely, but this question can.
      if (hasTraffic && worker && this.#workers.hasStopped(worker)
        && !await this.#workers.ask(worker, { kind: 'awaitOpen', key }, keySearchMs)) {
        worker = await this.#locate(key, claimant, maySpread);
      }
      const holder = worker === this.#workers.ownId ? await this.#keys.own(key) ?? this.#keys.active(key) : worker;
      if (holder) yield holder;
      await delay(retryMs);
    }
    warnOnce('limit_reached',
      `limit reached: a key is refused, because no worker has served it within ${keySearchMs / 1000} s`);
    throw new Refusal('unavailable');
  }

  /** @type {(key: string, claimant: Claimant, maySpread: boolean) => Promise<string | undefined>} */
  async #locate(key, claimant, maySpread) {
    if (this.#workers.missesPeers) await this.#workers.awaitPeers();
    if (!this.#workers.child) throw new Refusal('unavailable');
    const location = await this.askChild(key, claimant, maySpread ? lookupModes.spread : lookupModes.claim);
    if (!location || location.result === lookupResults.held) return location?.worker;
    if (location.result === lookupResults.overLimit) throw new Refusal('limit');
    if (location.result === lookupResults.unavailable) throw new Refusal('unavailable');
    return await this.#offer(location.worker, key, claimant) ?? (maySpread ? this.#locate(key, claimant, false) : undefined);
  }

  /**
   * Asks another worker to claim a key. Only a running event loop claims, so a blocked worker gets no new keys.
   * @type {(worker: string, key: string, claimant: Claimant) => Promise<string | undefined>}
   */
  async #offer(worker, key, claimant) {
    if (this.#slowWorkers.has(worker)) return undefined;
    const answer = this.#workers.ask(worker, { kind: 'offer', key, claimant });
    const location = await within(answer, offerTimeoutMs);
    if (!location) {
      this.#slowWorkers.add(worker);
      answer.then(() => this.#slowWorkers.delete(worker));
    }
    return location?.result === lookupResults.held ? location.worker : undefined;
  }
}

exports.KeySearch = KeySearch;
