// The loads that `gossamer bench` generates: those of the chat, and those of the child of a Node application.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process, environment, formed, isAlive, patience_ms, until } from '../../lib/launcher.mjs';
import { withDescendants } from '../lib/processes.mjs';

const fileAt = (name) => fileURLToPath(new URL(name, import.meta.url));
const websocket = ['--transport', 'websocket'];
const chatLoads = [[fileAt('chat.toml'), '--clients', 200], ['churn', '--clients', 20], ['churn', '--clients', 20, ...websocket]];
const nodeLoads = [
  ['echo', '--in-flight', 5, ...websocket],
  ['echo', '--rate', 1000, '--ack'],
  ['rooms', '--clients', 200, '--rate', 500],
  ['broadcast', '--clients', 200, '--rate', 100, ...websocket],
  ['churn', '--clients', 20],
];

/** Returns a file with a new certificate and its key. */
function makePem(stage) {
  const { cert, key } = stage.secureServer();
  return stage.file('tls.pem', `${cert}${key}`);
}

async function generate(generator, loads, ports, pem) {
  const urls = ports.map((port) => `${pem ? 'https' : 'http'}://127.0.0.1:${port}`);
  for (const [scenario, ...flags] of loads) {
    const args = ['bench', scenario, ...urls, ...flags, ...pem ? ['--ca-file', pem] : [], '--round-robin', '--warm-up', 0,
      '--duration', 1.5, '--timeout', patience_ms / 2000, '--quiet'];
    await promisify(execFile)(generator, args.map(String), { env: environment({}), timeout: patience_ms });
  }
}

const chatScene = (generator, nodeCount, hasTls) => async (stage) => {
  const pem = hasTls ? makePem(stage) : '';
  const env = {
    GOSSAMER_HOST: '127.0.0.1', GOSSAMER_CONNECTION_STATE_RECOVERY: true, GOSSAMER_TLS_CERT: pem, GOSSAMER_TLS_KEY: pem,
  };
  const nodes = await stage.cluster(nodeCount, env);
  await generate(generator, chatLoads, nodes.map(({ port }) => port), pem);
};

const nodeScene = (generator, workerCount, { hasTls, ...changes }) => async (stage) => {
  const pem = hasTls ? makePem(stage) : '';
  const [port, opsPort] = [await freePorts(1), await freePorts(workerCount)];
  const script = [...workerCount > 1 ? [fileAt('../compare/express/primary.mjs')] : [], fileAt('app.cjs')];
  const app = new Process([process.execPath, ...script], {
    name: 'the application',
    env: {
      PORT: port, PORTS: Array(workerCount).fill(port).join(), TLS_CERT: pem, XDG_RUNTIME_DIR: stage.folder, ...changes,
      GOSSAMER_PROGRAM: stage.program, GOSSAMER_BROADCASTS: 'cluster', GOSSAMER_OPS_LISTEN: `127.0.0.1:${opsPort}`,
    },
  });
  await app.says('READY');
  if (workerCount > 1) await formed([...Array(workerCount).keys()].map((i) => ({ opsPort: opsPort + i })));
  const pids = withDescendants([app.pid]);
  await generate(generator, nodeLoads, [port], pem);
  await app.end('SIGTERM');
  await until(() => !pids.some(isAlive), 'the end of the children, which write their profiles');
};

export const generatedScenes = (generator) => ({
  'the chat on one node, with TLS': chatScene(generator, 1, true),
  'the chat on three nodes': chatScene(generator, 3, false),
  'a Node application': nodeScene(generator, 1, {}),
  'a Node application with HTTPS and recovery': nodeScene(generator, 1, { hasTls: true, RECOVERY: 1 }),
  'a Node application on three workers': nodeScene(generator, 3, {}),
  'a Node application on three workers, with HTTPS': nodeScene(generator, 3, { hasTls: true }),
  'a Node application on three workers, with affinity': nodeScene(generator, 3, { AFFINITY: 1 }),
});
