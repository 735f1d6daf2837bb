// Decides how a worker stops. "A worker's stop" in docs/internals/architecture.md draws the sequences, and stop.cjs drives them.
//
// A *retirement* empties a worker whose successors already serve. A signal may come at any time, and ends it.
//
//     serving ──> leaving ──> draining ──> lastPolls ──> proxies ──> closing ──> working ──> retired
//     awaited ──> handingOver ──> delivered                          (the signal)
//
// Pure: no socket, no timer, no clock. The caller feeds inputs, facts and the time in milliseconds, and applies the effects in
// order. It feeds `tick` regularly while `isWaiting` is true.
'use strict';
const timeouts = require('../base/timeouts.cjs');

/**
 * @typedef {{ drainMs?: number, defaultDrainMs: number, spreadMs: number }} Order An order to retire.
 * @typedef {{ kind: 'retire', order: Order } | { kind: 'signal' | 'handedOver' | 'tick' }} Input
 * @typedef {object} Facts
 * @property {number} serverCount the Socket.IO servers that have a child
 * @property {number} keyCount
 * @property {boolean} isDraining
 * @property {boolean} hasKeysToAwait is true if a stop must first hand keys over, or let their games finish
 * @property {boolean} hasIdleConnections
 * @property {boolean} hasReusableProxyConnections
 * @property {boolean} hasRequests
 * @typedef {'leavePorts' | 'drainKeyed' | 'drainPlain' | 'closeIdleAtPlainPorts' | 'closeIdleBrowsers' | 'closeIdle' | 'retired'
 *   | 'handOver' | 'deliver'} Effect
 * @typedef {'serving' | 'leaving' | 'draining' | 'lastPolls' | 'proxies' | 'closing' | 'working' | 'retired'} Phase
 */

class StopState {
  /** @type {Phase} */
  phase = 'serving';
  /** @type {'awaited' | 'handingOver' | 'delivered'} */
  signalPhase = 'awaited';
  /** @type {Order} the latest order */
  order = { defaultDrainMs: 0, spreadMs: 0 };
  #phaseAt = 0;
  #signalAt = 0;
  /** True if keys were left at the end of the drain. Their clients keep sending requests. */
  #endsKeys = false;

  get isWaiting() {
    return this.phase !== 'serving' && this.phase !== 'retired';
  }

  /** @type {(input: Input, facts: Facts, now: number) => Effect[]} */
  step(input, facts, now) {
    switch (input.kind) {
      case 'retire': return this.#retire(input.order, now);
      case 'signal': return this.#onSignal(facts, now);
      case 'handedOver': return this.#deliver();
      default: return this.#advance(facts, now);
    }
  }

  /** @type {(order: Order, now: number) => Effect[]} A further order can shorten the time. */
  #retire(order, now) {
    this.order = order;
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
        const awaitsPolls = !this.#endsKeys && facts.serverCount > 0 && this.order.spreadMs > 0;
        return this.#enter(awaitsPolls ? 'lastPolls' : 'proxies', now);
      }
      case 'lastPolls': return ageMs < timeouts.lastPollMs ? [] : this.#enter('proxies', now, 'closeIdleBrowsers');
      case 'proxies': {
        const mayWait = !this.#endsKeys && this.order.drainMs !== 0 && ageMs < timeouts.proxyMs;
        return mayWait && facts.hasReusableProxyConnections ? [] : this.#enter('closing', now);
      }
      case 'closing':
        // The exit takes a while, and would leave the requests on these connections unanswered.
        return ageMs < timeouts.keepAliveMs && facts.hasIdleConnections ? [] : this.#enter('working', now, 'closeIdle');
      case 'working': {
        const mayWait = ageMs < (this.#endsKeys ? timeouts.lastRequestsMs : timeouts.requestsWaitMs);
        return mayWait && facts.hasRequests ? [] : this.#enter('retired', now, 'retired');
      }
      default: return [];
    }
  }

  /** @type {(facts: Facts, now: number) => Effect[]} The listeners wait for the keys, because many of them exit at once. */
  #onSignal(facts, now) {
    if (this.signalPhase === 'handingOver') return now < this.#signalAt + timeouts.repeatedSignalMs ? [] : ['deliver'];
    if (this.signalPhase === 'delivered' || !facts.hasKeysToAwait) return ['deliver'];
    this.signalPhase = 'handingOver';
    this.#signalAt = now;
    return ['handOver'];
  }

  /** @returns {Effect[]} */
  #deliver() {
    this.signalPhase = 'delivered';
    return ['deliver'];
  }
}

/**
 * With a listener, a signal no longer ends a process whose event loop hangs. So the package listens only while a child has
 * something to hand over. A slow peer can keep emits in this process, and a listener stays after such a backlog, because its
 * removal could lose a signal.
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

module.exports = { StopState, awaitsChild, awaitsKeys, childAfterClose, needsListener };
