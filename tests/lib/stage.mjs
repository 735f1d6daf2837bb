// What a case of handover.mjs or documents.mjs has started, and its end.
import fs from 'node:fs';
import { parseArgs } from 'node:util';
import { freePorts } from '../clients/lib/ports.mjs';
import { within } from '../clients/lib/server.mjs';
import { Fleet, Process, formed, patience_ms, temporaryFolder } from './launcher.mjs';
import { select } from './select.mjs';

const case_ms = 4 * patience_ms;
export const secret = { GOSSAMER_CLUSTER_SECRET: 'the secret of all nodes of a test' };

export class Stage {
  nodes = [];
  /** Whether each node has a process group of its own. */
  detaches = false;
  #ends = [];
  #processes = [];
  folder = temporaryFolder();

  constructor(program) { this.program = program; }

  /** Calls `end` after the case, the last one first. */
  after(end) { this.#ends.unshift(end); }

  /** A ready node without a supervisor. It joins the earlier ones, or `seed`. */
  async node(env = {}, seed = undefined) {
    const node = await this.launch(env, seed);
    await node.ready();
    return node;
  }

  /** The same, but it may not listen yet. */
  async launch(env = {}, seed = undefined) {
    const port = await freePorts(3);
    const name = env.GOSSAMER_CLUSTER_NAME ?? `n${this.nodes.length}`;
    const seeds = seed ? [seed] : this.nodes.map((one) => one.cluster_port);
    const node = new Process([this.program], {
      name,
      opsPort: port + 1,
      detached: this.detaches,
      env: {
        ...secret,
        PORT: port,
        GOSSAMER_PORT: port,
        GOSSAMER_OPS_LISTEN: `127.0.0.1:${port + 1}`,
        GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${port + 2}`,
        GOSSAMER_CLUSTER_NAME: name,
        GOSSAMER_CLUSTER_JOIN: seeds.map((one) => `127.0.0.1:${one}`).join(','),
        GOSSAMER_CLUSTER_CONTROL_DIR: this.folder,
        ...env,
      },
    });
    this.nodes.push(Object.assign(node, { port, cluster_port: port + 2, url: `http://127.0.0.1:${port}` }));
    return this.own(node);
  }

  /** Stops a node or a fleet after the case, and adds its output to `logs`. A fleet ends earlier only with `mayEnd`. */
  own(one, { mayEnd = !(one instanceof Fleet) } = {}) {
    this.#processes.push(one);
    this.after(() => (one.alive() || !mayEnd) && one.stop(this.failed ? 'SIGKILL' : 'SIGTERM'));
    return one;
  }

  /** So many nodes, each with a link to all others. */
  async cluster(count, env = {}) {
    for (let i = 0; i < count; i++) await this.node(env);
    await this.formed();
    return [...this.nodes];
  }

  #living() { return this.nodes.filter((one) => one.alive()); }

  formed() { return formed(this.#living()); }

  /** `gossamer cluster` with three nodes, which join those without a supervisor. */
  async fleet(flags = [], env = {}) {
    const seeds = this.nodes.map((one) => `--cluster-join=127.0.0.1:${one.cluster_port}`);
    const fleet = this.own(await Fleet.launch(3, [...seeds, ...flags], [this.program], { ...secret, ...env }));
    fleet.peers = () => this.#living();
    await fleet.formed();
    return fleet;
  }

  /** The output of each process. */
  logs() { return this.#processes.map((one) => `${one.name}: ${one.output}`).join('\n'); }

  /** The end of each process's output. A busy machine logs so many blocked lanes that only their number is given. */
  failureLogs() {
    return this.#processes.map(({ name, output }) => {
      const lines = output.split('\n');
      const others = lines.filter((line) => !/warn .*(blocked|blocks) /.test(line));
      return `${name} (${lines.length - others.length} warnings of blocked lanes): ${others.join('\n').slice(-10000)}`;
    }).join('\n');
  }

  async end() {
    while (this.#ends.length > 0) await this.#ends.shift()();
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Runs `body(stage)`, ends the stage and prints the result, with the text that `body` returns. Returns whether it has passed. */
export async function runOnStage(name, stage, body) {
  const began = Date.now();
  try {
    const figures = await within(case_ms, body(stage), name);
    await stage.end();
    const seconds = ((Date.now() - began) / 1000).toFixed(1);
    console.log(`ok   ${name} (${seconds} s)${typeof figures === 'string' ? `: ${figures}` : ''}`);
    return true;
  } catch (error) {
    console.log(`FAIL ${name}: ${error.stack}\n${stage.failureLogs()}`);
    stage.failed = true;
    await stage.end();
    return false;
  }
}

/** Runs the cases that the command line selects, and exits. `numbers` are further options with their defaults. */
export async function runCases(program, cases, numbers) {
  const all = Object.entries({ repeat: 1, ...numbers });
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: Object.fromEntries(all.map(([name, value]) => [name, { type: 'string', default: `${value}` }])),
  });
  const options = Object.fromEntries(all.map(([name]) => [name, Number(values[name])]));
  let failures = 0;
  for (const name of Array(options.repeat).fill(select(cases, positionals)).flat()) {
    if (!await runOnStage(name, new Stage(program), (stage) => cases[name](stage, options))) failures++;
  }
  process.stdout.write('', () => process.exit(failures === 0 ? 0 : 1));
}
