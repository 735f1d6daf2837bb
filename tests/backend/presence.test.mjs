// Presence and recovery on real nodes, through kills, pauses and rolls.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../lib/launcher.mjs';
import { WebSocket } from '../clients/lib/deps.mjs';
import { event } from '../clients/lib/server.mjs';
import { api, heard, outcome, roomsOf, scene, sign, variables } from './lib.mjs';

const room = 'team:7';
const member = (sub, more) => ({ sub, rooms: [room], ...more });

/** The users that a client's events add up to. Each event must fit the ones before. */
function listOf(client) {
  let users;
  for (const [name, news] of client.events.filter(([one]) => one.startsWith('gossamer:presence'))) {
    if (name === 'gossamer:presence') users = new Set(news.users.map((one) => one.user));
    for (const user of news.left ?? []) assert.ok(users.delete(user), `${user} has left twice`);
    for (const { user } of news.joined ?? []) assert.ok(!users.has(user) && users.add(user), `${user} has joined twice`);
    assert.equal(news.count, users.size);
  }
  return users && [...users].sort();
}
const seen = (clients, users) =>
  until(
    () => clients.every((one) => isDeepStrictEqual(listOf(one), [...users].sort())),
    () => `${users}: ${JSON.stringify(clients.map(listOf))}`,
  );

/** A member on a bare WebSocket, which costs the test less than an official client. */
async function enterBare(stage, node, sub) {
  const token = await sign(member(sub));
  const ws = new WebSocket(`ws://127.0.0.1:${node.port}/socket.io/?EIO=4&transport=websocket`);
  stage.after(() => ws.terminate());
  ws.on('message', (data) => data.length === 1 && ws.send('3'));
  await event(ws, 'message');
  ws.send(`40${JSON.stringify({ token })}`);
  await event(ws, 'message');
  return ws;
}

scene('a socket gets the list however it enters, and then the differences', async (stage) => {
  const [a, b] = await stage.nodesOf(2, {
    presence_rooms: 'team:*',
    join_rooms: 'team:*,other',
    presence_linger: 0,
    auth_anonymous: true,
  });
  const ada = await stage.connect(a, member('ada', { info: { name: 'Ada' }, data: { secret: 1 } }));
  await seen([ada], ['ada']);
  assert.deepEqual(ada.events, [['gossamer:presence', { room, count: 1, users: [{ user: 'ada', info: { name: 'Ada' } }] }]]);
  const [guest, bob, eve, max] = [
    await stage.connect(b),
    ...(await Promise.all(['bob', 'eve', 'max'].map((sub) => stage.connect(b, { sub })))),
  ];
  for (const [client, name] of [
    [guest, room],
    [bob, 'other'],
    [bob, room],
  ])
    assert.equal(await outcome(client, 'gossamer:join', name), true);
  await seen([ada, guest, bob], ['ada', 'bob']);
  assert.deepEqual(ada.events[1], ['gossamer:presence_diff', { room, count: 2, joined: [{ user: 'bob', info: {} }], left: [] }]);
  await api(a, 'join', { to: ['user:eve'], rooms: [room] });
  assert.equal(await outcome(max, 'gossamer:refresh', await sign(member('max'))), true);
  const tab = await stage.connect(b, member('ada', { info: { name: 'Countess' } }));
  await seen([ada, guest, bob, eve, max, tab], ['ada', 'bob', 'eve', 'max']);
  const hasNewInfo = (one) =>
    one.events.some(([, news]) => (news.users ?? news.updated)?.some(({ info }) => info.name === 'Countess'));
  await until(() => [ada, guest, bob, eve, max, tab].every(hasNewInfo), 'the info of the new socket');
  assert.deepEqual((await api(b, 'presence', { room })).users[0], { user: 'ada', info: { name: 'Countess' } });

  assert.equal(await outcome(bob, 'gossamer:leave', room), true);
  const before = bob.events.length;
  await api(a, 'leave', { to: ['user:eve'], rooms: [room] });
  for (const one of [max, tab]) one.disconnect();
  await seen([ada, guest], ['ada']);
  assert.equal(await outcome(bob, 'gossamer:leave', 'other'), true);
  assert.equal(bob.events.length, before);
});

scene('a crowd gets its exact count, but not each arrival', async (stage) => {
  const node = await stage.start({ presence_rooms: 'team:*', presence_linger: 0 });
  const watcher = await stage.connect(node, member('watcher'));
  const crowd = [];
  async function grow(count) {
    while (crowd.length < count) {
      crowd.push(...await Promise.all(Array.from({ length: 50 }, (_, i) => enterBare(stage, node, `${crowd.length + i}`))));
    }
    await until(() => watcher.events.at(-1)?.[1].count === count + 1, `the count of ${count}`);
  }
  await grow(1100);
  const before = watcher.events.length;
  await grow(1150);
  assert.deepEqual(watcher.events.slice(before).flatMap(([, news]) => news.joined), []);
  for (const one of crowd.splice(2)) one.terminate();
  await until(() => watcher.events.at(-1)[1].count === 3, 'the count of the rest');
  watcher.events.splice(0, watcher.events.findLastIndex(([name]) => name === 'gossamer:presence'));
  assert.deepEqual(listOf(watcher), ['0', '1', 'watcher']);
});

scene('lists become exact after a kill and after a pause', async (stage) => {
  const [a, b, c] = await stage.nodesOf(3, { presence_rooms: room, presence_linger: 200, cluster_profile: 'fast' });
  const users = (node) => Array.from({ length: 12 }, (_, i) => `${node.name} ${i}`);
  const [onA, onB] = await Promise.all(
    [a, b, c].map((node) => Promise.all([...users(node), 'everywhere'].map((sub) => stage.connect(node, member(sub))))),
  );
  await seen([...onA, ...onB], [...[a, b, c].flatMap(users), 'everywhere']);
  await c.stop('SIGKILL');
  await seen([...onA, ...onB], [...[a, b].flatMap(users), 'everywhere']);
  b.signal('SIGSTOP');
  await seen(onA, [...users(a), 'everywhere']);
  onA.shift().disconnect();
  onA.push(await stage.connect(a, member('late')));
  b.signal('SIGCONT');
  await seen([...onA, ...onB], [...users(a).slice(1), ...users(b), 'everywhere', 'late']);
});

scene('a roll causes no leave and no join, and clients recover', async (stage) => {
  const fleet = await stage.fleet(
    ['--drain-time=500'],
    variables({ presence_rooms: room, presence_linger: 60_000, connection_state_recovery: true, lanes: 1 }),
  );
  const users = Array.from({ length: 30 }, (_, i) => `user ${i}`);
  const clients = await Promise.all(
    users.map((sub) => stage.connect(fleet, member(sub), { reconnection: true, reconnectionDelay: 200 })),
  );
  await seen(clients, users);
  await api(fleet, 'join', { all: true, rooms: ['by api'] });
  await heard(fleet, clients);
  const ids = clients.map((one) => one.id);
  await fleet.roll();
  await until(
    () => clients.every((one) => one.connected && one.ends.length > 0 && one.events.length > 0),
    'all clients are back',
  );
  await seen(clients, users);
  const news = clients.flatMap((one) => one.events);
  assert.deepEqual(
    news.filter(([name, { count }]) => name !== 'gossamer:presence' || count !== users.length),
    [],
  );
  assert.deepEqual(
    clients.map((one) => one.id),
    ids,
  );
  assert.equal((await api(fleet, 'count', { to: ['by api'] })).count, users.length);
});

scene('a client does not recover access that was removed', async (stage) => {
  const [a, b] = await stage.nodesOf(2, { connection_state_recovery: true, connection_state_recovery_skip_middlewares: true });
  const claims = member('1', { join: ['doc:*'] });
  const to = ['user:1'];
  for (const [recovers, what, later, command] of [
    [true, 'nothing has changed', claims],
    [true, 'more rooms', { ...claims, rooms: [room, 'more'] }],
    [true, "another user's leave", claims, ['leave', { to: ['user:3'], rooms: [room] }]],
    [true, 'excepted', claims, ['disconnect', { all: true, except: to }]],
    [false, 'another user', { ...claims, sub: '2' }],
    [false, 'without the room', { ...claims, rooms: [] }],
    [false, 'without the pattern', { ...claims, join: [] }],
    [false, 'leave', claims, ['leave', { to, rooms: ['doc:1'], bar: false }]],
    [false, 'disconnect', claims, ['disconnect', { all: true }]],
    [false, 'close', claims, ['disconnect', { to: ['doc:1'], reconnect: true }]],
    [undefined, 'an expired token', { ...claims, exp: 1 }],
  ]) {
    for (const returnsTo of [a, b]) {
      const client = await stage.connect(a, claims);
      assert.equal(await outcome(client, 'gossamer:join', 'doc:1'), true);
      await heard(a, [client]);
      const { id } = client;
      client.io.engine.close();
      await until(async () => (await api(b, 'count', { all: true })).count === 0, 'the client is away');
      await api(b, 'emit', { to: ['doc:1'], event: 'secret' });
      if (command) await api(b, ...command);
      await api(b, 'count', { all: true }); // behind the command
      client.auth = { token: await sign(later) };
      client.io.uri = returnsTo.url;
      client.connect();
      await until(() => client.connected || client.refusal, what);
      if (recovers === undefined) {
        assert.deepEqual([client.refusal.message, client.events], ['token_expired', []]);
      } else {
        assert.deepEqual(
          [client.recovered, client.id === id, (await heard(returnsTo, [client]))[0].length],
          [recovers, recovers, Number(recovers)],
          what,
        );
        assert.deepEqual(
          await roomsOf(returnsTo, client),
          [...(recovers ? ['doc:1'] : []), ...later.rooms, `user:${later.sub}`].sort(),
          what,
        );
      }
      client.disconnect();
    }
  }
});
