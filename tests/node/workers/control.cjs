// Lets the test run functions in a process of the application, over a Unix socket in the test's private folder.
'use strict';
const cluster = require('node:cluster');
const fs = require('node:fs');
const v8 = require('node:v8');
const vm = require('node:vm');
const { WebSocket } = require('ws');
const { isControl } = require('../variant.cjs');
const { redisSynced } = require('./plain.cjs');

const settings = JSON.parse(process.env.APP_SETTINGS);
// The test knows a process in another pid namespace by the pid of its `unshare`.
const pid = Number(process.env.APP_PID ?? process.pid);

/** The package is loaded at the first call, so that a plain application never has it. */
const load = () => require('../../../gateway/npm_package/index.cjs');
const attach = (...args) => load().attach(...args);

/** Tells `dial` which process has accepted the connection. */
const answerPid = (_, response) => response.writeHead(204, { 'x-pid': pid }).end();

/** Blocks the event loop until the file exists, or for `ms`. */
function block(file, ms) {
  const cell = new Int32Array(new SharedArrayBuffer(4));
  fs.writeSync(1, `${pid} is blocked until ${file} exists\n`);
  for (const end = Date.now() + ms; Date.now() < end && !fs.existsSync(file);) Atomics.wait(cell, 0, 0, 10);
}

/** Makes this process known to the test, whose functions get `scope` with the common members. Returns the connection. */
function offer(scope) {
  const evaluate = (source, args) => vm.runInThisContext(source)(scope, ...args);
  const socketOf = (id) => scope.io.sockets.sockets.get(id);
  Object.assign(scope, { attach, block, cluster, evaluate, fs, load, socketOf, exits: {}, notes: [] });
  cluster.on('exit', (worker, code, signal) => { scope.exits[worker.process.pid] = { code, signal }; });
  const control = new WebSocket(`ws+unix://${settings.control}:/${pid}`).on('message', async (message) => {
    const { number, source, args } = v8.deserialize(message);
    try {
      control.send(v8.serialize({ number, value: await evaluate(source, args) }));
    } catch (failure) {
      control.send(v8.serialize({ number, failure: failure.stack }));
    }
  });
  // A test that is killed must not leave its application behind.
  return control.on('close', () => process.exit(1));
}

/** As `offer`, but it adds the handles and the gaps of `scope.servers`. */
function offerServers(scope) {
  const handles = settings.isOrdinary || isControl ? [] : scope.servers.map((io) => attach(io));
  const synced = () => (isControl ? redisSynced() : Promise.all(handles.map((handle) => handle.synced())));
  for (const handle of handles) handle.on('gap', (gap) => scope.gaps.push(gap));
  offer(Object.assign(scope, { handles, synced, gaps: [] }));
}

module.exports = { answerPid, attach, offer, offerServers, pid, settings };
