// Nothing crosses between servers, between users, or from an earlier state of a session.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { WebSocket } from 'ws';
import { within } from '../../clients/lib/poll.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { childrenOf } from '../project.mjs';
import {
  Deployment, clusterVariables, comeBack, concurrently, create, dataOf, equip, goAway, recovery, serve, sharedRecovery, united,
} from './deployment.mjs';
import { barrier, each, ended, idsOf, itOnGossamer, range, staged, websocket } from './lib.mjs';

const tenants = ['a', 'b'];
const mebibyte = 1 << 20;

/** Starts processes without servers. A count of 0 stands for a single process. */
async function startProcesses(stage, count, isConfigured) {
  const deployment = await Deployment.start(stage, { isAlone: count === 0, env: isConfigured ? await clusterVariables() : {} });
  deployment.workers = count === 0 ? [deployment.primary] : await each(range(count), () => deployment.fork());
  return deployment;
}

/** Each process has a server for each tenant, behind one front server. */
async function startHosts(stage, count, { isConfigured, ...description } = {}) {
  const deployment = await startProcesses(stage, count, isConfigured);
  await each(deployment.workers, async (worker) => {
    for (const name of tenants) await create(worker, { name, ...description });
    await worker.run(({ servers, notes, serveHosts }) => {
      for (const [name, io] of Object.entries(servers)) io.on('note', (origin) => notes.push(`${origin} to ${name}`));
      return serveHosts();
    });
  });
  return deployment;
}

const visit = (deployment, worker, tenant) => deployment.connect(worker,
  { extraHeaders: { 'x-host': tenant }, auth: { token: `token of ${tenant}`, rooms: ['room'] } });

/** Returns when the clients have all that the server of this name in this process has sent. */
async function flush(worker, name, clients) {
  const event = unique('barrier');
  await worker.run(({ servers }, name, event) => void servers[name].emit(event, true), name, event);
  await each(clients, (client) => client.gets(event, [true]));
}

/** A client of Engine.IO that sends each request by itself. `entrance` has the port, the path and the headers of a request. */
function rawClient(agent) {
  const targetOf = ({ port, path }, transport, sid) =>
    `127.0.0.1:${port}${path}/?EIO=4&transport=${transport}${sid ? `&sid=${sid}` : ''}`;

  async function poll(entrance, sid, body) {
    const options = { agent, method: body ? 'POST' : 'GET', headers: entrance.headers, signal: AbortSignal.timeout(patience_ms) };
    const [response] = await once(http.request(`http://${targetOf(entrance, 'polling', sid)}`, options).end(body), 'response');
    return { status: response.statusCode, text: (await response.toArray()).join('') };
  }

  function upgrade(entrance, sid) {
    const connection = new WebSocket(`ws://${targetOf(entrance, 'websocket', sid)}`, { agent, headers: entrance.headers });
    const status = new Promise((resolve, reject) => {
      connection.on('open', () => resolve(101)).on('error', reject);
      connection.on('unexpected-response', (_, { statusCode }) => resolve(statusCode));
    });
    return within(patience_ms, status, 'the answer to an upgrade').finally(() => connection.terminate());
  }

  /** Returns the id of a session that has a socket. */
  async function open(entrance) {
    const { sid } = JSON.parse((await poll(entrance)).text.slice(1));
    await poll(entrance, sid, '40');
    assert.match((await poll(entrance, sid)).text, /^40/);
    return sid;
  }

  return { open, poll, upgrade };
}

/** A session of the entrance `own` must be unknown at `foreign` in each process, and must go on at its own. */
async function assertUnknownAt(deployment, name, own, foreign) {
  const [owner] = deployment.workers;
  await owner.run(({ servers, notes }, name) => {
    servers[name].on('connection', (socket) => socket.on('order', (origin) => notes.push(origin)));
  }, name);
  const holder = rawClient(deployment.agent(owner));
  const sid = await holder.open(own);
  await owner.run(({ servers }, name) => void servers[name].local.emit('secret'), name);
  for (const worker of deployment.workers) {
    const intruder = rawClient(deployment.agent(worker));
    for (const body of ['42["order","foreign"]', undefined]) {
      const { status, text } = await intruder.poll(foreign, sid, body);
      assert.equal(status, 400, text);
      assert.deepEqual(JSON.parse(text), { code: 1, message: 'Session ID unknown' });
    }
    assert.equal(await intruder.upgrade(foreign, sid), 400);
  }
  assert.equal((await holder.poll(own, sid, '42["order","own"]')).status, 200);
  assert.deepEqual(await owner.takeNotes(1), ['own']);
  assert.deepEqual(await holder.poll(own, sid), { status: 200, text: '42["secret"]' });
}

describe('servers stay apart', concurrently, () => {
  for (const [name, count, isConfigured] of [
    ['a single process', 0], ['one worker', 1], ['two workers', 2], ['two workers of a configured cluster', 2, true],
  ]) {
    it(`virtual hosts in ${name} share no events, sockets or commands`, staged(async (stage) => {
      const deployment = await startHosts(stage, count, { isConfigured });
      const { workers } = deployment;
      const clients = { a: [], b: [] };
      // The workers get the first requests of their tenants in opposite orders.
      for (const [i, worker] of workers.entries()) {
        for (const tenant of i === 0 ? ['a', 'b'] : ['b', 'a']) clients[tenant].push(await visit(deployment, worker, tenant));
      }
      if (count > 0) await each(tenants, (tenant) => united(workers, tenant));
      const everyone = Object.values(clients).flat();
      for (const { socket } of everyone) socket.on('question', (ack) => ack(socket.id));
      for (const tenant of tenants) {
        const found = await workers[0].run(async ({ servers }, tenant, ids, ms, hasPeers) => {
          const io = servers[tenant];
          for (const target of [io, io.to('room'), io.to(ids)]) target.emit('news', tenant);
          if (hasPeers) io.serverSideEmit('note', tenant);
          const tokens = (await io.fetchSockets()).map(({ handshake }) => handshake.auth.token);
          return { tokens, answers: (await io.timeout(ms).emitWithAck('question')).sort() };
        }, tenant, idsOf(everyone), patience_ms, count > 0);
        assert.deepEqual(found, { tokens: workers.map(() => `token of ${tenant}`), answers: idsOf(clients[tenant]) });
      }
      await workers[0].run(({ servers }) => servers.a.disconnectSockets(true));
      await waitFor(() => clients.a.every(({ disconnects }) => disconnects.length > 0), 'the disconnects');
      await flush(workers[0], 'b', clients.b);
      for (const tenant of tenants) {
        for (const client of clients[tenant]) assert.deepEqual(client.got('news'), Array(3).fill(tenant));
      }
      if (count === 2) assert.deepEqual((await workers[1].takeNotes(2)).sort(), ['a to a', 'b to b']);
      assert.deepEqual(await workers[0].run(({ notes }) => notes), []);
    }));
  }

  it('a virtual host that has had no request does not reach the one that has', staged(async (stage) => {
    const deployment = await startHosts(stage, 2);
    const client = await visit(deployment, deployment.workers[0], 'a');
    for (const worker of deployment.workers) {
      const found = await worker.run(({ servers }) => {
        servers.b.emit('news', 'b');
        return servers.b.fetchSockets().then((sockets) => sockets.map(({ id }) => id), () => []);
      });
      assert.deepEqual(found, []);
    }
    await flush(deployment.workers[0], 'a', [client]);
    assert.deepEqual(client.got('news'), []);
  }));

  it('a virtual host reaches its own clients from a worker in which it has had no request', staged(async (stage) => {
    const deployment = await startHosts(stage, 2);
    const [busy, idle] = deployment.workers;
    const clients = await each(tenants, (tenant) => visit(deployment, busy, tenant));
    await idle.run(({ servers }) => ['b', 'a'].forEach((name) => servers[name].emit('news', name)));
    await each(tenants, (tenant, i) => flush(idle, tenant, [clients[i]]));
    assert.deepEqual(clients.map((client) => client.got('news')), [['a'], ['b']]);
  }));

  it('a session of one virtual host is unknown at the other', staged(async (stage) => {
    const deployment = await startHosts(stage, 2);
    await each(deployment.workers, (worker) => each(tenants, (tenant) => visit(deployment, worker, tenant)));
    const entranceOf = (tenant) => ({ port: deployment.port, path: '/socket.io', headers: { 'x-host': tenant } });
    await assertUnknownAt(deployment, 'a', entranceOf('a'), entranceOf('b'));
  }));

  for (const [name, isConfigured] of [['the automatic cluster', false], ['a configured cluster', true]]) {
    it(`a session of one virtual host does not recover at the other in ${name}`, staged(async (stage) => {
      const deployment = await startHosts(stage, 1, { ...sharedRecovery, isConfigured });
      const [worker] = deployment.workers;
      const [client] = await each(tenants, (tenant) => visit(deployment, worker, tenant));
      await flush(worker, 'a', [client]);
      client.socket.io.engine.close();
      await waitFor(() => worker.run(({ servers }) => servers.a.sockets.sockets.size === 0), 'the disconnect');
      client.socket.io.opts.extraHeaders = { 'x-host': 'b' };
      assert.equal(await comeBack(client, worker), false);
      assert.equal(await worker.run(({ servers }) => servers.b.sockets.sockets.size), 2);
    }));
  }

  for (const [name, count, isConfigured, hasOwnPort, path] of [
    ['another port and path, in a configured cluster of one process', 0, true, true, '/admin'],
    ['another port, in a configured cluster of two workers', 2, true, true, '/socket.io'],
    ['another path, in a configured cluster of two workers', 2, true, false, '/admin'],
    ['another port and path, in the automatic clusters', 2, false, true, '/admin'],
  ]) {
    it(`the public server refuses a session of the admin server on ${name}`, staged(async (stage) => {
      const deployment = await startProcesses(stage, count, isConfigured);
      const { workers } = deployment;
      const admin = { port: hasOwnPort ? await freePorts(1) : deployment.port, path, headers: { authorization: 'admin' } };
      const open = { port: deployment.port, path: '/socket.io' };
      await each(workers, async (worker) => {
        await serve(worker);
        await serve(worker, { name: 'admin', site: hasOwnPort ? 'own' : 'main', port: admin.port, options: { path } });
        await worker.run(({ servers }) => {
          servers.admin.engine.use(({ headers }, _, next) => next(headers.authorization ? undefined : new Error('not an admin')));
        });
      });
      if (count > 0) await each(['main', 'admin'], (server) => united(workers, server));
      // The servers of one process are two members, and only members that know each other can forward a request.
      await waitFor(() => workers[0].run(async ({ attach, servers, isControl }, count) => isControl
        || (await attach(servers.main).members()).length >= count, isConfigured ? 2 : 1), 'the members');
      await assertUnknownAt(deployment, 'admin', admin, open);
      await assertUnknownAt(deployment, 'main', open, admin);
    }));
  }
});

const demote = ({ worker, id }) => worker.run(({ socketOf }, id) => {
  socketOf(id).data.role = 'guest';
  socketOf(id).leave('admins');
}, id);

/** Two workers with recovery, and a client of the first that is an admin by its data and by a room. */
async function startWithAdmin(stage, description = sharedRecovery) {
  const deployment = await Deployment.withWorkers(stage, 2, description);
  const [home, other] = deployment.workers;
  const client = await deployment.connect(home);
  await client.ask('join', 'admins');
  await equip(client, { role: 'admin' });
  return { deployment, home, other, client };
}

async function kill({ pid }, signal = 'SIGKILL') {
  const processes = [pid, ...childrenOf(pid)];
  process.kill(pid, signal);
  await ended(processes);
}

/** The client must come back as a guest, or without its session. */
async function assertDemoted(client, worker) {
  const hasRecovered = await comeBack(client, worker);
  assert.deepEqual(await dataOf(client), hasRecovered ? { role: 'guest' } : {});
  assert.deepEqual(await worker.fetchIds('admins'), []);
}

/** The worker gets a signal, and its listener lets it go on. */
async function signalWithListener(worker, signal) {
  await worker.run((_, signal) => new Promise((resolve) => {
    process.on(signal, () => setImmediate(resolve)).kill(process.pid, signal);
  }), signal);
}

describe('stale data never recovers', concurrently, () => {
  for (const signal of ['SIGTERM', 'SIGINT']) {
    it(`a user is demoted after ${signal}, and the worker is killed`, staged(async (stage) => {
      const { home, other, client } = await startWithAdmin(stage);
      await signalWithListener(home, signal);
      await demote(client);
      await barrier([home], [client]);
      await kill(home);
      await assertDemoted(client, other);
    }));
  }

  // Plain Socket.IO stores no session at process.exit().
  itOnGossamer('a user is demoted after SIGTERM, and recovers as a guest after process.exit()', staged(async (stage) => {
    const { home, other, client } = await startWithAdmin(stage);
    const processes = [home.pid, home.child()];
    await signalWithListener(home, 'SIGTERM');
    await demote(client);
    await home.run(() => void setImmediate(process.exit));
    await ended(processes);
    await assertDemoted(client, other);
    assert.ok(client.socket.recovered);
  }));

  for (const place of ['home', 'other']) {
    it(`a user recovers on the ${place} worker and is demoted, and that worker is killed`, staged(async (stage) => {
      const { deployment, client, [place]: worker } = await startWithAdmin(stage);
      await goAway(client);
      assert.ok(await comeBack(client, worker));
      await demote(client);
      await barrier([worker], [client]);
      await kill(worker);
      await assertDemoted(client, deployment.workers.find((one) => one !== worker));
    }));
  }

  it('a user is demoted on another worker, and returns to the first', staged(async (stage) => {
    const { home, other, client } = await startWithAdmin(stage);
    await goAway(client);
    assert.ok(await comeBack(client, other));
    await demote(client);
    await goAway(client);
    await assertDemoted(client, home);
    assert.ok(client.socket.recovered);
  }));

  it('a user who is demoted while away recovers in a single process as a guest', staged(async (stage) => {
    const deployment = await Deployment.alone(stage, recovery);
    const client = await deployment.connect(deployment.primary);
    await equip(client, { role: 'admin' });
    await client.worker.run(({ socketOf, notes }, id) => void notes.push(socketOf(id).data), client.id);
    await goAway(client);
    await client.worker.run(({ notes }) => { notes[0].role = 'guest'; });
    await assertDemoted(client, client.worker);
    assert.ok(client.socket.recovered);
  }));

  for (const [name, spoil] of [
    ['grows beyond the bound', ({ socketOf }, id) => { socketOf(id).data.filler = 'x'.repeat(2 << 20); }],
    ['cannot be copied any more', ({ socketOf }, id) => { socketOf(id).data.broken = { toJSON: () => JSON.parse('') }; }],
  ]) {
    it(`an earlier copy does not recover if the data ${name}`, staged(async (stage) => {
      const { home, other, client } = await startWithAdmin(stage, recovery);
      await goAway(client);
      await comeBack(client, home);
      await signalWithListener(home, 'SIGTERM');
      await demote(client);
      await home.run(spoil, client.id);
      await goAway(client);
      assert.equal(await comeBack(client, other), false);
      assert.deepEqual(await dataOf(client), {});
    }));
  }
});

/** Seats clients of one process at a game, to which the data of each refers. */
async function seat(deployment, worker) {
  const clients = await each(range(3), (i) => deployment.connect(worker, { ...websocket, auth: { token: `token ${i}` } }));
  await worker.run(({ io, socketOf, notes }, ids) => {
    const players = ids.map(socketOf);
    notes.push({ name: 'chess', players, byId: new Map([['host', players[1]]]), io });
    for (const { data } of players) data.game = notes[0];
  }, clients.map(({ id }) => id));
  await each(clients, (client) => equip(client, {}));
  return clients;
}

function assertCopyOfGame({ game }) {
  assert.deepEqual([game.name, [...game.players], game.byId, game.io],
    ['chess', Array(3).fill(undefined), new Map([['host', undefined]]), undefined]);
}

const fillers = {
  'a string': (bytes) => 'x'.repeat(bytes),
  'a buffer': (bytes) => Buffer.alloc(bytes, 1),
  'many small objects': (bytes) => range(bytes / 64).map((number) => ({ number, text: `${number}`.padEnd(48, '.') })),
};

// The Redis adapters throw at data with cycles and have no bound, so only the cases of one process have a control.
describe('the copy of socket.data', concurrently, () => {
  it('in its own process, a session recovers with the objects that it had', staged(async (stage) => {
    const deployment = await Deployment.alone(stage, recovery);
    const { primary } = deployment;
    const [client] = await seat(deployment, primary);
    await goAway(client);
    assert.ok(await comeBack(client, primary));
    assert.ok(await primary.run(({ socketOf, notes }, id) => socketOf(id).data.game === notes[0], client.id));
    assert.deepEqual(await deployment.warnings(primary), []);
  }));

  it('a single process recovers data of any size', staged(async (stage) => {
    const deployment = await Deployment.alone(stage, recovery);
    const client = await deployment.connect(deployment.primary);
    const data = { filler: 'x'.repeat(20 * mebibyte) };
    await equip(client, data);
    await goAway(client);
    assert.ok(await comeBack(client, client.worker));
    assert.ok((await dataOf(client)).filler === data.filler);
  }));

  itOnGossamer('in another process, sockets and servers within the data are undefined', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [home, other] = deployment.workers;
    const [client] = await seat(deployment, home);
    const hasNoSockets = async ({ io }, id) => (await io.in(id).fetchSockets())[0].data.game.players.every((player) => !player);
    assert.ok(await other.run(hasNoSockets, client.id), 'fetchSockets has copied a socket');
    await goAway(client);
    assert.ok(await comeBack(client, other));
    assertCopyOfGame(await dataOf(client));
    assert.deepEqual(await deployment.warnings(home), []);
  }));

  itOnGossamer('the copy does not reach other users through the parts of a socket or server', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [home, other] = deployment.workers;
    const client = await deployment.connect(home);
    await deployment.spread([home], { auth: { token: 'a foreign token' }, extraHeaders: { cookie: 'a foreign cookie' } });
    await home.run(({ io, socketOf }, id) => {
      const { data, nsp, client, conn, request, broadcast } = socketOf(id);
      const { engine, httpServer } = io;
      Object.assign(data, { nsp, client, conn, request, broadcast, adapter: nsp.adapter, engine, httpServer });
    }, client.id);
    await equip(client, { user: 'ada' });
    await goAway(client);
    assert.ok(await comeBack(client, other));
    const data = await dataOf(client);
    assert.equal(data.user, 'ada');
    assert.equal(/a foreign \w+/.exec(inspect(data, { depth: Infinity }))?.[0], undefined);
  }));

  it('data of half the bound recovers in another process', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, sharedRecovery);
    const [home, other] = deployment.workers;
    for (const kind of ['a string', 'many small objects']) {
      const client = await deployment.connect(home);
      const data = { filler: fillers[kind](mebibyte / 2) };
      await equip(client, data);
      await goAway(client);
      assert.ok(await comeBack(client, other), kind);
      assert.deepEqual(await dataOf(client), data);
    }
    assert.deepEqual(await deployment.warnings(home), []);
  }));

  itOnGossamer('beyond the bound, sessions recover only in their own process, with one warning', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [home, other] = deployment.workers;
    for (const [kind, fill] of Object.entries(fillers)) {
      const client = await deployment.connect(home);
      const data = { filler: fill(2 * mebibyte) };
      await equip(client, data);
      await goAway(client);
      assert.ok(await comeBack(client, home), kind);
      assert.deepEqual(await dataOf(client), data);
      await goAway(client);
      assert.equal(await comeBack(client, other), false, kind);
      assert.deepEqual(await dataOf(client), {});
    }
    const warnings = await deployment.warnings(home);
    assert.equal(warnings.length, 1, warnings.join('\n'));
    assert.match(warnings[0], /\bdata\b/);
  }));

  itOnGossamer('a session beyond the bound ends with its process, and the others move', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [home, other] = deployment.workers;
    const clients = await deployment.spread([home, home]);
    await each([2 * mebibyte, 10], (bytes, i) => equip(clients[i], { filler: 'x'.repeat(bytes) }));
    process.kill(home.pid, 'SIGTERM');
    await deployment.exitOf(home);
    assert.deepEqual(await each(clients, (client) => comeBack(client, other)), [false, true]);
  }));
});

/** A recovered client must have exactly these events of the feed, once it has all that the workers have sent. */
async function assertExactOrNew(client, workers, expected) {
  await barrier(workers, [client]);
  if (client.socket.recovered) assert.deepEqual(client.got('feed'), expected);
}

// The control has the Redis adapter, because the Redis Streams adapter recovers sessions without their local events.
describe('a recovered client has exactly its events', concurrently, () => {
  const relay = (worker, number, rooms = []) => worker.run(({ io }, number, rooms) => {
    io.local.to(rooms).emit('feed', number);
  }, number, rooms);

  // Both workers relay each number of a feed, at different times. A step names the worker, or the move of the client.
  for (const [name, steps, rooms] of [
    ['both relay while the client is away', 'home 0, other 0, away, home 1, other 1, back'],
    ['the new worker is ahead', 'home 0, other 0, away, other 1, back, home 1'],
    ['the new worker is behind', 'home 0, other 0, home 1, away, back, other 1', ['admins']],
    ['it begins on the new worker while the client is away', 'away, other 0, other 1, back, home 0, home 1', ['admins']],
    ['it begins on the old worker while the client is away', 'away, home 0, home 1, back, other 0, other 1'],
  ]) {
    it(`a feed through io.local, if ${name}`, staged(async (stage) => {
      const { deployment, client, ...workers } = await startWithAdmin(stage, recovery);
      for (const [step, number] of steps.split(', ').map((text) => text.split(' '))) {
        if (step === 'away') await barrier([workers.home], [client]).then(() => goAway(client));
        else if (step === 'back') await comeBack(client, workers.other);
        else await relay(workers[step], Number(number), rooms);
      }
      await assertExactOrNew(client, deployment.workers, [0, 1]);
    }));
  }

  it('a feed through io.local, if the old worker ends', staged(async (stage) => {
    const { deployment, home, other, client } = await startWithAdmin(stage, recovery);
    await each([home, other], (worker) => relay(worker, 0));
    await client.gets('feed', [0]);
    process.kill(home.pid, 'SIGTERM');
    await deployment.exitOf(home);
    await relay(other, 1);
    await comeBack(client, other);
    await assertExactOrNew(client, [other], [0, 1]);
  }));

  it('a feed through io.local, if it begins after a signal', staged(async (stage) => {
    const { home, other, client } = await startWithAdmin(stage, recovery);
    await home.run(({ notes }) => void process.on('SIGTERM', () => notes.push('signal')));
    process.kill(home.pid, 'SIGTERM');
    await home.takeNotes(1);
    await relay(home, 0);
    await client.gets('feed', [0]);
    await goAway(client);
    await comeBack(client, other);
    await relay(other, 0);
    await assertExactOrNew(client, [other], [0]);
  }));

  itOnGossamer('local broadcasts of a signal\'s listener do not end the session', staged(async (stage) => {
    const { deployment, home, other, client } = await startWithAdmin(stage, recovery);
    await home.run(({ io }) => void process.on('SIGTERM', async () => {
      io.local.emit('feed', 'at once');
      await new Promise((resolve) => setTimeout(resolve));
      io.local.emit('feed', 'later');
      io.close(() => process.exit());
    }));
    process.kill(home.pid, 'SIGTERM');
    await deployment.exitOf(home);
    assert.ok(await comeBack(client, other));
    await assertExactOrNew(client, [other], ['at once', 'later']);
  }));

  it('outside the room of its id, if the old worker ends', staged(async (stage) => {
    const { home, other, client } = await startWithAdmin(stage);
    const { id } = client;
    await home.run(({ socketOf }, id) => socketOf(id).leave(id), id);
    await goAway(client);
    await kill(home, 'SIGTERM');
    await other.run(({ io }, id) => {
      io.to(id).emit('feed', 'by id');
      io.except(id).emit('feed', 'except the id');
      io.to('admins').emit('feed', 'by room');
    }, id);
    assert.ok(await comeBack(client, other));
    await assertExactOrNew(client, [other], ['except the id', 'by room']);
  }));

  itOnGossamer('a feed with GOSSAMER_BROADCASTS=local', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery, { env: { GOSSAMER_BROADCASTS: 'local' } });
    const [home, other] = deployment.workers;
    const client = await deployment.connect(home);
    await each([home, other], (worker) => worker.emit([], 'feed', 0));
    await client.gets('feed', [0]);
    await goAway(client);
    await other.emit([], 'feed', 1);
    await comeBack(client, other);
    await home.emit([], 'feed', 1);
    await assertExactOrNew(client, [other], [0, 1]);
  }));

  for (const [name, register, start] of [
    ['a single process', it, (stage) => Deployment.alone(stage, recovery)],
    ['its own worker', itOnGossamer, (stage) => Deployment.withWorkers(stage, 2, recovery)],
  ]) {
    register(`a feed through io.local does recover in ${name}`, staged(async (stage) => {
      const deployment = await start(stage);
      const { workers = [deployment.primary] } = deployment;
      const client = await deployment.connect(workers[0]);
      await each(workers, (worker) => relay(worker, 0));
      await client.gets('feed', [0]);
      await goAway(client);
      await each(workers, (worker) => relay(worker, 1));
      assert.ok(await comeBack(client, workers[0]));
      await assertExactOrNew(client, workers, [0, 1]);
    }));
  }

  // The client takes any string at the end of an event for its offset.
  for (const [name, before, away] of [
    ['before it leaves', [1, 2], []],
    ['while it is away', [], [1, 2]],
    ['a string that looks like an early offset', ['word', '1'], ['2']],
    ['a string that looks like a late offset', ['999999'], ['word']],
  ]) {
    it(`a deploy turns recovery on, and an old worker emits ${name}`, staged(async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 2, recovery);
      const [home, other] = deployment.workers;
      const old = await deployment.forkServing();
      const workers = [home, other, old];
      await united(workers);
      for (const destination of workers) {
        const client = await deployment.connect(home);
        await equip(client, {});
        for (const value of before) await old.emit([], 'feed', value);
        await client.gets('feed', before);
        await goAway(client);
        for (const value of away) await old.emit([], 'feed', value);
        await other.emit([], 'other feed', 0);
        await comeBack(client, destination);
        await assertExactOrNew(client, workers, [...before, ...away]);
        if (client.socket.recovered) assert.deepEqual(client.got('other feed'), [0]);
      }
    }));
  }

  itOnGossamer('once the deploy has ended the last old worker, sessions recover', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1);
    const [old] = deployment.workers;
    const workers = await each(range(2), () => deployment.forkServing(recovery));
    await united([old, ...workers]);
    const client = await deployment.connect(workers[0]);
    await barrier([old], [client]);
    process.kill(old.pid, 'SIGTERM');
    await united(workers);
    await workers[1].emit([], 'feed', 0);
    await client.gets('feed', [0]);
    await goAway(client);
    await workers[1].emit([], 'feed', 1);
    assert.ok(await comeBack(client, workers[1]));
    await assertExactOrNew(client, workers, [0, 1]);
  }));
});
