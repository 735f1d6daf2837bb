// What another worker sends or commands passes through the filters and listeners of the worker that has the socket.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { unique } from '../../clients/lib/server.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { adapterFilters, connectionFilters, instanceFilters, prototypeFilters } from '../filters.cjs';
import { NodeStage, assertNoGaps, barrier, each, fileAt, idsOf, isControl, itOnGossamer, polling, websocket } from './lib.mjs';

/** Installs a filter of filters.cjs for a socket, or without an id for the next connection. The scope gets `removeFilter`. */
const installFilter = (worker, name, id) => worker.run((scope, file, name, id) => {
  const { instanceFilters, prototypeFilters } = process.mainModule.require(file);
  const install = (socket) => { scope.removeFilter = { ...instanceFilters, ...prototypeFilters }[name](socket); };
  if (id) install(scope.socketOf(id));
  else scope.io.engine.once('connection', (scope.installLater = (conn) => install({ conn })));
}, fileAt('../filters.cjs'), name, id);

const wrapAdapter = (worker, name) => worker.run((scope, file, name) => {
  scope.removeFilter = process.mainModule.require(file).adapterFilters[name](scope.io.sockets.adapter);
  return scope.synced();
}, fileAt('../filters.cjs'), name);

const removeFilter = (worker) => worker.run((scope) => {
  if (scope.installLater) scope.io.engine.off('connection', scope.installLater);
  scope.removeFilter?.();
  delete scope.removeFilter;
});

/** Starts two workers for the tests of a `describe`. `owner` has the sockets under test, and `sender` acts on them. */
function twoWorkers(options) {
  const stage = new NodeStage();
  const pair = {};
  before(() => stage.explaining(async () => {
    pair.app = await stage.app({ workers: 2, options });
    [pair.owner, pair.sender] = pair.app.workers;
  }));
  after(() => stage.end());

  /** Registers a test. It gets `pair`, and `place`, which connects a client to a worker until the test ends. */
  return (name, body, register = it) => register(name, () => stage.explaining(async () => {
    const clients = [];
    async function place(worker, clientOptions = websocket) {
      clients.push(...await pair.app.spread({ reconnection: false, ...clientOptions }, [worker]));
      return clients.at(-1);
    }
    try {
      await body({ ...pair, place, folder: stage.folder });
      await assertNoGaps(pair.app.workers);
    } finally {
      for (const { socket } of clients) socket.close();
      await each(pair.app.workers, removeFilter);
    }
  }));
}

describe('two workers', () => {
  const check = twoWorkers({});

  for (const name of Object.keys({ ...instanceFilters, ...prototypeFilters })) {
    check(`${name} masks another worker's broadcasts, with and without acks`, async ({ owner, sender, place }) => {
      const clients = [await place(owner), await place(owner), await place(sender)];
      for (const { socket } of clients) socket.on('asked', (word, ack) => ack(word));
      await installFilter(owner, name, clients[0].id);
      await owner.synced();
      const bytes = Buffer.from([1, 2]);
      const answers = await sender.run(({ io }, ids, bytes, ms) => {
        io.emit('news', 'secret for all');
        io.to(ids).emit('news', 'secret for some');
        io.emit('news', { text: 'secret', bytes });
        return io.to(ids).timeout(ms).emitWithAck('asked', 'secret');
      }, idsOf(clients), bytes, patience_ms);
      const words = ['masked', name in prototypeFilters ? 'masked' : 'secret', 'secret'];
      assert.deepEqual(clients.map((client) => client.got('news')),
        words.map((word) => [`${word} for all`, `${word} for some`, { text: word, bytes }]));
      assert.deepEqual(answers.sort(), words.sort());
    });
  }

  for (const name of Object.keys(adapterFilters)) {
    check(`${name} chooses the receivers of another worker's events and questions`, async ({ app, sender, owner, place }) => {
      const clients = [await place(owner), await place(owner, { ...websocket, auth: { isMuted: true } }), await place(sender)];
      for (const { socket } of clients) socket.on('asked', (ack) => ack(socket.id));
      await each(app.workers, (worker) => wrapAdapter(worker, name));
      const bytes = Buffer.from([1, 2]);
      const answers = await sender.run(({ io }, bytes, ms) => {
        io.emit('news', { bytes });
        return io.timeout(ms).emitWithAck('asked');
      }, bytes, patience_ms);
      await each(app.workers, removeFilter);
      await barrier(app.workers, clients);
      assert.deepEqual(clients.map((client) => client.got('news')), [[{ bytes }], [], [{ bytes }]]);
      assert.deepEqual(answers.sort(), [clients[0].id, clients[2].id].sort());
    });
  }

  check('a filter applies while the worker that has just set it is busy', async ({ owner, sender, place, folder }) => {
    const [client, witness] = [await place(owner), await place(sender)];
    const flag = `${folder}/busy`;
    const work = owner.run((scope, file, id, flag, ms) => {
      const fs = process.mainModule.require('node:fs');
      scope.removeFilter = process.mainModule.require(file).instanceFilters['conn.write'](scope.socketOf(id));
      fs.writeFileSync(flag, '');
      for (const end = Date.now() + ms; fs.existsSync(flag) && Date.now() < end;);
    }, fileAt('../filters.cjs'), client.id, flag, patience_ms);
    await waitFor(() => fs.existsSync(flag), 'the filter');
    await sender.run(({ io }) => void io.emit('news', 'secret'));
    await waitFor(() => witness.got('news').length > 0, 'the event');
    fs.rmSync(flag);
    await work;
    await barrier([sender], [client]);
    assert.deepEqual(client.got('news'), ['masked']);
  });

  for (const [way, options] of Object.entries({ websocket, polling, upgraded: {} })) {
    check(`a filter that begins amid a stream keeps its order, and loses nothing, ${way}`, async ({ owner, sender, place }) => {
      const client = await place(owner, options);
      await sender.run((scope, id) => {
        scope.sentCount = 0;
        scope.stream = setInterval(() => scope.io.to(id).emit('news', `${scope.sentCount++} secret`), 1);
      }, client.id);
      let sentCount;
      try {
        await waitFor(() => client.got('news').length > 0, 'the start of the stream');
        await installFilter(owner, 'conn.write', client.id);
        await waitFor(() => client.got('news').at(-1).endsWith('masked'), 'a masked event');
      } finally {
        sentCount = await sender.run((scope) => { clearInterval(scope.stream); return scope.sentCount; });
      }
      await barrier([sender], [client]);
      const firstMasked = client.got('news').findIndex((text) => text.endsWith('masked'));
      assert.deepEqual(client.got('news'),
        Array.from({ length: sentCount }, (_, i) => `${i} ${i < firstMasked ? 'secret' : 'masked'}`));
    });
  }

  check('packetCreate, flush and drain report another worker\'s broadcast', async ({ owner, sender, place }) => {
    const client = await place(owner);
    await owner.run(({ socketOf, notes }, id) => {
      socketOf(id).conn.once('packetCreate', ({ data }) => notes.push(data))
        .once('flush', (packets) => notes.push(packets.length)).once('drain', () => notes.push('drain'));
    }, client.id);
    await sender.emit(client.id, 'news', 1);
    await client.gets('news', [1]);
    assert.deepEqual(await owner.takeNotes(3), ['2["news",1]', 1, 'drain']);
  });

  check('onAnyOutgoing hears another worker\'s broadcast before it is sent', async ({ owner, sender, place }) => {
    const client = await place(owner);
    client.socket.on('asked', (value, ack) => ack());
    await owner.run(({ socketOf }, id) => {
      socketOf(id).onAnyOutgoing((name) => name !== 'notice' && socketOf(id).emit('notice', name));
    }, client.id);
    await sender.run(({ io }, id, ms) => {
      io.emit('news', 1);
      return io.to(id).timeout(ms).emitWithAck('asked', 2);
    }, client.id, patience_ms);
    assert.deepEqual(client.events.map((event) => event.slice(0, 2)),
      [['notice', 'news'], ['news', 1], ['notice', 'asked'], ['asked', 2]]);
  });

  check('onAnyOutgoing can close a connection before another worker\'s broadcast', async ({ owner, sender, place }) => {
    const client = await place(owner);
    await owner.run(({ socketOf }, id) => { socketOf(id).onAnyOutgoing(() => socketOf(id).disconnect(true)); }, client.id);
    await sender.emit(client.id, 'news', 1);
    await waitFor(() => client.disconnects.length > 0, 'the disconnect');
    assert.deepEqual([client.events, client.disconnects], [[], ['io server disconnect']]);
  });

  /** Three clients of one worker in a new room. `socket.data.index` is the position of each. */
  async function threeInRoom({ owner, place }) {
    const room = unique('room');
    const clients = [];
    for (const options of [websocket, polling, {}]) clients.push(await place(owner, { ...options, rooms: [room] }));
    await owner.run(({ socketOf }, ids) => ids.forEach((id, index) => { socketOf(id).data.index = index; }),
      clients.map(({ id }) => id));
    return { room, clients };
  }

  for (const closes of [false, true]) {
    for (const name of ['disconnecting', 'disconnect']) {
      check(`a ${name} handler emits during another worker's disconnectSockets(${closes})`, async (pair) => {
        const { room, clients } = await threeInRoom(pair);
        const bystander = await pair.place(pair.sender);
        await pair.owner.run(({ socketOf }, ids, name, audience) => {
          for (const socket of ids.map(socketOf)) socket.on(name, () => socket.to(audience).emit('left', socket.data.index));
        }, idsOf(clients), name, [room, bystander.id]);
        await pair.sender.run(({ io }, room, closes) => io.in(room).disconnectSockets(closes), room, closes);
        await waitFor(() => clients.every(({ disconnects }) => disconnects.length > 0), 'the disconnects');
        assert.deepEqual(clients.map((client) => client.got('left')), [[], [0], [0, 1]]);
        assert.deepEqual(clients.flatMap(({ disconnects }) => disconnects), Array(3).fill('io server disconnect'));
        await bystander.gets('left', [0, 1, 2]);
      });
    }
  }

  const announcements = [
    ['join-room', 'socketsJoin', [[0, 1, 2], [1, 2], [2]]],
    ['leave-room', 'socketsLeave', [[], [0], [0, 1]]],
  ];
  for (const [name, command, expected] of announcements) {
    check(`a listener of ${name} emits during another worker's ${command}`, async (pair) => {
      const { room, clients } = await threeInRoom(pair);
      const changed = command === 'socketsJoin' ? unique('new') : room;
      await pair.owner.run(({ io, socketOf, notes }, name, changed) => {
        io.sockets.adapter.on(name, (room, id) => {
          if (room !== changed || notes.includes(id)) return;
          io.to(room).emit('changed', socketOf(id).data.index);
          notes.push(id);
        });
      }, name, changed);
      await pair.sender.run(({ io }, room, command, changed) => io.in(room)[command](changed), room, command, changed);
      assert.deepEqual(await pair.owner.takeNotes(3), clients.map(({ id }) => id));
      await barrier([pair.owner], clients);
      assert.deepEqual(clients.map((client) => client.got('changed')), expected);
    });
  }

  check('a socket that has left the room of its id is not found by it', async ({ owner, sender, place }) => {
    const room = unique('room');
    const client = await place(owner, { ...websocket, rooms: [room] });
    await owner.run(({ socketOf }, id) => { socketOf(id).leave(id); }, client.id);
    await owner.synced();
    assert.deepEqual(await sender.fetchIds(client.id), []);
    await sender.emit(client.id, 'news', 'by id');
    await sender.emit(room, 'news', 'by room');
    await client.gets('news', ['by room']);
  });

  /** Each worker fetches the client's socket and emits to it. Returns the arguments that each callback has got. */
  const acksAt = (workers, client, timeout_ms) => each(workers, (worker) => worker.run(async ({ io }, id, ms) => {
    const [socket] = await io.in(id).fetchSockets();
    return new Promise((resolve) => { (ms ? socket.timeout(ms) : socket).emit('asked', (...args) => resolve(args)); });
  }, client.id, timeout_ms));

  check('the ack of a fetched socket has its one argument', async ({ owner, sender, place }) => {
    const client = await place(owner);
    client.socket.on('asked', (ack) => ack([1, 2]));
    assert.deepEqual(await acksAt([owner, sender], client, patience_ms), Array(2).fill([null, [1, 2]]));
  });

  check('a question for a fetched socket also reaches the room of its id', async ({ owner, sender, place }) => {
    const client = await place(owner);
    const clients = [client, await place(sender, { ...websocket, rooms: [client.id] })];
    let questionCount = 0;
    for (const { socket } of clients) socket.on('asked', (ack) => ack(Boolean(++questionCount)));
    const answer = await sender.run(async ({ io }, id, ms) => {
      const socket = (await io.in(id).fetchSockets()).find((member) => member.id === id);
      return new Promise((resolve) => { socket.timeout(ms).emit('asked', (...args) => resolve(args)); });
    }, client.id, patience_ms);
    assert.deepEqual(answer, [null, true]);
    await waitFor(() => questionCount === 2, 'both questions');
  });

  check('the ack of a fetched socket gets undefined if the event reaches nobody', async ({ owner, sender, place }) => {
    const room = unique('room');
    const client = await place(owner, { ...websocket, rooms: [room] });
    await owner.run(({ socketOf }, id) => { socketOf(id).leave(id); }, client.id);
    await owner.synced();
    const texts = await sender.run(async ({ io }, room, ms) => {
      const [socket] = await io.in(room).fetchSockets();
      return new Promise((resolve) => { socket.timeout(ms).emit('asked', (...args) => resolve(args.map(String))); });
    }, room, patience_ms);
    assert.deepEqual(texts, ['null', 'undefined']);
  });

  // The Redis adapter passes on only the first argument, and needs a timeout. So the worker that has the socket is the control.
  const answers = {
    'several arguments': ['text', { number: 2 }, Buffer.from([3]), null],
    'no argument': [],
  };
  for (const [kind, answer] of Object.entries(answers)) {
    check(`an ack with ${kind} from a fetched socket arrives as from a local one`, async ({ owner, sender, place }) => {
      const client = await place(owner);
      client.socket.on('asked', (ack) => ack(...answer));
      assert.deepEqual(await acksAt([owner, sender], client, patience_ms), Array(2).fill([null, ...answer]));
    }, itOnGossamer);
  }

  check('an ack without a timeout from a fetched socket arrives as from a local one', async ({ owner, sender, place }) => {
    const client = await place(owner);
    client.socket.on('asked', (ack) => ack(1, 2));
    assert.deepEqual(await acksAt([owner, sender], client), Array(2).fill([1, 2]));
  }, itOnGossamer);

  check('the ack of a broadcast still has the first argument of each client', async ({ owner, sender, place }) => {
    const clients = [await place(owner), await place(sender)];
    for (const { socket } of clients) socket.on('asked', (ack) => ack('first', 'second'));
    assert.deepEqual(await sender.run(({ io }, ids, ms) => io.to(ids).timeout(ms).emitWithAck('asked'),
      idsOf(clients), patience_ms), ['first', 'first']);
  });
});

// A filter on a class taps all later sessions of its worker, which would hide the faults that these cases look for.
describe('two workers that have had no filter on a class', () => {
  const check = twoWorkers({});
  const muted = { ...websocket, auth: { isMuted: true } };

  for (const name of Object.keys(adapterFilters)) {
    check(`${name} chooses the receivers of a worker that lacks it`, async ({ app, sender, owner, place }) => {
      const clients = [await place(owner), await place(owner, muted)];
      await wrapAdapter(owner, name);
      clients.push(await place(owner, polling), await place(owner, muted));
      for (const { socket } of clients) socket.on('asked', (_, ack) => ack(socket.id));
      const bytes = Buffer.from([1, 2]);
      const unmutedIds = idsOf([clients[0], clients[2]]);
      const answers = await sender.run(({ io }, ids, bytes, ms) => {
        io.emit('news', { bytes });
        io.timeout(ms).emit('asked', 'all', () => {});
        return io.to(ids).timeout(ms).emitWithAck('asked', 'some');
      }, unmutedIds, bytes, patience_ms);
      await removeFilter(owner);
      await barrier([sender], clients);
      const everything = [{ bytes }, 'all', 'some'];
      assert.deepEqual(clients.map((client) => [...client.got('news'), ...client.got('asked')]),
        [everything, [], everything, []]);
      assert.deepEqual(answers.sort(), unmutedIds);
      if (!isControl) await app.process.says('Wrap the adapter in all processes');
    });
  }

  check('a late filter causes a warning, unless synced() follows it', async ({ app, owner, place }) => {
    const warning = 'a filter was set after its socket had connected';
    await owner.run(async ({ io, socketOf, synced }, id) => {
      io.once('connection', ({ conn }) => conn.on('packetCreate', () => {}));
      socketOf(id).conn.on('packetCreate', () => {});
      await synced();
    }, (await place(owner)).id);
    await place(owner);
    const client = await place(owner);
    await owner.run(() => console.error('both filters are set'));
    await app.process.says('both filters are set');
    assert.ok(!app.process.output.includes(warning));
    await installFilter(owner, 'conn.write', client.id);
    await app.process.says(warning);
  }, itOnGossamer);

  check('the probe of a wrapped adapter of release 0.8 gets no list, which would cause a warning', async ({ sender }) => {
    const answers = await sender.run(({ io }) => io.sockets.adapter.askAllPeers({ probe: true }));
    assert.deepEqual(new Set(answers), new Set([true]));
  }, itOnGossamer);
});

describe('two workers with recovery', () => {
  const check = twoWorkers({ connectionStateRecovery: {} });

  /** Makes the client lose its connection, and waits until its worker has noticed. */
  async function drop(client) {
    const { id, worker } = client;
    client.socket.io.engine.close();
    await waitFor(() => worker.run(({ socketOf }, id) => !socketOf(id), id), 'the disconnect');
    await worker.synced();
  }

  check('a session recovers the events of a worker that wraps its adapter', async ({ owner, sender, place }) => {
    const [client, witness] = [await place(owner), await place(owner)];
    const ids = idsOf([client, witness]);
    await barrier([owner], [client]);
    await drop(client);
    await wrapAdapter(sender, 'adapter.apply');
    await sender.emit(ids, 'missed', 1);
    await witness.gets('missed', [1]);
    // A port of the owner's own brings the client back to it.
    const port = await owner.run(({ io }) => new Promise((resolve) => {
      const door = process.mainModule.require('node:http').createServer().on('upgrade', (...args) => {
        io.engine.handleUpgrade(...args);
        door.close();
      });
      door.listen({ port: 0, host: '127.0.0.1', exclusive: true }, () => resolve(door.address().port));
    }));
    client.socket.io.uri = `http://127.0.0.1:${port}`;
    client.socket.connect();
    await client.connected(2);
    assert.deepEqual([client.connects, client.got('missed')], [[false, true], [1]]);
  });

  for (const name of Object.keys({ ...connectionFilters, ...prototypeFilters })) {
    check(`${name} masks the events that another worker replays`, async ({ app, owner, place }) => {
      const client = await place(owner);
      const { id } = client;
      const expected = [];
      for (let round = 1; client.worker === owner; round++) {
        assert.ok(round < 100, 'the client always returns to its first worker');
        await barrier([owner], [client]);
        await drop(client);
        await each(app.workers, removeFilter);
        await owner.emit(id, 'missed', `${round} secret`);
        expected.push(`${round} masked`);
        await each(app.workers, (worker) => installFilter(worker, name));
        await app.shiftRoundRobin();
        client.socket.connect();
        await client.connected(round + 1);
        assert.equal(client.connects.at(-1), true, 'the client has recovered');
        await client.gets('missed', expected);
      }
    });
  }
});
