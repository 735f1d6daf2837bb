// The client module, and the programs of docs/client.md and docs/reference/client.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe } from 'node:test';
import { connect } from '../../gateway/client_module/gossamer.mjs';
import { releases } from '../clients/lib/deps.mjs';
import { until } from '../clients/lib/server.mjs';
import { api, argumentsOf, gate, heard, roomsOf, scene, sign } from './lib.mjs';
import {
  answerOf, badGateway, becomes, codeOf, codes, expired, expiring, failing, hanging, inTurn, isRenewed, ok, open, publish,
  quickly, reasons, recovery, renewed, token,
} from './module_lib.mjs';

const slowness = Number(process.env.TEST_SLOWNESS ?? 1);

describe('tokens', () => {
  scene('a failing token route is tried again after pauses that grow up to a bound', async (stage) => {
    // Without the bound, the last of these pauses would take minutes.
    const fetchToken = inTurn(() => undefined, () => '', ...Array(13).fill(failing), () => token());
    const { told } = open(stage, await stage.start(), { fetchToken }, { autoConnect: false });
    await becomes(() => reasons(told.load), ['start']);
    assert.deepEqual(codes(told.warning), Array(15).fill('token_unavailable'));
    assert.deepEqual(told.state, ['online']);
    assert.ok(fetchToken.calls[15].time - fetchToken.calls[0].time > 13 * 40);
  });

  scene('a call that hangs is aborted and repeated', async (stage) => {
    const good = await token();
    const fetchToken = inTurn(hanging, () => good);
    const { told, online } = open(stage, await stage.start(), { fetchToken, tokenTimeout: 50 });
    await online();
    assert.deepEqual(told.warning, [{ code: 'token_unavailable', message: 'no token within 50 ms' }]);
    assert.ok(fetchToken.calls[0].args[0].aborted);
  });

  scene('a token for a transport that has closed is not sent on the next one', async (stage) => {
    const node = await stage.start();
    const late = gate();
    const fetchToken = inTurn(() => late, () => {
      late.open('no token');
      return token();
    });
    const { socket, told, interrupt } = open(stage, node, { fetchToken });
    await becomes(() => fetchToken.calls.length, 1);
    await interrupt();
    await heard(node, [socket]);
    assert.deepEqual([told.state, told.warning], [['online'], []]);
  });

  scene('an expired token is replaced, after growing pauses', async (stage) => {
    const fetchToken = inTurn(...Array(5).fill(expired), () => token());
    const { told, online } = open(stage, await stage.start(), { fetchToken });
    await online();
    assert.deepEqual(codes(told.warning), Array(5).fill('token_expired'));
    assert.ok(fetchToken.calls[5].time - fetchToken.calls[0].time > 3 * 40);
  });

  scene('an admission that arrives as the connection breaks does not count', async (stage) => {
    const fetchToken = inTurn(() => token(), expired, () => token());
    const { socket, told } = open(stage, await stage.start(recovery), { fetchToken });
    socket.io.once('open', () => queueMicrotask(() => socket.io.engine.once('data', () => socket.io.engine.close())));
    await becomes(() => reasons(told.load), ['start']);
    assert.deepEqual([told.state, codes(told.warning)], [['online'], ['token_expired']]);
  });

  scene('a refresh outlasts a failing route, a cached token, an expired one and a failing hook', async (stage) => {
    const backend = await stage.backend('connect', inTurn(() => ({}), (_, response) => badGateway(response), () => ({})));
    const node = await stage.start(backend.options);
    const first = await expiring();
    const fetchToken = inTurn(() => first, failing, () => first, expired, renewed);
    const { socket, told } = open(stage, node, { fetchToken });
    await until(() => isRenewed(node), 'the new grant');
    await heard(node, [socket]);
    assert.deepEqual(codes(told.warning), ['token_unavailable', 'token_expired', 'backend_unavailable']);
    assert.deepEqual([told.state, fetchToken.calls.length], [['online'], 6]);
  });

  scene('short tokens are refreshed once each, on one connection', async (stage) => {
    const life = 4 * slowness;
    const short = () => token({ iat: Date.now() / 1000, exp: Date.now() / 1000 + life });
    const fetchToken = inTurn(expiring, short, renewed);
    const node = await stage.start();
    const { told } = open(stage, node, { fetchToken });
    await becomes(() => fetchToken.calls.length, 3);
    await until(() => isRenewed(node), 'the new grant');
    assert.deepEqual([told.state, fetchToken.calls.length], [['online'], 3]);
    assert.ok(fetchToken.calls[2].time - fetchToken.calls[1].time > life * 500);
  });

  scene('a refused refresh is a warning', async (stage) => {
    const node = await stage.start();
    const { socket, told } = open(stage, node, { fetchToken: inTurn(expiring, () => 'no token') });
    await until(() => told.warning.length > 0, 'a warning');
    await heard(node, [socket]);
    assert.deepEqual([codes(told.warning), told.state], [['token_invalid'], ['online']]);
  });

  scene('without tokens, the hook gets the auth object and renews the grant', async (stage) => {
    const backend = await stage.backend('connect', ({ refresh }) =>
      ({ sub: 'ada', exp: Date.now() / 1000 + (refresh ? 3600 : 2 * slowness), data: { renewed: refresh } }));
    const node = await stage.start({ ...backend.options, auth_secret: undefined });
    open(stage, node, { fetchToken: undefined }, { auth: { tenant: 7 } });
    await until(() => isRenewed(node), 'the new grant');
    assert.deepEqual(backend.calls[0].auth, { tenant: 7, 'gossamer:user': {} });
  });
});

describe('the end of a client', () => {
  scene('a refusal or a sign-out stops it after one attempt, and answers its joins', async (stage) => {
    const node = await stage.start();
    const connected = open(stage, node);
    await connected.online();
    await api(node, 'revoke', { user: 'ada' });
    await becomes(() => codes(connected.told.stopped), ['disconnected']);
    for (const [code, given] of [['token_revoked', await token()], ['token_invalid', 'no token'], ['signed_out', null]]) {
      const fetchToken = inTurn(() => given);
      const { socket, client, told } = open(stage, node, { fetchToken });
      assert.equal(await codeOf(client.join('doc:1')), 'stopped');
      assert.equal(await codeOf(client.join('doc:2')), 'stopped');
      assert.deepEqual([codes(told.stopped), told.state, socket.active], [[code], ['stopped'], false]);
      assert.equal(fetchToken.calls.length, 1);
    }
  });

  scene('close() ends all retries', async (stage) => {
    const node = await stage.start();
    for (const steps of [[failing], [expired], [expiring, failing]]) {
      const fetchToken = inTurn(...steps);
      const { socket, client, told } = open(stage, node, { fetchToken });
      client.on('warning', () => client.close());
      await becomes(() => codes(told.stopped), ['closed']);
      // The pauses of this other client are longer than the one that was due.
      await open(stage, node, { fetchToken: inTurn(failing, failing, () => token()) }).online();
      assert.deepEqual([socket.active, fetchToken.calls.length], [false, steps.length]);
    }
  });

  scene('it stops when its socket gives up', async (stage) => {
    const url = await stage.serve((_, response) => badGateway(response));
    for (const options of [{ reconnection: false }, { reconnectionAttempts: 2 }]) {
      const { socket, told } = open(stage, { url }, {}, options);
      await becomes(() => codes(told.stopped), ['unreachable']);
      assert.throws(() => connect(socket), /must be new/);
    }
  });
});

describe('rooms', () => {
  for (const transport of ['websocket', 'polling']) {
    scene(`a new session rejoins its rooms before the load, by ${transport}`, async (stage) => {
      const backend = await stage.backend('join', () => ({ events: [{ event: 'welcome', args: [1] }] }));
      const node = await stage.start(backend.options);
      const { socket, client, told, interrupt } = open(stage, node, {}, { transports: [transport] });
      const welcomes = [];
      client.on('load', () => welcomes.push(argumentsOf(socket, 'welcome').length));
      const joins = ['team:1', 'team:1', 'doc:2'].map((room) => client.join(room));
      assert.deepEqual(await answerOf(Promise.all(joins)), [ok, ok, ok]);
      assert.deepEqual(await answerOf(client.leave('doc:2')), ok);
      await interrupt();
      await becomes(() => reasons(told.load), ['start', 'session']);
      assert.deepEqual(welcomes, [1, 2]);
      assert.deepEqual(await roomsOf(node, socket), ['team:1', 'user:ada']);
    });
  }

  for (const recovers of [true, false]) {
    scene(`joins and leaves in flight are repeated ${recovers ? 'after a recovery' : 'in a new session'}`, async (stage) => {
      const held = gate();
      const backend = await stage.backend('join', () => held);
      const node = await stage.start({ ...backend.options, connection_state_recovery: recovers });
      const { socket, client, told, sent, interrupt } = open(stage, node);
      await answerOf(Promise.all([client.join('doc:kept'), client.join('doc:old')]));
      const calls = [client.join('team:1'), client.leave('doc:old')];
      await becomes(() => backend.calls.length, 1);
      await interrupt(() => calls.push(client.join('doc:new')));
      held.open({});
      assert.deepEqual(await answerOf(Promise.all(calls)), [ok, ok, ok]);
      assert.deepEqual(await roomsOf(node, socket), ['doc:kept', 'doc:new', 'team:1', 'user:ada']);
      assert.deepEqual(reasons(told.load), recovers ? ['start'] : ['start', 'session']);
      assert.equal(sent.filter((one) => one.endsWith('doc:kept')).length, recovers ? 1 : 2);
    });
  }

  scene('the last call for a room wins, also over the rate limit', async (stage) => {
    const node = await stage.start({ user_joins_max: 3 });
    const { socket, client, told, online } = open(stage, node);
    await online();
    const calls = ['join', 'leave', 'join', 'leave', 'join', 'leave'].map((verb) => client[verb]('doc:1'));
    calls.push(client.join('doc:2'));
    assert.deepEqual(await Promise.all(calls.map(codeOf)), [...Array(5).fill('cancelled'), undefined, undefined]);
    assert.deepEqual(await roomsOf(node, socket), ['doc:2', 'user:ada']);
    assert.deepEqual(told.left, []);
  });

  scene('a failing join does not hold up the load, and causes another when it succeeds', async (stage) => {
    const backend = await stage.backend('join', (_, response) => badGateway(response));
    const { client, told } = open(stage, await stage.start(backend.options));
    const joined = client.join('team:1');
    await until(() => told.warning.length > 1, 'two failures');
    assert.deepEqual(reasons(told.load), ['start']);
    backend.reply = () => ({});
    assert.deepEqual(await answerOf(joined), ok);
    await becomes(() => reasons(told.load), ['start', 'late_join']);
  });

  scene('a room is forgotten after a refusal, a removal or a refused rejoin', async (stage) => {
    const node = await stage.start();
    const fetchToken = inTurn(() => token({ join: ['doc:*', 'team:1'] }), () => token());
    const { client, told, sent, interrupt } = open(stage, node, { fetchToken });
    await answerOf(Promise.all([client.join('doc:1'), client.join('team:1')]));
    assert.equal(await codeOf(client.join('team:2')), 'forbidden');
    await api(node, 'leave', { to: ['user:ada'], rooms: ['doc:1'] });
    await becomes(() => told.left.length, 2);
    sent.length = 0;
    await interrupt();
    await becomes(() => told.left.map(({ room, reason }) => `${room} ${reason}`),
      ['team:2 forbidden', 'doc:1 leave', 'team:1 forbidden']);
    await interrupt();
    assert.deepEqual(sent, ['gossamer:join team:1']);
  });

  scene('a removal that crosses a join leaves the decision to the server', async (stage) => {
    const held = gate();
    const backend = await stage.backend('join,event', () => held);
    const node = await stage.start(backend.options);
    const fetchToken = inTurn(() => token({ rooms: ['team:1'] }), () => token());
    const { socket, client, online, interrupt } = open(stage, node, { fetchToken });
    await online();
    socket.emit('slow');
    const joined = client.join('team:1');
    await api(node, 'leave', { to: ['user:ada'], rooms: ['team:1'] });
    await becomes(() => argumentsOf(socket, 'gossamer:left').length, 1);
    held.open({});
    assert.deepEqual(await answerOf(joined), ok);
    await interrupt();
    await becomes(() => roomsOf(node, socket), ['team:1', 'user:ada']);
  });
});

describe('events', () => {
  scene('an event that arrives as the connection breaks is seen once', async (stage) => {
    const node = await stage.start(recovery);
    const { socket, told, online } = open(stage, node);
    await online();
    socket.io.engine.once('data', () => socket.io.engine.close());
    await api(node, 'emit', { all: true, event: 'news', args: [1] });
    await becomes(() => told.state, ['online', 'connecting', 'online']);
    assert.deepEqual([socket.recovered, argumentsOf(socket, 'news')], [true, [1]]);
  });

  scene('a gap causes a load, and a removed listener hears nothing', async (stage) => {
    const { socket, client, told, online } = open(stage, await stage.start());
    client.on('load', assert.fail)();
    await online();
    // A real gap needs a partition, so the test feeds its packet to the client.
    socket.io.engine.emit('data', '2["gossamer:gap",{}]');
    await becomes(() => reasons(told.load), ['start', 'gap']);
  });

  scene('whispers reach the other members, and are not kept for later', async (stage) => {
    const node = await stage.start({ ...recovery, whisper_rooms: 'doc:*' });
    const [ada, grace] = ['ada', 'grace'].map((sub) => open(stage, node, { fetchToken: () => token({ sub, rooms: ['doc:1'] }) }));
    assert.equal(await codeOf(ada.client.whisper('doc:1', 'early')), 'offline');
    await Promise.all([ada.online(), grace.online()]);
    assert.deepEqual(ada.sent, []);
    assert.equal(await codeOf(ada.client.whisper('doc:2', 'cursor')), 'forbidden');
    const args = [Buffer.from([1, 2]), 'text'];
    assert.deepEqual(await answerOf(ada.client.whisper('doc:1', 'cursor', ...args)), ok);
    await becomes(() => grace.told.whisper, [{ room: 'doc:1', user: 'ada', event: 'cursor', args }]);
    await grace.interrupt();
    assert.deepEqual([grace.socket.recovered, ada.told.whisper], [true, []]);
  });

  scene('presence lists follow their rooms', async (stage) => {
    const node = await stage.start({ presence_rooms: 'doc:*', presence_linger: 0 });
    const rooms = ['doc:left', 'doc:removed', 'doc:lost'];
    const { client, told, interrupt } = open(stage, node, { fetchToken: inTurn(() => token({ rooms }), () => token()) });
    const lists = (room, ...users) => becomes(() => client.presence(room), { room, count: users.length, users });
    const ada = { user: 'ada', info: {} };
    client.join('doc:1');
    for (const room of ['doc:1', ...rooms]) await lists(room, ada);
    const grace = await stage.connect(node, { sub: 'grace', rooms: ['doc:1'], info: { hue: 7 } });
    await lists('doc:1', ada, { user: 'grace', info: { hue: 7 } });
    grace.emit('gossamer:refresh', await sign({ sub: 'grace', rooms: ['doc:1'], info: { hue: 8 } }));
    await lists('doc:1', ada, { user: 'grace', info: { hue: 8 } });
    grace.disconnect();
    await lists('doc:1', ada);

    const ends = [() => client.leave(rooms[0]), () => api(node, 'leave', { all: true, rooms: [rooms[1]] }), interrupt];
    for (const [index, room] of rooms.entries()) {
      await answerOf(ends[index]());
      await becomes(() => client.presence(room), undefined);
      assert.deepEqual(told.presence.findLast((list) => list.room === room), { room, count: 0, users: [] });
    }
    await lists('doc:1', ada);
  });
});

describe('history', () => {
  const history = { history_rooms: 'doc:*,user:*', history_size: 5 };
  const hears = (socket, room, values) =>
    becomes(() => socket.events.filter(([name, , at]) => name === 'message' && at.room === room).map(([, one]) => one), values);

  /** Starts a client whose `miss(meanwhile)` keeps it away until that function has finished. */
  function openReader(stage, node, socketOptions) {
    let back;
    const fetchToken = () => Promise.resolve(back).then(() => token({ rooms: ['doc:granted'] }));
    const opened = open(stage, node, { fetchToken }, socketOptions);
    return { ...opened, miss: (meanwhile) => opened.interrupt(() => (back = meanwhile())) };
  }

  for (const [transport, recovers] of [['websocket', false], ['polling', false], ['websocket', true]]) {
    scene(`all rooms resume ${recovers ? 'after a recovery' : 'in a new session'}, by ${transport}`, async (stage) => {
      const node = await stage.start({ ...history, connection_state_recovery: recovers });
      await publish(node, 'doc:1', -1, 0);
      const { socket, client, told, miss } = openReader(stage, node, { transports: [transport] });
      await answerOf(Promise.all([client.join('doc:1', { last: 1 }), client.join('doc:empty'), client.join('user:ada')]));
      await publish(node, 'doc:granted', 0);
      await hears(socket, 'doc:granted', [0]);
      const rooms = Object.entries({ 'doc:1': [0], 'doc:granted': [0], 'doc:empty': [], 'user:ada': [] });
      for (const missed of [[1, 2], [3, 4]]) {
        await miss(() => Promise.all(rooms.map(([room]) => publish(node, room, ...missed))));
        for (const [room, expected] of rooms) {
          const [position] = await publish(node, room, 'live');
          expected.push(...missed, 'live');
          await hears(socket, room, expected);
          assert.equal(client.position(room), position);
        }
      }
      assert.deepEqual([Boolean(socket.recovered), told.reset, told.warning], [recovers, [], []]);
    });
  }

  scene('rooms begin at their starts, and resume on another node after a crash', async (stage) => {
    const [first, second] = await stage.nodesOf(2, { ...history, ...recovery });
    const rooms = ['doc:1', 'user:ada'];
    const [[since]] = await Promise.all(rooms.map((room) => publish(first, room, 1, 2)));
    const { socket, client, told } = openReader(stage, first);
    await answerOf(Promise.all([client.join('doc:1', { since }), client.join('user:ada', { last: 1 })]));
    await becomes(async () => await first.metric('history_shards_underreplicated'), 0);
    await first.stop('SIGKILL');
    for (const room of rooms) await publish(second, room, 3, 4);
    socket.io.uri = second.url;
    for (const room of rooms) await hears(socket, room, [2, 3, 4]);
    assert.deepEqual([socket.recovered, told.reset], [false, []]);
  });

  scene('a reset is told once, and the room resumes from it', async (stage) => {
    const node = await stage.start(history);
    for (const room of ['doc:1', 'user:ada']) {
      const { socket, client, told, miss } = openReader(stage, node);
      await answerOf(client.join(room));
      await miss(() => publish(node, room, 1, 2, 3, 4, 5, 6));
      await becomes(() => told.load.length, 2);
      await miss(() => publish(node, room, 7));
      await hears(socket, room, [7]);
      assert.deepEqual(told.reset, [{ room }]);
    }
  });

  scene('a join after a reset replays from its start', async (stage) => {
    const node = await stage.start(history);
    for (const room of ['doc:1', 'user:ada']) {
      const { socket, client, told, miss } = openReader(stage, node);
      client.on('reset', () => client.join(room, { last: 2 }));
      await answerOf(client.join(room));
      await miss(() => publish(node, room, 1, 2, 3, 4, 5, 6));
      await hears(socket, room, [5, 6]);
      assert.deepEqual(told.reset, [{ room }]);
    }
  });

  scene('a leave and a removal end the position, and a page does not move it', async (stage) => {
    const node = await stage.start(history);
    const [, before] = await publish(node, 'doc:1', 1, 2);
    const { client } = openReader(stage, node);
    assert.equal(await codeOf(client.history('doc:1')), 'offline');
    for (const end of [() => client.leave('doc:1'), () => api(node, 'leave', { all: true, rooms: ['doc:1'] })]) {
      assert.deepEqual(await answerOf(client.join('doc:1')), { ...ok, position: before, complete: true });
      assert.equal((await answerOf(client.history('doc:1', { before }))).entries.length, 1);
      assert.equal(client.position('doc:1'), before);
      await answerOf(end());
      await becomes(() => client.position('doc:1'), undefined);
      assert.equal(await codeOf(client.history('doc:1')), 'forbidden');
    }
  });

  scene('an ack does not undo the position of an entry right behind it', async (stage) => {
    const { socket, client, online } = openReader(stage, await stage.start(history));
    await online();
    const { engine } = socket.io;
    engine.once('data', () => engine.emit('data', '2["message",1,{"room":"doc:1","position":"later"}]'));
    await answerOf(client.join('doc:1'));
    assert.equal(client.position('doc:1'), 'later');
  });

  scene('a wrong start fails only its own join', async (stage) => {
    const node = await stage.start({ ...history, join_rooms: 'plain' });
    await publish(node, 'doc:1', 1);
    for (const [room, start, code] of [
      ['user:ada', { since: 'x' }, 'bad_position'],
      ['doc:2', { last: -1 }, 'bad_arguments'],
      ['plain', { last: 1 }, 'no_history'],
    ]) {
      const { socket, client } = openReader(stage, node);
      client.join('doc:1', { last: 1 });
      assert.equal(await codeOf(client.join(room, start)), code);
      await hears(socket, 'doc:1', [1]);
    }
  });

  scene('a plain event that looks like an entry costs a reset, but no room', async (stage) => {
    const node = await stage.start({ ...history, join_rooms: 'plain' });
    const { socket, client, told, interrupt } = openReader(stage, node);
    await answerOf(client.join('plain'));
    for (const move of [{ room: 'plain' }, { room: 'user:ada' }, { room: 'doc:granted', piece: 'pawn' }])
      await api(node, 'emit', { all: true, event: 'move', args: [{ ...move, position: 'e4' }] });
    await heard(node, [socket]);
    await interrupt();
    await becomes(() => roomsOf(node, socket), ['doc:granted', 'plain', 'user:ada']);
    assert.deepEqual([told.reset, told.left], [[{ room: 'user:ada' }, { room: 'plain' }], []]);
  });
});

describe('docs/client.md', () => {
  const read = (name) => fs.readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8');
  const page = read('client.md') + read('reference/client.md');
  const [withModule, withHistory, , , byHand] =
    [...page.matchAll(/^```js\n(.*?)^```/gms)].map(([, code]) => code.replace(/^import .*/gm, ''));

  scene('the program with history shows the last entries, and reads those before them', async (stage) => {
    const node = await stage.start({ history_rooms: 'chat:*,user:*' });
    const numbers = [...Array(23).keys()];
    await publish(node, 'chat:1', ...numbers);
    const { socket, client, told } = open(stage, node, { fetchToken: () => token({ sub: '42', join: ['chat:*'] }) });
    const result = "return [entries, shown['chat:1'].map(({ text }) => text)];";
    const run = new Function('socket', 'client', `return (async () => { ${withHistory}${result} })();`);
    const [older, shown] = await answerOf(run(socket, client));
    assert.deepEqual([older.map(({ args }) => args[0]), shown, told.left], [numbers.slice(0, 3), numbers.slice(3), []]);
  });

  for (const [name, code, rooms] of [['with the module', withModule, ['doc:7:1']], ['without the module', byHand, []]]) {
    scene(`the program ${name} survives a 502 at the start and at a reconnect, and refreshes`, async (stage) => {
      const node = await stage.start();
      const route = inTurn(badGateway, expiring, renewed, badGateway, renewed, () => 'no token');
      const site = await stage.serve(async (_, response) => {
        const text = await route(response);
        if (text) response.end(text);
      });
      const calls = [];
      const scope = {
        connect,
        url: node.url,
        io: (url, options) => releases[0].io(url, { ...quickly, forceNew: true, ...options }),
        fetch: (path, options) => fetch(site + path, options),
        loadState: () => calls.push('load'),
        showLogin: (why) => calls.push(why),
      };
      const socket = new Function(...Object.keys(scope), `${code}return socket;`)(...Object.values(scope));
      stage.after(() => socket.disconnect());
      await until(() => isRenewed(node), 'the new grant');
      await becomes(() => calls, ['load']);
      await api(node, 'disconnect', { all: true, reconnect: true });
      await becomes(() => calls, ['load', 'load']);
      assert.deepEqual(await roomsOf(node, socket), [...rooms, 'user:ada']);
      await api(node, 'disconnect', { all: true, reconnect: true });
      await becomes(() => calls, ['load', 'load', 'token_invalid']);
    });
  }
});
