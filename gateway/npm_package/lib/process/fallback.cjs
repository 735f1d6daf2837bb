// What happens to a server that gossamer cannot serve. A single process runs without gossamer. Workers would silently stop being
// one server, so on Linux they throw unless the application has an adapter of its own. On a developer's system they only warn,
// because a worker cannot tell whether it is the only one.
'use strict';
const { setImmediate } = require('node:timers');
const { hasCluster, isUnderRun, isWorker } = require('./groups.cjs');
const { inspect, namespacesOf, wrap } = require('../base/internals.cjs');
const { foreignRuntime } = require('../base/node_version.cjs');
const { warnOnce, withCode } = require('../base/warnings.cjs');

/** @typedef {import('../base/internals.cjs').Server} Server */

/** True if other processes may serve the same clients. Other systems than Linux are for development, in one process. */
const expectsPeers = () => process.platform === 'linux' && hasCluster();

/**
 * @param {Server} io
 * @returns {string} why gossamer cannot serve this server, or an empty string
 */
function obstacleFor(io) {
  if (foreignRuntime()) return `gossamer needs Node, and this is ${foreignRuntime()}`;
  if (process.platform !== 'linux') return 'gossamer runs only on Linux';
  const { missing } = inspect(io);
  return missing.length > 0 ? `this release of socket.io lacks ${missing.join(', ')}, which gossamer needs` : '';
}

/** @type {(io: Server, listener: () => void) => void} calls the listener for the present engine, and for each later one */
function onEngine(io, listener) {
  if (io.engine) listener();
  wrap(io, 'bind', (_, bind, args) => {
    const result = bind.apply(io, args);
    listener();
    return result;
  });
}

/**
 * Calls the listener for each present and each later namespace.
 * @type {(io: Server, listener: (nsp: import('../base/internals.cjs').Namespace) => void) => void}
 */
function onNamespace(io, listener) {
  // An unknown release may lack the private list.
  for (const nsp of namespacesOf(io)?.values() ?? [io.sockets]) listener(nsp);
  io.sockets.prependListener('new_namespace', listener);
}

/**
 * Both in-memory adapters define `restoreSession`, and only warn in `serverSideEmit`. `inspect` cannot name them under Bun, where
 * socket.io overwrites the `constructor` of its servers.
 * @param {Server} io
 */
function hasDefaultAdapter(io) {
  const prototype = io.adapter()?.prototype ?? {};
  return Object.hasOwn(prototype, 'restoreSession') && String(prototype.serverSideEmit).includes('does not support');
}

/** @type {(io: Server, obstacle: string) => void} */
function reportObstacle(io, obstacle) {
  const notice = `${obstacle}, so this server runs without gossamer`;
  const check = () => {
    if (!hasDefaultAdapter(io)) return warnOnce('runs_without_gossamer', notice);
    throw withCode('workers_apart',
      new Error(`socket.io-gossamer: ${obstacle}. Without it, each worker would be a server of its own; set an adapter`));
  };
  if (expectsPeers()) {
    // The application may set its adapter until its server listens, or has its first client.
    onEngine(io, () => {
      io.engine.once('connection', () => setImmediate(check));
      if (io.httpServer?.listening) setImmediate(check);
      else io.httpServer?.once('listening', () => setImmediate(check));
    });
    // A job never has an engine, and must not lose its events in silence.
    setImmediate(() => io.engine || warnOnce('runs_without_gossamer', notice));
  } else if (isWorker && !isUnderRun()) {
    warnOnce('workers_apart', `${notice}. With several workers, clients will fail to connect or miss events, unless you have `
      + 'sticky sessions and an adapter. Run one worker');
  } else {
    warnOnce('runs_without_gossamer', hasCluster() ? `${notice}, and joins no cluster` : notice);
  }
}

module.exports = { expectsPeers, hasDefaultAdapter, obstacleFor, onEngine, onNamespace, reportObstacle };
