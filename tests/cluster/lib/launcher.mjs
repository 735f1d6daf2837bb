// `gossamer cluster` (GOSSAMER_PROGRAM) for tests.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { poll } from '../../clients/lib/poll.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { slowness } from './wait.mjs';

export const patience_ms = 120_000 * slowness;
export const program = process.env.GOSSAMER_PROGRAM;

export async function until(holds, what) {
  await poll(holds, what, { patience_ms, pause_ms: 20, prefix: `not within ${patience_ms / 1000} s` });
}

/** The answer to a GET on a connection of its own. */
export const get = (port, target) => new Promise((resolve, reject) => {
  http.get({ port, host: '127.0.0.1', path: target, agent: false }, (answer) => {
    let body = '';
    answer.on('data', (part) => { body += part; });
    answer.on('end', () => resolve({ status: answer.statusCode, body }));
  }).on('error', reject);
});

/** The sum of the series of /metrics that begin with `gossamer_NAME`, then `{` or a blank. NAME may end with all labels. */
export async function metric(port, name) {
  const lines = (await get(port, '/metrics')).body.split('\n');
  const isMeant = (line) => line.startsWith(`gossamer_${name} `) || line.startsWith(`gossamer_${name}{`);
  return lines.filter(isMeant).reduce((sum, line) => sum + Number(line.split(' ').pop()), 0);
}

export const environment = (changes) => ({
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('GOSSAMER_'))), ...changes,
});

export const isAlive = (pid) => {
  try {
    return !/^State:\s+Z/m.test(fs.readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
};

/** The name that the supervisor has given to this node. Nothing if it has just ended. */
export function nameOf(pid) {
  try {
    return /GOSSAMER_CLUSTER_NAME=([^\0]+)/.exec(fs.readFileSync(`/proc/${pid}/environ`, 'latin1'))?.[1];
  } catch {
    return undefined;
  }
}

/** `gossamer cluster`, in a folder of its own. */
export class Fleet {
  static async start(count, flags = [], after = [], env = {}) {
    const fleet = new Fleet();
    fleet.count = count;
    fleet.port = await freePorts(1);
    fleet.ops = await freePorts(count);
    fleet.cluster_port = await freePorts(count);
    fleet.folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-launch-'));
    fleet.output = '';
    fleet.child = spawn(program, [
      'cluster', `--nodes=${count}`, '--host=127.0.0.1', `--port=${fleet.port}`, `--ops-port=${fleet.ops}`,
      `--cluster-port=${fleet.cluster_port}`, ...flags, '--', ...after,
    ], { env: environment({ XDG_RUNTIME_DIR: fleet.folder, ...env }), stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [fleet.child.stdout, fleet.child.stderr]) {
      stream.on('data', (part) => { fleet.output = (fleet.output + part).slice(-200_000); });
    }
    fleet.ended = new Promise((resolve) => { fleet.child.once('exit', (code, signal) => resolve(code ?? signal)); });
    fleet.has_ended = false;
    fleet.ended.then(() => { fleet.has_ended = true; });
    await fleet.says(`all ${count} nodes are up`);
    return fleet;
  }

  async says(text, from = 0) {
    await until(() => this.output.indexOf(text, from) >= 0 || this.has_ended, () => `"${text}"\n${this.output.slice(-5000)}`);
    assert.ok(this.output.includes(text), `it has ended without "${text}"\n${this.output.slice(-5000)}`);
  }

  pids() {
    const found = spawnSync('ps', ['-o', 'pid=', '--ppid', String(this.child.pid)], { encoding: 'utf8' }).stdout;
    return found.trim().split(/\s+/).filter(Boolean).map(Number);
  }

  /** The readiness of each node; 0 without an answer. */
  ready() {
    const of = (_, i) => get(this.ops + i, '/readyz').then(({ status }) => status, () => 0);
    return Promise.all(Array.from({ length: this.count }, of));
  }

  async whole() {
    const isWhole = async () => (await this.ready()).every((status) => status === 200);
    await until(isWhole, () => `all ready\n${this.output.slice(-5000)}`);
  }

  /** SIGHUP, and the end of the roll. */
  async roll() {
    const from = this.output.length;
    this.child.kill('SIGHUP');
    await this.says('all nodes were replaced', from);
    await this.whole();
  }

  /** The value of a metric on each node. */
  metrics(name) {
    return Promise.all(Array.from({ length: this.count }, (_, i) => metric(this.ops + i, name)));
  }

  async stop() {
    this.child.kill('SIGTERM');
    const code = await Promise.race([this.ended, sleep(patience_ms, 'late', { ref: false })]);
    this.clean();
    assert.equal(code, 0, this.output.slice(-5000));
    assert.ok(!this.output.includes('clean=false'), this.output.slice(-5000));
  }

  clean() {
    if (!this.has_ended) this.child.kill('SIGKILL');
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}
