// Takes over the transports of an Engine.IO server. Its own code still runs CORS, the middlewares and `allowRequest`.
'use strict';
const { EventEmitter } = require('node:events');
const { RelayedRequest } = require('./polling.cjs');
const { wrap } = require('./releases.cjs');
const { hasCluster } = require('./settings.cjs');

/** @typedef {import('./releases.cjs').Request} Request */
/** @typedef {(code?: number, context?: object) => void} Verdict */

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
 * @param {import('./releases.cjs').Engine} engine
 * @param {() => import('./child.cjs').Child | undefined} runningChild
 */
function takeOver(engine, runningChild) {
  /** @type {WeakMap<Request, string>} */
  const ownIds = new WeakMap();
  /** @type {(request: Request) => import('./connection.cjs').Handshake} */
  const describe = (request) => ({ engine, request, address: request.socket.remoteAddress ?? '', id: ownIds.get(request) });

  /** @type {(request: Request, isUpgrade: boolean, verdict: Verdict) => void} */
  const accept = (request, isUpgrade, verdict) => {
    if (isUpgrade) return verdict(); // The engine goes on to call `handleUpgrade`.
    if (request.socket.destroyed) return;
    const child = runningChild();
    if (child) return new RelayedRequest(child, describe(request), verdict).start();
    request.res.writeHead(503, { Connection: 'close' });
    request.res.end();
  };

  wrap(engine, 'verify', (_, verify, [request, isUpgrade, verdict]) => {
    const { sid, EIO } = request._query;
    const hasOwnIds = Object.hasOwn(engine, 'generateId');
    // Another node may have the session, and a closed one may still have packets for a poll.
    const asksChild = sid && !Object.hasOwn(engine.clients, sid) && (!isUpgrade || hasOwnIds || hasCluster());
    if (asksChild) return accept(request, isUpgrade, verdict);
    return verify.call(engine, request, isUpgrade, /** @type {Verdict} */ (code, context) => {
      if (code !== undefined) return verdict(code, context);
      if (!sid && EIO !== '4' && !engine.opts.allowEIO3) return verdict(unsupportedVersion, { protocol: 3 });
      if (sid || !hasOwnIds) return accept(request, isUpgrade, verdict);
      new Promise((resolve) => resolve(engine.generateId(request))).then((id) => {
        ownIds.set(request, id);
        accept(request, isUpgrade, verdict);
      }, (error) => verdict(badRequest, { name: 'ID_GENERATION_ERROR', error }));
    });
  });

  engine.opts.wsEngine = class extends EventEmitter {
    /** @type {(request: Request, socket: import('./upgrades.cjs').Accepted, head: Buffer) => void} */
    handleUpgrade(request, socket, head) {
      socket.on('error', ignore);
      if (request.method !== 'GET' || request.headers.upgrade?.toLowerCase() !== 'websocket') {
        return refuseUpgrade(socket, '400 Bad Request');
      }
      const child = runningChild();
      if (!child?.upgrades) return refuseUpgrade(socket, '503 Service Unavailable');
      /** @type {string[]} */
      const responseLines = [];
      this.emit('headers', responseLines, request);
      child.upgrades.pass(child, describe(request), socket, head, responseLines);
    }

    close() {}
  };
  engine.init();
}

module.exports = { takeOver };
