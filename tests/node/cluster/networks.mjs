// Hosts on the networks of real fleets form one cluster, or say that they have not. Each host is a network namespace.
//
//   node networks.mjs [CASE...] [--repeat N] [--jobs N]
//
// Exits with 77 if it can make no namespace.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { variables as backendVariables } from '../../backend/lib.mjs';
import { within } from '../../clients/lib/poll.mjs';
import { mergeBehindBalancer, startProxy } from '../../cluster/lib/balanced_seed.mjs';
import { get, program } from '../../lib/launcher.mjs';
import { runInNamespaces } from '../../cluster/lib/namespaces.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { Site, router } from './hosts.mjs';
import { assertBroadcasts, assertNoGaps, assertRequests, each, ended, linked, range, staged } from './lib.mjs';

const seeds = { GOSSAMER_CLUSTER_JOIN: '10.7.0.1,10.7.0.2' };
const workersOf = (hosts) => hosts.flatMap((host) => host.workers);
const targetOf = ({ address }) => ({ host: address, port: 7946 });
const addressOf = async (worker) => (await worker.members())[0].address.split(':')[0];

/** Returns a client of each host. */
async function assertOneServer(hosts, clients) {
  await linked(workersOf(hosts));
  clients ??= await each(hosts, (host) => host.connect());
  await assertBroadcasts(workersOf(hosts), clients);
  await assertRequests(workersOf(hosts), clients);
  return clients;
}

async function startCluster(site, variablesOf = () => ({}), workerCount = 0) {
  const hosts = await site.addHosts(2);
  await each(hosts, (host) => host.start({ ...seeds, ...variablesOf(host) }, workerCount));
  return { hosts, clients: await assertOneServer(hosts) };
}

/**
 * The seeds come from a program, which a node asks as often as it asks DNS. They appear after all workers serve, or with
 * `areInTime` while the workers still wait for them.
 */
async function startBeforeSeeds(site, hosts, { areInTime = false } = {}) {
  const file = `${site.stage.folder}/seeds`;
  const starts = each(hosts, (host) => host.start({ GOSSAMER_CLUSTER_JOIN: `exec:/bin/cat ${file}` }, 2));
  await each(hosts, async (host) => {
    await (await waitFor(() => host.app, 'the application')).process.says('until cluster_join names an address');
  });
  if (!areInTime) {
    const probe = (route) => hosts[0].app.workers[0]?.run((_, route) => (
      fetch(`http://127.0.0.1:9464/${route}`).then(({ status }) => status, () => 0)), route);
    await waitFor(async () => await probe('healthz') === 200, 'the liveness of a waiting host');
    assert.equal(await probe('readyz'), 503);
    await starts;
  }
  fs.writeFileSync(file, hosts.map(({ address }) => address).join('\n'));
  await starts;
  if (areInTime) assert.deepEqual(await each(workersOf(hosts), async (worker) => (await worker.members()).length), [4, 4, 4, 4]);
  await within(20_000 * slowness, linked(workersOf(hosts)), 'the merge of the hosts');
  await assertOneServer(hosts);
}

/** The second host advertises the address of a proxy. */
async function startBehindProxy(site) {
  const hosts = await site.addHosts(2);
  const proxy = await startProxy(site.stage, router, [targetOf(hosts[1])]);
  await hosts[0].start({});
  await hosts[1].start({ GOSSAMER_CLUSTER_JOIN: '10.7.0.1', GOSSAMER_CLUSTER_ADVERTISE: proxy.address });
  await assertOneServer(hosts);
  return { hosts, proxy };
}

/** Without a proof of a member's end, requests would fail until its hold of 60 s is over. */
async function assertEndIsKnown(host) {
  await within(40_000, waitFor(() => host.workers[0].fetchIds([]).catch(() => false), 'a request'), 'the proof of the end');
  await assertRequests(host.workers, [host.client]);
}

async function endBehindProxy(site, retry_ms) {
  const { hosts, proxy } = await startBehindProxy(site);
  proxy.retry_ms = retry_ms;
  process.kill(hosts[1].workers[0].child(), 'SIGKILL');
  await hosts[1].app.process.end('SIGKILL');
  await assertEndIsKnown(hosts[0]);
}

const cases = {
  async port_mapping(site) {
    const hosts = await site.addHosts(2);
    for (const host of hosts) site.mapPorts(host, `10.9.0.${host.number}`);
    await each(hosts, (host) => host.start({
      GOSSAMER_CLUSTER_ADVERTISE: `10.9.0.${host.number}`, GOSSAMER_CLUSTER_JOIN: '10.9.0.1,10.9.0.2',
    }, 2));
    await assertOneServer(hosts);
  },

  /** Two containers have adjacent port ranges on one machine, and neither reaches its own range. */
  async port_mapping_without_hairpin(site) {
    const hosts = await site.addHosts(2);
    const firstPorts = [17946, 17950];
    const addresses = firstPorts.map((port) => `10.9.0.1:${port}`);
    await each(hosts, (host, index) => {
      site.mapPorts(host, '10.9.0.1', firstPorts[index]);
      site.dropHairpin(host);
      return host.start({ GOSSAMER_CLUSTER_ADVERTISE: addresses[index], GOSSAMER_CLUSTER_JOIN: addresses.join() }, 3);
    });
    await assertOneServer(hosts);
    // Only datagrams measure a round trip.
    await each(hosts, (host) => waitFor(() => host.members().filter(({ round_trip_us }) => round_trip_us > 0).length === 5,
      'round trips to all other workers'));
  },

  async private_network(site) {
    const hosts = await site.addHosts(4, { hasPublicRoute: true });
    const choices = ['auto', 'auto', 'eth0', '10.7.0.0/16'];
    await each(hosts, (host, index) =>
      host.start({ GOSSAMER_CLUSTER_JOIN: '10.7.0.1', GOSSAMER_CLUSTER_ADVERTISE: choices[index] }));
    await assertOneServer(hosts);
    assert.deepEqual(await each(workersOf(hosts), addressOf), hosts.map(({ address }) => address));
  },

  /** Virtual machines with a NAT each have the same address on their default routes, so that cannot name their nodes. */
  async supervisors_with_one_outer_address(site) {
    const hosts = await site.addHosts(2, { hasPublicRoute: true });
    const renumber = 'PATH=$PATH:/usr/sbin:/sbin; ip addr flush dev public; ip addr add 10.8.0.15/24 dev public; '
      + 'ip route replace default via 10.8.0.254; exec "$@"';
    for (const { prefix, folder, address } of hosts) {
      site.stage.spawn([...prefix, 'sh', '-ec', renumber, 'sh', process.env.GOSSAMER_PROGRAM, 'cluster', '--nodes=1',
        '--cluster-host=0.0.0.0', `--ops-host=${address}`, '--cluster-join=exec:/bin/echo 10.7.0.1 10.7.0.2'], {
        name: address,
        env: { XDG_RUNTIME_DIR: folder, GOSSAMER_CLUSTER_SECRET: 'the secret of both hosts', GOSSAMER_CLUSTER_MEMBERS_MIN: '2' },
      });
    }
    await each(hosts, ({ address }) =>
      waitFor(() => fetch(`http://${address}:9464/readyz`).then(({ ok }) => ok, () => false), 'two members'));
  },

  async awaited_seeds(site) {
    await startBeforeSeeds(site, await site.addHosts(2), { areInTime: true });
  },

  async late_seeds(site) {
    await startBeforeSeeds(site, await site.addHosts(2));
  },

  async late_private_seeds(site) {
    const hosts = await site.addHosts(2, { hasPublicRoute: true });
    await startBeforeSeeds(site, hosts);
    await waitFor(async () => (await each(workersOf(hosts), addressOf)).every((ip) => ip.startsWith('10.7.')),
      'private addresses');
    await assertOneServer(hosts, hosts.map(({ client }) => client));
  },

  async balanced_seed(site) {
    const hosts = await site.addHosts(2);
    const balancers = await each(hosts, (host) => startProxy(site.stage, router, [targetOf(host)]));
    await each(hosts, (host, index) => host.start({ GOSSAMER_CLUSTER_JOIN: balancers[index].address }, 2));
    await hosts[0].app.process.says(`the seed ${balancers[0].address} leads back to this host`);
    assert.equal((await hosts[0].readiness()).status, 200, 'the first host of a cluster serves alone');
    for (const balancer of balancers) balancer.targets = hosts.map(targetOf);
    await within(20_000 * slowness, linked(workersOf(hosts)), 'the merge of the hosts');
    await assertOneServer(hosts);
  },

  async backend_balanced_seed({ stage }) {
    stage.program = program;
    await mergeBehindBalancer(stage, program, backendVariables());
  },

  async backend_member_without_link({ stage }, network) {
    stage.program = program;
    const start = (number, more) => stage.launch({
      ...backendVariables(), GOSSAMER_CLUSTER_LISTEN: `127.0.0.${number}:7946`, GOSSAMER_CLUSTER_JOIN: '127.0.0.11', ...more,
    });
    await start(11, { GOSSAMER_CLUSTER_JOIN: '' });
    await start(12);
    await stage.formed();
    network.cut({ host: '127.0.0.13' }, [{ host: '127.0.0.12' }], { tcpOnly: true });
    const joiner = await start(13, { GOSSAMER_CLUSTER_MEMBERS_MIN: '3', GOSSAMER_CLUSTER_JOIN_TIME: '1s' });
    await joiner.says('no working link to n1');
    assert.doesNotMatch(joiner.output, /members=3/);
    assert.match((await get(joiner.opsPort, '/readyz')).body, /reaches 2 of the 3 members/);
    network.heal();
    await stage.formed();
  },

  async only_own_seed(site) {
    const [host] = await site.addHosts(1);
    await host.start({ GOSSAMER_CLUSTER_JOIN: `exec:/bin/echo ${host.address}` });
    await host.app.process.says('cluster_join lists only this host');
    assert.equal((await host.readiness()).status, 200);
  },

  end_behind_proxy: (site) => endBehindProxy(site, 0),
  end_behind_retrying_proxy: (site) => endBehindProxy(site, 3100),

  async silence_behind_proxy(site) {
    const { hosts, proxy } = await startBehindProxy(site);
    hosts[1].drop('');
    await hosts[0].app.process.says('is down');
    await waitFor(() => proxy.timeoutCount >= 2, 'dials that the proxy gives up');
    await assert.rejects(hosts[0].workers[0].fetchIds([]));
    // After a failed health check, a proxy closes each connection at once.
    proxy.targets = [{ host: router, port: 1 }];
    const { dialCount } = proxy;
    await waitFor(() => proxy.dialCount >= dialCount + 2, 'dials that the proxy drops');
    await assert.rejects(hosts[0].workers[0].fetchIds([]));
    // Another node now answers at the member's address.
    proxy.targets = [targetOf(hosts[0])];
    await assertEndIsKnown(hosts[0]);
  },

  async overflow_at_slow_host(site) {
    const hosts = await site.addHosts(3);
    await each(hosts, (host) => host.start(seeds));
    const [, healthyClient, slowClient] = await assertOneServer(hosts);
    const [sender, healthy, slow] = workersOf(hosts);
    hosts[2].throttle('4mbit');
    for (const number of range(200)) {
      await sender.run(({ io }, number, healthyId, slowId) => {
        io.to([healthyId, slowId]).emit('feed', number, Buffer.alloc(1 << 20));
        if (number === 40) io.in(slowId).disconnectSockets();
      }, number, healthyClient.socket.id, slowClient.socket.id);
      await waitFor(() => healthyClient.events.at(-1)?.[1] === number, 'the event at the healthy host');
      if (hosts[0].app.process.log.includes('were discarded (overflow)')) break;
    }
    await hosts[0].app.process.says('takes events more slowly than this node sends them');
    for (const host of hosts) assert.equal((await host.readiness()).status, 200);
    hosts[2].throttle('400mbit');
    await waitFor(async () => (await slow.gaps()).some(({ cause }) => cause === 'overflow'), 'the gap');
    await waitFor(() => slowClient.disconnects.includes('io server disconnect'), 'the removal');
    await assertNoGaps([sender, healthy]);
  },

  async closed_firewall(site) {
    const hosts = await site.addHosts(2);
    const open = hosts[1].drop('');
    await each(hosts, (host) => host.start(seeds, 2));
    await hosts[0].app.process.says('reaches no other host: the seed 10.7.0.2:7946 does not answer; check cluster_join');
    assert.equal((await hosts[0].readiness()).status, 200, 'the first host of a cluster serves alone');
    for (const { app } of hosts) assert.doesNotMatch(app.process.log, /are one server/);
    open();
    await each(hosts, ({ app }) => app.process.says('the workers are one server'));
    await assertOneServer(hosts);
  },

  async changed_address(site) {
    const { hosts, clients } = await startCluster(site, undefined, 2);
    hosts[1].setAddress('10.7.0.22');
    await assertBroadcasts(workersOf(hosts), clients);
    await assertOneServer(hosts, clients);
    await assertNoGaps(workersOf(hosts));
    assert.deepEqual(await each(hosts[1].workers, addressOf), ['10.7.0.22', '10.7.0.22']);
  },

  async lost_address(site) {
    const { hosts, clients } = await startCluster(site, ({ address }) => ({ GOSSAMER_CLUSTER_ADVERTISE: address }));
    hosts[1].setAddress('10.7.0.22');
    await hosts[1].app.process.says('the machine has lost the address of 10.7.0.2:7946');
    await hosts[0].app.process.says('is down');
    assert.deepEqual((await each(hosts, (host) => host.readiness())).map(({ status }) => status), [200, 503]);
    assert.match((await hosts[1].readiness()).text, /lost the node's address/);
    hosts[1].setAddress('10.7.0.2');
    await assertOneServer(hosts, clients);
    await waitFor(async () => (await hosts[1].readiness()).status === 200, 'readiness');
  },

  async remover_restarts(site) {
    const hosts = await site.addHosts(3);
    const variables = { ...seeds, GOSSAMER_CLUSTER_HOLD_TIME: '1s' };
    await each(hosts, (host) => host.start(variables));
    const [, witness, banned] = await assertOneServer(hosts);
    const open = hosts[2].drop('');
    await hosts[0].app.process.says('is down');
    await hosts[0].workers[0].run(({ io }, id) => io.in(id).disconnectSockets(), banned.id);
    await hosts[0].app.process.end('SIGTERM');
    await hosts[0].launch(variables);
    open();
    await hosts[2].app.process.says('has not reached this node');
    await waitFor(() => banned.disconnects.length > 0, 'the end of the session');
    await assertOneServer(hosts, [witness]);
    assert.deepEqual([banned.disconnects, witness.disconnects], [['transport close'], []]);
  },

  async leave_without_udp(site) {
    const { hosts, clients } = await startCluster(site);
    for (const host of hosts) host.drop('meta l4proto udp');
    const [staying, leaving] = workersOf(hosts);
    const child = leaving.child();
    process.kill(leaving.pid, 'SIGTERM');
    await ended([child]);
    await waitFor(async () => !['up', 'leaving'].includes((await staying.members())[1].state), 'its end');
    assert.equal((await staying.members())[1].state, 'left');
    await assertRequests([staying], [clients[0]]);
  },
};

await runInNamespaces(cases, async (name, network) => {
  try {
    await staged((stage) => cases[name](new Site(stage), network))();
  } catch (failure) {
    console.log(`FAIL ${name}: ${failure.stack}`);
    return false;
  }
  console.log(`ok   ${name}`);
  return true;
});
