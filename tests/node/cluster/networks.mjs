// Hosts on the networks of real fleets form one cluster, or say that they have not. Each host is a network namespace.
//
//   node networks.mjs [CASE...] [--repeat N] [--jobs N]
//
// Exits with 77 if it can make no namespace.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { within } from '../../clients/lib/poll.mjs';
import { runInNamespaces } from '../../cluster/lib/namespaces.mjs';
import { slowness, waitFor } from '../../cluster/lib/wait.mjs';
import { Site } from './hosts.mjs';
import { assertBroadcasts, assertNoGaps, assertRequests, each, ended, linked, staged } from './lib.mjs';

const seeds = { GOSSAMER_CLUSTER_JOIN: '10.7.0.1,10.7.0.2' };
const workersOf = (hosts) => hosts.flatMap((host) => host.workers);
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

/** The seeds come from a program, which a node asks as often as it asks DNS. They appear after all workers serve. */
async function startBeforeSeeds(site, hosts) {
  const file = `${site.stage.folder}/seeds`;
  await each(hosts, (host) => host.start({ GOSSAMER_CLUSTER_JOIN: `exec:/bin/cat ${file}` }, 2));
  fs.writeFileSync(file, hosts.map(({ address }) => address).join('\n'));
  await within(20_000 * slowness, linked(workersOf(hosts)), 'the merge of the hosts');
  await assertOneServer(hosts);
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

  async private_network(site) {
    const hosts = await site.addHosts(4, { hasPublicRoute: true });
    const choices = ['auto', 'auto', 'eth0', '10.7.0.0/16'];
    await each(hosts, (host, index) =>
      host.start({ GOSSAMER_CLUSTER_JOIN: '10.7.0.1', GOSSAMER_CLUSTER_ADVERTISE: choices[index] }));
    await assertOneServer(hosts);
    assert.deepEqual(await each(workersOf(hosts), addressOf), hosts.map(({ address }) => address));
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

  async closed_firewall(site) {
    const hosts = await site.addHosts(2);
    const open = hosts[1].drop('');
    await each(hosts, (host) => host.start(seeds, 2));
    await hosts[0].app.process.says('reaches no other host: the seed 10.7.0.2:7946 does not answer; check cluster_join');
    assert.equal((await hosts[0].readiness()).status, 200, 'the first host of a cluster serves alone');
    open();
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

await runInNamespaces(cases, async (name) => {
  try {
    await staged((stage) => cases[name](new Site(stage)))();
  } catch (failure) {
    console.log(`FAIL ${name}: ${failure.stack}`);
    return false;
  }
  console.log(`ok   ${name}`);
  return true;
});
