// Tells which move has caused the code that is running.
//
// A move runs handlers that one process would not run. Their commands must spare the moving socket: a handler of `connection`
// often disconnects the user's other sockets before it joins the user's room.
//
// Before Node 24, an async context slows all promises. So it is on only while a move runs handlers.
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { moveContextMs } = require('../../base/timeouts.cjs');

/** @type {AsyncLocalStorage<Cause>} */
const storage = new AsyncLocalStorage();
/** @type {Set<Cause>} */
const openCauses = new Set();

class Cause {
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {() => unknown} action */
  run(action) {
    this.#timer ??= setTimeout(() => this.end(), moveContextMs).unref();
    openCauses.add(this);
    storage.run(this, action);
  }

  end() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (openCauses.delete(this) && openCauses.size === 0) storage.disable();
  }
}

const currentCause = () => storage.getStore();

exports.Cause = Cause;
exports.currentCause = currentCause;
