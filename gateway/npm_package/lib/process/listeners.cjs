// Leaves a worker's shared ports to the other workers, without closing its servers. `server.close()` would end Socket.IO's
// sessions once the connections have gone, and would make the application's own later call fail.
'use strict';
const { subscribe } = require('node:diagnostics_channel');
const { existsSync } = require('node:fs');
const net = require('node:net');
const { wrap } = require('../base/internals.cjs');
const { cluster, isWorker, textOfAddress } = require('./groups.cjs');

/** @param {any} server still counts as listening afterwards */
function stopAccepting(server) {
  const { _handle: handle } = server;
  if (!handle) return;
  const address = server.address();
  const getsockname = (/** @type {object} */ result) => Object.assign(result, address) && 0;
  server._handle = { close() {}, ref() {}, unref() {}, ...handle.getsockname && { getsockname } };
  handle.close();
}

/** @param {any} response Its client will make a new connection for its next request. */
function endKeepAlive(response) {
  if (response.req.httpVersionMajor === 2) response.stream?.session?.close();
  else response.shouldKeepAlive = false;
}

/**
 * Browsers always ask for keep-alive. A proxy leaves that header out, or names its client.
 * @param {import('node:http').IncomingMessage} request
 */
const isFromProxy = ({ headers }) => !/keep-alive/i.test(headers.connection ?? '')
  || ['x-forwarded-for', 'x-real-ip', 'forwarded', 'via'].some((name) => name in headers);

/** @param {any} response An upload can outlast its response. */
const isOpen = ({ writableFinished, req }) => !writableFinished || !req.complete;

const isPoll = (url = '') => /[?&]EIO=/.test(url);

/** @param {any} response may be a stream of HTTP/2. An endless response has no end to lose, and its client reconnects. */
const isEndless = ({ _header: head, sentHeaders }) =>
  /content-type[":\s]+(text\/event-stream|multipart\/x-mixed-replace)/i.test(head ?? JSON.stringify(sentHeaders ?? {}));

/**
 * Node announces a request only after its last header, but its timeouts keep a list of the connections that are receiving one.
 * @type {(server: any) => net.Socket[]} It is empty for a server without that list.
 */
function receivingSocketsOf(server) {
  const key = Object.getOwnPropertySymbols(server).find(({ description }) => description === 'http.server.connections');
  /** @type {{ socket?: net.Socket }[]} */
  const parsers = (key && server[key]?.active()) ?? [];
  return parsers.flatMap(({ socket }) => (socket?.bytesRead && !socket.destroyed ? socket : []));
}

/** Knows the HTTP connections of Socket.IO's servers, and under `run` those of all servers that listen through the primary. */
class SharedListeners {
  /** @type {Set<net.Server>} */
  #servers = new Set();
  /** @type {WeakSet<net.Server>} */
  #serversOnAnyPort = new WeakSet();
  /** @type {Map<any, any>} the latest response of each connection */
  #responses = new Map();
  /** @type {Set<import('node:http2').Http2Session>} */
  #sessions = new Set();
  /** @type {Set<any>} the streams of HTTP/2, and the responses to forwarded requests, apart from polls */
  #otherResponses = new Set();
  #isSubscribed = false;
  hasLeft = false;

  /** Call it before the first server listens. */
  watch() {
    if (!isWorker) return;
    wrap(cluster, '_getServer', (_, getServer, args) => {
      if (args[0] instanceof net.Server) this.add(args[0]);
      if (args[1].port === 0) this.#serversOnAnyPort.add(args[0]);
      return getServer.apply(cluster, args);
    });
  }

  /** @param {net.Server} server */
  add(server) {
    if (this.#servers.has(server)) return;
    if (!this.#isSubscribed) subscribe('http.server.request.start', (message) => this.#onRequest(message));
    this.#isSubscribed = true;
    const onSession = (/** @type {import('node:http2').Http2Session} */ session) => {
      this.#sessions.add(session.once('close', () => this.#sessions.delete(session)));
      session.on('stream', (stream, headers) => isPoll(headers[':path']) || this.#noteResponse(stream));
      if (this.hasLeft) session.once('stream', () => session.close());
    };
    this.#servers.add(server.on('session', onSession));
    server.once('close', () => this.#servers.delete(server.off('session', onSession)));
  }

  /** @param {any} message */
  #onRequest({ server, socket, request, response }) {
    if (!(socket instanceof net.Socket)) {
      if (this.#servers.has(socket._server) && !isPoll(request.url)) this.#noteResponse(response);
      return;
    }
    if (!this.#servers.has(server)) return;
    if (!this.#responses.has(socket)) socket.once('close', () => this.#responses.delete(socket));
    this.#responses.set(socket, response);
    if (this.hasLeft) endKeepAlive(response);
  }

  /** @param {NodeJS.EventEmitter} response has no connection of its own, and counts as open until its event `close` */
  #noteResponse(response) {
    this.#otherResponses.add(response.once('close', () => this.#otherResponses.delete(response)));
  }

  /** Stops accepting. Each HTTP connection ends with its next response. */
  leave() {
    this.hasLeft = true;
    this.#servers.forEach(stopAccepting);
    this.#responses.forEach(endKeepAlive);
    for (const session of this.#sessions) session.close();
  }

  /** @type {net.Socket[]} the connections that wait for a further request. An upgraded connection has no parser. */
  get idleSockets() {
    const busySockets = new Set(this.#socketsInHeaders);
    return [...this.#responses].filter(([socket, response]) => socket.parser && !isOpen(response) && !busySockets.has(socket))
      .map(([socket]) => socket);
  }

  /** The connections on which the headers of a request are arriving. */
  get #socketsInHeaders() {
    return [...this.#servers].flatMap(receivingSocketsOf).filter((socket) => this.#responses.get(socket)?.req.complete !== false);
  }

  /** @param {(socket: net.Socket) => boolean} isSpared */
  closeIdle(isSpared) {
    for (const socket of this.idleSockets) if (!isSpared(socket)) socket.destroy();
  }

  /** @type {(socket: net.Socket) => boolean} */
  isOfProxy = (socket) => isFromProxy(this.#responses.get(socket).req);

  /** A response that has begun before `leave` has promised keep-alive too. */
  get hasIdleProxies() {
    return this.idleSockets
      .some((socket) => this.isOfProxy(socket) && /^connection: *keep-alive/im.test(this.#responses.get(socket)._header ?? ''));
  }

  /** The requests that the application has begun to answer, and that a stop would cut. Polls of Engine.IO do not count. */
  get begunCount() {
    const openResponses = [...this.#responses.values()].filter((response) => isOpen(response) && !isPoll(response.req.url));
    const otherResponses = [...this.#otherResponses].filter(({ writableFinished }) => !writableFinished);
    return [...openResponses, ...otherResponses].filter((response) => !isEndless(response)).length;
  }

  /** The requests whose headers are still arriving. */
  get arrivingCount() {
    return this.#socketsInHeaders.length;
  }

  get hasRequests() {
    return this.#sessions.size > 0 || this.#responses.values().some(isOpen) || this.#socketsInHeaders.length > 0;
  }

  /** The addresses that answer, without those whose port the system has chosen. An application may delete a socket's file. */
  get addresses() {
    return [...this.#servers].filter((server) => server.listening && !this.#serversOnAnyPort.has(server))
      .flatMap((server) => server.address() ?? [])
      .filter((address) => typeof address !== 'string' || address.startsWith('\0') || existsSync(address)).map(textOfAddress);
  }
}

exports.SharedListeners = SharedListeners;
exports.endKeepAlive = endKeepAlive;
exports.stopAccepting = stopAccepting;
