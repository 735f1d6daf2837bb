// Three workers of Node's cluster module act as one server, with round robin and without cluster options.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { formed, metric, runToExit } from '../../lib/launcher.mjs';
import { patience_ms, slowness, waitFor } from '../../lib/wait.mjs';
import {
  NodeStage, assertBroadcasts, assertNoGaps, assertRequests, barrier, each, fileAt, idsOf, isControl, itOnGossamer, linked, range,
  websocket,
} from './lib.mjs';

const stage = new NodeStage();
let app, opsPort, workers, a, b, c, clients;

const check = (name, body) => it(name, () => stage.explaining(body));
const checkOnGossamer = (name, body) => itOnGossamer(name, () => stage.explaining(body));
const clientsOf = (worker) => clients.filter((client) => client.worker === worker);
const roomsOf = ({ worker, id }) => worker.run(({ socketOf }, id) => [...socketOf(id).rooms], id);

/** What a value is when another worker gets it. The Redis adapter sends JSON, whereas gossamer keeps a Buffer. */
const copyOf = (value) => (isControl ? JSON.parse(JSON.stringify(value)) : value);

/**
 * The clients for which the commands of `sender` keep their place among its events. With gossamer, these are all of them.
 * The Redis adapter applies a command to the sender's own sockets only when the command returns from Redis.
 */
const orderedFor = (sender, list) => list.filter(({ worker }) => !isControl || worker !== sender);

async function roomWith(members) {
  const room = unique('room');
  await each(members, ({ worker, id }) => worker.run(({ socketOf }, id, room) => socketOf(id).join(room), id, room));
  await each(workers, (worker) => worker.synced());
  return room;
}

async function assertReceivers(name, receivers) {
  await barrier(workers, clients);
  assert.deepEqual(clients.map((client) => client.got(name).length), clients.map((client) => Number(receivers.includes(client))));
}

describe('three workers', () => {
  before(() => stage.explaining(async () => {
    opsPort = await freePorts(4);
    app = await stage.app({ workers: 3 }, { GOSSAMER_OPS_LISTEN: `127.0.0.1:${opsPort}` });
    [a, b, c] = workers = app.workers;
    clients = await app.audience();
  }));
  after(() => stage.end());

  check('clients of all transports get each text and binary broadcast once', () => assertBroadcasts(workers, clients));

  checkOnGossamer('only the first worker says that broadcasts reach all', async () => {
    await app.process.says('the workers are one server');
    assert.equal(app.process.log.match(/the workers are one server/g)?.length, 1);
  });

  check('rooms, exclusions and io.local select the receivers', async () => {
    const [red, blue] = [await roomWith(clients.slice(0, 5)), await roomWith(clients.slice(3, 7))];
    await a.run(({ io }, red, blue) => {
      io.to([red, blue]).emit('union');
      io.to(red).except(blue).emit('difference');
      io.except(red).emit('rest');
      io.local.emit('local');
    }, red, blue);
    clients[1].socket.emit('say', red, 'others', Buffer.from([1, 2]));
    await clients[0].gets('others', [Buffer.from([1, 2])]);
    await assertReceivers('union', clients.slice(0, 7));
    await assertReceivers('difference', clients.slice(0, 3));
    await assertReceivers('rest', clients.slice(5));
    await assertReceivers('local', clientsOf(a));
    await assertReceivers('others', [clients[0], ...clients.slice(2, 5)]);
  });

  check('fetchSockets and acks cover the namespace, a room and an empty room', async () => {
    await assertRequests(workers, clients);
    await assertRequests(workers, clientsOf(b), await roomWith(clientsOf(b)));
    await assertRequests(workers, [], 'empty');
  });

  check('a broadcast that times out has the responses so far', async () => {
    const outcomes = await each([a, b], async (home) => {
      const name = unique('question');
      const answering = clients.filter((client) => client !== clientsOf(home)[0]);
      for (const { socket } of answering) socket.on(name, (ack) => ack(socket.id));
      const found = await a.run(({ io }, name, ms) => io.timeout(ms).emitWithAck(name)
        .catch(({ message, responses }) => [message, responses.sort()]), name, 1500 * slowness);
      return { found, answering };
    });
    for (const { found, answering } of outcomes) assert.deepEqual(found, ['operation has timed out', idsOf(answering)]);
  });

  // Socket.IO's RemoteSocket offers emitWithAck only through timeout().
  check('emitWithAck of a remote socket gives one response or times out', async () => {
    const ask = ({ id }, name, ms) => a.run(async ({ io }, id, name, ms) => {
      const [remote] = await io.in(id).fetchSockets();
      return remote.timeout(ms).emitWithAck(name, Buffer.from([1, 2, 3]));
    }, id, name, ms);
    for (const client of clientsOf(b)) {
      client.socket.once('reverse', (bytes, ack) => ack({ bytes: bytes.reverse() }));
      assert.deepEqual(await ask(client, 'reverse', patience_ms), { bytes: Buffer.from([3, 2, 1]) });
    }
    await assert.rejects(ask(clientsOf(b)[0], 'ignored', 20), /operation has timed out/);
  });

  check('fetchSockets has the current data, the rooms and the handshake', async () => {
    const [client] = clientsOf(c);
    const room = await roomWith([client]);
    for (const data of [{ user: 'ada' }, { user: 'bob', roles: ['admin'], key: Buffer.from([7]) }]) {
      await c.run(({ socketOf }, id, data) => Object.assign(socketOf(id).data, data), client.id, data);
      const found = await a.run(async ({ io }, room) => (await io.in(room).fetchSockets())
        .map(({ data, rooms, handshake }) => [data, [...rooms], handshake.address, handshake.headers.host]), room);
      assert.deepEqual(found, [[copyOf(data), await roomsOf(client), '127.0.0.1', `127.0.0.1:${app.port}`]]);
    }
  });

  check('of two simultaneous joiners, at least one finds the other', async () => {
    const [[one], [other]] = [a, b].map(clientsOf);
    for (const round of range(20)) {
      const found = await each([one, other], (client) => client.ask('meet', `meeting-${round}`));
      assert.ok(found[0].includes(other.id) || found[1].includes(one.id), `round ${round}`);
    }
  });

  check('serverSideEmit reaches the other workers, with and without an ack', async () => {
    await each(workers, (worker) => worker.run(({ io, notes }) => {
      io.on('note', (...args) => notes.push(args)).on('add', (number, ack) => ack(process.pid + number));
    }));
    const sums = await a.run(({ io }) => {
      io.serverSideEmit('note', 'text', Buffer.from([1]));
      return io.serverSideEmitWithAck('add', 1);
    });
    assert.deepEqual(sums.sort(), [b.pid + 1, c.pid + 1].sort());
    const note = copyOf(['text', Buffer.from([1])]);
    assert.deepEqual(await each(workers, (worker) => worker.takeNotes(0)), [[], [note], [note]]);
  });

  check('socketsJoin and socketsLeave change the rooms on all workers', async () => {
    const [joiners, leavers] = [await roomWith(clients.slice(0, 6)), await roomWith(clients.slice(0, 3))];
    await a.run(({ io }, room) => io.in(room).socketsJoin('club'), joiners);
    if (isControl) await a.synced(); // See orderedFor.
    assert.deepEqual(await a.fetchIds('club'), idsOf(clients.slice(0, 6)));
    await b.run(({ io }, room) => io.in(room).socketsLeave('club'), leavers);
    if (isControl) await b.synced();
    assert.deepEqual(await b.fetchIds('club'), idsOf(clients.slice(3, 6)));
    await c.emit('club', 'club news');
    await assertReceivers('club news', clients.slice(3, 6));
  });

  for (const closes of [false, true]) {
    check(`disconnectSockets(${closes}) comes between its sender's events`, async () => {
      const guests = await app.spread({ ...websocket, rooms: ['guests'] });
      await a.run(({ io }, closes) => {
        io.to('guests').emit('word', 'before');
        io.in('guests').disconnectSockets(closes);
        io.to('guests').emit('word', 'after');
      }, closes);
      await waitFor(() => guests.every(({ socket }) => socket.disconnected), 'the disconnects');
      for (const guest of orderedFor(a, guests)) {
        assert.deepEqual([guest.got('word'), guest.disconnects], [['before'], ['io server disconnect']]);
      }
      assert.deepEqual(await a.fetchIds(), idsOf(clients));
    });
  }

  check('one sender keeps its order across join, emit, emit with ack and leave', async () => {
    const rounds = range(10);
    for (const { socket } of clients) socket.on('step', (_, ack) => ack?.(socket.id));
    const answers = await a.run(({ io }, rounds, ms) => Promise.all(rounds.map((round) => {
      io.to('desk').emit('step', 'too early');
      io.socketsJoin('desk');
      io.to('desk').emit('step', 4 * round);
      const asked = io.to('desk').timeout(ms).emitWithAck('step', 4 * round + 1);
      io.to('desk').emit('step', 4 * round + 2);
      io.socketsLeave('desk');
      io.to('desk').emit('step', 'too late');
      io.emit('step', 4 * round + 3);
      return asked;
    })), rounds, patience_ms);
    await each(orderedFor(a, clients), (client) => client.gets('step', range(4 * rounds.length)));
    for (const ids of answers) assert.deepEqual(ids.sort(), idsOf(orderedFor(a, clients)));
  });

  check('after remote leaves race with its own joins, a socket gets the events of exactly its rooms', async () => {
    const [client] = clientsOf(b);
    const name = unique('race');
    const rooms = range(60).map((i) => `${name}-${i}`);
    // The join follows a message that is sent just before or after the leave, so it crosses the child's report of that leave.
    await b.run(({ io, socketOf }, id, rooms) => {
      socketOf(id).join(rooms);
      io.on('rejoin', (room, ack) => ack(socketOf(id).join(room)));
    }, client.id, rooms);
    await b.synced(); // Only the later joins may race with the leaves.
    await c.run(({ io }) => { io.on('rejoin', (_, ack) => ack()); });
    await a.run(async ({ io }, id, rooms) => {
      for (let i = 0; i < rooms.length; i += 3) {
        const early = io.serverSideEmitWithAck('rejoin', rooms[i]);
        if (i % 2) await new Promise((resolve) => { setTimeout(resolve); });
        for (const room of rooms.slice(i, i + 3)) io.in(id).socketsLeave(room);
        await Promise.all([early, io.serverSideEmitWithAck('rejoin', rooms[i + 1])]);
      }
    }, client.id, rooms);
    await b.synced();
    for (const sender of [b, c]) {
      const event = unique('probe');
      await sender.run(({ io }, event, rooms) => rooms.forEach((room) => io.to(room).emit(event, room)), event, rooms);
      await barrier([sender], [client]);
      const own = await roomsOf(client);
      assert.deepEqual(client.got(event), rooms.filter((room) => own.includes(room)));
      assert.deepEqual(rooms.filter((room, i) => i % 3 > 0 && own.includes(room)), rooms.filter((_, i) => i % 3 === 1));
    }
  });

  check('onAnyOutgoing hears the events of other workers once', async () => {
    const [client] = clientsOf(b);
    client.socket.once('asked', (_, ack) => ack());
    await b.run(({ socketOf, notes }, id) => { socketOf(id).onAnyOutgoing((...event) => notes.push(event)); }, client.id);
    await b.emit([], 'near', 1);
    await client.gets('near', [1]);
    await a.run(({ io }, id, ms) => {
      io.emit('far', Buffer.from([2]));
      io.except(id).emit('for others');
      return io.to(id).timeout(ms).emitWithAck('asked', 3);
    }, client.id, patience_ms);
    assert.deepEqual(await b.takeNotes(3), [['near', 1], ['far', Buffer.from([2])], ['asked', 3]]);
    await b.run(({ socketOf }, id) => { socketOf(id).offAnyOutgoing(); }, client.id);
  });

  checkOnGossamer('gossamer members and /metrics show all workers', async () => {
    const ports = range(3).map((i) => opsPort + i);
    await formed(ports.map((port) => ({ opsPort: port })));
    for (const port of ports) await waitFor(async () => await metric(port, 'sockets') === 3, `three sockets at port ${port}`);
    const cli = fileAt('../../../gateway/npm_package/cli.cjs');
    const { status, stdout, stderr } = runToExit([process.execPath, cli, 'members', '--json'], stage.env);
    assert.equal(status, 0, stderr);
    const expected = await each(workers, async (worker) => `${(await worker.members())[0].name} up`);
    assert.deepEqual(JSON.parse(stdout).members.map(({ name, state }) => `${name} ${state}`).sort(), expected.sort());
  });

  // This case comes last, because it changes the workers.
  check('kill -9 of a worker drops only its own clients, and its replacement joins', async () => {
    assert.deepEqual(clients.flatMap(({ disconnects }) => disconnects), []);
    const upgraded = [...clients, ...await each(range(12), () => app.client())]
      .filter(({ socket }) => socket.io.engine.transport.name === 'websocket');
    const drops = upgraded.map(({ worker }) => Number(worker === a));
    await app.replace(a, 'SIGKILL');
    await linked(app.workers);
    await each(upgraded, (client, i) => client.connected(1 + drops[i]));
    await assertBroadcasts(app.workers, [...upgraded, ...await app.spread(websocket)]);
    assert.deepEqual(upgraded.map(({ disconnects }) => disconnects.length), drops);
    await assertNoGaps(app.workers);
  });
});
