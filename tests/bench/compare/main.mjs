// The comparison that run.sh starts. Tables go to stdout, and progress to stderr.
import os from 'node:os';
import path from 'node:path';
import { cannotRun, choose, helpList, interleave, requirePrograms, required, runLog, startBenchmark } from '../lib/driver.mjs';
import * as option from '../lib/options.mjs';
import { whole } from '../lib/tables.mjs';
import { connectionsMax, sectionsOf } from './sections.mjs';
import { makeCertificate, prepareAll, serversOf } from './servers.mjs';
import { kernelText, markdownOf, tablesOf } from './tables.mjs';
import { trial } from './trial.mjs';

const file_limit = Number(process.env.FILE_LIMIT) || cannotRun('start this with run.sh');
const sectionsFor = (values) =>
  sectionsOf({ ...values, most: Math.min(connectionsMax(file_limit), Math.floor(values.max_clients / 10) * 10) });

const settings = startBenchmark({
  servers: option.names('', 'of gossamer, ws, uws, socketioxide and redis (all)'),
  repetitions: option.count(3),
  'warm-up': option.seconds(0.5, 'of load that is not measured; twice that in crowd, four times in latency', 0),
  seconds: option.seconds(2, 'of measured load; 1.5 times that in crowd, twice in latency'),
  hold: option.seconds(3, 'for which idle clients stay', 3),
  'max-clients': option.count(10_000_000, 'of any row, as far as the file limit allows', 100),
  ...option.comparison,
  gossamer: { ...option.comparison.gossamer, meaning: 'the generator' },
  conformance: option.file(path.join(option.root, 'build/release/examples/conformance/conformance'), 'the server'),
}, {
  operands: '[SECTION or ROW...]',
  help: (values) => helpList('Sections and their rows',
    sectionsFor(values).map(({ key, loads }) => [key, loads.map((load) => load.key).join(' ')])),
});

/** The sections that the arguments ask for, with only the chosen loads and servers. */
function chosenSections() {
  const sections = sectionsFor(settings);
  const servers = serversOf(settings.conformance);
  const parts = choose(sections.flatMap((section) => [section, ...section.loads]), settings.operands, 'section or row');
  const entrants = choose(Object.values(servers).flat(), settings.servers, 'server');
  return sections.map((section) => ({
    ...section,
    loads: section.loads.filter((load) => parts.includes(section) || parts.includes(load)),
    servers: servers[section.servers].filter((server) => entrants.includes(server)),
  })).filter((section) => section.loads.length > 0 && section.servers.length > 0);
}

/** Prints the tables of a section. Returns whether they are without flaws. */
function report(section, runs) {
  const runsOf = (load, server) => runs.filter((run) => run.row === load.key && (!server || run.server === server.key));
  const tables = tablesOf(section.loads, section.servers, runsOf);
  for (const table of tables) console.log(`\n${markdownOf(table)}`);
  for (const load of section.loads.filter((one) => one.shows_kernel)) console.log(`\n${kernelText(runsOf(load))}`);
  return tables.every(({ rows }) => rows.every(({ cells }) => cells.every((cell) => !cell.flaw)));
}

const plan = chosenSections();
if (plan.length === 0) cannotRun('these servers have none of these rows');
requirePrograms([settings.gossamer, settings.conformance]);
const { runs, record } = runLog(settings.raw);
const certificate = required(makeCertificate);
console.log(`${os.cpus()[0].model}, at most ${whole(file_limit)} open files a process.\n`);
console.log(prepareAll([...new Set(plan.flatMap((section) => section.servers))]));
for (const section of plan) {
  for (const load of section.loads) {
    await interleave(section.servers.filter((server) => !server.obstacle), settings, async (server, progress) => {
      console.error(`${load.key}, ${server.name}, ${progress}`);
      const run = await trial(server, load, { generator: settings.gossamer, certificate });
      if (run.flaws.length > 0) console.error(`  ${run.flaws.join(', ')}\n  ${run.command ?? ''}`);
      record({ row: load.key, server: server.key, ...run });
    });
  }
  if (!report(section, runs)) process.exitCode = 1;
}
