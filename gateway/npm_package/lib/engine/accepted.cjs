// Applications track and close the `net.Socket` of a WebSocket, although its descriptor has gone to the child. This file keeps
// that socket open, answered and counted for as long as its session.
//
// The socket keeps all of Node's own code, and gets a stand-in for its handle. If another worker has accepted the WebSocket, the
// connection moves: its socket closes there, and a new one appears in the HTTP server of the worker that has the session.
'use strict';
const http = require('node:http');
const { Socket } = require('node:net');
const { setImmediate } = require('node:timers');
const { unguarded } = require('../base/faults.cjs');
const { tcpOptions } = require('../child/messages.cjs');
const { warnOnce } = require('../base/warnings.cjs');

/** @typedef {import('./connection.cjs').Connection} Connection */
/** @typedef {Socket & { _handle: any, _server: any, server: any, encrypted?: boolean }} Accepted */

/** The length of the shortest response to an upgrade. */
const responseBytes = 129;
const isDone = 1;
/** These are Linux's default and maximum for the idle time of TCP keep-alive. */
const usualIdleSeconds = 7200;
const idleSecondsMax = 32_767;

class StandInHandle {
  fd = -1;
  reading = true;
  writeQueueSize = 0;
  /** @type {Connection | undefined} */
  conn;
  #requestBytes;
  #local;
  #remote;

  /** @param {Socket} source the socket whose addresses this handle reports */
  constructor(source) {
    this.#requestBytes = source.bytesRead;
    this.#local = source.address?.();
    this.#remote = { address: source.remoteAddress, family: source.remoteFamily, port: source.remotePort };
  }

  get bytesRead() {
    return this.#requestBytes + (this.conn?.bytesRead ?? 0);
  }

  get bytesWritten() {
    return responseBytes + (this.conn?.countBytesWritten() ?? 0);
  }

  /** @param {object} address */
  getsockname(address) {
    Object.assign(address, this.#local);
    return 0;
  }

  /** @param {object} address */
  getpeername(address) {
    Object.assign(address, this.#remote);
    return 0;
  }

  /** @type {(isOn: boolean, idleSeconds: number) => number} */
  setKeepAlive(isOn, idleSeconds) {
    this.conn?.setTcpOption(tcpOptions.keepAliveSeconds, isOn ? Math.min(idleSeconds || usualIdleSeconds, idleSecondsMax) : 0);
    return 0;
  }

  /** @param {boolean} isOn */
  setNoDelay(isOn) {
    this.conn?.setTcpOption(tcpOptions.noDelay, Number(isOn));
    return 0;
  }

  shutdown() {
    return isDone;
  }

  /** @param {() => void} [done] */
  close(done) {
    if (done) setImmediate(done);
  }
}
for (const name of ['readStart', 'readStop', 'ref', 'unref']) {
  Object.defineProperty(StandInHandle.prototype, name, { value: () => 0 });
}

/** @type {ThisType<Accepted> & Record<string, Function | null>} */
const standInMethods = {
  _writev: null,
  /** @type {(data: Buffer | string, encoding: string, done: () => void) => void} */
  _write(data, _, done) {
    if (data.length > 0) {
      warnOnce('transport_unavailable',
        'the gossamer process has the WebSockets, so a write to the net.Socket of one is dropped');
    }
    done();
  },
  pause() {
    warnOnce('transport_unavailable',
      'the gossamer process has the WebSockets, so pause() does not hold back the events of a client');
    return this;
  },
  resetAndDestroy() {
    this._handle?.conn?.setTcpOption(tcpOptions.reset, 0);
    return this.destroy();
  },
  /** @type {(timeoutMs: number, listener?: () => void) => Socket} */
  setTimeout(timeoutMs, listener) {
    Socket.prototype.setTimeout.call(this, timeoutMs, listener);
    watchTraffic(this);
    return this;
  },
};

/**
 * A socket with a timeout must see all traffic, because that restarts its timer.
 * @param {Accepted} socket
 */
function watchTraffic(socket) {
  const { conn } = socket._handle ?? {};
  if (!conn || !socket.timeout) return;
  conn.tap();
  conn.onTraffic = () => {
    if (socket.timeout) Socket.prototype.setTimeout.call(socket, socket.timeout);
  };
}

/**
 * Closes the socket's descriptor in this process.
 * @param {Accepted} socket
 */
function replaceHandle(socket) {
  const handle = new StandInHandle(socket);
  socket._handle.close();
  Object.assign(socket, standInMethods)._handle = handle;
}

/**
 * All sockets share these accessors. With functions of its own, each socket would become a slow dictionary in V8.
 * @type {PropertyDescriptor}
 */
const answeredBytes = {
  get() {
    return Reflect.get(Object.getPrototypeOf(this), 'bytesWritten', this) || responseBytes;
  },
  set() {},
  configurable: true,
};

/**
 * Until the child has answered an upgrade, other listeners of `upgrade` must not take the socket for abandoned.
 * @param {Socket} socket
 */
function markAnswered(socket) {
  Object.defineProperty(socket, 'bytesWritten', answeredBytes);
}

/**
 * @param {Accepted} socket
 * @param {Connection} conn
 */
function tie(socket, conn) {
  if (socket._handle instanceof StandInHandle) socket._handle.conn = conn;
  watchTraffic(socket);
  conn.hold(socket);
}

/** @type {unknown[] | undefined} the listeners by which Node's own servers read their connections */
let serverListeners;

/**
 * Counts a session whose WebSocket another worker has accepted as a connection of this worker's HTTP server.
 * @param {Connection} conn
 */
function adopt(conn) {
  const { httpServer: server } = conn;
  if (typeof server?._connections !== 'number') return;
  const { noDelay, keepAlive } = server; // A socket ignores a call that asks for the setting which it believes it has.
  const socket = /** @type {Accepted} */ (new Socket({ allowHalfOpen: true, noDelay, keepAlive }));
  const requestSocket = /** @type {Accepted} */ (conn.request?.socket ?? new Socket());
  Object.assign(socket, standInMethods)._handle = new StandInHandle(requestSocket);
  socket.server = socket._server = server;
  server._connections++;
  socket.on('error', () => {});
  tie(socket, conn);
  announce(server, socket, requestSocket.encrypted);
}

/**
 * Shows the application's listeners a connection that another worker has accepted.
 * @type {(server: import('node:net').Server, socket: { server: unknown }, isEncrypted?: boolean) => void}
 */
function announce(server, socket, isEncrypted) {
  socket.server = server;
  if (!(server instanceof http.Server) && !isEncrypted) return;
  if (isEncrypted) {
    serverListeners ??= [require('node:https').createServer(), require('node:http2').createSecureServer()]
      .flatMap((sample) => [...sample.listeners('connection'), ...sample.listeners('secureConnection')]);
  }
  const isOwn = (/** @type {unknown} */ listener) => listener === Reflect.get(http, '_connectionListener')
    || serverListeners?.includes(listener);
  for (const listener of [...server.rawListeners('connection'), ...server.rawListeners('secureConnection')]) {
    if (!isOwn(listener)) unguarded(() => Reflect.apply(listener, server, [socket]));
  }
}

/**
 * Lets `server.close()` finish although this socket is open.
 * @param {Socket} socket
 */
function uncount(socket) {
  const tcpSocket = Reflect.get(socket, '_parent') ?? socket; // The server counts the socket below TLS.
  const { _server: server } = tcpSocket;
  if (!server) return;
  tcpSocket._server = null;
  server._connections--;
  server._emitCloseIfDrained();
}

/**
 * Ends the socket of a session that has closed, with the events `end`, `finish` and `close`.
 * @param {Socket} socket
 */
function endStandIn(socket) {
  if (socket.destroyed || !(/** @type {Accepted} */ (socket)._handle instanceof StandInHandle)) return;
  socket.push(null);
  socket.end().resume();
}

module.exports = { adopt, announce, endStandIn, markAnswered, replaceHandle, tie, uncount };
