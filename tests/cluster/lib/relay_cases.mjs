// The case of links.mjs about broadcasts to relayed clients.
import assert from 'node:assert/strict';
import { assertDelivery } from './checker.mjs';
import { waitFor } from '../../lib/wait.mjs';

const relayed_clients = 12;

/** `sender` broadcasts to clients that `front` relays to `home`. The link between them carries about one copy. */
async function assertOneCopy({ traffic, network }, sender, home, front) {
  const [count, bytes] = [50, 8000];
  const measure = async () => ({
    metric: await home.metric('cluster_forwarded_bytes_total', { peer: front.name }),
    tcp: (await network.connection(front, home)).bytesReceived,
  });
  const before = await measure();
  for (let sent = 0; sent < count; sent += 10) {
    sender.send(10, bytes);
    await traffic.delivered(sender);
  }
  const after = await measure();
  for (const source of ['metric', 'tcp']) {
    const copies = (after[source] - before[source]) / (count * bytes);
    assert.ok(copies >= 1 && copies < 1.5, `${source}: each event of ${sender.name} crossed the link ${copies.toFixed(2)} times`);
  }
}

/** The client asks in turn for a broadcast and for an event to itself alone, and gets them in that order. */
async function assertOrderWithOwnFrames(client) {
  const rounds = 40;
  const first = client.sentAt.length;
  const arrived = [];
  client.socket.on('room', (sender, number) => sender === client.name && arrived.push(`broadcast ${number}`));
  client.socket.on('echo', (number) => arrived.push(`echo ${number}`));
  const expected = [];
  for (let number = first; number < first + rounds; number++) {
    client.send(1, number % 2 === 0 ? 4000 : 0);
    client.socket.emit('echo', number);
    expected.push(`broadcast ${number}`, `echo ${number}`);
  }
  await waitFor(() => arrived.length >= expected.length, `the events of ${client.name}`);
  assertDelivery(arrived, expected, 'the order of relayed frames');
}

/** Node b relays clients whose sessions are on both lanes of node a. It has no members, so it gets no filtered broadcast. */
export async function oneCopy({ cluster, traffic, network }) {
  const [a, b, c] = await cluster.start(3, { LANES: 2, FILTER_BY_ROOM: '1' });
  const relayed = await Promise.all(Array.from({ length: relayed_clients }, () => traffic.listener(a, { via: b })));
  const senders = await traffic.talkers([a, c]);
  await traffic.flowing();
  assert.equal(await b.metric('cluster_relayed_websockets_total', { peer: a.name }), relayed_clients);
  traffic.pace(250); // so that the small events do not count, however long the large ones take
  for (const sender of senders) await assertOneCopy({ traffic, network }, sender, a, b);
  traffic.pace(50);
  await Promise.all(relayed.slice(0, 4).map(assertOrderWithOwnFrames));
  for (const client of relayed.slice(0, 4)) await traffic.delivered(client);
  return () => cluster.assertGaps();
}
