// Drives stop_state.cjs: it gathers the facts from this process's servers and ports, and applies the effects to them.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate, setTimeout } = require('node:timers');
const { owedAckMs } = require('../base/timeouts.cjs');
const { counted, flushWarnings, warn } = require('../base/warnings.cjs');
const { hasLoss, noteLoss } = require('./exit_code.cjs');
const { SharedListeners } = require('./listeners.cjs');
const { StopState, tickMs } = require('./stop_state.cjs');
const { countBusyClients, mayHideWork, sweepWork, takeLosses } = require('./work.cjs');

/** @import { Effect, Facts, Input, Order } from './stop_state.cjs' */

/** Marks the listeners of all copies of this package, which are not those of the application. */
const ownKey = Symbol.for('socket.io-gossamer');

/**
 * Each running child, with its integration while it serves clients.
 * @type {Map<import('../server/child.cjs').Child, import('../integration.cjs').Integration | undefined>}
 */
const runningChildren = new Map();
const state = new StopState();
const listeners = new SharedListeners();
/** @type {(() => void)[]} */
const retirementListeners = [];
/** @type {(signal?: NodeJS.Signals) => void} runs the listeners of the latest signal, or those of another one in its place */
let deliver = () => {};
let drainCount = 0;
let isTicking = false;

const servingIntegrations = () => [...runningChildren.values()].flatMap((integration) => integration ?? []);

/**
 * Once the worker drains, `keys` and `clients` count only what it waits for.
 * @returns {{ servers: number, isReady: boolean, keys: number, clients: number }}
 */
function servingState() {
  const integrations = servingIntegrations();
  const counts = integrations.map(({ drain }) => drain.counts);
  return {
    servers: integrations.length,
    isReady: integrations.length > 0 && integrations.every(({ servingChild }) => servingChild?.isReady),
    keys: counts.reduce((sum, { keys }) => sum + keys, 0),
    clients: counts.reduce((sum, { clients }) => sum + clients, 0),
  };
}

/** @param {NodeJS.Signals} signal The listeners of the package signal-exit only raise the signal again. */
function hasListener(signal) {
  const emitters = [Reflect.get(globalThis, Symbol.for('signal-exit emitter')), Reflect.get(process, '__signal_exit_emitter__')];
  const raisingCount = emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
  return process.listeners(signal).filter((listener) => !(ownKey in listener)).length > raisingCount;
}

const allSessions = () => servingIntegrations().flatMap(({ servingChild }) => [...servingChild?.sessions.values() ?? []]);
const countTunnels = () => servingIntegrations().reduce((sum, { affinity }) => sum + (affinity?.tunnels.count ?? 0), 0);

/** @type {Facts} */
const facts = {
  get serverCount() { return servingIntegrations().length; },
  get keyCount() { return servingState().keys; },
  get keysDrainMs() {
    const { defaultDrainMs } = state.order;
    return Math.max(0, ...servingIntegrations().map(({ affinity }) => (affinity ? affinity.rules.drainMs ?? defaultDrainMs : 0)));
  },
  get isDraining() { return drainCount > 0; },
  get hasKeysToAwait() { return servingIntegrations().some(({ affinity }) => affinity?.handover.isAwaited); },
  get hasIdleConnections() { return listeners.idleSockets.length > 0; },
  get hasIdleProxies() { return listeners.hasIdleProxies; },
  get hasRequests() { return listeners.hasRequests || countTunnels() > 0; },
  get hasClients() {
    const isClosingClients = state.signalPhase === 'finishing' && allSessions().length > 0;
    return isClosingClients || facts.hasBusyClients || servingIntegrations().some(({ carriedCount }) => carriedCount > 0);
  },
  get hasBusyClients() { return countBusyClients() > 0; },
  get mayHideWork() { return mayHideWork(); },
  get hasPollingClients() { return allSessions().some(({ isPolling }) => isPolling); },
  get listensForSigterm() { return hasListener('SIGTERM'); },
  get listensForSigint() { return hasListener('SIGINT'); },
};

/** @param {boolean} hasRules selects the servers */
function startDrains(hasRules) {
  const { drainMs, defaultDrainMs, spreadMs } = state.order;
  for (const { affinity, drain } of servingIntegrations()) {
    if (Boolean(affinity) !== hasRules) continue;
    drainCount++;
    drain.retire(drainMs ?? affinity?.rules.drainMs ?? defaultDrainMs, state.deadline, spreadMs).then(() => drainCount--);
  }
}

function pauseKeys() {
  drainCount++;
  Promise.all(servingIntegrations().map(({ affinity }) => affinity?.closing.pauseKeys())).then(() => drainCount--);
}

/** @type {(clientCount: number, requestCount: number) => string} */
const cutsText = (clientCount, requestCount) =>
  `it cuts the handlers or acks of ${counted(clientCount, 'client')}, and ${counted(requestCount, 'HTTP request')}`;

/** @param {boolean} endsWork is false if only earlier losses are reported */
function reportLosses(endsWork) {
  const { skippedCount, cutCount, abandonedCount } = takeLosses();
  if (abandonedCount > 0) {
    noteLoss();
    warn('acks_abandoned', `this worker has stopped waiting for ${counted(abandonedCount, 'ack')} after ${owedAckMs / 1000} s. `
      + 'If a handler needs longer, let it return a promise');
  }
  if (skippedCount > 0) {
    warn('events_skipped', `this worker has not run ${counted(skippedCount, 'event')} of clients that never paused, `
      + 'so that it could close them without cutting a handler');
  }
  const [clientCount, begunCount] = endsWork ? [cutCount + countBusyClients(), listeners.begunCount] : [cutCount, 0];
  const requestCount = begunCount + (endsWork ? listeners.arrivingCount : 0);
  if (clientCount + begunCount > 0) noteLoss();
  if (clientCount + requestCount === 0) return;
  warn('work_cut', `this worker's time is up, so ${cutsText(clientCount, requestCount)}. If they need more, raise --drain`);
}

/**
 * Reports the work that the end of this process cuts, unless an earlier report has named it.
 * @param {boolean} isStop is false if the application ends by itself, perhaps from within a handler
 */
function reportEnd(isStop) {
  sweepWork();
  reportLosses(false);
  const [clientCount, requestCount] = [countBusyClients(), listeners.begunCount];
  if (!isStop || hasLoss() || clientCount + requestCount === 0) return;
  noteLoss();
  warn('work_cut', `this process ends, so ${cutsText(clientCount, requestCount)}. `
    + 'Only SIGTERM to `gossamer run` waits for them, and only if the application has no listener of that signal');
}

/** A port with rules keeps its idle connections: it passes their requests on, and a lost request could end a game. */
function closeIdleAtPlainPorts() {
  /** @type {unknown[]} */
  const ruledServers = servingIntegrations().filter(({ affinity }) => affinity)
    .flatMap(({ lifetime }) => [...lifetime.engines.values()]);
  listeners.closeIdle((socket) => listeners.isOfProxy(socket) || ruledServers.includes(Reflect.get(socket, 'server')));
}

/** @type {(done: () => void) => boolean} returns false, and never calls `done`, if no server has keys to wait for */
function afterHandovers(done) {
  const handovers = servingIntegrations().flatMap(({ affinity }) => affinity?.handover.beforeStop() ?? []);
  if (handovers.length > 0) Promise.all(handovers).then(() => setImmediate(done));
  return handovers.length > 0;
}

function closeClients() {
  const isSilent = !facts.listensForSigterm && !facts.listensForSigint;
  const leaverCountOf = (/** @type {number} */ clientCount) => state.leaverCount(clientCount, performance.now());
  for (const { drain } of servingIntegrations()) drain.closeClients(leaverCountOf, state.patienceMs, isSilent);
}

/** @type {(effect: Effect) => unknown} */
function apply(effect) {
  switch (effect) {
    case 'leavePorts': return listeners.leave();
    case 'drainKeyed': return startDrains(true);
    case 'drainPlain': return startDrains(false);
    case 'closeIdleAtPlainPorts': return closeIdleAtPlainPorts();
    case 'closeIdleBrowsers': return listeners.closeIdle(listeners.isOfProxy);
    case 'closeIdle': return listeners.closeIdle(() => false);
    case 'pauseKeys': return pauseKeys();
    case 'retired': return retirementListeners.splice(0).forEach((resolve) => resolve());
    case 'handOver': return afterHandovers(() => feed({ kind: 'handedOver' }));
    case 'closeClients': return closeClients();
    case 'moveSessions': return servingIntegrations().forEach(({ drain }) => drain.moveSessions());
    case 'reportCuts':
      reportLosses(true);
      return flushWarnings(); // The exit waits for the child first, and a further signal may end it.
    case 'deliverSigint': return deliver('SIGINT');
    default: return deliver();
  }
}

/** @param {Input} input */
function feed(input) {
  if (state.isWaiting) sweepWork();
  for (const effect of state.step(input, facts, performance.now())) apply(effect);
  if (isTicking || !state.isWaiting) return;
  isTicking = true;
  setTimeout(() => {
    isTicking = false;
    feed({ kind: 'tick' });
  }, tickMs);
}

/**
 * Empties a worker whose successors already serve. Resolves when the process can stop without harm, or when the time is up.
 * @type {(order: Order) => Promise<void>}
 */
const retire = (order) => new Promise((resolve) => {
  retirementListeners.push(resolve);
  feed({ kind: 'retire', order });
});

/** @type {(signal: NodeJS.Signals, runListeners: typeof deliver) => void} calls that function when it is time, perhaps at once */
function onStopSignal(signal, runListeners) {
  deliver = runListeners;
  feed({ kind: 'signal', signal });
}

module.exports = {
  afterHandovers, listeners, onStopSignal, ownKey, reportEnd, retire, runningChildren, servingIntegrations, servingState,
  stopState: state,
};
