// Affinity by key for one Socket.IO server: one worker, the holder, serves all sockets and requests of a key. This file connects
// the parts in this folder with the server, its classes and its child. Without rules, none of them is loaded.
'use strict';
const { randomUUID } = require('node:crypto');
const { setImmediate } = require('node:timers');
const { performance } = require('node:perf_hooks');
const { guard, unguarded } = require('../base/faults.cjs');
const { patchForAffinity } = require('../base/internals.cjs');
const { read } = require('../child/from_child.cjs');
const { fromChild } = require('../child/messages.cjs');
const { delayStops } = require('../process/shutdown.cjs');
const { nameOfNamespace } = require('../base/values.cjs');
const { assumeIdentity, receiveMove } = require('./sockets/arrival.cjs');
const { currentCause } = require('./sockets/causes.cjs');
const { CommandLog } = require('./sockets/command_log.cjs');
const { Closing } = require('./stop/closing.cjs');
const { Collisions } = require('./sockets/collisions.cjs');
const { Dependents } = require('./stop/dependents.cjs');
const { Entrance, hasRules } = require('./requests/entrance.cjs');
const { Handover } = require('./stop/handover.cjs');
const { Keys, callApplication, claimantOf } = require('./keys/keys.cjs');
const { watchOtherPorts } = require('./requests/other_ports.cjs');
const { onKick, onKicked } = require('./sockets/kicks.cjs');
const { Questions } = require('./sockets/questions.cjs');
const { applicationKey, keyOf, readsSocket } = require('./keys/rules.cjs');
const { SessionRouter } = require('./sockets/session_router.cjs');
const { StrayBroadcasts } = require('./sockets/stray_broadcasts.cjs');
const { Tunnels } = require('./requests/tunnels.cjs');
const { Workers } = require('./keys/workers.cjs');
const { withCode } = require('../base/warnings.cjs');

/**
 * @typedef {import('../engine/connection.cjs').Connection} Connection
 * @typedef {import('../base/internals.cjs').Socket} Socket
 * @typedef {import('./sockets/socket_route.cjs').SocketRoute} SocketRoute
 */

/** @type {WeakMap<object, Affinity>} by Socket.IO server */
const affinities = new WeakMap();

/** @type {import('../base/internals.cjs').AffinityHooks} */
const classHooks = {
  sent(socket, event) {
    const affinity = socket.conn.router?.affinity;
    if (!affinity?.rules.sent) return;
    const { id, nsp } = socket;
    affinity.onSent(event, () => {
      const receiver = nsp.sockets.get(id) ?? socket; // The event of an ended socket reaches the one that has recovered.
      return { routes: [receiver.conn.routeOf(receiver)], audience: { namespace: nsp.name, rooms: new Set([id]) } };
    });
  },
  broadcast(operator, event) {
    const { adapter, rooms, exceptRooms: except } = operator;
    const affinity = affinities.get(adapter.nsp?.server);
    affinity?.strayBroadcasts.check(adapter.nsp, rooms, except);
    const isRefused = affinity?.onSent(event, () => {
      /** @type {(SocketRoute | undefined)[]} */
      const routes = [];
      if (rooms.size === 0) return { routes }; // An event for all sockets ties none of them to its key.
      adapter.apply({ rooms, except }, (/** @type {Socket} */ socket) => routes.push(socket.conn.routeOf(socket)));
      return { routes, audience: { namespace: adapter.nsp.name, rooms, except } };
    });
    // The event goes to an empty room instead, so that its ack is still called.
    return isRefused ? Object.assign(Object.create(operator), { rooms: new Set([randomUUID()]) }) : operator;
  },
};

class Affinity {
  /** @type {import('./keys/rules.cjs').Rules} */
  rules = {};
  eventRuleReadsSocket = false;
  /** True for the rest of a tick in which this worker has given a command. */
  isCommanding = false;
  workers = new Workers();
  keys = new Keys(this);
  collisions = new Collisions(this);
  strayBroadcasts = new StrayBroadcasts(this.keys);
  handover = new Handover(this);
  tunnels = new Tunnels(this.workers, (tunnel, copy, front) => this.entranceAt(copy.entrance).serveTunnel(tunnel, copy, front),
    () => this.noteRequestEnd());
  commandLog = new CommandLog(performance.now());
  questions = new Questions(this.workers);
  assumeIdentity = assumeIdentity;
  /** @type {Entrance[]} one for each port of the server */
  #entrances = [];
  /** @type {WeakSet<import('./keys/keys.cjs').HeldKey>} the keys of whose use the child has heard */
  #confirmedEntries = new WeakSet();
  #integration;
  #onLoss;

  /**
   * @param {import('../integration.cjs').Integration} integration
   * @param {import('../base/internals.cjs').Release} release
   * @param {(key: string | number) => void} onLoss
   */
  constructor(integration, release, onLoss) {
    const { io, lifetime } = integration;
    this.io = io;
    this.#integration = integration;
    this.#onLoss = onLoss;
    this.closing = new Closing(this, lifetime);
    this.drain = integration.drain;
    this.dependents = new Dependents(this, lifetime);
    patchForAffinity(release, classHooks);
    affinities.set(io, this);
    watchOtherPorts(new WeakRef(this.rules), hasRules);
    this.workers.handlers.set('move', (move) => receiveMove(this, move));
    this.workers.handlers.set('admitted', (note) =>
      this.workers.child?.sessions.get(note.session)?.router?.onGuestAdmitted(note));
    this.workers.handlers.set('fault', ({ session }) => this.workers.child?.faults.get(session));
    this.workers.handlers.set('kick', (note) => onKick(this, note));
    this.workers.handlers.set('kicked', (note) => onKicked(this, note));
    for (const [engine, server] of lifetime.engines) this.serve(engine, server);
    delayStops();
  }

  /** @param {import('./keys/rules.cjs').Rules} rules */
  addRules(rules) {
    Object.assign(this.rules, rules);
    this.eventRuleReadsSocket = readsSocket(this.rules.event);
    this.keys.onNewRules();
  }

  /** True if the child can tell the namespace of a client's packet. */
  get childReadsPackets() {
    return this.#integration.hasDefaultParser;
  }

  /** @param {string} key */
  emitLoss(key) {
    callApplication(() => this.#onLoss(applicationKey(this.rules, key)));
  }

  // -- the server --

  /** @type {(engine: import('../base/internals.cjs').Engine, server?: import('node:net').Server) => void} */
  serve(engine, server) {
    const { engines } = this.#integration.lifetime;
    this.closing.finish();
    this.#entrances = this.#entrances.filter((entrance) => engines.has(entrance.engine));
    const entrance = new Entrance(this, this.#entrances.length, engine, server);
    this.#entrances.push(entrance);
    engine.prependListener('connection', (/** @type {Connection} */ conn) =>
      guard(conn, () => conn.router ?? this.addRouter(entrance, conn)));
    if (this.keys.isStopping && (!server || server.listening)) this.closing.cancel(); // No event `listening` will follow.
    if (server) this.closing.watch(entrance, server);
  }

  /** True while a closed server needs its child for a handover, or for requests, which may be forwarded or make keys. */
  get isBusy() {
    return this.tunnels.count > 0 || Boolean(this.handover.running) || this.#entrances.some(({ hasRequests }) => hasRequests);
  }

  get hasUnansweredRequests() {
    return this.#entrances.some(({ hasUnansweredRequests }) => hasUnansweredRequests);
  }

  noteRequestEnd() {
    // The request's last notes must reach the child before it retires.
    if (this.closing.engine) setImmediate(() => this.closing.check());
  }

  /** @param {number} index */
  entranceAt(index) {
    return this.#entrances[index] ?? this.#entrances[0];
  }

  /** @type {(entrance: Entrance, conn: Connection, front?: import('./sockets/guests.cjs').Front) => SessionRouter} */
  addRouter(entrance, conn, front) {
    conn.router = new SessionRouter(this, entrance, conn, front);
    return conn.router;
  }

  // -- commands --

  /** @type {(namespace: string) => string} the child's name for it */
  nameOf(namespace) {
    return nameOfNamespace(this.#integration.lifetime.name.text, namespace);
  }

  /** @param {import('./sockets/command_log.cjs').Command} command is about to be applied by this worker itself */
  noteCommand(command) {
    if (!this.rules.event) return;
    this.commandLog.add(command, performance.now(), currentCause() ?? this);
    if (!this.isCommanding) process.nextTick(() => { this.isCommanding = false; });
    this.isCommanding = true;
  }

  /** @param {import('./sockets/command_log.cjs').Command} command comes from outside. The child announces only removals. */
  noteJoin(command) {
    if (this.rules.event) this.commandLog.add(command, performance.now());
  }

  // -- keys --

  /**
   * Applies the rule `sent` to an event of the server, before it is sent. The thread waits for the vote on a new key, so nothing
   * overtakes that vote. The link waits for the result of an async rule.
   * @param {unknown[]} event
   * @param {() => { routes: (SocketRoute | undefined)[], audience?: import('./sockets/collisions.cjs').Audience }} findReceivers
   *   The routes use the key from now on.
   * @param {Connection} [formerReceiver] gets the event although its socket has moved away
   * @returns {boolean} true if the key is refused, and the receivers at this worker are cut off
   */
  onSent(event, findReceivers, formerReceiver) {
    const result = keyOf(this.rules, 'sent', event);
    if (!result) return false;
    const receivers = findReceivers();
    const routes = receivers.routes.flatMap((route) => route ?? []);
    const make = (/** @type {string} */ key) => {
      if (key) this.keys.make(key, claimantOf(routes[0]?.router.request, routes[0]?.socket));
      const entry = this.keys.held.get(key);
      if (entry) for (const route of routes) guard(route.router.conn, () => route.join(entry));
      if (!entry?.isUnconfirmed) return false;
      entry.isWithheld = true;
      this.collisions.cutOff(formerReceiver ? [formerReceiver] : routes.map(({ router }) => router.conn), receivers.audience);
      return true;
    };
    if (typeof result === 'string') return make(result);
    result.then(make, (failure) => this.keys.noteRefusal(failure, '')).finally(this.workers.child?.link.addBarrier());
    return false;
  }

  /** @type {(key: string, socket?: Socket) => Promise<boolean>} */
  async claim(key, socket) {
    if (this.#integration.lifetime.mayServe) this.startChild();
    if (!this.workers.child) throw withCode('not_listening', new Error('socket.io-gossamer: the server does not listen'));
    // A reload may drain for an hour, during which the handlers that make games must not fail.
    if (this.drain.isRetiring && (!this.rules.save || this.handover.hasFailed) && !this.keys.held.has(key)) {
      if (await this.keys.hasHolder(key)) return this.keys.held.has(key) && this.claim(key, socket);
      const refusal = await this.keys.make(key, claimantOf(socket?.request, socket), false);
      if (refusal) throw refusal;
    }
    const holders = this.keys.holders(key, claimantOf(socket?.request, socket), false, false);
    const { value: holder } = await holders.next().catch((failure) => {
      throw this.keys.noteRefusal(failure, key, socket);
    });
    if (typeof holder === 'string' && this.keys.isStopping) {
      throw withCode('worker_stopping', new Error('socket.io-gossamer: this worker is stopping'));
    }
    if (typeof holder === 'string') return false;
    this.keys.use(holder);
    // Until the child knows that the key is used, it yields the key to any worker that makes it.
    if (!this.#confirmedEntries.has(holder)) {
      await this.keys.locate(key);
      this.#confirmedEntries.add(holder);
      return this.claim(key, socket);
    }
    socket?.conn.routeOf(socket)?.join(holder);
    return true;
  }

  /** @type {(conn: Connection, namespace: string, auth: any) => string | Promise<string>} the key of a returning client */
  keyOfSession(conn, namespace, auth) {
    const { recovery } = this.#integration;
    const ticket = conn.protocol === 4 && recovery?.ticketOf(auth);
    if (!recovery || !ticket) return '';
    return recovery.findKey(conn, this.nameOf(namespace), ticket)
      .then(async (key) => (key && await this.keys.hasHolder(key) ? key : ''));
  }

  // -- the child --

  /** A server whose connections come from elsewhere has no child before its first request. */
  startChild() {
    const { lifetime } = this.#integration;
    if (!this.workers.child && lifetime.engines.size > 0) unguarded(() => lifetime.childToServe());
  }

  /** @param {import('../server/child.cjs').Child} [child] is missing if the server's child has ended, or serves no more */
  setChild(child) {
    this.workers.child = child;
    if (!child) return this.workers.onLost();
    this.workers.onNewChild();
    this.keys.onNewChild();
  }

  onSecond() {
    this.keys.onSecond();
    this.workers.onSecond();
    this.commandLog.expire(performance.now());
  }

  /** @type {(kind: number, fields: import('../child/fields.cjs').Reader) => () => void} returns what executes the message */
  read(kind, fields) {
    const { keys, workers } = this;
    switch (kind) {
      case fromChild.removalBegins: {
        const command = read.removalBegins(fields);
        return () => this.rules.event && this.commandLog.begin(command, performance.now());
      }
      case fromChild.removalEnds: return () => this.commandLog.end();
      case fromChild.acksKept: {
        const { socket, ids } = read.acksKept(fields);
        return () => this.questions.onAcksKept(socket, ids);
      }
      case fromChild.keyTaken: {
        const { key, terms } = read.keyTaken(fields);
        return () => keys.freedKeys.has(key) || keys.onTaken(key, terms);
      }
      case fromChild.keyLost: {
        const { key, isLapsed } = read.keyLost(fields);
        return () => (isLapsed ? keys.onLapsed(key) : keys.onLost(key));
      }
      case fromChild.keyLease: return keys.onLease.bind(keys, read.keyLease(fields));
      case fromChild.workerNote: {
        const { worker, payload } = read.workerNote(fields);
        return () => workers.onNote(worker, payload);
      }
      case fromChild.workerLost: return workers.onLost.bind(workers, read.workerLost(fields).worker);
      default: {
        const { ownId, peers, otherCount } = read.workers(fields);
        return () => {
          if (workers.peers.length === 0) this.commandLog.onJoin(performance.now());
          workers.onList(ownId, peers, otherCount);
        };
      }
    }
  }
}

exports.Affinity = Affinity;
