// Watches the work that this process does for its clients, so that a stop can wait for it. It drives work_ledger.cjs.
//
// A listener that returns no promise may have begun *hidden work*, as when a framework calls the real handler. Hooks on all
// promises would find that work, but slow the whole application. So only the time of the last such call is kept.
//
// Limits: beyond `oldTasksMax`, a library's promise may count as finished after `libraryPromiseMs`.
'use strict';
const { performance } = require('node:perf_hooks');
const { clearInterval, setImmediate, setInterval } = require('node:timers');
const { inspect, types: { isPromise } } = require('node:util');
const { withoutContext } = require('../base/context.cjs');
const { busyClientMs, hiddenWorkMs, pendingWorkMs } = require('../base/timeouts.cjs');
const { ClientWork } = require('./work_ledger.cjs');

/**
 * @typedef {import('./work_ledger.cjs').Task} Task
 * @typedef {{ work?: Work | null, checkAcks(done: (isOwed: boolean) => void): void }} Session The field `work` is null until
 *   the session has work, and missing outside gossamer.
 */

/** Frees the tasks that end without notice. A stop also sweeps at each of its steps. */
const sweepMs = 1000;
/** A library's running work may have no reference to its promise. So only surplus old promises end when they are collected. */
const libraryPromiseMs = 600_000;
const oldTasksMax = 1000;
const briefly = { depth: 0, customInspect: false, colors: false, maxArrayLength: 0, maxStringLength: 0, breakLength: Infinity };
const now = () => performance.now();

/** @type {Set<Work>} the work of all clients that have had a task since the last sweep, also of those that have left */
const activeWork = new Set();
/** @type {Set<Task>} the old tasks whose promises are kept. They make a stop wait until its deadline, and report the cut. */
const oldTasks = new Set();
/** @type {NodeJS.Timeout | undefined} */
let sweeper;
let [skippedCount, cutCount, abandonedCount] = [0, 0, 0];
let hiddenWorkAt = -Infinity;

/** @param {any} promise Node has no other way to read a native one without marking a rejection as handled. */
const isPending = (promise) =>
  (isPromise(promise) ? /^[^{]*\{\s*<pending>/.test(inspect(promise, briefly)) : promise.isPending());

/**
 * The promises of Bluebird and Q show their state. A call of `then` on another object could start a query.
 * @param {any} result
 * @returns {result is Promise<unknown>}
 */
const isWatchable = (result) => Boolean(result)
  && (isPromise(result) || (typeof result.isPending === 'function' && typeof result.then === 'function'));

/** @param {Task} task has the promise of a library */
const keeps = (task) =>
  now() < task.since + libraryPromiseMs || (oldTasks.size < oldTasksMax ? oldTasks.add(task) : oldTasks).has(task);

class Work extends ClientWork {
  /** @type {(() => void) | undefined} closes a dismissed client */
  close;
  /** @type {Session | undefined} is set only for a dismissed client, because it may keep a promise from being collected */
  session;
  /** True if the client's `disconnect` handlers must not run. */
  isSilent = false;
  isActive = false;
  /** @type {Map<Task, Promise<unknown> | WeakRef<Promise<unknown>>>} A sweep weakens them, because some never settle. */
  #promises = new Map();
  #isCheckingAcks = false;

  /** @type {(promise?: Promise<unknown>) => Task} */
  start(promise) {
    const task = this.begin(promise !== undefined, now());
    if (promise) this.#promises.set(task, promise);
    if (!this.isActive) activate(this);
    return task;
  }

  /** @param {Task} task */
  finish(task) {
    if (task.isPromise && this.#promises.delete(task)) oldTasks.delete(task);
    this.end(task, now);
    if (this.mayClose) this.closeSoon();
  }

  /** An event that Socket.IO has taken reaches its handler some ticks later, and may still begin a task. */
  closeSoon() {
    setImmediate(() => this.mayClose && !this.#isCheckingAcks && this.#closeUnlessAsked());
  }

  #closeUnlessAsked() {
    if (!this.beginAckWait(now())) return this.close?.();
    this.#isCheckingAcks = true;
    return this.session?.checkAcks((isOwed) => {
      this.#isCheckingAcks = false;
      this.noteAck(isOwed);
      if (!isOwed && this.mayClose) this.close?.();
    });
  }

  /**
   * Says whether a key waits for a task that has begun within these times. An ack may never come, so a task without a promise
   * is awaited only briefly.
   */
  delaysKey(from = -Infinity, to = Infinity) {
    if (this.tasks.size > 0) this.sweep();
    return [...this.tasks]
      .some(({ since, isPromise }) => since >= from && since <= to && (isPromise || now() < since + pendingWorkMs));
  }

  sweep() {
    for (const [task, reference] of this.#promises) {
      const promise = reference instanceof WeakRef ? reference.deref() : reference;
      if (!promise || !isPending(promise)) this.finish(task);
      else if (promise === reference && (isPromise(promise) || !keeps(task))) this.#promises.set(task, new WeakRef(promise));
    }
    for (const task of this.expired(now())) {
      if (this.dismissal && this.#promises.size === 0) abandonedCount++;
      this.finish(task);
    }
  }
}

/** @param {Work} work */
function activate(work) {
  work.isActive = true;
  activeWork.add(work);
  sweeper ??= withoutContext(() => setInterval(sweepWork, sweepMs).unref());
}

function sweepWork() {
  for (const work of activeWork) {
    work.sweep();
    work.isActive = work.tasks.size > 0;
    if (!work.isActive) activeWork.delete(work);
  }
  if (activeWork.size > 0) return;
  clearInterval(sweeper);
  sweeper = undefined;
}

/** @param {Session} session */
const workOf = (session) => (session.work ??= new Work());

/** @type {import('../base/internals.cjs').WorkHooks} */
const workHooks = {
  admits({ work }) {
    if (!work?.dismissal) return true;
    if (!work.dismissal.hasSkipped) work.sweep();
    const verdict = work.admit(now());
    if (verdict === 'skip') skippedCount++;
    return verdict === 'run';
  },
  begin(session) {
    const work = workOf(session);
    const task = work.start();
    return () => work.finish(task);
  },
  noteResult(session, handler, result, isConnect) {
    if (!isWatchable(result)) {
      if (!isConnect) hiddenWorkAt = now();
      return;
    }
    const work = workOf(session);
    const task = work.start(result);
    // Only the promise of an async function is known to have no other observer, which could handle its rejection.
    if (Reflect.get(handler, Symbol.toStringTag) === 'AsyncFunction') result.finally(() => work.finish(task));
  },
};

/**
 * Calls `close` at the client's next moment without work, and again at later ones until the client is closed or recalled.
 * Repeat the call regularly, because only that notices the end of a wait for the client's acks.
 * @type {(session: Session, close: () => void, patienceMs?: number) => Work}
 */
function dismiss(session, close, patienceMs = busyClientMs) {
  const work = workOf(session);
  work.close = close;
  work.session = session;
  work.dismiss(patienceMs, now());
  if (work.mayClose) work.closeSoon();
  return work;
}

/** @param {Session} session is about to be closed, although it may have work. That work is then no longer awaited. */
function noteCut({ work }) {
  if (!work?.tasks.size) return;
  cutCount++;
  for (const task of work.tasks) work.finish(task);
}

const countBusyClients = () => [...activeWork].filter(({ tasks }) => tasks.size > 0).length;
const mayHideWork = () => now() < hiddenWorkAt + hiddenWorkMs;

/** Counts, since the last call, the events that were left out, the clients that were closed with work, and the abandoned acks. */
function takeLosses() {
  const losses = { skippedCount, cutCount, abandonedCount };
  skippedCount = cutCount = abandonedCount = 0;
  return losses;
}

exports.Work = Work;
exports.countBusyClients = countBusyClients;
exports.dismiss = dismiss;
exports.mayHideWork = mayHideWork;
exports.noteCut = noteCut;
exports.sweepWork = sweepWork;
exports.takeLosses = takeLosses;
exports.workHooks = workHooks;
