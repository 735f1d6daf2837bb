// Writes a sample database of each kind into the folder in SAMPLES, for a new version of the schema. See README.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { now } from '../backend/lib.mjs';
import {
  ask, ban, bar, entry, key, killAll, publish, replace, room, startChats, startDocuments, startNode, succeeds, unlimited, visitor,
} from './lib/calls.mjs';
import { both, runDeclared } from './lib/runner.mjs';

const folder = process.env.SAMPLES ?? assert.fail('set SAMPLES to a new folder');
const awkward = `é😀'"\\\0`;

async function record(node, requests) {
  const calls = [];
  for (const request of requests) calls.push({ request, answer: JSON.parse((await succeeds(node, ...request)).text) });
  return calls;
}

async function writeHistory(node) {
  const [since] = await publish(node, room, 'first');
  const [erased, oddRoom] = [['publish', entry(room, 'erased'), key('erased')], `chat:${awkward}`];
  await replace(node, room, (await succeeds(node, ...erased)).position, 'edited');
  const [forgotten] = await publish(node, 'chat:forgotten', 1, 2);
  await succeeds(node, 'forget', { room: 'chat:forgotten' }); // A key of this call would last only five minutes.
  const keyed = [
    erased,
    ['publish', entry('chat:forgotten', 3), key('kept')],
    ['publish', { room: oddRoom, event: awkward, args: [awkward, '\ud800', { list: [1.5, null] }] }, key('odd')],
    ['batch', { commands: [1, 2].map((value) => entry(room, value, { op: 'publish' })) }, key('batch')],
  ];
  const pages = [{ room }, { room, since }, { room: oddRoom }, { room: 'chat:forgotten', since: forgotten }];
  return record(node, [...keyed, ...pages.map((body) => ['history', body])]);
}

async function writeRevocations(node) {
  const [iat, end] = [now() - 1, Date.UTC(2100) / 1000];
  for (const request of [ban(awkward, end), bar('barred', end), ban('pardoned', end), ban('pardoned', 0)])
    await succeeds(node, ...request);
  return { iat, users: { [awkward]: 'token_revoked', barred: 'barred', pardoned: 'admitted' } };
}

async function writeChat(client) {
  const [authorKey, messages] = ['the key of the author', []];
  await ask(client, 'hello', 'Ada', authorKey);
  await ask(client, 'join', 'lobby');
  for (const text of ['kept', 'typo', 'regretted']) messages.push((await ask(client, 'message', 'lobby', text)).message);
  assert.ok((await ask(client, 'edit', 'lobby', messages[1].position, 'edited')).ok);
  assert.ok((await ask(client, 'delete', 'lobby', messages[2].position)).ok);
  return { authorKey, messages: (await ask(client, 'join', 'lobby')).history };
}

/** Returns the lines of each document once its timers have fired. */
async function writeEntities(client) {
  for (const sent of [
    ['append', awkward, awkward], ['append', 'erased', 'line'], ['erase', 'erased'],
    ['append', 'timed', 'first'], ['schedule', 'timed', 'second', 60_000], ['schedule', 'timed', 'third', 120_000],
  ]) assert.equal((await ask(client, ...sent)).error, undefined);
  return { [awkward]: [awkward], erased: [], timed: ['first', 'second', 'third'] };
}

async function writeFiles(database, content) {
  fs.mkdirSync(folder, { recursive: true });
  const write = (extension, data) => fs.writeFileSync(`${folder}/${database.kind}.${extension}`, data, { flag: 'wx' });
  write('json', `${JSON.stringify(content, null, 1)}\n`);
  write('sql', `${await database.dump()}\n`);
}

both('default', 'a whole sample is written', async (stage, database) => {
  const node = await startNode(stage, database, unlimited);
  const content = { time: Date.now(), calls: await writeHistory(node), revocations: await writeRevocations(node) };
  await killAll(stage);
  content.chat = await writeChat(await visitor(stage, ...await startChats(stage, database, 1)));
  await killAll(stage);
  content.documents = await writeEntities(await visitor(stage, ...await startDocuments(stage, database, 1)));
  await killAll(stage);
  await writeFiles(database, content);
});

both('default', 'a sample of deletions and rules is written', async (stage, database) => {
  const options = { ...unlimited, history_rules: 'chat:* size=500 age=unlimited,chat:month size=7 age=30d' };
  const node = await startNode(stage, database, options);
  const [since, regretted, typo] = await publish(node, room, 'first', 'regretted', 'typo');
  const deletion = ['publish', entry(room, 'deleted', { deletes: regretted }), key('deletion')];
  await succeeds(node, ...deletion);
  await succeeds(node, 'publish', entry(room, 'deleted after an edit', { deletes: await replace(node, room, typo, 'edited') }));
  const [before] = await publish(node, room, 'last');
  await publish(node, 'user:1', 'kept by the general options');
  await publish(node, 'user:forgotten', 'a forgotten entry');
  await succeeds(node, 'forget', { room: 'user:forgotten' });
  const pages = [{ room }, { room, last: 2 }, { room, before }, { room, since }, { room: 'user:1' }];
  const calls = await record(node, [deletion, ...pages.map((body) => ['history', body])]);
  await killAll(stage);
  await writeFiles(database, { options, calls });
});

await runDeclared();
