// Which clients a draining worker closes at which time, and when its drain is over.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DrainState } from '../lib/server/drain_state.cjs';

/** Runs a drain with a spread of 2 s. Returns its length, and the most clients that one step has closed. */
function simulate({ quietCount = 0, busyCount = 0, leavingCount = 0, keysMs = 60_000, limitMs = Infinity, ...facts }) {
  const state = new DrainState(2000, 0);
  const [quiet, busy, leaving] = [quietCount, busyCount, leavingCount]
    .map((length) => new Set(Array.from({ length }, () => ({}))));
  state.limitWaits(keysMs, 60_000);
  state.limit(limitMs);
  for (let now = 0, peakCount = 0; now < 100_000;) {
    const clients = { quietClients: [...quiet], busyClients: [...busy], leavingClients: [...leaving] };
    const { leavers, waitMs } = state.step({ ...clients, ...facts }, now);
    if (waitMs === undefined) return [now, peakCount];
    for (const client of leavers) assert.ok(quiet.delete(client) || busy.delete(client) || leaving.delete(client));
    peakCount = Math.max(peakCount, leavers.length);
    now += waitMs;
  }
  return assert.fail('the drain does not end');
}

for (const [name, situation, expected] of [
  ['an empty worker is done at once', {}, [0, 0]],
  ['a few clients leave at once', { quietCount: 5 }, [100, 5]],
  ['many clients leave evenly', { quietCount: 10_000 }, [2000, 500]],
  ['they do so even if keys get no time', { quietCount: 5000, busyCount: 5000, isNeeded: true, keysMs: 0 }, [2000, 500]],
  ['a busy client gets 5 s', { busyCount: 1 }, [5100, 1]],
  ['clients with work get all the time, and then leave evenly', { leavingCount: 1000 }, [62_000, 50]],
  ['a key gets all the time', { isNeeded: true }, [60_000, 0]],
  ['the limit of a stop ends every wait', { busyCount: 1, isNeeded: true, limitMs: 250 }, [250, 0]],
]) test(name, () => assert.deepEqual(simulate(situation), expected));
