// CPU time of the service lane per event that crosses from one node to another, by the number of lanes of both nodes. The room
// has the same 16 members in each run, spread over all lanes of the receiving node.
//
//   SERVER_BIN=build/release/examples/conformance/conformance node tests/bench/cluster/lanes.mjs
//     [--lanes 1,2,8] [--events N] [--rate EVENTS_PER_SECOND] [--burst N] [--bytes N] [--rounds N]
//
// Each figure is the median of the rounds. The rounds of all lane counts are interleaved.
import { CountingClient } from '../../cluster/lib/bench.mjs';
import { Cluster } from '../../cluster/lib/cluster.mjs';
import { interleave, startBenchmark } from '../lib/driver.mjs';
import { median } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { cpuMicroseconds } from '../lib/processes.mjs';
import { printRow } from '../lib/tables.mjs';
import { costsPerEvent } from './room_loads.mjs';

const member_count = 16;
const service_thread = 'gossamer-svc';

const { lanes: laneCounts, events, rate, burst, bytes, rounds } = startBenchmark({
  lanes: option.counts([1, 2, 8]), events: option.count(6000), rate: option.count(2000), burst: option.count(200),
  bytes: option.count(100), rounds: option.count(3),
}, { programVariable: 'SERVER_BIN' });

/** Microseconds per event for each load: { paced: [receiver, sender], ... }. */
async function measure(lanes) {
  const cluster = new Cluster();
  const [source, target] = await cluster.launch(Array(2).fill(process.env.SERVER_BIN), { LANES: lanes });
  const members = [];
  while (members.length < member_count) { // one by one: each goes to the lane with the fewest connections
    members.push(await CountingClient.direct(target));
    await members.at(-1).request('421["join","room"]');
  }
  const sender = await CountingClient.direct(source);
  const cpu = () => [target, source].map((node) => cpuMicroseconds([node.pid], service_thread));
  const costs = await costsPerEvent(sender, members, { events, rate, burst, bytes }, cpu);
  for (const client of [sender, ...members]) client.ws.terminate();
  await cluster.stop();
  return costs;
}

const results = await interleave(laneCounts, { repetitions: rounds }, measure);
console.log(`Service lane CPU per event of ${bytes} B: ${rate} a second (paced), or ${burst} at a time (bursts)`);
printRow('load', 'lanes', 'receiver us', 'ratio', 'sender us', 'ratio');
for (const load of Object.keys(results[0][0])) {
  const medians = results.map((runs) => [0, 1].map((side) => median(runs.map((costs) => costs[load][side]))));
  for (const [i, costs] of medians.entries()) {
    printRow(load, laneCounts[i], ...costs.flatMap((cost, side) => [cost.toFixed(2), (cost / medians[0][side]).toFixed(2)]));
  }
}
process.exit(0);
