// Bounded waits: for a state that no event announces, and for a promise.
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Returns the first truthy result of `probe`. The pause between two attempts starts at `pause_ms`, and doubles up to
 * `pause_max_ms`. After `patience_ms` it throws an error of `prefix` and `what`, which may be a function.
 */
export async function poll(probe, what, { patience_ms, pause_ms, pause_max_ms = pause_ms, prefix = 'not in time' }) {
  const end = performance.now() + patience_ms;
  for (let pause = pause_ms; ; pause = Math.min(2 * pause, pause_max_ms)) {
    const found = await probe();
    if (found) return found;
    if (performance.now() > end) throw new Error(`${prefix}: ${typeof what === 'function' ? what() : what}`);
    await sleep(pause);
  }
}

/** The result of the promise, or after `ms` an error that names `what`. */
export async function within(ms, promise, what) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: nothing within ${ms} ms`)), ms);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
