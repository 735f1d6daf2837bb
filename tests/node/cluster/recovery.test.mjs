// Connection state recovery across workers.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe, test } from 'node:test';
import { Loops } from '../../cluster/lib/loops.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Deployment, comeBack, equip as welcome, goAway, serve, united } from './deployment.mjs';
import { assertNoGaps, barrier, each, isControl, itOnGossamer, linked, polling, range, staged, websocket } from './lib.mjs';
import { stickyPortOf } from '../workers/plain.cjs';

const options = { connectionStateRecovery: {} };
const stateOf = ({ worker, id }) => worker.run(({ socketOf }, id) => {
  const { data, rooms, recovered } = socketOf(id);
  return { id, data, rooms, recovered };
}, id);

/** Gives the socket data and a room that only recovery can bring back. Returns the state that it must have then. */
async function equip({ worker, id, socket }) {
  const data = { user: `user of ${id}`, since: new Date(0), key: Buffer.from([1, 2]) };
  await worker.run(({ socketOf }, id, data) => {
    Object.assign(socketOf(id).data, data);
    socketOf(id).join('feed');
  }, id, data);
  await worker.synced();
  // Otherwise the client itself may repeat an event; see "Special cases" in docs/reference/recovery.md.
  socket.io.on('reconnect_attempt', () => { socket.receiveBuffer.length = 0; });
  return { id, data, rooms: new Set([id, 'feed']), recovered: true };
}

/** A proxy whose `cut` closes its connections to the client, and with `isHalfOpen` leaves those to the server open. */
async function startProxy(stage, port, isHalfOpen) {
  const pairs = [];
  const server = net.createServer((front) => {
    const back = new net.Socket();
    for (const end of [front, back]) {
      end.on('error', () => {});
      stage.after(() => end.destroy());
    }
    front.once('data', (request) => {
      back.connect(stickyPortOf(request) ?? port, '127.0.0.1').write(request);
      front.pipe(back).pipe(front);
    });
    pairs.push([front, back]);
  }).listen(0, '127.0.0.1');
  stage.after(() => server.close());
  await once(server, 'listening');
  function cut() {
    for (const [front, back] of pairs.splice(0)) {
      front.unpipe().destroy();
      if (!isHalfOpen) back.destroy();
    }
  }
  return { port: server.address().port, cut };
}

for (const [name, { isHalfOpen, msgpack }] of Object.entries({
  'after a closed connection': {},
  'while its old connection is half-open': { isHalfOpen: true },
  'with msgpack': { msgpack: true },
})) {
  // Socket.IO saves a session only when it notices the disconnect.
  const register = isHalfOpen ? itOnGossamer : test;
  register(`a client recovers on another worker ${name}`, staged(async (stage) => {
    const app = await stage.app({ workers: 3, options, msgpack });
    const proxy = await startProxy(stage, app.port, isHalfOpen);
    const client = await app.client({ port: proxy.port, reconnection: false });
    const state = await equip(client);
    const sent = app.workers.map(() => []);
    const send = () => each(app.workers, async (worker, i) => {
      for (const [room, value] of [['feed', sent[i].length], [state.id, Buffer.from([sent[i].length])]]) {
        sent[i].push(value);
        await worker.emit(room, `from ${i}`, value);
      }
      if (isControl) await worker.synced();
    });
    const hasSocket = (worker) => worker.run(({ socketOf }, id) => Boolean(socketOf(id)), state.id);
    await barrier(app.workers, [client]);
    for (let round = 1, moves = 0; moves < 2; round++) {
      assert.ok(round < 30, 'the client always returns to the same worker');
      const old = client.worker;
      state.data.round = await old.run(({ socketOf }, id, round) => (socketOf(id).data.round = round), state.id, round);
      proxy.cut();
      await waitFor(async () => client.socket.disconnected && (isHalfOpen || !await hasSocket(old)), 'the disconnect');
      await send();
      await app.shiftRoundRobin();
      assert.equal(await hasSocket(old), Boolean(isHalfOpen));
      client.socket.connect();
      await client.connected(round + 1);
      assert.deepEqual(await stateOf(client), state);
      await send();
      await barrier(app.workers, [client]);
      assert.deepEqual(sent.map((_, i) => client.got(`from ${i}`)), sent);
      assert.deepEqual(await old.fetchIds('feed'), [state.id]);
      if (client.worker !== old) moves++;
    }
    await assertNoGaps(app.workers);
  }));
}

// Socket.IO saves no session at a signal. After io.close() it does, but the exit may come before Redis has the last events.
for (const [name, closesOnSignal] of [['SIGTERM without a handler', false], ['io.close()', true]]) {
  itOnGossamer(`clients lose nothing while each worker restarts by ${name}`, staged(async (stage) => {
    const app = await stage.app({ workers: 3, options, closesOnSignal });
    const clients = await app.audience();
    const states = await each(clients, equip);
    const problems = [];
    for (const { socket } of clients) {
      for (const event of ['disconnect', 'connect_error']) socket.on(event, (reason) => problems.push(String(reason)));
    }
    const counts = new Map();
    const send = (worker) => {
      const number = counts.get(worker.pid) ?? 0;
      counts.set(worker.pid, number + 1);
      return worker.emit('feed', `from ${worker.pid}`, number);
    };
    for (const worker of app.workers) {
      const others = app.workers.filter((one) => one !== worker);
      const traffic = new Loops(stage).repeat('broadcasts', () => each(others, send));
      const connects = clients.map((client) => client.connects.length + Number(client.worker === worker));
      await traffic.advances(3);
      await send(worker);
      await app.replace(worker, 'SIGTERM');
      await app.process.says(`worker ${worker.pid} has ended with ${closesOnSignal ? 0 : 'SIGTERM'}`);
      await linked(app.workers);
      await each(clients, (client, i) => client.connected(connects[i]));
      await traffic.advances(3);
      await traffic.stop();
      assert.doesNotMatch(problems.join(), /timeout/, 'a request has got no answer');
      for (const { connects: recovered, socket } of clients) {
        assert.ok(recovered.slice(1).every(Boolean), `a client on ${socket.io.engine.transport.name} has not recovered`);
      }
      await assertNoGaps(app.workers);
    }
    assert.deepEqual(await each(clients, stateOf), states);
    await barrier(app.workers, clients);
    for (const [pid, count] of counts) await each(clients, (client) => client.gets(`from ${pid}`, range(count)));
  }));
}

test('after kill -9 of its worker, a client gets a new session', staged(async (stage) => {
  const app = await stage.app({ workers: 2, options });
  const [victim, bystander] = await app.spread(websocket);
  const [{ id }] = await each([victim, bystander], equip);
  await barrier(app.workers, [victim]);
  await app.replace(victim.worker, 'SIGKILL');
  await victim.connected(2);
  assert.notEqual(victim.id, id);
  assert.deepEqual(await stateOf(victim), { id: victim.id, data: {}, rooms: new Set([victim.id]), recovered: false });
  assert.deepEqual([victim.connects, bystander.connects], [[false, false], [false]]);
}));

// Socket.IO with Redis gives such a client two sockets.
itOnGossamer('a client that repeats its CONNECT while its session is claimed gets one socket', staged(async (stage) => {
  const app = await stage.app({ workers: 2, options });
  const client = await app.client(polling);
  const state = await equip(client);
  await barrier(app.workers, [client]);
  client.repeatConnects();
  client.socket.io.engine.close();
  await client.connected(2);
  await client.worker.synced();
  await barrier(app.workers, [client]);
  assert.deepEqual(await stateOf(client), state);
  assert.deepEqual(await client.worker.fetchIds([]), [state.id]);
  assert.deepEqual(client.connects, [false, true]);
}));

describe('middleware at a recovery', () => {
  /**
   * Two workers, and a member of the room `feed` that has left the first one. Their middleware notes `socket.recovered`, and
   * then waits for the scope's `decide`. With `attaches`, they have no preload.
   */
  async function withAwayClient(stage, connectionStateRecovery, attaches) {
    const deployment = await Deployment.start(stage, { isOrdinary: attaches });
    const workers = await each(range(2), () => deployment.fork());
    if (attaches) await each(workers, (worker) => worker.run(({ load }) => void load()));
    await each(workers, (worker) => serve(worker, { options: { connectionStateRecovery }, usesStreams: true, attaches }));
    await united(workers);
    const [client] = await deployment.spread([workers[0]], { auth: { rooms: ['feed'] } });
    await welcome(client, {});
    await goAway(client);
    await each(workers, (worker) => worker.run((scope) => {
      scope.decide = (next) => next();
      scope.io.use((socket, next) => {
        scope.notes.push(socket.recovered);
        scope.decide(next);
      });
    }));
    return { client, workers };
  }
  const checksAt = (worker) => worker.run(({ notes }) => notes.splice(0));
  /** Returns when the other worker has all that this one has sent. */
  const confirm = (worker) => worker.run(({ io }) => io.fetchSockets().then(() => {}));

  /** Connects the client to the worker, whose middleware leaves its `next` in the scope's `waiting`. */
  async function awaitMiddleware(client, worker) {
    await worker.run((scope) => {
      scope.waiting ??= [];
      scope.decide = (next) => scope.waiting.push(next);
    });
    client.agent.destroy();
    client.agent.worker = worker;
    client.socket.connect();
    assert.deepEqual(await worker.takeNotes(1), [true]);
  }
  const admit = (worker) => worker.run(({ waiting }) => waiting.splice(0).forEach((next) => next()));

  for (const [way, attaches] of [['the preload', false], ['attach()', true]]) {
    itOnGossamer(`runs by default in each process but the one that has saved the session, with ${way}`, staged(async (stage) => {
      const { client, workers: [first, second] } = await withAwayClient(stage, {}, attaches);
      for (const [worker, checks] of [[first, []], [second, [true]], [second, []], [first, [true]]]) {
        assert.deepEqual([await comeBack(client, worker), await checksAt(worker)], [true, checks]);
        await goAway(client);
      }
    }));

    for (const skipMiddlewares of [true, false]) {
      const register = attaches ? itOnGossamer : test;
      register(`follows skipMiddlewares: ${skipMiddlewares}, with ${way}`, staged(async (stage) => {
        const { client, workers: [, second] } = await withAwayClient(stage, { skipMiddlewares }, attaches);
        assert.deepEqual([await comeBack(client, second), await checksAt(second)], [true, skipMiddlewares ? [] : [true]]);
      }));
    }
  }

  // Socket.IO sends the missed events before the middleware.
  itOnGossamer('gives a client that it refuses no event and no room', staged(async (stage) => {
    const { client, workers: [first, second] } = await withAwayClient(stage, {});
    await first.emit('feed', 'secret', 1);
    await awaitMiddleware(client, second);
    await second.emit('feed', 'secret', 2);
    const refusal = once(client.socket, 'connect_error');
    await second.run(({ waiting }) => waiting.pop()(new Error('banned')));
    assert.equal((await refusal)[0].message, 'banned');
    assert.deepEqual([client.socket.receiveBuffer, client.got('secret')], [[], []]);
    assert.deepEqual(await second.run(({ io }) => [...io.sockets.adapter.rooms.keys()]), []);
    assert.deepEqual(await first.fetchIds('feed'), []);
  }));

  itOnGossamer('loses no event and no join while it is slow', staged(async (stage) => {
    const { client, workers: [first, second] } = await withAwayClient(stage, {});
    await first.emit('feed', 'news', 'while away');
    await awaitMiddleware(client, second);
    for (const [i, worker] of [first, second].entries()) {
      await worker.run(({ io }, room) => {
        io.in('feed').socketsJoin(room);
        io.to(room).emit('news', room);
      }, `room ${i}`);
      await confirm(worker);
    }
    await admit(second);
    await client.connected(2);
    for (const room of ['room 0', 'room 1']) await first.emit(room, 'news', `later in ${room}`);
    await client.gets('news', ['while away', 'room 0', 'room 1', 'later in room 0', 'later in room 1']);
    assert.deepEqual((await stateOf(client)).rooms, new Set([client.id, 'feed', 'room 0', 'room 1']));
    assert.deepEqual(client.connects, [false, true]);
  }));

  itOnGossamer('gives a client nothing that loses a room while it is slow', staged(async (stage) => {
    const { client, workers: [first, second] } = await withAwayClient(stage, {});
    await awaitMiddleware(client, second);
    await first.run(({ io }) => {
      io.socketsLeave('feed');
      io.to('feed').emit('secret', 1);
    });
    await confirm(first);
    await admit(second);
    await waitFor(() => client.socket.io.engine.readyState === 'closed', 'the close');
    assert.deepEqual([client.connects, client.socket.receiveBuffer, client.got('secret')], [[false], [], []]);
  }));

  // Socket.IO cleans up by the id, which both sockets have.
  itOnGossamer('takes no room from the next socket of a client that has not waited for it', staged(async (stage) => {
    const { client, workers: [first, second] } = await withAwayClient(stage, {});
    await awaitMiddleware(client, second);
    client.socket.io.engine.close();
    await waitFor(() => second.run(({ io }) => io.engine.clientsCount === 0), 'the end of the first attempt');
    await awaitMiddleware(client, second);
    await admit(second);
    await client.connected(2);
    assert.deepEqual(await stateOf(client), { id: client.id, data: {}, rooms: new Set([client.id, 'feed']), recovered: true });
    await first.emit('feed', 'news', 1);
    await client.gets('news', [1]);
  }));
});
