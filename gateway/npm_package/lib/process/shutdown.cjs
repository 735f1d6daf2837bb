// Lets the children finish when this process ends, so that the last events arrive and the sessions move to other nodes.
//
// A signal without a listener would end the process before it has saved the data of its sockets. So this file listens while there
// is something to finish, and then lets the signal take its course. The data is saved only when the process really ends, because
// the application could change it until then.
'use strict';
const { AsyncLocalStorage } = require('node:async_hooks');
const { constants } = require('node:os');
const { setImmediate, setTimeout } = require('node:timers');
const { isMainThread } = require('node:worker_threads');
const { hasLoss, lossCode, setExitCode } = require('./exit_code.cjs');
const { isUnderRun, isWorker } = require('./groups.cjs');
const {
  afterHandovers, onStopSignal, ownKey, reportEnd, runningChildren, servingIntegrations, stopState,
} = require('./stop.cjs');
const { awaitsChild, needsListener } = require('./stop_state.cjs');
const { wrap } = require('../base/internals.cjs');
const { findAddon } = require('../child/program.cjs');
const { progressListeners, watchRequests } = require('../base/progress.cjs');
const { flushWarnings } = require('../base/warnings.cjs');
const { abortSiblingLinks } = require('../child/link.cjs');
const { stuckMs } = require('../base/timeouts.cjs');

/** @type {NodeJS.Signals[]} */
const signals = ['SIGTERM', 'SIGINT'];
/**
 * The signals for which the application had a listener at the end of the last tick, or has one now.
 * @type {Set<NodeJS.Signals>}
 */
const handledSignals = new Set();
/** @type {Set<NodeJS.Signals>} */
const guardedSignals = new Set();
/** Keeps a primary that hangs from delaying a worker's exit. */
const primaryWaitMs = 1000;
/** @type {AsyncLocalStorage<boolean>} */
const signalContext = new AsyncLocalStorage();
const isUnderPm2 = process.env.pm_id !== undefined;
let isWatching = false;
let hasFinished = false;
let delaysStops = false;
let isToldToStop = false;
/** True if a signal must not end this process before `finish` has run. */
let mustFinish = false;

/**
 * A connection that the primary has sent to a worker hangs if the worker ends without an answer. Once the primary has read that
 * the worker has stopped listening, it sends no more, and the next turn of the event loop returns the last connection.
 * The primary does not acknowledge that message, so this polls the channel for unread bytes.
 */
async function returnConnections() {
  const isUnread = () => process.connected && Number(findAddon()?.unread(Reflect.get(process.channel ?? {}, 'fd') ?? -1)) > 0;
  for (let waitedMs = 0; waitedMs < primaryWaitMs && isUnread(); waitedMs++) {
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
}

/**
 * Takes the place of `io.close()` in a worker, because applications exit as soon as that has finished.
 * @type {(io: import('../base/internals.cjs').Server, close: Function, args: any[]) => Promise<void>}
 */
async function closeWorker(io, close, [done]) {
  const failure = await new Promise((resolve, reject) => close.call(io, resolve)?.catch(reject));
  await returnConnections();
  done?.(failure);
}

function finish() {
  hasFinished = true;
  abortSiblingLinks();
  for (const [child, integration] of runningChildren) {
    integration?.affinity?.handover.warnOfEndingKeys();
    if (isWorker) integration?.lifetime.stopAccepting();
    for (const { socket } of child.sockets.values()) integration?.recovery?.save(socket);
    child.closeAtExit();
  }
  const facts = { isWorker, hasFirstProcessAsPrimary: process.ppid === 1, isUnderRun: isUnderRun() };
  for (const child of runningChildren.keys()) if (awaitsChild({ ...facts, hasRecovery: child.hasRecovery })) child.reapAtExit();
  runningChildren.clear();
  reportEnd(isToldToStop || stopState.hasBegun || (isWorker && !process.connected));
  flushWarnings();
  setExitCode();
}

/**
 * Ends the process as the signal would without a listener, unless it has a loss to report. The children free the keys of
 * affinity, so no code of the application may run after `finish`.
 * @type {(signal: NodeJS.Signals, kill: typeof process.kill) => never}
 */
function endBy(signal, kill) {
  finish();
  process.off(signal, onSignal).removeAllListeners('exit');
  if (!hasLoss()) kill.call(process, process.pid, signal);
  process.exit(hasLoss() ? lossCode : 128 + constants.signals[signal]); // The first process of a container survives its signals.
}

/**
 * Packages such as signal-exit raise the signal again within their listener.
 * @param {NodeJS.Signals} signal
 */
function finishIfRaisedAgain(signal) {
  const { kill } = process;
  process.kill = (pid, raisedSignal = 'SIGTERM') => {
    const isSame = raisedSignal === signal || raisedSignal === constants.signals[signal];
    const isFatal = pid === process.pid && isSame && process.listenerCount(signal) === 0;
    return isFatal ? endBy(signal, kill) : kill.call(process, pid, raisedSignal);
  };
  process.nextTick(() => { process.kill = kill; });
}

/**
 * Ends the process with a warning if its event loop makes no progress for `seconds` after the signal. 0 turns this off.
 * @type {(signal: NodeJS.Signals, seconds: number) => void}
 */
function guard(signal, seconds) {
  if (seconds > 0) guardedSignals.add(signal);
  else guardedSignals.delete(signal);
  if (isMainThread) findAddon()?.guard(constants.signals[signal], seconds);
}

/** @param {NodeJS.Signals} signal Work that blocks the event loop gets the time of a stop too. */
const guardSeconds = (signal) => Math.ceil(Math.max(stuckMs, (signal === 'SIGTERM' && stopState.plan?.stopMs) || 0) / 1000);

/** A signal waits for the end of the turn, so a worker with a backlog needs more time. */
function renewGuards() {
  for (const signal of guardedSignals) guard(signal, guardSeconds(signal));
}

/**
 * True in the application's listeners of a signal, and in the asynchronous work that they start. Their local broadcasts are no
 * part of a feed, and so tie no session to this process.
 * @type {() => boolean}
 */
const isHandlingSignal = () => signalContext.getStore() ?? false;

/**
 * With `shutdown_with_message`, pm2 sends this message instead of a signal.
 * @type {(event: unknown[]) => boolean}
 */
const isStopMessage = ([name, message]) => isUnderPm2 && name === 'message' && message === 'shutdown';

/** @param {NodeJS.Signals} signal */
function onSignal(signal) {
  isToldToStop = true;
  guard(signal, 0);
  process.nextTick(updateListeners);
  if (handledSignals.has(signal)) {
    signalContext.enterWith(true);
    return finishIfRaisedAgain(signal);
  }
  const end = () => endBy(signal, process.kill);
  if (!isWorker) return end();
  for (const { lifetime } of servingIntegrations()) lifetime.stopAccepting();
  returnConnections().then(end);
}

/**
 * Makes `finish` the last listener of `exit`, because the application's listeners may still emit. Makes `onSignal` the first one
 * of each signal, and lets Node remove it before the others run. Packages such as signal-exit end the process only if theirs is
 * the only listener, so they must not count ours. With nothing to finish, ours only notes the application's first signal.
 *
 * While `onSignal` listens, `guard` ends a process whose event loop hangs, unless the application has a listener too.
 */
function updateListeners() {
  if (hasFinished) return;
  process.off('exit', finish).on('exit', finish);
  const hasState = [...runningChildren].some(([{ hasCluster, hasRecovery, link: { hasHadBacklog } }, integration]) =>
    needsListener({ hasCluster, hasHadBacklog, keepsState: Boolean(integration && (hasRecovery || integration.affinity)) }));
  mustFinish = hasState || isUnderRun();
  for (const signal of signals) {
    const listeners = process.listeners(signal);
    const ownCount = listeners.findIndex((listener) => !(ownKey in listener));
    if (ownCount >= 0) handledSignals.add(signal);
    else handledSignals.delete(signal);
    const isFirst = listeners.slice(0, ownCount < 0 ? undefined : ownCount).includes(onSignal);
    const mustListen = mustFinish || (ownCount >= 0 && !isToldToStop);
    if (!mustListen || !isFirst) process.off(signal, onSignal);
    if (mustListen && !isFirst) process.prependOnceListener(signal, onSignal);
    if (mustFinish || listeners.includes(onSignal)) guard(signal, mustFinish && ownCount < 0 ? guardSeconds(signal) : 0);
  }
}

/** @type {(name: any, listener: Function, isAdded: boolean) => void} */
function onListenerChange(name, listener, isAdded) {
  if (ownKey in (Reflect.get(listener, 'listener') ?? listener) || (name !== 'exit' && !signals.includes(name))) return;
  if (isAdded && name !== 'exit') {
    handledSignals.add(name);
    guard(name, 0);
  } else if (!mustFinish && name !== 'exit' && process.listeners(name).every((other) => ownKey in other)) {
    process.off(name, onSignal); // The application may raise the signal at once, to end by it.
  }
  process.nextTick(updateListeners);
}

/** Listens for the end of the process. Call this before the first child starts, because even a listener of `exit` may emit. */
function watchProcess() {
  if (isWatching) return;
  isWatching = true;
  progressListeners.add(renewGuards);
  watchRequests();
  for (const listener of [finish, onSignal]) Reflect.set(listener, ownKey, true);
  process.on('exit', finish);
  process.on('newListener', (name, listener) => onListenerChange(name, listener, true));
  process.on('removeListener', (name, listener) => onListenerChange(name, listener, false));
  if (!isUnderPm2) return;
  wrap(process, 'emit', (_, emit, args) => {
    const emitNow = () => emit.apply(process, args);
    if (!isStopMessage(args)) return emitNow();
    isToldToStop = true;
    return signalContext.run(true, emitNow);
  });
}

/**
 * Lets stop_state.cjs decide when the listeners of a signal run. The event `disconnect` of a worker waits for the keys of
 * affinity too, because Node exits at that event if the primary has ended.
 */
function delayStops() {
  if (delaysStops) return;
  delaysStops = true;
  wrap(process, 'emit', (_, emit, args) => {
    const [name] = args;
    const emitNow = () => emit.apply(process, args);
    if ((name === 'disconnect' && isWorker) || isStopMessage(args)) return afterHandovers(emitNow) || emitNow();
    if (!signals.includes(name)) return emitNow();
    let [isDelayed, isHeard] = [false, /** @type {unknown} */ (undefined)];
    onStopSignal(name, (substitute) => {
      isHeard = substitute ? emit.call(process, substitute, substitute, constants.signals[substitute]) : emitNow();
      if (isDelayed && !isHeard) process.kill(process.pid, name);
    });
    isDelayed = isHeard === undefined;
    if (isDelayed) guard(name, 0);
    return isHeard ?? true;
  });
  // Node binds `process.emit` when a signal gets its first listener.
  for (const signal of signals) {
    const listeners = /** @type {NodeJS.SignalsListener[]} */ (process.rawListeners(signal));
    process.removeAllListeners(signal);
    for (const listener of listeners) process.on(signal, listener);
  }
}

/**
 * @param {import('../server/child.cjs').Child} child
 * @param {import('../integration.cjs').Integration | undefined} integration is missing if the child only emits
 */
function addChild(child, integration) {
  runningChildren.set(child, integration);
  updateListeners();
}

/** @param {import('../server/child.cjs').Child} child */
function removeChild(child) {
  runningChildren.delete(child);
  updateListeners();
}

module.exports = {
  addChild, closeWorker, delayStops, isEnding: () => hasFinished, isHandlingSignal, removeChild, updateListeners, watchProcess,
};
