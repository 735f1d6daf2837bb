// Hooks, with a backend that checks each signature by the library of Standard Webhooks.
//
// OUTAGE_SECONDS is the length of each outage in the last case.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Webhook } from '../clients/lib/backend_packages.mjs';
import { WebSocket } from '../clients/lib/deps.mjs';
import { event, patience_ms, until } from '../clients/lib/server.mjs';
import { api, heard, now, outcome, pause, roomsOf, scene, secrets, sign, variables } from './lib.mjs';

const refusal = { error: { code: 'banned', message: 'no', until: 5 } };
const counted = (node, type, result) => node.metric(`hook_requests_total{result="${result}",type="${type}"}`);

scene('each hook has the documented body, and its reply decides', async (stage) => {
  const backend = await stage.backend('connect,join,event,disconnect', (body) => {
    if (body.type === 'connect') return body.auth.ban ? refusal : { rooms: ['team:7'], data: { plan: 'pro' } };
    if (body.type === 'join') return body.room === 'doc:1' ? { error: null } : refusal;
    return { order: { ack: ['placed', ...(body.args ?? [])] }, wrong: refusal }[body.event] ?? {};
  });
  const node = await stage.start({ ...backend.options, hook_headers: 'X-Device,x-absent', log_level: 'debug' });
  const claims = { sub: '42', exp: now() + 3600, rooms: ['old'], info: { name: 'Ada' } };
  const client = await stage.connect(node, claims, { query: { v: 'é' }, extraHeaders: { 'X-Device': 'phone', 'X-Other': '1' } });
  const socket = { id: client.id, user: '42', info: { name: 'Ada' }, data: { plan: 'pro' }, rooms: ['team:7', 'user:42'] };
  assert.deepEqual(backend.calls.shift(), {
    type: 'connect',
    socket: { ...socket, data: {}, rooms: ['old', 'user:42'] },
    auth: client.auth,
    claims,
    query: { v: 'é', EIO: '4', transport: 'websocket' },
    headers: { 'x-device': 'phone' },
    address: '127.0.0.1',
    refresh: false,
  });

  assert.deepEqual(
    await new Promise((resolve) => {
      client.emit('order', 5, { a: 'é' }, (...answer) => resolve(answer));
    }),
    ['placed', 5, { a: 'é' }],
  );
  assert.deepEqual(backend.calls.shift(), { type: 'event', socket, event: 'order', args: [5, { a: 'é' }], wants_ack: true });
  client.io.engine.write('2["raw",12345678901234567890123]');
  assert.deepEqual(await client.emitWithAck('wrong'), refusal);
  assert.match(backend.calls.shift().text, /"args":\[12345678901234567890123\],"wants_ack":false/);
  assert.deepEqual(
    await new Promise((resolve) => {
      client.emit('quiet', (...answer) => resolve(answer));
    }),
    [],
  );
  backend.calls.length = 0;
  assert.equal(await outcome(client, 'order', Buffer.from('x')), 'bad_arguments');
  assert.equal(await outcome(client, 'gossamer:order'), 'unknown_event');
  for (const room of ['user:7', 'word']) assert.equal(await outcome(client, 'gossamer:join', room), 'forbidden');

  assert.equal(await outcome(client, 'gossamer:join', 'doc:2'), 'banned');
  assert.deepEqual(backend.calls.splice(0), [{ type: 'join', socket, room: 'doc:2' }]);
  assert.equal(await outcome(client, 'gossamer:join', 'doc:1'), true);
  const token = await sign({ ...claims, exp: claims.exp + 1 });
  assert.equal(await outcome(client, 'gossamer:refresh', token), true);
  assert.deepEqual([backend.calls.at(-1).refresh, backend.calls.at(-1).auth], [true, { token }]);

  assert.equal(await stage.attempt(node, { token, ban: true }), 'banned');
  backend.calls.length = 0;
  assert.equal(await stage.attempt(node, { token: `${token}x` }), 'token_invalid');
  client.disconnect();
  await until(() => backend.calls.length > 0, 'the disconnect');
  assert.deepEqual(backend.calls, [
    {
      type: 'disconnect',
      socket: { ...socket, rooms: ['doc:1', ...socket.rooms] },
      reason: 'client namespace disconnect',
      user_sockets: 0,
    },
  ]);
  assert.deepEqual(
    [await counted(node, 'connect', 'ok'), await counted(node, 'connect', 'refused'), await counted(node, 'join', 'refused')],
    [2, 1, 1],
  );
});

scene('the hook alone can admit, and gets no cookie from a foreign page', async (stage) => {
  const backend = await stage.backend('connect', ({ headers, auth }) =>
    headers.cookie || auth.token === 'opaque' ? { sub: 7 } : {},
  );
  const file = path.join(stage.folder, 'hook');
  const older = `whsec_${randomBytes(25).toString('base64')}`;
  fs.writeFileSync(file, `${older}\n${secrets.hook}\n`);
  const node = await stage.start({
    ...backend.options,
    hook_secret: undefined,
    hook_secret_file: file,
    auth_secret: undefined,
    hook_headers: 'cookie,authorization',
    cors_origins: 'https://shop.example,*',
  });
  assert.equal(await stage.attempt(node, { token: 'opaque' }), true);
  assert.equal(backend.calls[0].claims, null);
  new Webhook(older).verify(backend.calls[0].text, backend.calls[0].request.headers);
  for (const [origin, expected] of [
    [undefined, true],
    [node.url, true],
    ['https://shop.example', true],
    ['https://evil.example', 'unauthorized'],
    ['null', 'unauthorized'],
    ['http://127.0.0.1', 'unauthorized'],
    [`${node.url}.evil.example`, 'unauthorized'],
  ]) {
    assert.equal(
      await stage.attempt(node, {}, { extraHeaders: { cookie: 'session=1', authorization: 'x', ...(origin && { origin }) } }),
      expected,
      origin,
    );
    assert.equal('authorization' in backend.calls.at(-1).headers, expected === true);
  }
  backend.reply = () => ({ sub: '7', exp: now() - 1 });
  assert.equal(await stage.attempt(node, {}), 'token_expired');
});

scene('a page of any origin may send its own Authorization in a poll, if all origins are allowed', async (stage) => {
  const backend = await stage.backend('connect', () => ({ sub: '7' }));
  const node = await stage.start({ ...backend.options, hook_headers: 'cookie,authorization', cors_origins: '*' });
  const extraHeaders = { cookie: 'session=1', authorization: 'Bearer x', origin: 'https://other.example' };
  for (const [transport, expected] of [['polling', { authorization: 'Bearer x' }], ['websocket', {}]]) {
    assert.equal(await stage.attempt(node, { token: await sign({ sub: '7' }) }, { extraHeaders, transports: [transport] }), true);
    assert.deepEqual(backend.calls.at(-1).headers, expected, transport);
  }
});

scene('the hook gets no cookie from a script of another page', async (stage) => {
  const backend = await stage.backend('connect', () => refusal);
  const node = await stage.start({
    ...backend.options,
    hook_headers: 'cookie,authorization,x-device',
    cors_origins: 'https://shop.example',
  });
  const credentials = { cookie: 'session=1', authorization: 'x' };
  /** Connects by polling. Returns whether the answers are scripts, and the headers that the hook has got. */
  async function connect(query, more) {
    const url = `${node.url}/socket.io/?EIO=4&transport=polling&${query}`;
    const headers = { ...credentials, 'x-device': 'phone', ...more };
    const opening = await (await fetch(url, { headers })).text();
    const isScript = opening.startsWith('___eio[');
    const [, sid] = /sid\\?":\\?"([\w-]+)/.exec(opening);
    const body = isScript ? new URLSearchParams({ d: '40' }) : '40';
    assert.equal(await (await fetch(`${url}&sid=${sid}`, { method: 'POST', headers, body })).text(), 'ok');
    await until(() => backend.calls.length > 0, 'the hook');
    return [isScript, backend.calls.pop().headers];
  }
  const withheld = { 'x-device': 'phone' };
  const passed = { ...withheld, ...credentials };
  for (const query of ['j=0', 'j=', 'j', '%6a=0', '%6A', 'j=x', 'j=0&j=', 'a=%&j=1'])
    assert.deepEqual(await connect(query), [true, withheld], query);
  for (const more of [{ origin: node.url }, { origin: 'https://shop.example' }, { 'sec-fetch-site': 'same-origin' }])
    assert.deepEqual(await connect('j=0', more), [true, withheld], JSON.stringify(more));
  for (const query of ['J=0', 'jj=0', 'a=j']) assert.deepEqual(await connect(query), [false, passed], query);
  for (const [site, origin, expected] of [
    ['cross-site', undefined, withheld],
    ['same-site', undefined, withheld],
    ['same-origin', undefined, passed],
    ['none', undefined, passed],
    ['cross-site', 'https://shop.example', passed],
    ['same-origin', 'https://evil.example', withheld],
  ])
    assert.deepEqual(await connect('', { 'sec-fetch-site': site, ...(origin && { origin }) }), [false, expected], site);
});

scene('the authorities are read once, however many connections the hooks need', async (stage) => {
  const server = stage.secureServer();
  const closing = (body, response) => void response.setHeader('connection', 'close').end('{"ack":[{"ok":true}]}');
  const backend = await stage.backend('event', closing, server);
  const node = await stage.node({ ...variables(backend.options), SSL_CERT_FILE: server.certificate });
  const clients = await Promise.all(Array.from({ length: 4 }, (_, i) => stage.connect(node, { sub: `${i}` })));
  assert.equal(await outcome(clients[0], 'first'), true);
  fs.rmSync(server.certificate);
  assert.deepEqual(await Promise.all(clients.map((one) => outcome(one, 'later'))), [true, true, true, true]);
  assert.equal(new Set(backend.calls.map((one) => one.request.socket)).size, 5);
});

scene('hooks share a connection, but not one that the backend may be closing', async (stage) => {
  const server = stage.secureServer();
  const backend = await stage.backend('event', () => ({ ack: [{ ok: true }] }), server);
  const node = await stage.node({ ...variables(backend.options), SSL_CERT_FILE: server.certificate });
  const client = await stage.connect(node, { sub: '1' });
  const connectionOfAHook = async () => {
    assert.equal(await outcome(client, 'e'), true);
    return backend.calls.pop().request.socket;
  };
  await until(async () => (await connectionOfAHook()) === (await connectionOfAHook()), 'two hooks on one connection');
  const idle = await connectionOfAHook();
  await sleep(1500);
  assert.ok((await connectionOfAHook()) !== idle, 'the idle connection is used again');
});

scene('the events of a socket run one at a time, and its disconnect is last', async (stage) => {
  let open = 0;
  let most = 0;
  let release;
  const gate = new Promise((resolve) => {
    release = resolve;
  });
  const backend = await stage.backend('event,disconnect', async ({ event: name, socket }) => {
    if (socket.user !== '1') return { ack: [{ ok: true }] };
    most = Math.max(most, ++open);
    if (name === 'first') await gate;
    return open-- && {};
  });
  const node = await stage.start({ ...backend.options, user_events_max: 0, join_rooms: 'lobby' });
  const [client, other] = [await stage.connect(node, { sub: '1' }), await stage.connect(node, { sub: '2' })];
  client.emit('first');
  for (let i = 0; i < 128; i++) client.emit('next', i);
  assert.equal(await outcome(client, 'one too many'), 'overloaded');
  assert.deepEqual(await Promise.all([outcome(other, 'a'), outcome(other, 'gossamer:join', 'lobby'), outcome(other, 'b')]), [
    true,
    true,
    true,
  ]);
  assert.deepEqual(
    backend.calls.filter((one) => one.socket.user === '2').map((one) => one.socket.rooms),
    [['user:2'], ['lobby', 'user:2']],
  );
  await api(node, 'emit', { to: ['user:1'], event: 'meanwhile' });
  assert.deepEqual(await heard(node, [client]), [[['meanwhile']]]);
  client.disconnect();
  await until(async () => (await api(node, 'count', { to: ['user:1'] })).count === 0, 'the disconnect');
  release();
  await until(() => backend.of('disconnect').length > 0, 'the hook');
  assert.deepEqual(
    backend.calls.filter((one) => one.socket.user === '1').map((one) => one.args?.[0] ?? one.event ?? one.type),
    ['first', ...Array(128).keys(), 'disconnect'],
  );
  assert.equal(most, 1);
});

scene('the bytes that wait have a bound, which is free again afterwards', async (stage) => {
  const backend = await stage.backend('event');
  const node = await stage.start({ ...backend.options, hook_requests_max: 1, hook_queue_bytes_max: 100_000 });
  const [first, second] = [await stage.connect(node, { sub: '1' }), await stage.connect(node, { sub: '2' })];
  const large = 'x'.repeat(60_000);
  for (let round = 1; round <= 3; round++) {
    let release;
    const gate = new Promise((resolve) => {
      release = resolve;
    });
    backend.reply = () => gate;
    const answers = [outcome(first, 'running', large), outcome(first, 'waiting', large)];
    assert.equal(await outcome(first, 'in its socket', large), 'overloaded');
    assert.equal(await outcome(second, 'in the node', large), 'overloaded');
    release({ ack: [{ ok: true }] });
    assert.deepEqual(await Promise.all(answers), [true, true]);
    assert.equal(await counted(node, 'event', 'dropped'), 2 * round);
    // A hook's turn ends after its ack. This event waits for that.
    assert.equal(await outcome(first, 'gossamer:leave', 'none'), true);
  }
});

scene('a client that fills its share of the queue costs no other client a hook', async (stage) => {
  let release;
  const gate = new Promise((resolve) => {
    release = resolve;
  });
  const backend = await stage.backend('event,disconnect', ({ event: name }) => (name === 'upload' ? gate : {}));
  const node = await stage.start({ ...backend.options, hook_queue_bytes_max: 1_000_000, user_events_max: 0 });
  const others = await Promise.all(Array.from({ length: 10 }, (_, i) => stage.connect(node, { sub: `${i}` })));
  const uploader = await stage.connect(node, { sub: 'uploader' });
  const part = 'x'.repeat(20_000);
  for (let i = 0; i < 60; i++) uploader.emit('upload', part);
  assert.equal(await outcome(uploader, 'upload', part), 'overloaded');
  for (const one of others) one.disconnect();
  await until(() => backend.of('disconnect').length === others.length, 'the hooks of the others');
  release({});
});

scene('clients that repeat their CONNECT or have gone do not keep the backend busy', async (stage) => {
  let release;
  const gate = new Promise((resolve) => {
    release = resolve;
  });
  const backend = await stage.backend('connect', () => gate);
  const node = await stage.start({ ...backend.options, hook_requests_max: 1 });
  const waiting = stage.open(node, { name: 'waiting' });
  await until(() => backend.calls.length === 1, 'the first hook');
  const raw = new WebSocket(`${node.url.replace('http', 'ws')}/socket.io/?EIO=4&transport=websocket`);
  await event(raw, 'message');
  for (let i = 0; i < 18; i++) raw.send('40');
  await event(raw, 'close');
  await until(async () => (await node.metric('sessions')) === 1, 'the end of its session');
  release({ sub: '1' });
  await until(() => waiting.connected, 'the first client');
  assert.equal(await stage.attempt(node, { name: 'later' }), true);
  assert.deepEqual(
    backend.calls.map((one) => one.auth.name),
    ['waiting', 'later'],
  );
});

scene('a client that is disconnected between its hook and its admission must ask again', async (stage) => {
  const backend = await stage.backend('connect', async ({ auth }) => {
    if (auth.alone) await api(a, 'disconnect', { to: ['user:1'] });
    return { sub: '1' };
  });
  const [a, b] = await stage.nodesOf(2, { ...backend.options, user_sockets_max: 9 });
  assert.equal(await stage.attempt(a, { alone: true }), true, 'a hook may end the other sockets of its user');
  const [witness] = [await stage.connect(a), await stage.connect(b)];
  backend.calls.length = 0;
  await pause(b); // so that counting the user's sockets takes seconds
  const ended = stage.attempt(a, {});
  await until(async () => (await counted(a, 'connect', 'ok')) === 5, 'the reply');
  backend.reply = () => refusal;
  const command = api(a, 'disconnect', { to: ['user:1'] });
  await until(() => witness.ends.length > 0, 'the command');
  b.signal('SIGCONT');
  const [result] = await Promise.all([ended, command]);
  // The lane may take the reply a moment after the command, and then asks the hook again.
  assert.equal(result, backend.calls.length === 2 ? 'banned' : 'transport close');
});

scene('null is an empty reply to an event or a disconnect', async (stage) => {
  const backend = await stage.backend('event,disconnect', ({ args }, response) => void response.end(args?.[0] ?? 'null'));
  const node = await stage.start(backend.options);
  const client = await stage.connect(node, { sub: '1' });
  const replies = ['{}', 'null', ' null\r\n', '\ufeffnull'];
  for (const reply of replies) assert.equal(await client.timeout(patience_ms).emitWithAck('e', reply), undefined, reply);
  await until(async () => (await counted(node, 'event', 'ok')) === replies.length, 'the count of successes');
  assert.doesNotMatch(node.log, /hook failed/);
  for (const reply of ['"null"', 'nullx', 'false']) assert.equal(await outcome(client, 'e', reply), 'backend_unavailable', reply);
  client.disconnect();
  await until(async () => (await counted(node, 'disconnect', 'ok')) === 1, 'the success of the disconnect hook');
});

scene('null admits nobody to the server or to a room', async (stage) => {
  const backend = await stage.backend('connect,join');
  const node = await stage.start(backend.options);
  const client = await stage.connect(node, { sub: '1' });
  backend.reply = () => null;
  assert.notEqual(await outcome(client, 'gossamer:join', 'doc:1'), true);
  assert.equal(backend.of('join').length, 1);
  assert.deepEqual(await roomsOf(node, client), ['user:1']);
  // A client whose connect hook has failed is closed only after hook_timeout.
  const hasty = await stage.startAlone({ ...backend.options, hook_timeout: 500 });
  await until(async () => {
    assert.notEqual(await stage.attempt(hasty, client.auth), true);
    return backend.of('connect').length > 1;
  }, 'a connect hook');
});

scene('what is no reply is a failure, and is never sent twice', async (stage) => {
  const failures = {
    status: (response) => response.writeHead(403).end(JSON.stringify(refusal)),
    redirect: (response) => response.writeHead(307, { location: '/hook' }).end(),
    html: (response) => response.end('<html>'),
    list: (response) => response.end('[{}]'),
    'no UTF-8': (response) => response.end(Buffer.from('{"ack":["\xff"]}', 'latin1')),
    'wrong types': (response) => response.end('{"ack":5,"rooms":["user:7"]}'),
    'error as text': (response) => response.end('{"error":"no"}'),
    large: (response) => response.end(JSON.stringify({ ack: ['x'.repeat(20_000)] })),
    closed: (response) => response.socket.destroy(),
    'no HTTP': (response) => response.socket.end('hello\r\n\r\n'),
  };
  const backend = await stage.backend('connect,event', (body, response) => {
    const fail = failures[body.event ?? body.auth.fail];
    return fail ? void fail(response) : void response.writeHead(204).end();
  });
  const node = await stage.start({ ...backend.options, max_http_buffer_size: 10_000 });
  const client = await stage.connect(node, { sub: '1' });
  for (const name of Object.keys(failures)) {
    await client.emitWithAck('so that a connection is open');
    assert.equal(await outcome(client, name), 'backend_unavailable', name);
  }
  assert.deepEqual(
    backend.calls.map((one) => one.event).filter((one) => one in failures),
    Object.keys(failures),
  );
  await until(() => node.log.includes('hook failed type=event reason=status 403'), () => `the warning in ${node.log}`);

  const hasty = await stage.start({ ...backend.options, hook_timeout: 500, max_http_buffer_size: 10_000 });
  const token = await sign({ sub: '1' });
  const began = Date.now();
  const ends = await Promise.all(
    Object.keys(failures).map(async (fail) => [await stage.attempt(hasty, { token, fail }), Date.now() - began >= 500]),
  );
  assert.deepEqual(
    ends,
    Object.keys(failures).map(() => ['transport close', true]),
  );
});

scene('in a reply, null is absent, [] is an empty object, and a BOM is nothing', async (stage) => {
  let text;
  const backend = await stage.backend('connect,join,event', (body, response) => void response.end(text));
  const node = await stage.start(backend.options);
  const claims = { sub: '42', rooms: ['team'], info: { name: 'Ada' }, data: { plan: 'pro' } };
  const granted = { user: '42', rooms: ['doc:1', 'team', 'user:42'], info: claims.info, data: claims.data };
  const fields = ['sub', 'exp', 'iat', 'rooms', 'join', 'info', 'data', 'events', 'error', 'ack'];
  for (const [reply, changes, events = []] of [
    [JSON.stringify(Object.fromEntries(fields.map((name) => [name, null])))],
    ['[]'],
    ['\ufeff'],
    ['\ufeff\ufeff[ ]\r\n'],
    ['\ufeff{"info":[],"data":[],"events":[]}', { info: {}, data: {} }],
    ['{"events":[{"event":"state","args":null}]}', {}, [['state'], ['state']]],
  ]) {
    text = reply;
    const client = await stage.connect(node, claims);
    assert.equal(await outcome(client, 'gossamer:join', 'doc:1'), true, reply);
    assert.deepEqual([await client.emitWithAck('order'), client.events], [undefined, events], reply);
    assert.deepEqual(backend.calls.at(-1).socket, { id: client.id, ...granted, ...changes }, reply);
  }
  const auth = { token: await sign(claims) };
  text = `\ufeff${JSON.stringify(refusal)}`;
  assert.equal(await stage.attempt(node, auth), 'banned');
  text = '{"error":[]}';
  assert.equal(await stage.attempt(node, auth), 'forbidden');
});

scene('static headers go with each hook and nowhere else, and the log names the target of a redirect', async (stage) => {
  let followed = 0;
  const elsewhere = await stage.serve((request, response) => response.end(`${++followed}`));
  const backend = await stage.backend('connect,join,event,disconnect', ({ type }, response) =>
    type === 'event' ? void response.writeHead(308, { location: `${elsewhere}/hook/?key=hunter5` }).end() : {});
  const options = {
    ...backend.options,
    hook_static_headers: 'X-Api-Key: hunter2,Authorization: Basic hunter3:x',
    hook_static_headers_file: stage.file('headers', '\ufeffX-List: hunter4, b\r\n'),
    log_level: 'debug',
  };
  const node = await stage.start(options);
  const client = await stage.connect(node, { sub: '1' }, { extraHeaders: { 'X-Api-Key': 'of the client' } });
  assert.equal(await outcome(client, 'gossamer:join', 'doc:1'), true);
  assert.equal(await outcome(client, 'order'), 'backend_unavailable');
  await node.stop();
  assert.deepEqual(
    backend.calls.map(({ type, request: { headers } }) => [type, headers['x-api-key'], headers.authorization, headers['x-list']]),
    ['connect', 'join', 'event', 'disconnect'].map((type) => [type, 'hunter2', 'Basic hunter3:x', 'hunter4, b']),
  );
  await until(() => /stopped/.test(node.log), 'the end of the log');
  assert.ok(node.log.includes(`hook failed type=event reason=status 308, a redirect to ${elsewhere}/(secret)/`), node.log);
  assert.doesNotMatch(node.log, /hunter/);
  assert.equal(followed, 0);

  const toml = (name, value) => ({ hook_static_headers: undefined, config: stage.file(name, `hook_static_headers = ${value}`) });
  for (const [expected, changes, ...flags] of [
    [0, {}, '--print-config'],
    [0, toml('list.toml', '["X-Key: hunter2"]'), '--print-config'],
    [2, toml('text.toml', '"X-Key: hunter2"')],
    [2, {}, '--hook-static-headers=hunter2'],
    [2, { hook_static_headers: 'Webhook-Signature: hunter2' }],
    [2, { hook_static_headers: 'X-Key: hunter2\r\nX-More: 1' }],
    [2, { hook_static_headers_file: stage.file('wrong', 'hunter2\n') }],
  ]) {
    const { status, stdout, stderr } = stage.runToExit({ ...options, ...changes }, ...flags);
    assert.equal(status, expected, stderr);
    assert.match(stdout + stderr, /hook.static.headers/);
    assert.doesNotMatch(stdout + stderr, /hunter/);
  }
});

scene('a disconnect is tried again, counts the other nodes, and survives a stop', async (stage) => {
  const backend = await stage.backend(
    'disconnect',
    (body, response) => void response.writeHead(backend.calls.length === 1 ? 500 : 200).end('OK'),
  );
  const [a, b] = await stage.nodesOf(2, backend.options);
  const first = await stage.connect(a, { sub: '1' });
  const rest = await Promise.all(Array.from({ length: 50 }, () => stage.connect(b, { sub: '1' })));
  const ids = rest.map((one) => one.id);
  first.disconnect();
  await until(() => backend.calls.length === 2, 'the retry');
  const [once, again] = backend.calls.splice(0, 2, 'failed');
  assert.deepEqual(
    [again.request.headers['webhook-id'], again.text, once.user_sockets],
    [once.request.headers['webhook-id'], once.text, 50],
  );
  await b.stop();
  assert.deepEqual(
    backend
      .of('disconnect')
      .map((one) => one.socket.id)
      .sort(),
    ids.sort(),
  );
  assert.ok(backend.of('disconnect').every((one) => one.reason === 'server shutting down'));
});

scene('a backend that is slow, down or confused does not hurt the clients', async (stage) => {
  const backend = await stage.backend('join,event');
  const node = await stage.start({
    ...backend.options,
    hook_timeout: 200,
    hook_requests_max: 4,
    hook_queue_bytes_max: 2_000_000,
    user_events_max: 0,
  });
  const clients = await Promise.all(Array.from({ length: 20 }, (_, i) => stage.connect(node, { sub: `${i}` })));
  const payload = 'x'.repeat(50_000);
  const codes = new Set();
  const resident = [];
  for (const reply of [
    () => undefined,
    (body, response) => void response.socket.destroy(),
    (body, response) => void response.end(randomBytes(100_000)),
  ]) {
    backend.reply = reply;
    const end = Date.now() + 1000 * Number(process.env.OUTAGE_SECONDS ?? 0);
    do {
      const results = Promise.all(
        clients.flatMap((one) => [
          outcome(one, 'gossamer:join', 'doc:1'),
          ...Array.from({ length: 8 }, () => outcome(one, 'e', payload)),
        ]),
      );
      await api(node, 'emit', { all: true, event: 'news' });
      assert.deepEqual(
        await heard(node, clients),
        clients.map(() => [['news']]),
      );
      for (const code of await results) codes.add(code);
      backend.calls.length = 0;
      resident.push(Number(/VmRSS:\s+(\d+)/.exec(fs.readFileSync(`/proc/${node.pid}/status`, 'utf8'))[1]));
    } while (Date.now() < end);
  }
  assert.deepEqual(
    [...codes].filter((one) => !['backend_timeout', 'backend_unavailable', 'overloaded'].includes(one)),
    [],
  );
  assert.ok(codes.has('backend_timeout'));
  assert.deepEqual(await roomsOf(node, clients[0]), ['user:0']);
  assert.equal((await fetch(`http://127.0.0.1:${node.port + 1}/readyz`)).status, 200);
  if (process.env.OUTAGE_SECONDS)
    console.log(`resident KiB: first ${resident[0]}, most ${Math.max(...resident)}, ${resident.length} rounds`);
  backend.reply = () => ({ ack: [{ ok: true }] });
  await until(async () => (await outcome(clients[0], 'e')) === true, 'an answer of the backend');
});

scene('hooks share one connection while others wait, and idle connections are closed', async (stage) => {
  const held = [];
  const backend = await stage.backend('event', (body) =>
    (body.event === 'hold' ? new Promise((resolve) => { held.push(resolve); }) : { ack: [true] }));
  const node = await stage.start({ ...backend.options, hook_requests_max: 100, user_events_max: 0 });
  const waiting = await Promise.all(Array.from({ length: 70 }, (_, i) => stage.connect(node, { sub: `${i}` })));
  const answers = waiting.map((one) => one.emitWithAck('hold'));
  await until(() => held.length === waiting.length, 'all held hooks');
  const client = await stage.connect(node, { sub: 'ada' });
  for (let i = 0; i < 20; i++) assert.equal(await client.emitWithAck('ping'), true);
  const connections = (event) => new Set(backend.calls.filter((one) => one.event === event).map((one) => one.connection));
  assert.ok(connections('ping').size < 10, `${connections('ping').size} connections`);

  for (const resolve of held) resolve({ ack: ['released'] });
  assert.deepEqual(new Set(await Promise.all(answers)), new Set(['released']));
  // The backend would close them after 5 s, but a client's FIN ends its side for reading first.
  const ended = () => [...connections('hold')].filter((one) => one.readableEnded).length;
  await until(async () => (await client.emitWithAck('ping')) && ended() >= waiting.length - 1, () => `${ended()} closed`);
});
