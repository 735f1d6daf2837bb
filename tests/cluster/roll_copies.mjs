// Three hosts with two nodes of the last release each are rolled to this version under traffic. Then a host dies.
//
//   node roll_copies.mjs [CASE...] [--small] [--repeat N] [--jobs N]
//
// The new programs are those of copies.mjs, and roll_release.mjs finds the old ones.
import assert from 'node:assert/strict';
import { runOnHosts, threeHosts, totalReaches } from './lib/hosts.mjs';
import { Documents, Rooms, errorsOf } from './lib/ledger.mjs';
import { releasedProgram } from './roll_release.mjs';

/** With `grows`, the new nodes of a host start beside the old ones, which then stop together, as under a supervisor. */
const roll = (oldProgram, { grows }) => async (hosts) => {
  const confined = `${hosts.kind.metrics}_shards_confined`;
  hosts.program = oldProgram;
  const old = await hosts.start(threeHosts);
  const ledger = hosts.ledger(500);
  await ledger.fill(old[0]);
  // These keys get no further call, so only the handovers can carry them.
  const idle = hosts.ledger(500);
  idle.keys = idle.keys.map((key) => `${key} idle`);
  await idle.fill(old[0]);

  hosts.program = hosts.kind.program;
  while (old.length > 0) {
    const leaving = old.splice(0, grows ? 2 : 1);
    const staying = hosts.living.filter((node) => !leaving.includes(node));
    const writers = ledger.keepWriting([staying[0], staying.at(-1)]);
    if (grows) {
      for (const { name } of leaving) await hosts.add(`${name[0]}${Number(name[1]) + 2}`);
      await hosts.formed();
    }
    await Promise.all(leaving.map((node) => node.stop()));
    if (!grows) await hosts.restart(leaving[0]);
    await hosts.formed();
    await writers.stop();
    await ledger.check(hosts.living.at(-1));
  }
  assert.deepEqual(errorsOf(ledger.calls), []);
  await hosts.settled();
  await totalReaches(hosts.living, confined, 0);
  return `${await hosts.survive(ledger, hosts.living.slice(0, 2))}; idle: ${await hosts.checkWhole(idle)}`;
};

const [oldGossamer, oldDocuments] = ['gossamer', 'documents'].map(releasedProgram);

await runOnHosts({
  history_stop_first: [Rooms, roll(oldGossamer, { grows: false })],
  history_start_first: [Rooms, roll(oldGossamer, { grows: true })],
  entities_stop_first: [Documents, roll(oldDocuments, { grows: false })],
  entities_start_first: [Documents, roll(oldDocuments, { grows: true })],
});
