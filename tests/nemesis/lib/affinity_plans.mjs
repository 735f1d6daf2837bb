// The scripted and the seeded plans for affinity. Each scripted fault lasts until the history shows its effect.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { slowness } from '../../lib/wait.mjs';
import { timeoutsAt } from '../checker/timeouts.mjs';
import { Random } from './random.mjs';
import { allBut, allSlots, firstSlots, onHostsOf, ownHosts, sharedHosts } from './slots.mjs';

const three = ['n0', 'n1', 'n2'];
const { quorum_ms } = timeoutsAt(slowness);
/** With this hold, the majority takes the keys of an absent host as soon as its lease has ended. */
const shortHold = { hold_ms: 5000 * slowness };
const takesOver = ({ history }) => history.storesGames || history.hold_ms <= shortHold.hold_ms;
const othersOf = (trial, ...slots) => trial.living.map(({ slot }) => slot).filter((slot) => !slots.includes(slot));

/** Runs a round, and demands that some application has noted this change of a game in it. */
async function roundWith(trial, change, faults) {
  const { gameChanges } = trial.history;
  const { length } = gameChanges;
  await trial.round(faults);
  assert.ok(gameChanges.slice(length).some((note) => note.change === change), `no game was ${change} in the last round`);
}

async function roll(trial, slots) {
  for (const slot of slots) {
    await trial.stop(slot);
    await trial.start(slot);
    await trial.together();
  }
}

async function restartChild(trial, slot) {
  await trial.kill(slot, 'child');
  await trial.start(slot);
}

/** The slots stay away until the others have taken their keys. */
async function replace(trial, slots, ending) {
  await ending;
  await Promise.all([trial.playSharedKeys(othersOf(trial)), trial.takeNewKeys(othersOf(trial))]);
  await trial.start(...slots);
}

const crash = (trial, slot, victim) => replace(trial, [slot], trial.kill(slot, victim));

/** The block lasts until plays have timed out, so each play that needlessly waits for it from its beginning fails too. */
const block = (trial, slot) => trial.block(slot, () => Promise.all([
  trial.takeNewKeys(othersOf(trial, slot)), trial.played([slot], 'timeouts', ({ error }) => error),
]));

/**
 * A side with most hosts takes new keys. If it may take over, it also gets all shared keys, and watchers for them. Half of the
 * hosts refuse new keys, and fewer refuse all keys.
 */
async function divide(trial, kind, side) {
  const others = othersOf(trial, ...side);
  const hostCountOf = (slots) => new Set(slots.map((slot) => trial.layout[slot])).size;
  const hostCount = hostCountOf([...side, ...others]);
  await trial.voting(hostCount);
  async function observe(slots) {
    const { sharedKeys } = trial.workload;
    const refuses = (areShared, options) => trial.played(slots, 'refused keys',
      ({ key, error }) => error && error !== 'timeout' && sharedKeys.includes(key) === areShared, options);
    if (2 * hostCountOf(slots) < hostCount) return refuses(true, { keyCount: sharedKeys.length });
    if (2 * hostCountOf(slots) === hostCount) return refuses(false, { from: performance.now() + quorum_ms });
    await trial.takeNewKeys(slots);
    if (!takesOver(trial)) return undefined;
    await trial.playSharedKeys(slots);
    return trial.workload.watch(slots.map((slot) => trial.boot(slot)));
  }
  return trial.disturb(kind, side, others, () => Promise.all((kind === 'pause' ? [others] : [side, others]).map(observe)));
}

const takeover = (trial, kind, side) => roundWith(trial, 'lost', () => divide(trial, kind, side));

export const affinityPlans = {
  async mixed_faults(trial) {
    await trial.begin(three);
    await trial.round(() => divide(trial, 'cut', ['n2']));
    await roundWith(trial, 'restored', async () => {
      await restartChild(trial, 'n1');
      await trial.together();
      await roll(trial, three);
    });
    await trial.round(() => block(trial, 'n0'));
    await trial.round(() => crash(trial, 'n1', 'application'));
  },

  async rolls(trial) {
    await trial.begin(three);
    await roundWith(trial, 'restored', () => roll(trial, [...three, ...three]));
    await trial.round(() => trial.start('n3', 'n4'));
    await roundWith(trial, 'restored', () => trial.stop('n2', 'n3', 'n4'));
    await roundWith(trial, 'restored', () => roll(trial, ['n0', 'n1']));
  },

  async children_die(trial) {
    await trial.begin(three);
    for (const slot of three) await trial.round(() => restartChild(trial, slot));
    await trial.round(() => Promise.all(['n1', 'n2'].map((slot) => restartChild(trial, slot))));
  },

  async workers_die(trial) {
    await trial.begin(allSlots, { layout: sharedHosts, ...shortHold });
    await trial.round(() => crash(trial, 'n2', 'application'));
    await trial.round(() => crash(trial, 'n0'));
    await trial.round(() => replace(trial, ['n1', 'n4'], trial.unplug('n1')));
  },

  async stored_games(trial) {
    trial.history.storesGames = true;
    await trial.begin(three);
    await roundWith(trial, 'restored', () => roll(trial, three));
    await roundWith(trial, 'restored', () => crash(trial, 'n1', 'application'));
    await trial.round(() => restartChild(trial, 'n2'));
    await roundWith(trial, 'restored', () => crash(trial, 'n0'));
    await takeover(trial, 'cut', ['n2']);
  },

  async frozen_workers(trial) {
    await trial.begin(firstSlots, shortHold);
    await trial.round(() => block(trial, 'n3'));
    await roundWith(trial, 'restored', () => trial.block('n3', () => trial.stop('n2')).then(() => trial.start('n2')));
    await takeover(trial, 'pause', ['n0']);
  },

  async partitions(trial) {
    await trial.begin(firstSlots);
    await trial.round(() => divide(trial, 'cut', ['n0', 'n2']));
    await trial.round(() => divide(trial, 'reject', ['n2', 'n3']));
    await trial.round(() => divide(trial, 'reject', ['n3']));
    await trial.round(() => divide(trial, 'pause', ['n1']));
  },

  async takeovers(trial) {
    await trial.begin(allSlots, shortHold);
    await takeover(trial, 'cut', ['n0', 'n4']);
    await takeover(trial, 'reject', ['n3']);
    await takeover(trial, 'reject', ['n1', 'n2']);
  },
};

/** The themes of a seed's rounds. Each gets the slots in a random order, and ends with all of them running. */
function themesOf(trial, random) {
  const wait = (most_ms) => sleep(random.between(100, most_ms) * slowness);
  function cut(kinds, slot, during) {
    const side = onHostsOf(trial.layout, slot);
    return trial.disturb(random.pick(kinds), side, allBut(...side), during);
  }
  async function restart(slot, ending) {
    await ending;
    await wait(2000);
    await trial.start(slot);
  }
  return [
    ([first, second, third]) => Promise.all([first, second].map((slot) => wait(500).then(() => restart(slot, trial.stop(slot)))))
      .then(() => roll(trial, [third])),
    ([slot]) => cut(['cut', 'reject', 'one_way'], slot, () => wait(15_000)),
    ([first, second]) => trial.block(first, () => restart(second, trial.kill(second, random.pick(['application', undefined])))),
    ([first, second]) => Promise.all([wait(500).then(() => restartChild(trial, first)), restart(second, trial.stop(second))]),
    ([slot]) => trial.disturb('pause', [slot], allBut(slot), () => sleep(random.between(100, 15_000))),
    async ([slot]) => {
      const slots = onHostsOf(trial.layout, slot);
      await trial.voting(new Set(Object.values(trial.layout)).size);
      await (takesOver(trial) ? replace(trial, slots, trial.unplug(slot))
        : trial.unplug(slot).then(() => trial.takeNewKeys(othersOf(trial))).then(() => trial.start(...slots)));
    },
    ([first, second]) => cut(['cut', 'reject'], first, async () => {
      await wait(12_000);
      await trial[random.pick(['stop', 'kill'])](second);
    }).then(() => trial.start(second)),
  ];
}

export async function runAffinitySeed(trial, seed, roundCount) {
  const random = new Random(`affinity ${seed}`);
  await trial.begin(allSlots, { layout: seed % 2 === 0 ? sharedHosts : ownHosts, ...(seed - 1) % 4 < 2 && shortHold });
  for (let round = 0, order = []; round < roundCount; round++) {
    // Overlapping faults draw their choices in any order, so each round has choices of its own.
    const themes = themesOf(trial, new Random(`affinity ${seed}, round ${round}`));
    if (order.length === 0) order = random.shuffled([...themes.keys()]);
    const theme = themes[order.pop()];
    await trial.round(() => theme(random.shuffled(allSlots)));
  }
}
