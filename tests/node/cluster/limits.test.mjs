// Heavy use stays within the limits of requests and recovery, and a limit that is crossed names itself.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { each, ended, fillQueues, itOnGossamer, range, staged, websocket } from './lib.mjs';

/** Sends events whose acks stay open for longer than any test. */
const askInVain = (worker, id, count) => worker.run(({ io }, id, count) => {
  for (let i = 0; i < count; i++) io.to(id).timeout(3_600_000).emit('note', () => {});
}, id, count);

/** Emits with acks to the rooms, and returns the error's message and the answers. */
const ask = (worker, rooms) => worker.run(({ io }, rooms, ms) => new Promise((resolve) => {
  io.to(rooms).timeout(ms).emit('question', (failure, answers) => resolve([failure?.message, answers]));
}), rooms, patience_ms);

/** Two workers, of which the second has a client that never answers and one that does. */
async function withMuteClient(stage) {
  const app = await stage.app({ workers: 2 });
  const [sender, receiver] = app.workers;
  const [[mute], [healthy]] = [await app.spread(websocket, [receiver]), await app.spread(websocket, [receiver])];
  healthy.socket.on('question', (ack) => ack('yes'));
  return { app, sender, mute, healthy };
}

/**
 * Connects one WebSocket to many namespaces, which is far cheaper than as many clients. `tickets` maps each namespace to its auth
 * payload. Returns the tickets with which those sockets can recover.
 */
async function connectMany(stage, port, tickets) {
  const connection = new WebSocket(`ws://127.0.0.1:${port}/socket.io/?EIO=4&transport=websocket`).on('error', () => {});
  stage.after(() => connection.terminate());
  const [pids, newTickets] = [new Map(), new Map()];
  connection.on('message', (message) => {
    const [, type, namespace, json] = /^(\d+)(?:(\/.*?),)?(.*)/.exec(message);
    if (type === '0') for (const [name, ticket] of tickets) connection.send(`40${name},${JSON.stringify(ticket)}`);
    if (type === '2') connection.send('3');
    if (type === '40') pids.set(namespace, JSON.parse(json).pid);
    if (type === '42') newTickets.set(namespace, { pid: pids.get(namespace), offset: JSON.parse(json).at(-1) });
  });
  await waitFor(() => newTickets.size === tickets.size, () => `${tickets.size} sockets; got ${newTickets.size}`);
  return newTickets;
}

test('5,000 open acks of one client cost nobody an event', staged(async (stage) => {
  const { sender, mute, healthy } = await withMuteClient(stage);
  await askInVain(sender, mute.id, 5000);
  assert.deepEqual(await ask(sender, healthy.id), [undefined, ['yes']]);
  await waitFor(() => mute.events.length === 5000, () => `all events; got ${mute.events.length}`);
}));

test('5,000 requests wait for a paused worker', staged(async (stage) => {
  const { workers: [sender, receiver] } = await stage.app({ workers: 2 });
  const resume = stage.pause(receiver.pid);
  await sender.run(async ({ io, notes, handles }, ms) => {
    io.sockets.adapter.requestsTimeout = ms;
    for (let i = 0; i < 5000; i++) io.in(`user:${i}`).fetchSockets().then(() => 'ok', String).then((text) => notes.push(text));
    await handles[0]?.members(); // The child has all requests by now.
  }, patience_ms);
  resume();
  assert.deepEqual(new Set(await sender.takeNotes(5000)), new Set(['ok']));
}));

itOnGossamer('only the client that owes 65,536 acks misses an event, and the caller learns why', staged(async (stage) => {
  const { app, sender, mute, healthy } = await withMuteClient(stage);
  for (let count = 4096; count <= 65_536; count += 4096) {
    await askInVain(sender, mute.id, 4096);
    await waitFor(() => mute.events.length === count, `${count} events`);
  }
  assert.deepEqual(await ask(sender, [mute.id, healthy.id]), ['limit reached: too many pending acks', ['yes']]);
  await app.process.says('an event was not sent to a client that owes 65536 acks');
  await app.process.says('a request has reached a limit: too many pending acks');
}));

itOnGossamer('too many rooms, and too deep a value, are named', staged(async (stage) => {
  const { app, sender, healthy } = await withMuteClient(stage);
  assert.deepEqual(await ask(sender, [healthy.id, ...range(65_536).map(String)]),
    ['limit reached: the request has too many bytes or rooms', []]);
  await sender.run(({ io }) => io.serverSideEmit('deep', JSON.parse('['.repeat(600) + ']'.repeat(600))));
  await app.process.says('limit reached: values nested over 512 deep');
}));

itOnGossamer('the full queue of a blocked worker is named to callers and in the log', staged(async (stage) => {
  const { app, sender, healthy: tapped } = await withMuteClient(stage);
  await tapped.worker.run(({ socketOf }, id) => { socketOf(id).onAnyOutgoing(() => {}); }, tapped.id);
  await tapped.worker.synced();
  const resume = stage.pause(tapped.worker.pid);
  await fillQueues(sender);
  await assert.rejects(sender.fetchIds(), /limit reached: the receiving application's queue is full/);
  await sender.emit(tapped.id, 'news');
  await app.process.says('limit reached: 64 MiB wait for the application, so tapped clients are closed');
  await waitFor(() => tapped.disconnects.length > 0, 'the end of the tapped client');
  resume();
  await waitFor(async () => (await tapped.worker.gaps()).some(({ cause }) => cause === 'blocked_lane'), 'the gap');
}));

itOnGossamer('a WebSocket whose request exceeds 64 KiB is refused with a warning', staged(async (stage) => {
  const app = await stage.app({}, { NODE_OPTIONS: '--max-http-header-size=200000' });
  const url = `ws://127.0.0.1:${app.port}/socket.io/?EIO=4&transport=websocket`;
  new WebSocket(url, { headers: { 'X-Forwarded-For': 'x'.repeat(70_000) } }).on('error', () => {});
  await app.process.says('limit reached: a WebSocket is refused');
}));

itOnGossamer('a WebSocket that the child does not take in 200 attempts is refused with a warning', staged(async (stage) => {
  const app = await stage.app({}, { NODE_OPTIONS: '--max-http-header-size=200000' });
  const { worker } = await app.client(websocket);
  const resume = stage.pause(worker.child());
  // A few large requests fill the kernel's buffer between the worker and its child.
  const count = Math.ceil(fs.readFileSync('/proc/sys/net/core/wmem_default', 'utf8') / 60_000) + 1;
  const url = `ws://127.0.0.1:${app.port}/socket.io/?EIO=4&transport=websocket`;
  const failures = [];
  for (let i = 0; i < count; i++) {
    new WebSocket(url, { headers: { 'X-Forwarded-For': 'x'.repeat(60_000) } }).on('error', ({ code }) => failures.push(code));
  }
  await app.process.says('limit reached: a WebSocket is refused, because no child takes it');
  assert.equal(await waitFor(() => failures[0], 'the refusal'), 'ECONNRESET');
  resume();
  await app.client(websocket);
}));

itOnGossamer('answers beyond 64 MiB for one link fail their requests with that cause', staged(async (stage) => {
  const app = await stage.app({ workers: 2 });
  const [sender, receiver] = app.workers;
  const count = 80;
  await receiver.run(({ io, notes }) => { io.on('question', (ack) => notes.push(ack)); });
  await sender.run(({ io, notes }, count, ms) => {
    io.sockets.adapter.requestsTimeout = ms;
    for (let i = 0; i < count; i++) io.serverSideEmit('question', (failure) => notes.push(failure?.message ?? 'ok'));
  }, count, patience_ms);
  await waitFor(() => receiver.run(({ notes }, count) => notes.length === count, count), 'all questions');
  const resume = stage.pause(sender.child());
  await receiver.run(async ({ notes, handles }) => {
    for (const ack of notes) ack(Buffer.alloc(1 << 20));
    await handles[0].members(); // The child has all answers by now.
  });
  resume();
  assert.deepEqual(new Set(await sender.takeNotes(count)), new Set(['ok', 'limit reached: the answer is too large']));
  await app.process.says('a request has reached a limit: the answer is too large');
}));

itOnGossamer('beyond 10,000 local sessions, only the oldest with uncopied data are lost', staged(async (stage) => {
  const app = await stage.app({ options: { connectionStateRecovery: { maxDisconnectionDuration: 3_600_000 } } });
  const { worker, id: bystanderId } = await app.client(websocket);
  async function absentClient(dataBytes) {
    const client = await app.client({ ...websocket, reconnection: false });
    const { id } = client;
    await worker.run(({ socketOf }, id, size) => { socketOf(id).data.text = 'x'.repeat(size); }, id, dataBytes);
    await worker.emit(id, 'news', 1);
    await client.gets('news', [1]);
    client.socket.io.engine.close();
    await waitFor(() => worker.run(({ socketOf }, id) => !socketOf(id), id), 'the saved session');
    return client;
  }
  // The child knows nothing of these sessions, as if they had recovered elsewhere. So its own limit cannot cause the loss.
  const addSessions = (name, count) => worker.run(({ socketOf }, id, name, count) => {
    const { adapter, conn, nsp } = socketOf(id);
    for (let i = 0; i < count; i++) {
      nsp.sockets.set(name, { id: name, pid: name + i, rooms: [], adapter, conn, nsp });
      adapter.persistSession({ sid: name });
    }
    nsp.sockets.delete(name);
  }, bystanderId, name, count);
  const clients = [await absentClient(1), await absentClient(2 << 20)];
  await addSessions('early', 100);
  clients.push(await absentClient(2 << 20));
  await addSessions('late', 9999);
  await app.process.says('limit reached: too many clients are away');
  for (const { socket } of clients) socket.connect();
  await each(clients, (client) => client.connected(2));
  assert.deepEqual(clients.map(({ socket }) => socket.recovered), [true, false, true]);
}));

itOnGossamer('all 12,000 sockets of a stopped worker recover on a worker that had none', staged(async (stage) => {
  const app = await stage.app({ workers: 2, options: { connectionStateRecovery: { maxDisconnectionDuration: 3_600_000 } } });
  const [leaver, heir] = app.workers;
  const ownPortOf = (worker) => worker.run(({ io, teams }) => new Promise((resolve) => {
    teams.on('connection', (socket) => socket.emit('hello'));
    const server = new io.httpServer.constructor().on('upgrade', (...upgrade) => io.engine.handleUpgrade(...upgrade));
    server.listen({ port: 0, host: '127.0.0.1', exclusive: true }, () => resolve(server.address().port));
  }));
  const [firstPort, secondPort] = [await ownPortOf(leaver), await ownPortOf(heir)];
  const emptyTickets = new Map(range(20).map((number) => [`/team-${number}`, {}]));
  const clients = [];
  while (clients.length < 600) clients.push(...await each(range(30), () => connectMany(stage, firstPort, emptyTickets)));
  stage.pause(app.process.pid); // The primary starts no replacement, which would take some of the sessions.
  const child = leaver.child();
  process.kill(leaver.pid, 'SIGTERM');
  await ended([child]);
  while (clients.length > 0) await each(clients.splice(0, 30), (tickets) => connectMany(stage, secondPort, tickets));
  assert.equal(await heir.run(({ teams }) => [...teams.children].flatMap(({ sockets }) => [...sockets.values()])
    .filter(({ recovered }) => recovered).length), 12_000);
}));
