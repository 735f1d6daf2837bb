// Drains one Socket.IO server: its clients without a key move on, and its keys and their clients are waited for. This file drives
// drain_state.cjs. With rules, affinity/stop/dependents.cjs says who has a key.
'use strict';
const { performance } = require('node:perf_hooks');
const { setTimeout: delay } = require('node:timers/promises');
const { guard } = require('../base/faults.cjs');
const { stopAccepting } = require('../process/listeners.cjs');
const { dismiss, noteCut, sweepWork } = require('../process/work.cjs');
const { DrainState, stepMs } = require('./drain_state.cjs');
const { closeGapMs, spreadMs: usualSpreadMs } = require('../base/timeouts.cjs');

/** @typedef {import('../engine/connection.cjs').Connection} Connection */

/** Within this time, the other old workers refuse sessions too. */
const skewMs = 500;

/** @param {Connection} conn */
const close = (conn) => guard(conn, () => conn.end('server shutting down'));

/** @param {Connection} conn An exception of its `disconnect` handler is uncaught, as always, and does not end the drain. */
function cut(conn) {
  noteCut(conn);
  process.nextTick(close, conn);
}

class Drain {
  isRunning = false;
  /** True if successors are known to serve this worker's ports. */
  isRetiring = false;
  /** True once SIGTERM has begun to close all clients. */
  isStopping = false;
  hasLeftPorts = false;
  /** @type {WeakSet<Connection>} the clients whose turn has come */
  #leavingClients = new WeakSet();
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
    return (this.isRetiring || this.isStopping) && !this.#integration.affinity;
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

  /**
   * Many clients take longer than the spread, unless that is 0.
   * @type {(drainMs: number, workDeadline: number, spreadMsMin: number) => Promise<void>}
   */
  async retire(drainMs, workDeadline, spreadMsMin) {
    const { affinity } = this.#integration;
    const spreadMs = spreadMsMin && Math.max(spreadMsMin, this.counts.clients * closeGapMs);
    this.isRetiring = this.hasLeftPorts = true;
    const { state, end } = this.#begin(spreadMs);
    if (spreadMs === 0) state.limit(performance.now() + drainMs);
    if (affinity?.rules.save) {
      await delay(stepMs); // A worker that retires together with this one must not get its keys.
      await affinity.handover.run(spreadMs, workDeadline);
    }
    state.limitWaits(performance.now() + drainMs, workDeadline);
    await end;
  }

  /**
   * Dismisses the next clients, and must be called until none is left. Those with a key go last and together, because they would
   * return to this worker until it has ended.
   * @param {(clientCount: number) => number} leaverCountOf
   * @param {number} patienceMs
   * @param {boolean} isSilent keeps the `disconnect` handlers from running, as when a signal ends a plain process
   */
  closeClients(leaverCountOf, patienceMs, isSilent) {
    const wasStopping = this.isStopping;
    this.isStopping = true;
    if (!wasStopping) this.#integration.reportReadiness();
    const sessions = this.#sessions;
    const dependents = this.#integration.affinity?.dependents;
    const keyless = sessions.filter((conn) => !this.#leavingClients.has(conn) && dependents?.isKeyless(conn) !== false);
    const leaverCount = leaverCountOf(keyless.length);
    for (const conn of leaverCount < keyless.length ? keyless.slice(0, leaverCount) : sessions) this.#leavingClients.add(conn);
    for (const conn of sessions.filter((candidate) => this.#leavingClients.has(candidate))) {
      const work = dismiss(conn, () => {
        work.isSilent = isSilent;
        close(conn);
      }, patienceMs);
    }
  }

  /**
   * Hands the sessions over before the exit. The child would also free the keys, whose state the last work may still change. So a
   * worker with keys lets their clients wait instead.
   */
  moveSessions() {
    const { affinity, servingChild: child } = this.#integration;
    if (affinity?.keys.held.size) affinity.keys.close();
    else if (child?.hasCluster && child.hasRecovery) child.retire();
  }

  get #sessions() {
    return [...this.#integration.servingChild?.sessions.values() ?? []].filter(({ readyState }) => readyState === 'open');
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
      await this.#integration.affinity?.dependents.refresh(this.#leavingClients);
      if (this.#run?.state !== state) return;
      sweepWork();
      const remainder = this.#survey();
      const { leavers, cutsWork, waitMs } = state.step(remainder, performance.now());
      if (waitMs === undefined) break;
      this.#leavePortsIfShared();
      for (const conn of leavers) this.#leavingClients.add(conn);
      if (cutsWork) leavers.forEach(cut);
      else if (!this.isStopping) for (const conn of [...remainder.leavingClients, ...leavers]) this.#dismiss(conn);
      await delay(waitMs);
    }
    this.isRunning = false;
  }

  /** @param {Connection} conn stays if its work makes a key */
  #dismiss(conn) {
    const dependents = this.#integration.affinity?.dependents;
    if (dependents?.mayWorkElsewhere(conn)) return;
    dismiss(conn, () => this.#recallIfKeyed(conn) || close(conn));
  }

  /** @param {Connection} conn */
  #recallIfKeyed(conn) {
    const isKeyed = !this.isStopping && this.#integration.affinity?.dependents.isKeyless(conn) === false;
    return isKeyed && conn.work?.recall() !== false && this.#leavingClients.delete(conn);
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
    const { affinity } = this.#integration;
    const sessions = this.#sessions;
    const leavingClients = sessions.filter((conn) => this.#leavingClients.has(conn) && !this.#recallIfKeyed(conn));
    const isStaying = (/** @type {Connection} */ conn) => !this.#leavingClients.has(conn);
    if (!affinity) return { quietClients: sessions.filter(isStaying), busyClients: [], leavingClients, isNeeded: false };
    const { dependents, hasUnansweredRequests } = affinity;
    const keyless = sessions.filter((conn) => dependents.isKeyless(conn));
    const [keys, clients] = [dependents.keyCount, sessions.length - keyless.length + dependents.foreignCount];
    const leavers = dependents.mayDismiss ? keyless.filter(isStaying) : [];
    const now = performance.now();
    this.#counts = { keys, clients };
    return {
      quietClients: leavers.filter(({ router }) => !router?.mayMakeKey(now)),
      busyClients: leavers.filter(({ router }) => router?.mayMakeKey(now)),
      leavingClients,
      isNeeded: keys + clients > 0 || dependents.isNeededByPeer || hasUnansweredRequests
        || (this.isRetiring && dependents.hasIdleState),
    };
  }
}

exports.Drain = Drain;
