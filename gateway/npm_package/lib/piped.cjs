// Pipes a WebSocket whose descriptor cannot be passed on, as with TLS in Node, through a socket pair to the child.
'use strict';
const { Socket } = require('node:net');
const { clearTimeout, setTimeout } = require('node:timers');

/** A client has this much time to read the rest and to close its side, as in the package ws. */
const closeWaitMs = 30_000;
const stallMs = 60_000;
const asBuffer = /** @type {BufferEncoding} */ ('buffer');

/**
 * @param {import('./accepted.cjs').Accepted} outer
 * @param {number} fd
 * @param {() => import('./connection.cjs').Connection | false} sessionOf finds the WebSocket's session, if this process has it
 * @returns {Socket} this process's end of the pair
 */
function pipe(outer, fd, sessionOf) {
  const inner = new Socket({ fd, readable: true, writable: true });
  /** @type {Buffer[]} what the child has sent since the application has ended the socket */
  const rest = [];
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  const destroyAfter = (/** @type {number} */ delayMs) => {
    clearTimeout(timer);
    timer = setTimeout(() => outer.destroy(), delayMs).unref();
  };
  outer.setNoDelay?.(true);
  outer.pipe(inner);
  inner.on('data', (chunk) => {
    if (outer.writableEnded) {
      rest.push(chunk);
      return;
    }
    if (outer.write(chunk)) return;
    // The child may close a client that does not read, which the paused pipe would never notice.
    inner.pause();
    destroyAfter(stallMs);
  });
  outer.on('drain', () => {
    clearTimeout(timer);
    inner.resume();
  });
  inner.on('error', () => {}).on('close', () => outer.end().resume());
  outer.on('close', () => {
    clearTimeout(timer);
    inner.resume().destroySoon();
  });

  // What the application has emitted before it ends the socket is still on its way through the child.
  const { _final: final } = outer;
  outer._final = (done) => {
    const finish = () => {
      if (final) final.call(outer, done);
      else done();
    };
    const writeRest = () => {
      if (rest.length > 0) outer._write(Buffer.concat(rest.splice(0)), asBuffer, finish);
      else finish();
    };
    destroyAfter(closeWaitMs);
    if (inner.destroyed) return writeRest();
    inner.once('close', () => {
      if (!outer.destroyed) writeRest();
    }).resume();
    const conn = sessionOf();
    if (conn) conn.end('transport close');
    else inner.end();
  };
  return inner;
}

module.exports = { pipe };
