// One run: a fresh server under one workload.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isAlive, until } from '../../../cluster/lib/launcher.mjs';
import { launch } from '../launch.mjs';
import { flawsOf, generate } from '../trial.mjs';

const release_ms = 300;

export const sum = (values) => values.reduce((all, value) => all + value, 0);

/** Returns an empty text if the process has ended. */
function procFile(pid, name) {
  try {
    return fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}

const childrenOf = (parents) => fs.readdirSync('/proc').map(Number).filter(Boolean)
  .filter((pid) => parents.includes(Number(procFile(pid, 'stat').split(') ').at(-1).split(' ')[1])));

export const withDescendants = (pids) => (pids.length === 0 ? [] : [...pids, ...withDescendants(childrenOf(pids))]);

const mainThreadMicroseconds = (pid) => parseInt(procFile(pid, `task/${pid}/schedstat`), 10) / 1000;

function memoryOf(pids) {
  const texts = pids.map((pid) => procFile(pid, 'smaps_rollup'));
  const kilobytes = (name) => 1.024 * sum(texts.map((text) => Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(text)?.[1])));
  return { whole: kilobytes('Pss'), data: kilobytes('Pss_Anon') + kilobytes('Pss_Shmem') };
}

/** Runs the generator, and throws unless all has arrived. Calls `onSample` for each of its samples after the warm-up. */
async function applyLoad(row, { ports, pids = [], generator, certificate }, onSample = () => {}) {
  const args = [
    'bench', row.scenario, ...ports.map((port) => `${row.tls ? 'https' : 'http'}://127.0.0.1:${port}`), ...row.args,
    '--clients', row.clients, '--transport', row.transport, '--warm-up', row.warm_up, '--duration', row.seconds,
    ...row.tls ? ['--ca-file', certificate, '--tls-groups', 'X25519'] : [], ...pids.flatMap((pid) => ['--pid', pid]), '--json',
  ].map(String);
  const result = await generate(generator, args, row.warm_up + row.seconds, (phase) => phase === 'measuring' && onSample());
  const flaws = flawsOf(result);
  const expected = row.scenario === 'idle' ? row.clients : result.sent * (row.receivers ?? 1);
  if (result.completed !== expected) flaws.push(`${result.completed} of ${expected} operations were completed`);
  assert.ok(flaws.length === 0, flaws.join(', '));
  return result;
}

/** The generator takes a sample each second. Both figures cover the time from its first sample after the warm-up to its last. */
async function measureCpu(row, stage) {
  const readings = [];
  const read = () => readings.push(stage.apps.map(mainThreadMicroseconds));
  const result = await applyLoad({ ...row, seconds: row.seconds + 1.05 }, stage, read);
  const samples = result.samples.filter((sample) => sample.phase === 'measuring');
  assert.ok(samples.length > 1 && samples.length === readings.length, 'samples of the generator are missing');
  const integral = (rate) => sum(samples.slice(1).map((sample, i) => sample[rate] * (sample.at_seconds - samples[i].at_seconds)));
  const operations = integral('per_second');
  const main_threads = readings.at(-1).map((time, i) => (time - readings[0][i]) / operations);
  return { figures: { main: sum(main_threads), total: 1e6 * integral('server_cores') / operations }, main_threads, result };
}

async function measureMemory(row, stage) {
  const collect = () => stage.apps.filter(isAlive).forEach((pid) => process.kill(pid, 'SIGUSR2'));
  collect();
  await sleep(release_ms);
  const before = memoryOf(stage.pids);
  const readings = [];
  const result = await applyLoad({ ...row, warm_up: 0, seconds: row.seconds + 1.2 }, stage, () => {
    readings.push(memoryOf(stage.pids));
    collect();
  });
  const after = readings[row.seconds]; // A later reading may coincide with the clients' leaving.
  assert.ok(after, 'samples of the generator are missing');
  const figures = { growth: (after.data - before.data) / row.clients, whole: after.whole / row.clients };
  return { figures, before, after, result };
}

/** Returns `figures` with the generator's `result`, or a `flaw`. */
export async function trial(server, row, { generator, certificate }) {
  const started = [];
  const run = async (command, env) => {
    started.unshift(await launch(command, { ...env, TLS_CERT: row.tls ? certificate : '' }));
  };
  const allPids = () => withDescendants(started.map((one) => one.pid));
  try {
    const ports = await (row.workers ? server.startWorkers(run, row.workers) : server.start(run));
    const stage = { generator, certificate, ports };
    // Once some clients have connected, all processes exist and have loaded their code.
    await applyLoad({ ...row, scenario: 'idle', clients: 10, args: [], warm_up: 0, seconds: 0.1 }, stage);
    stage.apps = row.workers ? childrenOf([started[0].pid]) : [started[0].pid];
    stage.pids = allPids();
    assert.ok(childrenOf(stage.apps).length === server.children * stage.apps.length, 'the number of child processes is wrong');
    const found = await (row.scenario === 'idle' ? measureMemory : measureCpu)(row, stage);
    assert.ok(stage.pids.every(isAlive), 'a process of the server has ended early');
    assert.ok(Object.values(found.figures).every(Number.isFinite), 'nothing was measured');
    return { processes: stage.pids.length, ...found };
  } catch (error) {
    return { flaw: error.message };
  } finally {
    const pids = allPids();
    for (const one of started) await one.stop();
    await until(() => !pids.some(isAlive), 'the end of all processes of the server');
  }
}
