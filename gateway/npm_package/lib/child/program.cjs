// Finds the gossamer program, and loads the addon beside it.
'use strict';
const { existsSync, readFileSync, realpathSync } = require('node:fs');
const path = require('node:path');
const { getSystemErrorName } = require('node:util');
const { adviceForVariable } = require('./ignored_options.cjs');
const { limitWarnings, refuseSetting, withCode } = require('../base/warnings.cjs');

/**
 * @typedef {object} Addon See gateway/program/npm_child/descriptors_addon.cpp.
 * @property {(isPacket: number, fds: Buffer) => number} pair
 * @property {(path: Buffer) => number} connect
 * @property {(socket: number, fd: number, data: Buffer) => number} send
 * @property {(target: { buffer: ArrayBuffer }) => number} share
 * @property {(socket: number) => number} unread
 * @property {(socket: number, sizeBytes: number) => number} setBuffer
 * @property {(fd: number) => number} close
 * @property {(socket: number, events: number, timeoutMs: number) => number} wait
 * @property {(signal: number, seconds: number) => number} guard
 * @property {(pid: number) => number} reap
 * @property {(seconds: number) => number} endAfterParent
 * @typedef {{ path: string, addon: Addon }} Program
 */

/** @type {Program | undefined} */
let cachedProgram;

const architectures = ['x64', 'arm64'];
const warnOfWebSocket = limitWarnings('no_descriptors', 'WebSockets');

/** @param {string} architecture */
const packageFor = (architecture) => `socket.io-gossamer-linux-${architecture}`;

/**
 * Tools such as Next and Nitro deploy only the files that they can trace, so the names are literals. Each package's main file
 * names its other files; see deploy/make-npm.sh.
 * @param {string} architecture
 * @returns {string | number | undefined} a path, a bundler's id for the module, or nothing if the package is missing
 */
function mainFileFor(architecture) {
  try {
    if (architecture === 'x64') return require.resolve('socket.io-gossamer-linux-x64');
    if (architecture === 'arm64') return require.resolve('socket.io-gossamer-linux-arm64');
  } catch {
    // `missingPackageText` explains the failure.
  }
  return undefined;
}

function missingPackageText() {
  if (!architectures.includes(process.arch)) {
    return `no package has the gossamer program for this Node's architecture, ${process.arch}. `
      + `Use a Node for ${architectures.join(' or ')}, or build the program and set GOSSAMER_PROGRAM`;
  }
  const [otherPackage] = architectures.filter(mainFileFor).map(packageFor);
  return `the package ${packageFor(process.arch)}, which has the gossamer program, is not installed. `
    + (otherPackage ? `${otherPackage} is for another architecture, and can stay beside it. ` : '')
    + `Install this release's .tgz file, which \`deploy/package.sh --npm\` builds on an ${process.arch} machine, `
    + 'or set GOSSAMER_PROGRAM';
}

function installedPath() {
  const mainFile = mainFileFor(process.arch);
  if (typeof mainFile === 'string' && path.isAbsolute(mainFile)) return path.join(mainFile, '../bin/gossamer');
  const text = mainFile === undefined ? missingPackageText()
    : 'a bundle cannot contain the gossamer program. Keep socket.io-gossamer outside it, in Next with serverExternalPackages';
  throw withCode('program_missing', new Error(`socket.io-gossamer: ${text}`));
}

/** @returns {Program} */
function findProgram() {
  if (cachedProgram) return cachedProgram;
  const program = process.env.GOSSAMER_PROGRAM || installedPath();
  if (process.env.GOSSAMER_PROGRAM && !existsSync(program)) {
    refuseSetting('program_unusable',
      new Error(`socket.io-gossamer: cannot use the program ${program}: GOSSAMER_PROGRAM names a file that does not exist`));
  }
  const addonModule = { exports: /** @type {Addon} */ ({}) };
  try {
    process.dlopen(addonModule, path.join(realpathSync(program), '../gossamer-descriptors.node'));
    if (!addonModule.exports.share) throw new Error('this program and the package are of different releases');
  } catch (cause) {
    throw withCode('program_unusable',
      new Error(`socket.io-gossamer: cannot use the program ${program}: ${/** @type {Error} */ (cause).message}`, { cause }));
  }
  cachedProgram = { path: path.resolve(program), addon: addonModule.exports };
  return cachedProgram;
}

/** Returns nothing where gossamer cannot run. */
function findAddon() {
  try {
    return process.platform === 'linux' ? findProgram().addon : undefined;
  } catch {
    return undefined;
  }
}

/** @returns {NodeJS.ProcessEnv} the environment without the variables that only this package reads */
function commandEnvironment() {
  const ownNames = ['GOSSAMER_AFFINITY', 'GOSSAMER_BROADCASTS', 'GOSSAMER_GROUP', 'GOSSAMER_HOST_OPS_LISTEN', 'GOSSAMER_PROGRAM',
    'GOSSAMER_WORKER_SLOT'];
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !ownNames.includes(name)));
}

/** @returns {NodeJS.ProcessEnv} the child's environment. It also lacks the ignored variables, so they cannot stop its start. */
function programEnvironment() {
  return Object.fromEntries(Object.entries(commandEnvironment()).filter(([name]) => !adviceForVariable(name)));
}

/**
 * @param {Addon} addon
 * @param {'stream' | 'packet'} type
 * @returns {Int32Array} the descriptors of two connected sockets
 */
function socketPair(addon, type) {
  const fds = new Int32Array(2);
  const errno = addon.pair(type === 'packet' ? 1 : 0, Buffer.from(fds.buffer));
  if (errno) {
    throw withCode('no_descriptors', new Error(`socket.io-gossamer: cannot make a socket pair: ${getSystemErrorName(errno)}`));
  }
  return fds;
}

/**
 * Sends one end of a new stream pair for a WebSocket.
 * @param {Addon} addon
 * @param {(fd: number) => number} send returns 0 or a negative errno
 * @param {(fd: number) => void} use gets the other end, unless the result is negative
 */
function sendPair(addon, send, use) {
  let pair;
  try {
    pair = socketPair(addon, 'stream');
  } catch (failure) {
    warnOfWebSocket(`cannot pass a WebSocket to a gossamer process: ${/** @type {Error} */ (failure).message}`);
    return -1;
  }
  const result = send(pair[1]);
  addon.close(pair[1]);
  if (result === 0) use(pair[0]);
  else addon.close(pair[0]);
  return result;
}

/** @param {number} pid */
function isAlive(pid) {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    return existsSync(`/proc/${pid}`); // The read also fails if no descriptor is free.
  }
}

module.exports = { commandEnvironment, findAddon, findProgram, isAlive, programEnvironment, sendPair, socketPair };
