// What the application finds at `socket.conn.transport`. The child has the real transport.
'use strict';
const { EventEmitter } = require('node:events');
const { watchAbsent, watchMethod } = require('../base/filters.cjs');
const { absentMethods, wrapsOnPacket, wrapsSend } = require('./transport_classes.cjs');
const { warnOnce } = require('../base/warnings.cjs');

/** @typedef {import('./output.cjs').EnginePacket} EnginePacket */

const webSocketStates = { CONNECTING: 0, OPEN: 1, CLOSING: 2, CLOSED: 3 };

const warnOfCloseCodes = () => warnOnce('transport_unavailable',
  'the gossamer process has the WebSockets, so their close codes are always 1005');

/** Stands in for the object of the package ws. */
class WebSocketView extends EventEmitter {
  protocol = '';
  extensions = '';
  #conn;

  /** @param {import('./connection.cjs').Connection} conn */
  constructor(conn) {
    super();
    this.#conn = conn;
    conn.once('close', () => this.emit('close', 1005, Buffer.alloc(0)));
    this.on('newListener', (name, listener) => {
      if (name === 'close' && listener.length > 0) warnOfCloseCodes();
      if (name !== 'close' && name !== 'error') this.send();
    });
  }

  get _socket() {
    return this.#conn.accepted ?? this.#conn.request?.socket;
  }

  get readyState() {
    return this.#conn.readyState === 'open' ? webSocketStates.OPEN : webSocketStates.CLOSED;
  }

  get bufferedAmount() {
    return this.#conn.output.unconfirmedBytes;
  }

  send() {
    warnOnce('transport_unavailable',
      'the gossamer process has the WebSockets, so conn.transport.socket neither sends nor receives; use socket.conn');
  }

  ping() {
    this.send();
  }

  pause() {
    this._socket.pause();
  }

  resume() {
    this._socket.resume();
  }

  /** @param {number} [code] */
  close(code) {
    if (code !== undefined) warnOfCloseCodes();
    this.#conn.end('transport close');
  }

  terminate() {
    this.close();
  }
}
Object.assign(WebSocketView.prototype, webSocketStates);

class Transport extends EventEmitter {
  supportsBinary = true;
  #conn;
  /** @type {WebSocketView | undefined} */
  #socket;

  /**
   * @param {import('./connection.cjs').Connection} conn
   * @param {'polling' | 'websocket'} name
   */
  constructor(conn, name) {
    super();
    this.#conn = conn;
    this.name = name;
    this.sid = conn.id;
    this.protocol = conn.protocol;
    this.on('packet', (packet) => conn.receive(packet));
  }

  get readyState() {
    return this.#conn.readyState;
  }

  get writable() {
    return this.#conn.readyState === 'open' && this.#conn.output.isWritable;
  }

  /** Engine.IO's `send` sets `writable`, but only the child knows whether the transport is writable. */
  set writable(_) {}

  get socket() {
    return this.name === 'websocket' ? (this.#socket ??= new WebSocketView(this.#conn)) : undefined;
  }

  /** @param {EnginePacket} packet */
  onPacket(packet) {
    const engineClass = this.#conn.transportClasses[this.name];
    if (wrapsOnPacket(engineClass)) engineClass?.prototype.onPacket.call(this, packet);
    else this.emit('packet', packet);
  }

  /** @param {EnginePacket[]} packets */
  send(packets) {
    const engineClass = this.#conn.transportClasses[this.name];
    if (wrapsSend(engineClass)) engineClass?.prototype.send.call(this, packets);
    else this.#sendToChild(packets);
  }

  /** A wrapper ends in Engine.IO's own `send`, which gives the packets to this parser. The child encodes them. */
  get parser() {
    return {
      encodePacket: (/** @type {EnginePacket} */ packet) => this.#sendToChild([packet]),
      encodePayload: (/** @type {EnginePacket[]} */ packets) => this.#sendToChild(packets),
    };
  }

  _canSendPreEncodedFrame() {
    return false;
  }

  /** @param {EnginePacket[]} packets leave together, so that one poll takes all of them */
  #sendToChild(packets) {
    const { link } = this.#conn.child;
    link.atomically(() => {
      for (const { type, data, options } of packets) {
        if (type === 'message') this.#conn.sendFrames([data], { compress: options?.compress });
      }
    });
    link.flushEarly();
  }

  close() {
    this.#conn.end('transport close');
  }

  static {
    watchMethod(this.prototype, 'send', (transport) => transport.#conn.noteFilter('assignment'));
    watchMethod(this.prototype, 'onPacket', () => {});
    watchAbsent(this.prototype, 'transport', absentMethods);
  }
}

exports.Transport = Transport;
