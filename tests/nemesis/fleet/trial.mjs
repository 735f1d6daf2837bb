// One subject on three hosts behind a balancer. The faults hit the third host, and the fourth is for its replacement.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { accepts } from '../../clients/lib/nginx.mjs';
import { Process } from '../../lib/launcher.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { Site, router } from '../../node/cluster/hosts.mjs';
import { startRedis } from '../../node/workers/stage.mjs';
import { slots, startBalancer } from './balancer.mjs';
import { Member } from './member.mjs';
import { ports } from './subjects.mjs';
import { Workload } from './workload.mjs';

export class Trial {
  /** @type {import('./figures.mjs').History} */
  history = { slowness, marks: {}, clients: [], events: [], calls: [], log: [] };
  workload = new Workload(this);
  site = new Site(this);

  constructor(subject, packageFolder) { Object.assign(this, { subject, packageFolder }); }

  get victim() { return this.members[2]; }

  spawn(command, { name, env }) {
    const onLine = (line) => this.history.log.push({ name, line, at: performance.now() });
    return new Process(command, { name, env: { PATH: `${process.env.PATH}:/usr/sbin`, ...env }, onLine });
  }

  mark(name) { this.history.marks[name] = performance.now(); }

  async addHosts(options) {
    this.hosts = await this.site.addHosts(4, options);
    return this.hosts;
  }

  async startRedis() {
    if (this.subject.usesRedis) this.redis = await startRedis(this, router);
  }

  /** As a sidecar does, the proxy accepts each connection to the cluster port, and closes it if the node refuses. */
  async addProxy(host) {
    const [file, port] = [`${host.folder}/haproxy.cfg`, 10_000 + ports.cluster];
    writeFileSync(file, `listen cluster
      bind :${port}
      maxconn 100
      retries 0
      timeout connect 5s
      timeout client 1h
      timeout server 1h
      server node ${host.address}:${ports.cluster}\n`);
    this.spawn([...host.prefix, 'haproxy', '-db', '-n', '100', '-f', file], { name: `proxy${host.number}` });
    await waitFor(() => accepts({ host: host.address, port }), 'the proxy');
    host.redirect(ports.cluster, port);
  }

  /** Starts the members and the balancer, without waiting for a cluster. */
  async launch({ variablesOf = () => ({}), workerCount = 1 } = {}) {
    const hosts = this.hosts ?? await this.addHosts();
    this.peerCount = slots.length * workerCount - 1;
    this.members = slots.map((slot, i) => new Member(this, hosts[i], slot, { WORKERS: workerCount, ...variablesOf(hosts[i]) }));
    this.healthy = this.members.slice(0, 2);
    await Promise.all(this.members.map((member) => member.ready()));
    this.balancer = await startBalancer(this.subject.balancer);
  }

  async assertOneServer(member) { assert.ok(await this.subject.countPeers(member) === this.peerCount, 'a peer is missing'); }

  async addResidents({ pollingCount = 2, hasFeed = false } = {}) {
    await this.workload.addResidents('default', 4, hasFeed);
    await this.workload.addResidents('polling', pollingCount, false);
  }

  observe() {
    this.mark('start');
    this.workload.start();
  }

  /** Starts everything, and begins to observe when the members are one server and the residents are in their rooms. */
  async start(options) {
    await this.startRedis();
    await this.launch(options);
    for (const member of this.members) {
      await waitFor(() => this.assertOneServer(member).then(() => true, () => false), 'the members to be one server');
    }
    await this.addResidents(options);
    await waitFor(() => this.workload.residents.every((client) => client.isSettled), 'the residents to be in their rooms');
    this.observe();
  }

  /** The replacement takes the victim's place at the balancer, and counts as healthy once it is ready. */
  async replaceVictim() {
    const replacement = new Member(this, this.hosts[3], slots[2]);
    await replacement.ready();
    this.members[2] = replacement;
    this.healthy.push(replacement);
    this.mark('replaced');
  }

  async finish() {
    this.mark('end');
    await this.workload.finish();
    for (const member of this.healthy) assert.ok(member.process.alive(), `${member.name} has ended\n${member.process.tail()}`);
  }
}
