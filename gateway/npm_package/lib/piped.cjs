// Pipes a WebSocket whose descriptor cannot be passed on, as with TLS in Node, through a socket pair to the child.
'use strict';
const { Socket } = require('node:net');
const { clearTimeout, setTimeout } = require('node:timers');

/** A client has this much time to read the rest and to close its side, as in the package ws. */
const closeWaitMs = 30_000;
const stallMs = 60_000;
const asBuffer = /** @type {BufferEncoding} */ ('buffer');

/**
 * @param {import('./accepted.cjs').Accepted} clientSide
 * @param {number} fd
 * @param {() => import('./connection.cjs').Connection | false} sessionOf finds the WebSocket's session, if this process has it
 * @returns {Socket} this process's end of the pair
 */
function pipe(clientSide, fd, sessionOf) {
  const childSide = new Socket({ fd, readable: true, writable: true });
  /** @type {Buffer[]} what the child has sent since the application has ended the socket */
  const rest = [];
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  const destroyAfter = (/** @type {number} */ delayMs) => {
    clearTimeout(timer);
    timer = setTimeout(() => clientSide.destroy(), delayMs).unref();
  };
  clientSide.setNoDelay?.(true);
  clientSide.pipe(childSide);
  childSide.on('data', (chunk) => {
    if (clientSide.writableEnded) {
      rest.push(chunk);
      return;
    }
    if (clientSide.write(chunk)) return;
    // The child may close a client that does not read, which the paused pipe would never notice.
    childSide.pause();
    destroyAfter(stallMs);
  });
  clientSide.on('drain', () => {
    clearTimeout(timer);
    childSide.resume();
  });
  childSide.on('error', () => {}).on('close', () => clientSide.end().resume());
  clientSide.on('close', () => {
    clearTimeout(timer);
    childSide.resume().destroySoon();
  });

  // What the application has emitted before it ends the socket is still on its way through the child.
  const { _final: final } = clientSide;
  clientSide._final = (done) => {
    const finish = () => {
      if (final) final.call(clientSide, done);
      else done();
    };
    const writeRest = () => {
      if (rest.length > 0) clientSide._write(Buffer.concat(rest.splice(0)), asBuffer, finish);
      else finish();
    };
    destroyAfter(closeWaitMs);
    if (childSide.destroyed) return writeRest();
    childSide.once('close', () => {
      if (!clientSide.destroyed) writeRest();
    }).resume();
    const conn = sessionOf();
    if (conn) conn.end('transport close');
    else childSide.end();
  };
  return childSide;
}

module.exports = { pipe };
