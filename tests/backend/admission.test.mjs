// Who gets in, and into which rooms.
import { exportJWK, exportSPKI, generateKeyPair } from '../clients/lib/backend_packages.mjs';
import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { slowness } from '../lib/wait.mjs';
import { oldReleases, releases } from '../clients/lib/deps.mjs';
import { event, until } from '../clients/lib/server.mjs';
import { api, heard, now, outcome, roomsOf, scene, secrets, sign, variables } from './lib.mjs';

const part = (value) => Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64url');
function handmade(header, claims, key = secrets.auth) {
  const signed = `${part(header)}.${part(claims)}`;
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
}
const provider = { auth_issuer: 'issuer', auth_audience: 'shop' };
const ada = { sub: '42', iss: 'issuer', aud: 'shop' };

async function keyPair(alg, kid) {
  const pair = await generateKeyPair(alg);
  return {
    ...pair,
    jwk: { ...(await exportJWK(pair.publicKey)), kid },
    sign: (claims) => sign(claims, pair.privateKey, { alg, kid }),
  };
}

scene('a token admits its user, and no other text does', async (stage) => {
  const node = await stage.start({ ...provider, log_level: 'debug', socket_rooms_max: 2 });
  const good = { ...ada, exp: now() + 3600 };
  const [head, , signature] = (await sign(ada)).split('.');
  for (const [expected, what, token] of [
    [true, 'plain', await sign(ada)],
    [true, 'an integer and audiences', await sign({ ...ada, sub: 42, aud: ['other', 'shop'], nbf: now() + 20 })],
    [true, 'made by hand', handmade({ alg: 'HS256' }, good)],
    [true, 'crit null', handmade({ alg: 'HS256', crit: null }, good)],
    ['unauthorized', 'none', undefined],
    ['token_expired', 'expired', await sign({ ...ada, exp: now() - 1 })],
    ['too_many_rooms', 'rooms', await sign({ ...ada, rooms: ['a', 'b', 'c'] })],
    ...Object.entries({
      empty: '',
      'no text': { sub: '42' },
      'alg none': `${part({ alg: 'none' })}.${part(good)}.`,
      'alg none with a signature': handmade({ alg: 'none' }, good),
      'HS512 with the signature of HS256': handmade({ alg: 'HS512' }, good),
      'another key': await sign(ada, Buffer.alloc(32)),
      'other claims': `${head}.${part({ ...good, sub: '1' })}.${signature}`,
      'a cut signature': (await sign(ada)).slice(0, -3),
      'a header that is no object': handmade('[1]', good),
      'claims that are no object': handmade({ alg: 'HS256' }, '"42"'),
      'an extension': handmade({ alg: 'HS256', crit: ['b64'], b64: false }, good),
      ...Object.fromEntries(
        ['b64', 7, true, []].map((crit) => [`crit ${JSON.stringify(crit)}`, handmade({ alg: 'HS256', crit }, good)]),
      ),
      'no exp': handmade({ alg: 'HS256' }, ada),
      'exp as text': handmade({ alg: 'HS256' }, { ...good, exp: `${good.exp}` }),
      'exp in milliseconds': await sign({ ...ada, exp: Date.now() - 1000 }),
      'no sub': await sign({ ...ada, sub: undefined }),
      'a fraction as sub': await sign({ ...ada, sub: 1.5 }),
      'a long sub': await sign({ ...ada, sub: 'x'.repeat(129) }),
      'a wrong audience': await sign({ ...ada, aud: 'shops' }),
      'no audience': await sign({ ...ada, aud: undefined }),
      'a wrong issuer': await sign({ ...ada, iss: 'other' }),
      early: await sign({ ...ada, nbf: now() + 600 }),
      "another user's room": await sign({ ...ada, rooms: ['user:7'] }),
      'a large info': await sign({ ...ada, info: { name: 'x'.repeat(1024) } }),
      'data as a list': await sign({ ...ada, data: [1] }),
      'over 8 KiB': await sign({ ...ada, more: 'x'.repeat(8192) }),
    }).map((one) => ['token_invalid', ...one]),
  ])
    assert.equal(await stage.attempt(node, { token }), expected, what);
  assert.equal(await stage.attempt(node, {}, { query: { token: await sign(ada) } }), 'unauthorized');
  assert.equal(await stage.attempt({ url: `${node.url}/other` }, { token: await sign(ada) }), 'Invalid namespace');
});

scene('a signature of a wrong length is invalid', async (stage) => {
  const [rsa, ec] = await Promise.all([keyPair('RS256', 'r'), keyPair('ES256', 'e')]);
  const auth_jwks = path.join(stage.folder, 'keys.json');
  fs.writeFileSync(auth_jwks, JSON.stringify({ keys: [rsa.jwk, ec.jwk] }));
  const node = await stage.start({ ...provider, auth_jwks });
  const zero = Buffer.alloc(1);
  for (const [alg, token] of Object.entries({ HS256: await sign(ada), RS256: await rsa.sign(ada), ES256: await ec.sign(ada) })) {
    const [head, claims, signature] = token.split('.');
    const octets = Buffer.from(signature, 'base64url');
    const signedWith = (...parts) => ({ token: `${head}.${claims}.${Buffer.concat(parts).toString('base64url')}` });
    assert.equal(await stage.attempt(node, signedWith(octets)), true, alg);
    for (const [what, parts] of Object.entries({
      'no octet': [],
      'one octet': [zero],
      'one octet less': [octets.subarray(0, -1)],
      'one more octet behind': [octets, zero],
      'one more octet in front': [zero, octets],
      'all octets twice': [octets, octets],
    }))
      assert.equal(await stage.attempt(node, signedWith(...parts)), 'token_invalid', `${alg}: ${what}`);
  }
});

scene('a token with an audience is refused if none is configured, and the log names the option once', async (stage) => {
  const node = await stage.start();
  const client = await stage.connect(node, { sub: '42', client_id: 'shop', azp: 'shop' });
  for (const aud of ['password-reset', ['password-reset'], 7]) {
    const token = await sign({ sub: '42', aud });
    assert.equal(await stage.attempt(node, { token }), 'token_invalid');
    assert.equal(await outcome(client, 'gossamer:refresh', token), 'token_invalid');
  }
  await node.stop();
  await until(() => /stopped/.test(node.log), 'the end of the log');
  assert.equal(node.log.split('\n').filter((line) => /warn.*auth_audience/i.test(line)).length, 1);
});

scene('an invalid token is not anonymous', async (stage) => {
  const node = await stage.start({ auth_anonymous: true });
  assert.equal(await stage.attempt(node, { token: 'x.y.z' }), 'token_invalid');
  const client = await stage.connect(node);
  assert.deepEqual((await api(node, 'sockets', { all: true })).sockets, [
    { id: client.id, user: null, info: {}, data: {}, rooms: [] },
  ]);
});

scene('clients of all releases get in, on both transports', async (stage) => {
  const node = await stage.start({ allow_eio3: true, log_level: 'debug' });
  const token = await sign({ sub: '42' });
  for (const release of [...releases, ...oldReleases]) {
    for (const transport of ['polling', 'websocket']) {
      const isOld = oldReleases.includes(release);
      const open = (value) =>
        release.io(node.url, {
          forceNew: true,
          reconnection: false,
          transports: [transport],
          [isOld ? 'query' : 'auth']: { token: value },
        });
      const client = open(token);
      await event(client, 'connect');
      const notice = event(client, 'notice');
      await api(node, 'emit', { to: ['user:42'], event: 'notice', args: [release.name] });
      assert.deepEqual(await notice, [release.name]);
      client.disconnect();
      const refused = open('wrong');
      const why = await new Promise((resolve) => {
        refused.once(isOld ? 'error' : 'connect_error', resolve);
      });
      assert.equal((why.data ?? why).code, 'token_invalid', release.name);
      refused.disconnect();
    }
  }
});

scene('a key set from a file fixes the algorithm of each key', async (stage) => {
  const [rsa, ec, stranger] = await Promise.all([keyPair('RS256', 'r'), keyPair('ES256', 'e'), keyPair('ES256', 'e')]);
  const file = path.join(stage.folder, 'keys.json');
  const shared = Buffer.alloc(32, 7);
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey.export({ format: 'jwk' });
  fs.writeFileSync(
    file,
    `\ufeff${JSON.stringify({ keys: [weak, rsa.jwk, ec.jwk, { kty: 'oct', kid: 'o', k: shared.toString('base64url') }] })}\r\n`,
  );
  const node = await stage.start({ ...provider, auth_secret: undefined, auth_jwks: file });
  const good = { ...ada, exp: now() + 3600 };
  for (const token of [await rsa.sign(ada), await ec.sign(ada), await sign(ada, ec.privateKey, { alg: 'ES256' })]) {
    assert.equal(await stage.attempt(node, { token }), true);
  }
  for (const token of [
    handmade({ alg: 'HS256', kid: 'r' }, good, await exportSPKI(rsa.publicKey)),
    handmade({ alg: 'HS256', kid: 'r' }, good, Buffer.from(rsa.jwk.n, 'base64url')),
    handmade({ alg: 'HS256', kid: 'o' }, good, shared),
    handmade({ alg: 'ES256', kid: 'e' }, good),
    `${part({ alg: 'ES256', kid: 'e' })}.${part(good)}.${Buffer.alloc(64).toString('base64url')}`,
    await stranger.sign(ada),
    await sign(ada, stranger.privateKey, { alg: 'ES256', jwk: stranger.jwk }),
    await sign(ada, ec.privateKey, { alg: 'ES256', kid: 'r' }),
  ])
    assert.equal(await stage.attempt(node, { token }), 'token_invalid');
});

scene('a key set is loaded again for an unknown key, but not for each one', async (stage) => {
  const [first, second, third] = await Promise.all(['1', '2', '3'].map((kid) => keyPair('ES256', kid)));
  let keys = [first.jwk];
  const times = [];
  const url = await stage.serve((request, response) => response.end(times.push(Date.now()) && JSON.stringify({ keys })));
  const node = await stage.start({ ...provider, auth_jwks: url, hook_timeout: 1500 * slowness });
  assert.equal(await stage.attempt(node, { token: await first.sign(ada) }), true);
  keys = [second.jwk];
  const began = Date.now();
  assert.equal(await stage.attempt(node, { token: await second.sign(ada) }), true);
  const attempts = [first, third, third, third].map(async (pair) => stage.attempt(node, { token: await pair.sign(ada) }));
  assert.deepEqual(await Promise.all(attempts), Array(4).fill('transport close'));
  assert.ok(times.length <= 2 + (Date.now() - began) / 10_000, `${times}`);
  assert.equal(await stage.attempt(node, { token: await sign(ada) }), true, 'the secret stays');
});

scene('a key set needs a trusted certificate, and without one clients try again', async (stage) => {
  const pair = await keyPair('ES256', '1');
  const server = stage.secureServer();
  const auth_jwks = await stage.serve((request, response) => response.end(JSON.stringify({ keys: [pair.jwk] })), server);
  const token = await pair.sign(ada);
  const trusting = await stage.node({
    ...variables({ ...provider, auth_jwks, hook_timeout: 30_000 }),
    SSL_CERT_FILE: server.certificate,
    https_proxy: 'http://127.0.0.1:1',
  });
  assert.equal(await stage.attempt(trusting, { token }), true);
  const wary = await stage.launch(variables({ ...provider, auth_jwks, hook_timeout: 300 }));
  await until(async () => /the keys of auth_jwks are not loaded/.test((await wary.readiness()).body), 'the reason of /readyz');
  assert.equal(await stage.attempt(wary, { token }), 'transport close');
  await until(() => wary.log.includes('auth_jwks not loaded'), 'the reason in the log');
});

scene('the first rule that applies decides about a join', async (stage) => {
  const node = await stage.start({ join_rooms: 'lobby,news:*', socket_rooms_max: 4 });
  const other = await stage.connect(node, { sub: '7' });
  const client = await stage.connect(node, { sub: '42', rooms: ['team:7'], join: ['doc:7:*', 'plain', 'user:*', '*'] });
  const narrow = await stage.connect(node, { sub: '42', join: ['doc:7:*'] });
  assert.deepEqual(await roomsOf(node, client), ['team:7', 'user:42']);
  for (const room of ['user:7', other.id, 'word', '*'])
    assert.equal(await outcome(client, 'gossamer:join', room), 'forbidden', room);
  assert.equal(await outcome(narrow, 'gossamer:join', 'doc:8:1'), 'forbidden');
  for (const room of ['user:42', client.id, 'team:7', 'lobby', 'plain', 'news:1'])
    assert.equal(await outcome(client, 'gossamer:join', room), true, room);
  assert.equal(await outcome(client, 'gossamer:join', 'doc:7:1'), 'too_many_rooms');
  for (const room of ['user:42', client.id]) assert.equal(await outcome(client, 'gossamer:leave', room), 'forbidden');
  for (const room of ['team:7', 'elsewhere']) assert.equal(await outcome(client, 'gossamer:leave', room), true);
  assert.equal(await outcome(client, 'gossamer:join', 'doc:7:1'), true);
  assert.deepEqual(await roomsOf(node, client), ['doc:7:1', 'lobby', 'news:1', 'plain', 'user:42']);
  for (const room of ['', 7, 'x'.repeat(256), ['lobby'], Buffer.from('lobby')])
    assert.equal(await outcome(client, 'gossamer:join', room), 'bad_arguments');
  for (const name of ['order', 'gossamer:other']) assert.equal(await outcome(client, name), 'unknown_event');
  await api(node, 'emit', { to: ['user:7', other.id], event: 'private' });
  assert.deepEqual(await heard(node, [other, client]), [[['private']], []]);
});

scene('a refresh replaces the grant, or changes nothing', async (stage) => {
  const node = await stage.start({ join_rooms: 'both', socket_rooms_max: 5 });
  const client = await stage.connect(node, { sub: '42', rooms: ['old', 'kept', 'both'], join: ['doc:*'] });
  assert.equal(await outcome(client, 'gossamer:join', 'doc:1'), true);
  await api(node, 'join', { to: ['user:42'], rooms: ['by api'] });
  const before = await roomsOf(node, client);
  assert.equal(await outcome(client, 'gossamer:refresh', await sign({ sub: '43' })), 'user_changed');
  assert.equal(await outcome(client, 'gossamer:refresh', await sign({ sub: '42', exp: now() - 1 })), 'token_expired');
  assert.equal(
    await outcome(client, 'gossamer:refresh', await sign({ sub: '42', rooms: ['1', '2', '3', '4'] })),
    'too_many_rooms',
  );
  assert.equal(await outcome(client, 'gossamer:refresh', 'x'), 'token_invalid');
  assert.equal(await outcome(client, 'gossamer:refresh', 7), 'bad_arguments');
  assert.deepEqual(await roomsOf(node, client), before);
  assert.equal(
    await outcome(client, 'gossamer:refresh', await sign({ sub: 42, rooms: ['kept', 'new'], data: { plan: 'pro' } })),
    true,
  );
  const [socket] = (await api(node, 'sockets', { all: true })).sockets;
  assert.deepEqual([socket.rooms, socket.data], [['both', 'by api', 'kept', 'new', 'user:42'], { plan: 'pro' }]);
  assert.equal(await outcome(client, 'gossamer:join', 'doc:1'), 'forbidden');
});

scene('a client hears of its expiry, and is closed then unless it refreshes', async (stage) => {
  const node = await stage.start();
  const long = await sign({ sub: '1' });
  const warned = await stage.connect(node, { sub: '3', iat: now() - 3600, exp: now() + 32 });
  let exp;
  const short = (sub) => (done) => sign({ sub, iat: now() - 3600, exp: (exp = now() + 5) }).then((token) => done({ token }));
  const refreshing = stage.open(node, short('1'), { reconnection: true, reconnectionDelay: 10 });
  refreshing.on('gossamer:expiring', () => refreshing.emit('gossamer:refresh', long, () => refreshing.ends.splice(0)));
  await until(() => refreshing.events.length > 0, 'the first notice');
  const idle = stage.open(node, short('2'));
  await until(() => idle.ends.length > 0, 'the close');
  assert.ok(Date.now() >= exp * 1000);
  assert.deepEqual([idle.ends, idle.events], [['transport close'], [['gossamer:expiring', { exp }]]]);
  await until(() => warned.events.length > 0, 'the notice 30 s before');
  assert.equal(await outcome(refreshing, 'gossamer:leave', 'x'), true);
  assert.deepEqual(refreshing.ends, []);
});

scene('a user has limits on all nodes', async (stage) => {
  const [a, b] = await stage.nodesOf(2, { user_sockets_max: 2, user_events_max: 5 });
  const token = await sign({ sub: '42' });
  const [first, second, other] = [
    await stage.connect(a, { sub: '42' }),
    await stage.connect(b, { sub: '42' }),
    await stage.connect(a, { sub: '7' }),
  ];
  for (const node of [a, b]) assert.equal(await stage.attempt(node, { token }), 'too_many_sockets');
  assert.equal(await outcome(second, 'gossamer:refresh', token), true);
  second.disconnect();
  await until(async () => (await api(a, 'count', { to: ['user:42'] })).count === 1, 'the disconnect');
  const third = await stage.connect(a, { sub: '42' });
  const began = Date.now();
  const results = await Promise.all(
    [first, third].flatMap((one) => Array.from({ length: 50 }, () => outcome(one, 'gossamer:refresh', token))),
  );
  const passed = results.filter((one) => one === true).length;
  assert.ok(passed >= 5 && passed <= 6 + (5 * (Date.now() - began)) / 1000, `${passed}`);
  assert.equal(await a.metric('client_events_refused_total{code="too_fast"}'), 100 - passed);
  assert.equal(await outcome(other, 'gossamer:refresh', other.auth.token), true);
});

scene('files hold several secrets, as editors save them', async (stage) => {
  const [older, key] = ['o'.repeat(32), 'k'.repeat(32)];
  const [auth_secret_file, api_key_file] = ['auth', 'api'].map((name) => path.join(stage.folder, name));
  fs.writeFileSync(auth_secret_file, `\ufeff${secrets.auth}\r\n\r\n${older} \r\n`);
  fs.writeFileSync(api_key_file, `\ufeff${key}\r\n`);
  const node = await stage.start({ auth_secret: undefined, auth_secret_file, api_key_file });
  for (const one of [secrets.auth, older])
    assert.equal(await stage.attempt(node, { token: await sign({ sub: '1' }, Buffer.from(one)) }), true);
  for (const one of [secrets.api, key])
    assert.equal((await api(node, 'count', { all: true }, { authorization: `bearer ${one}` })).status, 200);
});

scene('a wrong configuration exits with 2, names its cause, and shows no secret', async (stage) => {
  const file = path.join(stage.folder, 'secrets');
  fs.writeFileSync(file, `${secrets.auth}\nhunter2\n`);
  const hooks = { hooks: 'event', hook_url: 'http://127.0.0.1:1', hook_secret: secrets.hook };
  for (const [options, cause] of [
    [{ app: 'chat' }, /give --app backend/],
    [{ auth_secret: undefined }, /would admit nobody/],
    [{ auth_secret: 'hunter2' }, /auth_secret.*32 bytes/],
    [{ api_key: 'hunter2' }, /api_key.*32/],
    [{ auth_secret_file: file }, /auth_secret_file .*line 2/],
    ...['auth_secret_file', 'api_key_file'].flatMap((name) => ['# Ansible manages this file. Leave it.', '#'.padEnd(33, 'a')]
      .map((line, i) => [{ [name]: stage.file(`${name}${i}`, `${'b'.repeat(32)}\n${line}\n`) }, /line 2 looks like a comment/])),
    [{ api_key_file: `${file}.absent` }, /api_key_file .*No such file/],
    [{ auth_jwks: file }, /needs auth_audience/],
    [{ auth_jwks: 'http://127.0.0.1:1', auth_audience: 'shop' }, /needs auth_issuer/],
    [{ ...provider, auth_jwks: file }, /auth_jwks .*no key set/],
    [{ ...provider, auth_jwks: 'http://keys.invalid/' }, /must be https/],
    ...Object.keys(hooks).map((name) => [{ ...hooks, [name]: undefined }, /all three or none/]),
    [{ ...hooks, hook_secret: 'whsec_hunter2' }, /hook_secret.*base64/],
    [{ ...hooks, hook_url: 'http://me:hunter2@127.0.0.1:1' }, /no user and no password/],
    [{ ...hooks, hook_url: 'file:///dev/null' }, /hook_url.*must be a URL/],
    [{ ...hooks, hook_url: 'http:///localhost/hook' }, /hook_url.*must be a URL/],
    [{ ...hooks, hook_timeout: 45_000 }, /below connect_timeout/],
    [{ join_rooms: 'a*b' }, /join_rooms/],
  ]) {
    const { status, stderr } = stage.runToExit(options);
    assert.equal(status, 2, stderr);
    assert.match(stderr, cause);
    assert.ok(!stderr.includes('hunter2') && !stderr.includes(secrets.auth), stderr);
  }
  const { status, stdout } = stage.runToExit(hooks, '--print-config');
  assert.equal(status, 0);
  assert.deepEqual(
    Object.values(secrets).filter((one) => stdout.includes(one)),
    [],
  );
});
