// Events that a backend sends while a `connect` or `join` hook is pending. They follow the reply if it admits the client.
import assert from 'node:assert/strict';
import { until } from '../clients/lib/server.mjs';
import { api, argumentsOf, gate, goAway, heard, outcome, scene, sharedScene, sign } from './lib.mjs';

const snapshot = { events: [{ event: 'snapshot' }] };
const refusal = { error: { code: 'banned', message: 'no' } };

/**
 * Starts nodes, and a backend that admits at once, except for one request after each call of `pause`. Clients connect to `home`,
 * and the API's calls go to `sender`.
 */
async function prepare(stage, count, options = {}) {
  const pauses = [];
  const backend = await stage.backend('connect,join', (body) => pauses.shift()?.(body) ?? {});
  const nodes = await stage.nodesOf(count, { ...backend.options, ...options });
  const [home, sender] = [nodes[0], nodes.at(-1)];

  /** Runs `cause`, and waits for the next request to a hook. Returns the request with its `answer`, and the result of `cause`. */
  async function pause(cause) {
    const reply = gate();
    let request;
    pauses.push((body) => {
      request = body;
      return reply;
    });
    const result = cause();
    await until(() => request, 'the hook');
    return { ...request, answer: reply.open, result };
  }

  /** Sends a batch of emits, and waits until the lanes of their rooms have had them. */
  async function emit(...emits) {
    assert.equal((await api(sender, 'batch', { commands: emits.map((fields) => ({ op: 'emit', ...fields })) })).status, 200);
    await api(sender, 'count', { all: true });
  }

  /** Opens a client whose `connect` hook is pending. */
  async function connecting(claims, auth = {}, clientOptions = {}) {
    const token = claims && (await sign(claims));
    const hook = await pause(() => record(stage.open(home, { token, ...auth }, clientOptions)));
    return [hook.result, hook];
  }

  /** Connects a client whose `join` hook is then pending. The hook's `result` is the promise of the ack's outcome. */
  async function joining(claims, room, ...start) {
    const client = record(await stage.connect(home, claims));
    return [client, await pause(() => outcome(client, 'gossamer:join', room, ...start))];
  }

  /** Returns the client's packets since the last call, once an event for all has arrived. */
  async function packetsOf(client) {
    await until(() => client.connected, 'the connection');
    await heard(sender, [client]);
    return client.packets.splice(0).filter((name) => !name.startsWith('mark') && !name.startsWith('gossamer:presence'));
  }
  return { backend, home, sender, pause, emit, connecting, joining, packetsOf };
}

/** Records each packet as it arrives, because a client hides the events that come before it is connected. */
function record(client) {
  const types = { 0: 'CONNECT', 3: 'ACK', 4: 'ERROR' };
  client.packets = [];
  client.io.on('packet', ({ type, data }) => client.packets.push(types[type] ?? `${data?.[0]}`));
  return client;
}

/** Emits numbered events without a pause, from before the hook's reply until after `isAdmitted()`. Returns the numbers. */
async function streamAcross(sender, room, hook, isAdmitted) {
  const numbers = [];
  for (let remaining = 10; remaining > 0; remaining -= isAdmitted() ? 1 : 0) {
    assert.ok(numbers.length < 5000, 'the client is admitted');
    await api(sender, 'emit', { to: [room], event: 'number', args: [numbers.length] });
    if (numbers.push(numbers.length) === 10) hook.answer(snapshot);
  }
  return numbers;
}

const cases = {
  async 'events for the user, rooms, id and all follow connect, once and in order'(stage, { connecting, emit, packetsOf }) {
    for (const transport of ['websocket', 'polling']) {
      const [client, hook] = await connecting({ sub: `a ${transport}`, rooms: ['a:1'] }, {}, { transports: [transport] });
      const user = `user:a ${transport}`;
      await emit(
        { to: [user], event: 'user' },
        { all: true, event: 'all' },
        { to: [hook.socket.id], event: 'id' },
        { to: ['a:2'], event: 'other room' },
        { to: ['a:1', user, hook.socket.id], event: 'thrice selected' },
      );
      assert.deepEqual(client.packets, []);
      hook.answer(snapshot);
      assert.deepEqual(await packetsOf(client), ['CONNECT', 'snapshot', 'user', 'all', 'id', 'thrice selected']);
      client.disconnect();
    }
  },

  async 'the rooms of the reply decide which events come, also for except'(stage, { connecting, emit, packetsOf }) {
    const [client, hook] = await connecting({ sub: 'b', rooms: ['b:kept', 'b:taken'] });
    await emit(
      { to: ['b:taken'], event: 'taken' },
      { to: ['user:b'], event: 'former user' },
      { to: ['b:kept'], except: ['b:given'], event: 'except given' },
      { all: true, except: [hook.socket.id], event: 'except id' },
      { to: ['b:kept'], except: ['b:taken'], event: 'except taken' },
      { to: ['b:taken', 'b:kept'], event: 'both' },
    );
    hook.answer({ sub: 'b2', rooms: ['b:kept', 'b:given'] });
    assert.deepEqual(await packetsOf(client), ['CONNECT', 'except taken', 'both']);
  },

  async 'a client without a token gets the events for its id'(stage, { connecting, emit, packetsOf }) {
    const [client, hook] = await connecting(undefined);
    await emit({ to: [hook.socket.id], event: 'id' });
    hook.answer({ sub: 'c' });
    assert.deepEqual(await packetsOf(client), ['CONNECT', 'id']);
  },

  async 'a client that a hook refuses gets nothing, also later'(stage, { connecting, joining, emit, packetsOf }) {
    const [refused, connect] = await connecting({ sub: 'd' });
    await emit({ to: ['user:d'], event: 'secret' }, { all: true, event: 'secret' });
    connect.answer(refusal);
    await until(() => refused.refusal, 'the refusal');
    assert.deepEqual(refused.packets, ['ERROR']);
    const [client, join] = await joining({ sub: 'd' }, 'd:1');
    await emit({ to: ['d:1'], event: 'secret' });
    join.answer(refusal);
    assert.equal(await join.result, 'banned');
    await emit({ to: ['d:1'], event: 'secret' });
    assert.equal(await outcome(client, 'gossamer:join', 'd:1'), true);
    assert.deepEqual(await packetsOf(client), ['ACK', 'ACK']);
  },

  async 'events follow the ack of a join, and those of the other rooms do not wait'(stage, { joining, emit, packetsOf }) {
    const [client, hook] = await joining({ sub: 'e' }, 'e:1');
    await emit(
      { to: ['e:1'], event: 'first' },
      { to: ['e:1', 'user:e'], event: 'live' },
      { to: ['e:1'], except: ['user:e'], event: 'excepted' },
      { to: ['e:1'], event: 'second' },
    );
    assert.deepEqual(await packetsOf(client), ['live']);
    hook.answer(snapshot);
    assert.equal(await hook.result, true);
    assert.deepEqual(await packetsOf(client), ['snapshot', 'ACK', 'first', 'second']);
  },

  async 'a stream has no hole between its waiting and its live events'(stage, { sender, connecting, joining }) {
    const check = async (client, numbers) => {
      await until(() => argumentsOf(client, 'number').includes(numbers.at(-1)), 'the last number');
      assert.deepEqual(argumentsOf(client, 'number'), numbers);
    };
    const [first, connect] = await connecting({ sub: 'f', rooms: ['f:1'] });
    await check(first, await streamAcross(sender, 'f:1', connect, () => first.connected));
    const [second, join] = await joining({ sub: 'f' }, 'f:2');
    await check(second, await streamAcross(sender, 'f:2', join, () => second.packets.includes('ACK')));
  },

  async 'a pending client is no member, also for ask and volatile events'(stage, parts) {
    const { sender, connecting, joining, emit, packetsOf } = parts;
    const pending = [await connecting({ sub: 'g', rooms: ['seen:g'] }), await joining({ sub: 'g2' }, 'seen:g')];
    const to = ['seen:g', 'user:g'];
    assert.equal((await api(sender, 'count', { to })).count, 0);
    assert.deepEqual((await api(sender, 'sockets', { to })).sockets, []);
    assert.deepEqual((await api(sender, 'presence', { room: 'seen:g' })).users, []);
    const { responses, complete } = await api(sender, 'ask', { to, event: 'question' });
    assert.deepEqual([responses, complete], [[], true]);
    await emit({ to, event: 'volatile', volatile: true }, { to, event: 'kept' });
    for (const [, hook] of pending) hook.answer({});
    await pending[1][1].result;
    assert.deepEqual(await packetsOf(pending[0][0]), ['CONNECT', 'kept']);
    assert.deepEqual(await packetsOf(pending[1][0]), ['ACK', 'kept']);
  },

  async 'a join during the connect hook takes effect, with the events behind it'(stage, { sender, connecting, emit, packetsOf }) {
    const [client, hook] = await connecting({ sub: 'joined' });
    const [other, otherHook] = await connecting({ sub: 'not joined' });
    await emit({ to: ['joined:1'], event: 'too early' });
    assert.equal((await api(sender, 'join', { to: ['user:joined'], rooms: ['joined:1'] })).complete, true);
    await api(sender, 'join', { to: ['joined:1'], rooms: ['joined:2'] });
    await api(sender, 'join', { to: ['user:joined'], except: ['joined:given'], rooms: ['joined:3'] });
    await emit(...[1, 2, 3].map((number) => ({ to: [`joined:${number}`], event: `waited ${number}` })));
    hook.answer({ ...snapshot, rooms: ['joined:given'] });
    otherHook.answer({});
    assert.deepEqual(await packetsOf(client), ['CONNECT', 'snapshot', 'waited 1', 'waited 2']);
    await emit({ to: ['joined:2'], event: 'live' });
    assert.deepEqual(await packetsOf(client), ['live']);
    assert.deepEqual(await packetsOf(other), ['CONNECT']);
  },

  async 'a join reaches a client whose user or room only the reply names'(stage, { sender, connecting, emit, packetsOf }) {
    const pending = [];
    for (let index = 0; index < 4; index++) pending.push(await connecting(undefined));
    await api(sender, 'join', { to: ['user:cookie 3'], rooms: ['cookie:1'] });
    await emit({ to: ['cookie:1'], event: 'early' });
    assert.equal((await api(sender, 'join', { to: ['user:cookie 0'], rooms: ['cookie:1'] })).complete, true);
    await api(sender, 'join', { to: ['cookie:given'], rooms: ['cookie:2'] });
    await emit({ to: ['cookie:1'], event: 'first' }, { all: true, event: 'all' });
    await emit({ to: ['cookie:1', 'cookie:2'], event: 'both' });
    const expected = [['first', 'all', 'both'], ['all', 'both'], ['all'], ['early', 'first', 'all', 'both']];
    for (const [index, [client, hook]] of pending.entries()) {
      hook.answer({ sub: `cookie ${index}`, rooms: index === 1 ? ['cookie:given'] : [] });
      assert.deepEqual(await packetsOf(client), ['CONNECT', ...expected[index]]);
    }
    assert.equal((await api(sender, 'count', { to: ['cookie:1'] })).count, 2);
    assert.equal((await api(sender, 'count', { to: ['cookie:2'] })).count, 1);
  },

  async 'joins and leaves for a user that only the reply names count in their order'(stage, { sender, connecting, packetsOf }) {
    for (const steps of ['join:a join:b leave:b', 'leave:a join:a', 'join:a leave:a join:a']) {
      const to = [`user:cookie ${steps}`];
      const [client, hook] = await connecting(undefined);
      for (const [route, room] of steps.split(' ').map((step) => step.split(':'))) {
        await api(sender, route, { to, rooms: [room], ...route === 'leave' && { bar: false } });
      }
      hook.answer({ sub: `cookie ${steps}` });
      await packetsOf(client);
      const { sockets: [{ rooms }] } = await api(sender, 'sockets', { to });
      assert.deepEqual(rooms.filter((room) => room.length === 1), ['a'], steps);
    }
  },

  async 'a join outlasts too many waiting events if the hook is asked again'(stage, { sender, connecting, emit, packetsOf }) {
    const to = ['user:flooded'];
    const [client, hook] = await connecting({ sub: 'flooded', rooms: ['flooded:token'] });
    await api(sender, 'join', { to, rooms: ['flooded:1'] });
    for (let sent = 0; sent < 9; sent++) await emit({ to, event: 'large', args: ['x'.repeat(500_000)] });
    await emit({ to: ['flooded:1'], event: 'outdated' });
    await api(sender, 'leave', { to, rooms: ['flooded:token'], bar: false });
    hook.answer({});
    assert.deepEqual(await packetsOf(client), ['CONNECT']);
    assert.equal((await api(sender, 'count', { to: ['flooded:1'] })).count, 1);
  },

  async 'a leave undoes a join that waits for the connect hook'(stage, { sender, connecting, emit, packetsOf }) {
    for (const to of ['user:undone', 'undone:1', 'undone:given']) {
      const [client, hook] = await connecting({ sub: 'undone' });
      await api(sender, 'join', { to: ['user:undone'], rooms: ['undone:1'] });
      await api(sender, 'leave', { to: [to], rooms: ['undone:1'], bar: false });
      await emit({ to: ['undone:1'], event: 'secret' });
      hook.answer({ rooms: ['undone:given'] });
      assert.deepEqual(await packetsOf(client), ['CONNECT']);
      assert.equal((await api(sender, 'count', { to: ['undone:1'] })).count, 0);
      client.disconnect();
      await until(async () => (await api(sender, 'count', { to: ['user:undone'] })).count === 0, 'the disconnect');
    }
  },

  async 'joins and leaves during the connect hook count in their order'(stage, { sender, connecting, packetsOf }) {
    for (const steps of ['join:a join:b leave:b', 'leave:token join:a', 'leave:a join:a', 'join:a leave:a join:a']) {
      const to = [`user:${steps}`];
      const [client, hook] = await connecting({ sub: steps, rooms: ['token'] });
      for (const [route, room] of steps.split(' ').map((step) => step.split(':'))) {
        await api(sender, route, { to, rooms: [room], ...route === 'leave' && { bar: false } });
      }
      hook.answer({});
      await packetsOf(client);
      const { sockets: [{ rooms }] } = await api(sender, 'sockets', { to });
      assert.deepEqual(rooms.filter((room) => room.length === 1), ['a'], steps);
    }
  },

  async 'a join during the connect hook gives only the later entries of a history'(stage, { sender, connecting }) {
    const publish = (text) => api(sender, 'publish', { room: 'log:joined', event: 'entry', args: [text] });
    const [client, hook] = await connecting({ sub: 'reader' });
    await publish('before');
    await api(sender, 'join', { to: ['user:reader'], rooms: ['log:joined'] });
    await publish('during');
    hook.answer({});
    await until(() => argumentsOf(client, 'entry').includes('during'), 'the entry');
    assert.deepEqual(argumentsOf(client, 'entry'), ['during']);
  },

  async 'a leave during the hook drops what has waited'(stage, { sender, pause, joining, emit, packetsOf }) {
    for (const [reply, expected] of [[refusal, ['ACK']], [{}, ['ACK', 'newer']]]) {
      const [client, hook] = await joining({ sub: 'h' }, 'h:1');
      await emit({ to: ['h:1'], event: 'before' });
      await api(sender, 'leave', { to: ['user:h'], rooms: ['h:1'] });
      await emit({ to: ['h:1'], event: 'after' });
      const again = await pause(() => hook.answer({}));
      await emit({ to: ['h:1'], event: 'newer' });
      again.answer(reply);
      await hook.result;
      assert.deepEqual(await packetsOf(client), expected);
      client.disconnect();
    }
  },

  async 'a disconnect or a revoke during the hook wins'(stage, { sender, pause, connecting, emit }) {
    for (const [route, body, reply] of [['disconnect', { to: ['user:i'] }, refusal], ['revoke', { user: 'i' }, {}]]) {
      const [client, hook] = await connecting({ sub: 'i' });
      await emit({ to: ['user:i'], event: 'secret' });
      await api(sender, route, body);
      const again = await pause(() => hook.answer({}));
      await emit({ to: ['user:i'], event: 'secret' });
      again.answer(reply);
      await until(() => client.refusal, 'the refusal');
      assert.deepEqual(client.packets, ['ERROR']);
    }
  },

  async 'the join of the API during the hook keeps the order'(stage, { sender, joining, emit, packetsOf }) {
    const [client, hook] = await joining({ sub: 'j' }, 'j:1');
    await emit({ to: ['j:1'], event: 'first' });
    await api(sender, 'join', { to: ['user:j'], rooms: ['j:1'] });
    await emit({ to: ['j:1'], event: 'second' });
    hook.answer({});
    await hook.result;
    assert.deepEqual(await packetsOf(client), ['first', 'second', 'ACK']);
  },

  async 'a refresh gets the events of its new rooms, unless it fails'(stage, { home, pause, emit, packetsOf }) {
    const client = record(await stage.connect(home, { sub: 'k' }));
    const token = await sign({ sub: 'k', rooms: ['k:1'] });
    for (const [reply, expected] of [[refusal, ['live', 'ACK']], [{}, ['live', 'new room', 'ACK']]]) {
      const hook = await pause(() => outcome(client, 'gossamer:refresh', token));
      await emit({ to: ['user:k', 'k:1'], event: 'live' }, { to: ['k:1'], event: 'new room' });
      hook.answer(reply);
      await hook.result;
      assert.deepEqual(await packetsOf(client), expected);
    }
  },

  async 'entries of a history come once, with and without a replay'(stage, { sender, connecting, joining }) {
    const starts = [
      [['during', 'after'], (room) => connecting({ sub: 'l', rooms: [room] })],
      [['before', 'during', 'after'], (room) => connecting({ sub: 'l', rooms: [room] }, { history: { [room]: { last: 9 } } })],
      [['during', 'after'], (room) => joining({ sub: 'l' }, room)],
      [['before', 'during', 'after'], (room) => joining({ sub: 'l' }, room, { last: 9 })],
    ];
    for (const [index, [expected, start]] of starts.entries()) {
      const room = `log:${index}`;
      const publish = (text) => api(sender, 'publish', { room, event: 'entry', args: [text] });
      await publish('before');
      const [client, hook] = await start(room);
      await publish('during');
      await api(sender, 'emit', { to: [room], event: 'plain' });
      hook.answer(snapshot);
      await until(() => argumentsOf(client, 'entry').includes('during'), `the entry of ${room}`);
      await publish('after');
      await until(() => argumentsOf(client, 'entry').includes('after') && client.packets.includes('plain'), 'the last entry');
      assert.deepEqual(argumentsOf(client, 'entry'), expected);
      assert.deepEqual(client.events.map(([name]) => name).filter((name) => name !== 'entry'), ['snapshot', 'plain']);
      assert.equal(client.events[0][0], 'snapshot');
    }
  },

  async 'a join with too many waiting events is refused, and works when it is repeated'(stage, { joining, emit, packetsOf }) {
    const floods = [
      [11, Array(1000).fill({ to: ['m:1'], event: 'small' })],
      [9, [{ to: ['m:1'], event: 'large', args: ['x'.repeat(500_000)] }]],
    ];
    for (const [batchCount, batch] of floods) {
      const [client, hook] = await joining({ sub: 'm' }, 'm:1');
      for (let sent = 0; sent < batchCount; sent++) await emit(...batch);
      hook.answer(snapshot);
      assert.equal(await hook.result, 'overloaded');
      assert.equal(await outcome(client, 'gossamer:join', 'm:1'), true);
      assert.deepEqual(await packetsOf(client), ['ACK', 'ACK']);
      client.disconnect();
    }
  },
};

const roomKinds = { presence_rooms: 'seen:*', history_rooms: 'log:*' };
sharedScene('on one node', (stage) => prepare(stage, 1, roomKinds), cases);
sharedScene('through another node', (stage) => prepare(stage, 2, roomKinds), cases);

scene('waiting events count against hook_queue_bytes_max, once for all clients, or their connect is closed', async (stage) => {
  const options = { lanes: 1, hook_queue_bytes_max: 1 << 20, hook_timeout: 5000 };
  const { home, connecting, emit, packetsOf } = await prepare(stage, 1, options);
  const large = { all: true, event: 'large', args: ['x'.repeat(500_000)] };
  const [closed, hook] = await connecting({ sub: '1' });
  for (let sent = 0; sent < 3; sent++) await emit(large);
  hook.answer(snapshot);
  await until(() => closed.ends.length > 0, 'the close');
  assert.deepEqual([closed.packets, closed.ends], [[], ['transport close']]);
  assert.equal(await home.metric('access_refused_total{action="connect",reason="overloaded"}'), 1);
  // A client that goes away frees its bytes too.
  const [gone, abandoned] = await connecting({ sub: '2' });
  await emit(large);
  gone.disconnect();
  await until(async () => (await home.metric('sessions')) === 0, 'the end of the client');
  abandoned.answer({});
  const pending = [await connecting({ sub: '3' }), await connecting({ sub: '4' }), await connecting({ sub: '5' })];
  await emit(large);
  for (const [, { answer }] of pending) answer({});
  for (const [client] of pending) assert.deepEqual(await packetsOf(client), ['CONNECT', 'large']);
});

scene('a client that recovers gets each event once, also those of a new room, and can recover again', async (stage) => {
  const { home, sender, pause, connecting, emit, packetsOf } = await prepare(stage, 2, { connection_state_recovery: true });
  const [client, first] = await connecting({ sub: '1', rooms: ['room:0'] });
  await emit({ to: ['user:1'], event: 'waited' });
  first.answer({});
  assert.deepEqual(await packetsOf(client), ['CONNECT', 'waited']);
  assert.ok(client._lastOffset);
  const rooms = ['room:0'];
  for (const node of [home, sender, home]) {
    const room = `room:${rooms.length}`;
    rooms.push(room);
    await goAway(sender, client);
    client.auth = { token: await sign({ sub: '1', rooms }) };
    client.io.uri = node.url;
    const hook = await pause(() => client.connect());
    await emit(
      { to: ['user:1', room], event: 'user and new' },
      { to: [hook.socket.id, room], event: 'id and new' },
      { all: true, event: 'all' },
      { to: [room], event: 'new' },
    );
    hook.answer({});
    assert.deepEqual(await packetsOf(client), ['user and new', 'id and new', 'all', 'CONNECT', 'new']);
    assert.equal(client.recovered, true);
  }
});

scene('a join during the hook of a recovering client gives it the later entries of a history', async (stage) => {
  const { sender, pause, connecting, packetsOf } = await prepare(stage, 1, { ...roomKinds, connection_state_recovery: true });
  const publish = (text) => api(sender, 'publish', { room: 'log:1', event: 'entry', args: [text] });
  const [client, first] = await connecting({ sub: '1' });
  first.answer({});
  await packetsOf(client);
  await goAway(sender, client);
  const hook = await pause(() => client.connect());
  await api(sender, 'join', { to: ['user:1'], rooms: ['log:1'] });
  await publish('during');
  hook.answer({});
  await until(() => client.connected, 'the recovery');
  await publish('after');
  await until(() => argumentsOf(client, 'entry').includes('after'), 'the last entry');
  assert.deepEqual([client.recovered, argumentsOf(client, 'entry')], [true, ['during', 'after']]);
});
