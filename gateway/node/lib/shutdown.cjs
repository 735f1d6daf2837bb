// Lets the children finish when the process ends, so that the last events arrive and the sessions move to other nodes.
'use strict';
const { createServer } = require('node:net');
const { clearTimeout, setTimeout } = require('node:timers');
const { isWorker } = require('./settings.cjs');

/** @type {Map<import('./child.cjs').Child, import('./bridge.cjs').Bridge>} */
const running = new Map();
/** @type {NodeJS.Signals[]} */
const signals = ['SIGTERM', 'SIGINT'];

/**
 * A connection that the primary has sent to a worker hangs if the worker ends without an answer. A worker that has stopped
 * listening has returned all of them once the primary has replied to a later request. An impossible `listen` is such a request.
 * @returns {Promise<void>}
 */
function returnConnections() {
  if (!isWorker || !process.connected) return Promise.resolve();
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, 1000);
    createServer().listen('/dev/null/socket.io-gossamer').on('error', () => resolve(clearTimeout(timer)));
  });
}

function saveSessions() {
  for (const [child, bridge] of running) {
    for (const { socket } of child.sockets.values()) bridge.recovery?.save(socket);
    child.link.drain();
  }
}

// A container ends with its first process, so that process waits. A worker waits only if its child has sessions to hand over.
function finish() {
  saveSessions();
  for (const [child, bridge] of running) {
    if (isWorker) bridge.stopAccepting();
    child.link.close();
  }
  for (const [child, bridge] of running) if (!isWorker || bridge.recovery) child.waitForExit();
}

/**
 * Without a listener, a signal would end the process before it has saved the data of its sockets.
 * @param {NodeJS.Signals} signal
 */
async function onSignal(signal) {
  if (process.listenerCount(signal) > 0) return saveSessions();
  if (isWorker) for (const bridge of running.values()) bridge.stopAccepting();
  await returnConnections();
  finish();
  process.kill(process.pid, signal);
}

/**
 * @param {import('./child.cjs').Child} child
 * @param {import('./bridge.cjs').Bridge} bridge
 */
function addChild(child, bridge) {
  if (running.size === 0) process.on('exit', finish);
  running.set(child, bridge);
  if (!bridge.recovery || !bridge.hasCluster) return;
  for (const signal of signals) process.off(signal, onSignal).prependOnceListener(signal, onSignal);
}

/** @param {import('./child.cjs').Child} child */
function removeChild(child) {
  running.delete(child);
  if (running.size > 0) return;
  process.off('exit', finish);
  for (const signal of signals) process.off(signal, onSignal);
}

module.exports = { addChild, removeChild, returnConnections };
