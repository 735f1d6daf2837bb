// Plans that each aim at one situation. The checker judges them by the same rules as the seeded plans.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../lib/wait.mjs';
import { seeds } from './boot.mjs';
import { allBut } from './slots.mjs';
import { allKeys, keys, rooms } from './workload.mjs';

const three = ['n0', 'n1', 'n2'];

/** A round in which n2 is cut off or paused for at least `least_ms`. `meanwhile` runs once the sides have given each other up. */
function withoutThird(trial, kind, { least_ms = 0, atOnce = () => {}, meanwhile = () => {}, empty }) {
  return trial.round(() => trial.disturb(kind, ['n2'], allBut('n2'), async () => {
    const held = sleep(least_ms);
    await atOnce();
    await trial.together(seeds);
    if (kind !== 'pause') await trial.together(['n2']);
    await meanwhile();
    await held;
  }), { empty });
}

/** Whom a starting node meets first is a matter of chance, so the restart is repeated. */
async function restarts(trial, slots) {
  for (let i = 0; i < 5; i++) {
    await trial.round(async () => {
      await trial.stop(...slots);
      await trial.start(...slots);
    });
  }
}

export const scripted = {
  async seeds_restart(trial) {
    await trial.begin();
    await restarts(trial, seeds);
  },

  async dead_seed(trial) {
    await trial.begin();
    await trial.round(() => trial.unplug('n0'));
    await restarts(trial, ['n3']);
    await trial.round(() => trial.start('n0'));
  },

  async cut_off(trial) {
    await trial.begin(three);
    const meanwhile = () => Promise.all(three.map((slot) => trial.workload.command(slot)));
    await withoutThird(trial, 'cut', { least_ms: 20_000, meanwhile });
    const { queries, grace_ms } = trial.history;
    const isPrompt = ({ answer, sentAt, answeredAt }) => answer?.missing.includes('n2') && answeredAt - sentAt < grace_ms;
    assert.ok(queries.some(isPrompt), 'no query has named the silent member without waiting for it');
  },

  async cut_off_reader(trial) {
    await trial.begin(three);
    await withoutThird(trial, 'cut', { meanwhile: () => trial.workload.assertRefuses(trial.boot('n2'), 'read', allKeys) });
  },

  async paused_owner(trial) {
    await trial.begin(three);
    const edit = () => trial.workload.touch(trial.boot('n0'), 'append', keys.still);
    // The newer copies of n1 end with it, so only the store can tell the returning node that its own are old.
    await withoutThird(trial, 'pause', { meanwhile: () => edit().then(() => trial.kill('n1')) });
  },

  async paused_empty(trial) {
    await trial.begin(three);
    await withoutThird(trial, 'pause', { least_ms: 10_000, empty: ['n2'] });
  },

  async hold_ends(trial) {
    await trial.begin(three, { hold_ms: 3000 });
    await withoutThird(trial, 'cut', {
      atOnce: () => Promise.all(seeds.map((slot) => trial.workload.command(slot))),
      meanwhile: () => sleep(3 * trial.history.hold_ms).then(() => trial.workload.command('n2')),
    });
    assert.notEqual(trial.history.gaps.length, 0, 'the end of the hold has caused no gap');
  },

  async full_queue(trial) {
    await trial.begin(three);
    await withoutThird(trial, 'cut', { meanwhile: () => trial.flood('n0', 12 << 20) });
    await withoutThird(trial, 'cut', { meanwhile: () => trial.flood('n0', 24 << 20) });
    assert.ok(trial.history.gaps.some(({ cause }) => cause === 'overflow'), 'the queue has not overflowed');
  },

  async holder_stops(trial) {
    await trial.begin(three);
    await withoutThird(trial, 'cut', { meanwhile: () => trial.stop('n0') });
  },

  /** n3 finds no seed and serves alone. The seeds may then join it before n2 has found them again. */
  async dead_seeds(trial) {
    await trial.begin(three);
    for (let i = 0; i < 3; i++) {
      await trial.round(async () => {
        if (i > 0) await trial.stop('n3');
        await Promise.all(seeds.map((slot) => trial.kill(slot)));
        await trial.start('n3');
        await trial.start(...seeds);
      });
    }
  },

  /** n2 hears nothing from n1, and n0 tells it that n1 refuses connections. */
  async reported_refusal(trial) {
    await trial.begin(three);
    await trial.round(() => trial.disturb('cut', ['n1'], ['n2'], () => trial.disturb('reject', ['n1'], ['n0'], async () => {
      const { inquirer } = trial.workload.callers.get(trial.boot('n2'));
      await waitFor(async () => (await inquirer.query('sockets', rooms.team))?.complete, 'a complete answer without n1');
    })));
  },
};
