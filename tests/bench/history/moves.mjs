// The longest turns of lanes while rooms move between nodes, and how long the move takes. README.md has the method.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { runScene } from '../../backend/lib.mjs';
import { longestTurns, sample } from '../cluster/measure.mjs';
import { sum } from '../lib/figures.mjs';
import { printRow } from '../lib/tables.mjs';
import { checkFilled, fill, historyMetrics, nodeOptions, range, readOptions, settled, startNodes } from './lib.mjs';

// The third node holds two of three rooms, so 100,000 move.
const options = readOptions({ rooms: 150_000, entries: 1, lanes: 1 });
const copies = 2 * options.rooms;
const reference_ms = 10;
const checked_count = 5000;
const gentle = { batch: 25, in_flight: 1 }; // A long turn before the move would hide those of the move.

/** Samples a node until it has ended. */
async function watchStop(node) {
  const last = await sample(node);
  const ended = Object.assign(node, { isStopping: true }).stop().then(() => true);
  while (!await Promise.race([ended, sleep(20)])) Object.assign(last, await sample(node));
  return last;
}

/** Each changes the third node, and returns that node's last sample if it has taken part in the move and ended. */
const changes = {
  async join(stage) { await stage.start(nodeOptions({ lanes: options.lanes })); },
  stop: (stage) => watchStop(stage.nodes[2]),
  'kill -9': (stage) => stage.nodes[2].stop('SIGKILL'),
};

function turnCells(before, after) {
  const turns = before ? longestTurns(before, after) : [after.lane_ms, after.service_ms].map((ms) => ms.toFixed(1));
  const value = (turn) => Number(turn.replace('<=', ''));
  const [longest] = turns.toSorted((a, b) => value(b) - value(a));
  return [...turns, longest.replace(/[\d.]+/, (ms) => (ms / reference_ms).toFixed(2))];
}

async function measure(stage, name) {
  const nodes = await startNodes(stage, name === 'join' ? 2 : 3, { lanes: options.lanes });
  for (let i = 0; i < options.entries; i++) await fill(nodes, range(options.rooms), gentle);
  const filled = await Promise.all(nodes.map(historyMetrics));
  assert.equal(sum(filled.map((one) => one.evicted_total)), 0, 'the rooms do not fit into history_bytes_max');
  const before = await Promise.all(nodes.map(sample));

  const began = performance.now();
  const last = await changes[name](stage);
  const living = stage.nodes.filter((one) => one.alive());
  const move_ms = await settled(living, copies) - began;
  const after = [...await Promise.all(living.map(sample)), last].filter(Boolean);

  const moved = (filled[2] ?? await historyMetrics(living[2])).rooms;
  const stride = Math.ceil(options.rooms / checked_count);
  await checkFilled(living, range(options.rooms).filter((n) => n % stride === 0), options.entries);
  for (const [i, one] of after.entries()) {
    const cpu_ms = one.cpu_ms - (before[i]?.cpu_ms ?? 0);
    printRow(name, moved, move_ms.toFixed(0), stage.nodes[i].name, cpu_ms, ...turnCells(before[i], one));
  }
}

console.log(`${options.rooms} rooms. The ratio is that of the longest turn to ${reference_ms} ms.`);
printRow('change of n2', 'rooms moved', 'move ms', 'node', 'CPU ms', 'lane ms', 'service ms', 'ratio');
for (const name of Object.keys(changes)) await runScene((stage) => measure(stage, name));
process.exit();
