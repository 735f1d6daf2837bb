// Keeps the primary's ports open while no worker listens, for `run --stop-first`. Connections wait meanwhile.
//
// Node's `cluster` closes a port with its last worker. So it gets a stand-in for each port's handle, and this file keeps the
// real one. That needs the policy by which the primary accepts the connections.
//
// Limits: `waitingMax` connections wait at each port, and further ones are closed.
'use strict';
const { Server } = require('node:net');
const { setImmediate } = require('node:timers');
const { wrap } = require('../base/internals.cjs');

const waitingMax = 10_000;

class Port {
  /** @type {any} the handle that `cluster` has, while a worker listens */
  standIn;
  isPaused = false;
  /** @type {{ close(): void }[]} */
  #waitingConnections = [];
  #handle;
  #onUnused;

  /**
   * @param {string} name has the options of `listen`
   * @param {any} handle
   * @param {() => void} onUnused is called when the last worker has left
   */
  constructor(name, handle, onUnused) {
    this.name = name;
    this.#handle = handle;
    this.#onUnused = onUnused;
    handle.onconnection = (/** @type {number} */ errno, /** @type {any} */ connection) => {
      if (this.standIn?.onconnection && !this.isPaused) this.standIn.onconnection(errno, connection);
      else if (!errno && this.#waitingConnections.length < waitingMax) this.#waitingConnections.push(connection);
      else connection?.close();
    };
  }

  /** @param {any} server is about to emit `listening`, at which `cluster` takes its handle */
  lendTo(server) {
    const close = () => {
      this.standIn = undefined;
      this.#onUnused();
    };
    server._handle = this.standIn = { close, getsockname: this.#handle.getsockname?.bind(this.#handle) };
    this.isPaused = false;
    setImmediate(() => {
      for (const connection of this.#waitingConnections.splice(0)) this.#handle.onconnection(0, connection);
    });
  }

  close() {
    for (const connection of this.#waitingConnections.splice(0)) connection.close();
    this.#handle.close();
  }
}

class HeldPorts {
  /** @type {Set<Port>} */
  #ports = new Set();
  #isHolding = false;

  /** Make it before the first worker starts. */
  constructor() {
    wrap(Server.prototype, 'listen', (server, listen, args) => {
      if (typeof args[0] !== 'object') return listen.apply(server, args); // This is the socket for `reload`.
      const name = JSON.stringify(args[0]);
      const heldPort = this.#ports.values().find((port) => port.name === name && !port.standIn);
      if (heldPort) {
        heldPort.lendTo(server);
        process.nextTick(() => server.emit('listening'));
        return server;
      }
      server.prependOnceListener('listening', () => {
        const port = new Port(name, server._handle, () => this.#closeUnused());
        this.#ports.add(port);
        port.lendTo(server);
      });
      return listen.apply(server, args);
    });
  }

  /** From now on, the connections of each port wait for a further worker. */
  hold() {
    this.#isHolding = true;
    for (const port of this.#ports) port.isPaused = true;
  }

  /** Closes the ports on which no worker has listened again. */
  release() {
    this.#isHolding = false;
    this.#closeUnused();
  }

  #closeUnused() {
    for (const port of this.#ports) if (!this.#isHolding && !port.standIn && this.#ports.delete(port)) port.close();
  }
}

exports.HeldPorts = HeldPorts;
