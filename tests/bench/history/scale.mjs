// How the CPU time of a publish grows with the number of nodes, against that of a plain emit. README.md has the method.
import { runScene } from '../../backend/lib.mjs';
import { inParallel } from '../cluster/measure.mjs';
import { interleave } from '../lib/driver.mjs';
import { median } from '../lib/figures.mjs';
import { costMeter } from '../lib/processes.mjs';
import { printRow } from '../lib/tables.mjs';
import { inTurn, range, readOptions, startNodes } from './lib.mjs';
import { Room, converse } from './room.mjs';

const options = readOptions({ nodes: [3, 24], rooms: 100, members: 10, events: 24, rounds: 3, 'in-flight': 1 });

/** Returns the microseconds of an emit and of a publish. */
async function measure(stage, count) {
  const nodes = await startNodes(stage, count);
  const sides = [];
  for (const prefix of ['talk', 'chat']) {
    const rooms = await Promise.all(range(options.rooms).map((i) => Room.withReaders(`${prefix}:${i}`, options.members)));
    await inParallel(100, rooms.flatMap(({ readers }) => readers), (reader, i) => reader.connect(inTurn(nodes, i)));
    await converse(nodes, rooms, 2);
    sides.push(rooms);
  }
  const cost = await costMeter(nodes.map(({ pid }) => pid));
  const results = await interleave(sides, { repetitions: options.rounds, rotates: true }, async (rooms) => {
    const microseconds = await cost(() => converse(nodes, rooms, options.events, options.in_flight));
    await Promise.all(rooms.map((room) => room.delivered())); // A late duplicate shows here.
    return microseconds;
  });
  return results.map((costs) => median(costs) / options.rooms / options.events);
}

console.log(`Rooms of ${options.members}, ${options.in_flight} in flight.`);
printRow('nodes', 'emit us', 'publish us', 'emit growth', 'publ. growth', 'ratio');
let first;
for (const count of options.nodes) {
  await runScene(async (stage) => {
    const costs = await measure(stage, count);
    first ??= costs;
    const [emit, publish] = costs.map((cost, i) => cost / first[i]);
    printRow(count, ...costs.map((cost) => cost.toFixed(0)), ...[emit, publish, publish / emit].map((one) => one.toFixed(2)));
  });
}
process.exit();
