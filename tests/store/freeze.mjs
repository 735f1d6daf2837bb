// Writes a sample database of each kind into the folder in SAMPLES, for a new version of the schema. See README.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { now } from '../clients/backend/lib.mjs';
import {
  ask, ban, bar, entry, key, killAll, publish, replace, room, startChats, startDocuments, startNode, succeeds, unlimited, visitor,
} from './lib/calls.mjs';
import { both, runDeclared } from './lib/runner.mjs';

const folder = process.env.SAMPLES ?? assert.fail('set SAMPLES to a new folder');
const awkward = `é😀'"\\\0`;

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
  const calls = [];
  for (const request of [...keyed, ...pages.map((body) => ['history', body])])
    calls.push({ request, answer: JSON.parse((await succeeds(node, ...request)).text) });
  return calls;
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

both('default', 'a sample is written', async (stage, database) => {
  const node = await startNode(stage, database, unlimited);
  const content = { time: Date.now(), calls: await writeHistory(node), revocations: await writeRevocations(node) };
  await killAll(stage);
  content.chat = await writeChat(await visitor(stage, ...await startChats(stage, database, 1)));
  await killAll(stage);
  content.documents = await writeEntities(await visitor(stage, ...await startDocuments(stage, database, 1)));
  await killAll(stage);
  fs.mkdirSync(folder, { recursive: true });
  const write = (extension, data) => fs.writeFileSync(`${folder}/${database.kind}.${extension}`, data, { flag: 'wx' });
  write('json', `${JSON.stringify(content, null, 1)}\n`);
  write('sql', `${await database.dump()}\n`);
});

await runDeclared();
