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
const { Pipe } = require('./piped.cjs');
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
let lastPipeNumber = 0;

/** @type {(socket: Accepted) => boolean} */
const hasDescriptor = (socket) => socket instanceof Socket && !socket.encrypted && socket._handle?.fd >= 0;

/**
 * With `Connection: close`, a client whose upgrade fails cannot go on to send the child requests of its own.
 * @param {import('./connection.cjs').Handshake} handshake
 * @param {number} session
 * @param {string[]} responseLines
 * @param {Buffer[]} earlyData what the client has sent after its request
 * @param {boolean} [isForGuest] true if the session's packets are for another worker
 */
function requestOf({ request }, session, responseLines, earlyData, isForGuest) {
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
  #folder;
  #serverName;
  #linkedPipes;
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
   * @param {import('./piped.cjs').LinkedPipes} linkedPipes
   */
  constructor(addon, fd, folder, serverName, linkedPipes) {
    this.#linkedPipes = linkedPipes;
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
    /** @type {(fd: number, pipeNumber: number) => Pipe} */
    const usePair = (fd, pipeNumber) => {
      const findSession = () => conn?.accepted === socket && conn.transport.name === 'websocket' && conn;
      const pipe = new Pipe(socket, fd, pipeNumber, findSession);
      if (!session && !existingConn) this.notePiped(socket, pipe.childSide);
      return pipe;
    };
    /** @type {(earlyData: Buffer[], pipeNumber: number) => Buffer} */
    const packetOf = (earlyData, pipeNumber) =>
      this.#packetOf(handshake, session, requestOf(handshake, session, responseLines, earlyData), pipeNumber);
    const send = (/** @type {number} */ fd, /** @type {Buffer} */ packet) => this.#send(existingConn ? '' : sid, fd, packet);
    this.#transmit(socket, [head], { packetOf, send, usePair }, (result) => {
      if (result < 0) child.settle(session);
      if (result < 0 || (isPlain && result === sentToSibling)) {
        socket.destroy();
        return;
      }
      if (isPlain) replaceHandle(socket);
      if (existingConn) tie(socket, existingConn);
      if (!isPlain || session || existingConn) return;
      this.#relayStandIn?.destroy();
      this.#relayStandIn = socket.on('finish', () => socket.destroy());
      this.#isRelayedNew = true;
    });
  }

  /**
   * Passes on a new WebSocket whose handshake the holder of its key has checked; see affinity/forwarding.cjs.
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {Accepted} socket
   * @param {Buffer[]} earlyData
   * @param {string[]} responseLines
   * @param {number} session
   * @param {string} [socketName] names the holder's child. Without it, this worker's child becomes the front of the session.
   * @returns {Promise<boolean>} false if that child has not got the connection
   */
  passForHolder(handshake, socket, earlyData, responseLines, session, socketName) {
    const isFront = socketName === undefined;
    /** @type {(earlyData: Buffer[], pipeNumber: number) => Buffer} */
    const packetOf = (_, pipeNumber) =>
      this.#packetOf(handshake, session, requestOf(handshake, session, responseLines, earlyData, isFront), pipeNumber);
    const send = (/** @type {number} */ fd, /** @type {Buffer} */ packet) =>
      (isFront ? this.#send('', fd, packet) : this.#sendToSibling(socketName, fd, packet) ?? -1);
    /** @type {(fd: number, pipeNumber: number) => Pipe} */
    const usePair = (fd, pipeNumber) => {
      const pipe = new Pipe(socket, fd, pipeNumber, () => false);
      this.notePiped(socket, pipe.childSide);
      return pipe;
    };
    return new Promise((resolve) => this.#transmit(socket, earlyData, { packetOf, send, usePair }, (result) => {
      if (result >= 0 && hasDescriptor(socket)) socket.destroy();
      resolve(result >= 0);
    }));
  }

  /**
   * Sends a socket's descriptor, or one end of a pair, and tries again while the receiver is full.
   * @param {Accepted} socket
   * @param {Buffer[]} earlyData grows by what the client sends meanwhile
   * @param {object} receiver
   * @param {(earlyData: Buffer[], pipeNumber: number) => Buffer} receiver.packetOf
   * @param {(fd: number, packet: Buffer) => number} receiver.send
   * @param {(fd: number, pipeNumber: number) => Pipe} receiver.usePair
   * @param {(result: number) => void} done runs in the turn of the last try, before Node can read the client's first frames
   */
  async #transmit(socket, earlyData, { packetOf, send, usePair }, done) {
    const isPlain = hasDescriptor(socket);
    socket.setTimeout?.(0);
    if (!isPlain) markAnswered(socket);
    const pipeNumber = isPlain ? 0 : ++lastPipeNumber;
    /** @type {(fd: number, isForSibling: boolean) => void} */
    const openPipe = (fd, isForSibling) => {
      const pipe = usePair(fd, pipeNumber);
      if (!isForSibling) this.#linkedPipes.add(pipeNumber, pipe);
    };
    let result = -EAGAIN;
    for (let tries = 0; tries < retriesMax && (result === -EAGAIN || result === -ETOOMANYREFS); tries++) {
      if (tries === 1) markAnswered(socket);
      if (tries > 0) await new Promise((resolve) => setTimeout(resolve, Math.min(2 ** tries, retryMs)));
      if (socket.readableLength > 0) earlyData.push(socket.read());
      const packet = packetOf(earlyData, pipeNumber);
      if (socket.destroyed || packet.length > packetBytesMax) break;
      result = isPlain ? send(socket._handle.fd, packet) : this.#sendPair((fd) => send(fd, packet), openPipe);
    }
    done(result);
  }

  /**
   * Opens a connection to the child that has the session. The caller writes the request itself.
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {number} session
   * @returns {Socket | undefined} nothing if the child takes no connection now
   */
  connect(handshake, session) {
    const packet = this.#packetOf(handshake, session, Buffer.alloc(0), 0);
    let socket;
    this.#sendPair((fd) => this.#send(handshake.request._query.sid, fd, packet),
      (fd) => { socket = new Socket({ fd, readable: true, writable: true }); });
    return socket;
  }

  /** @type {(handshake: import('./connection.cjs').Handshake, session: number, request: Buffer, pipeNumber: number) => Buffer} */
  #packetOf({ address, request: { _query: { sid = '' } } }, session, request, pipeNumber) {
    const writer = new Writer(request.length + 200);
    return writer.number(session).text(address).text(request).text(this.#serverName).text(sid).number(pipeNumber).text('')
      .take().subarray(lengthBytes);
  }

  /**
   * @param {(fd: number) => number} send
   * @param {(fd: number, isForSibling: boolean) => void} use gets the other end, unless the result is a negative errno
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
    if (result >= 0) use(pair[0], result === sentToSibling);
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
    return this.#sendToSibling(tag, fd, packet) ?? this.#addon.send(this.#childFd, fd, packet);
  }

  /** @type {(tag: string | undefined, fd: number, packet: Buffer) => number | undefined} nothing without such a child */
  #sendToSibling(tag, fd, packet) {
    const sibling = tag && (this.#siblings.get(tag) ?? this.#connect(tag));
    if (!sibling) return undefined;
    const result = this.#addon.send(sibling.fd, fd, packet);
    if (result === 0) return sentToSibling;
    if (result === -EAGAIN) return result;
    this.#forget(tag, sibling);
    return undefined;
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
