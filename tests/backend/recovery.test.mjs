// Recovery of clients that have had no event in their session. A backend's clients get none unless it sends one.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../clients/lib/server.mjs';
import { api, comeBack, gate, goAway, heard, outcome, scene } from './lib.mjs';

const options = { connection_state_recovery: true };

/** Drops the connection, lets the client miss an event, and reconnects. Returns `recovered` and the events that it then has. */
async function afterAbsence(node, client) {
  client.io.engine.close();
  await until(async () => !client.connected && (await api(node, 'count', { to: ['user:1'] })).count === 0, 'the absence');
  await api(node, 'emit', { to: ['user:1'], event: 'missed' });
  await api(node, 'count', { all: true }); // Each lane answers after it has had the event.
  client.connect();
  await until(() => client.connected, 'the return');
  const [events] = await heard(node, [client]);
  return [client.recovered, ...events.map(([name]) => name)];
}

scene('a client recovers before its first event', async (stage) => {
  const node = await stage.start(options);
  const client = await stage.connect(node, { sub: '1' });
  assert.equal(client._lastOffset, undefined);
  assert.deepEqual(await afterAbsence(node, client), [true, 'missed']);
});

scene('a client recovers with the offset of its previous session, but with no other unknown one', async (stage) => {
  const node = await stage.start(options);
  const client = await stage.connect(node, { sub: '1' });
  await heard(node, [client]);
  const offset = client._lastOffset;
  client.disconnect();
  await until(async () => (await api(node, 'count', { all: true })).count === 0, 'the end of the session');
  client.connect();
  await until(() => client.connected, 'the second session');
  assert.deepEqual([client.recovered, client._lastOffset], [false, offset]);
  assert.deepEqual(await afterAbsence(node, client), [true, 'missed']);
  client._lastOffset = 'zz';
  assert.deepEqual(await afterAbsence(node, client), [false]);
});

scene('a client with a large auth recovers', async (stage) => {
  const node = await stage.start(options);
  const client = await stage.connect(node, { sub: '1' });
  await heard(node, [client]);
  client.auth.profile = 'x'.repeat(50_000);
  assert.deepEqual(await afterAbsence(node, client), [true, 'missed']);
});

/** Drops the connection of user 1, does `meanwhile`, and returns to the node `to`. */
async function moveTo(to, client, meanwhile = () => {}) {
  client.io.engine.close();
  await until(async () => !client.connected && (await api(to, 'count', { to: ['user:1'] })).count === 0, 'the absence');
  await meanwhile();
  client.io.uri = to.url;
  client.connect();
  await until(() => client.connected, 'the return');
  assert.equal(client.recovered, true);
}

scene('a client stays out of a room of its token that it has left', async (stage) => {
  const [a, b] = await stage.nodesOf(2, options);
  const client = await stage.connect(a, { sub: '1', rooms: ['left', 'kept'] });
  assert.equal(await outcome(client, 'gossamer:leave', 'left'), true);
  for (const node of [a, b]) {
    await moveTo(node, client);
    for (const room of ['left', 'kept']) await api(node, 'emit', { to: [room], event: room });
    assert.deepEqual((await heard(node, [client]))[0].map(([name]) => name), ['kept']);
  }
});

scene('a client that the API has put into a room while it was away gets its events', async (stage) => {
  const [a, b] = await stage.nodesOf(2, options);
  const client = await stage.connect(a, { sub: '1' });
  for (const [room, node] of [['first', a], ['second', b]]) {
    await moveTo(node, client, async () => {
      await api(a, 'emit', { to: [room], event: 'before' });
      await api(a, 'join', { to: ['user:1'], rooms: [room] });
      await api(a, 'emit', { to: [room], event: 'away' });
      await api(a, 'count', { all: true }); // Each lane answers after it has had the event.
    });
    await api(node, 'emit', { to: [room], event: 'back' });
    assert.deepEqual((await heard(node, [client]))[0].map(([name]) => name), ['away', 'back']);
  }
});

for (const where of ['a lone node', 'another node']) {
  scene(`a second attempt at ${where} replaces a dead one that waits for the connect hook`, async (stage) => {
    const reconnection_delay_ms = 500;
    const reply = gate();
    const backend = await stage.backend('connect', ({ auth }) => (auth.isDead ? reply.then(() => ({})) : {}));
    const all = { ...options, ...backend.options };
    const [first, second = first] =
      where === 'a lone node' ? [await stage.start({ ...all, cluster_listen: '' })] : await stage.nodesOf(2, all);
    const client = await stage.connect(first, { sub: '1' });
    await goAway(first, client);
    await api(first, 'emit', { to: ['user:1'], event: 'missed' });
    stage.open(first, { ...client.auth, pid: client._pid, isDead: true });
    await until(() => backend.calls.length === 2, 'the hook of the first attempt');
    await sleep(reconnection_delay_ms);
    const returned = comeBack(second, client);
    await until(() => client.io.engine.id, 'the second attempt');
    await api(second, 'count', { all: true });
    reply.open();
    assert.equal(await returned, true);
    assert.deepEqual((await heard(second, [client]))[0].map(([name]) => name), ['missed']);
  });
}
