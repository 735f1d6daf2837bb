// Takes a server with rules through `io.close()` and `server.close()`, and back when it listens again. A process can close each
// of its servers alone, and several times, so these steps are apart from its one stop in process/stop_state.cjs.
//
//     hand the keys over, or drain ──> close the server ──> keep the remaining keys and requests ──> end the engine
//
// Many applications write their cached documents between `io.close()` and their exit. Another worker that took the keys earlier
// would load stale copies. So the closed server keeps its keys, and their traffic waits at the fronts.
'use strict';
const { clearTimeout, setImmediate, setTimeout } = require('node:timers');
const { childAfterClose } = require('../../process/stop_state.cjs');
const { pauseAfterWork } = require('./key_work.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { wrap } = require('../../base/internals.cjs');
const { warn } = require('../../base/warnings.cjs');
const { closedKeysMs } = require('../../base/timeouts.cjs');

class Closing {
  /** @type {import('../../base/internals.cjs').Engine | undefined} the server's last engine, while its end is delayed */
  engine;
  /** @type {NodeJS.Timeout | undefined} runs while the keys are kept */
  #timer;
  /** @type {import('../keys/keys.cjs').HeldKey[]} */
  #pausedEntries = [];
  /** The number of calls of `io.close()` that have been delayed and have not finished. */
  #delayedCount = 0;
  #affinity;
  #lifetime;

  /**
   * @param {import('../affinity.cjs').Affinity} affinity
   * @param {import('../../server/lifetime.cjs').Lifetime} lifetime
   */
  constructor(affinity, lifetime) {
    this.#affinity = affinity;
    this.#lifetime = lifetime;
    wrap(affinity.io, 'close', (_, close, args) => {
      const delay = affinity.handover.beforeStop();
      if (!delay) return close.apply(affinity.io, args);
      this.#delayedCount++;
      return delay.then(() => close.apply(affinity.io, args)).finally(() => this.#delayedCount--);
    });
  }

  /**
   * The server accepts connections while `io.close()` is delayed. An application that closes its connections together with that
   * call expects that none remains, so those calls are repeated when the server stops listening.
   * @type {(entrance: import('../requests/entrance.cjs').Entrance, server: import('node:net').Server) => void}
   */
  watch(entrance, server) {
    const [{ handover, keys }, { engines }] = [this.#affinity, this.#lifetime];
    /** @type {Set<Function>} */
    const calledMethods = new Set();
    for (const name of ['closeAllConnections', 'closeIdleConnections'].filter((candidate) => candidate in server)) {
      wrap(server, name, (_, method, args) => {
        if (server.listening) calledMethods.add(method);
        setImmediate(() => this.#delayedCount > 0 || calledMethods.delete(method));
        return method.apply(server, args);
      });
    }
    wrap(server, 'close', (_, close, args) => {
      const isLast = engines.values().every((other) => other === server || (other && !other.listening));
      if (isLast && engines.has(entrance.engine) && !this.engine) handover.beforeStop();
      entrance.onServerClose();
      const result = close.apply(server, args);
      for (const method of calledMethods) if (calledMethods.delete(method)) method.call(server);
      return result;
    });
    wrap(server, 'emit', (_, emit, args) => {
      if (args[0] === 'listening' && keys.isStopping) this.cancel();
      if (args[0] !== 'close') return emit.apply(server, args);
      const emitClose = () => callApplication(() => emit.apply(server, args));
      // The event `close` ends the child, so it waits for the handover.
      if (handover.running) handover.running.then(emitClose);
      else emitClose();
      return true;
    });
  }

  /** Lets the keys that a retirement has left begin no more work. Resolves when their work has ended, or has had its time. */
  async pauseKeys() {
    const { keys, rules } = this.#affinity;
    if (rules.save) return; // The stop's signal repeats the handover, which pauses them.
    const limits = { startedAt: -Infinity, deadline: 0, awaitsStreams: false };
    this.#pausedEntries = [...keys.held.values()].filter((entry) => keys.isAttended(entry));
    await Promise.all(this.#pausedEntries.map((entry) => pauseAfterWork(keys, entry, limits)));
  }

  /** @param {import('../../base/internals.cjs').Engine} engine has closed */
  begin(engine) {
    const { keys, workers } = this.#affinity;
    const { engines } = this.#lifetime;
    const verdict = childAfterClose({
      isStopping: keys.isStopping, isLastEngine: engines.size === 1 && engines.has(engine),
      isListening: Boolean(engines.get(engine)?.listening), hasCluster: Boolean(workers.child?.hasCluster),
    });
    if (verdict === 'serve') return;
    if (verdict === 'close') return this.#lifetime.close(engine);
    if (!this.engine) {
      this.engine = engine;
      keys.close();
      for (const entry of this.#pausedEntries.splice(0)) keys.endPause(entry); // Their traffic now waits at the fronts.
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#freeKeys(), closedKeysMs).unref();
    }
    this.check();
  }

  get #keepsKeys() {
    return this.#timer !== undefined && this.#affinity.keys.held.size > 0 && Boolean(this.#affinity.workers.child?.hasCluster);
  }

  #freeKeys() {
    const { keys, handover } = this.#affinity;
    // A handover has its own time limit.
    if (handover.running) return void this.#timer?.refresh();
    if (this.#keepsKeys) {
      warn('exit_overdue', `this process still runs ${closedKeysMs / 1000} s after its server has closed, so other workers may `
        + 'now take its keys. Write their state and exit sooner, or release them');
    }
    this.#timer = undefined;
    if (this.#affinity.workers.child?.hasCluster) keys.suspend();
    this.check();
  }

  /** Call it when a key, a request or a handover has ended. */
  check() {
    if (this.engine && !this.#keepsKeys && !this.#affinity.isBusy) this.finish();
  }

  /** Ends the closed engine. If the server has got a new engine, the child stays, and the keys wait for that to listen. */
  finish() {
    const { engine } = this;
    if (!engine) return;
    this.engine = undefined;
    this.#lifetime.close(engine);
  }

  /** Call it when the server listens again. */
  cancel() {
    clearTimeout(this.#timer);
    this.engine = this.#timer = undefined;
    this.#affinity.drain.cancel();
    this.#affinity.keys.resume();
  }
}

exports.Closing = Closing;
