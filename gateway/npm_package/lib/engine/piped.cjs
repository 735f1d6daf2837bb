// Pipes a WebSocket whose descriptor cannot be passed on, as with TLS in Node, through a socket pair to the child.
//
// While the client keeps up, the child sends the output over a link instead; see piped_websockets.hpp.
'use strict';
const { readSync } = require('node:fs');
const { Socket } = require('node:net');
const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { guard } = require('../base/faults.cjs');
const { read } = require('../child/from_child.cjs');
const { warnOnce } = require('../base/warnings.cjs');

/** A client has this much time to read the rest and to close its side, as in the package ws. */
const closeWaitMs = 30_000;
/** Keeps a client that has stopped reading from holding its descriptors and buffers for good. */
const stallMs = 60_000;
/** Keeps a pipe whose offers the child returns from sending one with each chunk. */
const offerIntervalMs = 100;
const lastReadBytes = 64 << 10;
const asBuffer = /** @type {BufferEncoding} */ ('buffer');

/** @typedef {import('../child/link.cjs').Link} Link */

/** A failed write would destroy the socket together with the last output of a child that has closed its end. */
class PairSocket extends Socket {
  /** @type {(chunk: Buffer, encoding: BufferEncoding, done: () => void) => void} */
  _write(chunk, encoding, done) {
    super._write(chunk, encoding, () => done());
  }

  /** @type {(chunks: { chunk: Buffer, encoding: BufferEncoding }[], done: () => void) => void} */
  _writev(chunks, done) {
    super._writev?.(chunks, () => done());
  }
}

class Pipe {
  /** This process's end of the pair. */
  childSide;
  /** @type {Link | undefined} is set while the pipe may offer a link */
  link;
  #clientSide;
  #fd;
  #number;
  #sessionOf;
  /** @type {Buffer[]} what the child has sent since the application has ended the socket */
  #rest = [];
  /** @type {NodeJS.Timeout | undefined} */
  #timer;
  /** @type {(() => void)[]} */
  #endListeners = [];
  #readBytes = 0;
  #nextOfferAt = 0;
  /** True from the offer of the link until the child returns to the pair. */
  #usesLink = false;
  #isStalled = false;
  #isPairClosed = false;
  #watchesSession = false;

  /**
   * @param {import('./accepted.cjs').Accepted} clientSide
   * @param {number} fd
   * @param {number} number
   * @param {() => import('./connection.cjs').Connection | false} sessionOf finds the WebSocket's session, if this process has it
   */
  constructor(clientSide, fd, number, sessionOf) {
    const childSide = (this.childSide = new PairSocket({ fd, readable: true, writable: true }));
    this.#clientSide = clientSide;
    this.#fd = fd;
    this.#number = number;
    this.#sessionOf = sessionOf;
    clientSide.setNoDelay?.(true);
    clientSide.pipe(childSide);
    childSide.on('data', (/** @type {Buffer} */ chunk) => {
      this.#readBytes += chunk.length;
      this.write(chunk);
      guard(clientSide, () => this.#offerLink());
    });
    clientSide.on('drain', () => {
      clearTimeout(this.#timer);
      this.#isStalled = false;
      this.#updateReading();
    });
    childSide.on('error', () => {}).on('close', () => {
      this.#isPairClosed = true;
      this.#reportEnd();
    });
    this.whenEnded(() => clientSide.end().resume());
    clientSide.on('close', () => {
      clearTimeout(this.#timer);
      this.link = undefined;
      childSide.resume().destroySoon();
    });
    this.#delayFinal();
  }

  /** @param {Buffer} chunk is output of the child */
  write(chunk) {
    guard(this.#clientSide, () => this.#write(chunk));
  }

  /** @param {Buffer} chunk */
  #write(chunk) {
    const clientSide = this.#clientSide;
    if (clientSide.writableEnded) this.#rest.push(chunk);
    if (!clientSide.writable || clientSide.write(chunk) || this.#isStalled) return;
    this.#isStalled = true;
    this.#updateReading();
    if (this.#usesLink) this.#sendFlow(false);
    this.#limitStall();
  }

  /** The child may close a client that does not read, which the paused pair would never notice. */
  #limitStall() {
    const conn = this.#sessionOf();
    this.#destroyAfter(conn && conn.readyState === 'closed' ? closeWaitMs : stallMs);
    if (!conn || this.#watchesSession) return;
    this.#watchesSession = true;
    conn.once('close', () => this.#isStalled && !this.#clientSide.destroyed && this.#destroyAfter(closeWaitMs));
  }

  /** Output may have been lost with the link, so the client must not get the later bytes in the pair. */
  onLinkEnd() {
    if (this.#usesLink) this.childSide.removeAllListeners('data').destroy();
    this.resume(true);
  }

  /**
   * The child has sent its last bytes over the link.
   * @param {boolean} isFinal is true if the child takes no further offer
   */
  resume(isFinal) {
    if (isFinal) this.link = undefined;
    this.#usesLink = false;
    this.#updateReading();
    this.#reportEnd();
  }

  /**
   * Passes on what waits in the pair, because the event loop will not run again.
   * @param {Buffer} buffer is not used after the call
   */
  readAtExit(buffer) {
    if (this.#usesLink || this.#isStalled || this.childSide.destroyed || this.childSide.readableLength > 0) return;
    try {
      this.write(Buffer.from(buffer.subarray(0, readSync(this.#fd, buffer))));
    } catch (/** @type {any} */ failure) {
      // The child has closed its end with unread input, or nothing waits.
      if (failure.code !== 'ECONNRESET' && failure.code !== 'EAGAIN') throw failure;
    }
  }

  /** @param {() => void} listener runs when all output has come, through the pair and over the link */
  whenEnded(listener) {
    this.#endListeners.push(listener);
    this.#reportEnd();
  }

  #reportEnd() {
    if (this.#isPairClosed && !this.#usesLink) for (const listener of this.#endListeners.splice(0)) listener();
  }

  #updateReading() {
    if (this.#clientSide.destroyed) return;
    if (this.#usesLink || (this.#isStalled && !this.#clientSide.writableEnded)) this.childSide.pause();
    else this.childSide.resume();
  }

  #offerLink() {
    if (!this.link || this.link.isEnding) return; // An offer that the child never reads would pause the pair for good.
    if (this.#isStalled || !this.#clientSide.writable || performance.now() < this.#nextOfferAt) return;
    this.#nextOfferAt = performance.now() + offerIntervalMs;
    this.#usesLink = true;
    this.#updateReading();
    this.#sendFlow(true);
  }

  /** @param {boolean} offersLink */
  #sendFlow(offersLink) {
    this.link?.toChild.pipeFlow(this.#number, offersLink, this.#readBytes);
  }

  /** @param {number} delayMs */
  #destroyAfter(delayMs) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      if (!this.#clientSide.writableFinished) {
        warnOnce('limit_reached',
          `limit reached: a client is closed, because it has not read its output within ${delayMs / 1000} s`);
      }
      this.#clientSide.destroy();
    }, delayMs).unref();
  }

  /** What the application has emitted before it ends the socket is still on its way through the child. */
  #delayFinal() {
    const clientSide = this.#clientSide;
    const { _final: final } = clientSide;
    clientSide._final = (done) => {
      const finish = () => {
        if (final) final.call(clientSide, done);
        else done();
      };
      this.#destroyAfter(closeWaitMs);
      this.whenEnded(() => {
        if (clientSide.destroyed) return;
        if (this.#rest.length > 0) clientSide._write(Buffer.concat(this.#rest.splice(0)), asBuffer, finish);
        else finish();
      });
      if (this.childSide.destroyed) return;
      this.#updateReading();
      const conn = this.#sessionOf();
      if (conn) conn.end('transport close');
      else this.childSide.end();
    };
  }
}

/** The pipes whose other end one child has, and which therefore can use its link. */
class LinkedPipes {
  /** @type {(() => void) | undefined} is called whenever the last pipe has ended */
  onEmpty;
  /** @type {Map<number, Pipe>} */
  #pipes = new Map();
  /** @type {Buffer} */
  #lastOutput = Buffer.alloc(0);
  #link;

  /** @param {Link} [link] */
  constructor(link) {
    this.#link = link;
  }

  /** @param {Link} link */
  setLink(link) {
    this.#link = link;
    for (const pipe of this.#pipes.values()) pipe.link = link;
  }

  get count() {
    return this.#pipes.size;
  }

  /** @type {(number: number, pipe: Pipe) => void} */
  add(number, pipe) {
    pipe.link = this.#link;
    this.#pipes.set(number, pipe);
    pipe.whenEnded(() => {
      this.#pipes.delete(number);
      if (this.#pipes.size === 0) this.onEmpty?.();
    });
  }

  /** @param {import('../child/fields.cjs').Reader} fields */
  onOutput(fields) {
    const { pipe, data } = read.pipeOutput(fields);
    if (data) this.#lastOutput = data;
    this.#pipes.get(pipe)?.write(this.#lastOutput);
  }

  /** @param {import('../child/fields.cjs').Reader} fields */
  onResume(fields) {
    const { pipe, isFinal } = read.pipeResumes(fields);
    this.#pipes.get(pipe)?.resume(isFinal);
  }

  readAtExit() {
    const buffer = Buffer.allocUnsafe(lastReadBytes);
    for (const pipe of this.#pipes.values()) pipe.readAtExit(buffer);
  }

  onLinkEnd() {
    this.#link = undefined;
    for (const pipe of this.#pipes.values()) pipe.onLinkEnd();
  }
}

exports.LinkedPipes = LinkedPipes;
exports.Pipe = Pipe;
