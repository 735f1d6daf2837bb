// The comparison that operations.sh starts. The table goes to stdout, and progress to stderr.
import os from 'node:os';
import path from 'node:path';
import { choose, helpList, interleave, requirePrograms, required, runLog, startBenchmark } from '../../lib/driver.mjs';
import * as option from '../../lib/options.mjs';
import { costMeter } from '../../lib/processes.mjs';
import { markdownTable, whole } from '../../lib/tables.mjs';
import { prepareNodeCluster } from '../servers.mjs';
import { Load, rows as allRows } from './operations_load.mjs';
import { packageOption, serversOf, withServers } from './servers.mjs';
import { pairedCell, workersTitle } from './table.mjs';

const meter_times = { settle_ms: 3000, idle_ms: 2000, tail_ms: 100 };

const settings = startBenchmark({
  workers: option.counts('1,3'),
  repetitions: option.count(5),
  seconds: option.seconds(1, 'of measured load in each repetition'),
  'warm-up': option.seconds(2, 'of each row\'s load on each server; twice that for polling, connect and request', 0),
  ...option.comparison,
  ...packageOption,
}, { operands: '[ROW...]', help: () => helpList('Rows', allRows.map((row) => [row.key, row.label])) });
const rows = choose(allRows, settings.operands, 'row');
const app = path.join(import.meta.dirname, 'operations_app.mjs');
const [plainServer, , ourServer] = serversOf({ ...settings, node_flags: [] }, app);
const sharingServer = { key: 'ws on one port', startWorkers: plainServer.startSharing };
requirePrograms([settings.gossamer]);
const { record } = runLog(settings.raw);

/** Returns the row's cell. `sides` has ws and gossamer, each with its `load` and its meter `cost`. */
async function measure(row, sides, worker_count) {
  for (const { load } of sides) await load.apply(row, settings.warm_up * (row.warmsSlowly ? 2 : 1));
  const [plain, ours] = await interleave(sides, { ...settings, rotates: true }, async ({ key, load, cost }, progress) => {
    let count = 0;
    const cpu_us = await cost(async () => { count = await load.apply(row, settings.seconds); });
    console.error(`${workersTitle(worker_count)}, ${row.key}, ${key}, ${progress}: ${whole(cpu_us / count)} us`);
    record({ workers: worker_count, row: row.key, server: key, count, cpu_us });
    return cpu_us / count;
  });
  return pairedCell(ours, plain);
}

/** Returns the cell of each row. */
function columnOf(worker_count) {
  const servers = [plainServer, ourServer, ...worker_count > 1 && rows.some((row) => row.sharesPort) ? [sharingServer] : []];
  return withServers(servers, worker_count, async (subjects) => {
    const loads = subjects.map(({ ports }) => new Load(ports, worker_count));
    try {
      for (const load of loads.slice(0, 2)) await load.start(); // Without sticky sessions, ws serves only plain requests.
      const [plain, ours, sharing = plain] = await Promise.all(subjects.map(async ({ key, pids }, i) => (
        { key, load: loads[i], cost: await costMeter(pids, meter_times) })));
      const cells = [];
      for (const row of rows) {
        const sides = [row.sharesPort ? sharing : plain, ours];
        cells.push(worker_count < (row.workers_min ?? 1) ? '-' : await measure(row, sides, worker_count));
      }
      return cells;
    } finally {
      for (const load of loads) load.stop();
    }
  });
}

console.log(required(() => `${os.cpus()[0].model}, ${prepareNodeCluster()}, ${ourServer.prepare()}.\n`));
const columns = [];
for (const worker_count of settings.workers) columns.push(await columnOf(worker_count));
console.log(markdownTable(['Operation', ...settings.workers.map(workersTitle)],
  rows.map(({ label }, i) => [label, ...columns.map((column) => column[i])])));
