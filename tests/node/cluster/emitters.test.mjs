// Redis emitters reach an application that has no adapter. In a control, the application has the Redis adapter.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Emitter } from '@socket.io/redis-emitter';
import { createClient } from 'redis';
import { freePorts } from '../../clients/lib/ports.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { Loops } from '../../cluster/lib/loops.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Deployment, close, comeBack, create, equip, goAway, recovery, serve } from './deployment.mjs';
import { assertNoGaps, each, fileAt, isControl, itOnGossamer, range, staged, websocket } from './lib.mjs';

/** The case's Redis, with an emitter and the variable that subscribes to it. */
async function startRedis(stage) {
  const url = await stage.redis();
  const connection = createClient({ url, socket: { reconnectStrategy: false } }).on('error', () => {});
  await connection.connect();
  stage.after(() => connection.disconnect().catch(() => {}));
  // A child that waits for this time although it has nothing to hand over would outlast its case.
  const env = { GOSSAMER_REDIS: url, GOSSAMER_CLUSTER_HANDOVER_TIME: '5min' };
  return { url, connection, emitter: new Emitter(connection), env };
}

async function startApp(stage, settings) {
  const redis = await startRedis(stage);
  return { ...redis, app: await stage.app({ workers: 2, ...settings, ...isControl && { redis: redis.url } }, redis.env) };
}

async function startDeployment(stage, workerCount, description) {
  const redis = await startRedis(stage);
  const deployment = await Deployment.withWorkers(stage, workerCount, { key: 'socket.io', ...description }, { env: redis.env });
  return { ...redis, deployment, workers: deployment.workers };
}

/** Returns when the clients have all that Redis has got so far. */
async function flush(emitter, clients) {
  const name = unique('flush');
  emitter.emit(name, true);
  await each(clients, (client) => client.gets(name, [true]));
}

describe('Redis emitters', { concurrency: 2 }, () => {
  for (const msgpack of [false, true]) {
    it(`each client gets each value once, with ${msgpack ? 'msgpack' : 'the default parser'}`, staged(async (stage) => {
      const { app, emitter } = await startApp(stage, { msgpack });
      const clients = await app.audience();
      const plain = ['é😀', 'null\t "2020"\t {"_placeholder":true,"num":0}', -1.5, 2 ** 40, null, [[], {}], 'x'.repeat(400_000)];
      const binary = { list: [Buffer.from([0, 255]), Buffer.alloc(0)], text: plain[1] };
      const special = { date: new Date(1e12 + 1), number: NaN, endless: -Infinity };
      for (const value of [...plain, binary, special]) emitter.emit('value', value);
      await flush(emitter, clients);
      const expected = [...plain, binary, msgpack ? special : JSON.parse(JSON.stringify(special))];
      for (const client of clients) assert.deepEqual(client.got('value'), expected);
      await assertNoGaps(app.workers);
    }));
  }

  it('rooms, ids, exclusions and namespaces select the receivers', staged(async (stage) => {
    const { app, emitter, connection } = await startApp(stage);
    const long = 'r'.repeat(9000);
    const clients = await each([['a', 7], ['a', 'b', '7'], ['b#c', long, '\0']], (rooms) => app.client({ ...websocket, rooms }));
    const member = await app.client({ ...websocket, namespace: '/team-red', rooms: ['a'] });
    await member.worker.synced();
    const selections = [emitter.to(['a', 'b']), emitter.to(7), emitter.to('7'), emitter.except('b'), emitter.to(clients[1].id),
      emitter.to('b#c'), emitter.to(long), emitter.to('\0'), emitter.to([undefined]), emitter.of('/team-red').to('a'),
      emitter.of('/team-blue'), new Emitter(connection, { key: 'other' })];
    selections.forEach((selection, index) => selection.emit('case', index));
    await flush(emitter, clients);
    await flush(emitter.of('/team-red'), [member]);
    assert.deepEqual([...clients, member].map((client) => client.got('case')), [[0, 1, 3], [0, 2, 4], [3, 5, 6, 7], [9]]);
  }));

  it('commands, events and serverSideEmit keep their order', staged(async (stage) => {
    const { app, emitter } = await startApp(stage);
    const clients = await app.spread(websocket);
    await each(app.workers, (worker) => worker.run(({ io, notes }) => {
      io.on('count', (room) => notes.push(io.sockets.adapter.rooms.get(room)?.size ?? 0));
    }));
    for (const room of range(50)) {
      emitter.to(room).emit('news', 'too early');
      emitter.socketsJoin(room);
      emitter.to(room).emit('news', room);
      emitter.serverSideEmit('count', room);
      emitter.in(room).socketsLeave(room);
      emitter.to(room).emit('news', 'too late');
      emitter.serverSideEmit('count', room);
    }
    emitter.in(clients[0].id).disconnectSockets();
    await flush(emitter, [clients[1]]);
    await waitFor(() => clients[0].disconnects.length > 0, 'the disconnect');
    assert.deepEqual(clients.map(({ disconnects }) => disconnects), [['io server disconnect'], []]);
    for (const client of clients) assert.deepEqual(client.got('news'), range(50));
    for (const worker of app.workers) assert.deepEqual(await worker.takeNotes(100), range(50).flatMap(() => [1, 0]));
  }));

  it('a join that meets a command leaves a single process with the rooms that get the events', staged(async (stage) => {
    const { app, emitter } = await startApp(stage, { workers: undefined });
    const first = await app.client({ ...websocket, rooms: ['a'] });
    const { worker, id, events } = await app.client({ ...websocket, rooms: ['a'] });
    await worker.run(({ io, socketOf, notes }, id) => void io.sockets.adapter.once('leave-room', () => {
      socketOf(id).leave('a');
      socketOf(id).join('a');
      setImmediate(() => notes.push(socketOf(id).rooms.has('a')));
    }), id);
    // Socket.IO loses a room that becomes empty within such a listener.
    await app.client({ ...websocket, rooms: ['a', 'stays'] });
    emitter.in('a').except('stays').socketsLeave('a');
    const [isMember] = await worker.takeNotes(1);
    emitter.to('a').emit('news');
    emitter.emit('end');
    await waitFor(() => events.at(-1)?.[0] === 'end' && first.events.length > 0, 'the last event');
    assert.deepEqual([first.events.flat(), events.flat()], [['end'], isMember ? ['news', 'end'] : ['end']]);
  }));

  it('a filter and a wrapper of the adapter see the events', staged(async (stage) => {
    const { app, emitter } = await startApp(stage);
    const clients = await app.spread({ ...websocket, rooms: ['a'] });
    await clients[0].worker.run(({ socketOf, notes, synced }, id) => {
      socketOf(id).onAnyOutgoing((name) => notes.push(name));
      return synced();
    }, clients[0].id);
    await clients[1].worker.run(({ io, synced }) => {
      const inMemory = Object.getPrototypeOf(Object.getPrototypeOf(io.sockets.adapter));
      const { broadcast } = inMemory;
      inMemory.broadcast = function wrapper(packet, selection) {
        broadcast.call(this, { ...packet, data: ['news', [...selection.rooms]] }, selection);
      };
      return synced();
    });
    emitter.to('a').emit('news', 'secret');
    await clients[0].gets('news', ['secret']);
    await clients[1].gets('news', [['a']]);
    assert.deepEqual(await clients[0].worker.takeNotes(1), ['news']);
  }));

  // With the Redis adapter, a client in several rooms gets Ruby's event once for each.
  itOnGossamer('Ruby reaches a single process, which is no server in Redis and survives bad messages', staged(async (stage) => {
    const { app, emitter, connection, url } = await startApp(stage, { workers: undefined });
    const client = await app.client({ rooms: ['room1', 'room2', 'room3'] });
    const listener = connection.duplicate().on('error', () => {});
    stage.after(() => listener.disconnect().catch(() => {}));
    await listener.connect();
    const channels = [];
    await listener.pSubscribe(['socket.io#*', 'socket.io-re*'], (_, channel) => channels.push(channel));
    await client.worker.run(({ io }) => {
      io.emit('own');
      io.socketsJoin('own');
      return io.serverSideEmitWithAck('own');
    });
    await connection.publish('socket.io-request#/#', JSON.stringify({ uid: 'x', requestId: 'y', type: 5, opts: { rooms: [] } }));
    await flush(emitter, [client]);
    await listener.ping();
    assert.deepEqual(channels, ['socket.io-request#/#', 'socket.io#/#']);
    assert.deepEqual(await connection.pubSubChannels('socket.io-re*'), []);
    for (const channel of ['socket.io##', 'socket.io-request##', 'socket.io-gossamer##']) await connection.publish(channel, '[');
    const ruby = stage.spawn(['ruby', fileAt('../../redis/ruby_emitter.rb'), new URL(url).port], { name: 'ruby' });
    await client.gets('bytes', [Buffer.from([1, 255])]);
    await ruby.waitFor(() => ruby.exit?.code === 0, 'the exit');
    assert.deepEqual(client.events.slice(-4, -1),
      [['all', 1, 'two', { three: [4.5, null, true] }], ['one', 'é'.repeat(40)], ['several', 'once']]);
  }));

  it('a blocked worker delays only its own clients, and loses nothing', staged(async (stage) => {
    const { deployment, workers, emitter } = await startDeployment(stage, 2);
    const clients = await deployment.spread(workers);
    const unblock = await deployment.block(workers[0]);
    for (const number of range(2000)) emitter.emit('news', number, 'x'.repeat(500));
    await clients[1].gets('news', range(2000));
    unblock();
    await clients[0].gets('news', range(2000));
  }));

  const endings = {
    'its client has left': goAway,
    'SIGTERM': ({ worker }) => process.kill(worker.pid, 'SIGTERM'),
    'process.exit()': ({ worker }) => worker.run(() => void setImmediate(() => process.exit())),
    'io.close()': ({ worker }) => close(worker),
  };
  for (const [name, end] of Object.entries(endings)) {
    itOnGossamer(`a session recovers each event on another worker after ${name}`, staged(async (stage) => {
      const { deployment, workers, emitter, connection } = await startDeployment(stage, 2, recovery);
      const client = await deployment.connect(workers[0], { ...websocket, rooms: ['feed'] });
      await equip(client, {});
      let count = 0;
      const traffic = new Loops(stage).repeat('events', async () => {
        for (let left = 10; left > 0; left--) {
          emitter.to('feed').emit('news', count++, Buffer.from([1]));
          await connection.ping();
        }
      });
      await traffic.advances(3);
      await end(client);
      await waitFor(() => client.socket.disconnected, 'the disconnect');
      if (/SIG|exit/.test(name)) await deployment.exitOf(workers[0]);
      await traffic.advances(3);
      assert.equal(await comeBack(client, workers[1]), true);
      await traffic.advances(3);
      await traffic.stop();
      await flush(emitter, [client]);
      assert.deepEqual(client.got('news'), range(count));
    }));
  }

  itOnGossamer('a session survives rolls that remove the variable and add it', staged(async (stage) => {
    const { deployment, workers, emitter, url } = await startDeployment(stage, 1, recovery);
    const client = await deployment.connect(workers[0]);
    await equip(client, {});
    for (const value of ['', url]) {
      const successor = await deployment.fork({ GOSSAMER_REDIS: value });
      await serve(successor, recovery);
      const witness = await deployment.connect(successor);
      process.kill(client.worker.pid, 'SIGTERM');
      await deployment.exitOf(client.worker);
      if (value) emitter.emit('news', 'missed');
      if (value) await flush(emitter, [witness]);
      assert.equal(await comeBack(client, successor), true);
    }
    await client.gets('news', ['missed']);
  }));

  itOnGossamer('a lost connection is a gap, which ends the sessions that are away', staged(async (stage) => {
    const { deployment, workers: [worker], emitter, connection } = await startDeployment(stage, 1, recovery);
    const [present, absent] = await deployment.spread([worker, worker]);
    await worker.run(({ attach, io, notes }) => void attach(io).on('gap', ({ cause }) => notes.push(cause)));
    await equip(absent, {});
    await goAway(absent);
    await connection.sendCommand(['CLIENT', 'KILL', 'TYPE', 'pubsub']);
    assert.deepEqual(await worker.takeNotes(1), ['redis']);
    assert.equal(await comeBack(absent, worker), false);
    await flush(emitter, [present, absent]);
    emitter.emit('too deep', range(1100).reduce((inner) => [inner], []));
    assert.deepEqual(await worker.takeNotes(1), ['refused']);
  }));

  itOnGossamer('an event that the parser cannot encode is a gap, and later events arrive', staged(async (stage) => {
    const { deployment, workers: [worker], emitter } = await startDeployment(stage, 1, recovery);
    const [present, absent] = await deployment.spread([worker, worker]);
    await worker.run(({ attach, io, notes }) => {
      attach(io).on('gap', ({ cause }) => notes.push(cause));
      const encode = io.encoder.encode.bind(io.encoder);
      io.encoder.encode = (packet) => {
        if (packet.data?.[1] === 'unencodable') throw new Error('the schema has no such value');
        return encode(packet);
      };
    });
    await equip(absent, {});
    await goAway(absent);
    for (const value of ['before', 'unencodable', 'after']) emitter.emit('news', value);
    await present.gets('news', ['before', 'after']);
    assert.match(String(await deployment.warnings(worker)), /the parser cannot encode it/);
    assert.deepEqual(await worker.takeNotes(1), ['refused']);
    assert.equal(await comeBack(absent, worker), false);
  }));

  itOnGossamer('while Redis is away, workers serve, and wait for no handover', staged(async (stage) => {
    const env = { GOSSAMER_REDIS: `redis://127.0.0.1:${await freePorts(1)}`, GOSSAMER_CLUSTER_HANDOVER_TIME: '5min' };
    const app = await stage.app({ workers: 2, ...recovery }, env);
    const client = await app.client();
    await equip(client, {});
    await app.process.says('redis: away');
    await app.replace(client.worker, 'SIGTERM');
    await client.connected(2);
    assert.deepEqual(client.connects, [false, false]);
  }));

  itOnGossamer('of several servers, only the first gets the events, unless another one has a key', staged(async (stage) => {
    const { emitter, connection, env } = await startRedis(stage);
    const deployment = await Deployment.start(stage, { isAlone: true, env });
    const { primary } = deployment;
    await create(primary);
    for (const name of ['second', 'third']) await create(primary, { name, site: 'main', options: { path: `/${name}` } });
    await primary.run(({ attach, servers, listen }) => attach(servers.third, { redisKey: 'third' }) && listen());
    const clients = await each(['/socket.io', '/second', '/third'],
      (path) => deployment.connect(primary, { ...websocket, path }));
    await flush(emitter, [clients[0]]);
    await flush(new Emitter(connection, { key: 'third' }), [clients[2]]);
    assert.deepEqual(clients.map(({ events }) => events.length), [1, 0, 1]);
    assert.equal(await connection.publish('socket.io#/#', ''), 1);
    assert.match(String(await deployment.warnings(primary)), /reach only the first Socket.IO server/);
    await assert.rejects(primary.run(({ attach, io }) => attach(io, { redisKey: 'late' })), /before the server listens/);
  }));

  itOnGossamer('the variable is refused beside an adapter, also one that is set late', staged(async (stage) => {
    const { url, env } = await startRedis(stage);
    const early = await stage.launchApp({ redis: url }, env);
    const late = await Deployment.start(stage, { isAlone: true, env });
    await serve(late.primary);
    await late.connect(late.primary);
    await late.primary.run(({ io }) => void io.adapter(class extends Object.getPrototypeOf(io.adapter()) {}));
    for (const { process: refused } of [early, late.app]) {
      await refused.says('GOSSAMER_REDIS is refused, because the application sets an adapter');
      await refused.waitFor(() => refused.exit?.code === 1, 'the exit');
    }
  }));
});
