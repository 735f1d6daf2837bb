// The processes of host.cjs that run the applications of one side of a comparison.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { poll, within } from '../../../clients/lib/poll.mjs';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { Process, isAlive, program, temporaryFolder } from '../../../cluster/lib/launcher.mjs';
import { slowness } from '../../../cluster/lib/wait.mjs';

/** Only a failing run waits this long. */
export const patience_ms = 20_000 * slowness;
/** A closed server leaves timers and requests behind, so the processes are replaced after this many applications. */
const applicationsMax = 25;

const fileAt = (relative) => fileURLToPath(new URL(relative, import.meta.url));

class Worker {
  #control;
  #answers = new Map();
  #callCount = 0;

  /** `onHello` is called when the worker has said who it is. */
  constructor(control, onHello) {
    this.#control = control.on('error', () => {}).on('close', () => {
      for (const resolve of this.#answers.values()) resolve({ failure: 'the worker has ended' });
    });
    createInterface(control).on('error', () => {}).on('line', (line) => {
      const message = JSON.parse(line);
      if (message.pid) onHello(Object.assign(this, { pid: message.pid, index: message.worker }));
      else this.#answers.get(message.number)?.(message);
    });
  }

  async call(command, argument) {
    const number = this.#callCount++;
    const answer = new Promise((resolve) => { this.#answers.set(number, resolve); });
    this.#control.write(`${JSON.stringify({ number, command, argument })}\n`);
    const { result, failure } = await within(patience_ms, answer, `'${command}' at worker ${this.index}`);
    this.#answers.delete(number);
    assert.ok(!failure, failure);
    return result;
  }

  /** The worker exits when its control connection closes. */
  end() { this.#control.destroy(); }
}

export class Deployment {
  workers = [];
  #preloads;
  #host;
  #redis;
  #controlServer;
  #applicationCount = 0;

  /** `variant` is 'plain', 'gossamer', or the name of a file in the folder of defects. */
  constructor(variant, workerCount) {
    Object.assign(this, { variant, workerCount, isGossamer: variant === 'gossamer' });
    const preload = this.isGossamer ? '../../../../gateway/npm_package/register.cjs' : `../defects/${variant}.cjs`;
    this.#preloads = variant === 'plain' ? [] : ['-r', fileAt(preload)];
  }

  get log() { return this.#host?.tail() ?? ''; }

  callAll(command, argument) { return Promise.all(this.workers.map((worker) => worker.call(command, argument))); }

  async #launch() {
    const { workerCount, isGossamer } = this;
    assert.ok(program || !isGossamer, 'set GOSSAMER_PROGRAM to the gossamer program');
    const folder = temporaryFolder();
    const controlPath = path.join(folder, 'control');
    const redisPath = workerCount > 1 && !isGossamer ? path.join(folder, 'redis') : undefined;
    if (redisPath) {
      this.#redis = new Process(['redis-server', '--port', '0', '--unixsocket', redisPath, '--save', '', '--dir', folder]);
      await this.#redis.says(/ready to accept connections/i);
    }
    this.port ??= await freePorts(1);
    this.#controlServer = net.createServer((control) => new Worker(control, (worker) => this.workers.push(worker)));
    await once(this.#controlServer.listen(controlPath), 'listening');
    const env = {
      HOST_SETTINGS: JSON.stringify({ port: this.port, controlPath, workerCount, redisPath, isGossamer }),
      TMPDIR: folder,
      ...isGossamer && { GOSSAMER_PROGRAM: path.resolve(program), GOSSAMER_BROADCASTS: 'cluster' },
    };
    this.#host = new Process([process.execPath, ...this.#preloads, fileAt('host.cjs')], { name: this.variant, env });
    await this.#host.waitFor(() => this.workers.length === workerCount, 'the workers');
    this.workers.sort((a, b) => a.index - b.index);
  }

  /** Starts an application, and returns its Socket.IO path. That keeps it apart from what is left of the earlier ones. */
  async start(source, ruleNames) {
    if (this.#applicationCount >= applicationsMax) await this.end();
    if (!this.#host) await this.#launch();
    const socketIoPath = `/application-${++this.#applicationCount}`;
    await this.callAll('start', { source, path: socketIoPath, ruleNames });
    const isFormed = async () => (await this.callAll('countWorkers')).every((count) => count === this.workerCount);
    if (this.workerCount > 1) await poll(isFormed, 'the workers are one server', { patience_ms, pause_ms: 2, pause_max_ms: 20 });
    return socketIoPath;
  }

  /** Ends all processes. The next application starts new ones. */
  async end() {
    const workers = this.workers.splice(0);
    for (const worker of workers) worker.end();
    this.#controlServer?.close();
    // The output closes when the workers and their children have ended too.
    const ended = this.#host && within(patience_ms, this.#host.ended, 'the end of the workers');
    await ended?.catch(() => {
      for (const { pid } of workers) if (isAlive(pid)) process.kill(pid, 'SIGKILL');
      return this.#host.end('SIGKILL');
    });
    await this.#redis?.end('SIGKILL');
    this.#host = this.#redis = undefined;
    this.#applicationCount = 0;
  }
}
