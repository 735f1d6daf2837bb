// CPU time of all nodes for an event of a C++ program to a small room, with `filter_by_room` and without it. The sender is on the
// first node, and the room's only member on the second.
//
//   SERVER_BIN=build/release/examples/conformance/conformance node tests/bench/cluster/filtering.mjs
//     [--nodes 3,12] [--events N] [--rate EVENTS_PER_SECOND] [--burst N] [--bytes N] [--rounds N]
//
// Each figure is the median of the rounds, and each ratio the median of the rounds' ratios. The two settings alternate.
import { CountingClient } from '../../cluster/lib/bench.mjs';
import { Cluster } from '../../cluster/lib/cluster.mjs';
import { interleave, startBenchmark } from '../lib/driver.mjs';
import { median } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { cpuMicroseconds } from '../lib/processes.mjs';
import { printRow } from '../lib/tables.mjs';
import { costsPerEvent } from './room_loads.mjs';

const { nodes: nodeCounts, rounds, ...load } = startBenchmark({
  nodes: option.counts([3, 12]), events: option.count(4000), rate: option.count(2000), burst: option.count(200),
  bytes: option.count(100), rounds: option.count(5),
}, { programVariable: 'SERVER_BIN' });

async function measure(nodeCount, filters) {
  const cluster = new Cluster();
  const nodes = await cluster.launch(Array(nodeCount).fill(process.env.SERVER_BIN), { LANES: 1, FILTER_BY_ROOM: filters });
  const [sender, member] = [await CountingClient.direct(nodes[0]), await CountingClient.direct(nodes[1])];
  await member.request('421["join","room"]');
  const costs = await costsPerEvent(sender, [member], load, () => [cpuMicroseconds(nodes.map(({ pid }) => pid))]);
  for (const client of [sender, member]) client.ws.terminate();
  await cluster.stop();
  return costs;
}

console.log(`CPU of all nodes per event of ${load.bytes} B: ${load.rate} a second (paced), or ${load.burst} at a time (bursts)`);
printRow('load', 'nodes', 'filtered us', 'default us', 'ratio');
for (const nodeCount of nodeCounts) {
  const sides = await interleave([1, 0], { repetitions: rounds }, (filters) => measure(nodeCount, filters));
  for (const name of Object.keys(sides[0][0])) {
    const [filtered, unfiltered] = sides.map((runs) => runs.map((costs) => costs[name][0]));
    const ratios = unfiltered.map((cost, i) => cost / filtered[i]);
    printRow(name, nodeCount, ...[filtered, unfiltered, ratios].map((figures) => median(figures).toFixed(2)));
  }
}
process.exit(0);
