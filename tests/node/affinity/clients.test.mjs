// A client is one client, wherever its socket is: commands, acks, data and cookies follow it through its moves.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Emitter } from '@socket.io/redis-emitter';
import { createClient } from 'redis';
import { oldReleases } from '../../clients/lib/deps.mjs';
import { temporaryFolder } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { barrier, each, polling, range, staged, websocket } from '../cluster/lib.mjs';
import { Arena, alone, atGate, disconnected, keyAt, newKey, next, recorded, sharing } from './lib.mjs';

const kicked = 'io server disconnect';
const stages = ['disconnect', 'handshake', 'middleware', 'repeat'];

/** Runs in a worker. A client's user is also its room, and `stopAt` makes its move wait at a stage. */
const equip = ({ io, gate, hooks, record }) => {
  if (hooks.stops) return;
  hooks.stops = new Set();
  const pass = (stage, { headers }) => hooks.stops.delete(stage + headers['x-user']) && gate(headers['x-user']).opened;
  io.engine.use(async (request, _, proceed) => proceed(void await pass('handshake', request)));
  io.use(async ({ request, handshake, id, data }, proceed) => {
    record(id, 'data', { ...data });
    await pass('middleware', request);
    if (handshake.auth.gate) await gate(handshake.auth.gate).opened;
    proceed(handshake.auth.fails ? new Error('not welcome') : undefined);
  });
  io.on('connection', (socket) => {
    const user = socket.request.headers['x-user'];
    hooks[socket.id] ??= socket;
    if (socket.handshake.auth.isExclusive) io.in(user).disconnectSockets(true);
    socket.join([user, 'members']);
    socket.on('rooms', (ack) => ack([...socket.rooms]));
    socket.on('colour', () => pass('repeat', socket.request));
    socket.on('disconnect', () => pass('disconnect', socket.request));
  });
};

async function connectUser(arena, front, options) {
  await each(arena.workers, (worker) => worker.run(equip));
  const user = newKey();
  const client = await arena.connect(front, { extraHeaders: { 'x-user': user }, ...options });
  client.socket.emit('colour', 'red');
  await client.ask('worker');
  return Object.assign(client, { user });
}

/** Starts a move, and returns when it waits at the stage. */
async function stopAt(stage, client, origin, holder) {
  const worker = stage === 'disconnect' ? origin : holder;
  await worker.run(({ hooks }, name) => void hooks.stops.add(name), stage + client.user);
  client.socket.emit('join', await keyAt(holder));
  await atGate(worker, client.user);
}

/** Returns when all workers have the command. */
const command = (worker, rooms, method, argument) => worker.run(async ({ io }, rooms, method, argument) => {
  io.in(rooms)[method](argument);
  await io.fetchSockets();
}, rooms, method, argument);

const moveTo = async (client, holder) => assert.equal(await client.ask('join', await keyAt(holder)), holder.pid);
const closed = ({ socket }) => waitFor(() => socket.io.engine.readyState === 'closed', 'the end of the connection');

function addCommandCases(shared) {
  for (const [stageIndex, stage] of stages.entries()) {
    for (const isSecond of [false, true]) {
      it(`commands reach a socket in the ${stage} of a move ${isSecond ? 'back' : 'away'}`, shared(async (arena, ...workers) => {
        const [origin, holder] = isSecond ? [workers[1], workers[0]] : workers;
        for (const [index, sender] of workers.entries()) {
          const commandDuringMove = async (...commands) => {
            const client = await connectUser(arena, workers[0]);
            if (isSecond) await moveTo(client, origin);
            const { id, user } = client;
            await stopAt(stage, client, origin, holder);
            for (const one of commands) await command(sender, [[id], [user], []][(stageIndex + index) % 3], ...one);
            await arena.openGate(user);
            return [client, id];
          };
          const [member] = await commandDuringMove(['socketsJoin', ['a', 'b']], ['socketsLeave', ['b', 'members']]);
          assert.deepEqual((await member.ask('rooms')).filter((room) => ['a', 'b', 'members'].includes(room)), ['a']);
          const [client, id] = await commandDuringMove(['disconnectSockets', index > 0]);
          assert.equal(await disconnected(client), kicked);
          assert.equal((await recorded(holder, id, 'disconnect', 1 + isSecond)).at(-1), 'server namespace disconnect');
          assert.deepEqual(await recorded(holder, id, 'join', 0), []);
        }
      }));
    }
  }

  it('a kick with a close reaches a socket that is admitted after it', shared(async (arena, front, holder) => {
    const [key, client] = [await keyAt(holder), await connectUser(arena, front)];
    await holder.run(({ io, hooks, record }, key, user) => {
      hooks.stops.add(`handshake${user}`);
      io.of(`/${key}`).on('connection', (socket) => socket.on('disconnect', (reason) => record(key, 'disconnect', reason)));
    }, key, client.user);
    client.socket.io.socket(`/${key}`, { auth: { game: key } });
    await atGate(holder, client.user);
    await command(front, client.id, 'disconnectSockets', true);
    await closed(client);
    await arena.openGate(client.user);
    assert.deepEqual(await recorded(holder, key, 'disconnect'), ['server namespace disconnect']);
  }));

  it('no kick is lost in a race with moves', shared(async (arena, ...workers) => {
    const keys = await each(workers, (worker) => keyAt(worker));
    await each(range(18), async (number) => {
      const client = await connectUser(arena, workers[0]);
      for (const move of range(12)) client.socket.emit('play', keys[move % 3], move);
      await waitFor(() => client.got('played').length >= number / 3, 'some moves');
      await command(workers[number % 3], client.user, 'disconnectSockets', true);
      assert.equal(await disconnected(client), kicked);
    });
  }));

  it("the commands of a move's own handlers spare its socket", shared(async (arena, front, ...others) => {
    const client = await connectUser(arena, front, { auth: { isExclusive: true } });
    for (const holder of [...others, front]) await moveTo(client, holder);
    await stopAt('middleware', client, front, others[0]);
    await command(others[0], client.user, 'disconnectSockets', true);
    await arena.openGate(client.user);
    assert.equal(await disconnected(client), kicked);
  }));
}

function addCommonCases(shared) {
  it('a kick with a close disconnects all namespaces, on all workers', shared(async (arena, ...workers) => {
    for (const [index, kicker] of workers.entries()) {
      const client = await arena.connect(workers[0], index === 1 ? polling : websocket);
      const sockets = ['/', '/side', `/game-${await keyAt(workers[2])}`].map((name) => client.socket.io.socket(name));
      sockets[1].emit('join', await keyAt(workers[1]));
      await each(sockets, (socket) => socket.emitWithAck('worker'));
      const [ids, reasons] = [sockets.map(({ id }) => id), each(sockets, (socket) => next(socket, 'disconnect'))];
      await kicker.run(({ io }, nsp, id) => io.of(nsp).in(id).disconnectSockets(true), sockets[index].nsp, ids[index]);
      assert.deepEqual(await reasons, [kicked, kicked, kicked]);
      for (const [i, id] of ids.entries()) {
        assert.deepEqual(await recorded(workers[i], id, 'disconnect'), ['server namespace disconnect']);
      }
    }
  }));

  it('a kick with a close reaches a socket whose admission the front has not read', shared(async (arena, front, holder) => {
    const [key, client] = [await keyAt(holder), await arena.connect(front)];
    await holder.run(({ io, gate }, key) => void io.of('/side').use(({ handshake }, admit) =>
      (handshake.auth.game === key ? gate(key).opened.then(admit) : admit())), key);
    const guest = client.socket.io.socket('/side', { auth: { game: key } });
    await atGate(holder, key);
    const unblock = await front.block({ args: [client.id], after: ({ socketOf }, id) => {
      queueMicrotask(() => process.nextTick(() => socketOf(id).disconnect(true))); // This runs right after the block.
    } });
    await Promise.all([next(guest, 'connect'), holder.run(({ gate }, key) => gate(key).open(), key)]);
    const { id } = guest;
    unblock();
    assert.deepEqual(await recorded(holder, id, 'disconnect'), ['server namespace disconnect']);
  }));

  it('each ack reaches its question, on each former worker', shared(async (arena, ...workers) => {
    const client = await arena.connect(workers[0]);
    for (const worker of [...workers, workers[0]]) {
      await moveTo(client, worker);
      await worker.run(({ socketOf, record }, id) => {
        socketOf(id).emit('question', (answer) => record(id, 'answer', [...answer]));
      }, client.id);
    }
    await waitFor(() => client.got('question').length === 4, 'the questions');
    for (const [index, ack] of client.got('question').entries()) ack(Buffer.from([index]));
    for (const [index, expected] of [[0, 3], [1], [2]].entries()) {
      assert.deepEqual((await recorded(workers[index], client.id, 'answer', expected.length)).flat().sort(), expected);
    }
  }));

  it('a broadcast gets the ack of a socket that has moved since', shared(async (arena, ...workers) => {
    const client = await arena.connect(workers[0]);
    await each(workers, (worker) => worker.run(({ io, record }, id) => {
      io.to(id).timeout(600_000).emit('question', process.pid, (failure, answers) => record(id, 'answer', [failure, answers]));
    }, client.id));
    await waitFor(() => client.events.length === 3, 'the questions');
    for (const holder of workers.slice(1)) await moveTo(client, holder);
    for (const [, pid, ack] of client.events) ack(pid);
    for (const worker of workers) assert.deepEqual(await recorded(worker, client.id, 'answer'), [[null, [worker.pid]]]);
  }));

  it('an old socket neither speaks to its client nor changes its successor', shared(async (arena, front, holder) => {
    const client = await connectUser(arena, front);
    for (const [index, worker] of [holder, front].entries()) {
      await moveTo(client, worker);
      await front.run(({ hooks, record }, id) => {
        hooks[id].emit('stale', 1);
        hooks[id].timeout(1).emit('stale', 2, (failure) => record(id, 'timeout', failure.message));
        hooks[id].disconnect(true).leave('members');
      }, client.id);
      await recorded(front, client.id, 'timeout', index + 1);
      await barrier(arena.workers, [client]);
      assert.deepEqual([client.got('stale'), (await client.ask('rooms')).includes('members')], [[], true]);
    }
  }));
}

describe('one client', () => {
  const shared = sharing({ options: { allowEIO3: true } });
  addCommandCases(shared);
  addCommonCases(shared);

  it('a 2.x client is kicked during its move, in both of its namespaces', shared(async (arena, front, holder, third) => {
    await each(arena.workers, (worker) => worker.run(equip));
    const user = newKey();
    const options = { forceNew: true, reconnection: false, extraHeaders: { 'x-user': user }, ...polling };
    const socket = oldReleases[0].io(`http://127.0.0.1:${front.port}`, options);
    arena.stage.after(() => socket.io.close());
    const sockets = [socket, socket.io.socket('/side')];
    await each(sockets, (one) => next(one, 'connect'));
    await stopAt('middleware', { socket, user }, front, holder);
    const reasons = each(sockets, (one) => next(one, 'disconnect'));
    await command(third, socket.id, 'disconnectSockets', true);
    await arena.openGate(user);
    assert.deepEqual(await reasons, [kicked, kicked]);
  }));

  it('a 2.x client cannot pass the rules by another spelling of its namespace', shared(async (arena, front, holder) => {
    const socket = oldReleases[0].io(`http://127.0.0.1:${front.port}`, { forceNew: true, reconnection: false });
    arena.stage.after(() => socket.io.close());
    await next(socket, 'connect');
    const { id } = socket;
    socket.io.engine.write(`2/#,["join","${await keyAt(holder)}"]`);
    await closed({ socket });
    assert.deepEqual(await recorded(front, id, 'join', 0), []);
  }));

  it('a guest learns why the transport has failed', shared(async (arena, front, holder) => {
    for (const transport of [polling, websocket]) {
      const { socket, id } = await arena.guest(front, holder, transport);
      await holder.run(({ socketOf, record }, id) => {
        socketOf(id).on('disconnect', (_, description) => record(id, 'cause', description?.message));
      }, id);
      socket.emit('note', 'x'.repeat(1_100_000));
      assert.match(String(await recorded(holder, id, 'cause')), /payload/);
    }
  }));

  it('two CONNECTs are pending at the holder, and the admitted one moves on', shared(async (arena, front, holder, third) => {
    await each(arena.workers, (worker) => worker.run(equip));
    const [game, good, bad] = [await keyAt(holder), newKey(), newKey()];
    const client = arena.open(front, { auth: { game, gate: good } });
    await atGate(holder, good);
    client.socket.io.engine.write(`0${JSON.stringify({ game, gate: bad, fails: true })}`);
    await atGate(holder, bad);
    client.socket.destroy = () => {}; // The client would give up at the first refusal.
    await Promise.all([next(client.socket, 'connect_error'), arena.openGate(bad)]);
    await arena.openGate(good);
    assert.equal((await client.connected()).worker, holder);
    await moveTo(client, third);
  }));

  it('a repeated event runs only at the holder of its own key', alone({ count: 2, affinity: { repeat: ['play'] } },
    async (arena, front, holder) => {
      const client = await arena.connect(front);
      await client.ask('play', await keyAt(front), 'first');
      await moveTo(client, holder);
      assert.equal(await holder.run(({ games }) => games.size), 0);
      await moveTo(client, front);
      assert.deepEqual(client.got('played'), ['first', 'first']);
    }));

  it("an emitter's commands reach a moving socket", staged(async (stage) => {
    const url = await stage.redis();
    const connection = createClient({ url, socket: { reconnectStrategy: false } }).on('error', () => {});
    await connection.connect();
    stage.after(() => connection.disconnect().catch(() => {}));
    const [emitter, arena] = [new Emitter(connection), await Arena.start(stage, { count: 2, env: { GOSSAMER_REDIS: url } })];
    const [front, holder] = arena.workers;
    const [client, witness] = [await connectUser(arena, front), await arena.connect(holder)];
    await stopAt('middleware', client, front, holder);
    emitter.in(client.user).socketsJoin('banned');
    emitter.in('banned').disconnectSockets(true);
    emitter.emit('done', true);
    await witness.gets('done', [true]);
    await arena.openGate(client.user);
    assert.equal(await disconnected(client), kicked);
  }));
});

describe('one client with msgpack and recovery between hosts', () => {
  const shared = sharing({ hasHosts: true, msgpack: true, options: { connectionStateRecovery: {} } });
  addCommandCases(shared);
  addCommonCases(shared);
});

describe('what a socket takes along', () => {
  const shared = sharing({ count: 2, affinity: { keepData: true, repeat: [] } });

  it("keepData sets the data before the holder's middleware, and a logout lasts", shared(async (arena, front, holder) => {
    const client = await connectUser(arena, front);
    for (const [user, worker] of [['ann', holder], [null, front]]) {
      const key = await keyAt(worker);
      await Promise.all([client.ask('login', user), client.ask('join', key)]);
      assert.deepEqual((await recorded(worker, client.id, 'data')).at(-1), { user });
    }
  }));

  it('data that cannot be copied closes the client, with a warning', shared(async (arena, front, holder) => {
    for (const problem of ['exceeds 1 MiB', 'cannot be copied']) {
      const client = await arena.connect(front);
      const { id } = client;
      await front.run(({ socketOf }, id, isLarge) => {
        socketOf(id).data = isLarge ? 'x'.repeat(2 << 20) : { toJSON() { throw new Error('secret'); } };
      }, id, problem.startsWith('exceeds'));
      client.socket.emit('join', await keyAt(holder));
      await closed(client);
      await front.app.process.says(`keepData is set and its socket.data ${problem}`);
      assert.deepEqual(await recorded(front, id, 'disconnect'), ['transport close']);
    }
  }));
});

describe('the repeated handshake', () => {
  const shared = sharing({ count: 2 });

  it('has the cookies that the first has set, replaced or deleted', shared(async (arena, front, holder) => {
    await each(arena.workers, (worker) => worker.run(({ io }) => void io.engine.on('initial_headers', (headers, request) => {
      if (request.headers['x-set']) headers['set-cookie'] = request.headers['x-set'].replace('PID', process.pid);
    })));
    for (const transport of [polling, websocket]) {
      for (const [line, expected] of [['b=PID', `a=1; b=${front.pid}`], ['a=2; Path=/', 'a=2'], ['a=; Max-Age=0', undefined]]) {
        const client = await arena.connect(front, { ...transport, extraHeaders: { cookie: 'a=1', 'x-set': line } });
        for (const worker of [holder, front]) {
          await moveTo(client, worker);
          assert.equal(await worker.run(({ socketOf }, id) => socketOf(id).handshake.headers.cookie, client.id), expected);
        }
      }
    }
  }));

  it('finds the express-session that the first has begun', shared(async (arena, front, holder) => {
    const folder = temporaryFolder();
    await each(arena.workers, (worker) => worker.run(({ io, fs }, folder) => {
      const session = process.mainModule.require('express-session');
      const store = Object.assign(new session.Store(), {
        get: (id, done) => done(null, fs.existsSync(`${folder}/${id}`) && JSON.parse(fs.readFileSync(`${folder}/${id}`))),
        set: (id, value, done) => done(fs.writeFileSync(`${folder}/${id}`, JSON.stringify(value))),
      });
      io.engine.use(session({ secret: 'test', resave: false, saveUninitialized: true, store }));
      // express-session stores a session when the response ends, and a WebSocket's handshake has no such end.
      io.use(({ request, handshake }, proceed) =>
        (handshake.query.transport === 'websocket' ? request.session.save(proceed) : proceed()));
    }, folder));
    for (const transport of [polling, websocket]) {
      const client = await arena.connect(front, transport);
      const sessionAt = (worker) => worker.run(({ socketOf }, id) => socketOf(id).request.session.id, client.id);
      const first = await sessionAt(front);
      await moveTo(client, holder);
      assert.equal(await sessionAt(holder), first);
    }
  }));

  it('causes one warning if the application closes the socket, and none for a kick', shared(async (arena, front, holder) => {
    await holder.run(({ gossamer, record }) => void gossamer.on('warning', ({ code, message }) => record(code, 'text', message)));
    for (const sender of [front, holder]) {
      const guest = await arena.guest(front, holder);
      await command(sender, guest.id, 'disconnectSockets', true);
      await disconnected(guest);
    }
    assert.deepEqual(await arena.history('closed_after_move'), []);
    for (const client of [await arena.connect(front), await arena.connect(front)]) {
      client.socket.emit('quit', await keyAt(holder));
      await disconnected(client);
    }
    const texts = await recorded(holder, 'closed_after_move', 'text');
    assert.deepEqual(texts.map((text) => text.includes('put the key into the handshake')), [true]);
  }));
});
