// Each kind of rule leads to one holder, and the application can claim and release keys.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { each, idsOf, range } from '../cluster/lib.mjs';
import { alone, atGate, claim, holds, keyAt, keysOf, newKey, next, recorded, release, sharing, transports } from './lib.mjs';

const entrances = {
  'the query': (game) => ({ query: { game } }),
  'a header': (game) => ({ extraHeaders: { 'x-game': game } }),
  'the namespace': (game) => ({ namespace: `/game-${game}` }),
  'auth': (game) => ({ auth: { game } }),
  'an event': () => ({}),
};

describe('keys', () => {
  const shared = sharing();

  for (const [name, optionsOf] of Object.entries(entrances)) {
    it(`a key in ${name} unites the clients of all workers and transports`, shared(async (arena, ...workers) => {
      const key = newKey();
      const clients = (await each(workers, (front) =>
        each(transports, ([, transport]) => arena.connect(front, { ...transport, ...optionsOf(key) })))).flat();
      const pids = await each(clients, (client) => client.ask('join', key));
      const holder = workers.find(({ pid }) => pid === pids[0]);
      if (name !== 'an event') {
        for (const { id } of clients) {
          assert.deepEqual(await arena.history(id), ['middleware', 'connection', 'join'].map((kind) => [holder.pid, kind]));
        }
      }
      for (const [index, client] of clients.entries()) assert.equal(await client.ask('play', key, index), index + 1);
      const members = await holder.run(({ io }, nsp, key) =>
        [...io.of(nsp).adapter.rooms.get(key)].map((id) => io.of(nsp).sockets.get(id).id).sort(), clients[0].socket.nsp, key);
      assert.deepEqual(members, idsOf(clients));
      await arena.assertHolder(key, holder);
      assert.deepEqual(clients.map(({ connects }) => connects.length), clients.map(() => 1));
    }));
  }

  it('traffic without a key stays where it arrives', shared(async (arena, ...workers) => {
    for (const worker of workers) {
      assert.equal((await arena.connect(worker)).worker, worker);
      assert.equal((await arena.request(worker, '/')).pid, worker.pid);
    }
  }));

  it('of simultaneous claims, exactly one succeeds', shared(async (arena, ...workers) => {
    const keys = range(100).map(newKey);
    const results = await each(workers, (worker) =>
      worker.run(({ gossamer }, keys) => Promise.all(keys.map((key) => gossamer.claim(key))), keys));
    const lists = await each(workers, keysOf);
    for (const [index, key] of keys.entries()) {
      const answers = results.map((result) => result[index]);
      assert.deepEqual(lists.map((list) => list.includes(key)), answers);
      assert.deepEqual(answers.sort(), [false, false, true]);
    }
  }));

  it('only its holder can release a key, and another worker can then claim it', shared(async (arena, first, second) => {
    const key = await keyAt(first);
    await release(second, key);
    assert.deepEqual([await claim(first, key), await claim(second, key)], [true, false]);
    await arena.assertHolder(key, first);
    await release(first, key);
    assert.deepEqual(await arena.holdersOf(key), []);
    await waitFor(() => claim(second, key), 'the claim');
    await arena.assertHolder(key, second);
    assert.deepEqual(await arena.history(key), []);
  }));

  it('a key in an emit, a broadcast or an ack is held before the client uses it', shared(async (arena, maker, front) => {
    const [host, friend] = [await arena.connect(maker), await arena.connect(front)];
    const emitted = (send) => (code) => Promise.all([next(host.socket, 'created'), maker.run(send, host.id, code)]);
    const home = await keyAt(front);
    for (const make of [
      (code) => host.ask('create', code),
      emitted(({ socketOf }, id, code) => socketOf(id).emit('created', { code })),
      emitted(({ io }, _, code) => io.emit('created', { code })),
      emitted(({ io }, id, code) => io.to(id).timeout(1).emit('created', { code }, () => {})),
    ]) {
      for (const key of range(5).map(newKey)) {
        await make(key);
        assert.equal(await friend.ask('join', key), maker.pid);
        assert.equal(await friend.ask('join', home), front.pid);
      }
    }
  }));

  it('a key that the server makes a second time stays with its first holder', shared(async (arena, holder, maker) => {
    const key = await keyAt(holder);
    await maker.run(({ io }, code) => io.emit('created', { code }), key);
    await recorded(maker, key, 'keyLost');
    await arena.assertHolder(key, holder);
  }));

  it('a claim holds although its worker is blocked right after it', shared(async (arena, holder, maker) => {
    const key = newKey();
    const unblock = await arena.block(holder, key);
    await maker.run(({ io }, code) => io.emit('created', { code }), key);
    await recorded(maker, key, 'keyLost');
    unblock();
    await arena.assertHolder(key, holder);
  }));

  it('a key that a response has used holds although its worker is blocked right after it', shared(async (arena, front) => {
    const key = newKey();
    const file = `${arena.stage.folder}/${key}`;
    const { pid } = await arena.request(front, `/?game=${key}&status=404`);
    const holder = arena.workers.find((worker) => worker.pid === pid);
    const maker = arena.workers.find((worker) => worker !== holder);
    await arena.request(holder, `/block?game=${key}&file=${file}&ms=${2 * patience_ms}`);
    try {
      await maker.run(({ io }, code) => io.emit('created', { code }), key);
      await recorded(maker, key, 'keyLost');
    } finally {
      await maker.run(({ fs }, file) => fs.writeFileSync(file, ''), file);
    }
    await arena.assertHolder(key, holder);
  }));

  describe('an unused key that another worker makes', () => {
    const makeAt = (maker, code) => maker.run(({ io }, code) => io.emit('created', { code }), code);

    /** Lets a refused request bring a new key to some worker. */
    async function unusedKey(arena) {
      const key = newKey();
      const { pid } = await arena.request(arena.workers[0], `/?game=${key}&status=404`);
      const [loser, maker] = [true, false].map((isLoser) => arena.workers.find((worker) => (worker.pid === pid) === isLoser));
      return { key, loser, maker };
    }

    it('ends in silence if the application has refused its traffic', shared(async (arena) => {
      const { key, loser, maker } = await unusedKey(arena);
      await makeAt(maker, key);
      await waitFor(async () => !await holds(loser, key), 'the loss');
      assert.deepEqual(await arena.history(key), []);
    }));

    it('is reported before and after its running handler has created the game', shared(async (arena) => {
      const { key, loser, maker } = await unusedKey(arena);
      const answer = assert.rejects(arena.request(loser, `/slow?game=${key}`), { code: 'ECONNRESET' });
      await atGate(loser, key);
      await makeAt(maker, key);
      assert.deepEqual(await recorded(loser, key, 'keyLost'), [false]);
      await answer;
      await arena.openGate(key);
      assert.deepEqual(await recorded(loser, key, 'keyLost', 2), [false, true]);
      await arena.assertHolder(key, maker);
    }));

    it('is reported if middleware has created its game', alone({ count: 2 }, async (arena) => {
      const { key, loser, maker } = await unusedKey(arena);
      await loser.run(({ io, games, gate }, key) => void io.use(() => games.set(key, gate(key))), key);
      arena.open(loser, { query: { game: key } });
      await atGate(loser, key);
      await makeAt(maker, key);
      assert.deepEqual(await recorded(loser, key, 'keyLost'), [true]);
    }));

    it('is reported if the rule has knows of its state', alone({ count: 2 }, async (arena) => {
      const { key, loser, maker } = await unusedKey(arena);
      await loser.run(({ io, games, attach }, key) => {
        games.set(key, ['banned']);
        attach(io, { affinity: { has: (code) => games.has(code) } });
      }, key);
      await makeAt(maker, key);
      assert.deepEqual(await recorded(loser, key, 'keyLost'), [true]);
    }));
  });

  it('a released key stays for a connect, an event or a request under way', alone({ count: 2 }, async (arena, front, holder) => {
    await holder.run(({ io, gate }) => void io.use((socket, proceed) => {
      const { game } = socket.handshake.query;
      socket.use(([name, key], pass) => (name === 'play' ? gate(key).opened.then(() => pass()) : pass()));
      (game ? gate(game).opened : Promise.resolve()).then(() => proceed());
    }));
    for (const use of [
      (game) => arena.connect(front, { query: { game } }),
      async (game) => (await arena.connect(holder)).ask('play', game, 'move'),
      (game) => arena.request(front, `/slow?game=${game}`),
    ]) {
      const key = await keyAt(holder);
      const result = use(key);
      await atGate(holder, key);
      await release(holder, key);
      await arena.openGate(key);
      await result;
      assert.equal(await claim(front, key), false, String(use));
    }
    const key = await keyAt(holder);
    await holder.run(({ server, gossamer }, key) => void server.prependOnceListener('request', () => gossamer.release(key)), key);
    assert.equal((await arena.request(front, `/?game=${key}`)).status, 200);
    await waitFor(async () => !await holds(holder, key), 'the release by the only request');
  }));

  it('a released key stays while a socket may create its game anew', shared(async (arena, front, holder) => {
    const player = await arena.guest(front, holder);
    await release(holder, player.key);
    assert.equal(await player.ask('worker'), holder.pid);
    assert.equal(await claim(front, player.key), false);
    const friend = await arena.connect(front, { query: { game: player.key } });
    assert.equal(friend.worker, holder);
    await release(holder, player.key);
    player.socket.close();
    await friend.ask('join', await keyAt(holder));
    await waitFor(() => claim(front, player.key), 'the end of the key');
  }));

  it('an event that middleware has dropped does not keep a released key', shared(async (arena, front, holder) => {
    const { id, key, socket } = await arena.guest(front, holder);
    await holder.run(({ socketOf }, id) => void socketOf(id).use(([name], pass) => name !== 'note' && pass()), id);
    await socket.emit('note').emitWithAck('join', await keyAt(holder));
    await release(holder, key);
    await waitFor(() => claim(front, key), 'the end of the key');
    assert.equal(socket.connected, true);
  }));

  it('new keys spread evenly from one front, and stay when a worker is added', alone({ count: 2 }, async (arena, front) => {
    async function place(keys, entrance) {
      const pids = [];
      for (const key of keys) pids.push((await arena.request(entrance, `/?game=${key}`)).pid);
      return pids;
    }
    function assertEven(pids) {
      const counts = arena.workers.map((worker) => pids.filter((pid) => pid === worker.pid).length);
      assert.ok(Math.min(...counts) >= pids.length / counts.length / 2, `the workers have taken ${counts}`);
    }
    const keys = range(20).map(newKey);
    const pids = await place(keys, front);
    assert.equal(pids[0], front.pid);
    assertEven(pids);
    const [newcomer] = await arena.grow();
    assert.deepEqual([await place(keys, newcomer), await place(keys, front)], [pids, pids]);
    assertEven(await place(range(60).map(newKey), front));
  }));
});
