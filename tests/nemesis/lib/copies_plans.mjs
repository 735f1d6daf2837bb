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

  /** The majority changes all documents, also those that n2 has owned, and n2 refuses them. */
  async copies_partition(trial) {
    await trial.begin([...seeds, 'n2']);
    const [editor, loner] = ['n0', 'n2'].map((slot) => editorOf(trial, slot));
    // These timers are due during the partition, and must fire on only one side.
    const setTimers = () => Promise.all(allKeys.map((key) => editor.schedule(key, timerMax_ms)));
    await trial.round(() => setTimers().then(() => trial.disturb('cut', ['n2'], seeds, async () => {
      await Promise.all([seeds, ['n2']].map((side) => trial.together(side)));
      await Promise.all(allKeys.map((key) => waitFor(() => editor.append(key), `an append to ${key}`)));
      assert.deepEqual((await Promise.all(allKeys.map((key) => loner.append(key)))).filter(Boolean), []);
    })), { idle: true });
    // The changed states must have their copies too.
    await trial.round(() => killInTurn(trial, 'n0'), { idle: true, keepsCopied: true });
  },
};
