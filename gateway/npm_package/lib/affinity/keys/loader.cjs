// Runs the rule `load` for the keys that this worker takes, and again when their state is dropped or outdated. Their traffic
// waits meanwhile.
//
// A load that has timed out gets an aborted signal. If it ignores that and ends after a later one, it may replace newer state,
// so the key is loaded again.
'use strict';
const { performance } = require('node:perf_hooks');
const { loadMs, pausedWorkMs } = require('../../base/timeouts.cjs');
const { warnOnce } = require('../../base/warnings.cjs');
const { Refusal, applicationKey } = require('./rules.cjs');
const { waitWhile, within } = require('./waits.cjs');

/** @import { HeldKey } from './keys.cjs' */

class Loader {
  #rules;
  #onStale;

  /**
   * @param {import('./rules.cjs').Rules} rules
   * @param {(key: string) => void} onStale is called when a load has ended too late
   */
  constructor(rules, onStale) {
    this.#rules = rules;
    this.#onStale = onStale;
  }

  /** @param {HeldKey} entry */
  isDue({ isLoaded }) {
    return !isLoaded && this.#rules.load !== undefined;
  }

  /** @param {HeldKey} entry needs a load before its next traffic */
  unload(entry) {
    entry.isLoaded = false;
    entry.unloadedAt = performance.now();
  }

  /** @param {HeldKey} entry No worker should load it while the handlers of its former clients may still write its state. */
  awaitsWrites(entry) {
    const { unloadedAt, formerWork = [] } = entry;
    return this.isDue(entry) && performance.now() < unloadedAt + pausedWorkMs && formerWork.some((work) => work.delaysKey());
  }

  /** @type {(entry: HeldKey) => Promise<void>} All callers share one load. It rejects with a `Refusal`. */
  load(entry) {
    return (entry.loading ??= this.#run(entry).finally(() => { entry.loading = undefined; }));
  }

  /** @param {HeldKey} entry */
  async #run(entry) {
    if (this.awaitsWrites(entry)) await waitWhile(() => this.awaitsWrites(entry));
    const [{ key, tenure }, controller] = [entry, new AbortController()];
    const result = Promise.try(() => this.#rules.load?.(applicationKey(this.#rules, key), controller.signal))
      .then(() => true);
    entry.isLoaded = await within(result, loadMs).catch((cause) => {
      throw new Refusal('rule', cause);
    }) ?? false;
    // Another worker may have changed a key that has lapsed meanwhile, even if the key is back under a new tenure.
    if (entry.isLoaded) return tenure.isLapsed || entry.tenure.isLapsed ? this.unload(entry) : undefined;
    const failure = new Error(`load has not ended within ${loadMs} ms`);
    result.then(() => this.#onStale(key), () => {});
    controller.abort(failure);
    throw new Refusal('rule', failure);
  }
}

function warnOfStaleLoad() {
  warnOnce('rule_failed', 'a rule of affinity has failed: load has ended after its timeout, so handlers may have stored older '
    + "state. The key's clients are closed, and it is loaded again. Let load call signal.throwIfAborted() after it has read");
}

exports.Loader = Loader;
exports.warnOfStaleLoad = warnOfStaleLoad;
