// How `gossamer run` starts and replaces its workers.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { it } from 'node:test';
import { usableCores } from '../../../gateway/npm_package/lib/run/cores.cjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { Site, allEnded, ask, exitCodeOf, rules, source } from './lib.mjs';

it('runs one worker, so that a variable has one value, and says how to get more', async (t) => {
  const site = await new Site(t, { 'app.cjs': source(1, 'let visits = 0;') }).run(['app.cjs']);
  for (let count = 1; count <= 6; count++) assert.equal(await ask(await site.connect(), '++visits'), count);
  assert.equal(site.workers.length, 1);
  assert.equal(site.app.log.match(/one worker runs. --workers auto .*What to check first/g).length, 1);
  assert.match(await site.reload(), /^0 1 worker serves/);
  await site.app.says('the old workers have ended');
  assert.doesNotMatch(site.app.log, /the workers are one server/);
});

const withRules = source(1, 'require("socket.io-gossamer").attach(io, { affinity: { request: () => "game" } });');
for (const [name, siteOf] of Object.entries({
  GOSSAMER_AFFINITY: (t) => new Site(t, {}, rules),
  'rules that it gives to attach': (t) => new Site(t, { 'app.cjs': withRules }),
  'a cluster that it configures by itself': async (t) => new Site(t, {
    'app.cjs': `process.env.GOSSAMER_CLUSTER_LISTEN = '127.0.0.1:${await freePorts(usableCores())}'; ${source(1)}`,
  }, secret),
})) {
  it(`uses all cores for an application with ${name}`, async (t) => {
    const site = await (await siteOf(t)).run(['app.cjs']);
    assert.equal(site.workers.length, usableCores());
    assert.match(site.app.log, /one for each core.*What to check first/);
  });
}

it('runs an ES module on all cores as one server, with flags and arguments', async (t) => {
  const site = await new Site(t, { 'app.mjs': 'await import("./app.cjs");', 'flag.cjs': 'globalThis.flag = 7;' })
    .run(['--workers', 'auto', '-r', './flag.cjs', '--expose-gc', 'app.mjs', '--workers', 'a b']);
  assert.equal(site.workers.length, usableCores());
  const socket = await site.connect();
  assert.deepEqual(await ask(socket, '[flag, typeof gc, ...process.argv.slice(2)]'), [7, 'function', '--workers', 'a b']);
  assert.equal(await ask(socket, 'io.sockets.adapter.serverCount()'), usableCores());
});

it('leaves the processes and threads of the application alone', async (t) => {
  const { app } = await new Site(t, {
    'job.cjs': 'console.log(`${process.argv[2]} has ${process.listenerCount("SIGHUP")} listeners`);',
    'app.cjs': source(1, `require('node:child_process').fork('job.cjs', ['process']);
      new (require('node:worker_threads').Worker)('./job.cjs', { argv: ['thread'] });`),
  }).run(['--workers=1', 'app.cjs']);
  for (const kind of ['process', 'thread']) await app.says(`${kind} has 0 listeners`);
});

it('says that the cluster adapter cannot work', async (t) => {
  const adapterPath = JSON.stringify(createRequire(import.meta.url).resolve('@socket.io/cluster-adapter'));
  const site = await new Site(t, { 'app.cjs': source(1, `io.adapter(require(${adapterPath}).createAdapter());`) }).run();
  await ask(await site.connect(), 'io.emit("news")');
  await site.app.says('the application sets @socket.io/cluster-adapter');
});

for (const [name, env] of Object.entries({
  'on a Mac': { NODE_OPTIONS: '-r ./mac.cjs' }, 'without the program': { GOSSAMER_PROGRAM: '' },
})) {
  it(`runs and reloads one worker ${name}, and says so`, async (t) => {
    const site = await new Site(t, { 'mac.cjs': 'Object.defineProperty(process, "platform", { value: "darwin" });' }, env).run();
    const socket = await site.connect();
    site.write(source(2));
    assert.match(await site.reload(), /^0 1 worker serves/);
    await site.app.waitFor(() => socket.closedAt.length > 0, 'a disconnect');
    assert.equal(await ask(socket, 'version'), 2);
    assert.match(site.app.log, /one worker runs, without gossamer/);
    assert.doesNotMatch(site.app.log, /With several workers/);
  });
}

for (const [text, error] of [
  ['throw new Error("no database")', /Error: no database/],
  ['process.exit()', /has ended with code 0/],
  ['require("node:cluster").fork()', /second_primary/],
]) {
  it(`fails if the application is ${text}`, async (t) => {
    const app = new Site(t, { 'app.cjs': text }).command(['run', '--workers=2', 'app.cjs']);
    assert.equal(await exitCodeOf(app), 1);
    assert.match(app.log, error);
  });
}

it('replaces workers that all crash at once', async (t) => {
  const site = await new Site(t).run();
  const offset = site.app.output.length;
  for (const pid of site.workers) process.kill(pid, 'SIGKILL');
  [, site.url] = await site.app.says(/listening [^]*listening (\S+)/, offset);
  assert.equal(await ask(await site.connect(), 'version'), 1);
});

for (const [name, env] of [['without rules', {}], ['with rules', rules]]) {
  it(`replaces a worker that disconnects itself while it has clients, ${name}`, async (t) => {
    const site = await new Site(t, {}, env).run(['--workers', '1', 'app.cjs']);
    const offset = site.app.output.length;
    await ask(await site.connect({ game: 'a' }), 'void require("node:cluster").worker.disconnect()');
    await allEnded(site.workers);
    [, site.url] = await site.app.says(/listening (\S+)/, offset);
    assert.equal(await ask(await site.connect(), 'version'), 1);
  });
}

it('closes a connection that was on its way to a crashed worker', async (t) => {
  const site = await new Site(t).run();
  process.kill(site.workers[0], 'SIGSTOP');
  const results = [];
  for (let i = 0; i < 4; i++) {
    get(new URL(site.url).port, '/').then(({ body }) => results.push(body), ({ code }) => results.push(code));
  }
  await site.app.waitFor(() => results.length === 3, 'three answers').finally(() => process.kill(site.workers[0], 'SIGKILL'));
  await site.app.waitFor(() => results.length === 4, 'the last result');
  assert.deepEqual(results, ['1', '1', '1', 'ECONNRESET']);
});
