// A session lets go of a request and a socket that the application has not seen, and the application cannot tell.
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import http from 'node:http';
import net from 'node:net';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { ask, itOnGossamer, serve } from './harness.mjs';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');
const ways = { 'a WebSocket': { transports: ['websocket'] }, 'an upgraded session': {} };
const connectionCount = (server) => promisify(server.getConnections).call(server);

/** Connects one client, and waits until only its WebSocket is open and a heartbeat has passed. */
async function open(t, way, { options = {}, prepare = () => {} } = {}) {
  const served = await serve(t, { pingInterval: 50, pingTimeout: patience_ms, ...options });
  prepare(served);
  const client = await served.connect({ ...way, extraHeaders: { 'X-Team': 'red' }, query: { game: 'chess' } });
  await ask(client, 'echo', 0);
  const socket = served.io.sockets.sockets.get(client.id);
  await until(async () => await connectionCount(served.server) === 1, 'the close of the polls');
  await event(socket.conn, 'heartbeat');
  return { ...served, client, socket };
}

function watchSockets(t, listener) {
  subscribe('net.server.socket', listener);
  t.after(() => unsubscribe('net.server.socket', listener));
}

/** Each gives `note` the handshake's request or its socket first. */
const viewers = {
  'a middleware': (note) => ({ prepare: ({ io }) => io.engine.use((request, _, next) => next(void note(request))) }),
  allowRequest: (note) => ({ options: { allowRequest: (request, done) => done(void note(request), true) } }),
  'a function for CORS': (note) => ({ options: { cors: (request, done) => done(void note(request), {}) } }),
  generateId: (note) => ({ prepare: ({ io }) => { io.engine.generateId = (request) => note(request) && 'an id'; } }),
  'a listener of headers': (note) => ({ prepare: ({ io }) => io.engine.on('headers', (_, request) => note(request)) }),
  'a listener of sessions': (note) => ({ prepare: ({ io }) => io.engine.on('connection', (conn) => note(conn.request)) }),
  'a listener of connections': (note) => ({ prepare: ({ server }) => server.on('connection', note) }),
  'a listener in the place of the engine\'s': (note) => ({
    prepare({ io, server }) {
      server.removeAllListeners('request').on('request', (...args) => note(args[0]) && io.engine.handleRequest(...args));
      server.removeAllListeners('upgrade').on('upgrade', (...args) => note(args[0]) && io.engine.handleUpgrade(...args));
    },
  }),
};

for (const [name, way] of Object.entries(ways)) {
  describe(name, () => {
    itOnGossamer('lets go of its sockets, also with CORS and a second namespace', async (t) => {
      const references = [];
      watchSockets(t, ({ socket }) => references.push(new WeakRef(socket)));
      const { io, connect } = await open(t, way, { options: { cors: { origin: true } } });
      io.of('/other');
      for (let count = 0; count < 10; count++) await event((await connect(way)).io.socket('/other'), 'connect');
      assert.ok(references.length > 10);
      await until(async () => {
        await nextTurn();
        collect();
        return references.filter((reference) => reference.deref()).length < 5; // Node's spare parsers keep their last sockets.
      }, 'the collection of the sockets');
    });

    it('has its request when the application first asks', async (t) => {
      const { socket, server } = await open(t, way);
      const { request, handshake } = socket;
      assert.ok(request instanceof http.IncomingMessage && request.socket instanceof net.Socket && request === socket.request);
      assert.ok(request.headers === handshake.headers && request._query === handshake.query && request.socket.server === server);
      assert.deepEqual(
        [request.method, request.httpVersion, request.complete, request.url, request.headersDistinct['x-team'], handshake.secure],
        ['GET', '1.1', true, handshake.url, ['red'], false]);
      assert.deepEqual([request.socket.remoteAddress, request.socket.destroyed], ['127.0.0.1', !way.transports]);
      assert.equal(request.res, way.transports ? undefined : null);
      assert.equal(await connectionCount(server), 1);
    });

    it('has the client\'s address in a handler of disconnect', async (t) => {
      const { socket, client, server } = await open(t, way);
      const address = new Promise((resolve) => socket.on('disconnect', () => resolve(socket.request.socket.remoteAddress)));
      client.io.engine.close();
      assert.equal(await within(patience_ms, address, 'the disconnect'), '127.0.0.1');
      await within(patience_ms, promisify(server.close).call(server), 'the close of the server');
      assert.equal(await connectionCount(server), 0);
    });

    it('ends with a socket that the application gets late', async (t) => {
      const { socket, client, server } = await open(t, way);
      socket.conn.transport.socket._socket.destroy();
      await until(async () => !client.connected && await connectionCount(server) === 0, 'the end');
    });

    it('keeps server.close() waiting until it ends', async (t) => {
      const { client, server } = await open(t, way);
      let isClosed = false;
      server.close(() => { isClosed = true; });
      await ask(client, 'echo', 0);
      assert.equal(isClosed, false);
      client.close();
      await until(() => isClosed, 'the close of the server');
    });

    it('closes the sockets that a diagnostics channel has shown', async (t) => {
      const openSockets = new Set();
      watchSockets(t, ({ socket }) => openSockets.add(socket.on('close', () => openSockets.delete(socket))));
      (await open(t, way)).client.close();
      await until(() => openSockets.size === 0, 'the close of each socket');
    });

    for (const [viewer, settingsFor] of Object.entries(viewers)) {
      it(`keeps what ${viewer} has seen`, async (t) => {
        const seen = [];
        const { socket: { request } } = await open(t, way, settingsFor((object) => seen.push(object)));
        assert.ok(seen[0] === request || seen[0] === request.socket);
      });
    }
  });
}

it('keeps the request that shouldUpgradeCallback has seen', async (t) => {
  const seen = [];
  const prepare = ({ server }) => { server.shouldUpgradeCallback = (request) => seen.push(request) > 0; };
  assert.equal((await open(t, ways['a WebSocket'], { prepare })).socket.request, seen[0]);
});
