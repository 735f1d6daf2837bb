// Which processes form a cluster: under pm2, and on several hosts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { secret } from '../../lib/stage.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Deployment } from './deployment.mjs';
import {
  assertBroadcasts, assertRequests, barrier, each, ended, isControl, itOnGossamer, linked, script, staged,
} from './lib.mjs';
import { startPm2 } from '../workers/pm2.mjs';

test('two applications under one pm2 never merge, also through pm2 reload', staged(async (stage) => {
  const pm2 = await startPm2(stage);
  const apps = [await pm2.start('shop', script, { workers: 2 }), await pm2.start('chat', script, { workers: 2 })];
  await each(apps, (app) => linked(app.workers));
  const groups = await each(apps, (app) => app.spread());
  async function assertApart() {
    for (const [own, other] of [[0, 1], [1, 0]]) {
      const name = await assertBroadcasts(apps[own].workers, groups[own]);
      await assertRequests(apps[own].workers, groups[own], groups.flat().map(({ id }) => id));
      await barrier(apps[other].workers, groups[other]);
      assert.deepEqual(groups[other].flatMap((client) => client.got(name)), []);
    }
  }
  const processesOf = (app) => app.workers.flatMap((worker) => [worker.pid, worker.child()]);
  await assertApart();

  const old = processesOf(apps[0]);
  await pm2.command('reload', 'shop');
  await ended(old);
  await apps[0].listening();
  await linked(apps[0].workers);
  await each(groups[0], (client) => client.connected(2));
  groups[0].push(...await apps[0].spread());
  await assertApart();
  assert.deepEqual(groups[1].flatMap(({ disconnects }) => disconnects), []);
  if (!isControl) assert.equal((await apps[1].workers[0].members()).length, 2);

  const last = apps.flatMap(processesOf);
  await pm2.command('delete', 'all');
  await ended(last);
}));

itOnGossamer('two hosts need only GOSSAMER_CLUSTER_*, also after all workers of the seed were replaced', staged(async (stage) => {
  const port = await freePorts(5);
  async function startHost(number) {
    const app = await stage.launchApp({ workers: 2 }, {
      ...secret,
      GOSSAMER_CLUSTER_NAME: `host${number}`, // Real hosts differ in their host names.
      GOSSAMER_CLUSTER_LISTEN: `127.0.0.${number}:${port}`,
      GOSSAMER_CLUSTER_JOIN: `127.0.0.1:${port}`,
    });
    await app.listening();
    return app;
  }
  async function assertOneServer(hosts) {
    const workers = hosts.flatMap((host) => host.workers);
    await linked(workers);
    const clients = (await each(hosts, (host) => host.spread())).flat();
    await assertBroadcasts(workers, clients);
    await assertRequests(workers, clients);
    for (const { socket } of clients) socket.close();
    await waitFor(async () => (await workers[0].fetchIds()).length === 0, 'the end of the clients');
  }
  const [seed, second] = await each([1, 2], startHost);
  await assertOneServer([seed, second]);
  assert.deepEqual((await seed.workers[0].members()).map(({ name, address }) => `${name} ${address}`).sort(),
    [1, 2].flatMap((host) => [port, port + 1].map((own) => `host${host}-${own} 127.0.0.${host}:${own}`)));

  for (const [i, worker] of seed.workers.entries()) {
    await seed.replace(worker, i === 0 ? 'SIGKILL' : 'SIGTERM');
    await assertOneServer([seed, second]);
  }

  // No member remembers this host, so it can join only by the seed's configured port.
  await second.process.end();
  await assertOneServer([seed, await startHost(3)]);
}));

itOnGossamer('a new worker does not need the configured port, for which an older worker waits', staged(async (stage) => {
  const port = await freePorts(3);
  const app = await stage.launchApp({ workers: 2 }, { ...secret, GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${port}` });
  await app.listening();
  await linked(app.workers);
  const portOf = async (worker) => Number((await worker.members())[0].address.split(':')[1]);
  const [holder, waiter] = await portOf(app.workers[0]) === port ? app.workers : app.workers.toReversed();
  // The pause keeps the port free while the new worker chooses. The waiter could take it right after that choice.
  const pausedPid = waiter.child();
  process.kill(pausedPid, 'SIGSTOP');
  try {
    await app.replace(holder, 'SIGKILL');
    assert.equal(await portOf(app.workers.find((worker) => worker !== waiter)), port + 2);
  } finally {
    process.kill(pausedPid, 'SIGCONT');
  }
}));

itOnGossamer('a local broadcast on pm2\'s shutdown message ends no session', staged(async (stage) => {
  const pm2 = await startPm2(stage);
  const settings = { workers: 2, options: { connectionStateRecovery: {} } };
  const app = await pm2.start('chat', script, settings, { shutdown_with_message: true, kill_timeout: patience_ms });
  await linked(app.workers);
  const [client] = await app.spread();
  await each(app.workers, (worker) => worker.run(({ io }) => {
    process.on('message', async (message) => {
      if (message !== 'shutdown') return;
      await new Promise((resolve) => setTimeout(resolve));
      io.local.emit('notice', 'stopping');
      io.close(() => process.exit());
    });
  }));
  await pm2.command('stop', await client.worker.run(() => process.env.pm_id));
  await client.connected(2);
  assert.deepEqual([client.connects, client.got('notice')], [[false, true], ['stopping']]);
}));

itOnGossamer('workers with a port each do not say that they are one server, until two share a port', staged(async (stage) => {
  const deployment = await Deployment.start(stage, { env: { GOSSAMER_BROADCASTS: '' } });
  const workers = [await deployment.forkServing(), await deployment.forkServing({ port: await freePorts(1) })];
  await each(workers, (worker) => worker.run(({ attach, io }) => attach(io).synced()));
  for (const worker of workers) assert.deepEqual(await deployment.warnings(worker), []);
  await deployment.forkServing();
  await deployment.app.process.says('the workers are one server (2 so far)');
  assert.equal((await deployment.warnings(workers[1])).length, 1);
}));

itOnGossamer('a worker whose advertised port would exceed 65535 names that cause', staged(async (stage) => {
  const app = await stage.launchApp({ workers: 2 }, {
    ...secret, GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${await freePorts(2)}`, GOSSAMER_CLUSTER_ADVERTISE: '127.0.0.1:65535',
  });
  await app.process.says('cluster_advertise: "127.0.0.1:65535" leaves no port up to 65535');
}));
