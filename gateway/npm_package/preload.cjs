// The preload, which runs each Socket.IO server of the process on gossamer.
//
// A framework may bring its own socket.io, so the preload patches every copy that is loaded. The ES module of socket.io imports
// the same file. Until socket.io is loaded, the preload loads little, because the application's other Node programs may inherit
// it.
'use strict';
const Module = require('node:module');
const path = require('node:path');
const { onConstruction, wrap } = require('./lib/base/internals.cjs');
const { checkVersion, isSupported, versionOf, watchModules } = require('./lib/base/releases.cjs');
const { noteSocketIo, watchPreload } = require('./lib/process/unserved.cjs');
const { warn } = require('./lib/base/warnings.cjs');

/** @param {NodeJS.Module | undefined} loadedModule */
function prepare(loadedModule) {
  if (/\bexpress-session[\\/]index\.js$/.test(loadedModule?.filename ?? '')) {
    require('./lib/process/memory_store.cjs').watchMemoryStore(loadedModule?.exports.MemoryStore);
  }
  const version = versionOf(loadedModule);
  if (!loadedModule || !version) return;
  noteSocketIo();
  const { prototype } = loadedModule.exports.Server ?? loadedModule.exports;
  if (isSupported(version)) return onConstruction(prototype, require('./attach.cjs').attach);
  for (const name of ['attach', 'listen']) wrap(prototype, name, () => checkVersion(version, loadedModule));
}

/** Bun does not show the preload which modules it loads, so the application's socket.io is loaded in advance. */
function loadSocketIo() {
  try {
    Module.createRequire(path.resolve(process.argv[1] ?? 'any.js'))('socket.io');
  } catch {
    // If the process has a server all the same, unserved.cjs warns.
  }
}

if (/\bjest(\.js)?$/.test(process.argv[1] ?? '') || process.env.JEST_WORKER_ID) {
  warn('preload_unused', 'Jest loads modules by itself, so a server within a test runs on gossamer only if it calls attach(io)');
}
watchPreload(path.join(__dirname, 'register.cjs'));
// A server of a cluster would throw under Bun, whereas the preload must only warn there.
if (process.versions.bun && !require('./lib/process/fallback.cjs').expectsPeers()) loadSocketIo();
watchModules(prepare);
