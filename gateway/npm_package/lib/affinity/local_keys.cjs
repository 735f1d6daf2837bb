// The keys of a single process that runs without gossamer. Nothing is routed, but the rules still run, because applications
// guard their timers with `holds`. This file uses only Socket.IO's public methods.
//
// The keys live as in a worker that has no child and no peers; see key_life.cjs.
'use strict';
const { clearInterval, setInterval } = require('node:timers');
const { wrap } = require('../base/internals.cjs');
const { warnOnce } = require('../base/warnings.cjs');
const { onEngine, onNamespace } = require('../process/fallback.cjs');
const { urlOf } = require('./requests/request_copy.cjs');
const { Keys, callApplication, usualKeysMax } = require('./keys/keys.cjs');
const { refuseRequest, watchResponse } = require('./requests/responses.cjs');
const { Refusal, keyOf } = require('./keys/rules.cjs');
const { afterTicks } = require('./keys/waits.cjs');
const { Workers } = require('./keys/workers.cjs');

/** @typedef {import('../base/internals.cjs').Socket} Socket */
/** @import { HeldKey, Member } from './keys/keys.cjs' */

/** @type {(result: string | Promise<string>, use: (key: string) => void) => void} */
function withKey(result, use) {
  if (typeof result === 'string') use(result);
  else result.then(use, (failure) => warnOnce('rule_failed', failure.message));
}

/**
 * The application may release a key while its own middleware waits, so a step that loads the key follows each of them.
 * @type {(target: { use: Function }, step: (subject: any, next: (failure?: Error) => void) => void) => void}
 */
function followEachMiddleware(target, step) {
  wrap(target, 'use', (_, use, args) => {
    use.apply(target, args);
    return use.call(target, step);
  });
}

class LocalKeys {
  /** @type {import('./keys/rules.cjs').Rules} */
  rules = {};
  #keys = new Keys(/** @type {any} */ ({ rules: this.rules, workers: new Workers(), closing: { check() {} } }));
  /** @type {WeakMap<Socket, Member & { entries: Set<HeldKey> }>} */
  #members = new WeakMap();
  /** @type {NodeJS.Timeout | undefined} runs while there are keys */
  #clock;
  /** @type {WeakMap<object, import('node:http').IncomingMessage>} by session, whose own `request` the application may discard */
  #handshakes = new WeakMap();

  /** @param {import('../base/internals.cjs').Server} io */
  constructor(io) {
    onNamespace(io, (nsp) => this.#watchNamespace(nsp));
    onEngine(io, () => {
      io.engine.prependListener('connection', (/** @type {any} */ conn) => this.#handshakes.set(conn, conn.request));
      if (!io.httpServer) return;
      wrap(io.httpServer, 'emit', (server, emit, args) => {
        const isRoute = args[0] === 'request' && !args[1].url.startsWith(io.path());
        const loading = isRoute && this.#onRequest(args[1], args[2]);
        if (!loading) return emit.apply(server, args);
        loading.then(() => callApplication(() => emit.apply(server, args)), (refusal) => refuseRequest(args[2], refusal));
        return true;
      });
    });
  }

  /** @param {string} key */
  has(key) {
    return this.#keys.held.has(key);
  }

  keys() {
    return this.#keys.held.keys();
  }

  /** @param {string} key */
  delete(key) {
    this.#keys.release(key);
  }

  /** @param {import('./keys/rules.cjs').Rules} rules */
  addRules(rules) {
    Object.assign(this.rules, rules);
    this.#keys.onNewRules();
  }

  #onSecond() {
    if (this.#keys.held.size > 0) return this.#keys.onSecond();
    clearInterval(this.#clock);
    this.#clock = undefined;
  }

  /** @type {(key: string) => HeldKey | undefined} nothing at the limit of keys */
  #take(key) {
    const { held } = this.#keys;
    this.#clock ??= setInterval(() => this.#onSecond(), 1000).unref();
    if (held.has(key) || held.size < (this.rules.keysMax ?? usualKeysMax)) {
      return held.get(key) ?? this.#keys.onTaken(key, { sinceUs: 0, generation: 0, account: 0, isUsed: false });
    }
    warnOnce('keys_max', 'this process has keysMax keys, and takes no more. Add the rule has, or raise keysMax');
    return undefined;
  }

  /** @type {(key: string, socket?: Socket) => Refusal | undefined} */
  use(key, socket) {
    if (!key) return undefined;
    const entry = this.#take(key);
    if (!entry) return new Refusal('limit');
    this.#keys.use(entry);
    const member = socket?.connected && this.#members.get(socket);
    if (!member) return undefined;
    if (member.lastEntry && !this.#keys.isHeld(member.lastEntry)) member.entries.delete(member.lastEntry);
    member.entries.add(member.lastEntry = entry);
    this.#keys.join(entry, member);
    return undefined;
  }

  /** @type {(result: string | Promise<string>) => string | Promise<string>} a rule's result, which waits for the rule `load` */
  loaded(result) {
    if (!this.rules.load) return result;
    if (typeof result !== 'string') return result.then((key) => this.loaded(key));
    if (!result || this.#keys.active(result) || !this.#take(result)) return result;
    return this.#keys.own(result).then(() => result, (failure) => {
      throw this.#keys.noteRefusal(failure, result);
    });
  }

  /** @type {(key: string | undefined, next: (failure?: Error) => void) => void} */
  #afterLoad(key, next) {
    const result = this.loaded(key ?? '');
    if (typeof result === 'string') next();
    else result.then(() => next(), next);
  }

  /** @type {(key: string) => Refusal | undefined} The server's own mention of a key does not cancel its release. */
  #make = (key) => {
    if (this.#keys.held.get(key)?.isReleased) return undefined;
    const [refusal, entry] = [this.use(key), this.#keys.held.get(key)];
    if (entry && !entry.loading) entry.isLoaded = true;
    return refusal;
  };

  /** @param {import('../base/internals.cjs').Namespace} nsp */
  #watchNamespace(nsp) {
    /** @type {WeakMap<object, string>} */
    const firstKeys = new WeakMap();
    const findKey = async (/** @type {Socket} */ { conn, handshake }) => {
      const request = this.#handshakes.get(conn);
      const key = await keyOf(this.rules, 'connect', [nsp.name, handshake.auth]);
      return this.loaded(key || !request ? key : keyOf(this.rules, 'request', [urlOf(request), request]));
    };
    nsp.use((/** @type {any} */ socket, /** @type {(failure?: Error) => void} */ next) => {
      findKey(socket).then((key) => {
        firstKeys.set(socket, key);
        next();
      }, next);
    });
    followEachMiddleware(nsp, (socket, next) => this.#afterLoad(firstKeys.get(socket), next));
    nsp.prependListener('connect', (/** @type {Socket} */ socket) => {
      this.#members.set(socket, { close() {}, isPending: () => false, entries: new Set() });
      // A recovered socket may skip the middlewares.
      withKey(firstKeys.get(socket) ?? findKey(socket), (key) => this.use(key, socket));
      this.#watchSocket(socket);
    });
  }

  /** @param {Socket} socket */
  #watchSocket(socket) {
    const onSent = (/** @type {unknown[]} */ ...event) => withKey(keyOf(this.rules, 'sent', event), this.#make);
    /** @type {Promise<void> | undefined} the last event that waits for a rule. Later events must not overtake it. */
    let lastEvent;
    const lastKey = () => this.#members.get(socket)?.lastEntry?.key ?? '';
    const loadKey = (/** @type {string} */ key) => Promise.resolve(this.loaded(key || lastKey())).then(() => key);
    socket.use((/** @type {unknown[]} */ event, /** @type {(failure?: Error) => void} */ next) => {
      const ack = event.at(-1);
      const data = typeof ack === 'function' ? event.slice(0, -1) : event;
      if (typeof ack === 'function') {
        event[data.length] = (/** @type {unknown[]} */ ...args) => {
          onSent(event[0], ...args);
          ack(...args);
        };
      }
      const findKey = () => keyOf(this.rules, 'event', data, socket);
      const result = lastEvent || this.rules.load ? Promise.resolve(lastEvent).then(findKey).then(loadKey) : findKey();
      const deliver = (/** @type {string} */ key) => next(this.use(key, socket));
      if (typeof result === 'string') deliver(result);
      else lastEvent = result.then(deliver, next).then(afterTicks); // The handlers may release the key, so they run first.
    });
    followEachMiddleware(socket, (_, next) => this.#afterLoad(lastKey(), next));
    socket.onAnyOutgoing(onSent);
    socket.prependOnceListener('disconnect', () => {
      const member = this.#members.get(socket);
      member?.entries.forEach((entry) => this.#keys.leave(entry, member));
    });
  }

  /**
   * Returns a promise if the request must wait for the rule `load`.
   * @type {(request: import('node:http').IncomingMessage, response: import('node:http').ServerResponse)
   *   => Promise<string> | false}
   */
  #onRequest(request, response) {
    const { rules } = this;
    const keys = { make: this.#make, noteRefusal: (/** @type {Refusal} */ refusal) => refusal };
    if (rules.response) watchResponse(/** @type {any} */ ({ rules, keys }), urlOf(request), response);
    const closed = new Promise((resolve) => response.once('close', resolve));
    const result = this.loaded(keyOf(rules, 'request', [urlOf(request), request]));
    withKey(result, async (key) => {
      const entry = key && this.#take(key);
      if (!entry) return;
      const member = { close() {}, isPending: () => !response.headersSent };
      this.#keys.join(entry, member);
      await closed;
      if (response.headersSent) this.#keys.noteAnswer(entry, request.method, response.statusCode);
      this.#keys.leave(entry, member);
    });
    return rules.load !== undefined && typeof result !== 'string' && result;
  }
}

exports.LocalKeys = LocalKeys;
