// Backend mode in a cluster that is large enough for rounds, and beside a node that is mostly paused.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import path from 'node:path';
import tls from 'node:tls';
import { patience_ms } from '../lib/launcher.mjs';
import { event, until } from '../clients/lib/server.mjs';
import { api, argumentsOf, pause, scene, sign } from './lib.mjs';

const range = (count) => [...Array(count).keys()];

scene('in a busy cluster of eight, all nodes reach a client once it is connected or has moved', async (stage) => {
  const nodes = await stage.nodesOf(8, { lanes: 1, connection_state_recovery: true });
  async function reachFromAll(client, sub, name) {
    await Promise.all(nodes.map((node) => api(node, 'emit', { to: [`user:${sub}`], event: name, args: [node.name] })));
    await until(() => argumentsOf(client, name).length === nodes.length, `the events for ${sub}`);
    assert.deepEqual(argumentsOf(client, name).sort(), nodes.map((one) => one.name));
  }
  await Promise.all(range(16).map(async (worker) => {
    for (const turn of range(3)) {
      const sub = `${worker}.${turn}`;
      const client = await stage.connect(nodes[worker % 2], { sub });
      await reachFromAll(client, sub, 'connected');
      client.io.engine.close();
      await until(() => !client.connected, 'the disconnect');
      client.io.uri = nodes[2 + worker % 2].url;
      await event(client.connect(), 'connect', patience_ms);
      assert.ok(client.recovered, sub);
      await reachFromAll(client, sub, 'moved');
    }
  }));
});

scene('a node that was late reaches the clients that have connected during its pauses', async (stage) => {
  const [healthy, , sick] = await stage.nodesOf(3, { lanes: 1 });
  for (const round of range(3)) {
    await pause(sick);
    const users = range(2).map((i) => `${round}.${i}`);
    const clients = [];
    try {
      for (const sub of users) clients.push(await stage.connect(healthy, { sub }));
    } finally {
      sick.signal('SIGCONT');
    }
    // The answer comes once the node has read what has waited for it.
    await until(async () => (await api(sick, 'count', { to: users.map((sub) => `user:${sub}`) })).count === 2, 'the count');
    for (const sub of users) await api(sick, 'emit', { to: [`user:${sub}`], event: 'note', args: [sub] });
    await until(() => clients.every((one) => argumentsOf(one, 'note').length > 0), 'the notes');
    assert.deepEqual(clients.map((one) => argumentsOf(one, 'note')), users.map((sub) => [sub]));
  }
});

scene('a query with a limit gives the lowest ids of all nodes, and the whole count', async (stage) => {
  const nodes = await stage.nodesOf(2);
  const clients = [];
  for (const i of range(24)) {
    const token = await sign({ sub: `${i}`, rooms: ['all'] });
    clients.push(stage.open(nodes[i % 2], { token, padding: 'x'.repeat(200_000) }));
    await until(() => clients[i].connected, 'a connection');
  }
  const ids = clients.map((one) => one.id).sort();
  for (const limit of [1, 5, 24]) {
    const found = await api(nodes[0], 'sockets', { to: ['all'], limit });
    assert.deepEqual([found.complete, found.count, found.sockets.map((one) => one.id)], [true, 24, ids.slice(0, limit)]);
  }
});

/** Whether the node has resumed the session, and the next ticket. */
async function shakeHands(node, maxVersion, session) {
  const socket = tls.connect({ host: '127.0.0.1', port: node.port, rejectUnauthorized: false, maxVersion, session });
  let ticket;
  socket.on('session', (next) => { ticket = next; });
  await once(socket, 'secureConnect');
  const resumed = socket.isSessionReused();
  socket.write('GET / HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n');
  await socket.toArray();
  return { resumed, ticket };
}

scene('a ticket of TLS 1.3 resumes on all nodes of its cluster, and one of TLS 1.2 only on its node', async (stage) => {
  const { certificate } = stage.secureServer();
  const secure = { tls_cert: certificate, tls_key: path.join(stage.folder, 'key.pem') };
  const [first, second] = await stage.nodesOf(2, secure);
  const stranger = await stage.start({ ...secure, cluster_secret: 'the secret of another cluster', cluster_join: '' });

  const fresh = await shakeHands(first, 'TLSv1.3');
  assert.equal(fresh.resumed, false);
  const moved = await shakeHands(second, 'TLSv1.3', fresh.ticket);
  assert.equal(moved.resumed, true);
  assert.equal((await shakeHands(first, 'TLSv1.3', moved.ticket)).resumed, true);
  assert.equal((await shakeHands(stranger, 'TLSv1.3', moved.ticket)).resumed, false);

  const { ticket } = await shakeHands(first, 'TLSv1.2');
  assert.equal((await shakeHands(first, 'TLSv1.2', ticket)).resumed, true);
  assert.equal((await shakeHands(second, 'TLSv1.2', ticket)).resumed, false);
});
