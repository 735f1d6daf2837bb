// Declares the cases, and runs those that the command line selects.
import { inspect, parseArgs } from 'node:util';
import { runScene } from '../../backend/lib.mjs';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms } from '../../lib/launcher.mjs';
import { select } from '../../lib/select.mjs';
import { createDatabase } from './databases.mjs';

const cases = {};

/** Declares a case `run(stage)`, which needs no database or makes its own. */
export function plain(tier, name, run) { cases[name] = { tier, run }; }

const declarerFor = (...kinds) => (tier, name, run) => {
  for (const kind of kinds) plain(tier, `${kind}: ${name}`, async (stage) => run(stage, await createDatabase(stage, kind)));
};
/** These declare a case `run(stage, database)`, with an empty database. */
export const [both, sqlite, postgres] = [declarerFor('sqlite', 'postgres'), declarerFor('sqlite'), declarerFor('postgres')];

async function passes(name) {
  const began = performance.now();
  try {
    await runScene(async (stage) => {
      await within(2 * patience_ms, cases[name].run(stage), name);
      await Promise.all(stage.nodes.filter((node) => node.alive()).map((node) => node.stop()));
    });
    console.log(`ok   ${name} (${((performance.now() - began) / 1000).toFixed(1)} s)`);
    return true;
  } catch (error) {
    console.log(`FAIL ${name}: ${(error.stack ?? inspect(error)).slice(0, 5000)}`);
    return false;
  }
}

/** Runs the cases and exits. A filter searches all cases, whatever their tier. */
export async function runDeclared() {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { tier: { type: 'string' }, repeat: { type: 'string', default: '1' }, jobs: { type: 'string', default: '4' } },
  });
  const names = select(cases, positionals)
    .filter((name) => positionals.length > 0 || !values.tier || cases[name].tier === values.tier);
  const queue = Array(Number(values.repeat)).fill(names).flat();
  const results = [];
  await Promise.all(Array.from({ length: Number(values.jobs) }, async () => {
    while (queue.length > 0) results.push(await passes(queue.shift()));
  }));
  const code = results.length > 0 && results.every(Boolean) ? 0 : 1;
  process.stdout.write(`${results.filter(Boolean).length} of ${results.length} cases have passed\n`, () => process.exit(code));
}
