// One run: it starts a server, connects the clients, and measures a period without a reload and a period with one.
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { get, isAlive, patience_ms, until } from '../../../lib/launcher.mjs';
import { median, sum } from '../../lib/figures.mjs';
import { launch } from '../../lib/launch.mjs';
import { childrenOf, coarseCpuMicroseconds, withDescendants } from '../../lib/processes.mjs';
import { addClients, areConnected } from './clients.mjs';

// A period lasts for two ping intervals, so that it has two heartbeats of each client.
const period_ms = 50_000;
const period_event_count = 10;
const sample_ms = 50;

/** Returns the CPU time of these processes and their descendants. A process that ends counts up to its last sample. */
async function cpuSecondsDuring(roots, work) {
  const times = new Map();
  function sample(pids) {
    for (const pid of pids) times.set(pid, coarseCpuMicroseconds(pid) || times.get(pid) || 0);
    return sum([...times.values()]) / 1e6;
  }
  const start = sample(withDescendants(roots));
  const timer = setInterval(() => sample(times.keys()), sample_ms);
  await work().finally(() => clearInterval(timer));
  return sample(withDescendants(roots)) - start;
}

async function outcomeOf(clients, workers, event_count) {
  const pids = await Promise.all(clients.map(({ socket }) => socket.timeout(patience_ms).emitWithAck('worker')));
  const shares = workers.map((worker) => pids.filter((pid) => pid === worker).length);
  const away_seconds = clients.flatMap(({ absences }) => absences.map(({ ms }) => ms / 1000));
  const count = (test) => clients.filter(test).length;
  return {
    once_count: count(({ absences }) => absences.length === 1),
    recovered_count: count(({ absences }) => absences.every(({ has_recovered }) => has_recovered)),
    complete_count: count(({ numbers }) => numbers.length === event_count && new Set(numbers).size === event_count),
    imbalance: Math.max(...shares) / Math.min(...shares),
    median_away_seconds: median(away_seconds),
    longest_away_seconds: Math.max(...away_seconds),
  };
}

/** The last of `roots` is the primary. */
async function measure(port, roots, clients) {
  let event_count = 0;
  const broadcast = () => get(port, `/${++event_count}`);
  const period = () => Promise.all(Array.from({ length: period_event_count }, async (_, i) => {
    await sleep(i * period_ms / period_event_count);
    await Promise.all([broadcast(), sleep(period_ms / period_event_count)]);
  }));
  const quiet_seconds = await cpuSecondsDuring(roots, period);

  const primary = roots.at(-1);
  const predecessors = withDescendants(childrenOf([primary]));
  const reload_seconds = await cpuSecondsDuring(roots, async () => {
    process.kill(primary, 'SIGHUP');
    await period();
    await until(() => !predecessors.some(isAlive) && areConnected(clients), 'the end of the reload');
  });

  await broadcast();
  await until(() => clients.every(({ numbers }) => numbers.includes(event_count)), 'the last event');
  const outcome = await outcomeOf(clients, childrenOf([primary]), event_count);
  return { ...outcome, reload_seconds, extra_seconds: reload_seconds - quiet_seconds };
}

/**
 * `start(run, port)` starts the server's processes with `run(command, env)`, the primary last.
 * @param {{start: Function}} server @param {{clients: number, workers: number}} counts
 */
export async function trial({ start }, counts) {
  const [processes, clients, workers] = [[], [], new Set()];
  const port = await freePorts(1);
  try {
    await start(async (command, env) => processes.push(await launch(command, env)), port);
    await until(async () => workers.add((await get(port, '/')).body).size === counts.workers, 'an answer of each worker');
    await addClients(clients, counts.clients, port);
    return await measure(port, processes.map(({ pid }) => pid), clients);
  } finally {
    for (const { socket } of clients) socket.close();
    const pids = withDescendants(processes.map(({ pid }) => pid));
    for (const { stop } of processes.toReversed()) await stop();
    await until(() => !pids.some(isAlive), 'the end of all processes of the server');
  }
}
