// The Redis bridge with a real Redis, the official emitters of all ages, and Node servers beside gossamer's.
import { Emitter } from '@socket.io/redis-emitter';
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, before, beforeEach, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { releases } from '../clients/lib/deps.mjs';
import { ask, joinsKnown, startNodes } from '../clients/lib/nodes.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { event, startProgram, startServer } from '../clients/lib/server.mjs';
import { logs, run } from './lib.mjs';
import { Redis, until, Way } from './redis.mjs';

const require = createRequire(import.meta.url);
let redis;
const sockets = [];
before(async () => { redis = await new Redis(await freePorts(1)).start(); });
after(async () => {
  for (const socket of sockets) socket.disconnect();
  await redis.stop();
});

async function connect(port) {
  const socket = releases[0].io(`http://127.0.0.1:${port}`, { transports: ['websocket'], forceNew: true, reconnection: false });
  sockets.push(socket);
  socket.heard = [];
  socket.onAny((...all) => { if (all[0] !== 'auth') socket.heard.push(all); }); // the greeting may follow `connect` at any time
  await event(socket, 'connect', 20_000);
  return socket;
}

/** What a client got until an event that everybody gets. */
async function heard(all) {
  const mark = `mark ${Math.random()}`;
  new Emitter(redis.client).emit(mark);
  await until(() => all.every((one) => one.heard.some(([name]) => name === mark)), () => `the mark: ${JSON.stringify(all.map((one) => one.heard))}`);
  return all.map((one) => one.heard.splice(0).filter(([name]) => !name.startsWith('mark')));
}

/** Waits until these clients have got all that their servers have broadcast so far, over links and through Redis. */
const settled = (all, key) => redis.listening(`${key}#*`, async (published) => {
  const marks = all.map(() => `mark ${Math.random()}`);
  for (const [i, one] of all.entries()) await ask(one, 'op-emit', {}, marks[i], []);
  await until(() => marks.every((mark) => published.some(([, payload]) => payload.includes(mark))), 'the marks on Redis');
  marks.push(`mark ${Math.random()}`);
  new Emitter(redis.client, { key }).emit(marks.at(-1));
  await until(() => all.every((one) => marks.every((mark) => one.heard.some(([name]) => name === mark))), 'the marks');
  for (const one of all) one.heard = one.heard.filter(([name]) => !marks.includes(name));
});

describe('emitters', () => {
  let server;
  let a;
  let b;
  before(async () => {
    server = await startServer('matrix', { REDIS_URL: redis.url });
    await redis.heardBy(1);
    [a, b] = [await connect(server.port), await connect(server.port)];
    await ask(a, 'join', 'room1');
    for (const room of ['room2', 'room3']) await ask(b, 'join', room);
  });
  after(() => server?.stop());
  beforeEach(() => { for (const one of [a, b]) one.heard.length = 0; });

  const old = (name) => {
    // They want a client of node_redis 3: only `publish` is used.
    const client = { hset() {}, publish: (channel, message) => redis.client.publish(channel, Buffer.isBuffer(message) ? message : Buffer.from(message, 'binary')) };
    return require(name)(client);
  };
  for (const [name, make] of [
    ['5', () => new Emitter(redis.client)], ['4', () => new (require('emitter4').Emitter)(redis.client)], ['3.2', () => old('emitter3')], ['2.0', () => old('emitter2')], ['1.1', () => old('emitter1')],
  ]) {
    it(`of release ${name} reach rooms, once`, async () => {
      make().emit('all', 1, 'two', { three: [4.5, null, true] });
      make().to('room1').emit('one', 'x'.repeat(40));
      make().to('room2').to('room3').emit('several', 'once');
      make().to(b.id).emit('personal');
      const [first, second] = await heard([a, b]);
      assert.deepEqual(first, [['all', 1, 'two', { three: [4.5, null, true] }], ['one', 'x'.repeat(40)]]);
      assert.deepEqual(second, [['all', 1, 'two', { three: [4.5, null, true] }], ['several', 'once'], ['personal']]);
    });

    it(`of release ${name} send binaries and dates`, async () => {
      make().emit('mixed', Buffer.from([1, 2, 3, 4]), { at: new Date(1_700_000_000_123) });
      const [[[, bytes, { at }]]] = await heard([a, b]); // or b would get it during the next case
      assert.deepEqual([...bytes], [1, 2, 3, 4]);
      assert.equal(new Date(at).getTime(), 1_700_000_000_123);
    });
  }

  for (const [command, script] of [['python3', 'python_emitter.py'], ['ruby', 'ruby_emitter.rb']]) {
    it(`of ${command} reach rooms, once`, async () => {
      assert.deepEqual(await run(command, [fileURLToPath(new URL(script, import.meta.url)), String(redis.port)]), { code: 0, errors: '' });
      const [first, second] = await heard([a, b]);
      assert.deepEqual(first.slice(0, 2), [['all', 1, 'two', { three: [4.5, null, true] }], ['one', '\u00e9'.repeat(40)]]);
      assert.deepEqual(first.slice(2).map(([name, bytes]) => [name, [...bytes]]), command === 'ruby' ? [['bytes', [1, 255]]] : []);
      assert.deepEqual(second, [['all', 1, 'two', { three: [4.5, null, true] }], ['several', 'once']]);
    });
  }

  it('of C++ reach clients', async () => {
    await ask(a, 'join', 'lobby');
    assert.deepEqual(await run(process.env.EMITTER_BIN, [], { REDIS_URL: redis.url }), { code: 0, errors: '' });
    assert.deepEqual(await heard([a, b]), [[['said', 'from outside']], []]);
  });

  it('leave out rooms, and send volatile events', async () => {
    new Emitter(redis.client).except('room1').volatile.emit('not one');
    assert.deepEqual(await heard([a, b]), [[], [['not one']]]);
  });

  it('move sockets, and reach them there at once', async () => {
    const emitter = new Emitter(redis.client);
    for (let i = 0; i < 50; i++) {
      emitter.in(a.id).socketsJoin(`new ${i}`);
      emitter.to(`new ${i}`).emit('moved', i);
      emitter.in(a.id).socketsLeave(`new ${i}`);
      emitter.to(`new ${i}`).emit('too late', i);
    }
    assert.deepEqual(await heard([a]), [Array.from({ length: 50 }, (_, i) => ['moved', i])]);
  });

  it('talk to the program, and disconnect sockets', async () => {
    new Emitter(redis.client).serverSideEmit('sse-ping', 'hello');
    await until(async () => JSON.stringify(await ask(a, 'sse-log')).includes('hello'), 'the event');
    const victim = await connect(server.port);
    const gone = event(victim, 'disconnect', 20_000);
    new Emitter(redis.client).in(victim.id).disconnectSockets(true);
    await gone;
  });

  it('that write garbage change nothing', async () => {
    const errors = server.errors().length;
    for (const channel of ['socket.io#/#', 'socket.io#/#room1#', 'socket.io-request#/#', 'socket.io-response#/#']) {
      for (const text of ['', '{', '{}', '[]', '\x93', '\xdd\xff\xff\xff\xff', '\x93\xa1x\x80\x80', '{"type":99}', '{"type":5,"requestId":7}',
        '{"requestid":"x","type":1}', '\xc1', '\x81'.repeat(5000), '{"type":2,"opts":"x","rooms":{"a":1}}']) {
        await redis.client.publish(channel, Buffer.from(text, 'binary'));
      }
      for (let i = 0; i < 200; i++) {
        await redis.client.publish(channel, Buffer.from(Array.from({ length: 60 }, () => Math.floor(Math.random() * 256))));
      }
    }
    assert.deepEqual(await heard([a, b]), [[], []]);
    assert.ok(server.alive());
    await until(() => /none of a known emitter or adapter/.test(server.errors().slice(errors)), server.errors);
  });
});

describe('gossamer::redis_emitter', () => {
  /** What a program writes: channels and payloads. */
  const written = (key, write) => redis.listening(`${key}*`, async (all) => {
    await write();
    await redis.client.publish(key, 'end');
    await until(() => all.at(-1)?.[0] === key, 'the end');
    return all.slice(0, -1).map(([channel, payload]) => `${channel.slice(key.length)} ${payload[0] === 0x7b ? payload : payload.toString('hex')}`);
  });

  it('writes what the official emitter writes, byte for byte', async () => {
    const ours = await written('calls', async () => {
      assert.deepEqual(await run(process.env.EMITTER_CALLS_BIN, [redis.url, 'calls']), { code: 0, errors: '' });
    });
    const official = await written('official', async () => {
      const io = new Emitter(redis.client, { key: 'official' });
      const object = { list: [1, 2] };
      io.emit('all', 1, -1, 200, 70_000, 2 ** 40, -40_000, 1.5, null, true, object);
      for (const size of [0, 31, 32, 255, 256, 70_000]) io.emit('texts', 'x'.repeat(size));
      io.emit('bytes', Buffer.from([1, 2, 3]), object);
      io.to('one').emit('room');
      io.in('a').to('b').to('a').except('c').except('c').except('d').emit('rooms');
      io.volatile.compress(false).emit('flags');
      io.compress(true).volatile.compress(false).emit('flags');
      io.of('chat').to('r\u00e4um "1"').emit('elsewhere');
      io.of('/chat').in('a').socketsJoin('b');
      io.in('a').except('r\u00e4um "1"\n').socketsJoin(['b', 'c']);
      io.socketsLeave('b');
      io.in('a').disconnectSockets();
      io.disconnectSockets(true);
      io.serverSideEmit('hello', 'server', 1);
    });
    assert.equal(ours.length, 19);
    assert.deepEqual(ours, official);
  });

  it('is behind `gossamer emit`, and needs only the right to publish', async () => {
    const command = process.env.GOSSAMER_PROGRAM;
    const ours = await written('shell', async () => {
      const { code } = await run(command, ['emit', '--redis-key', 'shell', '--to', 'a', '--to', 'b', '--except', 'c', '--nsp', '/chat', 'news', '["x", 1]'],
        { GOSSAMER_REDIS: redis.url });
      assert.equal(code, 0);
    });
    const official = await written('shell', async () => { new Emitter(redis.client, { key: 'shell' }).of('/chat').to('a').to('b').except('c').emit('news', 'x', 1); });
    assert.deepEqual(ours, official);

    await redis.client.sendCommand(['ACL', 'SETUSER', 'billing', 'on', '>p@ss', 'resetchannels', '&socket.io#*', '&socket.io-request#*', '-@all', '+publish']);
    const url = redis.url.replace('//', '//billing:p%40ss@');
    await written('socket.io', async () => {
      assert.deepEqual(await run(command, ['emit', '--redis', url, 'news']), { code: 0, errors: '' });
    });
    const unheard = await run(command, ['emit', '--redis', url, 'news']);
    assert.equal(unheard.code, 1);
    assert.match(unheard.errors, /no server with the key socket\.io listens there/);
    const refused = await run(command, ['emit', '--redis', url, '--redis-key', 'other', 'news']);
    assert.equal(refused.code, 1);
    assert.match(refused.errors, /127\.0\.0\.1:\d+: /);
    assert.doesNotMatch(refused.errors, /p@ss|p%40ss/);
    assert.equal((await run(command, ['emit', '--redis', 'redis://127.0.0.1:1', 'news'])).code, 1);
    for (const wrong of [['emit'], ['emit', 'news', '{}'], ['emit', 'news', '[1'], ['emit', '--redis', 'http://x', 'news'], ['emit', '--no', 'news']]) {
      const { code, errors } = await run(command, wrong);
      assert.equal(code, 2, wrong.join(' '));
      assert.notEqual(errors, '');
    }
  });
});

const adapters = [['8', '@socket.io/redis-adapter', false], ['7', 'adapter7', process.env.REDIS_ADAPTERS !== 'all' && 'needs REDIS_ADAPTERS=all']];
for (const [release, adapter, skip] of adapters) describe(`Node servers with adapter ${release}`, { skip }, () => {
  let server;
  let node;
  let here;
  let there;
  before(async () => {
    const mixed = `mixed${release}`;
    const key = { REDIS_URL: redis.url, REDIS_KEY: mixed };
    server = await startServer('matrix', { ...key, INSTANCE: 'g' });
    const port = await freePorts(1);
    node = await startProgram([process.execPath, new URL('node_server.mjs', import.meta.url).pathname], { ...key, ADAPTER: adapter, PORT: String(port) });
    await redis.heardBy(2, mixed);
    here = await connect(server.port);
    there = await connect(port);
    await ask(here, 'join', 'blue');
    await ask(there, 'join', 'blue');
    await ask(there, 'join', 'red');
  });
  after(async () => { await node?.stop(); await server?.stop(); });
  beforeEach(() => { for (const one of [here, there]) one.heard.length = 0; });

  it('and gossamer reach each other\'s clients', async () => {
    await ask(here, 'op-emit', { to: ['blue'] }, 'from here', [1, Buffer.from([7])]);
    await ask(there, 'op-emit', { to: ['blue'] }, 'from there', [2, Buffer.from([8])]);
    await ask(here, 'op-emit', { to: ['red', 'blue'], except: ['red'] }, 'not red', []);
    const names = (one) => one.heard.map(([name]) => name).sort();
    await until(() => names(here).length === 3 && names(there).length === 2, () => JSON.stringify([here.heard, there.heard]));
    await settled([here, there], `mixed${release}`);
    assert.deepEqual(names(here), ['from here', 'from there', 'not red']);
    assert.deepEqual(names(there), ['from here', 'from there']);
    assert.deepEqual([...here.heard.find(([name]) => name === 'from there')[2]], [8]);
    assert.deepEqual([...there.heard.find(([name]) => name === 'from here')[2]], [7]);
  });

  it('and gossamer see each other\'s sockets', async () => {
    const all = [{ id: here.id, rooms: ['blue'] }, { id: there.id, rooms: ['blue', 'red'] }].sort((x, y) => (x.id < y.id ? -1 : 1));
    const sorted = (found) => found.map(({ id, rooms }) => ({ id, rooms })).sort((x, y) => (x.id < y.id ? -1 : 1));
    assert.deepEqual(sorted(await ask(here, 'op-fetch', { to: ['blue'] })), all);
    assert.deepEqual(sorted(await ask(there, 'op-fetch', { to: ['blue'] })), all);
    assert.ok((await ask(there, 'rooms')).includes(here.id));
  });

  it('and gossamer collect the acks of all clients', async () => {
    here.on('who', (done) => done('here'));
    there.on('who', (done) => done('there'));
    for (const asking of [here, there]) {
      const { complete, ok, responses } = await ask(asking, 'op-emit-ack', { timeout: 15_000 }, 'who', []);
      assert.ok(complete ?? ok, JSON.stringify(responses));
      assert.deepEqual([...responses].sort(), ['here', 'there']);
    }
  });

  it('and gossamer move each other\'s sockets', async () => {
    await ask(here, 'op-join', { to: ['red'] }, ['moved']);
    await until(async () => (await ask(here, 'op-fetch', { to: ['moved'] })).length === 1, 'a join by gossamer');
    await ask(there, 'op-join', { to: ['blue'] }, ['both']);
    await until(async () => (await ask(there, 'op-fetch', { to: ['both'] })).length === 2, 'a join by Node');
    await ask(there, 'op-leave', { to: ['both'] }, ['both']);
    await until(async () => (await ask(here, 'op-fetch', { to: ['both'] })).length === 0, 'a leave by Node');
  });

  it('and gossamer talk to each other\'s programs', async () => {
    const byNode = await ask(there, 'sse', 'hi');
    assert.deepEqual(byNode, { complete: true, responses: ['g:pong:hi'] });
    const { responses } = await ask(here, 'sse', 'sse-ping', ['ho'], true);
    assert.deepEqual(responses, ['node says ho']);
  });
});

describe('a cluster', () => {
  let nodes;
  let all;
  before(async () => {
    nodes = await startNodes(3, 'matrix', { REDIS_URL: redis.url.replace('//', '//gossamer:secret@'), REDIS_KEY: 'fleet' });
    await redis.heardBy(3, 'fleet');
    all = await Promise.all(nodes.map((one) => connect(one.port)));
    await joinsKnown(all);
  });
  after(async () => { for (const one of nodes ?? []) await one.stop(); });

  it('gets everything once, also what its own nodes write', async () => {
    const emitter = new Emitter(redis.client, { key: 'fleet' });
    for (let i = 0; i < 100; i++) {
      emitter.emit('outside', i);
      await ask(all[i % 3], 'op-emit', {}, 'inside', [i]);
    }
    await until(() => all.every((one) => one.heard.length >= 200), () => JSON.stringify(all.map((one) => one.heard.length)));
    await settled(all, 'fleet');
    for (const one of all) {
      assert.deepEqual(one.heard.filter(([name]) => name === 'outside').map(([, i]) => i), Array.from({ length: 100 }, (_, i) => i));
      assert.equal(one.heard.filter(([name]) => name === 'inside').length, 100);
    }
    const { responses } = await ask(all[0], 'sse', 'sse-ping', ['x'], true);
    assert.equal(responses.length, 2);
    assert.equal((await ask(all[0], 'op-fetch', {})).length, 3);
  });

  it('serves on while Redis hangs, which then gets everything', () => redis.listening('fleet#*', async (there) => {
    for (const one of all) one.heard.length = 0;
    const count = 60;
    const paused_at = Date.now();
    redis.process.kill('SIGSTOP');
    try {
      await Promise.all(Array.from({ length: count }, (_, i) => ask(all[i % 3], 'op-emit', {}, 'inside', ['x'.repeat(150_000)])));
      await until(() => all.every((one) => one.heard.length === count), 'the events by the cluster');
    } finally {
      redis.process.kill('SIGCONT');
    }
    // The servers give up a Redis that is silent for 15 s, and it speaks every 5 s. So the pause may last 10 s.
    await until(() => there.length >= count, () => `events on Redis: ${there.length}, after ${Date.now() - paused_at} ms ${nodes.map((one) => one.errors()).join()}`);
  }));

  it('serves on while the network to Redis is cut, and hears it again', async () => {
    const way = await new Way(redis.port).open();
    const cut = await startNodes(2, 'matrix', { REDIS_URL: `redis://127.0.0.1:${way.port}`, REDIS_KEY: 'cut' });
    try {
      await redis.heardBy(2, 'cut');
      const two = await Promise.all(cut.map((one) => connect(one.port)));
      await joinsKnown(two);
      const hear = (name) => until(() => two.every((one) => one.heard.filter(([heard]) => heard === name).length === 1), `the event ${name}`);
      way.cut();
      await ask(two[0], 'op-emit', {}, 'alone', []);
      await hear('alone');
      await until(() => cut.every((one) => /redis: away: Redis is silent/.test(one.errors())), () => cut.map((one) => one.errors()).join());
      way.dropConnections();
      await redis.heardBy(0, 'cut'); // or the old subscriptions would count as new ones
      way.mend();
      await redis.heardBy(2, 'cut');
      new Emitter(redis.client, { key: 'cut' }).emit('back');
      await hear('back');
    } finally {
      way.close();
      for (const one of cut) await one.stop();
    }
  });

  it('serves on without Redis, and hears it again', async () => {
    for (const one of all) one.heard.length = 0;
    await redis.stop();
    await ask(all[0], 'op-emit', {}, 'alone', []);
    await until(() => all.every((one) => one.heard.length === 1), 'the event');
    await redis.start();
    await redis.heardBy(3, 'fleet');
    new Emitter(redis.client, { key: 'fleet' }).emit('back');
    await until(() => all.every((one) => one.heard.length === 2), 'the event of the emitter');
    for (const one of nodes) await logs(one, /redis: away: .*goes on without it/);
  });
});
