// Says whether this worker may serve its keys. The child lets them lapse when its host loses its lease. But after a pause of
// either process that news comes late, so the keys also wait while the child's last confirmation is old.
'use strict';
const { performance } = require('node:perf_hooks');
const { keySearchMs } = require('../../base/timeouts.cjs');
const { Refusal } = require('./rules.cjs');
const { Condition } = require('./waits.cjs');

/** @import { HeldKey } from './keys.cjs' */

/** The child confirms its lease each second, and no other worker takes a silent worker's keys within this time. */
const confirmedMs = 4000;
/** The child has the same clock. A test's fake timers may replace the function later. */
const monotonicNs = process.hrtime.bigint;

class Lease {
  #isOutnumbered = false;
  #confirmedUntil = Infinity;
  #changes = new Condition();

  /** @type {(report: { heldAtMs: number, isOutnumbered: boolean }) => boolean} true if the worker has just been outnumbered */
  update({ heldAtMs, isOutnumbered }) {
    const wasOutnumbered = this.#isOutnumbered;
    this.#isOutnumbered = isOutnumbered;
    if (heldAtMs > 0) this.#confirmedUntil = performance.now() + heldAtMs - Number(monotonicNs() / 1_000_000n) + confirmedMs;
    this.#changes.notify();
    return isOutnumbered && !wasOutnumbered;
  }

  /** @param {HeldKey} entry */
  covers({ tenure }) {
    return !tenure.isLapsed && performance.now() < this.#confirmedUntil;
  }

  /** @param {HeldKey} entry Resolves when it is covered or has ended. Throws a `Refusal` if that is not to be expected. */
  async awaitCover(entry) {
    const isDone = () => this.covers(entry) || entry.life.phase === 'ended';
    await Condition.until([this.#changes, entry.changes ??= new Condition()], () => isDone() || this.#isOutnumbered, keySearchMs);
    if (!isDone()) throw Refusal.unavailable(this.#isOutnumbered);
  }
}

exports.Lease = Lease;
