// The explicit way to run a Socket.IO server on gossamer. index.d.cts describes it.
'use strict';
const { EventEmitter } = require('node:events');
const { Bridge } = require('./lib/bridge.cjs');
const { queryKinds } = require('./lib/messages.cjs');
const { findProgram, warn } = require('./lib/program.cjs');
const { checkServer } = require('./lib/releases.cjs');

// All copies of this package share the key, so that a server gets one child.
const handleKey = Symbol.for('socket.io-gossamer');

class Gossamer extends EventEmitter {
  /** @type {Bridge | undefined} */
  #bridge;

  /** @param {import('./lib/releases.cjs').Server} io */
  constructor(io) {
    super();
    if (process.platform === 'linux') this.#bridge = new Bridge(io, findProgram(), (gap) => this.emit('gap', gap));
    else warn(`gossamer runs only on Linux, so this server uses Socket.IO's own engine`);
  }

  async members() {
    return this.#bridge?.members() ?? [];
  }

  async metrics() {
    return (await this.#bridge?.query(queryKinds.metrics))?.[0] ?? '';
  }

  async synced() {
    await this.#bridge?.query(queryKinds.synced);
  }
}

/**
 * @param {import('./lib/releases.cjs').Server} io
 * @returns {Gossamer}
 */
function attach(io) {
  if (io?.[handleKey]) return io[handleKey];
  checkServer(io);
  return Object.defineProperty(io, handleKey, { value: new Gossamer(io) })[handleKey];
}

module.exports = { attach };
