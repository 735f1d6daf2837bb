// Cases of copies.mjs: partitions, pauses and broken links.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { argumentsOf, openClient, sign } from '../../backend/lib.mjs';
import { assertDelivery } from './checker.mjs';
import { eventually, fast, seeDown, threeHosts, totalReaches } from './hosts.mjs';
import { patience_ms, until } from '../../lib/launcher.mjs';
import { errorsOf } from './ledger.mjs';
import { endless_ms, slowness } from '../../lib/wait.mjs';

const endlessHold = { GOSSAMER_CLUSTER_HOLD_TIME: endless_ms };
const quorumOf = (count) => ({ QUORUM: '1', GOSSAMER_CLUSTER_MEMBERS_MIN: count, ...endlessHold });
const linesOf = (calls) => calls.map(({ line }) => line);
const isUnready = async (node) => (await node.readiness()).status === 503;

function assertCurrent(reads) {
  const outdated = reads.filter(({ lost }) => lost.length > 0).map(({ key }) => key);
  assertDelivery(outdated, [], `${outdated.length} reads lack answered calls`);
}

/** The backend of the host that is cut off keeps publishing, although the host soon refuses that. */
export async function hostCutOff(hosts) {
  const nodes = await hosts.start(threeHosts, { GOSSAMER_CLUSTER_MEMBERS_MIN: 4 });
  const [majority, minority] = [nodes.slice(0, 4), nodes.slice(4)];
  const ledger = hosts.ledger(100);
  await ledger.fill(majority[0]);
  const writers = ledger.keepWriting([majority[0], minority[0]]);
  hosts.network.cut(minority, majority);
  const attempts = minority.map((node) => ledger.attempt(node));
  await Promise.all([...attempts, ...majority.map((node) => ledger.fill(node, { rounds: 3 }))]);
  await eventually(() => isUnready(minority[0]), 'the unreadiness of the minority');
  await hosts.heal();
  await writers.stop();
  return hosts.checkWhole(ledger, { hasMerged: true });
}

/** Both sides answer publishes for every room, also for those of which the lone node has no copy. */
export async function nodeCutOff(hosts) {
  const [a, b, c] = await hosts.start('a b c');
  const ledger = hosts.ledger(200);
  await ledger.fill(a);
  const writers = ledger.keepWriting([a, c]);
  hosts.network.cut(c, [a, b]);
  await Promise.all([a, b, c].map((node) => ledger.fill(node, { rounds: 3 })));
  await hosts.heal();
  await writers.stop();
  return hosts.checkWhole(ledger, { hasMerged: true });
}

async function publishMany(ledger, node, room, count) {
  const calls = [];
  for (let i = 0; i < count; i++) calls.push(await ledger.insist(node, room));
  return calls;
}

async function separate(hosts, one, other) {
  hosts.network.cut(one, [other]);
  await Promise.all([seeDown([one], [other]), seeDown([other], [one])]);
}

/** The longer branch keeps its positions, and the other follows it. A `forget` removes the earlier entries of both sides. */
export async function merge(hosts) {
  const [a, b] = await hosts.start('a b', fast);
  const ledger = hosts.ledger(20);
  const [room, forgotten] = ledger.keys;
  const common = await publishMany(ledger, a, room, 2);
  await ledger.insist(a, forgotten);
  const token = await sign({ sub: 'reader' });
  const readers = [a, b].map((node) => openClient(hosts, node, { token }));
  for (const reader of readers) await reader.timeout(patience_ms).emitWithAck('gossamer:join', room, { last: 10 });
  await separate(hosts, a, b);
  const shorter = await publishMany(ledger, b, room, 3);
  const longer = await publishMany(ledger, a, room, 5);
  await publishMany(ledger, b, forgotten, 3);
  // Nodes compare ages only as exactly as a heartbeat travels.
  await sleep(1000 * slowness);
  assert.equal((await ledger.post(a, 'forget', { room: forgotten })).ok, true);
  await sleep(1000 * slowness);
  const later = await publishMany(ledger, b, forgotten, 2);
  await hosts.heal();

  const all = [...common, ...longer, ...shorter, await ledger.insist(b, room)];
  for (const node of [a, b]) {
    const { lines, positions, complete } = await ledger.read(node, room);
    assertDelivery([lines, complete], [linesOf(all), true], `the merged room at ${node.name}`);
    assert.deepEqual(linesOf(all.filter(({ position }, i) => position !== positions[i])), linesOf(shorter));
    assertDelivery((await ledger.read(node, forgotten)).lines, linesOf(later), `the forgotten room at ${node.name}`);
  }
  await until(() => argumentsOf(readers[0], 'line').includes(all.at(-1).line), 'the last entry at the reader of a');
  assertDelivery(argumentsOf(readers[0], 'line'), linesOf(all), 'the entries at the reader of the longer branch');
  assert.deepEqual(argumentsOf(readers[0], 'gossamer:reset'), []);
  await until(() => argumentsOf(readers[1], 'gossamer:reset').length > 0, 'a reset at the reader of the shorter branch');
}

/** The shorter branch has already dropped three entries, so the readers of the longer one can never get them. */
export async function mergeBeyondSize(hosts) {
  const size = 5;
  const [a, b] = await hosts.start('a b', { ...fast, GOSSAMER_HISTORY_SIZE: size });
  const ledger = hosts.ledger(1);
  const [room] = ledger.keys;
  await ledger.fill(a);
  await separate(hosts, a, b);
  const longer = await publishMany(ledger, a, room, size + 5);
  // A room keeps entries beyond its size for a while. These are large, so the node's memory shows when it has dropped them.
  const large_bytes = 50_000;
  for (let i = 0; i < 3; i++) await ledger.insist(b, room, large_bytes);
  await totalReaches([b], 'history_bytes', (bytes) => bytes > 3 * large_bytes);
  const kept = await publishMany(ledger, b, room, size);
  await totalReaches([b], 'history_bytes', (bytes) => bytes < large_bytes);
  await hosts.heal();
  await totalReaches([a, b], 'history_lost_total', 3);
  await until(() => hosts.logs().includes('history: discarded 3 answered entries'), 'the warning');
  const { lines, complete, reason } = await ledger.read(a, room, { since: longer.at(-1).position });
  assert.deepEqual([lines, complete, reason], [linesOf(kept), false, 'entries_removed']);
}

/** A node below the quorum confirms nothing, while the majority serves every entity. */
export async function quorum(hosts) {
  const [a, b, c] = await hosts.start('a b c', quorumOf(2));
  const ledger = hosts.ledger(300);
  await ledger.fill(c);
  hosts.network.cut(c, [a, b]);
  const [first] = await Promise.all([ledger.attempt(c), ledger.fill(a)]);
  assert.deepEqual(linesOf(first.filter(({ error }) => !error)), [], 'the minority has confirmed changes');
  assert.ok(errorsOf(first).includes('outcome_unknown'), `the calls that have run got ${errorsOf(first)}`);
  if (!hosts.isSmall) await seeDown([c], [a, b]);
  const later = [...await ledger.attempt(c), ...await ledger.readAll(c, { mayFail: true })];
  assert.deepEqual(new Set(later.map(({ error }) => error)), new Set(['entity_unavailable']));
  await hosts.heal();
  await ledger.fill(c);
  return hosts.checkWhole(ledger);
}

/** Two of five hosts are cut off. The entities that have both copies there are unavailable, and do not begin anew. */
export async function heldCopies(hosts) {
  const nodes = await hosts.start('a b c d e', endlessHold);
  const [majority, minority] = [nodes.slice(0, 3), nodes.slice(3)];
  const ledger = hosts.ledger(500);
  await ledger.fill(nodes[0]);
  hosts.network.cut(minority, majority);
  await seeDown(majority, minority);
  await ledger.attempt(nodes[0]);
  const reads = await ledger.readAll(nodes[0], { mayFail: true });
  assertCurrent(reads);
  assert.deepEqual(errorsOf(reads), ['entity_unavailable']);
  // One of the ten pairs of nodes is cut off.
  const count = reads.filter(({ error }) => error).length;
  assert.ok(count < reads.length / 4, `${count} of ${reads.length} entities are unavailable`);
  await hosts.heal();
  await ledger.fill(nodes[0]);
  return `${count} entities were unavailable; ${await hosts.checkWhole(ledger)}`;
}

/** Nodes hand their entities over although too few members remain. */
export async function stopsBelowQuorum(hosts) {
  const [a, ...others] = await hosts.start('a b c d e', quorumOf(3));
  const ledger = hosts.ledger(300);
  await ledger.fill(a);
  for (const node of others) await node.stop();
  for (const node of others.slice(0, 2)) await hosts.restart(node);
  await hosts.settled();
  return hosts.checkWhole(ledger);
}

/** A host is cut off and gets no call, while the majority changes each entity and puts off one of its two timers. */
export async function idleHostCutOff(hosts) {
  const nodes = await hosts.start(threeHosts, endlessHold);
  const [majority, minority] = [nodes.slice(0, 4), nodes.slice(4)];
  const ledger = hosts.ledger(500);
  const textsOf = (timer) => ledger.keys.map((key) => `${timer} ${key}`);
  const set = (timer, delay_ms) => Promise.all(textsOf(timer).map((text, i) =>
    until(async () => await ledger.ask(nodes[0], 'remind', ledger.keys[i], text, delay_ms) === true, `the timer ${text}`)));
  const firedAt = (node, timer) => argumentsOf(ledger.clientOf(node), 'reminder').filter((text) => text.startsWith(timer));
  const allFire = (node, timer) =>
    eventually(() => new Set(firedAt(node, timer)).size === ledger.keys.length, `the ${timer} timers at ${node.name}`);

  await ledger.fill(minority[0]);
  for (const timer of ['cancelled', 'kept']) await set(timer, 40_000 * slowness);
  hosts.network.cut(minority, majority);
  await set('cancelled', endless_ms);
  await ledger.fill(nodes[0]);
  await allFire(nodes[0], 'kept');
  await seeDown(minority, majority);
  await hosts.heal();
  await set('last', 0);
  for (const node of [nodes[0], minority[0]]) {
    await allFire(node, 'last');
    assertDelivery(firedAt(node, 'cancelled'), [], 'cancelled timers have fired');
    assertDelivery(firedAt(node, 'kept').sort(), textsOf('kept').sort(), 'timers have not fired once each');
  }
  return hosts.checkWhole(ledger);
}

/** A node without clients restarts, reaches nobody, and waits. Then it joins while the others get calls. */
export const lateJoin = (env) => async (hosts) => {
  const [first, ...others] = await hosts.start('a b c d', env);
  const ledger = hosts.ledger(60);
  await ledger.fill(others[0]);
  let lone = first;
  for (let round = 0; round < (hosts.isSmall ? 1 : 4); round++) {
    await lone.stop();
    hosts.network.cut(lone, others);
    lone = await hosts.restart(lone);
    await lone.says('gossamer ended');
    const writers = ledger.keepWriting(others);
    await writers.advances(50);
    await hosts.heal();
    await writers.advances(20);
    await writers.stop();
    await ledger.check(others[0]);
  }
  return hosts.checkWhole(ledger);
};

/** Reads wait in the sockets of a paused node, whose copies have become outdated. */
export async function resumedReads(hosts) {
  const [a, b, c] = await hosts.start('a b c', fast);
  const ledger = hosts.ledger(200);
  await ledger.fill(c);
  c.signal('SIGSTOP');
  await seeDown([a, b], [c]);
  await ledger.fill(a);
  const waiting = ledger.readAll(c, { mayFail: true });
  await ledger.fill(b);
  c.signal('SIGCONT');
  const reads = await waiting;
  assertCurrent(reads);
  await ledger.check(c);
  await hosts.settled();
  return `${reads.filter(({ error }) => !error).length} waiting reads were answered; ${await hosts.checkWhole(ledger)}`;
}

/** Once the calls get through again, none fails, also after the two ends have found each other unreachable. */
export async function brokenLink(hosts) {
  const [a, b, c] = await hosts.start('a b c', { GOSSAMER_CLUSTER_MEMBERS_MIN: 2, GOSSAMER_CLUSTER_PROFILE: 'default' });
  const ledger = hosts.ledger(200);
  await ledger.fill(a);
  hosts.network.cut(b, [c]);
  await Promise.all([a, b, c].map((node) => ledger.fill(node)));
  const delayed = ledger.calls.length;
  const writers = ledger.keepWriting([a]);
  await Promise.all([a, b, c].map((node) => ledger.attempt(node)));
  if (!hosts.isSmall) {
    await eventually(() => isUnready(c), 'the unreadiness of one end');
    await b.says('messages for c were discarded');
    await Promise.all([a, b].map((node) => ledger.attempt(node)));
  }
  await writers.stop();
  assert.deepEqual(errorsOf(ledger.calls.slice(delayed)), []);
  await ledger.check(b);
  const during = ledger.keepWriting([a, b]);
  await hosts.heal();
  await during.stop();
  return hosts.checkWhole(ledger);
}
