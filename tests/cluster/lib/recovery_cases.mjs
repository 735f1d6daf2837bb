// Cases of links.mjs about what a partition or a gap means for sessions.
import assert from 'node:assert/strict';
import { recovery_app as app } from './client.mjs';
import { endless_ms, waitFor } from '../../lib/wait.mjs';

// Sessions are kept for longer than any case takes, so only a gap can prevent their recovery.
const env = { PROFILE: 'matrix', CLUSTER_PROFILE: 'fast', RECOVERY_MS: 3_600_000 };
const short_hold = { ...env, HOLD_TIME: 1000 };

/** Parts two nodes until each takes the other for dead. */
async function part(network, a, b) {
  network.cut(a, [b]);
  await a.seesDown(b);
  await b.seesDown(a);
}

/** Parts two nodes for longer than the hold. Returns when both have reported the gap, if they have a handler for it. */
async function partitionAndHeal(network, a, b, hearsGaps = true) {
  await part(network, a, b);
  await a.discardsFor(b, 'partition');
  await b.discardsFor(a, 'partition');
  network.heal();
  if (!hearsGaps) return;
  await a.reportsGap('partition', b, { app });
  await b.reportsGap('partition', a, { app });
}

const partition_gaps = { a: ['partition b'], b: ['partition a'] };

async function recoversAfterAbsence(traffic, client) {
  await traffic.flowing();
  await client.goAway();
  await traffic.flowing();
  return client.comeBack();
}

/** A partition within the hold closes no transport, even with the policy `reconnect`. Absent clients recover every event. */
export async function heldPartition({ cluster, traffic, network }) {
  const [a, b] = await cluster.start(2, { ...env, ON_GAP: 'reconnect', HOLD_TIME: endless_ms });
  await traffic.talkers([a, b], { app });
  const away = await Promise.all([a, b].map((node) => traffic.listener(node, { app })));
  await traffic.flowing();
  for (const client of away) await client.goAway();
  await part(network, a, b);
  network.heal();
  await traffic.flowing();
  for (const client of away) assert.equal(await client.comeBack(), true, `${client.name} did not recover`);
  return () => [0, 1, app].forEach((each) => cluster.assertGaps({}, each));
}

/** Clients on both sides are away during a partition that outlasts the hold. */
export async function partition({ cluster, traffic, network }) {
  const [a, b] = await cluster.start(2, short_hold);
  await traffic.talkers([a, b], { app });
  const [awayA, awayB, present] = await Promise.all([a, b, b].map((node) => traffic.listener(node, { app })));
  assert.equal(await recoversAfterAbsence(traffic, awayB), true, 'no recovery before the partition');
  await traffic.flowing();

  for (const client of [awayA, awayB]) await client.goAway();
  await partitionAndHeal(network, a, b);
  for (const client of [awayA, awayB]) assert.equal(await client.comeBack(), false, `${client.name} recovered across the gap`);
  assert.deepEqual(present.disconnects, []);
  assert.equal(await recoversAfterAbsence(traffic, present), true, 'a session that was connected at the gap did not recover');
  assert.equal(await recoversAfterAbsence(traffic, await traffic.listener(b, { app })), true, 'no recovery after the partition');
  return () => [0, 1, app].forEach((each) => cluster.assertGaps(partition_gaps, each));
}

/**
 * With the policy `reconnect`, or without a handler, a gap closes the transports. After that kind of disconnect, clients return
 * by themselves.
 */
export const reconnectPolicy = (policy) => async ({ cluster, traffic, network }) => {
  const hearsGaps = policy.HEARS_GAPS !== '0';
  const [a, b] = await cluster.start(2, { ...short_hold, ...policy });
  const clients = [...await traffic.talkers([a, b], { app }), await traffic.listener(b, { app, polling: true })];
  await traffic.flowing();
  for (const client of clients) client.mayDisconnect = true;
  await partitionAndHeal(network, a, b, hearsGaps);
  for (const client of clients) {
    await waitFor(() => !client.connected, `the disconnect of ${client.name}`);
    // A POST that crosses the close is refused, which a polling client may notice first.
    assert.match(client.disconnects.join(), client.polling ? /^transport (close|error)$/ : /^transport close$/);
    assert.equal(await client.comeBack(), false, `${client.name} recovered across the gap`);
  }
  const closedAt = performance.now();
  await traffic.talkers([a, b], { app });
  if (hearsGaps) return () => cluster.assertGaps(partition_gaps, app);
  // The close was these clients' notice of the gap, so it accounts for the events that they have missed until now.
  for (const node of [a, b]) node.gaps.push({ cause: 'partition', peer: '-', app, at: closedAt });
};

/** A node is killed and started again while a client of another node is away. */
export async function death({ cluster, traffic }) {
  const [a, b, c] = await cluster.start(3, { ...env, ON_GAP: 'reconnect' });
  const [, , victim] = await traffic.talkers([a, b, c], { app });
  const away = await traffic.listener(a, { app });
  await traffic.flowing();
  await away.goAway();
  victim.mayDisconnect = true;
  await c.stop('SIGKILL');
  for (const node of [a, b]) await node.seesDown(c);
  const successor = await cluster.startNode(2);
  await cluster.formed();
  await traffic.talker(successor, { app });
  await traffic.flowing();
  assert.equal(await away.comeBack(), true, 'the death of another node prevented a recovery');
  return () => [0, 1, app].forEach((each) => cluster.assertGaps({}, each));
}
