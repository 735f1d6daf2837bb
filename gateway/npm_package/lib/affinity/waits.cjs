// Waits that end after a timeout, because they depend on the application or on another worker.
'use strict';
const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { setTimeout: delay } = require('node:timers/promises');

/**
 * @template Result
 * @param {PromiseLike<Result> | Result} promise
 * @param {number} timeoutMs
 * @returns {Promise<Result | undefined>} the promise's outcome, or nothing after the timeout
 */
function within(promise, timeoutMs) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(undefined), timeoutMs);
    Promise.resolve(promise).then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/**
 * Resolves when a condition holds, or after the timeout.
 * @type {(isDone: () => unknown, timeoutMs: number, intervalMs?: number) => Promise<void>}
 */
async function waitUntil(isDone, timeoutMs, intervalMs = 2) {
  for (const deadline = performance.now() + timeoutMs; !isDone() && performance.now() < deadline;) await delay(intervalMs);
}

module.exports = { waitUntil, within };
