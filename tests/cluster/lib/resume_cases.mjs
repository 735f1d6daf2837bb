// Cases of links.mjs in which a link is replaced or slow. Nothing is lost, nobody is disconnected, and no node reports a gap.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { secret } from './cluster.mjs';
import { waitFor } from '../../lib/wait.mjs';

/** Three nodes with a talker each, and more talkers whose connections cross the link between a and b. */
async function startWithRelays({ cluster, traffic }) {
  const [a, b, c] = await cluster.start(3);
  await traffic.talkers([a, b, c]);
  await traffic.talker(a, { via: b });
  await traffic.talker(b, { via: a });
  await traffic.talker(a, { via: b, polling: true });
  await traffic.flowing();
  return [a, b, c];
}

async function resent(node, peer) {
  await waitFor(async () => await node.metric('link_resent_total', { peer: peer.name }) > 0, `resent messages of ${node.name}`);
}

/** A firewall forgets the connection between two nodes. */
export async function forgottenFlow({ cluster, traffic, network }) {
  const [a, b] = await startWithRelays({ cluster, traffic });
  const forgotten = await network.connection(a, b);
  network.stall(forgotten);
  await network.connection(a, b, forgotten);
  await traffic.flowing();
  const timedOut = (node) => node.metric('links_total', { event: 'timed_out' });
  await waitFor(async () => await timedOut(a) + await timedOut(b) > 0, 'a link that timed out');
  await resent(a, b);
  await resent(b, a);
  return () => cluster.assertGaps();
}

/** Three times, a link stalls for 300 ms and is then reset. */
export async function resets({ cluster, traffic, network }) {
  const [a, b] = await startWithRelays({ cluster, traffic });
  traffic.pace(20);
  for (let round = 0; round < 3; round++) {
    const connection = await network.connection(a, b);
    network.stall(connection);
    await sleep(300);
    network.reset(connection);
    await network.connection(a, b, connection);
    await traffic.flowing();
  }
  await resent(a, b);
  await resent(b, a);
  return () => cluster.assertGaps();
}

/** 100 events of 500 KB go to a room over slow links with a small queue. `relayed` and `polling` describe the sender. */
export const burst = ({ relayed = false, polling = false }) => async ({ cluster, traffic, network }) => {
  const count = 100;
  const [a, b, c] = await cluster.start(3, { LINK_QUEUE_BYTES: 1 << 20 });
  const [local, ...remote] = await Promise.all([a, b, c].map((node) => traffic.listener(node)));
  const sender = await traffic.talker(a, { via: relayed ? c : undefined, polling });
  await traffic.flowing();
  await sender.leaveRoom();

  // At first the links are slower than any build on any machine, so that the queue fills. The link to a relaying node stays
  // fast: the relay's credit would wait behind the broadcasts, and that alone would slow the sender.
  const slow = relayed ? [b] : [b, c];
  network.limit(a, slow, '16mbit');
  const first = sender.sentAt.length;
  sender.send(count, 500_000);
  await waitFor(async () => await a.metric('link_backpressure_total') > 0, 'backpressure');
  await sleep(1500);
  const progress = (client) => Math.min(count, client.from(sender.name).at(-1) + 1 - first);
  const lead = progress(local) - Math.min(...remote.map(progress));
  assert.ok(lead < count / 4, `the node has read ${lead} events more than its links have delivered`);
  network.limit(a, slow, '400mbit');
  return () => cluster.assertGaps();
};

/** One client sends more than a slow link carries, for longer than its heartbeat of 6.5 s. Only that client is paused. */
export const heavySender = (how) => async ({ cluster, traffic, network }) => {
  const [a, b] = await cluster.start(2, { PROFILE: 'matrix', LINK_QUEUE_BYTES: 8 << 20 });
  const [bystander] = await traffic.talkers([a, b]);
  const sender = await traffic.talker(a, how);
  await traffic.flowing();
  await sender.leaveRoom();

  network.limit(a, [b], '8mbit');
  const first = sender.sentAt.length;
  sender.send(120, 250_000);
  await waitFor(async () => await a.metric('link_backpressure_total') > 0, 'backpressure');
  const read = () => bystander.from(sender.name).length;
  while (read() < first + 80) { // 50 events fit into the window and the queue, and the link takes four a second.
    const before = read();
    await waitFor(() => read() > before, 'the next event of the sender');
    await traffic.flowing({ among: [bystander] });
    // The metric also counts the unsent part of the link's window of 8 MiB.
    assert.ok(await a.metric('link_queued_bytes') < 16 << 20, 'the sender has filled the whole queue');
  }
  assert.equal(await a.metric('lane_pauses_total'), 0);
  network.limit(a, [b], '80mbit');
  return () => cluster.assertGaps();
};

/** The secret changes in three steps. The last one replaces every link. */
export async function keyring({ cluster, traffic, network }) {
  const [a, b, c] = await startWithRelays({ cluster, traffic });
  const pairs = [[a, b], [a, c], [b, c]];
  const onAllNodes = async (action, key) => {
    for (const node of [a, b, c]) {
      const { code, output } = await node.command(['keyring', action], `${key}\n`);
      assert.equal(code, 0, output);
    }
    await traffic.flowing();
  };
  const before = await Promise.all(pairs.map((pair) => network.connection(...pair)));
  const next = 'the secret that replaces the first one';
  await onAllNodes('install', next);
  await onAllNodes('use', next);
  await onAllNodes('remove', secret);
  await Promise.all(pairs.map((pair, i) => network.connection(...pair, before[i])));
  await cluster.formed();
  return () => cluster.assertGaps();
}
