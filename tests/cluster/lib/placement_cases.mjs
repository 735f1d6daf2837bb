// Cases of copies.mjs: where the copies are, and what the cluster says when all copies of a shard have died.
import assert from 'node:assert/strict';
import { sign, openClient, variables } from '../../backend/lib.mjs';
import { shard_count, threeHosts, total, totalReaches } from './hosts.mjs';
import { patience_ms, program } from '../../lib/launcher.mjs';

/** The last two of these nodes die together. */
const lastTwoDie = (names, envOf) => async (hosts) => {
  const nodes = await hosts.start(names, {}, envOf);
  const ledger = hosts.ledger(500);
  await ledger.fill(nodes[0]);
  return hosts.survive(ledger, nodes.slice(-2));
};

export const hostDies = lastTwoDie(threeHosts);
/** There are three groups, so that the survivors have a majority. */
const groupOf = { a: 'first', b: 'first', c: 'second', d: 'third', e: 'third' };
export const zoneDies = lastTwoDie('a b c d e', (name) => ({ GOSSAMER_CLUSTER_ZONE: groupOf[name] }));
/** Each node has its own address, as a pod has. All are in one zone. */
export const namedHostDies = lastTwoDie('a b c d e', (name) =>
  ({ GOSSAMER_CLUSTER_ZONE: 'east', GOSSAMER_CLUSTER_MACHINE: groupOf[name] }));

/** The only member on a second host lacks the service, so it can take no copies. */
export async function confined(hosts) {
  const gauge = `${hosts.kind.metrics}_shards_confined`;
  const holders = await hosts.start('a1 a2');
  const ledger = hosts.ledger(50);
  await ledger.fill(holders[0]);
  assert.equal(await total(holders, gauge), 0, 'a cluster on one host has confined shards');
  hosts.program = program;
  await hosts.add('c1', variables({ history_rooms: '' }));
  await totalReaches(holders, gauge, shard_count);
  hosts.program = hosts.kind.program;
  const remote = await hosts.add('b2');
  await hosts.formed();
  await totalReaches([...holders, remote], gauge, 0);
  await hosts.kill(holders);
  return ledger.check(remote);
}

/** Returns the reads of the keys that are empty. A room among them must say that it has lost entries. */
export async function emptiedAt(node, ledger) {
  const emptied = (await ledger.readAll(node)).filter(({ lines }) => lines.length === 0);
  assert.deepEqual(emptied.filter(({ complete }) => complete).map(({ key }) => key), [], 'emptied rooms read as complete');
  return emptied;
}

/** Two of three nodes die and restart at once, so some emptied shards get an owner that has never known them. */
export async function twoDie(hosts) {
  const [a, ...victims] = await hosts.start('a b c');
  const ledger = hosts.ledger(1000);
  await ledger.fill(a);
  await hosts.kill(victims);
  for (const node of victims) await hosts.restart(node);
  await hosts.settled();
  const emptied = await emptiedAt(a, ledger);
  // The keys are a sample of the shards.
  const estimate = shard_count * emptied.length / ledger.keys.length;
  const count = await totalReaches(hosts.living, `${hosts.kind.metrics}_shards_emptied_total`, (sum) => sum > 0.6 * estimate);
  const figures = `${emptied.length} of ${ledger.keys.length} keys are empty, and ${count} of ${shard_count} shards were counted`;
  assert.ok(count < 1.6 * estimate, figures);
  return figures;
}

/** With one copy, exactly the shards of the dead node are emptied. Their rooms stay incomplete until a `forget`. */
export async function onlyCopyDies(hosts) {
  const [a, b] = await hosts.start('a b', { GOSSAMER_HISTORY_COPIES: 1 });
  const ledger = hosts.ledger(200);
  await ledger.fill(a);
  await totalReaches([b], 'history_rooms', (count) => count > 0);
  const served = await total([b], 'history_shards');
  await hosts.kill([b]);
  const successor = await hosts.restart(b);
  await hosts.settled();
  const emptied = await emptiedAt(a, ledger);
  await totalReaches(hosts.living, 'history_shards_emptied_total', served);

  await ledger.fill(a);
  await a.stop();
  assert.match(a.output, new RegExp(`history: ${served} shards have no reachable copy`));
  const incomplete = (await ledger.readAll(successor)).filter(({ complete }) => !complete);
  assert.deepEqual(incomplete.map(({ key, reason }) => [key, reason]), emptied.map(({ key }) => [key, 'entries_removed']));
  const room = emptied[0].key;
  const reader = openClient(hosts, successor, { token: await sign({ sub: 'reader' }) });
  const { complete, reason } = await reader.timeout(patience_ms).emitWithAck('gossamer:join', room, { last: 10 });
  assert.deepEqual([complete, reason], [false, 'entries_removed']);
  await ledger.post(successor, 'forget', { room });
  assert.equal((await ledger.read(successor, room)).complete, true);
  return `${emptied.length} of ${ledger.keys.length} rooms in ${served} shards were emptied`;
}
