// Two clients on two nodes each join a new room and at once send a request to it. At least one of them must find the other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ask, connect, startNodes } from '../clients/lib/nodes.mjs';
import { patience_ms, unique } from '../clients/lib/server.mjs';

const tries = 50;

// No join waits for its ack, which would give the other node the time to learn of the room.
const joins = {
  join: (client, room) => client.emit('join', room),
  sockets_join: (client, room) => client.emit('op-join', { to: [client.id] }, room),
};

/** Each request returns the ids of the sockets that it has reached. */
const requests = {
  fetch_sockets: async (client, target) => (await ask(client, 'op-fetch', target)).map(({ id }) => id),
  'an emit with acks': async (client, target) => (await ask(client, 'op-emit-ack', target, 'who', [])).responses,
};

for (const filters of ['0', '1']) describe(`two nodes with FILTER_BY_ROOM=${filters}`, () => {
  let [nodes, clients] = [[], []];
  before(async () => {
    nodes = await startNodes(2, 'matrix', { CLUSTER_PROFILE: 'default', FILTER_BY_ROOM: filters });
    clients = await Promise.all(nodes.map((node) => connect(node)));
    for (const client of clients) client.on('who', (reply) => reply(client.id));
  });
  after(async () => {
    for (const client of clients) client.disconnect();
    await Promise.all(nodes.map((node) => node.stop()));
  });

  for (const [joinName, join] of Object.entries(joins)) {
    for (const [requestName, request] of Object.entries(requests)) {
      it(`${requestName} after ${joinName} finds the other client`, async () => {
        let failures = 0;
        for (let i = 0; i < tries; i++) {
          const room = unique('room');
          const found = await Promise.all(clients.map((client) => {
            join(client, room);
            return request(client, { to: [room], timeout: patience_ms });
          }));
          clients.forEach(({ id }, index) => assert.ok(found[index].includes(id), 'a client has not found itself'));
          if (found.every((ids) => ids.length === 1)) failures++;
        }
        assert.equal(failures, 0, `both clients were alone in ${failures} of ${tries} tries`);
      });
    }
  }
});
