// Compares the actors of gossamer with those of plain CAF and of Erlang, and prints Markdown tables. README.md has the method.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Process, temporaryFolder } from '../../lib/launcher.mjs';
import { choose, helpList, interleave, required, requirePrograms, startBenchmark } from '../lib/driver.mjs';
import { median, pairedRatios, percentile } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { markdownTable, threeDigits } from '../lib/tables.mjs';

const workloads = [
  { key: 'round-trip', title: 'a round trip' },
  { key: 'stream', title: 'a message in a stream' },
  { key: 'ring', title: 'a hop in a ring' },
  { key: 'spawn', title: 'a spawn' },
  { key: 'pool', title: 'a job of 250 µs in a pool' },
  { key: 'backlog', title: 'the longest wait beside a backlog' },
  { key: 'remote-round-trip', title: 'a round trip between nodes' },
  { key: 'remote-stream', title: 'a message in a stream between nodes' },
  { key: 'handles', title: 'a request between nodes through a stable handle' },
  { key: 'supervised', title: 'a message for a supervised pool' },
  { key: 'echo', title: 'a client\'s echo beside a pool' },
];
const pools = { idle: 'no pool', busy: 'a pool on the lanes', detached: 'a pool of detached actors' };
const handles = { direct: 'the actor itself', singleton: '`singleton`', 'any-of': '`any_of` and a supervisor' };
const supervised = {
  request: 'a single request', burst: 'a request in a burst', jobs: 'a job of 20 µs', stream: 'a text in a stream',
};
const echo_count = 200;

const settings = startBenchmark({
  program: option.file(path.join(option.root, 'build/release/tests/bench/actors/actor_workloads'), 'the workloads in C++'),
  repetitions: option.count(7),
}, { operands: '[WORKLOAD...]', help: () => helpList('Workloads', workloads.map(({ key, title }) => [key, title])) });
requirePrograms([settings.program]);
const erlangFolder = temporaryFolder();
const cookie = randomUUID();
const erlangSource = path.join(import.meta.dirname, 'actor_workloads.erl');
required(() => execFileSync('erlc', ['-o', erlangFolder, erlangSource]), 'install erlang-base: ');

/** @param {string} runtime @param {string} name @param {number} [port] It is the far node's. */
function start(runtime, name, port) {
  if (runtime !== 'erlang') return new Process([settings.program, runtime, name, ...port ? [String(port)] : []]);
  const role = name === 'far' ? ['-name', 'far@127.0.0.1'] : ['-name', 'near@127.0.0.1', '-dist_listen', 'false'];
  const network = [...role, '-setcookie', cookie, '-start_epmd', 'false', '-erl_epmd_port', String(port),
    '-kernel', 'inet_dist_use_interface', '{127,0,0,1}'];
  return new Process(['erl', '-noinput', '-pa', erlangFolder, ...port ? network : [], '-run', 'actor_workloads', 'main', name]);
}

/** @type {<T>(runtime: string, name: string, action: (port: number) => Promise<T>) => Promise<T>} */
async function withServer(runtime, name, action) {
  const port = await freePorts(1);
  const server = start(runtime, name, port);
  try {
    await server.says('listening');
    return await action(port);
  } finally {
    await server.end('SIGKILL');
  }
}

/** @param {string} runtime @param {string} name @param {number} [port] */
async function costsOf(runtime, name, port) {
  const program = start(runtime, name, port);
  const [line] = await program.says(/^\{.*\}$/m);
  await program.end('SIGKILL');
  return JSON.parse(line);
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

/** @param {{key: string, title: string}} workload */
async function comparedRow({ key, title }) {
  const results = await interleave(['gossamer', 'caf', 'erlang'], settings, (runtime) => (
    key.startsWith('remote') ? withServer(runtime, 'far', (port) => costsOf(runtime, key, port)) : costsOf(runtime, key)));
  const clocks = results.map((runs) => runs.map((run) => run.clock_us));
  const cells = results.map((runs) => (key === 'backlog' ? ['clock_us'] : ['clock_us', 'cpu_us'])
    .map((figure) => threeDigits(median(runs.map((run) => run[figure])))).join(' / '));
  return [title, ...cells, ...clocks.slice(1).map((other) => median(pairedRatios(clocks[0], other)).toFixed(2))];
}

const chosen = choose(workloads, settings.operands, 'workload');
const rows = [];
for (const workload of chosen.filter(({ key }) => !['echo', 'handles', 'supervised'].includes(key))) {
  rows.push(await comparedRow(workload));
}
const head = ['µs, clock / CPU', 'gossamer', 'CAF', 'Erlang', 'to CAF', 'to Erlang'];
if (rows.length > 0) console.log(`${markdownTable(head, rows)}\n`);
if (chosen.some(({ key }) => key === 'handles')) {
  const results = await interleave(Object.keys(handles), settings, (name) => (
    withServer('gossamer', 'far', (port) => costsOf('gossamer', name, port))));
  const figures = ['clock_us', 'cpu_us'].map((figure) => results.map((runs) => runs.map((run) => run[figure])));
  console.log(`${markdownTable(['a request to another node through', 'µs, clock / CPU', 'ratio, clock / CPU'],
    Object.values(handles).map((title, i) => [
      title, figures.map((series) => threeDigits(median(series[i]))).join(' / '),
      figures.map((series) => median(pairedRatios(series[i], series[0])).toFixed(2)).join(' / '),
    ]))}\n`);
}
if (chosen.some(({ key }) => key === 'supervised')) {
  const results = await interleave(Object.keys(supervised), settings, (name) => costsOf('gossamer', `supervised-${name}`));
  console.log(`${markdownTable(['for a supervised pool', 'µs, clock / CPU'], Object.values(supervised).map((title, i) => [
    title, ['clock_us', 'cpu_us'].map((figure) => threeDigits(median(results[i].map((run) => run[figure])))).join(' / '),
  ]))}\n`);
}
if (chosen.some(({ key }) => key === 'echo')) {
  const results = await interleave(Object.keys(pools), settings, (pool) => withServer('gossamer', pool, echoTimes));
  console.log(markdownTable(['ms for an echo beside', 'median', '99th percentile'], Object.values(pools).map((title, i) => (
    [title, ...[50, 99].map((percent) => threeDigits(percentile(results[i].flat(), percent)))]))));
}
