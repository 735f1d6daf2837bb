// What a store adds to the chat's protocol (examples/chat/PROTOCOL.md). GOSSAMER_BIN is the gossamer program.
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { temporaryFolder } from '../lib/launcher.mjs';
import { ask, good, member, numbered, sendAll } from './lib/chat.mjs';
import { event, startGossamer, unique } from './lib/server.mjs';

const key = 'the secret of the author';
const refused = async (code, ...args) => assert.equal((await ask(...args)).error?.code, code, JSON.stringify(args.slice(1)));

describe('the chat with a store', () => {
  const options = [`--store=sqlite:${temporaryFolder()}/chat.db`, '--drain-time=0'];
  let server;
  let room;
  before(async () => { server = await startGossamer(options); });
  after(() => server?.stop());
  beforeEach(() => { room = unique('room'); });
  const enter = (...secret) => member(server.url, room, ...secret);
  const say = async (socket, text) => (await good(socket, 'message', room, text)).message;

  it('tells the others of an edit and a deletion, and keeps only the last version', async () => {
    const [author, reader] = [await enter(key), await enter()];
    assert.equal(author.greeted.stored, true);
    const heard = event(reader, 'message');
    let last = await say(author, 'frist');
    assert.deepEqual((await heard)[0], last);
    assert.deepEqual(Object.keys(last).sort(), ['from', 'id', 'position', 'room', 'text', 'time']);
    for (const [name, mark, text, ...args] of [['edit', 'edited', 'first', ' first '], ['delete', 'deleted', '']]) {
      const told = event(reader, 'message-changed');
      const { message } = await good(author, name, room, last.position, ...args);
      assert.deepEqual([message.id, message.time, message.from, message.text, message[mark]],
        [last.id, last.time, last.from, text, true]);
      assert.deepEqual((await told)[0], message);
      assert.deepEqual((await enter()).joined.history, name === 'delete' ? [] : [message]);
      await refused('not_found', author, name, room, last.position, ...args);
      last = message;
    }
    await refused('not_found', author, 'edit', room, last.position, 'back again');
    assert.ok((await say(author, 'second')).id > last.id);
  });

  it('lets only the author change a message, with or without a key', async () => {
    const strangers = [await enter('the secret of a stranger'), await enter()];
    for (const author of [await enter(key), await enter()]) {
      const { id, position } = await say(author, 'mine');
      for (const stranger of [...strangers, await enter(author.id)]) {
        await refused('not_yours', stranger, 'edit', room, position, 'yours');
        await refused('not_yours', stranger, 'delete', room, position);
      }
      assert.deepEqual([(await good(author, 'join', room)).own, (await good(strangers[0], 'join', room)).own], [[id], []]);
      await good(author, 'delete', room, position);
    }
  });

  it('accepts one of two edits at the same time', async () => {
    const tabs = [await enter(key), await enter(key)];
    const { position } = await say(tabs[0], 'draft');
    const answers = await Promise.all(tabs.map((tab) => ask(tab, 'edit', room, position, tab.id)));
    assert.deepEqual(answers.map((one) => one.error?.code ?? 'ok').sort(), ['not_found', 'ok']);
  });

  it('keeps the messages and the authors of an empty room through a restart', async () => {
    const author = await enter(key);
    const said = await say(author, 'before');
    await good(author, 'leave', room);
    await server.stop();
    server = await startGossamer(options);
    const again = await enter(key);
    assert.deepEqual([again.joined.history, again.joined.earlier], [[said], undefined]);
    assert.deepEqual((await good(again, 'edit', room, said.position, 'after')).message.from, said.from);
  });

  it('pages back to the first message, with a changed one in the page of its change', async () => {
    const said = await sendAll(server.url, room, key, numbered(120));
    [said[2]] = await sendAll(server.url, room, key, [['edit', said[2].position, 'changed']]);
    const reader = await enter();
    const pages = [reader.joined];
    while (pages.at(-1).earlier && pages.length < 5) pages.push(await good(reader, 'earlier', room, pages.at(-1).earlier));
    assert.deepEqual(pages.map((page) => page.history), [[said[2], ...said.slice(71)], said.slice(21, 71),
      [said[0], said[1], ...said.slice(3, 21)]]);
  });

  it('leaves deleted messages out of the first page and of earlier ones', async () => {
    const said = await sendAll(server.url, room, key, numbered(40));
    const deleteAll = (messages) => sendAll(server.url, room, key, messages.map(({ position }) => ['delete', position]));
    await deleteAll(said.splice(5, 30));
    said.push(...await sendAll(server.url, room, key, numbered(55)));
    await deleteAll(said.splice(-3));
    const reader = await enter();
    const { history, earlier } = await good(reader, 'earlier', room, reader.joined.earlier);
    assert.deepEqual([reader.joined.history, history, earlier], [said.slice(-50), said.slice(0, -50), undefined]);
  });

  it('refuses bad arguments, and rooms that the socket has left', async () => {
    const author = await enter(key);
    const { position } = await say(author, 'text');
    for (const wrong of ['x'.repeat(15), 'x'.repeat(65), 7]) await refused('bad_request', author, 'hello', unique('p'), wrong);
    await refused('bad_text', author, 'edit', room, position, ' ');
    await refused('bad_request', author, 'edit', room, position);
    for (const name of ['earlier', 'edit', 'delete']) {
      await refused('bad_request', author, name, room, 7, 'text');
      await refused('bad_request', author, name, room, 'nowhere', 'text');
    }
    await good(author, 'leave', room);
    for (const name of ['earlier', 'edit', 'delete']) await refused('not_in_room', author, name, room, position, 'text');
  });

  it('counts changes towards the limit of messages', async () => {
    const author = await enter(key);
    const { position } = await say(author, 'text');
    const burst = numbered(20).map(([, text]) => ask(author, 'message', room, text));
    await Promise.all([...burst, refused('too_fast', author, 'edit', room, position, 'more')]);
  });
});

it('the chat without a store refuses changes', async () => {
  const server = await startGossamer(['--drain-time=0']);
  try {
    const author = await member(server.url, 'lobby', key);
    assert.equal(author.greeted.stored, undefined);
    for (const name of ['earlier', 'edit', 'delete']) await refused('needs_store', author, name, 'lobby', 'position', 'text');
  } finally {
    await server.stop();
  }
});
