// Empties a worker whose successors already serve. Load this file before the application, so that it learns of all ports.
'use strict';
const { performance } = require('node:perf_hooks');
const { setTimeout: delay } = require('node:timers/promises');
const { SharedListeners } = require('./listeners.cjs');
const { servingIntegrations } = require('./shutdown.cjs');
const { keepAliveMs, lastPollMs, lastRequestsMs, proxyMs, requestsWaitMs } = require('../base/timeouts.cjs');

/** Node has no event for a connection that becomes idle, so a retiring worker looks this often. */
const checkIntervalMs = 50;

const listeners = new SharedListeners();
/** @type {Promise<void> | undefined} */
let keepAliveEnd;

/** @type {(isDone: () => boolean, timeoutMs: number) => Promise<void>} */
async function until(isDone, timeoutMs) {
  for (const deadline = performance.now() + timeoutMs; !isDone() && performance.now() < deadline;) await delay(checkIntervalMs);
}

/** A port with rules keeps its idle connections: it passes their requests on, and a lost request could end a game. */
function leavePorts() {
  listeners.leave();
  const ruledServers = servingIntegrations().filter(({ affinity }) => affinity)
    .flatMap(({ lifetime }) => [...lifetime.engines.values()]);
  return closeIdleConnections((socket) => listeners.isOfProxy(socket) || ruledServers.includes(Reflect.get(socket, 'server')));
}

/** @param {(socket: import('node:net').Socket) => boolean} isSpared */
async function closeIdleConnections(isSpared) {
  const idleSockets = () => listeners.idleSockets.filter((socket) => !isSpared(socket));
  await until(() => idleSockets().length === 0, keepAliveMs);
  for (const socket of idleSockets()) socket.destroy();
}

/**
 * Resolves when the process can stop without harm, or when the time is up. A further call can shorten the time.
 * @param {{ drainMs?: number, defaultDrainMs: number, spreadMs: number }} order
 * @returns {Promise<void>}
 */
async function retire({ drainMs, defaultDrainMs, spreadMs }) {
  keepAliveEnd ??= leavePorts();
  await Promise.all(servingIntegrations().map(async ({ affinity, drain }) => {
    // A client may also have an idle connection to another old worker, which cannot pass its handshake on without rules.
    if (!affinity) await Promise.all([keepAliveEnd, delay(keepAliveMs)]);
    await drain.retire(drainMs ?? affinity?.rules.drainMs ?? defaultDrainMs, spreadMs);
  }));
  const { keys, servers } = servingState();
  const endsKeys = keys > 0;
  if (!endsKeys && servers > 0 && spreadMs > 0) await Promise.all([delay(lastPollMs), closeIdleConnections(listeners.isOfProxy)]);
  if (!endsKeys && drainMs !== 0) await until(() => !listeners.hasReusableProxyConnections, proxyMs);
  await closeIdleConnections(() => false); // The exit takes a while, and would leave their requests unanswered.
  await until(() => !listeners.hasRequests, endsKeys ? lastRequestsMs : requestsWaitMs);
}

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

module.exports = { retire, servingState };
