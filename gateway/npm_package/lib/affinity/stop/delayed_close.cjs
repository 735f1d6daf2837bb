// Delays `io.close()` until a handover, a drain or the vote on an announced key has ended.
//
// The server accepts connections meanwhile. An application that closes its connections together with `io.close()` expects that
// none remains, so those calls are repeated when the server stops listening.
'use strict';
const { setImmediate } = require('node:timers');
const { wrap } = require('../../base/internals.cjs');

const repeatedMethods = ['closeAllConnections', 'closeIdleConnections'];

class DelayedClose {
  /** The number of calls of `io.close()` that have been delayed and have not finished. */
  #pendingCount = 0;

  /**
   * @param {Promise<unknown> | undefined} delay is missing if there is nothing to wait for. It never rejects.
   * @param {() => unknown} close
   * @returns {unknown} the result of `close`, or a promise of it
   */
  after(delay, close) {
    if (!delay) return close();
    this.#pendingCount++;
    return delay.then(close).finally(() => this.#pendingCount--);
  }

  /** @param {import('node:net').Server} server */
  watch(server) {
    /** @type {Set<Function>} */
    const calledMethods = new Set();
    for (const name of repeatedMethods.filter((candidate) => candidate in server)) {
      wrap(server, name, (_, method, args) => {
        if (server.listening) calledMethods.add(method);
        setImmediate(() => this.#pendingCount > 0 || calledMethods.delete(method));
        return method.apply(server, args);
      });
    }
    wrap(server, 'close', (_, close, args) => {
      const result = close.apply(server, args);
      for (const method of calledMethods) if (calledMethods.delete(method)) method.call(server);
      return result;
    });
  }
}

exports.DelayedClose = DelayedClose;
