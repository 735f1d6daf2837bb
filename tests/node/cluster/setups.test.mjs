// Workers with other settings, several servers, and the application's own adapter.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { secret } from '../../lib/stage.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { assertBroadcasts, assertRequests, barrier, each, idsOf, itOnGossamer, linked, staged } from './lib.mjs';

itOnGossamer('with GOSSAMER_BROADCASTS=local, a feed that each worker relays arrives once', staged(async (stage) => {
  const app = await stage.app({ workers: 2 }, { GOSSAMER_BROADCASTS: 'local' });
  const clients = await app.audience();
  for (const { socket } of clients) socket.on('question', (ack) => ack(socket.id));
  for (const worker of app.workers) {
    await worker.emit([], 'feed', worker.pid);
    const answers = await worker.run(({ io }, ms) => io.timeout(ms).emitWithAck('question'), patience_ms);
    assert.deepEqual(answers.sort(), idsOf(clients.filter((client) => client.worker === worker)));
    await worker.run(async ({ io }) => (await io.fetchSockets()).forEach((socket) => socket.emit('direct', true)));
  }
  for (const client of clients) {
    await client.gets('direct', [true, true]);
    assert.deepEqual(client.got('feed'), [client.worker.pid]);
  }
  assert.doesNotMatch(app.process.log, /the workers are one server/);
}));

async function assertOneServer(stage, settings) {
  const app = await stage.app({ workers: 3, ...settings });
  const clients = await app.audience();
  await assertBroadcasts(app.workers, clients);
  await assertRequests(app.workers, clients);
  assert.deepEqual(clients.flatMap(({ disconnects }) => disconnects), []);
}

test('workers with the msgpack parser are one server', staged((stage) => assertOneServer(stage, { msgpack: true })));

itOnGossamer('fetchSockets returns more than one message between nodes can hold', staged(async (stage) => {
  const app = await stage.app({ workers: 2 });
  const [{ id, worker }] = await app.audience();
  await worker.run(({ io }, id) => void (io.sockets.sockets.get(id).data = Buffer.alloc(17 << 20, 'abc')), id);
  const isWhole = async ({ io }, id) => (await io.in(id).fetchSockets())[0].data.equals(Buffer.alloc(17 << 20, 'abc'));
  assert.ok(await app.workers.find((one) => one !== worker).run(isWhole, id));
}));

test('HTTPS workers are one server', staged((stage) => assertOneServer(stage, { pem })));

test('dynamic namespaces span the workers and stay apart, also after their cleanup', staged(async (stage) => {
  const app = await stage.app({ workers: 2, options: { cleanupEmptyChildNamespaces: true } });
  const [a, b] = app.workers;
  const blue = await app.spread({ namespace: '/team-blue' });
  const forBlue = [];
  for (const round of ['first', 'second']) {
    const red = await app.spread({ namespace: '/team-red' });
    for (const { socket } of red) socket.on('question', (ack) => ack(socket.id));
    const found = await a.run(async ({ io, teams }, round, ms) => {
      const team = io.of('/team-red');
      io.emit('news', 'main');
      team.emit('news', 'red');
      teams.emit('news', round);
      return [await team.timeout(ms).emitWithAck('question'), (await team.fetchSockets()).map(({ id }) => id)];
    }, round, patience_ms);
    for (const ids of found) assert.deepEqual(ids.sort(), idsOf(red));
    forBlue.push(round);
    await each(red, (client) => client.gets('news', ['red', round]));
    await each(blue, (client) => client.gets('news', forBlue));
    await b.run(({ io }) => io.of('/team-red').disconnectSockets());
    await each([a, b], (worker) => waitFor(() => worker.run(({ io }) => !io._nsps.has('/team-red')), 'the cleanup'));
  }
  const lone = await app.client({ namespace: '/team-green' });
  assert.deepEqual(await lone.ask('meet', 'room'), [lone.id], 'a worker without the namespace must answer too');
}));

for (const difference of ['path', 'port']) {
  for (const isConfigured of [false, true]) {
    const cluster = isConfigured ? 'a configured cluster' : 'the automatic clusters';
    const register = isConfigured ? itOnGossamer : test;
    register(`two servers of a process that differ in their ${difference} stay apart in ${cluster}`, staged(async (stage) => {
      const second = difference === 'path' ? { path: '/second' } : { port: await freePorts(1) };
      const env = isConfigured ? { ...secret, GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${await freePorts(5)}` } : {};
      const app = await stage.launchApp({ workers: 2, second }, env);
      await app.listening();
      await linked(app.workers, isConfigured ? 4 : 2);
      const groups = [await app.spread({ rooms: ['room'] }), await app.spread({ rooms: ['room'], ...second })];
      const [a, b] = app.workers;
      await each([a, b], (worker) => worker.run(({ servers }) => {
        servers.forEach((io, i) => io.on('who', (ack) => ack([process.pid, i])));
      }));
      for (const [i, clients] of groups.entries()) {
        const found = await a.run(async ({ servers }, i) => {
          servers[i].to('room').emit('news', i);
          return [await servers[i].serverSideEmitWithAck('who'), (await servers[i].fetchSockets()).map(({ id }) => id).sort()];
        }, i);
        assert.deepEqual(found, [[[b.pid, i]], idsOf(clients)]);
      }
      await a.run(({ servers }) => servers.forEach((io) => io.emit('news', 'last')));
      await each(groups, (clients, i) => each(clients, (client) => client.gets('news', [i, 'last'])));
    }));
  }
}

test('with the Redis adapter, workers and an ordinary server are one fleet', staged(async (stage) => {
  const redis = await stage.redis();
  const apps = await each([{ workers: 2 }, { isOrdinary: true }], (settings) => stage.app({ ...settings, redis }));
  const workers = apps.flatMap((app) => app.workers);
  await waitFor(() => workers[0].run(async ({ io }) => await io.sockets.adapter.serverCount() === 3), 'three subscribers');
  const clients = (await each(apps, (app) => app.audience())).flat();
  await assertBroadcasts(workers, clients);
  await assertRequests(workers, clients);
  const members = workers.map((worker) => clients.find((client) => client.worker === worker));
  await workers.at(-1).run(({ io }, ids) => io.in(ids).socketsJoin('club'), idsOf(members));
  await waitFor(async () => (await workers[0].fetchIds('club')).length === members.length, 'the joins');
  await each(workers, (worker) => worker.emit('club', 'club news'));
  await barrier(workers, clients);
  for (const client of clients) assert.equal(client.got('club news').length, members.includes(client) ? workers.length : 0);
}));
