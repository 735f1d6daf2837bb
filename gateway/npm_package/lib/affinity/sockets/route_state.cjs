// Decides what happens to the packets of one namespace of one session. socket_route.cjs reports what has happened, asks `next`
// for an action, and finishes that action before it asks again.
//
//     arriving ── arrive ──> here ── move ──> leaving ──> left          Any phase can end in `closed`.
//                            here <─ release ─> releasing ──> left
//
// Packets keep their order. None is delivered unless this worker serves its key at that moment.
//
// Pure: no socket, no timer, no clock.
'use strict';
const assert = require('node:assert');
const { admissionMs } = require('../../base/timeouts.cjs');

/**
 * @typedef {object} Item A packet of the client.
 * @property {'connect' | 'event' | 'ack' | 'other'} kind
 * @property {string} [key] is missing until the rule has given its result, and empty if there is no key
 * @property {string} [holder] another worker that holds the key
 * @property {boolean} [isRepeated] is true if the old socket has already had the packet
 * @property {boolean} [isEarly] is true for a CONNECT that has come while the namespace had no socket
 * @typedef {'findKey' | 'findHolder' | 'load' | 'deliver' | 'drop' | 'skip' | 'move' | 'arrive' | 'release' | 'close' | 'rest'
 *   | 'supersede' | 'awaitHandlers' | 'awaitHandover' | 'awaitDispatch' | 'awaitAdmission' | 'awaitEvents'
 *   | 'awaitListener'} Verb
 */
/**
 * @template {Item} Input
 * @typedef {object} Facts What the route reads, but does not own.
 * @property {boolean} isPaused is true while one of the socket's keys is handed over
 * @property {boolean} needsLoad is true if the state of the socket's last key must be loaded again, or waits for the lease
 * @property {unknown} delayedCall is set while the handlers of a delivered packet wait for that
 * @property {boolean} ruleReadsSocket is true if the rule `event` may read what the handlers of earlier events set
 * @property {(key: string) => boolean} isServed
 * @property {(input: Input) => number} listenerWaitMs is 0 if the socket has a listener for the event
 */

/** The application can drop an event, or leave out an ack or a listener, without any notice. That must not block a move. */
const handlerWaitMs = 2000;

/** @type {(deadlines: Map<unknown, number> | undefined, now: number) => number} drops the past ones; the next, or Infinity */
function nextDeadline(deadlines, now) {
  for (const [token, deadline] of deadlines ?? []) {
    if (deadline > now) return deadline;
    deadlines?.delete(token);
  }
  return Infinity;
}

/** @template {Item} Input */
class RouteState {
  /** @type {'arriving' | 'here' | 'leaving' | 'releasing' | 'left' | 'closed'} */
  phase = 'here';
  /** @type {Input[]} */
  queue = [];
  /** The CONNECTs on which the middleware has not decided. */
  connectCount = 0;
  /** Socket.IO admits a socket for each pending CONNECT. */
  socketCount = 0;
  /** True while a socket gets the packets. That is the latest one, until any of them ends. */
  hasSocket = false;
  deliveredCount = 0;
  #dispatchedCount = 0;
  #wasLastEvent = true;
  /** @type {Map<unknown, number> | undefined} the deadlines of the events in `socket.use` */
  #inMiddleware;
  /** @type {Map<unknown, number> | undefined} the deadlines of the events whose acks a move waits for */
  #unanswered;
  /** @type {{ verb: Verb, input: Input, until: number } | undefined} */
  #wait;

  get isUnused() {
    return this.connectCount + this.socketCount === 0;
  }

  // -- inputs --

  /**
   * `direct` means that only the packet's key can make it wait. Unless the caller delivers it, it calls `enqueue`.
   * @type {(input: Input, facts: Facts<Input>, now: () => number) => 'direct' | 'queue' | 'passOn' | 'drop'}
   */
  admit({ kind }, facts, now) {
    const { phase } = this;
    if (phase === 'left') return 'passOn';
    if (phase === 'closed') return 'drop';
    if (facts.isPaused || facts.delayedCall) return 'queue';
    // The handler of `connection` may await an ack before it adds the listener for which the queue waits.
    if (phase === 'arriving' && kind === 'ack' && this.hasSocket) return 'direct';
    if (phase !== 'here' || this.queue.length > 0 || (kind === 'event' && facts.needsLoad)) return 'queue';
    if (kind !== 'event' || !facts.ruleReadsSocket) return 'direct';
    return this.#isDispatching || this.isInMiddleware(now()) ? 'queue' : 'direct';
  }

  /** @param {Input} input */
  enqueue(input) {
    assert(this.phase !== 'left' && this.phase !== 'closed', 'a route that has ended keeps no packet');
    assert(!input.isRepeated || this.phase === 'arriving', 'only an arrival repeats packets');
    if (input.kind === 'connect') input.isEarly = this.phase === 'here' && !this.hasSocket;
    this.queue.push(input);
  }

  beginArrival() {
    assert(this.phase === 'here' && this.isUnused && this.queue.length === 0, 'a socket arrives on a new route');
    this.phase = 'arriving';
  }

  /** @param {Input} input */
  onDelivered({ kind, key }) {
    assert(key !== undefined && (this.phase === 'here' || this.phase === 'arriving'), 'a delivered packet has passed its rule');
    if (kind === 'connect' && !this.hasSocket) {
      this.connectCount++;
    } else {
      this.deliveredCount++;
      this.#wasLastEvent = kind === 'event';
    }
  }

  /** @param {number} count how many of the delivered packets have reached the socket */
  onDispatched(count) {
    this.#dispatchedCount = Math.max(this.#dispatchedCount, count);
  }

  /** @param {boolean} isAdmitted the verdict of the middleware on a CONNECT, which may have spelt the namespace otherwise */
  onVerdict(isAdmitted) {
    this.connectCount = Math.max(0, this.connectCount - 1);
    this.socketCount += Number(isAdmitted);
    this.hasSocket ||= isAdmitted;
  }

  onSocketEnd() {
    assert(this.socketCount-- > 0, 'only an admitted socket ends');
    this.hasSocket = false;
    this.#inMiddleware = this.#unanswered = undefined;
  }

  /** @type {(step: 'middleware' | 'ack', token: unknown, now: number) => void} */
  beginStep(step, token, now) {
    const deadlines = step === 'ack' ? (this.#unanswered ??= new Map()) : (this.#inMiddleware ??= new Map());
    nextDeadline(deadlines, now);
    if (!deadlines.has(token)) deadlines.set(token, now + handlerWaitMs);
  }

  /** @type {(step: 'middleware' | 'ack', token: unknown) => void} */
  endStep(step, token) {
    (step === 'ack' ? this.#unanswered : this.#inMiddleware)?.delete(token);
  }

  /** Returns the first packet, whose rule or search has failed. */
  onRefused() {
    return this.queue.splice(0, 1);
  }

  /** Call it when no more packets are on their way here. Returns those that go to the holder. A release yields to packets. */
  onPaused() {
    assert((this.phase === 'leaving' || this.phase === 'releasing') && this.connectCount === 0, 'a route leaves no CONNECT');
    this.phase = this.phase === 'releasing' && this.queue.length > 0 ? 'here' : 'left';
    return this.phase === 'left' ? this.queue.splice(0) : [];
  }

  /** Returns the packets that have waited in vain. */
  onClose() {
    this.phase = 'closed';
    return this.queue.splice(0);
  }

  // -- decisions --

  get #isDispatching() {
    return this.#dispatchedCount < this.deliveredCount;
  }

  /** @param {number} now */
  isInMiddleware(now) {
    return nextDeadline(this.#inMiddleware, now) < Infinity;
  }

  /**
   * The action concerns the first packet. `deliver`, `drop` and `skip` take it off the queue. A wait with `until` ends at that
   * time, or at the next input.
   * @type {(facts: Facts<Input>, now: number) => { verb: Verb, input: Input, until: number }}
   */
  next(facts, now) {
    assert(!this.hasSocket || this.socketCount > 0, 'the socket that gets the packets is counted');
    const [input] = this.queue;
    const [verb, until = Infinity] = this.#decide(input, facts, now);
    if (verb === 'deliver' || verb === 'drop' || verb === 'skip') {
      this.queue.shift();
      this.#wait = undefined;
    }
    if (verb === 'arrive') this.phase = 'here';
    if (verb === 'move') this.phase = 'leaving';
    if (verb === 'release') this.phase = 'releasing';
    return { verb, input, until };
  }

  /** @type {(input: Input | undefined, facts: Facts<Input>, now: number) => [Verb, number?]} */
  #decide(input, facts, now) {
    const isArriving = this.phase === 'arriving';
    if (this.phase !== 'here' && !isArriving) return ['rest'];
    if (facts.delayedCall) return ['awaitHandlers']; // Socket.IO drops the event of a socket that ends first.
    if (!input) return [this.isUnused ? 'release' : 'rest'];
    if (facts.isPaused) return ['awaitHandover'];
    const isEvent = input.kind === 'event';
    // Socket.IO would let an ack or a disconnect overtake the events of the same tick.
    if (this.#isDispatching && (!isEvent || !this.#wasLastEvent || facts.ruleReadsSocket)) return ['awaitDispatch'];
    if (input.kind === 'connect') {
      // Socket.IO would have admitted it beside the earlier CONNECT, which the client has given up.
      if (this.hasSocket && input.isEarly) return ['supersede'];
      // Socket.IO closes a client that connects where it has a socket, so such a CONNECT must not move that socket.
      if (this.hasSocket) input.key = '';
      return this.#checkKey(input, facts, now);
    }
    if (!this.hasSocket && this.connectCount > 0) return this.#awaitAdmission(input, now);
    if (isArriving && isEvent && this.hasSocket) {
      const waitMs = facts.listenerWaitMs(input);
      const until = waitMs > 0 ? this.#deadlineOf('awaitListener', input, now + waitMs) : now;
      if (now < until) return ['awaitListener', until];
    }
    if (isArriving && !input.isRepeated) return ['arrive'];
    if (!this.hasSocket) return ['drop'];
    const until = isEvent && facts.ruleReadsSocket ? nextDeadline(this.#inMiddleware, now) : Infinity;
    return until < Infinity ? ['awaitEvents', until] : this.#checkKey(input, facts, now);
  }

  /** @type {(input: Input, facts: Facts<Input>, now: number) => [Verb, number?]} */
  #checkKey(input, facts, now) {
    if (input.key === undefined) return ['findKey'];
    if (!input.key && input.kind === 'event' && facts.needsLoad) return ['load'];
    if (!input.key || facts.isServed(input.key)) return ['deliver'];
    if (!input.holder) return ['findHolder'];
    // If a repeated packet moved the socket, it would go back and forth for ever.
    if (input.isRepeated) return [input.kind === 'connect' ? 'close' : 'skip'];
    if (this.connectCount > 0) return this.#awaitAdmission(input, now);
    // Socket.IO drops an earlier event if its socket ends before the event has reached its handlers.
    if (this.#isDispatching) return ['awaitDispatch'];
    const until = Math.min(nextDeadline(this.#inMiddleware, now), nextDeadline(this.#unanswered, now));
    return until < Infinity ? ['awaitEvents', until] : ['move'];
  }

  /** @type {(input: Input, now: number) => [Verb, number?]} */
  #awaitAdmission(input, now) {
    const until = this.#deadlineOf('awaitAdmission', input, now + admissionMs);
    return now < until ? ['awaitAdmission', until] : ['close'];
  }

  /** @type {(verb: Verb, input: Input, until: number) => number} A wait keeps its deadline when an input interrupts it. */
  #deadlineOf(verb, input, until) {
    if (this.#wait?.verb !== verb || this.#wait.input !== input) this.#wait = { verb, input, until };
    return this.#wait.until;
  }
}

exports.RouteState = RouteState;
exports.handlerWaitMs = handlerWaitMs;
