// No key has two holders while hosts are silent, because the hosts vote.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sumIn, temporaryFolder } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';
import {
  alone, answerTo, atGate, claim, disconnected, freeze, gameAt, holds, keyAt, metricBecomes, newKey, recorded,
} from './lib.mjs';

const hosts = { hasHosts: true, env: { GOSSAMER_CLUSTER_PROFILE: 'fast' } };
const cause = 'the key is unavailable, because too few hosts are reachable';

const answerOf = (arena, front, key) =>
  arena.request(front, `/moves?game=${key}`).then(({ status, body }) => `${status} ${body}`);
const answerBecomes = (expected, ...args) => waitFor(async () => await answerOf(...args) === expected, expected);

/** A client of a new key of this worker, which has played once. */
async function playerAt(arena, holder) {
  const voterCount = async () => sumIn([await holder.metrics()].flat().join('\n'), 'cluster_voter_up');
  await waitFor(async () => await voterCount() === arena.workers.length, 'the votes of all hosts');
  const key = await keyAt(holder);
  const client = await arena.connect(holder, { query: { game: key } });
  await client.ask('play', key, 'old');
  return Object.assign(client, { key });
}

describe('partitions', { concurrency: 2 }, () => {
  it('a smaller side closes its clients, names the cause, and serves its games again', alone(hosts,
    async (arena, loner, ...others) => {
      const player = await playerAt(arena, loner);
      const resume = freeze(arena, ...others);
      assert.match(await disconnected(player), /^transport/);
      for (const key of [player.key, newKey()]) assert.equal(await answerOf(arena, loner, key), `503 ${cause}`);
      await assert.rejects(claim(loner, newKey()), { message: new RegExp(cause) });
      assert.deepEqual([await holds(loner, player.key), await gameAt(loner, player.key)], [false, ['old']]);
      resume();
      await answerBecomes('200 ["old"]', arena, others[0], player.key);
      await arena.assertHolder(player.key, loner);
      assert.deepEqual(await arena.history(player.key), []);
    }));

  it('the majority takes new keys, and leaves a silent host its games', alone(hosts, async (arena, front, sleeper) => {
    const { key } = await playerAt(arena, sleeper);
    const resume = freeze(arena, sleeper);
    await keyAt(front);
    await answerBecomes('503 the key is unavailable', arena, front, key);
    resume();
    await answerBecomes('200 ["old"]', arena, front, key);
  }));

  it('after the hold, the worker that has taken a key keeps it, and the old holder answers nothing',
    alone({ ...hosts, env: { ...hosts.env, GOSSAMER_CLUSTER_HOLD_TIME: '2s' } }, async (arena, taker, sleeper) => {
      const player = await playerAt(arena, sleeper);
      const { key } = player;
      await sleeper.run(({ gossamer, hooks }, key) => void setInterval(() => {
        const now = process.hrtime.bigint();
        if (gossamer.holds(key)) hooks.heldAt = now;
      }, 10).unref(), key);
      await waitFor(() => sleeper.run(({ hooks }) => hooks.heldAt), 'the timer');
      const resume = freeze(arena, sleeper);
      const lateMove = assert.rejects(player.ask('worker'), /disconnected/);
      await waitFor(() => claim(taker, key).catch(() => false), 'the free key');
      assert.equal(await (await arena.connect(taker)).ask('play', key, 'new'), 1);
      await metricBecomes(1, [taker], 'abandoned_keys_total');
      const [lateAnswer, resumedAt] = [answerOf(arena, sleeper, key), process.hrtime.bigint()];
      resume();
      await Promise.all([lateMove, recorded(sleeper, key, 'keyLost')]);
      assert.notEqual(await lateAnswer, '200 ["old"]');
      await answerBecomes('200 ["new"]', arena, sleeper, key);
      assert.ok(await sleeper.run(({ hooks }) => hooks.heldAt) < resumedAt, 'holds was true after the takeover');
    }));

  it('a load during which the lease has lapsed runs again', alone({ ...hosts, storage: temporaryFolder() },
    async (arena, loner, ...others) => {
      await playerAt(arena, loner);
      await loner.run(({ hooks, gate }) => { hooks.load = (key) => gate(key).opened; });
      const [endsOutside, endsAfterwards] = [newKey(), newKey()];
      for (const key of [endsOutside, endsAfterwards]) {
        claim(loner, key).catch(() => {});
        await atGate(loner, key);
      }
      const resume = freeze(arena, ...others);
      await answerBecomes(`503 ${cause}`, arena, loner, newKey());
      await loner.run(({ gate }, key) => gate(key).open(), endsOutside);
      resume();
      await waitFor(() => holds(loner, endsAfterwards), 'the next lease');
      await arena.openGate(endsAfterwards);
      for (const key of [endsOutside, endsAfterwards]) {
        await answerBecomes('200 []', arena, loner, key);
        assert.equal((await recorded(loner, key, 'load')).length, 2);
      }
    }));

  it('the end of an upload waits for the lease', alone({ count: 2 }, async (arena, holder) => {
    const key = await keyAt(holder);
    await holder.run(({ gossamer, record }, key) => void process.once('case', (request, response) => {
      request.on('data', () => record(key, 'data')).on('end', () => response.end(String(gossamer.holds(key))));
    }), key);
    const upload = arena.begin(holder, `/new-case?game=${key}`, { method: 'POST', headers: { 'content-length': 2 } });
    const answer = answerTo(upload);
    upload.write('a');
    await recorded(holder, key, 'data');
    const resume = arena.stage.pause(holder.child());
    await waitFor(async () => !await holds(holder, key), 'the end of the lease');
    upload.end('b');
    await recorded(holder, key, 'data', 2);
    resume();
    assert.equal(String((await answer).body), 'true');
  }));

  it('one of two hosts keeps its games, and takes no key', alone({ ...hosts, count: 2 }, async (arena, survivor, victim) => {
    const [player, foreignKey] = [await playerAt(arena, survivor), await keyAt(victim)];
    const resume = freeze(arena, victim);
    for (const key of [newKey(), foreignKey]) await answerBecomes(`503 ${cause}`, arena, survivor, key);
    assert.equal(await player.ask('play', player.key, 'next'), 2);
    resume();
    await waitFor(() => claim(survivor, newKey()).catch(() => false), 'a new key');
  }));
});
