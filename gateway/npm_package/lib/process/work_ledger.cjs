// Knows what each client has begun, and decides when a dismissed client may be closed. work.cjs drives it.
//
// A *task* is the promise of a handler, an ack that is owed, or an event in the middleware of `socket.use`. A *dismissed* client
// is closed at its next moment without a task. Its events keep running, unless they alone keep that moment away for `patienceMs`.
// An ack that the client owes the server delays the close too.
//
// Pure: no socket, no timer, no clock. Times are in milliseconds.
'use strict';
const { owedAckMs } = require('../base/timeouts.cjs');

/**
 * @typedef {object} Task
 * @property {number} since
 * @property {boolean} isPromise Other tasks may never end, and so expire after `owedAckMs`.
 * @typedef {object} Dismissal
 * @property {number} at
 * @property {number} patienceMs
 * @property {number} skipsAt From this time on, no event runs. It is infinite while a task from before the dismissal remains.
 * @property {boolean} hasSkipped Once an event has been left out, no later one may run.
 * @property {boolean} [awaitsAck] is true while the client may owe the server an ack
 */

class ClientWork {
  /** @type {Set<Task>} oldest first */
  tasks = new Set();
  /** @type {Dismissal | undefined} */
  dismissal;

  /** True if the client is dismissed, and may be closed now. */
  get mayClose() {
    return this.dismissal !== undefined && this.tasks.size === 0;
  }

  /** @type {(isPromise: boolean, now: number) => Task} */
  begin(isPromise, now) {
    const task = { since: now, isPromise };
    this.tasks.add(task);
    return task;
  }

  /** @type {(task: Task, now: () => number) => void} A task may end twice. */
  end(task, now) {
    if (this.tasks.delete(task) && this.dismissal) this.#beginPatience(this.dismissal, now());
  }

  /** @type {(now: number) => Task[]} the tasks that are no longer awaited */
  expired(now) {
    return [...this.tasks].filter(({ since, isPromise }) => !isPromise && now >= since + owedAckMs);
  }

  /** @type {(patienceMs: number, now: number) => void} A further call can shorten the patience. */
  dismiss(patienceMs, now) {
    const dismissal = (this.dismissal ??= { at: now, patienceMs, skipsAt: Infinity, hasSkipped: false });
    dismissal.patienceMs = Math.min(dismissal.patienceMs, patienceMs);
    this.#beginPatience(dismissal, now);
  }

  /** @type {(dismissal: Dismissal, now: number) => void} */
  #beginPatience(dismissal, now) {
    const [oldestTask] = this.tasks;
    if (oldestTask && oldestTask.since <= dismissal.at) return;
    dismissal.skipsAt = Math.min(dismissal.skipsAt, now + dismissal.patienceMs);
  }

  /** @param {Dismissal} dismissal */
  #ackDeadlineOf({ at, patienceMs }) {
    return at + Math.min(owedAckMs, 2 * patienceMs);
  }

  /** @type {(now: number) => boolean} Call it before a close. If it returns true, find out what `noteAck` needs instead. */
  beginAckWait(now) {
    const { dismissal } = this;
    return dismissal !== undefined && (dismissal.awaitsAck = now < this.#ackDeadlineOf(dismissal));
  }

  /** @param {boolean} isOwed Such an ack may never come, so the client's events run as long as it is awaited. */
  noteAck(isOwed) {
    const { dismissal } = this;
    if (!dismissal) return;
    dismissal.awaitsAck = isOwed;
    if (isOwed) dismissal.skipsAt = Math.max(dismissal.skipsAt, this.#ackDeadlineOf(dismissal));
  }

  /** Takes a dismissal back. Returns false if that is too late, because an event has been left out. */
  recall() {
    if (!this.dismissal?.hasSkipped) this.dismissal = undefined;
    return this.dismissal === undefined;
  }

  /**
   * Decides on the event of a dismissed client. `late` means that its client is about to be closed, so the event is like one
   * that arrives a moment later.
   * @type {(now: number) => 'run' | 'skip' | 'late'}
   */
  admit(now) {
    const { dismissal } = this;
    const isAwaited = this.tasks.size > 0 || dismissal?.awaitsAck;
    if (!dismissal || (isAwaited && !dismissal.hasSkipped && now < dismissal.skipsAt)) return 'run';
    dismissal.hasSkipped = true;
    return isAwaited ? 'skip' : 'late';
  }
}

exports.ClientWork = ClientWork;
