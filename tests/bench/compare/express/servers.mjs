// The three ways to run app.mjs.
//
// `prepare()` returns a version, or throws why the server cannot run. `start(run)` and `startWorkers(run, count)` start
// processes with `run(command, env)`, the application last, and return the ports for clients. Only gossamer has
// `startUnderRun(run)`, which starts one worker with a primary.
import path from 'node:path';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { launch } from '../../lib/launch.mjs';
import { file, root } from '../../lib/options.mjs';
import { withDescendants } from '../../lib/processes.mjs';
import { alone, aloneOnUws, outputOf, prepareUws, startRedis, wsVersion } from '../servers.mjs';

const [defaultApp, setup, primary] = ['app.mjs', 'setup.mjs', 'primary.mjs'].map((name) => path.join(import.meta.dirname, name));

export const packageOption = { package: file(path.join(root, 'gateway/npm_package'), 'the folder of the npm package') };

async function portList(count) {
  const first = await freePorts(count);
  return Array.from({ length: count }, (_, i) => first + i);
}

const oneProcess = (args, env) => alone([process.execPath, ...args], env);

/** Each worker accepts at its own port, so sticky sessions cost nothing. */
const stickyWorkers = (args) => async (run, count) => {
  const url = await startRedis(run);
  const ports = await portList(count);
  await run([process.execPath, primary, ...args], { PORTS: ports.join(), REDIS_URL: url, NODE_CLUSTER_SCHED_POLICY: 'none' });
  return ports;
};

/** The primary passes each connection on, as under pm2. */
const sharingWorkers = (args) => async (run, count) => {
  const port = await freePorts(1);
  await run([process.execPath, primary, ...args], { PORTS: Array(count).fill(port).join() });
  return [port];
};

const underRun = (folder, args, env) => async (run, count = 1) => {
  const port = await freePorts(1);
  const command = [process.execPath, path.join(folder, 'cli.cjs'), 'run', '--workers', String(count), ...args];
  const { says } = await run(command, { ...env, PORT: String(port), GOSSAMER_BROADCASTS: 'cluster' });
  await says('the primary is');
  return [port];
};

/** `children` is the number of processes that each process of the application must have started. `env` is for gossamer. */
export function serversOf({ gossamer: program, package: folder, node_flags }, app = defaultApp, env = {}) {
  const plain = [...node_flags, '--expose-gc', '--import', setup, app];
  const ourEnv = { GOSSAMER_PROGRAM: program, ...env };
  const startUnderRun = underRun(folder, plain, ourEnv);
  return [
    {
      key: 'ws', name: 'ws', children: 0, prepare: wsVersion,
      start: oneProcess(plain), startWorkers: stickyWorkers(plain), startSharing: sharingWorkers(plain),
    },
    { key: 'uws', name: 'uWebSockets.js', children: 0, prepare: prepareUws, start: aloneOnUws(plain) },
    {
      key: 'gossamer', name: 'gossamer', children: 1, prepare: () => outputOf(program, ['--version']).split('\n')[0],
      start: oneProcess(['-r', path.join(folder, 'register.cjs'), ...plain], ourEnv), startUnderRun, startWorkers: startUnderRun,
    },
  ];
}

/**
 * Runs these servers side by side during `work`, which gets the `key`, the `ports` and all `pids` of each.
 * @param {object[]} servers @param {number} worker_count @param {(subjects: object[]) => Promise<unknown>} work
 */
export async function withServers(servers, worker_count, work) {
  const [started, subjects] = [[], []];
  try {
    for (const server of servers) {
      const roots = [];
      const run = async (command, env) => {
        started.unshift(await launch(command, env));
        roots.push(started[0].pid);
        return started[0];
      };
      const ports = await (worker_count > 1
        ? server.startWorkers(run, worker_count) : (server.startUnderRun ?? server.start)(run));
      subjects.push({ key: server.key, ports, pids: withDescendants(roots) });
    }
    return await work(subjects);
  } finally {
    for (const server of started) await server.stop();
  }
}
