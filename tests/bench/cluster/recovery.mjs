// What the sessions of clients that are away cost two nodes in backend mode: memory, CPU time and the longest turn of a lane.
//
//   GOSSAMER_PROGRAM=build/release/gateway/gossamer node tests/bench/cluster/recovery.mjs [--sessions 10000,100000] [--lanes N]
//
// Clients come in waves and drop their connections again, also when they return, so a few hundred descriptors suffice. A turn is
// measured by the wall clock, so the nodes and this script need cores of their own. A node is sampled until it ends, so the
// figures of the one that stops lack its last moments. Exits with 1 unless all sessions recover.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { api, runScene, sign } from '../../backend/lib.mjs';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { within } from '../../clients/lib/server.mjs';
import { patience_ms, until } from '../../lib/launcher.mjs';
import { startBenchmark } from '../lib/driver.mjs';
import * as option from '../lib/options.mjs';
import { printRow } from '../lib/tables.mjs';
import { longestTurns, sample } from './measure.mjs';

const wave_size = 200;
const broadcast_count = 100;
const removal_count = 1000;

const values = startBenchmark({
  sessions: option.counts([10_000, 100_000]), lanes: option.count(2),
}, { programVariable: 'GOSSAMER_PROGRAM' });

/** Connects on a bare WebSocket, and resets it after the answer to CONNECT. Returns the pid and the count of missed events. */
function visit(node, auth) {
  const ws = new WebSocket(`ws://127.0.0.1:${node.port}/socket.io/?EIO=4&transport=websocket`,
    { perMessageDeflate: false, skipUTF8Validation: true });
  let tcp;
  let events = 0;
  ws.on('upgrade', ({ socket }) => { tcp = socket; });
  return within(patience_ms, new Promise((resolve, reject) => {
    ws.on('error', reject).on('message', (data) => {
      const type = data.toString('latin1', 0, 2);
      if (type === '42') events++;
      else if (type === '0{') ws.send(`40${JSON.stringify(auth)}`);
      else if (type === '2') ws.send('3');
      else if (type === '40') resolve({ pid: JSON.parse(data.subarray(2)).pid, events });
      else reject(new Error(`${data}`));
    });
  }), 'the answer to CONNECT').finally(() => tcp?.resetAndDestroy()); // A close would keep the port for a minute.
}

async function inWaves(items, act) {
  for (let first = 0; first < items.length; first += wave_size) await Promise.all(items.slice(first, first + wave_size).map(act));
}

/** Runs `work`, and prints a row for each node. `count` is the number of things that it does. */
async function phase(name, nodes, count, work) {
  const before = await Promise.all(nodes.map(sample));
  const after = structuredClone(before);
  const update = (node, i) => sample(node).then((found) => Object.assign(after[i], found));
  const began = performance.now();
  const done = work().then(() => performance.now() - began);
  while (!await Promise.race([done, sleep(20)])) await Promise.all(nodes.map((node, i) => node.isStopping && update(node, i)));
  await Promise.all(nodes.map(update));
  for (const [i, node] of nodes.entries()) {
    const [cpu_ms, growth_bytes] = ['cpu_ms', 'rss_bytes'].map((what) => after[i][what] - before[i][what]);
    printRow(name, node.name, count, (await done).toFixed(0), cpu_ms, (1000 * cpu_ms / count).toFixed(1),
      (after[i].rss_bytes / 2 ** 20).toFixed(1), (growth_bytes / count).toFixed(0), ...longestTurns(before[i], after[i]));
  }
}

async function measure(stage, count) {
  // The removals have users of their own, so that `count` sessions move and return.
  const users = Array.from({ length: count + removal_count }, (_, i) => ({ sub: `${i}` }));
  const [kept, removed] = [users.slice(0, count), users.slice(count)];
  await inWaves(users, async (user) => { user.token = await sign({ sub: user.sub, rooms: ['news'] }); });
  const [source, target] = await stage.nodesOf(2, {
    lanes: values.lanes,
    connection_state_recovery: true,
    connection_state_recovery_sessions_max: values.lanes * users.length,
    connection_state_recovery_max_disconnection_duration: 3_600_000,
    cluster_handover_time: patience_ms,
  });
  const call = async (route, body) => assert.equal((await api(source, route, body)).status, 200);
  const holds = (sessions) => until(async () => await source.metric('recovery_sessions') === sessions, `${sessions} sessions`);

  console.log(`${count} sessions, ${values.lanes} lanes`);
  printRow('phase', 'node', 'count', 'wall ms', 'CPU ms', 'CPU us each', 'RSS MiB', 'RSS B each', 'lane ms', 'service ms');
  await phase('connect, drop', [source, target], users.length, async () => {
    await inWaves(users, async (user) => { user.pid = (await visit(source, { token: user.token })).pid; });
    await holds(users.length);
  });
  await phase('idle', [source], users.length, () => sleep(5000));
  await phase('broadcasts', [source], broadcast_count, async () => {
    for (let i = 0; i < broadcast_count; i++) await call('emit', { to: ['news'], event: 'news', args: ['x'.repeat(1000)] });
    await call('count', { all: true }); // Each lane answers after it has had the events.
  });
  await phase('removals', [source], removal_count, async () => {
    for (const { sub } of removed) await call('leave', { to: [`user:${sub}`], rooms: ['news'] });
    await holds(count);
  });
  await phase('handover', [source, target], count, () => Object.assign(source, { isStopping: true }).stop());
  let recovered = 0;
  await phase('return, drop', [target], count, () => inWaves(kept, async ({ token, pid }) => {
    const answer = await visit(target, { token, pid });
    if (answer.pid === pid && answer.events === broadcast_count) recovered++;
  }));
  const evictions = await target.metric('recovery_evictions_total');
  console.log(`${recovered} of ${count} recovered with all events; ${evictions} evictions\n`);
  return recovered === count;
}

for (const count of values.sessions) {
  await runScene(async (stage) => {
    if (!await measure(stage, count)) process.exitCode = 1;
  });
}
process.exit();
