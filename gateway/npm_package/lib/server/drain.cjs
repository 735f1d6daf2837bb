// Drains one Socket.IO server: its clients without a key move on, and its keys and their clients are waited for. This file drives
// drain_state.cjs. With rules, affinity/stop/dependents.cjs says who has a key.
'use strict';
const { performance } = require('node:perf_hooks');
const { setTimeout: delay } = require('node:timers/promises');
const { guard } = require('../base/faults.cjs');
const { stopAccepting } = require('../process/listeners.cjs');
const { DrainState, stepMs, usualClientsPerMs } = require('./drain_state.cjs');
const { spreadMs: usualSpreadMs } = require('../base/timeouts.cjs');

/** @typedef {import('../engine/connection.cjs').Connection} Connection */

/** Within this time, the other old workers refuse sessions too. */
const skewMs = 500;

class Drain {
  isRunning = false;
  /** True if successors are known to serve this worker's ports. */
  isRetiring = false;
  hasLeftPorts = false;
  /** @type {{ state: DrainState<Connection>, end: Promise<void> } | undefined} stays after its end */
  #run;
  /** @type {{ keys: number, clients: number } | undefined} */
  #counts;
  #integration;

  /** @param {import('../integration.cjs').Integration} integration */
  constructor(integration) {
    this.#integration = integration;
  }

  get isOver() {
    return this.#run !== undefined && !this.isRunning;
  }

  /** A server without rules cannot pass a handshake on, so its client must try again on a new connection. */
  get refusesSessions() {
    return this.isRetiring && !this.#integration.affinity;
  }

  get counts() {
    const { affinity, servingChild } = this.#integration;
    return this.#counts ?? { keys: affinity?.keys.held.size ?? 0, clients: servingChild?.sessions.size ?? 0 };
  }

  /** @type {(drainMs: number) => Promise<void>} drains before a stop, or shortens the drain that has begun */
  beforeStop(drainMs) {
    const { state, end } = this.#begin(Math.min(usualSpreadMs, drainMs / 2));
    state.limit(performance.now() + drainMs);
    return end;
  }

  /** @type {(drainMs: number, spreadMsMin: number) => Promise<void>} Many clients take longer, unless the spread is 0. */
  async retire(drainMs, spreadMsMin) {
    const { affinity } = this.#integration;
    const spreadMs = spreadMsMin && Math.max(spreadMsMin, this.counts.clients / usualClientsPerMs);
    this.isRetiring = this.hasLeftPorts = true;
    const { state, end } = this.#begin(spreadMs);
    if (spreadMs === 0) state.limit(performance.now() + drainMs);
    if (affinity?.rules.save) {
      await delay(stepMs); // A worker that retires together with this one must not get its keys.
      await affinity.handover.run(spreadMs);
    }
    // After a handover, only the clients of the other old workers' keys are left, whose handovers take about as long.
    state.limitKeys(performance.now() + (affinity?.rules.save ? spreadMs : drainMs));
    await end;
  }

  /** Call it when the server listens again. */
  cancel() {
    this.#run = this.#counts = undefined;
    this.isRunning = this.isRetiring = this.hasLeftPorts = false;
  }

  /** @param {number} spreadMs */
  #begin(spreadMs) {
    if (this.#run) return this.#run;
    const state = new DrainState(spreadMs, performance.now());
    this.isRunning = true;
    this.#integration.affinity?.keys.setStopping(true);
    return (this.#run = { state, end: this.#work(state) });
  }

  /** @param {DrainState<Connection>} state */
  async #work(state) {
    await delay(this.refusesSessions ? skewMs : stepMs); // Workers that stop together learn of each other meanwhile.
    for (;;) {
      await this.#integration.affinity?.dependents.refresh();
      if (this.#run?.state !== state) return;
      const { leavers, waitMs } = state.step(this.#survey(), performance.now());
      if (waitMs === undefined) break;
      this.#leavePortsIfShared();
      // An exception of a `disconnect` handler is uncaught, as always, and does not end the drain.
      for (const conn of leavers) process.nextTick(() => guard(conn, () => conn.end('server shutting down')));
      await delay(waitMs);
    }
    this.isRunning = false;
  }

  /** A worker that went on accepting would carry the clients of new games, and never become empty. */
  #leavePortsIfShared() {
    const { affinity, lifetime } = this.#integration;
    if (this.hasLeftPorts || !affinity?.dependents.isPortServed) return;
    this.hasLeftPorts = true;
    for (const server of lifetime.engines.values()) if (server) stopAccepting(server);
  }

  /** @returns {import('./drain_state.cjs').Remainder<Connection>} */
  #survey() {
    const { affinity, servingChild } = this.#integration;
    const sessions = [...servingChild?.sessions.values() ?? []].filter(({ readyState }) => readyState === 'open');
    if (!affinity) return { quietClients: sessions, busyClients: [], isNeeded: false, hasRequests: false };
    const { dependents, hasUnansweredRequests: hasRequests } = affinity;
    const keyless = sessions.filter((conn) => dependents.isKeyless(conn));
    const [keys, clients] = [dependents.keyCount, sessions.length - keyless.length + dependents.foreignCount];
    const leavers = dependents.mayDismiss ? keyless : [];
    const now = performance.now();
    this.#counts = { keys, clients };
    return {
      quietClients: leavers.filter(({ router }) => !router?.mayMakeKey(now)),
      busyClients: leavers.filter(({ router }) => router?.mayMakeKey(now)),
      isNeeded: keys + clients > 0 || dependents.isNeededByPeer,
      hasRequests,
    };
  }
}

module.exports = { Drain };
