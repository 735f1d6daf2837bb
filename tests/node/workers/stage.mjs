// Starts the Node applications of a case, and ends them after it.
import path from 'node:path';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process, isAlive, program, temporaryFolder } from '../../lib/launcher.mjs';
import { Stage } from '../../lib/stage.mjs';
import { fromRoot, isControl } from '../project.mjs';
import { Application, linked } from './application.mjs';

export const script = fromRoot('tests/node/cluster/app.cjs');
export const register = fromRoot('gateway/npm_package/register.cjs');
export const preload = isControl ? [] : ['-r', register];

/** Workers with the same folder find each other without the network, so each host needs its own. */
export const folderVariables = (folder) => ({ TMPDIR: folder, XDG_RUNTIME_DIR: folder });

/** Returns a redis-server with its `url`. The address is on loopback, or in the test's own network namespace. */
export async function startRedis(stage, address, port = 6379) {
  const flags = ['--bind', address, '--port', String(port), '--protected-mode', 'no', '--save', '', '--dir', temporaryFolder()];
  const redis = stage.spawn(['redis-server', ...flags], { name: 'redis' });
  await redis.says('Ready to accept connections');
  return Object.assign(redis, { url: `redis://${address}:${port}` });
}

export class NodeStage extends Stage {
  /** All applications of a case share the folder in which workers find each other, as on a real host. */
  env = { GOSSAMER_PROGRAM: program && path.resolve(program), ...folderVariables(this.folder) };

  #redis;

  /** The URL of the case's redis-server, which starts at the first call. */
  redis() { return (this.#redis ??= freePorts(1).then(async (port) => (await startRedis(this, '127.0.0.1', port)).url)); }

  /** An application that has no process yet. In a control, its workers get the URL of Redis as `controlRedis`. */
  async prepare(settings) {
    const controlRedis = isControl && (settings.workers || settings.forks) ? await this.redis() : undefined;
    const defaults = { port: settings.port ?? await freePorts(1), control: `${temporaryFolder()}/control`, controlRedis };
    return new Application(this, { ...defaults, ...settings });
  }

  /** The end of the case also waits for the descendants of the process, because they share its output. */
  spawn(line, options, signal = 'SIGKILL') {
    const started = this.own(new Process(line, options));
    this.after(() => started.end(signal));
    return started;
  }

  /** Starts a script, and does not wait for it. `prefix` precedes Node on the command line, and `flags` follow it. */
  async launchApp(settings = {}, env = {}, { file = script, prefix = [], flags = preload, ...options } = {}) {
    const app = await this.prepare(settings);
    const line = [...prefix, process.execPath, ...settings.isOrdinary ? [] : flags, file];
    app.variables = { ...app.env, ...env };
    app.process = this.spawn(line, { name: `the application of port ${app.port}`, env: app.variables, ...options });
    return app;
  }

  /** An application whose workers, if it has any, are a cluster. */
  async app(settings = {}, env = {}) {
    const app = await this.launchApp(settings, env);
    await app.listening();
    if (settings.workers) await linked(app.workers);
    return app;
  }

  /** Stops a process until the result is called, or the case ends. */
  pause(pid) {
    const resume = () => isAlive(pid) && process.kill(pid, 'SIGCONT');
    process.kill(pid, 'SIGSTOP');
    this.after(resume);
    return resume;
  }

  /** Runs `body`, and prints the logs if it fails. */
  async explaining(body) {
    try {
      await body(this);
    } catch (failure) {
      console.error(this.failureLogs());
      throw failure;
    }
  }
}

/** Makes the function of a test that has a stage of its own. */
export const staged = (body) => async () => {
  const stage = new NodeStage();
  await stage.explaining(body).finally(() => stage.end());
};
