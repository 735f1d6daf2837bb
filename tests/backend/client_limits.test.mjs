// The API and the log warn of exactly the events at which the newest official client closes its connection.
import assert from 'node:assert/strict';
import { unique, until } from '../clients/lib/server.mjs';
import { api, scene, sign } from './lib.mjs';

const counts = [96, 97, 98, 99, 100, 101];
const argumentsOfCount = (count) => Array(count).fill(0);
const remedy = /pass the list as one argument/;

/** Each function sends one event to a room, and returns the answer of the API. */
const senders = {
  emit: (node, room, event) => api(node, 'emit', { to: [room], ...event }),
  volatile: (node, room, event) => api(node, 'emit', { to: [room], volatile: true, ...event }),
  batch: (node, room, event) => api(node, 'batch', { commands: [{ op: 'emit', to: [room], ...event }] }),
  ask: (node, room, event) => api(node, 'ask', { to: [room], ...event }),
  publish: (node, room, event) => api(node, 'publish', { room, ...event }),
};

/** Resolves to true if the client has closed its connection, and to false if it has got the event. */
async function isRefusedBy(client) {
  await until(() => client.ends.length > 0 || client.events.some(([name]) => name === 'wide'), 'the event or the end');
  return client.ends.length > 0;
}

for (const connection_state_recovery of [false, true]) {
  const suffix = connection_state_recovery ? 'with recovery' : 'without recovery';

  scene(`an answer has a warning if the client refuses its event, ${suffix}`, async (stage) => {
    const node = await stage.startAlone({ connection_state_recovery, history_rooms: 'room*' });
    for (const [kind, send] of Object.entries(senders)) {
      const refusals = [];
      for (const count of counts) {
        const room = unique('room');
        const client = await stage.connect(node, { sub: 'reader', rooms: [room] });
        client.on('wide', (...values) => typeof values.at(-1) === 'function' && values.at(-1)());
        const { status, warning } = await send(node, room, { event: 'wide', args: argumentsOfCount(count) });
        refusals.push(await isRefusedBy(client));
        assert.deepEqual([status, remedy.test(warning)], [200, refusals.at(-1)], `${kind} with ${count} arguments`);
      }
      assert.deepEqual([refusals[0], refusals.at(-1)], [false, true], kind);
    }
    for (const route of ['emit', 'ask', 'publish']) await node.says(`${route}: an event has`);
  });
}

scene('the log warns of an event or an ack in a hook\'s reply', async (stage) => {
  const replies = {
    connect: { events: [{ event: 'wide', args: argumentsOfCount(100) }] }, event: { ack: argumentsOfCount(101) },
  };
  for (const [hook, reply] of Object.entries(replies)) {
    const backend = await stage.backend(hook, () => reply);
    const node = await stage.startAlone(backend.options);
    const client = stage.open(node, { token: await sign({ sub: 'reader' }) });
    if (hook === 'event') client.emit('question', () => {});
    assert.ok(await isRefusedBy(client));
    await node.says(`a hook's reply: ${hook === 'event' ? 'an ack has 101' : 'an event has 100'} arguments`);
  }
});

scene('the warning of a batch names each such command, and the log its event and room', async (stage) => {
  const node = await stage.startAlone({ history_rooms: 'room' });
  const event = { event: 'wide', args: argumentsOfCount(120) };
  const commands = [{ op: 'emit', all: true, ...event }, { op: 'publish', room: 'room', ...event }];
  assert.match((await api(node, 'batch', { commands })).warning, /^commands\[1\]: .* call `forget`.* commands\[0\]: /);
  await node.says('event=wide room=room');
});
