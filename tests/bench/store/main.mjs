// Measures the store against its database alone. README.md has the method.
//
//   node main.mjs [ROW...] [--rounds N] [--seconds N] [--entries N] [--clients N] [--nodes N] [--lanes N]
import { spawnSync } from 'node:child_process';
import { runScene } from '../../backend/lib.mjs';
import { select } from '../../lib/select.mjs';
import { readOptions } from '../history/lib.mjs';
import { cannotRun } from '../lib/driver.mjs';
import { printRow } from '../lib/tables.mjs';
import { databases } from './databases.mjs';
import { rows, smallRoom } from './rows.mjs';

const options = readOptions({ rounds: 3, seconds: 2, entries: 1_000_000, clients: 10_000, nodes: 3, lanes: 1 }, '[ROW...]');
for (const [name, step] of Object.entries({ entries: 10 * smallRoom, clients: 100 })) {
  if (options[name] % step !== 0) cannotRun(`--${name} must be a multiple of ${step}`);
}
if (spawnSync('wrk', ['--version']).error) cannotRun('install wrk');

const print = (name, { what, value, detail }) =>
  printRow(name.padEnd(21), what.padEnd(35), value.toFixed(Number.isInteger(value) ? 0 : 2), `   ${detail}`);

const cases = Object.fromEntries(Object.keys(databases).flatMap((kind) =>
  Object.keys(rows).map((row) => [`${kind}_${row}`, { kind, row }])));
for (const name of new Set(select(cases, options.operands))) {
  const { kind, row } = cases[name];
  await runScene(async (stage) => {
    const database = await databases[kind](stage, { countsQueries: row === 'returns' });
    for await (const figure of rows[row](stage, database, options)) print(name, figure);
    await Promise.all(stage.nodes.map((node) => node.stop('SIGKILL')));
  });
}
process.exit();
