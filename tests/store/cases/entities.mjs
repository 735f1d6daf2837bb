// Entities in the server's store, with tests/cluster/documents.
import assert from 'node:assert/strict';
import { until } from '../../clients/lib/server.mjs';
import { ask, awkwardTexts, killAll, range, startDocuments, stopAll, visitor } from '../lib/calls.mjs';
import { both } from '../lib/runner.mjs';

const withTimers = '@entities WHERE due_ms IS NOT NULL';
const editors = async (stage, database, count = 1) =>
  Promise.all((await startDocuments(stage, database, count)).map((node) => visitor(stage, node)));

both('default', 'entities and their erasing survive a kill of all nodes', async (stage, database) => {
  const [a, b] = await editors(stage, database, 2);
  const keys = [...awkwardTexts, '', 'k'.repeat(1024)];
  await Promise.all(keys.map(async (key) => {
    assert.deepEqual([key, await ask(a, 'append', key, key), await ask(b, 'append', key, 'second')], [key, 1, 2]);
  }));
  assert.ok((await ask(a, 'append', 'k'.repeat(1025), 'line')).error);
  assert.equal(await ask(a, 'append', 'erased', 'regretted'), 1);
  assert.equal(await ask(a, 'schedule', 'erased', 'later', 3_600_000), true);
  assert.deepEqual([await database.contains('regretted'), await database.count(withTimers)], [true, 1]);
  assert.equal(await ask(b, 'erase', 'erased'), true);
  assert.deepEqual([await database.contains('regretted'), await database.count(withTimers)], [false, 0]);
  await killAll(stage);
  const [next] = await editors(stage, database);
  for (const key of keys) assert.deepEqual(await ask(next, 'open', key), { lines: [key, 'second'] });
  assert.equal(await ask(next, 'append', 'erased', 'anew'), 1);
});

both('extended', 'timers of entities fire once and without a call, after a kill and after a stop', async (stage, database) => {
  const keys = range(10).map(String);
  let [editor] = await editors(stage, database);
  for (const signal of ['SIGKILL', 'SIGTERM']) {
    await Promise.all(keys.map(async (key) => assert.equal(await ask(editor, 'schedule', key, signal, 2000), true)));
    await stopAll(stage, signal);
    [editor] = await editors(stage, database, 2);
    await until(async () => await database.count(withTimers) === 0, 'the timers');
  }
  for (const key of keys) assert.deepEqual(await ask(editor, 'open', key), { lines: ['SIGKILL', 'SIGTERM'] });
});

both('extended', 'the fence stops an earlier owner of entities, also after erasing', async (stage, database) => {
  const [earlier] = await editors(stage, database);
  for (const key of ['kept', 'erased']) assert.equal(await ask(earlier, 'append', key, 'first'), 1);
  stage.program = process.env.DOCUMENTS_BIN;
  const later = await visitor(stage, await stage.node({ GOSSAMER_STORE: database.url, GOSSAMER_CLUSTER_JOIN: '' }));
  assert.deepEqual([await ask(later, 'append', 'kept', 'second'), await ask(later, 'erase', 'erased')], [2, true]);
  for (const key of ['kept', 'erased']) assert.equal((await ask(earlier, 'append', key, 'x')).error?.code, 'entity_unavailable');
  await killAll(stage);
  const [next] = await editors(stage, database);
  assert.deepEqual(await ask(next, 'open', 'kept'), { lines: ['first', 'second'] });
  assert.deepEqual(await ask(next, 'open', 'erased'), { lines: [] });
});

both('extended', 'the store gives two owners with the same term different fences', async (stage, database) => {
  const [editor] = await editors(stage, database);
  assert.equal(await ask(editor, 'append', 'first', 'line'), 1);
  const term = BigInt(await database.sql('SELECT fence FROM @entities'));
  await database.sql('INSERT INTO @entities (type, key, fence) SELECT type, substr(key, 1, 1), fence FROM @entities');
  assert.equal(await ask(editor, 'append', 'f', 'line'), 1);
  assert.equal(BigInt(await database.sql('SELECT fence FROM @entities WHERE length(key) = 1')), term + 1n);
});

both('extended', 'entities answer no change while the database is locked, and then resume', async (stage, database) => {
  const [editor] = await editors(stage, database);
  assert.equal(await ask(editor, 'append', 'doc', 'before'), 1);
  const release = await database.lock();
  const { error } = await ask(editor, 'append', 'doc', 'during');
  assert.match(error.code, /^(entity_unavailable|outcome_unknown)$/);
  await release();
  await until(async () => (await ask(editor, 'open', 'doc')).lines, 'the document');
  const count = await ask(editor, 'append', 'doc', 'after');
  await killAll(stage);
  const lines = count === 3 && error.code === 'outcome_unknown' ? ['before', 'during', 'after'] : ['before', 'after'];
  assert.deepEqual(await ask((await editors(stage, database))[0], 'open', 'doc'), { lines });
});
