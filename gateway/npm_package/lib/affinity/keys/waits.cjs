// Waits that end after a timeout, because they depend on the application or on another worker.
'use strict';
const { clearTimeout, setTimeout } = require('node:timers');
const { setTimeout: delay } = require('node:timers/promises');

const checkMs = 10;

/** Resolves when the queue of `process.nextTick` is empty, through which Socket.IO dispatches events. */
const afterTicks = () => new Promise((resolve) => process.nextTick(resolve));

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

/** @param {() => boolean} isBusy reads a state that changes without notice, and must turn false in time */
async function waitWhile(isBusy) {
  while (isBusy()) await delay(checkMs);
}

/** A condition variable. Whoever changes the state calls `notify`, and each waiter then tests its own predicate. */
class Condition {
  /** @type {Set<() => void>} */
  #checks = new Set();

  notify() {
    if (this.#checks.size > 0) for (const check of this.#checks) check();
  }

  /** @type {(isDone: () => unknown, timeoutMs?: number) => Promise<void>} resolves when `isDone` holds, or after the timeout */
  until(isDone, timeoutMs) {
    return Condition.until([this], isDone, timeoutMs);
  }

  /** @type {(conditions: Condition[], isDone: () => unknown, timeoutMs?: number) => Promise<void>} */
  static until(conditions, isDone, timeoutMs = Infinity) {
    return new Promise((resolve) => {
      if (isDone() || timeoutMs <= 0) return resolve();
      const timer = timeoutMs === Infinity ? undefined : setTimeout(finish, timeoutMs);
      const check = () => isDone() && finish();
      function finish() {
        clearTimeout(timer);
        for (const condition of conditions) condition.#checks.delete(check);
        resolve();
      }
      for (const condition of conditions) condition.#checks.add(check);
    });
  }
}

exports.Condition = Condition;
exports.afterTicks = afterTicks;
exports.waitWhile = waitWhile;
exports.within = within;
