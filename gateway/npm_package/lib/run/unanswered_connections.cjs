// Closes the connections that Node's primary would keep for ever: those whose worker has ended, or has no descriptor for them.
'use strict';
const { setImmediate } = require('node:timers');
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

module.exports = { closeUnansweredConnections };
