// What a case of handover.mjs or documents.mjs has started, and its end.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { freePorts } from '../../clients/lib/ports.mjs';
import { within } from '../../clients/lib/server.mjs';
import { Fleet, environment, get, metric, patience_ms, until } from './launcher.mjs';
import { select } from './select.mjs';

const case_ms = 4 * patience_ms;
const secret = { GOSSAMER_CLUSTER_SECRET: 'the secret of all nodes of a test' };

export class Stage {
  nodes = [];
  #ends = [];
  #fleets = [];
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-stage-'));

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
    const child = spawn(this.program, {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: environment({
        ...secret,
        PORT: port,
        GOSSAMER_PORT: port,
        GOSSAMER_OPS_LISTEN: `127.0.0.1:${port + 1}`,
        GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${port + 2}`,
        GOSSAMER_CLUSTER_NAME: name,
        GOSSAMER_CLUSTER_JOIN: seeds.map((one) => `127.0.0.1:${one}`).join(','),
        GOSSAMER_CLUSTER_CONTROL_DIR: this.folder,
        ...env,
      }),
    });
    const alive = () => child.exitCode === null && child.signalCode === null;
    const node = {
      name, port, alive, pid: child.pid, cluster_port: port + 2, url: `http://127.0.0.1:${port}`, log: '',
      metric: (what) => metric(port + 1, what),
      /** The answer of /readyz. Its status is 0 if there is none. */
      readiness: () => get(port + 1, '/readyz').catch(() => ({ status: 0, body: '' })),
      ready: () => until(async () => (await node.readiness()).status === 200, () => `${name}: ${node.log}`),
      signal: (how) => child.kill(how),
      async stop(how = 'SIGTERM') {
        child.kill(how);
        await until(() => !alive(), `the end of ${name}`);
        if (how === 'SIGTERM') assert.equal(child.exitCode, 0, node.log);
      },
    };
    child.stderr.on('data', (part) => { node.log = (node.log + part).slice(-20_000); });
    this.nodes.push(node);
    this.after(() => alive() && node.stop(this.failed ? 'SIGKILL' : 'SIGTERM'));
    return node;
  }

  /** So many nodes, each with a link to all others. */
  async cluster(count, env = {}) {
    for (let i = 0; i < count; i++) await this.node(env);
    await this.linked();
    return [...this.nodes];
  }

  async linked(others = 0) {
    const living = this.nodes.filter((one) => one.alive());
    for (const one of living) {
      await until(async () => await one.metric('link_open') === living.length - 1 + others, `the links of ${one.name}`);
    }
  }

  /** `gossamer cluster` with three nodes, which join those without a supervisor. */
  async fleet(flags = [], env = {}) {
    const seeds = this.nodes.map((one) => `--cluster-join=127.0.0.1:${one.cluster_port}`);
    const fleet = await Fleet.start(3, [...seeds, ...flags], [this.program], { ...secret, ...env });
    this.#fleets.push(fleet);
    this.after(() => (this.failed ? fleet.clean() : fleet.stop()));
    await this.linked(3);
    return Object.assign(fleet, { url: `http://127.0.0.1:${fleet.port}` });
  }

  logs() { return [...this.nodes.map((one) => `${one.name}: ${one.log}`), ...this.#fleets.map((one) => one.output)].join('\n'); }

  async end() {
    while (this.#ends.length > 0) await this.#ends.shift()();
    fs.rmSync(this.folder, { recursive: true, force: true });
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
    const began = Date.now();
    const stage = new Stage(program);
    try {
      await within(case_ms, cases[name](stage, options), name);
      await stage.end();
      console.log(`ok   ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
    } catch (error) {
      failures++;
      console.log(`FAIL ${name}: ${error.stack}\n${stage.logs().slice(-8000)}`);
      stage.failed = true;
      await stage.end();
    }
  }
  process.stdout.write('', () => process.exit(failures === 0 ? 0 : 1));
}
