// The private members of socket.io and engine.io that this package reads or replaces. No other file names one, except for the
// members of a session and of its transport. `inspect` checks all of them on a server of its own before any is used.
// socket_io.d.cts declares their types.
'use strict';
const { EventEmitter } = require('node:events');
const http = require('node:http');
const { unguarded } = require('./faults.cjs');
const { withCode } = require('./warnings.cjs');

/**
 * @typedef {import('./socket_io.d.cts').Server} Server
 * @typedef {import('./socket_io.d.cts').Namespace} Namespace
 * @typedef {import('./socket_io.d.cts').Socket} Socket
 * @typedef {import('./socket_io.d.cts').Client} Client
 * @typedef {import('./socket_io.d.cts').BroadcastOperator} BroadcastOperator
 * @typedef {import('./socket_io.d.cts').Engine} Engine
 * @typedef {import('./socket_io.d.cts').Request} Request
 * @typedef {object} Release
 * @property {string[]} missing the private members that the release lacks
 * @property {import('./socket_io.d.cts').AdapterClass[]} defaultAdapters the classes without and with recovery
 * @property {Record<string, any>} prototypes by the names in `privateMembers`
 */

const privateMembers = {
  Server: ['_adapter', '_nsps', '_parser', 'encoder', 'eio', 'httpServer', 'opts', 'parentNsps'],
  Namespace: ['_createSocket', '_doConnect', '_onServerSideEmit', 'run'],
  Socket: ['_cleanup', '_error', '_onclose', '_onconnect', '_onerror', 'ack', 'acks', 'emitReserved', 'emitUntyped', 'fns',
    'notifyOutgoingListeners', 'onack', 'onevent', 'run'],
  Client: ['decoder', 'writeToEngine'],
  Adapter: ['apply', 'encoder'],
  BroadcastOperator: ['adapter', 'exceptRooms', 'flags', 'rooms'],
  Engine: ['cleanup', 'clients', 'createTransport', 'init', 'onWebSocket', 'opts', 'verify'],
};

/** @type {WeakMap<object, Release>} each inspected release, by the prototype of its servers */
const releases = new WeakMap();
/** @type {WeakSet<object>} */
const patchedPrototypes = new WeakSet();
const movedKey = Symbol('moved');
const uncheckedKey = Symbol('unchecked');
/** Marks the options of recovery with whether the application has set `skipMiddlewares`. All copies of this package share it. */
const choiceKey = Symbol.for('socket.io-gossamer.choosesMiddleware');
let isInspecting = false;
/** @type {Socket['conn'] | undefined} */
let sessionOfHandler;

/**
 * Replaces a method by one that can call the original.
 * @param {any} owner
 * @param {string} name
 * @param {(self: any, original: Function, args: any[]) => unknown} replacement
 */
function wrap(owner, name, replacement) {
  const original = owner[name];
  owner[name] = function (/** @type {unknown[]} */ ...args) {
    return replacement(this, original, args);
  };
}

/**
 * Socket.IO exports neither its client nor, in a bundle, any other class. So a session that leads nowhere connects to the server.
 * @param {Server} server
 * @returns {Record<string, any>} an object of each class, as far as they could be made
 */
function makeSamples(server) {
  /** @type {Record<string, any>} */
  const samples = { Server: server, Namespace: server.sockets, Adapter: server.sockets.adapter, BroadcastOperator: server.local };
  const session = Object.assign(new EventEmitter(), { id: '', protocol: 3 });
  const emitters = /** @type {any} */ (EventEmitter);
  const { init } = emitters;
  try {
    samples.Engine = server.attach(new http.Server()).engine;
    server.sockets._add = (/** @type {Client} */ client) => (samples.Client = client);
    samples.Engine.emit('connection', session);
    wrap(emitters, 'init', (emitter, _, args) => init.apply((samples.Socket ??= emitter), args));
    server.sockets._createSocket(samples.Client, {}).catch(() => {});
  } catch {
    // The members of the classes without a sample count as missing.
  } finally {
    emitters.init = init;
    session.emit('close');
  }
  return samples;
}

/**
 * @param {Server} io
 * @returns {Release}
 */
function inspect(io) {
  let prototype = io;
  while ('serveClient' in Object.getPrototypeOf(prototype)) prototype = Object.getPrototypeOf(prototype);
  const knownRelease = releases.get(prototype);
  if (knownRelease) return knownRelease;
  isInspecting = true;
  try {
    const servers = [{ serveClient: false }, { connectionStateRecovery: {} }]
      .map((options) => new prototype.constructor(options));
    const samples = makeSamples(servers[0]);
    const missing = Object.entries(privateMembers).filter(([type]) => samples[type]).flatMap(([type, names]) =>
      names.filter((name) => !(name in samples[type])).map((name) => `${type}.${name}`));
    if (missing.length === 0 && !samples.Socket) missing.push('Namespace._add');
    const prototypes = Object.fromEntries(Object.entries(samples).map(([type, sample]) => [type, Object.getPrototypeOf(sample)]));
    const release = { missing, defaultAdapters: servers.map((server) => server.adapter()), prototypes };
    releases.set(prototype, release);
    return release;
  } finally {
    isInspecting = false;
  }
}

/**
 * Calls `onFirstValue` when a constructor has assigned the member.
 * @type {(prototype: object, name: string, onFirstValue: (self: any) => void) => void}
 */
function onAssignment(prototype, name, onFirstValue) {
  Object.defineProperty(prototype, name, {
    configurable: true,
    set(value) {
      Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
      onFirstValue(this);
    },
  });
}

/**
 * Notes for each new server whether its application has set `skipMiddlewares`, before Socket.IO fills in the default. Socket.IO
 * copies the mark into the completed options, so it is also right for a further server that is made with those.
 * @param {object} prototype
 */
function watchRecoveryOptions(prototype) {
  onAssignment(prototype, 'opts', ({ opts }) => {
    const options = opts?.connectionStateRecovery;
    if (options) opts.connectionStateRecovery = { [choiceKey]: options.skipMiddlewares !== undefined, ...options };
  });
}

/**
 * Makes a recovered socket pass the middleware, unless its application is known to have set `skipMiddlewares`. Socket.IO skips it
 * only for a socket that is `recovered`, so the socket hides that until its middleware begins.
 * @param {Socket} socket has just been made
 */
function requireMiddleware(socket) {
  if (!Reflect.get(socket.server.opts.connectionStateRecovery ?? {}, choiceKey)) {
    Object.assign(socket, { recovered: false, [uncheckedKey]: true });
  }
}

/**
 * Ends a recovered socket whose client has gone during the middleware. Socket.IO would do that only after the middleware, and so
 * take the rooms from the client's next socket, which has the same id.
 * @param {Socket} socket
 */
function abandonSocket(socket) {
  socket._cleanup();
  socket._cleanup = socket.leave = () => {};
}

/**
 * Calls `prepare` for each new server, when it has its main namespace but no engine yet.
 * @param {object} prototype
 * @param {(io: Server) => void} prepare
 */
function onConstruction(prototype, prepare) {
  onAssignment(prototype, 'sockets', (io) => {
    if (!isInspecting) prepare(io);
  });
}

/**
 * @typedef {object} ClassHooks The classes are shared with servers that do not run on gossamer.
 * @property {(nsp: Namespace, client: Client, auth: any, create: (auth: any) => Promise<Socket>) => Promise<Socket>} createSocket
 * @property {(socket: Socket, connect: () => void) => void} connect
 * @property {(socket: Socket, reason: string) => void} beforeClose
 * @property {(socket: Socket) => void} beforeCleanup
 * @property {(socket: Socket, failure: any) => void} refused gets the error of a middleware, for a connect or an event
 * @property {(socket: Socket, packet: { id: number, data: unknown[] }) => void} unknownAck
 * @property {(socket: Socket) => void} watchOutgoing
 * @property {(operator: BroadcastOperator, emit: Function, args: any[]) => unknown} emitWithAck
 * @property {(prototype: any, name: string) => void} interceptWrites gets the method by which a client sends its packets
 */

/**
 * Changes the classes of a release, unless that has been done.
 * @param {Release} release
 * @param {ClassHooks} hooks
 * @param {WorkHooks} workHooks
 */
function patchClasses({ prototypes }, hooks, workHooks) {
  if (patchedPrototypes.has(prototypes.Socket)) return;
  patchedPrototypes.add(prototypes.Socket);
  wrap(prototypes.Namespace, '_createSocket', (nsp, create, [client, auth]) =>
    hooks.createSocket(nsp, client, auth, (usedAuth) => create.call(nsp, client, usedAuth)));
  wrap(prototypes.Namespace, 'run', (nsp, run, args) => {
    if (args[0][uncheckedKey]) args[0].recovered = true;
    return run.apply(nsp, args);
  });
  wrap(prototypes.Socket, '_onconnect', (socket, connect) => hooks.connect(socket, () => connect.call(socket)));
  /** @type {(name: string, hook: (socket: Socket, argument: any) => void) => void} */
  const before = (name, hook) => wrap(prototypes.Socket, name, (socket, original, args) => {
    hook(socket, args[0]);
    return original.apply(socket, args);
  });
  before('_onclose', hooks.beforeClose);
  before('_cleanup', hooks.beforeCleanup);
  before('_error', hooks.refused);
  before('_onerror', hooks.refused);
  before('onack', (socket, packet) => {
    if (!socket.acks.has(packet.id)) hooks.unknownAck(socket, packet);
  });
  before('onAnyOutgoing', hooks.watchOutgoing);
  before('prependAnyOutgoing', hooks.watchOutgoing);
  wrap(prototypes.BroadcastOperator, 'emit', (operator, emit, args) =>
    (typeof args[args.length - 1] === 'function' ? hooks.emitWithAck(operator, emit, args) : emit.apply(operator, args)));
  hooks.interceptWrites(prototypes.Client, 'writeToEngine');
  watchEvents(prototypes.Socket, workHooks);
  watchHandlers(prototypes, workHooks);
}

/**
 * @typedef {object} WorkHooks They get only sessions of gossamer, which have the field `work`.
 * @property {(conn: Socket['conn']) => boolean} admits is false if the client's event must not run
 * @property {(conn: Socket['conn']) => () => void} begin notes an owed ack or a running middleware, and returns its end
 * @property {(conn: Socket['conn'], handler: Function, result: unknown, isConnect?: boolean) => void} noteResult
 */

/**
 * These methods run for each event, so they do without `wrap`, whose shared code V8 cannot inline.
 * @type {(Socket: any, hooks: WorkHooks) => void}
 */
function watchEvents(Socket, hooks) {
  const { ack, onevent, run } = Socket;
  Socket.onevent = /** @this {any} */ function (/** @type {unknown} */ packet) {
    const { conn, _anyListeners: listeners } = this;
    if (conn.work === undefined) return onevent.call(this, packet);
    if (!hooks.admits(conn)) return undefined;
    if (!listeners?.length) return onevent.call(this, packet);
    // Socket.IO copies the listeners of `onAny` before it calls them, so only that copy is watched.
    const watch = (/** @type {Function} */ listener) => (/** @type {unknown[]} */ ...event) =>
      hooks.noteResult(conn, listener, listener.apply(this, event));
    this._anyListeners = Object.assign([...listeners], { slice: () => (this._anyListeners = listeners).map(watch) });
    return onevent.call(this, packet);
  };
  Socket.ack = function (/** @type {number} */ id) {
    const send = ack.call(this, id);
    if (this.conn.work === undefined) return send;
    const end = hooks.begin(this.conn);
    return (/** @type {unknown[]} */ ...args) => {
      end();
      send(...args);
    };
  };
  Socket.run = function (/** @type {unknown[]} */ event, /** @type {(failure?: unknown) => void} */ done) {
    if (this.fns.length === 0 || this.conn.work === undefined) return run.call(this, event, done);
    const end = hooks.begin(this.conn);
    return run.call(this, event, (/** @type {unknown} */ failure) => {
      end();
      done(failure);
    });
  };
}

/**
 * An emitter drops the results of its listeners, so this calls those of sockets and of `connection` by itself.
 * @type {(prototypes: Release['prototypes'], hooks: WorkHooks) => void}
 */
function watchHandlers({ Socket, Namespace }, hooks) {
  /** @type {(emitter: any, conn: Socket['conn'], name: string, args: unknown[]) => boolean} */
  function callListeners(emitter, conn, name, args) {
    const listeners = emitter.rawListeners(name);
    for (const listener of listeners) hooks.noteResult(conn, listener, listener.apply(emitter, args), emitter.conn !== conn);
    return listeners.length > 0;
  }
  /** @type {(emitter: any, conn?: Socket['conn']) => boolean} Domains and `captureRejections` need Node's own method. */
  const isWatched = (emitter, conn) => conn?.work !== undefined && !emitter.domain && !EventEmitter.captureRejections;
  // Socket.IO calls this method by `super`, so it must be replaced in the base class.
  const base = Object.getPrototypeOf(Socket);
  const { emitUntyped, emitReserved } = base;
  /** @type {(emitter: any, name: string, args: unknown[]) => boolean} */
  function callHandlers(emitter, name, args) {
    const { conn } = emitter;
    if (name === 'error' || !isWatched(emitter, conn)) return emitUntyped.call(emitter, name, ...args);
    sessionOfHandler = conn;
    try {
      return callListeners(emitter, conn, name, args);
    } finally {
      sessionOfHandler = undefined;
    }
  }
  base.emitUntyped = function (/** @type {string} */ name, /** @type {unknown[]} */ ...args) {
    const route = this.conn?.router?.affinity.rules.load && this.conn.routeOf(this);
    if (!route?.delaysHandlers) return callHandlers(this, name, args);
    route.afterLoad((/** @type {boolean} */ isOpen) => isOpen && this.connected && callHandlers(this, name, args));
    return true;
  };
  Socket.emitReserved = function (/** @type {string} */ name, /** @type {unknown[]} */ ...args) {
    const { conn } = this;
    if (!name.startsWith('disconnect') || !isWatched(this, conn)) return emitReserved.call(this, name, ...args);
    return !conn.work?.isSilent && callListeners(this, conn, name, args);
  };
  Namespace.emitReserved = function (/** @type {string} */ name, /** @type {any[]} */ ...args) {
    const conn = name.startsWith('connect') ? args[0].conn : undefined;
    return isWatched(this, conn) ? callListeners(this, conn, name, args) : emitReserved.call(this, name, ...args);
  };
}

/**
 * Ends a socket whose client goes on with another socket of the same id. From now on, it sends only the acks that it owes.
 * @param {Socket} socket
 */
function closeMovedSocket(socket) {
  Object.assign(socket, { [movedKey]: true, disconnect: () => socket });
  socket._onclose('moved');
  socket.leave = () => {}; // The client may move back, and the rooms of its id are then those of the new socket.
}

/** @type {(socket: any, event: unknown[]) => true} As for a client that has left, the timeout of the event's ack still runs. */
function dropEvent(socket, event) {
  const ack = event.at(-1);
  if (typeof ack === 'function' && socket.flags.timeout !== undefined) socket.registerAckCallback(socket.nsp._ids++, ack);
  socket.flags = {};
  return true;
}

/**
 * @typedef {object} AffinityHooks
 * @property {(socket: Socket, event: unknown[]) => void} sent
 * @property {(operator: BroadcastOperator, event: unknown[]) => BroadcastOperator} broadcast returns the one that emits
 */

/**
 * Passes the packets of each session that has a `router` through that router; see affinity/sockets/session_router.cjs. Throws if
 * the release lacks a method for that.
 * @param {Release} release
 * @param {AffinityHooks} hooks
 */
function patchForAffinity({ prototypes: { BroadcastOperator, Client, Namespace, Socket } }, hooks) {
  if (patchedPrototypes.has(Client)) return;
  const { ondecoded, _packet: send } = Client;
  const methods = [ondecoded, send, Client.setup, Client.connect, Client._disconnect, Socket.run, Socket.registerAckCallback];
  if (!methods.every(Boolean)) {
    throw withCode('unsupported_release',
      new Error('socket.io-gossamer: this release of socket.io lacks private methods that affinity needs'));
  }
  patchedPrototypes.add(Client);
  wrap(Client, 'setup', (client, setup) => {
    if (client.conn.router) client.conn.router.client = client;
    setup.call(client);
  });
  Client.ondecoded = function (/** @type {unknown} */ packet) {
    const { router } = this.conn;
    if (router && !router.isDelivering) router.onDecoded(packet);
    else ondecoded.call(this, packet);
  };
  Client._packet = function (/** @type {any} */ packet, /** @type {unknown} */ options) {
    if (this.conn.router?.allowsOutput(packet) !== false) send.call(this, packet, options);
  };
  wrap(Client, 'connect', (client, connect, args) => {
    const { router, protocol } = client.conn;
    if (router && !router.isDelivering && protocol === 3) router.onImplicitConnect();
    else connect.apply(client, args);
  });
  wrap(Client, '_disconnect', (client, disconnect) => {
    client.conn.router?.onKick();
    disconnect.call(client);
  });
  wrap(Namespace, '_doConnect', (nsp, connect, args) => {
    const [socket] = args;
    const route = socket.conn.routeOf?.(socket);
    if (!route?.delaysHandlers) return connect.apply(nsp, args);
    return route.afterLoad((/** @type {boolean} */ isOpen) => (isOpen ? connect.apply(nsp, args) : socket._cleanup()));
  });
  // These methods run for each event, so they do without `wrap`, whose shared code V8 cannot inline.
  const [{ run, emit }, { emit: broadcast }] = [Socket, BroadcastOperator];
  Socket.run = function (/** @type {unknown[]} */ event, /** @type {(failure?: unknown) => void} */ done) {
    const route = this.fns.length > 0 && this.conn.routeOf?.(this);
    if (!route) return run.call(this, event, done);
    const endMiddleware = route.beginMiddleware();
    return run.call(this, event, (/** @type {unknown} */ failure) => {
      endMiddleware();
      done(failure);
    });
  };
  Socket.emit = function (/** @type {unknown[]} */ ...event) {
    if (this[movedKey]) return dropEvent(this, event);
    hooks.sent(this, event);
    return emit.apply(this, event);
  };
  BroadcastOperator.emit = function (/** @type {unknown[]} */ ...event) {
    return broadcast.apply(hooks.broadcast(this, event), event);
  };
}

/**
 * @typedef {(code?: number, context?: object) => void} Verdict
 * @typedef {object} EngineHooks
 * @property {(request: Request, isUpgrade: boolean, verdict: Verdict, verify: (verdict: Verdict) => void) => void} verify
 * @property {Function} WebSocketServer takes the place of the class of the package ws
 * @property {(request: Request, websocket: any) => void} openWebSocket gets a WebSocket that a framework has already answered
 * @property {() => void} closed
 */

/**
 * @param {Engine} engine
 * @param {EngineHooks} hooks
 */
function patchEngine(engine, hooks) {
  wrap(engine, 'verify', (_, verify, [request, isUpgrade, verdict]) =>
    hooks.verify(request, isUpgrade, verdict, (ownVerdict) => verify.call(engine, request, isUpgrade, ownVerdict)));
  wrap(engine, 'onWebSocket', (_, __, [request, , websocket]) => hooks.openWebSocket(request, websocket));
  wrap(engine, 'cleanup', (_, cleanup) => {
    cleanup.call(engine);
    hooks.closed();
  });
  engine.opts.wsEngine = hooks.WebSocketServer;
  engine.init();
}

/**
 * @param {Engine} engine
 * @returns {any} the prototype of Engine.IO's own sessions, or nothing in a bundle
 */
function sessionPrototypeOf(engine) {
  const exportsClass = (/** @type {any} */ exported) => exported.Server?.prototype && engine instanceof exported.Server;
  return Object.values(require.cache ?? {})
    .find((entry) => entry?.filename?.endsWith('engine.io.js') && exportsClass(entry.exports))?.exports.Socket?.prototype;
}

/**
 * Engine.IO does not export its class for polling, so this makes a transport that leads nowhere.
 * @param {Engine} engine
 * @param {string} name
 * @returns {unknown} the transport's prototype, or nothing if the application's code needs a real request
 */
function transportPrototypeOf(engine, name) {
  try {
    return Object.getPrototypeOf(engine.createTransport(name, { _query: {}, headers: {}, websocket: new EventEmitter() }));
  } catch {
    return undefined;
  }
}

/**
 * Decodes a packet with the server's parser, and throws if the parser refuses the frames.
 * @param {Server} io
 * @param {unknown[]} frames the frames of one packet
 * @returns {any} nothing if the packet is incomplete
 */
function decodePacket(io, frames) {
  let packet;
  const decoder = new io._parser.Decoder();
  decoder.on('decoded', (/** @type {unknown} */ decoded) => { packet = decoded; });
  for (const frame of frames) decoder.add(frame);
  return packet;
}

/** The session for whose event a handler is running, until that returns or awaits. */
const runningSession = () => sessionOfHandler;
/** @type {(engine: Engine) => boolean} false for the engine of uWebSockets.js */
const canPatch = (engine) => typeof engine.handleUpgrade === 'function' && engine.constructor.name !== 'uServer';
/** @type {(engine: Engine) => Function | undefined} the class of the package ws, unless the application has chosen another */
const webSocketClassOf = (engine) => engine.ws?.options?.WebSocket;
/** @type {(io: Server, engine: Engine) => import('node:net').Server | undefined} nothing for a bound engine */
const httpServerOf = (io, engine) => (engine === io.eio ? io.httpServer : undefined);
/** @type {(engine: Engine, sid?: string) => Socket['conn'] | undefined} a client may send any sid */
const sessionOf = ({ clients }, sid) => (sid && Object.hasOwn(clients, sid) ? clients[sid] : undefined);
/** @type {(io: Server) => Map<string, Namespace>} */
const namespacesOf = (io) => io._nsps;
/** @type {(nsp: Namespace) => boolean} */
const isDynamic = (nsp) => nsp.server.parentNsps.values().some((parent) => parent.children.has(nsp));
/** @type {(io: Server) => boolean} */
const hasDynamicNamespaces = (io) => io.parentNsps.size > 0;
/** @type {(client: Client) => Client['decoder']} */
const decoderOf = (client) => client.decoder;
/** @type {(io: Server, Adapter: Function) => void} leaves the existing adapters as they are */
const setAdapterClass = (io, Adapter) => { io._adapter = Adapter; };
/** @type {(nsp: Namespace, event: unknown[]) => void} */
const emitServerEvent = (nsp, event) => nsp._onServerSideEmit(event);
/** @type {(socket: Socket, failure: unknown) => void} */
const reportError = (socket, failure) => unguarded(() => socket._onerror(failure));
/** @type {(socket: Socket, packet: unknown) => void} */
const notifyOutgoing = (socket, packet) => unguarded(() => socket.notifyOutgoingListeners(packet));
/** @type {(client: Client, frames: unknown[], options: object) => void} */
const writeFrames = (client, frames, options) => client.writeToEngine(frames, options);
/** @type {(client: Client, packet: unknown) => void} */
const deliverPacket = (client, packet) => client.ondecoded(packet);
/** @type {(client: Client, packet: unknown) => void} */
const sendPacket = (client, packet) => unguarded(() => client._packet(packet));
/** @type {(client: Client) => void} */
const stopConnectTimeout = (client) => clearTimeout(client.connectTimeout);
/** @type {(socket: Socket, reason: string) => void} does not tell the client */
const closeSocket = (socket, reason) => socket._onclose(reason);
/** @type {(nsp: Namespace) => number} */
const nextAckIdOf = (nsp) => nsp._ids;
/** @type {(nsp: Namespace, firstId: number) => void} */
const skipAckIds = (nsp, firstId) => { nsp._ids = Math.max(nsp._ids, firstId); };
/** @type {(socket: Socket) => number[]} */
const awaitedAckIdsOf = (socket) => [...socket.acks.keys()];
/** @type {(socket: Socket, packet: unknown) => void} also works for a socket that has ended */
const deliverAck = (socket, packet) => socket.onack(packet);

module.exports = {
  abandonSocket, awaitedAckIdsOf, canPatch, closeMovedSocket, closeSocket, decodePacket, decoderOf, deliverAck, deliverPacket,
  emitServerEvent, hasDynamicNamespaces, httpServerOf, inspect, isDynamic, namespacesOf, nextAckIdOf, notifyOutgoing,
  onConstruction, patchClasses, patchEngine, patchForAffinity, reportError, requireMiddleware, runningSession, sendPacket,
  sessionOf, sessionPrototypeOf, setAdapterClass, skipAckIds, stopConnectTimeout, transportPrototypeOf, watchRecoveryOptions,
  webSocketClassOf, wrap, writeFrames,
};
