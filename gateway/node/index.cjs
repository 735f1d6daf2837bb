// The explicit way to run a Socket.IO server on gossamer. index.d.cts describes it.
'use strict';
const { EventEmitter } = require('node:events');
const { Bridge } = require('./lib/bridge.cjs');
const { obstacleFor, runWithout } = require('./lib/fallback.cjs');
const { canPatch, inspect } = require('./lib/internals.cjs');
const { queryKinds } = require('./lib/messages.cjs');
const { findProgram, warn } = require('./lib/program.cjs');
const { checkRelease } = require('./lib/releases.cjs');
const { noteServer } = require('./lib/unserved.cjs');

// All copies of this package share the key, so that a server gets one child.
const handleKey = Symbol.for('socket.io-gossamer');

class Gossamer extends EventEmitter {
  /** @type {Bridge | undefined} */
  #bridge;

  /** @param {import('./lib/internals.cjs').Server} io */
  constructor(io) {
    super();
    noteServer();
    if (process.platform !== 'linux') {
      warn(`gossamer runs only on Linux, so this server uses Socket.IO's own engine`);
      return;
    }
    const obstacle = obstacleFor(io);
    if (obstacle) runWithout(io, obstacle);
    else this.#bridge = new Bridge(io, inspect(io), findProgram(), (gap) => this.emit('gap', gap));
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
 * @param {import('./lib/internals.cjs').Server} io
 * @returns {Gossamer}
 */
function attach(io) {
  if (!io?.[handleKey]) checkRelease(io);
  if (io.engine && !canPatch(io.engine)) throw new Error('socket.io-gossamer cannot replace an engine such as uWebSockets.js');
  if (io[handleKey]) return io[handleKey];
  if (io.engine?.clientsCount > 0) throw new Error('socket.io-gossamer: call attach() before the first client connects');
  return Object.defineProperty(io, handleKey, { value: new Gossamer(io) })[handleKey];
}

module.exports = { attach };
