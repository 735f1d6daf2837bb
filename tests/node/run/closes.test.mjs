// When a reload and SIGTERM close the clients, and how long the worker then stays for work that it cannot see.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { io } from 'socket.io-client';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Site, ask, exitCodeOf, rules } from './lib.mjs';
import { Load, nestSource } from './load.mjs';

const connectMany = (site, count, query) => Promise.all(Array.from({ length: count }, () => site.connect(query)));
const closeOf = (socket) => waitFor(() => socket.closedAt[0], 'the close');

const deploys = {
  async 'a reload'(site) {
    assert.match(await site.reload(), /^0 /);
    await site.app.says('the old workers have ended');
  },
  async SIGTERM(site) {
    assert.equal((await site.app.end()).code, 0, site.app.log);
  },
};

describe('the work of NestJS', { concurrency: 3 }, () => {
  for (const [name, saveMs, disconnectCount, flags, env] of [
    ['a reload', 6000, 6, [], {}], ['SIGTERM', 1500, 0, [], {}], ['SIGTERM', 6000, 0, ['--drain=1h'], rules],
  ]) {
    it(`is not cut by ${name} ${flags}`, async (t) => {
      const load = new Load(t);
      const site = new Site(t, { 'app.cjs': nestSource }, { JOURNAL: load.journal, ...env });
      await site.run(['--workers=2', ...flags, 'app.cjs']);
      await load.startSaves(await connectMany(site, 6, { game: 'chess' }), saveMs);
      await deploys[name](site);
      assert.equal((await load.assertAllSaved())[1], disconnectCount);
    });
  }
});

describe('an ack that a client owes', { concurrency: 2 }, () => {
  for (const [name, deploy] of Object.entries(deploys)) {
    it(`is awaited by ${name}, also for another worker`, async (t) => {
      const site = await new Site(t).run(['--workers=2', '--drain=1h', 'app.cjs']);
      const sockets = await connectMany(site, 8);
      const pids = await Promise.all(sockets.map((socket) => ask(socket, 'process.pid')));
      const [local, remote] = site.workers.map((pid) => sockets[pids.indexOf(pid)]);
      const idleSockets = sockets.filter((socket) => socket !== local && socket !== remote);
      const questions = [local, remote].map((socket) => new Promise((resolve) => socket.on('question', resolve)));
      await ask(local, `void io.to(['${local.id}', '${remote.id}']).timeout(60_000)
        .emit('question', (failure, answers) => console.log('answers:', failure, answers.join()))`);
      const answers = await Promise.all(questions);
      const end = deploy(site);
      await Promise.all(idleSockets.map(closeOf));
      assert.deepEqual(await Promise.all([local, remote].map((socket) => ask(socket, 'process.pid'))), site.workers);
      answers[1]('yes');
      await closeOf(remote);
      answers[0]('yes');
      await site.app.says('answers: null yes,yes');
      await end;
    });
  }

  it('delays the close for only 10 s, in which events run, and is no loss', async (t) => {
    const site = await new Site(t).run(['--workers=1', '--drain=1h', 'app.cjs']);
    const socket = await site.connect();
    await ask(socket, 'socket.emit("unheard", () => {})');
    const signalAt = performance.now();
    site.app.signal('SIGTERM');
    for (; performance.now() < signalAt + 7000; await delay(100)) assert.equal(await ask(socket, '1'), 1);
    assert.equal(await exitCodeOf(site.app), 0);
    assert.doesNotMatch(site.app.log, /it cuts|has not run|stopped waiting/);
  });
});

it('SIGTERM closes at most 100 clients a second', async (t) => {
  const site = await new Site(t).run(['--workers=1', '--drain=1h', 'app.cjs']);
  const sockets = Array.from({ length: 150 }, () =>
    io(site.url, { transports: ['websocket'], forceNew: true, reconnection: false, timeout: patience_ms }));
  await waitFor(() => sockets.every(({ connected }) => connected), 'the connections');
  const [signalAt, ages] = [performance.now(), []];
  for (const socket of sockets) socket.on('disconnect', () => ages.push(performance.now() - signalAt));
  await deploys.SIGTERM(site);
  await waitFor(() => ages.length === sockets.length, 'the closes');
  assert.deepEqual(ages.filter((ageMs, index) => ageMs < 10 * (index - 20)), []);
});
