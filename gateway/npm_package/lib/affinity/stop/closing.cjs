// Keeps the child of a closed server serving while the server has keys or requests.
//
// Many applications write their cached documents between `io.close()` and their exit. Another worker that took the keys earlier
// would load stale copies. So the closed server keeps its keys, and their traffic waits at the fronts.
'use strict';
const { clearTimeout, setTimeout } = require('node:timers');
const { childAfterClose } = require('../../process/stop_state.cjs');
const { pauseAfterWork } = require('./key_work.cjs');
const { warn } = require('../../base/warnings.cjs');
const { closedKeysMs } = require('../../base/timeouts.cjs');

class Closing {
  /** @type {import('../../base/internals.cjs').Engine | undefined} the server's last engine, while its end is delayed */
  engine;
  /** @type {NodeJS.Timeout | undefined} runs while the keys are kept */
  #timer;
  /** @type {import('../keys/keys.cjs').HeldKey[]} */
  #pausedEntries = [];
  #affinity;
  #lifetime;

  /**
   * @param {import('../affinity.cjs').Affinity} affinity
   * @param {import('../../server/lifetime.cjs').Lifetime} lifetime
   */
  constructor(affinity, lifetime) {
    this.#affinity = affinity;
    this.#lifetime = lifetime;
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
      this.#lifetime.noteDelayedClose(() => this.finish());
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
    this.#lifetime.noteDelayedClose(undefined);
    this.#lifetime.close(engine);
  }

  /** Call it when the server listens again. */
  cancel() {
    clearTimeout(this.#timer);
    this.engine = this.#timer = undefined;
    this.#lifetime.noteDelayedClose(undefined);
    this.#affinity.drain.cancel();
    this.#affinity.keys.resume();
  }
}

exports.Closing = Closing;
