// Cases of links.mjs in which a node cannot be reached or takes nothing. It gets its events late or learns of the gap, and the
// others lose nothing.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { assertDelivery, holesIn } from './checker.mjs';
import { endless_ms, slowness, waitFor } from '../../lib/wait.mjs';

const unreachable_ms = 30_000;

/** Every status of `node` says that `peer` is up but has no link. */
async function assertShowsNoLink(node, peer) {
  await waitFor(async () => await node.metric('link_open', { peer: peer.name }) === 0, `link_open 0 at ${node.name}`);
  await node.missesLinkTo(peer);
  await waitFor(async () => {
    const { state, link } = await node.member(peer);
    return state === 'up' && link === false;
  }, `${peer.name} as up and without a link at ${node.name}`);
  assert.match((await node.command(['members'])).output, new RegExp(`^${peer.name} .* none `, 'm'));
  assert.match((await node.command(['doctor'])).output, new RegExp(`^BAD  node ${peer.name} at .* has no link`, 'm'));
}

const directionsOf = (node, others) => others.flatMap((other) => [[node, other], [other, node]]);

/** Cuts `node` from `others`, and returns when `loser` has turned unready. No other node may do so. */
async function outage({ cluster, network }, { node, others, tcpOnly, loser }) {
  const lacksLink = async (one) => (await one.unreadyReason())?.includes('no link') ?? false;
  const assertRestIsReady = async () => {
    for (const one of cluster.nodes) assert.ok(one === loser || !await lacksLink(one), `${one.name} turned unready`);
  };
  const cutAt = performance.now();
  network.cut(node, others, { tcpOnly });
  for (const [from, to] of directionsOf(node, others)) await assertShowsNoLink(from, to);
  await waitFor(async () => {
    await assertRestIsReady();
    return lacksLink(loser);
  }, `${loser.name} as unready`);
  // The last sign of life may be a heartbeat older than the cut.
  const took = Math.round(performance.now() - cutAt);
  assert.ok(took > unreachable_ms - 2000, `unready after only ${took} ms`);
  await sleep(2000); // readiness follows a view that is up to 1 s old
  await assertRestIsReady();
  assert.ok(await lacksLink(loser), `${loser.name} turned ready without its links`);
}

const unreachableTwice = (...peers) => peers.flatMap((peer) => Array(2).fill(`unreachable ${peer}`));

/** Within the hold, nothing passes between a and b, and both reach c. Each lacks a link, so the greater name turns unready. */
export async function pairCut({ cluster, traffic, network }) {
  const [a, b, c] = await cluster.start(3, { HOLD_TIME: endless_ms });
  await traffic.talkers([a, b, c]);
  await traffic.flowing();
  await outage({ cluster, network }, { node: a, others: [b], tcpOnly: false, loser: b });
  network.heal();
  await cluster.formed();
  return () => cluster.assertGaps();
}

/** Node a has no TCP for longer than the hold. It lacks the most links, so it turns unready although it has the least name. */
export async function isolatedNode({ cluster, traffic, network }) {
  const hold_ms = 25_000;
  const [a, b, c] = await cluster.start(3, { HOLD_TIME: hold_ms });
  await traffic.talkers([a, b, c]);
  await traffic.flowing();
  const cutAt = performance.now();
  await outage({ cluster, network }, { node: a, others: [b, c], tcpOnly: true, loser: a });
  const directions = directionsOf(a, [b, c]);
  for (const [from, to] of directions) {
    await from.reportsGap('unreachable', to);
    assert.ok(from.gaps[0].at - cutAt > hold_ms, `${from.name} had a gap within the hold`);
  }
  network.heal();
  for (const [from, to] of directions) await from.reportsGap('unreachable', to, { times: 2 });
  await cluster.formed();
  return () => cluster.assertGaps({ a: unreachableTwice('b', 'c'), b: unreachableTwice('a'), c: unreachableTwice('a') });
}

/** The room gets its first members on b and c while their links to a are silent: on b at once, and on c when a has noticed it. */
export async function silentJoin({ cluster, traffic, network }) {
  const [a, b, c] = await cluster.start(3, { HOLD_TIME: endless_ms, FILTER_BY_ROOM: '1' });
  const sender = await traffic.talker(a);
  await traffic.flowing();
  /** The result says whether the first event after the join has arrived. */
  const join = async (node) => {
    const client = await traffic.listener(node);
    const number = sender.sentAt.length;
    sender.send();
    return () => client.from(sender.name).includes(number);
  };
  network.cut(a, [b, c], { tcpOnly: true });
  const reachedB = await join(b);
  for (const node of [b, c]) await a.missesLinkTo(node);
  const reachedC = await join(c);
  await traffic.delivered(sender, [sender]);
  network.heal();
  await traffic.flowing();
  assert.ok(reachedC(), 'a filtered an event for a node without a link');
  if (!reachedB()) await b.reportsGap('unreachable', a);
  return () => assert.deepEqual([...a.gaps, ...c.gaps], []);
}

/** Node a stops in good order while it holds events for b. Only c can tell b of that. */
export async function holderStops({ cluster, traffic, network }) {
  const [a, b, c] = await cluster.start(3, { HOLD_TIME: endless_ms });
  const [sender] = await traffic.talkers([a, b, c]);
  await traffic.flowing();
  network.cut(a, [b]);
  await a.missesLinkTo(b);
  sender.mayDisconnect = true;
  await a.stop();
  await a.logs('the messages that it holds for b are lost');
  await b.reportsGap('unreachable', a);
  return () => cluster.assertGaps({ b: ['unreachable a'] });
}

/** Starts three nodes with a small queue. After `fault`, a floods the room, and b must get all of it while c takes nothing. */
async function floodPast({ cluster, traffic }, fault) {
  const [a, b, c] = await cluster.start(3, { LINK_QUEUE_BYTES: 256 << 10, HOLD_TIME: endless_ms });
  const [sender, reader] = await traffic.talkers([a, b]);
  await traffic.listener(c);
  await traffic.flowing();
  fault(a, c);
  sender.send(200, 50_000);
  await traffic.delivered(sender, [sender, reader]);
  assertDelivery(holesIn(reader.from(sender.name)), [], 'a healthy node has missed events');
  return [a, b, c];
}

/** The link from a to c is cut during a flood. */
export async function overflow({ cluster, traffic, network }) {
  const [a, , c] = await floodPast({ cluster, traffic }, (from, to) => network.cut(from, [to], { tcpOnly: true }));
  await a.discardsFor(c, 'overflow');
  network.heal();
  await c.reportsGap('overflow', a);
  return () => cluster.assertGaps({ c: ['overflow a'] });
}

/** The process of c is stopped during a flood, until the others take it for dead. Only the flood exceeds a queue. */
export async function stoppedPeer({ cluster, traffic }) {
  const [a, b, c] = await floodPast({ cluster, traffic }, (_, peer) => peer.signal('SIGSTOP'));
  for (const node of [a, b]) await node.seesDown(c);
  await a.discardsFor(c, 'overflow');
  c.signal('SIGCONT');
  await c.reportsGap('overflow', a);
  return () => cluster.assertGaps({ c: ['overflow a'] });
}

/** A handler blocks one of the two lanes of c during a flood. The other lane and the other nodes get everything. */
export async function blockedLane({ cluster, traffic }) {
  // The sender's pong waits behind its 12 MB, so the nodes get the product's default ping timeout.
  const [a, b, c] = await cluster.start(3, { PROFILE: 'matrix', LANES: 2, PING_TIMEOUT: 20_000 });
  const [sender] = await traffic.talkers([a, b]);
  const readers = [];
  for (let i = 0; i < 4; i++) readers.push(await traffic.listener(c)); // each goes to the lane with the fewest connections
  await traffic.flowing();
  for (const reader of readers) reader.mayDisconnect = true; // a blocked lane sends no pings
  readers[0].socket.emit('hold', 5000 * slowness);
  sender.send(120, 100_000);
  await waitFor(() => c.gapsOf().length > 0, 'a gap at c');
  const { peer } = c.gaps[0];
  await c.reportsGap('blocked_lane', cluster.nodes.find(({ name }) => name === peer));
  await traffic.flowing();
  const complete = readers.filter((reader) => reader.connected && holesIn(reader.from(sender.name)).length === 0);
  assert.ok(complete.length > 0, 'the lane that was not blocked lost events too');
  return () => {
    assert.deepEqual([...a.gaps, ...b.gaps], []);
    assert.deepEqual(c.gaps.filter(({ cause }) => cause !== 'blocked_lane'), []);
  };
}
