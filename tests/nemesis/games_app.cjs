// The application that `nemesis.mjs --affinity` runs. It keeps one game for each key in a Map, and a game is a list of lines.
// It never asks whether it holds a key before it serves it. It trusts its clients and callers.
'use strict';
const { existsSync } = require('node:fs');
const { createServer } = require('node:http');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { attach } = require('../../gateway/npm_package/index.cjs');
const { Server } = require('../clients/node_modules/socket.io');

const [port, pingTimeout, worker] = process.argv.slice(2);
const games = new Map();
let gameCount = 0;

/** All processes of a machine share this clock. */
const now = () => Number(process.hrtime.bigint()) / 1e6;
const note = (change, key) => console.log(`game ${JSON.stringify({ change, key, game: games.get(key)?.id, worker, at: now() })}`);

const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  answer(new URL(request.url, 'http://localhost'))
    .then((body) => response.end(body), (failure) => response.writeHead(500).end(failure.stack));
});
const io = new Server(server, { pingTimeout: Number(pingTimeout) });
const gossamer = attach(io, {
  affinity: {
    request: (url) => url.searchParams.get('key'),
    connect: (_, auth) => auth.key,
    event: (name, key) => name === 'append at' && key,
    // A line that arrived during one of these two waits would be answered and lost.
    async save(key) {
      const game = structuredClone(games.get(key));
      await nextTurn();
      return game;
    },
    async restore(key, game) {
      await nextTurn();
      games.set(key, game);
      note('restored', key);
    },
  },
});

gossamer.on('keyLost', (key) => {
  note('lost', key);
  games.delete(key);
});
gossamer.on('gap', (gap) => console.log(`heard ${JSON.stringify(gap)}`));

function gameOf(key) {
  if (!games.has(key)) {
    games.set(key, { id: `${worker}/${++gameCount}`, lines: [] });
    note('created', key);
  }
  return games.get(key);
}

function append(key, line) {
  const { id, lines } = gameOf(key);
  return { worker, game: id, position: lines.push(line), appliedAt: now() };
}

// No rule matches the event `append`, so it relies on the socket being at the holder.
io.on('connection', (socket) => {
  // An admitted socket has used its key, so it must have a game even if its client leaves before the first play.
  const { query, auth } = socket.handshake;
  if (query.key ?? auth.key) gameOf(query.key ?? auth.key);
  for (const event of ['append', 'append at']) socket.on(event, (key, line, ack) => ack(append(key, line)));
});

/** Blocks the event loop for as long as the file exists. */
function block(file) {
  console.log(`blocked by ${file}`);
  const cell = new Int32Array(new SharedArrayBuffer(4));
  for (const end = now() + Number(pingTimeout); existsSync(file) && now() < end;) Atomics.wait(cell, 0, 0, 20);
}

const routes = {
  '/readyz': () => gossamer.members(),
  '/sockets': () => io.sockets.sockets.size,
  '/keys': () => ({ held: [...gossamer.keys()], stored: [...games.keys()] }),
  '/append': ({ key, line }) => append(key, Number(line)),
  '/read': ({ key }) => ({ worker, game: gameOf(key).id, lines: gameOf(key).lines }),
  '/block': ({ file }) => block(file),
};

async function answer({ pathname, searchParams }) {
  return pathname === '/metrics' ? gossamer.metrics() : JSON.stringify(await routes[pathname](Object.fromEntries(searchParams)));
}

server.listen(Number(port), '127.0.0.1');
