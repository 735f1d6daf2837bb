// Three worker nodes and two front nodes, each on a host of its own, under a load that rules.mjs judges.
import assert from 'node:assert/strict';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Hosts, eventually } from '../../cluster/lib/hosts.mjs';
import { request } from '../lib/http.mjs';
import { violationsIn } from './rules.mjs';

export const now = () => Number(process.hrtime.bigint()) / 1e6;
export const keys = Array.from({ length: 24 }, (_, i) => `k${i}`);
const kind = { program: process.env.JOBS_NODE, metrics: 'entity' };
const recordsOf = (node) => [...node.output.matchAll(/^record (\w+) (\S+) (\d+)$/gm)]
  .map(([, name, subject, time_us]) => ({ name, subject, at: time_us / 1000, node }));

export class JobsTrial extends Hosts {
  calls = [];
  faults = [];
  /** The pause between two calls of each kind. */
  pauses_ms = { dispatch: 3, price: 3, note: 3, append: 20 };
  #loads = new Map();

  constructor(network) { super(kind, network, false); }

  get fronts() { return this.living.filter(({ env }) => env.JOB !== 'worker'); }

  get #records() { return this.nodes.flatMap(recordsOf).sort((one, other) => one.at - other.at); }

  get instances() {
    const records = this.#records;
    return records.filter(({ name }) => name === 'start').map(({ subject, at, node }) => ({
      fence: subject, node, from: at,
      to: records.find((end) => end.name === 'end' && end.subject === subject)?.at ?? node.killedAt,
    }));
  }

  /** Waits until exactly one instance runs, and returns its node. */
  async holder() {
    const running = () => this.instances.filter(({ to }) => to === undefined);
    await eventually(() => running().length === 1, () => `one instance, and not ${running().length}`);
    return running()[0].node;
  }

  async call(front, kindOfCall, agent, key = keys[this.calls.length % keys.length]) {
    const call = { kind: kindOfCall, id: `${kindOfCall}-${this.calls.length}`, sender: front.pid, from: now() };
    const route = kindOfCall === 'append' ? `append/${key}` : kindOfCall;
    this.calls.push(call);
    const { status, body } = await request(front.port, `/${route}/${call.id}`, { agent });
    return Object.assign(call, { to: now(), error: status === 200 ? undefined : body || 'no response' });
  }

  load(front) {
    const load = { isOn: true };
    // The notes share one connection, and so one lane and one order.
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
    load.ended = Promise.all(Object.entries(this.pauses_ms).map(async ([kindOfCall, pause_ms]) => {
      for (; load.isOn; await sleep(pause_ms)) {
        await this.call(front, kindOfCall, kindOfCall === 'note' && agent);
      }
    })).finally(() => agent.destroy());
    this.#loads.set(front, load);
  }

  unload(front) { return Object.assign(this.#loads.get(front) ?? {}, { isOn: false }).ended; }

  /** Waits until each front node has an answer of each kind to a call that begins from now on. */
  async #answered() {
    const from = now();
    const isAnswered = (front, kindOfCall) =>
      this.calls.some((call) => call.from > from && call.sender === front.pid && call.kind === kindOfCall
        && call.to && !call.error);
    await eventually(() => this.fronts.every((front) =>
      Object.keys(this.pauses_ms).every((name) => isAnswered(front, name))), 'answers');
  }

  async begin() {
    await this.start('a1 b1 c1 d1 e1', {}, (name) => ({ JOB: name < 'd' ? 'worker' : 'front' }));
    await this.holder();
    for (const front of this.fronts) this.load(front);
    await this.#answered();
  }

  async during(kindOfFault, action) {
    const fault = { kind: kindOfFault, from: now() };
    this.faults.push(fault);
    await this.#answered();  // The answers follow the earlier notes, so none of those is in flight at the fault.
    await action();
    await this.heal();
    await this.holder();
    await this.#answered();
    fault.to = now();
  }

  /** Runs a fault that takes the only copies of states, so that the appends until its end are not owed. */
  async loseState(action) {
    const fault = { kind: 'loss', from: now() };
    this.faults.push(fault);
    await action();
    fault.to = now();
  }

  #othersThan(...nodes) { return this.living.filter((node) => !nodes.includes(node)); }

  /** Waits until an instance runs on another node than these. */
  async #replaced(nodes) {
    const others = this.#othersThan(...nodes);
    await eventually(() => this.instances.some(({ node, to }) => to === undefined && others.includes(node)), 'another instance');
  }

  /** Replaces each node, beside its successor as `gossamer cluster` does, or after its end. */
  roll({ overlaps }) {
    return this.during('roll', async () => {
      for (const node of this.living) {
        if (node.env.JOB === 'front') await this.unload(node);
        const seeds = this.living.map(({ address }) => address).join();
        const spare = { GOSSAMER_CLUSTER_SPARE_LISTEN: `${node.host}:0`, GOSSAMER_CLUSTER_JOIN: seeds };
        if (!overlaps) await node.stop();
        const successor = Object.assign(await this.add(node.name, { ...node.env, ...overlaps && spare }), { env: node.env });
        await successor.ready();
        if (overlaps) await node.stop();
        await this.settled();
        if (node.env.JOB === 'front') this.load(successor);
      }
    });
  }

  die(node, { losesPower }) {
    return this.during(losesPower ? 'power_loss' : 'kill', async () => {
      if (losesPower) this.network.cut([node], this.#othersThan(node));
      node.signal('SIGSTOP');
      node.killedAt = now();
      await this.kill([node]);
      await this.#replaced([node]);
      this.network.heal();
      await this.restart(node);
    });
  }

  freeze(node) {
    return this.during('freeze', async () => {
      const [witness] = this.fronts.filter((front) => front !== node);
      const offset = witness.output.length;
      node.signal('SIGSTOP');
      await witness.says(`record down ${node.name}`, offset);
      await this.#replaced([node]);
      node.signal('SIGCONT');
    });
  }

  /** Cuts off a minority of the nodes, on which no instance may remain. */
  partition(side) {
    return this.during('partition', async () => {
      this.network.cut(side, this.#othersThan(...side));
      await this.#replaced(side);
      assert.ok(!side.includes(await this.holder()));
    });
  }

  /** Each front node's set of members, as a program keeps it by name with `on_member`. */
  #checkMembers() {
    return eventually(() => this.fronts.every((front) => {
      const states = new Map(recordsOf(front).map(({ name, subject }) => [subject, name]));
      return this.#othersThan(front).every(({ name }) => states.get(name) === 'up');
    }), 'each member to be up by its name');
  }

  /** Ends the load and the nodes, and judges the history. */
  async violations() {
    for (const front of this.fronts) await this.unload(front);
    // The answer to a last request follows the notes.
    for (const front of this.fronts) await this.call(front, 'dispatch');
    const ledgers = {};
    for (const key of keys) ledgers[key] = (await request(this.fronts[0].port, `/append/${key}/read`)).body.split(' ');
    await this.#checkMembers();
    for (const node of [...this.fronts, ...this.#othersThan(...this.fronts)]) await node.end();
    const records = this.#records.filter(({ name }) => ['dispatch', 'price', 'note'].includes(name));
    const { calls, faults, instances } = this;
    for (const instance of instances) {
      const isOwn = ({ name, node, at }) =>
        name !== 'price' && node === instance.node && at > instance.from && !(at > instance.to);
      instance.handledAt = records.findLast(isOwn)?.at;
    }
    return violationsIn({ calls, faults, instances, handled: records.map(({ subject }) => subject), ledgers });
  }

  async finish() {
    assert.deepEqual((await this.violations()).slice(0, 20), []);
    const { calls, faults, instances } = this;
    const restarts = faults.filter((fault) => /kill|power/.test(fault.kind))
      .map((fault) => instances.find(({ from }) => from > fault.from && from < fault.to)?.from - fault.from).filter(Boolean);
    return `${calls.length} calls, ${calls.filter(({ error }) => error).length} failed, ${instances.length} instances, `
      + `restarts after [${restarts.map((time_ms) => (time_ms / 1000).toFixed(1))}] s`;
  }

  failureLogs() { return this.logs().replace(/^record (dispatch|price|note) .*\n/gm, '').slice(-40_000); }
}
