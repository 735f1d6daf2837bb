// Where rules come from, what their results mean, and what happens if they are slow or wrong.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import { describe, it } from 'node:test';
import { attach } from '../../../gateway/npm_package/index.cjs';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms } from '../../lib/wait.mjs';
import { each, polling, range, staged } from '../cluster/lib.mjs';
import { Server, serve } from '../harness.mjs';
import { makeProject } from '../project.mjs';
import { alone, atGate, claim, keyAt, keysOf, newKey, sharing } from './lib.mjs';

/** Checks that a request, a handshake, a CONNECT and an event with this name of a game are refused. */
async function assertRefused(arena, front, game) {
  const client = await arena.connect(front);
  client.socket.emit('join', game);
  const [answer, handshake, connect, pid] = await Promise.all([
    arena.request(front, `/?game=${game}`),
    arena.refusal(front, { ...polling, query: { game } }),
    arena.refusal(front, { auth: { game } }),
    client.ask('worker'),
  ]);
  assert.deepEqual([answer.status, handshake.description, pid], [503, 503, front.pid]);
  assert.doesNotMatch(`${answer.body} ${connect.message}`, /database/, 'a client must not learn the error of a rule');
  assert.deepEqual((await arena.history(client.id)).map(([, kind]) => kind), ['middleware', 'connection', 'error']);
}

// The first case waits for the timeout of a rule, and meanwhile the others run one after another.
describe('rules', { concurrency: 2 }, () => {
  const shared = sharing({ count: 2 });

  it('a rule without a result in 5 s refuses, and its late result takes no key', shared(async (arena, front) => {
    const [key, start] = [newKey(), performance.now()];
    await assertRefused(arena, front, `gate:${key}`);
    assert.ok(performance.now() - start > 4900);
    await arena.openGate(key);
    await keyAt(front);
    assert.deepEqual(await arena.holdersOf(key), []);
  }));

  it('a rule that rejects refuses', shared((arena, front) => assertRefused(arena, front, 'reject:')));

  it('an asynchronous rule gives two names one key', shared(async (arena, front, holder) => {
    const game = `alias:${await keyAt(holder)}`;
    assert.equal((await arena.request(front, `/?game=${game}`)).pid, holder.pid);
    for (const part of ['query', 'auth']) assert.equal((await arena.connect(front, { [part]: { game } })).worker, holder);
    assert.equal(await (await arena.connect(front)).ask('join', game), holder.pid);
  }));

  it('later packets wait behind a slow rule, and other clients do not', shared(async (arena, front, other) => {
    for (const holder of [front, other]) {
      const [key, client] = [await keyAt(holder), await arena.connect(front)];
      client.socket.emit('join', `gate:${key}`).emit('note', 1).emit('note', 2);
      await atGate(front, key);
      assert.equal(await (await arena.connect(front)).ask('join', key), holder.pid);
      await arena.openGate(key);
      const pid = await client.ask('worker');
      assert.equal(pid, holder.pid);
      assert.deepEqual((await arena.history(client.id)).slice(-3), [[pid, 'join'], [pid, 'note', 1], [pid, 'note', 2]]);
    }
  }));

  it('the body of a request waits for a slow rule', shared(async (arena, front, other) => {
    for (const holder of [front, other]) {
      const key = await keyAt(holder);
      const answer = arena.request(front, `/echo?game=gate:${key}`, { method: 'POST', body: 'early' });
      await atGate(front, key);
      await arena.openGate(key);
      assert.deepEqual([(await answer).pid, String((await answer).body)], [holder.pid, 'early']);
    }
  }));

  it('numbers and strings of up to 256 characters are keys', shared(async (arena, front, holder) => {
    for (const key of [7, 0, -1.5, 'x'.repeat(256), '€'.repeat(256), '__proto__', 'a b\r\n\0/😀']) {
      assert.equal(await claim(holder, key), true);
      for (const game of [key, String(key)]) assert.equal(await (await arena.connect(front)).ask('join', game), holder.pid);
      await arena.assertHolder(key, holder);
      assert.ok((await keysOf(holder)).includes(String(key)));
    }
  }));

  it('other results and exceptions mean no key', alone({ count: 1 }, async (arena, worker) => {
    for (const game of ['', 'y'.repeat(257), null, true, {}, ['list'], 'throw:', 'alias:']) {
      const client = await arena.connect(worker, { auth: { game }, query: typeof game === 'string' ? { game } : {} });
      assert.equal(await client.ask('join', game), worker.pid);
      await worker.emit(client.id, 'created', null);
      await client.gets('created', [null]);
    }
    assert.equal(await (await arena.connect(worker)).ask('join', 'half a pair \ud83d'), worker.pid);
    for (const key of ['', 'y'.repeat(257), undefined, {}]) await assert.rejects(claim(worker, key), /TypeError.*key/);
    assert.equal((await arena.request(worker, '/', { headers: { host: 'not a [host' } })).status, 200);
    assert.deepEqual(await keysOf(worker), []);
  }));

  it('the rule for events gets the socket as this, after the earlier handlers', alone({ count: 2 }, async (arena, ...workers) => {
    const [front, holder] = workers;
    await each(workers, (worker) => worker.run(({ io, attach }) => {
      attach(io, { affinity: { event(name) { return name === 'worker' && this.data.home; } } });
      io.on('connection', (socket) => {
        if (socket.handshake.auth.hasMiddleware) socket.use((_, next) => setTimeout(next, 20));
        socket.on('home', (home) => { socket.data.home = home; });
      });
    }));
    for (const hasMiddleware of [false, true]) {
      const [home, client] = [await keyAt(holder), await arena.connect(front, { ...polling, auth: { hasMiddleware } })];
      client.socket.emit('note').emit('home', home); // The first event keeps the poll busy, so the next two share a request.
      assert.equal(await client.ask('worker'), holder.pid);
    }
  }));

  it('the rule for requests sees no later request of a session, but a route with a sid', shared(async (arena, front, holder) => {
    const game = await keyAt(holder);
    await arena.connect(front, { transports: undefined, query: { game } });
    const seen = (await each(arena.workers, (worker) => worker.run(({ urls }) => urls))).flat().join('\n');
    assert.ok(seen.includes(game));
    assert.doesNotMatch(seen, /sid=/);
    assert.equal((await arena.request(front, `/?game=${game}&sid=1`)).pid, holder.pid);
  }));

  const byRoom = '(url) => url.searchParams.get("room")';
  const cwd = makeProject({ 'rooms.cjs': `exports.request = ${byRoom};`, 'rooms.mjs': `export const request = ${byRoom};` });
  const sources = {
    'query:NAME in the variable': { env: { GOSSAMER_AFFINITY: 'query:room' } },
    'a module in the working folder': { env: { GOSSAMER_AFFINITY: 'rooms.cjs' } },
    'attach alone': { env: { GOSSAMER_AFFINITY: '' }, affinity: './rooms.cjs' },
    'attach, which overrides the variable': { affinity: 'query:room' },
    'an ES module': { env: { GOSSAMER_AFFINITY: './rooms.mjs' } },
  };
  for (const [name, settings] of Object.entries(sources)) {
    it(`rules come from ${name}`, alone({ count: 2, cwd, ...settings }, async (arena, front, holder) => {
      const room = await keyAt(holder);
      assert.equal((await arena.connect(front, { query: { room } })).worker, holder);
      assert.equal((await arena.request(front, `/?room=${room}`)).pid, holder.pid);
      assert.equal((await arena.request(front, `/?game=${room}`)).pid, front.pid);
      if (name.includes('query')) assert.equal((await arena.request(front, `/?room=other&room=${room}`)).pid, holder.pid);
      assert.equal(await (await arena.connect(front)).ask('join', room), (settings.env ? front : holder).pid);
    }));
  }

  it('a process without a cluster holds all keys', staged(async (stage) => {
    const app = await stage.app({}, { GOSSAMER_AFFINITY: 'query:room' });
    const { worker } = await app.client({ query: { room: 'lobby' } });
    assert.deepEqual(await worker.run(async ({ handles: [gossamer] }) => [await gossamer.claim(7), [...gossamer.keys()].sort()]),
      [true, ['7', 'lobby']]);
  }));

  it('a bad variable ends the application with its cause', staged(async (stage) => {
    fs.writeFileSync(`${cwd}/typo.cjs`, 'exports.requests = () => 1;');
    fs.writeFileSync(`${cwd}/broken.cjs`, 'throw new Error("the module is broken");');
    for (const [value, cause] of [
      ['query:', /GOSSAMER_AFFINITY.*query:/],
      [`${cwd}/absent.cjs`, /GOSSAMER_AFFINITY.*absent\.cjs/],
      [`${cwd}/typo.cjs`, /Error.*requests/],
      [`${cwd}/broken.cjs`, /the module is broken/],
    ]) {
      const { process: app } = await stage.launchApp({}, { GOSSAMER_AFFINITY: value });
      assert.equal((await within(patience_ms, app.ended, `the end with ${value}`)).code, 1);
      assert.match(app.log, cause);
    }
  }));

  it('attach names an unknown member or a wrong type', () => {
    const assertThrows = (affinity, cause) => assert.throws(() => attach(new Server(http.createServer()), { affinity }), cause);
    for (const affinity of [7, true, () => 1]) assertThrows(affinity, /affinity/);
    for (const [name, value] of [
      ...['request', 'connect', 'event', 'sent', 'response', 'has', 'load', 'save', 'restore', 'repeat', 'keepData', 'numberKeys',
        'drainMs', 'keysMax'].map((member) => [member, 'text']),
      ['events', () => 1], ['repeat', [{}]], ['repeat', range(9).map(String)], ['drainMs', -1], ['drainMs', NaN],
      ['keysMax', 0], ['keysMax', 1.5],
    ]) assertThrows({ request() {}, save() {}, restore() {}, [name]: value }, new RegExp(name));
  });

  it('a single process without rules holds only what it claims, and takes no rules once it listens', async (t) => {
    const { io, gossamer, connect } = await serve(t);
    await connect({ query: { room: 'lobby' } });
    assert.throws(() => attach(io, { affinity: 'query:room' }), /listen/);
    assert.deepEqual([gossamer.holds('lobby'), await gossamer.claim('lobby'), gossamer.holds('lobby')], [false, true, true]);
    assert.doesNotMatch(await gossamer.metrics(), /^gossamer_affinity\S* [^0]/m);
  });
});
