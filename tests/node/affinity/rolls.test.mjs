// A stopping worker hands its keys over with their games, or waits for their sockets.
import assert from 'node:assert/strict';
import http from 'node:http';
import { describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get } from '../../lib/launcher.mjs';
import { endless_ms, waitFor } from '../../lib/wait.mjs';
import { barrier, each, linked, range, staged, websocket } from '../cluster/lib.mjs';
import { childrenOf } from '../project.mjs';
import {
  Arena, alone, atGate, claim, costlyLayouts, disconnected, gameAt, handOver, holds, keyAt, keysOf, launch, newKey, recorded,
} from './lib.mjs';
import { startPlayers } from './players.mjs';

const pair = { count: 2, saves: true };

/** Makes `save` or `restore` wait for the gate of its key. */
const holdUp = (worker, step) => worker.run(({ hooks, gate }, step) => { hooks[step] = (key) => gate(key).opened; }, step);

for (const [place, layout] of costlyLayouts) {
  describe(`rolls ${place}`, () => {
    const settings = { ...layout, ...pair };

    it('live games survive a roll of all workers', alone({ ...settings, count: 3 }, async (arena, ...workers) => {
      const { loops, finish } = await startPlayers(arena, workers[0], arena.balanced());
      for (const worker of workers) {
        await arena.grow();
        process.kill(worker.pid, 'SIGTERM');
        assert.equal(await arena.exitOf(worker), 'SIGTERM');
        await loops.advances(2);
      }
      await finish(arena.workers[0]);
    }));

    it('a key waits during its handover, and its clients close after restore', alone(settings, async (arena, heir, leaver) => {
      const guest = await arena.guest(heir, leaver);
      const { key } = guest;
      const clients = [guest, await arena.connect(leaver, { query: { game: key } })];
      const bystander = await arena.connect(leaver);
      await guest.ask('play', key, 'saved');
      await holdUp(heir, 'restore');
      const result = handOver(leaver);
      await recorded(heir, key, 'restore');
      const dropped = each(clients, (client) => assert.rejects(client.ask('play', key, 'late'), /disconnected/));
      const answers = each([heir, leaver], (front) => arena.request(front, `/moves?game=${key}`));
      await barrier([leaver], clients);
      assert.deepEqual([await keysOf(leaver), await keysOf(heir)], [[key], []]);
      await arena.openGate(key);
      assert.deepEqual(await result, { handedOver: 1, kept: 0 });
      await dropped;
      for (const { pid, body } of await answers) assert.deepEqual([pid, String(body)], [heir.pid, '["saved"]']);
      for (const client of clients) assert.match(await disconnected(client), /^transport/);
      assert.deepEqual([await gameAt(leaver, key), await bystander.ask('worker')], [['saved'], leaver.pid]);
      await arena.assertHolder(key, heir);
    }));

    it('no client gets an answer for a change that comes after save', alone(settings, async (arena, heir, leaver) => {
      const guest = await arena.guest(heir, leaver);
      const { key, id } = guest;
      await leaver.run(({ socketOf, games, gate }, id, key) => {
        games.set(key, []);
        socketOf(id).use(([name], next) => (name === 'play' ? gate('middleware').opened.then(() => next()) : next()));
        socketOf(id).on('think', (ack) => gate(key).opened.then(() => ack(games.get(key).push('thought'))));
      }, id, key);
      await holdUp(heir, 'restore');
      const lateAnswers = Promise.all([assert.rejects(guest.ask('think'), /disconnected/),
        arena.request(heir, `/slow?game=${key}`).then(({ status }) => assert.equal(status, 502))]);
      const count = guest.ask('play', key, 'in middleware');
      await Promise.all([atGate(leaver, 'middleware'), recorded(leaver, key, 'waiting')]);
      await leaver.run(({ gossamer, gate }) => void (gossamer.handOver(), setTimeout(gate('middleware').open, 100)));
      await recorded(heir, key, 'restore');
      assert.equal(await holds(leaver, key), false);
      await leaver.run(({ gate }, key) => gate(key).open(), key);
      await arena.openGate(key);
      await lateAnswers;
      assert.deepEqual([await count, await gameAt(heir, key)], [1, ['in middleware']]);
    }));

    for (const victim of ['heir', 'leaver']) {
      it(`games survive a crash of the ${victim}'s child before the commit`, alone(settings, async (arena, heir, leaver) => {
        const keys = await each(range(5), (number) => keyAt(leaver, [number]));
        await leaver.run(({ io }, pid) => void io.once('connection', (socket) => {
          socket.on('disconnect', () => process.kill(pid, 'SIGKILL')); // The handover closes its clients just before the commit.
        }), childrenOf({ heir, leaver }[victim].pid)[0]);
        await arena.connect(leaver, { query: { game: keys[0] } });
        assert.deepEqual(await handOver(leaver), { handedOver: 5, kept: 0 });
        assert.deepEqual(await each(keys, (key) => gameAt(heir, key)), range(5).map((number) => [number]));
        assert.deepEqual(await keysOf(heir), keys.sort());
      }));
    }

    it('a key stays if save or restore fails, and ends if it has no state', alone(settings, async (arena, heir, leaver) => {
      const state = [new Map([[1, new Set([new Date(0)])]]), Buffer.alloc(3 << 20, 'abc')];
      state.push(range(600).reduce((previous) => ({ previous }), 'first move'));
      const [rich, empty] = [await keyAt(leaver, state), await keyAt(leaver)];
      await leaver.run(({ gossamer, games }, numbers) => Promise.all(numbers.map((number) => {
        games.set(String(number), [number]);
        return gossamer.claim(number);
      })), range(200));
      const guests = await each([[leaver, 'save'], [heir, 'restore']], async ([worker, step]) => {
        const guest = await arena.guest(heir, leaver);
        await guest.ask('play', guest.key, 'first');
        await worker.run(({ hooks }, step, badKey) => {
          hooks[step] = (key) => key === badKey && Promise.reject(new Error(`${step} is broken`));
        }, step, guest.key);
        return guest;
      });
      assert.deepEqual(await handOver(leaver), { handedOver: 201, kept: 2 });
      assert.deepEqual([await gameAt(heir, rich), await gameAt(heir, '7'), await arena.holdersOf(empty)], [state, [7], []]);
      for (const guest of guests) {
        assert.equal(await guest.ask('play', guest.key, 'second'), 2);
        await arena.assertHolder(guest.key, leaver);
      }
      await leaver.app.process.says(/2 of this worker's keys are not handed over.*(save|restore) is broken/);
    }));
  });
}

describe('stops', () => {
  it('a game survives each way to stop a worker', alone({ saves: true, count: 1 }, async (arena, first) => {
    const stops = [
      ['SIGINT', () => { setImmediate(() => process.kill(process.pid, 'SIGINT')); }],
      [3, ({ io }) => { io.close(() => process.exit(3)); }],
      [4, ({ server }) => { server.close(() => process.exit(4)); }],
      [5, () => { process.on('SIGTERM', () => process.exit(5)).kill(process.pid); }],
      [6, ({ io, games }) => {
        process.once('SIGTERM', () => {
          games.clear();
          io.close(() => process.exit(6));
        }).kill(process.pid);
      }],
      [7, ({ gossamer }) => {
        process.removeAllListeners('SIGTERM').on('SIGTERM', () => gossamer.handOver().then(() => process.exit(7)));
        process.kill(process.pid);
      }],
    ];
    const key = await keyAt(first, ['move']);
    for (const [exit, stop] of stops) {
      const [[leaver], [heir]] = [arena.workers, await arena.grow()];
      await leaver.run(stop);
      assert.equal(await arena.exitOf(leaver), exit);
      assert.deepEqual([await gameAt(heir, key), await arena.history(key)], [['move'], [[heir.pid, 'restore']]], String(stop));
      await arena.assertHolder(key, heir);
    }
  }));

  it('workers that stop together leave all games to the last one', alone({ saves: true }, async (arena, ...workers) => {
    const [heir, ...leavers] = workers;
    const keys = await each(range(20), (number) => keyAt(leavers[number % 2], [number]));
    for (const { pid } of leavers) process.kill(pid, 'SIGTERM');
    await each(leavers, (worker) => arena.exitOf(worker));
    assert.deepEqual(await each(keys, (key) => gameAt(heir, key)), range(20).map((number) => [number]));
    assert.deepEqual(await keysOf(heir), keys.sort());
    process.kill(heir.pid, 'SIGTERM');
    assert.equal(await arena.exitOf(heir), 'SIGTERM');
  }));

  it('games survive the end of a primary that does not wait for its workers', staged(async (stage) => {
    const arena = await Arena.start(stage, { hasHosts: true, saves: true, count: 1 });
    const [heir] = arena.workers;
    for (const isSignalled of [false, true]) {
      const leavers = await arena.addPrimary(2);
      const keys = await each(range(10), (number) => keyAt(leavers[number % 2], [number]));
      if (isSignalled) for (const { pid } of leavers) process.kill(pid, 'SIGTERM'); // systemd signals all processes.
      process.kill(arena.primary.pid, 'SIGTERM');
      await waitFor(() => arena.workers.length === 1, 'the end of the workers');
      assert.deepEqual(await each(keys, (key) => gameAt(heir, key)), range(10).map((number) => [number]));
    }
  }));

  it('the last worker warns once of the keys that it keeps', alone({ saves: true, count: 1 }, async (arena, worker) => {
    await keyAt(worker, ['move']);
    await worker.run(({ io }) => void process.on('SIGTERM', () => io.close(() => process.exit(3))).kill(process.pid));
    assert.equal(await arena.exitOf(worker), 3);
    await worker.app.process.says(/not handed over.*no other worker takes keys/);
    assert.equal(worker.app.process.log.match(/not handed over/g).length, 1);
  }));

  it('a handover waits for a slow save, a slow restore and a blocked heir', staged(async (stage) => {
    const slowMs = 5500; // A worker that is silent for 5 s is passed over if there is another.
    await each(['save', 'restore', 'block'], async (step) => {
      const arena = await Arena.start(stage, pair);
      const [heir, leaver] = arena.workers;
      const key = await keyAt(leaver, ['move']);
      if (step !== 'block') await holdUp(step === 'save' ? leaver : heir, step);
      setTimeout(step === 'block' ? await arena.block(heir) : () => arena.openGate(key), slowMs);
      assert.deepEqual([await handOver(leaver), await gameAt(heir, key)], [{ handedOver: 1, kept: 0 }, ['move']], step);
    });
  }));

  it('io.close() lets forwarded requests finish, and hands over the games that they make', staged(async (stage) => {
    const arena = await Arena.start(stage, { ...pair, count: 1 });
    const agent = new http.Agent({ keepAlive: true });
    stage.after(() => agent.destroy());
    const [leaver] = arena.workers;
    const [game, code] = [newKey(), newKey()];
    // Only connections to the shared port delay a server's close, so they are made while the leaver is alone.
    const sharedPort = { port: leaver.app.port };
    await each(range(2), () => arena.request(sharedPort, '/', { agent }));
    const [holder] = await arena.grow();
    await claim(holder, game);
    const answers = each([`game=${game}`, `code=${code}`], (query) => arena.request(sharedPort, `/slow?${query}`, { agent }));
    await Promise.all([recorded(holder, game, 'waiting'), recorded(leaver, code, 'waiting')]);
    await leaver.run(({ io }) => void io.close(() => process.exit(3)));
    await waitFor(() => leaver.run(({ server }) => !server.listening), 'the close');
    await arena.openGate(game);
    await leaver.run(({ gate }, code) => void setImmediate(gate(code).open), code);
    assert.deepEqual((await answers).map(({ status, headers, pid }) => [status, headers.connection, pid]),
      [[200, 'close', holder.pid], [200, 'close', leaver.pid]]);
    assert.deepEqual([await arena.exitOf(leaver), await gameAt(holder, code)], [3, ['slow']]);
  }));

  for (const order of ['before', 'after']) {
    it(`closeAllConnections() ${order} io.close() also ends what arrives in the handover`, alone(pair, async (arena, leaver) => {
      const key = await keyAt(leaver, ['move']);
      await holdUp(leaver, 'save');
      await leaver.run(({ io, server }, order) => {
        if (order === 'before') server.closeAllConnections();
        io.close(() => process.exit(3));
        if (order === 'after') server.closeAllConnections();
      }, order);
      await atGate(leaver, key);
      const [agent, code] = [new http.Agent(), newKey()];
      arena.stage.after(() => agent.destroy());
      // Only connections to the shared port delay a server's close, and the primary chooses their worker.
      await waitFor(() => {
        http.get({ host: '127.0.0.1', port: leaver.app.port, path: `/slow?code=${code}`, agent }).on('error', () => {});
        return leaver.run(({ gates }, code) => gates.has(code), code);
      }, 'a request at the leaver');
      await leaver.run(({ gate }, key) => void setImmediate(gate(key).open), key);
      assert.equal(await arena.exitOf(leaver), 3);
    }));
  }

  it('a holder finishes its requests after io.close(), and takes no more', alone({ count: 2 }, async (arena, front, holder) => {
    const game = await keyAt(holder);
    const answer = arena.request(front, `/slow?game=${game}`);
    await recorded(holder, game, 'waiting');
    await holder.run(({ io }) => void io.close(() => process.exit(3)));
    await waitFor(() => holder.run(({ server }) => !server.listening), 'the close');
    const laterAnswer = arena.request(front, `/?game=${game}`);
    await holder.run(({ gate }, game) => void setImmediate(gate(game).open), game);
    assert.deepEqual([(await answer).status, (await answer).pid, await arena.exitOf(holder)], [200, holder.pid, 3]);
    assert.equal((await laterAnswer).pid, front.pid);
  }));

  it('a worker takes keys again when it serves again after io.close()', alone({ count: 2 }, async (arena, front, holder) => {
    const key = await keyAt(holder);
    for (const listensFirst of [false, true]) {
      await holder.run(async ({ io, server }, port, listensFirst) => {
        await new Promise((resolve) => io.close(resolve));
        const listening = new Promise((resolve) => server.listen(port, '127.0.0.1', resolve));
        if (listensFirst) await listening;
        io.attach(server);
        await listening;
      }, holder.app.port, listensFirst);
      await arena.ready();
      assert.equal(await claim(holder, newKey()), true);
      await waitFor(async () => await claim(front, key) === false, 'the old key');
    }
  }));

  it('keys go to the worker that has the fewest', alone(pair, async (arena, stayer, leaver) => {
    await each(range(16), (number) => keyAt(number < 6 ? stayer : leaver, [number]));
    const [newcomer] = await arena.grow();
    assert.deepEqual(await handOver(leaver), { handedOver: 10, kept: 0 });
    assert.deepEqual(await each([stayer, newcomer], async (worker) => (await keysOf(worker)).length), [8, 8]);
  }));

  it('a key stays with its waiting packets if the heir dies in restore', alone(pair, async (arena, heir, leaver) => {
    const game = await keyAt(leaver, ['first']);
    const client = await arena.connect(leaver, { query: { game } });
    await holdUp(heir, 'restore');
    const result = handOver(leaver);
    await recorded(heir, game, 'restore');
    const count = client.ask('play', game, 'second');
    process.kill(heir.pid, 'SIGKILL');
    assert.deepEqual(await Promise.all([result, count]), [{ handedOver: 0, kept: 1 }, 2]);
  }));

  it('an heir is told of a restored value that was not committed', alone(pair, async (arena, heir, leaver) => {
    const key = await keyAt(leaver, ['first']);
    await holdUp(heir, 'restore');
    process.kill(leaver.pid, 'SIGTERM');
    await recorded(heir, key, 'restore');
    process.kill(leaver.pid, 'SIGKILL');
    await linked([heir]);
    await arena.openGate(key);
    assert.deepEqual([await recorded(heir, key, 'keyLost'), await keysOf(heir)], [[true], []]);
  }));

  it("a game does not become empty when its only player's front stops", alone(pair, async (arena, front, holder) => {
    const guest = await arena.guest(front, holder);
    const { id, key } = guest;
    await holder.run(({ io, record }) => void io.sockets.adapter.on('delete-room', (room) => record(room, 'empty')));
    process.kill(front.pid, 'SIGTERM');
    await disconnected(guest);
    await linked([holder]);
    await (await arena.connect(holder)).ask('join', key);
    await recorded(holder, id, 'disconnect');
    assert.deepEqual(await arena.history(key), []);
  }));

  it('a process without a cluster closes without a wait or a warning', staged(async (stage) => {
    await each([{ saves: true }, { affinity: { drainMs: endless_ms } }], async (settings) => {
      const worker = await launch(stage, settings);
      await worker.app.client({ ...websocket, query: { game: 'solo' }, reconnection: false });
      assert.deepEqual(await keysOf(worker), ['solo']);
      // The worker must answer this command before it exits.
      await worker.run(({ io }) => void setImmediate(() => io.close(() => process.exit(3))));
      assert.deepEqual([await new Arena(stage).exitOf(worker), worker.app.process.log], [3, '']);
    });
  }));

  const draining = (drainMs) => ({ count: 2, affinity: { drainMs } });

  it('without save, a worker drains and takes no new key', staged(async (stage) => {
    const port = await freePorts(1);
    const arena = await Arena.start(stage, { ...draining(endless_ms), env: { GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${port}` } });
    const [other, leaver] = arena.workers;
    const guest = await arena.guest(other, leaver);
    await arena.connect(leaver); // A socket without a key does not delay the stop.
    process.kill(leaver.pid, 'SIGTERM');
    await waitFor(async () => !await claim(leaver, newKey()).catch(() => false), 'the start of the drain');
    for (const number of range(12)) {
      assert.equal((await arena.request(number % 2 ? other : leaver, `/?game=${newKey()}`)).pid, other.pid);
    }
    assert.equal((await get(port, '/readyz')).status, 200, 'the host must stay ready');
    const latecomer = await arena.connect(other, { query: { game: guest.key } });
    for (const [index, client] of [guest, latecomer].entries()) {
      assert.equal(await client.ask('play', guest.key, 'move'), index + 1);
      client.socket.close();
    }
    assert.equal(await arena.exitOf(leaver), 'SIGTERM');
  }));

  it('drainMs bounds the wait', alone(draining(500), async (arena, other, leaver) => {
    const guest = await arena.guest(other, leaver);
    const start = performance.now();
    process.kill(leaver.pid, 'SIGTERM');
    assert.match(await disconnected(guest), /^transport/);
    assert.ok(performance.now() - start >= 490);
    assert.equal(await arena.exitOf(leaver), 'SIGTERM');
    await waitFor(() => claim(other, guest.key), 'the free key');
  }));
});
