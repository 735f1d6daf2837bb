// Writes plain values in version 15 of V8's serialisation, which every later V8 reads. For these values, that is several times
// faster than a copy and `v8.serialize`. A plain value has only primitives other than bigints, dates, arrays, and objects without
// a class or `toJSON`. Functions and symbols are left out as in values.cjs.
//
// Limits: `bytesMax` and `depthMax`. A larger value counts as not plain.
'use strict';
const { isDate } = require('node:util').types;

const bytesMax = 1 << 20;
const depthMax = 64;
/** Up to this length, a loop is faster than native calls. */
const shortTextMax = 48;
const tags = Object.freeze({
  version: 0xff, undefined: 0x5f, null: 0x30, true: 0x54, false: 0x46, integer: 0x49, double: 0x4e, latin1: 0x22, utf16: 0x63,
  date: 0x44, reference: 0x5e, object: 0x6f, objectEnd: 0x7b, array: 0x41, arrayEnd: 0x24,
});

/** Writes beyond its end have no effect. */
const buffer = Buffer.allocUnsafeSlow(bytesMax);
/** It is 0 unless a value is being written. */
let offset = 0;

/** @type {(tag: number, number: number) => void} */
function writeTagged(tag, number) {
  buffer[offset++] = tag;
  for (; number > 127; number >>>= 7) buffer[offset++] = number | 128;
  buffer[offset++] = number;
}

/** @type {(tag: number, number: number) => void} */
function writeDouble(tag, number) {
  buffer[offset++] = tag;
  if (offset + 8 <= bytesMax) buffer.writeDoubleLE(number, offset);
  offset += 8;
}

/** @param {string} text */
function writeText(text) {
  const start = offset;
  if (text.length <= shortTextMax) {
    writeTagged(tags.latin1, text.length);
    let allBits = 0;
    for (let i = 0; i < text.length; i++) allBits |= buffer[offset + i] = text.charCodeAt(i);
    offset += text.length;
    if (allBits <= 0xff) return;
    offset = start;
  }
  const isWide = /[\u0100-\uffff]/.test(text);
  const size = isWide ? 2 * text.length : text.length;
  writeTagged(isWide ? tags.utf16 : tags.latin1, size);
  if (offset + size <= bytesMax) buffer.write(text, offset, isWide ? 'utf16le' : 'latin1');
  offset += size;
}

/**
 * @param {any} value
 * @param {Map<object, number>} ids the objects so far, which V8 numbers in this order
 * @param {number} depth
 * @returns {boolean} false if the value is not plain
 */
function write(value, ids, depth) {
  if (typeof value === 'string') writeText(value);
  else if (typeof value === 'boolean') buffer[offset++] = value ? tags.true : tags.false;
  else if (typeof value === 'object' && value !== null) return writeObject(value, ids, depth + 1);
  else if (typeof value !== 'number') buffer[offset++] = value === null ? tags.null : tags.undefined;
  else if (Object.is(value | 0, value)) writeTagged(tags.integer, ((value << 1) ^ (value >> 31)) >>> 0);
  else writeDouble(tags.double, value);
  return typeof value !== 'bigint' && offset <= bytesMax;
}

/** @type {typeof write} */
function writeObject(value, ids, depth) {
  const nextId = ids.size;
  const id = ids.getOrInsert(value, nextId);
  const prototype = Object.getPrototypeOf(value);
  if (id !== nextId) {
    writeTagged(tags.reference, id);
  } else if (prototype === Date.prototype && isDate(value)) {
    writeDouble(tags.date, value.getTime());
  } else if (depth > depthMax || typeof value.toJSON === 'function') {
    return false;
  } else if (prototype === Array.prototype && Array.isArray(value)) {
    const { length } = value;
    writeTagged(tags.array, length);
    for (let i = 0; i < length; i++) if (!write(value[i], ids, depth)) return false;
    buffer[offset++] = tags.arrayEnd;
    writeTagged(0, length); // The array has no further properties.
  } else if (prototype === Object.prototype || prototype === null) {
    buffer[offset++] = tags.object;
    let count = 0;
    for (const key of Object.keys(value)) {
      const item = value[key];
      if (typeof item === 'function') continue;
      writeText(key);
      if (!write(item, ids, depth)) return false;
      count++;
    }
    writeTagged(tags.objectEnd, count);
  } else {
    return false;
  }
  return offset <= bytesMax;
}

/**
 * @param {unknown} value
 * @returns {Buffer | undefined} a new buffer, or nothing if the value is not plain
 */
function packPlain(value) {
  if (offset > 0) return undefined; // A getter of another value has called this.
  try {
    writeTagged(tags.version, 15);
    return write(value, new Map(), 0) ? Buffer.from(buffer.subarray(0, offset)) : undefined;
  } finally {
    offset = 0;
  }
}

exports.packPlain = packPlain;
