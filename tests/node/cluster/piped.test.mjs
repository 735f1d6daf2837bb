// With HTTPS in Node, most default clients upgrade at another worker than that of their session. That worker, the *front*, keeps
// the TLS connection, and gets the output over a link to the session's child.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { readProc } from '../project.mjs';
import { barrier, each, ended, isControl, itOnGossamer, range, staged } from './lib.mjs';

const tlsOf = (client) => client.socket.io.engine.transport.ws._socket;
const readCallsOf = (worker) =>
  worker.run(({ fs }) => Number(/^syscr: (\d+)/m.exec(fs.readFileSync('/proc/self/io', 'utf8'))[1]));
const numbersOf = (client) => client.got('news').map((text) => parseInt(text, 10));
const hasLane = (pid) => [...readProc(fs.readdirSync, `${pid}/task`)]
  .some((thread) => readProc(fs.readFileSync, `${thread}/comm`) === 'gossamer-0\n');

/** Emits one numbered event of each size. */
const emitNews = (worker, sizes, room = []) => worker.run((scope, sizes, room) => {
  for (const size of sizes) scope.io.to(room).emit('news', String(scope.newsCount++).padEnd(size, 'x'));
}, sizes, room);

/** Connects clients whose session is at `holder`. A control has sticky sessions, and so no front. */
async function connect(app) {
  const [holder, front] = app.workers;
  await front.run(({ notes }) => void notes.splice(0));
  const [port, frontPort] = await each([holder, front], (worker) => worker.openPort({ allowHalfOpen: false }));
  const transportOptions = { websocket: { port: isControl ? port : frontPort } };
  const clients = await each(range(20), () => app.client({ port, transportOptions, reconnection: false }));
  assert.equal(await front.run(({ notes }) => notes.length), isControl ? 0 : clients.length);
  if (!isControl) {
    await waitFor(async () => {
      const oldCalls = await readCallsOf(front);
      await barrier([holder], clients);
      return await readCallsOf(front) - oldCalls < 8;
    }, 'a broadcast without a read for each client');
  }
  return clients;
}

async function open(stage) {
  const app = await stage.app({ workers: 2, pem });
  const [holder, front] = app.workers;
  await holder.run((scope) => void (scope.newsCount = 0));
  await front.run(({ io, notes }) => void io.httpServer.on('upgrade', (_, socket) => notes.push(socket)));
  return { app, holder, front, clients: await connect(app) };
}

const awaitEnds = (clients) => waitFor(() => clients.every(({ disconnects }) => disconnects.length > 0), 'the disconnects');

test('small and large events keep their order, and arrive before the end of their connection', staged(async (stage) => {
  const { holder, clients } = await open(stage);
  const sizes = [10, 600, 10, 15_000, 10, 10, 40_000, 10, 300_000];
  for (const round of range(20)) {
    if (round === 5) tlsOf(clients[0]).pause();
    if (round === 15) tlsOf(clients[0]).resume();
    await emitNews(holder, sizes.slice(0, 1 + round % sizes.length));
    await clients[1].ask('worker');
  }
  const count = await holder.run(({ io, newsCount }) => {
    for (const socket of io.sockets.sockets.values()) {
      socket.emit('news', String(newsCount));
      socket.disconnect(true);
    }
    return newsCount + 1;
  });
  await awaitEnds(clients);
  for (const client of clients) assert.deepEqual(numbersOf(client), range(count));
}));

itOnGossamer('the last events of a worker that exits pass the front', staged(async (stage) => {
  const { holder, clients } = await open(stage);
  await holder.run(({ io }) => void setImmediate(() => {
    for (const text of ['0', '1'.padEnd(20_000), '2']) io.emit('news', text);
    process.exit();
  }));
  await awaitEnds(clients);
  for (const client of clients) assert.deepEqual(numbersOf(client), range(3));
}));

itOnGossamer('a client that does not read is closed, and the front buffers little for it', staged(async (stage) => {
  const { holder, front, clients: [slow, other] } = await open(stage);
  tlsOf(slow).pause();
  for (let round = 0; await holder.run(({ socketOf }, id) => Boolean(socketOf(id)), slow.id); round++) {
    assert.ok(round < 2000, 'the client is still connected after 200 MB');
    await emitNews(holder, Array(100).fill(1000), slow.id);
    assert.equal(await other.ask('worker'), holder.pid);
    assert.ok(await front.run(({ notes }) => notes.every((socket) => socket.writableLength < 2 << 20)));
  }
  tlsOf(slow).destroy();
}));

for (const fate of ['stays', 'stops', 'crashes']) {
  itOnGossamer(`a frozen front skips no event if the sessions' child ${fate}`, staged(async (stage) => {
    const crashes = fate === 'crashes';
    const { holder, front, clients } = await open(stage);
    const resume = stage.pause(front.pid);
    // The small events fill the link, so that its last ones wait in the child. The large one waits in the kernel, in the pair.
    const sizes = [...Array(6).fill(10_000), 20_000];
    for (const [number, size] of sizes.entries()) {
      await holder.run(({ io, handles }, number, size) => {
        for (const socket of io.sockets.sockets.values()) socket.emit('news', `${number} ${socket.id}`.padEnd(size));
        return handles[0].metrics();
      }, number, size);
    }
    if (crashes) {
      await holder.metrics();
      const child = holder.child();
      process.kill(child, 'SIGKILL');
      await ended([child]);
    }
    if (fate === 'stops') {
      const child = holder.child();
      process.kill(holder.pid, 'SIGTERM');
      await waitFor(() => !hasLane(child), 'the end of the lane');
      await sleep(1000 * Number(process.env.FREEZE_SECONDS ?? 0));
    }
    resume();
    await (fate === 'stays' ? barrier([holder], clients) : awaitEnds(clients));
    for (const numbers of clients.map(numbersOf)) assert.deepEqual(numbers, range(crashes ? numbers.length : sizes.length));
  }));
}

test('io.close() ends the other clients while one does not read', staged(async (stage) => {
  const { holder, clients: [slow, ...others] } = await open(stage);
  tlsOf(slow).pause();
  await emitNews(holder, Array(600).fill(10_000), slow.id);
  await barrier([holder], others);
  await holder.run(({ io }) => void io.close());
  await awaitEnds(others);
  tlsOf(slow).resume();
  await awaitEnds([slow]);
  assert.deepEqual(numbersOf(slow), range(600));
}));

itOnGossamer('a link that fails ends its clients, and the next clients get a new one', staged(async (stage) => {
  const { app, holder, front, clients } = await open(stage);
  await front.run(() => {
    const modules = Object.values(process.mainModule.constructor._cache);
    const { prototype } = modules.find(({ id }) => id.endsWith('/piped.cjs')).exports.LinkedPipes;
    const { onOutput } = prototype;
    prototype.onOutput = () => {
      prototype.onOutput = onOutput;
      throw new RangeError('a planted fault');
    };
  });
  await emitNews(holder, [10]);
  await awaitEnds(clients);
  const newClients = await connect(app);
  await emitNews(holder, [10]);
  await barrier([holder], newClients);
  for (const client of newClients) assert.deepEqual(numbersOf(client), [1]);
}));

itOnGossamer('the sessions end when their front is killed', staged(async (stage) => {
  const { holder, front } = await open(stage);
  const child = holder.child();
  process.kill(front.pid, 'SIGKILL');
  await waitFor(() => holder.run(({ io }) => io.emit('news', '') && io.sockets.sockets.size === 0), 'the end of the sessions');
  assert.equal(holder.child(), child);
}));
