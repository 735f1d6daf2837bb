// The write buffer of a tapped session (see connection.cjs). It behaves like Engine.IO's write buffer.
//
// Packets wait here until the child reports that the kernel has taken the earlier ones, or that a poll waits. `flush` and `drain`
// say that the buffer has gone to the child.
//
// Limits: beyond `spillBytes`, the packets go to the child without a `drain`, so that its limits for slow clients apply.
'use strict';
const { unguarded } = require('../base/faults.cjs');

/** @typedef {{ type: string, data?: any, options?: { compress?: boolean } }} EnginePacket */

const spillBytes = 16 << 20;
const packetOverheadBytes = 100;

/** @type {(packet: EnginePacket) => number} */
const sizeOf = ({ data }) => data?.byteLength ?? data?.length ?? 0;

class Output {
  /** @type {EnginePacket[]} */
  packets = [];
  /** @type {Function[]} the send callbacks of `packets` */
  callbacks = [];
  isWritable = true;
  /** The bytes that have gone to the child, and may still wait there. */
  unconfirmedBytes = 0;
  #conn;
  #bufferedBytes = 0;
  /** @type {Function[]} */
  #sentCallbacks = [];
  #owesDrain = false;

  /**
   * @param {import('./connection.cjs').Connection} conn
   * @param {boolean} isBusy true if packets of this tick have gone past the buffer, or if no poll may be waiting
   */
  constructor(conn, isBusy) {
    this.#conn = conn;
    if (!isBusy) return;
    this.#owesDrain = true;
    this.#awaitDrain();
  }

  #awaitDrain() {
    this.isWritable = false;
    this.#conn.child.link.toChild.awaitDrain(this.#conn.number);
  }

  /** Sends the buffer if the transport is writable or the buffer is full. Call this after each new packet. */
  flush() {
    const last = this.packets.at(-1);
    if (!last) return;
    if (this.isWritable) {
      this.sendAll();
      // A poll has taken the packets long before the next poll waits.
      if (this.#sentCallbacks.length > 0 && this.#conn.transport.name === 'polling') {
        this.#conn.child.afterRoundTrip(() => this.#callBack());
      }
      this.#awaitDrain();
      this.#emitDrain();
    } else if ((this.#bufferedBytes += packetOverheadBytes + sizeOf(last)) > spillBytes) {
      this.spill();
    }
  }

  /** Sends the buffer although the transport is not writable. */
  spill() {
    this.#owesDrain ||= this.packets.length > 0;
    this.sendAll();
  }

  sendAll() {
    const conn = this.#conn;
    if (this.packets.length === 0) return;
    conn.emit('flush', this.packets);
    unguarded(() => conn.server.emit('flush', conn, this.packets));
    const { packets } = this;
    this.packets = [];
    this.#bufferedBytes = 0;
    for (const callback of this.callbacks.splice(0)) this.#sentCallbacks.push(callback);
    for (const packet of packets) this.unconfirmedBytes += sizeOf(packet);
    unguarded(() => conn.transport.send(packets));
  }

  #emitDrain() {
    this.#owesDrain = false;
    this.#conn.emit('drain');
    unguarded(() => this.#conn.server.emit('drain', this.#conn));
  }

  #callBack() {
    for (const callback of this.#sentCallbacks.splice(0)) unguarded(() => callback(this.#conn.transport));
  }

  onDrained() {
    this.unconfirmedBytes = 0;
    this.#callBack();
    this.isWritable = true;
    if (this.packets.length > 0) this.flush();
    else if (this.#owesDrain) this.#emitDrain();
  }
}

exports.Output = Output;
