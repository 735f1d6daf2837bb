// A stage whose nodes are on several hosts. A host is a loopback address in the network namespace of the case.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { poll } from '../../clients/lib/poll.mjs';
import { Fleet, get, patience_ms, program as gossamer, seriesIn } from '../../lib/launcher.mjs';
import { runInNamespaces } from './namespaces.mjs';
import { Stage, runOnStage, secret } from '../../lib/stage.mjs';

export const shard_count = 256;
export const fast = { GOSSAMER_CLUSTER_PROFILE: 'fast' };
/** Three hosts with two nodes each, as systemd and the inventory have them by default. */
export const threeHosts = 'a1 a2 b1 b2 c1 c2';

/** A name has the letter of its host, and a digit if the host has several nodes. */
export function placeOf(name) {
  const host = `127.0.0.${11 + name.charCodeAt(0) - 'a'.charCodeAt(0)}`;
  return { host, address: `${host}:${7946 + Number(name.slice(1))}` };
}

/** As `until`, for a probe that costs several requests. */
export const eventually = (probe, what) => poll(probe, what, { patience_ms, pause_ms: 50, pause_max_ms: 400 });

/** The sum of a metric, which each of the nodes must have. */
export async function total(nodes, name) {
  const values = await Promise.all(nodes.map(async ({ opsPort }) => seriesIn((await get(opsPort, '/metrics')).body, name)));
  assert.ok(values.every((series) => series.length > 0), `a node lacks the metric ${name}`);
  return values.flat().reduce((sum, value) => sum + value);
}

/** Waits until that sum is `expected`, which is a number or a predicate. Returns the sum. */
export async function totalReaches(nodes, name, expected) {
  let sum;
  await eventually(async () => {
    sum = await total(nodes, name);
    return typeof expected === 'function' ? expected(sum) : sum === expected;
  }, () => `${name} is ${sum} at ${nodes.map((node) => node.name)}, and not ${expected}`);
  return sum;
}

/** Waits until each of `nodes` has declared each of `others` down. */
export async function seeDown(nodes, others) {
  for (const node of nodes) for (const { address } of others) await node.says(`${address} is down`);
}

export class Hosts extends Stage {
  // The kernel wakes the stopped processes of a process group that loses its shell.
  detaches = true;

  /** `kind` is `Rooms` or `Documents`. With `isSmall`, a case has a fifth of its keys and the profile `fast`. */
  constructor(kind, network, isSmall) {
    super(kind.program);
    Object.assign(this, { kind, network, isSmall, env: { ...kind.env, ...isSmall && fast } });
  }

  get living() { return this.nodes.filter((node) => node.alive()); }

  ledger(count) { return new this.kind(this, this.isSmall ? Math.ceil(count / 5) : count); }

  /** Starts a node, whose seeds are all earlier ones. It may not listen yet. */
  async add(name, env = {}) {
    const place = placeOf(name);
    const seeds = new Set(this.nodes.map(({ address }) => address).filter((address) => address !== place.address));
    const own = { GOSSAMER_CLUSTER_NAME: name, GOSSAMER_CLUSTER_LISTEN: place.address, GOSSAMER_CLUSTER_JOIN: [...seeds].join() };
    return Object.assign(await this.launch({ ...this.env, ...own, ...env }), place, { env });
  }

  /** Starts a node in the place of one that has ended. */
  restart(node) { return this.add(node.name, node.env); }

  /** Starts the nodes with these names, and waits for their copies. Later nodes also get `env`. `envOf(name)` adds to it. */
  async start(names, env = {}, envOf = () => ({})) {
    Object.assign(this.env, env);
    for (const name of names.split(' ')) {
      const node = await this.add(name, envOf(name));
      await node.waitFor(async () => (await node.readiness()).status !== 0, 'the start');
    }
    await this.settled();
    return this.living;
  }

  /** `gossamer cluster` on the host with this letter. Its nodes join the others. */
  async supervise(letter, count, flags) {
    const { host } = placeOf(letter);
    const place = [`--cluster-host=${host}`, `--cluster-join=${this.living.map(({ address }) => address)}`, '--drain-time=100'];
    const fleet = await Fleet.launch(count, [...place, ...flags], [this.program], { ...secret, ...this.env });
    await this.own(Object.assign(fleet, { host, peers: () => this.living }), { mayEnd: true }).formed();
    return fleet;
  }

  /** Declares `count` hosts ended, as an operator does when a node or a fleet is left without a majority. */
  async declareEnded(survivor, count) {
    const isFleet = survivor instanceof Fleet;
    const place = isFleet ? [] : [`--dir=${this.folder}`, `--node=${survivor.name}`];
    const options = { encoding: 'utf8', env: isFleet ? { XDG_RUNTIME_DIR: survivor.folder } : {} };
    const run = (...args) => execFileSync(gossamer, [...args, ...place], options);
    let missing;
    await eventually(() => (missing = JSON.parse(run('members', '--json')).hosts.missing).length === count, 'the missing hosts');
    run('ended', ...missing, '--yes');
  }

  /** Waits until the living nodes are one cluster and report all their copies. */
  async settled() {
    await this.formed();
    if (this.kind.metrics === 'history') await totalReaches(this.living, 'history_shards', shard_count);
    if (this.env.COPIES !== '1') await totalReaches(this.living, `${this.kind.metrics}_shards_underreplicated`, 0);
  }

  async heal() {
    this.network.heal();
    await this.settled();
  }

  /** Kills the nodes. None of them can react to the end of another. */
  async kill(nodes) {
    for (const node of nodes) node.signal('SIGSTOP');
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  }

  /** The hosts of `victims` lose power under traffic and return later. Nothing may be lost. Returns the figures. */
  async survive(ledger, victims) {
    const others = this.living.filter((node) => !victims.includes(node));
    const writers = ledger.keepWriting([others[0]]);
    await writers.advances(3);
    this.network.cut(victims, others);
    await this.kill(victims);
    await ledger.fill(others.at(-1));
    await writers.stop();
    await ledger.check(others[0]);
    this.network.heal();
    for (const node of victims) await this.restart(node);
    await this.settled();
    assert.equal(await total(this.living, `${this.kind.metrics}_shards_emptied_total`), 0, 'shards were counted as emptied');
    return this.checkWhole(ledger);
  }

  /** Checks the ledger at the latest node, and that no node has counted a lost call. Returns the figures. */
  async checkWhole(ledger, options) {
    const figures = await ledger.check(this.living.at(-1), options);
    assert.equal(await total(this.living, this.kind.lossCounter), 0, 'calls were counted as lost');
    return figures;
  }
}

/** Runs the cases that the command line selects, and exits. Each is a kind of ledger and a function of `Hosts`. */
export const runOnHosts = (cases) => runInNamespaces(cases, (name, network, { small }) => {
  const [kind, body] = cases[name];
  return runOnStage(name, new Hosts(kind, network, small), body);
}, { flags: { small: { type: 'boolean' } }, case_ms: 5 * patience_ms });
