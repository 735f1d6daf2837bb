// What the application finds at `socket.conn.transport`. The child has the real transport.
'use strict';
const { EventEmitter } = require('node:events');
const { warnOnce } = require('./program.cjs');

const webSocketStates = { open: 1, closed: 3 };

/** Stands in for the object of the package ws. */
class WebSocketView extends EventEmitter {
  #conn;

  /** @param {import('./connection.cjs').Connection} conn */
  constructor(conn) {
    super();
    this.#conn = conn;
    conn.once('close', () => this.emit('close', 1005, Buffer.alloc(0)));
    this.on('newListener', (name) => name === 'close' || name === 'error' || this.send());
  }

  get _socket() {
    return this.#conn.accepted ?? this.#conn.request.socket;
  }

  get readyState() {
    return this.#conn.readyState === 'open' ? webSocketStates.open : webSocketStates.closed;
  }

  get bufferedAmount() {
    return this.#conn.output.unconfirmedBytes;
  }

  send() {
    warnOnce('the gossamer process has the WebSockets, so conn.transport.socket neither sends nor receives; use socket.conn');
  }

  ping() {
    this.send();
  }

  close() {
    this.#conn.end('transport close');
  }

  terminate() {
    this.close();
  }
}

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
  }

  get readyState() {
    return this.#conn.readyState;
  }

  get writable() {
    return this.#conn.readyState === 'open' && this.#conn.output.isWritable;
  }

  get socket() {
    return this.name === 'websocket' ? (this.#socket ??= new WebSocketView(this.#conn)) : undefined;
  }

  close() {
    this.#conn.end('transport close');
  }
}

module.exports = { Transport };
