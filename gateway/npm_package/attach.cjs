// The explicit way to run a Socket.IO server on gossamer. index.d.cts describes the interface.
'use strict';
const { EventEmitter } = require('node:events');
const { setTimeout: delay } = require('node:timers/promises');
const { applicationKey, asKey, readRules, warnOfNumber } = require('./lib/affinity/keys/rules.cjs');
const { completeAdapter } = require('./lib/adapter/local_adapter.cjs');
const { warnOfIgnoredOptions } = require('./lib/child/ignored_options.cjs');
const { expectsPeers, hasDefaultAdapter, obstacleFor, onNamespace, reportObstacle } = require('./lib/process/fallback.cjs');
const { hasCluster } = require('./lib/process/groups.cjs');
const { Integration } = require('./lib/integration.cjs');
const { canPatch, inspect, watchRecoveryOptions } = require('./lib/base/internals.cjs');
const { queryKinds } = require('./lib/child/messages.cjs');
const { mirrorOf } = require('./lib/adapter/mirror.cjs');
const { findProgram } = require('./lib/child/program.cjs');
const { checkRelease, isSupported, versionOf, watchModules } = require('./lib/base/releases.cjs');
const { noteServer } = require('./lib/process/unserved.cjs');
const { emitWarningsOn, refuseSetting, warnOnce, withCode } = require('./lib/base/warnings.cjs');

// All copies of this package share the key, so that a server gets one child.
const handleKey = Symbol.for('socket.io-gossamer');
const configureKey = Symbol.for('socket.io-gossamer.configure');
/** Keeps a frozen child from leaving the application's health route unanswered. */
const readinessWaitMs = 2000;
const userLengthMax = 1024;

/** @param {unknown} value */
function checkKey(value) {
  const key = asKey(value);
  if (!key) {
    throw withCode('invalid_argument',
      new TypeError('socket.io-gossamer: a key is a number, or a string of 1 to 256 characters'));
  }
  return key;
}

/** @type {typeof readRules} If the module of the rules throws, that exception is the cause, and keeps its stack trace. */
function rulesOfSetting(source, origin) {
  try {
    return readRules(source, origin);
  } catch (/** @type {any} */ failure) {
    if (failure?.code === 'invalid_rules') refuseSetting(failure.code, failure);
    throw failure;
  }
}

const isolationError = () => withCode('runs_without_gossamer',
  new Error('socket.io-gossamer: this server runs without gossamer, so it reaches no other process'));

class Gossamer extends EventEmitter {
  /** @type {Integration | undefined} */
  #integration;
  #io;
  /** @type {Set<string>} the keys that a server without rules has claimed */
  #plainKeys = new Set();
  /** @type {import('./lib/affinity/local_keys.cjs').LocalKeys | undefined} exists with rules but without gossamer */
  #localKeys;

  /** @param {import('./lib/base/internals.cjs').Server} io */
  constructor(io) {
    super();
    emitWarningsOn(this);
    noteServer();
    warnOfIgnoredOptions();
    this.#io = io;
    const obstacle = obstacleFor(io);
    if (obstacle) {
      reportObstacle(io, obstacle);
      onNamespace(io, (nsp) => {
        if (hasDefaultAdapter(io)) completeAdapter(nsp);
      });
    } else {
      this.#integration = new Integration(io, inspect(io), findProgram(), (gap) => this.emit('gap', gap));
      this.on('newListener', (name) => name === 'gap' && this.#integration?.setGapListener(true));
      this.on('removeListener', (name) => name === 'gap' && this.#integration?.setGapListener(this.listenerCount(name) > 0));
    }
    const rulesText = process.env.GOSSAMER_AFFINITY?.trim();
    if (rulesText) this.#addRules(rulesOfSetting(rulesText, 'GOSSAMER_AFFINITY'));
  }

  /** @param {import('./lib/affinity/keys/rules.cjs').Rules} rules */
  #addRules(rules) {
    this.#integration?.addRules(rules, (key) => this.emit('keyLost', key));
    if (this.#integration || expectsPeers()) return;
    this.#localKeys ??= new (require('./lib/affinity/local_keys.cjs').LocalKeys)(this.#io);
    this.#localKeys.addRules(rules);
  }

  get #rules() {
    return this.#integration?.affinity?.rules ?? this.#localKeys?.rules ?? {};
  }

  /** The keys of a server whose child keeps none. */
  get #ownKeys() {
    return this.#localKeys ?? this.#plainKeys;
  }

  async members() {
    return this.#integration?.members() ?? [];
  }

  async metrics() {
    return (await this.#integration?.query(queryKinds.metrics))?.[0] ?? '';
  }

  async synced() {
    await this.#integration?.query(queryKinds.synced);
  }

  async isReady() {
    const integration = this.#integration;
    if (!integration) return true;
    // A server whose connections come from elsewhere has no child before its first client.
    const child = integration.lifetime.mayServe ? integration.lifetime.childToServe() : integration.servingChild;
    if (!child?.isReady) return false;
    const answer = integration.query(queryKinds.obstacle).then(([obstacle]) => obstacle === '', () => false);
    return Promise.race([answer, delay(readinessWaitMs, false, { ref: false })]);
  }

  async delivered() {
    if (!this.#integration) throw isolationError();
    await this.#integration.lifetime.delivered();
  }

  /** @type {(socket: import('./lib/base/internals.cjs').Socket, user: unknown) => void} */
  setUser(socket, user) {
    if (!socket?.nsp) {
      throw withCode('invalid_argument', new TypeError('socket.io-gossamer: setUser() needs a socket of this process'));
    }
    // A client may have chosen the value, so no value may cause an exception.
    const isName = ['string', 'number', 'bigint'].includes(typeof user) && user !== '';
    if (isName) mirrorOf(socket)?.setUser(String(user).slice(0, userLengthMax));
    else if (user) warnOnce('invalid_user', 'setUser() ignores a user that is neither a string nor a number');
  }

  /** @type {(key: unknown, socket?: import('./lib/base/internals.cjs').Socket) => Promise<boolean>} */
  async claim(key, socket) {
    const affinity = this.#integration?.affinity;
    warnOfNumber(this.#rules, key);
    if (affinity) return affinity.claim(checkKey(key), socket);
    if (this.#localKeys) {
      const result = this.#localKeys.loaded(checkKey(key));
      const refusal = this.#localKeys.use(typeof result === 'string' ? result : await result, socket);
      if (refusal) throw refusal;
      return true;
    }
    if (!this.#integration && expectsPeers()) throw isolationError();
    if (hasCluster()) throw withCode('rules_missing', new Error('socket.io-gossamer: claim() needs rules of affinity'));
    this.#plainKeys.add(checkKey(key));
    return true;
  }

  /** @param {unknown} key */
  release(key) {
    this.#ownKeys.delete(asKey(key));
    this.#integration?.affinity?.keys.release(asKey(key));
  }

  /** @param {unknown} key */
  holds(key) {
    return this.#integration?.affinity?.keys.holds(asKey(key)) ?? this.#ownKeys.has(asKey(key));
  }

  keys() {
    return [...(this.#integration?.affinity?.keys.held ?? this.#ownKeys).keys()].map((key) => applicationKey(this.#rules, key));
  }

  async handOver() {
    return this.#integration?.affinity?.handover.run() ?? { handedOver: 0, kept: this.keys().length };
  }

  /** @param {import('./index.d.cts').Options | import('./index.d.cts').NumberOptions} options */
  [configureKey]({ redisKey, affinity, ...otherOptions }) {
    const names = Object.keys(otherOptions).join(', ');
    if (names) warnOnce('option_ignored', `attach() ignores ${names}. Its options are redisKey, and affinity with all rules`);
    if (affinity !== undefined) this.#addRules(rulesOfSetting(affinity, 'affinity'));
    if (redisKey !== undefined) this.#integration?.lifetime.redis.setKey(redisKey);
  }
}

/**
 * @param {import('./lib/base/internals.cjs').Server} io
 * @param {import('./index.d.cts').Options | import('./index.d.cts').NumberOptions} [options]
 * @returns {Gossamer}
 */
function attach(io, options) {
  if (!io?.[handleKey]) checkRelease(io);
  if (io.engine && !canPatch(io.engine)) {
    throw withCode('foreign_engine', new Error('socket.io-gossamer cannot replace an engine such as uWebSockets.js'));
  }
  if (!io[handleKey]) {
    if (io.engine?.clientsCount > 0) {
      throw withCode('called_too_late', new Error('socket.io-gossamer: call attach() before the first client connects'));
    }
    Object.defineProperty(io, handleKey, { value: new Gossamer(io) });
  }
  if (options) io[handleKey][configureKey](options);
  return io[handleKey];
}

// When `attach` is called, the options that the application has set look like Socket.IO's defaults.
watchModules((library) => {
  const version = versionOf(library);
  if (version && isSupported(version)) watchRecoveryOptions(library?.exports.Server.prototype);
});

module.exports = { attach };
