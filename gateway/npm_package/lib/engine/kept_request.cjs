// A session keeps the request of its handshake, which with its socket takes as much heap as all the rest. Few applications ever
// look at either. So unless the application may have seen them, a small record takes their place, and makes them anew on demand.
'use strict';
const { EventEmitter } = require('node:events');
const { IncomingMessage } = require('node:http');
const { Socket } = require('node:net');
const { hidesRequests } = require('../base/internals.cjs');

/** @typedef {import('../base/internals.cjs').Request} Request */

/** The properties that Node, Engine.IO and this package give to a request and to its socket. */
const usualKeys = new Set([
  ...Object.keys(new IncomingMessage(new Socket())), ...Object.keys(new Socket()), '_eventsCount', '_httpMessage', '_paused',
  '_peername', '_query', '_sockname', 'addListener', 'destroy', 'on', 'parser', 'prependListener', 'res', 'setEncoding',
  'timeout',
]);

/** @type {(object: object) => boolean} false if the application has stored something in the request or the socket */
const isUsual = (object) => Object.keys(object).every((key) => usualKeys.has(key));

/**
 * True if no code of the application has got this request or its socket so far. A WebSocket must not have had earlier requests.
 * @type {(engine: import('../base/internals.cjs').Engine, request: Request & { upgrade?: boolean }) => boolean}
 */
function isUnseen(engine, request) {
  /** @type {any} */
  const socket = request.socket;
  const { server } = socket;
  if (Object.getPrototypeOf(request) !== IncomingMessage.prototype) return false;
  if (request.httpVersionMajor !== 1 || !request.complete || request.res) return false;
  if (socket.encrypted || server?.emit !== EventEmitter.prototype.emit || server.listenerCount('connection') > 1) return false;
  if (request.upgrade && (socket._httpMessage !== undefined || !isUsual(socket))) return false;
  const listeners = request.upgrade
    ? [server.shouldUpgradeCallback, ...server.listeners('upgrade'), ...socket.listeners('close')] : server.listeners('request');
  return hidesRequests(engine, listeners) && isUsual(request);
}

/** Has what Socket.IO reads for `socket.handshake`. */
class RequestRecord {
  #handle;
  #httpVersionMinor;
  #isUpgrade;
  #rawHeaders;

  /**
   * @param {Request & { upgrade?: boolean }} request is a complete GET
   * @param {import('./accepted.cjs').StandInHandle} handle stands for its socket
   */
  constructor(request, handle) {
    this.#handle = handle;
    this.#httpVersionMinor = request.httpVersionMinor;
    this.#isUpgrade = request.upgrade;
    this.#rawHeaders = request.rawHeaders;
    this.url = request.url;
    this.headers = request.headers;
    this._query = request._query;
    if (request.res === null) Reflect.set(this, 'res', null);
  }

  /** Socket.IO only asks whether this is encrypted. */
  get connection() {
    return this.#handle;
  }

  get socket() {
    return this.#handle.socket;
  }

  /** @returns {Request} */
  toRequest() {
    /** @type {any} */
    const request = new IncomingMessage(this.socket);
    request._addHeaderLines(this.#rawHeaders, this.#rawHeaders.length);
    request.push(null);
    return Object.assign(request, this, { method: 'GET', complete: true, upgrade: this.#isUpgrade,
      httpVersion: `1.${this.#httpVersionMinor}`, httpVersionMajor: 1, httpVersionMinor: this.#httpVersionMinor });
  }
}

exports.RequestRecord = RequestRecord;
exports.isUnseen = isUnseen;
exports.isUsual = isUsual;
