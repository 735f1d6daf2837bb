// One run of the generator against a running server, and the check that its sockets took the path that is to be measured.
import assert from 'node:assert/strict';
import { isAlive } from '../../../lib/launcher.mjs';
import { sum } from '../../lib/figures.mjs';
import { argumentsOf, flawsOf, generate } from '../trial.mjs';

const settle_seconds = 0.4;
// The number of games is a prime, so that a client's game does not follow from the primary's round robin.
const query = 'client=${run}-${client}&game=${client%11}';

/** Runs the generator, and throws unless all has arrived. */
export async function applyLoad(row, { port, pids }, generator, seconds) {
  const args = argumentsOf({ ...row, warm_up: settle_seconds, seconds }, { ports: [port], pids, target: `/?${query}` });
  const result = await generate('taskset', ['-c', row.cpus === '0' ? '1' : row.cpus, generator, ...args], seconds, () => {});
  const flaws = flawsOf(result, result.sent);
  if (!pids.every(isAlive)) flaws.push('a process of the server has ended early');
  assert.ok(flaws.length === 0, flaws.join(', '));
  return result;
}

function checkPaths(rules, sockets, counts) {
  const expected = {
    misplaced: 0,
    moved: rules === 'move' ? sockets : 0,
    connections: rules === 'move' ? 2 * sockets : sockets,
    keys: rules === 'new' ? sockets : 0,
    ...rules === 'handshake' && { forwarded: sockets },
  };
  for (const [name, count] of Object.entries(expected)) {
    assert.equal(counts[name], count, `the count "${name}" is ${counts[name]} instead of ${count}, for ${sockets} sockets`);
  }
  assert.ok(rules !== 'known' || counts.forwarded >= sockets / 5, `only ${counts.forwarded} of ${sockets} were forwarded`);
}

/** Returns `figures` with the generator's `result` and the workers' `counts`, or throws. */
export async function trial(row, server, { generator, seconds }) {
  const before = await server.counts();
  const result = await applyLoad(row, server, generator, seconds);
  const after = await server.counts();
  const growthOf = (name) => after.map((worker, i) => worker[name] - before[i][name]);
  const counts = Object.fromEntries(Object.keys(after[0]).map((name) => [name, sum(growthOf(name))]));
  const is_churn = row.scenario === 'churn';
  const sockets = is_churn ? result.completed : row.clients;
  checkPaths(server.rules, sockets, counts);
  const loads = growthOf(is_churn ? 'connections' : 'events');
  assert.ok(loads.every((load) => load > 0), `a worker had no load: ${loads.join(', ')}`);
  const figures = { cost: result.server.cpu_us_per_unit, rate: result.per_second };
  assert.ok(figures.cost > 0 && figures.rate > 0, 'nothing was measured');
  return { figures, sockets, counts, loads, result };
}
