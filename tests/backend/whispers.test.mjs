// Events from client to client. Whispers are volatile, so a case repeats one until it arrives, and never counts on a single one.
import assert from 'node:assert/strict';
import { io17 } from '../clients/lib/backend_packages.mjs';
import { unique, until } from '../clients/lib/server.mjs';
import { api, argumentsOf, comeBack, gate, goAway, heard, outcome, scene, sharedScene, sign } from './lib.mjs';

const name = 'gossamer:whisper';
const bytes_max = 4096;
const whisper = (client, ...sent) => outcome(client, name, ...sent);
const whispersOf = (client, event) => argumentsOf(client, name).filter((one) => one.event === event);

/** Repeats a whisper until each of the receivers has it, and returns what they have got. */
async function deliver(sender, receivers, room, event, ...args) {
  await until(async () => {
    assert.equal(await whisper(sender, room, event, ...args), true);
    return receivers.every((one) => whispersOf(one, event).length > 0);
  }, `the whisper ${event}`);
  return receivers.map((one) => whispersOf(one, event)[0]);
}

async function startCluster(stage) {
  const backend = await stage.backend('event');
  const [a, b] = await stage.nodesOf(2, {
    ...backend.options,
    whisper_rooms: 'doc:*,lobby,user:*',
    join_rooms: 'lobby',
    user_whispers_max: 0,
    auth_anonymous: true,
    connection_state_recovery: true,
  });
  /** Returns a new room with the members ada and bob on node a, and eve on node b. They also share the room `side`. */
  async function meeting() {
    const [room, side] = [unique('doc:1'), unique('doc:2')];
    const enter = (node, sub, options) => stage.connect(node, { sub, rooms: [room, side, 'team'] }, options);
    const [ada, bob, eve] = await Promise.all([enter(a, 'ada'), enter(a, 'bob'), enter(b, 'eve')]);
    return { room, side, enter, ada, bob, eve };
  }
  return { a, b, backend, meeting };
}

sharedScene('two nodes', startCluster, {
  async 'a whisper reaches only the other members, on all nodes and without a hook'(stage, { a, b, backend, meeting }) {
    const { room, side, enter, ada, bob, eve } = await meeting();
    const receivers = [bob, eve, await enter(b, 'ada'), await enter(b, 'max', { transports: ['polling'] })];
    const outsiders = await Promise.all([a, b].map((node) => stage.connect(node, { sub: 'outsider', rooms: [side] })));
    const args = [true, { x: 1.5, text: 'é"\n' }, null, []];
    const calls = backend.calls.length;
    for (const got of await deliver(ada, receivers, room, 'typing', ...args))
      assert.deepEqual(got, { room, user: 'ada', event: 'typing', args });
    await deliver(ada, outsiders, side, 'later');
    for (const one of [ada, ...outsiders]) assert.deepEqual(whispersOf(one, 'typing'), []);
    await until(() => eve.emit(name, room, 'no ack') && ada.events.length > 0, 'a whisper without an ack');
    assert.deepEqual(ada.events[0], [name, { room, user: 'eve', event: 'no ack', args: [] }]);
    assert.equal(backend.calls.length, calls);
  },

  async 'the user of an anonymous member is null'(stage, { a, b }) {
    const [guest, other] = [await stage.connect(a), await stage.connect(b)];
    assert.equal(await whisper(guest, 'lobby', 'hello'), 'forbidden');
    for (const one of [guest, other]) assert.equal(await outcome(one, 'gossamer:join', 'lobby'), true);
    assert.deepEqual(await deliver(guest, [other], 'lobby', 'hello'), [{ room: 'lobby', user: null, event: 'hello', args: [] }]);
  },

  async 'binary data arrives, up to ten values'(stage, { b, meeting }) {
    const { room, enter, ada, bob, eve } = await meeting();
    const receivers = [bob, eve, await enter(b, 'max', { transports: ['polling'] })];
    const args = [Buffer.from([0, 255, 30]), { strokes: Array.from({ length: 9 }, (_, i) => Buffer.alloc(i + 1, i)) }, 'end'];
    for (const got of await deliver(ada, receivers, room, 'draw', ...args)) assert.deepEqual(got.args, args);
  },

  async 'a whisper that is too large, malformed or for a wrong room reaches nobody'(stage, { meeting }) {
    const { room, ada, bob, eve } = await meeting();
    const fitting = 'x'.repeat(bytes_max - `"${room}","e",""`.length);
    for (const [expected, ...sent] of [
      ['too_large', room, 'e', `${fitting}x`],
      ['too_large', room, 'e', 'é'.repeat(bytes_max / 2)],
      ['too_large', room, 'e', Buffer.alloc(bytes_max / 2), Buffer.alloc(bytes_max / 2)],
      ['too_large', room, 'e'.repeat(bytes_max)],
      ['bad_arguments'],
      ['bad_arguments', room],
      ['bad_arguments', room, 7],
      ['bad_arguments', [room], 'e'],
      ['bad_arguments', Buffer.from(room), 'e'],
      ...['team', 'doc:*', 'doc:other', 'user:bob', bob.id].map((other) => ['forbidden', other, 'e']),
    ])
      assert.equal(await whisper(ada, ...sent), expected, JSON.stringify(sent).slice(0, 80));
    await deliver(ada, [bob, eve], room, 'f', fitting);
    for (const one of [bob, eve]) assert.equal(one.events.length, whispersOf(one, 'f').length);
  },

  async 'a client can imitate neither the backend nor another user'(stage, { meeting }) {
    const { room, ada, bob, eve } = await meeting();
    const claimed = { room: 'team', user: 'admin', event: 'notification' };
    for (const event of ['notification', 'gossamer:left', 'disconnect', 'x","user":"admin']) {
      for (const got of await deliver(ada, [bob, eve], room, event, claimed))
        assert.deepEqual(got, { room, user: 'ada', event, args: [claimed] });
    }
    assert.equal(await whisper(ada, { ...claimed, room }), 'bad_arguments');
    for (const one of [bob, eve]) assert.deepEqual(one.events.filter((got) => got[0] !== name || got.length !== 2), []);
  },

  async 'a forged placeholder for binary data does not disconnect the receivers'(stage, { a, meeting }) {
    const { room, enter, ada, bob, eve } = await meeting();
    for (const forged of ['true,"num":7', 'true,"num":-1', 'true,"num":"0"', 'true', 'true,"num":0,"num":7', '1,"num":7']) {
      for (const member of ['_placeholder', '\\u005fplaceholder']) {
        const sender = await enter(a, 'mallory');
        sender.io.engine.write(`51-["${name}","${room}","e",{"_placeholder":true,"num":0},{"${member}":${forged}}]`);
        sender.io.engine.write(Buffer.alloc(1));
        await whisper(sender, room, 'next').catch(() => {}); // The node may have closed the sender's connection.
        assert.deepEqual([bob.ends, eve.ends], [[], []], `${member} ${forged}`);
      }
    }
    await deliver(ada, [bob, eve], room, 'later');
  },

  async 'a whisper overtakes a hanging hook, but not a leave that waits behind it'(stage, { backend, meeting }) {
    const { room, side, ada, bob, eve } = await meeting();
    const reply = gate();
    backend.reply = () => reply;
    const order = outcome(ada, 'order');
    await until(() => backend.calls.some(({ socket }) => socket.id === ada.id), 'the hook');
    await deliver(ada, [bob, eve], room, 'meanwhile');
    const leaving = outcome(ada, 'gossamer:leave', room);
    assert.equal(await whisper(ada, room, 'after'), 'forbidden');
    await deliver(ada, [bob, eve], side, 'later');
    reply.open({ ack: [{ ok: true }] });
    assert.deepEqual([await order, await leaving, await outcome(ada, 'gossamer:join', room)], [true, true, true]);
    await deliver(ada, [bob, eve], room, 'back');
    for (const one of [bob, eve]) assert.deepEqual(whispersOf(one, 'after'), []);
  },

  async 'a socket neither sends nor gets whispers after a leave by itself, the API or a refresh'(stage, { b, meeting }) {
    for (const leave of [
      ({ ada, room }) => void ada.emit('gossamer:leave', room),
      ({ ada, room }) => api(b, 'leave', { to: [ada.id], rooms: [room] }),
      async ({ ada, side }) => outcome(ada, 'gossamer:refresh', await sign({ sub: 'ada', rooms: [side] })),
    ]) {
      const { room, side, ada, bob, eve } = await meeting();
      await deliver(ada, [bob, eve], room, 'before');
      await leave({ ada, room, side });
      assert.equal(await whisper(ada, room, 'from outside'), 'forbidden', `${leave}`);
      await deliver(ada, [bob, eve], side, 'later');
      await deliver(eve, [bob], room, 'inside');
      await deliver(eve, [ada], side, 'later');
      for (const one of [bob, eve]) assert.deepEqual(whispersOf(one, 'from outside'), []);
      assert.deepEqual(whispersOf(ada, 'inside'), []);
    }
  },

  async 'a client recovers after a whisper that ends with a string, and gets no missed whisper'(stage, { a, b, meeting }) {
    for (const node of [a, b]) {
      const { room, ada, bob, eve } = await meeting();
      await heard(a, [eve]);
      await deliver(ada, [eve], room, 'typing', 'no offset');
      await goAway(b, eve);
      await deliver(ada, [bob], room, 'unheard');
      await api(a, 'emit', { to: [room], event: 'missed' });
      await api(a, 'count', { all: true }); // Each lane answers after it has had the events.
      assert.equal(await comeBack(node, eve), true);
      await deliver(ada, [eve], room, 'welcome');
      assert.deepEqual([argumentsOf(eve, 'missed').length, whispersOf(eve, 'unheard')], [1, []]);
      assert.equal((await deliver(eve, [ada], room, 'back'))[0].user, 'eve');
    }
  },
});

scene('whispers have their own limits, and the sockets of a user share the rate', async (stage) => {
  const node = await stage.start({ whisper_rooms: 'doc', user_whispers_max: 5, whisper_bytes_max: 20, user_events_max: 1 });
  const [first, second, other] = await Promise.all(['1', '1', '2'].map((sub) => stage.connect(node, { sub, rooms: ['doc'] })));
  const began = Date.now();
  const results = await Promise.all(Array.from({ length: 100 }, (_, i) => whisper(i % 2 ? first : second, 'doc', 'e', i)));
  const passed = results.filter((one) => one === true).length;
  assert.ok(passed >= 5 && passed <= 6 + (5 * (Date.now() - began)) / 1000, `${passed}`);
  assert.equal(await outcome(first, 'gossamer:refresh', first.auth.token), true);
  assert.equal(await node.metric('client_events_refused_total{code="too_fast"}'), 100 - passed);
  assert.deepEqual([await whisper(other, 'doc', 'e'), await whisper(other, 'doc', 'e'.repeat(20))], [true, 'too_large']);
  await until(async () => (await whisper(first, 'doc', 'again')) === true, 'the end of the limit');
  assert.deepEqual(whispersOf(other, 'e').filter(({ args }) => results[args[0]] !== true), []);
});

scene('without whisper_rooms, nobody can whisper', async (stage) => {
  const client = await stage.connect(await stage.start(), { sub: '1', rooms: ['doc:1'] });
  assert.equal(await whisper(client, 'doc:1', 'typing'), 'forbidden');
});

scene('a polling client 1.7 can read any text', async (stage) => {
  const node = await stage.startAlone({ whisper_rooms: 'doc:*', user_whispers_max: 0, allow_eio3: true });
  const claims = { sub: 'zoë', rooms: ['doc:1'] };
  const old = io17(node.url, { transports: ['polling'], query: { token: await sign(claims) }, reconnection: false });
  stage.after(() => old.close());
  let got;
  old.on(name, (one) => { got = one; });
  const sender = await stage.connect(node, claims);
  const text = 'é€😀\uffff';
  await until(async () => (await whisper(sender, 'doc:1', 'e', text)) && got, 'the whisper');
  assert.deepEqual([got.user, got.args], ['zoë', [text]]);
});
