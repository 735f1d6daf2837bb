// Closes the connections that Node's primary would keep for ever, or without a bound: those whose worker has ended or has no free
// descriptor for them, and those that would take the primary's last descriptors while no worker accepts.
'use strict';
const { Server } = require('node:net');
const { setImmediate } = require('node:timers');
const { guardPort } = require('../base/descriptors.cjs');
const { wrap } = require('../base/internals.cjs');

/** @param {import('node:child_process').ChildProcess} worker */
function closeUnansweredConnections(worker) {
  /** @type {Map<number, { close(): void }>} at most one for each port */
  const connections = new Map();
  wrap(worker, 'send', (_, original, args) => {
    if (args[0].act === 'newconn') connections.set(args[0].seq, args[1]);
    return original.apply(worker, args);
  });
  worker.on('internalMessage', ({ ack, cmd }) => {
    connections.delete(ack);
    if (cmd !== 'NODE_HANDLE_NACK' || connections.size === 0) return;
    // Without an answer, the worker would never get another connection. This one makes `cluster` close the connection.
    worker.emit('internalMessage', { cmd: 'NODE_CLUSTER', ack: connections.keys().next().value, accepted: true });
  });
  worker.once('exit', () => setImmediate(() => connections.forEach((connection) => connection.close())));
}

/** Call it before `HeldPorts` is made, which replaces the ports' handles. */
function closeSurplusConnections() {
  wrap(Server.prototype, 'listen', (server, listen, args) => {
    // The socket for `reload` is given as a string.
    if (typeof args[0] === 'object') server.prependOnceListener('listening', () => guardPort(server._handle));
    return listen.apply(server, args);
  });
}

module.exports = { closeSurplusConnections, closeUnansweredConnections };
