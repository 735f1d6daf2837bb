// The chat on both databases and on several nodes. tests/clients/chat_store.test.mjs has the rest of its protocol.
import assert from 'node:assert/strict';
import { argumentsOf } from '../../backend/lib.mjs';
import { unique, until } from '../../clients/lib/server.mjs';
import { ask, killAll, range, startChats, stopAll, visitor } from '../lib/calls.mjs';
import { both } from '../lib/runner.mjs';

const [room, adasKey] = ['garden', 'the key that Ada keeps'];
const codeOf = async (...call) => (await ask(...call)).error?.code;

async function granted(...call) {
  const answer = await ask(...call);
  assert.ok(answer.ok, JSON.stringify(answer));
  return answer;
}

/** A client in the room, with the acks `hello` and `joined`. */
async function person(stage, node, ...key) {
  const client = await visitor(stage, node);
  client.hello = await granted(client, 'hello', unique('p'), ...key);
  client.joined = await granted(client, 'join', room);
  return client;
}

const say = async (client, text) => (await granted(client, 'message', room, text)).message;

both('extended', 'in the chat, only the author edits and deletes, also after a restart', async (stage, database) => {
  const first = await person(stage, (await startChats(stage, database, 1))[0], adasKey);
  assert.equal(first.hello.stored, true);
  const [typo, rude, kept] = [await say(first, 'mistaek'), await say(first, 'regretted'), await say(first, 'kept')];
  await granted(first, 'leave', room);
  await stopAll(stage);
  const [a, b] = await startChats(stage, database, 2);
  const [ada, bob] = [await person(stage, a, adasKey), await person(stage, b, 'the key that Bob keeps')];
  assert.deepEqual(bob.joined.history, [typo, rude, kept]);
  assert.equal(await codeOf(bob, 'edit', room, typo.position, 'mine'), 'not_yours');
  assert.equal(await codeOf(bob, 'delete', room, typo.position), 'not_yours');
  const { message: edited } = await granted(ada, 'edit', room, typo.position, 'mistake');
  const { message: deleted } = await granted(ada, 'delete', room, rude.position);
  assert.deepEqual(edited, { ...typo, text: 'mistake', edited: true, position: edited.position });
  assert.deepEqual(deleted, { ...rude, text: '', deleted: true, position: deleted.position });
  for (const { position } of [typo, deleted]) assert.equal(await codeOf(ada, 'edit', room, position, 'again'), 'not_found');
  const last = await say(bob, 'last');
  assert.ok(last.id > kept.id);
  await until(() => argumentsOf(bob, 'message-changed').length >= 2 && argumentsOf(ada, 'message').length > 0, 'the events');
  assert.deepEqual([argumentsOf(bob, 'message-changed'), argumentsOf(ada, 'message-changed')], [[edited, deleted], []]);
  assert.deepEqual((await person(stage, b)).joined.history.sort((x, y) => x.id - y.id), [edited, kept, last]);
  for (const text of ['mistaek', 'regretted', adasKey]) assert.ok(!await database.contains(text), text);
});

both('extended', 'the chat scrolls back to its first message', async (stage, database) => {
  const [[node], messages] = [await startChats(stage, database, 1), []];
  for (const author of range(7)) {
    const client = await person(stage, node);
    for (const line of range(19)) messages.push(await say(client, `${author}.${line}`));
  }
  await killAll(stage);
  const client = await person(stage, (await startChats(stage, database, 1))[0]);
  const pages = [client.joined];
  while (pages[0].earlier && pages.length < 10) pages.unshift(await granted(client, 'earlier', room, pages[0].earlier));
  assert.deepEqual([pages.flatMap(({ history }) => history), pages[0].earlier], [messages, undefined]);
});
