// Keeps the connection of a polling client's request open until the child's answers to earlier messages have come back.
//
// Engine.IO answers a waiting poll within `emit`, and a POST before its handlers run. So an application may destroy its
// connections right after its last event, for example by `closeAllConnections()`.
//
// Limits: a `destroy` takes effect at most `destroyDelayMsMax` late.
'use strict';
const net = require('node:net');
const { clearTimeout, setTimeout } = require('node:timers');
const { wrap } = require('../base/internals.cjs');

const destroyDelayMsMax = 500;

/**
 * @typedef {object} WaitingRequest
 * @property {net.Socket} socket
 * @property {import('node:http').ServerResponse} response
 * @property {import('../server/child.cjs').Child} child
 * @property {() => void} [finishDestroy] exists while a `destroy` is delayed
 */

/** @type {WeakMap<net.Socket, WaitingRequest | undefined>} each connection that has had such a request, with its present one */
const requestsBySocket = new WeakMap();

/** @type {(socket: net.Socket, destroy: Function, args: any[]) => unknown} */
function destroyAfterOutput(socket, destroy, args) {
  const request = requestsBySocket.get(socket);
  if (!request || args[0] || !socket.writable || request.response.destroyed) return destroy.apply(socket, args);
  if (request.finishDestroy) return socket;
  const finishDestroy = (request.finishDestroy = () => {
    clearTimeout(timer);
    destroy.call(socket);
  });
  const timer = setTimeout(finishDestroy, destroyDelayMsMax);
  // The child answers polls at the end of its turn, behind the first round trip.
  request.child.afterRoundTrip(() => request.child.afterRoundTrip(finishDestroy));
  return socket;
}

/** The polls and complete POSTs that the child has not answered. */
class WaitingRequests {
  /** @type {Map<number, WaitingRequest>} by their numbers */
  #requests = new Map();
  #child;

  /** @param {import('../server/child.cjs').Child} child */
  constructor(child) {
    this.#child = child;
  }

  get count() {
    return this.#requests.size;
  }

  /** @param {number} number */
  has(number) {
    return this.#requests.has(number);
  }

  /** @type {(number: number, message: import('node:http').IncomingMessage, response: WaitingRequest['response']) => void} */
  add(number, { socket, httpVersionMajor }, response) {
    const request = { socket, response, child: this.#child };
    this.#requests.set(number, request);
    if (httpVersionMajor !== 1 || !(socket instanceof net.Socket)) return;
    if (!requestsBySocket.has(socket)) wrap(socket, 'destroy', destroyAfterOutput);
    requestsBySocket.set(socket, request);
  }

  /**
   * Ends the wait, calls `respond`, and then finishes a delayed `destroy`.
   * @type {(number: number, respond: () => void) => void}
   */
  answer(number, respond) {
    const request = this.#requests.get(number);
    this.#requests.delete(number);
    if (request && requestsBySocket.get(request.socket) === request) requestsBySocket.set(request.socket, undefined);
    try {
      respond();
    } finally {
      request?.finishDestroy?.();
    }
  }
}

exports.WaitingRequests = WaitingRequests;
