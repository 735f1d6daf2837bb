// Plans for rooms with history. Their rounds have so few faults that the checker excuses nothing.
import assert from 'node:assert/strict';
import { poll } from '../../clients/lib/poll.mjs';
import { patience_ms } from '../../lib/wait.mjs';
import { seeds } from './boot.mjs';
import { allBut, allSlots } from './slots.mjs';

const three = ['n0', 'n1', 'n2'];
const quietRooms = 40;
const apart = (trial) => Promise.all([seeds, ['n2']].map((side) => trial.together(side)));

/** Begins the fault while the last entries of the quiet rooms are on their way, and several of each busy room. */
async function amidPublishes({ logs, random }, fault) {
  const publishes = logs.volley(random.shuffled([...logs.quiet, ...Array(8).fill(logs.busy).flat()]));
  await Promise.race(publishes);
  await Promise.all([fault(), ...publishes]);
}

/** Each of these runs on nodes with recovery, and on nodes without. */
const plans = {
  async single_faults(trial, hasRecovery) {
    await trial.begin(three, { quietRooms, hasRecovery });
    const faults = [
      () => trial.kill('n0').then(() => trial.start('n0')),
      () => trial.disturb('pause', ['n1'], allBut('n1'), () => trial.together(['n0', 'n2'])),
      () => trial.start('n3', 'n4'),
      () => trial.stop('n2', 'n3'),
      () => trial.unplug('n4'),
      () => trial.start('n4'),
    ];
    for (const fault of faults) await trial.round(() => amidPublishes(trial, fault), { idle: true });
  },

  /** Only the metrics say when the next node may die. The two survivors lack a majority until the others return. */
  async next_kill(trial, hasRecovery) {
    await trial.begin(allSlots, { quietRooms, hasRecovery });
    const victims = ['n0', 'n3', 'n4'];
    await trial.round(() => amidPublishes(trial, async () => {
      for (const slot of victims) {
        await trial.kill(slot);
        await trial.restored();
      }
      await trial.start(...victims);
    }));
  },

  /** Each room has one publisher, which goes on while the sides merge. Its calls must not make a second branch. */
  async busy_merge(trial, hasRecovery) {
    await trial.begin(three, { quietRooms, hasRecovery });
    const { logs } = trial;
    const publishers = [trial.boot('n0'), trial.boot('n2')];
    const publish = (room, i) => logs.publish(publishers[i % publishers.length], room);
    await trial.round(async () => {
      await trial.disturb('cut', ['n2'], seeds, () => apart(trial).then(() => Promise.all(logs.rooms.map(publish))));
      let isMerged = false;
      await Promise.all([
        trial.together().then(() => trial.restored()).then(() => { isMerged = true; }),
        ...logs.rooms.map((room, i) =>
          poll(() => publish(room, i).then(() => isMerged), 'the merge', { patience_ms, pause_ms: 100 + i })),
      ]);
    }, { idle: true });
  },

  /** No, one or both sides publish, to rooms of which n2 has a copy and to rooms of which it has none. */
  async branches(trial, hasRecovery) {
    const counts = [[2, 0], [0, 2], [1, 3], [3, 1], [0, 0]];
    await trial.begin(three, { quietRooms, hasRecovery });
    const { logs, history } = trial;
    const sides = [trial.boot('n0'), trial.boot('n2')];
    await trial.round(() => trial.disturb('cut', ['n2'], seeds, async () => {
      await apart(trial);
      const { logs: copies } = await logs.read(trial.boot('n2'));
      for (const hasCopy of [true, false]) {
        const rooms = logs.rooms.filter((room) => (copies[room].length > 0) === hasCopy);
        assert.ok(rooms.length >= counts.length, `n2 has ${hasCopy ? 'a' : 'no'} copy of only ${rooms.length} rooms`);
        await Promise.all(sides.map((boot, side) =>
          logs.touch(boot, rooms.flatMap((room, i) => Array(counts[i % counts.length][side]).fill(room)))));
      }
      history.rounds.at(-1).branches = await Promise.all(sides.map((boot) => logs.read(boot)));
    }), { idle: true });
    // The merged logs must have their copies too.
    await trial.round(() => trial.kill('n0').then(() => trial.start('n0')), { idle: true });
  },
};

export const historyPlans = {};
for (const [name, plan] of Object.entries(plans)) {
  historyPlans[`${name}_recovery`] = (trial) => plan(trial, true);
  historyPlans[`${name}_plain`] = (trial) => plan(trial, false);
}
