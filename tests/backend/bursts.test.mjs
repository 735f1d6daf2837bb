// Events that cross a link together, with and without `cluster_write_interval`.
import assert from 'node:assert/strict';
import { until } from '../clients/lib/server.mjs';
import { api, argumentsOf, heard, scene } from './lib.mjs';

const numbers = (count) => Array.from({ length: count }, (_, i) => i);
const emit = (room, number) => ({ to: [room], event: 'n', args: [number] });

for (const interval of [0, 20]) {
  const options = { lanes: 3, cluster_write_interval: interval, connection_state_recovery: true };

  scene(`a burst for changing rooms keeps its order, with an interval of ${interval} ms`, async (stage) => {
    const [a, b] = await stage.nodesOf(2, options);
    const clients = [];
    for (const i of numbers(6)) clients.push(await stage.connect(b, { sub: `${i}`, rooms: ['all'] }));
    // Long runs for all lanes alternate with events for one user, and with some for nobody.
    const roomOf = (number) => (number % 50 < 40 ? 'all' : `user:${number % 7}`);
    for (const part of numbers(4)) {
      const commands = numbers(200).map((i) => ({ op: 'emit', ...emit(roomOf(200 * part + i), 200 * part + i) }));
      assert.equal((await api(a, 'batch', { commands })).status, 200);
    }
    for (const [i, events] of (await heard(a, clients)).entries()) {
      const expected = numbers(800).filter((number) => ['all', `user:${i}`].includes(roomOf(number)));
      assert.deepEqual(events.map(([, number]) => number), expected);
    }
  });

  scene(`single events and a leave keep their order, with an interval of ${interval} ms`, async (stage) => {
    const [a, b] = await stage.nodesOf(2, options);
    const client = await stage.connect(b, { sub: 'ada', rooms: ['team'] });
    for (const number of numbers(20)) await api(a, 'emit', emit('team', number));
    await until(() => argumentsOf(client, 'n').length === 20, 'the last event, which nothing follows');
    for (const number of [20, 21, 22]) await api(a, 'emit', emit('team', number));
    await api(a, 'leave', { to: ['user:ada'], rooms: ['team'] });
    await api(a, 'emit', emit('team', 23));
    assert.deepEqual((await heard(a, [client]))[0].map(([, number]) => number), numbers(23));
  });
}

scene('the events before a stop do not wait for the interval in vain', async (stage) => {
  const [a, b] = await stage.nodesOf(2, { cluster_write_interval: 20 });
  const client = await stage.connect(b, { sub: 'ada' });
  for (const number of numbers(5)) await api(a, 'emit', emit('user:ada', number));
  await a.stop();
  await until(() => argumentsOf(client, 'n').length === 5, 'all events');
});
