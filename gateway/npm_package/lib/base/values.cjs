// The forms in which the application's names and values reach the child and other processes.
'use strict';
const { createHash, randomUUID } = require('node:crypto');
const { EventEmitter } = require('node:events');
const { Server } = require('node:net');
const { Stream } = require('node:stream');
const { clearTimeout, setTimeout } = require('node:timers');
const { types } = require('node:util');
const v8 = require('node:v8');
const { packPlain } = require('./plain_values.cjs');
const { warnOnce } = require('./warnings.cjs');

const roomLengthMax = 8192;
const usualDepthMax = 512;
const valueBytes = 8; // Each value counts this many bytes, besides its text or binary data.

/** @type {WeakMap<object, string>} */
const objectNames = new WeakMap();
/** @type {(text: string) => string} */
const digestOf = (text) => createHash('sha256').update(text, 'utf16le').digest('base64url');

/**
 * Returns the child's name for a room. Socket.IO takes any value for a room, and tells 7 from '7'. The name of a room that is no
 * plain text begins with a NUL character.
 * @param {any} room
 * @returns {string}
 */
function nameOfRoom(room) {
  if (typeof room === 'string') {
    if (room.length > roomLengthMax) return `\0hash ${digestOf(room)}`;
    return room[0] === '\0' || !room.isWellFormed() ? `\0${JSON.stringify(room)}` : room;
  }
  if (Object(room) !== room) return `\0${String(room)}${typeof room === 'bigint' ? 'n' : ''}`;
  return objectNames.getOrInsertComputed(room, () => `\0object ${randomUUID()}`);
}

/** @param {Iterable<unknown>} [rooms] */
function namesOfRooms(rooms = []) {
  const names = [];
  for (const room of rooms) names.push(nameOfRoom(room));
  return names;
}

/**
 * @param {string} name
 * @returns {unknown} the room, or an object that stands for it if it exists only in another process
 */
function roomOfName(name) {
  if (name[0] !== '\0') return name;
  try {
    return name.endsWith('n') ? BigInt(name.slice(1, -1)) : JSON.parse(name.slice(1));
  } catch {
    const standIn = {};
    objectNames.set(standIn, name);
    return standIn;
  }
}

/**
 * @param {string} serverName is empty for the first server of a process at the default path
 * @param {string} namespace
 */
function nameOfNamespace(serverName, namespace) {
  const name = serverName ? `${namespace},${serverName}` : namespace;
  // A client may choose the name, and must not reach a namespace of another server.
  const isUsual = name.length < 128 && name[0] === '/' && !/[,\p{Cc}\p{Surrogate}]/u.test(namespace);
  return isUsual ? name : `/,,${digestOf(JSON.stringify([serverName, namespace]))}`;
}

const sampleTimer = setTimeout(() => {});
clearTimeout(sampleTimer);

/**
 * True for sockets, servers and the like, from which the whole process can be reached.
 * @param {any} value
 */
function isResource(value) {
  if (!(value instanceof EventEmitter)) return value instanceof sampleTimer.constructor;
  const isOfSocketIo = ['onAnyOutgoing', 'fetchSockets', 'sendPacket', 'generateId'].some((method) => method in value);
  return isOfSocketIo || value instanceof Stream || value instanceof Server;
}

/** Copies a value as JSON would see it, but keeps binary data, dates, maps, sets and cycles. It leaves resources out. */
class Copier {
  hasCalledToJson = false;
  /** @type {Map<object, unknown>} */
  #copies = new Map();
  #bytesLeft;
  #depthMax;

  /**
   * @param {number} bytesMax the size beyond which `copy` throws a RangeError
   * @param {number} [depthMax] Deeper values are left out. With Infinity, `copy` throws if the stack is too small.
   */
  constructor(bytesMax, depthMax = usualDepthMax) {
    this.#bytesLeft = bytesMax;
    this.#depthMax = depthMax;
  }

  /** @param {number} sizeBytes */
  #count(sizeBytes) {
    this.#bytesLeft -= sizeBytes;
    if (this.#bytesLeft < 0) throw new RangeError('it is too large');
  }

  /**
   * @param {any} value
   * @param {number} [depth]
   * @returns {unknown}
   */
  copy(value, depth = 0) {
    this.#count(valueBytes + (typeof value === 'string' ? value.length : 0));
    if (typeof value === 'function' || typeof value === 'symbol') return undefined;
    if (depth > this.#depthMax) {
      return warnOnce('limit_reached', `limit reached: values nested over ${this.#depthMax} deep are not copied`);
    }
    if (typeof value !== 'object' || value === null || types.isDate(value)) return value;
    if (ArrayBuffer.isView(value) || types.isArrayBuffer(value)) {
      this.#count(value.byteLength);
      return value;
    }
    if (this.#copies.has(value)) return this.#copies.get(value);
    const source = typeof value.toJSON === 'function' ? value.toJSON() : value;
    this.hasCalledToJson ||= source !== value;
    /** @type {(item: unknown) => unknown} */
    const copyItem = (item) => this.copy(item, depth + 1);
    if (typeof source !== 'object' || source === null) return copyItem(source);
    if (types.isBoxedPrimitive(source)) return copyItem(source.valueOf());
    if (isResource(source)) return undefined;
    /** @type {any} */
    const copy = types.isMap(source) ? new Map() : types.isSet(source) ? new Set()
      : Array.isArray(source) ? [] : { __proto__: null };
    this.#copies.set(value, copy);
    if (types.isMap(source)) for (const [key, item] of source) copy.set(copyItem(key), copyItem(item));
    else if (types.isSet(source)) for (const item of source) copy.add(copyItem(item));
    else if (Array.isArray(source)) for (const item of source) copy.push(copyItem(item));
    else for (const [key, item] of Object.entries(source)) if (typeof item !== 'function') copy[key] = copyItem(item);
    return copy;
  }
}

/** @type {(value: unknown, bytesMax?: number) => Buffer} */
function pack(value, bytesMax = Infinity) {
  return (bytesMax === Infinity && packPlain(value)) || v8.serialize(new Copier(bytesMax).copy(value));
}

/** @type {(bytes: Buffer) => any} */
const unpack = (bytes) => v8.deserialize(bytes);

/**
 * The first argument is a value of its own, and the count follows it. Workers of other releases read this layout.
 * @param {unknown[]} args
 */
function packArguments(args) {
  const packed = args.length <= 1 && packPlain(args[0]);
  if (packed) return Buffer.concat([packed, Uint8Array.of(args.length)]);
  const serializer = new v8.DefaultSerializer();
  const copier = new Copier(Infinity);
  serializer.writeHeader();
  serializer.writeValue(copier.copy(args[0]));
  serializer.writeUint32(args.length);
  for (const argument of args.slice(1)) serializer.writeValue(copier.copy(argument));
  return serializer.releaseBuffer();
}

/** @param {Buffer} bytes */
function unpackArguments(bytes) {
  const deserializer = new v8.DefaultDeserializer(bytes);
  deserializer.readHeader();
  const args = [deserializer.readValue()];
  const count = deserializer.readUint32();
  while (args.length < count) args.push(deserializer.readValue());
  return args.slice(0, count);
}

exports.Copier = Copier;
exports.isResource = isResource;
exports.nameOfNamespace = nameOfNamespace;
exports.nameOfRoom = nameOfRoom;
exports.namesOfRooms = namesOfRooms;
exports.pack = pack;
exports.packArguments = packArguments;
exports.roomOfName = roomOfName;
exports.unpack = unpack;
exports.unpackArguments = unpackArguments;
