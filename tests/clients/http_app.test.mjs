// examples/http_app (HTTP_APP_BIN) as one process and as a fleet, and /assign.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { connectAssigned } from '../../examples/http_app/client.mjs';
import { releases } from './lib/deps.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, startProgram, until } from './lib/server.mjs';

const { io } = releases[0];
const as = (name) => ({ authorization: `Bearer token-of-${name}` });
// Its access log would be long.
const start = (env) => startProgram([process.env.HTTP_APP_BIN], { PORT: '0', ...env }, undefined, 'ignore');

async function said(url, options) {
  const answer = await fetch(url, options);
  return `${answer.status} ${await answer.text()}`;
}
const send = (web, body, id = 2) => said(`${web.url}/users/${id}/messages`,
  { method: 'POST', headers: { ...as('ada'), 'content-type': 'application/json' }, body: JSON.stringify(body) });

function connect(t, server, token) {
  const socket = io(server.url, { forceNew: true, reconnection: false, auth: { token } });
  t.after(() => socket.disconnect());
  return socket;
}

it('serves its API and its sockets in one process, behind one guard', async (t) => {
  const app = await start();
  t.after(() => app.stop());
  assert.equal((await event(connect(t, app, 'wrong'), 'connect_error'))[0].message, 'unknown token');
  assert.equal(await said(`${app.url}/users/me`), '401 {"error":{"code":"unauthorized","message":"unknown token"}}');
  assert.equal(await said(`${app.url}/users/me`, { headers: as('bob') }), '200 {"id":2,"name":"bob"}');
  assert.match(await said(`${app.url}/users/9`, { headers: as('bob') }), /^404 /);
  assert.match(await send(app, { text: 1 }), /^400 .*body\.text: expected string, got number/);
  assert.match(await send(app, { text: 'hi' }, 9), /^404 .*no such user/);

  const bob = connect(t, app, 'token-of-bob');
  await event(bob, 'connect');
  const [message, announcement] = [event(bob, 'message'), event(bob, 'announcement')];
  assert.equal(await send(app, { text: 'hi' }), '204 ');
  assert.deepEqual(await message, ['ada', 'hi']);
  const announce = (name, text) =>
    said(`${app.url}/admin/announce`, { method: 'POST', headers: as(name), body: new URLSearchParams({ text }) });
  assert.equal(await announce('bob', 'mine'), '403 <p>bob is no administrator</p>');
  assert.match(await announce('ada', 'x'.repeat(5000)), /^413 /);
  assert.equal(await announce('ada', '<b>'), '200 <p>Announced: &lt;b&gt;</p>');
  assert.deepEqual(await announcement, ['<b>']);
  assert.equal(await said(`${app.url}/admin/other`, { headers: as('ada') }), '404 <p>There is no page /other</p>');
});

describe('a web node and three socket nodes', () => {
  async function fleet(t) {
    const first = await freePorts(8);
    const member = (i) => ({ GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${first + i}`, GOSSAMER_CLUSTER_JOIN: `127.0.0.1:${first}` });
    const web = await start({ ROLE: 'web', ...member(0) });
    const nodes = await Promise.all([1, 2, 3].map((i) => start({
      ROLE: 'sockets', ...member(i), PORT: String(first + 4 + i), GOSSAMER_PUBLIC_URL: `http://127.0.0.1:${first + 4 + i}`,
      GOSSAMER_DRAIN_DELAY: i === 3 ? '600000' : '0',
    })));
    const [a, b, slow] = nodes;
    const running = new Set([web, a, b]);
    const stop = (node) => running.delete(node) && node.stop();
    t.after(async () => {
      process.kill(slow.pid, 'SIGKILL');
      await Promise.all([...running].map(stop));
    });
    for (const asked of [web, a]) await until(async () => (await burst(asked, 30)).size === 3, 'all nodes to be named');
    return { web, a, b, slow, stop };
  }
  const report_interval_ms = 500; // Each report of a node replaces what others have counted for it.
  /** Asks `count` times, and goes on until `least_ms` have passed. */
  async function burst(node, count, least_ms = 0) {
    const named = new Map();
    const end = Date.now() + least_ms;
    await Promise.all(Array.from({ length: 10 }, async () => {
      for (let i = 0; i < count / 10 || Date.now() < end; i++) {
        const { url } = await (await fetch(`${node.url}/assign`)).json();
        if (url) named.set(url, (named.get(url) ?? 0) + 1);
      }
    }));
    return named;
  }

  it('spreads a burst evenly, and never names a node that drains', async (t) => {
    const { web, a, b, slow } = await fleet(t);
    const { headers } = await fetch(`${a.url}/assign`, { headers: { origin: 'https://page.example' } });
    assert.deepEqual([headers.get('access-control-allow-origin'), headers.get('cache-control')], ['*', 'no-store']);
    const named = await burst(a, 1000, 6 * report_interval_ms);
    const share = [...named.values()].reduce((sum, one) => sum + one) / 3;
    for (const { url } of [a, b, slow]) assert.ok(Math.abs(named.get(url) - share) <= share / 5, JSON.stringify([...named]));

    process.kill(slow.pid, 'SIGTERM');
    for (const asked of [slow, web, a]) {
      await until(async () => !(await burst(asked, 30, 3 * report_interval_ms)).has(slow.url), 'the drain to be known');
      assert.deepEqual([...(await burst(asked, 300, 3 * report_interval_ms)).keys()].sort(), [a.url, b.url].sort());
    }
  });

  it('emits from the web node to clients, which ask again when their node stops', async (t) => {
    const { web, a, b, slow, stop } = await fleet(t);
    await event(connect(t, web, 'token-of-bob'), 'connect_error');
    const open = () => connectAssigned(io, [`${web.url}/assign`], { auth: { token: 'token-of-bob' } });
    const clients = Array.from({ length: 11 }, open);
    t.after(() => { for (const { close } of clients) close(); });
    async function allHear(text) {
      const deaf = new Set(clients);
      for (const one of clients) one.socket.on('message', (from, heard) => heard === text && deaf.delete(one));
      await until(async () => await send(web, { text }) && deaf.size === 0, () => `${deaf.size} clients to hear ${text}`);
    }
    const used = () => [...new Set(clients.map(({ socket }) => socket.io.uri))];
    let leaving;
    await until(async () => {
      clients.push(open());
      await allHear('before');
      leaving = [a, b].find(({ url }) => used().includes(url));
      return leaving !== undefined;
    }, 'a client on a node that can stop');
    await stop(leaving);
    await until(() => !used().includes(leaving.url), 'the clients to ask again');
    await allHear('after');
    assert.ok(used().every((url) => [a.url, b.url, slow.url].includes(url)));
  });
});
