// Blocks the thread until the child has written a command, such as `socketsLeave`, to its links to the other nodes. An event that
// the application causes afterwards in another process could otherwise overtake the command, because two children do not run in
// step. With Redis, the command is in the kernel at that point too.
//
// Limits: the first `tickCommandsMax` commands of a tick wait, for `tickWaitMs` together. None waits while the link's batch is
// held or has a backlog, or for `pauseMs` after a wait in vain, so that a slow child or node does not stop the application.
'use strict';
const { readSync } = require('node:fs');
const { performance } = require('node:perf_hooks');
const { queryKinds } = require('./messages.cjs');

const tickCommandsMax = 256;
const tickWaitMs = 1000;
const pauseMs = 10_000;
const readable = 1;

class CommandWaits {
  #addon;
  #fd;
  #link;
  #packet = Buffer.alloc(32);
  #lastNumber = 0;
  #tick = { number: -1, commandCount: 0, waitedMs: 0 };
  #pausedUntil = 0;

  /**
   * @param {import('./program.cjs').Addon} addon
   * @param {number} fd the packet socket on which the child answers the query `sent`
   * @param {import('./link.cjs').Link} link
   */
  constructor(addon, fd, link) {
    this.#addon = addon;
    this.#fd = fd;
    this.#link = link;
  }

  /** Writes the link's messages so far, and waits for them. The child must be ready, and `fd` still open. */
  flushAndWait() {
    const link = this.#link;
    const [number, startedAt] = [link.currentTick(), performance.now()];
    if (this.#tick.number !== number) this.#tick = { number, commandCount: 0, waitedMs: 0 };
    if (++this.#tick.commandCount > tickCommandsMax || startedAt < this.#pausedUntil || !link.isPrompt) return link.flushNow();
    link.toChild.query(++this.#lastNumber, queryKinds.sent);
    link.flushNow();
    if (link.isPrompt && !this.#awaitAnswer(startedAt + tickWaitMs - this.#tick.waitedMs)) {
      this.#pausedUntil = performance.now() + pauseMs;
    }
    this.#tick.waitedMs += performance.now() - startedAt;
  }

  /** @type {(deadline: number) => boolean} returns false if the time is up, or the child has ended */
  #awaitAnswer(deadline) {
    for (let remainingMs; (remainingMs = deadline - performance.now()) > 0;) {
      this.#addon.wait(this.#fd, readable, Math.ceil(remainingMs));
      try {
        const size = readSync(this.#fd, this.#packet);
        if (size === 0) return false;
        if (Number(this.#packet.toString('latin1', 0, size)) === this.#lastNumber) return true;
      } catch (failure) {
        if (/** @type {NodeJS.ErrnoException} */ (failure).code !== 'EAGAIN') return false;
      }
    }
    return false;
  }
}

exports.CommandWaits = CommandWaits;
