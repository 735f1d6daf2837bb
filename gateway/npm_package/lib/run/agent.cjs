// The preload with which a worker of `gossamer run` reports to its primary, and follows its orders.
//
// The primaries of earlier releases load this file too, so its path must stay.
'use strict';
const { Server } = require('node:net');
const { setImmediate, setTimeout } = require('node:timers');
const { inspect } = require('node:util');
const { isMainThread } = require('node:worker_threads');
const { receive, send } = require('./messages.cjs');
const { wrap } = require('../base/internals.cjs');
const { progressListeners } = require('../base/progress.cjs');
const { withCode } = require('../base/warnings.cjs');
const { findProgram } = require('../child/program.cjs');
const { cluster, noteRun } = require('../process/groups.cjs');
const { listeners, retire, servingState } = require('../process/stop.cjs');
const { groupSignalMs, reportMs, spreadMs } = require('../base/timeouts.cjs');

/** The time for a handover after the primary was killed. */
const orphanSeconds = 30;
const outputLengthMax = 8192;

/** @type {Set<Server>} */
const listeningServers = new Set();
let isSignalled = false;
let isRetiring = false;
let isStopping = false;

function report() {
  const { servers, isReady, keys, clients } = servingState();
  const ports = listeningServers.size;
  const hasDebugger = process.features.inspector && require('node:inspector').url() !== undefined;
  const status = { isReady: ports > 0 && (isReady || !servers), isSignalled, hasDebugger, ports, servers, keys, clients };
  send(process, { type: 'status', status });
}

/** @param {import('../child/program.cjs').Addon} [addon] */
function reportRegularly(addon) {
  // Without its primary, Node ends a worker as soon as its keys allow.
  if (!process.connected && !cluster.worker?.exitedAfterDisconnect) {
    retire({ drainMs: 0, defaultDrainMs: 0, spreadMs: 0 });
    return;
  }
  // `worker.disconnect()` closes the ports, and then waits for all connections. Those of Socket.IO never end by themselves.
  if (process.connected && cluster.worker?.exitedAfterDisconnect && !isRetiring && !isSignalled) {
    retireAndStop({ defaultDrainMs: 0, spreadMs });
  }
  addon?.endAfterParent?.(orphanSeconds); // Linux forgets this whenever the process changes its user.
  report();
  setTimeout(reportRegularly, reportMs, addon).unref();
}

function findAddon() {
  try {
    return process.platform === 'linux' ? findProgram().addon : undefined;
  } catch {
    return undefined;
  }
}

/** @param {NodeJS.Signals} signal */
function stop(signal) {
  if (isStopping) return;
  isStopping = true;
  setTimeout(() => setImmediate(() => isSignalled || process.kill(process.pid, signal)), groupSignalMs);
}

/** @param {Parameters<typeof retire>[0]} order */
function retireAndStop(order) {
  isRetiring = true;
  retire(order).then(() => stop('SIGTERM'));
}

/** A listener of SIGTERM or SIGINT would change what these signals do, so this watches their events. */
function watchSignals() {
  wrap(process, 'emit', (_, emit, args) => {
    if (args[0] === 'SIGTERM' || args[0] === 'SIGINT') {
      isSignalled = true;
      process.channel?.unref(); // An application may only close its servers, and expect to end then.
    }
    return emit.apply(process, args);
  });
  // These are meant for the primary, even if the whole group gets them.
  for (const signal of ['SIGHUP', 'SIGUSR2']) process.on(signal, () => {});
}

function watchPorts() {
  wrap(Server.prototype, 'listen', (server, listen, args) => {
    server.once('listening', () => listeningServers.add(server.once('close', () => listeningServers.delete(server))));
    return listen.apply(server, args);
  });
}

/** Lets `reload` show why the worker has ended, also if the application prints its error and exits by itself. */
function watchErrors() {
  let text = '';
  wrap(process.stderr, 'write', (stream, write, args) => {
    if (typeof args[0] === 'string') text = (text + args[0]).slice(-outputLengthMax);
    return write.apply(stream, args);
  });
  process.on('uncaughtExceptionMonitor', (error) => { text = inspect(error).slice(0, outputLengthMax); });
  process.on('exit', () => send(process, { type: 'output', text }));
}

if (isMainThread && cluster.isWorker) {
  noteRun();
  listeners.watch();
  const position = process.execArgv.indexOf(__filename);
  if (position > 0) process.execArgv.splice(position - 1, 2); // The application's own processes inherit these flags.
  cluster.fork = cluster.setupPrimary = cluster.setupMaster = () => {
    throw withCode('second_primary', new Error('socket.io-gossamer: `gossamer run` is the primary; give it your workers\' file'));
  };
  watchSignals();
  watchPorts();
  watchErrors();
  receive(process, (message) => {
    if (message.type === 'stop') stop(message.signal);
    if (message.type === 'retire') retireAndStop(message);
  });
  progressListeners.add((isMidTurn) => isMidTurn && report());
  reportRegularly(findAddon());
}
