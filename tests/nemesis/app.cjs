// The Socket.IO application that `nemesis.mjs --node` runs under the preload. Its routes are those that the nemesis calls in
// backend mode. It trusts its clients and callers.
'use strict';
const { createServer } = require('node:http');
const { json } = require('node:stream/consumers');
const { attach } = require('../../gateway/npm_package/index.cjs');
const { Server } = require('../clients/node_modules/socket.io');

const [port, pingTimeout] = process.argv.slice(2).map(Number);
const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  answer(request).then((body) => response.end(body), (failure) => response.writeHead(500).end(failure.stack));
});
const io = new Server(server, { connectionStateRecovery: {}, pingTimeout });
const gossamer = attach(io);
const isSynced = () => gossamer.synced().then(() => true, () => false);
/** Resolves when the current child serves. */
let started;

io.on('connection', (socket) => {
  socket.on('sync', async (ack) => ack(await isSynced()));
  if (socket.recovered) return;
  const { user, rooms } = socket.handshake.auth;
  socket.data.user = user;
  socket.join([...rooms, `user:${user}`]);
});
io.on('confirm', async (joins, ack) => ack(!joins || await isSynced()));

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
async function confirm({ joins = false } = {}) {
  const [members, own, others] =
    await Promise.all([gossamer.members(), !joins || isSynced(), io.serverSideEmitWithAck('confirm', joins)]);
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
    return confirm({ joins: true });
  },
  leave({ to, rooms }) {
    io.in(to).socketsLeave(rooms);
    return confirm();
  },
  disconnect({ to }) {
    io.in(to).disconnectSockets();
    return confirm();
  },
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

server.listen(port, '127.0.0.1', () => { started = gossamer.members(); });
