// Lets the clients that return after a deploy claim their sessions in batches. A session's move takes messages between all nodes,
// and those of one batch share their writes. Node's primary passes on one connection at a time, so no batch forms by itself.
'use strict';
const { setTimeout: delay } = require('node:timers/promises');

/** A claim waits at most this long. */
const batchMs = 200;
/** No claim waits below this rate, or in a burst of `burstCount` after a quiet time. */
const claimsPerSecond = 20;
const burstCount = 20;

class ClaimBatches {
  /** The level of a leaky bucket, which each claim raises by 1. */
  #level = 0;
  #claimedAt = 0;
  /** @type {Promise<void> | undefined} */
  #batch;

  /**
   * @param {number} now in milliseconds
   * @returns {Promise<void> | undefined} what the claim must await, or `undefined` if it may go at once
   */
  join(now) {
    const leaked = (now - this.#claimedAt) * claimsPerSecond / 1000;
    this.#level = Math.min(Math.max(this.#level - leaked, 0) + 1, 2 * burstCount);
    this.#claimedAt = now;
    if (this.#level > burstCount) this.#batch ??= delay(batchMs).then(() => (this.#batch = undefined));
    return this.#batch;
  }
}

exports.ClaimBatches = ClaimBatches;
