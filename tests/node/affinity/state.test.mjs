// The situations in which a worker could confirm a change and then lose it. loads.test.mjs covers the rule `load`.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { waitFor } from '../../lib/wait.mjs';
import { barrier, each, range } from '../cluster/lib.mjs';
import {
  alone, atGate, claim, costlyLayouts, disconnected, gameAt, handOver, holds, keyAt, keysOf, newKey, next, recordWarnings,
  recorded, retire, sharing, transports,
} from './lib.mjs';

const warningOf = async (worker, code) => (await recorded(worker, code, 'warning')).join('\n');

/** Runs in a worker. Its next child stands still for longer than the worker waits for the return of its peers. */
const stallNextChild = () => {
  const { ChildProcess: { prototype }, exec } = process.mainModule.require('node:child_process');
  const { spawn } = prototype;
  prototype.spawn = function stall(options) {
    prototype.spawn = spawn;
    const result = spawn.call(this, options);
    this.kill('SIGSTOP');
    exec(`sleep 3 && kill -CONT ${this.pid}`); // The worker's own timers do not run while it waits for the child.
    return result;
  };
};

for (const [place, layout] of costlyLayouts) {
  const pair = { ...layout, count: 2 };
  const saving = { ...pair, saves: true };

  describe(`handovers ${place}`, () => {
    it('numberKeys gives numbers to the application', alone({ ...saving, affinity: { numberKeys: true } },
      async (_, heir, leaver) => {
        for (const key of [7, '07']) {
          await claim(leaver, String(key));
          await leaver.run(({ games }, key) => void games.set(key, ['move']), key);
        }
        assert.deepEqual(await handOver(leaver), { handedOver: 2, kept: 0 });
        assert.deepEqual([await keysOf(heir), await gameAt(heir, 7), await gameAt(heir, '07')], [['07', 7], ['move'], ['move']]);
      }));

    it('a number without numberKeys, and a save without a result, cause warnings', alone(saving, async (arena, heir, leaver) => {
      await each([heir, leaver], recordWarnings);
      await claim(leaver, '7');
      await (await arena.connect(leaver)).ask('join', 7);
      assert.match(await warningOf(leaver, 'number_keys'), /numberKeys/);
      await handOver(leaver);
      assert.match(await warningOf(leaver, 'save_empty'), /save/);
    }));

    it('a handover waits for an async handler', alone(saving, async (arena, heir, leaver) => {
      const guest = await arena.guest(heir, leaver);
      const { key, id } = guest;
      await leaver.run(({ socketOf, games, gate }, id, key) => void socketOf(id).on('think', async (ack) => {
        await gate(key).opened;
        ack(games.get(key).push('thought'));
      }), id, key);
      await guest.ask('play', key, 'before');
      const count = guest.ask('think');
      await atGate(leaver, key);
      const idleKey = await keyAt(leaver, ['idle']);
      const result = handOver(leaver);
      await recorded(leaver, idleKey, 'save');
      assert.equal(await guest.ask('play', key, 'meanwhile'), 2);
      await arena.openGate(key);
      assert.deepEqual([await count, await result], [3, { handedOver: 2, kept: 0 }]);
      assert.deepEqual(await gameAt(heir, key), ['before', 'meanwhile', 'thought']);
    }));

    it('a game whose restore throws goes on until its players leave', alone({ ...saving, retires: true },
      async (arena, heir, leaver) => {
        const guest = await arena.guest(heir, leaver); // Its first key has no game.
        const key = await keyAt(leaver);
        await guest.ask('play', key, 'before');
        await heir.run(({ hooks }) => { hooks.restore = () => { throw new Error('a new format'); }; });
        const bystander = await arena.connect(leaver);
        await retire(leaver);
        await leaver.app.process.says('a new format');
        await disconnected(bystander);
        assert.deepEqual([await guest.ask('play', key, 'after'), await holds(leaver, key)], [2, true]);
        guest.socket.close();
        await leaver.ended();
      }));
  });

  describe(`two workers and one key ${place}`, () => {
    const shared = sharing({ ...pair, options: { connectionStateRecovery: {} } });

    it('an event that no rule matches causes a warning', shared(async (arena, front, holder) => {
      const [key, client] = [await keyAt(holder), await arena.connect(front)];
      await recordWarnings(front);
      await front.run(({ socketOf }, id) => void socketOf(id).on('edit', function edit(key, ack) {
        ack(this.to(key).emit('edited'));
      }), client.id);
      await client.ask('edit', key);
      assert.match(await warningOf(front, 'event_without_key'), /rule event/);
    }));

    for (const [name, transport] of transports) {
      it(`a client on ${name} never gets the code of a game at another worker`, shared(async (arena, front, holder) => {
        const code = await keyAt(holder, ['live']);
        const [asker, listener] = await each(range(2), () => arena.connect(front, transport));
        const codes = [];
        listener.socket.on('created', (game) => codes.push(game.code));
        await assert.rejects(asker.ask('create', code), /disconnected/);
        await front.run(({ socketOf }, id, code) => void socketOf(id).emit('created', { code }), listener.id, code);
        await disconnected(listener);
        assert.deepEqual([codes, await arena.holdersOf(code), await gameAt(holder, code)], [[], [holder.pid], ['live']]);
      }));

      it(`a client on ${name} that is closed at once gets only a code that is free`, shared(async (arena, front, holder) => {
        const [liveCode, freeCode, codes] = [await keyAt(holder, ['live']), newKey(), []];
        for (const code of [liveCode, freeCode]) {
          const client = await arena.connect(front, transport);
          client.socket.on('created', (game) => codes.push(game.code));
          await front.run(({ socketOf }, id, code) => {
            socketOf(id).emit('created', { code });
            socketOf(id).disconnect(true);
          }, client.id, code);
          await disconnected(client);
        }
        assert.deepEqual(codes, [freeCode]);
      }));

      it(`a kick by another worker waits for the code of a client on ${name}`, shared(async (arena, front, holder) => {
        const [key, code, client] = [await keyAt(holder), newKey(), await arena.connect(front, transport)];
        const [guest, codes, { id }] = [client.socket.io.socket(`/game-${key}`), [], client];
        await next(guest, 'connect');
        client.socket.on('created', (game) => codes.push(game.code));
        const reasons = each([client.socket, guest], (socket) => next(socket, 'disconnect'));
        await front.run(({ socketOf }, id, code) => void socketOf(id).emit('created', { code: `gate:${code}` }), id, code);
        await holder.run(({ io }, key, id) => void io.of(`/game-${key}`).sockets.get(id).disconnect(true), key, guest.id);
        await recorded(front, id, 'disconnect');
        await arena.openGate(code);
        assert.deepEqual([await reasons, codes], [['io server disconnect', 'io server disconnect'], [`gate:${code}`]]);
      }));
    }

    const senders = {
      'its old socket': ({ hooks }, id, code) => void hooks[id].emit('created', { code }),
      'a broadcast': ({ io }, id, code) => void io.to(id).emit('created', { code }),
    };
    for (const [sender, send] of Object.entries(senders)) {
      for (const returnTime of ['before', 'during', 'after']) {
        it(`a client that recovers ${returnTime} an async rule gets only a free code from ${sender}`,
          shared(async (arena, front, holder) => {
            const [liveCode, freeCode, codes, recoveries] = [await keyAt(holder, ['live']), newKey(), [], []];
            for (const code of [liveCode, freeCode]) {
              const client = await arena.connect(front);
              const { socket, id } = client;
              const connectAgain = async () => {
                await waitFor(() => socket.io.engine.readyState === 'closed', 'the end of the connection');
                socket.connect();
              };
              socket.on('created', (game) => codes.push(game.code));
              await barrier([front], [client]);
              await front.run(({ hooks, socketOf }, id) => { hooks[id] = socketOf(id); }, id);
              socket.io.engine.close();
              await recorded(front, id, 'disconnect');
              if (returnTime === 'before') await connectAgain().then(() => next(socket, 'connect'));
              await front.run(send, id, `gate:${code}`);
              if (returnTime === 'during') await connectAgain();
              await arena.openGate(code);
              if (code === liveCode) await recorded(front, code, 'keyLost');
              if (returnTime === 'after' || (code === liveCode && returnTime === 'before')) await connectAgain();
              await waitFor(() => socket.connected, 'the return');
              await barrier([front], [client]);
              recoveries.push(client.id === id);
            }
            assert.deepEqual([codes, recoveries], [[`gate:${freeCode}`], [false, true]]);
          }));
      }
    }

    for (const [company, count] of Object.entries({ alone: 1, 'with a peer': 2 })) {
      it(`io.close() loses no code of an async rule, ${company}`, alone({ ...layout, count }, async (arena, front) => {
        const [code, client, codes] = [newKey(), await arena.connect(front), []];
        client.socket.on('created', (game) => codes.push(game.code));
        await front.run(({ io, socketOf }, id, code) => void setImmediate(() => {
          socketOf(id).emit('created', { code: `alias:${code}` });
          io.close(() => process.exit());
        }), client.id, code);
        await disconnected(client);
        assert.deepEqual(codes, [`alias:${code}`]);
      }));
    }

    it('up to 32 MiB wait for an async rule', shared(async (arena, front, holder) => {
      async function codesBefore(partCount, code) {
        const [client, codes] = [await arena.connect(front), []];
        client.socket.on('created', (game) => codes.push(game.code));
        await front.run(({ socketOf }, id, code, partCount) => {
          socketOf(id).emit('created', { code });
          for (let index = 0; index < partCount; index++) socketOf(id).emit('part', Buffer.alloc(1 << 20));
        }, client.id, code, partCount);
        await waitFor(() => client.disconnects[0] ?? codes[0], 'the code or the disconnect');
        return codes;
      }
      const [liveCode, freeCode] = [await keyAt(holder, ['live']), newKey()];
      assert.deepEqual(await codesBefore(8, `alias:${liveCode}`), []);
      assert.deepEqual(await codesBefore(8, `alias:${freeCode}`), [`alias:${freeCode}`]);
      assert.deepEqual(await codesBefore(33, `alias:${liveCode}`), [`alias:${liveCode}`]);
    }));

    it('a key that is made just after a claim is not confirmed', shared(async (arena, front, holder) => {
      for (let round = 0; round < 30; round++) {
        const [key, client] = [newKey(), await arena.connect(front)];
        await claim(holder, key);
        const [{ status }] = await Promise.all([arena.request(front, `/new?code=${key}`).catch(() => ({})),
          assert.rejects(client.ask('create', key), /disconnected/)]);
        assert.notEqual(status, 200);
        await barrier([front, holder], []);
        assert.equal(await holds(holder, key), true);
      }
    }));

    for (const isSlow of [false, true]) {
      const title = `a key is not confirmed because its child ends during the vote${isSlow ? ', and the next is slow' : ''}`;
      it(title, alone(pair, async (arena, front, holder) => {
        const [code, child] = [await keyAt(holder, ['live']), front.child()];
        if (isSlow) await front.run(stallNextChild);
        process.kill(child, 'SIGSTOP');
        const outcome = arena.request(front, `/new?code=${code}`).then(({ status }) => status, ({ message }) => message);
        await waitFor(async () => (await keysOf(front)).includes(code), 'the vote');
        process.kill(child, 'SIGKILL');
        assert.equal(await outcome, 503);
        assert.equal(await holds(holder, code), true);
      }));
    }

    for (const [firstIndex, secondIndex] of [[0, 1], [1, 0], [1, 1]]) {
      it(`a second CONNECT before the admission reaches its holder: workers ${firstIndex}, ${secondIndex}`,
        shared(async (arena, ...workers) => {
          const [first, second] = await each([firstIndex, secondIndex], (index) => keyAt(workers[index]));
          const nsp = `/${newKey()}`;
          await each(workers, (worker) => worker.run(({ io, gate, record }, nsp) => void io.of(nsp)
            .use((_, next) => gate(nsp).opened.then(() => next()))
            .on('connection', (socket) => record(socket.handshake.auth.game, 'opened')), nsp));
          const client = await arena.connect(workers[0]);
          const side = client.socket.io.socket(nsp, { auth: { game: first } });
          await atGate(workers[firstIndex], nsp);
          side.auth = { game: second };
          side.disconnect().connect();
          // A CONNECT that comes after the admission closes the client, and this one may have to pass two children first.
          await waitFor(() => workers[firstIndex].run(({ connects }, key) => connects.includes(key), second), 'the CONNECT');
          await arena.openGate(nsp);
          await recorded(workers[secondIndex], second, 'opened');
          await waitFor(() => side.connected, 'the second socket');
          assert.deepEqual(await arena.history(second), [[workers[secondIndex].pid, 'opened']]);
          assert.deepEqual([await client.ask('worker'), client.disconnects], [workers[0].pid, []]);
        }));
    }
  });

  describe(`a vote that a stopped child holds open, ${place}`, () => {
    const shared = sharing({ ...layout, count: 3, options: { connectionStateRecovery: {} } });
    const codesOf = ({ socket }, codes = []) => socket.on('created', ({ code }) => codes.push(code)) && codes;

    /** Runs `action` while the children of these workers are stopped, and returns when they vote again. */
    async function without(arena, maker, workers, action) {
      const resumes = workers.map((worker) => arena.stage.pause(worker.child()));
      await action().finally(() => resumes.forEach((resume) => resume()));
      for (const worker of workers) await arena.assertHolder(await keyAt(worker), worker, [maker, worker]);
    }

    it('is not overtaken by a kick that follows the code', shared(async (arena, front, holder, other) => {
      const [key, code, client] = [await keyAt(holder), newKey(), await arena.connect(front)];
      const [guest, codes] = [client.socket.io.socket(`/game-${key}`), codesOf(client)];
      await next(guest, 'connect');
      await holder.run(({ io }, key, id) => void io.once('kick', () => io.of(`/game-${key}`).sockets.get(id).conn.close()),
        key, guest.id);
      await without(arena, front, [other], async () => {
        await front.run(({ io, socketOf }, id, code) => socketOf(id).emit('created', { code }) && io.serverSideEmit('kick'),
          client.id, code);
        await disconnected(client);
      });
      assert.deepEqual(codes, [code]);
    }));

    it('is not overtaken by a client that recovers', shared(async (arena, front, ...others) => {
      const [code, client] = [newKey(), await arena.connect(others[0])];
      const [{ id, socket }, codes] = [client, codesOf(client)];
      await barrier([front], [client]);
      socket.io.engine.close();
      await recorded(others[0], id, 'disconnect');
      await without(arena, front, others, async () => {
        await front.run(({ io }, id, code) => io.to(id).emit('created', { code }), id, code);
      });
      await next(socket.connect(), 'connect');
      await barrier([front], [client]);
      assert.deepEqual([codes, socket.recovered, await holds(front, code)], [[], true, false]);
    }));

    it('loses the keys whose codes it has withheld, although it succeeds later', shared(async (arena, front, other) => {
      const [keys, client] = [range(2).map(newKey), await arena.connect(front)];
      const codes = codesOf(client);
      // The thread waits for the first key in vain, and does not wait for the second.
      await without(arena, other, [front], () =>
        front.run(({ socketOf }, id, keys) => keys.forEach((code) => socketOf(id).emit('created', { code })), client.id, keys));
      await disconnected(client);
      assert.deepEqual(codes, []);
      for (const key of keys) {
        await recorded(front, key, 'keyLost');
        await waitFor(() => claim(other, key), 'the free key');
      }
    }));

    it('is not overtaken by io.emit, and refuses further keys at once', shared(async (arena, front, ...others) => {
      const clients = await each([front, others[0]], (worker) => arena.connect(worker));
      const codes = clients.map((client) => codesOf(client));
      await without(arena, front, others, async () => {
        // With a wait for each key, this call would outlast the patience of the test.
        const keys = range(400).map(newKey);
        await front.run(({ io }, keys) => keys.forEach((code) => io.emit('created', { code })), keys);
        await recorded(front, keys.at(-1), 'keyLost');
      });
      const freeCode = newKey();
      await front.run(({ io }, code) => io.emit('created', { code }), freeCode);
      await barrier([front], clients);
      assert.deepEqual(codes, [[freeCode], [freeCode]]);
    }));
  });
}

// No seed has joined, so the new children read nothing from their workers until `cluster_join_time` has passed.
it('no key gets a second holder after all children have ended and joined slowly', alone({ count: 0, hasHosts: true },
  async (arena) => {
    const seeds = range(3).map((index) => `127.0.0.${index + 1}:${arena.clusterPort}`).join();
    const workers = await arena.grow(3, { GOSSAMER_CLUSTER_JOIN: seeds, GOSSAMER_CLUSTER_JOIN_TIME: '4s' });
    const games = (await each(workers, (holder) => each(workers.filter((worker) => worker !== holder), async (rival) =>
      ({ holder, rival, madeKey: await keyAt(holder, ['live']), askedKey: await keyAt(holder, ['live']) })))).flat();
    for (const child of workers.map((worker) => worker.child())) process.kill(child, 'SIGKILL');
    await each(workers, ({ app }) => app.process.says('the gossamer process has ended'));
    await each(games, async ({ holder, rival, madeKey, askedKey }) => {
      const [made, asked] = await Promise.all([arena.request(rival, `/new?code=${madeKey}`).catch(() => ({})),
        arena.request(rival, `/?game=${askedKey}`)]);
      assert.notEqual(made.status, 200);
      assert.equal(asked.pid, holder.pid);
    });
  }));
