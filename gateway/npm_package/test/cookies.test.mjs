// The cookies of a repeated handshake.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withCookies } from '../lib/affinity/sockets/cookies.cjs';

const past = `Expires=${new Date(0).toUTCString()}`;

for (const [name, lines, expected] of [
  ['a new cookie is added', [' c=x=; HttpOnly'], 'a=1; b=2; c=x='],
  ['the last value counts', ['a=3', 'a=4; Path=/socket.io'], 'b=2; a=4'],
  ['an expired cookie is deleted', ['a=; max-age=0', `b=; ${past}`], undefined],
  ['Max-Age overrides Expires', [`a=3; Max-Age=9; ${past}`], 'b=2; a=3'],
  ['other paths and malformed lines are ignored', ['a=3; Path=/socket', '', '=;'], 'a=1; b=2'],
]) {
  it(name, () => {
    const request = { url: '/socket.io/?EIO=4', rawHeaders: ['cookie', 'a=1', 'X', 'cookie', 'Cookie', 'b=2'] };
    assert.deepEqual(withCookies(request, { lines, atMs: 1 }), ['X', 'cookie', ...expected ? ['Cookie', expected] : []]);
  });
}
