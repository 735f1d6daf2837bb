// A single process on macOS or Windows has the package's whole API. Each case also runs on gossamer, which is the oracle.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { event, until } from '../clients/lib/server.mjs';
import { patience_ms } from '../lib/wait.mjs';
import { ask, connected } from './harness.mjs';
import { makeProject, preload, runNode, urlOf } from './project.mjs';

/** The event "run" evaluates an expression in the application. */
const application = `
  const server = require('node:http').createServer((request, response) => {
    if (request.method === 'DELETE') gossamer.release(request.url.split('=')[1]);
    response.end(JSON.stringify(request.url === '/new' ? { game: 'of response' } : { keys: gossamer.keys() }));
  });
  const io = new (require('socket.io').Server)(server, { connectionStateRecovery: {} });
  io.of('/early');
  io.engine.on('connection', (conn) => { conn.request = { headers: {}, connection: {} }; }); // This saves memory.
  const gossamer = require('socket.io-gossamer').attach(io, { affinity: {
    request: (url) => url.searchParams.get('game'),
    connect: async (namespace, auth) => auth.game,
    event: (name, key) => (name === 'slow' ? require('node:timers/promises').setTimeout(5, key) : name === 'join' && key),
    sent: (name, key) => name === 'create' && key,
    response: (url, json) => json.game,
    keysMax: 20,
  } });
  for (const nsp of [io, io.of('/early'), io.of('/late'), io.of(/dynamic/)]) nsp.on('connection', (socket) => {
    const { adapter } = socket.nsp;
    for (const name of ['join', 'slow']) socket.on(name, (key, ack) => ack(gossamer.holds(key)));
    socket.on('create', (ack) => ack('of ack'));
    socket.on('run', (source, ack) => Promise.resolve(eval(source)).then(ack, ({ code }) => ack(code)));
  });
  server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`;
const websocket = { transports: ['websocket'] };

/** The middleware drops the game if the client asks for that, as if its last player had left just then. */
const storingApplication = `
  const server = require('node:http').createServer();
  const io = new (require('socket.io').Server)(server);
  const games = new Map();
  const gossamer = require('socket.io-gossamer').attach(io, { affinity: {
    connect: (namespace, auth) => auth.game,
    event: (name, key) => name === 'read' && key,
    load: (key) => require('node:timers/promises').setTimeout(5).then(() => games.set(key, 'stored')),
  } });
  const drop = () => games.delete('game') && gossamer.release('game');
  const pass = (drops, next) => setImmediate(() => (drops && drop(), next()));
  io.use((socket, next) => pass(socket.handshake.auth.drops, next)).on('connection', (socket) => {
    const firstGame = games.get('game');
    if (socket.handshake.auth.checksEvents) socket.use(([, , drops], next) => pass(drops === true, next));
    let count = 0;
    socket.on('count', () => count++).on('disconnect', () => io.emit('counted', count));
    socket.on('drop', drop).on('first', (ack) => ack(firstGame)).on('read', (...args) => args.pop()(games.get('game')));
  });
  server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`;

function start(t, platform, args = ['app.cjs'], env = {}) {
  const files = {
    'platform.cjs': `Object.defineProperty(process, 'platform', { value: '${platform}' });`,
    'app.cjs': application,
    'storing.cjs': storingApplication,
    'primary.cjs': 'const cluster = require("cluster"); cluster.setupPrimary({ exec: "app.cjs" }); cluster.fork();',
  };
  const programVariables = platform === 'linux' ? {} : { GOSSAMER_PROGRAM: 'missing' };
  return runNode(t, makeProject(files), ['-r', './platform.cjs', ...args], { ...programVariables, ...env });
}

async function checkAdapter(socket) {
  const run = (source) => ask(socket, 'run', source);
  const rooms = 'adapter.allRooms().then((rooms) => [...rooms])';
  assert.deepEqual(await run('socket.nsp.serverSideEmit("news"), socket.nsp.serverSideEmitWithAck("list")'), []);
  assert.deepEqual(await run('Promise.all([adapter.serverCount(), typeof adapter.uid])'), [1, 'string']);
  assert.deepEqual(await run(`adapter.remoteJoin(socket.id, 'a').then(() => ${rooms})`), [socket.id, 'a']);
  assert.deepEqual(await run(`adapter.remoteLeave(socket.id, 'a').then(() => ${rooms})`), [socket.id]);
  assert.equal(await run('adapter.remoteJoin("nobody", "a")'), 'no_response');
  const [reason] = await event(socket.emit('run', 'adapter.remoteDisconnect(socket.id)', () => {}), 'disconnect');
  assert.equal(reason, 'io server disconnect');
}

for (const platform of ['linux', 'darwin', 'win32']) {
  describe(`one process on ${platform}`, () => {
    it('has the methods of the adapter in each namespace', async (t) => {
      const app = start(t, platform, [...platform === 'win32' ? preload : [], 'app.cjs']);
      for (const name of ['/', '/early', '/late', '/dynamic']) {
        await checkAdapter(await connected(t, await urlOf(app) + name, websocket));
      }
      assert.doesNotMatch(app.log, /does not support/);
    });

    it('holds the keys of each rule until their release', async (t) => {
      const url = await urlOf(start(t, platform));
      const player = await connected(t, url, { ...websocket, query: { game: 'of handshake' } });
      const socket = await connected(t, url, { ...websocket, auth: { game: 'of connect' } });
      const run = (source) => ask(socket, 'run', source);
      assert.deepEqual(await Promise.all([ask(socket, 'slow', 'of promise'), run('gossamer.holds("of promise")')]), [true, true]);
      assert.equal(await ask(socket, 'join', 'of event'), true);
      await ask(socket, 'create');
      assert.equal(await run('io.emit("create", "of broadcast"), gossamer.claim(7)'), true);
      assert.ok((await (await fetch(`${url}/?game=page`)).json()).keys.includes('page'));
      await (await fetch(`${url}/new`)).json();
      assert.deepEqual(await run('gossamer.keys().sort()'),
        ['7', 'of ack', 'of broadcast', 'of connect', 'of event', 'of handshake', 'of promise', 'of response', 'page']);

      assert.equal(await run('gossamer.release("of handshake"), gossamer.holds("of handshake")'), true);
      player.disconnect();
      await (await fetch(`${url}/?game=page`, { method: 'DELETE' })).json();
      await until(async () => !await run('gossamer.holds("of handshake") || gossamer.holds("page")'), 'the end of two keys');
      assert.equal(await run('(async () => { for (let i = 100; i < 200; i++) await gossamer.claim(i); })()'), 'keys_max');
    });
  });
}

it('the rule has frees the idle keys without state', (t) => Promise.all(['linux', 'darwin'].map(async (platform) => {
  const socket = await connected(t, await urlOf(start(t, platform)), { ...websocket, query: { game: 'busy' } });
  await ask(socket, 'run', 'gossamer.claim("live").then(() => gossamer.claim("ended"))');
  const keys = await socket.timeout(patience_ms).emitWithAck('run', `new Promise((resolve) => {
    const has = (key) => key === 'live' || !setImmediate(() => resolve(gossamer.keys()));
    require('socket.io-gossamer').attach(io, { affinity: { has } });
  })`);
  assert.deepEqual(keys, ['busy', 'live']);
})));

for (const platform of ['linux', 'darwin']) {
  it(`on ${platform}, a handler finds its game although that is released after the load`, async (t) => {
    const url = await urlOf(start(t, platform, ['storing.cjs']));
    const connect = (auth) => connected(t, url, { ...websocket, auth: { game: 'game', ...auth } });
    assert.equal(await ask(await connect({ drops: true }), 'first'), 'stored');
    assert.equal(await ask(await connect({ checksEvents: true }), 'read', 'game', true), 'stored');
    const socket = await connect();
    for (const key of ['game', null]) {
      // One write makes the events arrive together.
      const stream = socket.io.engine.transport.ws._socket;
      stream.cork();
      const answers = Promise.all([1, 2, 3].map(() => ask(socket.emit('drop'), 'read', key)));
      setImmediate(() => stream.uncork());
      assert.deepEqual(await answers, ['stored', 'stored', 'stored']);
    }
  });

  it(`on ${platform}, the rule load does not hold a burst of events until the client has left`, async (t) => {
    const url = await urlOf(start(t, platform, ['storing.cjs']));
    const [sender, reader] = await Promise.all([1, 2].map(() => connected(t, url, { ...websocket, auth: { game: 'game' } })));
    const counted = event(reader, 'counted');
    const stream = sender.io.engine.transport.ws._socket;
    stream.cork();
    for (let i = 0; i < 1000; i++) sender.emit('count');
    setImmediate(() => stream.end());
    assert.deepEqual(await counted, [1000]);
  });
}

const clusterSetups = {
  'a process with the variables of a cluster': ['app.cjs', { GOSSAMER_CLUSTER_LISTEN: '127.0.0.1:0' }, /Linux.*joins no cluster/],
  'a worker': ['primary.cjs', {}, /Linux.*With several workers, clients will fail.*Run one worker/],
};
for (const [name, [script, env, warning]] of Object.entries(clusterSetups)) {
  it(`on darwin, ${name} warns and serves alone`, async (t) => {
    const app = start(t, 'darwin', [...preload, script], env);
    const socket = await connected(t, await urlOf(app));
    await app.waitFor(() => warning.test(app.log), 'the warning');
    const calls = 'Promise.all([gossamer.claim("a"), gossamer.isReady(), gossamer.members(), gossamer.handOver()])';
    assert.deepEqual(await ask(socket, 'run', calls), [true, true, [], { handedOver: 0, kept: 1 }]);
    await checkAdapter(socket);
  });
}
