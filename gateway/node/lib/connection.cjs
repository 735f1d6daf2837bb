// A session of the child, in the place of Engine.IO's socket. The application knows it as `socket.conn`.
'use strict';
const { EventEmitter } = require('node:events');
const { setImmediate } = require('node:timers');
const { reasons, toChild } = require('./messages.cjs');

/**
 * @typedef {object} Handshake
 * @property {import('./releases.cjs').Engine} engine
 * @property {import('./releases.cjs').Request} request
 * @property {string} address
 * @property {string} [id] the result of the application's own `generateId`
 */

/** Few applications listen to these events, and they cost time for each packet. */
const packetEvents = new Set(['packet', 'packetCreate', 'message', 'flush', 'drain']);
const randomCharacters = 16;

class Connection extends EventEmitter {
  readyState = 'open';
  upgraded = false;
  isWatched = false;
  #number;
  #sessionId;
  #isWebSocket;
  /** @type {import('node:net').Socket | undefined} */
  #accepted;

  /**
   * @param {import('./child.cjs').Child} child
   * @param {number} number
   * @param {string} sessionId
   * @param {Handshake} handshake
   */
  constructor(child, number, sessionId, { engine, request, address, id }) {
    super();
    this.child = child;
    this.#number = number;
    this.#sessionId = sessionId;
    this.#isWebSocket = request._query.transport === 'websocket';
    this.id = id ?? sessionId;
    this.server = engine;
    this.request = request;
    this.protocol = request._query.EIO === '4' ? 4 : 3;
    this.remoteAddress = address || undefined;
  }

  get number() {
    return this.#number;
  }

  get transport() {
    const name = this.#isWebSocket ? 'websocket' : 'polling';
    return { name, sid: this.id, writable: this.readyState === 'open', close: () => this.end('transport close') };
  }

  get writeBuffer() {
    return [];
  }

  /**
   * Other nodes find a socket by the end of its id, which names its node.
   * @param {string} id
   */
  withNodeTag(id) {
    return [id.slice(0, randomCharacters), this.#sessionId.slice(randomCharacters)].join('');
  }

  announce() {
    const { child, server } = this;
    child.sessions.set(this.#number, this);
    child.updateKeepAlive();
    server.clients[this.id] = this;
    server.clientsCount++;
    if (server.opts.initialPacket) this.send(server.opts.initialPacket);
    server.emit('connection', this);
  }

  /**
   * Ties the session to the socket of its WebSocket, which has no descriptor any more. So `server.close()` waits for the session,
   * and an application that destroys its sockets ends it.
   * @param {import('node:net').Socket} accepted
   */
  hold(accepted) {
    if (this.readyState !== 'open' || (this.#isWebSocket && this.#accepted)) return void accepted.destroy();
    this.#accepted?.destroy();
    this.#accepted = accepted;
    const ended = () => this.#accepted === accepted && this.end('transport close');
    accepted.on('close', ended).on('finish', ended);
    if (accepted.destroyed) process.nextTick(ended);
  }

  /** @type {(name: string, listener: (...args: any[]) => void) => this} */
  on(name, listener) {
    this.#noteListener(name);
    return super.on(name, listener);
  }

  /** @type {(name: string, listener: (...args: any[]) => void) => this} */
  addListener(name, listener) {
    return this.on(name, listener);
  }

  /** @type {(name: string, listener: (...args: any[]) => void) => this} */
  prependListener(name, listener) {
    this.#noteListener(name);
    return super.prependListener(name, listener);
  }

  /** @param {string} name */
  #noteListener(name) {
    this.isWatched ||= packetEvents.has(name);
    this.child.hasWatchers ||= name === 'packetCreate';
  }

  /**
   * @param {unknown[]} frames those of one packet of Socket.IO
   * @param {import('./messages.cjs').PacketFlags} flags
   */
  sendFrames(frames, flags) {
    if (this.readyState !== 'open') return;
    this.child.link.send(this.#number, frames, flags);
    if (this.isWatched) this.reportSent(frames, flags);
  }

  /**
   * @param {unknown[]} frames
   * @param {import('./messages.cjs').PacketFlags} flags
   */
  reportSent(frames, flags) {
    const packets = frames.map((data) => ({ type: 'message', options: { ...flags, compress: flags.compress !== false }, data }));
    for (const packet of packets) this.emit('packetCreate', packet);
    this.emit('flush', packets);
    if (this.listenerCount('drain') > 0) setImmediate(() => this.emit('drain'));
  }

  /**
   * @param {unknown} data
   * @param {import('./messages.cjs').PacketFlags | (() => void)} [options]
   * @param {() => void} [callback]
   */
  send(data, options, callback) {
    if (typeof options === 'function') [options, callback] = [{}, options];
    this.sendFrames([data], options ?? {});
    if (callback && this.readyState === 'open') setImmediate(callback);
    return this;
  }

  /** @type {Connection['send']} */
  write(data, options, callback) {
    return this.send(data, options, callback);
  }

  close() {
    this.end('forced close');
  }

  /** @param {string} reason */
  end(reason) {
    if (this.readyState !== 'open') return;
    this.child.link.begin(toChild.close).number(this.#number).number(reasons.indexOf(reason));
    this.onClose(reason);
  }

  /** @param {string | Buffer} message */
  onMessage(message) {
    const data = message || undefined; // Socket.IO would take an empty string for CONNECT.
    if (this.isWatched) this.emit('packet', { type: 'message', data });
    this.emit('data', data);
    if (this.isWatched) this.emit('message', data);
  }

  /** @param {boolean} isPong */
  onHeartbeat(isPong) {
    if (!isPong) return void this.emit('packetCreate', { type: 'ping', options: { compress: true } });
    this.emit('packet', { type: 'pong' });
    this.emit('heartbeat');
  }

  onUpgrade() {
    this.#isWebSocket = this.upgraded = true;
    this.emit('upgrade', this.transport);
  }

  /** @param {string} reason */
  onClose(reason) {
    if (this.readyState !== 'open') return;
    this.readyState = 'closed';
    this.child.sessions.delete(this.#number);
    this.child.updateKeepAlive();
    if (this.server.clients[this.id] === this) delete this.server.clients[this.id];
    this.server.clientsCount--;
    this.#accepted?.destroy();
    this.emit('close', reason);
  }
}

module.exports = { Connection };
