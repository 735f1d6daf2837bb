// The protocol of the Admin UI, against the gossamer program (GOSSAMER_PROGRAM) and the conformance server (SERVER_BIN).
// tests/browser runs the UI itself.
import assert from 'node:assert/strict';
import { createHmac, pbkdf2Sync } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { describe } from 'node:test';
import { formed } from '../lib/launcher.mjs';
import { api, argumentsOf, heard, now, pause, roomsOf, scene, sign } from '../backend/lib.mjs';
import { oldReleases } from './lib/deps.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, startServer, until } from './lib/server.mjs';

const password = 'correct horse';
const credentials = { username: 'admin', password };
const on = { admin_ui_password: password };
const handshake = '/socket.io/?EIO=4&transport=polling';
const ops = (node) => `http://127.0.0.1:${node.port + 1}`;
const adminOf = (node) => ({ url: `${ops(node)}/admin` });
const eventsOf = (admin, name) => admin.events.filter(([one]) => one === name).map((one) => one.slice(1));
const featuresOf = (admin) => argumentsOf(admin, 'config')[0].supportedFeatures;

async function statusOf(url) {
  const answer = await fetch(url);
  await answer.arrayBuffer();
  return answer.status;
}

/** Returns an admin once it sees so many sockets. Its `listed` has them by id, as the UI would. */
async function logIn(stage, node, count, options = {}) {
  const admin = Object.assign(stage.open(adminOf(node), credentials, options), { listed: new Map() });
  admin.on('all_sockets', (all) => { admin.listed = new Map(all.map((one) => [one.id, one])); });
  admin.on('socket_connected', (one) => admin.listed.set(one.id, one));
  admin.on('socket_disconnected', (_nsp, id) => admin.listed.delete(id));
  await until(() => eventsOf(admin, 'server_stats').length > 0 && admin.listed.size === count,
    () => `${count} sockets: ${admin.refusal ?? admin.listed.size}`);
  return admin;
}

/** Disconnects a listed client. When the admin learns of that, it has all earlier traces of that node. */
async function flushWith(admin, client) {
  const { id } = client;
  client.disconnect();
  await until(() => !admin.listed.has(id), 'the disconnect');
}

/** Returns a function that signs a session with this expiry, as gateway/admin_ui/login.cpp does. */
function sessionSigner() {
  const key = pbkdf2Sync(password, 'gossamer admin ui\0', 100_000, 32, 'sha256');
  return (expiry) => ({ sessionId: `${expiry}.${createHmac('sha256', key).update(`session ${expiry}`).digest('hex')}` });
}

function clientFolder(stage) {
  fs.mkdirSync(path.join(stage.folder, 'client/.admin-ui'), { recursive: true });
  stage.file('client/.admin-ui/index.html', 'the page');
  return path.dirname(stage.file('client/socket.io.js', 'the client'));
}

// The cases mostly wait for reports, which come once a second.
describe('the Admin UI', { concurrency: 3 }, () => {
  scene('is off by default', async (stage) => {
    const node = await stage.start({ client_dir: clientFolder(stage) });
    for (const target of ['/admin/', handshake]) assert.equal(await statusOf(ops(node) + target), 404);
  });

  scene('is read-only and traces nothing by default', async (stage) => {
    const node = await stage.start(on);
    const [ada, bob] = [await stage.connect(node, { sub: 'ada', rooms: ['a'] }), await stage.connect(node, { sub: 'bob' })];
    const rooms = await roomsOf(node, ada);
    const admin = await logIn(stage, node, 2);
    assert.deepEqual(featuresOf(admin), ['AGGREGATED_EVENTS', 'ALL_EVENTS']);
    admin.emit('join', '/', 'b').emit('leave', '/', 'a').emit('emit', '/', ada.id, 'forged').emit('_disconnect', '/', true);
    await heard(node, [bob.emit('hello')]);
    await flushWith(admin, bob);
    assert.deepEqual(await roomsOf(node, ada), rooms);
    assert.deepEqual(await heard(node, [ada]), [[]]);
    assert.deepEqual(admin.events.filter(([name]) => name.startsWith('event_')), []);
  });

  scene('is out of the reach of clients, even if they know the password', async (stage) => {
    const node = await stage.start({ ...on, admin_ui_write: true, auth_anonymous: true, client_dir: clientFolder(stage) });
    assert.equal(await (await fetch(`${ops(node)}/admin/`)).text(), 'the page');
    assert.equal(await statusOf(`${node.url}/socket.io/socket.io.js`), 200);
    for (const target of ['/admin/', '/socket.io/.admin-ui/index.html', '/socket.io/%2Eadmin-ui/index.html'])
      assert.ok(await statusOf(node.url + target) >= 400, target);
    assert.equal(await stage.attempt({ url: `${node.url}/admin` }, credentials), 'Invalid namespace');
    assert.equal(await stage.attempt({ url: ops(node) }, credentials), 'the namespace is /admin');

    const [ada, eve] = [await stage.connect(node, { sub: 'ada' }), stage.open(node, credentials)];
    await event(eve, 'connect');
    const admin = await logIn(stage, node, 2);
    eve.emit('join', '/', 'forged').emit('_disconnect', '/', true).emit('server_stats', { serverId: 'forged' });
    await api(node, 'emit', { to: [admin.id], event: 'forged' });
    assert.deepEqual(await heard(node, [eve]), [[]]);
    await flushWith(admin, eve);
    assert.ok(ada.connected);
    assert.doesNotMatch(JSON.stringify(admin.events), /forged|"mark /);
  });

  scene('shows no cookie, token, Authorization or session id', async (stage) => {
    const [near, far] = await stage.nodesOf(2, {
      ...on, admin_ui_events_max: 100, admin_ui_shown_fields: 'X-Region', connection_state_recovery: true,
    });
    const token = await sign({ sub: 'ada', data: { note: 'private-data' } });
    const ada = stage.open(far, { token, name: 'private-auth' }, {
      transports: ['polling'],
      query: { token, key: 'private-query', 'private-bare': '' },
      extraHeaders: {
        Cookie: 'a=private-cookie', Authorization: 'Basic private-header', Referer: '/?private-url', 'X-Region': 'north',
      },
    });
    await event(ada, 'connect');
    const secrets = ['private-', '918273645546372', token.split('.')[2], ada.io.engine.id, ada._pid, password];
    const admin = await logIn(stage, near, 1);
    const { headers } = admin.listed.get(ada.id).handshake;
    assert.deepEqual([headers.cookie, headers.authorization, headers['x-region']], ['[hidden]', '[hidden]', 'north']);
    ada.emit('gossamer:refresh', token).emit('otp', 918273645546372);
    ada.emit('said', { name: token, [token]: 1, sid: ada.io.engine.id }, Buffer.from('private-bytes'));
    await api(far, 'emit', { all: true, event: 'told', args: [{ user: 'bob', session: { name: 'private-member' } }, token] });
    const traced = (kind, name) => eventsOf(admin, kind).find((one) => one[2][0] === name)?.[2];
    await until(() => traced('event_received', 'said') && traced('event_sent', 'told'), 'the traces');
    assert.deepEqual(traced('event_sent', 'told').slice(1, 3), [{ user: 'bob', session: '[hidden]' }, '[hidden]']);
    await flushWith(admin, ada);
    for (const secret of secrets) assert.ok(secret && !JSON.stringify(admin.events).includes(secret), secret);
    assert.ok(!stage.logs().includes(password));
  });

  scene('shows a 2.x client by an alias, on which commands work', async (stage) => {
    const [near, far] = await stage.nodesOf(2, {
      ...on, app: 'chat', auth_secret: undefined, api_key: undefined,
      allow_eio3: true, admin_ui_write: true, admin_ui_events_max: 100,
    });
    const old = oldReleases[0].io(far.url, { forceNew: true, reconnection: false });
    stage.after(() => old.close());
    await event(old, 'connect');
    const session = old.io.engine.id;
    assert.equal(old.id, session);
    const admin = await logIn(stage, near, 1);
    const [alias] = admin.listed.keys();
    old.emit('said', { user: session });
    admin.emit('join', '/', 'lobby', alias);
    await until(() => eventsOf(admin, 'room_joined').length > 0 && eventsOf(admin, 'event_received').length > 0, 'the join');
    assert.deepEqual(eventsOf(admin, 'room_joined')[0].slice(0, 3), ['/', 'lobby', alias]);
    admin.emit('_disconnect', '/', true, alias);
    await until(() => !old.connected && admin.listed.size === 0, 'the disconnect');
    assert.ok(!JSON.stringify(admin.events).includes(session));
  });

  scene('shares the cap among the nodes, and still counts all clients', async (stage) => {
    const nodes = await stage.nodesOf(2, { ...on, admin_ui_sockets_max: 4 });
    const groups = await Promise.all(nodes.map((node) => Promise.all([...'abcdef'].map((sub) => stage.connect(node, { sub })))));
    const admin = await logIn(stage, nodes[0], 4);
    await until(() => groups.every((group) => group.filter((one) => admin.listed.has(one.id)).length === 2), 'equal shares');
    const counts = argumentsOf(admin, 'server_stats').map((one) => [one.serverId, one.clientsCount]);
    assert.deepEqual(Object.fromEntries(counts), { n0: 6, n1: 6 });
  });

  scene('lists a client with a huge query, headers or data in 2 KiB', async (stage) => {
    const node = await stage.start(on);
    // Texts are hidden, so only names make a listing large.
    const huge = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`x-${i}-`.padEnd(150, 'x'), 'text']));
    const clients = await Promise.all([
      stage.connect(node, { sub: 'ada' }, { query: huge }),
      stage.connect(node, { sub: 'bob' }, { extraHeaders: huge }),
      stage.connect(node, { sub: 'cy', data: huge }),
      stage.connect(node, { sub: 'dee' }, { query: { name: 'x'.repeat(5000) } }),
    ]);
    const admin = await logIn(stage, node, clients.length);
    const [ada, bob, cy, dee] = clients.map((one) => admin.listed.get(one.id));
    for (const part of [ada.handshake.query, bob.handshake.headers, cy.data]) assert.deepEqual(part, { '...': '[too large]' });
    for (const one of [ada, cy]) assert.equal(one.handshake.headers.upgrade, 'websocket');
    assert.equal(dee.handshake.query.name, '[5000 bytes]');
    for (const { clientId, transport, data, handshake: shown } of [ada, bob, cy, dee])
      assert.ok(JSON.stringify({ clientId, transport, data, handshake: shown }).length <= 2048);
  });

  scene('traces events only up to its rate', async (stage) => {
    const rate = 5;
    const node = await stage.start({ ...on, admin_ui_events_max: rate });
    const ada = await stage.connect(node, { sub: 'ada' });
    const admin = await logIn(stage, node, 1);
    const began = performance.now();
    for (let i = 0; i < 300; i++) ada.emit('count', i);
    await flushWith(admin, ada);
    const traced = eventsOf(admin, 'event_received').map((one) => one[2][1]);
    assert.deepEqual(traced.slice(0, rate), [0, 1, 2, 3, 4]);
    assert.ok(traced.length <= rate * (1 + (performance.now() - began) / 1000), `${traced}`);
  });

  scene('throttles wrong passwords, but accepts a session of another node', async (stage) => {
    const [first, second] = await stage.nodesOf(2, on);
    const [sessionId] = argumentsOf(await logIn(stage, first, 0), 'session');
    const attempt = (auth) => stage.attempt(adminOf(second), auth);
    for (const wrong of [{}, { sessionId: `9${sessionId}` }, { username: 'root', password }])
      assert.equal(await attempt(wrong), 'invalid credentials');
    for (let i = 0; i < 4; i++) assert.equal(await attempt({ username: 'admin', password: password + i }), 'invalid credentials');
    assert.match(await attempt(credentials), /^too many attempts/);
    assert.equal(await attempt({ sessionId }), true);
    const changed = await stage.startAlone({ admin_ui_password: 'another password' });
    assert.equal(await stage.attempt(adminOf(changed), { sessionId }), 'invalid credentials');
  });

  scene('admits a valid session after any wrong logins from its address', async (stage) => {
    const node = await stage.start(on);
    const [sessionId] = argumentsOf(await logIn(stage, node, 0), 'session');
    for (let i = 0; i < 7; i++) {
      for (const wrong of [{ username: 'admin', password: password + i }, { sessionId: `${now() + 3600}.${`${i}`.repeat(64)}` }])
        assert.match(await stage.attempt(adminOf(node), wrong), /^(invalid credentials|too many attempts)/);
    }
    assert.equal(await stage.attempt(adminOf(node), { sessionId }), true);
  });

  for (const transport of ['websocket', 'polling']) {
    scene(`admits only its own page, the hosted UI and programs over ${transport}`, async (stage) => {
      const node = await stage.start(on);
      const attempt = (extraHeaders) => stage.attempt(adminOf(node), credentials, { transports: [transport], extraHeaders });
      for (const origin of [
        'https://other.example', 'null', node.url, 'http://127.0.0.1', `${ops(node)}.other.example`,
        'http://admin.socket.io', 'https://admin.socket.io.other.example',
      ])
        assert.match(`${await attempt({ origin })}`, /^(websocket|xhr poll) error$/, origin);
      for (const headers of [{}, { origin: ops(node) }, { origin: 'https://admin.socket.io' }])
        assert.equal(await attempt(headers), true, headers.origin);
    });
  }

  scene('knows its own origin behind a tunnel or a proxy, also on admin_ui_listen', async (stage) => {
    const address = `127.0.0.1:${await freePorts(1)}`;
    await stage.start({ ...on, admin_ui_listen: address });
    for (const [host, origin, expected] of [
      ['localhost:8080', 'http://localhost:8080', true],
      ['[::1]:8080', 'http://[::1]:8080', true],
      ['ops.example', 'https://ops.example', true],
      ['localhost:8080', 'http://localhost:8081', 'websocket error'],
    ]) {
      const result = await stage.attempt({ url: `http://${address}/admin` }, credentials, { extraHeaders: { host, origin } });
      assert.equal(result, expected, origin);
    }
  });

  // A script element of any page can load JSONP, and sends no Origin.
  scene('gives no session to a script of another page', async (stage) => {
    const node = await stage.start(on);
    assert.doesNotMatch(await (await fetch(`${ops(node)}${handshake}&j=0`)).text(), /^___eio.*sid/);
  });

  scene('makes the UI ask for the password when a session expires', async (stage) => {
    const node = await stage.start(on);
    const sessionUntil = sessionSigner();
    const lasting = stage.open(adminOf(node), sessionUntil(now() + 3600));
    await until(() => lasting.connected, () => `a login: ${lasting.refusal}`);
    let brief;
    let expiry;
    let lifetime_s = 1;
    // On a slow machine, a session may expire before its login.
    do {
      lifetime_s *= 2;
      expiry = now() + lifetime_s;
      brief = stage.open(adminOf(node), sessionUntil(expiry), { reconnection: true });
      await until(() => !brief.active, 'the end of the session');
    } while (brief.events.length === 0 && lifetime_s < 16);
    assert.ok(brief.events.length > 0, 'no login has succeeded');
    // After a login, the UI opens its form only for a connect_error with this message.
    assert.equal(brief.refusal?.message, 'invalid credentials', `${brief.ends}`);
    await until(() => now() >= expiry, 'the expiry');
    assert.equal(await stage.attempt(adminOf(node), sessionUntil(expiry)), 'invalid credentials');
    const reports = eventsOf(lasting, 'server_stats').length;
    await until(() => eventsOf(lasting, 'server_stats').length > reports, 'a report for the other admin');
  });

  scene('moves to admin_ui_listen', async (stage) => {
    const address = `127.0.0.1:${await freePorts(1)}`;
    const node = await stage.start({ ...on, admin_ui_listen: address, client_dir: clientFolder(stage) });
    assert.equal(await stage.attempt({ url: `http://${address}/admin` }, credentials), true);
    assert.equal(await statusOf(`http://${address}/admin/`), 200);
    for (const url of [`${ops(node)}/admin/`, ops(node) + handshake, `http://${address}/metrics`])
      assert.equal(await statusOf(url), 404, url);
  });

  scene('runs commands on other nodes, and counts them as the API\'s', async (stage) => {
    const [near, far] = await stage.nodesOf(2, { ...on, admin_ui_write: true });
    const [ada, bob] = [await stage.connect(far, { sub: 'ada' }), await stage.connect(near, { sub: 'bob' })];
    const admin = await logIn(stage, near, 2);
    assert.ok(featuresOf(admin).includes('JOIN'));
    admin.emit('_disconnect', '/', false, null).emit('join', '/', 'user:bob', ada.id).emit('join', '/', 'a');
    await until(async () => (await api(near, 'count', { to: ['a'] })).count === 2, 'the join of all');
    assert.ok(!(await roomsOf(far, ada)).includes('user:bob'));
    admin.emit('leave', '/', 'a', ada.id);
    assert.deepEqual(await event(ada, 'gossamer:left'), [{ room: 'a', reason: 'leave' }]);
    admin.emit('_disconnect', '/', false, 'a');
    assert.equal((await event(bob, 'disconnect'))[0], 'io server disconnect');
    for (const [route, status] of [['join', 400], ['join', 200], ['leave', 200], ['disconnect', 200]]) {
      const name = `api_requests_total{route="${route}",status="${status}"}`;
      await until(async () => await near.metric(name) + await far.metric(name) === 1, name);
    }
    assert.ok(ada.connected);
  });

  scene('bars a user by a leave, and lifts the bar by a join, as the API does', async (stage) => {
    const node = await stage.start({ ...on, admin_ui_write: true });
    const admin = await logIn(stage, node, 0);
    for (const [command, count] of [['leave', 1], ['join', 0]]) {
      admin.emit(command, '/', 'vault', 'user:ada');
      await until(async () => await node.metric('revoked_rooms') === count, `the bars after a ${command}`);
    }
  });

  scene('does not run a command that has waited for a paused node', async (stage) => {
    const first = await freePorts(4);
    const start = async (profile, i) => {
      const server = await startServer(profile, {
        ADMIN_UI_PASSWORD: password, CLUSTER_SECRET: 'the secret of both nodes', CLUSTER_PROFILE: 'wan', NODE_NAME: profile,
        NODE_PORT: String(first + 2 * i), OPS_PORT: String(first + 2 * i + 1), JOIN: `127.0.0.1:${first}`, LOG: 'info',
      });
      stage.after(() => server.stop());
      return server;
    };
    // Only the second profile has this namespace, so its node must run the commands.
    const [near, far] = [await start('load', 0), await start('conformance', 1)];
    await formed([near, far]);
    const ada = stage.open({ url: `${far.http}/custom` }, {});
    const admin = await logIn(stage, { port: first }, 1);
    await pause(far);
    try {
      admin.emit('_disconnect', '/custom', false, ada.id);
      await until(() => near.errors().includes('admin ui: disconnect'), 'the command');
      const deadline = Date.now() + 5000;
      await until(() => Date.now() > deadline, 'its deadline');
    } finally {
      far.signal('SIGCONT');
    }
    await until(() => far.errors().includes('it has come too late'), 'the refusal');
    admin.emit('join', '/custom', 'later', ada.id);
    // The admin gets a new list instead of the event if the pause has taken the node off the list.
    const isTold = () => eventsOf(admin, 'room_joined').some(([, room]) => room === 'later');
    await until(() => isTold() || admin.listed.get(ada.id)?.rooms.includes('later'), 'the next command');
    assert.deepEqual(ada.ends, []);
  });

  scene('stops cleanly while admins are connected', async (stage) => {
    const node = await stage.start({ ...on, admin_ui_events_max: 100 });
    await stage.connect(node, { sub: 'ada' });
    const admins = [await logIn(stage, node, 1), await logIn(stage, node, 1, { transports: ['polling'] })];
    await node.stop();
    await until(() => admins.every((one) => !one.connected), 'the end of the admins');
    // After this reason, the UI would not reconnect to the node's replacement.
    for (const one of admins) assert.notEqual(one.ends[0], 'io server disconnect');
  });

  scene('reads a password file as editors write it', async (stage) => {
    for (const content of [password, `\ufeff ${password}\r\n\r\n`]) {
      const node = await stage.startAlone({ admin_ui_password_file: stage.file('password', content) });
      assert.equal(await stage.attempt(adminOf(node), credentials), true);
    }
  });
});

scene('bad options of the Admin UI stop the program', (stage) => {
  for (const [options, message] of [
    [{ admin_ui_password: 'short' }, /at least 8 bytes/],
    [{ admin_ui_password_file: stage.file('empty', '') }, /at least 8 bytes/],
    [{ admin_ui_password_file: stage.file('two', `${password}\n${password}\n`) }, /one line/],
    [{ admin_ui_password_file: path.join(stage.folder, 'missing') }, /admin_ui_password_file .*missing/],
    [{ ...on, admin_ui_password_file: stage.file('good', password) }, /only one/],
    [on, /needs ops_listen or admin_ui_listen/],
    [{ ...on, admin_ui_listen: '127.0.0.1:0', admin_ui_shown_fields: 'Cookie' }, /never shown/],
  ]) {
    const { status, stderr } = stage.runToExit(options);
    assert.ok(status > 0 && !stderr.includes(password), stderr);
    assert.match(stderr, message);
  }
});
