// Runs the rule `load` for the keys that this worker takes. Their traffic waits meanwhile.
//
// A load that has timed out cannot be stopped. If it ends after a later one, it may replace newer state, so the key is loaded
// again.
'use strict';
const { loadMs } = require('../../base/timeouts.cjs');
const { warnOnce } = require('../../base/warnings.cjs');
const { Refusal, applicationKey } = require('./rules.cjs');
const { within } = require('./waits.cjs');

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

  /** @type {(entry: HeldKey) => Promise<void>} All callers share one load. It rejects with a `Refusal`. */
  load(entry) {
    return (entry.loading ??= this.#run(entry).finally(() => { entry.loading = undefined; }));
  }

  /** @param {HeldKey} entry */
  async #run(entry) {
    const { key } = entry;
    const result = new Promise((resolve) => resolve(this.#rules.load?.(applicationKey(this.#rules, key)))).then(() => true);
    entry.isLoaded = await within(result, loadMs).catch((cause) => {
      throw new Refusal('rule', cause);
    }) ?? false;
    if (entry.isLoaded) return;
    result.then(() => this.#onStale(key), () => {});
    throw new Refusal('rule', new Error(`load has not ended within ${loadMs} ms`));
  }
}

function warnOfStaleLoad() {
  warnOnce('rule_failed', 'a rule of affinity has failed: load has ended after its timeout, and may have replaced newer state. '
    + "So the key's clients are closed, and it is loaded again");
}

module.exports = { Loader, warnOfStaleLoad };
