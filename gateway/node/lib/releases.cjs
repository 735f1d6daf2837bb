// Which releases of socket.io this package supports, and how it extends their classes.
'use strict';
const { readFileSync } = require('node:fs');
const path = require('node:path');

// The package uses private members of the application's own copy of socket.io, for which there are no types.
/** @typedef {any} Server */
/** @typedef {any} Namespace */
/** @typedef {any} Socket */
/** @typedef {any} Engine */
/** @typedef {import('node:http').IncomingMessage & { _query: Record<string, string>, res: any }} Request */

const supported = 'socket.io-gossamer needs socket.io 4.6 or a later 4.x';

/**
 * @param {NodeJS.Module | undefined} loaded
 * @returns {string | undefined} the release, if this is the main file of socket.io
 */
function versionOf(loaded) {
  if (typeof loaded?.exports !== 'function' || !/[\\/](dist|lib)[\\/]index\.js$/.test(loaded.filename)) return undefined;
  if (!Object.hasOwn((loaded.exports.Server ?? loaded.exports).prototype ?? {}, 'attachServe')) return undefined;
  return JSON.parse(readFileSync(path.join(loaded.filename, '../../package.json'), 'utf8')).version;
}

/**
 * @param {string} version
 * @param {NodeJS.Module} loaded
 */
function checkVersion(version, { filename }) {
  const [major, minor] = version.split('.').map(Number);
  if (major === 4 && minor >= 6) return;
  throw new Error(`${supported}, but this application has ${version} in ${path.join(filename, '../..')}. `
    + 'If a framework brings that release, "overrides" in package.json can replace it');
}

/** @param {Server} io */
function checkServer(io) {
  if (typeof io?.attachServe !== 'function') throw new TypeError('socket.io-gossamer: attach() needs a Socket.IO server');
  for (const loaded of Object.values(require.cache ?? {})) {
    const version = versionOf(loaded);
    if (loaded && version && io instanceof (loaded.exports.Server ?? loaded.exports)) checkVersion(version, loaded);
  }
  // In a bundle, only its features show the release.
  if (!io.initEngine || !io.sockets._createSocket) throw new Error(`${supported}, but this application has another release`);
  if (io.engine && io.engine !== io.eio) throw new Error('socket.io-gossamer cannot replace an engine such as uWebSockets.js');
  if (io.engine?.clientsCount > 0) throw new Error('socket.io-gossamer: call attach() before the first client connects');
}

/**
 * Replaces a method by one that can call the original.
 * @param {any} owner
 * @param {string} name
 * @param {(self: any, original: Function, args: any[]) => unknown} replacement
 */
function wrap(owner, name, replacement) {
  const original = owner[name];
  owner[name] = function (/** @type {unknown[]} */ ...args) {
    return replacement(this, original, args);
  };
}

/** @type {WeakSet<object>} */
const extended = new WeakSet();

/**
 * Changes the class of an object, unless that has been done.
 * @param {object} instance
 * @param {(prototype: any) => void} change
 */
function extendClassOf(instance, change) {
  const prototype = Object.getPrototypeOf(instance);
  if (extended.has(prototype)) return;
  extended.add(prototype);
  change(prototype);
}

module.exports = { checkServer, checkVersion, extendClassOf, versionOf, wrap };
