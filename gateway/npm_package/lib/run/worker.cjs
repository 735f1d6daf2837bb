// Lets a worker of `gossamer run` report to its primary, and follow its orders.
'use strict';
const { setImmediate, setTimeout } = require('node:timers');
const { inspect } = require('node:util');
const { borrow, endLoans } = require('./borrowed_ports.cjs');
const { receive, send } = require('./messages.cjs');
const { listeningServers, statusOf, watchPorts } = require('./status.cjs');
const { wrap } = require('../base/internals.cjs');
const { progressListeners } = require('../base/progress.cjs');
const { groupSignalMs, reportMs, spreadMs, stopMs } = require('../base/timeouts.cjs');
const { withCode } = require('../base/warnings.cjs');
const { findAddon } = require('../child/program.cjs');
const { cluster, noteRun } = require('../process/groups.cjs');
const { delayStops, updateListeners, watchProcess } = require('../process/shutdown.cjs');
const { listeners, retire, stopState } = require('../process/stop.cjs');

/** The time for a handover after the primary was killed. */
const orphanSeconds = 30;
const outputLengthMax = 8192;

/** The end of what the application has written to stderr, or its uncaught exception. */
let output = '';
/** The calls of `listen` and `bind` that wait for the primary's answer. */
let queryCount = 0;
let isSignalled = false;
let isStopping = false;

/**
 * A process ends when it has nothing left to do, as after a start that has failed. The channel to the primary must not prevent
 * that, but a shared port depends on it. After a signal, an application may only close its servers, and expect to end then.
 */
function updateChannel() {
  if (!isSignalled && queryCount + listeningServers().length > 0) process.channel?.ref();
  else process.channel?.unref();
}

function report() {
  const status = statusOf(isSignalled);
  if (status.exitCode) send(process, { type: 'output', text: output });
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
  if (cluster.worker?.exitedAfterDisconnect && stopState.phase === 'serving' && !isSignalled) {
    retireAndStop({ defaultDrainMs: 0, spreadMs });
  }
  addon?.endAfterParent(orphanSeconds); // Linux forgets this whenever the process changes its user.
  updateChannel();
  report();
  setTimeout(reportRegularly, reportMs, addon).unref();
}

/** @param {NodeJS.Signals} signal */
function stop(signal) {
  if (isStopping) return;
  isStopping = true;
  const raise = () => stopState.signalPhase === 'awaited' && process.kill(process.pid, signal);
  setTimeout(() => setImmediate(raise), groupSignalMs);
}

/** @param {import('../process/stop_state.cjs').Order} order */
const retireAndStop = (order) => retire(order).then(() => stop('SIGTERM'));

/** @param {import('../process/stop_state.cjs').StopState['plan']} plan */
function follow(plan) {
  stopState.plan = plan;
  updateListeners();
}

/** A signal may wait for the worker's work, so this watches the events that reach the application. */
function watchSignals() {
  wrap(process, 'emit', (_, emit, args) => {
    if (args[0] === 'SIGTERM' || args[0] === 'SIGINT') {
      isSignalled = true;
      updateChannel();
      report();
    }
    return emit.apply(process, args);
  });
  // These are meant for the primary, even if the whole group gets them.
  for (const signal of ['SIGHUP', 'SIGUSR2']) process.on(signal, () => {});
  delayStops();
  watchProcess();
  follow({ stopMs, ignoresListener: false });
}

/** A new `run` needs the ports of one that was killed. The listeners of `disconnect` may run much later than this. */
function watchPrimary() {
  wrap(process, 'emit', (_, emit, args) => {
    if (args[0] === 'disconnect') endLoans();
    return emit.apply(process, args);
  });
}

function watchQueries() {
  wrap(cluster, '_getServer', (_, getServer, [server, options, done]) => {
    queryCount++;
    updateChannel();
    return getServer.call(cluster, server, options, (/** @type {unknown[]} */ ...answer) => {
      queryCount--;
      return done(...answer);
    });
  });
}

/** Lets `reload` show why the worker has ended, also if the application prints its error and exits by itself. */
function watchErrors() {
  wrap(process.stderr, 'write', (stream, write, args) => {
    if (typeof args[0] === 'string') output = (output + args[0]).slice(-outputLengthMax);
    return write.apply(stream, args);
  });
  process.on('uncaughtExceptionMonitor', (error) => { output = inspect(error).slice(0, outputLengthMax); });
  process.on('exit', () => send(process, { type: 'output', text: output }));
}

function followPrimary() {
  noteRun();
  cluster.fork = cluster.setupPrimary = cluster.setupMaster = () => {
    throw withCode('second_primary', new Error('socket.io-gossamer: `gossamer run` is the primary; give it your workers\' file'));
  };
  listeners.watch();
  watchSignals();
  watchPrimary();
  watchQueries();
  watchPorts(report);
  watchErrors();
  receive(process, (message, handle) => {
    if (message.type === 'lend') borrow(message, handle);
    if (message.type === 'endLoans') endLoans();
    if (message.type === 'plan') follow(message.plan);
    if (message.type === 'stop') stop(message.signal);
    if (message.type === 'retire') retireAndStop(message);
  });
  progressListeners.add((isMidTurn) => isMidTurn && report());
  reportRegularly(findAddon());
}

module.exports = { followPrimary };
