// The preload: `node -r socket.io-gossamer/register app.js` runs each Socket.IO server of the process on gossamer.
//
// A framework may bring its own socket.io, so this changes every copy that is loaded. Its ES module imports the same file.
'use strict';
const Module = require('node:module');
const { attach } = require('./index.cjs');
const { warn } = require('./lib/program.cjs');
const { checkVersion, versionOf, wrap } = require('./lib/releases.cjs');

/** @param {NodeJS.Module | undefined} loaded */
function prepare(loaded) {
  const version = versionOf(loaded);
  if (!loaded || !version) return;
  const { prototype } = loaded.exports.Server ?? loaded.exports;
  for (const name of ['attach', 'listen']) {
    wrap(prototype, name, (io, original, args) => {
      checkVersion(version, loaded);
      attach(io);
      return original.apply(io, args);
    });
  }
  wrap(prototype, 'bind', (io, original, args) => {
    if (args[0] !== io.eio) warn('this server has an engine of its own, such as uWebSockets.js, which gossamer does not replace');
    return original.apply(io, args);
  });
}

if (/\bjest(\.js)?$/.test(process.argv[1] ?? '') || process.env.JEST_WORKER_ID) {
  warn('Jest loads modules by itself, so a server within a test runs on gossamer only if it calls attach(io)');
}
Object.values(require.cache).forEach(prepare);
wrap(Module.prototype, 'load', (loading, original, args) => {
  const result = original.apply(loading, args);
  prepare(loading);
  return result;
});
