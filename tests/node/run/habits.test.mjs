// What applications from pm2 and Heroku expect of `gossamer run`, and what `run` and `reload` report as served.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get, temporaryFolder } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Site, allEnded, ask, descendantsOf, exitCodeOf, rules, source, workersIn } from './lib.mjs';

const oneWorker = ['--workers=1', 'app.cjs'];
const linesOf = (site, pattern) => site.app.output.match(pattern) ?? [];
const portOf = ({ url }) => new URL(url).port;
/** Loads socket.io as a bundle does, which the preload cannot see. */
const bundled = source(2).replace("require('socket.io')", `(() => {
  const copy = new module.constructor('copy'), file = require.resolve('socket.io');
  Object.assign(copy, { filename: file, paths: module.constructor._nodeModulePaths(file) });
  copy._compile(require('node:fs').readFileSync(file, 'utf8'), file);
  return copy.exports;
})()`);

describe('success means that it serves', { concurrency: 3 }, () => {
  it('a worker that no longer listens is unready, and is replaced', async (t) => {
    const opsPort = await freePorts(1);
    const site = await new Site(t, {}, { GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}` }).run(oneWorker);
    const offset = site.app.output.length;
    const isReady = 'require("socket.io-gossamer").attach(io).isReady()';
    assert.equal(await ask(await site.connect(), `server.close(() => process.exit(1)), ${isReady}`), false);
    await waitFor(async () => /no longer listens/.test((await get(opsPort, '/readyz')).body), 'the obstacle');
    [, site.url] = await site.app.says(/no longer listens, and is replaced[^]*listening (\S+)/, offset);
    await allEnded(site.workers);
    assert.equal(await ask(await site.connect(), 'version'), 1);
  });

  it('an unserved server is named, and fails only the reload that loses it', async (t) => {
    const problem = /gossamer does not serve the Socket.IO server at 127.0.0.1:\d+, so its polling clients fail/;
    const site = await new Site(t, { 'app.cjs': bundled }).run();
    assert.match(site.app.log, new RegExp(`2 workers serve .*; but ${problem.source}`));
    assert.match(await site.reload(), new RegExp(`^0 .*${problem.source}`));
    site.write(source(1));
    assert.match(await site.reload(), /^0 2 workers serve \S+ \S+ the primary is \d+\nloaded \/\S+\/project\/app.cjs\n/);
    site.write(bundled);
    assert.match(await site.reload(), new RegExp(`^1 .*${problem.source}.*the old workers stay`));
  });

  it('another port fails the reload', async (t) => {
    const port = await freePorts(2);
    const withSecond = (number) => source(1, `require('node:http').createServer().listen(${number}, '127.0.0.1');`);
    const site = await new Site(t, { 'app.cjs': withSecond(port) }).run(oneWorker);
    site.write(withSecond(port + 1));
    assert.match(await site.reload(), new RegExp(`^1 .*do not answer at 127.0.0.1:${port}, .* --force`));
  });

  it('a Unix socket that each worker removes at its start and its exit answers after any reload', async (t) => {
    const withSocket = (version, statement = '') => source(version, `const fs = require('node:fs');
      const remove = () => fs.rmSync('app.sock', { force: true });
      process.on('SIGTERM', () => process.exit(remove()));
      remove();
      ${statement}
      require('node:http').createServer((_, response) => response.end(String(version)))
        .listen('app.sock', () => version === 1 && fs.chmodSync('app.sock', 0o666));`);
    const site = await new Site(t, { 'app.cjs': withSocket(1) }).run(oneWorker);
    const socketPath = `${site.folder}/app.sock`;
    const answer = async () => textOf((await once(http.get({ socketPath, agent: false }), 'response'))[0]);
    site.write(withSocket(2, 'process.exit(1);'));
    assert.match(await site.reload(), /^1 .*the old workers stay/);
    assert.equal(await answer(), '1');
    site.write(withSocket(3));
    assert.match(await site.reload('--workers', '2'), /^0 /);
    await site.app.says('the old workers have ended');
    assert.deepEqual([await answer(), fs.statSync(socketPath).mode & 0o777], ['3', 0o666]);
    await site.app.end();
    assert.deepEqual(fs.readdirSync(site.folder).filter((name) => name.includes('.sock')), []);
  });

  it('with --wait-ready, each way of failing before ready keeps the old workers', async (t) => {
    const site = await new Site(t, { 'app.cjs': source(1, 'process.send("ready");') }).run(['--wait-ready', ...oneWorker]);
    const later = (statement) => source(2, `setTimeout(() => { ${statement} }, 2500);`);
    for (const [text, cause] of [
      [later('process.exit(3)'), /code 3/],
      [later('console.error("no database"); process.exitCode = 1;'), /exit code 1[^]*no database/],
      [later('server.close(); setInterval(() => {}, 1000);'), /no longer listens/],
      ['Promise.reject(new Error("no database")).catch(console.error);', /code 0[^]*no database/],
    ]) {
      site.write(text);
      const result = await site.reload();
      assert.match(result, /^1 .*the old workers stay/);
      assert.match(result, cause);
    }
    site.write(later('process.send("ready")'));
    assert.match(await site.reload(), /^0 /);
  });
});

describe('habits', { concurrency: 2 }, () => {
  it('each slot has one worker, also after a crash and a reload', async (t) => {
    const text = source(1, 'console.log(`slot ${process.env.GOSSAMER_WORKER_SLOT} ${process.env.NODE_APP_INSTANCE}`);');
    const plainSite = await new Site(t, { 'app.cjs': text }).run(oneWorker);
    assert.deepEqual(linesOf(plainSite, /^slot .*/gm), ['slot 0 undefined']);
    const site = await new Site(t, { 'app.cjs': text }).run(['--app-instance', '--workers=2', 'app.cjs']);
    process.kill(site.workers[1], 'SIGKILL');
    await site.app.waitFor(() => linesOf(site, /^slot/gm).length === 3, 'the replacement');
    assert.match(await site.reload(), /^0 /);
    assert.deepEqual(linesOf(site, /(?<=^slot ).*/gm), ['0 0', '1 1', '1 1', '0 0', '1 1']);
    assert.doesNotMatch(site.app.log, /GOSSAMER_WORKER_SLOT/);
  });

  it('a listener of SIGINT alone runs at a reload, and at SIGTERM to the group', async (t) => {
    const text = source(1, 'process.on("SIGINT", (name) => { console.log("flushed by", name); process.exit(); });');
    const site = await new Site(t, { 'app.cjs': text }).run(oneWorker, { detached: true });
    assert.match(await site.reload(), /^0 /);
    await site.app.says('the old workers have ended');
    process.kill(-site.app.pid, 'SIGTERM');
    assert.equal((await site.app.waitFor(() => site.app.exit, 'the end')).code, 0);
    assert.deepEqual(linesOf(site, /(?<=flushed by )\w+/g), ['SIGINT', 'SIGINT']);
  });

  it('a migration runs once, although readiness needs all workers', async (t) => {
    const text = `const fs = require('node:fs');
      const start = () => { fs.writeFileSync('migrated', ''); ${source(1)} };
      if (fs.existsSync('migrated')) start();
      else setTimeout(start, 1000, fs.writeFileSync('lock', '', { flag: 'wx' }));`;
    const address = `127.0.0.1:${await freePorts(3)}`;
    const env = { ...secret, GOSSAMER_CLUSTER_LISTEN: address, GOSSAMER_CLUSTER_MEMBERS_MIN: '3' };
    const site = await new Site(t, { 'app.cjs': text }, env).run(['--workers=3', 'app.cjs']);
    assert.equal(site.workers.length, 3);
  });

  it('the MemoryStore of express-session causes one warning, but only with several workers', async (t) => {
    const text = source(1, 'require("express-session")({ secret: "test", resave: false, saveUninitialized: false });');
    for (const count of [1, 3]) {
      const site = await new Site(t, { 'app.cjs': text }).run([`--workers=${count}`, 'app.cjs']);
      assert.equal(linesOf(site, /uses its MemoryStore/g).length, count > 1 ? 1 : 0);
    }
  });

  it('with --stop-first, state in a file survives, and no request is refused, also by a failed reload', async (t) => {
    const text = source(1, `const fs = require('node:fs');
      if (fs.existsSync('broken')) fs.rmSync('broken'), process.exit(3);
      fs.writeFileSync('lock', '', { flag: 'wx' });
      let count = Number(fs.readFileSync('count'));
      server.removeAllListeners('request').on('request', (_, response) => response.end(String(++count)));
      process.on('SIGTERM', () => { fs.writeFileSync('count', String(count)); fs.rmSync('lock'); process.exit(); });`);
    const site = await new Site(t, { 'app.cjs': text, count: '0' }).run(['--stop-first', ...oneWorker]);
    let [count, isCounting] = [0, true];
    const counting = (async () => {
      while (isCounting) assert.equal((await get(portOf(site), '/')).body, String(++count));
    })();
    const deploy = () => Promise.race([site.reload(), counting]);
    assert.notDeepEqual(workersIn(await deploy()), site.workers);
    fs.writeFileSync(`${site.folder}/broken`, '');
    assert.match(await deploy(), /^1 .*code 3. The old workers have stopped/);
    const target = count + 10;
    await waitFor(() => Promise.race([count > target, counting]), 'further answers');
    isCounting = false;
    await counting;
  });
});

it('key, members and trace ask the application of the current folder', async (t) => {
  const env = { ...rules, TMPDIR: temporaryFolder(), XDG_RUNTIME_DIR: temporaryFolder() };
  const sites = await Promise.all([0, 1].map(() => new Site(t, {}, env).run()));
  for (const [index, site] of sites.entries()) await site.connect({ game: `game${index}` });
  for (const [index, site] of sites.entries()) {
    const nodesNamedBy = ({ output }) => descendantsOf(site.app.pid).filter((pid) => output.includes(`-${pid}`));
    const [members, trace] = [site.command(['members']), site.command(['trace', '--json', '--key', 'any'])];
    await Promise.all([exitCodeOf(members), trace.waitFor(() => trace.output.match(/"start"/g)?.length === 2, 'the start')]);
    assert.deepEqual([nodesNamedBy(members).length, nodesNamedBy(trace).length], [2, 2], members.output + trace.output);
    await waitFor(async () => await exitCodeOf(site.command(['key', `game${index}`])) === 0, 'the news of the holder');
    assert.equal(await exitCodeOf(site.command(['key', `game${1 - index}`])), 1);
  }
});
