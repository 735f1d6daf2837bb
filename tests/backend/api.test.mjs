// The HTTP API on three nodes. `api` checks each answer against the OpenAPI document.
import assert from 'node:assert/strict';
import net from 'node:net';
import { until } from '../clients/lib/server.mjs';
import { api, heard, now, openapi, operation, roomsOf, scene, schemaAt, secrets, sign } from './lib.mjs';

const routes = Object.keys(openapi.paths).map((one) => one.split('/').pop());
const exampleOf = (route) => openapi.paths[`/api/v1/${route}`].post.requestBody.content['application/json'].example;

scene('the server and the document agree about which requests are valid', async (stage) => {
  const node = await stage.start({ presence_rooms: '*', history_rooms: '*' });
  const fields = [
    'to',
    'all',
    'except',
    'event',
    'args',
    'volatile',
    'rooms',
    'reconnect',
    'timeout',
    'limit',
    'room',
    'last',
    'since',
    'before',
    'user',
    'until',
    'commands',
    'op',
    'other',
  ];
  const values = [undefined, null, true, false, 0, 10_001, 60_001, '', 'disconnect', 'gossamer:x', [], ['user:1'], ['']];
  const variants = (of) => fields.flatMap((field) => values.map((value) => ({ ...of, [field]: value })));
  for (const route of routes) {
    const isValid = schemaAt(`${operation(route)}/requestBody`);
    const example = exampleOf(route);
    assert.equal((await api(node, route, example)).status, 200, route);
    const inBatches = route === 'batch' ? example.commands.flatMap(variants).map((one) => ({ commands: [one] })) : [];
    for (const text of new Set([...variants(example), ...inBatches].map((one) => JSON.stringify(one)))) {
      const answer = await api(node, route, text);
      assert.equal(answer.status, isValid(JSON.parse(text)) ? 200 : 400, `${route} ${text}: ${answer.text}`);
    }
  }
});

scene('requests without the key, and other wrong ones, do nothing', async (stage) => {
  const node = await stage.start({ max_http_buffer_size: 100_000, log_level: 'debug' });
  const client = await stage.connect(node, { sub: '42' });
  const body = { all: true, event: 'x' };
  for (const authorization of [
    undefined,
    '',
    'Bearer',
    `Bearer ${secrets.auth}`,
    `Bearer ${secrets.api}x`,
    `Basic ${secrets.api}`,
    secrets.api,
  ]) {
    for (const route of [...routes, 'other'])
      assert.equal((await api(node, route, body, { authorization })).error.code, 'unauthorized');
  }
  const preflight = await api(node, 'emit', undefined, { origin: 'https://example.org', authorization: undefined }, 'OPTIONS');
  assert.equal(preflight.headers.get('access-control-allow-origin'), null);
  assert.equal((await api(node, 'other', body)).status, 404);
  const got = await api(node, 'emit', undefined, {}, 'GET');
  assert.deepEqual([got.status, got.headers.get('allow')], [405, 'POST']);
  assert.equal((await api(node, 'emit', { ...body, args: ['x'.repeat(100_000)] })).status, 413);
  for (const text of ['', '[]', '{"all":true,"event":"x"', Buffer.from('{"all":true,"event":"\xff"}', 'latin1')]) {
    assert.equal((await api(node, 'emit', text)).error.code, 'bad_request');
  }
  assert.equal((await api(node, 'presence', { room: 'team:7' })).status, 400);
  const commands = Array(1000).fill({ op: 'emit', ...body });
  assert.equal((await api(node, 'batch', { commands: [...commands, commands[0]] })).status, 400);
  assert.match(
    (await api(node, 'batch', { commands: [commands[0], { op: 'emit', all: true, event: 'connect' }] })).error.message,
    /commands\[1\]\.event/,
  );
  assert.deepEqual(await heard(node, [client]), [[]]);
  assert.equal(await node.metric('api_requests_total{route="emit",status="401"}'), 8);
  assert.equal(await node.metric('api_requests_total{route="other",status="404"}'), 1);
});

/** Sends only the head of a request to the API. Returns the connection, whose `answer` has what it has received. */
function sendHead(stage, node, fields) {
  const socket = Object.assign(net.connect(node.port, '127.0.0.1'), { answer: '' });
  socket.on('data', (part) => { socket.answer += part; });
  socket.on('error', (error) => { socket.answer += error.code; });
  stage.after(() => socket.destroy());
  socket.write(['POST /api/v1/emit HTTP/1.1', 'Host: localhost', ...fields, '', ''].join('\r\n'));
  return socket;
}

for (const fields of [['Content-Length: 9000'], ['Transfer-Encoding: chunked'], ['Content-Length: 2', 'Expect: 100-continue']]) {
  scene(`a wrong or missing key gets 401 before the body, with ${fields.at(-1)}`, async (stage) => {
    const node = await stage.start();
    for (const key of [[], [`Authorization: Bearer ${secrets.auth}`]]) {
      const socket = sendHead(stage, node, [...fields, ...key]);
      await until(() => socket.answer.includes('\r\n') || socket.destroyed, 'an answer');
      assert.match(socket.answer, /^HTTP\/1\.1 401 /);
      await until(() => socket.answer.includes('"code":"unauthorized"'), () => `the error in ${socket.answer}`);
    }
    assert.equal(await node.metric('api_requests_total{route="emit",status="401"}'), 2);
  });
}

scene('the right key gets 100 Continue, and a wrong one with a large body still gets its answer', async (stage) => {
  const node = await stage.start();
  const body = JSON.stringify({ all: true, event: 'x', args: ['x'.repeat(500_000)] });
  const key = `Authorization: Bearer ${secrets.api}`;
  const socket = sendHead(stage, node, [key, `Content-Length: ${body.length}`, 'Expect: 100-continue']);
  await until(() => socket.answer.startsWith('HTTP/1.1 100 '), () => `100 in ${socket.answer}`);
  socket.write(body);
  await until(() => socket.answer.includes('HTTP/1.1 200 '), () => `200 in ${socket.answer}`);
  assert.equal((await api(node, 'emit', body, { authorization: 'Bearer wrong' })).status, 401);
  assert.equal((await api(node, 'emit', body)).status, 200);
});

scene('the error for a malformed body names its line and column', async (stage) => {
  const node = await stage.start();
  for (const [body, line, column] of [
    ['all=true', 1, 1],
    ["{'all':true}", 1, 2],
    ['{"all":true,}', 1, 13],
    ['{"all":true', 1, 12],
    ['{"all":true} x', 1, 14],
    ['{\n  "all": true\n  "event": "x"\n}', 3, 3],
    ['{\r\n  "all": True\r\n}', 2, 10],
    ['\n\n  {"args":[1,?]}', 3, 14],
    ['\ufeff{?}', 1, 2],
    [Buffer.from('{\n"event":"\xff"}', 'latin1'), 2, 10],
  ]) {
    for (const route of ['emit', 'batch', 'revoke']) {
      const { status, error } = await api(node, route, body);
      assert.deepEqual([status, error.code], [400, 'bad_request']);
      assert.match(error.message, new RegExp(`line ${line}, column ${column}\\b`), `${body}: ${error.message}`);
    }
  }
});

scene('the document has each route of the server', async (stage) => {
  const { error } = await api(await stage.start(), 'other', {});
  assert.deepEqual(error.message.replace('the routes are ', '').split(', ').sort(), [...routes].sort());
});

scene('an optional field that is null is absent', async (stage) => {
  const node = await stage.start();
  const clients = [await stage.connect(node, { sub: '1' }), await stage.connect(node, { sub: '2' })];
  const unset = { to: null, all: null, except: null };
  const first = { ...unset, to: ['user:1'] };
  async function send(route, body, status = 200) {
    assert.equal(schemaAt(`${operation(route)}/requestBody`)(body), status === 200, JSON.stringify(body));
    const answer = await api(node, route, body);
    assert.equal(answer.status, status, answer.text);
    return answer;
  }
  await send('emit', { ...unset, event: 'nobody' }, 400);
  await send('emit', { ...first, event: 'one', args: null, volatile: null });
  await send('batch', { commands: [{ op: 'emit', ...unset, all: true, event: 'both', args: [null] }] });
  assert.deepEqual(await heard(node, clients), [[['one'], ['both', null]], [['both', null]]]);
  assert.equal((await send('sockets', { ...unset, all: true, limit: null })).sockets.length, 2);
  clients[0].on('version', (answer) => answer(3));
  assert.deepEqual((await send('ask', { ...first, event: 'version', args: null, timeout: null })).responses, [[3]]);

  await send('disconnect', { ...first, reconnect: null });
  await send('revoke', { user: '2', until: null });
  await until(() => clients.every((one) => one.ends.length > 0), 'the disconnects');
  for (const one of clients) assert.deepEqual(one.ends, ['io server disconnect']);
  assert.equal(await stage.attempt(node, { token: await sign({ sub: '2' }) }), 'token_revoked');
});

scene('a byte order mark is ignored before a body, and kept in a string', async (stage) => {
  const node = await stage.start({ presence_rooms: '*', history_rooms: '*' });
  const client = await stage.connect(node, { sub: '1' });
  const mark = '\uFEFF';
  for (const route of routes) assert.equal((await api(node, route, mark + JSON.stringify(exampleOf(route)))).status, 200, route);
  const body = JSON.stringify({ all: true, event: 'x', args: [mark] });
  for (const wrong of [mark, body + mark, Buffer.from(mark + body, 'utf16le')])
    assert.equal((await api(node, 'emit', wrong)).status, 400);
  await api(node, 'emit', `${mark}\r\n${body}`);
  assert.deepEqual(await heard(node, [client]), [[['x', mark]]]);
});

scene('a wrong body of revoke names its field, and does nothing', async (stage) => {
  const node = await stage.start();
  const client = await stage.connect(node, { sub: '42' });
  const isValid = schemaAt(`${operation('revoke')}/requestBody`);
  const wrong = {
    user: [undefined, null, '', 'x'.repeat(129), 42.5, true, ['42'], { id: 42 }],
    until: [-1, 0.5, 3600, 1e9 - 1, 1e12, Date.now(), String(now() + 60), false, []],
    to: [['user:42'], null],
  };
  for (const [field, values] of Object.entries(wrong)) {
    for (const text of values.map((value) => JSON.stringify({ user: '42', [field]: value }))) {
      const answer = await api(node, 'revoke', text);
      assert.deepEqual([answer.status, isValid(JSON.parse(text))], [400, false], text);
      assert.match(answer.error.message, new RegExp(`\\b${field}\\b`));
    }
  }
  for (const text of ['[]', '{"user":42.0}', '{"user":42e0}', '{"user":"42","until":1e999}', `{"user":"${'é'.repeat(65)}"}`])
    assert.equal((await api(node, 'revoke', text)).status, 400, text);
  assert.equal((await api(node, 'batch', { commands: [{ op: 'revoke', user: '42' }] })).status, 400);
  assert.deepEqual(await heard(node, [client]), [[]]);
  assert.equal(await stage.attempt(node, { token: await sign({ sub: '42' }) }), true);

  for (const body of [0, 1e9, now() + 0.5, 1e12 - 1].map((time) => ({ user: 'x'.repeat(128), until: time })))
    assert.deepEqual([(await api(node, 'revoke', body)).status, isValid(body)], [200, true], String(body.until));
});

scene('a repeat of revoke does nothing after a success, and runs again after 507', async (stage) => {
  const node = await stage.start({ revocations_max: 1 });
  async function revoke(user) {
    const { status, headers } = await api(node, 'revoke', { user }, { 'idempotency-key': `ban ${user}` });
    return [status, headers.get('idempotent-replayed'), await stage.attempt(node, { token: await sign({ sub: String(user) }) })];
  }
  assert.deepEqual(await revoke(1), [200, null, 'token_revoked']);
  assert.deepEqual(await revoke(2), [507, null, true]);
  await api(node, 'revoke', { user: '1', until: 0 });
  assert.deepEqual(await revoke(1), [200, 'true', true]);
  assert.deepEqual(await revoke(2), [200, null, 'token_revoked']);
});

scene('without a key the API is off', async (stage) => {
  const node = await stage.start({ api_key: undefined });
  for (const authorization of [undefined, 'Bearer '])
    assert.equal((await api(node, 'count', { all: true }, { authorization })).status, 404);
});

scene('every route covers the cluster', async (stage) => {
  const [a, b, c] = await stage.nodesOf(3);
  const clients = [
    await stage.connect(a, { sub: '1', rooms: ['team'], info: { name: 'Ada' }, data: { plan: 1.5 } }),
    await stage.connect(b, { sub: '1' }),
    await stage.connect(b, { sub: '2', rooms: ['team'] }),
  ];
  for (const [body, expected] of [
    [{ to: ['user:1'] }, [1, 1, 0]],
    [{ to: ['user:1', 'team'] }, [1, 1, 1]],
    [{ to: [clients[1].id] }, [0, 1, 0]],
    [{ all: true, except: ['team'] }, [0, 1, 0]],
    [{ to: [] }, [0, 0, 0]],
    [{ to: [], except: ['team'] }, [0, 0, 0]],
  ]) {
    await api(c, 'emit', { ...body, event: 'e', args: [1, { é: null }] });
    assert.deepEqual(
      await heard(c, clients),
      expected.map((count) => Array(count).fill(['e', 1, { é: null }])),
      JSON.stringify(body),
    );
    const count = expected.reduce((sum, one) => sum + one);
    for (const route of ['count', 'sockets']) assert.equal((await api(c, route, body)).count, count);
  }
  await api(c, 'disconnect', { to: [] });

  const listed = await api(c, 'sockets', { all: true, limit: 2 });
  assert.deepEqual(
    [listed.count, listed.complete, listed.sockets.map((one) => one.id)],
    [
      3,
      true,
      clients
        .map((one) => one.id)
        .sort()
        .slice(0, 2),
    ],
  );
  assert.deepEqual((await api(c, 'sockets', { to: [clients[0].id] })).sockets, [
    { id: clients[0].id, user: '1', info: { name: 'Ada' }, data: { plan: 1.5 }, rooms: ['team', 'user:1'] },
  ]);

  clients.slice(0, 2).forEach((one, i) => one.on('add', (value, answer) => answer(value + i, 'done')));
  const asked = await api(c, 'ask', { to: ['user:1'], event: 'add', args: [10], timeout: 60_000 });
  assert.deepEqual(
    [asked.complete, asked.responses.sort()],
    [
      true,
      [
        [10, 'done'],
        [11, 'done'],
      ],
    ],
  );
  assert.equal((await api(c, 'ask', { to: ['user:2'], event: 'add', timeout: 50 })).complete, false);
  await heard(c, clients);

  const rounds = Array.from({ length: 100 }, (_, i) => i);
  await api(c, 'batch', {
    commands: rounds.flatMap((i) => [
      { to: ['user:1'], rooms: [`r${i}`], op: 'join' },
      { op: 'emit', to: [`r${i}`], event: 'in', args: [i] },
      { op: 'leave', to: [`r${i}`], rooms: [`r${i}`] },
      { op: 'emit', to: [`r${i}`], event: 'out' },
    ]),
  });
  const inside = rounds.map((i) => ['in', i]);
  assert.deepEqual(await heard(c, clients), [inside, inside, []]);
  await api(c, 'leave', { all: true, rooms: ['team'] });
  assert.deepEqual(await roomsOf(c, clients[2]), ['user:2']);
  const members = [clients[0], clients[2]];
  await until(() => members.every((one) => one.events.length > 0), 'gossamer:left');
  for (const one of members) assert.deepEqual(one.events.splice(0), [['gossamer:left', { room: 'team', reason: 'leave' }]]);

  await api(c, 'batch', {
    commands: [
      { op: 'emit', to: ['user:1'], event: 'bye' },
      { op: 'disconnect', to: ['user:1'] },
    ],
  });
  await api(c, 'disconnect', { to: ['user:2'], reconnect: true });
  await until(() => clients.every((one) => one.ends.length > 0), 'the disconnects');
  assert.deepEqual(
    clients.map((one) => [one.events, one.ends]),
    [
      [[['bye']], ['io server disconnect']],
      [[['bye']], ['io server disconnect']],
      [[], ['transport close']],
    ],
  );
});

scene('a long event name and deep args are delivered on a single node, and refused in a cluster', async (stage) => {
  const bodies = [
    { all: true, event: 'e'.repeat(5000), args: [] },
    { all: true, event: 'deep', args: JSON.parse(`${'['.repeat(600)}${']'.repeat(600)}`) },
  ];
  const [a, b] = await stage.nodesOf(2);
  const members = await Promise.all([a, b].map((node) => stage.connect(node, { sub: '1' })));
  const single = await stage.startAlone({ cluster_listen: '' });
  const client = await stage.connect(single, { sub: '1' });
  for (const body of bodies) {
    assert.equal((await api(single, 'emit', body)).status, 200);
    assert.equal(JSON.stringify(await heard(single, [client])), JSON.stringify([[[body.event, ...body.args]]]));
    const { status, error } = await api(a, 'emit', body);
    assert.deepEqual([status, error?.code], [400, 'bad_request']);
    assert.deepEqual(await heard(a, members), [[], []]);
  }
});

scene('a request with an Idempotency-Key runs once, on whichever nodes', async (stage) => {
  const nodes = await stage.nodesOf(3);
  const client = await stage.connect(nodes[0], { sub: '1' });
  const body = (i) => ({ to: ['user:1'], event: 'once', args: [i] });
  // A key's node may be unknown for a moment after a change of the members.
  async function send(node, i, route = 'emit', sent = body(i)) {
    let answer;
    await until(
      async () => ![409, 503].includes((answer = await api(node, route, sent, { 'idempotency-key': `key ${i}` })).status),
      'an answer',
    );
    return answer;
  }
  const keys = Array.from({ length: 30 }, (_, i) => i);
  for (const i of keys) {
    const answers = await Promise.all([...nodes, ...nodes].map((node) => send(node, i)));
    assert.deepEqual(answers.map((one) => one.headers.get('idempotent-replayed')).sort(), [null, ...Array(5).fill('true')]);
  }
  assert.equal((await send(nodes[1], 0, 'emit', body(1))).error.code, 'key_reused');
  await send(nodes[1], 'rooms', 'join', { to: [], rooms: [] });
  assert.equal((await send(nodes[1], 'rooms', 'leave', { to: [], rooms: [] })).status, 422);
  for (const key of ['', 'k'.repeat(256)])
    assert.equal((await api(nodes[0], 'emit', body(0), { 'idempotency-key': key })).status, 400);
  for (const node of nodes.slice(1)) await node.stop();
  for (const i of keys) assert.equal((await send(nodes[0], i)).headers.get('idempotent-replayed'), 'true', 'the keys have moved');
  assert.deepEqual(
    (await heard(nodes[0], [client]))[0].map(([, i]) => i).sort((x, y) => x - y),
    keys,
  );
});
