// Tokens and keys in the forms that issuers give them. jose and PyJWT sign the tokens.
import { CompactSign } from '../clients/lib/backend_packages.mjs';
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createPublicKey, randomBytes } from 'node:crypto';
import { describe } from 'node:test';
import { slowness } from '../lib/wait.mjs';
import { patience_ms, startProgram, until } from '../clients/lib/server.mjs';
import { makeKey, secret, signWithEdwardsKey, signedByBoth } from './keys.mjs';
import { api, heard, now, outcome, scene, sharedScene, sign, variables } from './lib.mjs';

const bom = '\ufeff';
const invalid = 'token_invalid';
const ada = { sub: '42', iss: 'issuer', aud: 'shop' };
const provider = { auth_issuer: 'issuer', auth_audience: 'shop\nadmin' };
const encoded = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

// The kind of each key is also its kid.
const algorithms = {
  rsa: ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  'P-256': ['ES256'],
  'P-384': ['ES384'],
  'P-521': ['ES512'],
  ed25519: ['EdDSA'],
  ed448: ['EdDSA'],
};
const hmacs = ['HS256', 'HS384', 'HS512'];
const keys = Object.fromEntries(Object.keys(algorithms).map((kind) => [kind, makeKey(kind)]));
const order = (key, alg, kid) => ({ claims: ada, key, header: { alg, kid } });
const public_orders = Object.entries(algorithms).flatMap(([kid, names]) => names.map((alg) => order(keys[kid], alg, kid)));
const of_each_algorithm = await signedByBoth([...hmacs.map((alg) => order(secret, alg)), ...public_orders]);

/** Each of the signed tokens must have its `expected` result, which is admission by default. */
async function assertResults(stage, node, signed) {
  for (const { token, what, expected = true } of signed) assert.equal(await stage.attempt(node, { token }), expected, what);
}

/** Tokens whose HMAC key is one of the forms of a public key must be invalid. */
async function assertIsNoSecret(stage, node, { pem, jwk }, kid) {
  const der = createPublicKey(pem).export({ type: 'spki', format: 'der' });
  for (const form of [pem, pem.trim(), der, JSON.stringify(jwk), Buffer.from(jwk.n ?? jwk.x, 'base64url'), Buffer.alloc(1)]) {
    for (const header of [{ alg: 'HS256' }, { alg: 'HS256', kid }, { alg: 'HS512', kid }])
      assert.equal(await stage.attempt(node, { token: await sign(ada, Buffer.from(form), header) }), invalid, kid);
  }
}

/** Starts a node whose key server insists on the media type of key sets, and answers with a BOM and with nulls. */
async function startWithKeyServer(stage) {
  const set = [
    [],
    null,
    ...Object.entries(keys).map(([kid, { jwk }]) => ({ ...jwk, kid, alg: null, use: null, x5c: null })),
    { ...keys.rsa.jwk, kid: 'only PS384', alg: 'PS384' },
  ];
  const auth_jwks = await stage.serve((request, response) => {
    if (!request.headers.accept?.includes('application/jwk-set+json')) return response.writeHead(406).end();
    return response.setHeader('content-type', 'application/jwk-set+json').end(bom + JSON.stringify({ keys: set }));
  });
  return stage.start({ ...provider, auth_jwks, hook_timeout: patience_ms, log_level: 'debug' });
}

sharedScene('a node with a secret and a key server', startWithKeyServer, {
  async 'all 13 algorithms admit, with and without a kid'(stage, node) {
    assert.equal(new Set(of_each_algorithm.map(({ header }) => header.alg)).size, 13);
    await assertResults(stage, node, of_each_algorithm);
    await assertResults(stage, node, await signedByBoth(public_orders.map(({ key, header }) => order(key, header.alg))));
  },

  async 'no algorithm admits a signature that is short, long, zero or of other claims'(stage, node) {
    const zero = Buffer.alloc(1);
    for (const { token, what } of of_each_algorithm.slice(0, of_each_algorithm.length / 2)) {
      const [head, claims, signature] = token.split('.');
      const octets = Buffer.from(signature, 'base64url');
      const [front, back] = [octets.subarray(0, octets.length / 2), octets.subarray(octets.length / 2)];
      const short = [[], [octets.subarray(0, 1)], [front], [octets.subarray(0, -1)]];
      const long = [[octets, zero], [zero, octets], [zero, front, zero, back], [octets, octets]];
      const forged = [...short, ...long, [Buffer.alloc(octets.length)]]
        .map((parts) => `${head}.${claims}.${Buffer.concat(parts).toString('base64url')}`)
        .concat(`${head}.${encoded({ ...ada, sub: '1', exp: now() + 3600 })}.${signature}`);
      const results = await Promise.all(forged.map((one) => stage.attempt(node, { token: one })));
      assert.deepEqual(results, forged.map(() => invalid), what);
    }
  },

  async 'an algorithm that the key does not allow is refused by name'(stage, node) {
    const [allowed] = await signedByBoth([order(keys.rsa, 'PS384', 'only PS384')]);
    assert.equal(await stage.attempt(node, { token: allowed.token }), true);
    for (const { token, header, what } of await signedByBoth([
      ...algorithms.rsa.filter((alg) => alg !== 'PS384').map((alg) => order(keys.rsa, alg, 'only PS384')),
      order(keys.rsa, 'RS256', 'P-256'),
      order(keys['P-256'], 'ES256', 'P-384'),
      order(keys.ed25519, 'EdDSA', 'rsa'),
    ])) {
      const { code, message } = await stage.admission(node, { token });
      assert.equal(code, invalid, what);
      assert.ok(message.includes(header.alg), message);
    }
  },

  async 'alg none and unknown algorithms are refused by name'(stage, node) {
    const [, claims, signature] = (await sign(ada)).split('.');
    for (const alg of ['none', 'None', 'NONE', 'hs256', 'ES256K', 'RSA-OAEP', null]) {
      for (const [kid, end] of [[undefined, ''], [undefined, signature], ['rsa', ''], ['unknown', signature]]) {
        const { code, message } = await stage.admission(node, { token: `${encoded({ alg, kid })}.${claims}.${end}` });
        assert.equal(code, invalid, alg);
        assert.ok(message.includes(alg ?? 'alg'), message);
      }
    }
  },

  async 'Ed25519 and Ed448 admit, each only with a key of its curve'(stage, node) {
    assert.equal(await stage.attempt(node, { token: await sign(ada, keys.ed25519.signing, { alg: 'Ed25519' }) }), true);
    for (const alg of ['Ed25519', 'Ed448']) {
      for (const kind of ['ed25519', 'ed448']) {
        for (const kid of [kind, undefined]) {
          const token = signWithEdwardsKey(order(keys[kind], alg, kid));
          assert.equal(await stage.attempt(node, { token }), alg.toLowerCase() === kind || invalid, `${alg} ${kind} ${kid}`);
        }
      }
    }
  },

  async 'only a typ that is known to be no login is refused, also in a refresh'(stage, node) {
    const spellings = (types) => types.flatMap((typ) => [typ, typ.toUpperCase(), `application/${typ}`, `Application/${typ}`]);
    const logins = [...spellings(['jwt', 'at+jwt']), 'JOSE', 'Bearer', 'shop+jwt', 'no-logout+jwt', '', null];
    for (const typ of [...logins, ...spellings(['logout+jwt', 'secevent+jwt', 'dpop+jwt'])]) {
      const token = await sign(ada, secret.signing, { alg: 'HS256', typ });
      assert.equal(await stage.attempt(node, { token }), logins.includes(typ) || invalid, `${typ}`);
    }
    const logout = await sign(ada, keys.rsa.signing, { alg: 'RS256', typ: 'logout+jwt' });
    assert.equal(await outcome(await stage.connect(node, ada), 'gossamer:refresh', logout), invalid);
  },

  async 'a public key is no secret'(stage, node) {
    for (const kid of ['rsa', 'P-256', 'ed25519']) await assertIsNoSecret(stage, node, keys[kid], kid);
  },

  async 'a kid that is still unknown after a load is invalid'(stage, node) {
    assert.equal(await stage.attempt(node, { token: await sign(ada, keys.rsa.signing, { alg: 'RS256', kid: 'new' }) }), invalid);
  },

  async 'client_id and azp stand in for aud, but only if that is absent'(stage, node) {
    const rows = [
      [true, { aud: 'admin' }],
      [true, { aud: ['other', 'admin'], azp: 'other', client_id: 'other' }],
      [true, { client_id: 'shop' }],
      [true, { azp: 'admin' }],
      [true, { client_id: 'shop', azp: 'admin' }],
      [true, { aud: null, client_id: null, azp: 'shop' }],
      [invalid, {}],
      [invalid, { aud: [] }],
      [invalid, { aud: null, client_id: null, azp: null }],
      [invalid, { client_id: 'other' }],
      ...['other', 'shops', 'Shop', '', ['shop'], true].map((azp) => [invalid, { azp }]),
      [invalid, { client_id: 'shop', azp: 'other' }],
      [invalid, { client_id: 'other', azp: 'shop' }],
      ...['other', ['other'], ''].map((aud) => [invalid, { aud, client_id: 'shop', azp: 'shop' }]),
    ];
    const orders = rows.map(([expected, claims]) => ({ expected, claims: { ...ada, aud: undefined, ...claims } }));
    await assertResults(stage, node, await signedByBoth(orders));
  },

  async 'Bearer before a token is ignored, also in a refresh'(stage, node) {
    const client = await stage.connect(node, ada);
    for (const { token, what } of await signedByBoth([{ claims: ada }])) {
      for (const [prefix, expected] of [['Bearer ', true], ['bearer ', true], [bom, true], ['Basic ', invalid]]) {
        assert.equal(await stage.attempt(node, { token: prefix + token }), expected, prefix + what);
        assert.equal(await outcome(client, 'gossamer:refresh', prefix + token), expected, prefix + what);
      }
    }
    assert.equal(await stage.attempt(node, { token: 'Bearer ' }), invalid);
  },

  async 'in a token, null is absent, [] is an empty object, and a BOM is nothing'(stage, node) {
    const nulls = { rooms: null, join: null, info: null, data: null, iat: null, nbf: null };
    const signed = await signedByBoth([{ claims: { ...ada, ...nulls } }, { claims: { ...ada, info: [], data: [] } }]);
    const marked = await new CompactSign(Buffer.from(bom + JSON.stringify({ ...ada, exp: now() + 3600 })))
      .setProtectedHeader({ alg: 'RS256', kid: null })
      .sign(keys.rsa.signing);
    for (const token of [...signed.map((one) => one.token), marked]) {
      const socket = await stage.admission(node, { token });
      assert.deepEqual(socket, { id: socket.id, user: '42', info: {}, data: {}, rooms: ['user:42'] });
    }
    const required = ['sub', 'exp', 'iss', 'aud'].map((name) => ({ expected: invalid, claims: { ...ada, [name]: null } }));
    await assertResults(stage, node, await signedByBoth(required));
  },

  async 'an API body may have nulls and a BOM, but null selects nobody'(stage, node) {
    const client = await stage.connect(node, ada);
    const body = { to: [client.id], all: null, except: null, event: 'news', args: null, volatile: null };
    assert.equal((await api(node, 'emit', bom + JSON.stringify(body))).status, 200);
    assert.equal((await api(node, 'emit', { ...body, to: null })).status, 400);
    assert.equal((await api(node, 'count', '[]')).text, (await api(node, 'count', '{}')).text);
    assert.deepEqual(await heard(node, [client]), [[['news']]]);
  },
});

scene('auth_user_claim names the user, and a token without one reaches the connect hook', async (stage) => {
  const backend = await stage.backend('connect', ({ claims }) => ({ sub: claims.email }));
  const plain = await stage.startAlone({ auth_user_claim: 'user_id' });
  const hooked = await stage.startAlone({ auth_user_claim: 'user_id', ...backend.options });
  for (const { token, what, expected } of await signedByBoth([
    { claims: { user_id: 7 }, expected: ['7', '7'] },
    { claims: { user_id: 'é', sub: 'other' }, expected: ['é', 'é'] },
    { claims: { sub: 'other' }, expected: [invalid, 'unauthorized'] },
    { claims: { email: 'ada' }, expected: [invalid, 'ada'] },
    { claims: { email: 'ada', user_id: null }, expected: [invalid, 'ada'] },
    { claims: { email: 'ada', user_id: [7] }, expected: [invalid, invalid] },
    { claims: { email: 'ada', exp: 1 }, expected: [invalid, 'token_expired'] },
  ])) {
    const results = await Promise.all([plain, hooked].map((node) => stage.admission(node, { token })));
    assert.deepEqual(results.map(({ user, code }) => user ?? code), expected, what);
  }
});

scene('auth_audience is a text or a list in TOML, a flag or a variable', async (stage) => {
  const config = (name, value) => ['--config', stage.file(`${name}.toml`, `auth_audience = ${value}\n`)];
  for (const [admitted, flags, auth_audience] of [
    [['shop'], config('text', '"shop"')],
    [['CN=a,O=b'], config('comma', '"CN=a,O=b"')],
    [['shop', 'admin'], config('list', '["shop", "admin"]')],
    [['shop', 'admin'], ['--auth-audience', 'shop', '--auth-audience', 'admin']],
    [['CN=a,O=b'], ['--auth-audience', 'CN=a,O=b']],
    [['CN=a,O=b'], [], 'CN=a,O=b'],
    [['admin'], ['--auth-audience=admin'], 'shop'],
    [['shop', 'admin'], [], 'shop\nadmin'],
  ]) {
    const env = { ...variables({ auth_audience, lanes: 1, log_level: 'error' }), GOSSAMER_PROGRAM: undefined };
    const node = await startProgram([stage.program, '--port=0', '--ops-listen=', ...flags], env);
    for (const aud of ['shop', 'admin', 'CN=a,O=b', 'CN=a']) {
      const result = await stage.attempt(node, { token: await sign({ sub: '1', aud }) });
      assert.equal(result, admitted.includes(aud) || invalid, `${aud} with ${flags}`);
    }
    await node.stop();
  }
});

/** Returns a certificate for the key as PEM. The earlier certificate of the name `authority` signs it, or else its own key. */
function certify(stage, name, key, authority) {
  const signer = authority ? ['-CA', `${authority}.crt`, '-CAkey', `${authority}.key`] : [];
  const request = ['req', '-x509', '-days', '1', '-subj', `/CN=${name}`, '-key', stage.file(`${name}.key`, key.text), ...signer];
  const pem = execFileSync('openssl', request, { cwd: stage.folder, encoding: 'utf8', timeout: patience_ms });
  stage.file(`${name}.crt`, pem);
  return pem;
}

scene('a PEM file has keys, certificates and chains, as editors save them', async (stage) => {
  const [root, middle] = [makeKey('P-256'), makeKey('P-256')];
  const authorities = [certify(stage, 'root', root), certify(stage, 'middle', middle, 'root')].reverse();
  const text = [
    createPublicKey(keys.rsa.pem).export({ type: 'pkcs1', format: 'pem' }),
    certify(stage, 'alone', keys['P-384']),
    'subject=CN = leaf\n',
    certify(stage, 'leaf', keys['P-256'], 'middle'),
    ...authorities,
    ...['P-521', 'ed25519', 'ed448'].map((kind) => keys[kind].pem),
  ].join('');
  const signed = await signedByBoth([
    ...Object.entries(algorithms).map(([kind, [alg]]) => order(keys[kind], alg)),
    { ...order(keys.rsa, 'PS512', 'any kid'), claims: { ...ada, iss: undefined } },
    { ...order(keys.rsa, 'RS256'), claims: { ...ada, aud: 'other' }, expected: invalid },
    ...[root, middle].map((key) => ({ ...order(key, 'ES256'), expected: invalid })),
  ]);
  const crlf = text.replaceAll('\n', '\r\n');
  for (const [name, content] of Object.entries({ lf: text.trim(), crlf, bom: bom + text })) {
    const auth_jwks = stage.file(`${name}.pem`, content);
    const node = await stage.startAlone({ auth_secret: undefined, auth_jwks, auth_audience: 'shop', cluster_name: name });
    await assertResults(stage, node, signed);
    if (name === 'lf') await assertIsNoSecret(stage, node, keys.ed25519, 'any kid');
  }
});

scene('a key in the wrong option is an error at the start', async (stage) => {
  const keyFile = (name, content) => ({ auth_jwks: stage.file(name, content), auth_audience: 'shop' });
  for (const [options, cause] of [
    [{ auth_secret: keys.rsa.pem }, /auth_secret.*public key/],
    [{ auth_secret: certify(stage, 'own', keys.rsa) }, /auth_secret.*public key/],
    [{ auth_secret_file: stage.file('public.pem', keys.ed25519.pem) }, /auth_secret/],
    [{ auth_secret_file: stage.file('one-line.pem', keys.rsa.pem.replaceAll('\n', '\\n')) }, /auth_secret.*public key/],
    [keyFile('private.pem', keys.rsa.text), /auth_jwks .*public key/],
    [keyFile('cut.pem', keys.rsa.pem.slice(0, 200)), /auth_jwks .*public key/],
  ]) {
    const { status, stderr } = stage.runToExit(options);
    assert.equal(status, 2, stderr);
    assert.match(stderr, cause);
    assert.ok(!stderr.includes(keys.rsa.text.split('\n')[5]), stderr);
  }
});

/** Returns the line of an OpenSSH public key with this type and these fields (RFC 4253, 6.6). */
function sshLine(type, ...fields) {
  const parts = [type, ...fields].flatMap((field) => [Buffer.from([0, 0, field.length >> 8, field.length]), Buffer.from(field)]);
  return `${type} ${Buffer.concat(parts).toString('base64')} ada@host`;
}

scene('a public key without PEM lines is no auth_secret either', (stage) => {
  const bare = (pem) => pem.replace(/-----.*-----/g, '').trim();
  const oneLine = (pem) => bare(pem).replaceAll('\n', '');
  const bytes = (kind, member) => Buffer.from(keys[kind].jwk[member], 'base64url');
  const forms = [
    ...['rsa', 'P-256', 'ed25519'].flatMap((kind) => [oneLine(keys[kind].pem), JSON.stringify(keys[kind].jwk)]),
    bare(keys.rsa.pem),
    oneLine(createPublicKey(keys.rsa.pem).export({ type: 'pkcs1', format: 'pem' })),
    oneLine(certify(stage, 'own', keys['P-256'])),
    JSON.stringify({ keys: [keys.rsa.jwk] }),
    JSON.stringify({ keys: [keys.ed25519.jwk] }, null, 2),
    sshLine('ssh-ed25519', bytes('ed25519', 'x')),
    sshLine('ssh-rsa', bytes('rsa', 'e'), [0, ...bytes('rsa', 'n')]),
    sshLine('ecdsa-sha2-nistp256', 'nistp256', [4, ...bytes('P-256', 'x'), ...bytes('P-256', 'y')]),
  ];
  const auth_secret_file = stage.file('secrets', `${secret.text}\n${forms[0]}\n`);
  for (const options of [...forms.map((auth_secret) => ({ auth_secret })), { auth_secret_file }]) {
    const { status, stderr } = stage.runToExit(options);
    assert.equal(status, 2, JSON.stringify(options));
    assert.match(stderr, /auth_secret.*public key/);
  }
});

scene('a random secret works, even if it begins as a public key does', async (stage) => {
  const random = (encoding) => randomBytes(48).toString(encoding);
  const all = [
    ...['', 'MIIB', 'MCow', 'ssh-', '{'].map((start) => start + random('base64')),
    JSON.stringify({ kty: 'oct', k: random('base64url') }),
  ];
  const node = await stage.startAlone({ auth_secret_file: stage.file('secrets', all.join('\n')) });
  for (const one of all)
    assert.equal(await stage.attempt(node, { token: await sign({ sub: '1' }, Buffer.from(one)) }), true, one);
});

const startWithKeys = (stage, set) =>
  stage.startAlone({ ...provider, auth_jwks: stage.file('keys.json', JSON.stringify({ keys: set })) });

scene('a key set may have only keys with the alg Ed25519 or Ed448', async (stage) => {
  const orders = ['Ed25519', 'Ed448'].map((alg) => order(keys[alg.toLowerCase()], alg, alg));
  const node = await startWithKeys(stage, orders.map(({ key, header }) => ({ ...key.jwk, ...header })));
  for (const one of orders) assert.equal(await stage.attempt(node, { token: signWithEdwardsKey(one) }), true, one.header.alg);
});

scene('a key with key_ops verifies only if they have verify', async (stage) => {
  const rows = [
    ...[null, ['verify'], ['sign', 'verify']].map((key_ops) => [key_ops, true, makeKey('P-256')]),
    ...[['encrypt'], ['deriveKey', 'wrapKey']].map((key_ops) => [key_ops, invalid, makeKey('P-256')]),
  ];
  const node = await startWithKeys(stage, rows.map(([key_ops, , { jwk }]) => ({ ...jwk, key_ops })));
  for (const [key_ops, expected, { signing }] of rows)
    assert.equal(await stage.attempt(node, { token: await sign(ada, signing, { alg: 'ES256' }) }), expected, `${key_ops}`);
});

describe('cases that wait for timers of the node', { concurrency: true }, () => {
  scene('a client with a new kid tries again through an outage of the key server and the cooldown', async (stage) => {
    const authOf = (kid) => ({ token: signWithEdwardsKey(order(keys[kid], 'EdDSA', kid)) });
    const [older, newer] = [authOf('ed25519'), authOf('ed448')];
    let served = 'ed25519';
    const auth_jwks = await stage.serve((request, response) =>
      served ? response.end(JSON.stringify({ keys: [{ ...keys[served].jwk, kid: served }] })) : response.writeHead(503).end());
    const node = await stage.start({ ...provider, auth_jwks, hook_timeout: 500 * slowness });
    await until(async () => (await stage.attempt(node, older)) === true, 'the first keys');
    served = undefined;
    const client = stage.open(node, newer, { reconnection: true, reconnectionDelay: 10 });
    await until(() => client.ends.length > 0 && /auth_jwks not loaded .*503/.test(node.log), 'a failed load');
    assert.equal(await stage.attempt(node, older), true, 'the last good set stays');
    const retired = { token: signWithEdwardsKey(order(keys.ed448, 'EdDSA', 'retired')) };
    const latecomers = [0, 1, 2].map(() => stage.open(node, retired, { reconnection: true }));
    served = 'ed448';
    await until(() => client.connected || client.refusal, 'the end of the cooldown');
    assert.deepEqual([client.refusal, [...new Set(client.ends)]], [undefined, ['transport close']]);
    await until(() => latecomers.every((one) => one.refusal?.message === 'token_invalid'), 'the verdict on a retired key');
  });

  scene('a token of 10 s is refreshed in its last third, without a disconnect or a loop', async (stage) => {
    const node = await stage.start();
    const life = Math.max(10, 5 * slowness);
    const seconds = () => Date.now() / 1000;
    // Some issuers date iat back, which must not make each new token look almost used up.
    await Promise.all([0, 300].map(async (backdated) => {
      const iat = seconds() - 0.4 * life;
      const client = stage.open(node, { token: await sign({ sub: '1', iat, exp: iat + life }) });
      const remaining = [];
      client.on('gossamer:expiring', async ({ exp }) => {
        remaining.push(exp - seconds());
        client.emit('gossamer:refresh', await sign({ sub: '1', iat: seconds() - backdated, exp: seconds() + life }));
      });
      await until(() => remaining.length >= 2 || client.ends.length > 0, 'two notices');
      assert.deepEqual(client.ends, []);
      assert.ok(remaining.every((left) => left > 0 && left < life / 3 + 0.01), `${remaining}`);
    }));
  });
});
