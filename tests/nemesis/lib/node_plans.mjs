// The plans for Node applications: their own, and all others that need neither entities nor room history.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { bannedInRoll } from './access_plans.mjs';
import { seeds } from './boot.mjs';
import { assertNoGap, assertNoNewSession, move, recoveryPlans, roll } from './recovery_plans.mjs';
import { scripted } from './scripted.mjs';
import { removedFolder } from './shortage_plans.mjs';

const three = ['n0', 'n1', 'n2'];
const needEntities = ['cut_off_reader', 'paused_owner'];
const commandAll = (trial) => Promise.all(three.map((slot) => trial.workload.command(slot)));

async function crash(trial, slot, victim) {
  await sleep(trial.history.grace_ms); // The load runs for so long that the crash does not excuse the loss of its first events.
  await trial.kill(slot, victim);
  await trial.start(slot);
}

async function crashes(trial, victim) {
  await trial.begin(three);
  for (const slot of three) await trial.round(() => Promise.all([crash(trial, slot, victim), commandAll(trial)]));
  assertNoGap(trial);
  await trial.round(() => trial.disturb('cut', ['n2'], seeds, async () => {
    await trial.together(seeds);
    await crash(trial, 'n0', victim);
  }));
}

function assertAllKindsOfTasks({ history }) {
  const kinds = new Set(history.tasks.filter(({ answeredAt }) => answeredAt).map(({ change, asks }) => `${change} ${asks}`));
  assert.equal(kinds.size, history.filtersByRoom ? 0 : 4, 'the side channel must carry joins and leaves, with and without acks');
}

export const nodePlans = {
  async mixed_faults(trial) {
    await trial.begin(three);
    await trial.round(() => trial.disturb('cut', ['n2'], seeds, () => Promise.all([trial.together(seeds), commandAll(trial)])));
    await trial.round(async () => {
      await move(trial, trial.workload.travellers('n2'), 'n0');
      await roll(trial, ['n0']);
    });
    assertNoNewSession(trial);
    await trial.round(() => crash(trial, 'n1', 'child'));
    assertNoGap(trial);
    await trial.round(() => trial.disturb('cut', ['n2'], seeds, async () => {
      await trial.together(seeds);
      await trial.stop('n0');
    }));
    assert.notEqual(trial.history.gaps.length, 0, 'no application has heard of the messages that n0 held');
    assertAllKindsOfTasks(trial);
  },

  banned_in_roll: bannedInRoll,
  short_of_folders: removedFolder,
  child_dies: (trial) => crashes(trial, 'child'),
  application_dies: (trial) => crashes(trial, 'application'),
  ...Object.fromEntries(Object.entries(scripted).filter(([name]) => !needEntities.includes(name))),
  ...recoveryPlans,
};
