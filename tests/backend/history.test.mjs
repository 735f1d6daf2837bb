// Room history, as docs/history.md and the reference describe it.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { oldReleases } from '../clients/lib/deps.mjs';
import { event, patience_ms, unique, until } from '../clients/lib/server.mjs';
import { api, argumentsOf, comeBack, goAway, outcome, ownConnection, pause, roomsOf, scene, sharedScene, sign } from './lib.mjs';

const options = { history_rooms: 'chat:*,team:*,user:*', join_rooms: 'chat:*,plain' };
const newRoom = () => unique('chat:room');
const range = (count) => [...Array(count).keys()];
const key = (text) => ({ 'idempotency-key': text });
const entry = (room, value) => ({ room, event: 'said', args: [value] });
const command = (room, value) => ({ op: 'publish', ...entry(room, value) });
const refusal = ({ status, error }) => `${status} ${error?.code}`;
const ask = (client, verb, ...args) => client.timeout(patience_ms).emitWithAck(`gossamer:${verb}`, ...args);
const said = (client) => argumentsOf(client, 'said');
const resets = (client) => argumentsOf(client, 'gossamer:reset');
const member = (stage, node, rooms = [], more = {}) => stage.connect(node, { sub: unique('ada'), rooms }, more);

/** The values of a page, and then its reason if it is not complete. */
const valuesOf = ({ entries, complete, reason }) => [...entries.map(({ args }) => args[0]), ...(complete ? [] : [reason])];
const read = async (node, room, fields) => valuesOf(await api(node, 'history', { room, ...fields }));

/** Publishes the values one after another, and returns their positions. */
async function publish(node, room, ...values) {
  const positions = [];
  for (const value of values) {
    const answer = await api(node, 'publish', entry(room, value));
    assert.equal(answer.status, 200, answer.text);
    positions.push(answer.position);
  }
  return positions;
}

/** Waits for the last of these values. The client must have got exactly these. */
async function hears(client, values) {
  await until(() => said(client).includes(values.at(-1)), () => `${values} in place of ${said(client)} (${client.refusal})`);
  assert.deepEqual(said(client), values);
}

const total = async (nodes, name) =>
  (await Promise.all(nodes.map((node) => node.metric(`history_${name}`)))).reduce((sum, one) => sum + one);
const reaches = (nodes, name, value) => until(async () => await total(nodes, name) === value, `history_${name} = ${value}`);

async function settled(nodes) {
  const isSettled = async () => await total(nodes, 'shards') === 256 && await total(nodes, 'shards_underreplicated') === 0;
  for (const node of nodes) await until(() => node.metric('history_shards'), `the shards of ${node.name}`);
  await until(isSettled, 'all copies');
  return nodes;
}

const cluster = (count, more) => async (stage) => {
  const nodes = await stage.nodesOf(count, { ...options, ...more });
  // One after another, the stops would take longer than the cases.
  stage.after(() => stage.failed || Promise.all(nodes.filter((node) => node.alive()).map((node) => node.stop())));
  return settled(nodes);
};

sharedScene('the routes', cluster(3, { history_size: 5, history_entry_bytes_max: 1000 }), {
  async 'an entry reaches members and pages, and the metrics count it'(stage, nodes) {
    const [room, args, began] = [newRoom(), ['é', { list: [1.5, null] }], Date.now()];
    const [published, rooms, bytes] = await Promise.all(['published_total', 'rooms', 'bytes'].map((name) => total(nodes, name)));
    const clients = await Promise.all(nodes.map((node) => member(stage, node, [room])));
    const { position } = await api(nodes[0], 'publish', { room, event: 'said', args });
    const bare = await api(nodes[1], 'publish', { room, event: 'bare', args: null });
    for (const client of clients) {
      await until(() => client.events.length >= 2, 'the entries');
      assert.deepEqual(client.events, [['said', ...args, { room, position }], ['bare', { room, position: bare.position }]]);
    }
    await api(nodes[2], 'emit', { to: [room], event: 'plain' });
    const { entries } = await api(nodes[2], 'history', { room });
    assert.deepEqual(entries.map((one) => [one.position, one.event, one.args, one.time >= began && one.time <= Date.now()]),
      [[position, 'said', args, true], [bare.position, 'bare', [], true]]);
    await reaches(nodes, 'published_total', published + 2);
    await reaches(nodes, 'rooms', rooms + 2);
    assert.ok(await total(nodes, 'bytes') > bytes && await total(nodes, 'fetches_total') > 0);
    for (const name of ['evicted_total', 'lost_total', 'members_without']) assert.equal(await total(nodes, name), 0, name);
  },

  async 'pages are the same by HTTP and for a member'(stage, [a, b, c]) {
    const room = newRoom();
    assert.deepEqual(await read(b, room), []);
    const at = await publish(a, room, 0, 1);
    assert.deepEqual(await read(b, room, { before: at[1] }), [0]);
    at.push(...await publish(a, room, 2, 3, 4, 5, 6));
    for (const [fields, values] of [
      [{}, [2, 3, 4, 5, 6]],
      [{ last: 0 }, []],
      [{ last: 2, since: null }, [5, 6]],
      [{ last: 4, limit: 1 }, [6]],
      [{ limit: 2 }, [5, 6]],
      [{ since: at[6] }, []],
      [{ since: at[1], limit: 2 }, [2, 3]],
      [{ since: at[0], limit: 2 }, [2, 3, 'entries_removed']],
      [{ before: at[4], limit: 2 }, [2, 3]],
      [{ before: at[4], limit: 3 }, [2, 3, 'entries_removed']],
    ]) {
      const page = await ask(await member(stage, c, [room]), 'history', room, fields);
      assert.deepEqual([await read(b, room, fields), valuesOf(page), page.ok], [values, values, true], JSON.stringify(fields));
    }
  },

  async 'a join that is too late gets a reset and no replay'(stage, [a, b]) {
    const room = newRoom();
    const at = await publish(a, room, ...range(7));
    const [client, count] = [await member(stage, b), await total([b], 'resets_total')];
    assert.deepEqual(await ask(client, 'join', room, { since: at[0] }),
      { ok: true, position: at[6], complete: false, reason: 'entries_removed' });
    assert.deepEqual(client.events, [['gossamer:reset', { room, position: at[6] }]]);
    await publish(a, room, 'live');
    await hears(client, ['live']);
    await reaches([b], 'resets_total', count + 1);
  },

  async 'forget removes the entries once for each key, and resets the readers'(stage, [a, b, c]) {
    const room = newRoom();
    const client = await member(stage, c, [room]);
    const [since] = await publish(a, room, 1, 2);
    await hears(client, [1, 2]);
    assert.ok((await api(b, 'forget', { room }, key('forget'))).ok);
    await until(() => resets(client).length > 0, 'the reset');
    assert.deepEqual([await read(a, room), await read(a, room, { since })], [[], ['entries_removed']]);
    await publish(a, room, 3);
    assert.equal((await api(c, 'forget', { room }, key('forget'))).headers.get('idempotent-replayed'), 'true');
    assert.deepEqual(await read(a, room, { since: resets(client)[0].position }), [3]);
    await hears(client, [1, 2, 3]);
    assert.equal(resets(client).length, 1);
  },

  async 'a key belongs to its room, and outlasts history_size'(_, nodes) {
    const [room, other] = [newRoom(), newRoom()];
    const answers = await Promise.all(nodes.map((node) => api(node, 'publish', entry(room, 'once'), key('k'))));
    assert.deepEqual(answers.map(({ headers }) => headers.get('idempotent-replayed')).sort(), [null, 'true', 'true']);
    assert.equal(refusal(await api(nodes[1], 'publish', entry(room, 'changed'), key('k'))), '422 key_reused');
    await api(nodes[1], 'publish', entry(other, 'other'), key('k'));
    assert.deepEqual([await read(nodes[0], room), await read(nodes[0], other)], [['once'], ['other']]);
    await publish(nodes[0], room, ...range(6));
    answers.push(await api(nodes[2], 'publish', entry(room, 'once'), key('k')));
    assert.equal(new Set(answers.map(({ position }) => position)).size, 1);
  },

  async 'a batch publishes after its join, and its repeat has the same positions'(stage, [a, b, c]) {
    const [room, client] = [newRoom(), await member(stage, b)];
    const commands = [command(room, 0), { op: 'join', to: [client.id], rooms: [room] }, command(room, 1), command(room, 2)];
    const { positions } = await api(a, 'batch', { commands }, key(room));
    assert.deepEqual((await api(c, 'batch', { commands }, key(room))).positions, positions);
    assert.deepEqual((await api(c, 'history', { room })).entries.map(({ position }) => position), positions);
    await hears(client, [1, 2]);
    assert.equal((await api(a, 'batch', { commands: [commands[1]] })).positions, undefined);
  },

  async 'a wrong publish does nothing, nor does its batch'(_, [node]) {
    const room = newRoom();
    for (const [fields, expected] of [
      [{ room: 'plain' }, '400 no_history'],
      [{ args: ['é'.repeat(500)] }, '413 too_large'],
      [{ event: 'x'.repeat(1001) }, '413 too_large'],
      [{ event: 'gossamer:reset' }, '400 bad_request'],
      [{ volatile: true }, '400 bad_request'],
    ]) {
      assert.equal(refusal(await api(node, 'publish', { ...entry(room, 1), ...fields })), expected);
      const commands = [command(room, 1), { ...command(room, 2), ...fields }];
      assert.equal(refusal(await api(node, 'batch', { commands })), expected);
    }
    for (const route of ['history', 'forget']) assert.equal(refusal(await api(node, route, { room: 'plain' })), '400 no_history');
    assert.deepEqual(await read(node, room), []);
    await publish(node, room, 'x'.repeat(980));
  },

  async 'a wrong start is refused by the route, a page, a join and the admission'(stage, [node]) {
    const room = newRoom();
    const [[own], [foreign]] = [await publish(node, room, 1), await publish(node, newRoom(), 1)];
    const token = await sign({ sub: 'ada', rooms: [room] });
    const positions = ['x', `${own} `, own.slice(0, 5), own.repeat(100), foreign];
    const forms = [...[-1, 1.5, '1', 10_001].map((last) => ({ last })), { since: 1 }, { last: 1, since: own }, { first: 1 }];
    for (const start of [...positions.map((since) => ({ since })), ...forms]) {
      const [byHttp, code] = forms.includes(start) ? ['bad_request', 'bad_arguments'] : ['bad_position', 'bad_position'];
      const [inside, outside] = await Promise.all([member(stage, node, [room]), member(stage, node)]);
      assert.deepEqual([
        start,
        refusal(await api(node, 'history', { room, ...start })),
        await outcome(inside, 'gossamer:history', room, start),
        await outcome(outside, 'gossamer:join', room, start),
        await stage.attempt(node, { token, history: { [room]: start } }),
      ], [start, `400 ${byHttp}`, code, code, code]);
      assert.ok(!(await roomsOf(node, outside)).includes(room));
    }
    for (const before of positions) assert.equal(refusal(await api(node, 'history', { room, before })), '400 bad_position');
    for (const history of ['all', { [room]: 5 }]) assert.equal(await stage.attempt(node, { token, history }), 'bad_arguments');
  },
});

sharedScene('readers', cluster(3, { allow_eio3: true, history_size: 200 }), {
  async 'a join replays before its ack, and only once'(stage, [a, b]) {
    for (const transport of ['websocket', 'polling']) {
      const room = newRoom();
      const at = await publish(a, room, 0, 1, 2);
      const readers = [];
      for (const [values, ...start] of [[[]], [[], { last: 0 }], [[2], { last: 1 }], [[1, 2], { since: at[0] }]]) {
        const client = await member(stage, b, [], { transports: [transport] });
        for (const round of range(2)) {
          assert.deepEqual(await ask(client, 'join', room, ...start), { ok: true, position: at[2], complete: true });
          assert.deepEqual([round, said(client)], [round, values]);
        }
        readers.push([client, values]);
      }
      await publish(a, room, 'live');
      for (const [client, values] of readers) await hears(client, [...values, 'live']);
    }
  },

  async 'the position of an empty room is valid, and a member can still ask for the past'(stage, [a, b, c]) {
    const [room, first] = [newRoom(), await member(stage, a)];
    const { position: since } = await ask(first, 'join', room);
    first.disconnect();
    await publish(b, room, 1, 2);
    const second = await member(stage, c, [room]);
    assert.deepEqual([(await ask(second, 'join', room, { since })).complete, said(second)], [true, [1, 2]]);
  },

  async 'all see one order, also those that join while three nodes publish'(stage, nodes) {
    const room = newRoom();
    const clients = await Promise.all(nodes.map(async (node, index) => {
      const client = await member(stage, node);
      for (const step of range(40)) {
        if (step === 10 * index) client.emit('gossamer:join', room, { last: 200 });
        await publish(node, room, `${index}.${step}`);
      }
      return client;
    }));
    const order = await read(nodes[0], room, { last: 200 });
    assert.equal(new Set(order).size, 120);
    for (const client of clients) await hears(client, order);
    assert.deepEqual(await read(nodes[0], room), order.slice(-100));
    const page = await ask(clients[0], 'history', room, { limit: 101 });
    assert.equal(page.error?.code, 'bad_arguments');
  },

  async 'auth.history replays the rooms of the grant, and no others'(stage, [a, b]) {
    const room = newRoom();
    const [since] = await publish(a, 'user:42', 1, 2, 3);
    await publish(a, room, 4, 5);
    const history = { 'user:42': { since }, [room]: { last: 1 }, plain: { last: 1 } };
    for (const [claims, values] of [[{ sub: '42' }, [2, 3]], [{ sub: '43', rooms: [room, 'plain'] }, [5]]]) {
      const client = stage.open(b, { token: await sign(claims), history });
      await hears(client, values);
      await publish(a, `user:${claims.sub}`, 'live');
      await hears(client, [...values, 'live']);
    }
  },

  async 'only members read, and only rooms with history'(stage, [a, b]) {
    const [room, client] = [newRoom(), await member(stage, b)];
    for (const one of [room, 'user:grace']) {
      await publish(a, one, 'secret');
      assert.equal(await outcome(client, 'gossamer:history', one, {}), 'forbidden');
    }
    assert.equal(await outcome(client, 'gossamer:join', 'user:grace', { last: 1 }), 'forbidden');
    assert.equal(await outcome(client, 'gossamer:join', 'plain', { last: 1 }), 'no_history');
    assert.deepEqual(await ask(client, 'join', 'plain'), { ok: true });
    assert.equal(await outcome(client, 'gossamer:history', 'plain', {}), 'no_history');
    for (const args of [[], [5, {}], [room, 5]])
      assert.equal(await outcome(client, 'gossamer:history', ...args), 'bad_arguments');
    assert.deepEqual(client.events, []);
  },

  async 'entries begin with a join of the API, and end with any leave'(stage, nodes) {
    const [room, client] = [newRoom(), await member(stage, nodes[0])];
    const body = { to: [client.id], rooms: [room] };
    for (const round of range(12)) {
      const [one, other] = [nodes[round % 3], nodes[(round + 1) % 3]];
      await publish(other, room, 'outside');
      await read(nodes[0], room, { last: 1 }); // The reply follows the entry to the client's node.
      assert.ok((await api(one, 'join', body)).complete);
      await publish(other, room, round);
      await hears(client, range(round + 1));
      assert.ok((await (round % 2 ? api(one, 'leave', body) : ask(client, 'leave', room))).ok);
    }
    assert.equal(await outcome(client, 'gossamer:history', room, {}), 'forbidden');
    assert.equal(await outcome(client, 'gossamer:join', room, { last: 5 }), 'forbidden');
  },

  async 'a refresh begins and ends the entries of its rooms'(stage, [a, b]) {
    const [old, fresh] = ['team:1', 'team:2'];
    const client = await stage.connect(b, { sub: 'alan', rooms: [old] });
    await publish(a, fresh, 'early');
    await ask(client, 'refresh', await sign({ sub: 'alan', rooms: [fresh] }));
    await publish(a, old, 'late');
    await publish(a, fresh, 'live');
    await hears(client, ['live']);
  },

  async 'a client 2.x gets the replay, live entries and pages'(stage, [a, b]) {
    for (const transport of ['websocket', 'polling']) {
      const [room, query] = [newRoom(), { token: await sign({ sub: 'old' }) }];
      const at = await publish(a, room, 0, 'é');
      const client = oldReleases[0].io(b.url, { query, transports: [transport], forceNew: true, reconnection: false });
      stage.after(() => client.disconnect());
      const got = [];
      client.on('said', (...args) => got.push(args));
      await event(client, 'connect');
      client.emit('gossamer:join', room, { since: at[0] }, ({ position }) => got.push(position));
      client.emit('gossamer:history', room, { before: at[1] }, (page) => got.push(valuesOf(page)));
      await until(() => got.length >= 3, 'the acks');
      const [position] = await publish(a, room, 2);
      await until(() => got.length >= 4, 'the live entry');
      assert.deepEqual(got, [['é', { room, position: at[1] }], at[1], [0], [2, { room, position }]]);
    }
  },
});

sharedScene('with recovery', cluster(2, { connection_state_recovery: true, history_size: 5000 }), {
  async 'a session gets what it has missed once, on any node, and ignores auth.history'(stage, [a, b]) {
    const room = newRoom();
    await publish(a, room, 'early');
    const client = await member(stage, a, [room]);
    client.auth.history = { [room]: { last: 100 } };
    for (const [round, node] of [a, b, b, a].entries()) {
      await goAway(a, client);
      const [position] = await publish(b, room, 2 * round);
      assert.equal(await comeBack(node, client), true);
      await publish(a, room, 2 * round + 1);
      await hears(client, range(2 * round + 2));
      const [, , place, offset] = client.events.at(-2);
      assert.deepEqual([place, typeof offset], [{ room, position }, 'string']);
    }
  },

  async 'no entry is lost or repeated when the connection breaks in a stream'(stage, [a, b]) {
    for (const transport of ['websocket', 'polling']) {
      const [room, publisher] = [newRoom(), ownConnection(a)];
      stage.after(publisher.close);
      const client = await member(stage, a, [room], { transports: [transport] });
      let [count, end] = [0, 5000];
      async function stream() {
        while (count < end) await publish(publisher, room, count++);
      }
      async function wander() {
        for (const node of [a, b, b, a, b, a]) {
          await goAway(a, client);
          client.receiveBuffer.length = 0; // Recovery sends these events again.
          assert.equal(await comeBack(node, client), true);
        }
      }
      await Promise.all([stream(), wander().finally(() => { end = 0; })]);
      await publish(a, room, 'end');
      await hears(client, [...range(count), 'end']);
      assert.deepEqual(resets(client), []);
    }
  },

  async 'a join of the API counts from its time for a client that is away'(stage, [a, b]) {
    for (const node of [a, b]) {
      const [room, client] = [newRoom(), await member(stage, a)];
      const to = [client.id];
      await goAway(a, client);
      await publish(b, room, 'early');
      await api(b, 'join', { to, rooms: [room] });
      await publish(b, room, 'missed');
      assert.equal(await comeBack(node, client), true);
      await publish(b, room, 'live');
      await hears(client, ['missed', 'live']);
    }
  },

  async 'a session gets the reset that it has missed, and a join as in the guide repeats nothing'(stage, [a, b]) {
    for (const node of [a, b]) {
      const [room, client] = [newRoom(), await member(stage, a)];
      const { position: since } = await ask(client, 'join', room);
      await goAway(a, client);
      await publish(b, room, 1);
      assert.equal(await comeBack(node, client), true);
      assert.ok((await ask(client, 'join', room, { since })).complete);
      await goAway(a, client);
      await api(b, 'forget', { room });
      assert.equal(await comeBack(a, client), true);
      await until(() => resets(client).length > 0, 'the reset');
      await publish(b, room, 2);
      await hears(client, [1, 2]);
      assert.equal(resets(client).length, 1);
    }
  },
});

describe('faults and options', { concurrency: 3 }, () => {
  scene('entries, keys and readers survive two crashes', async (stage) => {
    const nodes = await cluster(3)(stage);
    // With so many rooms, each node owns some.
    const rooms = range(24).map(newRoom);
    const client = await member(stage, nodes[0], rooms);
    const publishAll = (node, value) => Promise.all(rooms.map(async (room) => {
      const answer = await api(node, 'publish', entry(room, value), key(`key ${value}`));
      return answer.position ?? assert.fail(answer.text);
    }));
    for (const round of range(2)) {
      await settled(nodes);
      const victim = nodes.pop();
      const positions = await publishAll(victim, round);
      await victim.stop('SIGKILL');
      assert.deepEqual(await publishAll(nodes[0], round), positions);
    }
    await publishAll(nodes[0], 2);
    await until(() => said(client).filter((value) => value === 2).length >= rooms.length, 'the last entries');
    for (const room of rooms) {
      const got = client.events.filter(([, , place]) => place?.room === room).map(([, value]) => value);
      assert.deepEqual([got, await read(nodes[0], room)], [range(3), range(3)]);
    }
    assert.deepEqual(resets(client), []);
    await reaches(nodes, 'shards_underreplicated', 256);
  });

  scene('a node that continues after it was down reads no forgotten entry', async (stage) => {
    const [paused, ...others] = await cluster(3, { cluster_profile: 'fast' })(stage);
    const rooms = range(24).map(newRoom);
    await Promise.all(rooms.map((room) => publish(paused, room, 'forgotten')));
    await pause(paused);
    await settled(others);
    await Promise.all(rooms.map(async (room) => {
      assert.ok((await api(others[0], 'forget', { room })).ok);
      await publish(others[0], room, 'kept');
    }));
    const reads = Promise.all(rooms.map((room) => read(paused, room)));
    // The reads reach the paused node's kernel during this round trip.
    await settled(others);
    paused.signal('SIGCONT');
    assert.deepEqual(await reads, rooms.map(() => ['kept']));
  });

  scene('a position of an earlier cluster is unknown', async (stage) => {
    const [room, earlier] = [newRoom(), await stage.startAlone(options)];
    const [since] = await publish(earlier, room, 'old');
    await earlier.stop();
    const node = await stage.startAlone({ ...options, cluster_name: earlier.name });
    assert.deepEqual(await read(node, room, { since }), ['unknown_position']);
    const [, position] = await publish(node, room, 1, 2);
    assert.deepEqual(await read(node, room, { since }), [1, 2, 'unknown_position']);
    assert.deepEqual(await read(node, room, { before: since }), ['unknown_position']);
    const joiner = await member(stage, node);
    assert.deepEqual(await ask(joiner, 'join', room, { since }),
      { ok: true, position, complete: false, reason: 'unknown_position' });
    const granted = stage.open(node, { token: await sign({ sub: 'ada', rooms: [room] }), history: { [room]: { since } } });
    await until(() => granted.events.length > 0, 'the reset');
    for (const client of [joiner, granted]) assert.deepEqual(client.events, [['gossamer:reset', { room, position }]]);
  });

  scene('history_age ends the entries, but not the last position', async (stage) => {
    const [room, node] = [newRoom(), await stage.start({ ...options, history_age: 1000 })];
    const at = await publish(node, room, 0, 1);
    await until(async () => (await read(node, room)).length === 0, 'the expiry');
    assert.deepEqual(await Promise.all(at.map((since) => read(node, room, { since }))), [['entries_removed'], []]);
  });

  scene('history_bytes_max drops the oldest entries', async (stage) => {
    const [room, node] = [newRoom(), await stage.start({ ...options, history_bytes_max: 2 ** 20 })];
    const at = await publish(node, room, ...Array(30).fill('x'.repeat(50_000)));
    const { entries, reason } = await api(node, 'history', { room, since: at[0] });
    assert.deepEqual([entries.map(({ position }) => position), reason], [at.slice(-entries.length), 'entries_removed']);
    await reaches([node], 'evicted_total', at.length - entries.length);
    assert.ok(await total([node], 'bytes') <= 2 ** 20);
  });

  scene('user_history_reads_max limits pages, but not joins', async (stage) => {
    const room = newRoom();
    const client = await member(stage, await stage.start({ ...options, user_history_reads_max: 1 }), [room]);
    const outcomes = await Promise.all(range(9).map(() => outcome(client, 'gossamer:history', room, {})));
    assert.deepEqual([...new Set(outcomes)], [true, 'too_fast']);
    assert.equal(await outcome(client, 'gossamer:join', newRoom(), { last: 1 }), true);
  });

  scene('history_copies nodes hold a room, and a node without history_rooms takes no part', async (stage) => {
    const [room, nodes] = [newRoom(), await cluster(3, { history_copies: 3 })(stage)];
    const without = await stage.start({ ...options, history_rooms: undefined });
    await reaches([nodes[0]], 'members_without', 1);
    await publish(nodes[0], room, 1);
    await reaches(nodes, 'rooms', 3);
    assert.equal(refusal(await api(without, 'publish', entry(room, 2))), '400 no_history');
    const client = await member(stage, without);
    assert.deepEqual([await ask(client, 'join', room, { last: 1 }), client.events], [{ ok: true }, []]);
  });
});
