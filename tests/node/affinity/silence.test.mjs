// Members that are silent until they count as down: dead hosts, conflicts and minorities.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { each } from '../cluster/lib.mjs';
import {
  alone, claim, disconnected, freeze, keyAt, keysOf, layouts, metricBecomes, nameOf, newKey, recorded, startTrace, transports,
} from './lib.mjs';

const env = { GOSSAMER_CLUSTER_PROFILE: 'fast' };

describe('silence', { concurrency: 2 }, () => {
  for (const [place, layout] of layouts) {
    const settings = { ...layout, env };

    const allSides = { ...layout, env: { ...env, GOSSAMER_CLUSTER_ALL_SIDES_SERVE: 'true' } };
    it(`without votes, a silent holder is replaced, and later wins, ${place}`, alone(allSides, async (arena, ...workers) => {
      const [front, elder, usurper] = workers;
      const [guest, bystander] = [await arena.guest(front, elder), await arena.guest(front, usurper)];
      const [{ key }, name] = [guest, await nameOf(elder)];
      const traced = await startTrace(arena, usurper, '--key', key, '--node', await nameOf(usurper));
      await guest.ask('play', key, 'old');
      const resume = freeze(arena, elder);
      const pending = arena.request(front, `/?game=${key}`, { method: 'POST' });
      assert.equal(await bystander.ask('play', bystander.key, 'move'), 1);
      await waitFor(() => claim(usurper, key).catch(() => false), 'the free key');
      assert.equal((await usurper.members()).find((member) => member.name === name).state, 'down');
      await disconnected(guest);
      assert.ok([502, 503].includes((await pending).status));
      const losers = [await arena.connect(usurper, { query: { game: key } }), await arena.connect(front)];
      for (const [index, client] of losers.entries()) assert.equal(await client.ask('play', key, 'new'), index + 1);

      resume();
      await recorded(usurper, key, 'keyLost');
      for (const client of losers) assert.match(await disconnected(client), /^transport/);
      await arena.ready();
      await arena.assertHolder(key, elder);
      assert.deepEqual(JSON.parse((await arena.request(usurper, `/moves?game=${key}`)).body), ['old']);
      assert.deepEqual(await arena.history(key), [[usurper.pid, 'keyLost', true]]);
      assert.equal(await bystander.ask('play', bystander.key, 'move'), 2);
      await metricBecomes(1, [usurper], 'conflicts_total');
      await traced({ kind: 'conflict', key, holder: name });
    }));

    it(`a stopped child delays a new key, and later learns of it, ${place}`, alone(settings, async (arena, front, sleeper) => {
      const oldKey = await keyAt(sleeper);
      const resume = arena.stage.pause(sleeper.child());
      const key = await keyAt(front);
      resume();
      await arena.ready();
      await arena.assertHolder(key, front);
      await arena.assertHolder(oldKey, sleeper);
    }));

    const quorum = { ...layout, env: { ...allSides.env, GOSSAMER_CLUSTER_MEMBERS_MIN: 2 } };
    if (layout.hasHosts) it('without votes, a minority takes no key', alone(quorum, async (arena, loner, ...majority) => {
      const [own, foreign, fresh] = [await keyAt(loner), await keyAt(majority[0]), newKey()];
      const client = await arena.connect(loner, { query: { game: own } });
      const resume = freeze(arena, ...majority);
      await waitFor(async () => (await loner.members()).slice(1).every(({ state }) => state === 'down'), 'two dead members');
      for (const key of [fresh, foreign]) assert.equal((await arena.request(loner, `/?game=${key}`)).status, 503);
      await metricBecomes(2, [loner], 'refusals_total', '"unavailable"');
      await assert.rejects(claim(loner, fresh), /unavailable/);
      assert.equal(await client.ask('play', own, 'move'), 1);
      client.socket.emit('play', fresh, 'move');
      await disconnected(client);
      assert.deepEqual([await keysOf(loner), client.got('played')], [[own], ['move']]);
      resume();
      await arena.ready();
      assert.equal(await claim(loner, fresh), true);
      await arena.assertHolder(foreign, majority[0]);
      await arena.assertHolder(own, loner);
    }));

    const options = { pingInterval: 500, pingTimeout: 2000 * slowness, connectTimeout: 2000 * slowness };
    it(`only a silent guest times out, ${place}`, alone({ ...layout, options }, async (arena, front, holder) => {
      const clients = await each(transports, ([, transport]) => arena.guest(front, holder, transport));
      for (const part of ['query', 'auth']) clients.push(await arena.connect(front, { [part]: { game: clients[0].key } }));
      for (let round = 0; round < 2; round++) {
        const { socket, id } = await arena.guest(front, holder);
        // A client that closed its connection after its own timeout would not be silent.
        socket.io.engine.transport.ws._socket.cork();
        assert.deepEqual(await recorded(holder, id, 'disconnect'), ['ping timeout']);
      }
      for (const client of clients) assert.equal(await client.ask('worker'), holder.pid);
    }));
  }
});
