// The HTTP API on three nodes. `api` checks each answer against the OpenAPI document.
import assert from 'node:assert/strict';
import { until } from '../lib/server.mjs';
import { api, heard, openapi, operation, roomsOf, scene, schemaAt, secrets } from './lib.mjs';

const routes = Object.keys(openapi.paths).map((one) => one.split('/').pop());
const exampleOf = (route) => openapi.paths[`/api/v1/${route}`].post.requestBody.content['application/json'].example;

scene('the server and the document agree about which requests are valid', async (stage) => {
  const node = await stage.start({ presence_rooms: '*' });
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
