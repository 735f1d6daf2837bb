// The chat's protocol (examples/chat/PROTOCOL.md) against the gossamer program: GOSSAMER_BIN, or GOSSAMER_CMD for a command line.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { ask, good } from './lib/chat.mjs';
import { releases } from './lib/deps.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, patience_ms, startGossamer, unique, until, within } from './lib/server.mjs';

let server;
before(async () => { server = await startGossamer(); });
after(() => server?.stop());

let sockets;
beforeEach(() => { sockets = []; });
afterEach(() => { for (const socket of sockets) socket.disconnect(); });

async function connect() {
  const socket = releases[0].io(server.url, { transports: ['websocket'], forceNew: true, reconnection: false });
  sockets.push(socket);
  socket.log = [];
  socket.onAny((name, ...args) => { if (name !== 'rooms') socket.log.push([name, ...args]); });
  await event(socket, 'connect');
  return socket;
}
const bad = async (code, message, ...args) => assert.deepEqual(await ask(...args), { ok: false, error: { code, message } });
async function person(name = unique('p'), ...rooms) {
  const socket = await connect();
  socket.me = (await good(socket, 'hello', name)).me;
  for (const room of rooms) await good(socket, 'join', room);
  return socket;
}
/** Removes and returns the next event of this socket, except `rooms`. */
const told = (socket, ms = patience_ms) => within(ms, (async () => {
  while (!socket.log.length) await new Promise((resolve) => { socket.onAny(function once() { socket.offAny(once); resolve(); }); });
  return socket.log.shift();
})(), 'something told');
const toldOf = async (socket, name, ms) => {
  for (;;) {
    const heard = await told(socket, ms);
    if (heard[0] === name) return heard.slice(1);
  }
};

describe('hello', () => {
  it('sets a name without blanks at its ends, and returns the rooms with the lobby', async () => {
    const socket = await connect();
    const name = unique('Ada');
    const answer = await good(socket, 'hello', ` \t${name}\u00a0`);
    assert.deepEqual(answer.me, { id: socket.id, name });
    assert.ok(answer.rooms.some((one) => one.room === 'lobby' && Number.isInteger(one.online)));
    assert.ok(Math.abs(answer.time - Date.now()) < 60_000);
  });

  it('refuses bad names', async () => {
    const socket = await connect();
    const sentence = 'a name has 1 to 24 characters';
    for (const name of ['', '  \t', 'x'.repeat(25)]) await bad('bad_name', sentence, socket, 'hello', name);
    for (const name of ['a\nb', '\u007f']) await bad('bad_name', 'a name cannot have control characters', socket, 'hello', name);
    await bad('bad_name', 'a name cannot have half of a surrogate pair', socket, 'hello', '\ud800');
    for (const name of [1, null, {}, ['x'], true]) await bad('bad_request', 'bad request', socket, 'hello', name);
    await bad('bad_request', 'bad request', socket, 'hello');
    await good(socket, 'hello', '\u{1F600}'.repeat(24));
  });

  it('reserves a name for one socket until it disconnects', async () => {
    const name = unique('Grace');
    const first = await person(name);
    const second = await connect();
    await bad('name_taken', 'this name is taken', second, 'hello', name.toUpperCase());
    await good(first, 'hello', name);
    first.disconnect();
    await within(patience_ms, (async () => { while (!(await ask(second, 'hello', name)).ok); })(), 'free name');
  });

  it('renames in every room', async () => {
    const room = unique('room');
    const [a, b] = [await person(undefined, room), await person(undefined, room)];
    const name = unique('new');
    await good(b, 'hello', name);
    assert.deepEqual(await toldOf(a, 'person-renamed'), [room, { id: b.id, name }]);
  });

  it('is required before anything else', async () => {
    const socket = await connect();
    for (const args of [['join', 'x'], ['leave', 'x'], ['message', 'x', 'y'], ['typing', 'x', true]])
      await bad('no_name', 'say hello first', socket, ...args);
  });
});

describe('rooms', () => {
  it('report who is there, who joins and who leaves', async () => {
    const room = unique('room');
    const a = await person(unique('b'));
    const b = await person(unique('a'));
    assert.deepEqual(await good(a, 'join', ` ${room} `), { ok: true, room: { room, online: 1 }, people: [a.me], history: [] });
    const answer = await good(b, 'join', room);
    assert.deepEqual(answer.room, { room, online: 2 });
    assert.deepEqual(answer.people, [a.me, b.me].sort((x, y) => (x.name < y.name ? -1 : 1)));
    assert.deepEqual(await told(a), ['person-joined', room, b.me]);
    await good(b, 'join', room); // again: no event
    await good(b, 'leave', room);
    assert.deepEqual(await told(a), ['person-left', room, b.me]);
    await good(b, 'join', room);
    await told(a);
    b.disconnect();
    assert.deepEqual(await told(a), ['person-left', room, b.me]);
  });

  it('are announced to everyone with a name', async () => {
    const [watcher, a] = [await person(), await person()];
    const room = unique('room');
    const online = (wanted) => within(patience_ms, new Promise((resolve) => {
      watcher.on('rooms', function check(list) {
        if ((list.find((one) => one.room === room)?.online ?? 0) !== wanted) return;
        watcher.off('rooms', check);
        resolve(list);
      });
    }), `rooms with ${wanted}`);
    const first = online(1);
    await good(a, 'join', room);
    const list = await first;
    assert.deepEqual(list, [...list].sort((x, y) => y.online - x.online || (x.room < y.room ? -1 : 1)));
    const gone = online(0);
    await good(a, 'leave', room);
    assert.ok(!(await gone).some((one) => one.room === room), 'an empty room is gone');
  });

  it('are refused with bad names', async () => {
    const a = await person();
    for (const room of ['', ' ', 'x'.repeat(33)]) await bad('bad_room', 'a room has 1 to 32 characters', a, 'join', room);
    await bad('bad_room', 'a room cannot have control characters', a, 'join', 'a\tb');
    await bad('bad_request', 'bad request', a, 'join', 7);
    await bad('not_in_room', 'join the room first', a, 'leave', unique('none'));
  });

  it('are at most 16 for one socket', async () => {
    const a = await person();
    for (let i = 0; i < 16; i++) await good(a, 'join', unique('many'));
    await bad('too_many_rooms', 'too many rooms', a, 'join', unique('many'));
  });
});

describe('messages', () => {
  it('reach the others, and the sender by ack', async () => {
    const room = unique('room');
    const [a, b, c] = [await person(undefined, room), await person(undefined, room), await person(undefined, unique('other'))];
    const { message } = await good(a, 'message', room, '  two\nlines \u{1F600} ');
    assert.deepEqual({ ...message, time: 0 }, { id: 1, room, from: a.me, text: 'two\nlines \u{1F600}', time: 0 });
    assert.deepEqual(await toldOf(b, 'message'), [message]);
    assert.equal((await good(b, 'message', room, 'x')).message.id, 2);
    await good(c, 'hello', c.me.name);
    assert.ok(!c.log.some(([name]) => name === 'message'));
  });

  it('are kept once for each nonce, whichever socket repeats them', async () => {
    const room = unique('room');
    const [a, b] = [await person(undefined, room), await person(undefined, room)];
    const { message } = await good(a, 'message', room, 'once', 'the nonce of the message');
    await bad('already_sent', 'this message has been sent already', b, 'message', room, 'once', 'the nonce of the message');
    assert.deepEqual((await good(b, 'join', room)).history, [message]);
  });

  it('are remembered, the last 50', async () => {
    const room = unique('room');
    const speakers = [];
    for (let i = 0; i < 3; i++) speakers.push(await person(undefined, room));
    for (let i = 0; i < 60; i++) await good(speakers[i % 3], 'message', room, `text ${i}`);
    const { history } = await good(await person(), 'join', room);
    assert.deepEqual(history.map((one) => [one.id, one.text]), Array.from({ length: 50 }, (_, i) => [i + 11, `text ${i + 10}`]));
  });

  it('are refused when bad', async () => {
    const room = unique('room');
    const a = await person(undefined, room);
    for (const text of ['', ' \n', 'x'.repeat(2001)]) await bad('bad_text', 'a message has 1 to 2000 characters', a, 'message', room, text);
    await bad('bad_text', 'a message cannot have control characters', a, 'message', room, 'a\u0000');
    await bad('bad_text', 'a message cannot have half of a surrogate pair', a, 'message', room, '\udc00');
    for (const nonce of [7, 'x'.repeat(15), 'x'.repeat(65)]) await bad('bad_request', 'bad request', a, 'message', room, 'text', nonce);
    await bad('bad_request', 'bad request', a, 'message', room);
    await bad('bad_request', 'bad request', a, 'message', room, 5);
    await bad('not_in_room', 'join the room first', a, 'message', unique('none'), 'x');
    await good(a, 'message', room, '\u{1F600}'.repeat(2000));
  });

  it('are at most 20 within ten seconds', async () => {
    const room = unique('room');
    const a = await person(undefined, room);
    for (let i = 0; i < 20; i++) await good(a, 'message', room, 'x');
    await bad('too_fast', 'too many messages, wait a moment', a, 'message', room, 'x');
  });
});

describe('typing', () => {
  it('is announced once, and so is its end', async () => {
    const room = unique('room');
    const [a, b] = [await person(undefined, room), await person(undefined, room)];
    for (let i = 0; i < 3; i++) await good(b, 'typing', room, true);
    assert.deepEqual(await toldOf(a, 'typing'), [room, b.me, true]);
    await good(b, 'typing', room, false);
    await good(b, 'typing', room, false);
    assert.deepEqual(await told(a), ['typing', room, b.me, false]);
    await good(b, 'typing', room, true);
    assert.deepEqual(await told(a), ['typing', room, b.me, true]);
    await good(b, 'message', room, 'x');
    assert.deepEqual([(await told(a))[0], (await told(a))[0]].sort(), ['message', 'typing']);
    await bad('bad_request', 'bad request', b, 'typing', room, 'yes');
    await bad('not_in_room', 'join the room first', b, 'typing', unique('none'), true);
  });

  it('ends after three seconds', async () => {
    const room = unique('room');
    const [a, b] = [await person(undefined, room), await person(undefined, room)];
    const begin = Date.now(); // before the server knows
    await good(b, 'typing', room, true);
    assert.deepEqual(await toldOf(a, 'typing'), [room, b.me, true]);
    assert.deepEqual(await toldOf(a, 'typing', 15_000), [room, b.me, false]);
    assert.ok(Date.now() - begin >= 2900);
  });

  it('ends before the person leaves', async () => {
    const room = unique('room');
    const [a, b] = [await person(undefined, room), await person(undefined, room)];
    await good(b, 'typing', room, true);
    await toldOf(a, 'typing');
    b.disconnect();
    assert.deepEqual(await told(a), ['typing', room, b.me, false]);
    assert.deepEqual(await told(a), ['person-left', room, b.me]);
  });
});

describe('two nodes', () => {
  async function startPair(name) {
    const port = await freePorts(2);
    const at = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
    return Promise.all(at.map((own, i) => startGossamer([`--cluster-name=${name}${i}`, `--cluster-listen=${own}`,
      `--cluster-join=${at}`, '--cluster-profile=fast'])));
  }

  it('tell their clients who has gone in a pause, and who is back', async () => {
    const [a, b] = await startPair('p');
    const first = server;
    try {
      const room = unique('room');
      server = a;
      const ada = await person(undefined, room);
      server = b;
      const bob = await person(undefined, room);
      const sees = (count) => until(async () => (await good(ada, 'join', room)).people.length === count, `${count} people`);
      await sees(2);
      process.kill(b.pid, 'SIGSTOP');
      assert.deepEqual(await toldOf(ada, 'person-left'), [room, bob.me]);
      await sees(1);
      process.kill(b.pid, 'SIGCONT');
      assert.deepEqual(await toldOf(ada, 'person-joined'), [room, bob.me]);
      await sees(2);
    } finally {
      server = first;
      process.kill(b.pid, 'SIGCONT');
      for (const socket of sockets) socket.disconnect();
      await Promise.all([a.stop(), b.stop()]);
    }
  });

  it('are one chat: people, messages and histories', async () => {
    const [a, b] = await startPair('n');
    const first = server;
    try {
      const room = unique('room');
      server = a;
      const ada = await person(undefined, room);
      await good(ada, 'message', room, 'before');
      server = b;
      const bob = await person();
      let answer;
      await until(async () => {
        if (answer) await good(bob, 'leave', room);
        answer = await good(bob, 'join', room);
        return answer.people.length === 2 && answer.history.length === 1;
      }, 'both people in the room');
      assert.equal(answer.history[0].text, 'before');
      const { message } = await good(bob, 'message', room, 'hello');
      assert.deepEqual((await toldOf(ada, 'message')), [message]);
      assert.equal((await good(ada, 'join', room)).history.at(-1).text, 'hello');
      await b.stop(); // with bob
      assert.deepEqual(await toldOf(ada, 'person-left'), [room, bob.me]);
      assert.equal((await good(ada, 'join', room)).people.length, 1);
    } finally {
      server = first;
      for (const socket of sockets) socket.disconnect();
      await a.stop();
    }
  });
});
