// Drives the state machine of route_state.cjs for one namespace of one session. A packet whose key this worker holds goes to
// Socket.IO at once. Otherwise it waits, with all later packets, until the key is here or the socket has moved (moves.cjs).
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate } = require('node:timers');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { guard } = require('../../base/faults.cjs');
const { closeSocket, deliverPacket, reportError, sendPacket } = require('../../base/internals.cjs');
const { routeActions } = require('../../child/messages.cjs');
const { closeGuestLater } = require('./guests.cjs');
const { callApplication, claimantOf } = require('../keys/keys.cjs');
const { moveAway } = require('./moves.cjs');
const { kindOf, packetTypes } = require('./packets.cjs');
const { RouteState } = require('./route_state.cjs');
const { keyOf } = require('../keys/rules.cjs');
const { afterTicks, within } = require('../keys/waits.cjs');
const { admissionMs } = require('../../base/timeouts.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../keys/keys.cjs').HeldKey} HeldKey
 * @typedef {import('../../base/internals.cjs').Socket} Socket
 * @typedef {import('../../child/fields.cjs').Frame} Frame
 * @typedef {import('./packets.cjs').Packet} Packet
 * @typedef {import('./packets.cjs').Input} Input
 */

const packetCostBytes = 128;
const openAcksMax = 1024;
/** A guest that has left stays for its last output, and longer while it owes acks, which the application may never send. */
const lingerMs = 1000;
const lingerForAcksMs = 30_000;

const now = () => performance.now();
/** @type {(input: Input) => number} A repeated packet is kept anyway. */
const sizeOf = ({ frames, isRepeated }) => (isRepeated ? 0 : frames.reduce((sum, frame) => sum + frame.length, packetCostBytes));
/** @type {(result: string | Promise<string>, next: () => string | Promise<string>) => string | Promise<string>} */
const orElse = (result, next) => (typeof result === 'string' ? result || next() : result.then((key) => key || next()));

class SocketRoute {
  /** @type {Socket[]} the connected sockets, oldest first */
  sockets = [];
  /** @type {Frame[]} the CONNECT of `socket` */
  connectFrames = [];
  /** @type {Map<string, Frame[]>} the latest event of each name that the rule `repeat` lists, oldest first */
  repeats = new Map();
  /** @type {import('./questions.cjs').Asker[] | undefined} the former sockets that await acks */
  askers;
  /** @type {import('./arrival.cjs').Arrival | undefined} is set if the socket has moved here */
  arrival;
  /** @type {HeldKey | undefined} the key that the socket has used last */
  lastEntry;
  /** @type {Promise<void> | undefined} the last call of handlers that waits for the rule `load` */
  delayedCall;
  /** True while actions run. */
  isBusy = false;
  /** @type {RouteState<Input>} */
  #state = new RouteState();
  /** @type {Set<HeldKey>} */
  #entries = new Set();
  /** @type {Map<number, unknown> | undefined} the names of the events that wait for an ack, by the ack's id */
  #openAcks;
  /** @type {WeakMap<object, Frame[]> | undefined} the pending CONNECTs, by their `auth`, or by this route if they have none */
  #connects;
  /** @type {Packet | undefined} a CONNECT_ERROR that is no verdict of the middleware */
  #ownRefusal;
  /** @type {((value?: unknown) => void) | undefined} */
  #wake;
  #isLingering = false;
  #keys;

  /**
   * @param {import('./session_router.cjs').SessionRouter} router
   * @param {string} namespace
   */
  constructor(router, namespace) {
    this.router = router;
    this.namespace = namespace;
    this.#keys = router.affinity.keys;
  }

  /** The socket that gets the packets. */
  get socket() {
    return this.#state.hasSocket ? this.sockets[this.sockets.length - 1] : undefined;
  }

  /** It is set while a socket that has moved here connects again. */
  get identity() {
    return this.arrival?.identity;
  }

  /** What the client has begun at this worker. */
  get clientWork() {
    return this.router.conn.work;
  }

  // -- the facts that the state machine reads --

  /** The end of a running handover of one of the socket's keys. */
  get #handover() {
    return this.#keys.isStopping ? this.#entries.values().find(({ pause }) => pause)?.pause : undefined;
  }

  get isPaused() {
    return this.#handover !== undefined;
  }

  get needsLoad() {
    return this.#keys.mustWait(this.lastEntry);
  }

  get ruleReadsSocket() {
    return this.router.affinity.eventRuleReadsSocket;
  }

  /** @param {string} key */
  isServed(key) {
    return this.#keys.active(key) !== undefined;
  }

  /** @param {Input} input */
  listenerWaitMs({ packet }) {
    return this.arrival?.listenerWaitMs(packet.data[0]) ?? 0;
  }

  // -- the client's packets --

  /** @param {Input} input */
  add(input) {
    const verdict = this.#state.admit(input, this, now);
    if (verdict === 'passOn') return this.router.passOn(this.namespace, input.frames);
    if (verdict === 'direct') {
      this.#findKey(input);
      const entry = input.key ? this.#keys.active(input.key) : undefined;
      if (this.router.isOpen && (entry || input.key === '')) return this.#deliver(input, entry);
    }
    this.#enqueue(input);
    this.work();
  }

  /** @type {(inputs: Input[], arrival?: import('./arrival.cjs').Arrival) => void} takes the packets of a move */
  resume(inputs, arrival) {
    this.arrival = arrival;
    if (arrival) this.#state.beginArrival();
    for (const input of inputs) this.#enqueue(input);
    this.work();
  }

  /** @param {Input} input */
  #enqueue(input) {
    if (!this.router.isOpen) return;
    this.#state.enqueue(input);
    this.router.countWaiting(sizeOf(input));
  }

  /** @param {Input[]} inputs have left the queue */
  #uncount(inputs) {
    for (const input of inputs) this.router.countWaiting(-sizeOf(input));
    return inputs;
  }

  /** @param {Input} input */
  #findKey(input) {
    const result = input.pendingKey ?? this.#keyOf(input);
    if (typeof result === 'string') input.key = result;
    else (input.pendingKey = result).catch(() => {}); // The packet may be dropped before its key is awaited.
  }

  /** @type {(input: Input) => string | Promise<string>} */
  #keyOf({ kind, packet }) {
    const { socket, router: { affinity, conn, entrance } } = this;
    if (socket) return affinity.rules.event && kind === 'event' ? keyOf(affinity.rules, 'event', packet.data, socket) : '';
    if (kind !== 'connect') return '';
    const auth = conn.protocol === 3 ? Object.fromEntries(new URLSearchParams(packet.nsp.split('?')[1])) : packet.data ?? {};
    const byHandshake = () => entrance.keyOfHandshake(this.router.request);
    const byRules = () => orElse(keyOf(affinity.rules, 'connect', [this.namespace, auth]), byHandshake);
    // The key of an event may have replaced that of the handshake, so a returning client then follows its session.
    const bySession = () => affinity.keyOfSession(conn, this.namespace, auth);
    return affinity.rules.event ? orElse(bySession(), byRules) : orElse(byRules(), bySession);
  }

  /** @type {(input: Input, entry?: HeldKey) => void} */
  #deliver(input, entry) {
    const { router } = this;
    const { kind, packet } = input;
    if (kind === 'ack' && this.askers && router.affinity.questions.passBack(this.askers, packet.id, input.frames)) return;
    this.#state.onDelivered(input);
    if (entry) this.join(entry);
    else this.#noteExchange();
    if (kind === 'event') this.#noteEvent(input);
    if (kind === 'connect') (this.#connects ??= new WeakMap()).set(Object(packet.data ?? this), input.frames);
    router.isDelivering = true;
    try {
      deliverPacket(router.client, packet);
    } catch {
      router.close(); // Socket.IO does the same if a packet makes it throw.
    }
    router.isDelivering = false;
    if (this.ruleReadsSocket) this.#awaitDispatch(afterTicks());
  }

  /** @param {Input} input */
  #noteRepeat({ packet: { data: [name] }, frames }) {
    // A map keeps a name's first position. After `login`, `watch` and `login`, a move must repeat `watch` and then `login`.
    this.repeats.delete(name);
    this.repeats.set(name, frames);
  }

  /** @param {Input} input */
  #noteEvent(input) {
    const { keepData, repeat, sent } = this.router.affinity.rules;
    const { id, data } = input.packet;
    const name = data[0];
    // An event without a rule, such as `rematch`, may create the state of a released key anew. So it delays the key's lapse.
    if (this.lastEntry) this.#keys.touch(this.lastEntry);
    else this.router.affinity.strayBroadcasts.noteEvent(this, input.frames[0]);
    if (repeat?.includes(name)) this.#noteRepeat(input);
    if (id === undefined || (!sent && !keepData && !this.router.isGuest)) return;
    if (keepData) this.#state.beginStep('ack', id, now()); // A logout that is still running has yet to change the data.
    const openAcks = (this.#openAcks ??= new Map()).set(id, name?.length > packetCostBytes ? '' : name);
    if (openAcks.size <= openAcksMax) return;
    if (sent) {
      warnOnce('limit_reached',
        `limit reached: a client awaits over ${openAcksMax} acks, so the rule sent gets no name for the oldest`);
    }
    this.#endAck(openAcks.keys().next().value);
  }

  /** @param {number} id */
  #endAck(id) {
    if (this.#openAcks?.delete(id) && this.#openAcks.size === 0 && this.#isLingering) this.closeGuest();
    this.#state.endStep('ack', id);
    this.wake();
  }

  // -- the actions --

  /** Runs the actions of the state machine until it rests. */
  work() {
    if (!this.isBusy) guard(this.router.conn, () => this.#work());
  }

  async #work() {
    this.isBusy = true;
    for (let action; this.router.isOpen && (action = this.#state.next(this, now())).verb !== 'rest';) {
      try {
        const outcome = this.#perform(action);
        if (outcome) await outcome;
      } catch (failure) {
        this.#refuse(action.input, failure);
      }
    }
    this.isBusy = false;
    this.router.onRouteIdle();
  }

  /** @type {(action: ReturnType<RouteState<Input>['next']>) => Promise<unknown> | void} */
  #perform({ verb, input, until }) {
    if (verb === 'deliver' || verb === 'drop' || verb === 'skip') this.#uncount([input]);
    switch (verb) {
      case 'findKey':
        this.#findKey(input);
        return input.pendingKey?.then((key) => { input.key = key; });
      case 'findHolder': return this.#findHolder(input);
      case 'load': return this.#load();
      case 'deliver': {
        const handlers = input.isRepeated && input.kind === 'event' ? this.arrival?.prepareRepeat(input.packet) : undefined;
        this.#deliver(input, input.key ? this.#keys.active(input.key) : undefined);
        return handlers;
      }
      case 'skip':
        warnOnce('repeat_skipped', 'an event of the rule repeat does not run after a move, because another worker holds its key');
        return this.#noteRepeat(input);
      case 'move': return this.#move(/** @type {Required<Input>} */ (input));
      case 'supersede':
        return this.sockets.forEach((socket) => callApplication(() => closeSocket(socket, 'client namespace disconnect')));
      case 'arrive': return this.arrival?.finish();
      case 'release': return this.#release();
      case 'close':
        if (this.#state.connectCount > 0) {
          warnOnce('limit_reached',
            `limit reached: a client is closed, because its middleware has not decided within ${admissionMs / 1000} s`);
        }
        return this.close();
      case 'awaitHandlers': return this.delayedCall;
      case 'awaitHandover': return this.#handover;
      case 'awaitDispatch': return this.#awaitDispatch(input.kind === 'event' ? afterTicks() : nextTurn());
      case 'awaitListener': return this.arrival?.watchListeners(this.awaitInput(until));
      case 'awaitAdmission':
      case 'awaitEvents': return this.awaitInput(until).then(afterTicks); // The handlers follow the middleware by a tick.
      default: return undefined;
    }
  }

  /** @param {Required<Input>} input */
  #move(input) {
    const { router } = this;
    router.moveCount++;
    return moveAway(this, input).finally(() => {
      router.moveCount--;
      router.movedAt = now();
    });
  }

  /** @param {Promise<unknown>} delay */
  #awaitDispatch(delay) {
    const { deliveredCount } = this.#state;
    return delay.then(() => this.#state.onDispatched(deliveredCount));
  }

  /** @param {number} until */
  awaitInput(until) {
    return within(new Promise((resolve) => { this.#wake = resolve; }), until - now());
  }

  /** Ends `awaitInput`. */
  wake() {
    this.#wake?.();
    this.#wake = undefined;
  }

  /** @param {Input} input */
  async #findHolder(input) {
    // A socket that already uses a key should not have to leave it for a new key.
    const maySpread = !input.isRepeated && (!this.lastEntry || !this.#keys.isHeld(this.lastEntry));
    const claimant = claimantOf(this.router.request, this.socket);
    input.holders = this.#keys.holders(String(input.key), claimant, maySpread);
    const { value: holder } = await input.holders.next();
    if (typeof holder === 'string') input.holder = holder;
  }

  #load() {
    return this.#keys.own(/** @type {HeldKey} */ (this.lastEntry).key);
  }

  /** @type {(input: Input | undefined, failure: unknown) => void} */
  #refuse(input, failure) {
    const { router, socket } = this;
    const refusal = this.#keys.noteRefusal(failure, input?.key, socket);
    const isConnect = input?.kind === 'connect';
    if (refusal.reason === 'unavailable' || this.#state.phase === 'left' || (isConnect && input.isRepeated)) return this.close();
    this.#uncount(this.#state.onRefused());
    if (socket) return callApplication(() => reportError(socket, refusal));
    if (!isConnect) return;
    const { message } = refusal;
    const data = router.conn.protocol === 3 ? message : { message };
    sendPacket(router.client, (this.#ownRefusal = { type: packetTypes.connectError, nsp: this.namespace, data }));
  }

  /** A guest without a socket gives its namespace back to the front, so that the client no longer depends on this worker. */
  #release() {
    const { router, namespace } = this;
    if (!router.isGuest || !router.affinity.childReadsPackets) {
      this.leave();
      router.routes.delete(namespace);
      return undefined;
    }
    return router.pause(namespace).then(() => {
      if (!router.isOpen) return;
      this.leave();
      if (this.#state.phase === 'here') return router.resume(namespace, routeActions.take);
      router.resume(namespace, routeActions.giveBack);
      this.closeGuest();
    });
  }

  /** Call it when no more packets are on their way here. Returns those that belong to another worker. */
  leave() {
    const { router } = this;
    this.#leaveKeys();
    if (!router.isGuest && router.affinity.childReadsPackets) {
      router.routes.delete(this.namespace);
      if (router.affinity.rules.sent && this.#openAcks?.size) router.noteOwedAcks(this.namespace, this.#openAcks);
    }
    return this.#uncount(this.#state.onPaused());
  }

  /** Call this when another worker gets the namespace's packets. */
  closeGuest() {
    this.#isLingering = true;
    if (this.router.isGuest) closeGuestLater(this.router.conn, this.#openAcks?.size ? lingerForAcksMs : lingerMs);
  }

  // -- as a member of its keys --

  /** @param {HeldKey} entry */
  join(entry) {
    if (entry.isReleased && this.socket) this.#keys.use(entry);
    if (entry === this.lastEntry || !this.router.isOpen || this.#state.isUnused) return;
    if (this.lastEntry && !this.#keys.isHeld(this.lastEntry)) this.#entries.delete(this.lastEntry);
    this.lastEntry = entry;
    if (this.#entries.has(entry)) return;
    this.#entries.add(entry);
    this.#keys.join(entry, this);
    if (this.socket) this.#use(entry);
  }

  /** @param {HeldKey} entry */
  #use(entry) {
    this.#keys.use(entry);
    this.#keys.report('joined', entry.key, this.socket);
  }

  /** @param {HeldKey} entry is kept if it is the socket's last key, until `join` replaces it */
  onKeyEnd(entry) {
    if (entry !== this.lastEntry) this.#entries.delete(entry);
  }

  #leaveKeys() {
    for (const entry of this.#entries) this.#keys.leave(entry, this);
    this.#entries.clear();
  }

  /** @param {(entry: HeldKey) => boolean} matches */
  hasKey(matches) {
    return this.#entries.values().some(matches);
  }

  #noteExchange() {
    if (!this.lastEntry?.life.isInUse) this.router.exchangeAt = now();
  }

  get hasOpenWork() {
    return this.isBusy || this.isPending() || Boolean(this.#openAcks?.size);
  }

  isPending() {
    return this.#state.connectCount > 0 || this.#state.isInMiddleware(now());
  }

  /** Closes the client in a way that makes it reconnect. */
  close() {
    this.router.close();
  }

  // -- what Socket.IO does --

  #noteProgress() {
    this.wake();
    if (this.#state.connectCount === 0) this.#connects = undefined;
    for (const entry of this.#entries) this.#keys.noteProgress(entry);
    if (!this.#state.isUnused) return;
    this.lastEntry = undefined;
    this.repeats.clear();
    this.#leaveKeys();
    if (this.router.isOpen) setImmediate(() => this.work());
  }

  /** Notes that an event enters the middleware of `socket.use`. Returns the function that notes its end. */
  beginMiddleware() {
    const wasReleased = this.lastEntry?.isReleased;
    const end = () => guard(this.router.conn, () => {
      this.#state.endStep('middleware', end);
      if (this.lastEntry?.isReleased && !wasReleased) this.#keys.use(this.lastEntry);
      this.#noteProgress();
    });
    this.#state.beginStep('middleware', end, now());
    return end;
  }

  /** True if Socket.IO must not call the handlers of a packet yet, because its key was released after its delivery. */
  get delaysHandlers() {
    return this.delayedCall !== undefined || this.needsLoad;
  }

  /**
   * Calls the handlers of a packet once the socket's key is loaded, in the order of these calls. A failure closes the client.
   * @param {(isOpen: boolean) => unknown} callHandlers
   */
  afterLoad(callHandlers) {
    const endMiddleware = this.beginMiddleware();
    const call = Promise.resolve(this.delayedCall).then(async () => {
      let hasFailed = false;
      try {
        while (this.router.isOpen && this.needsLoad) await this.#load();
      } catch (failure) {
        hasFailed = true;
        this.#keys.noteRefusal(failure, this.lastEntry?.key, this.socket);
        this.close();
      }
      if (this.delayedCall === call) this.delayedCall = undefined;
      endMiddleware();
      callApplication(() => callHandlers(!hasFailed && this.router.isOpen));
    });
    this.delayedCall = call;
    guard(this.router.conn, () => call);
    this.work(); // A busy route delays the end of its session.
  }

  /** @type {(auth: object) => Frame[] | undefined} returns the pending CONNECT of a new socket */
  connectOf(auth) {
    return this.#connects?.get(auth) ?? this.#connects?.get(this);
  }

  /** @type {(socket: Socket, connectFrames?: Frame[]) => void} */
  onConnect(socket, connectFrames = []) {
    this.sockets = [...this.sockets, socket];
    this.connectFrames = connectFrames;
    this.#state.onVerdict(true);
    for (const entry of this.#entries) this.#use(entry);
    if (this.identity) this.arrival?.onAdmission();
    else this.router.noteAdmission(socket);
    this.#noteProgress();
  }

  /** Call it for each CONNECT that gets no socket. */
  onFailedConnect() {
    this.#state.onVerdict(false);
    this.#noteProgress();
  }

  /** @type {(packet: Packet) => boolean} returns false if the client must not get this packet of the server */
  allowsOutput(packet) {
    const { type, id, data } = packet;
    const isAck = kindOf(packet) === 'ack';
    const savedEntry = this.#keys.isStopping && isAck && this.#entries.values().find(({ isSaved }) => isSaved);
    if (savedEntry) {
      savedEntry.pause?.then(() => this.socket && sendPacket(this.router.client, packet)); // The handover may fail.
      return false;
    }
    if (isAck || type === packetTypes.connect) this.#noteExchange();
    if (isAck && this.#openAcks) {
      const { affinity } = this.router;
      if (affinity.rules.sent) affinity.onSent([this.#openAcks.get(Number(id)), ...data], () => ({ routes: [this] }));
      this.#endAck(Number(id));
    } else if (type === packetTypes.connectError && packet !== this.#ownRefusal) {
      this.onFailedConnect();
    }
    return !this.identity || (type !== packetTypes.connect && type !== packetTypes.connectError);
  }

  /** @type {(socket: Socket, reason: string) => void} */
  onSocketEnd(socket, reason) {
    if (!this.sockets.includes(socket)) return;
    this.sockets = this.sockets.filter((other) => other !== socket);
    this.#state.onSocketEnd();
    this.arrival?.onSocketEnd(reason);
    this.#dismissAskers();
    this.#noteProgress();
  }

  #dismissAskers() {
    if (this.askers) this.router.affinity.questions.dismiss(this.askers.splice(0));
  }

  onSessionClose() {
    this.#uncount(this.#state.onClose());
    this.#leaveKeys();
    this.#dismissAskers();
    this.wake();
  }
}

exports.SocketRoute = SocketRoute;
