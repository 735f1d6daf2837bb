// `gossamer reload`, and the signals that do the same.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get, isAlive, temporaryFolder } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { fromRoot, makeProject } from '../project.mjs';
import { Site, allEnded, ask, rules, source } from './lib.mjs';

async function movesClients(t, signal) {
  const site = await new Site(t).run(undefined, { detached: true });
  const sockets = await Promise.all(Array.from({ length: 20 }, () => site.connect()));
  site.write(source(2));
  process.kill(-site.app.pid, signal);
  await site.app.says('the old workers have ended');
  for (const socket of sockets) {
    await site.app.waitFor(() => socket.connected && socket.closedAt.length > 0, 'a reconnect');
    assert.deepEqual([await ask(socket, 'version'), socket.closedAt.length, socket.recovered], [2, 1, true]);
  }
  assert.equal(new Set(await Promise.all(sockets.map((socket) => ask(socket, 'process.pid')))).size, 2);
  assert.doesNotMatch(site.app.log, /is replaced/);
}

async function keepsOldWorkers(t) {
  const site = await new Site(t).run();
  const socket = await site.connect();
  for (const [text, error] of [
    ['const = 1', /app.cjs:1[^]*SyntaxError/],
    ['console.error("no database"); process.exit(3)', /code 3[^]*no database/],
    ['console.log("no database"); process.exit(4)', /code 4[^]*the log of `gossamer run`/],
    [source(2, 'server.on("listening", () => setTimeout(() => { throw new Error("late"); }, 600));'), /Error: late/],
  ]) {
    site.write(text);
    const result = await site.reload();
    assert.match(result, /^1 .*the old workers stay/);
    assert.match(result, error);
  }
  assert.deepEqual([await ask(socket, 'version'), socket.closedAt, site.workers.every(isAlive)], [1, [], true]);
}

async function drains(t) {
  const opsPort = await freePorts(1);
  const site = new Site(t, {}, { ...rules, GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}` });
  await site.run(['--workers=1', 'app.cjs']);
  const players = [];
  for (const version of [2, 3]) {
    players.push(await site.connect({ game: `before ${version}` }));
    site.write(source(version));
    assert.match(await site.reload(), /^0 [^]*old worker \d+ waits for 1 key and 1 client/);
  }
  players.push(await site.connect({ game: 'last' }));
  assert.match(await site.reload(), /^1 .*two old generations still drain/);
  assert.deepEqual(await Promise.all(players.map((player) => ask(player, 'version'))), [1, 2, 3]);
  assert.equal((await get(opsPort, '/readyz')).status, 200);
  assert.match(await site.reload('--force'), /^0 /);
  assert.deepEqual(players.map(({ closedAt }) => closedAt.length), [1, 0, 0]);
  assert.match(await site.reload('--force', '--drain', '0'), /^0 /);
  await site.app.says('the old workers have ended');
}

async function keepsIdleGames(t) {
  const withHas = (version) => source(version, `const games = new Set();
    const gossamer = require('socket.io-gossamer').attach(io, { affinity: { has: (key) => games.has(key) } });`);
  const site = await new Site(t, { 'app.cjs': withHas(1) }, rules).run();
  const player = await site.connect({ game: 'chess' });
  const holder = await ask(player, 'games.add("chess"), process.pid');
  player.close();
  site.write(withHas(2));
  assert.match(await site.reload(), /^0 /);
  await allEnded(site.workers.filter((pid) => pid !== holder));
  await delay(15_000); // A page reload gets 10 s, and the last polls 3 s.
  const returner = await site.connect({ game: 'chess' });
  assert.deepEqual(await ask(returner, '[version, games.delete("chess"), gossamer.release("chess")]'), [1, true, null]);
  returner.close();
  await site.app.says('the old workers have ended');
  assert.doesNotMatch(site.app.log, /their state ends/);
}

async function staysReady(t) {
  const opsPort = await freePorts(1);
  const site = new Site(t, {}, { ...rules, GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}` });
  await site.run(['--workers=1', 'app.cjs']);
  const player = await site.connect({ game: 'old' });
  assert.match(await site.reload(), /^0 /);
  await waitFor(async () => /^gossamer_worker_ready.* 0$/m.test((await get(opsPort, '/metrics')).body), 'the drain');
  const block = ask(player, 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8000), process.kill(process.pid)');
  await waitFor(async () => {
    for (const route of ['/readyz', '/healthz']) assert.equal((await get(opsPort, route)).status, 200);
    return !site.workers.some(isAlive);
  }, 'the end of the old worker');
  await block;
}

async function handsOver(t) {
  const saving = (version) => source(version, `const games = new Map();
    const affinity = { save: (key) => games.get(key), restore: (key, game) => games.set(key, game) };
    require('socket.io-gossamer').attach(io, { affinity });`);
  const site = await new Site(t, { 'app.cjs': saving(1) }, rules).run();
  const players = await Promise.all([...'aabbccdd'].map((game) => site.connect({ game })));
  for (const player of players) await ask(player, 'games.set(socket.handshake.query.game, socket.handshake.query.game)');
  site.write(saving(2));
  assert.match(await site.reload(), /^0 /);
  await site.app.says('the old workers have ended');
  for (const player of players) {
    await site.app.waitFor(() => player.connected && player.closedAt.length > 0, 'a reconnect');
    const { game } = player.io.opts.query;
    assert.deepEqual([...await ask(player, `[version, games.get('${game}')]`), player.closedAt.length], [2, game, 1]);
  }
}

async function followsLink(t, isSystemd) {
  const site = new Site(t);
  const current = `${temporaryFolder()}/current`;
  const deploy = (folder) => {
    fs.rmSync(current, { force: true, recursive: true });
    fs.symlinkSync(folder, current);
  };
  deploy(site.folder);
  site.folder = current;
  site.env.PWD = isSystemd ? '' : current;
  await site.run(['--workers=1', isSystemd ? `${current}/app.cjs` : 'app.cjs']);

  deploy('missing');
  await site.command(['reload', String(site.app.pid)], { cwd: site.env.TMPDIR }).says('the old workers stay');
  const offset = site.app.output.length;
  process.kill(site.workers[0], 'SIGKILL');
  [, site.url] = await site.app.says(/listening (\S+)/, offset);

  const release = makeProject({ 'app.cjs': source(2) });
  const copy = `${release}/node_modules/socket.io-gossamer`;
  fs.unlinkSync(copy);
  fs.cpSync(fromRoot('gateway/npm_package'), copy, { recursive: true });
  deploy(release);
  assert.match(await site.reload(), /^0 /);
  await site.app.says('the old workers have ended');
  assert.deepEqual(await ask(await site.connect(), '[version, process.cwd(), ...process.execArgv]'),
    [2, release, '-r', `${copy}/register.cjs`]);
}

async function choosesApplication(t) {
  const site = new Site(t, { 'other.cjs': source(1) });
  const { workers } = await site.run(['--workers=1', 'app.cjs']);
  assert.match(await new Site(t, {}, site.env).reload(), /^1 .*0 applications match this folder[^]*app.cjs/);
  await site.run(['--workers=1', 'other.cjs']);
  assert.match(await site.reload(), /^1 .*2 applications match/);

  const folder = `${site.env.TMPDIR}/gossamer-workers-${process.geteuid()}`;
  const socketNames = () => fs.readdirSync(folder).filter((name) => name.startsWith('run-'));
  for (const name of socketNames()) fs.unlinkSync(`${folder}/${name}`);
  await site.app.waitFor(() => socketNames().length === 2, 'new sockets');
  assert.match(await site.reload('app.cjs'), /^0 /);
  await allEnded(workers);
  assert.ok(site.workers.every(isAlive));
}

describe('a reload', { concurrency: 2 }, () => {
  it('lets two generations drain, and ends them on demand', drains);
  it('keeps a game without players while the rule has confirms it', keepsIdleGames);
  it('leaves the host ready while an old worker drains, is blocked and ends', staysReady);
  it('hands the games over with save', handsOver);
  for (const signal of ['SIGHUP', 'SIGUSR2']) it(`by ${signal} disconnects each client once`, (t) => movesClients(t, signal));
  it('fails with the error of the new code, and the old workers stay', keepsOldWorkers);
  it('follows a switched link in PWD, to another copy of the package', (t) => followsLink(t, false));
  it('follows a switched link in the path of the script', (t) => followsLink(t, true));
  it('reaches only the application that is meant, also after its socket was removed', choosesApplication);
});
