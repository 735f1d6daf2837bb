// Warns when the preload serves no server, because a launcher, a bundler or a loader has kept socket.io out of its sight.
//
// The application's other Node programs may inherit the preload. They get no warning, and must find the preload from any folder.
'use strict';
const channels = require('node:diagnostics_channel');
const { createRequire } = require('node:module');
const { Server } = require('node:net');
const path = require('node:path');
const { setTimeout } = require('node:timers');
const { isMainThread } = require('node:worker_threads');
const { wrap } = require('../base/internals.cjs');
const { foreignRuntime } = require('../base/node_version.cjs');
const { warn } = require('../base/warnings.cjs');

/** Spares a false warning to an application that loads socket.io or calls `attach` shortly after its start. */
const launchWaitMs = 2000;
const preloadOption = /(?<=(?:^|\s)(?:-r|--require|--import)[\s=]+)("(?:[^"\\]|\\.)*"|\S+)/g;
const optionsAdvice = 'start it with NODE_OPTIONS="-r socket.io-gossamer/register"';
const attachAdvice = 'call attach(io) of socket.io-gossamer, and keep that package outside the bundle';

let hasServer = false;
let hasSocketIo = false;
let hasWarned = false;

/** @param {string} advice applies only to Node */
function warnIfUnserved(advice) {
  const text = foreignRuntime() ? `gossamer needs Node, and this is ${foreignRuntime()}` : advice;
  if (!hasServer && !hasWarned) warn('preload_unused', `the preload serves no server in this process. ${text}`);
  hasWarned ||= !hasServer;
}

/**
 * Replaces the preload's name by its full path, wherever other Node programs inherit it.
 * @param {string} preload the full path of register.cjs
 * @returns {{ isInEnvironment: boolean, isInArguments: boolean }}
 */
function pinPreload(preload) {
  const { resolve } = createRequire(path.resolve('any.js'));
  const isPreload = (/** @type {string} */ name) => {
    try {
      return resolve(name) === preload;
    } catch {
      return false;
    }
  };
  const places = { isInEnvironment: false, isInArguments: false };
  const options = process.env.NODE_OPTIONS?.replace(preloadOption, (name) => {
    if (!isPreload(name.replace(/^"|"$/g, ''))) return name;
    places.isInEnvironment = true;
    return /[\s"\\]/.test(preload) ? JSON.stringify(preload) : preload;
  });
  if (places.isInEnvironment) process.env.NODE_OPTIONS = options;
  process.execArgv.forEach((argument, i, execArgv) => {
    const [, flag = '', name] = /^(--require=|--import=)?(.*)$/s.exec(argument) ?? [];
    if (!(flag || ['-r', '--require', '--import'].includes(execArgv[i - 1])) || !isPreload(name)) return;
    places.isInArguments = true;
    execArgv[i] = flag + preload;
  });
  return places;
}

const warnOfBundle = () => warnIfUnserved(`Its socket.io is bundled, or another loader has loaded it: ${attachAdvice}`);

/** @param {any} message */
function onResponse({ request, response }) {
  if (response.statusCode === 200 && /[?&]EIO=\d/.test(request.url)) warnOfBundle();
}

/** @param {import('node:net').Server} server Engine.IO listens to its event `listening` with a bound `init`. */
const hasEngine = (server) => server.listeners('listening').some(({ name }) => name === 'bound init');

/**
 * Warns later if a server has an engine that the preload has not seen. The application may still call `attach`.
 * @param {import('node:net').Server} server
 */
function checkLater(server) {
  setTimeout(() => {
    if (hasEngine(server)) warnOfBundle();
  }, launchWaitMs).unref();
}

/** @param {string} preload the full path of register.cjs */
function watchPreload(preload) {
  const { isInEnvironment, isInArguments } = pinPreload(preload);
  if (!isMainThread) return;
  channels.subscribe('http.server.response.finish', onResponse);
  // Bun's HTTP server has its own `listen`.
  wrap((process.versions.bun ? require('node:http').Server : Server).prototype, 'listen', (server, listen, args) => {
    if (!hasServer) checkLater(server);
    return listen.apply(server, args);
  });
  if (isInEnvironment || !isInArguments) return;
  let hasPassedItOn = false;
  channels.subscribe('tracing:child_process.spawn:end', (/** @type {any} */ { process: child }) => {
    if (child.spawnargs.some((/** @type {string} */ argument) => argument.endsWith(preload))) hasPassedItOn = true;
    else if (/(^|[\\/])node[^\\/]*$/.test(child.spawnfile)) setTimeout(warnOfLauncher, launchWaitMs).unref();
  });
  function warnOfLauncher() {
    if (hasSocketIo) return;
    warnIfUnserved(`It has started another Node program without the preload. If that has the server, ${optionsAdvice}`);
  }
  process.on('exit', (exitCode) => {
    const hasFailedToStart = hasSocketIo && exitCode !== 0;
    if (hasPassedItOn || process.send || hasFailedToStart) return;
    warnIfUnserved(`If a launcher starts the application, ${optionsAdvice}. If socket.io is bundled, ${attachAdvice}`);
  });
}

function noteSocketIo() {
  hasSocketIo = true;
}

function noteServer() {
  if (hasServer) return;
  hasServer = true;
  channels.unsubscribe('http.server.response.finish', onResponse);
}

module.exports = { hasEngine, noteServer, noteSocketIo, watchPreload };
