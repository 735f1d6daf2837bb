// The resources that clients share. A greedy account fills one, a modest account is unharmed, and the bound holds.
// Where it can, the modest account comes first and has the largest single item, so eviction by age or by item size fails.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import path from 'node:path';
import { describe } from 'node:test';
import { freePorts } from '../clients/lib/ports.mjs';
import { event, never_ms, until } from '../clients/lib/server.mjs';
import { Wire } from '../clients/lib/wire.mjs';
import { api, argumentsOf, comeBack, gate, goAway, heard, outcome, scene, sharedScene, sign, variables } from './lib.mjs';

const range = (count) => [...Array(count).keys()];
const many = (count, make) => Promise.all(range(count).map(make));
const text = (bytes) => 'x'.repeat(bytes);
const secondsSince = (began) => (performance.now() - began) / 1000;

/** No timeout frees a resource during a case. */
const options = {
  auth_anonymous: true,
  join_rooms: 'chat:*',
  ping_interval: never_ms,
  ping_timeout: never_ms,
  connect_timeout: never_ms,
  headers_timeout: never_ms,
  http_request_body_timeout: never_ms,
};

// An account has the `auth` of its clients, and in `via` the options of their connections. All users share one address.
const user = async (sub) => ({ auth: { token: await sign({ sub }) }, via: {} });
const address = (localAddress) => ({ auth: {}, via: { localAddress } });
const users = { greedy: await user('greedy'), modest: await user('modest'), third: await user('third') };
const addresses = { greedy: address('127.0.0.2'), modest: address('127.0.0.3'), third: address('127.0.0.4') };

/** Declares a case for users, and the same for anonymous clients. */
function accountScenes(name, run) {
  scene(`${name} (users)`, (stage) => run(stage, users));
  scene(`${name} (anonymous)`, (stage) => run(stage, addresses));
}

async function metricIs(node, name, holds, wanted) {
  let value;
  await until(async () => holds(value = await node.metric(name)), () => `${name} is ${value}, not ${wanted}`);
}
const fallsTo = (node, name, bound) => metricIs(node, name, (value) => value <= bound, `at most ${bound}`);
const risesTo = (node, name, bound) => metricIs(node, name, (value) => value >= bound, `at least ${bound}`);
const evictions = (resource) => `pressure_evictions_total{resource="${resource}"}`;

/** Returns a connected official client. */
async function connect(stage, node, { auth, via }) {
  const client = stage.open(node, auth, via);
  await until(() => client.connected || client.refusal, () => `a connection: ${client.ends}`);
  assert.ifError(client.refusal);
  return client;
}

const connectPacket = (auth) => `40${JSON.stringify(auth)}`;
const eventPacket = (...args) => `421${JSON.stringify(args)}`;

function socketId(packet) {
  assert.match(packet, /^40/);
  return JSON.parse(packet.slice(2)).sid;
}

/** Returns a handwritten WebSocket client that is in the namespace. */
async function openWire(stage, node, { auth, via }) {
  const base = via.socketPath ? `ws+unix:${via.socketPath}:` : node.url.replace('http', 'ws');
  const wire = await Wire.open(`${base}/socket.io/?EIO=4&transport=websocket`, via);
  stage.after(() => wire.socket.terminate());
  await wire.next();
  wire.send(connectPacket(auth));
  return Object.assign(wire, { id: socketId(await wire.next()) });
}

/** Leaves the namespace and enters it again on the same connection. */
async function connectAgain(wire, auth) {
  wire.send('41');
  wire.send(connectPacket(auth));
  wire.id = socketId(await wire.next());
}

const bodyOf = async ([answer]) => Buffer.concat(await answer.toArray()).toString();

/** Returns a handwritten polling client that is in the namespace. Each of its requests has a connection of its own. */
async function openPolling(stage, node, { auth, via }) {
  let url = `${node.url}/socket.io/?EIO=4&transport=polling`;
  function begin(method, headers) {
    const request = http.request(url, { ...via, agent: false, method, headers });
    stage.after(() => request.destroy());
    return request.on('error', () => {}); // An eviction resets the connection.
  }
  const exchange = (method, body) => event(begin(method).end(body), 'response').then(bodyOf);
  url += `&sid=${JSON.parse((await exchange('GET')).slice(1)).sid}`;
  await exchange('POST', connectPacket(auth));
  // A stop would wait for the next poll of an open session.
  stage.after(() => exchange('POST', '1').catch(() => {}));
  return { begin, next: () => exchange('GET'), id: socketId(await exchange('GET')) };
}

/** Publishes entries whose first argument is their number. */
async function publish(node, room, count, bytes) {
  for (const i of range(count)) {
    const answer = await api(node, 'publish', { room, event: 'said', args: [i, text(bytes)] });
    assert.equal(answer.status, 200, answer.text);
  }
}

const emitTo = (node, id, bytes) => api(node, 'emit', { to: [id], event: 'data', args: [text(bytes)] });
const assertData = (packet, bytes) => assert.ok(packet === `42["data","${text(bytes)}"]`, packet.slice(0, 100));

describe('buffers', () => {
  const buffer_bytes_max = 6_000_000;
  const modest_bytes = 700_000;

  /** Waits until the gauge counts no more greedy holders of `bytes` than the bound allows, beside the modest one and the API. */
  async function boundHolds(node, gauge, bytes) {
    await fallsTo(node, gauge, Math.floor(buffer_bytes_max / bytes) + 2);
    await fallsTo(node, 'buffer_bytes', buffer_bytes_max);
    await risesTo(node, evictions('buffers'), 1);
  }

  accountScenes('rooms count, unless many share them', async (stage, { greedy, modest }) => {
    const node = await stage.start({ ...options, buffer_bytes_max, user_joins_max: 1_000_000 });
    async function joinRooms(account, prefix) {
      const wire = await openWire(stage, node, account);
      for (const i of range(90)) wire.send(eventPacket('gossamer:join', `chat:${prefix}-${i}-${text(230)}`));
      return wire;
    }
    const sharing = await many(140, () => joinRooms(modest, 'shared'));
    for (const wire of sharing) {
      for (let i = 0; i < 90; i++) assert.equal(await wire.next(), '431[{"ok":true}]');
    }
    await many(140, (i) => joinRooms(greedy, i));
    await risesTo(node, evictions('buffers'), 8);
    await fallsTo(node, 'buffer_bytes', buffer_bytes_max);
    for (const wire of sharing) {
      await emitTo(node, wire.id, 1);
      assertData(await wire.next(), 1);
    }
  });

  // `hold` makes the node buffer so many bytes. It returns a function that completes the transfer and checks the result.
  const ways = {
    'unfinished WebSocket messages': {
      open: openWire,
      gauge: 'connections',
      hold(_, wire, bytes) {
        wire.send(`421["upload","${text(bytes)}`, { fin: false });
        return async () => {
          wire.send('"]');
          assert.match(await wire.next(), /^431.*unknown_event/);
        };
      },
    },
    'unfinished request bodies': {
      open: openPolling,
      gauge: 'connections',
      async hold(_, session, bytes) {
        const body = eventPacket('upload', text(bytes));
        const request = session.begin('POST', { 'content-length': body.length });
        await new Promise((resolve) => { request.on('close', resolve).write(body.slice(0, -1), resolve); });
        return async () => {
          assert.ok(!request.destroyed, 'the request was closed');
          assert.equal(await bodyOf(await event(request.end(body.at(-1)), 'response')), 'ok');
          assert.match(await session.next(), /^431.*unknown_event/);
        };
      },
    },
    'events that wait for a poll': {
      open: openPolling,
      gauge: 'sessions',
      async hold(node, session, bytes) {
        await emitTo(node, session.id, bytes);
        return async () => assertData(await session.next(), bytes);
      },
    },
  };
  for (const [name, { open, gauge, hold }] of Object.entries(ways)) {
    accountScenes(`the account with most bytes of ${name} loses them`, async (stage, { greedy, modest }) => {
      const node = await stage.start({ ...options, buffer_bytes_max });
      const finish = await hold(node, await open(stage, node, modest), modest_bytes);
      for (const client of await many(36, () => open(stage, node, greedy))) await hold(node, client, 250_000);
      await boundHolds(node, gauge, 250_000);
      await finish();
    });
  }

  // The kernel takes megabytes for a TCP client that does not read, but less than this for a client on a Unix socket.
  const kernel_bytes = 300_000;

  async function startWithUnixSocket(stage, more) {
    const [tcp, socketPath] = [`127.0.0.1:${await freePorts(1)}`, path.join(stage.folder, 'clients')];
    const env = variables({ ...options, buffer_bytes_max, host: undefined, listen: `${tcp},unix:${socketPath}`, ...more });
    const node = await stage.node({ ...env, PORT: undefined, GOSSAMER_PORT: undefined });
    node.url = `http://${tcp}`;
    return [node, ...[users.greedy, users.modest].map(({ auth }) => ({ auth, via: { socketPath } }))];
  }

  for (const [name, leave] of Object.entries({
    'leaves the namespace': (wire) => wire.send('41'),
    'begins to close': (wire) => wire.socket.close(),
  })) {
    scene(`a user who asks for pages, reads nothing and ${name} loses those connections`, async (stage) => {
      const [node, greedy, modest] = await startWithUnixSocket(stage, { history_rooms: 'chat:*', user_history_reads_max: 0 });
      await publish(node, 'chat:large', 10, 60_000);
      const slow = await openWire(stage, node, modest);
      slow.socket.pause();
      await emitTo(node, slow.id, modest_bytes);
      const wires = await many(26, async () => {
        const wire = await openWire(stage, node, greedy);
        wire.send(eventPacket('gossamer:join', 'chat:large'));
        assert.match(await wire.next(), /"ok":true/);
        return wire;
      });
      for (const wire of wires) {
        const stream = wire.socket._socket;
        wire.socket.pause();
        wire.send(eventPacket('gossamer:history', 'chat:large', {}));
        await until(() => stream.readableLength > 0 || stream.destroyed, 'the beginning of the page');
        leave(wire);
      }
      await boundHolds(node, 'connections', 600_000 - kernel_bytes);
      slow.socket.resume();
      assertData(await slow.next(), modest_bytes);
      for (const wire of wires) wire.socket.terminate();
      await fallsTo(node, 'buffer_bytes', 0);
    });
  }

  scene('a user who does not read the answers to polls loses those connections', async (stage) => {
    const [node, greedy, modest] = await startWithUnixSocket(stage);
    async function unread(session, bytes) {
      await emitTo(node, session.id, bytes);
      return event(session.begin('GET').end(), 'response');
    }
    const answer = await unread(await openPolling(stage, node, modest), modest_bytes);
    for (const session of await many(26, () => openPolling(stage, node, greedy))) {
      await unread(session, 600_000).catch((error) => assert.match(`${error.code}`, /ECONNRESET|EPIPE/));
    }
    await boundHolds(node, 'connections', 600_000 - kernel_bytes);
    assertData(await bodyOf(answer), modest_bytes);
  });

  scene('a broadcast counts once, however many clients wait for it', async (stage) => {
    const [node, account] = await startWithUnixSocket(stage);
    const wires = await many(20, () => openWire(stage, node, account));
    const sessions = await many(10, () => openPolling(stage, node, account));
    for (const wire of wires) wire.socket.pause();
    await emitTo(node, 'user:greedy', 600_000);
    await risesTo(node, 'buffer_bytes', 600_000 - kernel_bytes);
    for (const session of sessions) assertData(await session.next(), 600_000);
    for (const wire of wires) wire.socket.resume();
    for (const wire of wires) assertData(await wire.next(), 600_000);
    await fallsTo(node, 'buffer_bytes', 0);
    assert.equal(await node.metric(evictions('buffers')), 0);
  });
});

describe('descriptors', () => {
  /** A newcomer may be refused before the node has made room. It stays, because the node evicts only over its bound. */
  const getsIn = (stage, node, account) => until(() => openWire(stage, node, account).catch(() => false), 'the modest account');

  accountScenes('at connections_max the account with most makes room', async (stage, { greedy, modest }) => {
    const node = await stage.start({ ...options, connections_max: 100 });
    const oldest = [await connect(stage, node, modest), await connect(stage, node, greedy)];
    for (let i = oldest.length; i < 100; i++) await openWire(stage, node, greedy);
    await Promise.allSettled(range(10).map(() => openWire(stage, node, greedy)));
    await getsIn(stage, node, modest);
    await fallsTo(node, 'connections', 100);
    await risesTo(node, evictions('connections'), 1);
    for (const client of oldest) assert.equal(await outcome(client, 'gossamer:join', 'chat:1'), true);
  });

  scene('at connections_max a newcomer is refused if no account has many', async (stage) => {
    const node = await stage.start({ ...options, connections_max: 100 });
    const clients = [];
    for (const i of range(100)) clients.push(await openWire(stage, node, address(`127.0.0.${10 + i % 10}`)));
    await assert.rejects(openWire(stage, node, addresses.modest), /503|ECONNRESET|hang up/);
    for (const wire of clients) wire.send(eventPacket('gossamer:join', 'chat:1'));
    for (const wire of clients) assert.match(await wire.next(), /"ok":true/);
    assert.equal(await node.metric(evictions('connections')), 0);
  });

  scene('silent connections of one address do not use up a low ulimit -n', async (stage) => {
    const limit = 256;
    stage.program = stage.file('limited', `#!/bin/sh\nulimit -n ${limit} && exec '${stage.program}'\n`);
    fs.chmodSync(stage.program, 0o700);
    const node = await stage.start(options);
    const early = await connect(stage, node, addresses.modest);
    for (let i = 0; i < limit + 50; i++) {
      const socket = net.connect({ host: '127.0.0.1', port: node.port, ...addresses.greedy.via });
      stage.after(() => socket.destroy());
      await new Promise((resolve) => { socket.on('connect', resolve).on('error', resolve); });
    }
    await getsIn(stage, node, addresses.modest);
    await fallsTo(node, 'connections', limit - 64);
    await risesTo(node, evictions('connections'), 1);
    assert.equal(await outcome(early, 'gossamer:join', 'chat:1'), true);
  });
});

describe('recovery', { concurrency: 3 }, () => {
  const sessions_max = 20;
  const recovery = { ...options, connection_state_recovery: true, connection_state_recovery_sessions_max: sessions_max };

  /** Returns an official client that is away and has missed an event of this size. */
  async function absentClient(stage, node, account, bytes = 10) {
    const client = await connect(stage, node, account);
    const { id } = client;
    await goAway(node, client);
    await emitTo(node, id, bytes);
    return client;
  }

  async function recovers(node, client) {
    assert.equal(await comeBack(node, client), true, 'the modest client has not recovered');
    assert.deepEqual((await heard(node, [client]))[0].map(([name]) => name), ['data']);
  }

  /** Leaves so many away sessions, and returns their socket ids. */
  async function breakConnections(stage, node, account, count) {
    const wires = await many(count, () => openWire(stage, node, account));
    await Promise.all(wires.map((wire) => wire.close()));
    await fallsTo(node, 'sockets', 0);
    return wires.map(({ id }) => id);
  }

  accountScenes('the account with most away sessions loses them', async (stage, { greedy, modest }) => {
    const node = await stage.start(recovery);
    const client = await absentClient(stage, node, modest);
    await breakConnections(stage, node, greedy, 3 * sessions_max);
    await risesTo(node, 'recovery_evictions_total{what="session"}', 2 * sessions_max);
    await fallsTo(node, 'recovery_sessions', sessions_max);
    await recovers(node, client);
  });

  accountScenes('away sessions keep their account when they move at a stop', async (stage, { greedy, modest, third }) => {
    const [a, b] = await stage.nodesOf(2, { ...recovery, lanes: 1 });
    const clients = [await absentClient(stage, a, modest), await absentClient(stage, b, modest)];
    await breakConnections(stage, a, greedy, sessions_max - 2);
    await a.stop();
    await risesTo(b, 'recovery_sessions', sessions_max);
    // If each moved session counted by itself, this account would have most and would lose its first session.
    clients.push(await absentClient(stage, b, third));
    await breakConnections(stage, b, third, 4);
    await risesTo(b, 'recovery_evictions_total{what="session"}', 5);
    await fallsTo(b, 'recovery_sessions', sessions_max);
    for (const client of clients) await recovers(b, client);
  });

  scene('a node that is full of one user\'s away sessions takes those of others at a stop', async (stage) => {
    const [a, b] = await stage.nodesOf(2, { ...recovery, lanes: 1 });
    const clients = [await absentClient(stage, a, users.modest), await absentClient(stage, b, users.modest)];
    for (const node of [a, b]) await breakConnections(stage, node, users.greedy, sessions_max - 1);
    await a.stop();
    await fallsTo(b, 'recovery_sessions', sessions_max);
    for (const client of clients) await recovers(b, client);
  });

  accountScenes('the account with most stored events loses them', async (stage, { greedy, modest }) => {
    const bound = 400_000;
    const node = await stage.start({ ...recovery, lanes: 1, connection_state_recovery_bytes_max: bound });
    const client = await absentClient(stage, node, modest, 45_000);
    for (const id of await breakConnections(stage, node, greedy, sessions_max - 1)) await emitTo(node, id, 30_000);
    await risesTo(node, 'recovery_evictions_total', 1);
    await fallsTo(node, 'recovery_bytes', bound);
    await recovers(node, client);
  });
});

describe('hooks', () => {
  const accepted = { ack: [{ ok: true }] };
  /** Waits until the node has read the client's events. A whisper does not wait for their hooks. */
  const received = async (client) => assert.equal(await outcome(client, 'gossamer:whisper', 'none', 'mark'), 'forbidden');

  accountScenes('the sockets of one account leave room in the queue', async (stage, { greedy, modest }) => {
    const [bound, bytes, released] = [400_000, 10_000, gate()];
    const backend = await stage.backend('event', () => released);
    const node = await stage.start({ ...options, ...backend.options, hook_requests_max: 1, hook_queue_bytes_max: bound });
    const client = await connect(stage, node, modest);
    const crowd = await many(60, () => connect(stage, node, greedy));
    const answers = crowd.map((one) => outcome(one, 'upload', text(bytes)));
    await Promise.all(crowd.map(received));
    const answer = outcome(client, 'upload', text(bytes + 1000));
    await received(client);
    released.open(accepted);
    const results = await Promise.all(answers);
    assert.equal(await answer, true);
    assert.deepEqual(new Set(results), new Set([true, 'overloaded']));
    assert.ok(backend.calls.length <= bound / bytes + 1, `${backend.calls.length} hooks`);
  });

  accountScenes('the account with the fewest running requests is next', async (stage, { greedy, modest, third }) => {
    const [first, rest] = [gate(), gate()];
    const backend = await stage.backend('event', () => (backend.calls.length === 1 ? first : rest));
    const node = await stage.start({ ...options, ...backend.options, lanes: 1, hook_requests_max: 4 });
    async function send(account, name) {
      const client = await connect(stage, node, account);
      client.emit(name);
      await received(client);
    }
    // One user cannot take all requests, so two accounts take half each.
    const flood = () => many(4, (i) => send(i % 2 ? greedy : third, 'greedy'));
    await flood();
    await until(() => backend.calls.length === 4, 'the running hooks');
    await flood();
    await send(modest, 'modest');
    await flood();
    assert.equal(backend.calls.length, 4);
    first.open({});
    await until(() => backend.calls.length > 4, 'the next hook');
    rest.open({});
    assert.equal(backend.calls[4].event, 'modest');
    await until(() => backend.calls.length === 13, 'all hooks');
  });
});

scene('the largest rooms lose their oldest history, and a quiet room keeps its own', async (stage) => {
  const bound = 1_000_000;
  const node = await stage.start({ history_rooms: 'chat:*', history_bytes_max: bound });
  const numbers = async (room) => (await api(node, 'history', { room })).entries.map(({ args }) => args[0]);
  await publish(node, 'chat:quiet', 5, 1000);
  for (const i of range(4)) await publish(node, `chat:busy${i}`, 30, 20_000);
  await risesTo(node, 'history_evicted_total', 1);
  await fallsTo(node, 'history_bytes', bound);
  assert.deepEqual(await numbers('chat:quiet'), range(5));
  const kept = await numbers('chat:busy3');
  assert.deepEqual(kept, range(30).slice(-kept.length));
});

describe('rates', { concurrency: 2 }, () => {
  /** A rate allows a burst of one second. A slow machine only raises the bound. */
  function assertRate(count, per_second, began, what) {
    const seconds = secondsSince(began);
    assert.ok(count <= per_second * (seconds + 1) + 1, `${count} ${what} in ${seconds.toFixed(2)} s`);
  }

  scene('repeated CONNECTs of one connection are delayed, with their hooks', async (stage) => {
    const backend = await stage.backend('connect');
    const node = await stage.start({ ...options, ...backend.options });
    const began = performance.now();
    const wire = await openWire(stage, node, users.greedy);
    for (let i = 1; i < 20; i++) await connectAgain(wire, users.greedy.auth);
    assert.equal(backend.calls.length, 20);
    assertRate(backend.calls.length, 10, began, 'hooks');
    assert.equal(await stage.attempt(node, users.modest.auth), true);
  });

  for (const [limit, sent] of Object.entries({
    user_whispers_max: ['gossamer:whisper', 'chat:1', 'typing'],
    user_events_max: ['upload'],
    user_joins_max: ['gossamer:join', 'chat:2'],
    user_history_reads_max: ['gossamer:history', 'chat:1', {}],
  })) {
    scene(`${limit} survives a repeated CONNECT, and spares others of the same address`, async (stage) => {
      const rate = 4;
      const reply = ({ type }) => (type === 'connect' ? { rooms: ['chat:1'] } : { ack: [{ ok: true }] });
      const backend = await stage.backend('connect,event', reply);
      const node = await stage.start({
        ...options, ...backend.options, whisper_rooms: 'chat:*', history_rooms: 'chat:*', [limit]: rate,
      });
      for (const [greedy, modest] of [[users.greedy, users.modest], [addresses.greedy, addresses.greedy]]) {
        const [neighbour, wire] = [await connect(stage, node, modest), await openWire(stage, node, greedy)];
        const began = performance.now();
        let allowed = 0;
        for (const i of range(6 * rate)) {
          if (i % rate === 0) await connectAgain(wire, greedy.auth);
          wire.send(eventPacket(...sent));
          const [answer] = JSON.parse((await wire.next()).slice(3));
          if (answer.ok) allowed++;
          else assert.equal(answer.error.code, 'too_fast');
        }
        assertRate(allowed, rate, began, sent[0]);
        assert.equal(await outcome(neighbour, ...sent), true);
        await wire.close();
      }
    });
  }

  // Each function starts one replay, and returns the client that gets it.
  const [room, last, entry_bytes] = ['chat:large', 16, 62_500];
  const replaying = ({ auth }) => ({ ...auth, history: { [room]: { last } } });
  for (const [name, [account, replay]] of Object.entries({
    'the connections of a user': [users.greedy, (stage, node) =>
      openWire(stage, node, { ...users.greedy, auth: replaying(users.greedy) })],
    'repeated CONNECTs of an anonymous client': [addresses.greedy, async (stage, node, wire) => {
      await connectAgain(wire, replaying(addresses.greedy));
      return wire;
    }],
    'repeated joins': [users.greedy, (stage, node, wire) => {
      wire.send(`42${JSON.stringify(['gossamer:leave', room])}`);
      wire.send(`42${JSON.stringify(['gossamer:join', room, { last }])}`);
      return wire;
    }],
  })) {
    scene(`the replays for ${name} are slowed, and complete`, async (stage) => {
      const backend = await stage.backend('connect', () => ({ rooms: [room] }));
      const node = await stage.start({ ...options, ...backend.options, history_rooms: 'chat:*', user_history_reads_max: 1 });
      await publish(node, room, last, entry_bytes);
      const first = await openWire(stage, node, account);
      const [rounds, began] = [13, performance.now()];
      for (let round = 0; round < rounds; round++) {
        const wire = await replay(stage, node, first);
        for (const i of range(last)) assert.match((await wire.next()).slice(0, 100), new RegExp(`^42\\["said",${i},`));
      }
      // The node may send the last replay before it charges it.
      assertRate((rounds - 1) * last * entry_bytes, 4 * 2 ** 20, began, 'bytes');
      const client = await connect(stage, node, { ...users.modest, auth: replaying(users.modest) });
      await until(() => argumentsOf(client, 'said').length === last, 'the replay for the modest user');
    });
  }
});

/** 300 official clients, of which every tenth polls, connect at once, replay a room and get a large broadcast. */
async function servesCrowd(stage, node, { auth }) {
  const clients = await many(300, (i) => connect(stage, node, { auth, via: { transports: [i % 10 ? 'websocket' : 'polling'] } }));
  const joins = await Promise.all(clients.map((one) => outcome(one, 'gossamer:join', 'chat:all', { last: 20 })));
  assert.deepEqual(new Set(joins), new Set([true]));
  for (const client of clients) assert.deepEqual(argumentsOf(client, 'said'), range(20));
  const sizes = clients.map(async (client) => (await event(client.offAny(), 'data'))[0].length);
  await emitTo(node, 'chat:all', 500_000);
  assert.deepEqual(new Set(await Promise.all(sizes)), new Set([500_000]));
  assert.deepEqual(clients.flatMap(({ ends }) => ends), []);
  assert.equal(await node.metric('pressure_evictions_total'), 0);
  for (const client of clients) client.disconnect();
}

sharedScene('the default limits refuse and close nobody', async (stage) => {
  const node = await stage.start({ auth_anonymous: true, history_rooms: 'chat:*', join_rooms: 'chat:*' });
  await publish(node, 'chat:all', 20, 1000);
  return node;
}, {
  'of hundreds with one user name': (stage, node) => servesCrowd(stage, node, users.modest),
  'of hundreds behind one address': (stage, node) => servesCrowd(stage, node, { auth: {} }),
});
