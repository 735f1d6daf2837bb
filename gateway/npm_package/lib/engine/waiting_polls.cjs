// Keeps the connection of a waiting poll open until the events that were sent before have come back from the child.
//
// Engine.IO answers a waiting poll within `emit`, so an application may destroy its connections right after its last event, for
// example by `closeAllConnections()`.
//
// Limits: a `destroy` takes effect at most `destroyDelayMsMax` late.
'use strict';
const net = require('node:net');
const { clearTimeout, setTimeout } = require('node:timers');
const { wrap } = require('../base/internals.cjs');

const destroyDelayMsMax = 500;

/**
 * @typedef {object} Poll
 * @property {net.Socket} socket
 * @property {import('../server/child.cjs').Child} child
 * @property {() => void} [finishDestroy] exists while a `destroy` is delayed
 */

/** @type {WeakMap<net.Socket, Poll | undefined>} each connection that has had a poll, with the poll that waits now */
const pollsBySocket = new WeakMap();

/** @type {(socket: net.Socket, destroy: Function, args: any[]) => unknown} */
function destroyAfterOutput(socket, destroy, args) {
  const poll = pollsBySocket.get(socket);
  if (!poll || args[0] || !socket.writable) return destroy.apply(socket, args);
  if (poll.finishDestroy) return socket;
  const finishDestroy = (poll.finishDestroy = () => {
    clearTimeout(timer);
    destroy.call(socket);
  });
  const timer = setTimeout(finishDestroy, destroyDelayMsMax);
  // The child answers polls at the end of its turn, behind the first round trip.
  poll.child.afterRoundTrip(() => poll.child.afterRoundTrip(finishDestroy));
  return socket;
}

class WaitingPolls {
  /** @type {Map<number, Poll>} by the number of the request */
  #polls = new Map();
  #child;

  /** @param {import('../server/child.cjs').Child} child */
  constructor(child) {
    this.#child = child;
  }

  get count() {
    return this.#polls.size;
  }

  /** @param {number} number */
  has(number) {
    return this.#polls.has(number);
  }

  /** @type {(number: number, request: import('node:http').IncomingMessage) => void} */
  add(number, { socket, httpVersionMajor }) {
    const poll = { socket, child: this.#child };
    this.#polls.set(number, poll);
    if (httpVersionMajor !== 1 || !(socket instanceof net.Socket)) return;
    if (!pollsBySocket.has(socket)) wrap(socket, 'destroy', destroyAfterOutput);
    pollsBySocket.set(socket, poll);
  }

  /** @param {number} number is a request whose response has been written, or that has ended without one */
  delete(number) {
    const poll = this.#polls.get(number);
    if (!poll) return;
    this.#polls.delete(number);
    if (pollsBySocket.get(poll.socket) === poll) pollsBySocket.set(poll.socket, undefined);
    poll.finishDestroy?.();
  }
}

module.exports = { WaitingPolls };
