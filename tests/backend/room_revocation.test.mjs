// The API's `leave` bars the earlier tokens of its users from its rooms, on every node, and its `join` lifts the bar.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { unique, until } from '../clients/lib/server.mjs';
import {
  api, argumentsOf, comeBack, gate, goAway, heard, now, operation, outcome, roomsOf, scene, schemaAt, sharedScene, sign,
} from './lib.mjs';

const seconds = () => Date.now() / 1000;
const names = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}${i}`);
const join = (client, ...sent) => outcome(client, 'gossamer:join', ...sent);
const refresh = async (client, claims) => assert.equal(await outcome(client, 'gossamer:refresh', await sign(claims)), true);
const grantedRooms = async (node, client) => (await roomsOf(node, client)).filter((one) => !one.startsWith('user:'));
const namesHeard = async (node, clients) => (await heard(node, clients)).map((events) => events.map(([name]) => name));

const [both, onlyKept] = [['kept', 'vault'], ['kept']];
const member = (more) => ({ sub: unique('user'), iat: now() - 1, rooms: both, ...more });
/** The nodes estimate each other's clocks, so a later token keeps a distance from the call. */
const renewed = (claims) => ({ ...claims, iat: now() + 5 });
const barOf = ({ sub }, more) => ({ to: [`user:${sub}`], rooms: ['vault'], ...more });
const anHour = () => ({ until: now() + 3600 });

/** Makes a call that all nodes must confirm. */
async function apply(node, route, body, headers) {
  const answer = await api(node, route, body, headers);
  assert.deepEqual([answer.status, answer.complete, answer.missing, answer.warning], [200, true, [], undefined], answer.text);
}

/** Makes a call that succeeds, although it cannot set all its bars for this reason. */
async function applyWithoutBar(node, route, body, reason) {
  const answer = await api(node, route, body);
  assert.deepEqual([answer.status, answer.complete, answer.barred], [200, true, false], answer.text);
  assert.match(answer.warning, reason);
}

const bar = (node, claims, more) => apply(node, 'leave', barOf(claims, more));

/** Returns the rooms that a new connection gets. */
async function roomsAtConnect(stage, node, claims, auth) {
  const socket = await stage.admission(node, { token: await sign(claims), ...auth });
  assert.ok(socket.rooms, `${node.name} has refused the client: ${socket.code}`);
  return socket.rooms.filter((one) => !one.startsWith('user:'));
}

async function assertRoomsAtAll(stage, nodes, claims, expected) {
  const found = await Promise.all(nodes.map((node) => roomsAtConnect(stage, node, claims)));
  assert.deepEqual(found, nodes.map(() => expected), JSON.stringify(claims));
}

const features = { connection_state_recovery: true, join_rooms: 'lobby', presence_rooms: 'team:*', history_rooms: 'team:*' };

sharedScene('two nodes', (stage) => stage.nodesOf(2, features), {
  async 'a session recovers with a room that the API has given back'(stage, nodes) {
    const claims = member();
    const client = await stage.connect(nodes[0], claims);
    await bar(nodes[0], claims);
    await heard(nodes[0], [client]);
    await apply(nodes[0], 'join', { to: [client.id], rooms: ['vault'] });
    for (let round = 0; round < 2; round++) {
      await goAway(nodes[0], client);
      await comeBack(nodes[0], client);
      assert.deepEqual([client.recovered, await grantedRooms(nodes[0], client)], [true, both]);
    }
  },

  async 'connected sockets lose the room and stay connected'(stage, nodes) {
    const claims = member();
    const clients = await Promise.all(nodes.map((node) => stage.connect(node, claims)));
    await bar(nodes[0], claims);
    await until(() => clients.every((one) => argumentsOf(one, 'gossamer:left').length > 0), 'the notices');
    for (const client of clients) {
      assert.equal(await join(client, 'vault'), 'forbidden');
      assert.deepEqual(argumentsOf(client, 'gossamer:left'), [{ room: 'vault', reason: 'leave' }]);
    }
    for (const room of both) await api(nodes[1], 'emit', { to: [room], event: room });
    assert.deepEqual(await namesHeard(nodes[1], clients), [['kept'], ['kept']]);
    assert.deepEqual(clients.flatMap((one) => one.ends), []);
  },

  async 'a user who was away gets neither the events, the presence nor the history of the room'(stage, [a, b]) {
    for (const node of [a, b]) {
      const [barred, kept] = [unique('team:barred'), unique('team:kept')];
      const claims = member({ rooms: [barred, kept] });
      const client = await stage.connect(a, claims);
      await goAway(a, client);
      await bar(b, claims, { rooms: [barred] });
      const publish = async (event) => {
        for (const room of [barred, kept]) await api(b, 'publish', { room, event, args: [room] });
      };
      await publish('missed');
      client.events.length = 0;
      client.receiveBuffer.length = 0; // These events are from before the absence.
      client.auth.history = { [barred]: { last: 10 }, [kept]: { last: 10 } };
      assert.equal(await comeBack(node, client), false);
      assert.equal(await join(client, barred, { last: 10 }), 'forbidden');
      assert.equal(await outcome(client, 'gossamer:history', barred, {}), 'forbidden');
      await publish('live');
      await until(() => ['missed', 'live', 'gossamer:presence'].every((name) => argumentsOf(client, name).length > 0),
        'the entries and the presence of the other room');
      assert.deepEqual(await grantedRooms(node, client), [kept]);
      assert.deepEqual(client.events.filter((one) => JSON.stringify(one).includes(barred)), []);
    }
  },

  async 'a barred user does not appear in the presence of the room'(stage, [a, b]) {
    const room = unique('team:');
    const [barred, other] = [member({ rooms: [room] }), member({ rooms: [room] })];
    await bar(a, barred, { rooms: [room] });
    for (const claims of [barred, other]) await stage.connect(b, claims);
    const listed = async () => (await api(b, 'presence', { room })).users.map(({ user }) => user);
    await until(async () => (await listed()).includes(other.sub), 'the other user');
    assert.deepEqual(await listed(), [other.sub]);
  },

  async 'the bar covers each user and room of the call, however a token allows the room'(stage, nodes) {
    const users = Array.from({ length: 3 }, () => member({ join: ['doc:*'] }));
    const rooms = ['vault', 'doc:1', 'lobby'];
    await bar(nodes[0], {}, { to: users.slice(0, 2).map(({ sub }) => `user:${sub}`), rooms });
    const rows = [[users[0], 'forbidden'], [users[1], 'forbidden'], [users[2], true], [renewed(users[0]), true]];
    for (const node of nodes) {
      for (const [claims, expected] of rows) {
        const client = await stage.connect(node, claims);
        for (const room of rooms) assert.equal(await join(client, room), expected, `${room} for ${JSON.stringify(claims)}`);
        assert.equal(await join(client, 'doc:2'), true);
      }
    }
  },

  async 'only a credible iat after the call gives the room'(stage, nodes) {
    const claims = member();
    const before = seconds();
    await bar(nodes[1], claims);
    for (const iat of [undefined, 0, before, now() + 3600]) await assertRoomsAtAll(stage, nodes, { ...claims, iat }, onlyKept);
    await assertRoomsAtAll(stage, nodes, renewed(claims), both);
    await assertRoomsAtAll(stage, nodes, claims, onlyKept);
  },

  async 'a refresh gives the room only with a later token'(stage, [a, b]) {
    const claims = member({ join: ['doc:*'] });
    const first = await stage.connect(b, claims);
    await bar(a, claims, { rooms: ['vault', 'doc:1'] });
    for (const client of [first, await stage.connect(b, claims)]) {
      await refresh(client, { ...claims, jti: 'not yet presented' });
      assert.deepEqual([await grantedRooms(b, client), await join(client, 'doc:1')], [onlyKept, 'forbidden']);
      await refresh(client, renewed(claims));
      assert.deepEqual([await grantedRooms(b, client), await join(client, 'doc:1')], [both, true]);
    }
  },

  async 'a recovery with another earlier token does not give the room'(stage, [a, b]) {
    const claims = member();
    const client = await stage.connect(a, claims);
    await bar(b, claims);
    for (const node of [a, b]) {
      await heard(a, [client]);
      await goAway(a, client);
      for (const room of both) await api(a, 'emit', { to: [room], event: room });
      client.auth = { token: await sign({ ...claims, jti: node.name }) };
      assert.equal(await comeBack(node, client), true);
      assert.deepEqual(await namesHeard(a, [client]), [['kept']]);
      assert.deepEqual([await grantedRooms(node, client), await join(client, 'vault')], [onlyKept, 'forbidden']);
    }
  },

  async 'a join lifts the bar of the users that it names, and of no others'(stage, nodes) {
    for (const end of [{}, anHour()]) {
      const claims = member();
      await bar(nodes[0], claims, { rooms: both, ...end });
      const client = await stage.connect(nodes[1], claims);
      const user = `user:${claims.sub}`;
      for (const selection of [{ to: [user], except: [user] }, { to: [user], except: ['banned'] }, { to: [client.id] }])
        await apply(nodes[1], 'join', { ...selection, rooms: ['vault'] });
      await assertRoomsAtAll(stage, nodes, claims, []);
      await apply(nodes[1], 'join', { to: [user], rooms: onlyKept });
      await assertRoomsAtAll(stage, nodes, claims, onlyKept);
      assert.deepEqual([await grantedRooms(nodes[1], client), client.ends], [both, []]);
    }
  },

  async 'a call bars 10,000 pairs, and a larger join lifts them'(stage, nodes) {
    const pairs = (users, rooms) => ({ to: names('user:crowd', users), rooms: names('hall', rooms) });
    const claims = { sub: 'crowd999', rooms: ['hall9'] };
    await applyWithoutBar(nodes[0], 'leave', pairs(1001, 10), /at most 10000/);
    await apply(nodes[0], 'leave', pairs(1000, 10));
    await assertRoomsAtAll(stage, nodes, claims, []);
    await apply(nodes[1], 'join', pairs(2000, 100));
    await assertRoomsAtAll(stage, nodes, claims, claims.rooms);
  },

  async 'a batch that moves a user to and fro leaves the socket connected, and bars the room that it has left'(stage, nodes) {
    const claims = member({ rooms: ['hall', 'vault'] });
    const client = await stage.connect(nodes[1], claims);
    const move = (from, to) => [barOf(claims, { op: 'leave', rooms: [from] }), barOf(claims, { op: 'join', rooms: [to] })];
    const commands = Array.from({ length: 20 }, () => [...move('hall', 'vault'), ...move('vault', 'hall')]).flat();
    await apply(nodes[0], 'batch', { commands });
    await assertRoomsAtAll(stage, nodes, claims, ['hall']);
    assert.deepEqual([await grantedRooms(nodes[1], client), client.ends], [['hall'], []]);
  },

  async 'until 0 lifts the bar of its rooms, and removes nobody'(stage, nodes) {
    const claims = member({ rooms: [...both, 'safe'] });
    const call = () => apply(nodes[0], 'leave', barOf(claims, { rooms: ['vault', 'safe'], until: claims.iat + 3600 }),
      { 'idempotency-key': claims.sub });
    await call();
    const client = await stage.connect(nodes[0], renewed(claims));
    await bar(nodes[1], claims, { until: 0 });
    await call(); // A repeat does not undo the lift.
    await assertRoomsAtAll(stage, nodes, claims, both);
    assert.deepEqual(await grantedRooms(nodes[0], client), ['kept', 'safe', 'vault']);
  },

  async 'the bar ends at the time of the latest call'(stage, nodes) {
    const claims = member();
    await bar(nodes[0], claims);
    const end = seconds() + 0.3;
    await bar(nodes[1], claims, { until: end });
    for (const node of nodes) {
      await until(async () => (await roomsAtConnect(stage, node, claims)).includes('vault'), 'the end of the bar');
    }
    assert.ok(seconds() >= end - 0.001);
  },

  async 'a bar and a ban are lifted separately'(stage, nodes) {
    const claims = member();
    await bar(nodes[0], claims, { rooms: both });
    await apply(nodes[0], 'revoke', { user: claims.sub });
    await bar(nodes[1], claims, { rooms: onlyKept, until: 0 });
    assert.equal(await stage.attempt(nodes[0], { token: await sign(claims) }), 'token_revoked');
    await apply(nodes[1], 'revoke', { user: claims.sub, until: 0 });
    await assertRoomsAtAll(stage, nodes, claims, onlyKept);
  },

  async 'a batch bars and lifts in the order of its commands'(stage, nodes) {
    const [barred, lifted] = [member(), member()];
    const client = await stage.connect(nodes[1], barred);
    const emit = (event) => ({ op: 'emit', to: ['vault'], event });
    const leaves = [barOf(barred, { until: 0 }), barOf(barred), barOf(lifted), barOf(lifted, { until: 0 })];
    const commands = [emit('before'), ...leaves.map((one) => ({ op: 'leave', ...one })), emit('after')];
    await apply(nodes[0], 'batch', { commands });
    await assertRoomsAtAll(stage, nodes, barred, onlyKept);
    await assertRoomsAtAll(stage, nodes, lifted, both);
    assert.deepEqual(await namesHeard(nodes[0], [client]), [['before']]);
  },

  async 'no client that connects during the call keeps the room'(stage, nodes) {
    const claims = member({ rooms: [unique('room')] });
    const auth = { token: await sign(claims) };
    const clients = Array.from({ length: 16 }, (_, i) => stage.open(nodes[i % 2], auth));
    const first = gate();
    for (const one of clients) one.io.on('open', first.open).on('error', first.open);
    await first;
    await bar(nodes[0], claims, { rooms: claims.rooms });
    await until(() => clients.every((one) => one.connected || one.ends.length > 0), 'all admissions');
    for (const node of nodes) assert.equal((await api(node, 'count', { to: claims.rooms })).count, 0);
  },

  async 'a leave with "bar":false neither sets a bar nor lifts one'(stage, nodes) {
    const claims = member();
    const client = await stage.connect(nodes[1], claims);
    await bar(nodes[0], claims, { bar: false });
    assert.deepEqual(await grantedRooms(nodes[1], client), onlyKept);
    await assertRoomsAtAll(stage, nodes, claims, both);
    for (const more of [{ bar: true }, { bar: false }]) await bar(nodes[0], claims, more);
    await assertRoomsAtAll(stage, nodes, claims, onlyKept);
  },

  async 'a leave bars the users that to names and except does not, and says what it cannot bar'(stage, nodes) {
    const [barred, spared, withTab, beside] = [member(), member(), member(), member()];
    const roomOf = ({ sub }) => `user:${sub}`;
    await bar(nodes[0], {}, { to: [roomOf(barred), roomOf(spared), unique('room')], except: [roomOf(spared)] });
    const tab = await stage.connect(nodes[1], withTab);
    await applyWithoutBar(nodes[0], 'leave', barOf(withTab, { except: [tab.id] }), /except/);
    await applyWithoutBar(nodes[0], 'leave', barOf({}, { to: [`user:${'x'.repeat(129)}`, roomOf(beside)] }), /128 bytes/);
    for (const claims of [barred, beside]) await assertRoomsAtAll(stage, nodes, claims, onlyKept);
    for (const claims of [spared, withTab]) await assertRoomsAtAll(stage, nodes, claims, both);
    assert.deepEqual([await grantedRooms(nodes[1], tab), tab.ends], [both, []]);
  },

  async 'a field that is null is absent'(stage, nodes) {
    const claims = member();
    await bar(nodes[0], claims, { ...anHour(), all: null, except: null, bar: null });
    await bar(nodes[0], claims, { until: 0 });
    await bar(nodes[0], claims, { until: null, bar: null });
    await assertRoomsAtAll(stage, nodes, claims, onlyKept);
  },

  async 'the node and the OpenAPI document refuse a wrong call, which does nothing'(stage, [node]) {
    const claims = member();
    const client = await stage.connect(node, claims);
    const valid = { op: 'leave', ...barOf(claims, anHour()) };
    const wrongFields = [
      { to: ['kept'] }, { to: [client.id] }, { to: [...valid.to, 'kept'] }, { to: ['kept'], until: 0 },
      { to: undefined, all: true }, { except: ['other'] }, { rooms: valid.to }, { bar: false }, { bar: 'no' },
      ...[-1, 3600, Date.now(), `${valid.until}`, true].map((end) => ({ until: end })),
    ];
    assert.ok(schemaAt(`${operation('batch')}/requestBody`)({ commands: [valid] }));
    const wrongJoins = [['join', {}], ['join', { until: undefined, bar: false }]];
    for (const [op, fields] of [...wrongFields.map((one) => ['leave', one]), ...wrongJoins]) {
      const command = barOf(claims, { ...anHour(), ...fields });
      for (const [route, body] of [[op, command], ['batch', { commands: [valid, { op, ...command }] }]]) {
        const text = JSON.stringify(body);
        const { status, error } = await api(node, route, text);
        assert.deepEqual([status, error?.code], [400, 'bad_request'], text);
        assert.equal(schemaAt(`${operation(route)}/requestBody`)(JSON.parse(text)), false, text);
      }
    }
    assert.deepEqual(await grantedRooms(node, client), both);
    await assertRoomsAtAll(stage, [node], claims, both);
  },

  async 'a call with until takes 1,000 pairs of a user and a room'(stage, nodes) {
    const pairs = (users, rooms) => barOf({}, { to: names('user:many', users), rooms: names('room', rooms), ...anHour() });
    assert.equal((await api(nodes[0], 'leave', pairs(77, 13))).status, 400);
    await apply(nodes[0], 'leave', pairs(100, 10));
    for (const sub of ['many0', 'many99']) await assertRoomsAtAll(stage, nodes, { sub, rooms: names('room', 11) }, ['room10']);
  },
});

scene('a hook gives a barred room only if it decides about that room', async (stage) => {
  let joinReply = { error: { code: 'not_a_member', message: 'no' } };
  const backend = await stage.backend('connect,join', ({ type, auth }) => (type === 'join' ? joinReply : auth.reply ?? {}));
  const node = await stage.start(backend.options);
  const claims = member();
  await bar(node, claims);
  assert.deepEqual(await roomsAtConnect(stage, node, claims, { reply: { rooms: both } }), both);
  const client = await stage.connect(node, claims);
  assert.deepEqual([await grantedRooms(node, client), await join(client, 'vault')], [onlyKept, 'not_a_member']);
  joinReply = {};
  assert.deepEqual([await join(client, 'vault'), await grantedRooms(node, client)], [true, both]);

  const pending = member();
  const [asked, barred] = [gate(), gate()];
  backend.reply = () => {
    asked.open();
    return barred;
  };
  const admission = roomsAtConnect(stage, node, pending);
  await Promise.race([asked, admission]);
  await bar(node, pending).finally(() => barred.open({}));
  assert.deepEqual(await admission, onlyKept, 'the call came during the connect hook');
});

scene('the connect hook sees no barred room, so its reply can repeat the others', async (stage) => {
  const repeatRooms = ({ socket }) => ({ rooms: socket.rooms.filter((room) => !room.includes(':')) });
  const backend = await stage.backend('connect', repeatRooms);
  const node = await stage.start(backend.options);
  const claims = member();
  await bar(node, claims);
  assert.deepEqual(await grantedRooms(node, await stage.connect(node, claims)), onlyKept);
});

scene('a full list only removes a further user, forgets nobody, and leaves space for bans', async (stage) => {
  const nodes = await stage.nodesOf(2, { room_revocations_max: 2, revocations_max: 1, lanes: 1 });
  const [a, b] = nodes;
  const [first, second, third] = [member(), member(), member()];
  for (const claims of [first, second, first]) await bar(a, claims);
  const client = await stage.connect(a, third);
  const batchOf = (leave, event) => ({ commands: [{ op: 'leave', ...leave }, { op: 'emit', all: true, event }] });
  for (const [route, body] of [['leave', barOf(third, anHour())], ['batch', batchOf(barOf(third, anHour()), 'dropped')]]) {
    await apply(a, 'join', barOf(third));
    const { status, error } = await api(b, route, body);
    assert.deepEqual([status, error?.code], [507, 'too_many_revocations'], route);
    await until(async () => !(await grantedRooms(a, client)).includes('vault'), 'the removal');
  }
  for (const [route, body] of [['leave', barOf(third)], ['batch', batchOf(barOf(third), 'sent')]]) {
    await apply(a, 'join', barOf(third));
    await applyWithoutBar(b, route, body, /room_revocations_max/);
    assert.deepEqual(await grantedRooms(a, client), onlyKept);
  }
  assert.deepEqual(await namesHeard(b, [client]), [['sent']]);
  await until(() => /access not_barred .*room_revocations_max/.test(b.log), 'the log line');
  await apply(b, 'revoke', { user: 'banned' });
  for (const node of nodes) assert.deepEqual([await node.metric('revoked_rooms'), await node.metric('revoked_users')], [2, 1]);
  for (const claims of [first, second, third]) await assertRoomsAtAll(stage, nodes, claims, claims === third ? both : onlyKept);
  await bar(a, first, { until: 0 });
  await bar(b, third);
  for (const claims of [first, second, third]) await assertRoomsAtAll(stage, nodes, claims, claims === first ? both : onlyKept);
});

scene('a join that lifts no bar writes nothing into the list', async (stage) => {
  const node = await stage.start({ cluster_state_dir: stage.folder });
  const barred = member();
  await bar(node, barred);
  assert.deepEqual(await roomsAtConnect(stage, node, barred), onlyKept); // The node's list is current.
  await apply(node, 'join', { to: names('user:unbarred', 100), rooms: ['vault'] });
  await node.stop();
  const saved = fs.readFileSync(`${stage.folder}/room-revocations`);
  assert.deepEqual([saved.includes(barred.sub), saved.includes('unbarred')], [true, false]);
});

scene('the bars reach a new node, and outlast a crash and a stop of all nodes', async (stage) => {
  const folderOf = (name) => ({ lanes: 1, cluster_state_dir: `${stage.folder}/${name}` });
  const [early, lifted, last] = [member(), member(), member()];
  const a = await stage.start(folderOf('a'));
  for (const claims of [early, lifted]) await bar(a, claims);
  await bar(a, lifted, { until: 0 });
  const b = await stage.start(folderOf('b'));
  await assertRoomsAtAll(stage, [b], early, onlyKept);

  const file = `${stage.folder}/b/room-revocations`;
  await until(() => fs.existsSync(file) && fs.readFileSync(file).includes(early.sub), 'the file');
  await Promise.all([a.stop('SIGKILL'), b.stop('SIGKILL')]);
  const restart = () => stage.startAlone({ ...folderOf('b'), cluster_listen: '' });
  let node = await restart();
  await bar(node, last);
  await node.stop();
  node = await restart();
  for (const claims of [early, lifted, last]) await assertRoomsAtAll(stage, [node], claims, claims === lifted ? both : onlyKept);
});
