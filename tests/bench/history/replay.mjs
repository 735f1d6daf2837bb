// The CPU time of replays to clients that return at once, against that of the live delivery. README.md has the method.
import { setTimeout as sleep } from 'node:timers/promises';
import { runScene } from '../../backend/lib.mjs';
import { until } from '../../lib/launcher.mjs';
import { sum } from '../lib/figures.mjs';
import { costMeter } from '../lib/processes.mjs';
import { printRow } from '../lib/tables.mjs';
import { historyMetrics, inTurn, range, readOptions, startNodes } from './lib.mjs';
import { Room, converse } from './room.mjs';

const options = readOptions({ clients: 10_000, entries: 100, rooms: 10, nodes: 3, lanes: 1 });
const room_size = Math.ceil(options.clients / options.rooms);

class Crowd {
  constructor(nodes, rooms, cost) {
    Object.assign(this, { nodes, rooms, cost, readers: rooms.flatMap(({ readers }) => readers) });
  }

  connect() { return Promise.all(this.readers.map((reader, i) => reader.connect(inTurn(this.nodes, i)))); }

  delivered() { return Promise.all(this.rooms.map((room) => room.delivered())); }

  sendBatches(count) { return Promise.all(this.rooms.map((room, i) => room.sendBatch(inTurn(this.nodes, i), count))); }

  async fetches() { return sum((await Promise.all(this.nodes.map(historyMetrics))).map((one) => one.fetches_total)); }

  /** Lets all readers go, miss so many entries, and return. Only the return is measured. */
  async measureReturn(recovers, missed) {
    await Promise.all(this.readers.map((reader) => (recovers ? reader.drop() : reader.leave())));
    await until(async () => sum(await Promise.all(this.nodes.map((one) => one.metric('sockets')))) === 0, 'the absence of all');
    if (missed > 0) await this.sendBatches(missed);
    await sleep(1500); // The nodes still tell each other who has left.
    const before = await this.fetches();
    const cpu = await this.cost(() => this.connect().then(() => this.delivered()));
    const fetches = await this.fetches() - before;
    await converse(this.nodes, this.rooms, 1);
    return { cpu, fetches };
  }
}

async function measure(stage, has_recovery) {
  const nodes = await startNodes(stage, options.nodes, {
    lanes: options.lanes,
    history_size: options.entries,
    connection_state_recovery: has_recovery,
    connection_state_recovery_sessions_max: options.lanes * options.rooms * room_size,
  });
  const rooms = await Promise.all(range(options.rooms).map((i) => Room.withReaders(`chat:${i}`, room_size)));
  const crowd = new Crowd(nodes, rooms, await costMeter(nodes.map(({ pid }) => pid)));
  await crowd.connect();
  await converse(nodes, rooms, 1);
  const live = await crowd.cost(() => converse(nodes, rooms, options.entries));
  const burst = await crowd.cost(() => crowd.sendBatches(options.entries).then(() => crowd.delivered()));
  for (const recovers of has_recovery ? [false, true] : [false]) {
    const { cpu: connects } = await crowd.measureReturn(recovers, 0);
    const { cpu, fetches } = await crowd.measureReturn(recovers, options.entries);
    const times = [live, burst, connects, cpu].map((microseconds) => (microseconds / 1000).toFixed(0));
    const ratios = [cpu / live, (cpu - connects) / live, (cpu - connects) / burst].map((ratio) => ratio.toFixed(2));
    printRow(has_recovery ? 'on' : 'off', recovers ? 'recovered' : 'new', ...times, ...ratios, fetches);
  }
}

console.log(`${options.rooms} rooms of ${room_size}, ${options.entries} entries each.`);
printRow('recovery', 'sessions', 'live ms', 'burst ms', 'connects ms', 'return ms', 'return/live', 'replay/live', 'replay/burst',
  'fetches');
for (const has_recovery of [false, true]) await runScene((stage) => measure(stage, has_recovery));
process.exit();
