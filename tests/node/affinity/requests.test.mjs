// HTTP requests, handshakes and other upgrades reach the holder as the client has sent them.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import zlib from 'node:zlib';
import { WebSocket } from 'ws';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { each, range } from '../cluster/lib.mjs';
import {
  alone, answerTo, claim, costlyLayouts, keyAt, layouts, newKey, next, recorded, sharing, stalled, transports,
} from './lib.mjs';

const address = '127.0.0.77';
const post = { method: 'POST' };
const mebibyte = randomBytes(1 << 20);
const without = (headers, ...names) => Object.fromEntries(Object.entries(headers).filter(([name]) => !names.includes(name)));

/** The cases that run with and without TLS. */
function addCommonCases(shared, isSecure) {
  it('a request and its answer are the same through a front as at the holder', shared(async (arena, front, holder) => {
    const path = `/?game=${await keyAt(holder)}&status=418&text=%E2%82%AC+%2F`;
    const headers = { 'host': 'localhost', 'cookie': 'a=1; b=2', 'x-twice': ['1', '2'], 'x-latin': 'é' };
    const [relayed, direct] = await each([front, holder], async (worker) => {
      const answer = await arena.request(worker, path, { method: 'DELETE', headers, localAddress: address });
      const seen = JSON.parse(answer.body);
      const answerHeaders = without(answer.headers, 'date', 'content-length');
      return { ...seen, headers: without(seen.headers, 'connection'), status: answer.status, answerHeaders };
    });
    assert.deepEqual(relayed, direct);
    assert.deepEqual([relayed.status, relayed.address, relayed.isSecure], [418, address, isSecure]);
    assert.equal(relayed.answerHeaders['set-cookie'].length, 2);
  }));

  it("the holder's socket has the client's own handshake", shared(async (arena, front, holder) => {
    const game = await keyAt(holder);
    for (const [, transport] of transports) {
      for (const { query, auth } of [{ query: { game } }, { auth: { game } }, {}]) {
        const client = await arena.connect(front, {
          ...transport, address, query: { ...query, lang: 'é' }, auth: { ...auth, token: 7 }, extraHeaders: { cookie: 'a=1' },
        });
        assert.equal(await client.ask('join', game), holder.pid);
        const seen = await holder.run(({ socketOf }, id) => {
          const { handshake: { address, secure, headers, query, auth }, request } = socketOf(id);
          return [address, secure, headers.cookie, headers.host, query.lang, auth.token, request.checkedBy];
        }, client.id);
        // After a move, the holder also sees the cookie that the first handshake has set. The secure servers set none, and
        // Engine.IO sets none in the handshake of a WebSocket.
        const isWebSocket = transport.transports?.[0] === 'websocket';
        const cookie = query || isSecure || isWebSocket ? 'a=1' : `a=1; io=${client.socket.io.engine.id}`;
        assert.deepEqual(seen, [address, isSecure, cookie, `127.0.0.1:${front.port}`, 'é', 7, holder.pid]);
      }
    }
  }));

  it("a WebSocket of the application's own reaches the holder", shared(async (arena, front, holder) => {
    const path = `/plain?game=${await keyAt(holder)}`;
    const url = `${isSecure ? 'wss' : 'ws'}://127.0.0.1:${front.port}${path}`;
    const socket = new WebSocket(url, 'chess', { ca: pem, localAddress: address });
    assert.deepEqual([String(await next(socket, 'message')), socket.protocol], [`${holder.pid} ${address}`, 'chess']);
    socket.send(mebibyte);
    assert.ok(mebibyte.equals(await next(socket, 'message')));
    socket.close(4001);
    assert.deepEqual([await next(socket, 'close'), await recorded(holder, path, 'closed')], [4001, [4001]]);
  }));

  it("the holder's early head, Connection: close and timeout apply at the front", shared(async (arena, front, holder) => {
    const game = await keyAt(holder);
    const request = arena.begin(front, `/head?game=${game}`, { headers: { connection: 'keep-alive' } }).end();
    assert.equal((await next(request, 'response')).headers.connection, 'close');
    request.on('error', () => {}).destroy();
    await front.run(({ server, hooks }, event) => {
      server.once(event, (socket) => { hooks.connection = socket.setTimeout(600_000); });
    }, isSecure ? 'secureConnection' : 'connection');
    const answer = arena.request(front, `/slow?game=${game}`);
    await waitFor(() => front.run(({ hooks }) => hooks.connection?.timeout === 0), "the holder's timeout");
    await arena.openGate(game);
    assert.equal((await answer).status, 200);
  }));

  it('a body streams in both directions at once', shared(async (arena, front, holder) => {
    const request = arena.begin(front, `/echo?game=${await keyAt(holder)}`, post);
    request.write('a');
    const [response] = await once(request, 'response');
    assert.deepEqual([Number(response.headers['x-pid']), String(await next(response, 'data'))], [holder.pid, 'a']);
    request.end(mebibyte);
    assert.ok(mebibyte.equals(await buffer(response)));
  }));
}

for (const [place, layout] of layouts) {
  describe(`HTTP ${place}`, () => {
    const shared = sharing({ ...layout, count: 2, express: true, options: { cookie: true, cors: { origin: true } } });
    addCommonCases(shared, false);

    it('one connection serves several holders, also after answers without a body', shared(async (arena, front, holder) => {
      const [near, far] = await each([front, holder], (worker) => keyAt(worker));
      const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
      arena.stage.after(() => agent.destroy());
      for (const [method, status] of [['HEAD', 200], ['GET', 204], ['GET', 304], ['POST', 404]]) {
        const answer = await answerTo(arena.begin(front, `/?game=${far}&status=${status}`, { agent, method }).end());
        assert.deepEqual([answer.status, answer.pid, answer.body.length > 0], [status, holder.pid, status === 404]);
        assert.ok(answer.headers['content-length'] > 0);
        for (const path of ['/', `/?game=${near}`]) {
          const request = arena.begin(front, path, { agent }).end();
          assert.deepEqual([(await answerTo(request)).pid, request.reusedSocket], [front.pid, true]);
        }
      }
    }));

    it('simultaneous requests keep their own bodies and addresses', shared(async (arena, front, holder) => {
      const key = await keyAt(holder);
      await each(range(30), async (number) => {
        const [body, localAddress] = [randomBytes(number * 3000), `127.0.1.${number + 1}`];
        assert.ok(body.equals((await arena.request(front, `/echo?game=${key}`, { ...post, body })).body));
        assert.equal(JSON.parse((await arena.request(front, `/?game=${key}`, { localAddress })).body).address, localAddress);
      });
    }));

    it('a chunked body stays a body with any method', shared(async (arena, front, holder) => {
      const [key, headers] = [await keyAt(holder), { 'transfer-encoding': 'chunked' }];
      for (const method of ['GET', 'DELETE', 'PUT']) {
        assert.equal(String((await arena.request(front, `/echo?game=${key}`, { method, headers, body: 'text' })).body), 'text');
      }
    }));

    it('a large upload waits for 100 Continue and for a blocked holder', shared(async (arena, front, holder) => {
      const request = arena.begin(front, `/digest?game=${await keyAt(holder)}`, { ...post, headers: { expect: '100-continue' } });
      await once(request, 'continue');
      const [unblock, hash] = [await arena.block(holder), createHash('sha1')];
      let count = 0;
      async function upload() {
        while (count++ < 64) {
          hash.update(mebibyte);
          if (!request.write(mebibyte)) await once(request, 'drain');
        }
        return answerTo(request.end());
      }
      const [answer, accepted] = await Promise.all([upload(), stalled(() => count).finally(unblock)]);
      assert.ok(accepted < 48, `the front has taken ${accepted} MiB`);
      assert.deepEqual([answer.pid, String(answer.body)], [holder.pid, hash.digest('hex')]);
    }));

    it('a large download waits for its reader, and delays no other request', shared(async (arena, front, holder) => {
      const key = await keyAt(holder);
      const [response] = await once(arena.begin(front, `/download?game=${key}&mebibytes=64`).end(), 'response');
      const written = await stalled(async () => (await recorded(holder, key, 'chunk')).length);
      assert.ok(written < 48, `the holder has written ${written} MiB`);
      await arena.assertHolder(key, holder);
      const [actual, expected] = [createHash('sha1'), createHash('sha1')];
      for await (const chunk of response) actual.update(chunk);
      for (const number of range(64)) expected.update(Buffer.alloc(1 << 20, number));
      assert.equal(actual.digest('hex'), expected.digest('hex'));
    }));

    it('the holder notices a client that aborts its upload, its wait or its download', shared(async (arena, front, holder) => {
      for (const step of ['write', 'end']) {
        const key = await keyAt(holder);
        const request = arena.begin(front, `/hang?game=${key}`, post);
        request[step]('part');
        await recorded(holder, key, 'hanging');
        await next(request.destroy(), 'error');
        await recorded(holder, key, 'aborted');
      }
      const key = await keyAt(holder);
      const [response] = await once(arena.begin(front, `/download?game=${key}&mebibytes=200`).end(), 'response');
      response.destroy();
      assert.deepEqual(await recorded(holder, key, 'downloaded'), [false]);
    }));

    it('an answer that the holder aborts does not look complete', shared(async (arena, front, holder) => {
      const request = arena.begin(front, `/break?game=${await keyAt(holder)}`, { ...post, signal: undefined });
      request.flushHeaders();
      const response = await next(request, 'response');
      request.end('now');
      await assert.rejects(within(patience_ms, buffer(response), 'the abort'), { code: 'ECONNRESET' });
    }));

    it('a handshake keeps the cookie and the CORS headers of Engine.IO', shared(async (arena, front, holder) => {
      const origin = 'http://localhost';
      const path = `/socket.io/?EIO=4&transport=polling&game=${await keyAt(holder)}`;
      const { headers } = await arena.request(front, path, { headers: { origin } });
      assert.equal(headers['access-control-allow-origin'], origin);
      assert.match(headers['set-cookie'].join(), /^io=[^,]+$/);
    }));

    it('a key in a JSON answer is held, also if that is compressed or relayed', shared(async (arena, front, maker) => {
      const decoders = { '': String, 'gzip': zlib.gunzipSync, 'deflate': zlib.inflateSync, 'br': zlib.brotliDecompressSync };
      for (const [entrance, game] of [[maker, ''], [front, await keyAt(maker)]]) {
        for (const [encoding, decode] of Object.entries(decoders)) {
          const answer = await arena.request(entrance, `/new?game=${game}&code=${newKey()}&encoding=${encoding}&padding=65000`);
          assert.equal(answer.headers['content-encoding'] ?? '', encoding);
          await arena.assertHolder(JSON.parse(decode(answer.body)).code, maker);
        }
        const options = { ...post, headers: { 'content-type': 'application/json' }, body: JSON.stringify({ code: newKey() }) };
        const answer = await arena.request(entrance, `/new-by-express?game=${game}`, options);
        await arena.assertHolder(JSON.parse(answer.body).code, maker);
      }
    }));

    it('an answer with an error or over 64 KiB makes no key', shared(async (arena, maker, other) => {
      for (const query of ['status=400', 'padding=66000', 'padding=66000&encoding=gzip']) {
        const key = newKey();
        const { body, headers } = await arena.request(maker, `/new?code=${key}&${query}`);
        assert.equal(JSON.parse(headers['content-encoding'] ? zlib.gunzipSync(body) : body).code, key);
        assert.equal(await claim(other, key), true, query);
      }
    }));

    it('no header makes a request count as forwarded, and no client chooses its id', shared(async (arena, front, holder) => {
      const { key, id } = await arena.guest(front, holder);
      const headers = {
        'x-forwarded-for': '127.0.0.99', 'x-forwarded-proto': 'https', 'forwarded': 'for=127.0.0.99',
        'x-gossamer-address': '127.0.0.99', 'x-gossamer-key': key, 'x-gossamer-id': id,
      };
      for (const entrance of [front, holder]) {
        const answer = await arena.request(entrance, `/?game=${key}`, { headers, localAddress: address });
        const seen = JSON.parse(answer.body);
        assert.deepEqual([answer.pid, seen.address, seen.isSecure], [holder.pid, address, false]);
        assert.equal((await arena.request(entrance, '/', { headers })).pid, entrance.pid);
        const client = await arena.connect(entrance, { address, extraHeaders: headers, auth: { game: key, id, sid: id } });
        assert.notEqual(client.id, id);
        assert.equal(await holder.run(({ socketOf }, id) => socketOf(id).handshake.address, client.id), address);
      }
    }));
  });
}

for (const [place, layout] of costlyLayouts) {
  describe(`HTTPS ${place}`, () => addCommonCases(sharing({ ...layout, count: 2, pem }), true));

  describe(`HTTP/2 ${place}`, () => {
    const shared = sharing({ ...layout, count: 2, pem, http2: true });
    addCommonCases(shared, true);

    it('the streams of one session reach their holders', shared(async (arena, front, other) => {
      const session = http2.connect(`https://127.0.0.1:${front.port}`, { ca: pem, localAddress: address });
      arena.stage.after(() => session.destroy());
      async function send(path, body) {
        const stream = session.request({ ':path': path, ':method': 'POST', 'cookie': ['a=1', 'b=2'] }).end(body);
        return { headers: await next(stream, 'response'), body: await within(patience_ms, buffer(stream), 'the body') };
      }
      await each([front, other], async (holder) => {
        const key = await keyAt(holder);
        const { headers, body } = await send(`/?game=${key}&status=201`);
        assert.deepEqual([headers[':status'], Number(headers['x-pid']), headers['set-cookie'].length], [201, holder.pid, 2]);
        const seen = JSON.parse(body);
        assert.deepEqual([seen.address, seen.isSecure, seen.headers.cookie, seen.headers[':authority'] ?? seen.headers.host],
          [address, true, 'a=1; b=2', `127.0.0.1:${front.port}`]);
        assert.ok(mebibyte.equals((await send(`/echo?game=${key}`, mebibyte)).body));
        await arena.assertHolder(JSON.parse((await send(`/new?game=${key}&code=${newKey()}`)).body).code, holder);
      });
    }));
  });
}

it('an empty POST ends at a holder with optimizeEmptyRequests', alone({ count: 2, express: true, optimizeEmptyRequests: true },
  async (arena, front, holder) => {
    const [game, headers] = [await keyAt(holder), { 'content-type': 'application/json', 'content-length': 0 }];
    const answers = await each(['/new-by-express', '/digest'],
      (path) => arena.request(front, `${path}?game=${game}`, { ...post, headers }));
    assert.deepEqual(answers.map(({ status }) => status), [201, 200]);
  }));
