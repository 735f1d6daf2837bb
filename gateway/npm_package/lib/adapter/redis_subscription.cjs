// Decides which servers of a process get the events of Redis emitters.
//
// All servers see the same variables, but an event must not reach the clients of two servers. So `GOSSAMER_REDIS_KEY` applies
// only to the first server without a key of its own.
'use strict';
const { refuseSetting, warnOnce, withCode } = require('../base/warnings.cjs');

/** @type {Set<RedisSubscription>} the subscriptions of the servers that have an engine, oldest first */
const openSubscriptions = new Set();

class RedisSubscription {
  /** @type {string | undefined} */
  #key;
  #hasStarted = false;
  #hasRefused = false;

  /** @param {unknown} key */
  setKey(key) {
    if (typeof key !== 'string' || key === '') {
      refuseSetting('invalid_argument', new TypeError('socket.io-gossamer: redisKey must be a non-empty string'));
    }
    if (this.#hasStarted && key !== this.#key) {
      throw withCode('called_too_late', new Error('socket.io-gossamer: set redisKey before the server listens'));
    }
    this.#key = /** @type {string} */ (key);
  }

  open() {
    openSubscriptions.add(this);
  }

  close() {
    openSubscriptions.delete(this);
    this.#hasStarted = false;
  }

  /** @returns {string[]} the flags for a child that starts now */
  flags() {
    this.#hasStarted = true;
    if (this.#key) return [`--redis-key=${this.#key}`];
    const defaultKey = process.env.GOSSAMER_REDIS_KEY?.trim() || 'socket.io';
    const subscriptions = [...openSubscriptions];
    if (subscriptions.some((other) => other.#key === defaultKey)) return ['--redis', ''];
    if (subscriptions.find((other) => !other.#key) === this) return [];
    if (process.env.GOSSAMER_REDIS?.trim()) {
      warnOnce('redis_server_unclear',
        'Redis emitters reach only the first Socket.IO server of this process. To choose, call attach(io, { redisKey })');
    }
    return ['--redis', ''];
  }

  /**
   * Throws once if the application has an adapter, which it may set at any time. emitters.cjs then drops the child's messages.
   * @type {(child: import('../server/child.cjs').Child, integration: import('../integration.cjs').Integration) => void}
   */
  check({ hasRedis }, { hasOwnAdapter }) {
    if (!hasRedis || !hasOwnAdapter || this.#hasRefused) return;
    this.#hasRefused = true;
    refuseSetting('redis_with_adapter',
      new Error('socket.io-gossamer: GOSSAMER_REDIS is refused, because the application sets an adapter of its own. '
      + 'Remove one of the two'));
  }
}

exports.RedisSubscription = RedisSubscription;
