// Finds out what a worker of `gossamer run` serves, for its reports to the primary.
'use strict';
const { Server } = require('node:net');
const { expectsPeers } = require('./worker_count.cjs');
const { wrap } = require('../base/internals.cjs');
const { findAddon } = require('../child/program.cjs');
const { textOfAddress } = require('../process/groups.cjs');
const { listeners, servingIntegrations, servingState } = require('../process/stop.cjs');
const { hasEngine } = require('../process/unserved.cjs');

/** @type {Set<Server>} the servers that have listened. Their event `close` waits for the last connection. */
const servers = new Set();
let hasCalledListen = false;
let hasListened = false;

const listeningServers = () => [...servers].filter(({ listening }) => listening);

/** @param {() => void} onFirstCall is called at the application's first call of `listen` */
function watchPorts(onFirstCall) {
  wrap(Server.prototype, 'listen', (server, listen, args) => {
    server.once('listening', () => {
      hasListened = true;
      servers.add(server.once('close', () => servers.delete(server)));
    });
    if (!hasCalledListen) process.nextTick(onFirstCall);
    hasCalledListen = true;
    return listen.apply(server, args);
  });
}

/** The addresses of the Socket.IO servers that gossamer could serve, but has not seen. */
function unservedAddresses() {
  const servedServers = servingIntegrations().flatMap(({ lifetime }) => [...lifetime.engines.values()]);
  return listeningServers().filter((server) => hasEngine(server) && !servedServers.includes(server) && findAddon())
    .map((server) => textOfAddress(server.address() ?? ''));
}

/** @type {(isSignalled: boolean) => import('./messages.cjs').Status} */
function statusOf(isSignalled) {
  const { servers: serverCount, isReady, keys, clients } = servingState();
  const ports = listeningServers().length;
  const hasLostPort = (hasListened && ports === 0) || listeners.hasLeft
    || servingIntegrations().some(({ lifetime }) => lifetime.hasLostPort);
  const hasAffinity = servingIntegrations().some(({ affinity }) => affinity);
  return {
    isReady: ports > 0 && !hasLostPort && (isReady || !serverCount), isSignalled, hasCalledListen, hasLostPort,
    expectsPeers: expectsPeers(process.env) || hasAffinity, hasAffinity, canBorrow: true,
    hasDebugger: process.features.inspector && require('node:inspector').url() !== undefined,
    exitCode: Number(process.exitCode ?? 0), addresses: listeners.addresses, unserved: unservedAddresses(),
    ports, servers: serverCount, keys, clients,
  };
}

module.exports = { listeningServers, statusOf, watchPorts };
