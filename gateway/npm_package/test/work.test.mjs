// The work that a stop waits for.
import assert from 'node:assert/strict';
import { performance } from 'node:perf_hooks';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { countBusyClients, sweepWork, workHooks } from '../lib/process/work.cjs';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

it('waits for the old promises of a library, but keeps a bounded number of them', async (t) => {
  let [now, isPending] = [0, true];
  t.mock.method(performance, 'now', () => now);
  async function countAfterAnHour(count) {
    for (let i = 0; i < count; i++) workHooks.noteResult({ work: null }, () => {}, { then() {}, isPending: () => isPending });
    now += 3_600_000;
    sweepWork();
    await nextTurn();
    collect();
    sweepWork();
    return countBusyClients();
  }
  assert.deepEqual([await countAfterAnHour(1), await countAfterAnHour(2000)], [1, 1000]);
  isPending = false;
  assert.equal(await countAfterAnHour(0), 0);
  isPending = true;
  assert.equal(await countAfterAnHour(1), 1);
});
