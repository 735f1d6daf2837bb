// One run: a fresh server under one workload.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isAlive, until } from '../../../lib/launcher.mjs';
import { sum } from '../../lib/figures.mjs';
import { launch } from '../../lib/launch.mjs';
import { childrenOf, memoryBytes, threadMicroseconds, withDescendants } from '../../lib/processes.mjs';
import { argumentsOf, flawsOf, generate } from '../trial.mjs';

const release_ms = 300;

function memoryOf(pids) {
  const kilobytes = (field) => sum(pids.map((pid) => memoryBytes(pid, field, 'smaps_rollup'))) / 1000;
  return kilobytes('Pss_Anon') + kilobytes('Pss_Shmem');
}

/** Runs the generator, and throws unless all has arrived. Calls `onSample` for each of its samples after the warm-up. */
async function applyLoad(row, stage, onSample = () => {}) {
  const onPhase = (phase) => phase === 'measuring' && onSample();
  const result = await generate(stage.generator, argumentsOf(row, stage), row.warm_up + row.seconds, onPhase);
  const flaws = flawsOf(result, row.scenario === 'idle' ? row.clients : result.sent * (row.receivers ?? 1));
  assert.ok(flaws.length === 0, flaws.join(', '));
  return result;
}

/** The generator takes a sample each second. Both figures cover the time from its first sample after the warm-up to its last. */
async function measureCpu(row, stage) {
  const readings = [];
  const read = () => readings.push(stage.apps.map((pid) => threadMicroseconds(pid, pid)));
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
  const figures = { growth: (after - before) / row.clients };
  return { figures, before, after, result };
}

/** Returns `figures` with the generator's `result`, or a `flaw`. */
export async function trial(server, row, { generator, certificate }) {
  const started = [];
  const run = async (command, env) => {
    started.unshift(await launch(command, { ...env, TLS_CERT: row.tls ? certificate : '' }));
    return started[0];
  };
  const allPids = () => withDescendants(started.map((one) => one.pid));
  try {
    const startUnderRun = row.countsPrimary ? server.startUnderRun : undefined;
    const ports = await (row.workers ? server.startWorkers(run, row.workers) : (startUnderRun ?? server.start)(run));
    const stage = { generator, certificate, ports };
    // Once some clients have connected, all processes exist and have loaded their code.
    await applyLoad({ ...row, scenario: 'idle', clients: 10, args: [], warm_up: 0, seconds: 0.1 }, stage);
    stage.apps = row.workers || startUnderRun ? childrenOf([started[0].pid]) : [started[0].pid];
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
