// Plans for entities with copies. Their rounds have so few faults that the checker excuses nothing.
import assert from 'node:assert/strict';
import { waitFor } from '../../lib/wait.mjs';
import { seeds } from './boot.mjs';
import { allKeys, timerMax_ms } from './workload.mjs';

const editorOf = (trial, slot) => trial.workload.callers.get(trial.boot(slot)).copied;

/** Gives each document a timer, and begins the fault while a last append to each is on its way. */
async function amidChanges(trial, fault) {
  const { random } = trial;
  const anyEditor = () => editorOf(trial, random.pick(trial.living).slot);
  await Promise.all(allKeys.map((key) => anyEditor().schedule(key, random.between(0, timerMax_ms))));
  const appends = allKeys.map((key) => anyEditor().append(key));
  await Promise.race(appends);
  await Promise.all([fault(), ...appends]);
}

/** Kills each slot as soon as the metrics show all copies again, and then starts them all. */
async function killInTurn(trial, ...slots) {
  for (const slot of slots) {
    await trial.kill(slot);
    await trial.entitiesRestored();
  }
  await trial.start(...slots);
}

export const copiesPlans = {
  async copies_single_faults(trial) {
    await trial.begin();
    const faults = [
      () => Promise.all([trial.start('n4'), trial.stop('n3')]),
      () => trial.disturb('pause', ['n1'], ['n0', 'n2', 'n4'], () => trial.together(['n0', 'n2', 'n4'])),
      // Of four hosts, two would not take over from the others.
      () => trial.start('n3').then(() => trial.voting()),
      () => killInTurn(trial, 'n0', 'n4'),
    ];
    for (const fault of faults) await trial.round(() => amidChanges(trial, fault), { idle: true });
  },

  /** Without votes, no, one or both sides change documents of which n2 has a copy, and documents of which it has none. */
  async copies_partition(trial) {
    const counts = [[1, 0], [0, 1], [1, 2], [2, 1], [0, 0]];
    await trial.begin([...seeds, 'n2'], { allSidesServe: true });
    const editors = ['n0', 'n2'].map((slot) => editorOf(trial, slot));
    const change = (key, i) => editors.map(async (editor, side) => {
      for (let left = counts[i % counts.length][side]; left > 0; left--) {
        await waitFor(() => editor.append(key), `an append to ${key}`);
        await waitFor(() => editor.schedule(key, trial.random.between(0, timerMax_ms)), `a timer of ${key}`);
      }
    });
    // The first timers fire on both sides, which must not count as a change.
    const setTimers = () => Promise.all(allKeys.map((key) => editors[0].schedule(key, timerMax_ms)));
    await trial.round(() => setTimers().then(() => trial.disturb('cut', ['n2'], seeds, async () => {
      await Promise.all([seeds, ['n2']].map((side) => trial.together(side)));
      const copies = await Promise.all(allKeys.map((key) => waitFor(() => editors[1].read(key), `a read of ${key}`)));
      for (const hasCopy of [true, false]) {
        const keys = allKeys.filter((_, i) => (copies[i].length > 0) === hasCopy);
        assert.ok(keys.length >= counts.length, `n2 has ${hasCopy ? 'a' : 'no'} copy of only ${keys.length} documents`);
        await Promise.all(keys.flatMap(change));
      }
    })), { idle: true });
    // The merged states must have their copies too.
    await trial.round(() => killInTurn(trial, 'n0'), { idle: true, keepsCopied: true });
  },
};
