// The socket of a WebSocket keeps what net.Socket and http.Server promise about a connection, apart from reading and writing.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { createHttpTerminator } from 'http-terminator';
import stoppable from 'stoppable';
import { attach } from '../../gateway/npm_package/index.cjs';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { exchange } from '../clients/lib/wire.mjs';
import { pem } from './certificate.mjs';
import { each, staged } from './cluster/lib.mjs';
import { Server, answerEcho, ask, connected, heardBy, isControl, itOnGossamer, serve } from './harness.mjs';
import { makeProject, preload, runNode, urlOf } from './project.mjs';

const websocket = { transports: ['websocket'] };
const plainWays = { 'a WebSocket': { options: websocket }, 'an upgraded session': { options: {} } };
const ways = { ...plainWays, 'a WebSocket over HTTPS': { options: { ...websocket, ca: pem }, isSecure: true } };

const calledBack = (start, name) => within(patience_ms, new Promise((resolve) => { start((...args) => resolve(args)); }), name);
const connectionCount = async (server) => (await calledBack((done) => server.getConnections(done), 'getConnections'))[1];
const pick = (object, names) => Object.fromEntries(names.map((name) => [name, object[name]]));

/**
 * Connects one client. `accepted` is the server's net.Socket of its WebSocket, and `peer` the client's. `seen` has the events of
 * `accepted`, and `reasons` those of the disconnect in Socket.IO. `prepare` gets the HTTP server before it listens.
 */
async function open(t, { options, isSecure }, prepare = () => {}) {
  const server = isSecure ? https.createServer({ key: pem, cert: pem }) : http.createServer();
  const prepared = prepare(server);
  const seen = [];
  const reasons = [];
  let accepted;
  server.once('upgrade', (request, socket) => {
    accepted = socket;
    for (const name of ['end', 'finish', 'error', 'close']) socket.on(name, (...args) => seen.push([name, ...args]));
  });
  const served = await serve(t, {}, { server, scheme: isSecure ? 'https' : 'http' });
  served.io.on('connection', (socket) => socket.on('disconnect', (reason) => reasons.push(reason)));
  const client = await served.connect(options);
  await ask(client, 'echo', 0);
  const socket = served.io.sockets.sockets.get(client.id);
  const peer = client.io.engine.transport.ws._socket;
  t.after(() => { accepted.destroy(); });
  return { ...served, accepted, client, socket, peer, seen, reasons, prepared };
}

async function assertServed({ io, client }) {
  io.emit('news');
  assert.deepEqual(await heardBy(client), [['news']]);
}

/** Waits until the connection has ended for the client, Socket.IO, its net.Socket and the HTTP server. */
async function assertEnded({ accepted, client, server, seen, reasons }, reason = /^transport close$/) {
  const closeCount = () => seen.filter(([name]) => name === 'close').length;
  await until(() => !client.connected, 'the disconnect of the client');
  await until(() => reasons.length > 0, 'the disconnect on the server');
  await until(() => closeCount() > 0, 'the close event of the net.Socket');
  await until(async () => await connectionCount(server) === 0, 'a server without connections');
  assert.match(reasons.join(), reason);
  assert.equal(closeCount(), 1);
  assert.deepEqual(pick(accepted, ['destroyed', 'readyState', 'readable', 'writable']),
    { destroyed: true, readyState: 'closed', readable: false, writable: false });
}

/** Registers a test for each way to connect. `body` gets the result of `open`. */
function forEachWay(name, body, { among = ways, prepare } = {}) {
  for (const [way, settings] of Object.entries(among)) {
    it(`${name}, for ${way}`, async (t) => body(await open(t, settings, prepare), settings));
  }
}

describe('net.Socket', () => {
  forEachWay('it looks open', ({ accepted, server, socket, seen }, { options, isSecure }) => {
    const expected = {
      readyState: 'open', pending: false, connecting: false, destroyed: false, closed: false, errored: null,
      readable: true, readableEnded: false, writable: true, writableEnded: false, writableLength: 0, bufferSize: 0,
      encrypted: isSecure,
    };
    assert.deepEqual(pick(accepted, Object.keys(expected)), expected);
    assert.ok(accepted instanceof net.Socket && accepted.server === server);
    assert.equal(socket.request.socket === accepted, Boolean(options.transports), 'whether it is the socket of the handshake');
    assert.deepEqual(seen, []);
  });

  forEachWay('it has both addresses', ({ accepted, port, peer }) => {
    const expected = {
      localAddress: '127.0.0.1', localFamily: 'IPv4', localPort: port,
      remoteAddress: '127.0.0.1', remoteFamily: 'IPv4', remotePort: peer.localPort,
    };
    assert.deepEqual(pick(accepted, Object.keys(expected)), expected);
    assert.deepEqual(accepted.address(), { address: '127.0.0.1', family: 'IPv4', port });
  });

  forEachWay('bytesRead and bytesWritten show an answered request, also after the close', async (connection) => {
    const countsOf = ({ accepted }) => [accepted.bytesRead, accepted.bytesWritten];
    const counts = countsOf(connection);
    assert.ok(counts.every((count) => count > 0), `read and written: ${counts}`);
    connection.peer.destroy();
    await assertEnded(connection);
    assert.ok(countsOf(connection).every((count, i) => count >= counts[i]), `after the close: ${countsOf(connection)}`);
  });

  forEachWay('bytesRead and bytesWritten grow with the traffic', async ({ io, accepted, client }) => {
    const { bytesRead, bytesWritten } = accepted;
    const text = 'x'.repeat(10_000);
    io.emit('news', text);
    await ask(client, 'echo', text);
    const growth = () => [accepted.bytesRead - bytesRead, accepted.bytesWritten - bytesWritten];
    await until(() => growth()[0] > text.length && growth()[1] > 2 * text.length, () => `growth; it is ${growth()}`);
  });

  forEachWay('its setters return it, and leave it working', async (connection) => {
    const { accepted } = connection;
    const calls = [['setNoDelay', false], ['setNoDelay', true], ['setKeepAlive', true, 60_000], ['setKeepAlive', false],
      ['setTimeout', 600_000], ['setTimeout', 0], ['unref'], ['ref']];
    const listenerCount = accepted.listenerCount('connect');
    for (const [name, ...args] of calls) assert.equal(accepted[name](...args), accepted, name);
    assert.equal(accepted.listenerCount('connect'), listenerCount, 'no call waits for a connect that has already happened');
    assert.equal(accepted.timeout, 0);
    await assertServed(connection);
  });

  forEachWay('setKeepAlive starts the kernel\'s timer', async ({ accepted, port, peer }) => {
    const hex = (number) => `:${number.toString(16).toUpperCase().padStart(4, '0')}`;
    const hasTimer = () => fs.readFileSync('/proc/net/tcp', 'utf8').split('\n').map((line) => line.trim().split(/\s+/))
      .some(([, local, remote, , , timer]) => local?.endsWith(hex(port)) && remote.endsWith(hex(peer.localPort))
        && timer.startsWith('02:'));
    assert.equal(hasTimer(), false);
    accepted.setKeepAlive(true, 60_000);
    await until(hasTimer, 'the keep-alive timer in the table of the kernel');
  });

  const timeout_ms = 200;
  const activities = {
    'the client sends': ({ client, socket }) => Promise.all([event(socket, 'tick'), client.emit('tick')]),
    'the client gets broadcasts': ({ io, client }) => Promise.all([event(client, 'tick'), io.emit('tick')]),
  };
  for (const [activity, exchangeOnce] of Object.entries(activities)) {
    forEachWay(`setTimeout is silent while ${activity}, then fires and leaves it open`, async (connection) => {
      // A busy machine may pause the traffic, so this checks each timeout against the last traffic that is known to precede it.
      let activeAt = performance.now();
      const idleTimes = [];
      connection.accepted.setTimeout(timeout_ms).on('timeout', () => idleTimes.push(performance.now() - activeAt));
      for (const end = activeAt + 2 * timeout_ms; activeAt < end; await sleep(10)) {
        const startedAt = performance.now();
        await exchangeOnce(connection);
        activeAt = startedAt;
      }
      await until(() => idleTimes.length > 0, 'the timeout');
      assert.ok(idleTimes.every((ms) => ms > timeout_ms / 2), `timeouts after ${idleTimes} ms without traffic`);
      assert.equal(await ask(connection.client, 'echo', 1), 1);
    }, { among: plainWays });
  }

  forEachWay('end() sends the last event, finishes and closes', async (connection) => {
    const { accepted, socket, client, seen } = connection;
    socket.emit('last');
    const finished = calledBack((done) => accepted.end(done), 'the callback of end()');
    assert.deepEqual([accepted.writable, accepted.writableEnded], [false, true]);
    assert.ifError((await finished)[0]);
    await assertEnded(connection);
    assert.deepEqual([client.heard, seen.map(([name]) => name)], [[['last']], ['finish', 'end', 'close']]);
  });

  forEachWay('destroySoon() sends the last event and closes', async (connection) => {
    connection.socket.emit('last');
    connection.accepted.destroySoon();
    await assertEnded(connection);
    assert.deepEqual(connection.client.heard, [['last']]);
  });

  forEachWay('destroy() closes', async (connection) => {
    assert.equal(connection.accepted.destroy().destroyed, true);
    await assertEnded(connection);
    assert.deepEqual(connection.seen, [['close', false]]);
  });

  forEachWay('destroy(error) emits the error and closes', async (connection) => {
    const error = new Error('evicted');
    connection.accepted.destroy(error);
    await assertEnded(connection);
    assert.deepEqual(connection.seen, [['error', error], ['close', true]]);
  });

  forEachWay('resetAndDestroy() closes', async (connection) => {
    connection.accepted.resetAndDestroy();
    await assertEnded(connection);
    assert.deepEqual(connection.seen, [['close', false]]);
  }, { among: plainWays });

  forEachWay('resetAndDestroy() sends a reset', async ({ accepted, peer }) => {
    let code;
    peer.on('error', (error) => { ({ code } = error); });
    accepted.resetAndDestroy();
    await until(() => peer.closed, 'the close at the client');
    assert.equal(code, 'ECONNRESET');
  }, { among: plainWays });

  const endings = {
    'the client closes its WebSocket': [({ client }) => client.io.engine.close(), /^transport close$/],
    'Socket.IO closes the connection': [({ socket }) => socket.disconnect(true), /^server namespace disconnect$/],
  };
  for (const [ending, [end, reason]] of Object.entries(endings)) {
    forEachWay(`it ends and closes without an error when ${ending}`, async (connection) => {
      const { accepted, seen } = connection;
      end(connection);
      await assertEnded(connection, reason);
      assert.deepEqual(seen.sort(), [['close', false], ['end'], ['finish']]);
      assert.equal(accepted.pending, true, 'as for each socket that has been destroyed');
    });
  }
});

describe('http.Server', () => {
  for (const [way, { options }] of Object.entries(plainWays)) {
    it(`two paths on one port keep ${way} beyond destroyUpgradeTimeout`, async (t) => {
      const { server, url, port, connect } = await serve(t, { path: '/chat' });
      const admin = new Server(server, { path: '/admin' });
      admin.on('connection', answerEcho);
      t.after(() => { admin.close(); });
      const gossamer = isControl ? undefined : attach(admin);
      await nextTurn();
      await gossamer?.metrics(); // The second child now runs, so its start does not count against the timer.
      const accepted = [];
      server.on('upgrade', (request, socket) => accepted.push(socket));
      const clients = [await connect({ ...options, path: '/chat' }), await connected(t, url, { ...options, path: '/admin' })];
      // The same timer ends an upgrade that nobody answers, and this one begins last.
      const stray = 'GET /stray HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n';
      assert.equal(await exchange(port, stray, { ms: patience_ms }), '');
      accepted.pop().destroy();
      assert.deepEqual(accepted.map(({ writable }) => writable), [true, true]);
      for (const client of clients) assert.equal(await ask(client, 'echo', 1), 1);
    });
  }

  forEachWay('getConnections counts it once', async (connection) => {
    const { server, connect } = connection;
    await until(async () => await connectionCount(server) === 1, 'one connection');
    const second = await connect({ ...websocket, ca: pem });
    assert.equal(await connectionCount(server), 2);
    second.close();
    connection.peer.destroy();
    await until(async () => await connectionCount(server) === 0, 'no connection');
  });

  forEachWay('maxConnections counts it', async ({ server, port }) => {
    await until(async () => await connectionCount(server) === 1, 'one connection');
    server.maxConnections = 1;
    const dropped = event(server, 'drop');
    assert.equal(await exchange(port, ''), '');
    await dropped;
  });

  forEachWay('the timeouts of requests do not apply to it', async (connection) => {
    const { server, port } = connection;
    await until(async () => await connectionCount(server) === 1, 'one connection');
    assert.equal(connection.accepted.timeout, 0);
    server.setTimeout(50);
    assert.equal(await exchange(port, '', { ms: patience_ms }), '');
    await assertServed(connection);
  }, { among: plainWays, prepare: (server) => server.setTimeout(10 * patience_ms) });

  forEachWay('closeIdleConnections and closeAllConnections leave it open', async (connection) => {
    connection.server.closeIdleConnections();
    connection.server.closeAllConnections();
    await assertServed(connection);
    assert.deepEqual(connection.seen, []);
  });

  forEachWay('server.close() serves it until the client leaves', async (connection) => {
    const { server, client } = connection;
    let isClosed = false;
    server.close(() => { isClosed = true; });
    for (let round = 0; round < 3; round++) await assertServed(connection);
    assert.equal(isClosed, false);
    client.io.engine.close();
    await until(() => isClosed, 'the callback of server.close()');
  });

  forEachWay('io.close() closes it and finishes', async (connection) => {
    connection.socket.emit('last');
    assert.ifError((await calledBack((done) => connection.io.close(done), 'the callback of io.close()'))[0]);
    await assertEnded(connection, /^server shutting down$/);
    assert.deepEqual(connection.client.heard, [['last']]);
  }, { among: { ...ways, 'an upgraded session over HTTPS': { options: { ca: pem }, isSecure: true } } });

  // The reason depends on whether Engine.IO first hears of the close of the HTTP server, or of that of the WebSocket.
  const eitherReason = /^(forced|transport) close$/;

  forEachWay('stoppable ends it gracefully', async (connection) => {
    const [error, isGraceful] = await calledBack((done) => connection.server.stop(done), 'the callback of stop()');
    assert.deepEqual([error, isGraceful], [undefined, true]);
    await assertEnded(connection, eitherReason);
  }, { prepare: stoppable });

  forEachWay('http-terminator ends it', async (connection) => {
    await within(patience_ms, connection.prepared.terminate(), 'terminate()');
    await assertEnded(connection, eitherReason);
  }, { prepare: (server) => createHttpTerminator({ server }) });

  for (const method of ['close', 'unref']) {
    it(`after server.${method}(), a WebSocket keeps the process alive until it closes`, async (t) => {
      const app = runNode(t, makeProject(), [...preload, '-e', `
        const server = http.createServer();
        require('socket.io')(server).on('connection', (socket) => socket.on('echo', (value, ack) => {
          if (value === 'release') server.${method}();
          ack(value);
        }));
        server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`]);
      const client = await connected(t, await urlOf(app));
      for (const value of ['release', 1, 2, 3]) assert.equal(await ask(client, 'echo', value), value);
      client.close();
      assert.deepEqual(await within(patience_ms, app.ended, 'the exit'), { code: 0, signal: null });
    });
  }
});

describe('three workers', { concurrency: 2 }, () => {
  /** Returns a client whose WebSocket was accepted by another worker than its own. Plain socket.io needs the same worker. */
  async function upgradedElsewhere(app) {
    if (isControl) return app.client({ ...websocket, reconnection: false });
    await each(app.workers, (worker) => worker.run(({ io, notes }) => {
      io.httpServer.on('upgrade', (request) => notes.push(request.url));
    }));
    for (let attempt = 0; attempt < 100; attempt++) {
      const client = await app.client({ reconnection: false });
      const hasAccepted = await each(app.workers,
        (worker) => worker.run(({ notes }, sid) => notes.some((url) => url.includes(sid)), client.socket.io.engine.id));
      const acceptor = app.workers[hasAccepted.indexOf(true)];
      if (acceptor !== client.worker) return Object.assign(client, { acceptor });
      client.socket.close();
      await app.shiftRoundRobin();
    }
    return assert.fail('each WebSocket came to the worker of its session');
  }

  /** Begins `io.close()` or `server.close()` in a worker. */
  const close = (worker, target) => worker.run((scope, target) => {
    (target === 'io' ? scope.io : scope.io.httpServer).close(() => { scope.isClosed = true; });
  }, target);
  const isClosed = (worker) => worker.run((scope) => Boolean(scope.isClosed));

  async function assertReached(client, senders) {
    for (const [i, sender] of senders.entries()) {
      await sender.emit([], 'news', sender.pid);
      await client.gets('news', senders.slice(0, i + 1).map(({ pid }) => pid));
    }
    assert.equal(await client.ask('worker'), client.worker.pid);
  }

  it('server.close() waits for a client whose request the application has deleted', staged(async (stage) => {
    const app = await stage.app({ workers: 3 });
    await each(app.workers,
      (worker) => worker.run(({ io }) => void io.on('connection', ({ conn }) => delete conn.request)));
    const client = await upgradedElsewhere(app);
    await close(client.worker, 'server');
    await assertReached(client, app.workers);
    assert.equal(await isClosed(client.worker), false);
  }));

  for (const [scheme, settings] of Object.entries({ HTTP: { workers: 3 }, HTTPS: { workers: 3, pem: String(pem) } })) {
    it(`server.close() waits for its own client, whichever worker has accepted it over ${scheme}`, staged(async (stage) => {
      const app = await stage.app(settings);
      const client = await upgradedElsewhere(app);
      await close(client.worker, 'server');
      await assertReached(client, app.workers);
      assert.equal(await isClosed(client.worker), false);
      client.socket.close();
      await until(() => isClosed(client.worker), 'the callback of server.close()');
    }));

    // A worker that runs a client's TLS must not end before that client, unless the application closes Socket.IO itself.
    if (settings.pem) {
      itOnGossamer('server.close() waits for another worker\'s client whose TLS it runs', staged(async (stage) => {
        const app = await stage.app(settings);
        const client = await upgradedElsewhere(app);
        await close(client.acceptor, 'server');
        await assertReached(client, app.workers);
        assert.equal(await isClosed(client.acceptor), false);
        client.socket.close();
        await until(() => isClosed(client.acceptor), 'the callback of server.close()');
      }));
    }

    for (const target of settings.pem ? ['io'] : ['server', 'io']) {
      it(`${target}.close() neither waits for nor drops another worker's client over ${scheme}`, staged(async (stage) => {
        const app = await stage.app(settings);
        const client = await upgradedElsewhere(app);
        for (const worker of app.workers.filter((other) => other !== client.worker)) {
          await close(worker, target);
          await until(() => isClosed(worker), `the callback of ${target}.close()`);
        }
        await assertReached(client, [client.worker]);
      }));
    }
  }
});
