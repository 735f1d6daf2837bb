// A session is tapped if the application watches its output. Its packets then wait for drains, which a move must not lose.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { waitFor } from '../../lib/wait.mjs';
import { assertBroadcasts, each, range } from '../cluster/lib.mjs';
import { costlyLayouts, keyAt, recorded, sharing, transports } from './lib.mjs';

/** The holder lets its guest join a room, and sends texts of these lengths before the front can confirm the join. */
async function sendWhileHeld(arena, front, { id, worker: holder }, lengths) {
  await waitFor(() => holder.run(({ socketOf }, id) => socketOf(id).conn.transport.writable, id), 'the drain');
  const resume = arena.stage.pause(front.child());
  await holder.run(({ socketOf }, id, lengths) => {
    socketOf(id).join(`gallery of ${id}`);
    for (const length of lengths) socketOf(id).emit('text', 'x'.repeat(length));
  }, id, lengths);
  await holder.members(); // The holder's child answers after it has executed the earlier messages.
  resume();
}

for (const [layout, settings] of costlyLayouts) {
  describe(`a socket with onAnyOutgoing ${layout}`, () => {
    const shared = sharing(settings);
    const tapped = (body) => shared(async (arena, ...workers) => {
      await each(workers, (worker) => worker.run((scope) => {
        scope.tappedNamespace ??= scope.io.on('connection', (socket) => socket.onAnyOutgoing(() => {}));
      }));
      await body(arena, ...workers);
    });

    for (const [name, transport] of transports) {
      it(`gets its output after a move and a join, with ${name}`, tapped(async (arena, front, holder) => {
        const client = await arena.guest(front, holder, transport);
        await sendWhileHeld(arena, front, client, [1]);
        assert.equal(await client.ask('worker'), holder.pid);
        await assertBroadcasts(arena.workers, [client]);
      }));

      it(`gets the output of its holders in order, with ${name}`, tapped(async (arena, ...workers) => {
        const keys = await each(workers, (worker) => keyAt(worker));
        const client = await arena.connect(workers[0], transport);
        const moves = range(60);
        await each(moves, (move) => client.ask('play', keys[Math.floor(move / 10) % keys.length], move));
        await client.gets('played', moves);
      }));
    }

    it('gets its output after more than the child holds for a join', tapped(async (arena, front, holder) => {
      const client = await arena.guest(front, holder);
      await sendWhileHeld(arena, front, client, [1, 17 << 20]);
      assert.equal(await client.ask('worker'), holder.pid);
      assert.equal(client.got('text').length, 2);
    }));

    it('gets the output of a holder that it has left while it read slowly', tapped(async (arena, front, first, second) => {
      const client = await arena.guest(front, first);
      const { id, socket } = client;
      const { ws } = socket.io.engine.transport;
      ws.pause();
      await first.run((scope, id) => {
        scope.formerSocket = scope.socketOf(id).on('question', (ack) => { scope.lateAck = ack; });
        scope.formerSocket.emit('picture', 'x'.repeat(12 << 20));
      }, id);
      // The front reports that the client is behind when it gets the picture, and so before it passes the question on.
      await waitFor(() => ws._socket.readableLength > 1000, 'the start of the picture');
      let answer;
      socket.emit('question', (value) => { answer = value; }).emit('note');
      await recorded(first, id, 'note');
      await first.run(({ formerSocket }) => formerSocket.emit('caption') && formerSocket.emit('played', 1));
      socket.emit('play', await keyAt(second), 2).emit('note');
      await recorded(second, id, 'note');
      await first.run(({ lateAck }) => lateAck('late'));
      ws.resume();
      await client.gets('played', [1, 2]);
      await waitFor(() => answer, 'the late ack');
      assert.equal(await first.run(({ formerSocket }) => formerSocket.conn.readyState), 'open', 'the ack came only at the close');
    }));
  });
}
