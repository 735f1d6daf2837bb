// What an operator does with a Node application: `gossamer emit`, `gossamer trace`, and one address for the workers of a host.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { describe, it } from 'node:test';
import { io as connect } from 'socket.io-client';
import msgpackParser from 'socket.io-msgpack-parser';
import { freePorts } from '../../clients/lib/ports.mjs';
import { metric, program, sumIn } from '../../lib/launcher.mjs';
import { Loops } from '../../cluster/lib/loops.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Deployment, close, comeBack, equip, goAway, recovery } from './deployment.mjs';
import { barrier, each, staged, websocket } from './lib.mjs';

const startCommand = (stage, name, ...args) =>
  stage.spawn([program, name, '--dir', `${stage.folder}/gossamer-${process.getuid()}`, ...args], { name, cwd: stage.folder });

/** Returns the exit code and the output in one text. */
async function emit(stage, ...args) {
  const command = startCommand(stage, 'emit', ...args);
  await command.waitFor(() => command.exit, 'the exit');
  return `${command.exit.code} ${command.output.trim()}`;
}

/** Returns a function that waits for so many lines of a kind, and returns all of that kind. */
async function startTrace(stage, nodeCount, ...args) {
  const command = startCommand(stage, 'trace', '--json', '--payloads', ...args);
  const linesOf = (kind) => (command.output.match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line))
    .filter((line) => line.kind === kind);
  const take = (kind, count = 1) => command.waitFor(() => linesOf(kind).length >= count && linesOf(kind), `${count} of ${kind}`);
  await take('start', nodeCount);
  return take;
}

describe('operators', { concurrency: 2 }, () => {
  const layouts = {
    'one process': () => ({}),
    'workers with msgpack and recovery': () => ({ workers: 2, msgpack: true, ...recovery }),
    'workers with the Redis adapter': async (stage) => ({ workers: 2, redis: await stage.redis() }),
  };
  for (const [name, settingsOf] of Object.entries(layouts)) {
    it(`gossamer emit reaches ${name}`, staged(async (stage) => {
      const app = await stage.app(await settingsOf(stage), { GOSSAMER_BROADCASTS: 'local' });
      const members = await app.spread({ ...websocket, rooms: [7] });
      const excluded = await app.client({ ...websocket, rooms: ['7', 'muted'] });
      assert.match(await emit(stage, '--to', '7', '--except', 'muted', 'news', '[{"a":"é"}]'),
        new RegExp(`^0 sent to ${members.length} sockets?$`));
      assert.equal(await emit(stage, 'connect'), '1 gossamer: "connect" is a reserved event name');
      assert.equal(await emit(stage, 'news', '["last"]'), `0 sent to ${members.length + 1} sockets`);
      await each(members, (member) => member.gets('news', [{ a: 'é' }, 'last']));
      await excluded.gets('news', ['last']);
    }));
  }

  it('gossamer emit finds a dynamic namespace on another worker, and guesses no application', staged(async (stage) => {
    const app = await stage.app({ workers: 2 });
    const client = await app.client({ ...websocket, namespace: '/team-red' });
    const [{ name }] = await app.workers.find((worker) => worker !== client.worker).members();
    const other = await Deployment.withWorkers(stage, 1);
    const refusal = await emit(stage, '--nsp', '/team-red', 'news', '[1]');
    assert.match(refusal, /^2 gossamer: several applications run here/);
    assert.equal(await emit(stage, '--node', name, '--nsp', 'team-red', 'news', '[2]'), '0 sent to 1 socket');
    await client.gets('news', [2]);
    const [, otherName] = new RegExp(`--node (\\S+) .*:${other.port}`).exec(refusal);
    assert.equal(await emit(stage, '--node', otherName, '--nsp', '/typo', 'x'),
      '1 gossamer: the application has no such namespace');
  }));

  it('gossamer emit reaches the application of the current folder, and no other one', staged(async (stage) => {
    const [shop, blog, idle] = ['shop', 'blog', 'idle'].map((name) => `${stage.folder}/${name}`);
    for (const folder of [shop, blog, idle]) {
      fs.mkdirSync(folder);
      fs.writeFileSync(`${folder}/package.json`, '{}');
    }
    async function clientIn(cwd) {
      const app = await stage.launchApp({}, {}, { cwd });
      await app.listening();
      return app.client(websocket);
    }
    async function emitIn(cwd, value) {
      const env = { GOSSAMER_CLUSTER_CONTROL_DIR: `${stage.folder}/gossamer-${process.getuid()}` };
      const command = stage.spawn([program, 'emit', 'news', `[${value}]`], { name: 'emit', cwd, env });
      await command.waitFor(() => command.exit, 'the exit');
      return `${command.exit.code} ${command.output.trim()}`;
    }
    const shopper = await clientIn(shop);
    assert.match(await emitIn(idle, 0), /^2 gossamer: no application runs in this folder.*--node /s);
    const reader = await clientIn(blog);
    assert.deepEqual([await emitIn(shop, 1), await emitIn(blog, 2)], ['0 sent to 1 socket', '0 sent to 1 socket']);
    await shopper.gets('news', [1]);
    await reader.gets('news', [2]);
  }));

  it('the workers name a removed option once', staged(async (stage) => {
    const app = await stage.app({ workers: 2 }, { GOSSAMER_RECOVERY_REVOKE_WHEN_AWAY: 'false' });
    const noticesOf = () => app.process.output.match(/have been removed.*REVOKE_WHEN_AWAY/g);
    const notices = await app.process.waitFor(noticesOf, 'the notice');
    assert.equal(notices.length, 1);
  }));

  it('gossamer emit still reaches a native server beside a single process', staged(async (stage) => {
    const client = await (await stage.app({})).client(websocket);
    const folder = `${stage.folder}/gossamer-${process.getuid()}`;
    stage.spawn([program, '--host', '127.0.0.1', '--port', '0', '--cluster-control-dir', folder], { name: 'native' });
    await waitFor(() => fs.readdirSync(folder).filter((name) => name.endsWith('.single')).length === 2, 'both control sockets');
    const output = await emit(stage, 'news', '[1]');
    assert.match(output, /^0 .*sent to 0 sockets/s);
    assert.equal(await emit(stage, '--node', /--node (\S+) chooses it/.exec(output)[1], 'news', '[2]'), '0 sent to 1 socket');
    await client.gets('news', [2]);
  }));

  for (const settings of [{}, { workers: 2, msgpack: true }]) {
    it(`gossamer trace follows a user, with ${JSON.stringify(settings)}`, staged(async (stage) => {
      const app = await stage.app(settings);
      await each(app.workers, (worker) => worker.run(({ io, handles: [gossamer] }) => {
        io.use((socket, next) => {
          gossamer.setUser(socket, socket.handshake.auth.user);
          socket.use(([name], pass) => pass(name === 'forbidden' ? new Error('not allowed') : undefined));
          next(socket.handshake.auth.isExpired && new Error('the login has expired'));
        });
        io.on('connection', (socket) => gossamer.setUser(socket, socket.handshake.auth.lateUser));
      }));
      const [early, stranger] = await each([42, { id: 42 }], (user) => app.client({ ...websocket, auth: { user } }));
      const take = await startTrace(stage, app.workers.length, '--user', '42');
      assert.deepEqual((await take('present')).map(({ socket }) => socket), [early.id]);
      await stranger.ask('worker');
      early.socket.emit('forbidden', { a: 1 }, Buffer.alloc(3));
      assert.deepEqual((await take('receive')).map(({ user, socket, event, payload }) => [user, socket, event, payload]),
        [['42', early.id, 'forbidden', '[{"a":1},"(3 bytes)"]']]);
      await take('refusal');
      const refused = connect(`http://127.0.0.1:${app.port}`,
        { forceNew: true, auth: { user: 42, isExpired: true }, ...settings.msgpack && { parser: msgpackParser } });
      stage.after(() => refused.close());
      assert.deepEqual((await take('refusal', 2)).map(({ reason }) => reason), ['not allowed', 'the login has expired']);
      const later = await each([{ user: '42' }, { lateUser: 42 }], (auth) => app.client({ auth }));
      assert.deepEqual((await take('connect', 2)).map(({ socket }) => socket).sort(), later.map(({ id }) => id).sort());
      await early.worker.run(({ socketOf }, id) => void socketOf(id).emit('direct'), early.id);
      await barrier([early.worker], [early]);
      const [sent] = await take('send');
      assert.deepEqual([sent.socket, sent.event], [early.id, settings.msgpack ? undefined : 'direct']);
      early.socket.close();
      assert.equal((await take('disconnect'))[0].reason, 'client namespace disconnect');
    }));
  }

  it('a session keeps its user on another worker, and one user cannot push out the sessions of another', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2, recovery, { env: { GOSSAMER_RECOVERY_SESSIONS_MAX: '3' } });
    const [first, second] = deployment.workers;
    const clients = await deployment.spread(Array(6).fill(first));
    for (const client of clients) {
      await first.run(({ attach, io, socketOf }, id, user) => attach(io).setUser(socketOf(id), user),
        client.id, client === clients[0] ? 'modest' : 'greedy');
      await equip(client, {});
      await goAway(client);
    }
    const take = await startTrace(stage, 2, '--user', 'modest');
    assert.deepEqual([await comeBack(clients[0], second), await comeBack(clients[1], second)], [true, false]);
    assert.deepEqual((await take('connect')).map(({ user, recovered }) => [user, recovered]), [['modest', true]]);
  }));

  it('one address has the metrics and the readiness of all workers, through a reload', staged(async (stage) => {
    const [hostPort, ownPort] = [await freePorts(1), await freePorts(4)];
    const env = { GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${hostPort}`, GOSSAMER_OPS_LISTEN: `127.0.0.1:${ownPort}` };
    const deployment = await Deployment.withWorkers(stage, 2, {}, { env: { ...env, GOSSAMER_LANE_HANGS_AFTER: '2s' } });
    const get = async (path) => (await fetch(`http://127.0.0.1:${hostPort}${path}`)).text();
    await deployment.spread(deployment.workers);
    const text = await get('/metrics');
    assert.deepEqual(['worker="0"', 'worker="1"'].map((label) => sumIn(text, 'sockets', label)), [1, 1]);
    const families = text.match(/^# TYPE \w+/gm);
    assert.equal(new Set(families).size, families.length);
    for (const line of text.trimEnd().split('\n')) assert.match(line, /^(# (HELP|TYPE) .*|\w+\{worker="[01]"(,.+)?\} \S+)$/);
    assert.deepEqual(await each([ownPort, ownPort + 1], (port) => metric(port, 'sockets')), [1, 1]);

    // As Prometheus does, this repeats a request whose connection has just been closed.
    const scrapes = new Loops(stage).repeat('scrapes', async () => {
      assert.ok(sumIn(await get('/metrics').catch(() => get('/metrics')), 'worker_ready') >= 1);
    });
    const successors = [];
    for (const end of [({ pid }) => process.kill(pid, 'SIGTERM'), close]) {
      successors.push(await deployment.forkServing());
      await waitFor(() => successors.at(-1).run(({ attach, io }) => attach(io).isReady()), 'the readiness');
      await end(deployment.workers.shift());
      await waitFor(async () => (await get('/metrics').catch(String)).match(/^gossamer_worker_ready/gm)?.length === 2,
        'two workers');
      await scrapes.advances(2);
    }
    await scrapes.stop();
    const unblock = await deployment.block(successors[0]);
    await waitFor(async () => /worker 2: the application's event loop is blocked/.test(await get('/readyz')), 'the obstacle');
    unblock();
    await waitFor(async () => await get('/readyz') === '{"status":"ready"}', 'the readiness');
  }));

  it('a bad or used address for the host ends the application with its cause', staged(async (stage) => {
    const stranger = net.createServer().listen(0, '127.0.0.1');
    stage.after(() => stranger.close());
    await once(stranger, 'listening');
    const causes = { 9400: 'must be an address with a port', [`127.0.0.1:${stranger.address().port}`]: 'Address already in use' };
    await each(Object.entries(causes), async ([address, cause]) => {
      const { process: app } = await stage.launchApp({}, { GOSSAMER_HOST_OPS_LISTEN: address });
      await app.says(new RegExp(`GOSSAMER_HOST_OPS_LISTEN.*${cause}`));
      await app.waitFor(() => app.exit?.code === 1, 'the exit');
    });
  }));
});
