// With default options, a socket that has joined a room gets every later emit of another node.
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { ask, connect, startNodes } from '../clients/lib/nodes.mjs';
import { waitFor } from '../lib/wait.mjs';

const rooms = Array.from({ length: 300 }, (_, number) => `room${number}`);

it('an emit of another node reaches a socket right after the ack of its join', async () => {
  const nodes = await startNodes(2, 'matrix', { CLUSTER_PROFILE: 'default' });
  const [member, sender] = await Promise.all(nodes.map((node) => connect(node)));
  after(async () => {
    for (const client of [member, sender]) client.disconnect();
    await Promise.all(nodes.map((node) => node.stop()));
  });
  const notes = [];
  member.on('note', (room) => notes.push(room));

  for (const room of rooms) {
    await ask(member, 'join', room);
    await ask(sender, 'op-emit', { to: [room] }, 'note', room);
  }
  await ask(sender, 'op-emit', { to: [member.id] }, 'note', 'end');

  await waitFor(() => notes.includes('end'), 'the last event');
  assert.deepEqual(notes, [...rooms, 'end']);
});
