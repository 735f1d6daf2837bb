// Disturbs clusters of real processes, each plan in a network namespace of its own, and checks what their clients have seen.
//
//   node nemesis.mjs [PLAN...] [--seeds N] [--rounds N] [--repeat N] [--jobs N] [--keep] [--busy] [--no-history] [--no-copies]
//
// GOSSAMER_PROGRAM is the `gossamer` program, and DOCUMENTS_BIN is tests/cluster/documents.
// Exits with 77 if it can make no namespace.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { within } from '../clients/lib/server.mjs';
import { unshare, whyUnavailable } from '../cluster/lib/network.mjs';
import { select } from '../cluster/lib/select.mjs';
import { patience_ms } from '../cluster/lib/wait.mjs';
import { violationsOf } from './checker/checker.mjs';
import { copiesPlans } from './lib/copies_plans.mjs';
import { historyPlans } from './lib/history_plans.mjs';
import { recoveryPlans } from './lib/recovery_plans.mjs';
import { scripted } from './lib/scripted.mjs';
import { planOf, runPlan } from './lib/seeded.mjs';
import { Trial } from './lib/trial.mjs';

const number = (value) => ({ type: 'string', default: String(value) });
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: number(20), rounds: number(5), repeat: number(1), jobs: number(3),
    keep: { type: 'boolean' }, busy: { type: 'boolean' }, inside: { type: 'string' },
    'no-history': { type: 'boolean' }, 'no-copies': { type: 'boolean' },
  },
});
const hasLogs = !values['no-history'];
const hasCopies = !values['no-copies'];
const plans = { ...scripted, ...recoveryPlans, ...hasLogs && historyPlans, ...hasCopies && copiesPlans };
for (let seed = 1; seed <= Number(values.seeds); seed++) {
  plans[`seed_${seed}`] = (trial) => runPlan(trial, planOf(seed, Number(values.rounds)));
}
const plan_ms = (5 + 2 * Number(values.rounds)) * patience_ms;

function summaryOf({ faults, boots, sessions, commands, queries, calls, gaps, publishes, streams }) {
  const deliveries = sessions.flatMap((session) => session.received);
  const recoveries = sessions.flatMap((session) => session.connections.slice(1));
  const got = streams.flatMap((stream) => stream.got);
  const lists = {
    'cuts and pauses': faults, boots, deliveries, recoveries, commands, queries, 'entity calls': calls, gaps, publishes,
    timers: calls.filter(({ isSet }) => isSet),
    'entries read': got.filter(({ isReset }) => !isReset), resets: got.filter(({ isReset }) => isReset),
  };
  return Object.entries(lists).map(([name, list]) => `${list.length} ${name}`).join(', ');
}

async function runHere(name) {
  const folder = mkdtempSync(path.join(tmpdir(), `gossamer-nemesis-${name}-`));
  const trial = new Trial(name, folder);
  Object.assign(trial.history, { isBusy: values.busy ?? false, hasLogs, hasCopies });
  const problems = [];
  await within(plan_ms, plans[name](trial).then(() => trial.finish()), name).catch((error) => problems.push(error.message));
  for (const [rule, found] of Object.entries(violationsOf(trial.history))) {
    problems.push(`${found.length} ${rule}:`, ...found.slice(0, 4).map((line) => `  ${line}`));
  }
  const passed = problems.length === 0;
  console.log(`${passed ? 'ok  ' : 'FAIL'} ${name}: ${summaryOf(trial.history)}, ${(performance.now() / 1000).toFixed(1)} s`);
  if (!passed) {
    const steps = readFileSync(path.join(folder, 'log.txt'), 'utf8').match(/^\S+ nemesis: .*|^.*: +(#\d+ 0x|SUMMARY: ).*/gm);
    console.log([...problems, ...steps].map((line) => `  ${line}`).join('\n'));
  }
  if (passed && !values.keep) {
    rmSync(folder, { recursive: true });
  } else {
    writeFileSync(path.join(folder, 'history.json'), JSON.stringify(trial.history));
    console.log(`  The log and the history are in ${folder}`);
  }
  return passed;
}

const children = new Set();
process.once('exit', () => children.forEach((child) => child.kill('SIGTERM')));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

async function runInNamespace(name) {
  const [program, ...args] = [...unshare, process.execPath, fileURLToPath(import.meta.url), ...process.argv.slice(2)];
  // The plan is detached, because the kernel wakes the stopped processes of a process group that loses its shell. Its nodes are
  // not, because Linux may share the CPU equally among sessions, and so many would starve the other suites.
  const options = { detached: true, stdio: ['ignore', 'pipe', 'inherit'], timeout: plan_ms + patience_ms };
  const child = spawn(program, [...args, '--inside', name], options);
  children.add(child);
  const [report, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  children.delete(child);
  console.log(report.trimEnd() || `FAIL ${name}: no result, exit ${code ?? signal}`);
  return code === 0;
}

async function runAll() {
  const queue = Array(Number(values.repeat)).fill(select(plans, positionals)).flat();
  const obstacle = whyUnavailable();
  if (obstacle) {
    console.log(obstacle);
    process.exit(77);
  }
  const failed = [];
  await Promise.all(Array.from({ length: Number(values.jobs) }, async () => {
    while (queue.length > 0) {
      const name = queue.shift();
      if (!await runInNamespace(name)) failed.push(name);
    }
  }));
  if (failed.length > 0) console.log(`${failed.length} failed: ${failed.join(', ')}`);
  return failed.length === 0;
}

const passed = await (values.inside ? runHere(values.inside) : runAll());
process.stdout.write('', () => process.exit(passed ? 0 : 1));
