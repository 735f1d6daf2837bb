// The comparison that run.sh starts. The table goes to stdout, and progress to stderr.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { makeCertificate, nodeVersions, prepareNodeCluster, root, versionOf } from '../servers.mjs';
import { threeDigits } from '../tables.mjs';
import { rowsOf } from './rows.mjs';
import { serversOf } from './servers.mjs';
import { markdownOf } from './table.mjs';
import { trial } from './trial.mjs';

const usage = `Usage: tests/bench/compare/express/run.sh [OPTIONS] [ROW...]

  --servers A,B         of ws, uws and gossamer (all)
  --repetitions N       (3)
  --warm-up SECONDS     the least load that is not measured (1; 3 times that in workers, 4 times in connect)
  --seconds N           whole seconds of measured load (2; twice that in connect)
  --max-clients N       of any row, at least 10 (5000)
  --node-flags='A B'    for the application's processes, such as --cpu-prof
  --raw FILE            writes each run's result, as lines of JSON
  --gossamer FILE       the program, with its addon beside it (build/release/gateway/gossamer)
  --generator FILE      the program that generates the load (the same)

Exit codes: 0 complete, also if a target is missed; 1 a run failed or a server is missing; 2 could not run.
`;

function settingsOf(args) {
  const defaults = {
    servers: '', repetitions: '3', 'warm-up': '1', seconds: '2', 'max-clients': '5000', 'node-flags': '', raw: '', generator: '',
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
    help: values.help, rows: positionals, servers: values.servers.split(',').filter(Boolean), raw: values.raw,
    repetitions: Math.floor(number('repetitions', 1)), warm_up: number('warm-up', 0), seconds: Math.floor(number('seconds', 1)),
    most: Math.floor(number('max-clients', 10) / 10) * 10, node_flags: values['node-flags'].split(' ').filter(Boolean),
    program: path.resolve(values.gossamer), generator: path.resolve(values.generator || values.gossamer),
  };
}

function choose(all, keys, what) {
  const unknown = keys.find((key) => !all.some((one) => one.key === key));
  if (unknown !== undefined) throw new Error(`there is no ${what} "${unknown}": see --help`);
  return all.filter((one) => (keys.length === 0 ? !one.is_extra : keys.includes(one.key)));
}

/** Sets the `obstacle` of each server that cannot run, and returns the text that says what is compared. */
function prepare(rows, servers, { repetitions, warm_up, seconds, most, node_flags }) {
  const needs_redis = rows.some((row) => row.workers) && servers.some(({ key }) => key === 'ws');
  const lines = servers.map((server) => {
    try {
      return `- ${server.name}: ${server.prepare()}`;
    } catch (error) {
      server.obstacle = error.message;
      return `- ${server.name}: **not run**, ${error.message}`;
    }
  });
  const options = ['--repetitions', repetitions, '--warm-up', warm_up, '--seconds', seconds, '--max-clients', most];
  if (node_flags.length > 0) options.push(`--node-flags='${node_flags.join(' ')}'`);
  return [
    `${os.cpus()[0].model}, ${needs_redis ? prepareNodeCluster() : nodeVersions()}, Express ${versionOf('express')}.`,
    `Medians and ranges, with \`${options.join(' ')}\`.`, '', ...lines,
  ].join('\n');
}

/** The servers take turns, and each repetition begins with another one. */
async function measure(row, servers, settings) {
  const able = servers.filter((server) => !server.obstacle && (!row.workers || server.startWorkers));
  const runs = [];
  for (let i = 0; i < settings.repetitions; i++) {
    for (const turn of able.keys()) {
      const server = able[(i + turn) % able.length];
      const run = { row: row.key, server: server.key, ...await trial(server, row, settings) };
      const outcome = run.flaw ?? Object.entries(run.figures).map(([name, value]) => `${name} ${threeDigits(value)}`).join(', ');
      console.error(`${row.key}, ${server.name}, run ${i + 1} of ${settings.repetitions}: ${outcome}`);
      if (settings.raw) fs.appendFileSync(settings.raw, `${JSON.stringify(run)}\n`);
      runs.push(run);
    }
  }
  return runs;
}

async function main() {
  const settings = settingsOf(process.argv.slice(2));
  if (settings.help) {
    const names = rowsOf(settings).map((row) => `  ${row.key.padEnd(16)}${row.label}${row.is_extra ? ' (only if named)' : ''}`);
    console.log(`${usage}\nRows:\n${names.join('\n')}`);
    return 0;
  }
  const rows = choose(rowsOf(settings), settings.rows, 'row');
  const servers = choose(serversOf(settings), settings.servers, 'server');
  if (!fs.existsSync(settings.generator)) throw new Error(`${settings.generator} is missing: build the preset release`);
  if (settings.raw) fs.writeFileSync(settings.raw, '');
  const certificate = makeCertificate();
  console.log(prepare(rows, servers, settings));
  const runs = [];
  for (const row of rows) runs.push(...await measure(row, servers, { ...settings, certificate }));
  if (runs.length === 0) throw new Error('none of these servers can run these rows');
  console.log(`\n${markdownOf(rows, servers, runs)}`);
  return runs.some((run) => run.flaw) || servers.some((server) => server.obstacle) ? 1 : 0;
}

// Leaving by `exit` ends the servers and the generator.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(128 + os.constants.signals[signal]));
process.exitCode = await main().catch((error) => {
  console.error(error.message);
  return 2;
});
