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
/** The child ends a vote after half a second. This keeps a child that hangs from blocking the thread. */
const voteWaitMs = 1000;

class KeySearch {
  /** @type {Set<string>} the workers whose answer to the offer of a key is overdue */
  #slowWorkers = new Set();
  /** True while the answer to a vote is overdue, so that further votes do not block the thread in vain. */
  #isChildSlow = false;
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
   * Claims a key that the application has made, and blocks the thread for the vote. So `onWin` runs within this call, unless the
   * child is starting or hangs. If the child ends meanwhile, the next one asks again.
   * @type {(key: string, claimant: Claimant, onWin: () => void) => Promise<Location | undefined>} nothing if no child runs
   */
  async make(key, claimant, onWin) {
    const isWin = (/** @type {any} */ answer) => answer?.result === lookupResults.held && answer.worker === this.#workers.ownId;
    for (const deadline = performance.now() + keySearchMs; performance.now() < deadline; await delay(1)) {
      if (this.#workers.child && this.#workers.missesPeers) await this.#workers.awaitPeers();
      const { child } = this.#workers;
      if (!child) return void onWin();
      /** @type {PromiseWithResolvers<Location | undefined>} */
      const { promise, resolve } = Promise.withResolvers();
      const number = child.expect(resolve);
      const promptLocation = child.link.ahead(() => {
        child.link.toChild.locateKey(number, key, false, lookupModes.make, claimant.user, claimant);
        return child.isReady && !this.#isChildSlow ? child.peek(number, voteWaitMs) : undefined;
      });
      if (isWin(promptLocation)) onWin();
      this.#isChildSlow = !promptLocation;
      const location = await promise;
      this.#isChildSlow = false;
      if (isWin(location)) onWin();
      if (location) return location;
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
    if (location.result !== lookupResults.offered) throw Refusal.ofLookup(location.result);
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
