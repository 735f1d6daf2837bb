// Drives stop_state.cjs: it gathers the facts from this process's servers and ports, and applies the effects to them.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate, setTimeout } = require('node:timers');
const { SharedListeners } = require('./listeners.cjs');
const { StopState } = require('./stop_state.cjs');

/** @import { Effect, Facts, Input, Order } from './stop_state.cjs' */

/** Node has no event for a connection that becomes idle, so a stopping worker looks this often. */
const tickMs = 50;

/**
 * Each running child, with its integration while it serves clients.
 * @type {Map<import('../server/child.cjs').Child, import('../integration.cjs').Integration | undefined>}
 */
const runningChildren = new Map();
const state = new StopState();
const listeners = new SharedListeners();
/** @type {(() => void)[]} */
const retirementListeners = [];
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

/** @type {Facts} */
const facts = {
  get serverCount() { return servingIntegrations().length; },
  get keyCount() { return servingState().keys; },
  get isDraining() { return drainCount > 0; },
  get hasKeysToAwait() { return servingIntegrations().some(({ affinity }) => affinity?.handover.isAwaited); },
  get hasIdleConnections() { return listeners.idleSockets.length > 0; },
  get hasReusableProxyConnections() { return listeners.hasReusableProxyConnections; },
  get hasRequests() { return listeners.hasRequests; },
};

/** @param {boolean} hasRules selects the servers */
function startDrains(hasRules) {
  const { drainMs, defaultDrainMs, spreadMs } = state.order;
  for (const { affinity, drain } of servingIntegrations()) {
    if (Boolean(affinity) !== hasRules) continue;
    drainCount++;
    drain.retire(drainMs ?? affinity?.rules.drainMs ?? defaultDrainMs, spreadMs).then(() => drainCount--);
  }
}

/** A port with rules keeps its idle connections: it passes their requests on, and a lost request could end a game. */
function closeIdleAtPlainPorts() {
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

/** @type {(effect: Effect, deliver: () => void) => unknown} */
function apply(effect, deliver) {
  switch (effect) {
    case 'leavePorts': return listeners.leave();
    case 'drainKeyed': return startDrains(true);
    case 'drainPlain': return startDrains(false);
    case 'closeIdleAtPlainPorts': return closeIdleAtPlainPorts();
    case 'closeIdleBrowsers': return listeners.closeIdle(listeners.isOfProxy);
    case 'closeIdle': return listeners.closeIdle(() => false);
    case 'retired': return retirementListeners.splice(0).forEach((resolve) => resolve());
    case 'handOver': return afterHandovers(() => feed({ kind: 'handedOver' }, deliver));
    default:
      if (state.signalPhase === 'awaited') afterHandovers(() => {}); // The servers take no more keys.
      return deliver();
  }
}

/** @type {(input: Input, deliver?: () => void) => void} `deliver` runs the listeners of the signal that the input is about. */
function feed(input, deliver = () => {}) {
  for (const effect of state.step(input, facts, performance.now())) apply(effect, deliver);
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

/** @type {(deliver: () => void) => void} calls `deliver` when the listeners of SIGTERM or SIGINT may run, perhaps at once */
const onStopSignal = (deliver) => feed({ kind: 'signal' }, deliver);

module.exports = { afterHandovers, listeners, onStopSignal, retire, runningChildren, servingState };
