// Copies the head of a client's request to another worker, with what the application can read of the client's connection.
'use strict';
const { IncomingMessage } = require('node:http');
const { Duplex } = require('node:stream');
const { clearTimeout, setTimeout } = require('node:timers');

/**
 * @typedef {object} RequestCopy
 * @property {string} event the event of the HTTP server, such as `request` or `upgrade`
 * @property {number} entrance counts the ports of the Socket.IO server
 * @property {string} key the result of the rule `request`
 * @property {string} method
 * @property {string} url
 * @property {string[]} rawHeaders
 * @property {Record<string, any>} connection
 * @property {boolean} [isHttp10]
 * @property {Buffer} [head] the bytes that have come with an upgrade
 * @property {boolean} [hasUpgradeBody] is true if signals bring the body of an upgrade
 */

/** @param {any} request */
function urlOf({ url, headers, socket }) {
  const target = url[0] === '/' ? url : `/${url.replace(/^\w+:\/\/[^/?]*\/?/, '')}`;
  const result = new URL(`${socket?.encrypted ? 'https' : 'http'}://localhost${target}`);
  result.host = headers.host ?? headers[':authority'] ?? ''; // The setter ignores an invalid host.
  return result;
}

/** @param {any} request */
const hasBody = ({ stream, headers }) => (stream ? !stream.endAfterHeaders
  : 'transfer-encoding' in headers || Number(headers['content-length']) > 0);

/**
 * @param {any} request
 * @returns {string[]} alternating names and values, in the form of HTTP/1.1
 */
function rawHeadersOf(request) {
  if (request.httpVersionMajor !== 2) return request.rawHeaders;
  const headers = { host: request.authority, ...request.headers };
  if (hasBody(request) && !headers['content-length']) headers['transfer-encoding'] = 'chunked';
  return Object.entries(headers).flatMap(([name, value]) => (name[0] === ':' ? [] : [name, String(value)]));
}

/** @type {(request: any, event: string, entrance: number) => RequestCopy} */
function copyRequest(request, event, entrance) {
  const { method, url, socket } = request;
  const { remoteAddress, remoteFamily, remotePort, localAddress, localPort } = socket;
  const connection = { remoteAddress, remoteFamily, remotePort, localAddress, localPort };
  if (event === 'upgrade' && !socket.allowHalfOpen) Object.assign(connection, { allowHalfOpen: false });
  if (socket.encrypted) {
    const { authorized, authorizationError, servername } = socket;
    Object.assign(connection, { encrypted: true, authorized, authorizationError, servername },
      { certificate: socket.getPeerCertificate?.(true), tlsProtocol: socket.getProtocol?.(), cipher: socket.getCipher?.() });
  }
  const copy = { event, entrance, key: '', method, url, rawHeaders: rawHeadersOf(request), connection };
  return request.httpVersion === '1.0' ? { ...copy, isHttp10: true } : copy;
}

/**
 * Gives a request the client's own head.
 * @type {(request: any, copy: RequestCopy) => void}
 */
function applyHead(request, { method, url, rawHeaders, isHttp10 }) {
  if (isHttp10) Object.assign(request, { httpVersion: '1.0', httpVersionMinor: 0 });
  Object.assign(request, { method, url, headers: null })._addHeaderLines(rawHeaders, rawHeaders.length);
}

/** @type {(socket: any, copy: RequestCopy) => IncomingMessage} makes the request of an upgrade or a handshake */
function requestOf(socket, copy) {
  const request = new IncomingMessage(socket);
  applyHead(request, copy);
  Object.assign(request, { httpVersion: '1.1', httpVersionMajor: 1, httpVersionMinor: 1, _read() {} });
  const addToBody = (/** @type {Buffer | null} */ chunk) => {
    request.complete = chunk === null;
    request.push(chunk);
  };
  const addTrailers = (/** @type {string[]} */ lines) => {
    request.complete = true; // From now on, Node takes header lines for trailers.
    /** @type {any} */ (request)._addHeaderLines(lines, lines.length);
  };
  if (copy.hasUpgradeBody) socket.on('body', addToBody).on('trailers', addTrailers);
  else addToBody(null);
  return Object.assign(request, { upgrade: copy.event === 'upgrade' });
}

/** Stands in for the `net.Socket` of a client that another worker has accepted. It emits `written`, and drops the data. */
class RemoteSocket extends Duplex {
  bytesRead = 0;
  bytesWritten = 0;
  /** @type {unknown} */
  server;
  /**
   * Gets a handshake that has passed all checks, in place of this worker's child.
   * @type {((handshake: import('../../engine/connection.cjs').Handshake, responseLines: string[]) => void) | undefined}
   */
  takeHandshake;
  /** @type {NodeJS.Timeout | undefined} */
  idleTimer;
  /** @type {number | undefined} */
  timeout;
  #connection;

  /** @param {Record<string, any>} [connection] */
  constructor(connection = {}) {
    super();
    this.#connection = connection;
    Object.assign(this, connection).on('error', () => {}).on('close', () => clearTimeout(this.idleTimer));
  }

  _read() {}

  /** @type {(chunk: Buffer, encoding: string, done: () => void) => void} */
  _write(_, __, done) {
    this.emit('written');
    done();
  }

  get readyState() {
    if (this.readable) return this.writable ? 'open' : 'readOnly';
    return this.writable ? 'writeOnly' : 'closed';
  }

  address() {
    const { localAddress, remoteFamily, localPort } = this.#connection;
    return { address: localAddress, family: remoteFamily, port: localPort };
  }

  getPeerCertificate() {
    return this.#connection.certificate;
  }

  getProtocol() {
    return this.#connection.tlsProtocol;
  }

  getCipher() {
    return this.#connection.cipher;
  }

  /** @type {(timeoutMs: number, listener?: () => void) => this} */
  setTimeout(timeoutMs, listener) {
    if (this.destroyed) return this;
    this.timeout = timeoutMs;
    clearTimeout(this.idleTimer);
    this.idleTimer = timeoutMs > 0 ? setTimeout(() => this.emit('timeout'), timeoutMs).unref() : undefined;
    return listener ? this[timeoutMs > 0 ? 'once' : 'off']('timeout', listener) : this;
  }

  destroySoon() {
    this.end(() => this.destroy());
  }

  resetAndDestroy() {
    return this.destroy();
  }
}
for (const name of ['setNoDelay', 'setKeepAlive', 'ref', 'unref']) {
  Reflect.set(RemoteSocket.prototype, name, /** @this {RemoteSocket} */ function () {
    return this;
  });
}

exports.RemoteSocket = RemoteSocket;
exports.applyHead = applyHead;
exports.copyRequest = copyRequest;
exports.hasBody = hasBody;
exports.requestOf = requestOf;
exports.urlOf = urlOf;
