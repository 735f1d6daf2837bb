// An application that keeps games in a Map. It listens on PORT, and takes commands on the Unix socket CONTROL_FOLDER/PID.
// OPTIONS may have JSON for `attach`, whose `affinity` replaces `save` and `restore`.
'use strict';
const http = require('node:http');
const { json } = require('node:stream/consumers');
const { Server } = require('socket.io');
const { attach } = require('socket.io-gossamer');
const { version } = require('socket.io-gossamer/package.json');

const { pid } = process;
const games = new Map();
const reasons = [];

function gameOf(key) {
  if (!games.has(key)) games.set(key, { founder: pid, counts: new Map() });
  return games.get(key);
}

const server = http.createServer((request, response) => {
  const key = new URL(request.url, 'http://localhost').searchParams.get('name');
  response.setHeader('content-type', 'application/json').end(JSON.stringify({ pid, key }));
});
const io = new Server(server, { connectionStateRecovery: {} });
const gossamer = attach(io, {
  affinity: { save: async (key) => games.get(key), restore: (key, game) => { games.set(key, game); } },
  ...JSON.parse(process.env.OPTIONS ?? '{}'),
});

const losses = { on: [], once: [], off: [] };
const removed = (key) => losses.off.push(key);
gossamer.on('keyLost', (key) => losses.on.push(key)).once('keyLost', (key) => losses.once.push(key));
gossamer.on('keyLost', removed).off('keyLost', removed).on('keyLost', (key) => games.delete(key));

io.use((socket, next) => {
  gossamer.setUser(socket, socket.handshake.auth.user);
  next();
});

io.on('connection', (socket) => {
  /** A move counts only if it has the user's next number, so a client can repeat it. */
  function move(key, number, ack) {
    const [{ counts }, { user }] = [gameOf(String(key)), socket.handshake.auth];
    if (number === (counts.get(user) ?? 0)) counts.set(user, number + 1);
    ack({ pid, count: counts.get(user) ?? 0, name: socket.data.name });
  }
  // Of each pair, only the second event has a rule.
  for (const name of ['move', 'play']) socket.on(name, move);
  for (const name of ['worker', 'home']) socket.on(name, (ack) => ack(pid));
  socket.on('login', (name, ack) => ack(socket.data.name = name));
  socket.on('create', (key, ack) => ack({ key }));
  socket.on('announce', (key) => socket.emit('created', key));
  socket.on('claim', (key, ack) => gossamer.claim(key, socket).then(ack, () => ack('rejected')));
  socket.on('disconnect', (reason) => reasons.push([socket.id, reason]));
});

const commands = {
  begin: async (key) => await gossamer.claim(key) && Boolean(gameOf(String(key))),
  founder: (key) => games.get(key)?.founder,
  release(key) {
    games.delete(String(key));
    gossamer.release(key);
  },
  holds: (key) => gossamer.holds(key),
  keys: () => gossamer.keys(),
  handOver: () => gossamer.handOver(),
  isReady: () => gossamer.isReady(),
  members: () => gossamer.members(),
  metrics: () => gossamer.metrics(),
  losses: () => losses,
  reasons: () => reasons,
  version: () => version,
};
const control = http.createServer(async (request, response) => {
  try {
    const [name, ...args] = await json(request);
    response.end(JSON.stringify({ value: await commands[name](...args) }));
  } catch (error) {
    response.end(JSON.stringify({ failure: error.stack }));
  }
});
server.listen(process.env.PORT, '127.0.0.1', () => {
  control.listen({ path: `${process.env.CONTROL_FOLDER}/${pid}`, exclusive: true }).unref();
});
