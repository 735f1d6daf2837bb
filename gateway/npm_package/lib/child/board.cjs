// The application's side of the board, the memory that it shares with its child; see link_board.hpp.
'use strict';
const { getSystemErrorName } = require('node:util');
const { withCode } = require('../base/warnings.cjs');

const sizeBits = 14;
const aloneOffset = 4;
const messagesOffset = 8;
/** Twice this size holds fewer than the 2^17 parts that the labels can tell apart. */
const sendBufferBytes = 256 << 10;

class Board {
  #label;
  #bytes;
  /** The descriptor for the child, which the caller closes. */
  fd;

  /**
   * @param {import('./program.cjs').Addon} addon
   * @param {number} linkFd the application's end of the link
   */
  constructor(addon, linkFd) {
    addon.setBuffer(linkFd, sendBufferBytes);
    const memory = { buffer: new ArrayBuffer(0) };
    this.fd = addon.share(memory);
    if (this.fd < 0) {
      throw withCode('no_descriptors', new Error(`socket.io-gossamer: cannot share memory: ${getSystemErrorName(this.fd)}`));
    }
    this.#label = new Int32Array(memory.buffer, 0, 1);
    this.#bytes = new Uint8Array(memory.buffer);
  }

  /** True while the child knows no other node, and expects none back. */
  get isAlone() {
    return Atomics.load(this.#bytes, aloneOffset) !== 0;
  }

  /**
   * Shows the child the messages of a part that has not left yet. All earlier parts must be in the kernel.
   * @param {number} partNumber
   * @param {import('./fields.cjs').Writer} writer
   * @param {number} postedBytes how much of this part is on the board already
   * @returns {boolean} false if the messages do not fit
   */
  post(partNumber, writer, postedBytes) {
    if (messagesOffset + writer.size > this.#bytes.length) return false;
    // The child may be copying the last post. Unlike a store, an exchange also precedes the following writes.
    if (postedBytes === 0) Atomics.exchange(this.#label, 0, 0);
    writer.copyTo(this.#bytes, messagesOffset + postedBytes, postedBytes);
    Atomics.store(this.#label, 0, (partNumber << sizeBits) | writer.size);
    return true;
  }
}

exports.Board = Board;
