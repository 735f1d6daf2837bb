// The memory of nodes with very many rooms, against `history_bytes_max`. README.md has the method.
import assert from 'node:assert/strict';
import { runScene } from '../../backend/lib.mjs';
import { sum } from '../lib/figures.mjs';
import { memoryBytes } from '../lib/processes.mjs';
import { printRow } from '../lib/tables.mjs';
import { checkFilled, fill, historyMetrics, range, readOptions, startNodes } from './lib.mjs';

const options = readOptions({ rooms: 1_000_000, mib: [64, 256], nodes: 3, lanes: 1 });
const mebibyte = 2 ** 20;
const step_count = 4;
const checked_count = 500;
const pace = { batch: 200, in_flight: 6 };

async function measure(stage, mib) {
  const nodes = await startNodes(stage, options.nodes, { lanes: options.lanes, history_bytes_max: mib * mebibyte });
  const empty = nodes.map((node) => memoryBytes(node.pid, 'VmRSS'));
  const growth = (field) => Math.max(...nodes.map((node, i) => memoryBytes(node.pid, field) - empty[i]));
  for (const step of range(step_count)) {
    const [begin, end] = [step, step + 1].map((one) => Math.floor(one * options.rooms / step_count));
    const numbers = range(end).slice(begin);
    await fill(nodes, numbers, pace);
    await checkFilled(nodes, numbers.slice(-checked_count));
    const all = await Promise.all(nodes.map(historyMetrics));
    assert.equal(sum(all.map((one) => one.published_total)), end);
    const most = (name) => Math.max(...all.map((one) => one[name]));
    const sizes = [most('bytes'), growth('VmRSS'), growth('VmHWM')].map((bytes) => bytes / mebibyte);
    printRow(mib, end, most('rooms'), most('evicted_total'), ...sizes.flatMap((one) => [one.toFixed(1), (one / mib).toFixed(2)]));
  }
}

console.log(`The greatest values of ${options.nodes} nodes.`);
printRow('limit MiB', 'rooms', 'held', 'evicted', 'metric MiB', 'ratio', 'RSS MiB', 'ratio', 'peak MiB', 'ratio');
for (const mib of options.mib) await runScene((stage) => measure(stage, mib));
process.exit();
