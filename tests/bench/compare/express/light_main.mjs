// The comparison that light.sh starts. The table goes to stdout, and progress to stderr.
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { choose, helpList, interleave, requirePrograms, required, runLog, startBenchmark } from '../../lib/driver.mjs';
import * as option from '../../lib/options.mjs';
import { cpuMicroseconds } from '../../lib/processes.mjs';
import { markdownTable, threeDigits, whole } from '../../lib/tables.mjs';
import { prepareNodeCluster } from '../servers.mjs';
import { Load, rows as allRows } from './light_load.mjs';
import { packageOption, serversOf, withServers } from './servers.mjs';
import { pairedCell, workersTitle } from './table.mjs';

/** The nodes adapt to the mix of joins and broadcasts within this time. */
const lead_seconds = 8;
const idle_seconds = 3;
const tail_ms = 150;

const settings = startBenchmark({
  workers: option.counts('1,3,16'),
  repetitions: option.count(5),
  seconds: option.seconds(2, 'of measured load in each repetition'),
  'warm-up': option.count(3, 'seconds\' worth of each row\'s operations for each worker, at full speed', 0),
  rest: option.count(30, 'seconds before the idle cost is measured', 0),
  ...option.comparison,
  ...packageOption,
}, { operands: '[ROW...]', help: () => helpList('Rows', allRows.map((row) => [row.key, row.label])) });
const rows = choose(allRows, settings.operands, 'row');
const serversWith = (env) => serversOf({ ...settings, node_flags: [] }, path.join(import.meta.dirname, 'light_app.mjs'), env);
const servers = serversWith({}).filter((server) => server.startWorkers);
const filteringServer = { ...serversWith({ GOSSAMER_CLUSTER_FILTER_BY_ROOM: 'true' }).at(-1), key: 'filtering' };
requirePrograms([settings.gossamer]);
const { record } = runLog(settings.raw);

/** @typedef {{ key: string, load: Load, pids: number[] }} Subject */

/** Returns the CPU time of the subject during the work, the time that has passed, and the work's result. */
async function spend(subject, work) {
  const [before, began] = [cpuMicroseconds(subject.pids), performance.now()];
  const count = await work();
  return { count, cpu_us: cpuMicroseconds(subject.pids) - before, seconds: (performance.now() - began) / 1000 };
}

/** Begins the row's operations at even intervals, and returns their number when all have ended. */
async function applyLoad({ load }, row, seconds) {
  const began = performance.now();
  const count = Math.ceil(row.rate * seconds);
  await Promise.all(Array.from({ length: count }, async (_, index) => {
    await sleep(began + 1000 * index / row.rate - performance.now());
    await row.operate(load, index);
  }));
  await load.awaitDeliveries();
  await sleep(tail_ms);
  return count;
}

async function warmUp({ load }, row, count) {
  let next = 0;
  await Promise.all(Array.from({ length: 50 }, async () => {
    while (next < count) await row.operate(load, next++);
  }));
}

/** Returns the samples of each row for each subject, and each subject's idle cost in microseconds a second. */
async function measure(subjects, worker_count) {
  for (const row of rows) {
    await Promise.all(subjects.map((subject) => warmUp(subject, row, row.rate * settings.warm_up * worker_count)));
  }
  const samples = [];
  for (const row of rows) {
    await Promise.all(subjects.map((subject) => applyLoad(subject, row, lead_seconds)));
    samples.push(await interleave(subjects, settings, async (subject, progress) => {
      const sample = await spend(subject, () => applyLoad(subject, row, settings.seconds));
      console.error(`${worker_count} workers, ${row.key}, ${subject.key}, ${progress}: ${whole(sample.cpu_us)} us`);
      record({ workers: worker_count, row: row.key, server: subject.key, ...sample });
      return sample;
    }));
  }
  await sleep(1000 * settings.rest);
  const idle_rates = await Promise.all(subjects.map(async (subject) => {
    const rates = [];
    while (rates.length < 2 * settings.repetitions) {
      const { cpu_us, seconds } = await spend(subject, () => sleep(1000 * idle_seconds));
      rates.push(cpu_us / seconds);
    }
    return Math.min(...rates);
  }));
  return { samples, idle_rates };
}

/** Returns the table's columns for this number of workers, one for each setting of gossamer. Each begins with its title. */
function columnsOf(worker_count) {
  return withServers(worker_count > 1 ? [...servers, filteringServer] : servers, worker_count, async (started) => {
    const subjects = started.map(({ key, ports, pids }) => ({ key, pids, load: new Load(ports) }));
    try {
      for (const { load } of subjects) await load.start();
      const { samples, idle_rates } = await measure(subjects, worker_count);
      const costsOf = (bySubject, i) => bySubject[i]
        .map(({ cpu_us, seconds, count }) => (cpu_us - seconds * idle_rates[i]) / count);
      return subjects.map(({ key }, i) => [
        `${workersTitle(worker_count)}${key === 'gossamer' ? '' : `, ${key}`}`,
        ...samples.map((bySubject) => pairedCell(costsOf(bySubject, i), costsOf(bySubject, 0))),
        [i, 0].map((index) => threeDigits(idle_rates[index] / worker_count / 1000)).join(' / '),
      ]).slice(1);
    } finally {
      for (const { load } of subjects) load.stop();
    }
  });
}

console.log(required(() => `${os.cpus()[0].model}, ${prepareNodeCluster()}, ${servers.at(-1).prepare()}.\n`));
const columns = [];
for (const worker_count of settings.workers) columns.push(...await columnsOf(worker_count));
const labels = [...rows.map((row) => row.label), 'an idle worker, ms a second'];
const [head, ...body] = ['Operation', ...labels].map((label, i) => [label, ...columns.map((column) => column[i])]);
console.log(markdownTable(head, body));
