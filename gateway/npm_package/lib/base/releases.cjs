// Finds the copies of socket.io that a process loads, and says which releases this package supports.
'use strict';
const { readFileSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');
const { wrap } = require('./internals.cjs');
const { withCode } = require('./warnings.cjs');

/** @param {(loadedModule: NodeJS.Module | undefined) => void} visit gets the modules that are loaded, and each later one */
function watchModules(visit) {
  Object.values(require.cache ?? {}).forEach(visit);
  wrap(Module.prototype, 'load', (loadingModule, original, args) => {
    const result = original.apply(loadingModule, args);
    visit(loadingModule);
    return result;
  });
}

/**
 * @param {NodeJS.Module | undefined} library
 * @returns {string | undefined} the release, if this is the main file of socket.io
 */
function versionOf(library) {
  if (typeof library?.exports !== 'function' || !/[\\/](dist|lib)[\\/]index\.js$/.test(library.filename)) return undefined;
  if (!Object.hasOwn((library.exports.Server ?? library.exports).prototype ?? {}, 'serveClient')) return undefined;
  return JSON.parse(readFileSync(path.join(library.filename, '../../package.json'), 'utf8')).version;
}

/** @param {string} version */
function isSupported(version) {
  const [major, minor] = version.split('.').map(Number);
  return major === 4 && minor >= 6;
}

/**
 * @param {string} version
 * @param {NodeJS.Module} library
 */
function checkVersion(version, { filename }) {
  if (isSupported(version)) return;
  throw withCode('unsupported_release',
    new Error(`socket.io-gossamer needs socket.io 4.6 or a later 4.x, but this application has ${version} in `
    + `${path.join(filename, '../..')}. If a framework brings that release, "overrides" in package.json can replace it`));
}

/**
 * The release of a bundled socket.io is unknown, so only its private members are checked.
 * @param {import('./internals.cjs').Server} io
 */
function checkRelease(io) {
  if (typeof io?.serveClient !== 'function') {
    throw withCode('invalid_argument', new TypeError('socket.io-gossamer: attach() needs a Socket.IO server'));
  }
  for (const library of Object.values(require.cache ?? {})) {
    const version = versionOf(library);
    if (library && version && io instanceof (library.exports.Server ?? library.exports)) checkVersion(version, library);
  }
}

module.exports = { checkRelease, checkVersion, isSupported, versionOf, watchModules };
