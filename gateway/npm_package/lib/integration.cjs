// Connects one Socket.IO server with gossamer: replaces its adapter, takes over its engines, and mirrors its sockets in the
// child.
'use strict';
const { emitWithAck } = require('./adapter/acks.cjs');
const { adapterClass } = require('./adapter/adapter.cjs');
const { Connection, interceptWrites } = require('./engine/connection.cjs');
const { Drain } = require('./server/drain.cjs');
const { takeOver } = require('./engine/engine.cjs');
const { guard, onFault, throwForeign, unguarded } = require('./base/faults.cjs');
const { isWorker } = require('./process/groups.cjs');
const {
  canPatch, httpServerOf, namespacesOf, patchClasses, requireMiddleware, sessionOf, setAdapterClass, wrap,
} = require('./base/internals.cjs');
const { nextPart, offer } = require('./adapter/large_answers.cjs');
const { Lifetime } = require('./server/lifetime.cjs');
const { queryKinds } = require('./child/messages.cjs');
const { Mirror, mirrorOf } = require('./adapter/mirror.cjs');
const { Recovery } = require('./adapter/recovery.cjs');
const { remindOfBroadcasts } = require('./process/reminder.cjs');
const { flagsOf, logsInfo } = require('./child/settings.cjs');
const { closeWorker, watchProcess } = require('./process/shutdown.cjs');
const { workHooks } = require('./process/work.cjs');
const { nameOfNamespace, pack, unpack } = require('./base/values.cjs');
const { warn, withCode } = require('./base/warnings.cjs');

/** @typedef {import('./base/internals.cjs').Engine} Engine */
/** @typedef {import('./base/internals.cjs').Namespace} Namespace */

/** @type {WeakMap<object, Integration>} */
const integrations = new WeakMap();

/** @type {import('./base/internals.cjs').ClassHooks} */
const classHooks = {
  createSocket(nsp, client, auth, create) {
    const integration = client.conn instanceof Connection ? integrations.get(nsp.server) : undefined;
    if (!integration) return create(auth);
    return integration.createSocket(nsp, client, auth, (usedAuth) => create(usedAuth).catch(throwForeign)).catch((failure) => {
      onFault(client.conn, failure);
      return new Promise(() => {}); // Socket.IO handles no rejection here, and must not go on without a socket.
    });
  },
  connect: (socket, connect) => {
    const mirror = mirrorOf(socket);
    if (!mirror) return connect();
    try {
      mirror.attach(() => unguarded(connect));
    } catch (failure) {
      onFault(socket.conn, failure);
      if (!socket.connected) connect(); // Socket.IO has listed the socket, and removes only connected sockets.
    }
  },
  beforeClose: (socket, reason) => mirrorOf(socket)?.setReason(reason),
  beforeCleanup: (socket) => guard(socket.conn, () => mirrorOf(socket)?.detach()),
  refused: (socket, failure) => guard(socket.conn, () => mirrorOf(socket)?.traceRefusal(failure)),
  unknownAck: (socket, packet) => guard(socket.conn, () => mirrorOf(socket)?.passAck(packet)),
  watchOutgoing: (socket) => {
    if (mirrorOf(socket)) socket.conn.tap();
  },
  emitWithAck,
  interceptWrites,
};

class Integration {
  /** @type {object | null} the recovered session, only while Socket.IO asks the adapter for it */
  claimedSession = null;
  /**
   * True while the listeners of `gap` run. Their local broadcasts are no part of a feed, and so tie no session to this process.
   */
  isReportingGap = false;
  drain = new Drain(this);
  /** @type {import('./affinity/affinity.cjs').Affinity | undefined} */
  affinity;
  #emitGap;
  #hasGapListener = false;
  #release;
  /** @type {ReturnType<typeof adapterClass>} */
  #Adapter;
  /** @type {Recovery | undefined} */
  #recovery;
  /** @type {WeakMap<Namespace, { server: string, name: string }>} */
  #names = new WeakMap();

  /**
   * @param {import('./base/internals.cjs').Server} io
   * @param {import('./base/internals.cjs').Release} release
   * @param {import('./child/program.cjs').Program} program
   * @param {(gap: import('../index.d.cts').Gap) => void} onGap
   */
  constructor(io, release, program, onGap) {
    this.io = io;
    this.#emitGap = onGap;
    this.#release = release;
    this.lifetime = new Lifetime(this, program);
    this.#Adapter = adapterClass(release.defaultAdapters[0], this);
    integrations.set(io, this);
    patchClasses(release, classHooks, workHooks);
    watchProcess();
    if (release.defaultAdapters.includes(io.adapter())) this.#installAdapter();
    wrap(io, 'bind', (_, bind, args) => {
      const result = bind.apply(io, args);
      if (canPatch(args[0])) this.#serve(args[0]);
      else this.#withdraw();
      return result;
    });
    if (isWorker) wrap(io, 'close', closeWorker);
    if (io.engine) this.#serve(io.engine);
  }

  /** @type {(rules: import('./affinity/keys/rules.cjs').Rules, onLoss: (key: string | number) => void) => void} */
  addRules(rules, onLoss) {
    if (!this.affinity && this.servingChild) {
      throw withCode('called_too_late', new Error('socket.io-gossamer: set affinity before the server listens'));
    }
    this.affinity ??= new (require('./affinity/affinity.cjs').Affinity)(this, this.#release, onLoss);
    this.affinity.addRules(rules);
  }

  /** The existing adapters stay the same objects, because the application may listen to their events. */
  #installAdapter() {
    setAdapterClass(this.io, this.#Adapter);
    for (const { adapter } of namespacesOf(this.io).values()) Object.setPrototypeOf(adapter, this.#Adapter.prototype).init();
    this.#recovery = Recovery.of(this.io);
  }

  #withdraw() {
    warn('foreign_engine', 'this server has an engine of its own, such as uWebSockets.js, which gossamer does not replace');
    if (this.hasOwnAdapter) return;
    const Adapter = this.#release.defaultAdapters[this.io.opts.connectionStateRecovery ? 1 : 0];
    setAdapterClass(this.io, Adapter);
    for (const nsp of namespacesOf(this.io).values()) {
      Object.assign(Object.setPrototypeOf(nsp.adapter, Adapter.prototype), { ...new Adapter(nsp), ...nsp.adapter });
    }
  }

  /**
   * @param {unknown} adapter
   * @returns {adapter is import('./adapter/adapter.cjs').OwnAdapter}
   */
  owns(adapter) {
    return adapter instanceof this.#Adapter;
  }

  /** @param {import('./base/filters.cjs').Discovery} discovery */
  checkAdapters(discovery) {
    for (const { adapter } of namespacesOf(this.io).values()) if (this.owns(adapter)) adapter.tapIfWrapped(discovery);
  }

  /** True if the application has set an adapter, such as the one for Redis. */
  get hasOwnAdapter() {
    return this.io.adapter() !== this.#Adapter;
  }

  /** An adapter of the application does its own recovery. */
  get recovery() {
    return this.hasOwnAdapter ? undefined : this.#recovery;
  }

  get hasDefaultParser() {
    return !this.io.opts.parser;
  }

  /** The child that has this server's clients, if any. */
  get servingChild() {
    return this.lifetime.serves ? this.lifetime.child : undefined;
  }

  /** The polls and piped WebSockets that pass through this process. With rules, the drain waits for those that matter. */
  get carriedCount() {
    const child = this.servingChild;
    return child ? child.waitingRequests.count + (this.affinity ? 0 : child.upgrades.pipeCount) : 0;
  }

  /** Tells the child whether this worker takes new clients, which decides on its readiness. With rules, the keys say so. */
  reportReadiness() {
    if (!this.affinity) this.servingChild?.link.toChild.serveKeys(0, this.drain.isStopping || this.lifetime.hasLostPort);
  }

  /**
   * Returns the child for an event for other processes. It warns where `Lifetime.childToEmit` throws, because an emit cannot
   * fail.
   * @param {() => void} [onFailure]
   */
  childOrWarn(onFailure) {
    try {
      return this.lifetime.childForEvent();
    } catch (failure) {
      this.lifetime.receipts.noteProblem(`events are lost: ${/** @type {Error} */ (failure).message}`);
      onFailure?.();
      return undefined;
    }
  }

  /** @param {Namespace} nsp */
  nameOf(nsp) {
    const server = this.lifetime.name.text;
    let entry = this.#names.get(nsp);
    if (entry?.server !== server) {
      entry = { server, name: nameOfNamespace(server, nsp.name) };
      this.#names.set(nsp, entry);
    }
    return entry.name;
  }

  /** @param {number} kind */
  async query(kind) {
    const child = this.lifetime.isListening ? this.lifetime.childToServe() : this.servingChild;
    const onlyKeepsKeys = this.affinity?.keys.isClosed && !this.affinity.isBusy;
    if (!child || onlyKeepsKeys) throw withCode('not_listening', new Error('socket.io-gossamer: the server does not listen'));
    if (kind === queryKinds.synced) child.hasUnsyncedFilter = false;
    const { isComplete, items, missing } = await child.ask((number) => child.link.toChild.query(number, kind));
    if (!isComplete) throw withCode('no_response', new Error(`socket.io-gossamer: no answer from ${missing.join(', ')}`));
    return items.map(String);
  }

  async members() {
    const texts = await this.query(queryKinds.members);
    return texts.flatMap((name, i) => (i % 3 === 0 ? [{ name, address: texts[i + 1], state: texts[i + 2] }] : []));
  }

  /** @param {Engine} engine */
  #serve(engine) {
    const { lifetime } = this;
    const server = httpServerOf(this.io, engine);
    lifetime.makeWayFor(engine);
    const [firstEngine = engine] = lifetime.engines.keys();
    const usedFlags = flagsOf(firstEngine.opts);
    const ignoredFlags = flagsOf(engine.opts).filter((flag) => !usedFlags.includes(flag));
    if (ignoredFlags.length > 0) {
      warn('option_ignored', `all ports of a server have the options of the first, and not ${ignoredFlags.join(' ')}`);
    }
    lifetime.open(engine, server);
    takeOver(engine, {
      // A server whose connections come from elsewhere never listens, so its first request starts the child.
      childFor: ({ socket, _query: { sid, transport } }) => {
        if (!sid && this.drain.refusesSessions) return undefined;
        if (!sid && engine === this.affinity?.closing.engine) {
          if (!Reflect.get(socket, 'server')?.listening) return undefined;
        } else if (!lifetime.engines.has(engine)) {
          const { child } = lifetime;
          if (sid && transport === 'polling' && !server?.listening && child?.hasServerClosed) return child;
          if (!server?.listening && (sid || !Reflect.get(socket, 'server')?.listening)) return undefined;
          lifetime.open(engine, server);
        }
        return lifetime.childToServe();
      },
      isOfOtherEngine: (sid) => lifetime.engines.keys().some((other) => other !== engine && sessionOf(other, sid)),
      closed: () => (this.affinity ? this.affinity.closing.begin(engine) : lifetime.close(engine)),
    });
    this.affinity?.serve(engine, server);
    // The first port names the group of workers, so a second port must not start the child before the first listens.
    if (!server || lifetime.engines.size > 1) return;
    server.prependListener('listening', () => {
      if (!lifetime.engines.has(engine)) lifetime.open(engine, server);
      lifetime.onListening();
      this.reportReadiness();
    });
    // The event `close` waits for the last WebSocket.
    wrap(server, 'close', (_, close, args) => {
      const result = close.apply(server, args);
      this.reportReadiness();
      return result;
    });
    if (!server.listening) return;
    // The child starts in the next tick, because the application may still set its adapter.
    process.nextTick(() => {
      if (lifetime.engines.has(engine)) lifetime.childToServe();
    });
  }

  /** @param {boolean} hasListener Without one, the child makes the clients reconnect after a gap. */
  setGapListener(hasListener) {
    this.#hasGapListener = hasListener;
    this.servingChild?.link.toChild.listenForGaps(hasListener);
  }

  /** @param {import('../index.d.cts').Gap} gap */
  onGap(gap) {
    this.isReportingGap = true;
    try {
      this.#emitGap(gap);
    } finally {
      this.isReportingGap = false;
    }
  }

  /** @param {boolean} isFirstWorker */
  async onReady(isFirstWorker) {
    this.setGapListener(this.#hasGapListener);
    if (isFirstWorker && this.owns(this.io.sockets.adapter) && !process.env.GOSSAMER_BROADCASTS) remindOfBroadcasts(this);
    if (!logsInfo()) return;
    const { place } = this.lifetime;
    const members = await this.members().catch(() => []);
    const names = members.filter(({ state }) => state === 'up').map(({ name }) => name);
    warn('serving',
      `gossamer serves ${place} ${names.length > 0 ? `with the workers ${names.join(', ')}` : 'without other workers'}`);
  }

  /**
   * @param {Buffer} payload
   * @param {(payload: Buffer | string) => void} [answer]
   */
  onPeerMessage(payload, answer) {
    /** @type {{ server: string, nsp: string, partOf?: string } & import('./adapter/adapter.cjs').PeerMessage} */
    const message = unpack(payload);
    if (message.server !== this.lifetime.name.text) return answer?.('');
    if (message.join) return this.affinity?.noteJoin(message.join);
    if (message.partOf) return answer?.(nextPart(message.partOf));
    const adapter = namespacesOf(this.io).get(message.nsp)?.adapter;
    if (!this.owns(adapter)) return answer?.('');
    return adapter.onPeerMessage(message, answer && ((/** @type {unknown} */ value) => answer(offer(pack(value)))));
  }

  /** @type {import('./base/internals.cjs').ClassHooks['createSocket']} */
  async createSocket(nsp, client, auth, create) {
    /** @type {Connection} */
    const conn = client.conn;
    conn.client = client;
    const route = conn.router?.routes.get(nsp.name);
    const [identity, connect] = [route?.identity, route?.connectOf(auth)];
    if (identity) {
      const socket = await create({ ...auth, pid: undefined });
      socket.handshake.auth = auth;
      this.affinity?.assumeIdentity(socket, identity, () => new Mirror(this, socket, conn.child.nextNumber(), '', connect));
      return socket;
    }
    const isOwn = this.owns(nsp.adapter) && conn.protocol === 4;
    const ticket = (isOwn && !nsp.adapter.isWrapped && this.recovery?.ticketOf(auth)) || '';
    const claim = ticket ? await this.recovery?.claim(conn, this.nameOf(nsp), auth.pid, ticket) : undefined;
    if (claim === 'superseded') {
      route?.onFailedConnect();
      return new Promise(() => {}); // The later CONNECT answers the client.
    }
    this.claimedSession = claim?.session ?? null;
    const pendingSocket = create(claim ? { offset: '', pid: auth.pid } : auth);
    this.claimedSession = null;
    const socket = await pendingSocket;
    if (claim) {
      socket.handshake.auth = auth;
      if (route && claim.repeats) route.repeats = claim.repeats;
    } else if (isOwn) {
      socket.id = conn.withNodeTag(socket.id);
      socket.pid &&= conn.withNodeTag(socket.pid);
    }
    new Mirror(this, socket, claim?.number ?? conn.child.nextNumber(), ticket, connect).setUser(claim?.user ?? '');
    if (claim?.isForeign) requireMiddleware(socket);
    return socket;
  }
}

exports.Integration = Integration;
