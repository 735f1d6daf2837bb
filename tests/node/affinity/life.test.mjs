// A key stays while its state may be at its holder, and nothing crosses between two states with one key.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { waitFor } from '../../lib/wait.mjs';
import { barrier, each, fileAt, range } from '../cluster/lib.mjs';
import { alone, atGate, claim, disconnected, handOver, holds, keyAt, keysOf, newKey, next, recorded, sharing } from './lib.mjs';

const pair = { count: 2 };
const saving = { count: 2, saves: true };
const gameAt = (worker, key) => worker.run(({ games }, key) => games.get(key), key);
const says = ({ app }, pattern) => app.process.says(pattern);
const close = (worker) => worker.run(({ io }) => new Promise((resolve) => { io.close(() => resolve()); }));

describe('keys without clients', { concurrency: true }, () => {
  it('has frees the keys without state, and only those', alone({ count: 1, affinity: { keysMax: 8 } }, async (arena, worker) => {
    await worker.run(({ attach, io, gate, record }) => {
      const answers = {
        live: () => true,
        throws: () => JSON.parse('{'),
        hangs: () => new Promise(() => {}),
        vague: () => undefined,
        late: () => gate('late').opened.then(() => false),
        ended: async () => false,
      };
      attach(io, { affinity: { has: (key) => record(key, 'has') ?? (key in answers && answers[key]()) } });
    });
    const statusOf = async (key) => (await arena.request(worker, `/?game=${key}`)).status;
    await arena.connect(worker, { query: { game: 'busy' } });
    for (const key of ['live', 'throws', 'hangs', 'vague']) await statusOf(key);
    await says(worker, /half of its share of keysMax keys. Add the rule has/);
    for (const key of ['ended', 'view', 'late']) await statusOf(key);
    assert.equal(await statusOf('new'), 429);
    await atGate(worker, 'late');
    await statusOf('late');
    await arena.openGate('late');
    assert.deepEqual(await keysOf(worker), ['busy', 'hangs', 'late', 'live', 'throws', 'vague']);
    assert.deepEqual([await statusOf('new'), await arena.history('busy')], [200, []]);
    await says(worker, /has\("throws"\) throws[^]*has must return true or false/);
  }));

  it('a closed server that never exits frees its keys, and does not take them back', alone(pair, async (arena, front, holder) => {
    const key = await keyAt(holder);
    await close(holder);
    assert.equal((await arena.request(front, `/?game=${key}`)).pid, front.pid);
    await says(holder, /still runs 15 s after its server has closed/);
    await holder.run(({ io, server }, port) => void io.attach(server.listen(port, '127.0.0.1')), holder.app.port);
    await recorded(holder, key, 'keyLost');
    assert.equal(await holds(front, key), true);
  }));
});

describe('the traffic of a closed server', () => {
  /** Returns the promises of the workers that serve a request, a handshake and an event, which all wait by then. */
  async function closeAndSend(arena, front, holder) {
    const [game, mover] = [await keyAt(holder), await arena.connect(front)];
    await close(holder);
    await barrier([holder], [mover]);
    const pids = [arena.request(front, `/?game=${game}`, { method: 'POST', body: 'edit' }).then(({ pid }) => pid),
      arena.open(front, { query: { game } }).ask('worker'), mover.ask('join', game)];
    await waitFor(() => front.run(({ urls }, game) => urls.filter((url) => url.includes(game)).length >= 2, game), 'the traffic');
    await barrier([front], [mover]);
    assert.equal(await claim(front, game), false);
    return pids;
  }

  it('waits until its process has written its state and exits', alone(pair, async (arena, front, holder) => {
    const pids = await closeAndSend(arena, front, holder);
    await holder.run(() => void setImmediate(() => process.exit()));
    assert.deepEqual(await Promise.all(pids), pids.map(() => front.pid));
  }));

  it('reaches it when it listens again', alone(pair, async (arena, front, holder) => {
    const pids = await closeAndSend(arena, front, holder);
    await holder.run(({ io, server }, port) => void io.attach(server.listen(port, '127.0.0.1')), holder.app.port);
    assert.deepEqual(await Promise.all(pids), pids.map(() => holder.pid));
  }));
});

/** Makes a game whose host tells its room secrets, and throws everyone out when it leaves. It runs in a worker. */
const hostGame = ({ io, socketOf, gate, record }, id, code, isSent) => {
  const socket = socketOf(id);
  async function disturb() {
    io.to(code).emit('secret');
    io.to(code).timeout(1).emit('secret', () => {});
    io.in(code).socketsJoin('strangers');
    for (const other of await io.in(code).fetchSockets()) other.emit('secret');
  }
  socket.join(code);
  socket.on('disconnect', async () => {
    await gate(code).opened;
    await disturb();
    io.in(code).disconnectSockets();
    record(code, 'over');
  });
  return isSent && socket.emit('created', { code }) && disturb();
};

for (const variant of ['a plain server', 'recovery', 'a wrapped adapter']) {
  describe(`a made key with ${variant}`, () => {
    const shared = sharing({ ...pair, options: variant === 'recovery' ? { connectionStateRecovery: {} } : {} });
    const prepare = (worker) => variant === 'a wrapped adapter' && worker.run(({ io: { sockets: { adapter } } }) => {
      adapter.apply = adapter.apply.bind(adapter);
    });

    for (const [rule, code] of [['sent', 'ABCD'], ['sent', 1234], ['response', 'EFGH']]) {
      it(`${rule} names the live game ${code}, whose player notices nothing`, shared(async (arena, holder, maker) => {
        await prepare(maker);
        await claim(holder, code);
        const [player, stranger] = [await arena.connect(holder), await arena.connect(maker)];
        const events = new Set();
        player.socket.onAny((name) => events.add(name));
        await holder.run(({ socketOf, synced }, id, code) => socketOf(id).join(code) ?? synced(), player.id, code);
        assert.equal(await claim(maker, code), false);
        await maker.run(hostGame, stranger.id, code, rule === 'sent');
        if (rule === 'response') await arena.request(maker, `/new?code=${code}`).catch(() => {});
        await disconnected(stranger);
        await arena.openGate(code);
        await recorded(maker, code, 'over');
        await waitFor(async () => await maker.run(({ io }, code) => io.to(code).emit('news'), code) && events.size, 'an event');
        assert.deepEqual([...events], ['news']);
        assert.deepEqual(await holder.run(({ socketOf }, id) => [...socketOf(id).rooms], player.id), [player.id, code]);
        await says(maker, /gives up the key.*claim\(\)/);
      }));
    }

    it('the events of a key that wins reach all workers in order', shared(async (arena, other, maker) => {
      await prepare(maker);
      const code = newKey();
      const clients = await each([other, maker], async (worker) => {
        const client = Object.assign(await arena.connect(worker), { steps: [] });
        client.socket.on('step', (step) => client.steps.push(step));
        await worker.run(({ socketOf, synced }, id, code) => socketOf(id).join(code) ?? synced(), client.id, code);
        return client;
      });
      await maker.run(({ io }, code) => {
        io.to(code).emit('created', { code });
        for (const step of [0, 1, 2, 3]) (step % 2 ? io : io.to(code)).emit('step', step);
      }, code);
      await barrier([maker], clients);
      for (const { steps } of clients) assert.deepEqual(steps, range(4));
    }));
  });
}

describe('the keys and data of one client', () => {
  const shared = sharing({ ...pair, affinity: { keepData: true } });

  it('a broadcast directly after a response stays out of the live game', shared(async (arena, holder, maker) => {
    const [code, player] = [await keyAt(holder), await arena.connect(holder)];
    let secretCount = 0;
    player.socket.on('secret', () => secretCount++);
    await holder.run(({ socketOf, synced }, id, code) => socketOf(id).join(code) ?? synced(), player.id, code);
    assert.equal(await claim(maker, code), false);
    await maker.run(({ io }, code) => void process.once('case', (_, response) => {
      response.end(JSON.stringify({ code }));
      io.to(code).emit('secret');
    }), code);
    await arena.request(maker, '/new-case').catch(() => {});
    await barrier([maker], [player]);
    assert.equal(secretCount, 0);
  }));

  it('an ack that comes after a move makes its key', shared(async (arena, front, holder) => {
    const [code, client] = [newKey(), await arena.connect(front)];
    await front.run(({ socketOf, gate }, id, code) => void socketOf(id).on('created', (ack) => {
      gate(code).opened.then(() => ack({ code }));
    }), client.id, code);
    const answer = client.ask('created');
    await client.ask('join', await keyAt(holder));
    await arena.openGate(code);
    assert.deepEqual([await answer, await holds(front, code)], [{ code }, true]);
  }));

  it('keepData warns of a property that toJSON hides', shared(async (arena, front, holder) => {
    const client = await arena.connect(front);
    await front.run(({ socketOf }, id) => { socketOf(id).data.user = { isMuted: true, toJSON: () => ({}) }; }, client.id);
    await client.ask('join', await keyAt(holder));
    await says(front, /a moved socket does not get "value\.user\.isMuted"/);
  }));

  it('a socket forgets its keys that have ended', shared(async (arena, worker) => {
    const [key, client] = [await keyAt(worker), await arena.connect(worker)];
    await client.ask('join', key);
    await worker.run(({ socketOf }, id) => {
      globalThis.oldEntry = new WeakRef(socketOf(id).conn.routeOf(socketOf(id)).lastEntry);
      process.mainModule.require('node:v8').setFlagsFromString('--expose-gc');
    }, client.id);
    await client.ask('join', await keyAt(worker));
    await worker.run(({ gossamer }, key) => gossamer.release(key), key);
    const isCollected = () => process.mainModule.require('node:vm').runInNewContext('gc()') ?? !globalThis.oldEntry.deref();
    await waitFor(() => worker.run(isCollected), 'the collection of the key');
  }));
});

describe('a handover', () => {
  /** Gives a key a game whose `save` waits for its gate, and which ends when its player leaves. */
  const makeFragile = (worker, { id, socket }, key) => worker.run(({ io, games, gossamer, hooks, gate }, nsp, id, key) => {
    games.set(key, ['live']);
    hooks.save = (savedKey) => savedKey === key && gate(key).opened;
    io.of(nsp).sockets.get(id).on('disconnect', () => games.delete(key) && gossamer.release(key));
  }, socket.nsp, id, key);

  async function joinOnSameConnection(client, namespace, key) {
    const socket = namespace === '/' ? client.socket : client.socket.io.socket(namespace);
    if (!socket.connected) await next(socket, 'connect');
    await socket.emitWithAck('join', key);
    return { socket, id: socket.id };
  }

  for (const namespace of ['/', '/side']) {
    it(`saves a connection's game in ${namespace} before its old keys close it`, alone(saving, async (arena, heir, leaver) => {
      const client = await arena.connect(leaver);
      const [key, lastKey] = [await keyAt(leaver), await keyAt(leaver, ['ended'])];
      // These are more keys than a handover treats at a time.
      for (const oldKey of [lastKey, ...await each(range(140), () => keyAt(leaver))]) await client.ask('join', oldKey);
      await makeFragile(leaver, await joinOnSameConnection(client, namespace, key), key);
      const result = handOver(leaver);
      await recorded(heir, lastKey, 'restore');
      await arena.openGate(key);
      assert.deepEqual([await result, await gameAt(heir, key)], [{ handedOver: 2, kept: 0 }, ['live']]);
    }));
  }

  it('saves a game whose connection another stopping worker closes', alone({ saves: true }, async (arena, heir, fast, slow) => {
    const [client, key] = [await arena.guest(heir, fast), await keyAt(slow)];
    await makeFragile(slow, await joinOnSameConnection(client, '/side', key), key);
    await arena.connect(slow, { query: { game: key } });
    const result = handOver(slow);
    await atGate(slow, key);
    await handOver(fast);
    await disconnected(client);
    await heir.run(({ io }) => io.fetchSockets().then(() => {}));
    await arena.openGate(key);
    assert.deepEqual([await result, await gameAt(heir, key)], [{ handedOver: 1, kept: 0 }, ['live']]);
  }));

  it('warns once of a property that toJSON hides', alone(saving, async (_, heir, leaver) => {
    const keys = await each(range(3), () => keyAt(leaver));
    await leaver.run(({ games }, keys) => {
      for (const key of keys) games.set(key, { table: { turn: 3, cards: ['K'], toJSON: () => ({ turn: 3 }) } });
    }, keys);
    await handOver(leaver);
    assert.deepEqual(await gameAt(heir, keys[0]), { table: { turn: 3 } });
    await says(leaver, /"value\.table\.cards", because a method toJSON/);
    assert.equal(leaver.app.process.log.match(/toJSON/g).length, 1);
  }));
});

describe('two names for one key', () => {
  it('a rule that returns both warns once', alone({ count: 1 }, async (arena, worker) => {
    const client = await arena.connect(worker);
    for (const event of ['create', 'join']) await client.ask(event, ['code', 'id']);
    await says(worker, /has returned an array/);
    assert.deepEqual([worker.app.process.log.match(/an array/g).length, await keysOf(worker)], [1, []]);
  }));

  it("the guide's recipe finds a game by both, also after a handover", alone({}, async (arena, ...workers) => {
    const guide = readFileSync(fileAt('../../../docs/reference/affinity.md'), 'utf8');
    const [, recipe] = /### Two names for one key[^]*?```js\n([^]*?)```/.exec(guide);
    const install = `(io, attach, games) => { ${recipe}; return addGame; }`;
    await each(workers, (worker) => worker.run((scope, install) => {
      const { io, attach, games, evaluate } = scope;
      const addGame = evaluate(`() => ${install}`, [])(io, attach, games);
      io.on('connection', (socket) => socket.on('open', (code, id) => {
        addGame(code, { id });
        socket.emit('created', { code, id });
      }));
    }, install));
    const [maker, ...others] = workers;
    const host = await arena.connect(maker);
    await next(host.socket.emit('open', 'ABCD', 'long-id'), 'created');
    async function assertFound(fronts) {
      for (const name of [{ id: 'long-id' }, { code: 'ABCD' }]) {
        const pids = await each(fronts, async (front) => (await arena.connect(front)).ask('join', name));
        assert.deepEqual([...new Set(pids)], await arena.holdersOf('ABCD'));
        assert.deepEqual(await gameAt(workers.find(({ pid }) => pid === pids[0]), 'ABCD'), { id: 'long-id' });
      }
    }
    await assertFound(workers);
    await handOver(maker);
    await assertFound(others);
    process.kill(maker.pid, 'SIGTERM');
    await arena.exitOf(maker);
    await assertFound(others);
    assert.equal(await (await arena.connect(others[0])).ask('join', { id: 'unknown' }), others[0].pid);
    assert.deepEqual((await each(others, keysOf)).flat(), ['ABCD']);
  }));
});
