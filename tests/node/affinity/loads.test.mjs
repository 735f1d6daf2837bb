// The rule `load` reads a stored game when a worker takes its key.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../lib/launcher.mjs';
import { endless_ms, waitFor } from '../../lib/wait.mjs';
import { barrier, each, fileAt, range } from '../cluster/lib.mjs';
import {
  alone, answerTo, atGate, claim, costlyLayouts, disconnected, gameAt, handOver, holds, keyAt, newKey, next, recordWarnings,
  recorded, release, retire, sharing,
} from './lib.mjs';
import { startPlayers } from './players.mjs';

const storage = temporaryFolder();
const failure = /a rule of affinity has failed/;

function storedKey(...moves) {
  const key = newKey();
  fs.writeFileSync(`${storage}/${key}`, moves.map((move) => `${move}\n`).join(''));
  return key;
}

const loadCount = async (arena, key) => (await arena.history(key)).filter(([, kind]) => kind === 'load').length;
const movesAt = async (arena, front, key) => JSON.parse((await arena.request(front, `/moves?game=${key}`)).body);

/** The loads of this key wait for its gate at all workers. With `isBroken`, all loads fail. */
function controlLoads(arena, key, isBroken = false) {
  return each(arena.workers, (worker) => worker.run(({ hooks, gate }, slowKey, isBroken) => {
    hooks.load = async (key) => {
      if (key === slowKey) await gate(key).opened;
      if (isBroken) throw new Error('the database is away');
    };
  }, key, isBroken));
}

const layouts = [['in a lone process', { count: 1, hasHosts: true }],
  ...costlyLayouts.map(([place, layout]) => [place, { ...layout, count: 2 }])];

for (const [place, layout] of layouts) {
  describe(`load ${place}`, () => {
    const shared = sharing({ ...layout, storage });

    it("the guide's recipe for short codes replaces no game", alone({ ...layout, storage }, async (arena, ...workers) => {
      const guide = fs.readFileSync(fileAt('../../../docs/affinity.md'), 'utf8');
      const [, recipe] = /### Keys that the server makes[^]*?```js\n([^]*?)```/.exec(guide);
      const draws = [storedKey('stored'), ...range(4).map(newKey)];
      await each(workers, (worker) => worker.run(({ io, attach, games, evaluate }, recipe, draws) => {
        const install = evaluate(`() => (io, attach, games, socket, randomCode, newGame) => { ${recipe} }`, []);
        io.on('connection', (socket) => {
          const codes = [...draws];
          socket.removeAllListeners('create');
          install(io, attach, games, socket, () => codes.shift(), () => []);
        });
      }, recipe, draws));
      const clients = await each(range(4), (index) => arena.connect(workers[index % workers.length]));
      const codes = await each(clients, ({ socket }) => next(socket.emit('create'), 'created'));
      assert.deepEqual(codes.sort(), draws.slice(1).sort());
      assert.deepEqual(await movesAt(arena, workers[0], draws[0]), ['stored']);
    }));

    it('runs once, and all traffic of its key waits for it', shared(async (arena, front, other = front) => {
      const key = storedKey('stored');
      await controlLoads(arena, key);
      const [mover, bystander] = await each([front, other], (worker) => arena.connect(worker));
      const playBy = async (part) => (await arena.connect(other, { [part]: { game: key } })).ask('play', key, part);
      const counts = Promise.all([mover.ask('play', key, 'event'), playBy('query'), playBy('auth')]);
      const moves = movesAt(arena, other, key);
      await waitFor(() => loadCount(arena, key), 'the load');
      assert.equal(await bystander.ask('play', storedKey('other'), 'move'), 2);
      await arena.openGate(key);
      assert.deepEqual([(await counts).sort(), (await moves)[0], await loadCount(arena, key)], [[2, 3, 4], 'stored', 1]);
    }));

    it('precedes the result of claim, and runs again after a release', shared(async (arena, worker) => {
      const key = storedKey('first');
      const claimed = () => worker.run(async ({ gossamer, games }, key) => await gossamer.claim(key) && games.get(key), key);
      assert.deepEqual([await claimed(), await claimed(), await loadCount(arena, key)], [['first'], ['first'], 1]);
      await release(worker, key);
      fs.appendFileSync(`${storage}/${key}`, 'second\n');
      assert.deepEqual(await movesAt(arena, worker, key), ['first', 'second']);
    }));

    it('runs again before the end of an upload whose key is released', shared(async (arena, worker) => {
      const key = storedKey('stored');
      await claim(worker, key);
      await worker.run(({ games, gossamer }, key) => void process.once('case', (request, response) => {
        request.once('data', () => games.delete(key) && gossamer.release(key));
        request.on('end', () => response.end(JSON.stringify(games.get(key) ?? null)));
      }), key);
      const { body } = await answerTo(arena.begin(worker, `/new-case?game=${key}`, { method: 'POST' }).end('move'));
      assert.deepEqual(JSON.parse(body), ['stored']);
    }));

    it('waits for the handlers of a released key, at each worker', shared(async (arena, worker, other = worker) => {
      for (const name of ['think', 'disconnect']) {
        const key = storedKey();
        await claim(worker, key);
        const { id, socket } = await arena.connect(worker, { query: { game: key } });
        await worker.run(({ socketOf, gate, fs }, id, name, key, file) => void socketOf(id).on(name, async () => {
          await gate(key).opened;
          fs.appendFileSync(file, 'late\n');
        }), id, name, key, `${storage}/${key}`);
        socket.emit('think').disconnect();
        await Promise.all([atGate(worker, key), recorded(worker, id, 'disconnect')]);
        await release(worker, key);
        const moves = movesAt(arena, other, key);
        await barrier(arena.workers, []);
        assert.deepEqual([await holds(worker, key), await loadCount(arena, key)], [true, 1]);
        await arena.openGate(key);
        assert.deepEqual(await moves, ['late']);
      }
    }));

    it('refuses a string that is too long for a key', shared(async (arena, worker) => {
      const game = 'x'.repeat(257);
      assert.equal((await arena.request(worker, `/moves?game=${game}`)).status, 503);
      assert.match((await arena.refusal(worker, { auth: { game } })).message, failure);
    }));

    it('is skipped for a key that the server makes', shared(async (arena, worker, other = worker) => {
      const [sentKey, answeredKey] = [newKey(), newKey()];
      await (await arena.connect(worker)).ask('create', sentKey);
      await arena.request(worker, `/new?code=${answeredKey}`);
      for (const key of [sentKey, answeredKey]) {
        assert.deepEqual([(await arena.request(other, `/?game=${key}`)).pid, await loadCount(arena, key)], [worker.pid, 0]);
      }
    }));

    it('refuses the traffic if it fails, and the next use tries again', shared(async (arena, front, holder = front) => {
      const key = storedKey('stored');
      await controlLoads(arena, undefined, true);
      await assert.rejects(claim(holder, key), failure);
      for (const worker of [front, holder]) assert.equal((await arena.request(worker, `/moves?game=${key}`)).status, 503);
      assert.deepEqual(await each(arena.workers, (worker) => gameAt(worker, key)), arena.workers.map(() => undefined));
      await controlLoads(arena);
      assert.equal(await (await arena.connect(front)).ask('play', key, 'move'), 2);
    }));
  });
}

for (const [place, layout] of costlyLayouts) {
  describe(`stored games ${place}`, () => {
    const settings = { ...layout, storage, count: 2 };
    const [stopping, saving] = [{ ...settings, retires: true }, { ...settings, saves: true }];

    it('no event reaches a handler while load fails', alone(settings, async (arena, front, holder) => {
      const key = storedKey('stored');
      await controlLoads(arena, undefined, true);
      await assert.rejects(claim(holder, key), failure);
      for (const worker of [front, holder]) {
        const client = await arena.connect(worker);
        client.socket.emit('play', key, 'refused');
        await waitFor(async () => client.disconnects[0] ?? (await arena.history(client.id)).some(([, kind]) => kind === 'error'),
          'the refusal');
      }
      await controlLoads(arena);
      assert.deepEqual(await movesAt(arena, front, key), ['stored']);
    }));

    it('an event that waits for a load outlasts its client', alone({ ...settings, count: 1 }, async (arena, worker) => {
      for (const leave of [(socket) => socket.disconnect(), (socket) => socket.io.engine.close()]) {
        const key = storedKey();
        const { id, socket } = await arena.connect(worker, { query: { game: key } });
        await controlLoads(arena, key);
        await worker.run(({ socketOf, gossamer }, id, key) => void socketOf(id).use((_, pass) => {
          gossamer.release(key);
          pass();
        }), id, key);
        socket.emit('note', 'last words');
        await atGate(worker, key);
        leave(socket);
        await waitFor(() => worker.run(({ socketOf }, id) => socketOf(id)?.conn.router.isLost ?? true, id), 'the close');
        await arena.openGate(key);
        await recorded(worker, id, 'disconnect');
        assert.deepEqual((await arena.history(id)).slice(-2).map(([, kind]) => kind), ['note', 'disconnect']);
      }
    }));

    it('events that wait for their key outlast their client', alone(settings, async (arena, front, holder) => {
      for (const leave of [(socket) => socket.disconnect(), (socket) => socket.io.engine.close()]) {
        for (const worker of [holder, front]) {
          const key = storedKey('stored');
          const { socket } = await arena.connect(worker);
          await controlLoads(arena, key);
          const claimed = claim(holder, key);
          await atGate(holder, key);
          leave(socket.emit('play', key, 'first').emit('play', key, 'last'));
          await waitFor(() => socket.io.engine.readyState === 'closed', 'the close');
          await barrier(arena.workers, []);
          await Promise.all([arena.openGate(key), claimed]);
          await waitFor(async () => (await movesAt(arena, front, key)).join() === 'stored,first,last', 'the moves');
        }
      }
    }));

    it('a load that ends too late closes its key\'s clients', alone({ ...settings, count: 1 }, async (arena, worker) => {
      const key = storedKey('stored');
      await Promise.all([controlLoads(arena, key), recordWarnings(worker)]);
      assert.equal((await arena.request(worker, `/moves?game=${key}`)).status, 503);
      await controlLoads(arena);
      const client = await arena.connect(worker);
      assert.equal(await client.ask('play', key, 'move'), 2);
      await arena.openGate(key);
      await disconnected(client);
      assert.match((await recorded(worker, 'rule_failed', 'warning')).join(), /load has/);
      assert.deepEqual([await movesAt(arena, worker, key), await loadCount(arena, key)], [['stored', 'move'], 3]);
    }));

    it('a late load gets an aborted signal, and its copy is not saved', alone(saving, async (arena, heir, leaver) => {
      const key = storedKey('stored');
      await leaver.run(({ hooks, gate, record }) => {
        hooks.load = async (key, signal) => {
          hooks.load = undefined;
          await gate(key).opened;
          record(key, 'signal', signal.aborted);
        };
      });
      await assert.rejects(claim(leaver, key), failure);
      await claim(leaver, key);
      await arena.openGate(key);
      assert.deepEqual(await recorded(leaver, key, 'signal'), [true]);
      fs.appendFileSync(`${storage}/${key}`, 'newer\n');
      await handOver(leaver);
      assert.deepEqual(await movesAt(arena, heir, key), ['stored', 'newer']);
    }));

    it('a holder loads again what a second holder has stored', alone(settings, async (arena, rival, holder) => {
      const key = storedKey('stored');
      await claim(holder, key);
      const child = holder.child();
      const unblock = await arena.block(holder);
      process.kill(child, 'SIGKILL');
      await waitFor(() => claim(rival, key).catch(() => false), 'the free key');
      assert.equal(await (await arena.connect(rival)).ask('play', key, 'second'), 2);
      unblock();
      await recorded(rival, key, 'keyLost');
      await waitFor(async () => (await movesAt(arena, holder, key)).join() === 'stored,second', 'the stored move');
      await arena.assertHolder(key, holder);
    }));

    it('load is skipped after restore', alone(saving, async (arena, heir, leaver) => {
      const key = await keyAt(leaver, ['in memory']);
      assert.deepEqual(await handOver(leaver), { handedOver: 1, kept: 0 });
      assert.deepEqual([await movesAt(arena, heir, key), await loadCount(arena, key)], [['in memory'], 1]);
    }));

    it('a key is loaded elsewhere only after the last handler of its holder', alone(stopping, async (arena, heir, leaver) => {
      await leaver.run(({ stopState }, stopMs) => { stopState.plan = { stopMs }; }, endless_ms); // As under `gossamer run`.
      const guest = await arena.guest(heir, leaver);
      const { key, id } = guest;
      await leaver.run(({ socketOf, gate, fs }, id, file) => void socketOf(id).on('think', async (ack) => {
        await gate('thought').opened;
        ack(fs.appendFileSync(file, 'thought\n'));
      }), id, `${storage}/${key}`);
      const answer = guest.ask('think');
      await atGate(leaver, 'thought');
      process.kill(leaver.pid, 'SIGTERM');
      await waitFor(() => leaver.run(async ({ gossamer }) => !await gossamer.isReady()), 'the stop');
      await barrier([heir], []);
      assert.equal(await holds(heir, key), false);
      await leaver.run(({ gate }) => gate('thought').open()).catch(() => {}); // The worker may end before it answers.
      await Promise.all([answer, leaver.ended()]);
      assert.deepEqual(await movesAt(arena, heir, key), ['thought']);
      assert.doesNotMatch(leaver.app.process.output, /their state ends/);
    }));

    const cutsNoWrite = (closes) => alone(stopping, async (arena, heir, leaver) => {
      if (closes) await leaver.run(({ io }) => void process.once('SIGTERM', () => io.close(() => process.exit())));
      const guest = await arena.guest(heir, leaver);
      const { key } = guest;
      const [players, confirmedMoves] = [[guest, await arena.connect(leaver, { query: { game: key } })], []];
      await leaver.run(({ socketOf, fs }, ids, file) => ids.forEach((id) => socketOf(id).on('hasty', async (move, ack) => {
        ack();
        await new Promise((resolve) => setTimeout(resolve, 200));
        fs.appendFileSync(file, `${move}\n`);
      })), players.map(({ id }) => id), `${storage}/${key}`);
      const timers = players.map(({ socket }) => setInterval(() => {
        const move = newKey();
        if (socket.connected) socket.emit('hasty', move, () => confirmedMoves.push(move));
      }, 20));
      await waitFor(() => confirmedMoves.length > 0, 'a move').then(() => retire(leaver, { drainMs: 0 }))
        .then(() => leaver.ended()).finally(() => timers.forEach(clearInterval));
      const storedMoves = await movesAt(arena, heir, key);
      assert.deepEqual(confirmedMoves.filter((move) => !storedMoves.includes(move)), []);
    });
    it('a drain that ends a game cuts no write of its busy players', cutsNoWrite(false));
    it('a drain that ends a game cuts no write if the application closes its server', cutsNoWrite(true));

    for (const signal of ['SIGTERM', 'SIGKILL']) {
      it(`no confirmed move is lost when ${signal} ends each worker in turn`, alone(settings, async (arena, ...workers) => {
        const { loops, finish } = await startPlayers(arena, workers[0], arena.balanced());
        for (const worker of workers) {
          await arena.grow();
          process.kill(worker.pid, signal);
          await worker.ended();
          await loops.advances(2);
        }
        await finish(arena.workers[0]);
      }));
    }
  });
}
