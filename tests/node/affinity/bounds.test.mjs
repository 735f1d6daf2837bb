// Rules see unauthenticated input, so keys and waiting packets have bounds.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import net from 'node:net';
import { describe, it } from 'node:test';
import { closeGuestLater } from '../../../gateway/npm_package/lib/affinity/sockets/guests.cjs';
import { flushWarnings } from '../../../gateway/npm_package/lib/base/warnings.cjs';
import { poll } from '../../clients/lib/poll.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { each, fillQueues, polling, range } from '../cluster/lib.mjs';
import {
  alone, claim, costlyLayouts, disconnected, keyAt, keysOf, metricBecomes, newKey, next, recorded, release,
} from './lib.mjs';

const keysMax = 10;
const limited = { count: 2, affinity: { keysMax } };
const allKeys = async ({ workers }) => (await each(workers, keysOf)).flat().sort();

/** A client of `front` whose move never ends, because a middleware of `holder` does not answer. */
async function movingClient(arena, front, holder) {
  const [key, client] = [await keyAt(holder), await arena.connect(front)];
  await holder.run(({ io, notes }) => io.engine.use(() => notes.push('handshake')));
  client.socket.emit('join', key);
  await holder.takeNotes(1);
  return client;
}

/** A client of `front` that has moved to `holder`, which then stops running. */
async function unservedClient(arena, front, holder) {
  const client = await arena.guest(front, holder);
  arena.stage.pause(holder.pid);
  return client;
}

// The first three cases wait for timers, and meanwhile the others run one after another.
describe('bounds', { concurrency: 4 }, () => {
  it('only a move that lasts 60 s causes the warning of that limit', alone({ count: 3 }, async (arena, front, holder, victim) => {
    const formerClient = await movingClient(arena, front, victim);
    process.kill(victim.child(), 'SIGKILL');
    await disconnected(formerClient);
    const startedAt = Date.now();
    const client = await movingClient(arena, front, holder);
    arena.stage.pause(front.pid); // A running worker would give the move up after 30 s.
    await poll(() => client.disconnects[0], 'the disconnect', { patience_ms: 60_000 + patience_ms, pause_ms: 250 });
    const [, loggedAt] = await front.app.process.says(
      /(\S+Z) warn limit reached: a client is closed, because the move of its socket has taken 60 s/);
    assert.ok(Date.parse(loggedAt) >= startedAt + 60_000, 'the warning is about the client that its holder\'s end has closed');
  }));

  it('a silent holder fails a move and a request, with warnings', alone({ count: 2 }, async (arena, front, holder) => {
    const key = await keyAt(holder);
    const client = await movingClient(arena, front, holder);
    arena.stage.pause(holder.pid);
    let status;
    const signal = AbortSignal.timeout(60_000 + patience_ms);
    arena.begin(front, `/?game=${key}`, { method: 'POST', signal }).end().on('response', (response) => {
      status = response.resume().statusCode;
    });
    assert.equal(await poll(() => status, 'the response', { patience_ms: 60_000 + patience_ms, pause_ms: 250 }), 503);
    assert.equal(client.disconnects.length, 1);
    await front.app.process.says('limit reached: another worker has not answered in time, so a "move" is given up');
    await front.app.process.says('limit reached: the holder of a key has not accepted a request within 60 s');
  }));

  it('a key lapses unless it was used', alone({ count: 2 }, async (arena, front, other) => {
    await arena.connect(front, { query: { game: 'handshake' } });
    await arena.connect(front, { auth: { game: 'connect' } });
    const client = await arena.connect(front);
    await client.ask('create', 'made');
    await client.ask('join', 'event');
    await arena.request(front, '/?game=request&status=302');
    await claim(front, 'claimed');
    arena.closeClients();
    const used = ['claimed', 'connect', 'event', 'handshake', 'made', 'request'];

    await arena.request(front, '/?game=unused-1&status=400');
    await arena.request(front, '/absent?game=unused-2');
    await arena.request(front, '/socket.io/?EIO=4&transport=polling&game=unused-3');
    await arena.refusal(front, { query: { game: 'unused-4' }, auth: { isBanned: true } });
    await arena.refusal(front, { auth: { game: 'unused-5', isBanned: true } });
    const aborted = arena.begin(front, '/hang?game=unused-6').end();
    await waitFor(async () => (await arena.history('unused-6')).length > 0, 'the request');
    await next(aborted.destroy(), 'error');
    let keys = await allKeys(arena);
    assert.equal(keys.length, used.length + 6);
    await waitFor(async () => !(keys = await allKeys(arena)).some((key) => key.startsWith('unused')), () => `a lapse in ${keys}`);
    assert.deepEqual(keys, used);
    await metricBecomes(used.length, arena.workers, 'keys');
    assert.equal(await claim(other, 'unused-1'), true);
  }));

  for (const [place, layout] of costlyLayouts) {
    it(`the limit refuses the largest address first, ${place}`, alone({ ...layout, ...limited }, async (arena, ...workers) => {
      const [front, address] = [workers[0], '127.0.0.66'];
      let turn = 0;
      const statusOf = async (localAddress, key = newKey()) =>
        (await arena.request(workers[turn++ % 2], `/?game=${key}`, { localAddress })).status;
      const keys = range(keysMax).map(newKey).sort();
      for (const key of keys) assert.equal(await statusOf(address, key), 200);
      assert.deepEqual([await statusOf(address), await statusOf(address)], [429, 429]);
      assert.equal((await arena.refusal(front, { ...polling, address, query: { game: newKey() } })).description, 429);
      await arena.refusal(front, { address, auth: { game: newKey() } });
      const client = await arena.connect(front, { address });
      client.socket.emit('play', newKey(), 'refused');
      await recorded(front, client.id, 'error');
      await client.ask('play', keys[0], 'known');
      assert.deepEqual([client.got('played'), await allKeys(arena)], [['known'], keys]);
      await metricBecomes(5, workers, 'refusals_total', '"limit"');

      const released = keys.pop();
      await each(workers, (worker) => release(worker, released));
      await waitFor(async () => await statusOf(address) === 200, 'room for a key');
      const statuses = [];
      for (const number of range(keysMax + 2)) statuses.push(await statusOf(`127.0.1.${number + 1}`));
      assert.deepEqual(statuses, [...Array(keysMax).fill(200), 429, 429]);
      const remaining = await allKeys(arena);
      assert.deepEqual(keys.filter((key) => !remaining.includes(key)), []);
    }));
  }

  it("a user's keys count against the user, and not against the address", alone(limited, async (arena, front) => {
    const greedy = await arena.connect(front, { auth: { user: 'greedy' } });
    for (const key of range(keysMax).map(newKey)) await greedy.ask('join', key);
    const twin = await arena.connect(front, { auth: { user: 'greedy' }, address: '127.0.0.66' });
    const modest = await arena.connect(front, { auth: { user: 'modest' } });
    const claimFor = ({ id }) => front.run(({ gossamer, socketOf }, key, id) => gossamer.claim(key, socketOf(id)), newKey(), id);
    twin.socket.emit('join', newKey());
    await recorded(front, twin.id, 'error');
    await assert.rejects(claimFor(twin), /limit|too many/i);
    assert.equal(await claimFor(modest), true);
    twin.socket.emit('create', 'surplus', () => {});
    await recorded(front, 'surplus', 'keyLost');
    assert.equal((await allKeys(arena)).length, keysMax + 1);
  }));

  it('simultaneous new keys stay within twice the limit', alone(limited, async (arena, ...workers) => {
    const answers = await each(range(100), (number) => arena.request(workers[number % 2], `/?game=${newKey()}`));
    const count = answers.filter(({ status }) => status !== 429).length;
    assert.ok(count >= keysMax / 2 && count <= 2 * keysMax, `${count} keys were taken`);
    assert.equal((await allKeys(arena)).length, count);
  }));

  it('over 128 MiB for another worker close the client, with a warning', alone({ count: 2 }, async (arena, front, holder) => {
    const client = await arena.guest(front, holder);
    await holder.run(({ socketOf }, id) => socketOf(id).emit('part', Buffer.alloc(129 << 20)), client.id);
    await disconnected(client);
    await holder.app.process.says('limit reached: 128 MiB wait for another worker');
  }));

  it('1,024 sockets of a client may move, and one more closes it', alone({ count: 2 }, async (arena, front, holder) => {
    const [keys, client] = [range(1025).map(String), await arena.connect(front)];
    await holder.run(({ gossamer }, keys) => Promise.all(keys.map((key) => gossamer.claim(key))), keys);
    const open = (key) => client.socket.io.socket(`/game-${key}`);
    while (keys.length > 1) await each(keys.splice(0, 64), (key) => next(open(key), 'connect'));
    assert.equal(await client.ask('worker'), front.pid);
    open(keys[0]);
    await disconnected(client);
    await front.app.process.says('limit reached: a client is closed, because 1,024 of its sockets have moved');
  }));

  // With the default parser, the child slows the client long before this limit.
  for (const [cause, connect] of [['a move', movingClient], ['a blocked holder', unservedClient]]) {
    it(`over 32 MiB that wait for ${cause} close the client`, alone({ count: 2, msgpack: true }, async (arena, front, holder) => {
      const [bystander, client] = [await arena.connect(front), await connect(arena, front, holder)];
      for (const number of range(66)) client.socket.emit('note', number, Buffer.alloc(1 << 19));
      await disconnected(client);
      await front.app.process.says('limit reached: a client is closed, because another worker does not take its packets');
      assert.equal(await bystander.ask('worker'), front.pid);
    }));
  }

  it('a request for a holder whose queue is full fails, with a warning', alone({ count: 2 }, async (arena, front, holder) => {
    const key = await keyAt(holder);
    const post = async () => (await arena.request(front, `/?game=${key}`, { method: 'POST' })).status;
    const resume = arena.stage.pause(holder.pid);
    await fillQueues(front);
    assert.equal(await post(), 503);
    await holder.app.process.says("limit reached: 64 MiB wait for the application, so other workers' requests are ended");
    resume();
    await holder.synced();
    await arena.assertHolder(key, holder);
  }));

  it('the body of an upgrade may have 1 MiB', alone({ count: 2 }, async (arena, front, holder) => {
    const [key, bytesMax] = [await keyAt(holder), 1 << 20];
    await holder.run(({ server }) => void server.on('upgrade', (request, socket, head) => {
      let sizeBytes = head.length;
      socket.on('error', () => {}).write('HTTP/1.1 101 OK\r\n\r\n');
      const count = (chunk) => {
        if ((sizeBytes += chunk.length) === Number(request.headers['content-length'])) socket.end('complete');
      };
      request.on('error', () => {}).on('data', count).on('end', () => socket.on('data', count));
    }));
    async function isComplete(sizeBytes) {
      const socket = net.connect(front.port, '127.0.0.1').on('error', () => {});
      let answer = '';
      socket.on('data', (chunk) => { answer += chunk; });
      socket.write(`POST /?game=${key} HTTP/1.1\r\nHost: game\r\nConnection: Upgrade\r\nUpgrade: lines\r\n`
        + `Content-Length: ${sizeBytes}\r\n\r\n${'x'.repeat(sizeBytes)}`);
      await next(socket, 'close');
      return answer.endsWith('complete');
    }
    assert.deepEqual([await isComplete(bytesMax), await isComplete(bytesMax + 1)], [true, false]);
    await front.app.process.says('limit reached: a forwarded upgrade has a body of over 1 MiB');
  }));

  it('over 1,024 open acks of a client cause a warning', alone({ count: 2 }, async (arena, front) => {
    const client = await arena.connect(front);
    for (const number of range(1025)) client.socket.emit('unanswered', number, () => {});
    await front.app.process.says('limit reached: a client awaits over 1024 acks');
  }));

  it('the oldest of 1,001 guests that have moved on ends, with a warning', ({ mock }) => {
    const write = mock.method(process.stderr, 'write', () => true);
    const endedGuests = [];
    for (const number of range(1001)) {
      closeGuestLater(Object.assign(new EventEmitter(), { end: () => endedGuests.push(number) }), 60_000);
    }
    flushWarnings();
    write.mock.restore();
    assert.deepEqual(endedGuests, [0]);
    assert.match(write.mock.calls[0].arguments[0], /limit reached: over 1000 sockets/);
  });

  it('8 MiB of packets may wait for a rule, and more close the client', alone({ count: 2 }, async (arena, front, holder) => {
    async function flood(count) {
      const [key, client] = [await keyAt(holder), await arena.connect(front)];
      client.socket.emit('join', `gate:${key}`);
      for (const number of range(count)) client.socket.emit('note', number, 'x'.repeat(1 << 19));
      return { key, client, id: client.id };
    }
    const [modest, greedy] = [await flood(14), await flood(20)];
    await disconnected(greedy.client);
    await front.app.process.says('limit reached: a client is closed, because too many of its packets wait');
    await each([greedy, modest], ({ key }) => arena.openGate(key));
    assert.deepEqual(await recorded(holder, modest.id, 'note', 14), range(14));
    assert.deepEqual((await arena.history(greedy.id)).map(([, kind]) => kind), ['middleware', 'connection', 'disconnect']);
  }));
});
