// Disturbs clusters of real processes, each plan in namespaces of its own, and checks what their clients have seen.
//
//   node nemesis.mjs [PLAN...] [--seeds N] [--first-seed N] [--minutes N] [--rounds N] [--repeat N] [--jobs N] [--keep]
//                    [--node [--filter-by-room]] [--affinity] [--store postgres|sqlite]
//   node nemesis.mjs --check [--affinity] [--record] FOLDER...
//
// GOSSAMER_PROGRAM is the `gossamer` program, and DOCUMENTS_BIN is tests/cluster/documents, which --node and --affinity do not
// need. Exits with 77 if it can make no namespace.
import { AssertionError } from 'node:assert';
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
import { select } from '../lib/select.mjs';
import { patience_ms } from '../lib/wait.mjs';
import { judge } from './checker/checker.mjs';
import { frequentExcuses, raisedShares } from './checker/shares.mjs';
import { accessPlans } from './lib/access_plans.mjs';
import { affinityPlans, runAffinitySeed } from './lib/affinity_plans.mjs';
import { AffinityTrial } from './lib/affinity_trial.mjs';
import { copiesPlans } from './lib/copies_plans.mjs';
import { durabilityPlans } from './lib/durability_plans.mjs';
import { historyPlans } from './lib/history_plans.mjs';
import { nodePlans } from './lib/node_plans.mjs';
import { recoveryPlans } from './lib/recovery_plans.mjs';
import { linesOf, totalsOf } from './lib/report.mjs';
import { scripted } from './lib/scripted.mjs';
import { planOf, runPlan } from './lib/seeded.mjs';
import { shortagePlans, whySkipped } from './lib/shortage_plans.mjs';
import { runStoreSeed, storePlans } from './lib/store_plans.mjs';
import { StoreTrial } from './lib/store_trial.mjs';
import { Trial } from './lib/trial.mjs';

const number = (value) => ({ type: 'string', default: String(value) });
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: number(20), 'first-seed': number(1), minutes: number(Infinity), rounds: number(8), repeat: number(1), jobs: number(3),
    keep: { type: 'boolean' }, check: { type: 'boolean' }, inside: { type: 'string' }, affinity: { type: 'boolean' },
    node: { type: 'boolean' }, store: { type: 'string' },
    'filter-by-room': { type: 'boolean' }, record: { type: 'boolean' },
  },
});
const hasAffinity = Boolean(values.affinity);
const isNode = hasAffinity || Boolean(values.node);
const hasLogs = !isNode;
const { store } = values;
if (store !== undefined && !(Object.hasOwn(storePlans, store) && hasLogs)) {
  console.error('--store takes postgres or sqlite, and excludes --node and --affinity');
  process.exit(2);
}
const filtersByRoom = Boolean(values['filter-by-room']);
if (filtersByRoom && !values.node) {
  console.error('--filter-by-room needs --node');
  process.exit(2);
}
const hasCopies = !isNode && !store;
const specialPlans = (hasAffinity && affinityPlans) || (isNode ? nodePlans : storePlans[store]);
const plans = specialPlans ? { ...specialPlans } : {
  ...scripted, ...recoveryPlans, ...accessPlans, ...historyPlans, ...copiesPlans, ...durabilityPlans, ...shortagePlans,
};
const runSpecialSeed = hasAffinity ? runAffinitySeed : store && runStoreSeed;
const firstSeed = Number(values['first-seed']);
for (let seed = firstSeed; seed < firstSeed + Number(values.seeds); seed++) {
  const rounds = Number(values.rounds);
  plans[`seed_${seed}`] = (trial) => runSpecialSeed?.(trial, seed, rounds) ?? runPlan(trial, planOf(seed, rounds, isNode));
}
const plan_ms = (5 + 2 * Number(values.rounds)) * patience_ms;

const sharesFile = new URL('shares.json', import.meta.url);
const recordedShares = JSON.parse(readFileSync(sharesFile, 'utf8'));

/** The name of a plan with the options that change its shares of excuses. */
const titleOf = (name) => [
  ...['node', 'affinity', 'filter-by-room'].filter((flag) => values[flag]).map((flag) => `--${flag}`),
  ...store ? ['--store', store] : [], name, ...name.startsWith('seed_') ? ['--rounds', values.rounds] : [],
].join(' ');

function verdictOf(history) {
  const verdict = judge(history);
  const shares = recordedShares[history.title];
  const sentences = shares ? frequentExcuses(history, verdict.excuses, shares) : [];
  if (sentences.length > 0) verdict.violations.frequentExcuses = sentences;
  return verdict;
}

function summaryOf({ faults, boots, sessions, commands, queries, calls, gaps, publishes, streams, tasks }) {
  const deliveries = sessions.flatMap((session) => session.received);
  const recoveries = sessions.flatMap((session) => session.connections.slice(1));
  const got = streams.flatMap((stream) => stream.got);
  const lists = {
    'cuts and pauses': faults, boots, deliveries, recoveries, commands, queries, 'entity calls': calls, gaps, publishes,
    tasks: tasks.filter(({ sentAt }) => sentAt), timers: calls.filter(({ isSet }) => isSet),
    'entries read': got.filter(({ isReset }) => !isReset), resets: got.filter(({ isReset }) => isReset),
  };
  return Object.entries(lists).map(([name, list]) => `${list.length} ${name}`).join(', ');
}

async function runHere(name) {
  const folder = mkdtempSync(path.join(tmpdir(), `gossamer-nemesis-${name}-`));
  const trial = store ? new StoreTrial(name, folder, store) : new (hasAffinity ? AffinityTrial : Trial)(name, folder);
  Object.assign(trial.history, { isNode, filtersByRoom, hasLogs, hasCopies, title: titleOf(name) });
  const problems = [];
  await within(plan_ms, plans[name](trial).then(() => trial.finish()), name).catch((error) => {
    problems.push(error instanceof AssertionError ? `violation: ${name}: ${error.message}` : `  ${error.message}`);
  });
  await trial.database?.stop();
  trial.disk.unmount();
  writeFileSync(path.join(folder, 'history.json'), JSON.stringify(trial.history));
  const verdict = verdictOf(trial.history);
  const passed = problems.length + Object.keys(verdict.violations).length === 0;
  const summary = trial.summary ?? summaryOf(trial.history);
  console.log(`${passed ? 'ok  ' : 'FAIL'} ${name}: ${summary}, ${(performance.now() / 1000).toFixed(1)} s`);
  console.log([...problems, ...linesOf(name, verdict)].join('\n'));
  if (!passed) {
    const steps = readFileSync(path.join(folder, 'log.txt'), 'utf8').match(/^\S+ nemesis: .*|^.*: +(#\d+ 0x|SUMMARY: ).*/gm);
    console.log(steps.map((line) => `  ${line}`).join('\n'));
  }
  if (passed && !values.keep) rmSync(folder, { recursive: true });
  else console.log(`  The log and the history are in ${folder}`);
  return passed;
}

function record(histories) {
  for (const history of histories) {
    recordedShares[history.title] = raisedShares(history, judge(history).excuses, recordedShares[history.title]);
  }
  writeFileSync(sharesFile, `${JSON.stringify(recordedShares, null, 2)}\n`);
}

/** Judges the histories that earlier runs have left. */
function checkFolders() {
  const histories = positionals.map((folder) => JSON.parse(readFileSync(path.join(folder, 'history.json'), 'utf8')));
  if (values.record) record(histories);
  const verdicts = histories.map(verdictOf);
  const reports = positionals.map((folder, i) => [folder, ...linesOf(path.basename(folder), verdicts[i])].join('\n'));
  console.log([...reports, ...totalsOf(reports, hasAffinity)].join('\n'));
  return verdicts.length > 0 && verdicts.every(({ violations }) => Object.keys(violations).length === 0);
}

const children = new Set();
process.once('exit', () => children.forEach((child) => child.kill('SIGTERM')));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

async function runInNamespace(name) {
  const obstacle = whySkipped(name);
  if (obstacle) {
    console.log(`ok   ${name} # SKIP ${obstacle}`);
    return { name, report: '', passed: true };
  }
  const [program, ...args] = [...unshare, '--mount', process.execPath, fileURLToPath(import.meta.url), ...process.argv.slice(2)];
  // The plan is detached, because the kernel wakes the stopped processes of a process group that loses its shell. Its nodes are
  // not, because Linux may share the CPU equally among sessions, and so many would starve the other suites.
  const options = { detached: true, stdio: ['ignore', 'pipe', 'inherit'], timeout: plan_ms + patience_ms };
  const child = spawn(program, [...args, '--inside', name], options);
  children.add(child);
  const [report, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  children.delete(child);
  console.log(report.trimEnd() || `FAIL ${name}: no result, exit ${code ?? signal}`);
  return { name, report, passed: code === 0 };
}

async function runAll() {
  const queue = Array(Number(values.repeat)).fill(select(plans, positionals)).flat();
  const obstacle = whyUnavailable();
  if (obstacle) {
    console.log(obstacle);
    process.exit(77);
  }
  const [results, omitted] = [[], []];
  await Promise.all(Array.from({ length: Number(values.jobs) }, async () => {
    while (queue.length > 0) {
      const name = queue.shift();
      if (/^seed_\d/.test(name) && performance.now() > 60_000 * Number(values.minutes)) omitted.push(name);
      else results.push(await runInNamespace(name));
    }
  }));
  if (!store) console.log(totalsOf(results.map(({ report }) => report), hasAffinity).join('\n'));
  if (omitted.length > 0) console.log(`${values.minutes} minutes have passed, so the seeds from ${omitted[0]} on have not run`);
  const failed = results.filter(({ passed }) => !passed).map(({ name }) => name);
  if (failed.length > 0) console.log(`${failed.length} failed: ${failed.join(', ')}`);
  return results.length > 0 && failed.length === 0;
}

const run = values.check ? checkFolders : runAll;
const passed = await (values.inside ? runHere(values.inside) : run());
process.stdout.write('', () => process.exit(passed ? 0 : 1));
