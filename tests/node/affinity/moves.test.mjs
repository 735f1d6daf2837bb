// An event whose key is held elsewhere moves its socket, and the client notices nothing.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { oldReleases } from '../../clients/lib/deps.mjs';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { assertBroadcasts, assertRequests, barrier, each, idsOf, polling, range, websocket } from '../cluster/lib.mjs';
import {
  costlyLayouts, disconnected, keyAt, layouts, metricBecomes, next, recorded, release, sharing, transports,
} from './lib.mjs';

const ask = (socket, ...event) =>
  within(patience_ms, new Promise((resolve) => { socket.emit(...event, resolve); }), `the ack of ${event[0]}`);
const arrival = ({ pid }) => [[pid, 'middleware'], [pid, 'connection']];
const departure = ({ pid }) => [pid, 'disconnect', 'moved'];

/** The bytes that a process has sent on its open TCP connections. */
const tcpBytesOf = (pid) => execFileSync('ss', ['-tinpOH'], { encoding: 'utf8', maxBuffer: Infinity }).split('\n')
  .filter((line) => line.includes(`pid=${pid},`)).reduce((sum, line) => sum + Number(/bytes_sent:(\d+)/.exec(line)?.[1] ?? 0), 0);

/** Sends a burst that visits each key twice, and checks the order of the events, of the answers and of the acks. */
async function assertBurst(client, keys) {
  const moves = range(20 * keys.length).map((number) => (number % 4 ? number : { number, bytes: randomBytes(100) }));
  const counts = await each(moves, (move, index) => client.ask('play', keys[Math.floor(index / 10) % keys.length], move));
  assert.deepEqual(counts, moves.map((_, index) => index % 10 + (index < moves.length / 2 ? 1 : 11)));
  await client.gets('played', moves);
  assert.deepEqual([client.connects.length, client.disconnects], [1, []]);
}

/** The cases that run with each parser. */
function addCommonCases(shared) {
  for (const [name, transport] of transports) {
    it(`a socket moves on and back with its id, on ${name}`, shared(async (arena, front, second, third) => {
      const client = await arena.connect(front, transport);
      const expected = arrival(front);
      for (const [origin, holder] of [[front, second], [second, third], [third, front], [front, second]]) {
        const key = await keyAt(holder);
        client.socket.emit('note', 'before').emit('join', key).emit('note', 'after');
        assert.equal(await client.ask('worker'), holder.pid);
        expected.push([origin.pid, 'note', 'before'], departure(origin),
          ...arrival(holder), [holder.pid, 'join'], [holder.pid, 'note', 'after']);
      }
      assert.deepEqual(await arena.history(client.id), expected);
      assert.deepEqual([client.connects.length, client.disconnects], [1, []]);
    }));

    it(`a burst with binary events keeps its order through moves, on ${name}`, shared(async (arena, front, ...others) => {
      const client = await arena.connect(front, transport);
      await assertBurst(client, await each([...others, front], (worker) => keyAt(worker)));
      const large = [randomBytes(300_000), '€'.repeat(50_000), Buffer.alloc(0)];
      assert.equal(await client.ask('play', await keyAt(others[0]), large), 1);
      assert.deepEqual(await client.ask('echo', large), large);
    }));
  }

  it('each namespace of a connection has its own holder', shared(async (arena, front, second, third) => {
    const { socket: main } = await arena.connect(front);
    const [side, game] = [main.io.socket('/side'), main.io.socket(`/game-${await keyAt(third)}`)];
    const assertPlaces = async (sockets, workers) =>
      assert.deepEqual(await each(sockets, (socket) => ask(socket, 'worker')), workers.map(({ pid }) => pid));
    side.emit('join', await keyAt(second));
    await assertPlaces([main, side, game], [front, second, third]);
    main.emit('join', await keyAt(second));
    await assertPlaces([main, side, game], [second, second, third]);
    const ids = [main.id, side.id, game.id];
    side.close();
    assert.deepEqual(await recorded(second, ids[1], 'disconnect'), ['client namespace disconnect']);
    // Until it has another key, the namespace may stay with its last holder.
    assert.ok([front.pid, second.pid].includes(await ask(side.connect(), 'worker')));
    side.emit('join', await keyAt(front));
    await assertPlaces([main, side, game], [second, front, third]);
    main.io.engine.close();
    assert.deepEqual(await recorded(second, ids[0], 'disconnect'), ['transport close']);
    assert.deepEqual(await recorded(third, ids[2], 'disconnect'), ['transport close']);
  }));

  it('all workers reach a moved socket by its id and its rooms, and get its acks', shared(async (arena, ...workers) => {
    const clients = await each(transports, ([, transport], index) =>
      arena.guest(workers[index], workers[(index + 1) % 3], transport));
    await assertBroadcasts(workers, clients);
    await assertRequests(workers, clients, idsOf(clients));
    await assertRequests(workers, clients, clients.map(({ key }) => key));
    for (const worker of workers) await worker.run(({ io }, id) => io.except(id).emit('secret', 1), clients[0].id);
    await barrier(workers, clients);
    assert.deepEqual(clients.map((client) => client.got('secret').length), [0, 3, 3]);
    await workers[0].run(({ io }, ids) => io.in(ids).disconnectSockets(), idsOf(clients));
    for (const client of clients) assert.equal(await disconnected(client), 'io server disconnect');
  }));

  it('the latest login is repeated at each holder, and ends before the event', shared(async (arena, front, ...others) => {
    const client = await arena.connect(front);
    let ackCount = 0;
    client.socket.io.on('packet', ({ type }) => { if (type === 3) ackCount++; });
    await client.ask('login', 'nobody');
    await client.ask('login', 'ann');
    for (const holder of [...others, front]) {
      client.socket.emit('colour', Buffer.from(`for ${holder.pid}`)).emit('note', 'once');
      const pid = await client.ask('join', await keyAt(holder));
      assert.deepEqual((await arena.history(client.id)).slice(-5),
        [...arrival(holder), [pid, 'login', 'ann'], [pid, 'colour', Buffer.from(`for ${pid}`)], [pid, 'join', 'ann']]);
    }
    assert.equal(ackCount, 5);
  }));
}

for (const [place, layout] of layouts) {
  describe(`moves ${place}`, () => {
    const shared = sharing({ ...layout, options: { allowEIO3: true } });
    addCommonCases(shared);

    it("a guest's packets use the cluster's link only between hosts", shared(async (arena, front, holder) => {
      const [guest, value] = [await arena.guest(front, holder), randomBytes(900_000)];
      await waitFor(async () => {
        const oldBytes = tcpBytesOf(holder.child());
        for (const answer of await each(range(4), () => guest.ask('echo', value))) assert.ok(value.equals(answer));
        return tcpBytesOf(holder.child()) - oldBytes > value.length === Boolean(layout.hasHosts);
      }, 'the expected way of the packets');
    }));

    it('a socket moves before and during its upgrade', shared(async (arena, front, ...others) => {
      for (const moment of ['open', 'upgrading']) {
        const keys = await each(others, (worker) => keyAt(worker));
        const client = arena.open(front, { transports: undefined });
        await next(client.socket.io.engine, moment);
        await assertBurst(client, keys);
        assert.equal((await client.connected()).worker, others[1]);
      }
    }));

    it('a socket that a handshake or CONNECT has placed moves to another key', shared(async (arena, front, second, third) => {
      for (const part of ['query', 'auth']) {
        for (const [, transport] of transports) {
          const client = await arena.connect(front, { ...transport, [part]: { game: await keyAt(second) } });
          assert.equal(client.worker, second);
          for (const holder of [third, front, second]) assert.equal(await client.ask('join', await keyAt(holder)), holder.pid);
        }
      }
    }));

    it('rooms and data begin anew after a move, and stay for a key of the same worker', shared(async (arena, front, holder) => {
      const client = await arena.connect(front);
      const stateAt = (worker) => worker.run(({ socketOf }, id) => [[...socketOf(id).rooms], socketOf(id).data], client.id);
      const [near, far] = await each([front, holder], (worker) => keyAt(worker));
      await front.run(({ socketOf }, id) => { socketOf(id).data.score = 3; }, client.id);
      await client.ask('join', near);
      assert.deepEqual(await stateAt(front), [[client.id, near], { score: 3 }]);
      await client.ask('join', far);
      assert.deepEqual(await stateAt(holder), [[client.id, far], {}]);
      assert.deepEqual(await holder.fetchIds(near), []);
      assert.equal(await front.run(({ io }, id) => io.sockets.sockets.has(id), client.id), false);
    }));

    it('the event waits for a listener that is added late, but not for ever', shared(async (arena, front, second, third) => {
      const client = await arena.connect(front);
      assert.equal(await client.ask('late', await keyAt(second)), second.pid);
      client.socket.emit('unheard', await keyAt(third));
      assert.equal(await client.ask('worker'), third.pid);
    }));

    it('a handler that still runs at the old worker can answer after the move', shared(async (arena, front, ...others) => {
      const client = await arena.connect(front);
      for (const [origin, holder] of [[front, others[0]], others]) {
        const key = await keyAt(holder);
        assert.deepEqual(await Promise.all([client.ask('login', 'ann'), client.ask('join', key)]), [origin.pid, holder.pid]);
      }
    }));

    it("a late ack for the old socket does not answer the holder's question", shared(async (arena, front, holder) => {
      // Socket.IO numbers the acks of each namespace from zero, so a new namespace has the same numbers on both workers.
      const client = await arena.connect(front, { namespace: `/game-${await keyAt(front)}` });
      const question = (worker) => Promise.all([next(client.socket, 'question'), worker.run(({ io, record }, nsp, id) => {
        io.of(nsp).sockets.get(id).emit('question', (answer) => record(id, 'answer', answer));
      }, client.socket.nsp, client.id)]);
      const [oldAck] = await question(front);
      await client.ask('join', await keyAt(holder));
      const [newAck] = await question(holder);
      oldAck('old');
      newAck('new');
      assert.deepEqual(await recorded(holder, client.id, 'answer'), ['new']);
    }));

    for (const check of ['allowRequest', 'engine', 'middleware']) {
      it(`the holder's check '${check}' refuses a handshake, a CONNECT and a move`, shared(async (arena, front, holder) => {
        const [game, extraHeaders] = [await keyAt(holder), { 'x-refuse': `${check} ${holder.pid}` }];
        const error = await arena.refusal(front, { ...polling, extraHeaders, query: { game } });
        if (check === 'middleware') {
          for (const { message, data } of [error, await arena.refusal(front, { extraHeaders, auth: { game } })]) {
            assert.deepEqual([message, data], ['not welcome', { pid: holder.pid }]);
          }
        } else {
          assert.equal(error.description, check === 'engine' ? 400 : 403);
          const { socket, connects } = arena.open(front, { extraHeaders, auth: { game } });
          await waitFor(() => !socket.active || socket.io.engine.readyState === 'closed', 'the refusal');
          assert.deepEqual(connects, []);
        }
        const client = await arena.connect(front, { extraHeaders });
        const { id } = client;
        client.socket.emit('join', game).emit('note', 'after');
        await disconnected(client);
        assert.deepEqual(await arena.history(id),
          [...arrival(front), departure(front), ...check === 'middleware' ? [[holder.pid, 'middleware']] : []]);
      }));
    }

    it('the events of a client that closes at once still reach the holder', shared(async (arena, front, holder) => {
      for (const [, transport] of transports) {
        const [key, { socket, id }] = [await keyAt(holder), await arena.connect(front, transport)];
        socket.emit('join', key).emit('note', 'last').close();
        await recorded(holder, id, 'disconnect');
        assert.deepEqual((await arena.history(id)).slice(-3),
          [[holder.pid, 'join'], [holder.pid, 'note', 'last'], [holder.pid, 'disconnect', 'client namespace disconnect']]);
      }
    }));

    it('the last event of a holder that disconnects or closes reaches the client', shared(async (arena, front, holder) => {
      for (const [, transport] of transports) {
        const [leaver, guest] = [await arena.connect(front, transport), await arena.guest(front, holder, transport)];
        const side = guest.socket.io.socket('/side');
        await ask(side, 'worker');
        leaver.socket.emit('quit', guest.key);
        await holder.run(({ socketOf }, id) => {
          socketOf(id).emit('farewell', process.pid);
          socketOf(id).disconnect(true);
        }, guest.id);
        for (const client of [leaver, guest]) {
          assert.deepEqual([await disconnected(client), client.got('farewell')], ['io server disconnect', [holder.pid]]);
        }
        await waitFor(() => side.disconnected, 'the end of the whole connection');
      }
    }));

    it('a 2.x client moves in both of its namespaces', shared(async (arena, front, ...others) => {
      for (const options of [polling, websocket, {}]) {
        const main = oldReleases[0].io(`http://127.0.0.1:${front.port}`, { forceNew: true, reconnection: false, ...options });
        arena.stage.after(() => main.io.close());
        await next(main, 'connect');
        const game = main.io.socket(`/game-${await keyAt(others[1])}`);
        assert.equal(await ask(game, 'worker'), others[1].pid);
        let connectCount = 0;
        for (const socket of [main, game]) {
          socket.on('connect', () => connectCount++);
          for (const holder of [...others, front]) {
            assert.equal(await ask(socket, 'join', await keyAt(holder)), holder.pid);
            assert.deepEqual(await ask(socket, 'echo', ['€', Buffer.from([0, 255])]), ['€', Buffer.from([0, 255])]);
            await recorded(holder, socket.id, 'join');
            assert.deepEqual(await front.fetchIds(main.id), [main.id]);
          }
        }
        assert.equal(connectCount, 0);
        main.io.close();
      }
    }));

    it('no socket or session is left of clients that vanish during their moves', shared(async (arena, front, ...others) => {
      const keys = await each(others, (worker) => keyAt(worker));
      await each(range(8), async (lastMove) => {
        const { socket } = await arena.connect(front);
        socket.on('played', (move) => move === lastMove && socket.io.engine.transport.ws.terminate());
        for (const move of range(10)) socket.emit('play', keys[move % 2], move);
        await next(socket, 'disconnect');
      });
      const isEmpty = ({ io }) => io.sockets.sockets.size === 0;
      await each(arena.workers, (worker) => waitFor(() => worker.run(isEmpty), 'the end of all sockets'));
      await metricBecomes(0, arena.workers, 'guests');
    }));
  });
}

for (const [place, layout] of costlyLayouts) {
  describe(`moves with msgpack and compression ${place}`, () => {
    const shared = sharing({ ...layout, msgpack: true, options: { perMessageDeflate: { threshold: 100 } } });
    addCommonCases(shared);
  });

  describe(`moves with recovery ${place}`, () => {
    const shared = sharing({ ...layout, options: { connectionStateRecovery: {} } });

    /** Cuts the connection, sends an event to the key's room, and connects the client at `front`. */
    async function interrupt(client, key, holder, front, whileAway) {
      const { socket, id } = client;
      await barrier([holder], [client]);
      socket.io.engine.close();
      await waitFor(() => socket.disconnected && holder.run(({ socketOf }, id) => !socketOf(id), id), 'the disconnect');
      await whileAway?.();
      await holder.emit(key, 'missed', front.pid);
      socket.io.uri = `http://127.0.0.1:${front.port}`;
      socket.connect();
      await client.connected(client.connects.length + 1);
    }

    for (const part of ['query', 'auth', 'event']) {
      it(`a session with a key in its ${part} recovers at the holder, from any front`, shared(async (arena, ...workers) => {
        const holder = workers[1];
        for (const origin of workers.slice(0, 2)) {
          const game = await keyAt(holder);
          const client = await arena.connect(origin, part === 'event' ? {} : { [part]: { game } });
          const { id } = client;
          await client.ask('join', game);
          for (const front of workers) {
            await interrupt(client, game, holder, front);
            assert.deepEqual([client.socket.recovered, client.id, client.worker.pid], [true, id, holder.pid]);
          }
          await client.gets('missed', workers.map(({ pid }) => pid));
        }
      }));
    }

    it('a returning session does not claim a key that was released', shared(async (arena, front, holder) => {
      const [early, late] = [await arena.guest(front, holder), await arena.guest(front, holder)];
      await release(holder, early.key);
      await interrupt(early, early.key, holder, front);
      await interrupt(late, late.key, holder, front, () => release(holder, late.key));
      assert.deepEqual([early.socket.recovered, late.socket.recovered], [true, false]);
      for (const { key } of [early, late]) await waitFor(async () => (await arena.holdersOf(key)).length === 0, 'the free key');
    }));

    it('a recovered socket still has the events to repeat', shared(async (arena, front, first, second) => {
      const client = await arena.guest(front, first);
      await client.ask('login', 'ann');
      await interrupt(client, client.key, first, second);
      assert.equal(await client.ask('join', await keyAt(second)), second.pid);
      assert.deepEqual([client.socket.recovered, await recorded(second, client.id, 'join')], [true, ['ann']]);
    }));

    it('a recovered socket moves on, and gets no event twice', shared(async (arena, front, holder) => {
      const [key, client] = [await keyAt(front), await arena.connect(front)];
      await client.ask('join', key);
      await interrupt(client, key, front, front);
      for (const worker of [holder, front]) assert.equal(await client.ask('join', await keyAt(worker)), worker.pid);
      await barrier(arena.workers, [client]);
      assert.deepEqual([client.connects, client.got('missed'), await front.fetchIds(key)], [[false, true], [front.pid], []]);
    }));
  });
}
