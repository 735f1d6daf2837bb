// The browser client that the gossamer program serves under /socket.io/ from its --client-dir.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import zlib from 'node:zlib';
import { exchange } from './lib/wire.mjs';
import { patience_ms, startGossamer, within } from './lib/server.mjs';

const folder = fileURLToPath(new URL('node_modules/socket.io/client-dist/', import.meta.url));
const names = ['socket.io.js', 'socket.io.min.js', 'socket.io.esm.min.js', 'socket.io.msgpack.min.js'];

let server;
before(async () => { server = await startGossamer(['--client-dir', folder, '--cors-origins', 'https://shop.example']); });
after(() => server?.stop());

/** A GET whose body is returned as it was sent, without decompression. */
const get = (path, headers = {}, method = 'GET') => within(patience_ms, new Promise((resolve, reject) => {
  const request = http.request(`${server.url}${path}`, { method, headers }, (response) => {
    const chunks = [];
    response.on('data', (chunk) => chunks.push(chunk));
    response.on('end', () => resolve({ status: response.statusCode, headers: response.headers, body: Buffer.concat(chunks) }));
    response.on('error', reject);
  });
  request.on('error', reject);
  request.end();
}), path);

describe('client files', () => {
  it('can be imported by pages of the allowed origins', async () => {
    const path = '/socket.io/socket.io.esm.min.js';
    const { headers } = await get(path, { origin: 'https://shop.example' });
    assert.equal(headers['access-control-allow-origin'], 'https://shop.example');
    assert.deepEqual(headers.vary.toLowerCase().split(/, */).sort(), ['accept-encoding', 'origin']);
    assert.equal((await get(path, { origin: 'https://other.example' })).headers['access-control-allow-origin'], undefined);
  });

  for (const name of names.flatMap((name) => [name, `${name}.map`])) {
    const file = readFileSync(folder + name);
    it(`serves ${name}`, async () => {
      const answer = await get(`/socket.io/${name}`);
      assert.equal(answer.status, 200);
      assert.match(answer.headers['content-type'], name.endsWith('.map') ? /^application\/json/ : /^(application|text)\/javascript/);
      assert.equal(answer.headers['cache-control'], 'public, max-age=0');
      assert.ok(answer.body.equals(file));
    });

    it(`answers that ${name} has not changed`, async () => {
      const { etag } = (await get(`/socket.io/${name}`)).headers;
      assert.match(etag, /^(W\/)?"[^"]+"$/);
      const answer = await get(`/socket.io/${name}`, { 'if-none-match': etag });
      assert.equal(answer.status, 304);
      assert.equal(answer.body.length, 0);
      assert.equal((await get(`/socket.io/${name}`, { 'if-none-match': '"other"' })).status, 200);
    });

    it(`compresses ${name}`, async () => {
      const answer = await get(`/socket.io/${name}`, { 'accept-encoding': 'gzip' });
      assert.equal(answer.headers['content-encoding'], 'gzip');
      assert.ok(answer.body.length < file.length);
      assert.ok(zlib.gunzipSync(answer.body).equals(file));
      assert.equal((await get(`/socket.io/${name}`, { 'accept-encoding': 'identity' })).headers['content-encoding'], undefined);
    });
  }

  it('has one ETag for each coding', async () => {
    const path = '/socket.io/socket.io.js';
    const tags = new Map();
    for (const coding of ['identity', 'gzip', 'deflate', 'br']) {
      const accepted = { 'accept-encoding': coding };
      const { headers } = await get(path, accepted);
      tags.set(headers['content-encoding'], headers.etag);
      assert.equal((await get(path, accepted, 'HEAD')).headers.etag, headers.etag);
      const again = await get(path, { ...accepted, 'if-none-match': headers.etag });
      assert.deepEqual([again.status, again.headers.etag, again.headers.vary], [304, headers.etag, headers.vary]);
    }
    assert.equal(new Set(tags.values()).size, tags.size, [...tags].join(' '));
    assert.equal((await get(path, { 'if-none-match': tags.get('gzip') })).status, 200);
  });

  it('resumes a download only in the coding that If-Range names', async () => {
    const path = '/socket.io/socket.io.js';
    const [plain, packed] = [await get(path), await get(path, { 'accept-encoding': 'gzip' })];
    const resume = (begun, coding) => get(path, { range: 'bytes=100-', 'if-range': begun.headers.etag, 'accept-encoding': coding });
    assert.equal((await resume(plain, 'identity')).status, 206);
    for (const begun of [plain, packed]) {
      for (const coding of ['identity', 'gzip']) {
        const { status, headers, body } = await resume(begun, coding);
        const whole = headers['content-encoding'] ? packed : plain;
        assert.ok(body.equals(status === 206 ? begun.body.subarray(100) : whole.body), `${status} for ${coding}`);
        assert.equal(headers.etag, whole.headers.etag);
      }
    }
  });

  it('serves no other files of the folder, and none above it', async () => {
    for (const path of ['/socket.io/package.json', '/socket.io/none.js', '/socket.io/', '/socket.io/socket.io.js/',
      '/socket.io/%2e%2e/package.json', '/socket.io/..%2fpackage.json']) {
      const answer = await get(path);
      assert.ok(answer.status >= 400 && answer.status < 500, `${path}: ${answer.status}`);
    }
    const { port } = new URL(server.url);
    const answer = await exchange(Number(port), 'GET /socket.io/../package.json HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
    assert.match(answer, /^HTTP\/1\.1 4\d\d/);
  });
});
