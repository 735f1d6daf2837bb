// The three ways to run app.mjs.
//
// `prepare()` returns a version, or throws why the server cannot run. `start(run)` and `startWorkers(run, count)` start
// processes with `run(command, env)`, the application last, and return the ports for clients.
import path from 'node:path';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { formed } from '../../../lib/launcher.mjs';
import { root } from '../../lib/options.mjs';
import { alone, aloneOnUws, outputOf, prepareUws, startRedis, wsVersion } from '../servers.mjs';

const [defaultApp, setup, primary] = ['app.mjs', 'setup.mjs', 'primary.mjs'].map((name) => path.join(import.meta.dirname, name));

async function portList(count) {
  const first = await freePorts(count);
  return Array.from({ length: count }, (_, i) => first + i);
}

const oneProcess = (args, env) => alone([process.execPath, ...args], env);

const stickyWorkers = (args) => async (run, count) => {
  const url = await startRedis(run);
  const ports = await portList(count);
  await run([process.execPath, primary, ...args], { PORTS: ports.join(), REDIS_URL: url });
  return ports;
};

const gossamerWorkers = (args, env) => async (run, count) => {
  const port = await freePorts(1);
  const ops_ports = await portList(count);
  await run([process.execPath, primary, ...args], {
    ...env, PORTS: Array(count).fill(port).join(),
    GOSSAMER_BROADCASTS: 'cluster', GOSSAMER_OPS_LISTEN: `127.0.0.1:${ops_ports[0]}`,
  });
  await formed(ops_ports.map((opsPort) => ({ opsPort })));
  return [port];
};

/** `children` is the number of processes that each process of the application must have started. `env` is for gossamer. */
export function serversOf({ gossamer: program, node_flags }, app = defaultApp, env = {}) {
  const plain = [...node_flags, '--expose-gc', '--import', setup, app];
  const ours = [['-r', path.join(root, 'gateway/npm_package/register.cjs'), ...plain], { GOSSAMER_PROGRAM: program, ...env }];
  return [
    { key: 'ws', name: 'ws', children: 0, prepare: wsVersion, start: oneProcess(plain), startWorkers: stickyWorkers(plain) },
    { key: 'uws', name: 'uWebSockets.js', children: 0, prepare: prepareUws, start: aloneOnUws(plain) },
    {
      key: 'gossamer', name: 'gossamer', children: 1, prepare: () => outputOf(program, ['--version']).split('\n')[0],
      start: oneProcess(...ours), startWorkers: gossamerWorkers(...ours),
    },
  ];
}
