// The CPU time that all nodes of a cluster in backend mode spend on one operation, by the number of nodes.
//
//   node tests/bench/cluster/scale.mjs [--nodes 1,3,12,24] [--lanes 1] [--clients 4000] [--in-flight 300] [--warm-up 3000]
//                                      [--crowd 1000,10000] PROGRAM...
//
// Each PROGRAM is a build of `gossamer`, so that two releases can be compared in one run. It gets a row for each number in
// `--lanes`. The PROGRAM `node` is node_backend.mjs with a redis-server, whose time counts too. The time that the idle cluster
// takes is subtracted. `--crowd` instead lets so many users join one presence room, and also prints the CPU time's ratio to that
// of the first crowd, and the longest turns of the lanes. Exits with 1 if an operation fails.
import assert from 'node:assert/strict';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { runScene, secrets, sign } from '../../backend/lib.mjs';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { startProgram, within } from '../../clients/lib/server.mjs';
import { patience_ms, until } from '../../lib/launcher.mjs';
import { cannotRun, startBenchmark } from '../lib/driver.mjs';
import { percentile } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { costMeter } from '../lib/processes.mjs';
import { printRow } from '../lib/tables.mjs';
import { inParallel, longestTurns, sample } from './measure.mjs';

const room_size = 10;
const lone_count = 50;
const metrics_age_ms = 1100; // A node answers /metrics with the same text for a second.
const { operands: programs, ...values } = startBenchmark({
  nodes: option.counts([1, 3, 12, 24]), lanes: option.counts([1]), clients: option.count(4000), 'in-flight': option.count(300),
  'warm-up': option.count(3000, 'clients for each process of Node', 0), crowd: option.counts([]),
}, { operands: 'PROGRAM...' });
const hasCrowd = values.crowd.length > 0;
if (hasCrowd && programs.includes('node')) cannotRun('--crowd waits for exact counts, which `node` does not promise');
const agent = new http.Agent({ keepAlive: true });

/** A client on a bare WebSocket, because official clients would take the CPU from the nodes. */
class Client {
  received_bytes = 0;
  #awaited;

  constructor(user, token) { Object.assign(this, { user, token }); }

  /** Resolves with the next packet that begins so. */
  next(beginning) {
    const packet = new Promise((resolve) => { this.#awaited = { beginning, resolve }; });
    return within(patience_ms, packet, `${beginning} for ${this.user}`);
  }

  /** Resolves with whether the session was recovered. */
  async connect(node) {
    const { token, pid, offset } = this;
    this.ws = new WebSocket(`ws://127.0.0.1:${node.port}/socket.io/?EIO=4&transport=websocket`, { skipUTF8Validation: true });
    this.ws.on('error', () => {}).on('message', (data) => {
      const head = data.toString('latin1', 0, 100);
      this.received_bytes += data.length;
      if (head.startsWith('0')) this.ws.send(`40${JSON.stringify({ token, pid, offset })}`);
      if (head === '2') this.ws.send('3');
      if (head.startsWith('42["gossamer:presence')) this.count = Number(/"count":(\d+)/.exec(head)[1]);
      if (this.#awaited && head.startsWith(this.#awaited.beginning)) this.#awaited.resolve(String(data));
    });
    this.pid = JSON.parse((await this.next('40')).slice(2)).pid;
    return this.pid === pid;
  }

  async notifyThrough(node) {
    const arrival = this.next('42["note"');
    const headers = { authorization: `Bearer ${secrets.api}` };
    http.request(`${node.url}/api/v1/emit`, { agent, method: 'POST', headers }, (answer) => answer.resume())
      .end(JSON.stringify({ to: [`user:${this.user}`], event: 'note' }));
    this.offset = JSON.parse((await arrival).slice(2)).at(-1);
  }

  async join(room) {
    const answer = this.next('431');
    this.ws.send(`421${JSON.stringify(['gossamer:join', room])}`);
    assert.equal(await answer, '431[{"ok":true}]');
  }

  drop() { this.ws?.terminate(); }
}

async function clientsOf(stage, count, prefix = 'u') {
  const clients = [];
  for (let i = 0; i < count; i++) clients.push(new Client(prefix + i, await sign({ sub: prefix + i, join: ['team:*'] })));
  stage.after(() => clients.forEach((one) => one.drop()));
  return clients;
}

const forEach = (clients, operation) => inParallel(values.in_flight, clients, operation);

async function startGossamer(stage, { count, lanes }) {
  const nodes = await stage.nodesOf(count, { lanes, connection_state_recovery: true, presence_rooms: 'team:*' });
  stage.after(() => Promise.all(nodes.map((one) => one.stop('SIGKILL'))));
  return { nodes, pids: nodes.map(({ pid }) => pid), recovers: true };
}

/** Lets each node serve `--warm-up` clients. Otherwise the work of V8's compilers would look like a cost of more nodes. */
async function warmUp(stage, nodes) {
  const clients = await clientsOf(stage, values.warm_up, 'warm');
  const at = (i) => nodes[i % nodes.length];
  for (let round = 0; round < nodes.length; round++) {
    await forEach(clients, (client, i) => client.connect(at(i)));
    await forEach(clients, (client, i) => client.notifyThrough(at(Math.floor(i / nodes.length))));
    await forEach(clients, (client, i) => client.join(`team:${round}:${Math.floor(i / room_size)}`));
    clients.forEach((one) => one.drop());
  }
}

async function startNodeWithRedis(stage, { count }) {
  const { Redis } = await import('../../redis/redis.mjs'); // Only this program needs the packages of tests/redis.
  const redis = await new Redis(await freePorts(1)).start();
  stage.after(() => redis.stop());
  // V8 would shrink its heap when the load ends, and that would count as the time of the idle cluster.
  const command = [process.execPath, '--no-memory-reducer', fileURLToPath(new URL('node_backend.mjs', import.meta.url))];
  const nodes = [];
  while (nodes.length < count) {
    const node = await startProgram(command, { REDIS_URL: redis.url, AUTH_SECRET: secrets.auth, API_KEY: secrets.api });
    stage.after(() => node.stop());
    nodes.push({ ...node, port: new URL(node.url).port });
  }
  await redis.heardBy(count);
  await warmUp(stage, nodes);
  return { nodes, pids: [...nodes, redis.process].map(({ pid }) => pid), recovers: false };
}

/** Starts the nodes. `cost(work)` gives the microseconds of CPU time beyond those of the idle cluster. */
async function startCluster(stage, shape) {
  const { nodes, pids, recovers } = await (stage.program === 'node' ? startNodeWithRedis : startGossamer)(stage, shape);
  return { cost: await costMeter(pids), nodes, recovers, at: (i) => nodes[i % nodes.length] };
}

/** The median time of connects that follow each other without a pause. */
async function loneMilliseconds(stage, node) {
  const times = [];
  for (const client of await clientsOf(stage, lone_count, 'lone')) {
    const began = performance.now();
    await client.connect(node);
    times.push(performance.now() - began);
  }
  return percentile(times, 50);
}

async function measureOperations(stage, shape) {
  const { cost, recovers, at } = await startCluster(stage, shape);
  const clients = await clientsOf(stage, values.clients);
  const each = async (operation) => (await cost(() => forEach(clients, operation)) / clients.length).toFixed(0);
  const row = [await each((client, i) => client.connect(at(i)))];
  row.push(await each((client, i) => client.notifyThrough(at(Math.floor(i / shape.count)))));
  clients.forEach((one) => one.drop());
  await sleep(1500);
  if (recovers) {
    row.push(await each(async (client, i) => assert.ok(await client.connect(at(i + 1)), `${client.user} has not recovered`)));
  } else {
    await each((client, i) => client.connect(at(i + 1)));
    row.push('-');
  }
  row.push(await each((client, i) => client.join(`team:${Math.floor(i / room_size)}`)));
  return [...row, (await loneMilliseconds(stage, at(0))).toFixed(1)];
}

/** Returns the longest turns during `work` on any node: that of a client lane, and that of a service lane. */
async function longestTurnsOf(nodes, work) {
  const samples = () => sleep(metrics_age_ms).then(() => Promise.all(nodes.map(sample)));
  const before = await samples();
  await work();
  const turns = (await samples()).map((after, i) => longestTurns(before[i], after));
  const milliseconds = (turn) => Number(turn.replace('<=', ''));
  return [0, 1].map((kind) => turns.map((pair) => pair[kind]).sort((a, b) => milliseconds(b) - milliseconds(a))[0]);
}

const firstCrowds = new Map(); // This has the CPU time of the first crowd for each program and shape.

async function measureCrowd(stage, shape, size) {
  const { cost, nodes, at } = await startCluster(stage, shape);
  const clients = await clientsOf(stage, size);
  await forEach(clients, (client, i) => client.connect(at(i)));
  let microseconds;
  const turns = await longestTurnsOf(nodes, async () => {
    microseconds = await cost(async () => {
      await forEach(clients, (client) => client.join('team:all'));
      await until(() => clients.every((one) => one.count === size), 'the exact count at each client');
    });
  });
  const key = `${stage.program} ${shape.count} ${shape.lanes}`;
  if (!firstCrowds.has(key)) firstCrowds.set(key, microseconds);
  const megabytes = clients.reduce((sum, one) => sum + one.received_bytes, 0) / 1e6;
  const ratio = microseconds / firstCrowds.get(key);
  return [size, (microseconds / 1000).toFixed(0), ratio.toFixed(1), megabytes.toFixed(0), ...turns];
}

programs.forEach((program, i) => console.log(`program ${i + 1}: ${program}`));
const [measure, ...columns] = hasCrowd
  ? [measureCrowd, 'users', 'CPU ms', 'CPU ratio', 'MB sent', 'lane ms', 'service ms']
  : [measureOperations, 'connect us', 'notify us', 'recover us', 'presence us', 'lone ms'];
printRow('program', 'nodes', 'lanes', ...columns);
for (const count of values.nodes) {
  for (const size of hasCrowd ? values.crowd : [undefined]) {
    for (const [i, program] of programs.entries()) {
      process.env.GOSSAMER_PROGRAM = program;
      for (const lanes of program === 'node' ? ['-'] : values.lanes) {
        await runScene(async (stage) => printRow(i + 1, count, lanes, ...await measure(stage, { count, lanes }, size)));
      }
    }
  }
}
process.exit();
