// One conformance server as a cluster node: its process, its log, and what an operator can ask it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { within } from '../../clients/lib/server.mjs';
import { patience_ms, waitFor } from './wait.mjs';

const running = new Set();
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

export class Node {
  /** Standard error of the process. */
  log = '';
  /** The calls of `on_gap`: { cause, peer, app, at }. `peer` is '-' if the gap names no node. */
  gaps = [];

  /** `place` is { name, host, port, opsPort, nodePort, folder }. `nodePort` is on `host`, the others on 127.0.0.1. */
  constructor(program, place, env) {
    Object.assign(this, place, { program, env });
  }

  async start() {
    const env = {
      ...process.env,
      ...this.env,
      HOST: '127.0.0.1',
      PORT: this.port,
      OPS_PORT: this.opsPort,
      NODE_NAME: this.name,
      NODE_HOST: this.host,
      NODE_PORT: this.nodePort,
      CONTROL_DIR: this.folder,
    };
    // Detached, because the kernel wakes the stopped processes of a process group that loses its shell.
    this.child = spawn(this.program, [], { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    running.add(this.child);
    this.ended = once(this.child, 'close').finally(() => running.delete(this.child));
    this.child.stderr.on('data', (chunk) => { this.log += chunk; });
    const ready = new Promise((resolve) => {
      createInterface(this.child.stdout).on('line', (line) => {
        const [word, cause, peer, app] = line.split(' ');
        if (word === 'READY') resolve(true);
        if (word === 'GAP') this.gaps.push({ cause, peer, app: Number(app), at: performance.now() });
      });
    });
    const outcome = await within(patience_ms, Promise.race([ready, this.ended]), `start of ${this.name}`);
    assert.equal(outcome, true, `${this.name} ended at its start\n${this.log}`);
  }

  /** Expects a clean exit, so that a sanitizer's report fails the test. */
  async stop() {
    this.child.kill('SIGTERM');
    const [code, signal] = await within(patience_ms, this.ended, `exit of ${this.name}`);
    assert.equal(code, 0, `${this.name} exited with ${code ?? signal}`);
  }

  async kill() {
    this.child.kill('SIGKILL');
    await within(patience_ms, this.ended, `death of ${this.name}`);
  }

  async #get(path) {
    const response = await fetch(`http://127.0.0.1:${this.opsPort}${path}`, { signal: AbortSignal.timeout(patience_ms) });
    return { status: response.status, body: await response.text() };
  }

  /** The values of the series of `gossamer_NAME` that have these labels. */
  async series(name, labels = {}) {
    const wanted = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
    return (await this.#get('/metrics')).body.split('\n')
      .filter((line) => line.split(/[{ ]/, 1)[0] === `gossamer_${name}` && wanted.every((label) => line.includes(label)))
      .map((line) => Number(line.split(' ').at(-1)));
  }

  /** The sum of those series. NaN if there is none, so that a missing metric satisfies no comparison. */
  async metric(name, labels = {}) {
    const values = await this.series(name, labels);
    return values.length === 0 ? NaN : values.reduce((sum, value) => sum + value);
  }

  /** Why /readyz answers 503, or null if the node is ready. */
  async unreadyReason() {
    const { status, body } = await this.#get('/readyz');
    if (status === 200) return null;
    assert.equal(status, 503);
    return JSON.parse(body).reason;
  }

  ready() {
    return waitFor(async () => await this.unreadyReason() === null, `readiness of ${this.name}`);
  }

  /** Runs a command of the `gossamer` program for this node. Returns { code, output }. */
  async command(args, input = '') {
    const target = ['--node', this.name, '--dir', this.folder];
    const child = spawn(process.env.GOSSAMER_PROGRAM, [...args, ...target], { timeout: patience_ms });
    child.stdin.on('error', () => {}).end(input); // most commands do not read it
    const [out, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { code, output: out + errors };
  }

  /** The entry of `peer` in `gossamer members --json`. */
  async member(peer) {
    const { code, output } = await this.command(['members', '--json']);
    assert.equal(code, 0, output);
    return JSON.parse(output).members.find(({ name }) => name === peer.name);
  }

  logs(part) {
    return waitFor(() => this.log.includes(part), `"${part}" in the log of ${this.name}`);
  }

  seesDown(peer) {
    return this.logs(`${peer.host}:${peer.nodePort} is down`);
  }

  missesLinkTo(peer) {
    return this.logs(`cluster: no working link to ${peer.name}`);
  }

  discardsFor(peer, cause) {
    return this.logs(`messages for ${peer.name} were discarded (${cause})`);
  }

  /** The gaps of one app, each as "cause peer". */
  gapsOf(app = 0) {
    return this.gaps.filter((gap) => gap.app === app).map(({ cause, peer }) => `${cause} ${peer}`);
  }

  /** Waits until the app, the metric and the log have all reported the gap, the app `times` times. */
  async reportsGap(cause, peer, { app = 0, times = 1 } = {}) {
    const wanted = `${cause} ${peer?.name ?? '-'}`;
    await waitFor(() => this.gapsOf(app).filter((gap) => gap === wanted).length >= times, `gap "${wanted}" at ${this.name}`);
    await waitFor(async () => await this.metric('gaps_total', { cause }) >= times, `gaps_total of ${cause} at ${this.name}`);
    await this.logs('cluster: gap');
  }
}
