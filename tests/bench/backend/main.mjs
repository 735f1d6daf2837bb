// The comparison that run.sh starts. The table goes to stdout, and progress to stderr.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { median } from '../median.mjs';
import { rowsOf, slow_ms } from './rows.mjs';
import { servers } from './servers.mjs';
import { Trial } from './trial.mjs';

const slow_share_max = 0.05;

function settingsOf(is_quick) {
  const number = (name, full, quick) => {
    const value = Number(process.env[name] ?? (is_quick ? quick : full));
    if (!Number.isFinite(value) || value <= 0) throw new Error(`${name} must be a number above 0`);
    return value;
  };
  return {
    repetitions: Math.ceil(number('REPETITIONS', 3, 1)),
    warm_up: number('WARM_UP', 1, 0.3), seconds: number('SECONDS_EACH', 6, 1),
    idle_clients: Math.ceil(number('IDLE_CLIENTS', 5000, 1000)), idle_seconds: number('IDLE_SECONDS', 2, 0.3),
  };
}

const figure = (value) => (value >= 99.95 ? Math.round(value).toLocaleString('en-US') : value.toFixed(1));
const isBehind = (run) => run.slow > slow_share_max;

/** Returns the runs of each server. They take turns, so that a slow minute of the machine hits both alike. */
async function measure(row, repetitions, folder) {
  const runs = new Map(servers.map((server) => [server, []]));
  for (let i = 1; i <= repetitions; i++) {
    for (const server of i % 2 === 1 ? servers : [...servers].reverse()) {
      const run = await new Trial(server, row.nodes).run(row.measure, folder);
      const note = isBehind(run) ? `, ${Math.round(run.slow * 100)}% slow` : '';
      console.error(`${row.key}, ${server.name}, run ${i} of ${repetitions}: ${figure(run.value)}${note}`);
      runs.get(server).push(run);
    }
  }
  return [...runs.values()];
}

function cellOf(runs) {
  const values = runs.map((run) => run.value);
  const range = runs.length > 1 ? ` (${figure(Math.min(...values))}–${figure(Math.max(...values))})` : '';
  return `${figure(median(values))}${range}${runs.some(isBehind) ? ' †' : ''}`;
}

function print(results, { repetitions }) {
  const lines = [['', ...servers.map((server) => server.name), 'ratio', 'target'], ['---', '---:', '---:', '---:', '---']];
  for (const { row, sides } of results) {
    const [ours, theirs] = sides.map((runs) => median(runs.map((run) => run.value)));
    const verdict = ours <= row.target * theirs ? 'met' : '**missed**';
    lines.push([row.label, ...sides.map(cellOf), (ours / theirs).toFixed(2), `at most ${row.target.toFixed(1)}: ${verdict}`]);
  }
  const runs = repetitions > 1 ? `Medians and ranges of ${repetitions} runs` : 'One run';
  console.log(`${os.cpus()[0].model}, Centrifugo ${process.env.PEER_VERSION}. ${runs}.\n`);
  console.log(lines.map((line) => `| ${line.join(' | ')} |`).join('\n'));
  if (results.some(({ sides }) => sides.flat().some(isBehind))) {
    console.log(`\n† In a run, over ${slow_share_max * 100}% of the operations took more than ${slow_ms} ms.`);
  }
}

async function main() {
  if (!process.env.CENTRIFUGO) throw new Error('start this with run.sh');
  const { values, positionals } = parseArgs({ allowPositionals: true, options: { quick: { type: 'boolean' } } });
  const settings = settingsOf(values.quick);
  const rows = rowsOf(settings);
  const keys = rows.map((row) => row.key);
  const unknown = positionals.find((key) => !keys.includes(key));
  if (unknown !== undefined) throw new Error(`there is no row "${unknown}", only ${keys.join(', ')}`);

  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'backend-'));
  process.once('exit', () => fs.rmSync(folder, { recursive: true }));
  const results = [];
  for (const row of rows.filter(({ key }) => positionals.length === 0 || positionals.includes(key))) {
    results.push({ row, sides: await measure(row, settings.repetitions, folder) });
  }
  print(results, settings);
}

// Leaving by `exit` ends the server, and the load of a run that has failed.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(128 + os.constants.signals[signal]));
await main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
