// Decides how a worker stops. "A worker's stop" in docs/internals/architecture.md draws the sequences, and stop.cjs drives them.
//
// A *retirement* empties a worker whose successors already serve. A signal may come at any time, and ends it.
//
//     serving ──> leaving ──> draining ──> lastPolls ──> proxies ──> closing ──> working ──> pausing ──> retired
//     awaited ──> handingOver ──> finishing ──> delivered            (the signal)
//
// Both finish the work that has begun within one deadline, and report what they cut.
//
// Pure: no socket, no timer, no clock. The caller feeds inputs, facts and the time in milliseconds, and applies the effects in
// order. It feeds `tick` every `tickMs` while `isWaiting` is true.
'use strict';
const timeouts = require('../base/timeouts.cjs');

/** Node has no event for a connection that becomes idle, so a stopping worker looks this often. */
const tickMs = 50;

/**
 * @typedef {{ drainMs?: number, defaultDrainMs: number, spreadMs: number }} Order An order to retire.
 * @typedef {{ kind: 'retire', order: Order } | { kind: 'signal', signal: NodeJS.Signals }
 *   | { kind: 'handedOver' | 'tick' }} Input
 * @typedef {object} Facts
 * @property {number} serverCount the Socket.IO servers that have a child
 * @property {number} keyCount
 * @property {number} keysDrainMs the longest time that a server with rules gives its keys, or 0
 * @property {boolean} isDraining is true until the effects `drainKeyed`, `drainPlain` and `pauseKeys` have finished
 * @property {boolean} hasKeysToAwait is true if a stop must first hand keys over, or let their games finish
 * @property {boolean} hasIdleConnections
 * @property {boolean} hasIdleProxies is true if a proxy may send a further request on one of its connections
 * @property {boolean} hasRequests
 * @property {boolean} hasClients is true while a client is connected, has work, or passes through this process
 * @property {boolean} hasBusyClients is true while a client has work
 * @property {boolean} mayHideWork is true for a while after a listener has returned no promise; see work.cjs
 * @property {boolean} hasPollingClients
 * @property {boolean} listensForSigterm is true if the application does
 * @property {boolean} listensForSigint
 * @typedef {'leavePorts' | 'drainKeyed' | 'drainPlain' | 'closeIdleAtPlainPorts' | 'closeIdleBrowsers' | 'closeIdle' | 'retired'
 *   | 'pauseKeys' | 'handOver' | 'closeClients' | 'moveSessions' | 'reportCuts' | 'deliver' | 'deliverSigint'} Effect
 * @typedef {'serving' | 'leaving' | 'draining' | 'lastPolls' | 'proxies' | 'closing' | 'working' | 'pausing' | 'retired'} Phase
 */

class StopState {
  /** @type {Phase} */
  phase = 'serving';
  /** @type {'awaited' | 'handingOver' | 'finishing' | 'delivered'} */
  signalPhase = 'awaited';
  /** @type {Order} the latest order */
  order = { defaultDrainMs: 0, spreadMs: 0 };
  /**
   * What `gossamer run` wants of SIGTERM. With `ignoresListener`, the work is finished even if the application listens.
   * `isAlone` is true if the flags and variables of `run` ask for one worker.
   * @type {{ stopMs: number, ignoresListener: boolean, isAlone?: boolean } | undefined}
   */
  plan;
  /** The time until which a retirement waits for work. */
  deadline = Infinity;
  #phaseAt = 0;
  #drainedAt = 0;
  #signalAt = 0;
  /** @type {NodeJS.Signals} */
  #signal = 'SIGTERM';
  #wasDelayed = false;
  #finish = { since: 0, leftAt: Infinity, pollsUntil: 0, hasMovedSessions: false };
  /** True if keys were left at the end of the drain. Their clients keep sending requests. */
  #endsKeys = false;

  get hasBegun() {
    return this.phase !== 'serving' || this.signalPhase !== 'awaited';
  }

  get isWaiting() {
    return this.signalPhase === 'finishing' || (this.phase !== 'serving' && this.phase !== 'retired');
  }

  /** How long the new events of a client may keep a stop from closing it. Its last work needs the rest of the time. */
  get patienceMs() {
    return Math.min(timeouts.busyClientMs, (this.plan?.stopMs ?? Infinity) / 4);
  }

  /**
   * Says how many of the remaining clients the effect `closeClients` dismisses. They leave at the pace of a reload, but within a
   * quarter of the time. The successors of a worker that makes way wait for its end, so its clients leave at once.
   * @type {(clientCount: number, now: number) => number}
   */
  leaverCount(clientCount, now) {
    const spreadMs = !this.plan || this.plan.ignoresListener ? 0 : this.plan.stopMs / 4;
    const remainingMs = Math.max(tickMs, this.#finish.since + spreadMs - now);
    return Math.ceil(Math.max(tickMs / timeouts.closeGapMs, clientCount * tickMs / remainingMs));
  }

  /** @type {(input: Input, facts: Facts, now: number) => Effect[]} */
  step(input, facts, now) {
    switch (input.kind) {
      case 'retire': return this.#retire(input.order, facts, now);
      case 'signal': return this.#onSignal(input.signal, facts, now);
      case 'handedOver': return this.signalPhase === 'handingOver' ? this.#afterKeys(facts, now) : [];
      default: return this.signalPhase === 'finishing' ? this.#finishWork(facts, now) : this.#advance(facts, now);
    }
  }

  /** @type {(order: Order, facts: Facts, now: number) => Effect[]} A further order can shorten the time. */
  #retire(order, facts, now) {
    this.order = order;
    this.deadline = Math.min(this.deadline, now + (order.drainMs ?? Math.max(timeouts.drainMs, facts.keysDrainMs)));
    if (this.phase === 'serving') return this.#enter('leaving', now, 'leavePorts', 'drainKeyed');
    if (this.phase === 'retired') return ['retired'];
    return this.phase === 'leaving' ? ['drainKeyed'] : ['drainKeyed', 'drainPlain'];
  }

  /** @type {(phase: Phase, now: number, ...effects: Effect[]) => Effect[]} */
  #enter(phase, now, ...effects) {
    this.phase = phase;
    this.#phaseAt = now;
    return effects;
  }

  /** @type {(facts: Facts, now: number) => Effect[]} */
  #advance(facts, now) {
    const ageMs = now - this.#phaseAt;
    switch (this.phase) {
      case 'leaving':
        // A client may have an idle connection to another old worker, which cannot pass its handshake on without rules.
        return ageMs < timeouts.keepAliveMs ? [] : this.#enter('draining', now, 'closeIdleAtPlainPorts', 'drainPlain');
      case 'draining': {
        if (facts.isDraining) return [];
        this.#endsKeys = facts.keyCount > 0;
        this.#drainedAt = now;
        const awaitsPolls = !this.#endsKeys && facts.serverCount > 0 && this.order.spreadMs > 0;
        return this.#enter(awaitsPolls ? 'lastPolls' : 'proxies', now);
      }
      case 'lastPolls': return ageMs < timeouts.lastPollMs ? [] : this.#enter('proxies', now, 'closeIdleBrowsers');
      case 'proxies': {
        // A response that ends may leave its connection to a proxy.
        const isAwaited = (facts.hasIdleProxies && ageMs < timeouts.proxyMs) || (facts.hasRequests && now < this.deadline);
        return isAwaited && !this.#endsKeys && this.order.drainMs !== 0 ? [] : this.#enter('closing', now);
      }
      case 'closing':
        // The exit takes a while, and would leave the requests on these connections unanswered.
        return ageMs < timeouts.keepAliveMs && facts.hasIdleConnections ? [] : this.#enter('working', now, 'closeIdle');
      case 'working': {
        const mayWait = now < this.#drainedAt + timeouts.lastRequestsMs || (!this.#endsKeys && now < this.deadline);
        if (mayWait && (facts.hasRequests || facts.hasClients || (facts.mayHideWork && !this.#endsKeys))) return [];
        // The clients of the remaining keys would begin work until the exit, which would cut it.
        return this.#endsKeys ? this.#enter('pausing', now, 'pauseKeys') : this.#enter('retired', now, 'reportCuts', 'retired');
      }
      case 'pausing': {
        const isAwaited = facts.isDraining || (facts.hasBusyClients && ageMs < timeouts.pausedWorkMs);
        return isAwaited ? [] : this.#enter('retired', now, 'reportCuts', 'retired');
      }
      default: return [];
    }
  }

  /** @type {(signal: NodeJS.Signals, facts: Facts, now: number) => Effect[]} */
  #onSignal(signal, facts, now) {
    const isDelaying = this.signalPhase === 'handingOver' || this.signalPhase === 'finishing';
    if (isDelaying && now < this.#signalAt + timeouts.repeatedSignalMs) return [];
    this.#signal = signal;
    if (this.signalPhase === 'finishing') return ['reportCuts', ...this.#deliver(facts)];
    if (isDelaying) return [this.#deliveryOf(facts)];
    if (this.#wasDelayed) return this.#deliver(facts);
    this.#signalAt = now;
    if (!facts.hasKeysToAwait) return ['handOver', ...this.#afterKeys(facts, now)];
    // The listeners wait for the keys, because many of them exit at once.
    this.signalPhase = 'handingOver';
    this.#wasDelayed = true;
    return ['handOver'];
  }

  /** @type {(facts: Facts, now: number) => Effect[]} */
  #afterKeys(facts, now) {
    const { plan } = this;
    const isLeftToApplication = this.#signal !== 'SIGTERM' || (facts.listensForSigterm && !plan?.ignoresListener);
    if (!plan || isLeftToApplication || this.phase === 'retired') return this.#deliver(facts);
    this.signalPhase = 'finishing';
    this.#wasDelayed = true;
    this.#finish.since = now;
    return this.#finishWork(facts, now);
  }

  /**
   * No successor shares the port, and a polling client needs new connections for its acks. So the port stays open while there are
   * such clients, but not for so long that the requests which it lets in would be cut.
   * @type {(facts: Facts, now: number) => Effect[]}
   */
  #finishWork(facts, now) {
    const finish = this.#finish;
    const [ageMs, stopMs] = [now - finish.since, this.plan?.stopMs ?? 0];
    /** @type {Effect[]} */
    const effects = ['closeClients'];
    if (facts.hasPollingClients) finish.pollsUntil = now + timeouts.keepAliveMs;
    const servesClients = facts.hasClients || now < finish.pollsUntil;
    if (finish.leftAt === Infinity && (now >= finish.pollsUntil || ageMs >= stopMs / 2)) {
      finish.leftAt = now;
      effects.push('leavePorts');
    }
    const mayGetRequests = now < finish.leftAt + (facts.hasIdleConnections ? timeouts.keepAliveMs : timeouts.firstRequestMs);
    if (ageMs >= stopMs || !(servesClients || mayGetRequests || facts.hasRequests || facts.mayHideWork)) {
      return [...effects.slice(1), 'reportCuts', ...this.#deliver(facts)];
    }
    if (servesClients || mayGetRequests || finish.hasMovedSessions) return effects;
    finish.hasMovedSessions = true;
    return [...effects, 'moveSessions'];
  }

  /** @type {(facts: Facts) => Effect[]} */
  #deliver(facts) {
    this.signalPhase = 'delivered';
    return [this.#deliveryOf(facts)];
  }

  /** @type {(facts: Facts) => Effect} pm2 stops a worker by SIGINT, so many applications listen only for that. */
  #deliveryOf({ listensForSigterm, listensForSigint }) {
    return this.plan && this.#signal === 'SIGTERM' && !listensForSigterm && listensForSigint ? 'deliverSigint' : 'deliver';
  }
}

/**
 * With a listener, a signal no longer ends a process whose event loop hangs. So the package listens only under
 * `gossamer run`, or while a child has something to hand over. A slow peer can keep emits in this process, and a listener stays
 * after such a backlog, because its removal could lose a signal.
 * @param {{ hasCluster: boolean, hasHadBacklog: boolean, keepsState: boolean }} child
 */
const needsListener = ({ hasCluster, hasHadBacklog, keepsState }) => hasCluster && (hasHadBacklog || keepsState);

/**
 * A container ends with its first process, so that process waits for its child. A worker waits only if the child has sessions to
 * hand over, or if its primary is that first process or `gossamer run`, which leaves no process behind.
 * @param {{ isWorker: boolean, hasFirstProcessAsPrimary: boolean, isUnderRun: boolean, hasRecovery: boolean }} facts
 */
const awaitsChild = ({ isWorker, hasFirstProcessAsPrimary, isUnderRun, hasRecovery }) =>
  !isWorker || hasFirstProcessAsPrimary || isUnderRun || hasRecovery;

/**
 * Says whether a signal, `io.close()` or `server.close()` must wait for the keys of a server.
 * @param {{ isHandingOver: boolean, saves: boolean, keyCount: number, drainMs?: number, isDraining: boolean,
 *   isDrained: boolean }} server
 */
const awaitsKeys = ({ isHandingOver, saves, keyCount, drainMs, isDraining, isDrained }) =>
  isHandingOver || (saves ? keyCount > 0 : isDraining || (Boolean(drainMs) && !isDrained));

/**
 * Says what happens to the child when an engine of a server with rules closes. `io.engine.close()` alone only closes the
 * clients, and the HTTP server closes the engine again when it ends.
 * @param {{ isStopping: boolean, isLastEngine: boolean, isListening: boolean, hasCluster: boolean }} server
 * @returns {'serve' | 'keepKeys' | 'close'}
 */
function childAfterClose({ isStopping, isLastEngine, isListening, hasCluster }) {
  if (!isLastEngine) return 'close';
  if (isStopping) return 'keepKeys';
  return isListening && hasCluster ? 'serve' : 'close';
}

exports.StopState = StopState;
exports.awaitsChild = awaitsChild;
exports.awaitsKeys = awaitsKeys;
exports.childAfterClose = childAfterClose;
exports.needsListener = needsListener;
exports.tickMs = tickMs;
