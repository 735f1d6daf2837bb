// Compares the actors of gossamer with those of other runtimes, and prints Markdown tables. README.md has the method.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process, temporaryFolder } from '../../lib/launcher.mjs';
import { choose, helpList, interleave, required, requirePrograms, startBenchmark } from '../lib/driver.mjs';
import { median, pairedRatios, percentile } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { markdownTable, threeDigits } from '../lib/tables.mjs';

const peer_titles = { caf: 'CAF', erlang: 'Erlang', pekko: 'Pekko', protoactor: 'Proto.Actor' };
const all_peers = Object.keys(peer_titles);
// A workload has either `peers` that run it too, or `variants` that only gossamer runs. `far` names the role of its other node.
const workloads = [
  { key: 'round-trip', title: 'a round trip', peers: all_peers },
  { key: 'stream', title: 'a message in a stream', peers: all_peers },
  { key: 'ring', title: 'a hop in a ring', peers: all_peers },
  { key: 'spawn', title: 'a spawn', peers: all_peers },
  { key: 'pool', title: 'a job of 250 µs in a pool', peers: ['caf', 'erlang'] },
  { key: 'backlog', title: 'the longest wait beside a backlog', peers: ['caf', 'erlang'] },
  { key: 'remote-round-trip', title: 'a round trip between nodes', peers: all_peers, far: 'far' },
  { key: 'remote-stream', title: 'a message in a stream between nodes', peers: all_peers, far: 'far' },
  { key: 'entity', title: 'a call of a local entity', peers: ['pekko'] },
  { key: 'remote-entity', title: 'a call of a remote entity', peers: ['pekko'], far: 'far-entities' },
  { key: 'lone-copies', title: 'a call of an entity on a lone node',
    variants: { entity: 'one copy', 'entity-copied': 'the default' } },
  { key: 'copies', title: 'a call of an entity on one of two nodes', far: 'far-entities',
    variants: { 'shared-entity': 'one copy', 'shared-entity-copied': 'the default, two copies' } },
  { key: 'stored', title: 'a call of an entity in SQLite', variants: { 'stored-alone': 'one caller', stored: '64 callers' } },
  { key: 'structs', title: 'a struct in a stream between nodes', far: 'far',
    variants: { inspected: 'with its own `inspect`', described: 'described' } },
  { key: 'handles', title: 'a request to another node through', far: 'far',
    variants: { direct: 'the actor itself', singleton: '`singleton`', 'any-of': '`any_of` and a supervisor' } },
  { key: 'supervised', title: 'for a supervised pool', hasUnlikeVariants: true,
    variants: {
      'supervised-request': 'a single request', 'supervised-burst': 'a request in a burst', 'supervised-jobs': 'a job of 20 µs',
      'supervised-stream': 'a text in a stream',
    } },
  { key: 'echo', title: 'a client\'s echo beside a pool' },
];
const pools = { idle: 'no pool', busy: 'a pool on the lanes', detached: 'a pool of detached actors' };
const echo_count = 200;

const settings = startBenchmark({
  program: option.file(path.join(option.root, 'build/release/tests/bench/actors/actor_workloads'), 'the workloads in C++'),
  baseline: option.file('', 'the same workloads, built with another commit, to take turns with --program'),
  peers: option.names(all_peers, 'the other runtimes, which may be none'),
  repetitions: option.count(3),
}, { operands: '[WORKLOAD...]', help: () => helpList('Workloads', workloads.map(({ key, title }) => [key, title])) });
const builds = settings.baseline ? ['gossamer', 'baseline'] : ['gossamer'];
requirePrograms([settings.program, settings.baseline].filter(Boolean));
const chosen = choose(workloads, settings.operands, 'workload');
choose(all_peers.map((key) => ({ key })), settings.peers, 'peer');
const peers = all_peers.filter((peer) => settings.peers.includes(peer) && chosen.some((row) => row.peers?.includes(peer)));
const folder = temporaryFolder();

/** @param {string} advice @param {string[]} command It runs in this script's folder. */
const prepare = (advice, [file, ...words]) =>
  required(() => execFileSync(file, words, { cwd: import.meta.dirname }), `${advice}: `);
/** @type {(...command: string[]) => (name: string, port?: number) => string[]} */
const withOperands = (...command) => (name, port) => [...command, name, ...port ? [String(port)] : []];

// Each function builds a runtime's program, and returns what gives its command for a workload and the far node's port.
const preparations = {
  gossamer: () => withOperands(settings.program, 'gossamer'),
  baseline: () => withOperands(settings.baseline, 'gossamer'),
  caf: () => withOperands(settings.program, 'caf'),
  erlang() {
    prepare('install erlang-base', ['erlc', '-o', folder, 'actor_workloads.erl']);
    const cookie = randomUUID();
    return (name, port) => {
      const role = name === 'far' ? ['-name', 'far@127.0.0.1'] : ['-name', 'near@127.0.0.1', '-dist_listen', 'false'];
      const network = [...role, '-setcookie', cookie, '-start_epmd', 'false', '-erl_epmd_port', String(port),
        '-kernel', 'inet_dist_use_interface', '{127,0,0,1}'];
      return ['erl', '-noinput', '-pa', folder, ...port ? network : [], '-run', 'actor_workloads', 'main', name];
    };
  },
  pekko() {
    const list = path.join(folder, 'libraries');
    prepare('install Maven', ['mvn', '-q', '-f', 'pekko/pom.xml', 'dependency:build-classpath', `-Dmdep.outputFile=${list}`]);
    const classPath = `${folder}:${fs.readFileSync(list, 'utf8')}`;
    prepare('install Java 25', ['javac', '-cp', classPath, '-d', folder, 'pekko/Workloads.java']);
    return withOperands('java', '-XX:+UseParallelGC', '--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED',
      '--add-opens=java.base/sun.nio.ch=ALL-UNNAMED', '-cp', classPath, 'Workloads');
  },
  protoactor() {
    const program = path.join(folder, 'protoactor');
    prepare('install Go', ['go', 'build', '-C', 'protoactor', '-buildvcs=false', '-o', program]);
    return withOperands(program);
  },
};
const commands = Object.fromEntries([...builds, ...peers].map((runtime) => [runtime, preparations[runtime]()]));

/** @type {<T>(runtime: string, name: string, action: (port: number) => Promise<T>) => Promise<T>} */
async function withServer(runtime, name, action) {
  const port = await freePorts(1);
  const server = new Process(commands[runtime](name, port));
  try {
    await server.says('listening');
    return await action(port);
  } finally {
    await server.end('SIGKILL');
  }
}

/** @param {string} runtime @param {string} name @param {string} [far] */
function costsOf(runtime, name, far) {
  /** @param {number} [port] */
  async function run(port) {
    const program = new Process(commands[runtime](name, port), { cwd: temporaryFolder() });
    const [line] = await program.says(/^\{.*\}$/m);
    await program.end('SIGKILL');
    return JSON.parse(line);
  }
  return far ? withServer(runtime, far, run) : run();
}

/** Returns the round trips of single echoes, in milliseconds. @param {number} port */
async function echoTimes(port) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket.io/?EIO=4&transport=websocket`);
  await once(socket, 'message');
  const exchange = async (packet) => {
    const began = performance.now();
    socket.send(packet);
    await once(socket, 'message');
    return performance.now() - began;
  };
  await exchange('40');
  const times = [];
  for (let i = 0; i < echo_count; i++) {
    times.push(await exchange('421["echo",1]'));
    await sleep(1 + i % 5);
  }
  socket.terminate();
  return times;
}

const both_figures = ['clock_us', 'cpu_us'];
const series = (runs, figure) => runs.map((run) => run[figure]);
const medians = (runs, figures = both_figures) => figures.map((figure) => threeDigits(median(series(runs, figure)))).join(' / ');
const ratios = (runs, others, figures = both_figures) => (
  figures.map((figure) => median(pairedRatios(series(runs, figure), series(others, figure))).toFixed(2)).join(' / '));
const own_head = ['gossamer', ...settings.baseline ? ['baseline', 'to the baseline'] : []];
const ownCells = ([runs, baseline], figures) => (
  [medians(runs, figures), ...baseline ? [medians(baseline, figures), ratios(runs, baseline, figures)] : []]);

async function comparedRow(workload) {
  const rivals = peers.filter((peer) => workload.peers.includes(peer));
  const results = await interleave([...builds, ...rivals], settings, (runtime) => costsOf(runtime, workload.key, workload.far));
  const figures = workload.key === 'backlog' ? ['clock_us'] : both_figures;
  const others = results.slice(builds.length);
  const [best] = others.toSorted((a, b) => median(series(a, 'clock_us')) - median(series(b, 'clock_us')));
  return [workload.title, ...ownCells(results.slice(0, builds.length), figures),
    ...peers.map((peer) => (rivals.includes(peer) ? medians(others[rivals.indexOf(peer)], figures) : '')),
    best ? ratios(results[0], best, figures) : ''];
}

async function variantTable({ title, variants, far, hasUnlikeVariants }) {
  const sides = Object.keys(variants).flatMap((name) => builds.map((build) => ({ build, name })));
  const results = await interleave(sides, settings, ({ build, name }) => costsOf(build, name, far));
  const rows = Object.values(variants).map((variant, i) => {
    const own = results.slice(i * builds.length, (i + 1) * builds.length);
    return [variant, ...ownCells(own), ...hasUnlikeVariants ? [] : [ratios(own[0], results[0])]];
  });
  return markdownTable([`${title}; µs, clock / CPU`, ...own_head, ...hasUnlikeVariants ? [] : ['to the first']], rows);
}

const rows = [];
for (const workload of chosen.filter((candidate) => candidate.peers)) rows.push(await comparedRow(workload));
const head = ['µs, clock / CPU', ...own_head, ...peers.map((peer) => peer_titles[peer]), 'to the fastest peer'];
if (rows.length > 0) console.log(`${markdownTable(head, rows)}\n`);
for (const workload of chosen.filter(({ variants }) => variants)) console.log(`${await variantTable(workload)}\n`);
if (chosen.some(({ key }) => key === 'echo')) {
  const results = await interleave(Object.keys(pools), settings, (pool) => withServer('gossamer', pool, echoTimes));
  console.log(markdownTable(['ms for an echo beside', 'median', '99th percentile'], Object.values(pools).map((title, i) => (
    [title, ...[50, 99].map((percent) => threeDigits(percentile(results[i].flat(), percent)))]))));
}
