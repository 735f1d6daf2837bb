// The child lives as long as the application needs it: before `listen`, after `close`, and in processes that only emit.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { patience_ms, slowness, waitFor } from '../../lib/wait.mjs';
import { childrenOf } from '../project.mjs';
import {
  Deployment, blank, childless, close, clusterVariables, comeBack, concurrently, create, dataOf, equip, recovery, serve,
  serverCount, sharedRecovery, united,
} from './deployment.mjs';
import {
  assertBroadcasts, assertRequests, barrier, each, ended, idsOf, isControl, itOnGossamer, polling, range, staged, websocket,
} from './lib.mjs';
import { startPm2 } from '../workers/pm2.mjs';

const withoutSite = { site: 'none' };

/** The sender, which has none of the clients, must be able to do all that a worker with clients can. */
async function assertCommands(sender, workers, clients) {
  await each(workers, (worker) => worker.run(({ io, notes }) => void io.on('note', (value) => notes.push(value))));
  await sender.run(({ io }) => void io.serverSideEmit('note', 7));
  for (const worker of workers) assert.deepEqual(await worker.takeNotes(1), [7]);
  await assertBroadcasts([sender], clients);
  await sender.run(({ io }, id) => {
    io.socketsJoin('club');
    io.in(id).socketsLeave('club');
    io.to('club').emit('club news', 1);
  }, clients[0].id);
  await barrier([sender], clients);
  assert.deepEqual(clients.map((client) => client.got('club news')), clients.map((_, i) => (i === 0 ? [] : [1])));
  await sender.run(({ io }) => io.disconnectSockets());
  await waitFor(() => clients.every(({ disconnects }) => disconnects[0] === 'io server disconnect'), 'the disconnects');
}

/** The workers must not count, ask or tell a process that has just emitted, also while its event loop is blocked. */
async function assertIgnored(deployment, sender, workers, clients) {
  await each([sender, ...workers], (one) => one.run(({ io, notes }) => void io.on('roll call', (ack) => {
    notes.push('called');
    ack?.(process.pid);
  })));
  await barrier([sender], clients);
  const unblock = await deployment.block(sender);
  const [asker, ...others] = workers;
  assert.equal(await serverCount(asker), workers.length);
  await asker.run(({ io }) => void io.serverSideEmit('roll call'));
  const answers = await asker.run(({ io }) => io.serverSideEmitWithAck('roll call'));
  assert.deepEqual(answers.sort(), others.map(({ pid }) => pid).sort());
  await assertRequests(workers, clients);
  unblock();
  await barrier([sender], clients);
  assert.deepEqual(await sender.run(({ notes }) => notes), []);
}

describe('the life of the child', concurrently, () => {
  it('an async disconnect handler reaches the other workers after io.close()', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [leaver, stayer] = await deployment.spread(deployment.workers);
    const { id } = leaver;
    await leaver.worker.run(({ io, socketOf }, id) => {
      const closed = Promise.resolve().then(() => new Promise((resolve) => io.close(resolve)));
      socketOf(id).on('disconnect', async () => {
        io.emit('step', 'in the handler');
        await null;
        io.emit('step', 'after a microtask');
        await new Promise(setImmediate);
        io.emit('step', 'after a turn');
        await closed;
        io.emit('step', 'after the close');
      });
    }, id);
    await stayer.gets('step', ['in the handler', 'after a microtask', 'after a turn', 'after the close']);
  }));

  it('a worker that has closed its server still commands the others', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 3);
    const [sender, ...workers] = deployment.workers;
    const clients = await deployment.spread(workers);
    await close(sender);
    await assertCommands(sender, workers, clients);
  }));

  it('a worker that has closed its server is not counted, asked or told', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 3);
    const [sender, ...workers] = deployment.workers;
    const clients = await deployment.spread(workers);
    await close(sender);
    await united(workers);
    await assertIgnored(deployment, sender, workers, clients);
  }));

  it('in a cluster, an idle child ends after io.close(), and a later emit starts another', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [sender, worker] = deployment.workers;
    const client = await deployment.connect(worker);
    await close(sender);
    await childless(sender);
    await assertBroadcasts([sender], [client]);
    await childless(sender);
    assert.equal(await serverCount(worker), 1);
    assert.deepEqual(await deployment.warnings(sender), []);
  }));

  it('without a cluster, the child ends at io.close(), and a later emit starts none', staged(async (stage) => {
    const deployment = await Deployment.alone(stage);
    const { primary } = deployment;
    await deployment.connect(primary);
    await close(primary);
    await childless(primary);
    await primary.emit([], 'unheard');
    assert.deepEqual(await primary.fetchIds(), []);
    assert.deepEqual(childrenOf(primary.pid), []);
    assert.deepEqual(await deployment.warnings(primary), []);
  }));

  it('sessions move at io.close(), although the process lives on and emits', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, sharedRecovery);
    const [closer, heir] = deployment.workers;
    const [leaver, stayer] = await deployment.spread(deployment.workers);
    await equip(leaver, { user: 'ada' });
    await close(closer);
    await closer.emit([], 'news', 'after the close');
    await stayer.gets('news', ['after the close']);
    assert.ok(await comeBack(leaver, heir));
    assert.deepEqual(await dataOf(leaver), { user: 'ada' });
    await leaver.gets('news', ['after the close']);
  }));

  it('a new server on the port of a closed one is a full member', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const { workers } = deployment;
    const stayer = await deployment.connect(workers[1]);
    await close(workers[0]);
    await barrier([workers[0]], [stayer]);
    await serve(workers[0]);
    await united(workers);
    const clients = [stayer, await deployment.connect(workers[0])];
    await assertBroadcasts(workers, clients);
    await assertRequests(workers, clients);
  }));

  for (const [name, description, isPrimary] of [
    ['the primary', withoutSite, true],
    ['a worker without an HTTP server', withoutSite],
    ['a worker whose HTTP server never listens', {}],
  ]) {
    const start = async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 2);
      const sender = isPrimary ? deployment.primary : await deployment.fork();
      const clients = await deployment.spread(deployment.workers);
      await create(sender, description);
      return { deployment, sender, clients };
    };

    it(`${name} emits to the clients of the workers, asks them and commands them`, staged(async (stage) => {
      const { deployment, sender, clients } = await start(stage);
      const aside = await deployment.connect(deployment.workers[0], { ...websocket, namespace: '/side', rooms: ['room'] });
      await sender.run(({ io }) => void io.of('/side').to('room').emit('aside', 1));
      await aside.gets('aside', [1]);
      await assertRequests([sender], clients);
      await assertCommands(sender, deployment.workers, clients);
      assert.deepEqual(await deployment.warnings(sender), []);
    }));

    // The Redis adapter counts each process that has subscribed.
    itOnGossamer(`${name} is not counted, asked or told`, staged(async (stage) => {
      const { deployment, sender, clients } = await start(stage);
      await assertIgnored(deployment, sender, deployment.workers, clients);
    }));
  }

  it('the primary emits before it has workers, and to each later generation of them', staged(async (stage) => {
    const deployment = await Deployment.start(stage);
    const { primary } = deployment;
    await create(primary, withoutSite);
    await primary.emit([], 'too early', true);
    for (const signal of ['SIGTERM', 'SIGKILL', 'SIGTERM']) {
      const worker = await deployment.forkServing();
      const client = await deployment.connect(worker);
      // A process that has just started may need a moment to meet the primary's child.
      await waitFor(async () => await primary.emit([], 'probe', true) && client.got('probe').length > 0, 'a probe');
      await assertBroadcasts([primary], [client]);
      assert.deepEqual(client.got('too early'), []);
      const processes = [worker.pid, ...childrenOf(worker.pid)];
      process.kill(worker.pid, signal);
      await ended(processes);
    }
  }));

  it('a process of a configured cluster emits without listening', staged(async (stage) => {
    const seed = await clusterVariables();
    const host = await Deployment.withWorkers(stage, 1, { key: 'shop' }, { env: seed });
    const clients = await host.spread(host.workers);
    const { primary: job } = await Deployment.start(stage, { env: await clusterVariables(seed) });
    await create(job, { ...withoutSite, key: 'shop' });
    await assertBroadcasts([job], clients);
    await assertRequests([job], clients);
  }));

  itOnGossamer('a job emits to the workers of a pm2 application, with the same variables', staged(async (stage) => {
    const variables = await clusterVariables();
    const ofPm2 = { ...variables, pm_id: '0', namespace: 'default', name: 'shop' };
    const host = await Deployment.withWorkers(stage, 1, {}, { env: ofPm2 });
    const clients = await host.spread(host.workers);
    const { primary: job } = await Deployment.start(stage, { env: variables });
    await create(job, withoutSite);
    await assertBroadcasts([job], clients);
    const successor = await host.forkServing();
    await assertBroadcasts([job], [await host.connect(successor)]);
  }));

  itOnGossamer('a process that only emits takes no sessions', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, sharedRecovery);
    const [leaver, heir] = deployment.workers;
    const sender = await deployment.fork();
    await create(sender, { ...sharedRecovery, ...withoutSite });
    const clients = await deployment.spread(range(12).map(() => leaver));
    await each(clients, (client) => equip(client, { user: client.id }));
    await barrier([sender], clients);
    const child = leaver.child();
    process.kill(leaver.pid, 'SIGTERM');
    await ended([leaver.pid, child]);
    for (const pid of [sender.pid, ...childrenOf(sender.pid)]) stage.pause(pid);
    assert.deepEqual(await each(clients, (client) => comeBack(client, heir)), clients.map(() => true));
  }));

  it('a server that never listens joins the group with its own primary and path', staged(async (stage) => {
    const [own, foreign] = await each(range(2), () => Deployment.withWorkers(stage, 1));
    const [worker] = own.workers;
    const admin = { name: 'admin', options: { path: '/admin' } };
    await serve(worker, { ...admin, site: 'main' });
    const clients = [await own.connect(worker), await own.connect(worker, { ...websocket, path: '/admin' })];
    const stranger = await foreign.connect(foreign.workers[0]);
    for (const description of [{}, admin]) await create(own.primary, { ...description, ...withoutSite });
    for (const round of ['first', 'last']) {
      await own.primary.run(({ servers }, round) => {
        for (const [name, io] of Object.entries(servers)) io.emit('news', `${round} of ${name}`);
      }, round);
    }
    await clients[0].gets('news', ['first of main', 'last of main']);
    await clients[1].gets('news', ['first of admin', 'last of admin']);
    await barrier(foreign.workers, [stranger]);
    assert.deepEqual(stranger.got('news'), []);
  }));

  /** Two workers of one primary that listen on different ports, and a client of each. */
  async function startTwoGroups(stage) {
    const deployment = await Deployment.start(stage);
    const ports = [deployment.port, await freePorts(1)];
    const workers = await each(ports, (port) => deployment.forkServing({ port, key: `${port}` }));
    const clients = await each(workers, (worker, i) => deployment.connect(worker, { ...websocket, port: ports[i] }));
    return { deployment, ports, workers, clients };
  }

  itOnGossamer('if several groups match, a server joins none and says once how to name one', staged(async (stage) => {
    const { deployment, workers, clients } = await startTwoGroups(stage);
    const { primary } = deployment;
    await create(primary, withoutSite);
    for (const number of range(3)) await primary.emit([], 'news', number);
    await deployment.app.process.says(/^socket\.io-gossamer: .*GOSSAMER_GROUP/m);
    assert.equal(await primary.run(({ io }) => io.fetchSockets().then(() => 'an answer', () => 'an error')), 'an error');
    await each(clients, (client, i) => barrier([workers[i]], [client]));
    assert.deepEqual(clients.flatMap((client) => client.got('news')), []);
    assert.equal((await deployment.warnings(primary)).length, 1);
  }));

  it('GOSSAMER_GROUP selects one of several groups by its port', staged(async (stage) => {
    const { deployment, ports, workers, clients } = await startTwoGroups(stage);
    await each(ports, async (port, i) => {
      const sender = await deployment.fork({ GOSSAMER_GROUP: port });
      await create(sender, { ...withoutSite, key: `${port}` });
      await sender.emit([], 'news', port);
      await barrier([sender], [clients[i]]);
      assert.deepEqual(await sender.fetchIds(), [clients[i].id]);
      assert.deepEqual(await deployment.warnings(sender), []);
    });
    await each(clients, (client, i) => barrier([workers[i]], [client]));
    assert.deepEqual(clients.map((client) => client.got('news')), ports.map((port) => [port]));
  }));

  itOnGossamer('GOSSAMER_GROUP with a port that no group has does not select another group', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1);
    const clients = await deployment.spread(deployment.workers);
    const sender = await deployment.fork({ GOSSAMER_GROUP: await freePorts(1) });
    await create(sender, withoutSite);
    await sender.emit([], 'news', 1);
    assert.equal(await sender.run(({ io }) => io.fetchSockets().then(({ length }) => length, () => 0)), 0);
    await barrier(deployment.workers, clients);
    assert.deepEqual(clients[0].got('news'), []);
    assert.match((await deployment.warnings(sender)).join(), /GOSSAMER_GROUP is \d+, but the workers/);
  }));

  it('a worker that awaits fetchSockets before listen gets the answer of the cluster', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1);
    const clients = await deployment.spread([...deployment.workers, ...deployment.workers]);
    const late = await deployment.fork();
    await create(late);
    assert.deepEqual(await late.fetchIds(), idsOf(clients));
    await late.run(({ listen }) => listen());
    const workers = [...deployment.workers, late];
    await united(workers);
    clients.push(await deployment.connect(late));
    await assertBroadcasts(workers, clients);
    await assertRequests(workers, clients);
  }));

  it('a worker emits and fetches between listen() and the event listening', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1);
    const [client] = await deployment.spread(deployment.workers);
    const late = await deployment.fork();
    await create(late);
    const found = await late.run(async ({ io, listen }) => {
      const listening = listen().then(() => io.emit('news', 'after'));
      io.emit('news', 'before');
      const [sockets] = await Promise.all([io.fetchSockets(), listening]);
      return sockets.map(({ id }) => id);
    });
    assert.deepEqual(found, [client.id]);
    await client.gets('news', ['before', 'after']);
  }));

  for (const [name, isAlone] of [['the first worker', false], ['a single process', true]]) {
    it(`fetchSockets of ${name} does not wait for listen`, staged(async (stage) => {
      const deployment = await Deployment.start(stage, { isAlone });
      const worker = isAlone ? deployment.primary : await deployment.fork();
      await create(worker);
      assert.deepEqual(await worker.fetchIds(), []);
      await worker.run(({ listen }) => listen());
      await assertRequests([worker], [await deployment.connect(worker)]);
    }));
  }

  it('a server that has fetched before listen then belongs to the group of its own port', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1);
    const [[first], late, port] = [deployment.workers, await deployment.fork(), await freePorts(1)];
    const clients = [await deployment.connect(first)];
    await create(late, { key: 'second' });
    await late.fetchIds();
    await late.run(({ listen }, port) => listen({ port }), port);
    clients.push(await deployment.connect(late, { ...websocket, port }));
    await each([first, late], (worker, i) => worker.emit([], 'news', i));
    await each([first, late], (worker, i) => assertRequests([worker], [clients[i]]));
    assert.deepEqual(clients.map((client) => client.got('news')), [[0], [1]]);
  }));

  for (const attaches of [false, true]) {
    it(`workers with io.bind(new Engine())${attaches ? ' and attach(io)' : ''} are one server`, staged(async (stage) => {
      const deployment = await Deployment.start(stage);
      const workers = await each(range(3), () => deployment.forkServing({ site: 'bound', attaches }));
      const [idle, ...busy] = workers;
      const clients = await each(busy.flatMap((worker) => [{}, polling, websocket].map((options) => [worker, options])),
        ([worker, options]) => deployment.connect(worker, options));
      const findsAll = async (worker) => (await worker.fetchIds()).length === clients.length;
      await each(busy, (worker) => waitFor(() => findsAll(worker), 'the clients of both workers'));
      await assertBroadcasts(workers, clients);
      await assertRequests(workers, clients);
      clients.push(await deployment.connect(idle));
      await united(workers);
      await assertRequests(workers, clients);
      assert.deepEqual(await deployment.warnings(idle), []);
    }));
  }

  for (const [name, hasListened] of [['never listens', false], ['has closed its server', true]]) {
    const start = async (stage) => {
      const deployment = await Deployment.withWorkers(stage, hasListened ? 2 : 1);
      const [worker, job = await deployment.fork()] = deployment.workers;
      const client = await deployment.connect(worker);
      await (hasListened ? close(job).then(() => childless(job)) : create(job, withoutSite));
      return { deployment, job, client };
    };

    it(`a worker that ${name} ends by itself, but only after its events have left`, staged(async (stage) => {
      const { deployment, job, client } = await start(stage);
      await job.run(({ io, release }) => {
        for (let number = 0; number < 100; number++) io.emit('news', number, 'x'.repeat(20_000));
        release();
      });
      assert.deepEqual(await deployment.exitOf(job), { code: 0, signal: null });
      await client.gets('news', range(100));
    }));

    // A closed Redis adapter gets no answers.
    (hasListened ? itOnGossamer : it)(`an open request keeps a worker alive that ${name}`, staged(async (stage) => {
      const { deployment, job, client } = await start(stage);
      await job.run(({ io, release }) => release(io.fetchSockets().then(([socket]) => console.log(`found ${socket?.id}`))));
      assert.deepEqual(await deployment.exitOf(job), { code: 0, signal: null });
      assert.equal((await deployment.app.process.says(/^found (.*)/m))[1], client.id);
    }));
  }

  itOnGossamer('an idle child does not keep Node alive, and ends after it', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1);
    const clients = await deployment.spread(deployment.workers);
    const job = await deployment.fork();
    await create(job, withoutSite);
    await barrier([job], clients);
    await job.fetchIds();
    const child = job.child();
    const resume = stage.pause(child);
    await job.run(({ release, fs }, child) => {
      process.once('beforeExit', () => console.log(`the child ${fs.existsSync(`/proc/${child}`) ? 'lives' : 'has ended'}`));
      release();
    }, child);
    assert.equal((await deployment.app.process.says(/^the child (.*)/m))[1], 'lives');
    resume();
    await ended([job.pid, child]);
  }));

  for (const [name, keepsFolders] of [['the folder of the workers', false], ['the files of the workers', true]]) {
    it(`after a cleaner has removed ${name}, new processes join`, staged(async (stage) => {
      const folder = `${stage.folder}/tmp`;
      fs.mkdirSync(folder);
      const deployment = await Deployment.withWorkers(stage, 2, {}, { env: { TMPDIR: folder, XDG_RUNTIME_DIR: folder } });
      const { workers, primary } = deployment;
      const clients = await deployment.spread(workers);
      const clean = (parent) => fs.readdirSync(parent, { withFileTypes: true }).forEach((entry) => {
        if (keepsFolders && entry.isDirectory()) clean(`${parent}/${entry.name}`);
        else fs.rmSync(`${parent}/${entry.name}`, { recursive: true, force: true });
      });
      // A worker may restore its files before their folder is removed.
      await waitFor(() => {
        try {
          clean(folder);
          return true;
        } catch (error) {
          if (error.code !== 'ENOTEMPTY') throw error;
          return false;
        }
      }, 'a whole pass of the cleaner');
      workers.push(await deployment.forkServing());
      await united(workers);
      clients.push(await deployment.connect(workers.at(-1)));
      await create(primary, withoutSite);
      await assertBroadcasts([primary, ...workers], clients);
      await assertRequests(workers, clients);
    }));
  }

  it('while others can change the folder of the workers, new workers join without it', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const { workers } = deployment;
    const clients = await deployment.spread(workers);
    const name = `gossamer-workers-${process.geteuid()}`;
    const group = fs.readdirSync(`${stage.folder}/${name}`).find((entry) => entry !== 'lock');
    const memberCount = (parent) => fs.globSync(`${parent}/${name}/${group}/member-*`).length;
    fs.chmodSync(`${stage.folder}/${name}`, 0o777);
    await waitFor(() => memberCount('/dev/shm') === 2, 'the members in /dev/shm');
    workers.push(await deployment.forkServing());
    await united(workers);
    fs.chmodSync(`${stage.folder}/${name}`, 0o700);
    workers.push(await deployment.forkServing());
    await united(workers);
    clients.push(...await Promise.all(workers.slice(2).map((worker) => deployment.connect(worker))));
    await assertBroadcasts(workers, clients);
    await assertRequests(workers, clients);
  }));

  // During a reload, workers of release 0.8 and of this one must find each other.
  itOnGossamer('a listening server has the folder that it has in release 0.8', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [worker] = deployment.workers;
    const namespaces = ['net', 'pid'].map((kind) => fs.readlinkSync(`/proc/${worker.pid}/ns/${kind}`));
    const group = [deployment.primary.pid, '', await worker.run(({ sites }) => sites.main.address()), '/socket.io'];
    const name = createHash('sha256').update(JSON.stringify([namespaces, group])).digest('hex').slice(0, 20);
    assert.ok(fs.readdirSync(`${stage.folder}/gossamer-workers-${process.geteuid()}`).includes(name));
  }));

  itOnGossamer('listening servers of a configured cluster have the names that they have in release 0.8', staged(async (stage) => {
    const deployment = await Deployment.start(stage, { isAlone: true, env: await clusterVariables() });
    const { primary } = deployment;
    await create(primary, { name: 'emitter', ...withoutSite });
    await primary.run(({ servers }) => void servers.emitter.emit('unheard'));
    for (const [name, prefix, label] of [['main', '/socket.io', '/'], ['admin', '/admin', '/,/admin#1'],
      ['second', '/socket.io', '/,/socket.io#2']]) {
      const port = await freePorts(1);
      await serve(primary, { name, port, options: { path: prefix } });
      await deployment.connect(primary, { ...websocket, port, path: prefix });
      const metrics = () => primary.run(({ attach, servers }, name) => attach(servers[name]).metrics(), name);
      const found = await waitFor(async () => /^gossamer_sockets\{namespace="(.*)"\} 1$/m.exec(await metrics()), 'the socket');
      assert.equal(found[1], label);
    }
  }));
});

/** The options of a case that needs what this command needs. If the command fails, the case is skipped with its message. */
function needing([file, ...args]) {
  const { status, error, stderr } = spawnSync(file, args, { encoding: 'utf8', timeout: patience_ms });
  return { skip: status !== 0 && `${file} fails here: ${error?.message ?? stderr.trim()}` };
}

async function assertRecover(clients, heir) {
  const users = clients.map(({ user }) => ({ user }));
  assert.deepEqual(await each(clients, (client) => comeBack(client, heir)), clients.map(() => true));
  assert.deepEqual(await each(clients, dataOf), users);
}

/** Four clients of a process, each with data that only recovery brings back. */
const usersOf = (deployment, worker) => each(range(4), async (user) => {
  const client = await deployment.connect(worker);
  await equip(client, { user });
  return Object.assign(client, { user });
});

/** Makes each child of the case start a second late, so that `listening` would always precede its join. */
function delayChildren(stage) {
  if (isControl) return;
  const [real, wrapper] = [path.resolve(stage.env.GOSSAMER_PROGRAM), `${stage.folder}/gossamer`];
  fs.writeFileSync(wrapper, `#!/bin/sh\nsleep 1\nexec '${real}' "$@"\n`, { mode: 0o755 });
  fs.symlinkSync(`${path.dirname(real)}/gossamer-descriptors.node`, `${stage.folder}/gossamer-descriptors.node`);
  stage.env.GOSSAMER_PROGRAM = wrapper;
}

describe('the end of a process', concurrently, () => {
  // Without a listener, a signal ends plain Socket.IO before it has stored the sessions.
  for (const [name, closesOnSignal, register] of [['io.close()', 'SIGINT', it], ['no listener', undefined, itOnGossamer]]) {
    register(`all clients recover through pm2 reload of one instance, with ${name}`, staged(async (stage) => {
      delayChildren(stage);
      const pm2 = await startPm2(stage);
      const settings = { workers: 1, serves: sharedRecovery, closesOnSignal };
      const app = await pm2.start('shop', blank, settings, { kill_timeout: patience_ms, listen_timeout: patience_ms });
      const clients = await usersOf(new Deployment(stage, app), app.workers[0]);
      for (let round = 0; round < 2; round++) {
        const [old] = app.workers;
        await pm2.command('reload', 'shop');
        await ended([old.pid]);
        await app.listening();
        await assertRecover(clients, app.workers[0]);
      }
    }));

    register(`all clients recover if a worker ends as soon as its successor listens, with ${name}`, staged(async (stage) => {
      delayChildren(stage);
      const deployment = await Deployment.withWorkers(stage, 1, sharedRecovery, { closesOnSignal });
      let [old] = deployment.workers;
      const clients = await usersOf(deployment, old);
      for (let round = 0; round < 2; round++) {
        await deployment.primary.run(({ cluster }, pid) => {
          cluster.once('listening', () => process.kill(pid, 'SIGINT'));
        }, old.pid);
        const successor = await deployment.forkServing(sharedRecovery);
        await deployment.exitOf(old);
        await assertRecover(clients, successor);
        old = successor;
      }
    }));
  }

  const closeAll = ({ servers }) => Object.values(servers).forEach((io) => io.close());
  for (const [name, description, hasSecond, action] of [
    ['closes two servers', {}, true, closeAll],
    ['closes a server twice', {}, false, ({ io }) => [1, 2].forEach(() => io.close())],
    ['gets SIGTERM with recovery', recovery, false, () => void setImmediate(() => process.kill(process.pid, 'SIGTERM'))],
  ]) {
    it(`a slow primary survives a worker that ${name}`, staged(async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 2, description);
      const { primary, workers: [leaver, stayer] } = deployment;
      if (hasSecond) await serve(leaver, { name: 'second', port: await freePorts(1) });
      await primary.run(({ cluster, notes }) => Object.values(cluster.workers).forEach((worker) => {
        worker.process.on('internalMessage', ({ act, address }) => act === 'queryServer' && notes.push(address));
      }));
      const resume = stage.pause(primary.pid);
      await leaver.run(action);
      await (description === recovery ? ended([leaver.pid]) : childless(leaver));
      resume();
      if (description === recovery) await deployment.exitOf(leaver);
      await assertRequests([stayer], [await deployment.connect(stayer)]);
      // Only some releases of Node crash at such a request.
      assert.deepEqual(await primary.run(({ notes }) => notes), [], 'the worker has asked the primary to listen');
    }));
  }

  it('a slow pm2 daemon survives a worker that closes two servers', staged(async (stage) => {
    const pm2 = await startPm2(stage);
    const app = await pm2.start('shop', blank, { workers: 2, serves: {} });
    const [leaver, stayer] = app.workers;
    await serve(leaver, { name: 'second', port: await freePorts(1) });
    const resume = stage.pause(pm2.daemon.pid);
    await leaver.run(closeAll);
    await childless(leaver);
    resume();
    await assertRequests([stayer], [await new Deployment(stage, app).connect(stayer)]);
    await pm2.command('delete', 'shop');
    assert.ok(pm2.daemon.alive());
  }));

  const user = process.getuid() === 0 ? [] : ['--map-root-user'];
  const unshare = ['unshare', ...user, '--pid', '--fork', '--kill-child', '--mount-proc'];
  const inNamespace = needing([...unshare, 'true']);
  // Plain Node ignores the signal as PID 1.
  itOnGossamer('as PID 1, a process hands its sessions over at SIGTERM, and ends', inNamespace, staged(async (stage) => {
    const seed = await clusterVariables();
    const heir = await Deployment.alone(stage, recovery, { env: seed });
    const prefix = ['sh', '-c', 'APP_PID=$$ exec "$@"', 'sh', ...unshare];
    const container = await Deployment.alone(stage, recovery, { env: await clusterVariables(seed), prefix });
    assert.equal(await container.primary.run(() => process.pid), 1);
    await united([heir.primary, container.primary]);
    const clients = await usersOf(container, container.primary);
    process.kill(childrenOf(container.primary.pid)[0], 'SIGTERM');
    await waitFor(() => container.app.process.exit, 'the end of PID 1');
    for (const client of clients) {
      client.application = heir.app;
      client.socket.io.uri = `http://127.0.0.1:${heir.port}`;
    }
    await assertRecover(clients, heir.primary);
  }));

  itOnGossamer('a worker that exits leaves no zombie to a primary that is PID 1', inNamespace, staged(async (stage) => {
    const prefix = ['sh', '-c', 'APP_PID=$$ exec "$@"', 'sh', ...unshare];
    const { primary } = await Deployment.start(stage, { prefix });
    const exitCode = await primary.run(({ cluster }) => new Promise((resolve) => {
      const settings = { ...JSON.parse(process.env.APP_SETTINGS), serves: {}, closesOnSignal: 'SIGUSR2' };
      const worker = cluster.fork({ APP_SETTINGS: JSON.stringify(settings), APP_PID: 'none' }).on('exit', resolve);
      worker.on('listening', async () => {
        await fetch(`http://127.0.0.1:${settings.port}/socket.io/?EIO=4&transport=polling`);
        worker.process.kill('SIGUSR2');
      });
    }));
    assert.equal(exitCode, 0);
    assert.deepEqual(childrenOf(childrenOf(primary.pid)[0]), []);
  }));

  for (const signal of ['SIGTERM', 'SIGINT']) {
    it(`${signal} ends a worker whose event loop is stuck`, staged(async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 2, recovery);
      const [stuck, stayer] = deployment.workers;
      const [client] = await deployment.spread([stuck]);
      const processes = [stuck.pid, ...childrenOf(stuck.pid)];
      await deployment.block(stuck);
      const began = performance.now();
      process.kill(stuck.pid, signal);
      await ended(processes);
      assert.ok(performance.now() - began < 20_000 * slowness, 'only a later timeout has ended the worker');
      await comeBack(client, stayer);
      await assertRequests([stayer], [client]);
    }));
  }

  itOnGossamer('a worker whose event loop responds late to SIGTERM still hands its sessions over', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery);
    const [slow, heir] = deployment.workers;
    const clients = await usersOf(deployment, slow);
    await deployment.block(slow, 1500);
    process.kill(slow.pid, 'SIGTERM');
    assert.deepEqual(await deployment.exitOf(slow), { code: null, signal: 'SIGTERM' });
    await assertRecover(clients, heir);
  }));

  const beyondLimit_ms = 7000 * slowness;
  for (const order of ['before', 'after']) {
    it(`a listener from ${order} listen gets SIGTERM, however late the event loop responds`, staged(async (stage) => {
      const deployment = await Deployment.start(stage);
      const worker = await deployment.fork();
      if (order === 'after') await serve(worker, recovery);
      await worker.run(({ notes }) => void process.on('SIGTERM', () => notes.push('handled')));
      if (order === 'before') await serve(worker, recovery);
      const client = await deployment.connect(worker);
      await deployment.block(worker, beyondLimit_ms);
      process.kill(worker.pid, 'SIGTERM');
      assert.deepEqual(await worker.takeNotes(1), ['handled']);
      await assertRequests([worker], [client]);
    }));
  }

  it('a listener of process.once may work for as long as it needs', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1, recovery);
    const [client] = await deployment.spread(deployment.workers);
    await client.worker.run(({ notes, block }, ms) => void process.once('SIGTERM', () => {
      block('', ms);
      notes.push('handled');
    }), beyondLimit_ms);
    process.kill(client.worker.pid, 'SIGTERM');
    assert.deepEqual(await client.worker.takeNotes(1), ['handled']);
    await assertRequests(deployment.workers, [client]);
  }));

  it('after the application has removed its listener, SIGTERM ends a stuck worker', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1, recovery);
    const [worker] = deployment.workers;
    await worker.run(() => {
      const listener = () => {};
      process.on('SIGTERM', listener).off('SIGTERM', listener);
    });
    await deployment.block(worker);
    process.kill(worker.pid, 'SIGTERM');
    assert.ok((await deployment.exitOf(worker)).signal);
  }));

  const nobody = 65534;
  const asRoot = needing([process.execPath, '-e', `process.setuid(0); process.setgid(${nobody}); process.setuid(${nobody})`]);
  for (const [name, isAlone] of [['a single process', true], ['each worker', false]]) {
    it(`if ${name} gives up root after listen, the child follows or the package warns`, asRoot, staged(async (stage) => {
      const deployment = await Deployment.start(stage, { isAlone });
      const workers = [];
      for (let left = isAlone ? 1 : 2; left > 0; left--) {
        workers.push(isAlone ? deployment.primary : await deployment.fork());
        await workers.at(-1).run(async ({ serve }, id) => {
          await serve();
          process.setgid(id);
          process.setuid(id);
        }, nobody);
      }
      await united(workers);
      const clients = await deployment.spread(workers);
      await assertBroadcasts(workers, clients);
      const hasFollowed = (pid) => fs.readFileSync(`/proc/${pid}/status`, 'utf8').match(/^[UG]id:.*/gm)
        .every((line) => line.match(/\d+/g).every((id) => Number(id) === nobody));
      const hasWarned = () => /^socket\.io-gossamer: .*(root|uid|user)/m.test(deployment.app.process.log);
      const children = () => workers.flatMap(({ pid }) => childrenOf(pid));
      await waitFor(() => children().every(hasFollowed) || hasWarned(), 'the change or a warning');
    }));
  }
});
