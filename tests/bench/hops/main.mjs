// What a hop between nodes costs, beside NATS. Tables go to stdout, and progress to stderr. README.md has the method.
import os from 'node:os';
import { runScene } from '../../backend/lib.mjs';
import { runToExit } from '../../lib/launcher.mjs';
import { cannotRun, helpList, interleave, requirePrograms, required, startBenchmark } from '../lib/driver.mjs';
import * as option from '../lib/options.mjs';
import { natsVersion } from './nats.mjs';
import { tables } from './rows.mjs';
import { nats_setup, setups } from './setups.mjs';
import { tableOf } from './tables.mjs';

const keys = [...setups, nats_setup].flatMap(({ rows }) => rows.map(({ key }) => key));
const settings = startBenchmark({
  rows: option.names('', 'only the rows whose names match one of these regular expressions (all)'),
  repetitions: option.count(3, 'of each row'),
  seconds: option.seconds(0.8, 'of measured load in a row; streams take longer'),
  quick: option.flag('one short repetition, which only shows that the benchmark works'),
  nats: option.command('nats-server', 'the NATS server, which is skipped if it is missing'),
}, { operands: 'PROGRAM...', help: () => helpList('Rows', keys.map((key) => [key])) });
if (settings.quick) Object.assign(settings, { repetitions: 1, seconds: 0.1 });
// The hooks that wait must not reach their timeout of 30 s.
if (settings.seconds > 5) cannotRun('--seconds must be at most 5');
const patterns = required(() => settings.rows.map((pattern) => new RegExp(pattern)));
const unknown = patterns.find((pattern) => !keys.some((key) => pattern.test(key)));
if (unknown) cannotRun(`no row matches "${unknown.source}": see --help`);
const wantedOf = ({ rows }) => rows.filter(({ key }) => patterns.length === 0 || patterns.some((pattern) => pattern.test(key)));
requirePrograms(settings.operands);

/** Returns the trials of one repetition, and the lines that say what is compared. A trial's figures go to its `columns`. */
function planOf({ operands: programs, nats }) {
  const notes = new Set(programs.map((program, i) => `program ${i + 1}: ${program}`));
  const trials = [];
  const isWanted = (setup) => wantedOf(setup).length > 0;
  for (const setup of setups.filter(isWanted)) {
    for (const [i, program] of programs.entries()) {
      const can_run = !setup.option || runToExit([program, '--help']).stdout.includes(setup.option);
      if (can_run) trials.push({ setup, program, columns: [i] });
      else notes.add(`program ${i + 1} lacks \`${setup.option}\`, so its rows with an interval are skipped`);
    }
  }
  if (isWanted(nats_setup)) {
    const version = natsVersion(nats);
    notes.add(version ? `NATS: nats-server ${version}` : `${nats} does not run, so NATS is skipped`);
    // NATS runs right after the events of gossamer, with which it is compared.
    const place = trials.findLastIndex(({ setup }) => setup.rows[0].kind) + 1;
    if (version) trials.splice(place, 0, { setup: nats_setup, program: nats, columns: [...programs.keys()] });
  }
  return { trials, notes };
}

const { trials, notes } = planOf(settings);
const results = await interleave(trials, settings, async ({ setup, program }, progress) => {
  const wanted = wantedOf(setup);
  console.error(`${progress}, ${program}: ${wanted.map(({ key }) => key).join(' ')}`);
  process.env.GOSSAMER_PROGRAM = program;
  let figures;
  await runScene(async (stage) => { figures = await setup.run(stage, wanted, settings); });
  return figures;
});
const runs = settings.operands.map(() => Array.from({ length: settings.repetitions }, () => ({})));
for (const [i, { columns }] of trials.entries()) {
  for (const column of columns) results[i].forEach((figures, repetition) => Object.assign(runs[column][repetition], figures));
}
console.log([
  `${os.cpus()[0].model}, ${os.availableParallelism()} CPUs. `
    + (settings.quick ? '**These figures of a quick run mean nothing.**' : `Runs of each row: ${settings.repetitions}.`),
  [...notes].map((note) => `- ${note}`).join('\n'),
  ...tables.map((table) => tableOf(table, runs)).filter(Boolean),
].join('\n\n'));
process.exit();
