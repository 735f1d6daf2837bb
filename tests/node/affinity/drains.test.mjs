// A draining worker lets its games finish, and its other clients move on: after SIGTERM with `drainMs`, and when it retires.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get } from '../../lib/launcher.mjs';
import { endless_ms, patience_ms, waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { barrier, each, polling, range } from '../cluster/lib.mjs';
import {
  alone, claim, disconnected, holds, keyAt, layouts, nameOf, newKey, next, reconnecting, recorded, release, retire, transports,
} from './lib.mjs';

const retiring = { count: 2, retires: true };
const draining = { ...retiring, affinity: { drainMs: endless_ms } };
const concurrency = 4;
/** Stands for a slow network. */
const latencyMs = 800;

async function stop(worker) {
  process.kill(worker.pid, 'SIGTERM');
  await waitFor(() => worker.run(async ({ gossamer }) => !await gossamer.isReady()), 'the start of the drain');
}

async function waitsFor(worker, keys, clients) {
  let state;
  await waitFor(async () => {
    state = await worker.run(({ servingState }) => servingState());
    return state.keys === keys && state.clients === clients;
  }, () => `${keys} keys and ${clients} clients; the state is ${JSON.stringify(state)}`);
}

const logOf = ({ app }) => app.process.log;
const assertPlay = (players) => each(players, async (player) => {
  assert.deepEqual(player.disconnects, []);
  assert.ok(await player.ask('play', player.key, 'move'));
});

async function assertEnd(arena, ...workers) {
  for (const worker of workers) assert.deepEqual([await arena.exitOf(worker), logOf(worker)], ['SIGTERM', '']);
}

for (const [place, layout] of layouts) {
  describe(`drains ${place}`, { concurrency }, () => {
    const settings = { ...draining, ...layout };

    it('workers that front for each other wait for all games', alone({ ...settings, count: 3 }, async (arena, a, b, stayer) => {
      const guestsOf = (front, holder) => each(transports, ([, options]) => arena.guest(front, holder, options));
      const [ofA, ofB, ofStayer] = [await guestsOf(b, a), await guestsOf(a, b), await guestsOf(a, stayer)];
      await next(ofStayer[0].socket.io.socket('/side'), 'connect'); // One namespace with a key is enough.
      const visitors = await each(transports, ([, options]) => arena.connect(a, options));
      await each([a, b], stop);
      for (const visitor of visitors) assert.match(await disconnected(visitor), /^transport/);
      await assertPlay([...ofA, ...ofB, ...ofStayer]);
      await each([...ofA, ...ofB], ({ worker, key }) => release(worker, key));
      await assertEnd(arena, b);
      await waitsFor(a, 0, ofStayer.length);
      await assertPlay(ofStayer);
      for (const { socket } of ofStayer) socket.io.engine.close();
      await assertEnd(arena, a);
    }));

    it('a worker waits for the connections that it only carries', alone({ ...settings, pem }, async (arena, carrier, holder) => {
      const key = await keyAt(holder);
      const query = { game: key };
      const upgrade = { transports: undefined, transportOptions: { websocket: { port: carrier.port } } };
      const players = await each([[carrier, {}], [carrier, polling], [holder, upgrade]], async ([front, options]) =>
        Object.assign(await arena.connect(front, { query, ...options }), { key }));
      const visitor = await arena.connect(holder, upgrade);
      const plainSocket = new WebSocket(`wss://127.0.0.1:${carrier.port}/plain?game=${key}`, { ca: pem });
      await next(plainSocket, 'message');
      await stop(carrier);
      await disconnected(visitor);
      for (; players.length > 0; players.pop().socket.close()) {
        await waitsFor(carrier, 0, players.length + 1);
        await assertPlay(players);
      }
      await waitsFor(carrier, 0, 1);
      plainSocket.close();
      await assertEnd(arena, carrier);
    }));

    it('new games go elsewhere, and those under way are waited for', alone(settings, async (arena, leaver, stayer) => {
      const [visitor, maker] = [await arena.connect(leaver), await arena.connect(leaver)];
      const [code, postedCode] = [newKey(), newKey()];
      await leaver.run(({ socketOf, gate }, id) => void socketOf(id).use(([, code], proceed) => {
        gate(code).opened.then(() => proceed());
      }), maker.id);
      const answers = [maker.ask('create', code), arena.request(leaver, `/slow?code=${postedCode}`, { method: 'POST' })];
      await recorded(leaver, postedCode, 'waiting');
      await stop(leaver);
      await disconnected(visitor);
      await each([code, postedCode], (name) => arena.openGate(name));
      await Promise.all(answers);
      await waitsFor(leaver, 2, 1);
      assert.equal((await arena.request(leaver, `/new?code=${newKey()}`, { method: 'POST', body: '{}' })).pid, stayer.pid);
      assert.equal((await arena.request(leaver, '/')).pid, layout.hasHosts ? leaver.pid : stayer.pid, 'a probe is local');
      for (const [, options] of transports) assert.equal((await arena.connect(leaver, options)).worker, stayer);
      assert.equal(await maker.ask('play', code, 'move'), 1);
      await each([code, postedCode], (key) => release(leaver, key));
      await assertEnd(arena, leaver);
    }));

    it('members shows the keys and clients of a drain', alone(settings, async (arena, leaver, stayer) => {
      const { key } = await arena.guest(stayer, leaver);
      await arena.connect(leaver, { query: { game: key } });
      const [name, node] = await each([leaver, stayer], nameOf);
      await stop(leaver);
      const command = arena.command(stayer, 'members', '--watch', '--node', node);
      await command.waitFor(() => new RegExp(`^${name} +\\S+ +draining .* 1 +2( +\\S+)?$`, 'm').test(command.output), 'the row');
      assert.match(command.output, new RegExp(`^${node} +\\S+ +up .* - +-( +\\S+)?$`, 'm'));
      await release(leaver, key);
    }));
  });
}

describe('drains', { concurrency }, () => {
  it('a player returns after a page reload, even if all workers stop', alone(draining, async (arena, holder, other) => {
    const key = await keyAt(holder);
    await stop(holder);
    await waitFor(async () => (await arena.request(holder, '/')).pid === other.pid, 'the end of accepting');
    await stop(other);
    let leftAt;
    for (const [index, [, options]] of transports.entries()) {
      await waitsFor(holder, 1, 0);
      const player = await arena.connect(holder.app, options);
      assert.equal(await player.ask('play', key, 'move'), index + 1);
      await waitsFor(holder, 1, 1);
      leftAt = performance.now();
      player.socket.close();
    }
    assert.deepEqual(await each([holder, other], (worker) => arena.exitOf(worker)), ['SIGTERM', 'SIGTERM']);
    assert.ok(performance.now() - leftAt > 9000);
    assert.match(await waitFor(() => logOf(holder), 'the warning'), new RegExp(`^.*"${key}", so their state ends.*\\n$`));
  }));

  it('a released key is waited for if the rule has finds a rematch', alone(draining, async (arena, leaver) => {
    await leaver.run(({ attach, io, games }) => void attach(io, { affinity: { has: (key) => games.has(key) } }));
    const keys = [await keyAt(leaver, ['rematch']), await keyAt(leaver)];
    const [player, formerPlayer] = await each(keys, (game) => arena.connect(leaver, { query: { game } }));
    await each(keys, (key) => release(leaver, key));
    await stop(leaver);
    await disconnected(formerPlayer);
    await waitsFor(leaver, 1, 1);
    assert.equal(await player.ask('worker'), leaver.pid);
    await leaver.run(({ games }) => games.clear());
    await assertEnd(arena, leaver);
  }));

  for (const [name, affinity, end] of [
    ['SIGTERM', {}, ({ pid }) => process.kill(pid)],
    ['the end of drainMs', { drainMs: 200 }, ({ pid }) => process.kill(pid)],
    ['SIGTERM during a retirement', {}, (worker) => retire(worker).then(() => process.kill(worker.pid))],
    ['a shortened retirement', draining.affinity, (worker) => retire(worker).then(() => retire(worker, { drainMs: 0 }))],
  ]) {
    it(`${name} ends a game with one warning`, alone({ ...retiring, affinity }, async (arena, leaver, stayer) => {
      const { id } = (await arena.guest(stayer, leaver)).socket;
      // The signal would otherwise cut the connection handler, which adds this listener last.
      await waitFor(() => leaver.run(({ io }, id) => io.sockets.sockets.get(id).listenerCount('late'), id), 'the handler');
      await release(leaver, await keyAt(leaver));
      await end(leaver);
      assert.equal(await arena.exitOf(leaver), 'SIGTERM');
      assert.match(await waitFor(() => logOf(leaver), 'the warning'), /^.* in 1 of its keys.* drainMs.* save\n$/);
    }));
  }

  for (const [name, count, setRule] of [
    ['without has', 2, () => {}],
    ['if has confirms it', 1, ({ attach, io, games }) => void attach(io, { affinity: { has: (key) => games.has(key) } })],
    ['if has answers late', 2, ({ attach, io, games }) => void attach(io, { affinity: { has: async (key) => games.has(key) } })],
    ['if has throws', 2, ({ attach, io, games }) => void attach(io, { affinity: { has: (key) => games.missing(key) } })],
  ]) {
    it(`a game without clients ends with a warning ${name}`, alone(retiring, async (arena, leaver) => {
      const [key] = [await keyAt(leaver, ['move']), await keyAt(leaver)];
      await leaver.run(setRule);
      await retire(leaver, { drainMs: 0 });
      await waitFor(() => logOf(leaver).includes(` in ${count} of its keys, such as "${key}"`), 'the warning');
    }));
  }
});

describe('retirement', { concurrency }, () => {
  const recovering = { ...retiring, options: { connectionStateRecovery: {}, pingInterval: 2000 } };

  for (const [name, changes] of Object.entries({
    'without rules': { env: { GOSSAMER_AFFINITY: '' } }, 'with rules': {}, 'with save': { saves: true },
  })) {
    it(`each client leaves once and recovers, ${name}`, alone({ ...recovering, ...changes }, async (arena, ...oldWorkers) => {
      const clients = await each(range(12), (number) =>
        arena.connect(oldWorkers[0].app, { ...transports[number % 3][1], ...reconnecting }));
      if (changes.saves) await each(range(8), (number) => clients[number].ask('play', `game${number % 4}`, 'move'));
      await barrier(oldWorkers, clients);
      const [successor] = await arena.grow();
      await each(oldWorkers, (worker) => retire(worker));
      await assertEnd(arena, ...oldWorkers);
      for (const client of clients) {
        assert.equal((await client.connected(2)).worker, successor);
        assert.deepEqual(client.connects, [false, true]);
      }
      if (changes.saves) assert.equal(await clients[0].ask('play', 'game0', 'move'), 3);
    }));
  }

  const single = { ...retiring, count: 1, options: { pingInterval: 4000 } };

  it('idle players outlast two generations', alone(single, async (arena, first) => {
    const key = await keyAt(first);
    const join = () => each(transports, async ([, options]) =>
      Object.assign(await arena.connect(first.app, { ...options, query: { game: key } }), { key }));
    const players = await join();
    const [second] = await arena.grow();
    await retire(first);
    players.push(...await join());
    await arena.grow();
    await retire(second);
    await assertEnd(arena, second);
    await assertPlay(players);
    const code = newKey();
    assert.deepEqual([await claim(first, code), await holds(first, code)], [true, true]);
    await each([key, code], (name) => release(first, name));
    await assertEnd(arena, first);
  }));

  it('all shared ports go to the successor, and still close', alone({ ...retiring, count: 1 }, async (arena, leaver) => {
    const ports = [leaver.app, { port: await freePorts(1) }];
    const listen = (worker) => worker.run(({ server }, port) => new Promise((resolve) => {
      new server.constructor(server.listeners('request')[0]).listen(port, '127.0.0.1', resolve);
      process.on('SIGTERM', () => server.close((failure) => process.exit(failure ? 1 : 0)));
    }), ports[1].port);
    await listen(leaver);
    await leaver.run(({ server }, timeoutMs) => { server.keepAliveTimeout = timeoutMs; }, endless_ms);
    const [agent, code] = [new http.Agent({ keepAlive: true }), newKey()];
    await arena.request(ports[0], '/', { agent });
    const slowAnswer = arena.request(ports[1], '/slow', { agent });
    await recorded(leaver, undefined, 'waiting');
    const [successor] = await arena.grow();
    await listen(successor);
    await retire(leaver);
    const { pid, headers } = await arena.request(ports[0], `/new?code=${code}`, { agent, method: 'POST' });
    assert.deepEqual([pid, headers.connection], [successor.pid, 'close']);
    for (const port of [...ports, ...ports]) assert.equal((await arena.request(port, '/')).pid, successor.pid);
    await leaver.run(({ gate }) => void setImmediate(gate(undefined).open));
    assert.deepEqual([(await slowAnswer).headers.connection, await arena.exitOf(leaver)], ['close', 0]);
  }));

  for (const [name, env] of [['with rules', {}], ['without rules', { GOSSAMER_AFFINITY: '' }]]) {
    it(`an idle connection of a proxy gets a last answer, ${name}`, alone({ ...single, env }, async (arena, leaver) => {
      await leaver.run(({ server }, timeoutMs) => { server.keepAliveTimeout = timeoutMs; }, endless_ms);
      const post = (socket, header) => {
        socket.write(`POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n${header}\r\n`);
        return once(socket, 'data', { signal: AbortSignal.timeout(patience_ms) });
      };
      const headers = ['Connection: keep-alive\r\n', '', 'Connection: keep-alive\r\nX-Forwarded-For: 127.0.0.1\r\n'];
      const [browser, ...proxies] = await each(headers, async (header) => {
        const socket = net.connect(leaver.app.port, '127.0.0.1');
        return await post(socket, header) && socket;
      });
      await arena.grow();
      await Promise.all([next(browser, 'close'), retire(leaver)]);
      for (const proxy of proxies) assert.match(String(await post(proxy, '')), /^connection: close/im);
      await assertEnd(arena, leaver);
    }));
  }

  it('a closed client fetches its last events with a late poll', alone({ ...retiring, count: 1 }, async (arena, leaver) => {
    let path = '/socket.io/?EIO=4&transport=polling';
    const poll = async () => (await get(leaver.app.port, path)).body;
    path += `&sid=${JSON.parse((await poll()).slice(1)).sid}`;
    await next(http.request({ host: '127.0.0.1', port: leaver.app.port, path, method: 'POST', agent: false }).end('40'), 'close');
    const { sid } = JSON.parse((await poll()).slice(2));
    await arena.grow();
    await leaver.run(({ io }) => void io.emit('result'));
    await retire(leaver);
    await recorded(leaver, sid, 'disconnect');
    await delay(latencyMs);
    assert.match(await poll(), /result/);
    await assertEnd(arena, leaver);
  }));

  it('a client has time to join after a slow admission and a slow ack', alone(single, async (arena, leaver) => {
    const key = await keyAt(leaver);
    await arena.connect(leaver, { query: { game: key } });
    await arena.grow();
    await leaver.run(({ io, gate }) => {
      const whenDraining = (done) => void gate('login').opened.then(() => done());
      io.of('/side').use((_, done) => whenDraining(done));
      io.on('connection', (socket) => socket.on('slow', whenDraining));
    });
    const [first, second] = [await arena.connect(leaver), await arena.connect(leaver)];
    const logins = [next(first.socket.io.socket('/side'), 'connect'), second.ask('slow')];
    const visitor = await arena.connect(leaver);
    await retire(leaver);
    await disconnected(visitor);
    await Promise.all([...logins, arena.openGate('login')]);
    await delay(latencyMs);
    await assertPlay([first, second].map((client) => Object.assign(client, { key })));
    await release(leaver, key);
    await assertEnd(arena, leaver);
  }));

  it('a connection of HTTP/2 is told to leave', alone({ ...retiring, count: 1, pem, http2: true }, async (arena, leaver) => {
    const session = http2.connect(`https://127.0.0.1:${leaver.app.port}`, { ca: pem });
    await next(session.request().resume(), 'end');
    await arena.grow();
    await Promise.all([next(session, 'goaway'), retire(leaver)]);
    await assertEnd(arena, leaver);
  }));
});
