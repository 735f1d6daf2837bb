// The format of the link's batches and fields; see docs/internals/wire/node.md. Pure.
'use strict';
const { isAnyArrayBuffer } = require('node:util').types;

/** @typedef {string | Uint8Array} Frame */
/** @typedef {{ volatile?: boolean, compress?: boolean }} PacketFlags */

const lengthBytes = 4;
const pieceFlag = 2 ** 31;
const textFrame = 0x34;
const binaryFrame = 0x62;
const noBytes = Buffer.alloc(0);

/**
 * @param {unknown} data what a parser has made
 * @returns {Frame}
 */
function asFrame(data) {
  if (typeof data === 'string') return data;
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  return isAnyArrayBuffer(data) ? new Uint8Array(data) : String(data || '');
}

/** @type {(frames: unknown) => unknown[]} */
const asList = (frames) => (Array.isArray(frames) ? frames : [frames]);

/**
 * Keeps one buffer for reuse until the next full garbage collection. A new buffer for each large message would cause many of
 * those collections.
 */
class SpareBuffer {
  /** @type {WeakRef<Buffer> | undefined} */
  #reference;

  /** @type {(size: number) => Buffer} returns at least `size` bytes, which may be those of the last result */
  get(size) {
    let buffer = this.#reference?.deref();
    if (!buffer || buffer.length < size) this.#reference = new WeakRef(buffer = Buffer.allocUnsafeSlow(size + (size >>> 1)));
    return buffer;
  }
}

/** Copies of bytes that wait, in one piece of memory. */
class ByteQueue {
  #spare = new SpareBuffer();
  /** @type {Buffer} */
  #buffer = noBytes;
  #start = 0;
  size = 0;

  /** All bytes, which are valid until the next `add`. */
  get bytes() {
    return this.#buffer.subarray(this.#start, this.#start + this.size);
  }

  /** @param {Buffer} bytes */
  add(bytes) {
    if (this.#start + this.size + bytes.length > this.#buffer.length) {
      // Half of the buffer stays free, so that the bytes seldom move.
      const buffer = this.#spare.get(2 * this.size + bytes.length);
      buffer.set(this.bytes);
      this.#buffer = buffer;
      this.#start = 0;
    }
    this.#buffer.set(bytes, this.#start + this.size);
    this.size += bytes.length;
  }

  /** @param {number} size the number of bytes to remove from the front */
  drop(size) {
    this.#start += size;
    this.size -= size;
    if (this.size > 0) return;
    this.#buffer = noBytes;
    this.#start = 0;
  }
}

/** Writes the fields of messages into batches, each of which begins with its length. */
class Writer {
  #usualBuffer;
  #spare = new SpareBuffer();
  /** @type {Buffer} */
  #buffer;
  #offset = lengthBytes;

  /** @param {number} capacity in bytes; a batch may be larger */
  constructor(capacity) {
    this.#buffer = this.#usualBuffer = Buffer.allocUnsafe(capacity);
  }

  get size() {
    return this.#offset - lengthBytes;
  }

  /**
   * @param {boolean} [isPiece] is true if the next batch continues this one
   * @returns {Buffer} the batch with its length, which is valid until the next write
   */
  take(isPiece) {
    const batch = this.#buffer.subarray(0, this.#offset);
    batch.writeUInt32BE(isPiece ? pieceFlag + this.size : this.size);
    this.#buffer = this.#usualBuffer;
    this.#offset = lengthBytes;
    return batch;
  }

  /** @type {(target: Uint8Array, targetOffset: number, skippedBytes: number) => void} copies the batch without its length */
  copyTo(target, targetOffset, skippedBytes) {
    this.#buffer.copy(target, targetOffset, lengthBytes + skippedBytes, this.#offset);
  }

  /** @param {number} size */
  #reserve(size) {
    if (this.#offset + size <= this.#buffer.length) return;
    const largerBuffer = this.#spare.get(this.#offset + size);
    this.#buffer.copy(largerBuffer, 0, 0, this.#offset);
    this.#buffer = largerBuffer;
  }

  /** @param {number} value a safe integer that is not negative */
  number(value) {
    this.#reserve(8);
    for (; value > 127; value = Math.floor(value / 128)) this.#buffer[this.#offset++] = value | 128;
    this.#buffer[this.#offset++] = value;
    return this;
  }

  /** @param {unknown} value */
  flag(value) {
    return this.number(value ? 1 : 0);
  }

  /**
   * @param {Frame} value
   * @param {number} [prefix] a byte that precedes the value
   */
  text(value, prefix = 0) {
    if (typeof value === 'string' && value.length < 40 && this.#shortAscii(value, prefix)) return this;
    const size = typeof value === 'string' ? Buffer.byteLength(value) : value.length;
    this.number(prefix ? size + 1 : size).#reserve(size + 1);
    if (prefix) this.#buffer[this.#offset++] = prefix;
    if (typeof value === 'string') this.#buffer.write(value, this.#offset);
    else this.#buffer.set(value, this.#offset);
    this.#offset += size;
    return this;
  }

  /**
   * For a short text, a loop is faster than two native calls.
   * @param {string} value
   * @param {number} prefix
   * @returns {boolean} false if the text is not ASCII, and so has not been written
   */
  #shortAscii(value, prefix) {
    this.#reserve(value.length + 2);
    const buffer = this.#buffer;
    let offset = this.#offset + 1;
    if (prefix) buffer[offset++] = prefix;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 127) return false;
      buffer[offset++] = code;
    }
    buffer[this.#offset] = offset - this.#offset - 1;
    this.#offset = offset;
    return true;
  }

  /** @param {string[]} values */
  texts(values) {
    this.number(values.length);
    for (const value of values) this.text(value);
    return this;
  }

  /** @param {number[]} values */
  numbers(values) {
    this.number(values.length);
    for (const value of values) this.number(value);
    return this;
  }

  /**
   * @param {unknown[]} frames
   * @param {PacketFlags} flags
   */
  packet(frames, flags) {
    this.flag(flags.volatile).flag(flags.compress !== false).number(frames.length);
    for (const data of frames) {
      const frame = asFrame(data);
      this.text(frame, typeof frame === 'string' ? textFrame : binaryFrame);
    }
    return this;
  }
}

/** Reads the fields of one batch. Its results do not refer to the batch. */
class Reader {
  /**
   * @param {Buffer} buffer
   * @param {number} offset
   * @param {number} end
   */
  constructor(buffer, offset, end) {
    this.buffer = buffer;
    this.offset = offset;
    this.end = end;
  }

  /**
   * @param {number} size
   * @returns {number} where these bytes begin
   */
  #skip(size) {
    if (!(size <= this.end - this.offset)) throw new RangeError('a field is longer than its batch');
    this.offset += size;
    return this.offset - size;
  }

  number() {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.buffer[this.#skip(1)];
      value += (byte & 127) * weight;
      if (byte < 128) return value;
    }
  }

  flag() {
    return this.number() !== 0;
  }

  text() {
    return this.buffer.toString(undefined, this.#skip(this.number()), this.offset);
  }

  /** @returns {boolean} false, and reads nothing, unless the next field is an empty text */
  skipEmptyText() {
    return this.buffer[this.offset] === 0 && this.number() === 0;
  }

  /** The copy avoids Node's pool, because a handler may pass on its whole `buffer`, which must have no other client's bytes. */
  bytes() {
    const source = this.buffer.subarray(this.#skip(this.number()), this.offset);
    const copy = Buffer.allocUnsafeSlow(source.length);
    copy.set(source);
    return copy;
  }

  /**
   * @template Item
   * @param {() => Item} readItem
   */
  list(readItem) {
    const items = [];
    for (let remaining = this.number(); remaining > 0; remaining--) items.push(readItem());
    return items;
  }

  texts() {
    return this.list(() => this.text());
  }

  buffers() {
    return this.list(() => this.bytes());
  }
}

/** @type {(bytes: Buffer, start: number) => number} includes the length, and is only that if the length is cut off */
const sizeOfBatch = (bytes, start) => lengthBytes + (start + lengthBytes > bytes.length ? 0 : bytes.readUInt32BE(start));

/** Finds the batches in the bytes of the link. */
class BatchSplitter {
  #rest = new ByteQueue();

  /**
   * @param {Buffer} chunk is not used after the call
   * @param {(batch: Reader) => void} visit
   */
  add(chunk, visit) {
    const rest = this.#rest;
    let offset = 0;
    while (offset < chunk.length) {
      const end = offset + sizeOfBatch(chunk, offset);
      if (rest.size === 0 && end <= chunk.length) {
        visit(new Reader(chunk, offset + lengthBytes, end));
        offset = end;
      } else {
        const missingPart = chunk.subarray(offset, offset + sizeOfBatch(rest.bytes, 0) - rest.size);
        offset += missingPart.length;
        rest.add(missingPart);
        const { bytes } = rest;
        if (bytes.length < sizeOfBatch(bytes, 0)) continue;
        rest.drop(bytes.length);
        visit(new Reader(bytes, lengthBytes, bytes.length));
      }
    }
  }
}

exports.BatchSplitter = BatchSplitter;
exports.ByteQueue = ByteQueue;
exports.Reader = Reader;
exports.Writer = Writer;
exports.asFrame = asFrame;
exports.asList = asList;
exports.lengthBytes = lengthBytes;
