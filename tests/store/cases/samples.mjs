// The frozen databases in tests/compat open whole. Beside each dump, a JSON file says what it holds.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { until } from '../../clients/lib/server.mjs';
import { waitFor } from '../../lib/wait.mjs';
import {
  accessOf, ask, hears, publish, reader, room, startChats, startDocuments, startNode, stopAll, succeeds, unlimited, visitor,
} from '../lib/calls.mjs';
import { both } from '../lib/runner.mjs';
import { run } from '../lib/tools.mjs';

async function load(database, folder) {
  const file = (extension) => fs.readFileSync(new URL(`../../compat/${folder}/${database.kind}.${extension}`, import.meta.url));
  await run(database.shell, file('sql'));
  return JSON.parse(file('json'));
}

async function checkCalls(node, calls) {
  // The calls with keys come first, so the pages also show that their repeats have changed nothing.
  for (const { request, answer } of calls) {
    const found = await succeeds(node, ...request);
    for (const [name, value] of Object.entries(answer)) assert.deepEqual([request, found[name]], [request, value]);
  }
}

async function checkBackend(stage, database, { calls, revocations: { iat, users } }) {
  const node = await startNode(stage, database, unlimited);
  await checkCalls(node, calls);
  const { entries } = calls.find(({ answer }) => answer.entries).answer;
  const client = await reader(stage, node, room, { since: entries[0].position });
  await publish(node, room, 'new');
  await hears(client, [...entries.slice(1).map(({ args }) => args[0]), 'new']);
  assert.deepEqual(await accessOf(stage, node, Object.keys(users), iat), Object.values(users));
  assert.deepEqual(new Set(await accessOf(stage, node, Object.keys(users), iat + 600)), new Set(['admitted']));
}

async function checkEntities(stage, database, { documents }) {
  const editor = await visitor(stage, ...await startDocuments(stage, database, 1));
  await until(async () => await database.count('@entities WHERE due_ms IS NOT NULL') === 0, 'the timers');
  for (const [key, lines] of Object.entries(documents))
    assert.deepEqual([await ask(editor, 'open', key), await ask(editor, 'append', key, 'new')], [{ lines }, lines.length + 1]);
}

async function checkChat(stage, database, { time, chat: { authorKey, messages } }) {
  await database.shiftTimes(Date.now() - time - 60_000); // The chat keeps its messages for 30 days.
  const client = await visitor(stage, ...await startChats(stage, database, 1));
  await ask(client, 'hello', 'Ada', authorKey);
  const { history } = await ask(client, 'join', 'lobby');
  const timeless = (message) => ({ ...message, position: undefined, time: undefined });
  assert.deepEqual(history.map(timeless), messages.map(timeless));
  assert.equal((await ask(client, 'edit', 'lobby', history[0].position, 'new')).message?.id, messages[0].id);
}

for (const folder of ['store_1']) {
  both('default', `the sample ${folder} has its entries, keys, revocations, entities and timers`, async (stage, database) => {
    const content = await load(database, folder);
    await checkEntities(stage, database, content);
    await stopAll(stage);
    await checkBackend(stage, database, content);
  });
  both('extended', `the sample ${folder} has its chat`, async (stage, database) =>
    checkChat(stage, database, await load(database, folder)));
}

both('default', 'the sample of release 0.6 has its deletions, which only `since` shows', async (stage, database) => {
  const { options, calls } = await load(database, '527b02d');
  await checkCalls(await startNode(stage, database, options), calls);
});

both('extended', 'the sample of release 0.6 has its rules, which protect entries until retired', async (stage, database) => {
  await load(database, '527b02d');
  const entryCount = await database.count('@entries');
  // This node keeps entries for an hour, and those of the sample are older.
  const trial = await startNode(stage, database);
  for (const rule of ['chat:* size=500 age=unlimited', 'chat:month size=7 age=2592000s', 'user:* size=unlimited age=unlimited'])
    await trial.says(rule);
  // Any node deletes the two rows of the forgotten room, so their end shows that a pass has run.
  await waitFor(async () => await database.count('@entries') < entryCount, 'a pass');
  await stopAll(stage);
  assert.deepEqual([await database.count('@entries'), await database.count('@deletions')], [entryCount - 2, 2]);
  await database.sql('DELETE FROM @rules');
  await startNode(stage, database);
  await waitFor(async () => await database.count('@entries') + await database.count('@deletions') === 0, 'the trimming');
});
