// Registers the tests that expect no difference, one for each seed and number of workers.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, describe as suite, it } from 'node:test';
import { program } from '../../../lib/launcher.mjs';
import { release } from '../../variant.cjs';
import { Comparison } from './compare.mjs';
import { stateless } from './families.mjs';
import { describe } from './scenario.mjs';
import { shrink } from './shrink.mjs';

function numberIn(variable, fallback, least) {
  const value = Number(process.env[variable] ?? fallback);
  assert.ok(Number.isInteger(value) && value >= least, `${variable} must be an integer of at least ${least}`);
  return value;
}

const firstSeed = numberIn('FIRST_SEED', 1, 1) + numberIn('SEED_OFFSET', 0, 0);
const seedCount = numberIn('SEED_COUNT', 10, 1);
const shrinkSeconds = numberIn('SHRINK_SECONDS', 10, 0);
const layouts = { 1: 'one process', 3: 'three workers' };
const chosenCount = process.env.WORKERS && numberIn('WORKERS', 1, 1);
assert.ok(!chosenCount || layouts[chosenCount], 'WORKERS must be 1 or 3');

const commandOf = (variant, seed, workerCount) => [
  ...variant === 'gossamer' && program ? [`GOSSAMER_PROGRAM=${path.resolve(program)}`] : [],
  `SOCKET_IO_RELEASE=${release} WORKERS=${workerCount} FIRST_SEED=${seed} SEED_COUNT=1 SHRINK_SECONDS=60`,
  process.execPath, process.argv[1],
].join(' ');

const reportOf = ({ title, stepIndex, text }) => `In step ${stepIndex + 1}, where ${title}:\n${text}`;

export function expectNoDifference(variant, family = stateless, workerCounts = [1, 3]) {
  for (const workerCount of chosenCount ? [chosenCount] : workerCounts) {
    suite(layouts[workerCount], () => {
      const comparison = new Comparison(variant, workerCount, family);
      let hasShrunk = shrinkSeconds === 0;
      after(() => comparison.end());

      async function check(seed) {
        const scenario = family.generate(seed, workerCount);
        const heading = `Seed ${seed} with ${layouts[workerCount]}. To repeat it:\n${commandOf(variant, seed, workerCount)}\n`;
        const { entryCount } = comparison;
        const difference = await comparison.differenceOf(scenario).catch((error) => {
          console.log([heading, describe(scenario)].join('\n'));
          throw error;
        });
        if (!difference) return assert.ok(comparison.entryCount > entryCount + scenario.steps.length, 'too little was recorded');
        const smaller = await shrink(comparison, scenario, difference, hasShrunk ? 0 : shrinkSeconds);
        hasShrunk = true;
        console.log([heading, describe(smaller.scenario), '', reportOf(smaller.difference), ''].join('\n'));
        throw new Error(`${heading}${reportOf(difference)}`);
      }

      for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
        it(`${variant} equals plain socket.io with ${layouts[workerCount]}, seed ${seed}`, () => check(seed));
      }
    });
  }
}
