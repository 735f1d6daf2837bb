// Finds out whether the events of a job have arrived. A job is a server that has never had an engine. A problem causes a warning,
// and also an exit code unless `delivered()` has told the application of it.
//
// A node gets a sender's messages in order, so its answer to a request confirms all events before that request.
'use strict';
const { warnOnce } = require('../base/warnings.cjs');
const { noteLoss } = require('../process/exit_code.cjs');

/** Keeps a silent worker from blocking `delivered()`. */
const answerWaitMs = 5000;
/** Keeps a child that hangs from blocking a job's exit. The child may first have to search for its cluster. */
const exitWaitMs = 30_000;

/**
 * Returns a warning, or an empty string if all servers have the events.
 * @type {(outcome?: import('./child.cjs').Outcome) => string}
 */
function problemOf(outcome) {
  if (!outcome) return 'the events of this process may have reached nobody, because its gossamer process has failed';
  const { isComplete, missing, items } = outcome;
  if (!isComplete) return `the events of this process may not have reached ${missing.join(', ') || 'all workers'}`;
  return items.length > 0 ? '' : 'the events of this process have reached nobody: it has found no worker with its '
    + 'Socket.IO path. Check GOSSAMER_CLUSTER_JOIN, the secret and the firewall, and create only one Server for each path';
}

class Receipts {
  /** True until the server gets its first engine. */
  isJob = true;
  /** True if the server has emitted since the last request. */
  hasNewEvents = false;
  #lastProblem = '';
  #problemCount = 0;
  #reportedCount = 0;
  /** The number of problems that had been reported before the latest event. They concern no further call of `take`. */
  #outdatedCount = 0;
  /** @type {Promise<unknown>} */
  #allAnswers = Promise.resolve();
  #openNumber = 0;
  /** @type {(() => void) | undefined} exists while the exit code would report a problem */
  #withdrawLoss;

  /** @param {boolean} hasChild is false if there is no cluster, of which lifetime.cjs warns */
  noteEvent(hasChild) {
    this.#outdatedCount = this.#reportedCount;
    if (hasChild) this.hasNewEvents = true;
    else this.#count('the events of this process have reached nobody, because it belongs to no cluster');
  }

  /** @param {string} problem */
  #count(problem) {
    this.#lastProblem = problem;
    this.#problemCount++;
    if (this.isJob) this.#withdrawLoss ??= noteLoss();
  }

  #forgetLoss() {
    this.#withdrawLoss?.();
    this.#withdrawLoss = undefined;
  }

  /** The server has got an engine, so its earlier events were only part of its start. */
  endJob() {
    this.isJob = false;
    this.#forgetLoss();
  }

  /** The child has ended early. An open request reports that by itself, and confirmed events are safe. */
  noteCrash() {
    const problem = 'the gossamer process has ended early, so some events for other processes may be lost';
    if (this.hasNewEvents) this.noteProblem(problem);
    else warnOnce('not_delivered', problem);
    this.hasNewEvents = false;
  }

  /**
   * Asks for the receipts of the new events, if there are any.
   * @param {import('./child.cjs').Child} child
   */
  request(child) {
    if (!this.hasNewEvents) return;
    this.hasNewEvents = false;
    const earlierAnswers = this.#allAnswers;
    this.#allAnswers = new Promise((resolve) => {
      this.#openNumber = child.requestReceipts(answerWaitMs, (outcome) => {
        this.noteProblem(problemOf(outcome));
        resolve(earlierAnswers);
      });
    });
  }

  /** @param {string} problem may be empty */
  noteProblem(problem) {
    if (!problem) return;
    warnOnce('not_delivered', problem);
    this.#count(problem);
  }

  /**
   * Blocks until the receipts are there, in a process that exits.
   * @param {import('./child.cjs').Child} child
   */
  finish(child) {
    this.request(child);
    child.awaitAtExit(this.#openNumber, exitWaitMs);
  }

  /** @returns {Promise<string>} a problem of the recent events, or an empty string. Calls that overlap all get the problem. */
  async take() {
    const outdatedCount = this.#outdatedCount;
    await this.#allAnswers;
    this.#reportedCount = this.#problemCount;
    this.#forgetLoss();
    return this.#problemCount > outdatedCount ? this.#lastProblem : '';
  }
}

exports.Receipts = Receipts;
