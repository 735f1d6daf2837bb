// The application's end of the link, the Unix socket to its child. It writes at the end of each turn of the event loop, or
// after the ticks of an event that came alone. An emit also leaves at once, unless another emit has done so within
// `earlyIntervalMs`, because synchronous work may follow it.
//
// A change of rooms is announced at once, on the board or else as a piece of its batch, because the application may now make
// another process emit. The child then lets that event wait for the rest of the batch; see app_link.hpp.
//
// Limits: while more than `pauseBytes` wait for the child, the link is not read, so the child pauses its clients. An application
// that goes on to `blockBytes` is blocked in its emit until half of that is left, because an emit can neither fail nor wait.
// A barrier gives way when `blockBytes` wait behind it, and when the link or the process ends.
'use strict';
const { readSync, writeSync } = require('node:fs');
const { Socket } = require('node:net');
const { performance } = require('node:perf_hooks');
const { clearInterval, setImmediate, setInterval, setTimeout } = require('node:timers');
const { BatchSplitter, ByteQueue, Writer } = require('./fields.cjs');
const { queryKinds } = require('./messages.cjs');
const { findProgram } = require('./program.cjs');
const { ToChild } = require('./to_child.cjs');
const { noteTurn, progressListeners } = require('../base/progress.cjs');

/** @import { OwnAdapter, Selection } from '../adapter/adapter.cjs' */

const batchBytes = 64 << 10;
const pauseBytes = 1 << 20;
const blockBytes = 32 << 20;
/** A child that is silent for this long is replaced, so that its hang does not become that of the application. */
const silentSecondsMax = 30;
/** Keeps a burst of emits from costing a system call each. */
const earlyIntervalMs = 1;
const tickBroadcastsMax = 8;
/** The child executes pieces without their batch if events have waited this long for it. */
const pieceWaitMs = 500;
/** A change of rooms waits this long for a backlog to leave. The child reports a gap if an event then overtakes a join. */
const backlogWaitMs = 200;
const socketEvents = Object.freeze({ readable: 1, writable: 2, either: 3 });

const settled = Promise.resolve();
/** @type {unknown[]} */
const repeatedFrames = [];
/** @type {Set<Link>} the open links to the children of other workers */
const siblingLinks = new Set();

/** A test's fake timers may replace the function later. */
const { hrtime } = process;

/** The child has the same clock. */
function monotonicMs() {
  const time = hrtime();
  return 1000 * time[0] + Math.floor(time[1] / 1e6);
}

/** Call this before the process blocks in its exit, because the children that stop wait for their links to be read. */
function abortSiblingLinks() {
  for (const link of siblingLinks) link.abort();
}

class Link {
  toChild = new ToChild((kind) => this.#begin(kind));
  #writer = new Writer(2 * batchBytes);
  #unsent = new ByteQueue();
  /** @type {import('./board.cjs').Board | undefined} exists while the link to the process's own child takes messages */
  board;
  /** The batches and pieces that have gone to the socket or to `#unsent`. */
  #partCount = 0;
  /** The bytes of the writer that are on the board. */
  #postedBytes = 0;
  /** @type {string | undefined} the room of this batch's last change */
  #changedRoom;
  #wasJoin = false;
  /** @type {{ isLifted: boolean, batches: Buffer[] }[]} each barrier with the batches between it and the next one */
  #barriers = [];
  #barredBytes = 0;
  #isAhead = false;
  /** @type {{ adapter: OwnAdapter, selection: Selection }[]} the latest broadcasts of this tick */
  tickBroadcasts = [];
  /** The number of the batch that is being written. */
  batchNumber = 0;
  /** True once messages have had to wait in this process. */
  hasHadBacklog = false;
  #socket;
  #fd;
  #buffer = Buffer.allocUnsafe(4 * batchBytes);
  #batches = new BatchSplitter();
  #listener;
  #willFlush = false;
  #willRetry = false;
  #isEnding = false;
  #holdCount = 0;
  /** The bytes of this batch that have left as pieces, and the time of its first piece or post. */
  #pieceBytes = 0;
  #firstPieceAt = 0;
  #changeDepth = 0;
  #owesPiece = false;
  /** True from a wait in vain until the backlog has left. */
  #hasStuckBacklog = false;
  #silentSeconds = 0;
  #earlyWriteAt = -earlyIntervalMs;
  #tick = 0;
  #isInTick = false;
  #holdsTick = false;
  /** @type {unknown[] | undefined} */
  #lastFrames;

  /**
   * @param {number} fd
   * @param {object} listener
   * @param {(batch: import('./fields.cjs').Reader) => void} listener.receive
   * @param {(hasOwnCallback: boolean) => boolean} [listener.endRead] returns true if it has executed all messages of the read
   * @param {() => void} listener.beforeBlocking must make sure that the child runs
   * @param {(failure?: Error) => void} listener.ended
   * @param {() => void} [listener.firstBacklog]
   * @param {boolean} [isToSibling] is true for another worker's child, which sends no signs of life
   */
  constructor(fd, listener, isToSibling) {
    this.#fd = fd;
    this.#listener = listener;
    const callback = (/** @type {number} */ size) => {
      noteTurn();
      this.#receive(size, true);
      return true;
    };
    const options = { fd, readable: true, writable: true, onread: { buffer: this.#buffer, callback } };
    const socket = (this.#socket = new Socket(options).unref().resume());
    // The watchdog counts its calls and not the time, so that a blocked event loop does not count against the child.
    const watchdog = isToSibling ? undefined : setInterval(() => {
      if (++this.#silentSeconds > silentSecondsMax) this.#giveUp();
    }, 1000).unref();
    if (isToSibling) siblingLinks.add(this);
    else progressListeners.add(this.#reportProgress);
    /** @type {Error | undefined} */
    let failure;
    socket.on('error', (error) => { failure = 'syscall' in error ? undefined : error; });
    socket.on('close', () => {
      clearInterval(watchdog);
      siblingLinks.delete(this);
      progressListeners.delete(this.#reportProgress);
      listener.ended(failure);
    });
  }

  /**
   * @param {number} size the number of bytes that have been read into the buffer
   * @param {boolean} hasOwnCallback is false if the read has interrupted other code
   */
  #receive(size, hasOwnCallback) {
    this.#silentSeconds = 0;
    try {
      this.#batches.add(this.#buffer.subarray(0, size), this.#listener.receive);
    } catch (failure) {
      this.#socket.destroy(/** @type {Error} */ (failure));
    }
    // The answers leave in this turn, behind the callbacks of the messages.
    const isPlanned = this.#willFlush;
    this.#willFlush = true;
    let isDone = false;
    try {
      isDone = this.#listener.endRead?.(hasOwnCallback) ?? false;
    } finally {
      if (!isPlanned && isDone) settled.then(this.#endAfterTicks);
      else if (!isPlanned) setImmediate(this.#endTurn);
    }
  }

  /** A tick that a microtask plans runs after the event's ticks and microtasks. */
  #endAfterTicks = () => process.nextTick(this.#endLoneEvent);

  #endLoneEvent = () => {
    if (this.#holdsTick) setImmediate(this.#endTurn);
    else this.#endTurn();
  };

  /**
   * Blocks the thread, and reads and writes until a condition holds or the link ends.
   * @param {() => boolean} isDone
   * @param {number} timeoutMs
   */
  readUntil(isDone, timeoutMs) {
    this.#passBarriers(!this.#isAhead);
    this.#listener.beforeBlocking();
    for (const deadline = performance.now() + timeoutMs; !isDone() && performance.now() < deadline;) {
      this.flush();
      if (this.#socket.destroyed) return;
      try {
        const size = readSync(this.#fd, this.#buffer);
        if (size === 0) return;
        this.#receive(size, false);
      } catch (failure) {
        if (/** @type {NodeJS.ErrnoException} */ (failure).code !== 'EAGAIN') return;
        this.#block(this.#unsent.size > 0 ? socketEvents.either : socketEvents.readable, deadline - performance.now());
      }
    }
  }

  /**
   * Blocks the thread until the socket has one of the events, or a signal comes.
   * @param {number} events
   * @param {number} timeoutMs
   * @returns {number} the time waited, but at most `timeoutMs`, so that a pause of this process does not count against the child
   */
  #block(events, timeoutMs) {
    const startedAt = performance.now();
    findProgram().addon.wait(this.#fd, events, Math.ceil(timeoutMs));
    return Math.min(performance.now() - startedAt, timeoutMs);
  }

  /**
   * Sends a query with the number 0, which gets no outcome.
   * @param {boolean} isMidTurn
   */
  #reportProgress = (isMidTurn) => {
    this.toChild.query(0, queryKinds.roundTrip);
    if (isMidTurn) this.flushNow();
  };

  #giveUp() {
    this.#socket.destroy(new Error(`it has not answered for ${silentSecondsMax} s`));
  }

  /** @param {boolean} isNeeded true if the link must keep the process alive */
  keepAlive(isNeeded) {
    if (this.#socket.destroyed) return;
    if (isNeeded) this.#socket.ref();
    else this.#socket.unref();
  }

  /** @param {number} kind */
  #begin(kind) {
    if (this.#pieceBytes + this.#writer.size > batchBytes && this.#holdCount === 0) this.flush();
    this.#planFlush();
    return this.#writer.number(kind);
  }

  #planFlush() {
    if (this.#willFlush) return;
    this.#willFlush = true;
    setImmediate(this.#endTurn);
  }

  /** Writes the batch now, unless it is held or another emit has just left. Call this after an emit. */
  flushEarly() {
    if (this.#holdCount > 0 || this.#holdsTick) return;
    const now = performance.now();
    if (now - this.#earlyWriteAt < earlyIntervalMs) return;
    this.#earlyWriteAt = now;
    this.flush();
  }

  /** Writes the batch now, unless it is held. Call this after a message that must not wait for the end of the turn. */
  flushNow() {
    if (this.#holdCount === 0 && !this.#holdsTick) this.flush();
    else if (this.#pieceBytes + this.#postedBytes > 0) this.announce();
  }

  /** True if `flushNow` would end the batch, and no earlier batch waits in this process. */
  get isPrompt() {
    return this.#holdCount === 0 && !this.#holdsTick && this.#unsent.size + this.#barriers.length === 0 && !this.#isEnding;
  }

  /** Lets the child know of the messages so far before this call returns. Call this after a change of rooms. */
  announce() {
    this.#owesPiece = this.#holdCount + this.#changeDepth > 0;
    if (this.#owesPiece || this.#post()) return;
    this.#endPiece();
    if (this.#unsent.size === 0 || this.#hasStuckBacklog) return;
    for (const deadline = performance.now() + backlogWaitMs; this.#unsent.size > 0 && performance.now() < deadline;) {
      if (!this.#writeUnsent()) this.#block(socketEvents.writable, Math.max(0, deadline - performance.now()));
    }
    this.#hasStuckBacklog = this.#unsent.size > 0;
  }

  /** @returns {boolean} true if all messages so far are in the kernel or on the board */
  #post() {
    if (this.#unsent.size + this.#barriers.length > 0) return false;
    if (!this.board?.post(this.#partCount, this.#writer, this.#postedBytes)) return false;
    if (this.#pieceBytes + this.#postedBytes === 0) this.#firstPieceAt = performance.now();
    this.#postedBytes = this.#writer.size;
    return true;
  }

  /** @type {(socket: number, joins: boolean, room: string) => void} */
  changeRoom(socket, joins, room) {
    const isRepeat = room === this.#changedRoom && joins === this.#wasJoin && this.#barriers.length === 0;
    if (isRepeat) return this.toChild.repeatChange(socket);
    this.toChild.changeRoom(socket, joins, room, joins ? monotonicMs() : 0);
    this.#changedRoom = room;
    this.#wasJoin = joins;
  }

  /** @param {() => void} change makes several changes of rooms, which are announced once */
  together(change) {
    this.#changeDepth++;
    try {
      change();
    } finally {
      this.#changeDepth--;
      if (this.#owesPiece) this.announce();
    }
  }

  /** @param {number} number a former `batchNumber` */
  mayHaveExecuted(number) {
    return this.batchNumber > number
      || (this.#pieceBytes + this.#postedBytes > 0 && performance.now() - this.#firstPieceAt >= pieceWaitMs);
  }

  /**
   * @returns {number} a counter that changes when Node has run its queue of `process.nextTick`, which is when a write of ws
   *   completes.
   */
  currentTick() {
    if (!this.#isInTick) {
      this.#isInTick = true;
      process.nextTick(this.#endTick);
    }
    return this.#tick;
  }

  #endTick = () => {
    this.#tick++;
    this.#isInTick = this.#holdsTick = false;
    if (this.tickBroadcasts.length > 0) this.tickBroadcasts = [];
  };

  /** Keeps the emits of this tick from leaving early, so that the child gets the tick's messages together. */
  holdTick() {
    this.currentTick();
    this.#holdsTick = true;
  }

  /** @type {(adapter: OwnAdapter, selection: Selection) => void} */
  noteBroadcast(adapter, selection) {
    this.currentTick();
    if (this.tickBroadcasts.push({ adapter, selection }) > tickBroadcastsMax) this.tickBroadcasts.shift();
  }

  /**
   * An adapter passes the same array for each receiver of a broadcast, so its frames cross the link once.
   * @param {number} session
   * @param {unknown[]} frames
   * @param {import('./fields.cjs').PacketFlags & { preEncoded?: boolean }} flags
   */
  send(session, frames, flags) {
    if (frames.length === 0) return;
    this.toChild.send(session, frames === this.#lastFrames ? repeatedFrames : frames, flags);
    this.#lastFrames = flags.preEncoded ? frames : undefined;
    this.flushEarly();
  }

  /** @param {() => void} write makes messages between which the child must do nothing else */
  atomically(write) {
    this.#holdCount++;
    try {
      write();
    } finally {
      this.#holdCount--;
      if (this.#owesPiece) this.announce();
    }
  }

  /** Keeps all later messages in this process until the result is called. */
  addBarrier() {
    this.#endPiece();
    const barrier = { isLifted: false, batches: [] };
    this.#barriers.push(barrier);
    return () => {
      barrier.isLifted = true;
      this.#planFlush();
    };
  }

  /**
   * @template Result
   * @param {() => Result} write makes messages that pass the barriers
   */
  ahead(write) {
    this.flush();
    this.#isAhead = true;
    try {
      return write();
    } finally {
      this.#endBatch();
      this.#isAhead = false;
    }
  }

  /** @param {boolean} passesAll is false if the first barrier that is not lifted stays, with all behind it */
  #passBarriers(passesAll) {
    const count = passesAll ? -1 : this.#barriers.findIndex(({ isLifted }) => !isLifted);
    for (const batch of this.#barriers.splice(0, count < 0 ? Infinity : count).flatMap(({ batches }) => batches)) {
      this.#barredBytes -= batch.length;
      this.#send(batch);
    }
  }

  #endTurn = () => {
    this.#willFlush = false;
    this.#lastFrames = undefined;
    this.flush();
  };

  #endPiece() {
    if (this.#writer.size === 0) return;
    if (this.#pieceBytes + this.#postedBytes === 0) this.#firstPieceAt = performance.now();
    this.#pieceBytes += this.#writer.size;
    this.#postedBytes = 0;
    this.#enqueue(this.#writer.take(true));
  }

  #endBatch() {
    if (this.#pieceBytes + this.#writer.size === 0) return;
    this.#pieceBytes = this.#postedBytes = 0;
    this.#changedRoom = undefined;
    this.batchNumber++;
    this.#enqueue(this.#writer.take());
  }

  flush() {
    if (this.#barriers.length > 0) this.#passBarriers(this.#barredBytes > blockBytes);
    this.#endBatch();
    if (this.#unsent.size === 0) return;
    if (this.#unsent.size > blockBytes) this.drain(blockBytes / 2);
    this.#writeUnsent();
    if (this.#willRetry || this.#unsent.size === 0) return;
    // Node reports `drain` only for bytes in its own queue, which a process that blocks or exits could not write.
    this.#willRetry = true;
    setTimeout(() => {
      this.#willRetry = false;
      this.flush();
    }, 1);
  }

  /** @param {Buffer} batch */
  #enqueue(batch) {
    if (this.#barriers.length === 0 || this.#isAhead) return this.#send(batch);
    this.#barriers.at(-1)?.batches.push(Buffer.from(batch));
    this.#barredBytes += batch.length;
  }

  /** @param {Buffer} batch */
  #send(batch) {
    this.#partCount++;
    const writtenBytes = this.#unsent.size === 0 ? this.#write(batch) : 0;
    if (writtenBytes === batch.length) return;
    this.#unsent.add(batch.subarray(writtenBytes));
    if (this.hasHadBacklog) return;
    this.hasHadBacklog = true;
    this.#listener.firstBacklog?.();
  }

  /**
   * @param {Buffer} data
   * @returns {number} the bytes that are written, or are dropped because the link has ended
   */
  #write(data) {
    try {
      return this.#socket.writable ? writeSync(this.#fd, data) : data.length;
    } catch (failure) {
      const { code } = /** @type {NodeJS.ErrnoException} */ (failure);
      return code === 'EPIPE' || code === 'ECONNRESET' ? data.length : 0;
    }
  }

  /** @returns {boolean} true if the child has taken some bytes */
  #writeUnsent() {
    const bytesBefore = this.#unsent.size;
    if (bytesBefore > 0) this.#unsent.drop(this.#write(this.#unsent.bytes));
    if (this.#unsent.size < bytesBefore) this.#silentSeconds = 0;
    if (this.#unsent.size > pauseBytes) this.#socket.pause();
    else this.#socket.resume();
    if (this.#unsent.size === 0) this.#hasStuckBacklog = false;
    if (this.#unsent.size === 0 && this.#isEnding) this.#socket.end();
    return this.#unsent.size < bytesBefore;
  }

  /**
   * Blocks until at most `restBytes` wait for the child.
   * @param {number} [restBytes]
   */
  drain(restBytes = 0) {
    this.#endBatch();
    this.#listener.beforeBlocking();
    for (let silentMs = 0; this.#unsent.size > restBytes;) {
      if (this.#writeUnsent()) silentMs = 0;
      else if (silentMs < 1000 * silentSecondsMax) silentMs += this.#block(socketEvents.writable, 1000);
      else this.#giveUp();
    }
  }

  /** Tells the child to stop after the messages so far. Its last responses are still read. */
  end() {
    this.#passBarriers(true);
    this.flush();
    this.#isEnding = true;
    this.board = undefined;
    this.#writeUnsent();
  }

  /** True after `end`, when the child gets no further message. */
  get isEnding() {
    return this.#isEnding;
  }

  /** Blocks until all messages are written, and closes the link. This is for a process that is about to end. */
  close() {
    this.#passBarriers(true);
    this.drain();
    this.abort();
  }

  abort() {
    this.board = undefined;
    this.#socket.destroy();
  }
}

exports.Link = Link;
exports.abortSiblingLinks = abortSiblingLinks;
