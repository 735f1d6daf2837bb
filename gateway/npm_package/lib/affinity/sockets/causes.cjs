// Tells which move has caused the code that is running.
//
// A move runs handlers that one process would not run. Their commands must spare the moving socket: a handler of `connection`
// often disconnects the user's other sockets before it joins the user's room.
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');

/** @type {AsyncLocalStorage<Cause>} */
const storage = new AsyncLocalStorage();

class Cause {
  /** @param {() => unknown} action */
  run(action) {
    storage.run(this, action);
  }
}

const currentCause = () => storage.getStore();

exports.Cause = Cause;
exports.currentCause = currentCause;
