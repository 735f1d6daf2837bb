// Plans for clusters with a store. Each round's first fault begins amid a burst of calls.
import { setTimeout as sleep } from 'node:timers/promises';
import { slowness } from '../../lib/wait.mjs';
import { seeds } from './boot.mjs';
import { Random } from './random.mjs';
import { perform } from './seeded.mjs';
import { deprive, limits } from './shortages.mjs';
import { allBut, allSlots, firstSlots } from './slots.mjs';
import { keys } from './workload.mjs';

const three = ['n0', 'n1', 'n2'];
const nodeCuts = ['cut', 'one_way', 'reject'];
const databaseCuts = ['cut', 'no_answers', 'reject'];
const hold = (time_ms) => () => sleep(time_ms * slowness);
const isPostgres = (trial) => trial.history.store === 'postgres';

/** No node can write while `during` runs. */
const outage = (trial, during) => trial.disturbDatabase(isPostgres(trial) ? 'kill' : 'lock', allSlots, during);

/** These slots publish to the same rooms and change the same documents, one after the other. */
async function writeAt(trial, ...slots) {
  for (const boot of slots.map((slot) => trial.boot(slot))) {
    await trial.logs.touch(boot);
    await Promise.all(keys.split.map((key) => trial.workload.callers.get(boot).store.append(key)));
  }
}

/** Kills all nodes, and starts them again while the database is still away. */
async function blackout(trial, slots, during) {
  const killed = trial.killAll();
  const started = killed.then(() => sleep(500)).then(() => trial.start(...slots));
  await Promise.all([started, outage(trial, () => killed.then(during))]);
}

const common = {
  /** One fault of each kind, for CI. */
  async mixed_faults(trial) {
    await trial.begin(three);
    await trial.round(() => trial.disturb('cut', ['n2'], seeds, async () => {
      const lostAnswers = isPostgres(trial) && trial.disturbDatabase('no_answers', ['n1'], () => trial.refusals(['n1']));
      trial.workload.scatter('n1');
      await Promise.all([trial.together(seeds), lostAnswers]);
      await writeAt(trial, 'n0');
    }));
    await trial.round(async () => {
      await outage(trial, () => trial.disturb('pause', ['n0'], allBut('n0'), hold(1500)));
      await trial.logs.touch(trial.boot('n1'));
      await trial.workload.burst();
      await trial.killAll();
      await trial.start(...three);
    });
  },

  /** Both sides write, and readers change sides. In the last round one side dies before it has met the other again. */
  async partitions(trial) {
    await trial.begin(firstSlots);
    const others = ['n2', 'n3'];
    const diverge = async () => {
      await Promise.all([seeds, others].map((side) => trial.together(side)));
      await writeAt(trial, 'n0', 'n2', 'n1', 'n3');
      for (const slot of ['n0', 'n2']) trial.workload.scatter(slot);
      await trial.workload.connected();
    };
    for (const kind of nodeCuts) await trial.round(() => trial.disturb(kind, others, seeds, diverge));
    await trial.round(async () => {
      await trial.disturb('cut', others, seeds, () => diverge().then(() => Promise.all(others.map((slot) => trial.kill(slot)))));
      await trial.start(...others);
    });
  },

  /** A node wakes with calls under way, after the others have taken its entities. Then all nodes pause at once. */
  async pauses(trial) {
    await trial.begin(three);
    for (const slot of ['n0', 'n2']) {
      const others = three.filter((one) => one !== slot);
      const takeOver = () => trial.together(others).then(() => writeAt(trial, ...others));
      await trial.round(() => trial.disturb('pause', [slot], others, takeOver));
    }
    await trial.round(() => trial.disturb('pause', three, three, hold(10_000)));
  },

  /** A writer may die between its commit and its message to the readers' nodes. */
  async writer_dies(trial) {
    await trial.begin(three, { hasRecovery: false });
    for (const [i, slot] of [...three, ...three].entries()) {
      await trial.round(() => (i < three.length ? trial.kill(slot) : trial.unplug(slot)).then(() => trial.start(slot)));
    }
  },

  async all_nodes_end(trial) {
    await trial.begin(three);
    for (const slots of [three, ['n0'], firstSlots, three]) {
      await trial.round(() => trial.killAll().then(() => trial.start(...slots)));
    }
    await trial.round(() => trial.stop(...three).then(() => trial.start(...three)));
  },

  /** The first outages end while calls still wait. In the long one, nodes stay ready, admit clients and deliver events. */
  async outages(trial) {
    await trial.begin(three);
    const { workload } = trial;
    for (const time_ms of [0, 500, 3000]) await trial.round(() => outage(trial, hold(time_ms)));
    await trial.round(() => outage(trial, async () => {
      await trial.refusals(three);
      await trial.together();
      workload.newcomer(trial.boot('n1'));
      await workload.connected();
      await workload.barrier('without the database');
      for (const slot of three) workload.scatter(slot);
      await hold(12_000)();
    }));
  },

  /** A full node must open its connections to the database again. */
  async short_of_descriptors(trial) {
    await trial.begin(three, { limits: limits.descriptors });
    await trial.round(() => deprive(trial, 'crowd', ['n0'], () => outage(trial, hold(500)).then(() => writeAt(trial, 'n0'))));
  },

  async blackouts(trial) {
    await trial.begin(three);
    for (const time_ms of [0, 3000, 12_000]) await trial.round(() => blackout(trial, three, hold(time_ms)));
  },
};

const postgresOnly = {
  /** One node loses the database until its calls fail, and then all nodes lose it briefly, several times. */
  async database_cuts(trial) {
    await trial.begin(three);
    for (const kind of databaseCuts) {
      await trial.round(() => trial.disturbDatabase(kind, ['n2'], async () => {
        await trial.refusals(['n2']);
        trial.workload.scatter('n0');
        await writeAt(trial, 'n0');
      }));
    }
    // The reset ends connections whose statements have committed, so the nodes repeat those.
    await trial.round(async () => {
      for (let i = 0; i < 5; i++) {
        await trial.disturbDatabase('no_answers', three, hold(300));
        await trial.disturbDatabase('reject', three, hold(1000));
        await trial.logs.touch(trial.boot('n0'), trial.logs.busy);
        await trial.workload.burst();
      }
    });
  },

  /** A node loses its peers and the database. Its last statements may arrive late, in the second round after its death. */
  async isolated_node(trial) {
    await trial.begin(three);
    const isolated = (during) => trial.disturbDatabase('cut', ['n2'], () => trial.disturb('cut', ['n2'], seeds, during));
    const takeOver = () => trial.together(seeds).then(() => writeAt(trial, ...seeds));
    await trial.round(() => isolated(() => Promise.all([trial.refusals(['n2']), takeOver()])));
    const die = () => sleep(1000).then(() => trial.kill('n2'));
    await trial.round(() => isolated(() => die().then(takeOver)).then(() => trial.start('n2')));
  },

  /** The primary changes in both directions. After a switchover, the old one still answers during the audit. */
  async switchovers(trial) {
    await trial.begin(three, { setup: 'replicated' });
    for (const [kind, time_ms] of [['switchover', 0], ['switchover', 3000], ['failover', 0]]) {
      await trial.database.renewStandby();
      await trial.round(() => trial.disturbDatabase(kind, three, hold(time_ms)).then(() => writeAt(trial, 'n0')));
    }
    // The load has ended before this switchover, so no failed write tells n1 and n2 of it.
    await trial.database.renewStandby();
    await trial.round(async () => {
      await trial.workload.stop();
      await trial.disturbDatabase('switchover', three, hold(0));
      await trial.logs.touch(trial.boot('n0'));
    });
  },

  /** No call may fail in the first and the last round, which have no fault. */
  async tls_pooler(trial) {
    await trial.begin(three, { setup: 'pooled' });
    await trial.logs.addBallast(trial.boot('n0'), 256 << 10); // Each audit reads these entries, which fill whole TLS records.
    await trial.round(hold(5000));
    for (const kind of ['kill_pooler', 'kill']) await trial.round(() => trial.disturbDatabase(kind, three, hold(1000)));
    await trial.round(() => trial.disturbDatabase('no_answers', ['n2'], () => trial.refusals(['n2'])));
    await trial.round(hold(5000));
  },
};

const sqliteOnly = {
  /** The disk has the database and the state folders. In the second round, a node crashes and starts on the full disk. */
  async short_of_disk(trial) {
    await trial.begin(three, { limits: limits.disk });
    const whileFull = (meanwhile) =>
      trial.round(() => trial.disturbDatabase('full_disk', three, () => trial.refusals(three).then(meanwhile)));
    await whileFull(() => trial.workload.barrier('with a full disk'));
    await whileFull(() => trial.kill('n2').then(() => trial.start('n2')));
  },
};

export const storePlans = { postgres: { ...common, ...postgresOnly }, sqlite: { ...common, ...sqliteOnly } };

/** No fault excuses anything, so each round has all kinds: of the links, of the database and of the processes. */
function stepsOf(random, hasNetwork) {
  const some = (most) => random.shuffled(firstSlots).slice(0, random.between(1, most));
  const step = (kind, slots, most_ms) => ({ kind, slots, at_ms: random.between(0, 6000), for_ms: random.between(0, most_ms) });
  const single = (slot) => step(random.pick(['pause', 'kill', 'unplug', 'restart']), [slot], 10_000);
  return [
    step(random.pick(nodeCuts), some(2), 15_000),
    ...hasNetwork ? [{ ...step(random.pick(databaseCuts), some(3), 12_000), isOfDatabase: true }] : [],
    ...random.pick([[], [step('outage', allSlots, 10_000)]]),
    ...random.between(0, 2) === 0 ? [step('kill_all', firstSlots, 3000)] : some(2).map(single),
    ...some(2).map((slot) => ({ kind: 'scatter', slots: [slot], at_ms: random.between(0, 12_000) })),
  ];
}

async function performAmidCalls(trial, step) {
  const { kind, slots, at_ms, for_ms, isOfDatabase } = step;
  await sleep(at_ms);
  // An earlier fault may hold the whole burst up.
  if (kind !== 'scatter') await Promise.race([trial.workload.burst(), sleep(200)]);
  if (isOfDatabase) return trial.disturbDatabase(kind, slots, () => sleep(for_ms));
  if (kind === 'outage') return outage(trial, () => sleep(for_ms));
  if (kind === 'kill_all') return trial.killAll().then(() => sleep(for_ms)).then(() => trial.start(...slots));
  return perform(trial, { ...step, at_ms: 0 });
}

export async function runStoreSeed(trial, seed, roundCount) {
  const random = new Random(`store ${seed}`);
  await trial.begin(firstSlots, { hasRecovery: seed % 2 === 1 });
  for (let i = 0; i < roundCount; i++) {
    await trial.round(() => Promise.all(stepsOf(random, isPostgres(trial)).map((step) => performAmidCalls(trial, step))));
  }
}
