// The ports at which the primary listens for its workers. It usually accepts each connection, and `cluster` passes that on.
//
// Node's `cluster` gets a stand-in for each port's handle, and this file keeps the real one. So a port can stay open while no
// worker listens, for `run --stop-first`, and it can be lent to a lone worker, which then accepts by itself.
//
// Node can stop accepting only by closing a handle. So the borrower sends a copy back, which takes the place of the primary's
// handle and stays idle. The socket is open throughout, and the primary can accept again without the help of a worker that hangs.
//
// Limits: `waitingMax` connections wait at each held port, and further ones are closed. A Unix socket is never lent, because
// closing its first handle would remove its file.
'use strict';
const { Server } = require('node:net');
const { setImmediate } = require('node:timers');
const { send } = require('./messages.cjs');
const { mustClose } = require('../base/descriptors.cjs');
const { wrap } = require('../base/internals.cjs');

/** @typedef {import('node:child_process').ChildProcess} ChildProcess */

const waitingMax = 10_000;
/** This is Node's default. */
const usualBacklog = 511;
let lastLoanNumber = 0;

class Port {
  /** @type {any} the handle that `cluster` has, while a worker listens */
  standIn;
  isPaused = false;
  /** Names the present loan, or is 0. */
  loanNumber = 0;
  /** True while only the borrower accepts. */
  #isIdle = false;
  /** @type {{ close(): void }[]} */
  #waitingConnections = [];
  #backlog;
  #handle;
  #onUnused;

  /**
   * @param {import('node:net').ListenOptions} options
   * @param {any} handle
   * @param {() => void} onUnused is called when the last worker has left
   */
  constructor(options, handle, onUnused) {
    this.name = JSON.stringify(options);
    this.#backlog = options.backlog || usualBacklog;
    this.#handle = Object.assign(handle, { onconnection: this.#onConnection });
    this.#onUnused = onUnused;
  }

  /** @type {(errno: number, connection: any) => void} */
  #onConnection = (errno, connection) => {
    if (errno) return;
    if (mustClose(connection)) connection.close();
    else if (this.standIn?.onconnection && !this.isPaused) this.standIn.onconnection(0, connection);
    else if (this.#waitingConnections.length < waitingMax) this.#waitingConnections.push(connection);
    else connection.close();
  };

  /** @param {any} server is about to emit `listening`, at which `cluster` takes its handle */
  giveStandIn(server) {
    const close = () => {
      this.standIn = undefined;
      this.#onUnused();
    };
    const getsockname = this.#handle.getsockname && ((/** @type {object} */ address) => this.#handle.getsockname(address));
    server._handle = this.standIn = { close, getsockname };
    this.isPaused = false;
    setImmediate(() => {
      for (const connection of this.#waitingConnections.splice(0)) this.#onConnection(0, connection);
    });
  }

  /** @param {ChildProcess} worker */
  lendTo(worker) {
    if (this.loanNumber || !this.#handle.getsockname) return;
    this.loanNumber = ++lastLoanNumber;
    send(worker, { type: 'lend', loanNumber: this.loanNumber, backlog: this.#backlog }, this.#handle);
  }

  /** @param {any} copy is the handle that the borrower has sent back */
  idleWith(copy) {
    this.#handle.close();
    this.#handle = Object.assign(copy, { onconnection: this.#onConnection });
    this.#isIdle = true;
  }

  endLoan() {
    if (this.#isIdle) this.#handle.listen(this.#backlog);
    this.#isIdle = false;
    this.loanNumber = 0;
  }

  close() {
    for (const connection of this.#waitingConnections.splice(0)) connection.close();
    this.#handle.close();
  }
}

class Ports {
  /** @type {Set<Port>} */
  #ports = new Set();
  #isHolding = false;
  /** @type {ChildProcess | undefined} */
  #borrower;

  /** Make it before the first worker starts. */
  constructor() {
    wrap(Server.prototype, 'listen', (server, listen, args) => {
      // The socket for `reload` is given as a string, and a preload may have an HTTP server of its own.
      if (typeof args[0] !== 'object' || Object.getPrototypeOf(server) !== Server.prototype) {
        return listen.apply(server, args);
      }
      const name = JSON.stringify(args[0]);
      const heldPort = this.#ports.values().find((port) => port.name === name && !port.standIn);
      if (heldPort) {
        heldPort.giveStandIn(server);
        process.nextTick(() => server.emit('listening'));
        return server;
      }
      server.prependOnceListener('listening', () => {
        const port = new Port(args[0], server._handle, () => this.#closeUnused());
        this.#ports.add(port);
        port.giveStandIn(server);
      });
      return listen.apply(server, args);
    });
  }

  /** @param {ChildProcess} [worker] is offered each port that it has not been offered yet. Any other worker's loans end. */
  lendTo(worker) {
    if (this.#borrower !== worker) this.endLoansOf(this.#borrower);
    this.#borrower = worker;
    if (worker) for (const port of this.#ports) port.lendTo(worker);
  }

  /** @type {(loanNumber: number, copy: any) => void} The borrower accepts now, but its loan may have ended meanwhile. */
  onBorrowed(loanNumber, copy) {
    const lentPort = this.#ports.values().find((port) => port.loanNumber === loanNumber);
    if (lentPort) lentPort.idleWith(copy);
    else copy.close();
  }

  /** @param {ChildProcess} [worker] */
  endLoansOf(worker) {
    if (!worker || worker !== this.#borrower) return;
    this.#borrower = undefined;
    for (const port of this.#ports) port.endLoan();
    send(worker, { type: 'endLoans' });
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

exports.Ports = Ports;
