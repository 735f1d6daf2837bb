// Stands between a session's decoder and Socket.IO, and gives each packet to the route of its namespace (socket_route.cjs).
//
// The front is the worker whose child has the client's own session. At other workers, the session is a guest (guests.cjs), and
// has one namespace.
//
// Limits: a client is closed if more than `sessionBytesMax` of its packets wait, or more than `smallBytesMax` while
// `totalBytesMax` wait in this process.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate } = require('node:timers');
const { guard, onFault } = require('../../base/faults.cjs');
const { stopConnectTimeout } = require('../../base/internals.cjs');
const { asFrame, asList } = require('../../child/fields.cjs');
const { routeActions } = require('../../child/messages.cjs');
const { askForFault } = require('./guests.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { endIfKicked, kickElsewhere } = require('./kicks.cjs');
const { inputOf, kindOf, packetTypes } = require('./packets.cjs');
const { handlerWaitMs } = require('./route_state.cjs');
const { SocketRoute } = require('./socket_route.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../child/fields.cjs').Frame} Frame
 * @typedef {import('./packets.cjs').Packet} Packet
 */

const sessionBytesMax = 8 << 20;
const smallBytesMax = 64 << 10;
const totalBytesMax = 256 << 20;
/** Ends the last socket of a key although no client returns. */
const returnWaitMs = 10_000;
/** The child closes a client with more sockets elsewhere. */
const movedSocketsMax = 1024;
const owedAcksMax = 1024;
/** @type {Frame[]} */
const noFrames = [];
let totalBytes = 0;

/**
 * Socket.IO reads the namespace of a client of version 2 as a URL. A packet for `/a/..` would reach `/` without its route.
 * @param {string} namespace
 */
const isAlias = (namespace) => /^(?!\/)|^\/\/|[\0- #\\]|\/(\.|%2e){1,2}(\/|$)/i.test(namespace);

class SessionRouter {
  /** @type {Map<string, SocketRoute>} by namespace */
  routes = new Map();
  /** @type {import('../../base/internals.cjs').Client} */
  // @ts-expect-error: `patchForAffinity` sets it, and JSDoc cannot declare a later assignment.
  client;
  /** True while Socket.IO gets a packet that has passed its route. */
  isDelivering = false;
  /** @type {Map<string, string> | undefined} at the front, the ids of the sockets that have moved, by namespace */
  movedSockets;
  /** @type {Promise<unknown> | undefined} The child closes the session only after it; see kicks.cjs. */
  pendingKick;
  /** The moves of the session's sockets that are under way. */
  moveCount = 0;
  movedAt = -Infinity;
  /** When a socket without a key last sent a packet, or got the answer to one. */
  exchangeAt = performance.now();
  /** @type {Frame[]} the frames of the packet that is being decoded */
  #frames = noFrames;
  /** @type {(() => void)[]} */
  #decodeListeners = [];
  /** @type {(() => void) | undefined} */
  #deferredClose;
  /** @type {Map<string, unknown> | undefined} the names of the events that ended sockets still answer, by id and namespace */
  #owedAcks;
  #waitingBytes = 0;
  #remoteFront;

  /**
   * @param {import('../affinity.cjs').Affinity} affinity
   * @param {import('../requests/entrance.cjs').Entrance} entrance
   * @param {import('../../engine/connection.cjs').Connection} conn Socket.IO must not listen to it yet.
   * @param {import('./guests.cjs').Front} [front] is given for a guest
   */
  constructor(affinity, entrance, conn, front) {
    this.affinity = affinity;
    this.entrance = entrance;
    this.conn = conn;
    /** The application may discard `conn.request` to save memory. */
    this.request = conn.request;
    this.#remoteFront = front;
    conn.on('data', (frame) => {
      // Most packets have one frame, and `push` would reserve space for 17.
      if (this.#frames === noFrames) this.#frames = [frame ?? ''];
      else this.#frames.push(frame ?? '');
    });
    conn.on('close', () => {
      endIfKicked(this); // A socket may have arrived after the kick.
      this.#takeFrames();
      for (const route of this.routes.values()) guard(conn, () => route.onSessionClose());
    });
  }

  get isGuest() {
    return this.#remoteFront !== undefined;
  }

  /** True if the client may have sockets in other sessions. */
  get isShared() {
    return this.isGuest || Boolean(this.movedSockets?.size);
  }

  /** @type {(now: number) => boolean} true if the application may still be handling a packet, or the client its answer */
  mayMakeKey(now) {
    return now < this.exchangeAt + handlerWaitMs || this.routes.values().some((route) => route.hasOpenWork);
  }

  get isOpen() {
    return this.conn.readyState === 'open';
  }

  /** True if the child has closed the session. */
  get isLost() {
    return this.#deferredClose !== undefined;
  }

  /** @returns {import('./guests.cjs').Front} */
  get front() {
    return this.#remoteFront ?? { worker: this.affinity.workers.ownId, session: this.conn.number, id: this.conn.id };
  }

  /** @param {string} namespace */
  routeOf(namespace) {
    let route = this.routes.get(namespace);
    if (!route) this.routes.set(namespace, (route = new SocketRoute(this, namespace)));
    return route;
  }

  /** @type {(namespace: string, names: Map<number, unknown>) => void} */
  noteOwedAcks(namespace, names) {
    const acks = (this.#owedAcks ??= new Map());
    for (const [id, name] of names) {
      if (acks.set(`${id} ${namespace}`, name).size <= owedAcksMax) continue;
      warnOnce('limit_reached',
        `limit reached: a client's moved sockets owe over ${owedAcksMax} acks, so the rule sent does not see the oldest`);
      acks.delete(acks.keys().next().value);
    }
  }

  /** @type {(packet: Packet) => boolean} The late ack of a socket that has moved may still announce a new key. */
  allowsOutput(packet) {
    if (this.#owedAcks?.size && kindOf(packet) === 'ack') {
      const ack = `${packet.id} ${packet.nsp}`;
      const name = this.#owedAcks.get(ack);
      if (this.#owedAcks.delete(ack)) this.affinity.onSent([name, ...packet.data], () => ({ routes: [] }), this.conn);
    }
    return this.routes.get(packet.nsp)?.allowsOutput(packet) ?? true;
  }

  #takeFrames() {
    const frames = this.#frames;
    this.#frames = noFrames;
    while (this.#decodeListeners.length > 0) this.#decodeListeners.pop()?.();
    return frames;
  }

  /** @param {Packet} packet */
  onDecoded(packet) {
    try {
      const isOld = this.conn.protocol === 3;
      const namespace = isOld ? String(packet.nsp).split('?')[0] : String(packet.nsp);
      if (isOld && !this.routes.has(namespace) && isAlias(namespace)) this.close();
      else this.routeOf(namespace).add(inputOf(packet, this.#takeFrames()));
    } catch (failure) {
      onFault(this.conn, failure);
    }
  }

  /** Socket.IO connects a client of version 2 to the main namespace without a packet. */
  onImplicitConnect() {
    if (this.isGuest) return;
    const packet = { type: packetTypes.connect, nsp: '/' };
    const frames = asList(this.affinity.io.encoder.encode(packet));
    guard(this.conn, () => this.routeOf('/').add(inputOf(packet, frames.map(asFrame))));
  }

  /**
   * The front closes a client without any socket after Socket.IO's `connectTimeout`, so it must learn of a guest's socket.
   * @param {import('../../base/internals.cjs').Socket} socket
   */
  noteAdmission({ id, nsp: { name: namespace } }) {
    const front = this.#remoteFront;
    if (front) this.affinity.workers.tell(front.worker, { kind: 'admitted', session: front.session, namespace, id });
    else this.movedSockets?.delete(namespace);
  }

  /** @param {{ namespace: string, id: string }} note */
  onGuestAdmitted({ namespace, id }) {
    stopConnectTimeout(this.client);
    this.noteMovedSocket(namespace, id);
  }

  /** @type {(namespace: string, id?: string) => void} */
  noteMovedSocket(namespace, id = '') {
    if (this.isGuest) return;
    const sockets = (this.movedSockets ??= new Map());
    sockets.delete(namespace);
    if (sockets.set(namespace, id).size > movedSocketsMax) sockets.delete(sockets.keys().next().value);
  }

  /** Call it before Socket.IO disconnects the session's sockets and closes it. */
  onKick() {
    guard(this.conn, () => (this.pendingKick ??= kickElsewhere(this)));
  }

  /** @param {number} sizeBytes how much the waiting packets have grown or shrunk. A single packet may exceed the limits. */
  countWaiting(sizeBytes) {
    const isOverLimit = this.#waitingBytes > (totalBytes > totalBytesMax ? smallBytesMax : sessionBytesMax);
    this.#waitingBytes += sizeBytes;
    totalBytes += sizeBytes;
    if (sizeBytes <= 0 || !isOverLimit) return;
    warnOnce('limit_reached',
      'limit reached: a client is closed, because too many of its packets wait for a rule, a holder or a handover');
    this.close();
  }

  /** Another worker must overtake neither the write buffer of a tapped session nor the events that the child diverts to it. */
  async flush() {
    if (!this.conn.isTapped) return;
    await new Promise((resolve) => this.conn.child.afterRoundTrip(() => resolve(undefined)));
    this.conn.output.spill();
  }

  /**
   * Makes the front's child keep the further packets of a namespace. Resolves when all earlier packets have reached their route.
   * @param {string} namespace
   */
  async pause(namespace) {
    const { child, number, isTapped } = this.conn;
    if (isTapped) await this.flush();
    await child.ask((request) => child.link.toChild.routeSocket(request, number, namespace, routeActions.pause));
    if (this.#frames.length === 0 || this.#deferredClose) return;
    await new Promise((resolve) => this.#decodeListeners.push(() => resolve(undefined)));
  }

  /** @type {(namespace: string, action: number) => void} ends a guest's pause */
  resume(namespace, action) {
    this.conn.child.link.toChild.routeSocket(0, this.conn.number, namespace, action);
  }

  /** @type {(namespace: string, frames: Frame[]) => void} gives the child a packet whose namespace it could not read */
  passOn(namespace, frames) {
    this.conn.child.link.toChild.routeInput(this.conn.number, namespace, frames);
  }

  /** @type {(lacksDescription: boolean, close: (description?: string) => void) => void} */
  onLost(lacksDescription, close) {
    const answer = lacksDescription && askForFault(this.affinity.workers, this.request);
    if (!answer) return this.closeWhenIdle(close);
    return this.closeWhenIdle(() => guard(this.conn, () => answer.then((text) => callApplication(() => close(text)))));
  }

  /**
   * The packets that a client has sent before it left are still handled.
   * @param {() => void} close runs when no packet waits
   */
  closeWhenIdle(close) {
    this.#takeFrames();
    this.#deferredClose = close;
    const pendingSave = this.affinity.handover.whenSaved(this);
    if (pendingSave) return guard(this.conn, () => pendingSave.then(() => this.onRouteIdle()));
    const routes = [...this.routes.values()];
    if (routes.some((route) => route.isBusy)) return;
    const { keys, rules, workers } = this.affinity;
    const isLastClient = () => routes.some(({ lastEntry }) => lastEntry && keys.isHeld(lastEntry)
      && !lastEntry.members.values().some((member) => member instanceof SocketRoute && member.socket && member.router !== this));
    // A stopping worker closes the connections that it carries for this worker, and many `disconnect` handlers delete an empty
    // game. So a key's last socket stays until a client has returned. A session that recovers must be saved before that.
    if (!rules.save || !workers.isRolling || this.conn.child.hasRecovery || !isLastClient()) return close();
    const entries = routes.flatMap(({ lastEntry }) => lastEntry ?? []);
    guard(this.conn, () => keys.until(entries, () => !isLastClient(), returnWaitMs).then(() => callApplication(close)));
  }

  onRouteIdle() {
    const close = this.#deferredClose;
    if (close) setImmediate(() => guard(this.conn, () => this.closeWhenIdle(close)));
  }

  /** Closes the client's connection in a way that makes it reconnect. */
  close() {
    callApplication(() => this.conn.end(this.affinity.keys.isStopping ? 'server shutting down' : 'transport close'));
  }
}

exports.SessionRouter = SessionRouter;
