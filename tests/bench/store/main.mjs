// Measures the store against its database alone. README.md has the method.
//
//   node main.mjs [ROW...] [--rounds N] [--seconds N] [--entries N] [--clients N] [--nodes N] [--lanes N]
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { runScene } from '../../clients/backend/lib.mjs';
import { select } from '../../cluster/lib/select.mjs';
import { databases } from './databases.mjs';
import { rows, smallRoom } from './rows.mjs';

const defaults = { rounds: 3, seconds: 2, entries: 1_000_000, clients: 10_000, nodes: 3, lanes: 1 };
const steps = { entries: 10 * smallRoom, clients: 100 };
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(Object.entries(defaults).map(([name, value]) => [name, { type: 'string', default: `${value}` }])),
});
const options = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Number(value)]));
for (const [name, value] of Object.entries(options)) {
  const step = steps[name] ?? 1;
  assert.ok(value > 0 && value % step === 0, `--${name} takes ${step}, ${2 * step}, ${3 * step} and so on`);
}
assert.ok(process.env.GOSSAMER_PROGRAM, 'set GOSSAMER_PROGRAM');
assert.ok(!spawnSync('wrk', ['--version']).error, 'install wrk');
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));

function print(name, { what, value, least, most, detail }) {
  const [target, isMet] = least ? [`>= ${least}`, value >= least] : [`<= ${most}`, value <= most];
  const figure = value.toFixed(Number.isInteger(value) ? 0 : 2);
  console.log(name.padEnd(20), what.padEnd(35), figure.padStart(6), ` ${target}`.padEnd(9), isMet ? 'met   ' : 'MISSED', detail);
}

const cases = Object.fromEntries(Object.keys(databases).flatMap((kind) =>
  Object.keys(rows).map((row) => [`${kind}_${row}`, { kind, row }])));
for (const name of new Set(select(cases, positionals))) {
  const { kind, row } = cases[name];
  await runScene(async (stage) => {
    const database = await databases[kind](stage, { countsQueries: row === 'returns' });
    for await (const figure of rows[row](stage, database, options)) print(name, figure);
    await Promise.all(stage.nodes.map((node) => node.stop('SIGKILL')));
  });
}
process.exit();
