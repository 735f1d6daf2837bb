// Removes steps and statements from a scenario for as long as a difference remains.
import { removableAt, without } from './source.mjs';

const depthMax = 6;

/** Returns the smallest scenario that it has found within `seconds`, and its difference. */
export async function shrink(comparison, scenario, difference, seconds) {
  const deadline = performance.now() + 1000 * seconds;
  let best = { scenario: { ...scenario, steps: scenario.steps.slice(0, difference.stepIndex + 1) }, difference };

  /** Tries to remove ever smaller parts of a list. */
  async function reduce(listOf, remove) {
    for (let size = Math.ceil(listOf(best.scenario).length / 2); size > 0; size = size > 1 ? Math.ceil(size / 2) : 0) {
      for (let start = 0; start < listOf(best.scenario).length && performance.now() < deadline;) {
        const smaller = { ...best.scenario, ...remove(best.scenario, listOf(best.scenario).slice(start, start + size)) };
        const found = await comparison.differenceOf(smaller);
        if (found && found.track !== 'failure') best = { scenario: smaller, difference: found };
        else start += size;
      }
    }
  }

  // A run that gets stuck takes too long to repeat.
  if (difference.track === 'failure') return best;
  const reduceSteps = () => reduce(({ steps }) => [...steps.keys()],
    ({ steps }, removed) => ({ steps: steps.filter((_, index) => !removed.includes(index)) }));
  await reduceSteps();
  for (let depth = 0; depth <= depthMax; depth++) {
    await reduce(({ nodes }) => removableAt(nodes, depth), ({ nodes }, removed) => ({ nodes: without(nodes, removed) }));
  }
  await reduceSteps();
  return best;
}
