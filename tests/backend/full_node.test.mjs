// More users come than a node's limit of open files allows. The node refuses the surplus at once, and everything else goes on.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import path from 'node:path';
import { runToExit } from '../lib/launcher.mjs';
import { event, never_ms, until } from '../clients/lib/server.mjs';
import { api, heard, outcome, scene, secrets, sign } from './lib.mjs';

const options = { join_rooms: 'chat:*', headers_timeout: never_ms };
/** Of the 128 spare descriptors, clients get none of the upper half. */
const spare = 128;
const openCount = (node) => fs.readdirSync(`/proc/${node.pid}/fd`).length;

async function limitedNode(stage, limit, more = {}) {
  const { program } = stage;
  stage.program = stage.file('limited', `#!/bin/sh\nulimit -n ${limit} && exec '${program}'\n`);
  fs.chmodSync(stage.program, 0o700);
  const node = await stage.start({ ...options, ...more });
  stage.program = program;
  return node;
}

/** Lets `count` users come, ten at a time, and returns those that get in. */
async function crowd(stage, node, count, clientOptions = {}) {
  const clients = [];
  async function come(_, i) {
    const client = stage.open(node, { token: await sign({ sub: `user ${clients.length + i}` }) }, clientOptions);
    await new Promise((resolve) => { client.on('connect', resolve).on('connect_error', resolve).on('disconnect', resolve); });
    return client;
  }
  while (clients.length < count) clients.push(...await Promise.all(Array.from({ length: 10 }, come)));
  assert.ok(!clients.some(({ refusal }) => refusal?.message === 'timeout'), 'a client has waited in the backlog');
  return clients.filter(({ connected }) => connected);
}

/** Returns the status of a request on a new connection. */
async function statusOf(url, requestOptions = {}, body = undefined) {
  const request = (url.startsWith('https') ? https : http).request(url, { agent: false, ...requestOptions });
  const [answer] = await event(request.end(body), 'response');
  return answer.resume().statusCode;
}

for (const limit of [256, 2560]) {
  scene(`a node with ${limit} files keeps its clients, links, hooks, store and probes`, async (stage) => {
    const backend = await stage.backend('disconnect');
    const more = { ...backend.options, public_probes: true, store: `sqlite:${stage.folder}/store.db`, history_rooms: 'chat:*' };
    const full = await limitedNode(stage, limit, more);
    const poller = await stage.connect(full, { sub: 'poller' }, { transports: ['polling'] });
    const served = await crowd(stage, full, limit);
    const first_spare = limit - Math.max(limit / 16, spare);
    assert.ok(served.length > first_spare - 64 && served.length < first_spare, `${served.length} clients`);
    assert.ok(openCount(full) < limit - spare / 2, `${openCount(full)} descriptors`);
    assert.match(full.log, /connections are used up: refusing new ones/);

    for (const port of [full.port, full.opsPort]) {
      for (const route of ['healthz', 'readyz']) assert.equal(await statusOf(`http://127.0.0.1:${port}/${route}`), 200);
    }
    assert.equal(await outcome(poller, 'gossamer:join', 'chat:1'), true);
    assert.equal((await api(full, 'publish', { room: 'chat:1', event: 'said' })).status, 200);
    const roomy = await stage.start(more);
    await heard(roomy, [poller, ...served]);
    const members = runToExit([stage.program, 'members'], { GOSSAMER_CLUSTER_CONTROL_DIR: stage.folder });
    assert.equal(members.status, 0, members.stderr);

    for (const client of served.splice(0, 20)) client.disconnect();
    await until(() => backend.of('disconnect').length === 20, 'the hooks');
    await until(async () => (await crowd(stage, full, 10)).length > 0, 'room for new users');
    assert.ok([poller, ...served].every(({ connected }) => connected));
    assert.equal(await full.metric('accept_pauses_total'), 0);
  });
}

for (const kind of ['users', 'anonymous clients']) {
  scene(`polling ${kind} keep their places while a crowd waits outside`, async (stage) => {
    const full = await limitedNode(stage, 256, { auth_anonymous: true });
    const pollers = [];
    for (let i = 0; i < 20; i++) {
      pollers.push(await stage.connect(full, kind === 'users' && { sub: `poller ${i}` }, { transports: ['polling'] }));
    }
    const anonymous = kind === 'users' ? {} : { auth: {} };
    const served = await crowd(stage, full, 120, anonymous);
    for (let round = 0; round < 10; round++) {
      const [, newcomers] = await Promise.all([heard(full, [...pollers, ...served]), crowd(stage, full, 20, anonymous)]);
      served.push(...newcomers);
    }
    assert.ok([...pollers, ...served].every(({ connected }) => connected));
  });
}

scene('a full node with TLS refuses handshakes, and answers its backend', async (stage) => {
  const { certificate } = stage.secureServer();
  const full = await limitedNode(stage, 256, { tls_cert: certificate, tls_key: path.join(stage.folder, 'key.pem') });
  const secure = { url: full.url.replace('http', 'https') };
  const ca = fs.readFileSync(certificate);
  const served = await crowd(stage, secure, 256, { ca });
  assert.equal(await statusOf(`${secure.url}/socket.io/?EIO=4&transport=polling`, { ca }), 503);
  const headers = { authorization: `Bearer ${secrets.api}` };
  assert.equal(await statusOf(`${secure.url}/api/v1/emit`, { ca, method: 'POST', headers }, '{"all":true,"event":"news"}'), 200);
  assert.ok(served.length > 64);
  await until(() => served.every(({ events }) => events.some(([name]) => name === 'news')), 'the event');
});

scene('silent connections of many addresses take no descriptor that the node needs', async (stage) => {
  const full = await limitedNode(stage, 256);
  const early = await stage.connect(full, { sub: 'early' });
  const sockets = Array.from({ length: 300 }, (_, i) =>
    net.connect({ host: '127.0.0.1', port: full.port, localAddress: `127.0.0.${10 + i % 30}` }).on('error', () => {}).resume());
  stage.after(() => sockets.forEach((socket) => socket.destroy()));
  await until(() => sockets.filter(({ destroyed }) => !destroyed).length < 256 - spare, 'the end of the surplus connections');
  assert.equal(await statusOf(`http://127.0.0.1:${full.opsPort}/healthz`), 200);
  await heard(full, [early]);
  assert.equal(await full.metric('accept_pauses_total'), 0);
});
