// The calls of an application of the release, with its own client module and with this tree's, against GOSSAMER_PROGRAM.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as current from '../../gateway/client_module/gossamer.mjs';
import { api, argumentsOf, gate, goAway, now, roomsOf, sharedScene, sign } from '../backend/lib.mjs';
import { patience_ms, until, within } from '../clients/lib/server.mjs';
import * as released from './90fb9a1/gossamer.mjs';

const eventNames = ['state', 'load', 'left', 'reset', 'whisper', 'presence', 'warning', 'stopped'];
const answerOf = (call) => within(patience_ms, call, 'the answer');
const publish = async (node, room, text) => (await api(node, 'publish', { room, event: 'said', args: [text] })).position;

/** Returns a page with the module's client and its socket. `next(name)` takes the next event of that name. */
function openPage(stage, { node, connect }, fetchToken, options = {}) {
  const socket = stage.open(node, {}, { reconnection: true, reconnectionDelay: 20 });
  const client = connect(socket, { fetchToken, tokenTimeout: patience_ms, ...options });
  const told = Object.fromEntries(eventNames.map((name) => [name, []]));
  for (const name of eventNames) client.on(name, (value) => told[name].push(value));
  async function next(name) {
    await until(() => told[name].length > 0, `the event ${name}`);
    return told[name].shift();
  }
  return { socket, client, next };
}

/** A reader misses an entry while it is away. The API's `disconnect` ends its session meanwhile, unless it `recovers`. */
const resuming = (recovers) => async (stage, site) => {
  const [{ node }, room, sub] = [site, `chat:${recovers}`, `reader ${recovers}`];
  let pause = Promise.resolve();
  const { socket, client, next } = openPage(stage, site, () => pause.then(() => sign({ sub })));
  assert.deepEqual(await next('load'), { reason: 'start' });
  const [first, second] = [await publish(node, room, 'one'), await publish(node, room, 'two')];
  const { ok, position, complete } = await answerOf(client.join(room, recovers ? { last: 1 } : { since: first }));
  assert.deepEqual([ok, position, complete, client.position(room)], [true, second, true, second]);
  const { entries } = await answerOf(client.history(room, { before: second, limit: 5 }));
  assert.deepEqual(entries.map((one) => [one.position, one.event, one.args]), [[first, 'said', ['one']]]);

  pause = gate();
  await goAway(node, socket);
  assert.equal((await answerOf(client.history(room))).error.code, 'offline');
  if (!recovers) await api(node, 'disconnect', { to: [`user:${sub}`] });
  const third = await publish(node, room, 'three');
  pause.open();
  await until(() => client.position(room) === third, 'the missed entry');
  assert.equal(socket.recovered, recovers);
  if (!recovers) assert.deepEqual(await next('load'), { reason: 'session' });
  await api(node, 'forget', { room });
  assert.deepEqual(await next('reset'), { room });
  assert.deepEqual(argumentsOf(socket, 'said'), ['two', 'three']);
};

const casesInMemory = {
  async 'rooms, presence and whispers'(stage, site) {
    const room = 'doc:1';
    const [ada, bob] = ['ada', 'bob'].map((sub) => openPage(stage, site, () => sign({ sub, info: { name: sub } })));
    assert.equal(ada.client.state, 'connecting');
    for (const { client } of [ada, bob]) assert.equal((await answerOf(client.join(room))).ok, true);
    assert.equal(await ada.next('state'), 'online');
    assert.equal((await ada.next('presence')).room, room);
    await until(() => [ada, bob].every(({ client }) => client.presence(room)?.count === 2), 'the lists');
    assert.deepEqual(ada.client.presence(room).users.find(({ user }) => user === 'bob').info, { name: 'bob' });
    assert.equal((await answerOf(ada.client.whisper(room, 'cursor', 1, Buffer.from('é')))).ok, true);
    const heard = await bob.next('whisper');
    assert.deepEqual([heard.room, heard.user, heard.event, heard.args], [room, 'ada', 'cursor', [1, Buffer.from('é')]]);

    await api(site.node, 'leave', { to: ['user:bob'], rooms: [room] });
    assert.deepEqual(await bob.next('left'), { room, reason: 'leave' });
    assert.equal((await answerOf(bob.client.join(room))).error.code, 'forbidden');
    assert.equal((await answerOf(ada.client.leave(room))).ok, true);
    assert.equal(ada.client.presence(room), undefined);
    ada.client.on('stopped', () => assert.fail('this listener was removed'))();
    ada.client.close();
    assert.deepEqual([(await ada.next('stopped')).code, ada.client.state], ['closed', 'stopped']);
  },

  'history in a session that recovers': resuming(true),
  'history in a new session': resuming(false),

  async 'tokens that expire, are revoked, or are absent'(stage, site) {
    // The second token is near the end of its life, so the server asks for a refresh at once.
    const claims = [{ exp: now() - 1 }, { iat: now() - 3600, exp: now() + 30 }, { rooms: ['refreshed'] }];
    const fetchToken = () => sign({ sub: 'eve', ...claims.shift() });
    const { socket, next } = openPage(stage, site, fetchToken);
    assert.equal((await next('warning')).code, 'token_expired');
    assert.equal(await next('state'), 'online');
    await until(async () => (await roomsOf(site.node, socket)).includes('refreshed'), 'the refresh');
    assert.deepEqual(socket.ends, []);
    await api(site.node, 'revoke', { user: 'eve' });
    assert.equal((await next('stopped')).code, 'disconnected');
    for (const [source, code] of [[fetchToken, 'token_revoked'], [() => null, 'signed_out'], [undefined, 'unauthorized']]) {
      assert.equal((await openPage(stage, site, source).next('stopped')).code, code);
    }
  },
};

const casesWithStore = {
  async 'subscriptions have their own replays, edits, resets and ends'(stage, site) {
    const [{ node }, room] = [site, 'chat:subscribed'];
    const { client } = openPage(stage, site, () => sign({ sub: 'subscriber' }));
    const [first, second] = [await publish(node, room, 'one'), await publish(node, room, 'two')];
    const [latest, resumed] = [{ last: 5 }, { since: first }].map((start) => {
      const calls = [];
      const { ready, unsubscribe } = client.subscribe(room, {
        ...start,
        onEntry: ({ position, event, args, replaces, original }) => calls.push([position, event, args, replaces, original]),
        onReset: () => calls.push('reset'),
        onEnd: ({ code }) => calls.push(code),
      });
      return { calls, ready, unsubscribe };
    });
    for (const { ready } of [latest, resumed]) assert.equal((await answerOf(ready)).ok, true);
    const replace = async (replaces) => (await api(node, 'publish', { room, event: 'edited', replaces })).position;
    const third = await replace(second);
    const fourth = await replace(third);
    await until(() => [latest, resumed].every(({ calls }) => calls.at(-1)[0] === fourth), 'the edits');
    resumed.unsubscribe();
    await api(node, 'forget', { room });
    await until(() => latest.calls.includes('reset'), 'the reset');
    await api(node, 'leave', { to: ['user:subscriber'], rooms: [room] });
    await until(() => latest.calls.includes('leave'), 'the end');
    const entries = [
      [first, 'said', ['one'], undefined, undefined], [second, 'said', ['two'], undefined, undefined],
      [third, 'edited', [], second, undefined], [fourth, 'edited', [], third, second],
    ];
    assert.deepEqual([latest.calls, resumed.calls], [[...entries, 'reset', 'leave'], entries.slice(1)]);
  },

  async 'a guest signs in, gains a room, and does not become another user'(stage, site) {
    let claims;
    const { socket, client, next } = openPage(stage, site, () => (claims ? sign(claims) : site.noToken));
    assert.equal((await answerOf(client.join('doc:guests'))).ok, true);
    for (claims of [{ sub: 'kim' }, { sub: 'kim', rooms: ['granted'] }]) {
      assert.equal((await answerOf(client.refresh())).ok, true);
      const rooms = ['doc:guests', ...claims.rooms ?? [], 'user:kim'];
      const hasRooms = async () => socket.connected && String(await roomsOf(site.node, socket)) === String(rooms);
      await until(hasRooms, `the rooms ${rooms}`);
    }
    claims = { sub: 'lee' };
    client.refresh();
    assert.equal((await next('stopped')).code, 'user_changed');
  },

  async 'userOf names the user of a token'(stage, site) {
    let tenant = 'first';
    const { client, next } = openPage(stage, site, () => sign({ sub: 'max' }), { userOf: () => tenant });
    assert.equal(await next('state'), 'online');
    tenant = 'second';
    client.refresh();
    assert.equal((await next('stopped')).code, 'user_changed');
  },

  async 'a deletion reaches a subscription that resumes, and none that starts with the last entries'(stage, site) {
    const [{ node }, room] = [site, 'chat:deleted'];
    const { client } = openPage(stage, site, () => sign({ sub: 'subscriber' }));
    const [first, second] = [await publish(node, room, 'one'), await publish(node, room, 'two')];
    const deletion = (await api(node, 'publish', { room, event: 'deleted', deletes: second })).position;
    const [latest, resumed] = [[], []];
    for (const [positions, start] of [[latest, { last: 5 }], [resumed, { since: first }]]) {
      const { ready } = client.subscribe(room, { ...start, onEntry: ({ position }) => positions.push(position) });
      assert.equal((await answerOf(ready)).ok, true);
    }
    const last = await publish(node, room, 'three');
    await until(() => latest.includes(last) && resumed.includes(last), 'the last entry');
    assert.deepEqual([latest, resumed], [[first, last], [deletion, last]]);
  },
};

const options = {
  join_rooms: 'doc:*,chat:*',
  presence_rooms: 'doc:*',
  whisper_rooms: 'doc:*',
  history_rooms: 'chat:*',
  connection_state_recovery: true,
};
const optionsWithStore = ({ folder }) => ({ ...options, auth_anonymous: true, store: `sqlite:${folder}/store.db` });
for (const [origin, module] of [['the release', released], ['this tree', current]]) {
  const site = (optionsOf) => async (stage) => ({ ...module, node: await stage.start(optionsOf(stage)) });
  sharedScene(`the module of ${origin}`, site(() => options), casesInMemory);
  sharedScene(`the module of ${origin}, with a store and guests`, site(optionsWithStore), casesWithStore);
}

it('the module keeps its exports', () => {
  for (const [name, value] of Object.entries(released)) {
    assert.equal(typeof current[name], typeof value, name);
  }
});
