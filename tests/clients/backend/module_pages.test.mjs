// The client module in the situations of real pages: components, changes of the user, and bad networks.
import { ref } from '@vue/reactivity';
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe } from 'node:test';
import { noToken } from '../../../deploy/client/gossamer.mjs';
import { never_ms, until } from '../lib/server.mjs';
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
  const changes = {
    'another user': { tokenOf: (sub) => token({ sub }) },
    'another user, with retries': { tokenOf: (sub) => token({ sub }), socketOptions: { retries: 2, ackTimeout: never_ms } },
    'another user_id': { tokenOf: (user_id) => token({ sub: undefined, user_id }), server: { auth_user_claim: 'user_id' } },
    'a guest': { tokenOf: (sub) => (sub === 'ada' ? token() : noToken), server: { auth_anonymous: true } },
    'another opaque token': { tokenOf: String, userOf: String, server: { auth_secret: undefined, hooks: 'connect,event' } },
  };
  for (const [name, { tokenOf, userOf, server, socketOptions }] of Object.entries(changes)) {
    scene(`what a user has typed offline is not sent as ${name}`, async (stage) => {
      const backend = await stage.backend('event', byHook);
      const node = await stage.start({ ...backend.options, ...recovery, ...server });
      const fetchToken = inTurn(() => tokenOf('ada'), () => tokenOf('grace'));
      const { socket, told, online } = open(stage, node, { fetchToken, userOf }, socketOptions);
      await online();
      const closed = once(socket, 'disconnect');
      socket.io.engine.close();
      await answerOf(closed);
      assert.equal(await answerOf(socket.emitWithAck('secret').then(() => 'sent', () => 'dropped')), 'dropped');
      assert.deepEqual([codes(told.stopped), backend.of('event'), socket.active], [['user_changed'], [], false]);
    });
  }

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
