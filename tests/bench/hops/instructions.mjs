// Counts with callgrind the instructions that a service lane needs to receive one event of a burst from another node.
//
//   node tests/bench/hops/instructions.mjs [--lanes 1,32] [--kinds whisper,batch] [--bursts 10] [--keep FOLDER] PROGRAM...
//
// Each PROGRAM is a build of `gossamer`. `--keep` saves the service lane's profiles, for callgrind_annotate. README.md has the
// method. Exits with 1 if an event is lost, doubled or out of order.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { runScene } from '../../backend/lib.mjs';
import { patience_ms } from '../../lib/launcher.mjs';
import { cannotRun, requirePrograms, startBenchmark } from '../lib/driver.mjs';
import * as option from '../lib/options.mjs';
import { threadsOf } from '../lib/processes.mjs';
import { markdownTable, whole } from '../lib/tables.mjs';
import { flow_options, flows } from './clients.mjs';

const burst_size = 200;
const warm_up_bursts = 2;
const idle_ms = 2000;
const service_thread = 'gossamer-svc';

const { operands: programs, lanes: laneCounts, kinds, bursts, keep } = startBenchmark({
  lanes: option.counts([1, 32]), kinds: option.names('whisper,batch'), bursts: option.count(10), keep: option.file(''),
}, { operands: 'PROGRAM...' });
requirePrograms(programs);
if (!kinds.every((kind) => kind in flows)) cannotRun(`--kinds takes ${Object.keys(flows).join(', ')}`);

// Under callgrind a node is so slow that its peer could declare it down.
process.env.GOSSAMER_INTERNAL_TIMEOUT_FACTOR = '4';
const options = { ...flow_options, cluster_profile: 'wan' };

/** Starts a node under callgrind. `command(...words)` gives the answer to a monitor command. */
async function startProfiled(stage, lanes) {
  const { program, folder } = stage;
  const pipes = `--vgdb-prefix=${folder}/vgdb`;
  stage.program = stage.file('profiled.sh', '#!/bin/sh\nexec valgrind -q --tool=callgrind --instr-atstart=no --fair-sched=yes '
    + `--separate-threads=yes '${pipes}' '--callgrind-out-file=${folder}/profile' '${path.resolve(program)}'\n`);
  fs.chmodSync(stage.program, 0o700);
  const node = await stage.start({ ...options, lanes });
  stage.program = program;
  async function command(...words) {
    return (await promisify(execFile)('vgdb', [pipes, `--pid=${node.pid}`, ...words], { timeout: patience_ms })).stdout;
  }
  return Object.assign(node, { command });
}

/** Returns valgrind's number for the thread of the service lane. */
async function serviceThreadOf(node) {
  const threads = [...(await node.command('v.info', 'scheduler')).matchAll(/^Thread (\d+):.*\(lwpid (\d+)\)/gm)];
  const found = threads.find(([, , id]) => threadsOf(node.pid, service_thread).includes(id));
  assert.ok(found, `the node has no thread ${service_thread}`);
  return found[1];
}

/** Returns `profile(work)`, which gives the service lane's `instructions` during the work, its `ms`, and callgrind's `file`. */
async function profilerOf(stage, node) {
  const thread = (await serviceThreadOf(node)).padStart(2, '0');
  let dumps = 0;
  await node.command('instrumentation', 'on');
  return async (work) => {
    await node.command('zero');
    const began = performance.now();
    await work();
    const ms = performance.now() - began;
    await node.command('dump');
    const file = path.join(stage.folder, `profile.${++dumps}-${thread}`);
    return { instructions: Number(/^totals: (\d+)/m.exec(fs.readFileSync(file, 'utf8'))[1]), ms, file };
  };
}

/** Returns the instructions per event for each kind. */
async function measure(stage, lanes, name) {
  const source = await stage.start(options);
  const target = await startProfiled(stage, lanes);
  stage.after(() => Promise.all([source, target].map((node) => node.stop('SIGKILL'))));
  await stage.formed();
  const loads = [];
  for (const kind of kinds) {
    loads.push({ kind, flow: await flows[kind](stage, source, target, lanes) });
    await loads.at(-1).flow.pass(1); // A node closes an HTTP connection whose first request is late.
  }
  const profile = await profilerOf(stage, target);
  const figures = [];
  for (const { kind, flow } of loads) {
    const pass = async (count) => { for (let i = 0; i < count; i++) await flow.pass(burst_size); };
    await pass(warm_up_bursts);
    await sleep(500); // The nodes still confirm the warm-up.
    const idle = await profile(() => sleep(idle_ms));
    const busy = await profile(() => pass(bursts));
    figures.push((busy.instructions - idle.instructions * busy.ms / idle.ms) / (bursts * burst_size));
    if (keep) fs.copyFileSync(busy.file, path.join(keep, `${name}-${kind}-${lanes}-lanes.callgrind`));
  }
  return figures;
}

if (keep) fs.mkdirSync(keep, { recursive: true });
const names = programs.map((_, i) => `program ${i + 1}`);
const rows = [];
for (const lanes of laneCounts) {
  const columns = [];
  for (const [i, program] of programs.entries()) {
    console.error(`--lanes ${lanes}, ${program}`);
    process.env.GOSSAMER_PROGRAM = program;
    await runScene(async (stage) => { columns.push(await measure(stage, lanes, `program-${i + 1}`)); });
  }
  for (const [k, kind] of kinds.entries()) {
    const counts = columns.map((figures) => figures[k]);
    rows.push([kind, lanes, ...counts.map(whole), ...counts.slice(1).map((count) => (count / counts[0]).toFixed(2))]);
  }
}
console.log(`${programs.map((program, i) => `- ${names[i]}: ${program}`).join('\n')}\n`);
console.log(`Instructions of the receiving service lane per event, in bursts of ${burst_size}, with one member on each lane:\n`);
console.log(markdownTable(['event', 'lanes', ...names, ...names.slice(1).map((_, i) => `${i + 2} / 1`)], rows));
process.exit();
