// What an operator sees of keys: the metrics, `gossamer key` and `gossamer trace`. silence.test.mjs covers conflicts.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { each } from '../cluster/lib.mjs';
import {
  claim, handOver, keyAt, layouts, metricBecomes, metricOf, nameOf, newKey, release, sharing, startTrace,
} from './lib.mjs';

for (const [place, layout] of layouts) {
  describe(`operators ${place}`, () => {
    const shared = sharing({ ...layout, count: 2, saves: true });

    it('metrics count keys, guests, moves and refusals, and a failed rule is logged', shared(async (arena, front, holder) => {
      const { workers } = arena;
      const [text] = await front.metrics();
      for (const name of ['keys', 'guests', 'moves_total', 'conflicts_total', 'handovers_total', 'refusals_total']) {
        assert.ok(text.includes(`# TYPE gossamer_affinity_${name} ${name.endsWith('_total') ? 'counter' : 'gauge'}\n`), name);
      }
      const guests = [await arena.guest(front, holder), await arena.guest(front, holder)];
      await arena.request(front, '/?game=reject:');
      await front.app.process.says('the database is away');
      await metricBecomes(1, [front], 'refusals_total', 'reason="rule"');
      for (const name of ['keys', 'guests', 'moves_total']) await metricBecomes(2, workers, name);
      guests[0].socket.close();
      await release(holder, guests[0].key);
      for (const name of ['keys', 'guests']) await metricBecomes(1, [holder], name);
      assert.deepEqual([await metricOf(workers, 'conflicts_total'), await metricOf(workers, 'refusals_total')], [0, 1]);
    }));

    it('gossamer key names the holder, and takes no key', shared(async (arena, ...workers) => {
      async function locate(...args) {
        const command = arena.command(workers[0], 'key', ...args);
        return { ...await within(patience_ms, command.ended, 'gossamer key'), output: command.output };
      }
      const names = await each(workers, nameOf);
      for (const [index, holder] of workers.entries()) {
        const key = await keyAt(holder);
        // The asked worker hears of another holder a moment after the claim has resolved there.
        const { code, output } = await waitFor(async () => {
          const result = await locate(key);
          return result.code !== 1 && result;
        }, 'the news of the holder');
        assert.deepEqual([code, names.filter((name) => output.includes(name))], [0, [names[index]]], output);
      }
      assert.deepEqual([(await locate('unknown')).code, await arena.holdersOf('unknown')], [1, []]);
      assert.equal((await locate()).code, 2);
    }));

    it('gossamer trace follows a key through a move, a handover and its release', shared(async (arena, front, holder) => {
      const [key, frontName, holderName] = [newKey(), await nameOf(front), await nameOf(holder)];
      const [ofKey, ofUser] = await each([['--key', key], ['--user', 'ann']], (args) => startTrace(arena, front, ...args));
      await claim(holder, key);
      await ofKey({ kind: 'key', key, change: 'taken', node: holderName });
      const client = await arena.connect(front, { auth: { user: 'ann' } });
      await client.ask('play', key, 'move');
      for (const traced of [ofKey, ofUser]) {
        await traced({ kind: 'move', key, holder: holderName, socket: client.id });
        await traced({ kind: 'key', key, change: 'joined', socket: client.id });
      }
      await handOver(holder);
      await ofKey({ kind: 'key', key, change: 'restored', node: frontName });
      await metricBecomes(1, arena.workers, 'handovers_total');
      await release(front, key);
      await ofKey({ kind: 'key', key, change: 'released', node: frontName });
    }));
  });
}
