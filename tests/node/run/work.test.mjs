// A worker that retires or stops finishes what it has begun within one deadline, and logs what it cuts.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get, isAlive } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Site, ask, exitCodeOf, rules, source } from './lib.mjs';
import { Load, workSource } from './load.mjs';

const oneWorker = ['--workers=1', 'app.cjs'];
const endless = source(1, `server.removeAllListeners('request').on('request', (request, response) =>
  (request.url === '/' ? response.flushHeaders() : io.engine.handleRequest(request, response)));`);
const openStream = ({ url }) => once(http.get(url).on('error', () => {}), 'response');

async function underLoad(t, args, env, durations) {
  const load = new Load(t);
  const site = await new Site(t, { 'app.cjs': workSource }, { JOURNAL: load.journal, ...env }).run([...args, 'app.cjs'], {
    detached: true,
  });
  await load.start(site.url, durations);
  return { load, site };
}

/** Begins a handler that runs until the end of its worker. */
async function beginEndlessHandler(site) {
  const socket = await site.connect();
  socket.emit('run', 'console.log("begun"), new Promise((resolve) => setTimeout(resolve, 1e9))', () => {});
  await site.app.says('begun');
  return socket;
}

describe('a reload', { concurrency: 3 }, () => {
  for (const [name, env] of [['without rules', {}], ['with rules', rules]]) {
    it(`cuts no handler, ack, stream or upload, ${name}`, async (t) => {
      const { load, site } = await underLoad(t, ['--workers=2'], env, { handlerMs: 8000, streamMs: 15_000, uploadMs: 12_000 });
      assert.match(await site.reload(), /^0 /);
      await site.app.says('the old workers have ended');
      await load.assertNothingCut();
      assert.doesNotMatch(site.app.log, /it cuts/);
    });
  }

  it('logs what its deadline cuts', async (t) => {
    const site = await new Site(t, { 'app.cjs': endless }).run(oneWorker);
    await Promise.all([openStream(site), beginEndlessHandler(site)]);
    assert.match(await site.reload('--drain', '2s'), /^0 /);
    await site.app.says(/cuts the handlers or acks of 1 client, and 1 HTTP request[^]*with code 3[^]*the old workers have ended/);
  });

  it('runs the events of a client while it waits for old work, and then counts those that it leaves out', async (t) => {
    const site = await new Site(t).run(oneWorker);
    const [socket, idleSocket] = [await site.connect(), await site.connect()];
    const slowAnswer = ask(socket, 'new Promise((resolve) => { globalThis.finish = resolve; })');
    assert.match(await site.reload(), /^0 /);
    await waitFor(() => idleSocket.closedAt.length > 0, 'the close of the idle client');
    while (performance.now() < idleSocket.closedAt[0] + 6000) assert.equal(await ask(socket, 'process.pid'), site.workers[0]);
    const beginHandler = (code) => socket.emit('run', `new Promise((resolve) => setTimeout(resolve, 1500, ${code}))`, () => {});
    const timer = setInterval(() => socket.connected && beginHandler('0'), 50);
    t.after(() => clearInterval(timer));
    beginHandler('finish("late")');
    assert.equal(await slowAnswer, 'late');
    await site.app.says(/has not run \d+ events/);
  });

  it('does not wait for an ack that never comes', async (t) => {
    const site = await new Site(t).run(oneWorker);
    const socket = await site.connect();
    // A worker forgets an old ack, so a slow reload needs newer ones.
    const emitUnheard = () => socket.emit('unheard', () => {});
    emitUnheard();
    const timer = setInterval(emitUnheard, 1000);
    assert.match(await site.reload('--drain', '1h').finally(() => clearInterval(timer)), /^0 /);
    await site.app.says(/stopped waiting for \d+ ack[^]*the old workers have ended/);
    assert.doesNotMatch(site.app.log, /it cuts/);
  });
});

describe('SIGTERM', { concurrency: 2 }, () => {
  for (const [name, sign, env] of [['the primary', 1, {}], ['the group', -1, {}], ['a primary with rules', 1, rules]]) {
    it(`to ${name} cuts nothing`, async (t) => {
      const durations = { handlerMs: 2000, streamMs: 3000, uploadMs: 3000 };
      const { load, site } = await underLoad(t, ['--workers=2', '--drain=30s'], env, durations);
      process.kill(sign * site.app.pid, 'SIGTERM');
      assert.equal(await exitCodeOf(site.app), 0);
      await load.assertNothingCut();
    });
  }

  it('makes the host unready, moves the sessions before a stream ends, and runs no disconnect handler', async (t) => {
    const [port, opsPort] = [await freePorts(4), await freePorts(1)];
    const hostOf = (offset, env) => new Site(t, { 'app.cjs': endless }, {
      ...secret, GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${port + offset}`, GOSSAMER_CLUSTER_JOIN: `127.0.0.1:${port}`, ...env,
    }).run(['--drain=1h', ...oneWorker]);
    const leaver = await hostOf(0, { GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}` });
    const stayer = await hostOf(2);
    const socket = await leaver.connect();
    await ask(socket, 'void socket.on("disconnect", () => console.log("a handler")), socket.data.user = "ada"');
    socket.io.uri = stayer.url;
    await openStream(leaver);
    leaver.app.signal('SIGTERM');
    await waitFor(() => socket.recovered, 'the recovery');
    assert.equal(await ask(socket, 'socket.data.user'), 'ada');
    assert.notEqual((await get(opsPort, '/readyz').catch(() => ({}))).status, 200);
    await waitFor(async () => await ask(socket, 'io.sockets.adapter.serverCount()') === 1, 'the handover of the sessions');
    assert.ok(isAlive(leaver.workers[0]));
    await waitFor(() => !leaver.app.signal('SIGTERM') && leaver.app.exit, 'the end after a second signal');
    assert.match(leaver.app.log, /and 1 HTTP request/);
    assert.doesNotMatch(leaver.app.output, /a handler/);
  });

  it('answers a request whose headers are arriving, and logs one that stays incomplete', async (t) => {
    const site = await new Site(t).run(['--drain=8s', ...oneWorker]);
    const [client, port] = [await site.connect(), new URL(site.url).port];
    const [fresh, kept, stuck] = [0, 1, 2].map(() => net.connect(port, '127.0.0.1').on('error', () => {}));
    const head = 'GET / HTTP/1.1\r\nHost: localhost\r\n';
    kept.write(`${head}\r\n`);
    await once(kept, 'data');
    for (const socket of [fresh, kept, stuck]) socket.write(head);
    const answers = [fresh, kept].map((socket) => socket.toArray());
    await ask(client, '1');
    site.app.signal('SIGTERM');
    await waitFor(() => client.closedAt.length > 0 && performance.now() > client.closedAt[0] + 3000, 'the end of an idle stop');
    for (const socket of [fresh, kept]) socket.write('\r\n');
    for (const answer of answers) assert.match((await answer).join(''), /^HTTP\/1.1 200/);
    assert.equal(await exitCodeOf(site.app), 0);
    assert.match(site.app.log, /and 1 HTTP request/);
  });

  // The work does not refer to the promise, as with Q, or with Bluebird after a callback of `then` has returned a promise.
  it('waits for a promise of a library that shows its state', async (t) => {
    const site = await new Site(t, { 'app.cjs': source(1, `io.on('connection', (socket) => socket.on('write', () => {
      require('node:v8').setFlagsFromString('--expose-gc');
      setInterval(require('node:vm').runInNewContext('gc'), 200).unref();
      let isPending = !console.log('begun');
      setTimeout(() => { isPending = Boolean(console.log('written')); }, 2000);
      return { then() { throw new Error('then'); }, isPending: () => isPending };
    }));`) }).run(['--drain=1h', ...oneWorker]);
    (await site.connect()).emit('write');
    await site.app.says('begun');
    assert.equal((await site.app.end()).code, 0);
    assert.match(site.app.output, /written/);
  });

  it('to the group gives a blocking handler the time of --drain', async (t) => {
    const site = await new Site(t).run(['--drain=1h', ...oneWorker], { detached: true });
    const answer = ask(await site.connect(), `require('node:fs').writeSync(1, 'begun\\n');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8000)`);
    await site.app.says('begun');
    process.kill(-site.app.pid, 'SIGTERM');
    assert.equal(await answer, 'timed-out');
  });

  it('to one worker replaces it before its work has ended', async (t) => {
    const site = await new Site(t).run(['--drain=1h', ...oneWorker]);
    const socket = await beginEndlessHandler(site);
    process.kill(site.workers[0], 'SIGTERM');
    await site.app.says(/no longer listens, and is replaced[^]*listening/);
    assert.equal(await ask(socket, 'process.pid'), site.workers[0]);
    process.kill(site.workers[0], 'SIGKILL');
  });

  it('lets no timer run once the keys are free', async (t) => {
    const site = await new Site(t, {}, rules).run(oneWorker);
    await ask(await site.connect({ game: 'chess' }), `const { readFileSync, writeSync } = require('node:fs');
      const hasChild = () => readFileSync('/proc/self/task/' + process.pid + '/children', 'utf8') !== '';
      void setInterval(() => hasChild() || writeSync(1, 'a late write'), 1)`);
    assert.equal((await site.app.end()).code, 0);
    assert.doesNotMatch(site.app.output, /a late write/);
  });

  for (const [major, onExit] of [[3, "require('signal-exit3')"], [4, "require('signal-exit').onExit"]]) {
    it(`cuts a download after 5 s, also beside the listener of signal-exit ${major}`, async (t) => {
      const site = await new Site(t, { 'app.cjs': `${endless} ${onExit}(() => console.log('exit hook'));` }).run(oneWorker);
      await openStream(site);
      assert.equal((await site.app.end()).code, 3);
      assert.match(site.app.output, /and 1 HTTP request[^]*exit hook|exit hook[^]*and 1 HTTP request/);
    });
  }

  for (const [signal, listener] of [['SIGINT', ''], ['SIGTERM', 'process.on("SIGTERM", () => process.exit());']]) {
    it(`is not delayed as ${signal} ${listener && 'with a listener'}`, async (t) => {
      const site = await new Site(t, { 'app.cjs': endless + listener }).run(['--drain=1h', ...oneWorker]);
      await openStream(site);
      assert.equal((await site.app.end(signal)).code, 3);
    });
  }
});

it('watching a handler changes no rejection', async (t) => {
  const text = source(1, `process.on('unhandledRejection', (name) => console.log('unhandled', name));
    io.on('connection', (socket) => socket.on('async', async () => { throw 'async'; }).on('plain', () => Promise.reject('plain'))
      .on('shared', () => { const failure = Promise.reject('shared'); failure.catch(() => {}); return failure; }));`);
  const site = await new Site(t, { 'app.cjs': text }).run(oneWorker);
  const socket = await site.connect();
  for (const name of ['shared', 'async', 'plain']) socket.emit(name);
  await site.app.waitFor(() => site.app.output.match(/unhandled/g)?.length >= 2, 'the rejections');
  await ask(socket, '1');
  assert.deepEqual(site.app.output.match(/(?<=unhandled )\w+/g).sort(), ['async', 'plain']);
});
