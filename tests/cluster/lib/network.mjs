// Faults of the network between nodes. They are made in a network namespace that belongs to one test, and end with it.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { waitFor } from '../../lib/wait.mjs';

// Debian does not put the sbin folders in the PATH of other users than root.
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
const options = { env, encoding: 'utf8', timeout: 30_000 };
const run = (program, args, input) => execFileSync(program, args, { ...options, input });

/** The beginning of a command line that runs in a new network namespace. */
export const unshare = ['unshare', process.getuid() === 0 ? '-n' : '-rn'];

/** Why this machine cannot make the faults, or null if it can. */
export function whyUnavailable() {
  const trial = 'ip link set lo up && nft add table inet trial && tc qdisc add dev lo root htb && ss -t';
  const { status, error, stderr } = spawnSync(unshare[0], [unshare[1], 'sh', '-c', trial], options);
  return status === 0 ? null : `no network namespace with nft, tc and ss: ${error?.message ?? stderr.trim()}`;
}

export class Network {
  /** Refuses any namespace but a new one, whose only interface is down. */
  constructor() {
    const interfaces = JSON.parse(run('ip', ['-json', 'link', 'show', 'up'])).filter(({ ifname }) => ifname);
    assert.deepEqual(interfaces, [], 'this is not a new network namespace');
    run('ip', ['link', 'set', 'lo', 'up']);
  }

  /** Replaces the rules of a hook in one step. */
  #setRules(hook, rules) {
    const table = `table inet test_${hook}`;
    const chain = `chain rules {\ntype filter hook ${hook} priority 0;\n${rules.join('\n')}\n}`;
    run('nft', ['-f', '-'], `${table}\ndelete ${table}\n${table} {\n${chain}\n}\n`);
  }

  /**
   * Drops the packets between `side`, a node or several, and each of `others`. With `tcpOnly`, membership still works.
   * With `rejects`, each TCP packet gets a reset, as if the other process had ended. With `isOneWay`, packets to `side` arrive.
   */
  cut(side, others, { tcpOnly = false, rejects = false, isOneWay = false } = {}) {
    const verdicts = rejects ? ['tcp flags & rst == rst accept', 'meta l4proto tcp reject with tcp reset', 'drop']
      : [tcpOnly ? 'meta l4proto tcp drop' : 'drop'];
    const [here, there] = [[side].flat(), others].map((nodes) => `{ ${nodes.map(({ host }) => host).join(', ')} }`);
    const matches = [`ip saddr ${here} ip daddr ${there}`, ...isOneWay ? [] : [`ip saddr ${there} ip daddr ${here}`]];
    this.#setRules('input', verdicts.flatMap((verdict) => matches.map((match) => `${match} ${verdict}`)));
  }

  /** Drops all packets from and to `node`, also those of clients and operators, as if its host had lost power. */
  vanish(node) {
    const ports = `{ ${node.port}, ${node.opsPort} }`;
    const matches = [`ip saddr ${node.host}`, `ip daddr ${node.host}`, `tcp sport ${ports}`, `tcp dport ${ports}`];
    this.#setRules('input', matches.map((match) => `${match} drop`));
  }

  /** Drops the packets of one connection, as a firewall that has forgotten it. New connections work. */
  stall(connection) {
    this.#setRules('input', matchesOf(connection).map((match) => `${match} drop`));
  }

  /** Answers the next packet from each end of the connection with a reset. */
  reset(connection) {
    this.#setRules('input', ['tcp flags rst accept', ...matchesOf(connection).map((match) => `${match} reject with tcp reset`)]);
  }

  heal() {
    this.#setRules('input', []);
  }

  /** Limits TCP from `node` to each of `others` to a rate such as '16mbit'. A further call changes the rate. */
  limit(node, others, rate) {
    this.#limitEach(others.map((other) => `ip saddr ${node.host} ip daddr ${other.host}`), rate);
  }

  /** The same for all TCP that each of `nodes` receives from its peers together. */
  limitInto(nodes, rate) {
    this.#limitEach(nodes.map(({ host }) => `ip daddr ${host}`), rate);
  }

  #limitEach(matches, rate) {
    if (!this.limited) run('tc', ['qdisc', 'add', 'dev', 'lo', 'root', 'handle', '1:', 'htb']);
    this.limited = true;
    const sizes = ['burst', '128k', 'cburst', '128k', 'quantum', '70000']; // a packet on loopback has up to 64 KiB
    for (let id = 1; id <= matches.length; id++) {
      run('tc', ['class', 'replace', 'dev', 'lo', 'parent', '1:', 'classid', `1:${id}`, 'htb', 'rate', rate, ...sizes]);
    }
    this.#setRules('output', matches.map((match, i) => `${match} meta l4proto tcp meta priority set "1:${i + 1}"`));
  }

  removeLimits() {
    this.#setRules('output', []);
  }

  /** The established sockets of `node` whose other end is `peer`: { local, remote, bytesReceived }. */
  #sockets(node, peer) {
    const lines = run('ss', ['-HOtni', 'state', 'established', 'src', node.host, 'dst', peer.host]).split('\n').filter(Boolean);
    return lines.map((line) => {
      const [local, remote] = line.trim().split(/\s+/).slice(2, 4);
      return { local, remote, bytesReceived: Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0) };
    });
  }

  /** Waits until `node` has exactly one connection with `peer`, and another one than `previous`. Returns it. */
  connection(node, peer, previous = {}) {
    return waitFor(() => {
      const [found, second] = this.#sockets(node, peer);
      return found && !second && (found.local !== previous.local || found.remote !== previous.remote) && found;
    }, `a ${previous.local ? 'new ' : ''}connection between ${node.name} and ${peer.name}`);
  }
}

/** What matches the packets of a connection, for each direction. */
function matchesOf({ local, remote }) {
  const ends = [local.split(':'), remote.split(':')];
  return [ends, [...ends].reverse()].map(([from, to]) =>
    `ip saddr ${from[0]} ip daddr ${to[0]} tcp sport ${from[1]} tcp dport ${to[1]}`);
}
