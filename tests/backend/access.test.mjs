// Access that the backend has taken away stays away, whatever a client, a slow hook or a slow node does meanwhile.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { slowness } from '../lib/wait.mjs';
import { unique, until } from '../clients/lib/server.mjs';
import { api, gate, heard, now, outcome, ownConnection, pause, roomsOf, scene, sign } from './lib.mjs';

const refusal = { error: { code: 'banned', message: 'no' } };
const applied = { ok: true, complete: true, missing: [], gone: [] };
const member = { rooms: ['team:7'], join: ['doc:*', 'plain'] };

const join = (client, room) => outcome(client, 'gossamer:join', room);
const refresh = (client, token = client.auth.token) => outcome(client, 'gossamer:refresh', token);
const range = (length) => [...Array(length).keys()];
const grantedRooms = async (node, client) => (await roomsOf(node, client)).filter((one) => !one.startsWith('user:'));
const isAway = (node, id) => until(async () => (await api(node, 'count', { to: [id] })).count === 0, `the end of ${id}`);

/** The client leaves the room by itself, and asks for it again. */
async function rejoin(client, room) {
  assert.equal(await outcome(client, 'gossamer:leave', room), true);
  return join(client, room);
}

/** Closes the client's transport, and lets it recover its session at this node. */
async function recover(client, node) {
  const { id } = client;
  client.io.engine.close();
  await isAway(node, id);
  client.io.uri = node.url;
  client.connect();
  await until(() => client.connected || client.refusal, 'the return');
  assert.deepEqual([client.recovered, client.id], [true, id]);
}

// -- removed rooms --------------------------------------------------------------------------------

scene('a client cannot join a room that the API has removed', async (stage) => {
  const [a, b] = await stage.nodesOf(2, { join_rooms: 'lobby,news:*' });
  const other = await stage.connect(a, { ...member, sub: 'other' });
  const rooms = ['doc:1', 'lobby', 'news:1', 'plain', 'team:7'];
  const sendForEach = (client, name) => Promise.all(rooms.map((room) => outcome(client, name, room)));
  for (const [expected, isInside, selection] of [
    ['forbidden', true, ({ user }) => ({ to: [user] })],
    ['forbidden', false, ({ user }) => ({ to: [user] })],
    ['forbidden', false, ({ id }) => ({ to: [id] })],
    ['forbidden', true, () => ({ to: ['team:7'], except: [other.id] })],
    ['forbidden', true, () => ({ all: true, except: [other.id] })],
    [true, false, () => ({ all: true, except: [other.id] })],
    [true, false, ({ id, user }) => ({ to: [user], except: [id] })],
  ]) {
    for (const node of [a, b]) {
      const sub = unique('user');
      const client = await stage.connect(a, { ...member, sub });
      const command = { ...selection({ id: client.id, user: `user:${sub}` }), rooms };
      const what = `${JSON.stringify(command)} at ${node.name}, inside: ${isInside}`;
      await sendForEach(client, isInside ? 'gossamer:join' : 'gossamer:leave');
      assert.deepEqual(await grantedRooms(node, client), isInside ? rooms : [], what);
      await api(node, 'leave', command);
      await sendForEach(client, 'gossamer:leave'); // The client's own leave must not erase the removal.
      assert.deepEqual(await sendForEach(client, 'gossamer:join'), Array(rooms.length).fill(expected), what);
      assert.deepEqual(await grantedRooms(node, client), expected === true ? rooms : [], what);
      assert.equal(await join(client, 'doc:2'), true, what);
      client.disconnect();
    }
  }
  assert.deepEqual(await sendForEach(other, 'gossamer:join'), Array(rooms.length).fill(true));
});

scene('without a bar, the API or a new grant gives a removed room back, and the same token does not', async (stage) => {
  const node = await stage.start({ join_rooms: 'lobby' });
  const claims = { ...member, sub: '1', exp: now() + 3600 };
  const client = await stage.connect(node, claims);
  const rooms = ['team:7', 'doc:1', 'lobby'];
  const command = { to: ['user:1'], rooms, bar: false };
  const joins = () => Promise.all(rooms.map((room) => rejoin(client, room)));
  await api(node, 'leave', command);
  assert.equal(await refresh(client), true);
  assert.deepEqual(await grantedRooms(node, client), []);
  assert.deepEqual(await joins(), ['forbidden', 'forbidden', 'forbidden']);

  assert.equal(await refresh(client, await sign({ ...claims, sub: '2' })), 'user_changed');
  assert.deepEqual(await joins(), ['forbidden', 'forbidden', 'forbidden']);

  assert.equal(await refresh(client, await sign({ ...claims, exp: claims.exp + 1 })), true);
  assert.deepEqual(await grantedRooms(node, client), ['team:7']);
  assert.deepEqual(await joins(), [true, true, 'forbidden'], 'the new grant does not itself allow the lobby');

  await api(node, 'leave', command);
  await api(node, 'join', { to: command.to, rooms: ['doc:1', 'lobby'] });
  assert.deepEqual(await grantedRooms(node, client), ['doc:1', 'lobby']);
  assert.deepEqual(await joins(), ['forbidden', true, true]);
});

scene('the join hook decides about a removed room', async (stage) => {
  const backend = await stage.backend('join');
  const node = await stage.start({ ...backend.options, join_rooms: 'lobby' });
  const client = await stage.connect(node, { ...member, sub: '1' });
  for (const room of ['team:7', 'doc:1', 'lobby']) {
    await api(node, 'leave', { to: ['user:1'], rooms: [room], bar: false });
    assert.equal((await roomsOf(node, client)).includes(room), false);
    backend.reply = () => refusal;
    assert.deepEqual([await join(client, room), await join(client, room)], ['banned', 'banned'], room);
    backend.reply = () => ({});
    assert.deepEqual([await join(client, room), await rejoin(client, room)], [true, true], room);
    assert.deepEqual(
      backend.calls.splice(0).map((one) => one.room),
      [room, room, room],
    );
  }
});

scene('a recovery with the same token does not give a removed room back', async (stage) => {
  const [a, b] = await stage.nodesOf(2, { connection_state_recovery: true });
  const client = await stage.connect(a, { ...member, sub: '1', rooms: ['kept', 'team:7'] });
  await api(b, 'leave', { to: ['user:1'], rooms: ['team:7', 'doc:1'], bar: false });
  for (const node of [a, b, a]) {
    await recover(client, node);
    assert.deepEqual(await grantedRooms(node, client), ['kept'], node.name);
    assert.equal(await refresh(client), true);
    assert.deepEqual([await join(client, 'team:7'), await join(client, 'doc:1')], ['forbidden', 'forbidden'], node.name);
  }
});

scene('an earlier token does not give a removed room back', async (stage) => {
  const node = await stage.start();
  const first = await sign({ ...member, sub: '1' });
  const client = stage.open(node, { token: first });
  await until(() => client.connected, 'a connection');
  await api(node, 'leave', { to: ['user:1'], rooms: ['team:7'], bar: false });
  for (const token of [await sign({ sub: '1' }), first]) assert.equal(await outcome(client, 'gossamer:refresh', token), true);
  assert.deepEqual(await grantedRooms(node, client), []);
});

scene('a connect hook that names a removed room gives it back at a refresh or a recovery', async (stage) => {
  const backend = await stage.backend('connect');
  const [a, b] = await stage.nodesOf(2, { ...backend.options, connection_state_recovery: true });
  const client = await stage.connect(a, { ...member, sub: '1' });
  const refreshes = async () => assert.equal(await refresh(client), true);
  for (const renew of [refreshes, () => recover(client, a), () => recover(client, b)]) {
    await api(a, 'leave', { to: ['user:1'], rooms: ['team:7', 'doc:1'], bar: false });
    assert.deepEqual(await grantedRooms(a, client), []);
    backend.reply = () => ({});
    await renew();
    assert.deepEqual([await grantedRooms(a, client), await join(client, 'doc:1')], [[], 'forbidden']);
    backend.reply = () => member;
    await renew();
    assert.deepEqual(await grantedRooms(a, client), ['team:7']);
    assert.equal(await join(client, 'doc:1'), true);
  }
});

scene('a socket with over 1,000 removed rooms is closed', async (stage) => {
  const node = await stage.start();
  const client = await stage.connect(node, { ...member, sub: '1' });
  const rooms = range(1000).map((i) => `doc:${i}`);
  for (const part of [rooms, rooms.slice(500)]) await api(node, 'leave', { to: ['user:1'], rooms: part });
  assert.deepEqual([await join(client, rooms[0]), await join(client, rooms.at(-1))], ['forbidden', 'forbidden']);
  await api(node, 'leave', { to: ['user:1'], rooms: ['doc:1000'] });
  await until(() => client.ends.length > 0, 'the close');
  assert.deepEqual(client.ends, ['transport close']);
});

// -- outdated replies -----------------------------------------------------------------------------

// In these commands, USER stands for the room of the socket's user, and ID for its id. Each reply would give the room `new:1`.
const outdating = [
  ['leave', { to: ['USER'], rooms: ['new:1'] }],
  ['leave', { to: ['ID'], rooms: ['new:1'] }],
  ['leave', { to: ['new:1'], rooms: ['new:1'] }],
  ['leave', { to: ['team:7'], rooms: ['new:1'] }],
  ['leave', { all: true, rooms: ['new:1'] }],
  ['leave', { to: ['USER'], rooms: ['team:7'] }],
  ['disconnect', { to: ['new:1'] }],
  ['batch', { commands: [{ op: 'leave', to: ['USER'], rooms: ['new:1'] }] }],
];
const ofAPattern = ['leave', { to: ['USER'], rooms: ['doc:1'] }];
const harmless = [
  ['leave', { to: ['user:other'], rooms: ['new:1'] }],
  ['leave', { to: ['USER'], rooms: ['unrelated:1'] }],
  ['leave', { to: ['USER'], except: ['ID'], rooms: ['new:1'] }],
  ['leave', { to: [], rooms: ['new:1'] }],
  ['disconnect', { to: ['user:other'] }],
  ['disconnect', { to: ['USER'], except: ['ID'] }],
  ['disconnect', { all: true, except: ['ID'] }],
  ['join', { to: ['user:other'], rooms: ['new:1'] }],
];

/**
 * Runs `attempt(sub, arm)` for each command and node. After `arm(first)`, the backend runs the command during the next
 * hook and then replies `first`. It refuses each later hook. `attempt` returns the outcome that the client sees.
 */
async function checkCommands(backend, nodes, commands, attempt) {
  const rows = [...commands.map((one) => [one, ['banned', 2]]), ...harmless.map((one) => [one, [true, 1]])];
  for (const [[route, body], expected] of rows) {
    for (const node of nodes) {
      const sub = unique('user');
      const ids = [];
      backend.reply = () => ({});
      const result = await attempt(sub, (first) => {
        backend.reply = async ({ socket }) => {
          if (ids.push(socket.id) > 1) return refusal;
          await api(node, route, JSON.stringify(body).replace('USER', `user:${sub}`).replace('"ID"', `"${socket.id}"`));
          return first;
        };
      });
      const what = `${route} ${JSON.stringify(body)} at ${node.name}`;
      assert.deepEqual([result, ids.length], expected, what);
      assert.equal(new Set(ids).size, 1, what);
    }
  }
}

/** Makes the backend remove `new:1` from the user during the next hook, which gets `first`. Each later hook gets `second`. */
function outdateOnce(backend, node, sub, first, second) {
  backend.reply = async () => {
    backend.reply = () => second;
    await api(node, 'leave', { to: [`user:${sub}`], rooms: ['new:1'] });
    return first;
  };
}

scene('a command during the connect hook makes the node ask again', async (stage) => {
  const backend = await stage.backend('connect');
  const [a, b] = await stage.nodesOf(2, backend.options);
  const grant = { rooms: ['new:1', 'team:7'], join: ['doc:*'] };
  const disconnects = [{ to: ['USER'] }, { to: ['USER'], reconnect: true }, { to: ['ID'] }, { all: true }];
  const commands = [...outdating, ofAPattern, ...disconnects.map((one) => ['disconnect', one])];
  await checkCommands(backend, [a, b], commands, (sub, arm) => {
    arm({ ...grant, sub });
    return stage.attempt(a, {});
  });
  await checkCommands(backend, [b], commands, async (sub, arm) => {
    arm({});
    return stage.attempt(a, { token: await sign({ ...grant, sub }) });
  });
  for (const rooms of [['second:1'], ['new:1']]) {
    outdateOnce(backend, b, '1', { ...grant, sub: '1' }, { sub: '1', rooms });
    const client = await stage.connect(a);
    assert.deepEqual(await grantedRooms(a, client), rooms);
    assert.equal(await join(client, 'doc:1'), 'forbidden', 'nothing of the first reply stays');
  }
});

scene('a command during the join hook makes the node ask again', async (stage) => {
  const backend = await stage.backend('join');
  const [a, b] = await stage.nodesOf(2, backend.options);
  await checkCommands(backend, [a, b], outdating, async (sub, arm) => {
    const client = await stage.connect(a, { sub, rooms: ['team:7'] });
    arm({});
    const result = await join(client, 'new:1');
    assert.equal((await roomsOf(a, client)).includes('new:1'), result === true);
    client.disconnect();
    await isAway(a, `user:${sub}`);
    return result;
  });
  const client = await stage.connect(a, { sub: '1' });
  outdateOnce(backend, b, '1', {}, {});
  assert.equal(await join(client, 'new:1'), true);
  assert.deepEqual(await grantedRooms(a, client), ['new:1']);
});

scene('a command during the hook of a refresh makes the node ask again', async (stage) => {
  const backend = await stage.backend('connect');
  const [a, b] = await stage.nodesOf(2, backend.options);
  const grant = { rooms: ['new:1', 'team:7'], join: ['doc:*'] };
  await checkCommands(backend, [a, b], [...outdating, ofAPattern], async (sub, arm) => {
    const client = await stage.connect(a, { sub, rooms: ['team:7'] });
    arm(grant);
    const result = await refresh(client);
    assert.equal((await roomsOf(a, client)).includes('new:1'), result === true);
    client.disconnect();
    await isAway(a, `user:${sub}`);
    return result;
  });
  backend.reply = () => ({});
  const client = await stage.connect(a, { sub: '1' });
  for (const rooms of [['second:1'], ['new:1']]) {
    outdateOnce(backend, b, '1', grant, { rooms });
    assert.equal(await refresh(client), true);
    assert.deepEqual(await grantedRooms(a, client), rooms);
  }
});

scene('a hook may disconnect the other sockets of its user without naming its own', async (stage) => {
  const backend = await stage.backend('connect');
  const [a, b] = await stage.nodesOf(2, backend.options);
  for (const commandAt of [a, b]) {
    backend.reply = () => ({});
    const sub = unique('user');
    const earlier = await stage.connect(b, { sub });
    backend.reply = async () => {
      await api(commandAt, 'disconnect', { to: [`user:${sub}`] });
      return { sub };
    };
    assert.equal(await stage.attempt(a, {}), true);
    await until(() => earlier.ends.length > 0, 'the end of the earlier socket');
  }
});

scene('three outdated replies are a temporary failure', async (stage) => {
  const backend = await stage.backend('connect,join');
  // The transport of a failed connect closes only when `hook_timeout` is over.
  const node = await stage.start({ ...backend.options, hook_timeout: Math.min(3000 * slowness, 20_000) });
  const client = await stage.connect(node, { sub: '1' });
  backend.reply = async () => {
    await api(node, 'leave', { to: ['user:1'], rooms: ['new:1', unique('other')] });
    return { rooms: ['new:1'] };
  };
  for (const [ask, expected] of [
    [() => join(client, 'new:1'), 'backend_unavailable'],
    [() => refresh(client), 'backend_unavailable'],
    [() => stage.attempt(node, client.auth), 'transport close'],
  ]) {
    backend.calls.length = 0;
    assert.deepEqual([await ask(), backend.calls.length], [expected, 3]);
    assert.equal((await api(node, 'count', { to: ['new:1'] })).count, 0);
  }
  await until(() => /warn.*outdated 3 replies/i.test(node.log), 'the cause in the log');
  assert.deepEqual(client.ends, []);
});

// -- events that wait -----------------------------------------------------------------------------

for (const [where, isBehindItself] of [
  ['behind a slow event of their socket', true],
  ["in the node's queue", false],
]) {
  scene(`events that wait ${where} do not show removed rooms`, async (stage) => {
    const backend = await stage.backend('event,disconnect');
    const [a, b] = await stage.nodesOf(2, { ...backend.options, hook_requests_max: isBehindItself ? 32 : 1 });
    const other = await stage.connect(a, { sub: 'other' });
    const all = ['kept', 'team:7', 'user:1'];
    const rest = ['kept', 'user:1'];
    for (const [shown, route, body] of [
      [all],
      [all, 'disconnect', { to: ['user:2'] }],
      [all, 'leave', { to: ['team:7'], except: ['kept'], rooms: ['team:7'] }],
      [rest, 'leave', { to: ['user:1'], rooms: ['team:7'], bar: false }],
      [rest, 'leave', { to: ['team:7'], rooms: ['team:7'] }],
      [rest, 'leave', { all: true, rooms: ['team:7'] }],
      [[], 'disconnect', { to: ['user:1'] }],
      [[], 'disconnect', { to: ['team:7'], reconnect: true }],
      [[], 'disconnect', { all: true, except: [other.id] }],
    ]) {
      for (const [node, hasGone] of [a, b].flatMap((one) => [false, true].map((gone) => [one, gone]))) {
        const what = `${route} ${JSON.stringify(body)} at ${node.name}, gone before: ${hasGone}`;
        const client = await stage.connect(a, { sub: '1', rooms: ['kept', 'team:7'] });
        const { id } = client;
        const slow = gate();
        backend.calls.length = 0;
        backend.reply = (call) => (call.event === 'slow' ? slow : {});
        (isBehindItself ? client : other).emit('slow');
        await until(() => backend.calls.length === 1, 'the slow hook');
        client.emit('waiting').emit('waiting');
        assert.equal(await outcome(client, 'gossamer:other'), 'unknown_event'); // This refusal overtakes the events that wait.
        if (hasGone) {
          client.disconnect();
          await isAway(a, id);
        }
        if (route) await api(node, route, body);
        slow.open({});
        await until(() => backend.calls.length >= 3, 'the events');
        client.disconnect();
        await until(() => backend.of('disconnect').length > 0, 'the disconnect');
        const last = route === 'leave' && !hasGone ? shown : all;
        assert.deepEqual(
          backend.calls.slice(1).map((one) => one.socket.rooms),
          [shown, shown, last],
          what,
        );
      }
    }
  });
}

// -- the answers of commands ----------------------------------------------------------------------

const commandsOfAllKinds = [
  ['join', { to: ['user:1'], rooms: ['team:7'] }],
  ['leave', { to: ['user:1'], rooms: ['team:7'] }],
  ['batch', { commands: ['join', 'leave'].map((op) => ({ op, to: ['user:1'], rooms: ['team:7'] })) }],
  ['disconnect', { to: ['user:1'] }],
  ['disconnect', { to: ['user:1'], reconnect: true }],
];

/** Runs `use` with a new HTTP connection to the node, so that no order of requests helps. */
async function onNewConnection(node, use) {
  const connection = ownConnection(node);
  try {
    return await use(connection);
  } finally {
    connection.close();
  }
}

scene('commands say that they are applied, also when they are replayed', async (stage) => {
  const [a, b] = await stage.nodesOf(2);
  for (const [expected, route, body] of [
    ...commandsOfAllKinds.map((one) => [applied, ...one]),
    [applied, 'leave', { to: [], rooms: [] }],
    [applied, 'batch', { commands: [] }],
    [applied, 'batch', { commands: [{ op: 'emit', all: true, event: 'e' }] }],
    [{ ok: true }, 'emit', { all: true, event: 'e' }],
  ]) {
    const key = { 'idempotency-key': unique('key') };
    for (const [node, headers, replayed] of [
      [a, {}, null],
      [a, key, null],
      [b, key, 'true'],
    ]) {
      let answer;
      // A key's node may be unknown for a moment after a change of the members.
      await until(async () => ![409, 503].includes((answer = await api(node, route, body, headers)).status), 'an answer');
      assert.deepEqual([JSON.parse(answer.text), answer.headers.get('idempotent-replayed')], [expected, replayed], route);
    }
  }
});

scene('an emit at any node follows a join or a leave that has answered', async (stage) => {
  const nodes = await stage.nodesOf(3);
  const client = await stage.connect(nodes[0], { sub: '1' });
  const tries = range(300);
  const commanding = (i) => nodes[i % 3];
  const emitting = (i) => nodes[Math.floor(i / 3) % 3];
  for (const [route, reached] of [
    ['join', 1],
    ['leave', 0],
  ]) {
    for (const i of tries) {
      await api(commanding(i), route, { to: ['user:1'], rooms: [`room ${i}`] });
      await onNewConnection(emitting(i), async (node) => {
        await api(node, 'emit', { to: [`room ${i}`], event: 'news', args: [i] });
        await api(node, 'emit', { to: ['user:1'], event: 'after' });
      });
    }
    await until(() => client.events.filter(([name]) => name === 'after').length === tries.length, 'the events');
    const news = client.events.splice(0).flatMap(([name, i]) => (name === 'news' ? [i] : []));
    const wrong = tries.filter((i) => news.filter((one) => one === i).length !== reached);
    assert.deepEqual(wrong, [], route);
  }
});

scene('a removal waits for a node that pauses, so that no later emit reaches its sockets', async (stage) => {
  const [a, b, c] = await stage.nodesOf(3);
  for (const [route, body] of [
    ['leave', { to: ['team:7'], rooms: ['team:7'] }],
    ['disconnect', { to: ['team:7'] }],
    ['disconnect', { to: ['team:7'], reconnect: true }],
  ]) {
    const clients = await Promise.all(range(12).map((i) => stage.connect(b, { sub: `${i}`, rooms: ['team:7'] })));
    await pause(b);
    let isPaused = true;
    const resumed = sleep(300).then(() => {
      isPaused = false;
      b.signal('SIGCONT');
    });
    const answer = await api(a, route, body);
    const wasEarly = isPaused;
    await api(c, 'emit', { to: ['team:7'], event: 'secret' });
    await resumed;
    if (route === 'disconnect') await until(() => clients.every((one) => one.ends.length > 0), 'the disconnects');
    const got = route === 'leave' ? await heard(c, clients) : clients.map((one) => one.events);
    assert.deepEqual([got.flat(), wasEarly, JSON.parse(answer.text)], [[], false, applied], route);
  }
});

scene('a command names the node that stays paused', async (stage) => {
  const [a, b] = await stage.nodesOf(2);
  const [near] = [await stage.connect(a, { sub: '1' }), await stage.connect(b, { sub: '1' })];
  await pause(b);
  const began = Date.now();
  const answers = await Promise.all(commandsOfAllKinds.map((one) => onNewConnection(a, (node) => api(node, ...one))));
  const took = Date.now() - began;
  b.signal('SIGCONT');
  assert.deepEqual(
    answers.map(({ status, ok, complete, missing, gone }) => [status, ok, complete, missing, gone]),
    answers.map(() => [200, true, false, [b.name], []]),
  );
  assert.ok(took < 5000 + 5000 * slowness, `${took} ms`);
  await until(() => near.ends.length > 0, 'the disconnect on the node that runs');
});

// -- replies that mean no -------------------------------------------------------------------------

scene('a reply that plainly means no is a failure, and the log shows the right form', async (stage) => {
  const affirming = ['allowed', 'allow', 'ok', 'success', 'authorized', 'granted', 'accepted', 'valid', 'result', 'status'];
  const negating = ['denied', 'deny', 'forbidden', 'rejected', 'refused'];
  const noes = [
    ...affirming.flatMap((name) => [false, 0, 'false'].map((value) => ({ [name]: value }))),
    ...negating.map((name) => ({ [name]: true })),
    ...[400, 403, 500, 'error', 'denied', 'forbidden', 'fail', 'Denied'].map((status) => ({ status })),
    ...['Allowed', 'OK', 'is_allowed', 'isAllowed', 'IS_VALID'].map((name) => ({ [name]: false })),
    ...['Denied', 'is_denied', 'isForbidden'].map((name) => ({ [name]: true })),
    { allowed: 'False' },
    { errors: ['no'] },
    { banned: true },
    { code: 'forbidden' },
    { code: 403 },
    { message: 'Forbidden' },
    { code: 'banned', message: 'no' },
    { Errors: { room: 'no' } },
    { ok: true, rooms: ['team:7'], allowed: false },
    { allowed: false, error: null },
  ];
  const yeses = [
    ...affirming.map((name) => ({ [name]: true })),
    ...negating.map((name) => ({ [name]: false })),
    ...[200, 'ok'].map((status) => ({ status })),
    { errors: [] },
    { code: 0, message: 'ok' },
    { muted: false, island: false },
    { data: { allowed: false, status: 403 }, info: { ok: false, errors: ['no'] } },
  ];
  const explained = { ok: false, ...refusal };
  const replies = [...noes, ...yeses, explained];
  const backend = await stage.backend('connect,join,event', (body) => {
    if (body.type === 'event') return { ok: false, ack: [{ ok: true }] };
    return replies[body.type === 'join' ? body.room.split(':')[1] : body.auth.reply] ?? {};
  });
  const options = { ...backend.options, user_events_max: 0 };
  const advice = (node, type) => until(() => new RegExp(`type=${type} .*"error"`).test(node.log), `the right form for ${type}`);

  const node = await stage.start(options);
  const client = await stage.connect(node, { sub: '1' });
  for (const [i, reply] of replies.entries()) {
    const expected = reply === explained ? 'banned' : yeses.includes(reply) || 'backend_unavailable';
    assert.equal(await join(client, `reply:${i}`), expected, JSON.stringify(reply));
    if (noes.includes(reply)) continue;
    assert.equal(await stage.attempt(node, { ...client.auth, reply: i }), expected, JSON.stringify(reply));
  }
  assert.equal((await grantedRooms(node, client)).length, yeses.length);
  assert.equal(await outcome(client, 'order'), true, 'the reply to an event decides about no access');
  await advice(node, 'join');

  // The log names one failure in 5 s, so the connects have another node. They stay open until `hook_timeout` is over.
  const second = await stage.start(options);
  const waiting = noes.map((_, reply) => stage.open(second, { ...client.auth, reply }));
  const decided = () => noes.filter((_, i) => waiting[i].connected || waiting[i].refusal);
  const failed = () => second.metric('hook_requests_total{result="failed",type="connect"}');
  await until(async () => (await failed()) + decided().length >= noes.length, 'the replies');
  assert.deepEqual(decided(), []);
  await advice(second, 'connect');
});

// -- the limit of sockets -------------------------------------------------------------------------

/** How many of 20 clients of the user get in, if the replies of their hooks come at the same moment. */
async function admittedOfBurst(stage, backend, at, sub) {
  const nodes = [at].flat();
  const together = gate();
  let asked = 0;
  backend.reply = () => {
    if (++asked === 20) together.open({});
    return together;
  };
  const token = await sign({ sub });
  const clients = range(20).map((i) => stage.open(nodes[i % nodes.length], { token }));
  await until(() => clients.every((one) => one.connected || one.refusal), 'the admissions');
  const refused = clients.filter((one) => !one.connected);
  assert.ok(refused.every((one) => one.refusal.message === 'too_many_sockets'));
  return clients.length - refused.length;
}

scene('a burst of connects fills exactly the places that a user has left in the cluster', async (stage) => {
  const backend = await stage.backend('connect');
  const [a, b] = await stage.nodesOf(2, { ...backend.options, user_sockets_max: 10 });
  for (const sub of ['1', '2', '3']) {
    const elsewhere = await Promise.all(range(5).map(() => stage.connect(a, { sub })));
    assert.equal(await admittedOfBurst(stage, backend, b, sub), 5);
    const { id } = elsewhere[0];
    elsewhere[0].disconnect();
    await isAway(b, id);
    assert.equal(await admittedOfBurst(stage, backend, b, sub), 1, 'the refused clients keep no place');
  }
});

scene('a burst of connects at three nodes does not exceed the places of a user', async (stage) => {
  const backend = await stage.backend('connect');
  const nodes = await stage.nodesOf(3, { ...backend.options, user_sockets_max: 10 });
  for (const sub of ['1', '2', '3']) {
    const admitted = await admittedOfBurst(stage, backend, nodes, sub);
    assert.ok(admitted >= 1 && admitted <= 10, `${admitted} were admitted`);
  }
});

scene('a burst of connects on two lanes fills exactly the places of a user', async (stage) => {
  const backend = await stage.backend('connect');
  const node = await stage.start({ ...backend.options, lanes: 2, user_sockets_max: 10 });
  for (const i of range(10)) assert.equal(await admittedOfBurst(stage, backend, node, `${i}`), 10);
});
