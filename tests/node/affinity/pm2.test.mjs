// Live games survive `pm2 reload` and `pm2 stop`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endless_ms, patience_ms, slowness } from '../../lib/wait.mjs';
import { ended, linked, staged } from '../cluster/lib.mjs';
import { startPm2 } from '../workers/pm2.mjs';
import { Arena, holds, keyAt, reconnecting, release, rules, script } from './lib.mjs';
import { startPlayers } from './players.mjs';

for (const [name, settings] of Object.entries({
  'three workers': { workers: 3 },
  'a single worker': { workers: 1 },
  'two workers with recovery': { workers: 2, options: { connectionStateRecovery: {} } },
})) {
  test(`live games survive two reloads of ${name}`, staged(async (stage) => {
    stage.env.GOSSAMER_AFFINITY = rules;
    const pm2 = await startPm2(stage);
    const timeouts = { listen_timeout: 30_000 * slowness, kill_timeout: 12_000 * slowness };
    const app = await pm2.start('game', script, { ...settings, saves: true }, timeouts);
    await linked(app.workers);
    // With a keep-alive agent, xmlhttprequest-ssl 2.1.3 hangs when any server closes a reused connection.
    const { loops, finish } = await startPlayers(new Arena(stage), app, { ...reconnecting, agent: false });
    for (let round = 0; round < 2; round++) {
      const pids = app.workers.map(({ pid }) => pid);
      await pm2.command('reload', 'game');
      await ended(pids);
      await app.listening();
      await loops.advances(3);
    }
    await finish(app);
  }));
}

test('with drainMs, a game finishes on the old worker, and its lobby moves on', staged(async (stage) => {
  stage.env.GOSSAMER_AFFINITY = rules;
  const pm2 = await startPm2(stage);
  const timeouts = { listen_timeout: patience_ms, kill_timeout: 4 * patience_ms };
  const app = await pm2.start('game', script, { workers: 1, affinity: { drainMs: endless_ms } }, timeouts);
  const [player, visitor] = [await app.client({ agent: false }), await app.client({ ...reconnecting, agent: false })];
  const { worker } = player;
  assert.equal(await player.ask('play', 'chess', 'e4'), 1);
  const reload = pm2.command('reload', 'game');
  assert.notEqual((await visitor.connected(2)).worker, worker);
  assert.deepEqual([await visitor.ask('play', 'chess', 'e5'), await player.ask('play', 'chess', 'f4')], [2, 3]);
  await release(worker, 'chess');
  await Promise.all([reload, ended([worker.pid])]);
}));

test('a listener of pm2\'s shutdown message that exits at once runs after the handover', staged(async (stage) => {
  stage.env.GOSSAMER_AFFINITY = rules;
  const pm2 = await startPm2(stage);
  const entry = { shutdown_with_message: true, kill_timeout: 2 * patience_ms };
  const app = await pm2.start('game', script, { workers: 2, saves: true }, entry);
  await linked(app.workers);
  const [holder, heir] = app.workers;
  const key = await keyAt(holder, ['e4']);
  // Without the listener, the heir would delay the end of the case by `kill_timeout`.
  for (const worker of [holder, heir]) {
    await worker.run(() => void process.on('message', (message) => message === 'shutdown' && process.exit()));
  }
  await pm2.command('stop', await holder.run(() => process.env.pm_id));
  await ended([holder.pid]);
  assert.equal(await holds(heir, key), true);
  assert.deepEqual(await heir.run(({ games }, key) => games.get(key), key), ['e4']);
}));
