// Keys, and the two libraries that sign the tests' tokens with them.
import { execFileSync } from 'node:child_process';
import { createPrivateKey, createPublicKey, generateKeyPairSync, sign as signBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { patience_ms } from '../clients/lib/server.mjs';
import { now, secrets, sign } from './lib.mjs';

/** Makes a key of the kind 'rsa', 'ed25519' or 'ed448', or on a curve such as 'P-256'. `pem` and `jwk` are its public half. */
export function makeKey(kind) {
  const { publicKey: pem, privateKey: text } = generateKeyPairSync(kind.startsWith('P-') ? 'ec' : kind, {
    modulusLength: 2048,
    namedCurve: kind,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  return { text, pem, signing: createPrivateKey(text), jwk: createPublicKey(pem).export({ format: 'jwk' }) };
}

/** This is the nodes' `auth_secret` in the form of such a key. */
export const secret = { text: secrets.auth, signing: Buffer.from(secrets.auth) };

const withDefaults = ({ claims, key = secret, header = { alg: 'HS256' } }) =>
  ({ claims: { exp: now() + 3600, ...claims }, key, header });

/** Each signer turns a list of `{ claims, key, header }` into a list of tokens. */
export const signers = {
  // jose lacks the curve Ed448.
  jose: (orders) => Promise.all(orders.map(withDefaults).map((order) =>
    (order.key.jwk?.crv === 'Ed448' ? signWithEdwardsKey(order) : sign(order.claims, order.key.signing, order.header)))),
  async PyJWT(orders) {
    const input = JSON.stringify(orders.map(withDefaults).map((one) => ({ ...one, key: one.key.text })));
    const script = fileURLToPath(new URL('pyjwt_sign.py', import.meta.url));
    // Only the distribution's Python finds the distribution's packages.
    return execFileSync('/usr/bin/python3', ['-B', script], { input, encoding: 'utf8', timeout: patience_ms }).trim().split('\n');
  },
};

/** Signs with an Edwards key under any `alg`. The installed jose and PyJWT do not know both names of RFC 9864. */
export function signWithEdwardsKey(order) {
  const { claims, key, header } = withDefaults(order);
  const signed = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${signBytes(null, Buffer.from(signed), key.signing).toString('base64url')}`;
}

/** Returns each order twice, with the `token` of each signer, and with a text `what` for the message of a failure. */
export async function signedByBoth(orders) {
  const all = [];
  for (const [name, signer] of Object.entries(signers)) {
    const tokens = await signer(orders);
    all.push(...orders.map((one, i) => ({ ...one, token: tokens[i], what: JSON.stringify([name, one.header, one.claims]) })));
  }
  return all;
}
