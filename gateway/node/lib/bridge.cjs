// Connects one Socket.IO server with its child: starts it when the server listens, replaces it after a crash, and ends it.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate } = require('node:timers');
const { asList, installAdapter } = require('./adapter.cjs');
const { Child } = require('./child.cjs');
const { Connection } = require('./connection.cjs');
const { takeOver } = require('./engine.cjs');
const { nextPart, offer } = require('./large_answers.cjs');
const { queryKinds, toChild } = require('./messages.cjs');
const { Mirror } = require('./mirror.cjs');
const { warn } = require('./program.cjs');
const { Recovery } = require('./recovery.cjs');
const { extendClassOf, wrap } = require('./releases.cjs');
const { flagsOf, groupFolder, hasCluster, isWorker } = require('./settings.cjs');
const { addChild, removeChild, returnConnections } = require('./shutdown.cjs');
const { nameOfNamespace, pack, unpack } = require('./values.cjs');

/** @typedef {import('./releases.cjs').Engine} Engine */
/** @typedef {import('./releases.cjs').Namespace} Namespace */

const crashesMax = 3;
const crashWindowMs = 60_000;
const retryAfterMs = 10_000;

/** @type {WeakMap<object, Bridge>} */
const bridges = new WeakMap();
/** @type {Set<string>} the names of this process's open servers */
const serverNames = new Set();

/**
 * All servers of a process join a configured cluster. Their paths and their order keep them apart there.
 * @param {string} path
 */
function takeServerName(path) {
  for (let count = 1; ; count++) {
    const name = path === '/socket.io' && count === 1 ? '' : `${path}#${count}`;
    if (!serverNames.has(name)) return serverNames.add(name) && name;
  }
}

/**
 * Replaces the method of Socket.IO's client, so that the child sends or drops the frames of a packet together.
 * @this {{ conn: Connection }}
 * @param {unknown} frames
 * @param {import('./messages.cjs').PacketFlags} flags
 */
function writeToEngine(frames, flags) {
  this.conn.sendFrames(asList(frames), flags);
}

/**
 * Applications exit as soon as `io.close()` has finished.
 * @type {(io: import('./releases.cjs').Server, close: Function, args: any[]) => Promise<void>}
 */
async function closeWorker(io, close, [done]) {
  const failure = await new Promise((resolve, reject) => close.call(io, resolve)?.catch(reject));
  await returnConnections();
  done?.(failure);
}

class Bridge {
  name = '';
  hasCluster = hasCluster();
  /** @type {object | null} exists only while Socket.IO asks the adapter for it */
  claimedSession = null;
  #io;
  #program;
  #onGap;
  /** @type {Function} */
  #Adapter;
  /** @type {Recovery | undefined} */
  #recovery;
  /** @type {Map<Engine, import('node:net').Server>} the engines that have not closed; a server may have one for each port */
  #engines = new Map();
  /** @type {WeakMap<Namespace, string>} */
  #names = new WeakMap();
  /** @type {number[]} */
  #crashTimes = [];
  #retryAt = 0;
  #folder = '';
  #isChildUsed = false;

  /**
   * @param {import('./releases.cjs').Server} io
   * @param {import('./program.cjs').Program} program
   * @param {(gap: import('../index.d.cts').Gap) => void} onGap
   */
  constructor(io, program, onGap) {
    this.#io = io;
    this.#program = program;
    this.#onGap = onGap;
    this.child = this.#makeChild();
    this.#Adapter = installAdapter(io, this);
    if (this.owns(io.sockets.adapter)) this.#recovery = Recovery.of(io);
    bridges.set(io, this);
    extendClassOf(io.sockets, (prototype) => wrap(prototype, '_createSocket', (nsp, create, [client, auth]) => {
      const bridge = client.conn instanceof Connection ? bridges.get(nsp.server) : undefined;
      return bridge ? bridge.#createSocket(nsp, create, client, auth) : create.call(nsp, client, auth);
    }));
    wrap(io, 'initEngine', (_, initEngine, args) => {
      initEngine.apply(io, args);
      this.#serve(io.engine, io.httpServer);
    });
    if (isWorker) wrap(io, 'close', closeWorker);
    if (io.engine) this.#serve(io.engine, io.httpServer);
  }

  /** @param {unknown} adapter */
  owns(adapter) {
    return adapter instanceof this.#Adapter;
  }

  /** An adapter of the application does its own recovery. */
  get recovery() {
    return this.#io._adapter === this.#Adapter ? this.#recovery : undefined;
  }

  get reachesPeers() {
    return this.hasCluster && this.child.isRunning && this.#engines.size > 0;
  }

  /** @param {Namespace} nsp */
  nameOf(nsp) {
    let name = this.#names.get(nsp);
    if (!name) this.#names.set(nsp, (name = nameOfNamespace(this.name, nsp.name)));
    return name;
  }

  /** @param {number} kind */
  async query(kind) {
    if (!this.child.isRunning) throw new Error('socket.io-gossamer: the server does not listen');
    const { isComplete, items, missing } = await this.child.ask(toChild.query, (fields) => fields.number(kind));
    if (!isComplete) throw new Error(`socket.io-gossamer: no answer from ${missing.join(', ')}`);
    return items.map(String);
  }

  async members() {
    const texts = await this.query(queryKinds.members);
    return texts.flatMap((name, i) => (i % 3 === 0 ? [{ name, address: texts[i + 1], state: texts[i + 2] }] : []));
  }

  /** Keeps the primary from giving connections to a worker that is about to end. */
  stopAccepting() {
    for (const server of this.#engines.values()) if (server.listening) server.close();
  }

  /**
   * @param {Engine} engine
   * @param {import('node:net').Server} server
   */
  #serve(engine, server) {
    const open = () => {
      if (this.#engines.size === 0 && process.env.GOSSAMER_CLUSTER_LISTEN) {
        this.name = takeServerName(engine.opts.path.replace(/\/$/, ''));
        this.#names = new WeakMap();
      }
      this.#engines.set(engine, server);
    };
    // A server whose connections come from elsewhere never listens, so its first request starts the child.
    const runningChild = () => {
      if (!this.#engines.has(engine)) {
        if (!server.listening) return undefined;
        if (this.#engines.size === 0) this.child = this.#makeChild();
        open();
      }
      if (!this.child.isRunning && performance.now() >= this.#retryAt) this.#start();
      return this.child.isRunning ? this.child : undefined;
    };
    const [first = engine] = this.#engines.keys();
    const ignored = flagsOf(engine.opts).filter((flag) => !flagsOf(first.opts).includes(flag));
    if (ignored.length > 0) warn(`all ports of a server have the options of the first, and not ${ignored.join(' ')}`);
    if (this.#engines.size === 0 && this.#isChildUsed) this.child = this.#makeChild();
    open();
    takeOver(engine, runningChild);
    wrap(engine, 'cleanup', () => {
      if (!this.#engines.delete(engine) || this.#engines.size > 0) return;
      serverNames.delete(this.name);
      this.#folder = '';
      if (this.child.isRunning) this.child.link.end();
    });
    // The first port names the group of workers, so a second one must not start the child before that one listens.
    if (this.#engines.size > 1) return;
    server.prependListener('listening', runningChild);
    if (server.listening) process.nextTick(runningChild); // The application may still set its adapter.
  }

  #makeChild() {
    this.#isChildUsed = false;
    const child = new Child({
      ready: (isFirstWorker) => {
        if (!isFirstWorker || !this.owns(this.#io.sockets.adapter) || process.env.GOSSAMER_BROADCASTS) return;
        warn('the workers are one server: io.emit() reaches the clients of all. If each relays the same feed, use io.local');
      },
      gap: this.#onGap,
      peerMessage: (payload, answer) => this.#onPeerMessage(unpack(payload), answer),
      ended: (why, hasRefusedToStart) => {
        removeChild(child);
        if (child === this.child && this.#engines.size > 0) this.#onCrash(why, hasRefusedToStart);
      },
    });
    return child;
  }

  #start() {
    const [[engine, server]] = this.#engines;
    if (this.#isChildUsed) this.child = this.#makeChild();
    // A server that has stopped listening has no address, and its next child must join the same group.
    const folder = groupFolder(server, engine.opts.path);
    this.#folder ||= folder;
    this.child.start(this.#program, this.#folder, flagsOf(engine.opts, this.recovery?.durationMs));
    this.#isChildUsed = true;
    addChild(this.child, this);
  }

  /**
   * If the application survives the exception, its clients get 503 until a later start succeeds.
   * @param {string} why
   * @param {boolean} hasRefusedToStart
   */
  #onCrash(why, hasRefusedToStart) {
    const now = performance.now();
    this.#crashTimes = [...this.#crashTimes.filter((time) => time > now - crashWindowMs), now];
    // A start is tried again too, because another worker may just have taken its port.
    if (this.#crashTimes.length >= crashesMax) {
      this.#retryAt = now + retryAfterMs;
      const what = hasRefusedToStart ? 'cannot start' : `has crashed ${crashesMax} times in a minute`;
      throw new Error(`socket.io-gossamer: ${this.#program.path} ${what} (${why}); its log on stderr has the cause`);
    }
    this.#start();
    if (hasRefusedToStart) return;
    warn(`the gossamer process has ended (${why}), so its clients reconnect to a new one`);
    setImmediate(() => this.#onGap({ cause: 'restart', node: '', affectsClients: false }));
  }

  /**
   * @param {{ server: string, nsp: string, partOf?: string }} message
   * @param {(payload: Buffer | string) => void} [answer]
   */
  #onPeerMessage(message, answer) {
    if (message.server !== this.name) return answer?.('');
    if (message.partOf) return answer?.(nextPart(message.partOf));
    const adapter = this.#io._nsps.get(message.nsp)?.adapter;
    if (!this.owns(adapter)) return answer?.('');
    return adapter.onPeerMessage(message, answer && ((/** @type {unknown} */ value) => answer(offer(pack(value)))));
  }

  /**
   * @param {Namespace} nsp
   * @param {Function} create Socket.IO's own method
   * @param {{ conn: Connection, writeToEngine: Function }} client
   * @param {any} auth
   */
  async #createSocket(nsp, create, client, auth) {
    const { conn } = client;
    client.writeToEngine = writeToEngine;
    const isOwn = this.owns(nsp.adapter) && conn.protocol === 4;
    const ticket = (isOwn && this.recovery?.ticketOf(auth)) || '';
    const claimed = ticket ? await this.recovery?.claim(conn, this.nameOf(nsp), auth.pid, ticket) : undefined;
    this.claimedSession = claimed?.session ?? null;
    const creating = create.call(nsp, client, claimed ? { offset: '', pid: auth.pid } : auth);
    this.claimedSession = null;
    const socket = await creating;
    if (claimed) {
      socket.handshake.auth = auth;
    } else if (isOwn) {
      socket.id = conn.withNodeTag(socket.id);
      socket.pid &&= conn.withNodeTag(socket.pid);
    }
    return new Mirror(this, socket, claimed?.number ?? conn.child.nextNumber(), ticket).socket;
  }
}

module.exports = { Bridge };
