// Runs the recipes in SQL of docs/reference/store.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import {
  accessOf, ask, awkwardTexts, ban, bar, entry, hears, isRepeat, key, killAll, publish, publishMany, range, read, reader, replace,
  room, startChats, startDocuments, startNode, stopAll, succeeds, unlimited, visitor,
} from '../lib/calls.mjs';
import { createDatabase } from '../lib/databases.mjs';
import { both, sqlite } from '../lib/runner.mjs';
import { run, tool } from '../lib/tools.mjs';

const page = fs.readFileSync(new URL('../../../docs/reference/store.md', import.meta.url), 'utf8');
const recipes = page.split('\n## Searching entries\n')[1];
const [sqliteSearch, postgresSearch, moveScript] = [...recipes.matchAll(/^```\w+\n(.*?)^```/gms)].map((match) => match[1]);

both('extended', 'the recipe for a search finds only kept messages, whatever they contain', async (stage, database) => {
  const node = await startNode(stage, database, unlimited);
  await publishMany(node, room, ['forgotten lunch', ...range(1000)]);
  await succeeds(node, 'forget', { room });
  assert.ok(await database.contains('forgotten lunch'), 'the row waits for its removal');
  await publishMany(node, room, [...awkwardTexts, '\ud800', '\udc00\ud83d', '\\\ud800\0\udc00', { '\0': '\udfff' }, null]);
  await succeeds(node, 'publish', { room: 'chat:\0\ud800', event: '\ud800\0', args: ['lunch elsewhere'] });
  await succeeds(node, 'publish', { room, event: '\ud800\0', args: ['Lunch at noon', '\udc00'] });
  await succeeds(node, 'publish', String.raw`{"room":"${room}","event":"said","args":["\u006cunch \uD83D\uDE00",1e999999]}`);
  const [draft, deletes] = await publish(node, room, 'draft lunch', 'regretted lunch', '\0late lunch', 'lunch \\u0000');
  await replace(node, room, draft, 'edited lunch');
  await succeeds(node, 'publish', entry(room, 'deleted lunch', { deletes }));

  const search = database.kind === 'sqlite' ? sqliteSearch : postgresSearch;
  const found = async (query) => (await run(database.shell, query)).split('\n').map((row) => row.split('|')[2]);
  assert.deepEqual(await found(search), ['edited lunch', 'lunch \\u0000', 'late lunch', 'lunch 😀', 'Lunch at noon']);
  await publish(node, room, { text: 'lunch in a field' });
  assert.deepEqual(await found(search.replace('$[1]', '$[1].text').replace('{1}', '{1,text}')), ['lunch in a field']);
});

/** A database of PostgreSQL in which the default application has created the tables. */
async function prepareTarget(stage) {
  const target = await createDatabase(stage, 'postgres');
  await startChats(stage, target, 1);
  await stopAll(stage);
  return target;
}

function move(file, target) {
  const folders = [target.server.bin, path.dirname(tool('sqlite3')), process.env.PATH];
  return run(['env', `PATH=${folders.join(':')}`, 'bash', '-c', moveScript, 'move.sh', file, target.url]);
}

sqlite('extended', 'the recipe for a move to PostgreSQL keeps every table, and positions and keys', async (stage, source) => {
  const target = await prepareTarget(stage);
  const openEditor = async (database) => visitor(stage, (await startDocuments(stage, database, 1))[0]);
  const [editor, documentKeys] = [await openEditor(source), ['', 'a\0|\n']];
  for (const name of documentKeys) assert.equal(await ask(editor, 'append', name, 'line'), 1);
  assert.equal(await ask(editor, 'schedule', '', 'later', 3_600_000), true);
  await killAll(stage);
  const options = { history_rules: 'chat:* size=unlimited age=30d' };
  const oldNode = await startNode(stage, source, options);
  const [since, draft, deletes] = await publishMany(oldNode, room, ['first', 'draft', 'regretted', ...awkwardTexts, '\ud800']);
  await replace(oldNode, room, draft, 'edited');
  const deletion = ['publish', entry(room, 'deleted', { deletes }), key('k')];
  const { position } = await succeeds(oldNode, ...deletion);
  for (const revocation of [ban('ada'), bar('bob')]) await succeeds(oldNode, ...revocation);
  const { entries } = await succeeds(oldNode, 'history', { room });
  await killAll(stage);

  assert.match(await move(source.file, target), /COMMIT$/);
  const tables = await target.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'gossamer'");
  for (const table of tables.split('\n')) {
    const literals = await run(source.shell, `.mode quote\nSELECT * FROM gossamer_${table};`);
    assert.notEqual(literals, '', `the case must fill ${table}`);
    const rows = literals.replace(/X'(\w*)'/gi, '\\x$1').replaceAll('NULL', '').replaceAll(',', '|').toLowerCase();
    assert.deepEqual((await target.sql(`TABLE @${table}`)).split('\n').sort(), rows.split('\n').sort());
  }

  const node = await startNode(stage, target, options);
  assert.deepEqual((await succeeds(node, 'history', { room })).entries, entries);
  await publish(node, 'chat:new', 'alone');
  assert.deepEqual(await read(node, 'chat:new'), ['alone']);
  const repeat = await succeeds(node, ...deletion);
  assert.deepEqual([repeat.position, isRepeat(repeat)], [position, true]);
  const client = await reader(stage, node, room, { since });
  await publish(node, room, 'moved');
  await hears(client, [...awkwardTexts, '\ud800', 'edited', 'deleted', 'moved']);
  assert.deepEqual(await accessOf(stage, node, ['ada', 'bob', 'eve']), ['token_revoked', 'barred', 'admitted']);
  await killAll(stage);
  const nextEditor = await openEditor(target);
  for (const name of documentKeys) assert.equal(await ask(nextEditor, 'append', name, 'moved'), 2);
});

sqlite('extended', 'the recipe for a move changes nothing with a wrong source or a used target', async (stage, source) => {
  const target = await prepareTarget(stage);
  await publish(await startNode(stage, source), room, 'kept');
  await stopAll(stage);
  async function isRefused(file, cause) {
    const dump = await target.dump();
    await assert.rejects(move(file, target), ({ message }) => cause.test(message.replace(moveScript, '')));
    assert.equal(await target.dump(), dump);
  }
  await isRefused(`${source.file}.missing`, /unable to open/);
  await source.sql('ALTER TABLE @revocations RENAME TO hidden');
  await isRefused(source.file, /no such table: gossamer_revocations/);
  await source.sql('ALTER TABLE hidden RENAME TO @revocations');
  await move(source.file, target);
  await isRefused(source.file, /the target already has data/);
});
