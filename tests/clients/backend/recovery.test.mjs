// Recovery of clients that have had no event in their session. A backend's clients get none unless it sends one.
import assert from 'node:assert/strict';
import { until } from '../lib/server.mjs';
import { api, heard, scene } from './lib.mjs';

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
