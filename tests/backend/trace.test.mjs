// What an operator sees of a user: `gossamer trace`, the access log and the count of refusals. Also `emit` and `token`.
import assert from 'node:assert/strict';
import { unique, until } from '../clients/lib/server.mjs';
import { api, comeBack, goAway, heard, now, outcome, roomsOf, scene, secrets, sharedScene, sign, variables } from './lib.mjs';
import { command, launchTrace, single, trace } from './tracing.mjs';

const hidden = 'a private text';
const emit = (node, to, event, more = {}) => api(node, 'emit', { to: [to], event, args: [hidden], ...more });
const counted = (node, action, reason) =>
  until(async () => await node.metric(`access_refused_total{action="${action}",reason="${reason}"}`) === 1, `one ${reason}`);

async function prepare(stage) {
  const backend = await stage.backend('join,event', ({ room, event }, response) => {
    if (event === 'broken') response.statusCode = 500;
    return room === 'team:closed' ? { error: { code: 'members_only', message: 'no' } } : {};
  });
  const [other, home] = await stage.nodesOf(2, { ...backend.options, connection_state_recovery: true, history_rooms: 'chat:*' });
  // A new member gets all broadcasts until its rooms are known.
  await until(async () => await other.metric(`link_unfiltered{peer="${home.name}"}`) === 0, 'the filter by room');
  return { other, home, seen: await trace(stage, '--user', '42') };
}

sharedScene('a cluster', prepare, {
  async 'a trace of a user shows each emit, or why it was dropped, and no payload'(stage, { other, home, seen }) {
    const client = await stage.connect(home, { sub: '42', rooms: ['lobby'] });
    const stranger = await stage.connect(home, { sub: '142', rooms: ['lobby'] });
    await emit(other, 'user:142', 'foreign');
    await emit(other, 'users:42', 'typo');
    await emit(other, 'lobby', 'excepted', { except: ['user:42'] });
    await emit(other, 'user:42', 'right');
    await seen.shows({ kind: 'connect', node: home.name, user: '42', socket: client.id, transport: 'websocket' });
    await seen.shows({ kind: 'emit', event: 'typo', rooms: ['users:42'], receivers: 0, reason: 'no_members' });
    await seen.shows({ kind: 'drop', event: 'excepted', socket: client.id, reason: 'except' });
    await seen.shows({ kind: 'api', event: 'right', route: 'emit', status: 200 });
    await seen.shows({ kind: 'emit', event: 'right', node: other.name, other_nodes: 1, reason: undefined });
    await seen.shows({ kind: 'deliver', event: 'right', node: home.name, receivers: 1 });
    await seen.shows({ kind: 'send', event: 'right', socket: client.id });
    for (const text of [hidden, 'foreign', stranger.id, client.auth.token, client.io.engine.id, client._pid])
      assert.ok(!seen.output.includes(text), text);
    client.disconnect();
    await seen.shows({ kind: 'disconnect', reason: 'client namespace disconnect' });
  },

  async 'hooks, joins, refusals and removals are traced, logged and counted'(stage, { other, home, seen }) {
    const client = await stage.connect(home, { sub: '42' });
    assert.equal(await outcome(client, 'gossamer:join', 'team:open'), true);
    assert.equal(await outcome(client, 'gossamer:join', 'team:closed'), 'members_only');
    assert.equal(await outcome(client, 'gossamer:refresh', 'no token'), 'token_invalid');
    assert.equal(await outcome(client, 'broken', hidden), 'backend_unavailable');
    await api(other, 'leave', { to: ['user:42'], rooms: ['team:open'] });
    assert.ok((await seen.shows({ kind: 'hook', type: 'join', rooms: ['team:open'], result: 'ok', status: 200 })).ms >= 0);
    await seen.shows({ kind: 'hook', type: 'event', event: 'broken', result: 'failed', status: 500 });
    await seen.shows({ kind: 'access', change: 'join_refused', cause: 'hook', detail: 'members_only' });
    for (const kind of ['join', 'leave']) await seen.shows({ kind, socket: client.id, rooms: ['team:open'] });
    await home.says('info access joined user=42 room=team:open cause=hook');
    await home.says('info access join_refused user=42 room=team:closed cause=hook');
    await home.says('info access removed user=42 room=team:open cause=api');
    await counted(home, 'join', 'hook');
    await counted(home, 'refresh', 'token_invalid');
    assert.ok(!(seen.output + stage.logs()).includes(hidden));
    client.disconnect();
  },

  async 'a trace follows a user who recovers on another node'(stage, { other, home, seen }) {
    const client = await stage.connect(home, { sub: '42' });
    await heard(home, [client]);
    await goAway(home, client);
    await emit(home, 'user:42', 'missed');
    await seen.shows({ kind: 'emit', event: 'missed', receivers: 0, reason: 'away' });
    assert.equal(await comeBack(other, client), true);
    await seen.shows({ kind: 'connect', node: other.name, socket: client.id, recovered: true });
    await seen.shows({ kind: 'send', event: 'missed', node: other.name });
    await api(other, 'join', { to: ['user:42'], rooms: ['team:away'] });
    await heard(other, [client]);
    await goAway(other, client);
    await api(home, 'leave', { to: ['user:42'], rooms: ['team:away'] });
    await home.says('info access leave_requested user=42 room=team:away');
    assert.equal(await comeBack(other, client), false);
    await seen.shows({ kind: 'connect', socket: client.id, recovered: false });
    client.disconnect();
  },

  async 'a trace of a room shows its members and its history'(stage, { other, home }) {
    const client = await stage.connect(home, { sub: 'reader', join: ['chat:*'] });
    assert.equal(await outcome(client, 'gossamer:join', 'chat:1'), true);
    const seen = await trace(stage, '--room', 'chat:1');
    await api(other, 'publish', { room: 'chat:1', event: 'said', args: [hidden] });
    await seen.shows({ kind: 'present', user: 'reader', socket: client.id });
    await seen.shows({ kind: 'entry', node: home.name, event: 'said', receivers: 1, payload: undefined });
  },

  async 'a trace of a socket shows payloads if asked, but cuts them and hides tokens'(stage, { other, home }) {
    const client = await stage.connect(home, { sub: unique('ada') });
    const seen = await trace(stage, '--socket', client.id, '--payloads');
    assert.equal(await outcome(client, 'gossamer:refresh', client.auth.token), true);
    await emit(other, client.id, 'short');
    await emit(other, client.id, 'long', { args: ['€'.repeat(10_000)] });
    await seen.shows({ kind: 'receive', event: 'gossamer:refresh', payload: '[hidden]' });
    await seen.shows({ kind: 'send', event: 'short', payload: JSON.stringify([hidden]) });
    assert.match((await seen.shows({ kind: 'send', event: 'long', bytes: 30_002 })).payload, /^\["€{300,341}.?\.\.\.$/);
  },

  async 'a ban and an expired token have different causes'(stage, { other, home, seen }) {
    const client = await stage.connect(home, { sub: 'eve' });
    await api(other, 'revoke', { user: 'eve' });
    assert.equal(await stage.attempt(home, client.auth), 'token_revoked');
    assert.equal(await stage.attempt(home, { token: await sign({ sub: '42', exp: now() - 100 }) }), 'token_expired');
    await other.says('info access banned user=eve cause=api');
    await home.says('info access disconnected user=eve cause=api');
    await home.says('info access connect_refused user=eve cause=token_revoked');
    await seen.shows({ kind: 'access', change: 'connect_refused', user: '42', cause: 'token_expired' });
    for (const reason of ['token_revoked', 'token_expired']) await counted(home, 'connect', reason);
  },

  async 'emit reaches the clients of all nodes without Redis'(stage, { other, home }) {
    const clients = await Promise.all([other, home, home].map((node, i) => stage.connect(node, { sub: `u${i}`, rooms: ['tv'] })));
    const flags = ['--dir', stage.folder, '--node', other.name, '--to', 'tv', '--except', 'user:u2'];
    const { code, output } = await command(['emit', ...flags, 'flash', '[{"é":1.5}]']);
    assert.equal(code, 0, output);
    assert.match(output, /^sent to 2 sockets/);
    const got = (await heard(other, clients)).map((events) => events.map((one) => one.slice(0, 2)));
    assert.deepEqual(got, [[['flash', { é: 1.5 }]], [['flash', { é: 1.5 }]], []]);
  },
});

scene('a single server admits a token of the command, and is traced as text', async (stage) => {
  const options = { ...single, auth_audience: 'shop', auth_issuer: 'us', auth_user_claim: 'uid' };
  const node = await stage.start(options);
  const seen = await launchTrace(stage, ['--user', '42']).started(1);
  const { output: token } = await command(['token', '--user', '42', '--room', 'lobby', '--join', 'team:*'], variables(options));
  const client = stage.open(node, { token });
  assert.equal(await outcome(client, 'gossamer:join', 'team:1'), true);
  assert.ok((await roomsOf(node, client)).includes('lobby'));
  assert.equal((await command(['emit', '--dir', stage.folder, '--to', 'user:42', 'hello'])).code, 0);
  await seen.says(/^\d\d:\d\d:\d\d\.\d{3} \d+ emit rooms=user:42 event=hello bytes=0 receivers=1$/m);
  assert.ok(!seen.output.includes(token) && !seen.output.includes(secrets.auth));
});
