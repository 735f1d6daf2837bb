// What the benchmarks of clusters in backend mode share: parallel operations, and samples of a node.
import assert from 'node:assert/strict';
import { get } from '../../lib/launcher.mjs';
import { coarseCpuMicroseconds, memoryBytes } from '../lib/processes.mjs';

/** Calls `operation(item, index)` for each item, `in_flight` at a time. */
export async function inParallel(in_flight, items, operation) {
  const left = items.entries();
  await Promise.all(Array.from({ length: in_flight }, async () => {
    for (const [i, item] of left) await operation(item, i);
  }));
}

/** What can still be read of a node, which may be ending. */
export async function sample(node) {
  const found = {};
  const known = (value) => (Number.isNaN(value) ? assert.fail(`${node.name} has ended`) : value);
  try {
    found.cpu_ms = known(coarseCpuMicroseconds(node.pid) / 1000);
    found.rss_bytes = known(memoryBytes(node.pid, 'VmRSS'));
    const { body } = await get(node.port + 1, '/metrics');
    const series = (name) => [...body.matchAll(new RegExp(`^gossamer_${name}{\\w+="(.*)"} (.*)`, 'gm'))]
      .map(([, label, value]) => ({ label, value: Number(value) }));
    const longest = series('lane_longest_turn_seconds');
    found.service_ms = 1000 * longest.find(({ label }) => label === 'service').value;
    found.lane_ms = 1000 * Math.max(...longest.filter(({ label }) => label !== 'service').map(({ value }) => value));
    found.buckets = series('lane_turn_seconds_bucket');
  } catch (error) {
    if (!node.isStopping) throw error;
  }
  return found;
}

/** The longest turns of the clients' lanes and of the service lane. They are exact if they are records, and else bounds. */
export function longestTurns(before, after) {
  const turns = after.buckets.map(({ value }, i) => value - before.buckets[i].value);
  const bucket_ms = 1000 * Number(after.buckets[turns.indexOf(turns.at(-1))].label.replace('+Inf', 'Infinity'));
  return [['lane_ms', bucket_ms], ['service_ms', Infinity]].map(([name, bound]) =>
    (after[name] > before[name] ? after[name].toFixed(1) : `<=${Math.min(bound, after[name]).toFixed(1)}`));
}
