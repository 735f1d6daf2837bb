// The package serves each server or says why not, and it leaves the application's other Node programs alone.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { buildSync } from 'esbuild';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { Process, program, temporaryFolder } from '../lib/launcher.mjs';
import { ask, assertHeldByChild, client, connected, heardBy, isControl, itOnGossamer } from './harness.mjs';
import { childrenOf, fromRoot, makeProject, preload, runNode, urlOf } from './project.mjs';

const websocket = { transports: ['websocket'] };
const nodeOptions = { NODE_OPTIONS: preload.join(' ') };
const tsx = fromRoot('tests/node/node_modules/tsx/dist/cli.mjs');
const attachCall = isControl ? '' : 'require(\'socket.io-gossamer\').attach(io);';

/** An application. `setup` creates `io` for `server`. The event "exit" ends it. */
const application = (setup = 'const io = new Server(server);') => `
  const { Server } = require('socket.io');
  const server = require('node:http').createServer();
  ${setup}
  io.on('connection', (socket) => {
    socket.join('room');
    socket.on('echo', (value, ack) => ack(value)).on('pid', (ack) => ack(process.pid)).on('exit', () => process.exit(0));
    socket.on('say', (text, ack) => ack(io.emit('all', text) && io.to('room').emit('room', text)));
  });
  server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`;

/** The primary of a cluster that runs app.cjs, and ends with its first worker. */
const primary = ({ workers = 1, settings = '' } = {}) => `
  const cluster = require('node:cluster');
  cluster.setupPrimary({ exec: require.resolve('./app.cjs'), ${settings} });
  for (let i = 0; i < ${workers}; i++) cluster.fork();
  cluster.on('exit', (worker, code) => process.exit(code));`;

/** A launcher that runs app.cjs, and ends with it. */
const launcher = (options) => `
  const app = require('node:child_process').fork(require.resolve('./app.cjs'), ${options});
  app.on('exit', (code) => process.exit(code));
  process.on('SIGTERM', () => app.kill());`;

const warningsOf = (app) => app.log.split('\n').filter((line) => line.startsWith('socket.io-gossamer: '));
const exitOf = (app) => within(patience_ms, app.ended, `the exit\n${app.tail()}`);

async function warningOf(app, pattern) {
  const find = () => warningsOf(app).find((line) => pattern.test(line));
  await until(() => find() || app.exit, () => `a warning that matches ${pattern}\n${app.tail()}`);
  assert.ok(find(), `no warning matches ${pattern}\n${app.tail()}`);
}

async function assertWorks(socket) {
  await ask(socket, 'say', 'hello');
  assert.deepEqual(await heardBy(socket), [['all', 'hello'], ['room', 'hello']]);
}

/** Connects a client, and checks that the application works on gossamer. Returns the client. */
async function assertServed(t, app) {
  const socket = await connected(t, await urlOf(app), websocket);
  await assertWorks(socket);
  await assertHeldByChild({ pid: await ask(socket, 'pid') }, socket);
  return socket;
}

async function finish(app, socket) {
  socket.emit('exit');
  assert.deepEqual(await exitOf(app), { code: 0, signal: null }, app.tail());
}

/** Writes bundle.cjs, which contains app.cjs and socket.io. */
function bundle(folder) {
  buildSync({
    absWorkingDir: folder, entryPoints: ['app.cjs'], outfile: 'bundle.cjs', bundle: true, platform: 'node', logLevel: 'error',
    external: ['socket.io-gossamer'],
  });
  return folder;
}

// The warning may come from a timer, so these tests wait at the same time.
describe('a preload that serves no server', { concurrency: true }, () => {
  const forkingProject = () => makeProject({ 'app.cjs': application(), 'launcher.cjs': launcher('{ execArgv: [] }') });
  const cases = {
    tsx: [() => makeProject({ 'app.ts': application() }), [tsx, 'app.ts'], /NODE_OPTIONS/],
    'a launcher that forks without execArgv': [forkingProject, ['launcher.cjs'], /NODE_OPTIONS/],
    'an esbuild bundle': [() => bundle(makeProject({ 'app.cjs': application() })), ['bundle.cjs'], /attach/],
  };
  for (const [name, [makeFolder, args, remedy]] of Object.entries(cases)) {
    itOnGossamer(`says so once while the application runs, and names the remedy, for ${name}`, async (t) => {
      const app = runNode(t, makeFolder(), [...preload, ...args]);
      const socket = await connected(t, await urlOf(app));
      await warningOf(app, remedy);
      await assertWorks(socket);
      await finish(app, socket);
      assert.equal(warningsOf(app).length, 1, app.log);
    });
  }

  itOnGossamer('says so for a bundle that ends soon after it listens', async (t) => {
    const app = runNode(t, bundle(makeProject({ 'app.cjs': application() })), [...preload, 'bundle.cjs']);
    await finish(app, await connected(t, await urlOf(app)));
    await warningOf(app, /attach/);
  });

  itOnGossamer('says so for a bundle under NODE_OPTIONS', async (t) => {
    const app = runNode(t, bundle(makeProject({ 'app.cjs': application() })), ['bundle.cjs'], nodeOptions);
    await urlOf(app);
    await warningOf(app, /attach/);
  });

  itOnGossamer('is not reported where the server is served, also by a worker or by following a remedy', async (t) => {
    const folder = makeProject({
      'app.cjs': application(), 'app.ts': application(), 'primary.cjs': primary(),
      'launcher.cjs': launcher('{ execArgv: [] }'), 'inheriting.cjs': launcher('{}'),
    });
    const bundled = bundle(makeProject({ 'app.cjs': application(`const io = new Server(server); ${attachCall}`) }));
    const quiet = { GOSSAMER_BROADCASTS: 'cluster' };
    const noCompilerChild = { ESBUILD_WORKER_THREADS: '0' }; // Then gossamer is the only child of the application.
    const apps = {
      'one process': runNode(t, folder, [...preload, 'app.cjs']),
      'the primary of a cluster': runNode(t, folder, [...preload, 'primary.cjs'], quiet),
      'a launcher that passes on execArgv': runNode(t, folder, [...preload, 'inheriting.cjs']),
      'a launcher under NODE_OPTIONS': runNode(t, folder, ['launcher.cjs'], nodeOptions),
      'tsx under NODE_OPTIONS': runNode(t, folder, [tsx, 'app.ts'], { ...nodeOptions, ...noCompilerChild }),
      'a bundle that calls attach()': runNode(t, bundled, [...preload, 'bundle.cjs']),
    };
    const sockets = await Promise.all(Object.values(apps).map((app) => assertServed(t, app)));
    // This launcher starts last, so the others have had the time to warn when it does.
    await warningOf(runNode(t, folder, [...preload, 'launcher.cjs']), /NODE_OPTIONS/);
    await Promise.all(Object.values(apps).map((app, i) => finish(app, sockets[i])));
    for (const [name, app] of Object.entries(apps)) assert.deepEqual(warningsOf(app), [], name);
  });
});

describe('the application\'s other Node programs', { concurrency: 2 }, () => {
  /** A folder outside the project, from which Node cannot find the package. */
  function makeElsewhere() {
    const folder = temporaryFolder();
    fs.writeFileSync(path.join(folder, 'tool.cjs'), 'console.log(\'done\');');
    fs.writeFileSync(path.join(folder, 'package.json'), JSON.stringify({ scripts: { tool: 'node tool.cjs' } }));
    return folder;
  }

  /** Runs `start`, an expression for a child process or a thread, in a served application. Returns its result. */
  async function outcomeOf(t, start, { flags = [], env = nodeOptions, prepare = () => {} } = {}) {
    const folder = makeProject({
      'tool.cjs': 'console.log(\'done\');',
      'app.cjs': `${application()}
        const { fork, spawn } = require('node:child_process');
        const { Worker } = require('node:worker_threads');
        const { text } = require('node:stream/consumers');
        const elsewhere = ${JSON.stringify(makeElsewhere())};
        io.on('connection', (socket) => socket.on('start', async (ack) => {
          const started = ${start};
          const exited = new Promise((resolve) => started.on('exit', resolve).on('error', (error) => resolve(error.message)));
          ack({ stdout: await text(started.stdout), stderr: await text(started.stderr), code: await exited });
        }));`,
    });
    prepare(folder);
    const app = runNode(t, folder, [...flags, 'app.cjs'], env);
    const socket = await assertServed(t, app);
    const outcome = await ask(socket, 'start');
    await assertWorks(socket);
    await finish(app, socket);
    assert.deepEqual(warningsOf(app), []);
    return outcome;
  }

  const success = { stdout: 'done\n', stderr: '', code: 0 };
  const spawnElsewhere = 'spawn(process.execPath, [\'tool.cjs\'], { cwd: elsewhere })';
  const forkElsewhere = 'fork(\'tool.cjs\', { cwd: elsewhere, silent: true })';
  const thread = 'new Worker(elsewhere + \'/tool.cjs\', { stdout: true, stderr: true })';
  const npm = 'spawn(\'npm\', [\'run\', \'--silent\', \'--offline\', \'--no-update-notifier\', \'tool\'], { cwd: elsewhere })';
  const programs = {
    'a script in the project': 'spawn(process.execPath, [\'tool.cjs\'])',
    'a script in another working directory': spawnElsewhere,
    'a fork in another working directory': forkElsewhere,
    'a worker thread': thread,
    'npm in another working directory': npm,
  };
  for (const [name, start] of Object.entries(programs)) {
    it(`with NODE_OPTIONS, ${name} runs and prints only its own output`, async (t) => {
      assert.deepEqual(await outcomeOf(t, start), success);
    });
  }

  for (const name of ['a fork in another working directory', 'a worker thread']) {
    it(`with -r, ${name} runs and prints only its own output`, async (t) => {
      assert.deepEqual(await outcomeOf(t, programs[name], { flags: preload, env: {} }), success);
    });
  }

  const spellings = ['--require=socket.io-gossamer/register', '--require "socket.io-gossamer/register"',
    '-r ./node_modules/socket.io-gossamer/register.cjs', '--import socket.io-gossamer/register'];
  for (const spelling of spellings) {
    it(`with ${spelling} in NODE_OPTIONS, a script elsewhere runs and keeps the other options`, async (t) => {
      const env = { NODE_OPTIONS: `--title="a tool" ${isControl ? '' : spelling} --stack-trace-limit=7` };
      const start = 'spawn(process.execPath, [\'-p\', \'process.title + Error.stackTraceLimit\'], { cwd: elsewhere })';
      assert.deepEqual(await outcomeOf(t, start, { env }), { ...success, stdout: 'a tool7\n' });
    });
  }

  it('with NODE_OPTIONS, a script elsewhere runs if the path of the package has a space', async (t) => {
    function prepare(folder) {
      const link = path.join(folder, 'node_modules/socket.io-gossamer');
      fs.cpSync(fromRoot('gateway/npm_package'), path.join(folder, 'my packages'), { recursive: true });
      fs.unlinkSync(link);
      fs.symlinkSync(path.join(folder, 'my packages'), link);
    }
    assert.deepEqual(await outcomeOf(t, spawnElsewhere, { prepare }), success);
  });

  it('with NODE_OPTIONS, a worker of a cluster in another working directory is served', async (t) => {
    const settings = `cwd: ${JSON.stringify(makeElsewhere())}`;
    const folder = makeProject({ 'app.cjs': application(), 'primary.cjs': primary({ settings }) });
    await assertServed(t, runNode(t, folder, ['primary.cjs'], nodeOptions));
  });

  it('with NODE_OPTIONS, npm start serves the application without a warning', async (t) => {
    const folder = makeProject({ 'app.cjs': application(), 'package.json': '{ "scripts": { "start": "exec node app.cjs" } }' });
    const env = { ...nodeOptions, ...!isControl && { GOSSAMER_PROGRAM: path.resolve(program) } };
    const app = new Process(['npm', 'start', '--offline', '--no-update-notifier'], { cwd: folder, env });
    t.after(() => app.end());
    await finish(app, await assertServed(t, app));
    assert.deepEqual(warningsOf(app), []);
  });
});

describe('where gossamer cannot run', { concurrency: 2 }, () => {
  /** A preload that makes a working release of a library in which a private member has another name. */
  const renaming = (library, member) => `
    const { prototype } = require('node:module');
    const { _compile: compile } = prototype;
    prototype._compile = function (source, file, ...rest) {
      const isAffected = ${library}.test(file.split('node_modules/').at(-1));
      return compile.call(this, isAffected ? source.replace(/\\b${member}\\b/g, 'renamed${member}') : source, file, ...rest);
    };`;
  const missing = (library, members) => members.map((member) => [`without ${member}`, [renaming(library, member), member]]);
  const obstacles = Object.fromEntries([
    ...missing(/^(socket\.io(-adapter)?|server\d+)\//,
      ['_createSocket', 'notifyOutgoingListeners', '_onconnect', '_onclose', '_cleanup', 'onack', 'writeToEngine',
        '_onServerSideEmit']),
    ...missing(/^engine\.io\//, ['verify', 'cleanup']),
    ['under Bun', ['Object.defineProperty(process.versions, \'bun\', { value: \'1.2.0\', enumerable: true });', 'Bun']],
    ['under Deno', ['globalThis.Deno = { version: { deno: \'2.1.0\' } };', 'Deno']],
  ]);
  const samples = ['without _onconnect', 'under Bun', 'under Deno'];

  function start(t, obstacle, args, setup) {
    const files = { 'obstacle.cjs': obstacles[obstacle][0], 'app.cjs': application(setup), 'primary.cjs': primary() };
    return runNode(t, makeProject(files), ['-r', './obstacle.cjs', ...args]);
  }

  async function assertRunsAlone(t, app, obstacle) {
    const socket = await connected(t, await urlOf(app), websocket);
    await assertWorks(socket);
    assert.deepEqual(childrenOf(await ask(socket, 'pid')), [], 'the application has no child');
    await finish(app, socket);
    await warningOf(app, new RegExp(obstacles[obstacle][1], 'i'));
    assert.equal(warningsOf(app).length, 1, app.log);
  }

  for (const obstacle of Object.keys(obstacles)) {
    itOnGossamer(`${obstacle}, a single process names the cause and runs on Socket.IO alone`, (t) => (
      assertRunsAlone(t, start(t, obstacle, [...preload, 'app.cjs']), obstacle)));
  }

  for (const obstacle of samples) {
    itOnGossamer(`${obstacle}, attach() does the same, and its handle answers`, async (t) => {
      const app = start(t, obstacle, ['app.cjs'], `const io = new Server(server);
        const gossamer = require('socket.io-gossamer').attach(io).on('gap', () => {});
        server.on('listening', () => gossamer.synced().then(async () => console.log('members', await gossamer.members())));`);
      await assertRunsAlone(t, app, obstacle);
      assert.match(app.output, /^members \[\]$/m);
    });

    itOnGossamer(`${obstacle}, a worker without an adapter of its own throws`, async (t) => {
      const app = start(t, obstacle, [...preload, 'primary.cjs']);
      assert.equal((await exitOf(app)).code, 1);
      assert.match(app.log, new RegExp(`Error: socket\\.io-gossamer.*${obstacles[obstacle][1]}`, 'i'));
    });
  }

  const ownAdapter = 'class Own extends require(\'socket.io-adapter\').Adapter {}';
  const adapterSetups = {
    'as an option': `const io = new Server(server, { adapter: ${ownAdapter} });`,
    'after it has created the server': `const io = new Server(server); io.adapter(${ownAdapter});`,
  };
  for (const [moment, setup] of Object.entries(adapterSetups)) {
    for (const obstacle of samples.slice(0, 2)) {
      itOnGossamer(`${obstacle}, a worker that sets an adapter ${moment} warns and runs`, (t) => (
        assertRunsAlone(t, start(t, obstacle, [...preload, 'primary.cjs'], setup), obstacle)));
    }
  }
});

describe('the line that says that gossamer serves a server', { concurrency: 2 }, () => {
  const linesOf = (app) => app.log.split('\n').filter((line) => /gossamer serves .*workers?/.test(line));
  const info = { GOSSAMER_LOG_LEVEL: 'info' };

  for (const [level, env, count] of [['info', info, 1], ['the default level', { GOSSAMER_LOG_LEVEL: undefined }, 0]]) {
    itOnGossamer(`one process prints ${count} at ${level}`, async (t) => {
      const app = runNode(t, makeProject({ 'app.cjs': application() }), [...preload, 'app.cjs'], env);
      await assertServed(t, app);
      await finish(app, await assertServed(t, app));
      assert.equal(linesOf(app).length, count, app.log);
    });
  }

  itOnGossamer('each worker prints one, and the primary none', async (t) => {
    const folder = makeProject({ 'app.cjs': application(), 'primary.cjs': primary({ workers: 2 }) });
    const app = runNode(t, folder, [...preload, 'primary.cjs'], info);
    const socket = await assertServed(t, app);
    await until(() => linesOf(app).length >= 2, () => `a line of each worker\n${app.tail()}`);
    await finish(app, socket);
    assert.equal(linesOf(app).length, 2, app.log);
  });
});

describe('io.bind(new Engine())', { concurrency: 2 }, () => {
  const create = `
    const { Server: Engine } = require('node:module').createRequire(require.resolve('socket.io'))('engine.io');
    const engine = new Engine();
    const io = new Server();`;
  const routeRequests = 'server.on(\'request\', (request, response) => engine.handleRequest(request, response));';
  const route = `${routeRequests} server.on('upgrade', (...args) => engine.handleUpgrade(...args));`;
  const recipes = {
    'the preload': [preload, `io.bind(engine); ${route}`],
    'the preload and engine.attach()': [preload, 'io.bind(engine); engine.attach(server, { path: \'/socket.io\' });'],
    'attach() before bind()': [[], `${attachCall} io.bind(engine); ${route}`],
    'attach() after bind()': [[], `io.bind(engine); ${attachCall} ${route}`],
  };

  /** Connects a client of each kind, and checks that the broadcasts reach all. The last one has upgraded. */
  async function assertBroadcasts(t, app) {
    const url = await urlOf(app);
    const sockets = [];
    for (const options of [{ transports: ['polling'] }, websocket, {}]) sockets.push(await connected(t, url, options));
    await ask(sockets[0], 'say', 'hello');
    for (const socket of sockets) assert.deepEqual(await heardBy(socket), [['all', 'hello'], ['room', 'hello']]);
    return sockets;
  }

  for (const [name, [flags, setup]] of Object.entries(recipes)) {
    it(`is served with ${name}`, async (t) => {
      const app = runNode(t, makeProject({ 'app.cjs': application(create + setup) }), [...flags, 'app.cjs']);
      const sockets = await assertBroadcasts(t, app);
      for (const socket of sockets.slice(1)) await assertHeldByChild(app, socket);
      await finish(app, sockets[0]);
      assert.deepEqual(warningsOf(app), []);
    });
  }

  for (const [name, flags, call] of [['the preload', preload, ''], ['attach()', [], attachCall]]) {
    it(`works with ${name} if the framework passes its own WebSocket to engine.onWebSocket, as Nitro does`, async (t) => {
      const setup = `${create} ${call} io.bind(engine); ${routeRequests}
        new (require('ws').WebSocketServer)({ server }).on('connection', (websocket, request) => {
          engine.prepare(request);
          engine.onWebSocket(request, request.socket, websocket);
        });`;
      await assertBroadcasts(t, runNode(t, makeProject({ 'app.cjs': application(setup) }), [...flags, 'app.cjs']));
    });
  }

  it('lets the process end after io.close() and server.close()', async (t) => {
    const setup = `${create} io.bind(engine); ${route}
      io.on('connection', (socket) => socket.on('close', () => io.close(() => server.close())));`;
    const app = runNode(t, makeProject({ 'app.cjs': application(setup) }), [...preload, 'app.cjs']);
    const socket = await assertServed(t, app);
    await event(socket.emit('close'), 'disconnect');
    assert.deepEqual(await exitOf(app), { code: 0, signal: null });
  });
});

const loadFilters = `const { transportPrototypes, wrap } = require('${fromRoot('tests/node/filters.cjs')}');`;

// A filter on a class affects its process for good, so each case has its own.
describe('a wrapper on the classes of Engine.IO\'s transports masks the events of all clients', { concurrency: 2 }, () => {
  const wrappers = {
    send: 'transportPrototypes().forEach((prototype) => wrap(prototype, "send"))',
    onPacket: 'wrap(Object.getPrototypeOf(transportPrototypes()[0]), "onPacket")',
  };
  for (const [name, install] of Object.entries(wrappers)) {
    for (const isLate of [false, true]) {
      it(`${name}, wrapped ${isLate ? 'after they have connected' : 'before the server is created'}`, async (t) => {
        const setup = `${loadFilters} ${isLate ? '' : install};
          const io = new Server(server);
          io.on('connection', (socket) => socket.on('wrap', (ack) => ack(void ${install})));`;
        const app = runNode(t, makeProject({ 'app.cjs': application(setup) }), [...preload, 'app.cjs']);
        const url = await urlOf(app);
        const clients = [await assertServed(t, app)];
        for (const options of [{ transports: ['polling'] }, {}]) clients.push(await connected(t, url, options));
        if (isLate) await ask(clients[0], 'wrap');
        for (const sender of clients) {
          await ask(sender, 'say', 'secret');
          for (const receiver of clients) assert.deepEqual(await heardBy(receiver), [['all', 'masked'], ['room', 'masked']]);
          assert.deepEqual(await ask(sender, 'echo', ['secret', Buffer.from([1])]), ['masked', Buffer.from([1])]);
        }
        assert.deepEqual(warningsOf(app), []);
      });
    }
  }
});

describe('what gossamer cannot do causes a warning', { concurrency: true }, () => {
  const recovering = 'const io = new Server(server, { connectionStateRecovery: {} });';
  const onConnection = (action, creation = 'const io = new Server(server);') =>
    `${creation} io.on('connection', (socket) => { ${action} });`;
  const drop = 'setImmediate(() => socket.conn.close());';
  const cases = {
    'pause() of a WebSocket': [onConnection('socket.request.socket.pause();'), /pause\(\)/],
    'a close code': [onConnection('setImmediate(() => socket.conn.transport.socket.close(4401));'), /close codes/],
    'a later change of an option': [onConnection('io.engine.opts.pingInterval = 1234;'), /is ignored: ping-interval$/],
    'recovery with a wrapped adapter': [
      onConnection(`socket.adapter.apply = socket.adapter.apply.bind(socket.adapter); ${drop}`, recovering), /wraps the/,
    ],
    'a wrapper of a method that handles encoded data': [
      `${loadFilters} wrap(transportPrototypes()[0], 'doWrite'); ${onConnection('')}`, /transport\.doWrite is never called/,
    ],
    'the same on one transport': [onConnection('socket.conn.transport.onData = () => {};'), /transport\.onData is never called/],
    'a transport of the application': [`${onConnection('')} io.engine.createTransport = () => {};`, /own websocket transport/],
    'a late filter that calls no setter': [
      onConnection(`const { write } = socket.conn;
        Object.defineProperty(Object.getPrototypeOf(socket.conn), 'write', { value(...args) { write.apply(this, args); } });`),
      /noticed late/,
    ],
    'an emit that reaches nobody': [onConnection('new Server().emit("news"); setImmediate(process.exit);'), /reach nobody/],
  };
  for (const [name, [setup, pattern]] of Object.entries(cases)) {
    itOnGossamer(name, async (t) => {
      const app = runNode(t, makeProject({ 'app.cjs': application(setup) }), [...preload, 'app.cjs']);
      client(t, await urlOf(app), websocket);
      await warningOf(app, pattern);
    });
  }
});
