// Compares gossamer with the Redis adapter and sticky sessions under the faults of real fleets, and prints a Markdown table.
//
//   node fleet.mjs [PLAN.SUBJECT...] [--jobs N] [--repeat N] [--results FOLDER] [--package FOLDER]
//
// A part of a name selects all trials that contain it. GOSSAMER_PROGRAM is the `gossamer` program. Exits with 77 if it can make
// no namespace.
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '../lib/launcher.mjs';
import { runInNamespaces } from '../cluster/lib/namespaces.mjs';
import { figuresOf } from './fleet/figures.mjs';
import { nativePlans, plans } from './fleet/plans.mjs';
import { judge } from './fleet/rules.mjs';
import { subjects } from './fleet/subjects.mjs';
import { tableOf } from './fleet/table.mjs';
import { Trial } from './fleet/trial.mjs';

const flags = {
  results: { type: 'string' },
  package: { type: 'string', default: fileURLToPath(new URL('../../gateway/npm_package', import.meta.url)) },
};
const { values } = parseArgs({ options: flags, strict: false });
// The process of each trial gets this command line.
if (!values.results) process.argv.push('--results', values.results = temporaryFolder());
fs.mkdirSync(values.results, { recursive: true });
const fileOf = (name) => path.join(values.results, `${name}.json`);

const trials = Object.fromEntries(Object.keys(plans).flatMap((plan) => Object.keys(subjects)
  .filter((subject) => !subjects[subject].isNative || nativePlans.includes(plan))
  .map((subject) => [`${plan}.${subject}`, { plan, subject }])));

async function run(name) {
  const { plan, subject } = trials[name];
  const trial = new Trial(subjects[subject], path.resolve(values.package));
  const { history } = trial;
  const save = (figures) =>
    fs.writeFileSync(fileOf(name), JSON.stringify({ plan, subject, figures, history, balancerLog: trial.balancer?.log() }));
  save();
  const failure = await plans[plan](trial).then(() => trial.finish()).catch((error) => error);
  save(failure ? undefined : figuresOf(history));
  const violations = failure ? [failure.stack] : judge(plan, subject, history);
  console.log(`${violations.length > 0 ? 'FAIL' : 'ok  '} ${name}: ${(performance.now() / 1000).toFixed(0)} s`);
  if (violations.length === 0) return true;
  for (const violation of violations) console.log(`violation: ${name}: ${violation}`);
  for (const { at, name: source, line } of history.log.filter((entry) => !entry.line.includes(' access ')).slice(-40)) {
    console.log(`  ${((at - (history.marks.start ?? 0)) / 1000).toFixed(1)} ${source}: ${line}`);
  }
  return false;
}

function printTable() {
  const files = Object.keys(trials).map(fileOf).filter((file) => fs.existsSync(file));
  if (files.length > 0) console.log(`\n${tableOf(files.map((file) => JSON.parse(fs.readFileSync(file, 'utf8'))))}`);
}

if (!values.inside) process.prependOnceListener('exit', printTable);
await runInNamespaces(trials, run, { flags });
