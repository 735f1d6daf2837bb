// One conformance server as a cluster node: its process, its log, and what an operator can ask it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { Process, get, seriesIn, spawnCommand } from '../../lib/launcher.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';

// The nodes are detached, so they do not get the signals of the terminal. The exit of this process kills them.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

export class Node extends Process {
  /** The calls of `on_gap`: { cause, peer, app, at }. `peer` is '-' if the gap names no node. */
  gaps = [];

  /** `place` is { name, host, port, opsPort, nodePort, folder }. `nodePort` is on `host`, the others on 127.0.0.1. */
  constructor(program, place, env) {
    const { name, host, port, opsPort, nodePort, folder } = place;
    super([program], {
      name,
      env: {
        ...env, HOST: '127.0.0.1', PORT: port, OPS_PORT: opsPort, NODE_NAME: name, NODE_HOST: host, NODE_PORT: nodePort,
        CONTROL_DIR: folder,
      },
      detached: true, // The kernel wakes the stopped processes of a process group that loses its shell.
      onLine: (line) => {
        const [word, cause, peer, app] = line.split(' ');
        if (word === 'GAP') this.gaps.push({ cause, peer, app: Number(app), at: performance.now() });
      },
    });
    Object.assign(this, place, { program, env });
  }

  /** The values of the series of `gossamer_NAME` that have these labels. */
  async series(name, labels = {}) {
    const wanted = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
    return seriesIn((await get(this.opsPort, '/metrics')).body, name, ...wanted);
  }

  /** The sum of those series. NaN if there is none, so that a missing metric satisfies no comparison. */
  async metric(name, labels = {}) {
    const values = await this.series(name, labels);
    return values.length === 0 ? NaN : values.reduce((sum, value) => sum + value);
  }

  /** Why /readyz answers 503, or null if the node is ready. */
  async unreadyReason() {
    const { status, body } = await this.readiness();
    if (status === 200) return null;
    assert.equal(status, 503);
    return JSON.parse(body).reason;
  }

  /** Runs a command of the `gossamer` program for this node. Returns { code, output }. */
  async command(args, input = '') {
    const target = ['--node', this.name, '--dir', this.folder];
    const child = spawnCommand(process.env.GOSSAMER_PROGRAM, [...args, ...target], { timeout: patience_ms });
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
