// The comparison that run.sh starts. The table goes to stdout, and progress to stderr.
import os from 'node:os';
import { temporaryFolder } from '../../lib/launcher.mjs';
import { cannotRun, choose, helpList, interleave, readVariable, startBenchmark } from '../lib/driver.mjs';
import { median } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';
import { markdownTable, medianAndRange, threeDigits } from '../lib/tables.mjs';
import { rowsOf, slow_ms } from './rows.mjs';
import { servers } from './servers.mjs';
import { Trial } from './trial.mjs';

const slow_share_max = 0.05;

const isBehind = (run) => run.slow > slow_share_max;

const settingsOf = ({ quick }) => ({
  repetitions: readVariable('REPETITIONS', option.count(quick ? 1 : 3)),
  warm_up: readVariable('WARM_UP', option.seconds(quick ? 0.3 : 1)),
  seconds: readVariable('SECONDS_EACH', option.seconds(quick ? 1 : 6)),
  idle_clients: readVariable('IDLE_CLIENTS', option.count(quick ? 1000 : 5000)),
  idle_seconds: readVariable('IDLE_SECONDS', option.seconds(quick ? 0.3 : 2)),
});

const commandLine = startBenchmark({ quick: option.flag('one short repetition, which only shows that the benchmark works') }, {
  operands: '[ROW...]', help: (values) => helpList('Rows', rowsOf(settingsOf(values)).map((row) => [row.key, row.label])),
});
if (!process.env.CENTRIFUGO) cannotRun('start this with run.sh');
const settings = settingsOf(commandLine);
const { repetitions } = settings;
const folder = temporaryFolder();
const lines = [];
for (const row of choose(rowsOf(settings), commandLine.operands, 'row')) {
  const sides = await interleave(servers, { repetitions, rotates: true }, async (server, progress) => {
    const run = await new Trial(server, row.nodes).run(row.measure, folder);
    const note = isBehind(run) ? `, ${Math.round(run.slow * 100)}% slow` : '';
    console.error(`${row.key}, ${server.name}, ${progress}: ${threeDigits(run.value)}${note}`);
    return run;
  });
  const values = sides.map((runs) => runs.map((run) => run.value));
  const cells = sides.map((runs, i) => medianAndRange(values[i]) + (runs.some(isBehind) ? ' †' : ''));
  lines.push([row.label, ...cells, (median(values[0]) / median(values[1])).toFixed(2)]);
}
const table = markdownTable(['', ...servers.map((server) => server.name), 'ratio'], lines);
const method = repetitions > 1 ? `Medians and ranges of ${repetitions} runs` : 'One run';
console.log(`${os.cpus()[0].model}, Centrifugo ${process.env.PEER_VERSION}. ${method}.\n\n${table}`);
if (table.includes('†')) console.log(`\n† In a run, over ${slow_share_max * 100}% of the operations took over ${slow_ms} ms.`);
