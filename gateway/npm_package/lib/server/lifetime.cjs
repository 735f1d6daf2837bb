// Decides when a server has a child, and whether that child serves clients or only emits.
//
//     no child ── listens, or gets a request ──> serves ── closes ──> only emits ── is idle ──> no child
//     no child ── emits in a cluster ──> only emits
//
// Without a cluster, the child ends when the server closes. A child that only emits is replaced when the server listens.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate, setTimeout } = require('node:timers');
const { Child } = require('./child.cjs');
const { withoutContext } = require('../base/context.cjs');
const { emitForOperator, translate } = require('../adapter/emitters.cjs');
const {
  ServerName, groupToEmit, groupToServe, hasMembers, identityOf, isUnderRun, isWorker, mayHavePeers, textOfAddress,
} = require('../process/groups.cjs');
const { Receipts } = require('./receipts.cjs');
const { RedisSubscription } = require('../adapter/redis_subscription.cjs');
const { flagsOf } = require('../child/settings.cjs');
const { addChild, isEnding, removeChild } = require('../process/shutdown.cjs');
const { listeners, servingIntegrations } = require('../process/stop.cjs');
const { refuseSetting, warn, warnOnce, withCode } = require('../base/warnings.cjs');

/**
 * @typedef {import('../base/internals.cjs').Engine} Engine
 * @typedef {import('node:net').Server} HttpServer
 */

/** The program ends in this way if a setting is wrong. */
const wrongSettingStatus = 'exit code 2';
const crashesMax = 3;
/** Only crashes within this time count together, so that rare crashes never end the application. */
const crashWindowMs = 60_000;
/** After too many crashes, this pause keeps each request from starting another child. */
const retryAfterMs = 10_000;
/** A child that only emits stays this long, so that a series of emits does not start a process for each. */
const idleSecondsMax = 3;
/** Keeps a child that cannot join from blocking the event `listening`. */
const joinWaitMs = 5000;
/** An application that emits while it starts has this time to listen before it is warned. */
const unheardWaitMs = 10_000;

/** @type {Set<Lifetime>} the servers that have emitted, and have never had an engine or a child */
const unheardServers = new Set();

function warnOfUnheard() {
  process.off('exit', warnOfUnheard);
  if (unheardServers.size === 0) return;
  unheardServers.clear();
  warnOnce('no_receivers',
    'a server that does not listen has emitted, but its events reach nobody: no worker with the same primary, pm2 name '
    + 'and path runs. To reach other processes, give all of them the variables of a cluster, such as GOSSAMER_CLUSTER_LISTEN');
}

class Lifetime {
  /** @type {Child | undefined} the child that takes the server's messages */
  child;
  /** True if the child has the server's clients. */
  serves = false;
  /** @type {Map<Engine, HttpServer | undefined>} the engines that have not closed; a server may have one for each port */
  engines = new Map();
  receipts = new Receipts();
  redis = new RedisSubscription();
  #integration;
  #program;
  /** @type {ServerName | undefined} */
  #name;
  /** @type {import('../process/groups.cjs').Group | undefined} the group of workers in which the server has had clients */
  #group;
  /** @type {Child | undefined} an earlier child that has been told to end, and still runs */
  #predecessor;
  /** @type {number[]} */
  #crashTimes = [];
  #retryAt = 0;
  #idleSeconds = 0;
  #expectsRefusal = false;
  #hasSearched = false;
  #hasBeenUsed = false;
  #hasListened = false;

  /**
   * @param {import('../integration.cjs').Integration} integration
   * @param {import('../child/program.cjs').Program} program
   */
  constructor(integration, program) {
    this.#integration = integration;
    this.#program = program;
  }

  get name() {
    return (this.#name ??= new ServerName(this.#integration.io.path(), false));
  }

  get isJob() {
    return this.receipts.isJob;
  }

  get isListening() {
    const [server] = this.engines.values();
    return Boolean(server?.listening);
  }

  /** True if the server listens, or has an engine to which the application passes the requests. */
  get mayServe() {
    return this.isListening || [...this.engines.values()].includes(undefined);
  }

  /** True if the server has listened, and all its ports are closed. Its clients may still be connected. */
  get hasLostPort() {
    return this.#hasListened && this.engines.values().every((server) => server && !server.listening);
  }

  /** Where the server listens, for the operator. */
  get place() {
    const [server] = this.engines.values();
    const address = server?.address();
    return address ? `${this.name.key} at ${textOfAddress(address)}` : this.name.key;
  }

  /**
   * @param {Engine} engine
   * @param {HttpServer} [server] is missing if the application passes the requests to the engine
   */
  open(engine, server) {
    if (this.engines.size === 0) {
      this.#name?.release();
      this.#name = new ServerName(engine.opts.path ?? this.#integration.io.path(), true);
      this.#group = undefined;
    }
    this.engines.set(engine, server);
    if (server && !isUnderRun()) listeners.add(server);
    this.receipts.endJob();
    this.redis.open();
    this.#noteUse();
  }

  /**
   * Ends the delayed closes that would obstruct a new engine. Another server must give up its name, and this server keeps its
   * child only if the path and the options stay.
   * @param {Engine} engine
   */
  makeWayFor({ opts }) {
    for (const { affinity, lifetime } of servingIntegrations()) {
      const formerOptions = affinity?.closing.engine?.opts;
      if (!formerOptions) continue;
      const hasSamePath = formerOptions.path === opts.path;
      const hasSameFlags = String(flagsOf(formerOptions)) === String(flagsOf(opts));
      if (lifetime === this ? !hasSamePath || !hasSameFlags : hasSamePath) affinity?.closing.finish();
    }
  }

  #noteUse() {
    this.#hasBeenUsed = true;
    unheardServers.delete(this);
  }

  /** An application may emit while it starts, so the warning waits for an engine or for workers. */
  #noteUnheard() {
    if (unheardServers.size === 0) {
      process.off('exit', warnOfUnheard).on('exit', warnOfUnheard);
      setTimeout(warnOfUnheard, unheardWaitMs).unref();
    }
    unheardServers.add(this);
  }

  /** @param {Engine} engine */
  close(engine) {
    if (!this.engines.delete(engine) || this.engines.size > 0) return;
    this.name.release();
    this.redis.close();
    const { child } = this;
    if (!child || !this.serves) return;
    this.serves = false;
    this.#integration.affinity?.setChild(undefined);
    this.#idleSeconds = 0;
    child.hasServerClosed = true;
    child.spareReaders();
    if (!child.hasCluster) this.child = undefined;
    const retire = () => {
      if (!child.hasCluster) return child.link.end();
      child.retire();
      addChild(child, undefined);
      child.upgrades.onRetired();
    };
    // The last packets of tapped sessions may still be on their way through the child. So may a large response to a poll, which
    // must be here before the child ends.
    if (child.sessions.size > 0 || (!child.hasCluster && child.hasOpenRequests)) child.afterRoundTrip(retire);
    else retire();
  }

  /** Keeps the primary from giving connections to a worker that is about to end. */
  stopAccepting() {
    for (const server of this.engines.values()) if (server?.listening) server.close();
  }

  /** @returns {Child | undefined} nothing while the child cannot start */
  childToServe() {
    if (!this.serves && this.#mayStart()) this.#startServing();
    if (!this.serves || isEnding()) return undefined;
    this.child?.followCredentials();
    return this.child;
  }

  /**
   * A process manager stops the old worker as soon as this one listens, and that worker's sessions and keys need a node to go
   * to. So `listening` waits until the child has joined.
   */
  onListening() {
    const child = this.childToServe();
    const takesState = child?.hasRecovery || this.#integration.affinity !== undefined;
    if (!child || !takesState || child.isReady || !isWorker || !hasMembers(String(this.#group?.folder))) return;
    withoutContext(() => child.link.readUntil(() => child.isReady, joinWaitMs));
  }

  /**
   * Returns the child for a message to other processes. Throws if such processes may exist, but cannot be reached.
   * @returns {Child | undefined} nothing if there are no other processes
   */
  childToEmit() {
    this.#idleSeconds = 0;
    if (!this.child && !this.#hasSearched && this.#group?.folder !== '' && mayHavePeers()) {
      if (!this.#mayStart()) {
        throw withCode('child_failed', new Error('the gossamer process does not run, so other processes cannot be reached'));
      }
      if (this.isListening) this.#startServing();
      else this.#startEmitting();
    }
    if (!this.#hasBeenUsed) this.#noteUnheard();
    return this.child?.hasCluster ? this.child : undefined;
  }

  /** Like `childToEmit`, for a message that gets no answer. A job later asks for its receipt. */
  childForEvent() {
    const child = this.childToEmit();
    if (this.isJob) this.receipts.noteEvent(child !== undefined);
    return child;
  }

  /** Rejects unless all workers have the events that this server has sent since the last call. */
  async delivered() {
    if (!this.isJob) {
      throw withCode('not_a_job', new Error('socket.io-gossamer: delivered() is only for a server that does not listen'));
    }
    if (this.child) this.receipts.request(this.child);
    const problem = await this.receipts.take();
    if (problem) throw withCode('not_delivered', new Error(`socket.io-gossamer: ${problem}`));
  }

  #mayStart() {
    return !isEnding() && performance.now() >= this.#retryAt;
  }

  #startServing() {
    const [[engine, server]] = this.engines;
    const { recovery, hasDefaultParser } = this.#integration;
    this.#hasListened ||= Boolean(server?.listening);
    // A server that has stopped listening has no address, and its next child must join the same group.
    this.#group ??= groupToServe(this.name, server?.address());
    this.child?.cutOffReaders();
    this.#dismiss();
    const flags = [...flagsOf(engine.opts, recovery?.durationMs), ...this.redis.flags()];
    this.#start(this.#group, hasDefaultParser ? 'serve-json' : 'serve', flags);
  }

  #startEmitting() {
    const group = this.#group ?? groupToEmit(this.name);
    if (group) return this.#start(group, 'emit', []);
    // Without workers, one search is enough for all emits of this tick.
    this.#hasSearched = true;
    process.nextTick(() => { this.#hasSearched = false; });
  }

  /** Ends a child that only emits. A child that has open requests ends after them. */
  #dismiss() {
    const { child } = this;
    this.child = undefined;
    if (!child) return;
    this.#predecessor = child;
    if (!child.hasOpenRequests) child.link.end();
  }

  /** @type {(group: import('../process/groups.cjs').Group, role: import('./child.cjs').Plan['role'], flags: string[]) => void} */
  #start(group, role, flags) {
    const integration = this.#integration;
    const serves = role !== 'emit';
    const hasRecovery = serves && integration.recovery !== undefined;
    const identity = identityOf(this.name, this.place);
    const affinity = serves ? integration.affinity : undefined;
    const hasAffinity = affinity !== undefined;
    const serverName = `server ${this.name.text}`;
    const expectsRefusal = this.#expectsRefusal;
    this.#expectsRefusal = false;
    const plan = { program: this.#program, group, serverName, identity, role, flags, hasRecovery, hasAffinity, expectsRefusal };
    /** @type {Child} */
    const child = withoutContext(() => new Child(plan, {
      ready: (isFirstWorker) => {
        if (child !== this.child || !this.serves) return;
        integration.onReady(isFirstWorker);
        this.redis.check(child, integration);
      },
      translate: (message) => translate(integration, child.link, message),
      operatorEvent: (number, request) => emitForOperator(integration, child.link, number, request),
      readAffinity: (kind, fields) => {
        const execute = affinity?.read(kind, fields);
        return () => {
          if (child === affinity?.workers.child) execute?.();
        };
      },
      exiting: () => {
        if (this.isJob && child === this.child) this.receipts.finish(child);
      },
      gap: (gap) => {
        if (child === this.child && this.serves) integration.onGap(gap);
      },
      peerMessage: (payload, answer) => {
        if (this.serves) integration.onPeerMessage(payload, answer);
        else answer?.('');
      },
      checkAdapters: (discovery) => {
        if (child.hasCluster) integration.checkAdapters(discovery);
      },
      second: () => this.#onSecond(child),
      ended: (cause, hasRefusedToStart) => this.#onEnd(child, cause, hasRefusedToStart),
    }, this.#predecessor));
    this.child = child;
    this.serves = serves;
    this.#noteUse();
    this.#predecessor = undefined;
    affinity?.setChild(child);
    addChild(child, serves ? integration : undefined);
    if (this.hasLostPort) integration.reportReadiness();
  }

  /** @param {Child} child */
  #checkOptions(child) {
    const [engine] = this.engines.keys();
    const changedFlags = flagsOf(engine.opts).filter((flag) => !child.flags.includes(flag) && !flag.includes('recovery'));
    const names = changedFlags.map((flag) => flag.slice(2, flag.indexOf('='))).join(', ');
    if (names) warnOnce('option_ignored', `options are read when the server listens, so a later change is ignored: ${names}`);
    this.redis.check(child, this.#integration);
  }

  /** @param {Child} child */
  #onSecond(child) {
    if (child === this.child && this.serves) {
      this.#checkOptions(child);
      this.#integration.affinity?.onSecond();
    }
    if (child.hasOpenRequests || !child.isReady) return;
    if (child !== this.child) child.link.end();
    else if (this.isJob && this.receipts.hasNewEvents) this.receipts.request(child);
    else if (!this.serves && ++this.#idleSeconds > idleSecondsMax) this.#dismiss();
  }

  /**
   * Replaces a serving child that has ended, and throws after too many crashes. If the application survives the exception, its
   * clients get 503 until a later start succeeds.
   * @param {Child} child
   * @param {string} cause
   * @param {boolean} hasRefusedToStart
   */
  #onEnd(child, cause, hasRefusedToStart) {
    removeChild(child);
    if (child === this.#predecessor) this.#predecessor = undefined;
    if (child !== this.child) return;
    const { serves } = this;
    this.child = undefined;
    this.serves = false;
    this.#integration.affinity?.setChild(undefined);
    const now = performance.now();
    this.#crashTimes = [...this.#crashTimes.filter((time) => time > now - crashWindowMs), now];
    const hasGivenUp = this.#crashTimes.length >= crashesMax;
    if (hasGivenUp) this.#retryAt = now + retryAfterMs;
    if (!serves) return this.receipts.noteCrash();
    if (hasGivenUp) {
      const fault = hasRefusedToStart ? 'cannot start' : `has crashed ${crashesMax} times in a minute`;
      const reason = hasRefusedToStart && child.refusal;
      const error = new Error(reason ? `socket.io-gossamer: the gossamer process ${fault} (${cause}): ${reason}`
        : `socket.io-gossamer: ${this.#program.path} ${fault} (${cause}); its log on stderr has the cause`);
      if (hasRefusedToStart) refuseSetting('child_failed', error);
      throw withCode('child_failed', error);
    }
    // A child that is likely to start writes to stderr by itself, so that its log outlives this process.
    this.#expectsRefusal = hasRefusedToStart && (cause === wrongSettingStatus || this.#crashTimes.length === crashesMax - 1);
    // A start is tried again too, because another worker may just have taken its port.
    this.#startServing();
    if (hasRefusedToStart) return;
    warn('child_restarted', `the gossamer process has ended (${cause}), so its clients reconnect to a new one`);
    setImmediate(() => this.#integration.onGap({ cause: 'restart', node: '', affectsClients: false }));
  }
}

exports.Lifetime = Lifetime;
