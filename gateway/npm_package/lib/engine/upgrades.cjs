// Passes the descriptor of each WebSocket to the child that has its session, which may belong to another worker of this host. TLS
// that ends in Node cannot be passed on, so such a connection is piped through a socket pair.
//
// Limits: while a child takes no descriptors, an upgrade waits for about `retriesMax` times `retryMs`.
'use strict';
const { Socket } = require('node:net');
const { constants } = require('node:os');
const { setTimeout } = require('node:timers');
const { markAnswered, replaceHandle, tie, uncount } = require('./accepted.cjs');
const { onFault } = require('../base/faults.cjs');
const { sessionOf } = require('../base/internals.cjs');
const { encodeUpgrade } = require('../child/to_child.cjs');
const { Pipe } = require('./piped.cjs');
const { sendPair } = require('../child/program.cjs');
const { headersOf, targetOf, upgradeHeaders } = require('./request_head.cjs');
const { Siblings } = require('./siblings.cjs');
const { warnOnce } = require('../base/warnings.cjs');

/**
 * @typedef {import('./accepted.cjs').Accepted} Accepted
 * @typedef {import('./siblings.cjs').Sibling} Sibling
 * @typedef {Pick<import('./connection.cjs').Handshake, 'request' | 'address'>} ClientRequest
 * @typedef {object} Upgrade
 * @property {ClientRequest} handshake
 * @property {number} session the number of a new session, or 0
 * @property {string[]} responseLines
 * @property {Buffer[]} earlyData what the client has sent after its request
 * @property {boolean} [isForGuest] true if the session's packets are for another worker
 * @property {string} [socketName] names the only child that may get the WebSocket
 * @property {() => import('./connection.cjs').Connection | false} [findSession] is missing if another process has the session
 */

const { EAGAIN } = constants.errno;
const ETOOMANYREFS = 109; // Too many descriptors are on their way.
const packetBytesMax = 64 << 10;
/** The longest pause between two tries. Node cannot watch a packet socket, and no event ends ETOOMANYREFS. */
const retryMs = 100;
const retriesMax = 200;
let lastPipeNumber = 0;

/** @type {(socket: Accepted) => boolean} */
const hasDescriptor = (socket) => socket instanceof Socket && !socket.encrypted && socket._handle?.fd >= 0;

/**
 * With `Connection: close`, a client whose upgrade fails cannot go on to send the child requests of its own.
 * @param {Upgrade} upgrade
 */
function requestOf({ handshake: { request }, session, responseLines, earlyData, isForGuest }) {
  const headers = headersOf(request, upgradeHeaders, session);
  if (isForGuest) headers.push('x-gossamer-guest', '1');
  for (const line of responseLines) headers.push('x-gossamer-header', line);
  let head = `GET ${targetOf(request)} HTTP/1.1\r\nHost: node\r\nConnection: Upgrade, close\r\nUpgrade: websocket\r\n`;
  for (let i = 0; i < headers.length; i += 2) head += `${headers[i]}: ${headers[i + 1].replace(/[\r\n]/g, ' ')}\r\n`;
  return Buffer.concat([Buffer.from(`${head}\r\n`), ...earlyData]);
}

class Upgrades {
  #addon;
  #childFd;
  #serverName;
  #linkedPipes;
  /** @type {Socket | undefined} stands for all WebSockets that the child relays to other hosts */
  #relayStandIn;
  #isRelayedNew = false;
  /** @type {Map<Accepted, Socket>} */
  #pipes = new Map();
  #siblings;

  /**
   * @param {import('../child/program.cjs').Addon} addon
   * @param {number} fd leads to this worker's child
   * @param {string} folder
   * @param {string} serverName
   * @param {import('./piped.cjs').LinkedPipes} linkedPipes
   */
  constructor(addon, fd, folder, serverName, linkedPipes) {
    this.#linkedPipes = linkedPipes;
    this.#addon = addon;
    this.#childFd = fd;
    this.#siblings = new Siblings(addon, folder);
    this.#serverName = serverName;
  }

  close() {
    this.#addon.close(this.#childFd);
    this.#childFd = -1;
    this.#relayStandIn?.destroy();
  }

  /** @type {(socketName: string | undefined) => boolean} true if a child of this host has that socket */
  hasSibling(socketName) {
    return this.#siblings.named(socketName) !== undefined;
  }

  /** The WebSockets whose bytes pass through this process. */
  get pipeCount() {
    return this.#pipes.size;
  }

  /** The server has closed. Clients of other workers stay for as long as this process, but nothing waits for them. */
  onRetired() {
    this.#relayStandIn?.destroy();
    for (const [clientSide, childSide] of this.#pipes) {
      childSide.unref();
      uncount(clientSide.unref());
    }
  }

  /**
   * Notes a WebSocket whose bytes pass through this process, although another process has its session.
   * @param {Accepted} clientSide
   * @param {Socket} childSide
   */
  notePiped(clientSide, childSide) {
    this.#pipes.set(clientSide.on('close', () => this.#pipes.delete(clientSide)), childSide);
  }

  /** @param {number} count the number of WebSockets that the child relays, which it reports each second */
  onRelayedCount(count) {
    if (count === 0 && !this.#isRelayedNew) this.#relayStandIn?.destroy();
    this.#isRelayedNew = false;
  }

  /**
   * @param {import('../server/child.cjs').Child} child
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {Accepted} socket
   * @param {Buffer} head
   * @param {string[]} responseLines
   */
  pass(child, handshake, socket, head, responseLines) {
    const { engine, request: { _query: { sid } } } = handshake;
    const isPlain = hasDescriptor(socket);
    const existingConn = sessionOf(engine, sid);
    let conn = existingConn;
    const session = sid ? 0 : child.expectSession(handshake, (newConn) => {
      conn = newConn;
      tie(socket, newConn);
    }, () => {
      if (isPlain) socket.destroy();
    });
    const findSession = session || existingConn
      ? () => conn?.accepted === socket && conn.transport.name === 'websocket' && conn : undefined;
    this.#transmit(socket, { handshake, session, responseLines, earlyData: [head], findSession }, (isSent, sibling) => {
      if (!isSent) child.settle(session);
      if (!isSent || (isPlain && sibling)) {
        socket.destroy();
        return;
      }
      if (isPlain) replaceHandle(socket);
      if (existingConn) tie(socket, existingConn);
      if (!isPlain || session || existingConn) return;
      this.#relayStandIn?.destroy();
      this.#relayStandIn = socket.on('finish', () => socket.destroy());
      this.#isRelayedNew = true;
    }).catch((failure) => {
      onFault(socket, failure);
      child.settle(session);
    });
  }

  /**
   * Passes on a new WebSocket whose handshake the holder of its key has checked; see affinity/requests/forwarding.cjs.
   * @param {ClientRequest} handshake
   * @param {Accepted} socket
   * @param {Buffer[]} earlyData
   * @param {string[]} responseLines
   * @param {number} session
   * @param {string} [socketName] names the holder's child. Without it, this worker's child becomes the front of the session.
   * @returns {Promise<boolean>} false if that child has not got the connection
   */
  passForHolder(handshake, socket, earlyData, responseLines, session, socketName) {
    const upgrade = { handshake, session, responseLines, earlyData, socketName, isForGuest: socketName === undefined };
    return new Promise((resolve) => this.#transmit(socket, upgrade, (isSent) => {
      if (isSent && hasDescriptor(socket)) socket.destroy();
      resolve(isSent);
    }).catch((failure) => {
      onFault(socket, failure);
      resolve(false);
    }));
  }

  /**
   * Sends a socket's descriptor, or one end of a pair, and tries again while the receiver is full.
   * @param {Accepted} socket
   * @param {Upgrade} upgrade
   * @param {(isSent: boolean, sibling?: Sibling) => void} done runs in the turn of the last try, before Node can read the
   *   client's first frames
   */
  async #transmit(socket, upgrade, done) {
    const { handshake, session, earlyData, socketName, findSession } = upgrade;
    const isPlain = hasDescriptor(socket);
    socket.setTimeout?.(0);
    if (!isPlain) markAnswered(socket);
    const pipeNumber = isPlain ? 0 : ++lastPipeNumber;
    /** @type {Sibling | undefined} */
    let sibling;
    /** @type {(fd: number, packet: Buffer) => number} This worker's child relays a WebSocket whose session is on another host. */
    const send = (fd, packet) => {
      if (!findSession) sibling = this.#siblings.named(socketName) ?? this.#siblings.ofSession(handshake.request._query.sid);
      const result = sibling?.send(fd, packet, !isPlain);
      if (result !== undefined) return result;
      sibling = undefined;
      return socketName === undefined ? this.#addon.send(this.#childFd, fd, packet) : -1;
    };
    const openPipe = (/** @type {number} */ fd) => {
      const pipe = new Pipe(socket, fd, pipeNumber, findSession ?? (() => false));
      if (!findSession) this.notePiped(socket, pipe.childSide);
      (sibling?.pipes ?? this.#linkedPipes).add(pipeNumber, pipe);
    };
    let result = -EAGAIN;
    for (let tries = 0; tries < retriesMax && (result === -EAGAIN || result === -ETOOMANYREFS); tries++) {
      if (tries === 1) markAnswered(socket);
      if (tries > 0) await new Promise((resolve) => setTimeout(resolve, Math.min(2 ** tries, retryMs)));
      if (socket.readableLength > 0) earlyData.push(socket.read());
      const packet = this.#packetOf(handshake, session, requestOf(upgrade), pipeNumber);
      if (packet.length > packetBytesMax) {
        warnOnce('limit_reached', 'limit reached: a WebSocket is refused, because its request exceeds 64 KiB');
      }
      if (socket.destroyed || packet.length > packetBytesMax) break;
      result = isPlain ? send(socket._handle.fd, packet) : sendPair(this.#addon, (fd) => send(fd, packet), openPipe);
      if (result !== 0 && tries === retriesMax - 1) {
        warnOnce('limit_reached', 'limit reached: a WebSocket is refused, because no child takes it');
      }
    }
    done(result === 0, sibling);
  }

  /**
   * Opens a connection to the child that has the session. The caller writes the request itself.
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {number} session
   * @returns {Socket | undefined} nothing if the child takes no connection now
   */
  connect(handshake, session) {
    const packet = this.#packetOf(handshake, session, Buffer.alloc(0), 0);
    const sibling = this.#siblings.ofSession(handshake.request._query.sid);
    let socket;
    sendPair(this.#addon, (fd) => sibling?.send(fd, packet) ?? this.#addon.send(this.#childFd, fd, packet),
      (fd) => { socket = new Socket({ fd, readable: true, writable: true }); });
    return socket;
  }

  /** @type {(handshake: ClientRequest, session: number, request: Buffer, pipeNumber: number) => Buffer} */
  #packetOf({ address, request: { _query: { sid } } }, session, request, pipeNumber) {
    return encodeUpgrade({ session, address, request, server: this.#serverName, sessionId: sid, pipe: pipeNumber });
  }
}

exports.Upgrades = Upgrades;
