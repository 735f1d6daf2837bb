// Plans in which nodes run out of descriptors, disk space or memory, or lose their folders. The rules excuse no loss for that.
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../lib/wait.mjs';
import { assertNoGap, assertNoNewSession, move, roll } from './recovery_plans.mjs';
import { deprive, limits, revokeAt } from './shortages.mjs';
import { admission } from './store_workload.mjs';

const three = ['n0', 'n1', 'n2'];
/** `gossamer cluster` kills a node that it has not heard for 30 s. TEST_SLOWNESS does not stretch that time. */
const beyondWatchdog_ms = 33_000;
const commandAll = (trial) => Promise.all(three.map((slot) => trial.workload.command(slot)));

/** A client of another account tries this slot until it gets in. */
async function enter(trial, slot) {
  const client = trial.workload.resident(trial.boot(slot), { nextBoot: () => trial.boot(slot) });
  await waitFor(() => client.isAdmitted, `a new client at ${slot}`);
}

/** Each node is asked about each revoked user. */
async function auditRevocations(trial) {
  const ask = async (boot, user) => ({ user, boot: boot.id, outcome: await admission(boot, user) });
  trial.history.rounds.at(-1).admissions =
    await Promise.all(trial.living.flatMap((boot) => trial.history.revocations.map(({ user }) => ask(boot, user))));
}

/** n1 runs under a supervisor, which must neither kill it nor fail to replace it after the next removal. */
export async function removedFolder(trial) {
  await trial.begin(three, { supervisedSlot: 'n1' });
  await trial.round(async () => {
    const silence = sleep(beyondWatchdog_ms);
    await deprive(trial, 'emptied_folder', three, () => commandAll(trial));
    await deprive(trial, 'removed_folder', three, () => silence);
  });
  assertNoGap(trial);
  // The history has no boot for the replacement, so the clients leave first.
  trial.workload.close();
  await deprive(trial, 'removed_folder', ['n0'], () => trial.boot('n1').backend.replace());
  // The replacement listens on a port of its own, and also on that of its predecessor, which is a seed.
  for (const usage of trial.history.baseline) usage.descriptors++;
  await trial.together();
}

export const shortagePlans = {
  /** n0 has the polling client. While it is full, it must link with a new peer and take that one's share of the shards. */
  async short_of_descriptors(trial) {
    await trial.begin(three, { limits: limits.descriptors });
    await trial.round(() => deprive(trial, 'crowd', ['n0'], async () => {
      await Promise.all([commandAll(trial), revokeAt(trial, ['n1'])]);
      await roll(trial, ['n2']);
    }));
    await trial.round(() => deprive(trial, 'hoarder', ['n0'], async () => {
      await enter(trial, 'n0');
      await move(trial, trial.workload.travellers('n1'), 'n0');
    }));
    await auditRevocations(trial);
    assertNoGap(trial);
    assertNoNewSession(trial);
  },

  /** The disk fills twice. The second time, all nodes stop before it has space again. */
  async short_of_disk(trial) {
    // Copies in memory do not promise to survive the end of all nodes.
    Object.assign(trial.history, { hasLogs: false, hasCopies: false });
    await trial.begin(three, { limits: limits.disk });
    await revokeAt(trial, three);
    await trial.round(() => deprive(trial, 'full_disk', three, async () => {
      await commandAll(trial);
      await roll(trial, ['n2']);
    }));
    await auditRevocations(trial);
    assertNoGap(trial);
    await trial.round(() => revokeAt(trial, three));
    await deprive(trial, 'full_disk', three, () => trial.finish());
    await trial.start(...three);
    await trial.together();
    await auditRevocations(trial);
  },

  async short_of_memory(trial) {
    await trial.begin(three, { limits: limits.memory });
    // The allocator keeps up to 20 MiB after such a flood, and no more after further ones.
    trial.history.growth_bytes += 24 << 20;
    await trial.round(() => deprive(trial, 'greed', ['n0'], () => Promise.all([enter(trial, 'n0'), commandAll(trial)])));
    assertNoGap(trial);
  },

  short_of_folders: removedFolder,
};

/** Why the programs cannot run this plan, or undefined. Sanitizers reserve terabytes, which `prlimit --data` counts. */
export function whySkipped(name) {
  if (name !== 'short_of_memory') return undefined;
  const { status } = spawnSync('grep', ['-qE', '__[at]san_init', process.env.GOSSAMER_PROGRAM, process.env.DOCUMENTS_BIN]);
  return status === 0 ? 'a program with a sanitizer cannot start under a cap on its memory' : undefined;
}
