// Sizes and ages by room, and the deletion of rows.
import assert from 'node:assert/strict';
import { until } from '../../clients/lib/server.mjs';
import { until as eventually } from '../../lib/launcher.mjs';
import {
  call, entry, hears, optionsFor, publish, publishMany, range, read, reader, refusal, refusesToStart, room, startNode, stopAll,
  succeeds, unlimited,
} from '../lib/calls.mjs';
import { both, plain } from '../lib/runner.mjs';

/** Makes everything in the store older, in place of a wait. */
const age = (database, minutes) => database.shiftTimes(-minutes * 60_000);

async function followsRules(stage, database = {}) {
  const history_rules = 'team:big:* size=6,team:* size=2,team:big:one size=1,brief:* age=1s';
  const node = await startNode(stage, database, { history_size: 4, history_rules });
  const at = await publish(node, 'brief:1', 0, 1);
  const sizes = Object.entries({ 'chat:1': 4, 'team:1': 2, 'team:big:1': 6, 'team:big:one': 1, 'team:big:one2': 6 });
  for (const [name] of sizes) await publishMany(node, name, range(8));
  await until(async () => (await read(node, 'brief:1')).length === 0, 'the expiry');
  assert.deepEqual(await Promise.all(at.map((since) => read(node, 'brief:1', { since }))), [['entries_removed'], []]);
  for (const [name, size] of sizes) assert.deepEqual([name, await read(node, name)], [name, range(8).slice(-size)]);
  assert.equal(refusal(await call(node, 'publish', entry('other:1', 0))), '400 no_history');
}
both('default', 'the longest pattern sets size and age', followsRules);
plain('default', 'no store: the longest pattern sets size and age', followsRules);

plain('default', 'no store: unlimited and malformed rules are refused', async (stage) => {
  for (const more of [{ history_size: 0 }, { history_age: 0 }, { history_rules: 'chat:* size=unlimited' }])
    await refusesToStart(stage, optionsFor({}, more), /store/);
  for (const history_rules of ['chat:* size=-1', 'chat:* size=', 'chat:* age=3x', 'chat:* sise=1', `a age=${'9'.repeat(17)}d`])
    await refusesToStart(stage, optionsFor({}, { history_rules }), /history.rules/i);
});

both('extended', 'the defaults stay 100 entries and one hour, and a rule lifts them', async (stage, database) => {
  const history_rules = 'all:* size=unlimited age=0,month:* size=0 age=30d';
  const [node, rooms] = [await startNode(stage, database, { history_rules }), [room, 'month:1', 'all:1']];
  for (const name of rooms) await publishMany(node, name, range(120));
  for (const [minutes, sizes] of [[50, [100, 120, 120]], [11, [0, 120, 120]], [30 * 24 * 60, [0, 0, 120]]]) {
    await age(database, minutes);
    assert.deepEqual(await Promise.all(rooms.map(async (name) => (await read(node, name, { last: 999 })).length)), sizes);
  }
});

both('extended', 'hidden rows are deleted once they are five minutes old, and no others', async (stage, database) => {
  const options = { history_size: 3, history_rules: 'all:* size=0 age=0,brief:* age=1m', join_rooms: 'brief:*' };
  const first = await startNode(stage, database, { ...unlimited, history_rooms: 'chat:*,all:*,brief:*' });
  await publishMany(first, room, [...Array(1500).fill('surplus'), 0, 1, 2]);
  await publish(first, 'brief:1', 'expired');
  await publish(first, 'all:1', ...range(5));
  await publish(first, 'all:2', 'forgotten text');
  await succeeds(first, 'forget', { room: 'all:2' });
  assert.ok(await database.contains('surplus'));
  await age(database, 6);
  const [at, [since]] = await Promise.all([room, 'brief:1'].map(async (name) =>
    (await succeeds(first, 'history', { room: name, last: 2000 })).entries.map(({ position }) => position)));
  await publish(first, 'chat:2', 'still young', 0, 1, 2);
  await stopAll(stage);
  const node = await startNode(stage, database, options);
  await eventually(async () => await database.count('@entries') < 20, 'the deletion');
  for (const text of ['"surplus"', '"expired"', 'forgotten text'])
    await eventually(async () => !await database.contains(text), `the deletion of ${text}`);
  assert.ok(await database.contains('still young'));
  assert.deepEqual(await read(node, 'all:1'), range(5));
  assert.deepEqual(await read(node, room, { since: at[0] }), [0, 1, 2, 'entries_removed']);
  assert.deepEqual(await read(node, room, { since: at.at(-4) }), [0, 1, 2]);
  assert.equal(refusal(await call(node, 'publish', entry(room, 9, { replaces: at[0] }))), '404 not_found');
  const client = await reader(stage, node, 'brief:1', { since });
  await publish(node, 'brief:1', 'next');
  await hears(client, ['next']);
});

// A visit to each of these rooms, at 4,000 a second, would outlast the case.
both('extended', 'rooms without entries do not delay a deletion', async (stage, database) => {
  await publish(await startNode(stage, database), room, 'expired');
  await stopAll(stage);
  await age(database, 120);
  const bytes = (text) => database.kind === 'sqlite' ? `CAST(${text} AS blob)` : `convert_to(${text}, 'UTF8')`;
  await database.sql(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500000)
    INSERT INTO @rooms (id, nsp, name, seq, time_us) SELECT i + 1, ${bytes("'/'")}, ${bytes("'chat:0' || i")}, 1, 1 FROM n;
    INSERT INTO @entries (room, seq, time_us, previous_us, number, ordinal, key_hash, digest, call_id)
      SELECT id, 1, ${1000 * Date.now()}, 0, 1, 1, 0, 0, 0 FROM @rooms WHERE id BETWEEN 2 AND 3001;
    UPDATE @rooms SET id = 600000 WHERE id = 1; UPDATE @entries SET room = 600000 WHERE room = 1`);
  await startNode(stage, database);
  await eventually(async () => await database.count('@entries WHERE room = 600000') === 0, 'the deletion');
  assert.equal(await database.count('@entries'), 3000);
});

// The 40,000 other rooms put the next pass 13 minutes away.
both('extended', 'an entry is deleted when it becomes due, without a pass', async (stage, database) => {
  const first = await startNode(stage, database, { history_size: 1 });
  await publish(first, room, 'surplus');
  await publish(first, 'chat:2', 'expired');
  await stopAll(stage);
  await age(database, 6);
  const names = database.kind === 'sqlite' ? `CAST('user:' || i AS blob)` : `convert_to('user:' || i, 'UTF8')`;
  await database.sql(`WITH RECURSIVE n(i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < 40000)
    INSERT INTO @rooms (id, nsp, name, seq, time_us) SELECT i, (SELECT nsp FROM @rooms WHERE id = 1), ${names}, 1, 1 FROM n;
    INSERT INTO @entries (room, seq, time_us, previous_us, number, ordinal, key_hash, digest, call_id)
      SELECT id, 1, ${1000 * Date.now()}, 0, 1, 1, 0, 0, 0 FROM @rooms WHERE id > 2;
    UPDATE @entries SET time_us = ${1000 * (Date.now() - 3_575_000)} WHERE room = 2`);
  const node = await startNode(stage, database, { history_size: 1 });
  await eventually(async () => await database.count('@entries WHERE room = 2') === 0, 'the deletion by age');
  await publish(node, room, 'kept');
  await eventually(async () => await database.count('@entries WHERE room = 1') === 1, 'the deletion by size');
  assert.deepEqual(await read(node, room), ['kept']);
});

const explicitLimits = { rule: { history_rules: 'chat:* size=unlimited age=unlimited' }, options: unlimited };
for (const [kind, limits] of Object.entries(explicitLimits)) {
  both('extended', `a node without the recorded ${kind} trims nothing, and a shorter rule is logged`, async (stage, database) => {
    const production = await startNode(stage, database, limits);
    const [deletes] = await publishMany(production, room, range(150));
    await succeeds(production, 'publish', entry(room, 'gone', { deletes }));
    await publish(production, room, 'last');
    // Any node deletes the rows of a forgotten room, so their end shows that a pass has run.
    await publish(production, 'chat:2', 0);
    await succeeds(production, 'forget', { room: 'chat:2' });
    await stopAll(stage);
    await age(database, 120);
    const trial = await startNode(stage, database);
    await trial.says(/chat:\* size=unlimited age=unlimited.*has no such rule/);
    await eventually(async () => await database.count('@entries') < 154, 'a pass');
    assert.deepEqual([await database.count('@entries'), await database.count('@deletions')], [152, 1]);
    await stopAll(stage);
    const shorter = await startNode(stage, database, { history_rules: 'chat:* size=1 age=unlimited' });
    await shorter.says(/size=1 .*keeps less than/);
    await eventually(async () => await database.count('@entries') === 1, 'the deletion');
    assert.deepEqual([await read(shorter, room), await database.count('@deletions')], [['last'], 0]);
  });
}
