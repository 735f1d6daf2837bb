// Twenty deploys under load cut nothing that has begun: by `reload`, and by SIGTERM behind the shipped HAProxy.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { files, startShipped } from '../../clients/lib/shipped.mjs';
import { get, isAlive } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Site, allEnded, workersIn } from './lib.mjs';
import { Load, nestSource, workSource } from './load.mjs';

const deployCount = Number(process.env.DEPLOYS ?? 20);

async function cutsNothing(t, source) {
  const load = new Load(t);
  const site = await new Site(t, { 'app.cjs': source }, { JOURNAL: load.journal }).run();
  await load.start(site.url, { handlerMs: 8000, streamMs: 15_000, uploadMs: 50_000 });
  if (source === nestSource) await load.startSaves(load.sockets, 6000);
  const generations = [site.workers];
  for (let count = 0; count < deployCount; count++) {
    // A third old generation would end the oldest one.
    await waitFor(() => generations.filter((pids) => pids.some(isAlive)).length <= 2, 'the end of a generation');
    const result = await site.reload();
    assert.match(result, /^0 /);
    generations.push(workersIn(result));
  }
  await allEnded(generations.slice(0, -1).flat());
  t.diagnostic(`${await load.assertNothingCut()} pieces of work`);
  if (source === nestSource) t.diagnostic(`${(await load.assertAllSaved()).join(' events and ')} disconnects without an ack`);
  assert.doesNotMatch(site.app.log, /it cuts/);
}

it(`${deployCount} reloads`, (t) => cutsNothing(t, workSource));
it(`${deployCount} reloads of NestJS`, (t) => cutsNothing(t, nestSource));

it(`${deployCount} stops behind HAProxy`, async (t) => {
  const load = new Load(t);
  const clusterPort = await freePorts(15);
  const seeds = [0, 5, 10].map((offset) => `127.0.0.1:${clusterPort + offset}`);
  const hosts = [];
  for (const address of seeds) {
    const [port, opsPort] = [await freePorts(1), await freePorts(1)];
    hosts.push(Object.assign(new Site(t, { 'app.cjs': workSource }, {
      ...secret, JOURNAL: load.journal, PORT: port, GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}`,
      GOSSAMER_CLUSTER_LISTEN: address, GOSSAMER_CLUSTER_JOIN: seeds.join(),
    }), { port, opsPort }));
  }
  async function start(host) {
    await host.run(['--workers=2', '--drain=30s', 'app.cjs']);
    await waitFor(async () => (await get(host.opsPort, '/readyz').catch(() => ({}))).status === 200, 'the readiness');
  }
  await Promise.all(hosts.map(start));
  const balancer = await startShipped(files.haproxyBySession, hosts);
  t.after(() => balancer.close());
  await load.start(balancer.http, { handlerMs: 4000, streamMs: 8000, uploadMs: 8000 });
  for (let count = 0; count < deployCount; count++) {
    const host = hosts[count % hosts.length];
    await host.app.stop();
    assert.doesNotMatch(host.app.log, /it cuts/);
    await start(host);
    await waitFor(async () => (await balancer.servers()).every(({ status }) => status === 'UP'), 'the checks of HAProxy');
    await load.flowing();
  }
  t.diagnostic(`${await load.assertNothingCut()} pieces of work`);
});
