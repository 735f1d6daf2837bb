// One side of a comparison: it runs the generated applications in the workers of host.cjs.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { poll, within } from '../../../clients/lib/poll.mjs';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { program, temporaryFolder } from '../../../lib/launcher.mjs';
import { slowness } from '../../../lib/wait.mjs';
import { each, range } from '../../workers/application.mjs';
import { NodeStage, register } from '../../workers/stage.mjs';

/** Only a failing run waits this long. */
export const patience_ms = 20_000 * slowness;
/** A closed server leaves timers and requests behind, so the processes are replaced after this many applications. */
const applicationsMax = 25;

export const until = (holds, description) => poll(holds, description, { patience_ms, pause_ms: 1, pause_max_ms: 4 });
const fileAt = (relative) => fileURLToPath(new URL(relative, import.meta.url));

export class Side {
  workers = [];
  #flags;
  #app;
  #stage;
  #application;
  #applicationCount = 0;

  /** `variant` is 'plain', 'gossamer', or the name of a file in the folder of defects. */
  constructor(variant, workerCount) {
    Object.assign(this, { variant, workerCount, isGossamer: variant === 'gossamer' });
    this.#flags = variant === 'plain' ? [] : ['-r', this.isGossamer ? register : fileAt(`../defects/${variant}.cjs`)];
  }

  get log() { return this.#app?.process.tail() ?? ''; }

  call(worker, command, argument) {
    const answer = worker.run(({ call }, ...args) => call(...args), command, argument);
    return within(patience_ms, answer, `'${command}' at worker ${worker.index}`);
  }

  callAll(command, argument) { return each(this.workers, (worker) => this.call(worker, command, argument)); }

  async #launch() {
    const { workerCount, isGossamer } = this;
    assert.ok(program || !isGossamer, 'set GOSSAMER_PROGRAM to the gossamer program');
    this.#stage = new NodeStage();
    this.port ??= await freePorts(1);
    const forks = workerCount > 1;
    const redisUrl = forks && !isGossamer ? await this.#stage.redis() : undefined;
    const settings = { port: this.port, forks, isGossamer, redisUrl, folder: temporaryFolder() };
    const options = { file: fileAt('host.cjs'), flags: this.#flags, name: this.variant };
    this.#app = await this.#stage.launchApp(settings, { GOSSAMER_BROADCASTS: 'cluster' }, options);
    this.workers = await each(range(workerCount), async (index) =>
      Object.assign(await (forks ? this.#app.fork({ HOST_WORKER: index }) : this.#app.processOf()), { index }));
  }

  /** Starts an application, and returns its Socket.IO path. That keeps it apart from what is left of the earlier ones. */
  async start(source, ruleNames) {
    if (this.#applicationCount >= applicationsMax) await this.end();
    if (!this.#app) await this.#launch();
    const socketIoPath = `/application-${++this.#applicationCount}`;
    this.#application = { source, path: socketIoPath, ruleNames };
    await this.callAll('start', this.#application);
    await this.#formed();
    return socketIoPath;
  }

  /** Closes the server of one worker, and runs the application there anew. */
  async restart(worker) {
    await this.call(worker, 'stop');
    await this.call(worker, 'start', this.#application);
    await this.#formed();
  }

  async #formed() {
    const isFormed = async () => (await this.callAll('countWorkers')).every((count) => count === this.workerCount);
    if (this.workerCount > 1) await poll(isFormed, 'the workers are one server', { patience_ms, pause_ms: 2, pause_max_ms: 20 });
  }

  /** Ends all processes. The next application starts new ones. */
  async end() {
    // A worker that hangs would not notice the end of its primary.
    for (const { pid } of this.#app?.workers ?? []) process.kill(pid, 'SIGKILL');
    await this.#stage?.end();
    this.#app = this.#stage = undefined;
    this.workers = [];
    this.#applicationCount = 0;
  }
}
