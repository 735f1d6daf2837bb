// Entities in the server's store, with tests/cluster/documents.
import assert from 'node:assert/strict';
import { until } from '../../clients/lib/server.mjs';
import { ask, awkwardTexts, fill, killAll, range, startDocuments, stopAll, visitor } from '../lib/calls.mjs';
import { both, postgres } from '../lib/runner.mjs';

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

both('extended', 'the calls of many entities share commits', async (stage, database) => {
  const [node] = await startDocuments(stage, database, 1);
  const editor = await visitor(stage, node);
  const queryCount = () => node.metric('store_queries_total');
  assert.equal(await fill(editor, 'first', 64, 20), 1280);
  const earlierCount = await queryCount();
  assert.equal(await fill(editor, 'second', 64, 20), 1280);
  const commitCount = await queryCount() - earlierCount;
  assert.ok(commitCount >= 20 && commitCount < 1280 / 2, `1280 calls took ${commitCount} commits`);
  await killAll(stage);
  assert.equal(await database.count(`@entities WHERE length(state) = ${'{"lines":["first","second"]}'.length}`), 1280);
});

/** Appends to the documents 0 to 199 at once, and returns the error code of each one that has failed. */
async function failuresOf(editor, lineOf) {
  const answers = await Promise.all(range(200).map((i) => ask(editor, 'append', String(i), lineOf(i))));
  return Object.fromEntries(answers.flatMap(({ error }, i) => error ? [[i, error.code]] : []));
}

both('extended', 'a fence or a constraint fails only its own entity of a commit', async (stage, database) => {
  const [editor] = await editors(stage, database);
  assert.equal(await fill(editor, 'first', 200, 1), 200);
  await database.refuseState('poison');
  await database.sql(`UPDATE @entities SET fence = fence + 1 WHERE key = CAST('70' AS ${database.bytesType})`);
  const failures = await failuresOf(editor, (i) => i === 130 ? 'poison' : 'second');
  assert.deepEqual(failures, { 70: 'entity_unavailable', 130: 'outcome_unknown' });
  await killAll(stage);
  assert.equal(await database.count(`@entities WHERE length(state) = ${'{"lines":["first","second"]}'.length}`), 198);
});

postgres('extended', 'a locked row fails only its own entity of a commit', async (stage, database) => {
  const [editor] = await editors(stage, database);
  assert.equal(await fill(editor, 'first', 200, 1), 200);
  const release = await database.lock(`BEGIN; UPDATE @entities SET fence = fence WHERE key = '70'`);
  assert.deepEqual(await failuresOf(editor, () => 'second'), { 70: 'outcome_unknown' });
  assert.deepEqual(await failuresOf(editor, () => 'third'), { 70: 'entity_unavailable' });
  await release();
  await until(async () => (await ask(editor, 'open', '70')).lines, 'the document');
  assert.equal(await ask(editor, 'append', '70', 'second'), 2);
});

both('extended', 'a stop saves 30,000 entities that have answered without saving', async (stage, database) => {
  const [node] = await startDocuments(stage, database, 1, { WRITE_BEHIND: 'yes' });
  assert.equal(await fill(await visitor(stage, node), 'line', 200, 150), 30_000);
  assert.equal(await database.count('@entities WHERE state IS NOT NULL'), 0);
  await node.stop();
  assert.deepEqual([node.exit.code, await database.count('@entities WHERE state IS NOT NULL')], [0, 30_000]);
});
