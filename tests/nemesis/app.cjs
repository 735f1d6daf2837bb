// The Socket.IO application that `nemesis.mjs --node` runs under the preload. Its routes are those that the nemesis calls in
// backend mode, and its side channel has the same port for UDP. It trusts its clients and callers.
'use strict';
const cluster = require('node:cluster');
const { createServer } = require('node:http');
const { json } = require('node:stream/consumers');
const { attach } = require('../../gateway/npm_package/index.cjs');
const { Server } = require('../clients/node_modules/socket.io');
const { compute, openSideChannel } = require('../node/workers/side_channel.cjs');

const [port, pingTimeout] = process.argv.slice(2).map(Number);
const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  answer(request).then((body) => response.end(body), (failure) => response.writeHead(500).end(failure.stack));
});
const io = new Server(server, { connectionStateRecovery: {}, pingTimeout });
const gossamer = attach(io);
const isSynced = () => gossamer.synced().then(() => true, () => false);
/** Resolves when the current child serves. */
let started;
let channel;
const filtersByRoom = process.env.GOSSAMER_CLUSTER_FILTER_BY_ROOM === 'true';
/** All processes of a machine share this clock. */
const now = () => Number(process.hrtime.bigint()) / 1e6;
const note = (kind, fields) => console.log(`${kind} ${JSON.stringify(fields)}`);

/** A client may send a task late, when it has a new session. */
function changeAndDelegate(socket, task) {
  if (task.socketId !== socket.id) return;
  socket[task.change](task.room);
  channel.send(task.port, { ...task, changedAt: now() });
  compute(task.compute_ms);
}

async function perform({ id, room, asks, timeout_ms, changedAt }) {
  const sentAt = now();
  const settle = (error, answers) => note('task', { id, settledAt: now(), error: error?.message, answerCount: answers?.length });
  if (asks) io.to(room).timeout(timeout_ms).emit('report', id, settle);
  else io.to(room).emit('report', id);
  note('task', { id, changedAt, sentAt });
  await started;
  note('task', { id, answeredAt: now() });
}

const bannedUsers = new Set();
// The decision comes later, as one from a database does, so events arrive while a session that has moved waits for it.
io.use((socket, next) => setImmediate(() => next(bannedUsers.has(socket.handshake.auth.user) ? new Error('banned') : undefined)));
io.on('connection', (socket) => {
  socket.on('sync', async (ack) => ack(await isSynced()));
  socket.on('task', (task) => changeAndDelegate(socket, task));
  if (socket.recovered) return;
  const { user, rooms } = socket.handshake.auth;
  socket.data.user = user;
  socket.join([...rooms, `user:${user}`]);
});
io.sockets.adapter.on('join-room', (room, id) => {
  if (room.startsWith('secret:')) note('joined', { user: io.sockets.sockets.get(id)?.data.user, room, appliedAt: now() });
});
io.on('confirm', async (syncs, ack) => ack(!syncs || await isSynced()));

gossamer.on('gap', (gap) => {
  console.log(`heard ${JSON.stringify(gap)}`);
  if (gap.cause === 'restart') started = gossamer.members();
  if (gap.affectsClients) io.local.emit('gossamer:gap');
});

/** The answer for a request that some nodes have not answered. Any other failure is thrown. */
function incomplete(failure) {
  const [, names] = /no (?:response|answer) from (.*)/.exec(failure.message) ?? [];
  if (!names) throw failure;
  return { complete: false, missing: names.match(/\bn\d(?=-)/g) ?? [] };
}

/** Socket.IO's commands have no result. A command is complete when each member has answered a request that follows it. */
async function confirm({ syncs = false } = {}) {
  const [members, own, others] =
    await Promise.all([gossamer.members(), !syncs || isSynced(), io.serverSideEmitWithAck('confirm', syncs)]);
  const confirmed = [own, ...others];
  return { complete: confirmed.every(Boolean) && confirmed.length >= members.filter(({ state }) => state !== 'left').length };
}

const calls = {
  async emit({ to, event, args }) {
    io.to(to).emit(event, ...args);
    await started;
  },
  join({ to, rooms }) {
    io.in(to).socketsJoin(rooms);
    return confirm({ syncs: filtersByRoom });
  },
  leave({ to, rooms }) {
    io.in(to).socketsLeave(rooms);
    return confirm();
  },
  disconnect({ to }) {
    io.in(to).disconnectSockets();
    return confirm();
  },
  ban: async ({ user }) => { bannedUsers.add(user); },
  count: async ({ to }) => ({ count: (await io.in(to).allSockets()).size }),
  sockets: async ({ to }) => ({ sockets: (await io.in(to).fetchSockets()).map(({ data }) => data) }),
};

async function answer(request) {
  if (request.url === '/readyz') return started.then(() => 'ready');
  if (request.url === '/metrics') return gossamer.metrics();
  if (request.url === '/sockets') return String(io.sockets.sockets.size);
  const result = await calls[request.url.replace('/api/v1/', '')](await json(request)).catch(incomplete);
  return JSON.stringify({ complete: true, missing: [], gone: [], ...result });
}

server.listen(port, '127.0.0.1', async () => {
  started = gossamer.members();
  // At a reload, the old worker still has the channel's port. The new one needs none, because the load has ended by then.
  channel = await openSideChannel(perform, port).catch((failure) => {
    if (!cluster.isWorker || failure.code !== 'EADDRINUSE') throw failure;
  });
});
