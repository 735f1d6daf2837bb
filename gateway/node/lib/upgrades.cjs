// Passes the descriptor of each WebSocket to the child that has its session, which may belong to another worker of this host.
// TLS that ends in Node cannot be passed on, so such a connection is piped through a socket pair.
//
// Limits: while a child takes no descriptors, an upgrade waits for about `retriesMax` times `retryMs`.
'use strict';
const { closeSync } = require('node:fs');
const { Socket } = require('node:net');
const { constants } = require('node:os');
const { setTimeout } = require('node:timers');
const { Writer, lengthBytes } = require('./messages.cjs');
const { socketPair, warn } = require('./program.cjs');
const { headersOf, targetOf, upgradeHeaders } = require('./request_head.cjs');

/** @typedef {Socket & { _handle: any, encrypted?: boolean }} Accepted */

const { EAGAIN } = constants.errno;
const ETOOMANYREFS = 109; // Too many descriptors are on their way.
const packetBytesMax = 64 << 10;
const retryMs = 100;
const retriesMax = 200;
const siblingKeptMs = 60_000;

/**
 * With `Connection: close`, a client whose upgrade fails cannot go on to send the child requests of its own.
 * @param {import('./connection.cjs').Handshake} handshake
 * @param {number} session
 * @param {string[]} responseLines
 * @param {Buffer[]} early what the client has sent after its request
 */
function packetOf({ request, address }, session, responseLines, early) {
  const headers = headersOf(request, upgradeHeaders, session);
  for (const line of responseLines) headers.push('x-gossamer-header', line);
  let head = `GET ${targetOf(request)} HTTP/1.1\r\nHost: node\r\nConnection: Upgrade, close\r\nUpgrade: websocket\r\n`;
  for (let i = 0; i < headers.length; i += 2) head += `${headers[i]}: ${headers[i + 1].replace(/[\r\n]/g, ' ')}\r\n`;
  const bytes = Buffer.concat([Buffer.from(`${head}\r\n`), ...early]);
  return new Writer(bytes.length + 100).number(session).text(address).text(bytes).take().subarray(lengthBytes);
}

/**
 * @param {Accepted} outer
 * @param {number} fd
 */
function pipe(outer, fd) {
  const inner = new Socket({ fd, readable: true, writable: true });
  outer.setNoDelay?.(true);
  outer.pipe(inner).pipe(outer);
  outer.on('close', () => inner.destroySoon()).on('finish', () => outer.destroy());
  inner.on('error', () => outer.destroy());
  // The child may have closed a client that does not read, which the paused pipe would never notice.
  outer.setTimeout?.(60_000);
  outer.on('timeout', () => outer.writableLength > 0 && outer.destroy());
}

/** @type {ThisType<Socket> & Pick<Socket, 'address' | 'setTimeout'>} methods for a socket whose traffic Node does not see */
const withoutDescriptor = {
  address() {
    return this.localAddress ? { address: this.localAddress, family: this.remoteFamily, port: this.localPort } : {};
  },
  setTimeout() {
    return this;
  },
};

class Upgrades {
  #addon;
  #own;
  #folder;
  /** @type {Map<string, { fd: number }>} by the end of their session ids */
  #siblings = new Map();

  /**
   * @param {import('./program.cjs').Addon} addon
   * @param {number} fd leads to this worker's child
   * @param {string} folder
   */
  constructor(addon, fd, folder) {
    this.#addon = addon;
    this.#own = fd;
    this.#folder = folder;
  }

  close() {
    closeSync(this.#own);
    this.#own = -1;
  }

  /**
   * @param {import('./child.cjs').Child} child
   * @param {import('./connection.cjs').Handshake} handshake
   * @param {Accepted} socket
   * @param {Buffer} head
   * @param {string[]} responseLines
   */
  async pass(child, handshake, socket, head, responseLines) {
    const { engine: { clients }, request: { _query: { sid } } } = handshake;
    const isPlain = socket instanceof Socket && !socket.encrypted && socket._handle?.fd >= 0;
    const joined = sid && Object.hasOwn(clients, sid) ? clients[sid] : undefined;
    const session = sid ? 0
      : child.expectSession(handshake, (opened) => isPlain && opened.hold(socket), () => isPlain && socket.destroy());
    const early = [head];
    socket.setTimeout?.(0);
    let result = -EAGAIN;
    for (let tries = 0; tries < retriesMax && (result === -EAGAIN || result === -ETOOMANYREFS); tries++) {
      if (tries > 0) await new Promise((resolve) => setTimeout(resolve, Math.min(2 ** tries, retryMs)));
      if (socket.readableLength > 0) early.push(socket.read());
      const packet = packetOf(handshake, session, responseLines, early);
      if (socket.destroyed || packet.length > packetBytesMax) break;
      const send = (/** @type {number} */ fd) => this.#send(joined ? '' : sid, fd, packet);
      result = isPlain ? send(socket._handle.fd) : this.#sendPiped(socket, send);
    }
    if (result !== 0) child.settle(session);
    if (result !== 0 || (isPlain && !session && !joined)) return void socket.destroy();
    if (!isPlain) return;
    // This must happen in the same turn, or Node would read the client's first frames.
    if (session) {
      const { localAddress, localPort } = socket;
      Object.defineProperties(socket, { localAddress: { value: localAddress }, localPort: { value: localPort } });
      Object.assign(socket, withoutDescriptor);
    }
    socket._handle.close();
    socket._handle = null;
    joined?.hold(socket);
  }

  /**
   * @param {Accepted} socket
   * @param {(fd: number) => number} send
   * @returns {number} 0, or a negative errno
   */
  #sendPiped(socket, send) {
    let pair;
    try {
      pair = socketPair(this.#addon, 'stream');
    } catch (failure) {
      warn(`a WebSocket is refused: ${/** @type {Error} */ (failure).message}`);
      return -1;
    }
    const result = send(pair[1]);
    closeSync(pair[1]);
    if (result === 0) pipe(socket, pair[0]);
    else closeSync(pair[0]);
    return result;
  }

  /**
   * This worker's child relays a WebSocket whose session is on another host.
   * @param {string | undefined} sid
   * @param {number} fd
   * @param {Buffer} packet
   */
  #send(sid, fd, packet) {
    const tag = this.#folder && /^[\w-]{16}([\w-]{4})$/.exec(sid ?? '')?.[1];
    const sibling = tag && (this.#siblings.get(tag) ?? this.#connect(tag));
    if (sibling) {
      const result = this.#addon.send(sibling.fd, fd, packet);
      if (result === 0 || result === -EAGAIN) return result;
      this.#forget(tag, sibling);
    }
    return this.#addon.send(this.#own, fd, packet);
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
