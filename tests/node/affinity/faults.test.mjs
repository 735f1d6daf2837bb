// A worker that is blocked or dead delays only its own keys, and a slow or flooding client harms only itself.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { assertBroadcasts, causeGap, each, range } from '../cluster/lib.mjs';
import { childrenOf } from '../project.mjs';
import {
  alone, claim, costlyLayouts, disconnected, journalOf, keyAt, newKey, next, reconnecting, recorded, sharing, stalled,
} from './lib.mjs';

for (const [place, layout] of costlyLayouts) {
  describe(`faults ${place}`, () => {
    const shared = sharing({ ...layout, env: { GOSSAMER_SEND_CAP_BYTES: 8 << 20 } });
    const halts = { blocked: (arena, worker) => arena.block(worker), stopped: (arena, { pid }) => arena.stage.pause(pid) };

    for (const [state, halt] of Object.entries(halts)) {
      it(`a ${state} holder keeps its keys, and delays no other key`, shared(async (arena, front, holder, other) => {
        const [guest, bystander] = [await arena.guest(front, holder), await arena.guest(front, other)];
        const mover = await arena.connect(front);
        const resume = await halt(arena, holder);
        const delayed = [guest.ask('worker'), mover.ask('join', guest.key),
          arena.request(front, `/?game=${guest.key}`).then(({ pid }) => pid)];
        assert.equal(await bystander.ask('play', bystander.key, 'move'), 1);
        assert.equal(await claim(other, guest.key), false);
        // So many new keys at one front would spread to all workers.
        for (const key of range(15).map(newKey)) assert.equal((await arena.request(front, `/?game=${key}`)).status, 200);
        resume();
        assert.deepEqual(await Promise.all(delayed), [holder.pid, holder.pid, holder.pid]);
        await arena.assertHolder(guest.key, holder);
      }));

      it(`a ${state} front does not delay the WebSockets that it has passed on`, shared(async (arena, front, holder) => {
        const guest = await arena.guest(front, holder);
        const placed = await each(['query', 'auth'], (part) => arena.connect(front, { [part]: { game: guest.key } }));
        const resume = await halt(arena, front);
        for (const [index, client] of [guest, ...placed].entries()) {
          assert.equal(await client.ask('play', guest.key, 'move'), index + 1);
        }
        await assertBroadcasts([holder], [guest, ...placed]);
        resume();
      }));
    }

    it('a short stop of a child loses no key and no packet', shared(async (arena, front, holder) => {
      const guest = await arena.guest(front, holder);
      const resume = arena.stage.pause(holder.child());
      const delayed = Promise.all([claim(front, guest.key), ...range(3).map((move) => guest.ask('play', guest.key, move))]);
      await arena.request(front, '/');
      resume();
      assert.deepEqual(await delayed, [false, 1, 2, 3]);
    }));

    it('a blocked holder stalls a flooding guest, and then gets all its events', shared(async (arena, front, holder, other) => {
      const [flooder, bystander] = [await arena.guest(front, holder), await arena.guest(front, other)];
      const unblock = await arena.block(holder);
      for (const number of range(160)) flooder.socket.emit('note', number, Buffer.alloc(1 << 18));
      await stalled(() => flooder.socket.io.engine.transport.ws?.bufferedAmount);
      assert.equal(await bystander.ask('worker'), other.pid);
      unblock();
      assert.deepEqual(await recorded(holder, flooder.id, 'note', 160), range(160));
      const times = (await journalOf(holder, flooder.id)).slice(-160).map(({ time }) => Number(time / 1_000_000n));
      const pauses = times.filter((time, index) => Math.abs(time - times[index - 1] - 1000) < 100);
      assert.ok(pauses.length < 3, `the flood has waited ${pauses.length} times for the child's timer of a second`);
    }));

    it('a guest that does not read is closed, and the other guests go on', shared(async (arena, front, holder) => {
      const [{ socket, id }, bystander] = [await arena.guest(front, holder), await arena.guest(front, holder)];
      const { ws } = socket.io.engine.transport;
      ws.pause();
      const send = ({ socketOf }, id) => socketOf(id)?.emit('part', Buffer.alloc(1 << 19));
      for (let count = 0; await holder.run(send, id); count++) {
        assert.ok(count < 200, 'the guest is still connected after 100 MiB');
        assert.equal(await bystander.ask('worker'), holder.pid);
      }
      ws.resume();
      await next(socket, 'disconnect');
      await assertBroadcasts(arena.workers, [bystander]);
    }));

    it('keys and their games survive a restart of the child', shared(async (arena, front, holder) => {
      const guest = await arena.guest(front, holder, reconnecting);
      const [idle, foreign] = [await keyAt(holder), await keyAt(front)];
      await guest.ask('play', guest.key, 'first');
      process.kill(holder.child(), 'SIGKILL');
      await waitFor(async () => {
        const { status, pid } = await arena.request(front, `/?game=${guest.key}`);
        assert.ok(pid === holder.pid || [502, 503].includes(status), 'another worker has served the key');
        return status === 200;
      }, 'an answer of the holder');
      await arena.ready();
      assert.equal(await (await guest.connected(2)).ask('play', guest.key, 'second'), 2);
      await arena.assertHolder(idle, holder);
      await arena.assertHolder(foreign, front);
    }));

    it('no key gets a second holder when all children restart', alone(layout, async (arena, front, other, holder) => {
      const key = await keyAt(holder);
      for (const isBlocked of [false, true]) {
        const children = arena.workers.map((worker) => worker.child());
        const unblock = isBlocked && await arena.block(holder);
        for (const pid of children) process.kill(pid, 'SIGKILL');
        await waitFor(() => childrenOf(front.pid).some((pid) => pid !== children[0]), 'the new child');
        if (unblock) setTimeout(unblock, 300);
        assert.equal((await arena.request(front, `/?game=${key}`)).pid, holder.pid);
        await arena.ready();
        assert.deepEqual(await arena.holdersOf(key, [front, other, holder]), [holder.pid]);
      }
    }));

    it('a request that crashes its holder is not repeated', alone({ ...layout, count: 2 }, async (arena, front, holder) => {
      assert.equal((await arena.request(front, `/crash?game=${await keyAt(holder)}`)).status, 502);
    }));

    it('a killed worker frees its keys, and ends only its guests and its connections', shared(async (arena, ...workers) => {
      const [front, other, victim] = workers;
      const [guest, fronted, bystander] = await each([[front, victim], [victim, other], [front, other]],
        (route) => arena.guest(...route));
      const { id } = fronted;
      const pending = arena.request(front, `/hang?game=${guest.key}`);
      await recorded(victim, guest.key, 'hanging');
      process.kill(victim.pid, 'SIGKILL');
      const start = performance.now();
      await waitFor(() => claim(front, guest.key).catch(() => false), 'the free key');
      const elapsed = performance.now() - start;
      assert.ok(elapsed < 3000 * slowness, `the key was free after ${elapsed} ms`);
      assert.equal((await pending).status, 502);
      for (const client of [guest, fronted]) assert.match(await disconnected(client), /^transport/);
      await recorded(other, id, 'disconnect');
      assert.equal(await bystander.ask('worker'), other.pid);
      await arena.assertHolder(guest.key, front);
      await arena.assertHolder(fronted.key, other);
    }));

    it('a member without rules causes a warning, and gets no key', shared(async (arena, ...workers) => {
      const [front] = workers;
      const warning = /^socket\.io-gossamer: .*(no|without) .*rules/m;
      assert.doesNotMatch(front.app.process.log, warning);
      const [stranger] = await arena.grow(1, { GOSSAMER_AFFINITY: undefined });
      await front.app.process.says(warning);
      await assert.rejects(claim(stranger, newKey()), /needs rules of affinity/);
      for (const key of range(15).map(newKey)) {
        const { pid } = await arena.request(front, `/?game=${key}`);
        assert.deepEqual(await arena.holdersOf(key, workers), [pid]);
      }
      await assertBroadcasts(arena.workers, [await arena.connect(stranger), await arena.guest(front, workers[1])]);
    }));
  });
}

it('a gap without a listener at the holder makes a moved socket reconnect', alone({ count: 2 }, async (arena, front, holder) => {
  const guest = await arena.guest(front, holder);
  await holder.run(({ gossamer }) => void gossamer.removeAllListeners('gap'));
  await holder.synced();
  await causeGap(front);
  assert.equal(await disconnected(guest), 'transport close');
}));
