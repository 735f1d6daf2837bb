// Tells when a client's request is over. No single event of Node does: a body can outlast its response, and a pipelined response
// that waits behind another gets no `close` if an upgrade has followed it.
'use strict';
const { setImmediate } = require('node:timers');
const { wrap } = require('../../base/internals.cjs');

/** @type {WeakMap<object, Set<() => void>>} by socket, whose pipelined requests share one listener */
const closeListeners = new WeakMap();
/** @type {WeakMap<object, { count: number, hasEnded: boolean }>} by socket */
const endDelays = new WeakMap();

/** @type {(socket: import('node:net').Socket, listener: () => void) => () => void} The result removes the listener. */
function onSocketClose(socket, listener) {
  const listeners = closeListeners.getOrInsertComputed(socket, () => {
    socket.once('close', () => listeners.forEach((notify) => notify()));
    return new Set();
  });
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/**
 * Calls the listener once, when both directions have ended or the connection has closed.
 * @type {(request: import('node:http').IncomingMessage, response: import('node:http').ServerResponse,
 *   listener: () => void) => void}
 */
function onRequestOver(request, response, listener) {
  const { socket } = request;
  let isOver = false;
  let stopWatching = response.socket ? undefined : onSocketClose(socket, finish);
  function finish() {
    if (isOver) return;
    isOver = true;
    stopWatching?.();
    listener();
  }
  response.on('close', () => {
    if (request.complete || socket.destroyed) return finish();
    stopWatching ??= onSocketClose(socket, finish);
    request.on('end', finish);
  });
}

/**
 * Hides the end of a client's input from Node, which would discard a request that still waits for its holder. A plain server
 * runs the request of a client that leaves without waiting for the answer.
 * @param {import('node:net').Socket} socket
 * @returns {() => void} ends the delay after this turn, in which the body is read
 */
function delayInputEnd(socket) {
  const delay = endDelays.get(socket) ?? { count: 0, hasEnded: false };
  if (!endDelays.has(socket)) {
    endDelays.set(socket, delay);
    wrap(socket, 'push', (_, push, args) => {
      if (args[0] !== null || delay.count === 0) return push.apply(socket, args);
      delay.hasEnded = true;
      return false;
    });
  }
  delay.count++;
  return () => {
    if (--delay.count > 0 || !delay.hasEnded) return;
    setImmediate(() => {
      socket.push(null);
      socket.read(0);
    });
  };
}

module.exports = { delayInputEnd, onRequestOver, onSocketClose };
