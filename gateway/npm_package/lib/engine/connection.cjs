// A session of the child, in the place of Engine.IO's socket. The application knows it as `socket.conn`.
//
// Usually the child sends broadcasts to the client by itself. A session is *tapped* once the application filters, watches or
// paces its packets. All of them then pass through Socket.IO's and Engine.IO's own methods, and through a write buffer.
'use strict';
const { randomUUID } = require('node:crypto');
const { EventEmitter } = require('node:events');
const { setImmediate } = require('node:timers');
const { endStandIn } = require('./accepted.cjs');
const { guard, throwForeign, unguarded } = require('../base/faults.cjs');
const { checkClasses, watchAbsent, watchMethod, watchUnused } = require('../base/filters.cjs');
const { awaitedAckIdsOf, sessionPrototypeOf } = require('../base/internals.cjs');
const { asList } = require('../child/fields.cjs');
const { queryKinds, reasons } = require('../child/messages.cjs');
const { Output } = require('./output.cjs');
const { Transport } = require('./transport.cjs');
const { transportClassesOf, wrapsOnPacket } = require('./transport_classes.cjs');

/**
 * @typedef {object} Handshake
 * @property {import('../base/internals.cjs').Engine} engine
 * @property {import('../base/internals.cjs').Request} request
 * @property {string} address
 * @property {string} [id] the result of the application's own `generateId`
 * @property {boolean} [isGuest] true if the session stands for one namespace of another worker's client
 */

/** Few applications listen to these events, and they cost time for each packet. */
const inputEvents = new Set(['packet', 'message']);
const randomCharacters = 16;
/** @type {Map<string | undefined, string>} Engine.IO's texts, by the child's name for the cause of a transport error */
const faultDescriptions = new Map([
  ['websocket_error', 'Max payload size exceeded, or invalid WebSocket frame'],
  ['poll_aborted', 'poll connection closed prematurely'],
  ['poll_overlap', 'overlap from client'],
  ['post_overlap', 'data request overlap from client'],
  // This process sets `fault` for its own requests, so another worker has aborted this one.
  ['post_aborted', 'payload too large, or data request connection closed prematurely'],
  ['bad_content', 'invalid content'],
  ['wrong_heartbeat', 'invalid heartbeat direction'],
  ['slow_client', 'the client reads too slowly'],
]);

/** @type {ThisType<any> & Record<string, Function>} what Engine.IO's class does, for a bundle in which it cannot be found */
const bundledSession = {
  write(/** @type {unknown[]} */ ...args) {
    this.sendPacket('message', ...args);
    return this;
  },
  /** @type {(type: string, data: unknown, options: any, callback?: Function) => void} */
  sendPacket(type, data, options = {}, callback = undefined) {
    if (typeof options === 'function') [options, callback] = [{}, options];
    if (this.readyState !== 'open') return;
    const packet = { type, options: { ...options, compress: options.compress !== false }, data };
    this.emit('packetCreate', packet);
    this.writeBuffer.push(packet);
    if (callback) this.packetsFn.push(callback);
    this.flush();
  },
};
bundledSession.send = bundledSession.write;

/** @type {WeakMap<object, any>} the prototype of sessions, by the class of an engine */
const sessionPrototypes = new WeakMap();

/**
 * The application may have wrapped the methods of Engine.IO's class, so the sessions call these methods.
 * @param {import('../base/internals.cjs').Engine} engine
 */
function engineMethodsOf(engine) {
  if (!sessionPrototypes.has(engine.constructor)) {
    const prototype = sessionPrototypeOf(engine);
    if (prototype) for (const name of ['write', 'sendPacket']) watchMethod(prototype, name, () => {});
    if (prototype) watchUnused(prototype, 'conn', ['onPacket', 'flush']);
    sessionPrototypes.set(engine.constructor, prototype ?? bundledSession);
  }
  return sessionPrototypes.get(engine.constructor);
}

class Connection extends EventEmitter {
  readyState = 'open';
  upgraded = false;
  upgrading = false;
  /** @type {import('../adapter/mirror.cjs').Mirror[]} the mirrors of the session's connected sockets */
  mirrors = [];
  /** @type {import('../base/internals.cjs').Client} Socket.IO's client, from the session's first socket on */
  // @ts-expect-error: `Integration.createSocket` sets it, and JSDoc cannot declare a later assignment.
  client;
  /** @type {import('node:net').Socket | undefined} stands for the session's WebSocket in the HTTP server */
  accepted;
  /** @type {import('node:async_hooks').AsyncResource | undefined} the async context of the POST whose packets are arriving */
  context;
  /** @type {string | undefined} why this process has aborted one of the session's requests */
  fault;
  /** The bytes of the client's messages, and one for each of its heartbeats. */
  bytesRead = 0;
  /** @type {(() => void) | undefined} is called for each message and heartbeat that passes through this process */
  onTraffic;
  /** The batch of the link that tells the child of the session's first socket. From then on, the child may send it events. */
  firstBatchNumber = Infinity;
  /** @type {import('../affinity/sockets/session_router.cjs').SessionRouter | undefined} exists with rules of affinity */
  router;
  /** @type {import('../process/work.cjs').Work | null} what the application has begun for this client */
  work = null;
  #number;
  /** The session's key in `engine.clients`. Requests with a guest's id are for another worker, and must not find the guest. */
  #clientKey;
  #sessionId;
  #isWebSocket;
  #engineMethods;
  #watchesInput = false;
  #bytesWritten = 0;
  #awaitsByteCount = false;
  #heartbeatCount = 0;
  /** False once the child has been told to close the session, or has closed it. */
  #isLinked = true;
  #isCounted = false;
  #isInOrder = false;
  #lastTick = -1;
  #tickSendCount = 0;
  /** @type {Output | undefined} */
  #output;
  /** @type {Transport | undefined} */
  #transport;

  /**
   * @param {import('../server/child.cjs').Child} child
   * @param {number} number
   * @param {string} sessionId
   * @param {Handshake} handshake
   */
  constructor(child, number, sessionId, { engine, request, address, id, isGuest }) {
    super();
    this.child = child;
    this.#number = number;
    this.#sessionId = sessionId;
    this.#isWebSocket = request._query.transport === 'websocket';
    this.#engineMethods = engineMethodsOf(engine);
    this.transportClasses = transportClassesOf(engine);
    this.id = id ?? sessionId;
    this.#clientKey = isGuest ? randomUUID() : this.id;
    this.server = engine;
    /** The application may discard this to save memory. */
    this.request = request;
    this.httpServer = /** @type {import('./accepted.cjs').Accepted} */ (request.socket)?.server;
    this.protocol = request._query.EIO === '4' ? 4 : 3;
    this.remoteAddress = address || undefined;
  }

  get number() {
    return this.#number;
  }

  get isPolling() {
    return !this.#isWebSocket;
  }

  get transport() {
    return (this.#transport ??= new Transport(this, this.#isWebSocket ? 'websocket' : 'polling'));
  }

  /**
   * Other nodes find a socket by the end of its id, which names its node.
   * @param {string} id
   */
  withNodeTag(id) {
    return [id.slice(0, randomCharacters), this.#sessionId.slice(randomCharacters)].join('');
  }

  /** @param {import('../base/internals.cjs').Socket} socket */
  routeOf(socket) {
    return this.router?.routes.get(socket.nsp.name);
  }

  announce() {
    const { child, server } = this;
    child.sessions.set(this.#number, this);
    child.updateKeepAlive();
    server.clients[this.#clientKey] = this;
    server.clientsCount++;
    this.#isCounted = true;
    if (checkClasses() || server.listenerCount('flush') + server.listenerCount('drain') > 0) this.tap();
    const { initialPacket } = server.opts;
    if (initialPacket && this.isTapped) unguarded(() => this.send(initialPacket));
    else if (initialPacket) this.sendFrames([initialPacket], {});
    unguarded(() => server.emit('connection', this));
  }

  /**
   * Ties the session to the socket that stands for its WebSocket. So `server.close()` waits for the session, and an application
   * that ends or destroys its sockets closes the session.
   * @param {import('node:net').Socket} accepted
   */
  hold(accepted) {
    if (this.readyState !== 'open' || (this.#isWebSocket && this.accepted)) {
      accepted.destroy();
      return;
    }
    this.accepted?.destroy();
    this.accepted = accepted;
    const onEnd = () => guard(this, () => {
      if (this.accepted !== accepted) return;
      if (this.#isWebSocket) return this.end('transport close');
      this.accepted = undefined; // The upgrade has failed, and the client goes on polling.
      endStandIn(accepted);
    });
    accepted.on('close', onEnd).on('finish', onEnd);
    if (accepted.destroyed || accepted.writableFinished) process.nextTick(onEnd);
  }

  // -- tapping --

  get isTapped() {
    return this.#output !== undefined;
  }

  /** The write buffer. Reading this property taps the session. */
  get output() {
    return this.tap();
  }

  /** Taps the session unless it is tapped, and returns its write buffer. */
  tap() {
    if (this.#output) return this.#output;
    this.child.link.toChild.divert(this.#number);
    this.#output = new Output(this, this.#countSendsOfTick() > 0 || !this.#isWebSocket);
    for (const mirror of this.mirrors) mirror.noteTap();
    // Until the child knows, the events of other nodes bypass the filter.
    if (this.mirrors.length > 0 && this.child.hasOtherSenders) this.child.link.flushNow();
    return this.#output;
  }

  /** @param {import('../base/filters.cjs').Discovery} discovery */
  noteFilter(discovery) {
    const isLate = !this.isTapped && this.mirrors.length > 0 && this.child.link.mayHaveExecuted(this.firstBatchNumber);
    this.tap();
    if (isLate) this.child.noteLateFilter(discovery);
  }

  /** Finds the filters of this session that `Object.defineProperty` has set. */
  checkFilters() {
    const hasFilter = Object.hasOwn(this, 'write') || Object.hasOwn(this, 'sendPacket')
      || (this.client && Object.hasOwn(this.client, 'writeToEngine'))
      || (this.#transport && Object.hasOwn(this.#transport, 'send'));
    if (hasFilter) this.noteFilter('search');
  }

  /** @type {(name: string, listener: (...args: any[]) => void) => this} */
  on(name, listener) {
    this.#noteListener(name);
    return super.on(name, listener);
  }

  /** @type {(name: string, listener: (...args: any[]) => void) => this} */
  addListener(name, listener) {
    return this.on(name, listener);
  }

  /** @type {(name: string, listener: (...args: any[]) => void) => this} */
  prependListener(name, listener) {
    this.#noteListener(name);
    return super.prependListener(name, listener);
  }

  /** @type {(name: string, ...args: unknown[]) => boolean} */
  emit(name, ...args) {
    try {
      return super.emit(name, ...args);
    } catch (failure) {
      return throwForeign(failure);
    }
  }

  /** @param {string} name */
  #noteListener(name) {
    this.#watchesInput ||= inputEvents.has(name);
    if (name === 'packetCreate') this.noteFilter('assignment');
    else if (name === 'flush' || name === 'drain') this.tap();
  }

  /** With recovery, the child gives each event its offset, so even this process's events reach a tapped session through it. */
  get #awaitsEvents() {
    return this.#output !== undefined && this.child.hasRecovery && !this.#isInOrder;
  }

  /**
   * Writes behind the events that are still on their way through the child.
   * @param {() => void} write
   */
  writeInOrder(write) {
    if (!this.#awaitsEvents) {
      write();
      return;
    }
    if (this.readyState !== 'open') return;
    this.#countSends(1);
    this.child.afterRoundTrip(() => this.writeNow(write));
  }

  /**
   * Writes what was emitted earlier, even if the session has begun to close since.
   * @param {() => void} write
   */
  writeNow(write) {
    if (!this.#isLinked) return;
    const { readyState } = this;
    this.readyState = 'open';
    this.#isInOrder = true;
    try {
      unguarded(write);
    } finally {
      this.#isInOrder = false;
      if (readyState !== 'open') this.readyState = readyState;
    }
  }

  // -- the members that Engine.IO's methods use --

  get writeBuffer() {
    return this.output.packets;
  }

  set writeBuffer(packets) {
    this.output.packets = packets;
  }

  get packetsFn() {
    return this.output.callbacks;
  }

  /** @param {unknown[]} args */
  send(...args) {
    return this.#engineMethods.send.apply(this, args);
  }

  /** @param {unknown[]} args */
  write(...args) {
    return this.#engineMethods.write.apply(this, args);
  }

  /** @param {unknown[]} args */
  sendPacket(...args) {
    return this.#engineMethods.sendPacket.apply(this, args);
  }

  flush() {
    if (this.#isLinked) this.#output?.flush();
  }

  // -- traffic --

  /**
   * @param {any[]} frames the frames of one packet of Socket.IO, which the child sends or drops together
   * @param {import('../child/fields.cjs').PacketFlags} flags
   */
  sendFrames(frames, flags) {
    if (!this.#isLinked) return;
    this.child.link.send(this.#number, frames, flags);
    this.#countSends(frames.length);
    this.#bytesWritten += frames[0]?.length ?? 0;
    this.onTraffic?.();
  }

  /** Returns the bytes sent to the client. Only the child knows the bytes of broadcasts, so these count from the next call on. */
  countBytesWritten() {
    if (this.#isLinked && !this.#awaitsByteCount) this.child.link.toChild.countBytes(this.#number);
    this.#awaitsByteCount = true;
    return this.#bytesWritten + this.#heartbeatCount;
  }

  /** @param {number} sizeBytes */
  onBytesSent(sizeBytes) {
    this.#awaitsByteCount = false;
    this.#bytesWritten = Math.max(this.#bytesWritten, sizeBytes);
  }

  /** @type {(option: number, value: number) => void} */
  setTcpOption(option, value) {
    const session = this.#isWebSocket && !this.upgraded ? String(this.#number) : this.#sessionId;
    if (this.#isLinked) this.child.link.toChild.setTcpOption(session, option, value);
  }

  /** @param {number} count */
  #countSends(count) {
    const tick = this.child.link.currentTick();
    this.#tickSendCount = count + (tick === this.#lastTick ? this.#tickSendCount : 0);
    this.#lastTick = tick;
  }

  #countSendsOfTick() {
    const { link } = this.child;
    const broadcasts = this.#output && !this.child.hasRecovery ? [] : link.tickBroadcasts;
    const received = broadcasts
      .filter(({ adapter, selection }) => this.mirrors.some(({ socket }) => adapter.selects(selection, socket)));
    return (link.currentTick() === this.#lastTick ? this.#tickSendCount : 0) + received.length;
  }

  /** @param {string | Buffer} message */
  onMessage(message) {
    if (this.readyState !== 'open') return;
    this.bytesRead += message.length;
    this.onTraffic?.();
    const data = message || undefined; // Socket.IO would take an empty string for CONNECT.
    if (this.#usesTransport) this.#passToTransport({ type: 'message', data });
    else this.receive({ type: 'message', data });
  }

  /** @param {import('./output.cjs').EnginePacket} packet */
  #passToTransport(packet) {
    const { transport } = this;
    unguarded(() => transport.onPacket(packet));
  }

  /** True if the application may watch or filter the client's packets at the transport. */
  get #usesTransport() {
    const { polling, websocket } = this.transportClasses;
    return this.#transport !== undefined || this.isTapped || wrapsOnPacket(this.#isWebSocket ? websocket : polling);
  }

  /** @param {import('./output.cjs').EnginePacket} packet has passed the transport */
  receive(packet) {
    if (this.readyState !== 'open') return;
    if (this.#watchesInput) this.emit('packet', packet);
    if (packet.type === 'pong') this.emit('heartbeat');
    if (packet.type !== 'message') return;
    this.emit('data', packet.data);
    if (this.#watchesInput) this.emit('message', packet.data);
  }

  /** @param {boolean} isPong */
  onHeartbeat(isPong) {
    if (this.readyState !== 'open') return;
    if (isPong) this.bytesRead++;
    else this.#heartbeatCount++;
    this.onTraffic?.();
    this.checkFilters();
    if (!isPong) {
      this.emit('packetCreate', { type: 'ping', options: { compress: true } });
      return;
    }
    if (this.#usesTransport) this.#passToTransport({ type: 'pong' });
    else this.receive({ type: 'pong' });
  }

  onDrained() {
    if (this.readyState === 'open') this.#output?.onDrained();
  }

  onUpgrade() {
    if (this.#isWebSocket) return; // A guest learns of the WebSocket even if its client has begun with one.
    const isWatched = this.listenerCount('upgrading') + this.listenerCount('upgrade') > 0;
    const transport = isWatched ? new Transport(this, 'websocket') : undefined;
    this.emit('upgrading', transport);
    this.#isWebSocket = this.upgraded = true;
    this.#transport = transport;
    this.emit('upgrade', transport);
  }

  // -- the end --

  /** @param {(isOwed: boolean) => void} done learns whether the client owes an ack, to this or to another node */
  checkAcks(done) {
    const number = this.child.expect((/** @type {import('../server/child.cjs').Outcome | undefined} */ outcome) =>
      done(outcome?.isComplete === false || this.mirrors.some(({ socket }) => awaitedAckIdsOf(socket).length > 0)));
    this.child.link.toChild.query(number, queryKinds.acks, this.#number);
  }

  /**
   * Engine.IO closes within this call, unless it still has something to write. On a WebSocket, that is each packet after the
   * first one of a tick. With polling, the close packet needs a poll of its own.
   *
   * Applications see this timing: after `conn.close()`, the `disconnect` handlers run before the next statement, but after two
   * emits and `conn.close()`, they run later. The child has the real write buffer, so this counts the tick's packets instead.
   * @param {boolean} [discards]
   */
  close(discards) {
    const reason = 'forced close';
    if (this.readyState !== 'open') {
      if (discards) this.onClose(reason);
      return;
    }
    const sendCount = discards ? 0 : this.#countSendsOfTick() + (this.#output?.packets.length ?? 0);
    this.readyState = 'closing';
    this.#unlink(reason);
    if (sendCount <= (this.#isWebSocket ? 1 : 0)) this.onClose(reason);
    else if (this.#isWebSocket) process.nextTick(() => this.onClose(reason));
    else setImmediate(() => this.onClose(reason));
  }

  /** @param {string} reason */
  end(reason) {
    if (this.readyState === 'open') this.#unlink(reason);
    this.onClose(reason);
  }

  /** @param {string} reason */
  #unlink(reason) {
    const sendClose = () => {
      if (!this.#isLinked) return;
      guard(this, () => this.#output?.sendAll());
      this.child.link.toChild.close(this.#number, reasons.indexOf(reason));
      this.#forget();
    };
    const pendingKick = this.router?.pendingKick;
    if (pendingKick) pendingKick.then(sendClose, sendClose);
    else if (this.#awaitsEvents) this.child.afterRoundTrip(sendClose);
    else sendClose();
  }

  #forget() {
    this.#isLinked = false;
    this.child.sessions.delete(this.#number);
    this.child.updateKeepAlive();
  }

  /**
   * @param {string} reason why the child has closed the session
   * @param {string} [description] the cause of a transport error
   */
  onLost(reason, description) {
    this.#forget();
    const close = (text = description) => this.onClose(reason, text ? new Error(text) : undefined);
    if (this.router) this.router.onLost(reason === 'transport error' && !description, close);
    else close();
  }

  /** @type {(reason: string, description?: Error) => void} */
  onClose(reason, description) {
    if (this.readyState === 'closed') return;
    this.readyState = 'closed';
    if (this.server.clients[this.#clientKey] === this) delete this.server.clients[this.#clientKey];
    if (this.#isCounted) this.server.clientsCount--;
    guard(this, () => this.accepted && endStandIn(this.accepted));
    this.emit('close', reason, description);
    unguarded(() => this.#transport?.emit('close'));
  }
}

for (const name of ['write', 'sendPacket']) watchMethod(Connection.prototype, name, (conn) => conn.noteFilter('assignment'));
watchAbsent(Connection.prototype, 'conn', ['onPacket']);

/**
 * Lets the clients of Socket.IO send a packet as a whole, unless their session is tapped.
 * @param {any} prototype
 * @param {string} name
 */
function interceptWrites(prototype, name) {
  const original = prototype[name];
  /** @type {(method: Function) => Function} */
  const adapt = (method) => /** @this {any} */ function (/** @type {unknown} */ frames, /** @type {any} */ flags) {
    const { conn } = this;
    if (!(conn instanceof Connection)) return method.call(this, frames, flags);
    conn.child.checkNewestSession();
    if (conn.isTapped || method !== original) return conn.writeInOrder(() => method.call(this, frames, flags));
    if (conn.readyState === 'open') conn.sendFrames(asList(frames), flags);
  };
  watchMethod(prototype, name, ({ conn }) => {
    if (conn instanceof Connection) conn.noteFilter('assignment');
  }, adapt);
}

exports.Connection = Connection;
exports.faultDescriptions = faultDescriptions;
exports.interceptWrites = interceptWrites;
