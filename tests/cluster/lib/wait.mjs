// Waits for states that take long to reach, or that cost a request to look at.
import { setTimeout as sleep } from 'node:timers/promises';

export const slowness = Number(process.env.TEST_SLOWNESS ?? 1);

/** Only a failing test waits this long. It is twice the longest timer of a link. */
export const patience_ms = 60_000 * slowness;

/** The first truthy result of `probe`. `what` names it in the error, and may be a function. */
export async function waitFor(probe, what) {
  const end = performance.now() + patience_ms;
  for (let pause = 10; ; pause = Math.min(2 * pause, 250)) {
    const found = await probe();
    if (found) return found;
    if (performance.now() > end) throw new Error(`not in time: ${typeof what === 'function' ? what() : what}`);
    await sleep(pause);
  }
}
