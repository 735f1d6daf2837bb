// The comparison that run.sh starts. The table goes to stdout, and progress to stderr.
import os from 'node:os';
import { cannotRun, choose, helpList, interleave, requirePrograms, required, runLog, startBenchmark } from '../../lib/driver.mjs';
import * as option from '../../lib/options.mjs';
import { makeCertificate, nodeVersions, prepareAll, prepareNodeCluster, versionOf } from '../servers.mjs';
import { rowsOf } from './rows.mjs';
import { packageOption, serversOf } from './servers.mjs';
import { markdownOf, outcomeText, summaryOf } from './table.mjs';
import { trial } from './trial.mjs';

const settings = startBenchmark({
  servers: option.names('', 'of ws, uws and gossamer (all)'),
  repetitions: option.count(5),
  'warm-up': option.seconds(1, 'the least load that is not measured; 3 times that in workers, 4 times in connect', 0),
  seconds: option.count(2, 'whole seconds of measured load; twice that in connect'),
  'max-clients': option.count(5000, 'of any row', 10),
  ...option.nodeApplication,
  ...packageOption,
}, {
  operands: '[ROW...]',
  help: (values) => helpList('Rows', rowsOf(values).map((row) => [row.key, row.label])),
});
const { repetitions, warm_up, seconds, max_clients, node_flags } = settings;
const generator = settings.generator || settings.gossamer;
const rows = choose(rowsOf(settings), settings.operands, 'row');
const servers = choose(serversOf(settings), settings.servers, 'server');

function heading() {
  const needs_redis = rows.some((row) => row.workers) && servers.some(({ key }) => key === 'ws');
  const options = ['--repetitions', repetitions, '--warm-up', warm_up, '--seconds', seconds, '--max-clients', max_clients];
  if (node_flags.length > 0) options.push(`--node-flags='${node_flags.join(' ')}'`);
  return `${os.cpus()[0].model}, ${needs_redis ? prepareNodeCluster() : nodeVersions()}, Express ${versionOf('express')}.\n`
    + `Medians and ranges, with \`${options.join(' ')}\`.`;
}

requirePrograms([generator]);
const { runs, record } = runLog(settings.raw);
const certificate = required(makeCertificate);
console.log(`${required(heading)}\n\n${prepareAll(servers)}`);
for (const row of rows) {
  const entrants = servers.filter((server) => !server.obstacle && (!row.workers || server.startWorkers));
  await interleave(entrants, { repetitions, rotates: true }, async (server, progress) => {
    const run = await trial(server, row, { generator, certificate });
    console.error(`${row.key}, ${server.name}, ${progress}: ${outcomeText(run)}`);
    record({ row: row.key, server: server.key, ...run });
  });
}
if (runs.length === 0) cannotRun('none of these servers can run these rows');
console.log(`\n${markdownOf(rows, servers, runs)}\n\n${summaryOf(rows, servers, runs)}`);
if (runs.some((run) => run.flaw) || servers.some((server) => server.obstacle)) process.exitCode = 1;
