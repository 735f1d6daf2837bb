// The forms in which the application's names and values reach the child and other processes.
'use strict';
const { createHash, randomUUID } = require('node:crypto');
const { types } = require('node:util');
const v8 = require('node:v8');

const roomLengthMax = 8192;
const depthMax = 512;
const needsEscape = /^\0|\p{Surrogate}/u;

/** @type {WeakMap<object, string>} */
const objectNames = new WeakMap();
/** @type {(text: string) => string} */
const digestOf = (text) => createHash('sha256').update(text, 'utf16le').digest('base64url');

/**
 * Socket.IO takes any value for a room, and tells 7 from '7'. Such a name begins with a NUL character.
 * @param {any} room
 * @returns {string}
 */
function nameOfRoom(room) {
  if (typeof room === 'string') {
    if (room.length > roomLengthMax) return `\0hash ${digestOf(room)}`;
    return needsEscape.test(room) ? `\0${JSON.stringify(room)}` : room;
  }
  if (Object(room) !== room) return `\0${String(room)}${typeof room === 'bigint' ? 'n' : ''}`;
  if (!objectNames.has(room)) objectNames.set(room, `\0object ${randomUUID()}`);
  return String(objectNames.get(room));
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

/**
 * Copies a value as JSON would see it, but keeps binary data, dates, maps, sets and cycles.
 * @param {any} value
 * @param {Map<object, unknown>} copies
 * @param {number} depth
 * @returns {unknown}
 */
function plainCopy(value, copies, depth) {
  if (typeof value === 'function' || typeof value === 'symbol' || depth > depthMax) return undefined;
  if (typeof value !== 'object' || value === null) return value;
  if (ArrayBuffer.isView(value) || types.isArrayBuffer(value) || types.isDate(value)) return value;
  if (copies.has(value)) return copies.get(value);
  const source = typeof value.toJSON === 'function' ? value.toJSON() : value;
  /** @type {(item: unknown) => unknown} */
  const inner = (item) => plainCopy(item, copies, depth + 1);
  if (typeof source !== 'object' || source === null) return inner(source);
  /** @type {any} */
  const copy = types.isMap(source) ? new Map() : types.isSet(source) ? new Set()
    : Array.isArray(source) ? [] : { __proto__: null };
  copies.set(value, copy);
  if (types.isMap(source)) for (const [key, item] of source) copy.set(inner(key), inner(item));
  else if (types.isSet(source)) for (const item of source) copy.add(inner(item));
  else if (Array.isArray(source)) for (const item of source) copy.push(inner(item));
  else for (const [key, item] of Object.entries(source)) if (typeof item !== 'function') copy[key] = inner(item);
  return copy;
}

/** @type {(value: unknown) => Buffer} */
const pack = (value) => v8.serialize(plainCopy(value, new Map(), 0));
/** @type {(bytes: Buffer) => any} */
const unpack = (bytes) => v8.deserialize(bytes);

module.exports = { nameOfNamespace, nameOfRoom, namesOfRooms, pack, roomOfName, unpack };
