// Node's primary keeps a connection open for ever if its worker ends before it has accepted or returned it. This file closes it.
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
  worker.on('internalMessage', ({ ack }) => connections.delete(ack));
  worker.once('exit', () => setImmediate(() => connections.forEach((connection) => connection.close())));
}

module.exports = { closeUnansweredConnections };
