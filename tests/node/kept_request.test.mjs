// A session keeps the request and the socket that Node.js has made for its handshake.
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import http from 'node:http';
import net from 'node:net';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { ask, serve } from './harness.mjs';

const ways = { 'a WebSocket': { transports: ['websocket'] }, 'an upgraded session': {} };
const connectionCount = (server) => promisify(server.getConnections).call(server);

/** Connects one client, and waits until only its WebSocket is open and a heartbeat has passed. */
async function open(t, way) {
  const served = await serve(t, { pingInterval: 50, pingTimeout: patience_ms });
  const client = await served.connect({ ...way, extraHeaders: { 'X-Team': 'red' }, query: { game: 'chess' } });
  await ask(client, 'echo', 0);
  const socket = served.io.sockets.sockets.get(client.id);
  await until(async () => await connectionCount(served.server) === 1, 'the close of the polls');
  await event(socket.conn, 'heartbeat');
  return { ...served, client, socket };
}

function watch(t, channel, listener) {
  subscribe(channel, listener);
  t.after(() => unsubscribe(channel, listener));
}

for (const [name, way] of Object.entries(ways)) {
  describe(name, () => {
    it('has its request', async (t) => {
      const { socket, server } = await open(t, way);
      const { request, handshake } = socket;
      assert.ok(request instanceof http.IncomingMessage && request.socket instanceof net.Socket && request === socket.request);
      assert.ok(request.headers === handshake.headers && request._query === handshake.query && request.socket.server === server);
      assert.deepEqual(
        [request.method, request.httpVersion, request.complete, request.url, request.headersDistinct['x-team'], handshake.secure],
        ['GET', '1.1', true, handshake.url, ['red'], false]);
      assert.deepEqual([request.socket.remoteAddress, request.socket.destroyed], ['127.0.0.1', !way.transports]);
      assert.deepEqual([request.res, request.readableEnded], way.transports ? [undefined, false] : [null, true]);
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
      watch(t, 'net.server.socket', ({ socket }) => openSockets.add(socket.on('close', () => openSockets.delete(socket))));
      (await open(t, way)).client.close();
      await until(() => openSockets.size === 0, 'the close of each socket');
    });

    it('keeps what a diagnostics channel has shown', async (t) => {
      const shown = new WeakSet();
      watch(t, 'net.server.socket', ({ socket }) => shown.add(socket));
      watch(t, 'http.server.request.start', ({ request }) => shown.add(request));
      const { request } = (await open(t, way)).socket;
      assert.deepEqual([shown.has(request.socket), shown.has(request)], [true, !way.transports]);
    });

    it('lets the application delete its request', async (t) => {
      const { socket, client } = await open(t, way);
      delete socket.conn.request;
      assert.deepEqual([typeof socket.request, await ask(client, 'echo', 1)], ['undefined', 1]);
    });
  });
}
