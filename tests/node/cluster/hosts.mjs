// Hosts with their own interfaces and routes. The test's own network namespace is their switch and their router.
import { execFileSync } from 'node:child_process';
import http from 'node:http';
import net from 'node:net';
import { runToExit, temporaryFolder } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { each, range } from '../workers/application.mjs';
import { folderVariables } from '../workers/stage.mjs';
import { fileAt } from './lib.mjs';

export const router = '10.7.0.254';
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };

function shell(commands, prefix = []) {
  const [program, ...args] = [...prefix, 'sh', '-ec', commands];
  execFileSync(program, args, { env, timeout: 30_000 });
}

class Host {
  folder = temporaryFolder();

  constructor(stage, number, pid) {
    Object.assign(this, { stage, number, name: `host${number}` });
    this.prefix = ['nsenter', '--preserve-credentials', '--net', '--uts', '--target', String(pid)];
  }

  get workers() { return this.app.workers; }

  /** Until this call, it has the hostname of the machine. */
  setHostname() { shell(`hostname ${this.name}`, this.prefix); }

  setAddress(address) {
    this.address = address;
    shell(`ip addr flush dev eth0; ip addr add ${address}/24 dev eth0; ip route replace default via ${router}`, this.prefix);
  }

  /** Drops the packets from other hosts that nftables' `match` selects, until the result is called. */
  drop(match) {
    shell(`nft 'table inet wall { chain input { type filter hook input priority 0; iif eth0 ${match} drop; }; }'`, this.prefix);
    return () => shell('nft delete table inet wall', this.prefix);
  }

  /** Limits what the host receives to a rate such as '4mbit'. */
  throttle(rate) { shell(`tc qdisc replace dev port${this.number} root tbf rate ${rate} burst 64kb latency 100ms`); }

  unplug() { shell(`ip link set port${this.number} down`); }

  /** Passes the TCP connections that other hosts make to `port` to another port of this host. */
  redirect(port, otherPort) {
    shell(`nft 'table ip detour {
      chain inward { type nat hook prerouting priority -100; tcp dport ${port} redirect to ${otherPort}; }
    }'`, this.prefix);
  }

  spawn(line, variables) {
    return this.stage.spawn([...this.prefix, ...line],
      { name: this.name, env: { ...this.stage.env, ...folderVariables(this.folder), ...variables } });
  }

  /** Starts app.cjs. With 0 workers, it is a single process. */
  async launch(variables, workerCount = 0) {
    const { name, prefix } = this;
    this.app = await this.stage.launchApp(workerCount ? { workers: workerCount } : {}, {
      ...secret, ...folderVariables(this.folder), GOSSAMER_CLUSTER_NAME: name, GOSSAMER_CLUSTER_LISTEN: '0.0.0.0:7946',
      GOSSAMER_HOST_OPS_LISTEN: '127.0.0.1:9464', ...variables,
    }, { name, prefix });
    await this.app.listening();
  }

  /** Also waits for an answer of each member. */
  async start(variables, workerCount = 0) {
    await this.launch(variables, workerCount);
    await each(this.workers, (worker) => worker.synced());
  }

  /** Connects a default client through a Unix socket, which no fault of the network touches. */
  async connect() {
    const path = `${this.folder}/clients`;
    await this.workers[0].run((_, path, port) => new Promise((resolve) => {
      const { connect, createServer } = process.mainModule.require('node:net');
      const { pipeline } = process.mainModule.require('node:stream');
      createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => {}))
        .listen({ path, exclusive: true }, resolve);
    }), path, this.app.port);
    const agent = Object.assign(new http.Agent(), { createConnection: () => net.connect(path) });
    this.client = await this.app.client({ agent, reconnection: false });
    return this.client;
  }

  /** Returns the members as `gossamer members --json` prints them on this host. */
  members() {
    const command = [process.execPath, fileAt('../../../gateway/npm_package/cli.cjs'), 'members', '--json'];
    return JSON.parse(runToExit(command, { ...this.stage.env, ...folderVariables(this.folder) }).stdout).members;
  }

  readiness() {
    return this.workers[0].run(async () => {
      const response = await fetch('http://127.0.0.1:9464/readyz');
      return { status: response.status, text: await response.text() };
    });
  }
}

/** The network 10.7.0.0/24. Make it only in a new network namespace. */
export class Site {
  constructor(stage) {
    this.stage = stage;
    // Without a MAC address of its own, a bridge takes that of a port, and changes it as ports come and go.
    shell(`ip link add switch address 02:00:00:00:00:01 type bridge
      ip addr add ${router}/24 dev switch; ip link set switch up`);
  }

  /** With `hasPublicRoute`, a second interface has the default route, and no other host answers there. */
  addHosts(count, { hasPublicRoute = false } = {}) {
    return each(range(count), async (index) => {
      const number = index + 1;
      const keeper = this.stage.spawn(['unshare', '--net', '--uts', 'sh', '-c', 'echo made; exec sleep 3600'],
        { name: `network ${number}` });
      await keeper.says('made');
      const host = new Host(this.stage, number, keeper.pid);
      shell(`ip link add port${number} type veth peer name eth0 netns ${keeper.pid}; ip link set port${number} master switch up`);
      shell('ip link set lo up; ip link set eth0 up', host.prefix);
      host.setAddress(`10.7.0.${number}`);
      if (hasPublicRoute) {
        shell(`ip link add public type veth peer name unused; ip link set unused up; ip link set public up
          ip addr add 10.8.0.${number}/24 dev public; ip route replace default via 10.8.0.254`, host.prefix);
      }
      return host;
    });
  }

  /** Leads the new connections from the test's namespace to `serviceAddress` to `address`. A later call replaces that. */
  forward(serviceAddress, address) {
    shell(`ip route replace ${serviceAddress} dev switch
      nft 'table ip services { chain outward { type nat hook output priority -100; }; }'
      nft insert rule ip services outward ip daddr ${serviceAddress} dnat to ${address}`);
  }

  /**
   * Gives a host its own network behind the router, which translates between that and an outer address, as Docker does.
   * With `firstPort`, only four outer ports lead to the host, the first to 7946. Returns the host's inner address.
   */
  mapPorts({ number, prefix }, outerAddress, firstPort) {
    const inner = `10.6.${number}`;
    const ruleOf = (index) =>
      `ip daddr ${outerAddress} meta l4proto { tcp, udp } th dport ${firstPort + index} dnat to ${inner}.2:${7946 + index};`;
    const inward = firstPort === undefined ? `ip daddr ${outerAddress} dnat to ${inner}.2;` : range(4).map(ruleOf).join(' ');
    shell(`ip addr flush dev eth0; ip addr add ${inner}.2/24 dev eth0; ip route replace default via ${inner}.1`, prefix);
    shell(`ip link set port${number} nomaster; ip addr add ${inner}.1/24 dev port${number}
      unshare -pf --mount-proc sysctl -qw net.ipv4.ip_forward=1
      nft 'table ip mapping {
        chain inward { type nat hook prerouting priority -100; ${inward} }
        chain outward { type nat hook postrouting priority 100; ip saddr ${inner}.2 snat to ${outerAddress}; }
      }'`);
    return `${inner}.2`;
  }

  /** Lets the router drop what a host sends to its own outer address, as a router without hairpin NAT does. */
  dropHairpin({ number }) {
    shell(`nft 'table ip mapping {
      chain through { type filter hook forward priority 0; iif port${number} oif port${number} drop; }
    }'`);
  }
}
