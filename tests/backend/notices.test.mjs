// What a client is told about its rooms: their initial state, their users and its removal. The case revoked_in_pause of
// tests/cluster/links.mjs has gossamer:gap.
import assert from 'node:assert/strict';
import { unique, until } from '../clients/lib/server.mjs';
import { api, argumentsOf, comeBack, goAway, heard, outcome, roomsOf, scene, sharedScene, sign } from './lib.mjs';

const join = (client, room) => outcome(client, 'gossamer:join', room);
const refresh = async (client, claims) => outcome(client, 'gossamer:refresh', await sign(claims));
const namesOf = (events) => events.map(([name]) => name);

/** Returns the client's notices of removals since the last call, sorted by room. */
async function removalsOf(client) {
  await outcome(client, 'gossamer:leave', 'no room'); // The ack follows all earlier events.
  const notices = argumentsOf(client, 'gossamer:left');
  client.events.length = 0;
  return notices.sort((one, other) => one.room.localeCompare(other.room));
}

/** The replies of the hooks are the members `connect` and `join` of the token's `data`. */
async function startCluster(stage) {
  const backend = await stage.backend('connect,join', ({ type, socket }) => socket.data[type] ?? {});
  return stage.nodesOf(2, { ...backend.options, presence_rooms: 'team:*', connection_state_recovery: true });
}

sharedScene('two nodes with hooks, presence and recovery', startCluster, {
  async 'a leave of the API tells each socket of the rooms that it has lost'(stage, [a, b]) {
    const claims = { sub: unique('user'), rooms: ['one', 'two', 'three', 'own'] };
    const [spared, ...clients] = await Promise.all([a, a, b].map((node) => stage.connect(node, claims)));
    const selection = { to: [`user:${claims.sub}`, 'one'], except: [spared.id] };
    for (const one of clients) assert.equal(await outcome(one, 'gossamer:leave', 'own'), true);
    await api(a, 'leave', { ...selection, rooms: ['one', 'two', 'two', 'own', 'never'] });
    for (const one of clients)
      assert.deepEqual(await removalsOf(one), [{ room: 'one', reason: 'leave' }, { room: 'two', reason: 'leave' }]);
    await api(b, 'batch', { commands: [{ op: 'leave', all: true, except: [spared.id], rooms: ['two', 'three'] }] });
    for (const one of clients) assert.deepEqual(await removalsOf(one), [{ room: 'three', reason: 'leave' }]);
    assert.deepEqual(await removalsOf(spared), []);
  },

  async 'a refresh tells of the rooms that it removes, and the client still recovers'(stage, [a, b]) {
    const client = await stage.connect(a, { sub: '1', rooms: ['kept', 'old'], join: ['doc:*'] });
    for (const room of ['doc:1', 'by:hook']) assert.equal(await join(client, room), true);
    assert.equal(await refresh(client, { sub: '2' }), 'user_changed');
    assert.deepEqual(await removalsOf(client), []);
    client.auth.token = await sign({ sub: '1', rooms: ['kept'] });
    assert.equal(await outcome(client, 'gossamer:refresh', client.auth.token), true);
    assert.deepEqual(await removalsOf(client), [{ room: 'doc:1', reason: 'refresh' }, { room: 'old', reason: 'refresh' }]);
    await goAway(a, client);
    assert.deepEqual([await comeBack(b, client), await removalsOf(client)], [true, []]);
  },

  async 'initial events precede the presence list, the events of a busy room and the ack of a join'(stage, [a, b]) {
    const room = unique('team:1');
    const reply = { events: [{ event: 'state', args: [{ text: 'é' }, 2] }, { event: 'ready' }] };
    const bystander = await stage.connect(a, { sub: '1', rooms: [room] });
    const joining = await Promise.all([a, b, a, b].map((node) => stage.connect(node, { sub: '1', data: { join: reply } })));
    const token = await sign({ sub: '1', rooms: [room], data: { connect: reply } });
    const clients = [...joining, ...[a, b, a, b].map((node) => stage.open(node, { token }))];
    for (const one of joining) one.emit('gossamer:join', room, () => one.events.push(['ack']));
    const hasAll = (one) => ['news', 'gossamer:presence'].every((name) => namesOf(one.events).includes(name));
    await until(async () => {
      await Promise.all(Array.from({ length: 40 }, (_, i) => api(i % 2 ? a : b, 'emit', { to: [room], event: 'news' })));
      return clients.every(hasAll);
    }, 'the events of the room');
    for (const one of clients) {
      // The last argument is the offset for recovery.
      assert.deepEqual(one.events.slice(0, 2).map((got) => got.slice(0, -1)), [['state', { text: 'é' }, 2], ['ready']]);
      assert.equal(argumentsOf(one, 'state').length, 1);
    }
    assert.deepEqual(argumentsOf(bystander, 'state'), []);
  },

  async 'a refresh, a recovery and a refusal bring no initial events'(stage, [a, b]) {
    const events = [{ event: 'state' }];
    const claims = { sub: '1', data: { connect: { events }, join: { events, error: { code: 'banned', message: 'no' } } } };
    const client = await stage.connect(a, claims);
    assert.deepEqual((await heard(a, [client])).map(namesOf), [['state']]);
    assert.deepEqual([await refresh(client, claims), await join(client, 'doc:1')], [true, 'banned']);
    for (const node of [a, b]) {
      await goAway(node, client);
      assert.equal(await comeBack(node, client), true);
      assert.deepEqual(await heard(node, [client]), [[]]);
    }
    await goAway(b, client);
    client.auth.token = await sign({ ...claims, sub: '2' });
    assert.equal(await comeBack(b, client), false);
    assert.deepEqual((await heard(b, [client])).map(namesOf), [['state']], 'a client that starts anew gets them');
  },

  async 'a malformed list of initial events is ignored with a warning'(stage, [a]) {
    const wrong = [{ event: 'disconnect' }, { event: 'gossamer:whisper' }, { args: [] }, { event: 'e', args: 5 }, 'e'];
    for (const events of ['state', { event: 'state' }, ...wrong.map((one) => [{ event: 'state' }, one])]) {
      const client = await stage.connect(a, { sub: '1', data: { connect: { events }, join: { events } } });
      assert.deepEqual([await join(client, 'doc:1'), client.events], [true, []], JSON.stringify(events));
    }
    await until(() => /warn.*events are ignored/i.test(a.log), 'the warning');
  },

  async 'presence follows the info of a refresh or a new socket'(stage, [a, b]) {
    const [room, joined] = [unique('team:1'), unique('team:2')];
    const ada = (name) => ({ sub: 'ada', rooms: [room], info: { name } });
    const first = await stage.connect(a, ada('Ada'));
    assert.equal(await join(first, joined), true);
    const watchers = await Promise.all([a, b].map((node) => stage.connect(node, { sub: 'bob', rooms: [room, joined] })));
    async function assertShown(name, where) {
      const nameIn = (users) => users.findLast(({ user }) => user === 'ada')?.info.name;
      const toldTo = (client) =>
        client.events.flatMap(([, news]) => (news.room === where ? (news.users ?? news.updated ?? news.joined) : []));
      await until(() => [first, ...watchers].every((one) => nameIn(toldTo(one)) === name), `the name ${name}`);
      for (const node of [a, b]) assert.equal(nameIn((await api(node, 'presence', { room: where })).users), name);
    }
    await assertShown('Ada', room);
    assert.equal(await refresh(first, ada('Countess')), true);
    for (const where of [room, joined]) await assertShown('Countess', where);
    await stage.connect(b, ada('Lovelace'));
    await assertShown('Lovelace', room);
    assert.equal(await refresh(first, ada('Countess')), true);
    await assertShown('Countess', room);
    assert.deepEqual(watchers.flatMap((one) => argumentsOf(one, 'gossamer:presence_diff')).flatMap(({ left }) => left), []);
  },

  async 'five tabs can each join 30 rooms at once'(stage, [a]) {
    const claims = { sub: unique('user'), join: ['doc:*'] };
    const tabs = await Promise.all(Array.from({ length: 5 }, () => stage.connect(a, claims)));
    const rooms = Array.from({ length: 30 }, (_, i) => `${i % 2 ? 'doc' : 'hook'}:${i}`);
    const answers = tabs.flatMap((tab) => [...rooms.map((room) => join(tab, room)), refresh(tab, claims)]);
    assert.deepEqual(await Promise.all(answers), answers.map(() => true));
    for (const tab of tabs) assert.deepEqual(await roomsOf(a, tab), [...rooms, `user:${claims.sub}`].sort());
  },
});

scene('user_joins_max limits joins and leaves, and no other event', async (stage) => {
  const node = await stage.start({ user_joins_max: 5, join_rooms: 'lobby' });
  const [first, second, other] = await Promise.all(['1', '1', '2'].map((sub) => stage.connect(node, { sub })));
  const began = Date.now();
  const pairs = Array.from({ length: 50 }, () => [join(first, 'lobby'), outcome(second, 'gossamer:leave', 'lobby')]);
  const passed = (await Promise.all(pairs.flat())).filter((one) => one !== 'too_fast').length;
  assert.ok(passed >= 5 && passed <= 6 + (5 * (Date.now() - began)) / 1000, `${passed}`);
  assert.deepEqual([await refresh(first, { sub: '1' }), await join(other, 'lobby')], [true, true]);
});
