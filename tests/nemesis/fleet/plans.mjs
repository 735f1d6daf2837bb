// The networks and faults of fleet.mjs. A plan lasts equally long for all subjects, so that their counts can be compared.
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { temporaryFolder } from '../../lib/launcher.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { ports } from './subjects.mjs';

async function runWithoutFault(trial, options) {
  await trial.start(options);
  await sleep(10_000);
}

async function killAndReplace(trial, { keepsAddress }) {
  await trial.start();
  trial.victim.kill();
  await sleep(2000 * slowness);
  if (!keepsAddress) trial.victim.host.unplug();
  await sleep(10_000);
  await trial.replaceVictim();
  await sleep(15_000);
}

/** These plans also run in backend mode. */
export const nativePlans = ['slow_host', 'frozen_worker'];

export const plans = {
  no_fault: runWithoutFault,

  async port_mapping(trial) {
    const outerAddressOf = (host) => `10.9.0.${host.number}`;
    for (const host of await trial.addHosts()) host.address = trial.site.mapPorts(host, outerAddressOf(host));
    await runWithoutFault(trial, {
      variablesOf: (host) => ({ GOSSAMER_CLUSTER_ADVERTISE: outerAddressOf(host), GOSSAMER_CLUSTER_JOIN: '10.9.0.1,10.9.0.2' }),
    });
  },

  async private_network(trial) {
    await trial.addHosts({ hasPublicRoute: true });
    await runWithoutFault(trial);
  },

  async closed_firewall(trial) {
    const hosts = await trial.addHosts();
    hosts[2].drop(`th dport != { ${ports.clients}, ${ports.ops} }`);
    await trial.startRedis();
    await trial.launch();
    await trial.addResidents();
    await sleep(3000 * slowness);
    trial.observe();
    await sleep(80_000);
  },

  /** A node asks a program for its seeds as often as it asks DNS. Without gossamer, workers cannot share a port. */
  async late_seeds(trial) {
    const file = `${temporaryFolder()}/seeds`;
    // Redis is silent instead of absent, because node-redis 4 crashes if it was refused while a subscription was queued.
    await trial.startRedis();
    trial.redis?.signal('SIGSTOP');
    await trial.launch({
      workerCount: trial.subject.usesRedis ? 1 : 2, variablesOf: () => ({ GOSSAMER_CLUSTER_JOIN: `exec:/bin/cat ${file}` }),
    });
    await trial.addResidents();
    await sleep(3000);
    writeFileSync(file, trial.members.map(({ host }) => host.address).join('\n'));
    trial.redis?.signal('SIGCONT');
    trial.observe();
    await sleep(25_000 * slowness);
  },

  async changed_address(trial) {
    await trial.start();
    const { host, serviceAddress } = trial.victim;
    host.setAddress('10.7.0.33');
    trial.site.forward(serviceAddress, host.address);
    await sleep(60_000);
  },

  async slow_host(trial) {
    await trial.start({ hasFeed: true });
    trial.victim.host.throttle('4mbit');
    await trial.workload.feed(trial.members[0], 40_000);
  },

  async frozen_worker(trial) {
    await trial.start();
    trial.victim.signal('SIGSTOP');
    await sleep(16_000);
    trial.victim.signal('SIGCONT');
    await sleep(4000);
  },

  replacement: (trial) => killAndReplace(trial, { keepsAddress: false }),

  async replacement_behind_proxy(trial) {
    for (const host of await trial.addHosts()) await trial.addProxy(host);
    await killAndReplace(trial, { keepsAddress: true });
  },

  async stop_without_udp(trial) {
    for (const host of await trial.addHosts()) host.drop('meta l4proto udp');
    await trial.start();
    trial.victim.process.signal('SIGTERM');
    await waitFor(() => trial.victim.process.exit, 'the stop');
    trial.mark('stopped');
    await sleep(20_000);
  },

  async hung_worker(trial) {
    await trial.start();
    await trial.victim.call('block', { duration_ms: 3_600_000 });
    await sleep(60_000 * slowness);
  },

  /** The worker is busy when the signal comes, so the answers to the polls that it relays are waiting for it. */
  async exit_while_relaying(trial) {
    await trial.start({ pollingCount: 8, variablesOf: () => ({ RECOVERY: 1 }) });
    await sleep(2300);
    await trial.victim.call('block', { duration_ms: 700 });
    await sleep(400);
    trial.victim.process.signal('SIGTERM');
    await sleep(12_000);
  },

  async host_death(trial) {
    await trial.start();
    trial.victim.host.unplug();
    trial.victim.kill();
    await sleep(90_000);
  },
};
