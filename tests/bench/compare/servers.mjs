// The servers of the comparison.
//
// `prepare()` builds one if necessary, and returns its version or throws the reason why it cannot run. `start(run, env)`
// starts its processes with `run(command, env)`, and returns the ports for clients.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../clients/lib/ports.mjs';
import { formed, temporaryFolder } from '../../lib/launcher.mjs';
import { root } from '../lib/options.mjs';

const here = import.meta.dirname;
const cargo_target = path.join(root, 'build/socketioxide');
const peer_args = ['--expose-gc', path.join(here, 'peer.mjs')];
const node_peer = [process.execPath, ...peer_args];
const uws_package = '@trufflesuite/uws-js-unofficial';
/** The latest Node.js for which that package has a binary. */
const uws_node_major = '20';

/** Runs a program to its end, and returns what it has printed. */
export function outputOf(program, args, options = {}) {
  const done = spawnSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'], ...options });
  if (done.error?.code === 'ENOENT') throw new Error(`${program} is not installed`);
  if (done.status !== 0) throw new Error(`\`${program} ${args[0]}\` has failed`);
  return done.stdout;
}

/** Returns the path of a temporary PEM file with a certificate for 127.0.0.1 and its key. */
export function makeCertificate() {
  const file = path.join(temporaryFolder(), 'tls.pem');
  outputOf('openssl', [
    'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2', '-subj', '/CN=localhost',
    '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', file, '-out', file,
  ], { stdio: 'ignore' });
  return file;
}

export function versionOf(name) {
  const file = path.join(here, 'node_modules', name, 'package.json');
  if (!fs.existsSync(file)) throw new Error(`npm has not installed ${name}`);
  return JSON.parse(fs.readFileSync(file, 'utf8')).version;
}

export const nodeVersions = (node = process.versions.node) => `Node ${node}, socket.io ${versionOf('socket.io')}`;

export function wsVersion() {
  const nested = 'engine.io/node_modules/ws';
  return versionOf(fs.existsSync(path.join(here, 'node_modules', nested)) ? nested : 'ws');
}

const findUwsNode = () => outputOf(path.join(root, 'tests/node/find-node.sh'), [uws_node_major]).trim();

export function prepareUws() {
  const version = versionOf(uws_package);
  const { node, modules } = JSON.parse(outputOf(findUwsNode(), ['-p', 'JSON.stringify(process.versions)']));
  const binary = `binaries/uws_${process.platform}_${process.arch}_${modules}.node`;
  if (!fs.existsSync(path.join(here, 'node_modules', uws_package, binary))) {
    throw new Error(`${uws_package} has no binary for Node ${node} on this system`);
  }
  return `${nodeVersions(node)}, uWebSockets.js ${version}`;
}

/** Like `alone`, for the arguments of a Node.js that serves with uWebSockets.js. */
export const aloneOnUws = (args) => (run, env) => alone([findUwsNode(), ...args], { ENGINE: 'uws' })(run, env);

function prepareSocketioxide() {
  const cwd = path.join(here, 'socketioxide');
  outputOf('cargo', ['build', '--release', '--locked', '--target-dir', cargo_target], { cwd });
  const [, version] = /name = "socketioxide"\nversion = "(.+)"/.exec(fs.readFileSync(path.join(cwd, 'Cargo.lock'), 'utf8'));
  const compiler = outputOf('rustc', ['--version']).split(' ', 2).join(' ');
  return `version ${version} on hyper and rustls, ${compiler}`;
}

export function prepareNodeCluster() {
  const [, redis] = /v=(\S+)/.exec(outputOf('redis-server', ['--version']));
  return `${nodeVersions()}, @socket.io/redis-adapter ${versionOf('@socket.io/redis-adapter')}, Redis ${redis}`;
}

/** Sets the `obstacle` of each server that cannot run, and returns the list that says what is compared. */
export function prepareAll(servers) {
  const lines = servers.map((server) => {
    try {
      return `- ${server.name}: ${server.prepare()}`;
    } catch (error) {
      server.obstacle = error.message;
      return `- ${server.name}: **not run**, ${error.message}`;
    }
  });
  return [...new Set(lines)].join('\n');
}

export const alone = (command, own_env) => async (run, env) => {
  const port = await freePorts(1);
  await run(command, { ...own_env, ...env, PORT: String(port) });
  return [port];
};

/** `nodes` has the numbers of the nodes, from 0. */
const gossamerCluster = (nodes, command, own_env) => async (run) => {
  const [first, first_link, first_ops] = await Promise.all([0, 1, 2].map(() => freePorts(nodes.length)));
  for (const i of nodes) {
    await run(command, {
      ...own_env, PORT: String(first + i), OPS_PORT: String(first_ops + i), NODE_NAME: `n${i}`, NODE_PORT: String(first_link + i),
      JOIN: nodes.map((other) => `127.0.0.1:${first_link + other}`).join(','),
      CLUSTER_SECRET: 'the secret of a benchmark', CLUSTER_PROFILE: 'default',
    });
  }
  await formed(nodes.map((i) => ({ name: `n${i}`, opsPort: first_ops + i })));
  return nodes.map((i) => first + i);
};

/** Returns the URL of a new Redis server. */
export async function startRedis(run) {
  const redis_port = await freePorts(1);
  await run(['redis-server', '--port', String(redis_port), '--bind', '127.0.0.1', '--save', '', '--appendonly', 'no'], {});
  return `redis://127.0.0.1:${redis_port}`;
}

const nodeCluster = (nodes) => async (run) => {
  const url = await startRedis(run);
  const first = await freePorts(nodes.length);
  for (const i of nodes) await run(node_peer, { PORT: String(first + i), REDIS_URL: url });
  return nodes.map((i) => first + i);
};

/** `single` and `cluster` list the columns of the tables, gossamer first. `--servers` chooses by `key`. */
export function serversOf(conformance) {
  const ours = [[conformance], { PROFILE: 'load', LANES: '1', HOST: '127.0.0.1' }];
  const gossamer = { key: 'gossamer', name: 'gossamer', prepare: () => 'one lane' };
  const redis = { key: 'redis', name: 'Node, Redis adapter', prepare: prepareNodeCluster };
  return {
    single: [
      { ...gossamer, start: alone(...ours) },
      { key: 'ws', name: 'Node, ws', prepare: () => `${nodeVersions()}, ws ${wsVersion()}`, start: alone(node_peer) },
      { key: 'uws', name: 'Node, uWebSockets', prepare: prepareUws, start: aloneOnUws(peer_args) },
      {
        key: 'socketioxide', name: 'socketioxide', prepare: prepareSocketioxide,
        start: alone([path.join(cargo_target, 'release/socketioxide-peer')]),
      },
    ],
    cluster: [
      { ...gossamer, start: gossamerCluster([0, 1, 2], ...ours), bench_args: ['--round-robin'] },
      { ...redis, start: nodeCluster([0, 1, 2]) },
    ],
  };
}
