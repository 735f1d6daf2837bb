// The benchmark that run.sh starts. The table goes to stdout, and progress to stderr.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { nodeVersions, outputOf, root } from '../servers.mjs';
import { threeDigits } from '../tables.mjs';
import { rowsOf } from './rows.mjs';
import { startServer } from './server.mjs';
import { markdownOf } from './table.mjs';
import { applyLoad, trial } from './trial.mjs';
import { roundsPerMillisecond } from './work.mjs';

const usage = `Usage: tests/bench/compare/affinity/run.sh [OPTIONS] [ROW...]

  --repetitions N       (5)
  --warm-up SECONDS     of load before a server's first run (2; twice that in echo-rate, 4 times in the connects)
  --seconds SECONDS     of measured load in a run (1.3)
  --node-flags='A B'    for the workers, such as --cpu-prof
  --raw FILE            writes each run's result, as lines of JSON
  --gossamer FILE       the program, with its addon beside it (build/release/gateway/gossamer)
  --generator FILE      the program that generates the load (the same)

Exit codes: 0 complete, also if a target is missed; 1 a run failed; 2 could not run.
`;

function settingsOf(args) {
  const defaults = {
    repetitions: '5', 'warm-up': '2', seconds: '1.3', 'node-flags': '', raw: '', generator: '',
    gossamer: path.join(root, 'build/release/gateway/gossamer'),
  };
  const options = Object.fromEntries(Object.entries(defaults).map(([name, value]) => [name, { type: 'string', default: value }]));
  const { values, positionals } = parseArgs({
    args, allowPositionals: true, options: { ...options, help: { type: 'boolean', short: 'h' } },
  });
  const number = (name, least) => {
    const value = Number(values[name]);
    if (!Number.isFinite(value) || value < least) throw new Error(`--${name} must be a number, at least ${least}`);
    return value;
  };
  return {
    help: values.help, rows: positionals, raw: values.raw, node_flags: values['node-flags'].split(' ').filter(Boolean),
    repetitions: Math.floor(number('repetitions', 1)), warm_up: number('warm-up', 0.1), seconds: number('seconds', 0.1),
    program: path.resolve(values.gossamer), generator: path.resolve(values.generator || values.gossamer),
  };
}

/** The variants take turns, and each repetition begins with another one. A variant that does not start or warm up has no turn. */
async function measure(row, settings) {
  const runs = [];
  function record(variant, outcome) {
    runs.push({ row: row.key, variant: variant.name, ...outcome });
    const text = outcome.flaw ?? `${threeDigits(outcome.figures.cost)} us, ${threeDigits(outcome.figures.rate)} a second`;
    console.error(`${row.key}, ${variant.name}: ${text}`);
    if (settings.raw) fs.appendFileSync(settings.raw, `${JSON.stringify(runs.at(-1))}\n`);
  }
  const entrants = [];
  for (const variant of row.variants) {
    let server;
    try {
      server = await startServer(row, variant, settings);
      await applyLoad(row, server, settings.generator, row.warm_up);
      entrants.push({ variant, server });
    } catch (error) {
      record(variant, { flaw: error.message });
      await server?.stop();
    }
  }
  for (let i = 0; i < settings.repetitions; i++) {
    for (const turn of entrants.keys()) {
      const { variant, server } = entrants[(i + turn) % entrants.length];
      record(variant, await trial(row, server, settings).catch((error) => ({ flaw: error.message })));
    }
  }
  await Promise.all(entrants.map(({ server }) => server.stop()));
  return runs;
}

async function main() {
  const settings = settingsOf(process.argv.slice(2));
  const all_rows = rowsOf(settings);
  if (settings.help) {
    console.log(`${usage}\nRows:\n${all_rows.map((row) => `  ${row.key.padEnd(20)}${row.label}`).join('\n')}`);
    return 0;
  }
  const unknown = settings.rows.find((key) => !all_rows.some((row) => row.key === key));
  if (unknown !== undefined) throw new Error(`there is no row "${unknown}": see --help`);
  const rows = all_rows.filter((row) => settings.rows.length === 0 || settings.rows.includes(row.key));
  const missing = [settings.program, settings.generator].find((file) => !fs.existsSync(file));
  if (missing) throw new Error(`${missing} is missing: build the preset release`);
  if (settings.raw) fs.writeFileSync(settings.raw, '');
  const { program, repetitions, warm_up, seconds } = settings;
  console.log(`${os.cpus()[0].model}, ${nodeVersions()}, ${outputOf(program, ['--version']).split('\n')[0]}.`);
  console.log(`Medians and ranges, with \`--repetitions ${repetitions} --warm-up ${warm_up} --seconds ${seconds}\`.`);
  const runs = [];
  for (const row of rows) {
    runs.push(...await measure(row, { ...settings, work_rounds: row.has_work ? roundsPerMillisecond() : 0 }));
  }
  console.log(`\n${markdownOf(rows, runs)}`);
  return runs.some((run) => run.flaw) ? 1 : 0;
}

// Leaving by `exit` ends the servers and the generator.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(128 + os.constants.signals[signal]));
process.exitCode = await main().catch((error) => {
  console.error(error.message);
  return 2;
});
