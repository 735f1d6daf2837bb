// Hands the transports of an Engine.IO server to the child. Engine.IO's own code still runs CORS, the middlewares and
// `allowRequest`.
'use strict';
const { EventEmitter } = require('node:events');
const { guardServers, isSurplus } = require('../base/descriptors.cjs');
const { guard } = require('../base/faults.cjs');
const { isOwnMethod } = require('../base/filters.cjs');
const { hasCluster } = require('../process/groups.cjs');
const { patchEngine, sessionOf, webSocketClassOf } = require('../base/internals.cjs');
const { relayWebSocket } = require('./open_websocket.cjs');
const { RelayedRequest } = require('./polling.cjs');
const { noteCookies } = require('./request_head.cjs');
const { warnOnce } = require('../base/warnings.cjs');

/** @typedef {import('../base/internals.cjs').Request} Request */
/** @typedef {import('../base/internals.cjs').Verdict} Verdict */
/**
 * @typedef {object} Owner
 * @property {(request: Request) => import('../server/child.cjs').Child | undefined} childFor
 * @property {(sid: string) => boolean} isOfOtherEngine
 * @property {() => void} closed
 */

const badRequest = 3;
const unsupportedVersion = 5;

function ignore() {}

/**
 * @param {import('node:net').Socket} socket
 * @param {string} status
 */
function refuseUpgrade(socket, status) {
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () => socket.destroy());
}

/**
 * @param {import('../base/internals.cjs').Engine} engine
 * @returns {unknown} the method of Engine.IO's base class, unless the application has replaced it there
 */
function defaultGenerateIdOf(engine) {
  let base = engine;
  while ('generateId' in Object.getPrototypeOf(base)) base = Object.getPrototypeOf(base);
  return isOwnMethod(base, 'generateId') && base.generateId;
}

/** @param {import('../base/internals.cjs').Engine} engine */
function warnOfUnusedOptions(engine) {
  const { transports, wsEngine } = engine.opts;
  if (!('shouldHandle' in wsEngine.prototype)) {
    warnOnce('option_ignored', 'the gossamer process has the WebSockets, so the option wsEngine has no effect');
  }
  if (!transports.includes('webtransport')) return;
  warnOnce('option_ignored', 'gossamer has no WebTransport, so clients use polling and WebSockets');
  engine.onWebTransportSession = async (/** @type {{ close: () => void }} */ session) => session.close();
}

/**
 * @param {import('../base/internals.cjs').Engine} engine
 * @param {Owner} owner
 */
function takeOver(engine, { childFor, isOfOtherEngine, closed }) {
  const WebSocket = webSocketClassOf(engine);
  const ownGenerateId = defaultGenerateIdOf(engine);
  /** @type {WeakMap<Request, string>} */
  const ownIds = new WeakMap();
  /** @type {(request: Request) => import('./connection.cjs').Handshake} */
  const describe = (request) => ({ engine, request, address: request.socket.remoteAddress ?? '', id: ownIds.get(request) });

  /**
   * The connection of a handshake that affinity has brought here is at another worker; see affinity/requests/request_copy.cjs.
   * @type {(request: Request, responseLines: string[]) => boolean}
   */
  const isTakenOver = (request, responseLines) => {
    const takeHandshake = !request._query.sid && Reflect.get(request.socket, 'takeHandshake');
    if (takeHandshake) guard(request.socket, () => takeHandshake(describe(request), responseLines));
    return Boolean(takeHandshake);
  };

  /** @type {(request: Request, isUpgrade: boolean, verdict: Verdict) => void} */
  const accept = (request, isUpgrade, verdict) => {
    if (isUpgrade) return verdict(); // The engine goes on to call `handleUpgrade`.
    if (request.socket.destroyed) return;
    if (isTakenOver(request, [])) return;
    const isLastRequest = isSurplus(request.socket);
    if (isLastRequest) request.res.shouldKeepAlive = false;
    const child = isLastRequest && !request._query.sid ? undefined : childFor(request);
    if (child) return guard(request.socket, () => new RelayedRequest(child, describe(request), verdict).start());
    request.res.writeHead(503, { Connection: 'close' });
    request.res.end();
  };

  /** @type {import('../base/internals.cjs').EngineHooks['verify']} */
  const verify = (request, isUpgrade, verdict, verifyInEngine) => {
    const { sid, EIO } = request._query;
    const hasOwnIds = engine.generateId !== ownGenerateId;
    // Another node may have the session, and a closed session may still have packets for a poll.
    const asksChild = sid && !sessionOf(engine, sid) && (!isUpgrade || hasOwnIds || hasCluster());
    if (asksChild && !isOfOtherEngine(sid)) return accept(request, isUpgrade, verdict);
    return verifyInEngine((code, context) => {
      if (code !== undefined) return verdict(code, context);
      if (!sid && EIO !== '4' && !engine.opts.allowEIO3) return verdict(unsupportedVersion, { protocol: 3 });
      if (sid || !hasOwnIds) return accept(request, isUpgrade, verdict);
      Promise.try(() => engine.generateId(request)).then((id) => {
        ownIds.set(request, id);
        accept(request, isUpgrade, verdict);
      }, (error) => verdict(badRequest, { name: 'ID_GENERATION_ERROR', error }));
    });
  };

  class WebSocketServer extends EventEmitter {
    /** The engine makes a new object when its server listens again. */
    #isClosed = false;

    /** @type {(request: Request, socket: import('./accepted.cjs').Accepted, head: Buffer) => void} */
    handleUpgrade(request, socket, head) {
      socket.on('error', ignore);
      if (request.method !== 'GET' || request.headers.upgrade?.toLowerCase() !== 'websocket') {
        return refuseUpgrade(socket, '400 Bad Request');
      }
      const child = this.#isClosed || isSurplus(socket) ? undefined : childFor(request);
      if (!child) return refuseUpgrade(socket, '503 Service Unavailable');
      /** @type {string[]} */
      const responseLines = [];
      this.emit('headers', responseLines, request);
      noteCookies(request, responseLines, Date.now());
      if (isTakenOver(request, responseLines)) return;
      guard(socket, () => child.upgrades.pass(child, describe(request), socket, head, responseLines));
    }

    close() {
      this.#isClosed = true;
    }
  }

  /** @type {import('../base/internals.cjs').EngineHooks['openWebSocket']} */
  const openWebSocket = (request, websocket) => {
    const child = childFor(request);
    if (!child) websocket.close();
    else guard(request.socket, () => relayWebSocket(child, describe(request), websocket, WebSocket ?? websocket.constructor));
  };

  warnOfUnusedOptions(engine);
  guardServers();
  engine.on('newListener', (/** @type {string} */ name) => {
    if (name === 'flush' || name === 'drain') for (const conn of Object.values(engine.clients)) conn.tap();
  });
  patchEngine(engine, { verify, WebSocketServer, openWebSocket, closed });
}

module.exports = { takeOver };
