// Decides how many workers `gossamer run` starts, and explains a number that the user has not given.
//
// Pure. Several workers split the state in variables and repeat each timer, so an application must show that it expects them.
'use strict';
const { counted } = require('../base/warnings.cjs');

/** @typedef {import('./arguments.cjs').RunOptions} RunOptions */

/** @param {NodeJS.ProcessEnv} environment */
const expectsPeers = ({ GOSSAMER_AFFINITY: rules, GOSSAMER_CLUSTER_LISTEN: address }) =>
  Boolean(rules?.trim() || address?.trim());

/**
 * A generation has `min` workers, or `max` if its first worker expects peers. Only a worker knows of rules that the application
 * gives to `attach`, and of variables that it loads from a file.
 * @type {(options: RunOptions, coreCount: number, environment: NodeJS.ProcessEnv) => { min: number, max: number }}
 */
function workerRange({ workerCount }, coreCount, environment) {
  if (typeof workerCount === 'number') return { min: workerCount, max: workerCount };
  return { min: workerCount === 'auto' || expectsPeers(environment) ? coreCount : 1, max: coreCount };
}

/** @type {(options: RunOptions, count: number, environment: NodeJS.ProcessEnv) => string} is empty for `--workers N` */
function explainCount({ workerCount }, count, { WEB_CONCURRENCY: concurrency = '' }) {
  if (typeof workerCount === 'number') return '';
  const advice = 'each has its own variables and timers, so see "What to check first" in docs/node.md';
  if (workerCount === 'auto') return `--workers auto starts ${counted(count, 'worker')}, one for each core; ${advice}`;
  const text = count === 1 ? `one worker runs. --workers auto starts one for each core, but ${advice}`
    : `${count} workers run, one for each core, because of affinity or GOSSAMER_CLUSTER_LISTEN; ${advice}`;
  const isIgnored = /^[1-9]\d*$/.test(concurrency.trim()) && Number(concurrency) !== count;
  return isIgnored ? `${text}. WEB_CONCURRENCY is ignored; to obey it, add --workers "$WEB_CONCURRENCY"` : text;
}

module.exports = { expectsPeers, explainCount, workerRange };
