// The client module in the situations of real pages: components, changes of the user, and bad networks.
import { ref } from '../clients/lib/backend_packages.mjs';
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe } from 'node:test';
import { noToken } from '../../gateway/client_module/gossamer.mjs';
import { never_ms, until } from '../clients/lib/server.mjs';
import { api, argumentsOf, gate, heard, roomsOf, scene } from './lib.mjs';
import {
  answerOf, badGateway, becomes, codeOf, codes, expiring, failing, inTurn, ok, open, publish, reasons, recovery, token,
} from './module_lib.mjs';

const history = { history_rooms: 'doc:*,user:*' };
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);

scene("a client works inside Vue's ref()", async (stage) => {
  const { value: client } = ref(open(stage, await stage.start(history)).client);
  const { position } = await answerOf(client.join('doc:1'));
  assert.deepEqual([client.state, client.position('doc:1')], ['online', position]);
  assert.deepEqual(await answerOf(client.leave('doc:1')), ok);
  client.close();
  assert.equal(client.state, 'stopped');
});

describe('networks', () => {
  /** Starts a TCP relay to the node. Each of its `links` has the client's connection as `near`. The node sees no close. */
  async function startRelay(stage, node) {
    const links = [];
    const server = net.createServer((near) => {
      const link = { near, far: net.connect(node.port, '127.0.0.1') };
      near.once('data', (head) => { link.isWebSocket = head.includes('transport=websocket'); });
      near.on('error', () => {}).pipe(link.far, { end: false }).on('error', () => {}).pipe(near);
      links.push(link);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    stage.after(() => {
      server.close();
      for (const { near, far } of links) for (const end of [near, far]) end.destroy();
    });
    return { links, url: `http://127.0.0.1:${server.address().port}` };
  }

  scene('a client reconnects at once if its upgrade breaks after the probe', async (stage) => {
    const node = await stage.start({ ping_interval: never_ms });
    const relay = await startRelay(stage, node);
    const { socket, online } = open(stage, relay, {}, { transports: ['polling', 'websocket'] });
    const { engine } = socket.io;
    // Polling pauses only after the break, as it does if its last answer is slow.
    const { transport } = engine;
    const pause = transport.pause.bind(transport);
    const broken = once(engine, 'upgradeError');
    transport.pause = (done) => {
      pause(() => broken.then(done));
      relay.links.find((link) => link.isWebSocket).near.destroy();
    };
    await answerOf(broken);
    assert.equal(engine.readyState, 'closed');
    await online();
    await heard(node, [socket]);
  });

  scene('a client whose WebSocket is refused keeps polling', async (stage) => {
    const node = await stage.start();
    const options = { transports: ['polling', 'websocket'], transportOptions: { websocket: { path: '/elsewhere/' } } };
    const { socket, online } = open(stage, node, {}, options);
    await answerOf(once(socket.io.engine, 'upgradeError'));
    await online();
    await heard(node, [socket]);
    assert.deepEqual(socket.ends, []);
  });

  scene('a client returns once its dead socket no longer counts, but a further one stops', async (stage) => {
    const node = await stage.start({ user_sockets_max: 1 });
    const relay = await startRelay(stage, node);
    const { socket, client, told } = open(stage, relay);
    await answerOf(client.join('doc:1'));
    const further = open(stage, node);
    await becomes(() => codes(further.told.stopped), ['too_many_sockets']);
    relay.links[0].near.destroy();
    await until(() => told.warning.length > 1 || told.stopped.length > 0, 'two refusals');
    assert.deepEqual([client.state, told.warning[0]?.code], ['connecting', 'too_many_sockets']);
    relay.links[0].far.destroy();
    await becomes(() => reasons(told.load), ['start', 'session']);
    assert.deepEqual(await roomsOf(node, socket), ['doc:1', 'user:ada']);
  });
});

describe('a component that mounts twice', () => {
  for (const room of ['doc:1', 'user:ada']) {
    scene(`join, leave and join replay ${room} once`, async (stage) => {
      const node = await stage.start(history);
      await publish(node, room, 1, 2);
      const { socket, client, told, online } = open(stage, node);
      await online();
      client.join(room, { last: 20 });
      // The client reads nothing until the server has had every chance to replay.
      const { ws } = socket.io.engine.transport;
      ws.pause();
      await until(async () => (await roomsOf(node, socket)).includes(room), 'the join');
      await api(node, 'history', { room });
      client.leave(room);
      const joined = client.join(room, { last: 20 });
      ws.resume();
      await answerOf(joined);
      assert.deepEqual([argumentsOf(socket, 'message'), told.reset], [[1, 2], []]);
    });
  }

  scene('a leave that waits for a replay still makes room for the next join', async (stage) => {
    const node = await stage.start({ ...history, socket_rooms_max: 1 });
    const { socket, client, online } = open(stage, node);
    await online();
    const calls = [client.join('doc:1', { last: 20 }), client.leave('doc:1'), client.join('doc:2')];
    assert.deepEqual(await Promise.all(calls.map(codeOf)), ['cancelled', undefined, undefined]);
    assert.deepEqual(await roomsOf(node, socket), ['doc:2', 'user:ada']);
  });
});

describe('events that were emitted offline', () => {
  /** Starts a client in `team:1`. `said()` returns each event that the backend has got, with the socket's first room. */
  async function openTalker(stage, socketOptions) {
    const backend = await stage.backend('join,event');
    const opened = open(stage, await stage.start(backend.options), {}, socketOptions);
    await answerOf(opened.client.join('team:1'));
    const onJoin = (reply) => { backend.reply = ({ type }, response) => (type === 'join' ? reply(response) : {}); };
    return { ...opened, onJoin, said: () => backend.of('event').map(({ event, socket }) => `${event} ${socket.rooms[0]}`) };
  }

  for (const options of [{}, { transports: ['polling'] }, { retries: 2, ackTimeout: never_ms }]) {
    scene(`follow a join that needs a retry, and keep their order, with ${JSON.stringify(options)}`, async (stage) => {
      const { socket, interrupt, onJoin, said } = await openTalker(stage, options);
      onJoin(inTurn(badGateway, () => ({})));
      await interrupt(() => socket.emit('one').emit('two'));
      await answerOf(socket.emitWithAck('three'));
      assert.deepEqual(said(), ['one team:1', 'two team:1', 'three team:1']);
    });
  }

  scene('outlast a second break unless they time out, and precede a leave', async (stage) => {
    const { socket, client, interrupt, onJoin, said } = await openTalker(stage);
    const held = gate();
    onJoin(() => held);
    const calls = [];
    await interrupt(() => calls.push(socket.emitWithAck('kept')));
    await assert.rejects(socket.timeout(1).emitWithAck('late'));
    await interrupt();
    calls.push(client.leave('team:1'));
    held.open({});
    await answerOf(Promise.all(calls));
    assert.deepEqual(said(), ['kept team:1']);
  });

  scene('do not wait for ever, in any number, or beyond close()', async (stage) => {
    const { socket, client, interrupt, onJoin, said } = await openTalker(stage);
    onJoin(badGateway);
    await interrupt(() => socket.emit('one'));
    await becomes(said, ['one user:ada']);
    for (const end of [() => range(0, 1000).forEach(() => socket.emit('more')), () => client.close()]) {
      await interrupt(() => socket.emit('two'));
      const written = [];
      socket.io.engine.on('packetCreate', ({ data }) => written.push(data));
      end();
      assert.equal(written[0], '2["two"]');
    }
  });
});

describe('users', () => {
  const byHook = ({ type, auth }) => (type === 'connect' ? { sub: auth.token } : {});
  const opaque = { auth_secret: undefined, hooks: 'connect,event' };
  const changes = {
    'another user': { tokenOf: (sub) => token({ sub }) },
    'another user, with retries': { tokenOf: (sub) => token({ sub }), socketOptions: { retries: 2, ackTimeout: never_ms } },
    'another user_id': { tokenOf: (user_id) => token({ sub: undefined, user_id }), server: { auth_user_claim: 'user_id' } },
    'a guest': { tokenOf: (sub) => (sub === 'ada' ? token() : noToken), server: { auth_anonymous: true } },
    'another opaque token': { tokenOf: String, server: opaque },
    'an opaque token, with retries': { tokenOf: String, server: opaque, socketOptions: { retries: 2, ackTimeout: never_ms } },
    'another opaque token that userOf names': { tokenOf: String, userOf: String, server: opaque },
    'another opaque token that userOf does not know': { tokenOf: String, userOf: () => undefined, server: opaque },
    'another user in a custom claim': { tokenOf: (email) => token({ email }), server: { auth_user_claim: 'email' } },
  };
  for (const [name, { tokenOf, userOf, server, socketOptions }] of Object.entries(changes)) {
    scene(`what a user has typed offline is not sent as ${name}`, async (stage) => {
      const backend = await stage.backend('event', byHook);
      const node = await stage.start({ ...backend.options, ...recovery, ...server });
      const fetchToken = inTurn(() => tokenOf('ada'), () => tokenOf('grace'));
      const { socket, told, online } = open(stage, node, { fetchToken, userOf }, socketOptions);
      await online();
      await heard(node, [socket]);
      const closed = once(socket, 'disconnect');
      socket.io.engine.close();
      await answerOf(closed);
      assert.equal(await answerOf(socket.emitWithAck('secret').then(() => 'sent', () => 'dropped')), 'dropped');
      assert.deepEqual([codes(told.stopped), backend.of('event'), socket.active], [['user_changed'], [], false]);
    });
  }

  scene('what a guest has typed offline is not sent as the user who signs in', async (stage) => {
    const backend = await stage.backend('event');
    const node = await stage.start({ ...backend.options, ...recovery, auth_anonymous: true });
    const { socket, online, interrupt } = open(stage, node, { fetchToken: inTurn(() => noToken, () => token()) });
    await online();
    await interrupt(() => socket.emit('before'));
    await answerOf(socket.emitWithAck('after'));
    assert.deepEqual(backend.calls.map((call) => [call.event, call.socket.user]), [['after', 'ada']]);
  });

  /** Opens a page in `doc:1` whose cookie names its user, who is a guest for an empty text. */
  async function openWithCookie(stage, user, server, options) {
    const backend = await stage.backend('connect,event', ({ type, headers }) => {
      if (type !== 'connect') return {};
      const sub = decodeURIComponent(headers.cookie.slice('user='.length));
      return { ...(sub && { sub }), events: [{ event: 'welcome', args: [sub] }] };
    });
    const node = await stage.start({
      ...backend.options, ...history, hook_headers: 'cookie', auth_anonymous: true, join_rooms: 'doc:*', ...server,
    });
    const extraHeaders = {};
    const signIn = (name) => { extraHeaders.cookie = `user=${encodeURIComponent(name)}`; };
    signIn(user);
    const page = open(stage, node, { fetchToken: undefined, ...options }, { extraHeaders });
    assert.equal((await answerOf(page.client.join('doc:1'))).ok, true);
    /** Breaks the transport, changes the cookie, and emits `typed`. Returns what becomes of that event. */
    async function returnAs(name) {
      const closed = once(page.socket, 'disconnect');
      page.socket.io.engine.close();
      await answerOf(closed);
      signIn(name);
      return answerOf(page.socket.emitWithAck('typed').then(() => 'sent', () => 'dropped'));
    }
    return { ...page, node, backend, returnAs, senders: () => backend.of('event').map((call) => call.socket.user) };
  }

  for (const [mode, server] of Object.entries({ 'with recovery': recovery, 'without recovery': {} })) {
    for (const next of ['grace', '']) {
      scene(`a cookie of ${next || 'a guest'} gets nothing of the earlier user, ${mode}`, async (stage) => {
        const user = 'zoë "7"';
        const { socket, client, told, backend, returnAs, senders } = await openWithCookie(stage, user, server);
        assert.deepEqual([await returnAs(user), backend.of('connect').length], ['sent', 2]);
        assert.equal(await returnAs(next), 'dropped');
        assert.deepEqual([codes(told.stopped), senders(), client.position('doc:1')], [['user_changed'], [user], undefined]);
        assert.deepEqual([argumentsOf(socket, 'welcome').includes(next), socket.active], [false, false]);
      });
    }

    scene(`a guest who signs in by a cookie keeps its rooms but not its unsent events, ${mode}`, async (stage) => {
      const { socket, told, node, online, returnAs, senders } = await openWithCookie(stage, '', server);
      assert.deepEqual([await returnAs(''), await returnAs('ada')], ['sent', 'dropped']);
      await online();
      await answerOf(socket.emitWithAck('after'));
      assert.deepEqual([senders(), await roomsOf(node, socket), told.warning], [[null, 'ada'], ['doc:1', 'user:ada'], []]);
      assert.deepEqual([await returnAs('grace'), codes(told.stopped)], ['dropped', ['user_changed']]);
    });
  }

  scene("an answer of userOf takes the place of the server's check", async (stage) => {
    const { returnAs, senders } = await openWithCookie(stage, 'visitor 1', {}, { userOf: () => null });
    assert.deepEqual([await returnAs('visitor 2'), senders()], ['sent', ['visitor 2']]);
  });

  scene('the server names the user only to a client that asks, and checks what a client expects', async (stage) => {
    const node = await stage.start();
    const auth = async (field) => ({ token: await token(), 'gossamer:user': field });
    for (const [field, notices] of [[undefined, []], [{}, [{ user: 'ada' }]], [{ user: 'ada' }, []]]) {
      const socket = stage.open(node, await auth(field));
      await until(() => socket.connected, 'the connection');
      await answerOf(socket.emitWithAck('gossamer:join', 'doc:1'));
      assert.deepEqual(socket.events, notices.map((notice) => ['gossamer:user', notice]));
    }
    for (const user of ['grace', null, 7]) assert.equal(await stage.attempt(node, await auth({ user })), 'user_changed');
    assert.equal(await stage.attempt(node, await auth('ada')), 'bad_arguments');
  });

  scene('a refresh for another user ends the session, also if only the server can tell', async (stage) => {
    const node = await stage.start();
    for (const userOf of [undefined, () => undefined]) {
      const { told } = open(stage, node, { fetchToken: inTurn(expiring, () => token({ sub: 'grace' })), userOf });
      await until(() => told.stopped.length + told.warning.length > 0, 'the refresh');
      assert.deepEqual(codes(told.stopped), ['user_changed']);
      await becomes(async () => (await api(node, 'count', { all: true })).count, 0);
    }
  });

  scene('refresh() brings a new right on the same connection, and returns a refusal', async (stage) => {
    const promoted = () => token({ sub: '7', join: ['team:1'] });
    const fetchToken = inTurn(() => token({ sub: 7 }), failing, promoted, () => 'x', () => null);
    const { socket, client } = open(stage, await stage.start(), { fetchToken });
    assert.equal(await codeOf(client.join('team:1')), 'forbidden');
    assert.deepEqual([await answerOf(client.refresh()), await answerOf(client.join('team:1')), socket.ends], [ok, ok, []]);
    assert.equal(await codeOf(client.refresh()), 'token_invalid');
    assert.equal(await codeOf(client.refresh()), 'stopped');
  });

  scene('a slow, older token does not undo a refresh', async (stage) => {
    const node = await stage.start();
    const slow = gate();
    const fetchToken = inTurn(() => token(), () => slow, () => token({ rooms: ['new'] }));
    const { socket, client } = open(stage, node, { fetchToken });
    const [first, second] = [client.refresh(), client.refresh()];
    await answerOf(second);
    slow.open(token());
    await answerOf(first);
    assert.deepEqual(await roomsOf(node, socket), ['new', 'user:ada']);
  });

  scene('a guest connects without a token, and keeps its rooms when it signs in', async (stage) => {
    const node = await stage.start({ ...recovery, auth_anonymous: true, join_rooms: 'lobby' });
    let given = noToken;
    const { socket, client } = open(stage, node, { fetchToken: () => given });
    assert.deepEqual([await answerOf(client.join('lobby')), await answerOf(client.refresh())], [ok, ok]);
    await becomes(() => roomsOf(node, socket), ['lobby']);
    given = token();
    assert.deepEqual(await answerOf(client.refresh()), ok);
    await becomes(() => roomsOf(node, socket), ['lobby', 'user:ada']);
  });
});

describe('subscriptions', () => {
  /** Subscribes, and records each entry's value, each reset and the code of the end in `got`. */
  function follow(client, room, start) {
    const got = [];
    const subscription = client.subscribe(room, {
      ...start,
      onEntry: ({ args }) => got.push(...args),
      onReset: () => got.push('reset'),
      onEnd: ({ code }) => got.push(code),
    });
    return { ...subscription, got, has: (...values) => becomes(() => got, values) };
  }

  for (const room of ['doc:1', 'user:ada']) {
    scene(`each one of ${room} has its own replay, and outlasts the others`, async (stage) => {
      const node = await stage.start({ ...history, ...recovery, history_size: 300, user_history_reads_max: 4 });
      const positions = await publish(node, room, ...range(0, 250));
      const { socket, client } = open(stage, node);
      const first = follow(client, room, { last: 2 });
      assert.deepEqual([await answerOf(first.ready), first.got], [ok, [248, 249]]);
      const others = [{ last: 220 }, { since: positions[9] }, {}].map((start) => follow(client, room, start));
      await answerOf(Promise.all(others.map(({ ready }) => ready)));
      first.unsubscribe();
      first.unsubscribe();
      assert.deepEqual(await answerOf(client.leave(room)), ok);
      await publish(node, room, 250);
      for (const [index, from] of [30, 10, 250].entries()) await others[index].has(...range(from, 251));
      assert.deepEqual([first.got, argumentsOf(socket, 'message')], [[248, 249], [250]]);
      for (const one of others) one.unsubscribe();
      await becomes(() => roomsOf(node, socket), ['user:ada']);
      await follow(client, room, { last: 1 }).has(250);
    });
  }

  scene('a double mount costs one join and one read', async (stage) => {
    const { client, sent, online } = open(stage, await stage.start(history));
    await online();
    const first = follow(client, 'doc:1', { last: 20 });
    first.unsubscribe();
    await answerOf(follow(client, 'doc:1', { last: 20 }).ready);
    assert.equal(await codeOf(first.ready), 'cancelled');
    assert.deepEqual(sent.map((one) => one.split(' ')[0]), ['gossamer:join', 'gossamer:history']);
  });

  scene('a join shares the room, and neither its replay nor its wrong start reaches them', async (stage) => {
    const node = await stage.start(history);
    await publish(node, 'doc:1', 1, 2, 3);
    const { socket, client } = open(stage, node);
    const one = follow(client, 'doc:1', { last: 1 });
    await one.has(3);
    assert.equal(await codeOf(client.join('doc:1', { since: 'x' })), 'bad_position');
    await answerOf(client.join('doc:1', { last: 2 }));
    await publish(node, 'doc:1', 4);
    await one.has(3, 4);
    one.unsubscribe();
    await publish(node, 'doc:1', 5);
    await becomes(() => argumentsOf(socket, 'message'), [2, 3, 4, 5]);
  });

  scene('a replay that is ahead of the live stream repeats nothing', async (stage) => {
    const node = await stage.start(history);
    const { socket, client } = open(stage, node);
    await answerOf(client.join('doc:1'));
    const { ws } = socket.io.engine.transport;
    ws.pause();
    const positions = await publish(node, 'doc:1', 1, 2, 3, 4);
    const both = [{ last: 2 }, { since: positions[1] }].map((start) => follow(client, 'doc:1', start));
    ws.resume();
    await answerOf(Promise.all(both.map(({ ready }) => ready)));
    await publish(node, 'doc:1', 5);
    for (const one of both) await one.has(3, 4, 5);
  });

  scene('they and history() go on after a page that was cut', async (stage) => {
    const node = await stage.start({ ...history, history_size: 9, user_history_reads_max: 0 });
    const positions = await publish(node, 'doc:1', ...range(0, 11));
    const { socket, client } = open(stage, node);
    await answerOf(client.join('doc:1'));
    // Pages end at two entries here. tests/store has the server's own cut.
    const ask = socket.emitWithAck.bind(socket);
    async function askForCutPage(verb, room, fields) {
      const page = await ask(verb, room, fields);
      const entries = fields.since ? page.entries.slice(0, 2) : page.entries.slice(-2);
      return page.entries.length > 2 ? { ...page, entries, more: true } : page;
    }
    socket.emitWithAck = askForCutPage;
    for (const start of [{ last: 7 }, { since: positions[3] }]) await follow(client, 'doc:1', start).has(...range(4, 11));
    async function read(fields) {
      const { entries, more, reason } = await answerOf(client.history('doc:1', fields));
      return [...entries.map(({ args }) => args[0]), more ?? [], reason ?? []].flat();
    }
    assert.deepEqual(await read(), range(2, 11));
    assert.deepEqual(await read({ last: 5 }), range(6, 11));
    assert.deepEqual(await read({ before: positions[9], limit: 5 }), range(4, 9));
    assert.deepEqual(await read({ before: positions[9] }), [...range(2, 9), 'entries_removed']);
    assert.deepEqual(await read({ since: positions[0], limit: 5 }), [...range(2, 7), 'entries_removed']);
    socket.emitWithAck = inTurn(askForCutPage, async () => ({ error: { code: 'too_fast' } }));
    assert.deepEqual(await read({ last: 5 }), [9, 10, true]);
  });

  const startWithStore = (stage) =>
    stage.start({ ...history, store: `sqlite:${stage.folder}/store.db`, user_history_reads_max: 0 });
  const remove = (node, deletes, value) => api(node, 'publish', { room: 'doc:1', event: 'message', args: [value], deletes });

  scene('only those that were there or resume get a deletion', async (stage) => {
    const node = await startWithStore(stage);
    const positions = await publish(node, 'doc:1', 1, 2, 3, 4);
    let absence;
    const { client, interrupt } = open(stage, node, { fetchToken: () => Promise.resolve(absence).then(() => token()) });
    const early = follow(client, 'doc:1', { last: 2 });
    await early.has(3, 4);
    await remove(node, positions[3], -4);
    await early.has(3, 4, -4);
    const [late, resumed] = [{ last: 2 }, { since: positions[2] }].map((start) => follow(client, 'doc:1', start));
    await Promise.all([late.has(2, 3), resumed.has(-4)]);
    // A join with a start makes each subscription continue from its own position.
    await answerOf(client.join('doc:1', { since: client.position('doc:1') }));
    await interrupt(() => (absence = remove(node, positions[2], -3)));
    await Promise.all([early.has(3, 4, -4, -3), late.has(2, 3, -3), resumed.has(-4, -3)]);
  });

  scene('a late live stream repeats nothing, although it has deletions that the replay lacks', async (stage) => {
    const node = await startWithStore(stage);
    const { socket, client } = open(stage, node);
    await publish(node, 'doc:1', 1);
    await answerOf(client.join('doc:1'));
    const [packets, receive] = [[], socket.onevent.bind(socket)];
    socket.onevent = (packet) => packets.push(packet);
    const positions = await publish(node, 'doc:1', 2, 3, 4);
    await becomes(() => packets.length, 3);
    await remove(node, positions[0], -2);
    await publish(node, 'doc:1', 5);
    await remove(node, positions[2], -4);
    const [whole, latest] = [{ last: 9 }, { last: 1 }].map((start) => follow(client, 'doc:1', start));
    await Promise.all([whole.has(1, 3, 5), latest.has(5)]);
    socket.onevent = receive;
    for (const packet of packets) receive(packet);
    await publish(node, 'doc:1', 6);
    await Promise.all([whole.has(1, 3, 5, -4, 6), latest.has(5, -4, 6)]);
  });

  for (const recovers of [false, true]) {
    scene(`those that begin amid publishes and breaks miss nothing, ${recovers ? 'with' : 'without'} recovery`, async (stage) => {
      const options = { ...history, history_size: 1000, user_history_reads_max: 0, connection_state_recovery: recovers };
      const [node, other] = await stage.nodesOf(2, options);
      const { client, interrupt, online } = open(stage, node);
      await online();
      let [since] = await publish(other, 'doc:1', -1);
      const all = [];
      for (const step of range(0, 40)) {
        const publishing = publish(other, 'doc:1', ...range(5 * step, 5 * step + 5));
        all.push([follow(client, 'doc:1', { since }), follow(client, 'doc:1', { last: 2 })]);
        if (step % 7 === 3) await interrupt();
        since = (await publishing).at(-1);
      }
      for (const [step, [resumed, latest]] of all.entries()) {
        await resumed.has(...range(5 * step, 200));
        await answerOf(latest.ready);
        await latest.has(...range(latest.got[0], 200));
      }
    });
  }

  scene('a reset is followed by the latest entries', async (stage) => {
    const node = await stage.start({ ...history, history_size: 3 });
    const [since] = await publish(node, 'doc:1', 1);
    let back;
    const { client, interrupt } = open(stage, node, { fetchToken: () => Promise.resolve(back).then(() => token()) });
    const one = follow(client, 'doc:1', { last: 2 });
    await one.has(1);
    await interrupt(() => (back = publish(node, 'doc:1', 2, 3, 4, 5)));
    await one.has(1, 'reset', 4, 5);
    await follow(client, 'doc:1', { since, last: 1 }).has('reset', 5);
    await api(node, 'forget', { room: 'doc:1' });
    await publish(node, 'doc:1', 6);
    await one.has(1, 'reset', 4, 5, 'reset', 6);
  });

  scene('a refusal, a removal and a stop end them with the cause', async (stage) => {
    const node = await stage.start({ ...history, join_rooms: 'plain' });
    const { client } = open(stage, node);
    const [removed, plain] = ['doc:1', 'plain'].map((room) => follow(client, room));
    await follow(client, 'team:1').has('forbidden');
    await follow(client, 'plain', { last: 1 }).has('no_history');
    await follow(client, 'doc:1', { last: -1 }).has('bad_arguments');
    await follow(client, 'doc:1', { since: 'x' }).has('bad_position');
    await api(node, 'leave', { all: true, rooms: ['doc:1'] });
    await removed.has('leave');
    client.close();
    for (const one of [plain, follow(client, 'doc:2')]) await one.has('stopped');
  });

  scene('an entry that replaces another says so, and moves the position', async (stage) => {
    const node = await stage.start({ ...history, ...recovery });
    const { client } = open(stage, node);
    const entries = [];
    await answerOf(client.subscribe('doc:1', { onEntry: (entry) => entries.push(entry) }).ready);
    await api(node, 'emit', { all: true, event: 'edit', args: [1, { room: 'doc:1', position: 'new', replaces: 'old' }] });
    await becomes(() => entries, [{ event: 'edit', args: [1], position: 'new', replaces: 'old' }]);
    assert.equal(client.position('doc:1'), 'new');
  });
});
