// Plans for what logs and entities with copies survive: faults of whole hosts and of single links. Four plans exceed that.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { lostChanges } from '../checker/copied_entities.mjs';
import { destroyedEntities } from '../checker/entities.mjs';
import { Timeline } from '../checker/timeline.mjs';
import { timeoutsAt } from '../checker/timeouts.mjs';
import { seeds } from './boot.mjs';
import { allBut, allSlots, sharedHosts } from './slots.mjs';
import { allKeys, keys } from './workload.mjs';

const three = ['n0', 'n1', 'n2'];
const quietRooms = 40;
const handoverTime_ms = 10_000; // This is the default of cluster_handover_time.

/** Cuts the smaller `side` off under load. Once the sides have given each other up, both publish and try to append. */
function partition(trial, side) {
  const sides = [side, allBut(...side)];
  return trial.round(() => trial.disturb('cut', ...sides, () => Promise.all(sides.map(async (slots) => {
    await trial.together(slots);
    const boot = trial.boot(slots[0]);
    const { copied } = trial.workload.callers.get(boot);
    await trial.logs.touch(boot);
    const positions = await Promise.all(keys.still.map((key) => copied.append(key)));
    assert.equal(positions.some(Boolean), slots !== side, `${slots} answered appends with [${positions}]`);
  }))));
}

function assertLossesReported({ history }, expected) {
  const apps = history.exits.filter(({ status }) => status !== 0).map(({ app }) => app).sort();
  assert.deepEqual(apps, expected, `the nodes that have reported a loss are [${apps}]`);
}

export const durabilityPlans = {
  /** The second host dies as soon as the nodes of the first are ready again. */
  async host_dies(trial) {
    await trial.begin(allSlots, { quietRooms, layout: sharedHosts });
    await trial.round(async () => {
      await trial.unplug('n0');
      await trial.together();
      await trial.start('n0', 'n3');
      await trial.unplug('n1');
      await trial.together();
      await trial.start('n1', 'n4');
    });
  },

  async host_partition(trial) {
    await trial.begin(allSlots, { quietRooms, layout: sharedHosts });
    await partition(trial, ['n0', 'n3']);
  },

  /** The minority has two hosts, and so both copies of some entities. */
  async minority_partition(trial) {
    await trial.begin(allSlots);
    await partition(trial, ['n1', 'n4']);
  },

  async kill_when_ready(trial) {
    await trial.begin(three, { quietRooms });
    await trial.round(async () => {
      for (const slot of three) await trial.kill(slot).then(() => trial.start(slot));
    });
  },

  /** The node that starts alone must not replace the changes of the others. */
  async lone_start(trial) {
    await trial.begin(three);
    await trial.round(() => trial.stop('n1'));
    await trial.round(() => trial.disturb('cut', ['n1'], allBut('n1'), async () => {
      await trial.start('n1');
      trial.workload.start(['n0', 'n2'].map((slot) => trial.boot(slot)));
      await trial.workload.touch(trial.boot('n0'), 'append', allKeys);
    }), { idle: true });
    const timeline = new Timeline(trial.history);
    const findings = [...lostChanges(timeline), ...destroyedEntities(timeline)];
    assert.equal(findings.length, 0, 'the merge has lost answered calls');
  },

  /** Both ends of the link must reach all shards, and then one of them restarts. */
  async broken_link(trial) {
    await trial.begin(three, { quietRooms });
    const useAllShards = () => Promise.all(['n1', 'n2'].map((slot) => trial.boot(slot))
      .flatMap((boot) => [trial.logs.touch(boot), trial.workload.touch(boot, 'append', allKeys)]));
    await trial.round(() => trial.disturb('cut', ['n1'], ['n2'], async () => {
      await sleep(timeoutsAt(trial.history.slowness).relay_ms); // The checker excuses no call that begins after this time.
      await useAllShards();
      await trial.stop('n2');
      await trial.start('n2');
      await useAllShards();
    }));
  },

  /** Three nodes shrink to one. That one is killed as soon as a second is ready again. */
  async slow_links(trial) {
    await trial.begin(three);
    await trial.round(async () => {
      await trial.logs.addBallast(trial.boot('n2'), 12 << 20);
      await trial.throttle(seeds, ['n2'], 1500, () => trial.stop(...seeds));
    }, { idle: true });
    await trial.round(async () => {
      await trial.throttle(seeds, ['n2'], 8000, () => trial.start('n0').then(() => trial.kill('n2')));
      await trial.start('n2');
    }, { idle: true });
    const isLong = ({ endingAt, endedAt }) => endedAt - endingAt > handoverTime_ms;
    assert.ok(trial.history.boots.some(isLong), 'no stop has outlasted cluster_handover_time');
  },

  /** The nodes that have restarted must know the loss too. */
  async double_crash(trial) {
    await trial.begin(three, { quietRooms });
    await trial.round(() => Promise.all(seeds.map((slot) => trial.kill(slot))).then(() => trial.start(...seeds)));
    for (const [app, name] of [['backend', 'history_shards_emptied_total'], ['copied', 'entity_shards_emptied_total']]) {
      const metrics = await Promise.all(trial.living.map((boot) => boot[app].metrics()));
      assert.ok(metrics.some((metric) => metric(name) > 0), `${name} has counted nothing`);
    }
  },

  /** Three nodes stop as the last ones. Their successors have a majority, but must wait for the copies of n2. */
  async restarted_majority(trial) {
    const replaced = [...seeds, 'n3'];
    await trial.begin([...three, 'n3']);
    await trial.round(() => trial.disturb('reject', ['n2'], replaced, async () => {
      await trial.stop(...replaced);
      await trial.start(...replaced);
      await trial.together(replaced);
    }));
  },

  /** Membership takes `n2` for crashed. The votes tell the last node otherwise. */
  async rejected_stop(trial) {
    const stopped = [...seeds, 'n3'];
    await trial.begin([...three, 'n3']);
    await trial.round(() => trial.disturb('reject', ['n2'], stopped, async () => {
      await trial.together(stopped);
      for (const slot of stopped) await trial.stop(slot);
    }).then(() => trial.start(...stopped)));
    assertLossesReported(trial, ['backend', 'copied', 'memory']);
  },

  async lone_stop(trial) {
    await trial.begin(three);
    await trial.round(() => trial.disturb('cut', ['n2'], seeds, async () => {
      await Promise.all([seeds, ['n2']].map((side) => trial.together(side)));
      await trial.logs.touch(trial.boot('n2'));
      await trial.workload.assertRefuses(trial.boot('n2'), 'append', keys.busy);
      await trial.stop('n2');
    }).then(() => trial.start('n2')));
    assertLossesReported(trial, ['backend', 'copied', 'memory']);
  },
};
