// What clients count. Figures are plain data, so they survive postMessage and JSON, and those of any clients and periods add up.

export const counters = /** @type {const} */ (
  ['connected', 'failed', 'closed', 'sent', 'received', 'lost', 'doubled', 'reordered', 'stray']);

/**
 * `latencies` maps a bucket to its count. `problem` is the first reason why a client failed or was closed.
 * @typedef {Record<typeof counters[number], number> & {latencies: Record<string, number>, problem: string}} Figures
 */

const growth = 1.02; // bucket n ends at growth ** n milliseconds

/** @returns {Figures} */
export const empty = () => ({
  connected: 0, failed: 0, closed: 0, sent: 0, received: 0, lost: 0, doubled: 0, reordered: 0, stray: 0,
  latencies: {}, problem: '',
});

/** @param {Figures} figures @param {number} ms */
export function addLatency({ latencies }, ms) {
  const bucket = Math.ceil(Math.log(Math.max(ms, 0.01)) / Math.log(growth));
  latencies[bucket] = (latencies[bucket] ?? 0) + 1;
}

/** @param {Figures[]} parts */
export function merge(...parts) {
  const sum = empty();
  for (const part of parts) {
    for (const name of counters) sum[name] += part[name];
    for (const [bucket, count] of Object.entries(part.latencies)) sum.latencies[bucket] = (sum.latencies[bucket] ?? 0) + count;
    sum.problem ||= part.problem;
  }
  return sum;
}

/**
 * The latency in milliseconds that `share` of the echoes did not exceed, at most 2 % too high. NaN without echoes.
 * @param {Figures} figures @param {number} share
 */
export function percentile({ latencies }, share) {
  let left = share * Object.values(latencies).reduce((a, b) => a + b, 0);
  for (const bucket of Object.keys(latencies).map(Number).sort((a, b) => a - b)) {
    left -= latencies[bucket];
    if (left <= 0) return growth ** bucket;
  }
  return NaN;
}

/** @param {number} ms */
export const formatMs = (ms) => (Number.isNaN(ms) ? '-' : `${ms.toFixed(ms < 100 ? 1 : 0)} ms`);
