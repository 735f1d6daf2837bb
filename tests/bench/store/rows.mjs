// The four benchmarks. Each yields its figures as { what, value, detail }.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { secrets } from '../../backend/lib.mjs';
import { until } from '../../lib/launcher.mjs';
import { inParallel } from '../cluster/measure.mjs';
import { call, entryOf, inTurn, nodeOptions, publishAll, range } from '../history/lib.mjs';
import { Room, converse } from '../history/room.mjs';
import { interleave } from '../lib/driver.mjs';
import { median, sum } from '../lib/figures.mjs';
import { memoryBytes } from '../lib/processes.mjs';
import { whole } from '../lib/tables.mjs';
import { outputOf, sibling } from './databases.mjs';

export const smallRoom = 1000;
const pageSize = 100;
const startNodes = (stage, { url }, count, more) => stage.nodesOf(count, nodeOptions({ store: url, history_size: 0, ...more }));

/** Posts these bodies to the stage's first node in a closed loop. Returns { count, rate, median_us }. */
async function wrk(stage, route, bodies, seconds, connections = 1) {
  const output = await outputOf([
    'wrk', '-t1', `-c${connections}`, `-d${seconds}s`, '--timeout=20s', '-H', `Authorization: Bearer ${secrets.api}`,
    '-s', sibling('requests.lua'), `${stage.nodes[0].url}/api/v1/${route}`,
    '--', stage.file('bodies', bodies.map((body) => JSON.stringify(body)).join('\n')),
  ], seconds);
  const result = JSON.parse(output.trim().split('\n').at(-1));
  assert.ok(result.count > 0 && result.errors === 0, output);
  return result;
}

const mediansOf = async (repetitions, measurements) =>
  (await interleave(measurements, { repetitions }, (measure) => measure())).map(median);

async function* throughput(stage, database, { lanes, rounds, seconds }) {
  const publishers = 64;
  const [node] = await startNodes(stage, database, 1, { lanes });
  const entries = range(1000).map((i) => entryOf(`chat:${i}`, 1));
  await inParallel(publishers, entries, (entry) => call(node, 'publish', entry));
  let answered = entries.length;
  async function publish() {
    const { count, rate } = await wrk(stage, 'publish', entries, seconds, publishers);
    answered += count;
    return rate;
  }
  const baselines = Object.entries(database.commitRates);
  const [ours, ...theirs] = await mediansOf(rounds, [publish, ...baselines.map(([, rate]) => () => rate(seconds, publishers))]);
  // wrk does not wait for the last request of each connection.
  const stored = await database.entryCount();
  assert.ok(answered <= stored && stored <= answered + rounds * publishers, `${answered} answers, but ${stored} entries`);
  for (const [i, [name]] of baselines.entries()) {
    const detail = `${whole(ours)} / ${whole(theirs[i])} a second`;
    yield { what: `publishes / ${name}`, value: ours / theirs[i], detail };
  }
}

async function* latency(stage, database, { lanes, rounds }) {
  await startNodes(stage, database, 1, { lanes });
  const { room, ...content } = entryOf('chat:1', 1);
  const timeOf = (route, body) => async () => (await wrk(stage, route, [body], 1)).median_us;
  const [publish, emit, commit] = await mediansOf(rounds, [
    timeOf('publish', { room, ...content }), timeOf('emit', { to: ['plain:1'], ...content }), () => database.commitTime(1),
  ]);
  const detail = `${whole(publish)} / (${whole(emit)} + 2 * ${whole(commit)}) us`;
  yield { what: 'publish / (emit + 2 commits)', value: publish / (emit + 2 * commit), detail };
}

/** Publishes so many entries. Returns the position of one in each hundred, roughly in their order. */
async function fill(node, room, count) {
  const positions = [];
  await inParallel(Math.min(16, count / smallRoom), range(count / pageSize), async () => {
    positions.push((await publishAll(node, Array(pageSize).fill(entryOf(room, 1)))).positions[0]);
  });
  return positions;
}

async function* pages(stage, database, { lanes, rounds, entries }) {
  const [node] = await startNodes(stage, database, 1, { lanes });
  const memory_kib = () => memoryBytes(node.pid, 'RssAnon') / 1024;
  const small = await fill(node, 'chat:small', smallRoom);
  const large = await fill(node, 'chat:large', entries / 10);
  await wrk(stage, 'history', [{ room: 'chat:large', last: pageSize }], 1);
  const early_kib = memory_kib();
  large.push(...await fill(node, 'chat:large', entries - entries / 10));
  assert.equal(await database.entryCount(), entries + smallRoom);
  // The pages at a room's ends would be short.
  const inner = (positions) => positions.slice(positions.length / 5, -positions.length / 5);
  const kinds = {
    'last page': (room) => [{ room, last: pageSize }],
    'inner page': (room, positions) => inner(positions).flatMap((at) => [{ room, before: at }, { room, since: at }]),
  };
  for (const [kind, bodiesOf] of Object.entries(kinds)) {
    const sides = [bodiesOf('chat:large', large), bodiesOf('chat:small', small)];
    for (const body of sides.flatMap((bodies) => [bodies[0], bodies.at(-1)])) {
      assert.equal((await call(node, 'history', body)).entries.length, pageSize);
    }
    const timeOf = (bodies) => async () => (await wrk(stage, 'history', bodies, 1)).median_us;
    const times = await mediansOf(rounds, sides.map(timeOf));
    const what = `${kind}, ${whole(entries)} / ${whole(smallRoom)}`;
    yield { what, value: times[0] / times[1], detail: `${times.map(whole).join(' / ')} us` };
  }
  const late_kib = memory_kib();
  const detail = `${whole(late_kib)} / ${whole(early_kib)} KiB`;
  yield { what: `memory, ${whole(entries)} / ${whole(entries / 10)}`, value: late_kib / early_kib, detail };
}

async function* returns(stage, database, { lanes, nodes: nodeCount, clients }) {
  const [roomCount, waveCount] = [100, 5];
  const nodes = await startNodes(stage, database, nodeCount, {
    lanes, connection_state_recovery: true, connection_state_recovery_sessions_max: lanes * clients,
  });
  const rooms = await Promise.all(range(roomCount).map((i) => Room.withReaders(`chat:${i}`, clients / roomCount)));
  // Neighbours in this list are in different rooms, so the readers of a room do not arrive together.
  const readers = range(clients).map((i) => inTurn(rooms, i).readers[Math.floor(i / roomCount)]);
  const connect = () => inParallel(1000, readers, (reader, i) => reader.connect(inTurn(nodes, i)));
  const total = async (name) => sum(await Promise.all(nodes.map((one) => one.metric(name))));
  async function counts() {
    await sleep(1100); // The metrics may be a second old.
    return Promise.all([total('store_queries_total'), database.queryCount?.()]);
  }
  await connect();
  await converse(nodes, rooms, 1);
  for (const sessions of ['new', 'recovered']) {
    for (const wave of range(waveCount)) {
      const leavers = readers.slice(wave * clients / waveCount, (wave + 1) * clients / waveCount);
      await Promise.all(leavers.map((reader) => (sessions === 'new' ? reader.leave() : reader.drop())));
      await Promise.all(rooms.map((room, i) => room.sendBatch(inTurn(nodes, i), 2)));
    }
    await until(async () => await total('sockets') === 0, 'the absence of all');
    const [before, began] = [await counts(), performance.now()];
    await connect();
    await Promise.all(rooms.map((room) => room.delivered()));
    const time_ms = performance.now() - began;
    const [byMetric, byDatabase] = (await counts()).map((count, i) => count - before[i]);
    const value = database.queryCount ? byDatabase : byMetric;
    assert.ok(value > 0, 'no query was counted');
    await converse(nodes, rooms, 1);
    const detail = `${whole(byMetric)} by the metric, in ${whole(time_ms)} ms`;
    yield { what: `queries, ${whole(clients)} ${sessions} sessions`, value, detail };
  }
}

export const rows = { throughput, latency, pages, returns };
