// An exception of the application's own listener stays an uncaught exception, although gossamer catches its own exceptions.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { until } from '../clients/lib/server.mjs';
import { client, serve } from './harness.mjs';

/** Each function makes `fail` a listener that a new client reaches. */
const serverPlaces = {
  'connection': (io, fail) => io.on('connection', fail),
  'connection of the engine': (io, fail) => io.engine.on('connection', fail),
  'headers of the engine': (io, fail) => io.on('connection', () => io.engine.on('headers', fail)),
  'flush of the engine': (io, fail) => io.on('connection', () => io.engine.on('flush', fail)),
  'join-room': (io, fail) => io.sockets.adapter.on('join-room', fail),
};
const socketPlaces = {
  'an event': (socket, fail) => socket.on('echo', fail),
  'onAny': (socket, fail) => socket.onAny(fail),
  'disconnect': (socket, fail) => socket.on('disconnect', fail),
  'a send callback': ({ conn }, fail) => conn.send('2["news"]', {}, fail),
};
for (const name of ['packet', 'heartbeat', 'drain', 'upgrade', 'close']) {
  serverPlaces[`${name} of a session`] = (io, fail) => io.engine.on('connection', (conn) => conn.on(name, fail));
}
for (const [name, listen] of Object.entries(socketPlaces)) {
  serverPlaces[name] = (io, fail) => io.on('connection', (socket) => listen(socket, fail));
}

describe('an exception of the application reaches the process', () => {
  for (const [name, listen] of Object.entries(serverPlaces)) {
    it(`from ${name}`, async (t) => {
      const { io, url } = await serve(t, { pingInterval: 20 });
      const failure = new Error('the listener has failed');
      const uncaughtFailures = [];
      // Engine.IO opens a session in an async function, where an exception becomes a rejection.
      for (const event of ['uncaughtException', 'unhandledRejection']) {
        const runnerListeners = process.listeners(event);
        process.removeAllListeners(event).on(event, (error) => uncaughtFailures.push(error));
        t.after(() => {
          process.removeAllListeners(event);
          for (const listener of runnerListeners) process.on(event, listener);
        });
      }
      let callCount = 0;
      listen(io, () => {
        if (++callCount === 1) throw failure;
      });
      const socket = client(t, url, name.startsWith('upgrade') ? {} : { transports: ['polling'] });
      socket.emit('echo', 0, () => /^(disconnect|close)/.test(name) && socket.io.engine.close());
      await until(() => uncaughtFailures.length > 0, 'the uncaught exception');
      assert.deepEqual(uncaughtFailures, [failure]);
    });
  }
});
