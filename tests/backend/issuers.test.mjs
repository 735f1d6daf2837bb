// Runs each row of the table in docs/reference/issuers.md. The tokens follow the issuers' documentation and public examples,
// with the table's words in capitals as values. A key server on loopback stands in for each URL, so no issuer is contacted.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { patience_ms } from '../clients/lib/server.mjs';
import { makeKey, secret, signers } from './keys.mjs';
import { now, scene, sign } from './lib.mjs';

const guide = fs.readFileSync(new URL('../../docs/backends.md', import.meta.url), 'utf8');
const section = guide.split(/^### /m).find((one) => one.startsWith('Tokens of an identity provider'));
const reference = fs.readFileSync(new URL('../../docs/reference/issuers.md', import.meta.url), 'utf8');
const lines = reference.match(/^\|.*/gm);
const [[, ...columns], , ...rows] = lines.map((line) => line.split('|').slice(1, -1).map((one) => one.trim()));
const codeIn = (cell) => /^`([^`]+)`$/.exec(cell)?.[1];
const optionsIn = (cells) => Object.fromEntries(cells.map((cell, i) => [codeIn(columns[i]), codeIn(cell)]));
const table = Object.fromEntries(rows.map(([name, ...cells]) => [name, optionsIn(cells)]));

const keys = { RS256: makeKey('rsa'), ES256: makeKey('P-256'), HS256: secret };
const uuid = '7d1f0c52-93ab-4e60-8c1d-5b2a9e4f6a03';
const iat = now();

// `jwks` is where the issuer has its keys, and `jwk` has its further members of a key. `admitted` and `refused` list changes
// to `claims`. The expected `user` is `sub` by default.
const issuers = {
  Auth0: {
    jwks: 'https://DOMAIN/.well-known/jwks.json',
    claims: { iss: 'https://DOMAIN/', sub: 'auth0|64f1', aud: ['API_IDENTIFIER', 'https://DOMAIN/userinfo'], azp: 'CLIENT_ID' },
    admitted: [{ aud: 'API_IDENTIFIER' }],
    refused: [{ aud: ['another API', 'https://DOMAIN/userinfo'] }, { aud: 'CLIENT_ID' }, { iss: 'https://DOMAIN' }],
  },
  Clerk: {
    jwks: 'https://FRONTEND_API/.well-known/jwks.json',
    claims: { iss: 'https://FRONTEND_API', sub: 'user_2abc', azp: 'https://YOUR_SITE', sid: 'sess_2def', nbf: iat - 10 },
    refused: [{ azp: 'https://other.YOUR_SITE' }, { azp: undefined }],
  },
  Cognito: {
    jwks: 'https://cognito-idp.REGION.amazonaws.com/POOL_ID/.well-known/jwks.json',
    claims: { iss: 'https://cognito-idp.REGION.amazonaws.com/POOL_ID', sub: uuid, client_id: 'CLIENT_ID', token_use: 'access' },
    admitted: [{ token_use: 'id', client_id: undefined, aud: 'CLIENT_ID', 'cognito:username': 'ada' }],
    refused: [{ client_id: 'another client' }, { token_use: 'id', client_id: undefined, aud: 'another client' }],
  },
  'Entra ID': {
    jwks: 'https://login.microsoftonline.com/TENANT_ID/discovery/v2.0/keys',
    jwk: { alg: undefined, x5t: 'key', issuer: 'https://login.microsoftonline.com/TENANT_ID/v2.0' },
    claims: { iss: 'https://login.microsoftonline.com/TENANT_ID/v2.0', sub: 'Hk3x', oid: uuid, aud: 'API_CLIENT_ID', azp: 'app' },
    user: uuid,
    refused: [
      { iss: 'https://sts.windows.net/TENANT_ID/' },
      { iss: 'https://login.microsoftonline.com/OTHER/v2.0' },
      { aud: 'https://graph.microsoft.com', azp: 'API_CLIENT_ID' },
    ],
  },
  Firebase: {
    jwks: 'https://www.googleapis.com/service_accounts/v1/jwk/securetoken@system.gserviceaccount.com',
    claims: { iss: 'https://securetoken.google.com/PROJECT_ID', sub: 'Xq3', user_id: 'Xq3', aud: 'PROJECT_ID', auth_time: iat },
    admitted: [{ firebase: { identities: {}, sign_in_provider: 'anonymous' } }],
    refused: [{ iss: 'https://securetoken.google.com/OTHER', aud: 'OTHER' }],
  },
  Keycloak: {
    jwks: 'https://HOST/realms/REALM/protocol/openid-connect/certs',
    claims: { iss: 'https://HOST/realms/REALM', sub: uuid, aud: ['CLIENT_ID', 'account'], azp: 'CLIENT_ID', typ: 'Bearer' },
    admitted: [{ aud: undefined }],
    refused: [{ aud: 'account' }, { aud: undefined, azp: 'another client' }],
  },
  'Laravel Passport': {
    claims: { sub: '42', aud: 'CLIENT_ID', iat: iat + 0.123456, nbf: iat + 0.123458, exp: iat + 3e7 + 0.1, scopes: [] },
    refused: [{ aud: 'another client' }, { sub: '' }],
  },
  simplejwt: {
    alg: 'HS256',
    signer: signers.PyJWT,
    claims: { token_type: 'access', user_id: 42, jti: 'a1' },
    user: '42',
    admitted: [{ user_id: '42' }, { token_type: 'refresh' }],
    refused: [{ user_id: undefined }],
  },
  Supabase: {
    jwks: 'https://PROJECT.supabase.co/auth/v1/.well-known/jwks.json',
    alg: 'ES256',
    jwk: { key_ops: ['verify'], ext: true },
    claims: { iss: 'https://PROJECT.supabase.co/auth/v1', sub: uuid, aud: 'authenticated', role: 'authenticated', aal: 'aal1' },
    admitted: [{ is_anonymous: true }],
    refused: [{ aud: 'anon' }, { iss: 'supabase', sub: undefined, aud: undefined, role: 'anon' }],
  },
};

/** Returns a local file or URL in place of the table's `auth_jwks`. It has the key only if the table names the right place. */
async function localKeys(stage, place, { jwks, jwk, alg = 'RS256' }) {
  if (!place.startsWith('https://')) {
    stage.file('oauth-public.key', keys[alg].pem);
    return path.join(stage.folder, path.basename(place));
  }
  const for_encryption = { ...keys.RS256.jwk, kid: 'other', use: 'enc', alg: 'RSA-OAEP' };
  const set = JSON.stringify({ keys: [for_encryption, { ...keys[alg].jwk, kid: 'key', use: 'sig', alg, ...jwk }] });
  const url = await stage.serve((request, response) => response.writeHead(`https:/${request.url}` === jwks ? 200 : 404).end(set));
  return `${url}/${place.slice('https://'.length)}`;
}

it('the table has these issuers, and the example agrees with it', () => {
  assert.deepEqual(Object.keys(table), Object.keys(issuers));
  const example = [...section.matchAll(/^(\w+) = (.*)/gm)].map(([, name, value]) => [name, `${JSON.parse(value)}`]);
  assert.deepEqual(example, Object.entries(table.Auth0).filter(([, value]) => value));
});

for (const [name, issuer] of Object.entries(issuers)) {
  scene(`the settings for ${name} admit its users, and refuse its other tokens`, async (stage) => {
    const { claims, user = claims.sub, alg = 'RS256', signer = signers.jose, admitted = [], refused } = issuer;
    const options = { ...table[name], hook_timeout: patience_ms };
    if (options.auth_jwks)
      Object.assign(options, { auth_secret: undefined, auth_jwks: await localKeys(stage, options.auth_jwks, issuer) });
    const node = await stage.startAlone(options);
    const header = { typ: 'JWT', alg, kid: issuer.jwks && 'key' };
    const changes = [{}, ...admitted, ...refused];
    const tokens = await signer(changes.map((change) => ({ claims: { iat, ...claims, ...change }, key: keys[alg], header })));
    for (const [i, change] of changes.entries()) {
      const result = await stage.admission(node, { token: tokens[i] });
      assert.equal(result.user ?? result.code, refused.includes(change) ? 'token_invalid' : user, JSON.stringify(change));
    }
  });
}

scene('a connect hook can refuse the refresh tokens of simplejwt', async (stage) => {
  const refusal = { error: { code: 'wrong_type', message: 'this is no access token' } };
  const backend = await stage.backend('connect', ({ claims }) => (claims.token_type === 'access' ? {} : refusal));
  const node = await stage.startAlone({ auth_user_claim: table.simplejwt.auth_user_claim, ...backend.options });
  for (const [token_type, expected] of [['access', true], ['refresh', 'wrong_type']])
    assert.equal(await stage.attempt(node, { token: await sign({ ...issuers.simplejwt.claims, token_type }) }), expected);
});
