// An application that keeps its games in a Map. APP_SETTINGS has its settings as JSON; README.md lists them.
'use strict';
const cluster = require('node:cluster');
const { once } = require('node:events');
const { appendFileSync, existsSync, readFileSync } = require('node:fs');
const { setTimeout: delay } = require('node:timers/promises');
const { closeUnansweredConnections } = require('../../../gateway/npm_package/lib/run/unanswered_connections.cjs');
const { socketIoPackage } = require('../variant.cjs');
const { attach, offerServers, pid, settings } = require('../workers/control.cjs');
const { runInWorkers } = require('../workers/primary.cjs');
const { createSite } = require('./site.cjs');
require('./rules.cjs');

const retirement = settings.retires && require('../../../gateway/npm_package/lib/process/stop.cjs');
if (retirement) retirement.listeners.watch();

const databaseMs = 50;
const games = new Map();
const journal = [];
/** A case may set the functions `load`, `save` and `restore`, which run before the application's own. */
const hooks = {};

/** The subject is a socket's id or a key. All processes of a machine share the clock. */
const record = (subject, kind, value) => void journal.push({ subject, kind, value, pid, time: process.hrtime.bigint() });
const movesOf = (game) => games.get(String(game)) ?? games.set(String(game), []).get(String(game));
const fileOf = (game) => `${settings.storage}/${encodeURIComponent(game)}`;

/** The header x-refuse names a check and the process in which it fails. */
const refuses = (check, { headers }) => headers['x-refuse'] === `${check} ${pid}`;

function admit(socket, next) {
  attach(socket.nsp.server).setUser(socket, socket.handshake.auth.user);
  record(socket.id, 'middleware');
  const isRefused = refuses('middleware', socket.handshake) || socket.handshake.auth.isBanned;
  next(isRefused ? Object.assign(new Error('not welcome'), { data: { pid } }) : undefined);
}

async function onConnection(socket) {
  const { id, data } = socket;
  record(id, 'connection');
  socket.on('disconnect', (reason) => record(id, 'disconnect', reason));
  socket.on('error', (error) => record(id, 'error', error.message));
  socket.on('worker', (ack) => ack(pid));
  socket.on('echo', (value, ack) => ack(value));
  socket.on('note', (value) => record(id, 'note', value));
  socket.on('colour', (colour) => record(id, 'colour', colour));
  socket.on('create', (code, ack) => ack({ code }));
  socket.on('quit', () => socket.emit('farewell', pid) && socket.disconnect());
  socket.on('login', async (user, ack) => {
    await delay(databaseMs);
    record(id, 'login', data.user = user);
    ack(pid);
  });
  socket.on('join', (game, ack) => {
    record(id, 'join', data.user);
    socket.join(String(game));
    ack?.(pid);
  });
  socket.on('play', (game, move, ack) => {
    const count = movesOf(game).push(move);
    if (settings.storage) appendFileSync(fileOf(game), `${move}\n`);
    socket.emit('played', move);
    ack?.(count);
  });
  await delay(databaseMs);
  socket.on('late', (_, ack) => ack(pid));
}

const handover = {
  async save(key) {
    record(key, 'save');
    await hooks.save?.(key);
    return games.get(key);
  },
  async restore(key, moves) {
    record(key, 'restore');
    await hooks.restore?.(key);
    games.set(key, moves);
  },
};

async function load(key, signal) {
  record(key, 'load');
  await hooks.load?.(key, signal);
  if (existsSync(fileOf(key))) games.set(key, readFileSync(fileOf(key), 'utf8').split('\n').slice(0, -1));
}

function rulesOf({ saves, storage, affinity }) {
  return saves || storage ? { ...saves && handover, ...storage && { load }, ...affinity } : affinity;
}

async function serve() {
  const { Server } = require(socketIoPackage);
  const server = createSite(settings, { movesOf, record });
  const io = new Server(server, {
    allowRequest: (request, done) => done(null, !refuses('allowRequest', request)),
    parser: settings.msgpack && require('socket.io-msgpack-parser'),
    ...settings.options,
  });
  const gossamer = attach(io, { affinity: rulesOf(settings) });
  gossamer.on('keyLost', (key) => record(key, 'keyLost', games.delete(key)));
  io.engine.use((request, _, next) => {
    request.checkedBy = pid;
    next(refuses('engine', request) ? new Error('not welcome') : undefined);
  });
  for (const nsp of [io, io.of('/side'), io.of(/^\/game-/)]) nsp.use(admit).on('connection', onConnection);
  await once(server.listen(settings.port, '127.0.0.1'), 'listening');
  offerServers({ io, servers: [io], server, gossamer, games, hooks, journal, record, ...retirement, ...globalThis.ruleProbes });
}

cluster.on('fork', (worker) => closeUnansweredConnections(worker.process)); // As `gossamer run` does.
runInWorkers(serve);
