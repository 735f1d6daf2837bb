// Waits for states that take long to reach, or that cost a request to look at.
import { poll } from '../clients/lib/poll.mjs';

export const slowness = Number(process.env.TEST_SLOWNESS ?? 1);

/** Only a failing test waits this long. It is twice the longest timer of a link. */
export const patience_ms = 60_000 * slowness;

/** For a timer of a node that must not run out during a case. */
export const endless_ms = 10 * patience_ms;

/** The first truthy result of `probe`. `what` names it in the error, and may be a function. */
export const waitFor = (probe, what) => poll(probe, what, { patience_ms, pause_ms: 10, pause_max_ms: 250 });
