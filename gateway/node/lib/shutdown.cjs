// Lets the children finish when the process ends, so that the last events arrive and the sessions move to other nodes.
//
// A signal without a listener would end the process before it has saved the data of its sockets. So this file listens while there
// are sessions to hand over, and then lets the signal take its course. The data is saved only when the process really ends,
// because the application could change it until then.
'use strict';
const { constants } = require('node:os');
const { setImmediate } = require('node:timers');
const { isWorker } = require('./groups.cjs');
const { findProgram } = require('./program.cjs');

/** @type {Map<import('./child.cjs').Child, import('./bridge.cjs').Bridge | undefined>} with its bridge while it serves */
const running = new Map();
/** @type {NodeJS.Signals[]} */
const signals = ['SIGTERM', 'SIGINT'];
/** @type {Set<NodeJS.Signals>} those for which the application had a listener at the end of the last tick, or has one now */
const handledSignals = new Set();
const stuckSecondsMax = 5;
let isWatching = false;
let isUpdating = false;
let hasFinished = false;

// A container ends with its first process, so that process waits. A worker waits only if its child has sessions to hand over.
function finish() {
  hasFinished = true;
  for (const [child, bridge] of running) {
    if (isWorker) bridge?.lifetime.stopAccepting();
    for (const { socket } of child.sockets.values()) bridge?.recovery?.save(socket);
    child.link.close();
  }
  for (const child of running.keys()) if (!isWorker || child.hasRecovery) child.waitForExit();
  running.clear();
}

/**
 * Packages such as signal-exit raise the signal again within their listener.
 * @param {NodeJS.Signals} signal
 */
function finishIfRaisedAgain(signal) {
  const { kill } = process;
  process.kill = (pid, raised = 'SIGTERM') => {
    const isSame = raised === signal || raised === constants.signals[signal];
    const isFatal = pid === process.pid && isSame && process.listenerCount(signal) === 0;
    if (isFatal) finish();
    const result = kill.call(process, pid, raised);
    if (isFatal) process.exit(128 + constants.signals[signal]);
    return result;
  };
  process.nextTick(() => (process.kill = kill));
}

/** @param {NodeJS.Signals} signal */
function onSignal(signal) {
  findProgram().addon.guard(constants.signals[signal], 0);
  if (handledSignals.has(signal)) return finishIfRaisedAgain(signal);
  finish();
  const end = () => {
    process.kill(process.pid, signal);
    process.exit(128 + constants.signals[signal]); // The first process of a container survives its own signals.
  };
  // A connection that the primary has sent meanwhile hangs unless the worker returns it, which takes one turn of the event loop.
  if (isWorker) setImmediate(() => setImmediate(end));
  else end();
}

/** Makes `finish` the last listener of `exit`, and `onSignal` the first one of each signal. */
function updateListeners() {
  if (hasFinished) return;
  isUpdating = true;
  process.off('exit', finish).on('exit', finish);
  const hasSessions = [...running].some(([child, bridge]) => bridge && child.hasRecovery && child.hasCluster);
  for (const signal of signals) {
    const listeners = process.listeners(signal);
    if (listeners.some((listener) => listener !== onSignal)) handledSignals.add(signal);
    else handledSignals.delete(signal);
    if (!hasSessions || listeners[0] !== onSignal) process.off(signal, onSignal);
    if (hasSessions && listeners[0] !== onSignal) process.prependOnceListener(signal, onSignal);
    const isGuarded = hasSessions && !handledSignals.has(signal);
    findProgram().addon.guard(constants.signals[signal], isGuarded ? stuckSecondsMax : 0);
  }
  isUpdating = false;
}

/** @type {(name: any, isAdded: boolean) => void} */
function onListenerChange(name, isAdded) {
  if (isUpdating || (name !== 'exit' && !signals.includes(name))) return;
  if (isAdded && name !== 'exit') {
    handledSignals.add(name);
    findProgram().addon.guard(constants.signals[/** @type {NodeJS.Signals} */ (name)], 0);
  }
  process.nextTick(updateListeners);
}

/** Call it before the first child starts, because even a listener of `exit` may emit. */
function watchProcess() {
  if (isWatching) return;
  isWatching = true;
  process.on('exit', finish);
  process.on('newListener', (name) => onListenerChange(name, true));
  process.on('removeListener', (name) => onListenerChange(name, false));
}

/**
 * @param {import('./child.cjs').Child} child
 * @param {import('./bridge.cjs').Bridge | undefined} bridge is missing if the child only emits
 */
function addChild(child, bridge) {
  running.set(child, bridge);
  updateListeners();
}

/** @param {import('./child.cjs').Child} child */
function removeChild(child) {
  running.delete(child);
  updateListeners();
}

module.exports = { addChild, isEnding: () => hasFinished, removeChild, watchProcess };
