// The application that `nemesis.mjs --affinity` runs. It keeps one game for each key in a Map, and a game is a list of lines.
// With a folder as its last argument, it stores each line there, and has `load` in place of `save` and `restore`.
// It never asks whether it holds a key before it serves it. It trusts its clients and callers.
'use strict';
const { appendFileSync, existsSync, readFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { setImmediate: nextTurn, setTimeout: delay } = require('node:timers/promises');
const { attach } = require('../../gateway/npm_package/index.cjs');
const { Server } = require('../clients/node_modules/socket.io');

const [port, pingTimeout, worker, storage] = process.argv.slice(2);
const games = new Map();
/** The keys that this server has made. They begin with `made`, and have no game. */
const codes = new Set();
/** Each play waits this long before it changes its game, so a handover meets handlers that are at work. */
const thinkingMs = 20;
let gameCount = 0;

/** All processes of a machine share this clock. */
const now = () => Number(process.hrtime.bigint()) / 1e6;
const note = (change, key) => console.log(`game ${JSON.stringify({ change, key, game: games.get(key)?.id, worker, at: now() })}`);

const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  answer(new URL(request.url, 'http://localhost'))
    .then((body) => response.setHeader('content-type', 'application/json').end(body),
      (failure) => response.writeHead(500).end(failure.stack));
});
const io = new Server(server, { pingTimeout: Number(pingTimeout) });

// A line that arrived during one of these two waits would be answered and lost.
const handover = {
  async save(key) {
    const game = structuredClone(games.get(key)) ?? (codes.has(key) || undefined);
    await nextTurn();
    return game;
  },
  async restore(key, game) {
    await nextTurn();
    if (game === true) return void codes.add(key);
    games.set(key, game);
    note('restored', key);
  },
};

/** A game's file has its id, and then its lines. */
async function load(key) {
  const text = existsSync(`${storage}/${key}`) && readFileSync(`${storage}/${key}`, 'utf8');
  await nextTurn();
  if (!text) return;
  const [id, ...lines] = text.trimEnd().split('\n');
  games.set(key, { id, lines: lines.map(Number) });
  note('restored', key);
}

const store = (key, line) => storage && appendFileSync(`${storage}/${key}`, `${line}\n`);

const gossamer = attach(io, {
  affinity: {
    request: (url) => url.searchParams.get('key'),
    connect: (_, auth) => auth.key,
    event: (name, key) => name === 'append at' && key,
    sent: (name, answer) => name === 'make' && answer.code,
    response: (url, answer) => url.pathname === '/make' && answer.code,
    ...storage ? { load } : handover,
  },
});

gossamer.on('keyLost', (key) => {
  if (key.startsWith('made')) return void codes.delete(key);
  note('lost', key);
  games.delete(key);
});
gossamer.on('gap', (gap) => console.log(`heard ${JSON.stringify(gap)}`));

function gameOf(key) {
  if (!games.has(key)) {
    games.set(key, { id: `${worker}/${++gameCount}`, lines: [] });
    store(key, games.get(key).id);
    note('created', key);
  }
  return games.get(key);
}

async function append(key, line) {
  const { id, lines } = gameOf(key);
  await delay(thinkingMs);
  store(key, line);
  return { worker, game: id, position: lines.push(line), appliedAt: now() };
}

const make = (code) => (codes.has(code) ? {} : codes.add(code) && { code, worker });

// No rule matches the event `append`, so it relies on the socket being at the holder.
io.on('connection', (socket) => {
  // An admitted socket has used its key, so it must have a game even if its client leaves before the first play.
  const { query, auth } = socket.handshake;
  if (query.key ?? auth.key) gameOf(query.key ?? auth.key);
  for (const event of ['append', 'append at']) socket.on(event, async (key, line, ack) => ack(await append(key, line)));
  socket.on('make', (code, ack) => ack(make(code)));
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
  '/make': ({ code }) => make(code),
  '/claim': async ({ code }) => (await gossamer.claim(code).catch(() => false) ? make(code) : {}),
  '/read': ({ key }) => ({ worker, game: gameOf(key).id, lines: gameOf(key).lines }),
  '/block': ({ file }) => block(file),
};

async function answer({ pathname, searchParams }) {
  return pathname === '/metrics' ? gossamer.metrics() : JSON.stringify(await routes[pathname](Object.fromEntries(searchParams)));
}

server.listen(Number(port), '127.0.0.1');
