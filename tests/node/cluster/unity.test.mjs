// Workers are one server, as they are with the Redis adapter: after a join, for large events, and in the methods of the adapter.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { createClient } from 'redis';
import { within } from '../../clients/lib/poll.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { patience_ms, slowness, waitFor } from '../../lib/wait.mjs';
import { childrenOf } from '../project.mjs';
import { Deployment, close, concurrently, create, recovery, serverCount, united } from './deployment.mjs';
import { assertBroadcasts, barrier, each, idsOf, isControl, itOnGossamer, polling, range, staged, websocket } from './lib.mjs';

const next = ({ socket }, name) => within(patience_ms, new Promise((resolve) => socket.once(name, resolve)), `the event ${name}`);

/** Returns when the member has all that the sender has said. It repeats its event, because that one may be lost as well. */
async function flush(sender, member) {
  const name = unique('flushed');
  const say = () => sender.socket.emit('say', member.id, name);
  const timer = setInterval(say, 100);
  say();
  await next(member, name).finally(() => clearInterval(timer));
}

/**
 * Each member enters a room in each round, and at once a client of another worker emits to that room. `enter` returns the room.
 * With `leaves`, it also leaves the previous room, so each round waits until its event has arrived or is lost.
 */
async function assertNoLoss(deployment, rounds, enter, { leaves, ...options } = {}) {
  const { workers } = deployment;
  const members = await deployment.spread([...workers, ...workers], options);
  const senders = await deployment.spread(workers, { namespace: options.namespace });
  const losses = await each(members, async (member, i) => {
    const sender = senders[(i + 1) % workers.length];
    for (const round of range(rounds)) {
      sender.socket.emit('say', await enter(member, unique('room')), 'said', round);
      if (leaves) await flush(sender, member);
    }
    await flush(sender, member);
    const received = member.got('said');
    assert.deepEqual(received, [...new Set(received)].sort((a, b) => a - b));
    return rounds - received.length;
  });
  assert.deepEqual(losses, members.map(() => 0));
}

/** Adds the handlers by which a client enters a room, and learns of that in different ways. */
const addEntrances = ({ io }) => void io.on('connection', (socket) => {
  socket.on('join and emit', (room) => {
    socket.join(room);
    socket.emit('joined');
  }).on('join and broadcast', (room) => {
    socket.join(room);
    io.to(room).emit('joined');
  }).on('join by command', async (room, ack) => {
    io.local.in(socket.id).socketsJoin(room);
    await new Promise(setImmediate);
    ack();
  }).on('leave', (room, ack) => ack(socket.leave(room)));
});

/** Stops a worker and its child, until the result is called. */
function pauseWorker(stage, { pid }) {
  const resumes = [...childrenOf(pid), pid].map((one) => stage.pause(one));
  return () => resumes.forEach((resume) => resume());
}

describe('a join is known to all workers when the client learns of it', concurrently, () => {
  const byAck = (name) => (member, room) => member.ask(name, room).then(() => room);
  const byEvent = (name) => async (member, room) => {
    const joined = next(member, 'joined');
    member.socket.emit(name, room);
    await joined;
    return room;
  };

  it('by an ack, an event or a broadcast', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 3);
    await each(deployment.workers, (worker) => worker.run(addEntrances));
    await assertNoLoss(deployment, 300, byAck('join'));
    for (const enter of [byEvent('join and emit'), byEvent('join and broadcast'), byAck('join by command')]) {
      await assertNoLoss(deployment, 100, enter);
    }
  }));

  it('by an ack in a poll', staged(async (stage) => {
    await assertNoLoss(await Deployment.withWorkers(stage, 2), 100, byAck('join'), polling);
  }));

  it('by an ack, with recovery', staged(async (stage) => {
    await assertNoLoss(await Deployment.withWorkers(stage, 2, recovery), 300, byAck('join'));
  }));

  it('also if it has just left the same room', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    await each(deployment.workers, (worker) => worker.run(addEntrances));
    const rejoin = async (member) => {
      await member.ask('leave', `room of ${member.id}`);
      return byAck('join')(member, `room of ${member.id}`);
    };
    await assertNoLoss(deployment, 200, rejoin, { leaves: true });
  }));

  it('also if another socket of its worker has just joined the same room', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [home, other] = deployment.workers;
    const [first, second, sender] = await deployment.spread([home, home, other]);
    for (const round of range(300)) {
      first.socket.emit('join', `room ${round}`, () => {});
      await second.ask('join', `room ${round}`);
      sender.socket.emit('say', `room ${round}`, 'said', round);
    }
    await flush(sender, second);
    assert.equal(second.got('said').length, 300);
  }));

  for (const [name, roomOf] of [
    ['the room of its id', (socket) => socket.id],
    ['a room from the connection handler', (socket) => socket.auth.rooms[0]],
    ['a room from a middleware', (socket) => socket.auth.early],
  ]) {
    it(`by CONNECT, for ${name}`, staged(async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 2);
      await each(deployment.workers, (worker) => worker.run(({ io }) => void io.of('/side').use((socket, next) => {
        next(socket.join(socket.handshake.auth.early ?? []));
      })));
      const reconnect = async (member, room) => {
        // The socket of the main namespace keeps the connection open.
        const keeper = member.socket.io.socket('/');
        if (!keeper.connected) await next({ socket: keeper }, 'connect');
        member.socket.auth = { rooms: [room], early: `early ${room}` };
        member.socket.disconnect();
        // Socket.IO closes a connection whose DISCONNECT and next CONNECT arrive together.
        await keeper.timeout(patience_ms).emitWithAck('worker');
        member.socket.connect();
        await next(member, 'connect');
        return roomOf(member.socket);
      };
      await assertNoLoss(deployment, 100, reconnect, { namespace: '/side', leaves: true });
    }));
  }

  it('by the first CONNECT to a namespace of its worker, for a broadcast to the namespace', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const rounds = range(100);
    await each(deployment.workers, (worker) => worker.run(({ io }, rounds) => {
      for (const round of rounds) io.of(`/n${round}`);
      io.on('connection', (socket) => socket.on('greet', (name) => io.of(name).emit('greeting')));
    }, rounds));
    await united(deployment.workers);
    const [member, sender] = await deployment.spread(deployment.workers);
    let count = 0;
    for (const round of rounds) {
      const socket = member.socket.io.socket(`/n${round}`).on('greeting', () => count++);
      await next({ socket }, 'connect');
      sender.socket.emit('greet', socket.nsp);
    }
    await flush(sender, member);
    assert.equal(count, rounds.length);
  }));

  /** A member on one worker, and the other worker as its peer. */
  async function startPair(stage) {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [home, peer] = deployment.workers;
    const [member] = await deployment.spread([home, peer]);
    return { deployment, home, peer, member };
  }

  // The rounds above find a loss only by chance. This case shows for each way that the packet waits for the peer.
  itOnGossamer('a stopped peer delays the news of a join for about a second, and only for that socket', staged(async (stage) => {
    const { deployment, home, peer, member: bystander } = await startPair(stage);
    await home.run(addEntrances);
    const ways = Object.entries({
      'an ack': byAck('join'),
      'an ack for the room of another socket': (member) => byAck('join')(member, 'an ack'),
      'an event': byEvent('join and emit'),
      'a broadcast': byEvent('join and broadcast'),
      'a command': byAck('join by command'),
      'CONNECT': (member) => next({ socket: member.socket.io.socket('/side') }, 'connect'),
    });
    const members = await deployment.spread(ways.map(() => home));
    pauseWorker(stage, peer);
    const began = performance.now();
    const elapsed = () => performance.now() - began;
    const waiting = each(ways, ([name, enter], i) => enter(members[i], name).then(() => [name, elapsed()]));
    await waitFor(() => home.run(({ io }) => io.sockets.adapter.rooms.has('an ack')), 'the join');
    const bystanderDelay = await bystander.ask('worker').then(elapsed);
    const delays = await waiting;
    assert.deepEqual(delays.filter(([, delay]) => delay < 900 || delay > 5000 * slowness), []);
    assert.ok(delays.some(([, delay]) => delay > bystanderDelay), 'the other socket has waited too');
  }));

  it('with a stopped peer, a socket that joins all the time gets its packets, in order', staged(async (stage) => {
    const { home, peer, member } = await startPair(stage);
    pauseWorker(stage, peer);
    const began = performance.now();
    await home.run(({ socketOf, notes }, id) => {
      let number = 0;
      notes.push(setInterval(() => {
        socketOf(id)?.join(`room ${number}`);
        socketOf(id)?.emit('joined', number++);
      }, 20));
    }, member.id);
    await waitFor(() => member.got('joined').length >= 20, '20 events');
    assert.ok(performance.now() - began < 5000 * slowness, 'the delays of the joins add up');
    assert.deepEqual(member.got('joined').slice(0, 20), range(20));
  }));

  for (const [name, closes] of [['disconnect()', false], ['disconnect(true)', true]]) {
    it(`with a stopped peer, the packets between a join and ${name} arrive`, staged(async (stage) => {
      const { home, peer, member } = await startPair(stage);
      pauseWorker(stage, peer);
      await home.run(({ io, socketOf }, id, closes) => {
        socketOf(id).join('room');
        socketOf(id).emit('news', 0);
        io.to('room').emit('news', 1);
        socketOf(id).emit('news', 2);
        socketOf(id).disconnect(closes);
      }, member.id, closes);
      await waitFor(() => member.disconnects.length > 0, 'the disconnect');
      assert.deepEqual([member.got('news'), member.disconnects], [range(3), ['io server disconnect']]);
    }));
  }

  it('an event that a peer sends before it has confirmed the join arrives, or there is a gap', staged(async (stage) => {
    const { home, peer, member } = await startPair(stage);
    await home.run(({ attach, io, isControl, notes }) => void (isControl || attach(io).on('gap', (gap) => notes.push(gap))));
    for (const round of range(3)) {
      const resumes = childrenOf(peer.pid).map((pid) => stage.pause(pid));
      await member.ask('join', `room ${round}`);
      await peer.emit(`room ${round}`, 'said', round);
      for (const resume of resumes) resume();
      await barrier([peer], [member]);
      if (!member.got('said').includes(round)) assert.ok((await home.takeNotes(1)).some(({ affectsClients }) => affectsClients));
    }
  }));
});

const largeBytes = 20_000_000;
const digestOf = (value) => createHash('sha256').update(value).digest('hex');
const large = { text: digestOf(''.padEnd(largeBytes, 'abcdefg')), binary: digestOf(Buffer.alloc(largeBytes, 'gfedcba')) };
const shortened = (value) => (value.length === largeBytes ? digestOf(value) : value);

/** Two workers and their primary, in whose scopes `large` makes the values. */
async function startForLarge(stage, description) {
  const deployment = await Deployment.withWorkers(stage, 2, description);
  if (isControl) {
    const redis = await createClient({ url: await stage.redis() }).connect();
    await redis.configSet('client-output-buffer-limit', 'pubsub 0 0 0');
    await redis.quit();
  }
  await each([deployment.primary, ...deployment.workers], (worker) => worker.run((scope, bytes) => {
    scope.large = { text: () => ''.padEnd(bytes, 'abcdefg'), binary: () => Buffer.alloc(bytes, 'gfedcba') };
  }, largeBytes));
  return deployment;
}

async function assertLargeInOrder(sender, clients, kind) {
  await sender.run(({ io, large }, kind) => ['before', large[kind](), 'after'].forEach((value) => io.emit(kind, value)), kind);
  await barrier([sender], clients);
  for (const client of clients) assert.deepEqual(client.got(kind).map(shortened), ['before', large[kind], 'after']);
}

describe('20 MB reach the other workers', { concurrency: 2 }, () => {
  it('as text and as binary data, in order with the small events around them', staged(async (stage) => {
    const deployment = await startForLarge(stage);
    const clients = await deployment.spread(deployment.workers);
    await assertLargeInOrder(deployment.workers[0], clients, 'text');
    await assertLargeInOrder(deployment.workers[1], clients, 'binary');
  }));

  it('for a client that polls, with recovery', staged(async (stage) => {
    const deployment = await startForLarge(stage, recovery);
    const [sender, worker] = deployment.workers;
    await assertLargeInOrder(sender, [await deployment.connect(worker, polling)], 'text');
  }));

  it('from the primary', staged(async (stage) => {
    const deployment = await startForLarge(stage);
    await create(deployment.primary, { site: 'none' });
    await assertLargeInOrder(deployment.primary, await deployment.spread(deployment.workers), 'binary');
  }));

  it('in a broadcast with acks, and in an ack', staged(async (stage) => {
    const deployment = await startForLarge(stage, { options: { maxHttpBufferSize: 2 * largeBytes } });
    const [sender, worker] = deployment.workers;
    const client = await deployment.connect(worker);
    client.socket.on('news', (value, ack) => ack?.(value));
    const isEchoed = await sender.run(async ({ io, large }, ms) => {
      io.emit('news', 'before');
      const asking = io.timeout(ms).emitWithAck('news', large.binary());
      io.emit('news', 'after');
      return (await asking).map((answer) => large.binary().equals(answer));
    }, patience_ms);
    assert.deepEqual(isEchoed, [true]);
    await barrier([sender], [client]);
    assert.deepEqual(client.got('news').map(shortened), ['before', large.binary, 'after']);
  }));

  it('in serverSideEmit, in order, and in its ack', staged(async (stage) => {
    const deployment = await startForLarge(stage);
    const [sender, worker] = deployment.workers;
    await worker.run(({ io, large, notes }) => void io.on('note', (value, ack) => {
      notes.push(value === large.text() ? 'large' : value.slice(0, 10));
      ack?.(value);
    }));
    await sender.run(({ io, large }) => ['before', large.text(), 'after'].forEach((value) => io.serverSideEmit('note', value)));
    await waitFor(() => worker.run(({ notes }) => notes.includes('after')), 'the last note');
    assert.deepEqual(await worker.takeNotes(1), ['before', 'large', 'after']);
    const isEchoed = await sender.run(async ({ io, large }, ms) => {
      // The Redis adapter takes the time of this request from a property.
      io.sockets.adapter.requestsTimeout = ms;
      return (await io.serverSideEmitWithAck('note', large.text())).map((answer) => answer === large.text());
    }, patience_ms);
    assert.deepEqual(isEchoed, [true]);
  }));

  it('and so does a broadcast to 70,000 rooms, once for each client', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const [sender, worker] = deployment.workers;
    const clients = await each([['0', '69999'], ['69999'], ['0', 'late exception'], []],
      (rooms) => deployment.connect(worker, { ...websocket, auth: { rooms } }));
    await sender.run(({ io }) => {
      const rooms = Array.from({ length: 70_000 }, (_, number) => String(number));
      io.to(rooms).except([...rooms.map((room) => `no ${room}`), 'late exception']).emit('news', 1);
    });
    await barrier([sender], clients);
    assert.deepEqual(clients.map((client) => client.got('news')), [[1], [1], [], []]);
  }));
});

/** Calls a method of the main namespace's adapter. */
const call = (worker, method, ...args) => worker.run(({ io }, method, args) => io.sockets.adapter[method](...args), method, args);
const roomsOf = ({ worker, id }) => worker.run(({ socketOf }, id) => [...socketOf(id).rooms].slice(1), id);

async function startWithClients(stage) {
  const deployment = await Deployment.withWorkers(stage, 2);
  const clients = await each(deployment.workers,
    (worker, i) => deployment.connect(worker, { ...websocket, auth: { rooms: ['common', `only ${i}`, i] } }));
  return { deployment, workers: deployment.workers, clients };
}

describe('what applications call on the Redis adapter', concurrently, () => {
  it('allRooms has the rooms of all workers, for each namespace', staged(async (stage) => {
    const { deployment, workers, clients } = await startWithClients(stage);
    const aside = await deployment.connect(workers[1], { ...websocket, namespace: '/side', rooms: ['aside'] });
    for (const worker of workers) {
      assert.deepEqual(await call(worker, 'allRooms'), new Set([...idsOf(clients), 'common', 'only 0', 'only 1', 0, 1]));
      assert.deepEqual(await worker.run(({ io }) => io.of('/side').adapter.allRooms()), new Set([aside.id, 'aside']));
    }
    await workers[1].run(({ io }) => void io.local.disconnectSockets());
    assert.deepEqual(await call(workers[0], 'allRooms'), new Set([clients[0].id, 'common', 'only 0', 0]));
  }));

  it('allRooms and serverCount follow the workers down to one', staged(async (stage) => {
    const { workers, clients } = await startWithClients(stage);
    assert.equal(await serverCount(workers[0]), 2);
    process.kill(workers[1].pid, 'SIGTERM');
    await united([workers[0]]);
    assert.deepEqual(await call(workers[0], 'allRooms'), new Set([clients[0].id, 'common', 'only 0', 0]));
  }));

  it('allRooms fails if a worker does not answer', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    await deployment.block(deployment.workers[1]);
    await assert.rejects(call(deployment.workers[0], 'allRooms'), /timeout reached/);
  }));

  it('serverCount counts a worker whose event loop is blocked', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const { workers } = deployment;
    await deployment.block(workers[1]);
    assert.equal(await serverCount(workers[0]), 2);
  }));

  it('uid is a string that tells the workers apart, and requestsTimeout is a number', staged(async (stage) => {
    const { workers } = await Deployment.withWorkers(stage, 2);
    const read = (worker) => worker.run(({ io }) => [io.sockets.adapter.uid, io.sockets.adapter.requestsTimeout]);
    const properties = await each(workers, read);
    for (const [uid, timeout] of properties) assert.deepEqual([typeof uid, Boolean(uid), timeout], ['string', true, 5000]);
    assert.notEqual(properties[0][0], properties[1][0]);
    assert.deepEqual(await each(workers, read), properties);
  }));

  it('the adapter takes a listener of error, and reports what another worker does to its rooms', staged(async (stage) => {
    const { workers, clients: [, { id }] } = await startWithClients(stage);
    await workers[1].run(({ io, notes }) => {
      for (const name of ['error', 'create-room', 'join-room', 'leave-room', 'delete-room']) {
        io.of('/').adapter.on(name, (...args) => notes.push([name, ...args].join(' ')));
      }
    });
    await workers[0].run(({ io }, id) => {
      io.in(id).socketsJoin('club');
      io.in(id).socketsLeave('club');
    }, id);
    assert.deepEqual(await workers[1].takeNotes(4),
      ['create-room club', `join-room club ${id}`, `leave-room club ${id}`, 'delete-room club']);
  }));

  it('the methods behind the operators span the workers when they are called directly', staged(async (stage) => {
    const { workers: [worker, other], clients } = await startWithClients(stage);
    const selection = (room, flags) => ({ rooms: new Set([room]), except: new Set(), ...flags && { flags } });
    assert.deepEqual(idsOf(await worker.run(async ({ io }, options) => {
      return (await io.sockets.adapter.fetchSockets(options)).map(({ id }) => ({ id }));
    }, selection('common'))), idsOf(clients));

    await call(worker, 'addSockets', selection('common'), ['club']);
    await call(worker, 'delSockets', selection('only 0'), ['club']);
    await waitFor(async () => String(await worker.fetchIds('club')) === clients[1].id, 'the changes of the rooms');
    await call(worker, 'broadcast', { type: 2, data: ['news', 1] }, { rooms: new Set(['club']) });
    await clients[1].gets('news', [1]);

    await other.run(({ io, notes }) => void io.on('note', (value) => notes.push(value)));
    await call(worker, 'serverSideEmit', ['note', 2]);
    assert.deepEqual(await other.takeNotes(1), [2]);

    await call(worker, 'disconnectSockets', selection('club'), false);
    await waitFor(() => clients[1].disconnects.length > 0, 'the disconnect');
    assert.deepEqual(await worker.fetchIds(), [clients[0].id]);
  }));

  it('broadcastWithAck reports a count for each server, and the answer of each client', staged(async (stage) => {
    const { workers: [worker], clients } = await startWithClients(stage);
    for (const { socket } of clients) socket.on('question', (ack) => ack(socket.id));
    await worker.run(({ io, notes }, timeout) => {
      const options = { rooms: new Set(), except: new Set(), flags: { timeout } };
      const note = (value) => notes.push(value);
      io.sockets.adapter.broadcastWithAck({ type: 2, data: ['question'] }, options, note, note);
    }, patience_ms);
    await waitFor(() => worker.run(({ notes }, id) => notes.includes(id), clients[0].id), 'the local answer');
    assert.deepEqual((await worker.takeNotes(4)).sort(), [1, 1, ...idsOf(clients)].sort());
  }));

  it('after close() of the adapter, a worker still emits, and closes its server', staged(async (stage) => {
    const { workers, clients } = await startWithClients(stage);
    await call(workers[0], 'close');
    await assertBroadcasts([workers[0]], clients);
    await close(workers[0]);
    await united([workers[1]]);
    await assertBroadcasts([workers[1]], [clients[1]]);
  }));

  // These four are methods of release 7 of the Redis adapter. The control has release 8, which has dropped them.
  itOnGossamer('sockets and allSockets have the ids of all workers', staged(async (stage) => {
    const { workers: [worker], clients } = await startWithClients(stage);
    assert.deepEqual(await call(worker, 'sockets', new Set()), new Set(idsOf(clients)));
    assert.deepEqual(await call(worker, 'sockets', new Set(['only 1', 'nobody'])), new Set([clients[1].id]));
    assert.deepEqual(await worker.run(({ io }) => io.in('common').allSockets()), new Set(idsOf(clients)));
  }));

  itOnGossamer('remoteJoin and remoteLeave have changed the rooms when they resolve', staged(async (stage) => {
    const { workers: [worker], clients } = await startWithClients(stage);
    for (const [i, client] of clients.entries()) {
      assert.equal(await call(worker, 'remoteJoin', client.id, 'club'), undefined);
      assert.deepEqual(await roomsOf(client), ['common', `only ${i}`, i, 'club']);
      await worker.run(async ({ io }, id) => {
        await io.sockets.adapter.remoteJoin(id, 'lounge');
        io.to('lounge').emit('news', 'inside');
        await io.sockets.adapter.remoteLeave(id, 'lounge');
        io.to('lounge').emit('news', 'outside');
      }, client.id);
      await barrier([worker], [client]);
      assert.deepEqual(client.got('news'), ['inside']);
    }
  }));

  itOnGossamer('remoteDisconnect has ended the socket, or its connection, when it resolves', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 2);
    const { workers } = deployment;
    for (const closes of [false, true]) {
      for (const client of await deployment.spread(workers)) {
        const { id, worker, socket } = client;
        const aside = socket.io.socket('/side');
        await next({ socket: aside }, 'connect');
        const asideId = aside.id;
        await call(workers[0], 'remoteDisconnect', id, closes);
        const remaining = await worker.run(({ io }, id, asideId) => {
          return [io.sockets.sockets.has(id), io.of('/side').sockets.has(asideId)];
        }, id, asideId);
        assert.deepEqual(remaining, [false, !closes]);
        await waitFor(() => client.disconnects[0] === 'io server disconnect', 'the disconnect');
      }
    }
  }));

  itOnGossamer('the remote methods reject an id that no worker has, also if it names a room', staged(async (stage) => {
    const { workers: [worker], clients } = await startWithClients(stage);
    await each(Object.entries({ remoteJoin: 'club', remoteLeave: 'common', remoteDisconnect: true }), ([method, argument]) => {
      const isRefusal = ({ message }) => !message.startsWith('TypeError');
      return each(['nobody', 'common'], (id) => assert.rejects(call(worker, method, id, argument), isRefusal));
    });
    assert.deepEqual(await each(clients, roomsOf), range(2).map((i) => ['common', `only ${i}`, i]));
  }));
});
