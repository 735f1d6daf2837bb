// The releases of socket.io that the package supports, and those that it refuses.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { describe, it } from 'node:test';
import { event, until } from '../clients/lib/server.mjs';
import { ask, assertHeldByChild, connected, heardBy, serve, transports } from './harness.mjs';
import { itOnGossamer, makeProject, preload, runNode, urlOf } from './project.mjs';

const require = createRequire(import.meta.url);

for (const [version, name] of [['4.6.0', 'server46'], ['4.7', 'server47'], ['4.8', 'socket.io']]) {
  describe(`socket.io ${version}`, () => {
    const Release = require(name).Server;

    it('runs under the preload', async (t) => {
      const app = runNode(t, makeProject(), [...preload, '-e', `
        const server = http.createServer();
        require(${JSON.stringify(require.resolve(name))})(server);
        server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));`]);
      await assertHeldByChild(app, await connected(t, await urlOf(app)));
    });

    it('has rooms, binary data, acks and commands', async (t) => {
      const { io, connect } = await serve(t, {}, { Release });
      const [a, b] = await Promise.all([connect(), connect({ transports: ['polling'] })]);
      const bytes = Buffer.from([0, 255]);
      assert.deepEqual(await ask(b, 'echo', { bytes }), { bytes });
      io.in(a.id).socketsJoin('room');
      io.to('room').emit('inside', bytes);
      io.except('room').emit('outside');
      assert.deepEqual([await heardBy(a), await heardBy(b)], [[['inside', bytes]], [['outside']]]);
      assert.deepEqual((await io.in('room').fetchSockets()).map(({ id }) => id), [a.id]);
      for (const socket of [a, b]) socket.on('who', (ack) => ack(socket.id));
      assert.equal(await ask(io.sockets.sockets.get(b.id), 'who'), b.id);
      assert.deepEqual((await ask(io, 'who')).sort(), [a.id, b.id].sort());
      io.in('room').disconnectSockets();
      assert.equal((await event(a, 'disconnect'))[0], 'io server disconnect');
    });

    for (const transport of transports) {
      it(`recovers the id, rooms, data and missed events over ${transport}`, async (t) => {
        const { io, connect } = await serve(t, { connectionStateRecovery: {} }, { Release });
        const socket = await connect({ transports: [transport] });
        const { id } = socket;
        io.sockets.sockets.get(id).data.user = 'ada';
        io.socketsJoin('room');
        io.emit('before');
        await event(socket, 'before');
        socket.io.engine.close();
        await until(() => io.sockets.sockets.size === 0 && !socket.connected, 'the disconnect');
        io.to('room').emit('missed');
        io.to('other room').emit('foreign');
        io.to(id).emit('private');
        await event(socket.connect(), 'connect');
        io.to('room').emit('after');
        assert.deepEqual((await heardBy(socket)).map(([first]) => first), ['before', 'missed', 'private', 'after']);
        assert.deepEqual([socket.recovered, socket.id], [true, id]);
        const { recovered, data, rooms } = io.sockets.sockets.get(id);
        assert.deepEqual([recovered, data, rooms], [true, { user: 'ada' }, new Set([id, 'room'])]);
      });
    }
  });
}

for (const [version, name] of [['4.5', 'server45'], ['2.5', 'server25']]) {
  const server = `require('${name}')(http.createServer())`;
  const ways = {
    'the preload': [...preload, '-e', server],
    'attach()': ['-e', `require('socket.io-gossamer').attach(${server})`],
  };
  for (const [way, args] of Object.entries(ways)) {
    itOnGossamer(`${way} refuses socket.io ${version}`, async (t) => {
      const app = runNode(t, makeProject(), args);
      assert.equal((await app.waitFor(() => app.exit, 'the exit')).code, 1);
      assert.ok(app.log.includes(`needs socket.io 4.6 or a later 4.x, but this application has ${version}.`), app.log);
      assert.doesNotMatch(app.log, /serves no server/);
    });
  }
}
