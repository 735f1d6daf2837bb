// Draws the tables of `simulation --figures scale`, which it reads from the standard input.
//
//   simulation --figures scale | node tests/simulation/plot_scale.mjs > docs/scale.svg
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { plotOf } from './plot.mjs';

const loads = [
  { name: 'mixed', style: { colour: '#1f2328', dash: 'none' } },
  { name: 'connect', style: { colour: '#0072b2', dash: '8 4' } },
  { name: 'move', style: { colour: '#d55e00', dash: '10 3 2 3' } },
  { name: 'presence', style: { colour: '#9c4a8b', dash: '4 3' } },
  { name: 'notify', style: { colour: '#00805e', dash: '14 4' } },
  { name: 'idle', style: { colour: '#6e7781', dash: '2 3' } },
];

/** Makes an object of each row of a Markdown table, with the headings as its keys. */
function rowsOf(table) {
  const [headings, , ...rows] = table.trim().split('\n').map((line) => line.split('|').map((cell) => cell.trim()));
  return rows.map((cells) => Object.fromEntries(cells.map((cell, i) => [headings[i], cell])));
}

const [costs, heaps] = (await text(process.stdin)).split('\n\n').map(rowsOf);
assert.ok(heaps?.length, 'The input must be the output of `simulation --figures scale`.');

function panelOf(title, unit, series, valueOf) {
  const cellsOf = (heap) => series.map(({ name }) => ({ value: Number(valueOf(heap, name)) }));
  return { title, unit, series, rows: heaps.map((heap) => ({ x: Number(heap.nodes), cells: cellsOf(heap) })) };
}

const costPanel = (title, column) => panelOf(title, column, loads,
  ({ nodes }, load) => costs.find((row) => row.nodes === nodes && row.load === load)[column]);

process.stdout.write(plotOf([
  costPanel('CPU time of a node, without kernel and TLS', 'CPU ms/s'),
  costPanel('Writes of a node', 'writes/s'),
  costPanel('Bytes that a node sends', 'kB/s'),
  panelOf('Heap of a node after all loads', 'MB', loads.slice(0, 1), (heap) => heap['after all loads, MB']),
], { title: 'The costs of a node by the number of nodes', x_name: 'nodes', columns: 2 }));
