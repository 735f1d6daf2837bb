// Passes the descriptor of each WebSocket to the child (the gossamer process) that has its session, which may belong to another
// worker of this host. TLS that ends in Node cannot be passed on, so such a connection is piped through a socket pair.
//
// Limits: while a child takes no descriptors, an upgrade waits for about `retriesMax` times `retryMs`.
'use strict';
const { closeSync } = require('node:fs');
const { Socket } = require('node:net');
const { constants } = require('node:os');
const { setTimeout } = require('node:timers');
const { markAnswered, replaceHandle, tie, uncount } = require('./accepted.cjs');
const { sessionOf } = require('./internals.cjs');
const { Writer, lengthBytes } = require('./messages.cjs');
const { pipe } = require('./piped.cjs');
const { socketPair, warn } = require('./program.cjs');
const { headersOf, targetOf, upgradeHeaders } = require('./request_head.cjs');

/** @typedef {import('./accepted.cjs').Accepted} Accepted */

const { EAGAIN } = constants.errno;
const ETOOMANYREFS = 109; // Too many descriptors are on their way.
const packetBytesMax = 64 << 10;
const retryMs = 100;
const retriesMax = 200;
const siblingKeptMs = 60_000;
const sentToSibling = 1;

/**
 * With `Connection: close`, a client whose upgrade fails cannot go on to send the child requests of its own.
 * @param {import('./connection.cjs').Handshake} handshake
 * @param {number} session
 * @param {string[]} responseLines
 * @param {Buffer[]} earlyData what the client has sent after its request
 */
function requestOf({ request }, session, responseLines, earlyData) {
  const headers = headersOf(request, upgradeHeaders, session);
  for (const line of responseLines) headers.push('x-gossamer-header', line);
  let head = `GET ${targetOf(request)} HTTP/1.1\r\nHost: node\r\nConnection: Upgrade, close\r\nUpgrade: websocket\r\n`;
  for (let i = 0; i < headers.length; i += 2) head += `${headers[i]}: ${headers[i + 1].replace(/[\r\n]/g, ' ')}\r\n`;
  return Buffer.concat([Buffer.from(`${head}\r\n`), ...earlyData]);
}

class Upgrades {
  #addon;
  #childFd;
  #folder;
  #serverName;
  /** @type {Socket | undefined} stands for all WebSockets that the child relays to other hosts */
  #relayStandIn;
  #isRelayedNew = false;
  /** @type {Map<Accepted, Socket>} */
  #pipes = new Map();
  /** @type {Map<string, { fd: number }>} the connections to other workers' children, by the end of their session ids */
  #siblings = new Map();

  /**
   * @param {import('./program.cjs').Addon} addon
   * @param {number} fd leads to this worker's child
   * @param {string} folder
   * @param {string} serverName
   */
  constructor(addon, fd, folder, serverName) {
    this.#addon = addon;
    this.#childFd = fd;
    this.#folder = folder;
    this.#serverName = serverName;
  }

  close() {
    closeSync(this.#childFd);
    this.#childFd = -1;
    this.#relayStandIn?.destroy();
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
   * @param {import('./child.cjs').Child} child
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {Accepted} socket
   * @param {Buffer} head
   * @param {string[]} responseLines
   */
  async pass(child, handshake, socket, head, responseLines) {
    const { engine, request: { _query: { sid } } } = handshake;
    const isPlain = socket instanceof Socket && !socket.encrypted && socket._handle?.fd >= 0;
    const existingConn = sessionOf(engine, sid);
    let conn = existingConn;
    const session = sid ? 0 : child.expectSession(handshake, (newConn) => {
      conn = newConn;
      tie(socket, newConn);
    }, () => {
      if (isPlain) socket.destroy();
    });
    const usePair = (/** @type {number} */ fd) => {
      const childSide = pipe(socket, fd, () => conn?.accepted === socket && conn.transport.name === 'websocket' && conn);
      if (!session && !existingConn) this.notePiped(socket, childSide);
    };
    const earlyData = [head];
    socket.setTimeout?.(0);
    if (!isPlain) markAnswered(socket);
    let result = -EAGAIN;
    for (let tries = 0; tries < retriesMax && (result === -EAGAIN || result === -ETOOMANYREFS); tries++) {
      if (tries === 1) markAnswered(socket);
      if (tries > 0) await new Promise((resolve) => setTimeout(resolve, Math.min(2 ** tries, retryMs)));
      if (socket.readableLength > 0) earlyData.push(socket.read());
      const packet = this.#packetOf(handshake, session, requestOf(handshake, session, responseLines, earlyData));
      if (socket.destroyed || packet.length > packetBytesMax) break;
      const send = (/** @type {number} */ fd) => this.#send(existingConn ? '' : sid, fd, packet);
      result = isPlain ? send(socket._handle.fd) : this.#sendPair(send, usePair);
    }
    if (result < 0) child.settle(session);
    if (result < 0 || (isPlain && result === sentToSibling)) {
      socket.destroy();
      return;
    }
    if (isPlain) replaceHandle(socket); // This must happen in the same turn, or Node would read the client's first frames.
    if (existingConn) tie(socket, existingConn);
    if (!isPlain || session || existingConn) return;
    this.#relayStandIn?.destroy();
    this.#relayStandIn = socket.on('finish', () => socket.destroy());
    this.#isRelayedNew = true;
  }

  /**
   * Opens a connection to the child that has the session. The caller writes the request itself.
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {number} session
   * @returns {Socket | undefined} nothing if the child takes no connection now
   */
  connect(handshake, session) {
    const packet = this.#packetOf(handshake, session, Buffer.alloc(0));
    let socket;
    this.#sendPair((fd) => this.#send(handshake.request._query.sid, fd, packet),
      (fd) => { socket = new Socket({ fd, readable: true, writable: true }); });
    return socket;
  }

  /** @type {(handshake: import('./connection.cjs').Handshake, session: number, request: Buffer) => Buffer} */
  #packetOf({ address, request: { _query: { sid = '' } } }, session, request) {
    const writer = new Writer(request.length + 200);
    return writer.number(session).text(address).text(request).text(this.#serverName).text(sid).take().subarray(lengthBytes);
  }

  /**
   * @param {(fd: number) => number} send
   * @param {(fd: number) => void} use gets the other end, unless the result is a negative errno
   */
  #sendPair(send, use) {
    let pair;
    try {
      pair = socketPair(this.#addon, 'stream');
    } catch (failure) {
      warn(`a WebSocket is refused: ${/** @type {Error} */ (failure).message}`);
      return -1;
    }
    const result = send(pair[1]);
    closeSync(pair[1]);
    if (result >= 0) use(pair[0]);
    else closeSync(pair[0]);
    return result;
  }

  /**
   * Sends a descriptor to the child that has the session. This worker's child relays a WebSocket whose session is on another
   * host.
   * @param {string | undefined} sid
   * @param {number} fd
   * @param {Buffer} packet
   * @returns {number} 0, `sentToSibling` or a negative errno
   */
  #send(sid, fd, packet) {
    const tag = this.#folder && /^[\w-]{16}([\w-]{4})$/.exec(sid ?? '')?.[1];
    const sibling = tag && (this.#siblings.get(tag) ?? this.#connect(tag));
    if (sibling) {
      const result = this.#addon.send(sibling.fd, fd, packet);
      if (result === 0) return sentToSibling;
      if (result === -EAGAIN) return result;
      this.#forget(tag, sibling);
    }
    return this.#addon.send(this.#childFd, fd, packet);
  }

  /** @param {string} tag */
  #connect(tag) {
    const sibling = { fd: this.#addon.connect(Buffer.from(`${this.#folder}/${tag}`)) };
    if (sibling.fd < 0) return undefined;
    this.#siblings.set(tag, sibling);
    setTimeout(() => this.#forget(tag, sibling), siblingKeptMs).unref();
    return sibling;
  }

  /**
   * @param {string} tag
   * @param {{ fd: number }} sibling
   */
  #forget(tag, sibling) {
    if (this.#siblings.get(tag) !== sibling) return;
    this.#siblings.delete(tag);
    closeSync(sibling.fd);
  }
}

module.exports = { Upgrades };
