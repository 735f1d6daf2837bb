// Events run in one process as they do on ws: their turns, their async context, backpressure, filters, rooms and closing.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { hash, randomBytes } from 'node:crypto';
import http from 'node:http';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { attach } from '../../gateway/npm_package/index.cjs';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { Polling, refusal } from '../clients/lib/wire.mjs';
import { adapterFilters, connectionFilters, instanceFilters, mask, prototypeFilters, rareFilters, wrap } from './filters.cjs';
import { Front, movesSockets, viaFront } from './front/front.mjs';
import { Server, answerEcho, ask, client, connected, heardBy, isControl, serve, transports } from './harness.mjs';
import { fromRoot } from './project.mjs';
import { frontMode } from './variant.cjs';

const websocket = { transports: ['websocket'] };
const ways = { websocket, polling: { transports: ['polling'] }, upgraded: {} };
const range = (count) => Array.from({ length: count }, (_, i) => i);
const socketOf = (io, { id }) => io.sockets.sockets.get(id);
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function mapInTurn(items, action) {
  const results = [];
  for (const [i, item] of items.entries()) results.push(await action(item, i));
  return results;
}

/** Connects one client after the other, so the server has them in this order. */
const connectEach = (connect, optionsList) => mapInTurn(optionsList, (options) => connect(options));

it('large binary data stays intact while more of it comes and goes', async (t) => {
  const { io, connect } = await serve(t);
  const keptUploads = [];
  io.on('connection', (socket) => socket.on('upload', (data) => keptUploads.push(data)));
  const socket = await connect(websocket);
  const uploads = [900_000, 64_000, 5, 300_000, 65_536, 900_000, 140_000, 700_000].map((size) => randomBytes(size));
  for (const data of uploads) socket.emit('upload', data);
  await until(() => keptUploads.length === uploads.length, 'the uploads');
  for (const data of keptUploads) socketOf(io, socket).emit('download', data);
  const downloads = (await heardBy(socket)).map(([, data]) => data);
  const digestsOf = (list) => list.map((data) => hash('sha256', data));
  for (const list of [keptUploads, downloads]) assert.deepEqual(digestsOf(list), digestsOf(uploads));
});

it('the memory behind a WebSocket\'s binary data has no bytes of another client', async (t) => {
  const { io, connect } = await serve(t);
  io.on('connection', (socket) => socket.on('upload', (data, ack) => ack(Buffer.from(data.buffer).includes('secret'))));
  const [owner, other] = [await connect(websocket), await connect(websocket)];
  for (const size of [100, 20_000]) {
    assert.equal(await owner.emitWithAck('upload', Buffer.from('secret')), true);
    assert.equal(await other.emitWithAck('upload', Buffer.alloc(size)), false);
  }
});

describe('one client\'s ticks and microtasks finish before the next client\'s event', () => {
  const fourWebSockets = Array(4).fill(websocket);

  /** Each client acts while the event loop is blocked, so their packets wait together. */
  async function together(clients, action) {
    await nextTurn();
    const results = clients.map(action);
    block(50);
    return Promise.all(results);
  }

  /** With other workers, only a local `fetchSockets` resolves within the microtasks of its event. */
  const socketsIn = (nsp, room) => (frontMode ? nsp.local : nsp).in(room).fetchSockets();

  async function takeSeat(socket, table) {
    const isFree = (await socketsIn(socket.nsp, table)).length < 2;
    if (isFree) socket.join(table);
    return isFree;
  }

  for (const [way, options] of Object.entries(ways)) {
    it(`a table for two seats two of four ${way} clients`, async (t) => {
      const { io, connect } = await serve(t);
      io.on('connection', (socket) => socket.on('sit', async (table, ack) => ack(await takeSeat(socket, table))));
      const clients = await connectEach(connect, Array(4).fill(options));
      for (const table of ['a', 'b', 'c']) {
        const answers = await together(clients, (socket) => ask(socket, 'sit', table));
        assert.deepEqual(answers.sort(), [false, false, true, true]);
      }
    });
  }

  it('peers that list the room and then join it find all six pairs', async (t) => {
    const { io, connect } = await serve(t);
    io.on('connection', (socket) => socket.on('call', async (ack) => {
      const peers = await socketsIn(io, 'call');
      await socket.join('call');
      ack(peers.length);
    }));
    const peerCounts = await together(await connectEach(connect, fourWebSockets), (socket) => ask(socket, 'call'));
    assert.deepEqual(peerCounts.sort(), [0, 1, 2, 3]);
  });

  it('a table for two seats two of four clients that connect to a namespace together', async (t) => {
    const { io, connect } = await serve(t);
    io.of('/game').use(async (socket, next) => next()).on('connection', async (socket) => {
      socket.emit('seated', await takeSeat(socket, 'table'));
    });
    const clients = await connectEach(connect, fourWebSockets);
    const answers = await together(clients, (socket) => event(socket.io.socket('/game'), 'seated'));
    for (const socket of clients) socket.io.socket('/game').close();
    assert.deepEqual(answers.flat().sort(), [false, false, true, true]);
  });

  const triggers = {
    events: [(socket, handler) => socket.on('go', handler), (socket) => socket.emit('go')],
    'binary events': [(socket, handler) => socket.on('go', handler), (socket) => socket.emit('go', Buffer.from([1]))],
    acks: [(socket, handler) => socket.emit('question', handler), (socket) => socket.heard[0][1]()],
    disconnects: [(socket, handler) => socket.on('disconnect', handler), (socket) => socket.disconnect()],
    'lost connections': [(socket, handler) => socket.on('disconnect', handler),
      (socket) => socket.io.engine.transport.ws.terminate()],
  };
  for (const [kind, [listen, trigger]] of Object.entries(triggers)) {
    it(`the handlers of ${kind} do not interleave`, async (t) => {
      const { io, connect } = await serve(t);
      const steps = [];
      io.on('connection', (socket) => listen(socket, async () => {
        for (const step of range(3)) {
          steps.push(step);
          await new Promise((resolve) => process.nextTick(resolve));
        }
      }));
      const clients = await connectEach(connect, fourWebSockets);
      await Promise.all(clients.map((socket) => ask(socket, 'echo', 0)));
      await together(clients, trigger);
      await until(() => steps.length === 12, 'all steps');
      assert.deepEqual(steps, clients.flatMap(() => range(3)));
    });
  }

  it('the last events of a client are handled in order, and before its disconnect', async (t) => {
    const { io, connect } = await serve(t);
    const logs = [];
    io.on('connection', (socket) => {
      const log = [];
      socket.on('step', (number) => log.push(number)).on('disconnect', () => logs.push(log));
    });
    await together(await connectEach(connect, fourWebSockets), (socket) => {
      const { ws } = socket.io.engine.transport;
      for (const number of range(20)) ws.send(`42["step",${number}]`);
      ws.close();
    });
    await until(() => logs.length === 4, 'the disconnects');
    assert.deepEqual(logs, Array(4).fill(range(20)));
  });
});

describe('an event that arrives alone', () => {
  const stages = {
    'its handler': (step) => step(),
    'a tick': (step) => process.nextTick(step),
    'a microtask': (step) => queueMicrotask(step),
    'a tick after a microtask': (step) => queueMicrotask(() => process.nextTick(step)),
    'a microtask after such a tick': (step) => queueMicrotask(() => process.nextTick(() => queueMicrotask(step))),
    'an immediate': (step) => setImmediate(step),
  };

  it('runs its ticks, microtasks and immediates in the order of ws', async (t) => {
    const { io, connect } = await serve(t);
    io.on('connection', (socket) => socket.on('go', async (ack) => {
      const order = [];
      await Promise.all(Object.entries(stages).reverse()
        .map(([name, plan]) => new Promise((resolve) => { plan(() => resolve(order.push(name))); })));
      ack(order);
    }));
    const socket = await connect(websocket);
    for (const round of range(3)) assert.deepEqual(await ask(socket, 'go'), Object.keys(stages), `round ${round}`);
  });

  for (const [name, plan] of Object.entries(stages)) {
    it(`gets the answers from ${name} without further traffic`, async (t) => {
      const { io, connect } = await serve(t);
      io.on('connection', (socket) => socket.on('go', (ack) => plan(() => {
        for (const number of range(3)) socket.emit('step', number);
        ack();
      })));
      const socket = await connect(websocket);
      const steps = [];
      socket.on('step', (number) => steps.push(number));
      for (const round of range(3)) {
        await ask(socket, 'go');
        assert.deepEqual(steps.splice(0), range(3), `round ${round}`);
      }
    });
  }
});

describe('async context', () => {
  const userOf = (request) => new URL(request.url, 'http://localhost').searchParams.get('user');
  const none = { connection: undefined, event: undefined, ack: undefined, disconnect: undefined };

  /** Returns a function that runs one client's whole visit, and returns the store that each of its handlers has seen. */
  function observe(io, storage) {
    const visits = new Map();
    io.on('connection', (socket) => {
      const stores = { connection: storage.getStore() };
      socket.on('visit', (done) => {
        stores.event = storage.getStore();
        socket.emit('question', () => {
          stores.ack = storage.getStore();
          done();
        });
      });
      socket.on('disconnect', () => visits.set(socket.id, { ...stores, disconnect: storage.getStore() }));
    });
    return async (socket) => {
      const { id } = socket;
      await ask(socket.on('question', (ack) => ack()), 'visit');
      socket.disconnect();
      await until(() => visits.has(id), 'the disconnect');
      return visits.get(id);
    };
  }

  function makeStorage(t) {
    const storage = new AsyncLocalStorage();
    t.after(() => storage.disable());
    return storage;
  }

  it('a server that is created inside a request runs no handler in that request\'s context', async (t) => {
    const storage = makeStorage(t);
    const front = frontMode ? await Front.prepare() : undefined;
    let io;
    const server = http.createServer((request, response) => storage.run('first visitor', () => {
      io = new Server(server);
      if (!isControl) attach(io);
      front?.attach(io);
      response.end();
    }));
    t.after(() => (front ? front.close() : void io.close()));
    await event(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address();
    await event(http.get({ host: '127.0.0.1', port, agent: false }, (response) => response.resume()), 'close');
    const url = `http://127.0.0.1:${await front?.open() ?? port}`;
    const visit = observe(io, storage);
    for (const options of Object.values(ways)) assert.deepEqual(await visit(await connected(t, url, options)), none);
  });

  it('the handlers of a WebSocket do not run in the context in which the server listens', async (t) => {
    const storage = makeStorage(t);
    const { io, connect } = await storage.run('start', () => serve(t));
    const visit = observe(io, storage);
    assert.deepEqual(await visit(await connect(websocket)), none);
  });

  it('the handlers of a polling client run in the context in which the server listens, as its requests do', async (t) => {
    const storage = makeStorage(t);
    const { io, connect } = await storage.run('start', () => serve(t));
    const visit = observe(io, storage);
    // The polls end at the front, and a context does not leave its process.
    assert.deepEqual(await visit(await connect(ways.polling)),
      frontMode ? none : { connection: 'start', event: 'start', ack: 'start', disconnect: 'start' });
  });

  /** As tracing libraries do, this gives each HTTP request a context. */
  function traceRequests(server, storage) {
    const { emit } = server;
    server.emit = (name, ...args) => (['request', 'upgrade'].includes(name)
      ? storage.run(userOf(args[0]), () => emit.call(server, name, ...args)) : emit.call(server, name, ...args));
  }

  it('the engine\'s connection event runs in the context of its own handshake', async (t) => {
    const storage = makeStorage(t);
    const { io, server, connect } = await serve(t);
    traceRequests(server, storage);
    const stores = {};
    io.engine.on('connection', ({ request }) => { stores[userOf(request)] = storage.getStore(); });
    await Promise.all(Object.entries(ways).map(([user, options]) => connect({ ...options, query: { user } })));
    assert.deepEqual(stores, { websocket: 'websocket', polling: 'polling', upgraded: 'upgraded' });
  });

  const sources = {
    'each HTTP request': ({ server }, storage) => traceRequests(server, storage),
    'engine.use': ({ io }, storage) => io.engine.use((request, response, next) => storage.run(userOf(request), next)),
    'io.use': ({ io }, storage) => io.use((socket, next) => storage.run(userOf(socket.request), next)),
    'enterWith in a connection handler': ({ io }, storage) => io.on('connection', (socket) => {
      storage.enterWith(userOf(socket.request));
    }),
    'enterWith in an event handler': ({ io }, storage) => io.on('connection', (socket) => {
      socket.onAny(() => storage.enterWith(userOf(socket.request)));
    }),
    'enterWith in a listener of conn': ({ io }, storage) => io.engine.on('connection', (conn) => {
      conn.on('data', () => storage.enterWith(userOf(conn.request)));
    }),
  };
  // An event that arrives alone runs in the callback of its read, whose resource all clients share.
  const paces = { together: (items, action) => Promise.all(items.map(action)), 'one by one': mapInTurn };
  for (const [source, setUp] of Object.entries(sources)) {
    for (const [pace, map] of Object.entries(paces)) {
      it(`a context from ${source} reaches no other client's handler, if the clients come ${pace}`, async (t) => {
        const storage = makeStorage(t);
        const served = await serve(t);
        const visit = observe(served.io, storage);
        setUp(served, storage);
        const optionsList = [...Object.values(ways), ...Object.values(ways)];
        const clients = await map(optionsList, (options, i) => served.connect({ ...options, query: { user: i } }));
        (await map(clients, visit)).forEach((stores, user) => {
          const foreign = Object.entries(stores).filter(([, store]) => ![undefined, String(user)].includes(store));
          assert.deepEqual(foreign, [], `the handlers of the user ${user}`);
        });
      });
    }
  }

  it('the context of a middleware reaches the handler that follows it', async (t) => {
    const storage = makeStorage(t);
    const { io, connect } = await serve(t);
    const visit = observe(io, storage);
    io.use((socket, next) => storage.run('admission', next));
    io.on('connection', (socket) => socket.use((packet, next) => storage.run('packet', next)));
    for (const options of Object.values(ways)) {
      assert.deepEqual(await visit(await connect(options)), { ...none, connection: 'admission', event: 'packet' });
    }
  });
});

describe('an emit before synchronous work leaves at once', () => {
  // The client needs a thread of its own, because the test's thread does the work.
  const clientSource = `
    const { workerData: { library, url, options, arrival } } = require('node:worker_threads');
    const socket = require(library).io(url, options);
    const report = () => { Atomics.store(arrival, 0, 1); Atomics.notify(arrival, 0); };
    const start = () => socket.emit('work', report);
    socket.on('started', report);
    if (options.transports) socket.on('connect', start);
    else socket.io.engine.on('upgrade', () => socket.emit('echo', 0, start));`;
  const announcements = {
    'socket.emit': (socket) => socket.emit('started'),
    'a broadcast': (socket) => socket.nsp.emit('started'),
    'an ack': (socket, ack) => ack(),
    'an emit to a room that the socket has just joined': (socket) => {
      socket.join('job');
      socket.nsp.to('job').emit('started');
    },
  };
  const cases = [...Object.keys(announcements).map((name) => [name, 'websocket']), ['socket.emit', 'upgraded']];
  for (const [name, way] of cases) {
    it(`${name}, ${way}`, async (t) => {
      const { io, url } = await serve(t);
      const arrival = new Int32Array(new SharedArrayBuffer(4));
      const worked = new Promise((resolve) => io.on('connection', (socket) => socket.on('work', (ack) => {
        block(5); // Only a write that follows another within 1 ms may wait.
        announcements[name](socket, ack);
        resolve(Atomics.wait(arrival, 0, 0, patience_ms));
      })));
      const library = fromRoot('tests/node/node_modules/socket.io-client');
      const workerData = { library, url, options: viaFront(ways[way]), arrival };
      const thread = new Worker(clientSource, { eval: true, workerData });
      try {
        assert.notEqual(await within(2 * patience_ms, worked, 'the work'), 'timed-out', 'the event arrives during the work');
      } finally {
        await thread.terminate();
      }
    });
  }
});

describe('backpressure', () => {
  // The download is larger than the 64 MiB at which gossamer closes a client.
  const part = 'x'.repeat(512 << 10);
  const partCount = 160;

  const afterEvent = (emitter, name, send) => new Promise((resolve) => {
    emitter.once(name, () => setImmediate(resolve));
    send();
  });
  async function sendWhen(socket, number, isReady) {
    while (socket.connected && !isReady()) await sleep(1);
    socket.emit('part', number, part);
    await nextTurn();
  }
  const paces = {
    drain: (socket, number) => afterEvent(socket.conn, 'drain', () => socket.emit('part', number, part)),
    'drain, for broadcasts': (socket, number) => afterEvent(socket.conn, 'drain', () => socket.nsp.emit('part', number, part)),
    'the engine\'s drain': (socket, number) => afterEvent(socket.conn.server, 'drain', () => socket.emit('part', number, part)),
    flush: (socket, number) => afterEvent(socket.conn, 'flush', () => socket.emit('part', number, part)),
    'the callback of send': (socket, number) => new Promise((resolve) => {
      socket.conn.send(`2["part",${number},"${part}"]`, {}, resolve);
    }),
    writeBuffer: (socket, number) => sendWhen(socket, number, () => socket.conn.writeBuffer.length === 0),
    'transport.writable': (socket, number) => sendWhen(socket, number, () => socket.conn.transport.writable),
  };

  /** Waits until `count` has had the same result in 20 polls. */
  function standstill(count) {
    const counts = [];
    return until(() => counts.push(count()) > 20 && counts.at(-1) === counts.at(-21), 'the standstill of the sender');
  }

  for (const [pace, sendPart] of Object.entries(paces)) {
    it(`a download paced by ${pace} waits for a client that does not read, and then completes`, async (t) => {
      const { io, connect } = await serve(t);
      const receiver = await connect(websocket);
      const sender = socketOf(io, receiver);
      const numbers = [];
      receiver.offAny().on('part', (number) => numbers.push(number));
      const { ws } = receiver.io.engine.transport;
      ws.pause();
      let sentCount = 0;
      (async () => {
        for (; sentCount < partCount && sender.connected; sentCount++) await sendPart(sender, sentCount);
      })();
      await standstill(() => sentCount);
      ws.resume();
      assert.ok(sentCount < partCount / 2, `${sentCount} of ${partCount} parts were sent to a client that reads nothing`);
      for (const number of range(partCount)) await until(() => numbers.length > number, `the part ${number}`);
      assert.deepEqual(numbers, range(partCount));
    });
  }

  it('writeBuffer shows which client of a broadcast is slow', async (t) => {
    const { io, connect } = await serve(t);
    const [slow, fast] = await connectEach(connect, [websocket, websocket]);
    const backlogOf = (socket) => socketOf(io, socket).conn.writeBuffer.length;
    const { ws } = slow.io.engine.transport;
    ws.pause();
    for (let count = 0; count < partCount / 2 && backlogOf(slow) < 3; count++) {
      io.emit('part', part);
      await heardBy(fast);
    }
    ws.resume();
    assert.ok(backlogOf(slow) >= 3, `the slow client has a backlog of ${backlogOf(slow)}`);
    assert.equal(backlogOf(fast), 0);
    await until(() => backlogOf(slow) === 0, 'the end of the backlog');
  });

  it('packets for a polling client stay in writeBuffer until it polls', async (t) => {
    const { io, url } = await serve(t);
    const opened = event(io.engine, 'connection');
    const session = await Polling.open(url, '/socket.io/');
    const [conn] = await opened;
    const steps = [];
    conn.on('flush', (packets) => steps.push(`flush ${packets.map(({ data }) => data)}`)).on('drain', () => steps.push('drain'));
    conn.send('a', {}, () => steps.push('sent a'));
    conn.send('b', {}, () => steps.push('sent b'));
    await session.post('40/missing,');
    await until(() => conn.writeBuffer.length === 3, () => `three packets in writeBuffer; it has ${conn.writeBuffer.length}`);
    assert.deepEqual(steps, []);
    const refused = '4/missing,{"message":"Invalid namespace"}';
    assert.deepEqual([await session.packet(), await session.packet(), await session.packet()], ['4a', '4b', `4${refused}`]);
    await until(() => steps.includes('sent b'), 'the callbacks');
    assert.deepEqual(steps.filter((step) => step !== 'drain'), [`flush a,b,${refused}`, 'sent a', 'sent b']);
    assert.deepEqual([steps.filter((step) => step === 'drain').length, conn.writeBuffer], [1, []]);
  });
});

/** Gives the client an offset by the event "before", and closes its connection. */
async function goAway(io, receiver, ...args) {
  io.emit('before', ...args);
  await event(receiver, 'before');
  receiver.io.engine.close();
  await until(() => io.sockets.sockets.size === 0 && !receiver.connected, 'the disconnect');
}

describe('filters', () => {
  const bytes = Buffer.from([1, 2]);
  const everyKind = (word) => [['direct', word], ['all', word], ['room', word], ['binary', word, bytes], ['asked', word]];

  /** Sends a secret to each client in each way, and returns what each has heard. */
  async function sendEveryKind(io, clients) {
    for (const receiver of clients) {
      receiver.once('asked', (word, ack) => ack(word));
      socketOf(io, receiver).emit('direct', 'secret');
    }
    io.emit('all', 'secret');
    io.to(clients.map(({ id }) => id)).emit('room', 'secret');
    io.emit('binary', 'secret', bytes);
    assert.equal((await ask(io, 'asked', 'secret')).length, clients.length);
    const heard = await Promise.all(clients.map(heardBy));
    return heard.map((events) => events.map((args) => args.filter((value) => typeof value !== 'function')));
  }

  for (const [name, install] of Object.entries({ ...instanceFilters, ...rareFilters })) {
    it(`${name} in a connection handler masks all events and acks of its socket, and of no other`, async (t) => {
      const { io, connect } = await serve(t);
      io.on('connection', (socket) => socket.handshake.auth.isFiltered && install(socket));
      const filtered = await Promise.all(Object.values(ways).map((way) => connect({ ...way, auth: { isFiltered: true } })));
      const bystander = await connect(websocket);
      assert.deepEqual(await sendEveryKind(io, [...filtered, bystander]),
        [...filtered.map(() => everyKind('masked')), everyKind('secret')]);
      for (const socket of filtered) assert.equal(await ask(socket, 'echo', 'secret'), 'masked');
    });
  }

  for (const [name, install] of Object.entries(rareFilters)) {
    it(`${name} masks what its connection handler emits`, async (t) => {
      const { io, connect } = await serve(t);
      io.on('connection', (socket) => {
        install(socket);
        (socket.handshake.auth.isDirect ? socket : io.to(socket.id)).emit('welcome', 'secret');
      });
      for (const isDirect of [true, false]) {
        assert.deepEqual(await heardBy(await connect({ ...websocket, auth: { isDirect } })), [['welcome', 'masked']]);
      }
    });
  }

  for (const [name, install] of Object.entries({ ...instanceFilters, ...prototypeFilters })) {
    it(`${name} applies exactly from its installation to its removal`, async (t) => {
      const { io, connect } = await serve(t);
      const receiver = await connect(websocket);
      io.emit('before', 'secret');
      const remove = install(socketOf(io, receiver));
      io.emit('during', 'secret');
      remove();
      io.emit('after', 'secret');
      assert.deepEqual(await heardBy(receiver), [['before', 'secret'], ['during', 'masked'], ['after', 'secret']]);
    });
  }

  for (const [name, install] of Object.entries(prototypeFilters)) {
    it(`${name}, wrapped before the server is created, masks all events of all sockets`, async (t) => {
      t.after(install());
      const { io, connect } = await serve(t);
      const clients = await connectEach(connect, Object.values(ways));
      assert.deepEqual(await sendEveryKind(io, clients), clients.map(() => everyKind('masked')));
    });
  }

  it('write on the prototype of one socket\'s conn masks all events of all sockets', async (t) => {
    const { io, connect } = await serve(t);
    const clients = await connectEach(connect, Object.values(ways));
    t.after(wrap(Object.getPrototypeOf(socketOf(io, clients[0]).conn), 'write'));
    assert.deepEqual(await sendEveryKind(io, clients), clients.map(() => everyKind('masked')));
  });

  for (const [way, options] of Object.entries(ways)) {
    it(`transport.send masks all events of a ${way} client`, async (t) => {
      const { io, connect } = await serve(t);
      const receiver = await connect(options);
      await heardBy(receiver);
      wrap(socketOf(io, receiver).conn.transport, 'send');
      assert.deepEqual(await sendEveryKind(io, [receiver]), [everyKind('masked')]);
    });
  }

  for (const [name, install] of Object.entries(adapterFilters)) {
    it(`${name} chooses the receivers of a broadcast`, async (t) => {
      const { io, connect } = await serve(t);
      const clients = await connectEach(connect, [websocket, { ...websocket, auth: { isMuted: true } }]);
      t.after(install(io.sockets.adapter));
      io.emit('news', 1);
      assert.deepEqual(await Promise.all(clients.map(heardBy)), [[['news', 1]], []]);
    });
  }

  it('conn.send filters its own callers, and Socket.IO is not one of them', async (t) => {
    const { io, connect } = await serve(t);
    const receiver = await connect(websocket);
    const { conn } = socketOf(io, receiver);
    const { send } = conn;
    conn.send = (data) => send.call(conn, mask(data));
    conn.send('2["sent","secret"]');
    io.emit('emitted', 'secret');
    assert.deepEqual(await heardBy(receiver), [['sent', 'masked'], ['emitted', 'secret']]);
  });

  it('a filter that a middleware installs applies in all namespaces of the connection', async (t) => {
    const { io, connect } = await serve(t);
    const admin = io.of('/admin').on('connection', answerEcho).use((socket, next) => {
      instanceFilters['conn.write'](socket);
      next();
    });
    const main = await connect(websocket);
    const second = main.io.socket('/admin');
    t.after(() => { second.close(); });
    await event(second, 'connect');
    io.emit('news', 'secret');
    admin.emit('news', 'secret');
    if (movesSockets) t.diagnostic('the main namespace is exempt: each move repeats the handshake, and so makes its own conn');
    assert.deepEqual([await event(second, 'news'), await heardBy(main)],
      [['masked'], [['news', movesSockets ? 'secret' : 'masked']]]);
  });

  it('a filter can drop a broadcast, or send it later', async (t) => {
    const { io, connect } = await serve(t);
    const receiver = await connect(websocket);
    const { conn } = socketOf(io, receiver);
    const { write } = conn;
    const held = [];
    conn.write = (data, options) => (data.includes('secret') ? held.push(data) : write.call(conn, data, options));
    for (const text of ['secret 1', 'public', 'secret 2']) io.emit('news', text);
    assert.deepEqual(await heardBy(receiver), [['news', 'public']]);
    write.call(conn, held[1]);
    assert.deepEqual(await heardBy(receiver), [['news', 'secret 2']]);
  });

  for (const [name, install] of Object.entries({ ...connectionFilters, ...prototypeFilters })) {
    it(`${name} masks the events that a recovery replays`, async (t) => {
      const { io, connect } = await serve(t, { connectionStateRecovery: {} });
      const receiver = await connect(websocket);
      await goAway(io, receiver, 'secret');
      io.emit('missed', 'secret');
      io.engine.once('connection', (conn) => t.after(install({ conn })));
      await event(receiver.connect(), 'connect');
      io.emit('after', 'secret');
      assert.deepEqual((await heardBy(receiver)).map((args) => args.slice(0, 2)),
        [['before', 'secret'], ['missed', 'masked'], ['after', 'masked']]);
      assert.ok(receiver.recovered);
    });
  }
});

describe('a session recovers', () => {
  for (const [kind, changes] of [['generated', {}], ['custom', { id: 'user 1' }]]) {
    it(`without the events for the room of its ${kind} id, if it has left that room`, async (t) => {
      const { io, connect, everywhere } = await serve(t, { connectionStateRecovery: {} });
      await everywhere(({ io }, changes) => void io.use((socket, next) => next(void Object.assign(socket, changes))), changes);
      const receiver = await connect(websocket);
      const { id } = receiver;
      socketOf(io, receiver).leave(id);
      await goAway(io, receiver);
      io.to(id).emit('for the room');
      io.except(id).emit('for the others');
      await event(receiver.connect(), 'connect');
      io.to(id).emit('after');
      assert.deepEqual((await heardBy(receiver)).map(([name]) => name), ['before', 'for the others', 'after']);
      assert.ok(receiver.recovered);
    });
  }

  for (const size of [1, 2 << 20]) {
    it(`with the same object of ${size} bytes as its data, after middleware has refused it once`, async (t) => {
      const { io, connect } = await serve(t, { connectionStateRecovery: { skipMiddlewares: false } });
      const receiver = await connect(websocket);
      const data = Object.assign(socketOf(io, receiver).data, { text: 'x'.repeat(size) });
      await goAway(io, receiver);
      const refusals = [new Error('the database is down')];
      io.use((socket, next) => next(refusals.pop()));
      await event(receiver.connect(), 'connect_error');
      await event(receiver.connect(), 'connect');
      assert.ok(receiver.recovered);
      assert.ok(socketOf(io, receiver).data === data);
    });
  }
});

describe('an emit sees the rooms and sockets as they are at that moment', () => {
  /** Three clients in the room "all". `socket.data.index` is the position of each. */
  async function serveThree(t) {
    const { io, connect } = await serve(t);
    const clients = await connectEach(connect, Object.values(ways));
    const sockets = clients.map((socket) => socketOf(io, socket));
    sockets.forEach((socket, index) => {
      socket.data.index = index;
      socket.join('all');
    });
    const indexOf = (id) => sockets.findIndex((socket) => socket.id === id);
    return { io, adapter: io.sockets.adapter, clients, sockets, indexOf, connect };
  }
  const valuesIn = (events) => events.map(([, value]) => value);
  const valuesHeardBy = async (clients) => (await Promise.all(clients.map(heardBy))).map(valuesIn);

  for (const closes of [false, true]) {
    for (const name of ['disconnecting', 'disconnect']) {
      it(`a ${name} handler reaches the sockets that disconnectSockets(${closes}) has not reached yet`, async (t) => {
        const { io, clients, sockets, connect } = await serveThree(t);
        const bystander = await connect(websocket);
        for (const socket of sockets) socket.on(name, () => socket.broadcast.emit('left', socket.data.index));
        const disconnects = Promise.all(clients.map((socket) => event(socket, 'disconnect')));
        io.in('all').disconnectSockets(closes);
        assert.deepEqual((await disconnects).map(([reason]) => reason), Array(3).fill('io server disconnect'));
        assert.deepEqual(clients.map(({ heard }) => valuesIn(heard)), [[], [0], [0, 1]]);
        assert.deepEqual(await valuesHeardBy([bystander]), [[0, 1, 2]]);
      });
    }
  }

  it('disconnectSockets spares a socket that a disconnect handler takes out of the room', async (t) => {
    const { io, clients, sockets } = await serveThree(t);
    sockets[0].on('disconnect', () => sockets[2].leave('all'));
    io.in('all').disconnectSockets();
    io.emit('news', 'spared');
    assert.deepEqual(await valuesHeardBy([clients[2]]), [['spared']]);
    assert.deepEqual(sockets.map((socket) => socket.connected), [false, false, true]);
  });

  const announcements = [
    ['join-room', 'socketsJoin', 'new', [[0, 1, 2], [1, 2], [2]]],
    ['leave-room', 'socketsLeave', 'all', [[], [0], [0, 1]]],
  ];
  for (const [name, command, room, expected] of announcements) {
    it(`a listener of ${name} reaches the members of the moment during ${command}`, async (t) => {
      const { io, adapter, clients, indexOf } = await serveThree(t);
      adapter.on(name, (changed, id) => changed === room && io.to(room).emit('changed', indexOf(id)));
      io[command](room);
      assert.deepEqual(await valuesHeardBy(clients), expected);
    });
  }

  it('a listener of join-room sees only the rooms of one join that are already joined', async (t) => {
    const { io, adapter, clients, sockets } = await serveThree(t);
    adapter.on('join-room', (room) => ['a', 'b'].forEach((target) => io.to(target).emit('joined', `${room} to ${target}`)));
    sockets[0].join(['a', 'b']);
    assert.deepEqual(await valuesHeardBy(clients), [['a to a', 'b to a', 'b to b'], [], []]);
  });

  it('a listener of leave-room reaches a socket through the rooms that it has not left yet', async (t) => {
    const { io, adapter, clients, sockets } = await serveThree(t);
    sockets[0].join(['a', 'b']);
    adapter.on('leave-room', (room) => io.to(['a', 'b']).emit('left', room));
    io.socketsLeave(['a', 'b']);
    assert.deepEqual(await valuesHeardBy(clients), [['a'], [], []]);
  });

  it('a room is empty for the listeners of create-room and delete-room', async (t) => {
    const { io, adapter, clients } = await serveThree(t);
    for (const name of ['create-room', 'delete-room']) adapter.on(name, (room) => io.except(room).emit('outside', name));
    io.socketsJoin('new');
    io.socketsLeave('new');
    assert.deepEqual(await valuesHeardBy(clients), Array(3).fill(['create-room', 'delete-room']));
  });

  it('a listener of join-room can undo the join', async (t) => {
    const { io, adapter, clients, sockets, indexOf } = await serveThree(t);
    adapter.on('join-room', (room, id) => adapter.rooms.get(room).size > 2 && sockets[indexOf(id)].leave(room));
    io.socketsJoin('pair');
    io.to('pair').emit('news', 'inside');
    assert.deepEqual(await valuesHeardBy(clients), [['inside'], ['inside'], []]);
  });

  it('a listener of join-room reaches a socket that connects through the room of its id', async (t) => {
    const { io, connect } = await serve(t);
    io.sockets.adapter.on('join-room', (room) => io.to(room).emit('welcome', room));
    const newcomer = await connect(websocket);
    assert.deepEqual(await heardBy(newcomer), [['welcome', newcomer.id]]);
  });

  it('a socket that leaves the room of its id gets only the events that do not need that room', async (t) => {
    const { io, clients, sockets: [socket] } = await serveThree(t);
    socket.leave(socket.id);
    io.to(socket.id).emit('news', 'by id');
    io.except(socket.id).emit('news', 'except the id');
    io.to('all').emit('news', 'by room');
    socket.emit('news', 'direct');
    io.in(socket.id).disconnectSockets();
    socket.join(socket.id);
    io.to(socket.id).emit('news', 'joined again');
    assert.deepEqual(await valuesHeardBy([clients[0]]), [['except the id', 'by room', 'direct', 'joined again']]);
  });

  it('a socket that leaves all its rooms still gets the broadcasts of its namespace', async (t) => {
    const { io, clients, sockets: [socket, successor] } = await serveThree(t);
    for (const room of socket.rooms) socket.leave(room);
    successor.join(socket.id);
    io.to(socket.id).emit('news', 'by id');
    io.emit('news', 'all');
    assert.deepEqual(await valuesHeardBy(clients), [['all'], ['by id', 'all'], ['all']]);
  });

  const edits = {
    'deletes an id from a set': [(rooms, ids) => rooms.get('all').delete(ids[0]), [['neither'], ['all'], ['all']]],
    'clears a set': [(rooms) => rooms.get('all').clear(), [['neither'], ['neither'], ['neither']]],
    'deletes a room': [(rooms) => rooms.delete('all'), [['neither'], ['neither'], ['neither']]],
    'clears the map': [(rooms) => rooms.clear(), [['neither'], ['neither'], ['neither']]],
    'replaces a set': [(rooms, ids) => rooms.set('all', new Set([ids[1]])), [['neither'], ['all'], ['neither']]],
    'fills a new set': [(rooms, ids) => rooms.set('new', new Set()).get('new').add(ids[2]), [['all'], ['all'], ['all', 'new']]],
    'renames a room, and then edits it': [(rooms, ids) => {
      rooms.set('new', rooms.get('all')).delete('all');
      rooms.get('new').delete(ids[0]);
    }, [['neither'], ['new'], ['new']]],
  };
  for (const [name, [edit, expected]] of Object.entries(edits)) {
    it(`the application ${name} in adapter.rooms`, async (t) => {
      const { io, adapter, clients } = await serveThree(t);
      edit(adapter.rooms, clients.map(({ id }) => id));
      for (const room of ['all', 'new']) io.to(room).emit('news', room);
      io.except(['all', 'new']).emit('news', 'neither');
      assert.deepEqual(await valuesHeardBy(clients), expected);
    });
  }

  it('a namespace that is deleted from io._nsps stays apart from a new one of its name', async (t) => {
    const { io, url, connect } = await serve(t);
    const deleted = io.of('/game').on('connection', answerEcho);
    const veteran = await connect(websocket, '/game');
    io._nsps.delete('/game');
    assert.equal((await event(client(t, `${url}/game`, websocket), 'connect_error'))[0].message, 'Invalid namespace');
    const created = io.of('/game').on('connection', answerEcho);
    const newcomer = await connect(websocket, '/game');
    for (const [name, nsp] of Object.entries({ deleted, created })) {
      nsp.socketsJoin('room');
      nsp.emit('news', `all of ${name}`);
      nsp.to('room').emit('news', `room of ${name}`);
    }
    assert.deepEqual(await valuesHeardBy([veteran, newcomer]),
      [['all of deleted', 'room of deleted'], ['all of created', 'room of created']]);
    created.disconnectSockets();
    assert.equal(await ask(veteran, 'echo', 1), 1);
  });
});

describe('conn.close()', () => {
  /** A client sends "quit" and "next" in one write, and `quit` handles the first. Returns what both sides have seen. */
  async function closeBy(t, transport, quit) {
    const { io, connect } = await serve(t);
    const quitter = await connect({ transports: [transport] });
    const socket = socketOf(io, quitter);
    const steps = [];
    socket.on('next', () => steps.push('next')).on('disconnect', (reason) => steps.push(reason));
    socket.on('quit', () => {
      quit(socket);
      steps.push(`returned ${socket.conn.readyState}`);
    });
    await until(() => socket.conn.transport.writable, 'a writable transport');
    const disconnected = event(quitter, 'disconnect');
    const { engine } = quitter.io;
    const stream = engine.transport.ws?._socket;
    stream?.cork();
    engine.transport.send(['quit', 'next'].map((name) => ({ type: 'message', data: `2["${name}"]`, options: {} })));
    stream?.uncork();
    await disconnected;
    await until(() => io.engine.clientsCount === 0, 'the end of the session');
    return { steps, heard: quitter.heard.flat() };
  }

  for (const transport of transports) {
    it(`after two emits over ${transport}, it closes later and the client's next event is handled`, async (t) => {
      const outcome = await closeBy(t, transport, (socket) => {
        socket.emit('first');
        socket.emit('second');
        socket.conn.close();
        socket.emit('late');
        socket.nsp.emit('late broadcast');
      });
      assert.deepEqual(outcome, { steps: ['returned closing', 'next', 'forced close'], heard: ['first', 'second'] });
    });

    it(`after two broadcasts over ${transport}, it closes later too`, async (t) => {
      const outcome = await closeBy(t, transport, (socket) => {
        socket.nsp.emit('first');
        socket.nsp.emit('second');
        socket.conn.close();
      });
      assert.deepEqual(outcome, { steps: ['returned closing', 'next', 'forced close'], heard: ['first', 'second'] });
    });

    it(`without an emit over ${transport}, it closes inside the call`, async (t) => {
      const outcome = await closeBy(t, transport, (socket) => socket.conn.close());
      assert.deepEqual(outcome, { steps: ['forced close', 'returned closed'], heard: [] });
    });

    it(`with discard over ${transport}, it closes inside the call`, async (t) => {
      const outcome = await closeBy(t, transport, (socket) => {
        socket.emit('first');
        socket.conn.close(true);
      });
      assert.deepEqual(outcome, { steps: ['forced close', 'returned closed'], heard: ['first'] });
    });
  }

  // The first packet leaves at once. That leaves a WebSocket ready to close, but it uses up the waiting poll.
  const stepsAfterOneEmit = {
    websocket: ['forced close', 'returned closed'],
    polling: ['returned closing', 'next', 'forced close'],
  };
  for (const [transport, steps] of Object.entries(stepsAfterOneEmit)) {
    it(`after one emit over ${transport}, the steps are: ${steps.join(', ')}`, async (t) => {
      const outcome = await closeBy(t, transport, (socket) => {
        socket.emit('first');
        socket.conn.close();
      });
      assert.deepEqual(outcome, { steps, heard: ['first'] });
    });
  }
});

describe('the engine', () => {
  for (const [transport, pattern] of [['websocket', /Max payload size exceeded/], ['polling', /payload too large/]]) {
    it(`disconnect describes an event over maxHttpBufferSize, ${transport}`, async (t) => {
      const { io, connect } = await serve(t, { maxHttpBufferSize: 1000 });
      const sender = await connect({ transports: [transport] });
      const ended = new Promise((resolve) => socketOf(io, sender).on('disconnect', (...args) => resolve(args)));
      sender.emit('large', 'x'.repeat(2000));
      const [reason, description] = await within(patience_ms, ended, 'the disconnect');
      assert.equal(reason, 'transport error');
      assert.match(description.message, pattern);
    });
  }

  it('uses the generateId of its class', async (t) => {
    const { io, connect, everywhere } = await serve(t);
    await everywhere(({ io }) => { Object.getPrototypeOf(io.engine).generateId = () => 'own'; });
    t.after(() => everywhere(({ io }) => delete Object.getPrototypeOf(io.engine).generateId));
    assert.equal(socketOf(io, await connect(websocket)).conn.id, 'own');
  });

  it('reports an upgrade, and then the packets and the end of the new transport', async (t) => {
    const { io, connect } = await serve(t);
    const steps = [];
    io.engine.on('connection', (conn) => {
      conn.on('upgrading', ({ name }) => steps.push(`upgrading to ${name}`)).on('upgrade', (transport) => {
        steps.push(`is open: ${transport.socket.readyState === transport.socket.OPEN}`);
        transport.on('packet', ({ data }) => data?.includes('echo') && steps.push('echo')).on('close', () => steps.push('close'));
      });
    });
    const socket = await connect();
    await ask(socket, 'echo', 0);
    socket.io.engine.transport.ws.terminate();
    await until(() => steps.includes('close'), 'the end');
    assert.deepEqual(steps, ['upgrading to websocket', 'is open: true', 'echo', 'close']);
  });
});

describe('connection_error', () => {
  const unknownSid = 'A'.repeat(20);
  const faults = {
    'an unknown session id': [`EIO=4&sid=${unknownSid}`, { code: 1, context: { sid: unknownSid } }],
    'an unsupported protocol': ['EIO=3', { code: 5, context: { protocol: 3 } }],
  };
  for (const [fault, [query, expected]] of Object.entries(faults)) {
    for (const transport of transports) {
      it(`is emitted once for ${fault} over ${transport}`, async (t) => {
        const { url, connect, everywhere, allNotes } = await serve(t);
        await everywhere(({ io, notes }) => {
          io.engine.on('connection_error', ({ req, code, context }) => notes.push({ url: req.url, code, context }));
        });
        const target = `/socket.io/?transport=${transport}&${query}`;
        // Engine.IO checks the protocol of a WebSocket only after it has accepted it.
        await (transport === 'polling' ? fetch(url + target) : refusal(url.replace('http', 'ws') + target).catch(String));
        await connect(websocket);
        // In any cluster, a child refuses the WebSocket of an unknown session, and no event tells of it (docs/reference/node.md).
        const isUnreported = frontMode && transport === 'websocket' && expected.code === 1;
        assert.deepEqual(await allNotes(), isUnreported ? [] : [{ url: target, ...expected }]);
      });
    }
  }
});
