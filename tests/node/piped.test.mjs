// With HTTPS in Node, a WebSocket's output switches between its socket pair and the child's link, and the client notices nothing.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import https from 'node:https';
import { it } from 'node:test';
import { event, until } from '../clients/lib/server.mjs';
import { pem } from './certificate.mjs';
import { each, range } from './cluster/lib.mjs';
import { ask, connected, itOnGossamer, serve } from './harness.mjs';
import { makeProject, preload, runNode } from './project.mjs';

const readCalls = () => Number(/^syscr: (\d+)/m.exec(fs.readFileSync('/proc/self/io', 'utf8'))[1]);
const textOf = (number, size) => String(number).padEnd(size, 'x');

/** Connects clients. Each has the texts of its events in `news`, and its side of the TLS connection in `peer`. */
async function open(t, count) {
  const server = https.createServer({ key: pem, cert: pem });
  const { io, gossamer, child, connect, gaps } = await serve(t, {}, { server, scheme: 'https' });
  const clients = await each(range(count), async () => {
    const client = await connect({ transports: ['websocket'], ca: pem });
    const news = [];
    return Object.assign(client.on('news', (text) => news.push(text)), { news, peer: client.io.engine.transport.ws._socket });
  });
  return { io, gossamer, child, clients, gaps };
}

/** Broadcasts until no client's bytes cross its pair. The clients run in this process, so each of them causes one read anyway. */
async function awaitLink(io, clients) {
  await until(async () => {
    const oldCalls = readCalls();
    io.emit('probe');
    await each(clients, (client) => event(client, 'probe'));
    return readCalls() - oldCalls < 1.25 * clients.length;
  }, 'a broadcast with a single read in the server');
}

it('small and large events keep their order, also for a client that pauses', async (t) => {
  const { io, clients } = await open(t, 5);
  const sizes = [10, 600, 10, 15_000, 10, 10, 40_000, 10, 300_000];
  const sent = [];
  for (const round of range(60)) {
    if (round % 20 === 5) clients[0].peer.pause();
    if (round % 20 === 15) clients[0].peer.resume();
    for (const size of sizes.slice(0, 1 + round % sizes.length)) io.emit('news', sent[sent.push(textOf(sent.length, size)) - 1]);
    await ask(clients[1], 'echo', round);
  }
  for (const { news } of clients) {
    await until(() => news.length >= sent.length, 'all events');
    assert.ok(news.length === sent.length && news.every((text, i) => text === sent[i]));
  }
});

itOnGossamer('a broadcast crosses the link once, also after a large event', async (t) => {
  const { io, clients } = await open(t, 40);
  await awaitLink(io, clients);
  io.emit('news', textOf(0, 100_000));
  await awaitLink(io, clients);
  for (const { news } of clients) assert.equal(news.length, 1);
});

itOnGossamer('the last events arrive before the end of their connection', async (t) => {
  const { io, clients } = await open(t, 40);
  await awaitLink(io, clients);
  const ends = each(clients, (client) => event(client, 'disconnect'));
  for (const [index, { id }] of clients.entries()) {
    const socket = io.sockets.sockets.get(id);
    for (const text of ['first', id, 'last']) socket.emit('news', text);
    [() => socket.disconnect(true), () => socket.conn.close(), () => socket.request.socket.end()][index % 3]();
  }
  const expected = clients.map(({ id }) => ['first', id, 'last']);
  await ends;
  assert.deepEqual(clients.map(({ news }) => news), expected);
  await until(() => io.engine.clientsCount === 0, 'the end of all sessions');
});

itOnGossamer('a client that does not read small events is closed, and Node buffers little for it', async (t) => {
  const { io, clients } = await open(t, 40);
  await awaitLink(io, clients);
  const [slow, other] = clients;
  const socket = io.sockets.sockets.get(slow.id);
  slow.peer.pause();
  for (let round = 0; socket.connected; round++) {
    assert.ok(round < 2000, 'the client is still connected after 200 MB');
    for (const number of range(100)) socket.emit('news', textOf(number, 1000));
    assert.equal(await ask(other, 'echo', round), round);
    assert.ok(socket.request.socket.writableLength < 2 << 20);
  }
  socket.request.socket.destroy();
});

itOnGossamer('a blocked application gets only a bounded part of its own repeated events', async (t) => {
  const { io, gossamer, clients } = await open(t, 40);
  await awaitLink(io, clients);
  const text = textOf(0, 15_000);
  for (let i = 0; i < 300; i++) {
    io.to(clients[0].id).volatile.emit('news', text);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  }
  await gossamer.synced();
  await ask(clients[0], 'echo', 0);
  assert.ok(clients[0].news.length < 100, `${clients[0].news.length} events have waited for the application`);
});

it('an event that is emitted just before the process exits arrives', async (t) => {
  const folder = makeProject({
    'app.cjs': `const server = require('node:https').createServer({ key: process.env.PEM, cert: process.env.PEM });
      new (require('socket.io').Server)(server).on('connection', (socket) => {
        socket.on('exit', () => {
          socket.emit('news', 'last');
          process.exit();
        });
      });
      server.listen(0, '127.0.0.1', () => console.log('port ' + server.address().port));`,
  });
  const app = runNode(t, folder, [...preload, 'app.cjs'], { PEM: pem });
  const [, port] = await app.says(/^port (\d+)$/m);
  const client = await connected(t, `https://127.0.0.1:${port}`, { transports: ['websocket'], ca: pem });
  await event(client.emit('exit'), 'disconnect');
  assert.deepEqual(client.heard, [['news', 'last']]);
});

itOnGossamer('the clients are closed when the child crashes', async (t) => {
  const { io, child, clients, gaps } = await open(t, 40);
  await awaitLink(io, clients);
  const ends = each(clients, (client) => event(client, 'disconnect'));
  process.kill(child, 'SIGKILL');
  await ends;
  await until(() => gaps.length > 0, 'the new child');
  assert.equal(gaps.pop().cause, 'restart');
});
