// A client that keeps reading gets a large last event although its server closes, and a cut is logged.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { ended, itOnGossamer, polling, staged, websocket } from './lib.mjs';

const eventBytes = 20e6;
const handshakeBytes = 10_000;
const cutMessage = /cut off|has not read its last output/;

/** A slow line to `line.target`. It passes `line.bytesPerMs` to its clients, and nothing if that is 0. */
async function startLine(stage, target) {
  const line = { target, bytesPerMs: 5000, passedBytes: 0 };
  const server = net.createServer((front) => {
    const back = net.connect(line.target, '127.0.0.1');
    for (const end of [front, back]) {
      end.on('error', () => {});
      stage.after(() => end.destroy());
    }
    let dueAt;
    front.pipe(back).on('close', () => front.end()).on('data', (chunk) => {
      front.write(chunk);
      line.passedBytes += chunk.length;
      if (line.passedBytes <= handshakeBytes) return;
      // The line makes up for late timers, so that a busy machine does not slow it further.
      dueAt = (dueAt ?? performance.now()) + chunk.length / line.bytesPerMs;
      if (dueAt <= performance.now()) return;
      back.pause();
      if (dueAt < Infinity) setTimeout(() => back.resume(), dueAt - performance.now());
    });
  }).listen(0, '127.0.0.1');
  stage.after(() => server.close());
  await once(server, 'listening');
  return Object.assign(line, { port: server.address().port });
}

async function start(stage, settings, transport) {
  const app = await stage.app({ ...settings, options: { httpCompression: false, ...settings.options } });
  const line = await startLine(stage, settings.workers ? await app.workers[0].openPort() : app.port);
  const client = await app.client({ port: line.port, reconnection: false, ...transport });
  return { app, line, client, child: client.worker.child() };
}

const emitLarge = ({ worker }) => worker.run(({ io }, size) => io.emit('large', 'x'.repeat(size)), eventBytes);
const close = ({ io }) => void setImmediate(() => io.close(() => process.exit()));
const hasBegun = (line) => waitFor(() => line.passedBytes > handshakeBytes, 'the first bytes of the event');

async function assertArrives({ app, client }) {
  await waitFor(() => client.disconnects.length > 0, 'the disconnect');
  assert.deepEqual(client.got('large').map(({ length }) => length), [eventBytes]);
  assert.doesNotMatch(app.process.log, cutMessage);
}

const cluster = { workers: 2, options: { connectionStateRecovery: {} } };
// Plain Socket.IO loses the response to a poll, because Node closes its connection as idle.
for (const [name, settings, transport, register] of [
  ['a WebSocket', {}, websocket, test],
  ['a WebSocket with TLS', { pem }, websocket, test],
  ['a poll', {}, polling, itOnGossamer],
  ['a WebSocket of a worker', cluster, websocket, itOnGossamer],
]) {
  for (const [call, action] of Object.entries({ 'io.close()': close, 'a disconnect': ({ io }) => io.disconnectSockets(true) })) {
    register(`${name} gets its last event after ${call}`, staged(async (stage) => {
      const scene = await start(stage, settings, transport);
      const { client, line, child } = scene;
      await emitLarge(client);
      await hasBegun(line);
      await client.worker.run(action);
      // Input for a connection that the server has closed too early would reset it.
      const chatter = setInterval(() => transport === websocket && client.socket.emit('chatter'), 100);
      stage.after(() => clearInterval(chatter));
      await assertArrives(scene);
      if (action === close) await ended([client.worker.pid, child]);
    }));
  }
}

itOnGossamer('a poll at another worker gets its last event after io.close()', staged(async (stage) => {
  const scene = await start(stage, cluster, polling);
  const { app: { workers: [owner, relay] }, line } = scene;
  line.target = await relay.openPort();
  await relay.run(({ io, notes }) => void io.httpServer.on('request', ({ method }) => notes.push(method)));
  await owner.emit([], 'next poll');
  await relay.takeNotes(1);
  await relay.fetchIds(); // The poll has reached the session's node before this request.
  await owner.run(({ io }, size) => {
    io.emit('large', 'x'.repeat(size));
    io.close();
  }, eventBytes);
  await assertArrives(scene);
}));

// For a client that does not read, the time of its connection ends together with that of the stop.
for (const [name, transport, bytesPerMs, message] of [
  ['a WebSocket that does not read', websocket, 0, cutMessage],
  ['a WebSocket that reads too slowly', websocket, 200, /cut off/],
  ['a poll that is read too slowly', polling, 300, /cut off/],
]) {
  itOnGossamer(`io.close() cuts off ${name}, and logs that`, staged(async (stage) => {
    const { app, line, client, child } = await start(stage, {}, transport);
    line.bytesPerMs = bytesPerMs;
    await emitLarge(client);
    await hasBegun(line);
    await client.worker.run(close);
    await app.process.says(message);
    await ended([client.worker.pid, child]);
  }));
}

itOnGossamer('io.close() logs the events that no poll fetches', staged(async (stage) => {
  const { app, line, client } = await start(stage, {}, polling);
  line.bytesPerMs = 0;
  await emitLarge(client);
  await hasBegun(line);
  await client.worker.emit([], 'unfetched');
  await client.worker.run(close);
  await app.process.says('no poll has fetched sessions=1');
}));

itOnGossamer('a disconnect logs the output that its client does not read', staged(async (stage) => {
  const { app, line, client } = await start(stage, {}, websocket);
  line.bytesPerMs = 0;
  await emitLarge(client);
  await client.worker.run(({ io }) => io.disconnectSockets(true));
  await app.process.says('has not read its last output');
}));
