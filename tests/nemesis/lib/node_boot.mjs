// A boot whose only node is a Node application with its child. The history calls it the `backend`, so the same rules judge it.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Process, isAlive } from '../../lib/launcher.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Boot, Node, descriptorsOf, environmentOf, numberOf, onlyChildOf, pingTimeout_ms } from './boot.mjs';
import { request } from './http.mjs';
import { testTimeOf } from './player.mjs';

const [preload, cli, script, gamesScript] = [
  '../../../gateway/npm_package/register.cjs', '../../../gateway/npm_package/cli.cjs', '../app.cjs', '../games_app.cjs',
].map((file) => fileURLToPath(new URL(file, import.meta.url)));

const clusterPortOf = (slot) => 7000 + 10 * numberOf(slot);

/** A child appends its port to the name of its slot. */
const withSlotNames = (text) => text.replaceAll(/\b(n\d)-\d+/g, '$1');

// A paused child cannot notice the end of its parent.
const pausedChildren = new Set();
process.once('exit', () => [...pausedChildren].filter(isAlive).forEach((pid) => process.kill(pid, 'SIGKILL')));

class Application extends Node {
  #awaitsRestart = false;
  #env;

  constructor(boot, { history, folder, disk, layout, log }) {
    super('backend', boot, { history, disk });
    this.opsPort = this.port;
    this.worker = boot.id;
    this.memberName = `${boot.slot}-${clusterPortOf(boot.slot)}`;
    const env = {
      ...environmentOf(this, history, (slot) => `${layout[slot]}:${clusterPortOf(slot)}`),
      GOSSAMER_PROGRAM: process.env.GOSSAMER_PROGRAM,
      GOSSAMER_LOG_LEVEL: 'info', // The checker takes its evidence from the log.
      ...history.filtersByRoom && { GOSSAMER_CLUSTER_FILTER_BY_ROOM: 'true' },
      TMPDIR: path.join(folder, layout[boot.slot]),
    };
    mkdirSync(env.TMPDIR, { recursive: true });
    this.#env = env;
    this.runtimeFolders.push(env.TMPDIR);
    const noteExit = (status) =>
      history.exits.push({ boot: this.boot.id, app: this.app, status, report: this.process.crash, at: performance.now() });
    const onLine = (line) => {
      log(`${this.name}: ${withSlotNames(line)}`);
      const note = JSON.parse(/^game (.*)/.exec(line)?.[1] ?? 'null');
      if (note) history.gameChanges.push({ ...note, at: testTimeOf(note.at) });
      this.#noteRoomChange(history, line);
      const { cause, node: peer, affectsClients } = JSON.parse(/^heard (.*)/.exec(withSlotNames(line))?.[1] ?? '{}');
      if (affectsClients) history.gaps.push({ boot: this.boot.id, peer, cause, at: performance.now() });
      if (cause !== 'restart') return;
      noteExit(this.#awaitsRestart ? 'SIGKILL' : 'a crash of its child');
      this.#awaitsRestart = false;
    };
    const launcher = this.isSupervised ? [cli, 'run', '--workers=1'] : ['-r', preload];
    const command = [process.execPath, ...launcher, history.hasAffinity ? gamesScript : script, this.port, pingTimeout_ms,
      this.worker, ...history.storesGames ? [folder] : []];
    this.process = new Process(command, { env, name: this.name, onLine });
    // This also waits for the child, which shares the pipe. The application has no signal handler, so a stop ends it by SIGTERM.
    this.ended = this.process.ended.then(({ code, signal }) => {
      noteExit(signal === 'SIGTERM' && this.process.log.includes('stopped clean=') ? 0 : code ?? signal);
    });
  }

  /** Records what app.cjs logs of a task, or of a socket that enters a room. */
  #noteRoomChange({ tasks, commands }, line) {
    const [, kind, text] = /^(task|joined) (\{.*)/.exec(line) ?? [];
    if (!kind) return;
    const note = JSON.parse(text, (key, value) => (key.endsWith('At') ? testTimeOf(value) : value));
    if (kind === 'task') return void Object.assign(tasks[note.id], note, note.sentAt && { boot: this.boot.id });
    const join = commands.findLast(({ op, user, room }) => op === 'join' && user === note.user && room === note.room);
    if (join) join.appliedAt ??= note.appliedAt;
  }

  get #workerPid() { return super.pid; }

  /** The pid of the child. */
  get pid() { return onlyChildOf(this.#workerPid); }

  /** Lets `gossamer run` replace the worker. If its socket was removed, that waits until it has a new one. */
  async replace() {
    const before = this.#workerPid;
    const { exit, output } = await waitFor(async () => {
      const reload = new Process([process.execPath, cli, 'reload', this.process.pid], { env: this.#env });
      await reload.waitFor(() => reload.exit, 'the end');
      return !reload.output.includes('no `gossamer run` answers') && reload;
    }, 'a reload that reaches `gossamer run`');
    assert.equal(exit.code, 0, output);
    await waitFor(() => !isAlive(before), `the end of the old ${this.name}`);
  }

  async metricsText() { return withSlotNames(await super.metricsText()); }

  /** The memory is only that of the child, because the size of Node's heap depends on its garbage collector. */
  async usage() {
    const workerFiles = await descriptorsOf(this.#workerPid);
    const ofChild = await super.usage();
    const sockets = Number.parseInt((await request(this.port, '/sockets')).body);
    return { ...ofChild, workerFiles, descriptors: ofChild.descriptors + workerFiles.length, sockets: ofChild.sockets + sockets };
  }

  signal(how) {
    const { pid } = this;
    if (how === 'SIGSTOP') pausedChildren.add(pid);
    else pausedChildren.delete(pid);
    super.signal(how);
    if (!this.isSupervised) process.kill(pid, how);
  }

  async killChild() {
    this.#awaitsRestart = true;
    process.kill(this.pid, 'SIGKILL');
    await waitFor(() => !this.#awaitsRestart, `the gap for the restart of ${this.name}`);
  }
}

/** Each child is a boot. If only the child of the previous boot was killed, this one takes over the application. */
export class NodeBoot extends Boot {
  startNodes(trial) {
    const previous = trial.boot(this.slot)?.backend;
    const application = previous?.process.alive() ? Object.assign(previous, { boot: this }) : new Application(this, trial);
    this.record.worker = application.worker;
    return [application];
  }

  /** `victim` is child or application. Without it, both get the signal. */
  async endNodes(signal, victim) {
    this.record.victim = victim;
    if (victim === 'child') await this.backend.killChild();
    else if (victim === 'application') await this.backend.process.end(signal, patience_ms);
    else await super.endNodes(signal);
  }
}
