// The files of deploy/ that route by the session's id, in front of each of gossamer's uses: no kind of client is relayed.
//
// SERVER_BIN is the conformance program, and GOSSAMER_PROGRAM the `gossamer` program.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launch } from '../browser/browser.mjs';
import { Process, metric, temporaryFolder } from '../lib/launcher.mjs';
import { subjects, token } from './lib/balancer_subjects.mjs';
import { oldReleases, releases } from './lib/deps.mjs';
import { ask } from './lib/nodes.mjs';
import { event, patience_ms, until, within } from './lib/server.mjs';
import { files, startShipped } from './lib/shipped.mjs';

const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));

const folder = temporaryFolder();
execFileSync(pathOf('../../deploy/cluster/make-certs.sh'), [folder, 'host,127.0.0.1']);
const [authorities, pem] = [`${folder}/authorities.pem`, `${folder}/both.pem`];
const ca = readFileSync(authorities, 'utf8');
writeFileSync(pem, readFileSync(`${folder}/host.pem`, 'utf8') + readFileSync(`${folder}/host.key`, 'utf8'));

const handshake = '/socket.io/?EIO=4&transport=polling';
/** It is above the default thresholds of compression. */
const news = 'x'.repeat(5000);
const upgrading = { options: {}, transport: 'websocket' };
const polling = { options: { transports: ['polling'] }, transport: 'polling' };
const websocketFirst = { options: { transports: ['websocket', 'polling'], tryAllTransports: true }, transport: 'websocket' };
const kinds = [upgrading, polling, websocketFirst];
const plainTcp = [' send-proxy-v2\n', '\n'];

let browser;
before(async () => { browser = await launch(); });
after(() => browser?.close());

async function openSession(url, headers = {}) {
  const response = await fetch(url + handshake, { headers });
  return JSON.parse((await response.text()).slice(1)).sid;
}

async function post(url, sid, body) {
  const response = await fetch(`${url}${handshake}&sid=${sid}`, { method: 'POST', body });
  assert.equal(await response.text(), 'ok');
}

/**
 * Runs `action`, and returns how many requests and WebSockets the nodes have passed to each other meanwhile.
 * Each node finally forwards one more request. Once its metrics show that one, they also show all earlier ones.
 */
async function detoursOf(nodes, action) {
  const read = (name) => Promise.all(nodes.map(({ opsPort }) => metric(opsPort, `cluster_${name}_total`)));
  const growth = async (name, counts) => (await read(name)).map((count, i) => count - counts[i]);
  const sum = (counts) => counts.reduce((total, count) => total + count);
  const [requests, websockets] = [await read('forwarded_requests'), await read('relayed_websockets')];
  await action();
  for (const [i, node] of nodes.entries()) await post(node.http, await openSession(nodes.at(i - 1).http), '6');
  await until(async () => (await growth('forwarded_requests', requests)).every((count) => count > 0), 'new metrics');
  return {
    requests: sum(await growth('forwarded_requests', requests)) - nodes.length,
    websockets: sum(await growth('relayed_websockets', websockets)),
  };
}

/** Connects a client of each of these releases and kinds. Each makes a call on its final transport, and gets a broadcast. */
async function playInNode({ call, broadcast }, url, clientReleases, clientKinds) {
  const sockets = [];
  try {
    await Promise.all(clientReleases.flatMap(({ io }) => clientKinds.map(async ({ options, transport }) => {
      // Without forceNode, an old client takes Node's own WebSocket, which ignores `ca`.
      const tls = { ca, forceNode: true };
      const socket = io(url, { ...options, ...tls, auth: { token }, query: { token }, forceNew: true, reconnection: false });
      sockets.push(socket);
      await event(socket, 'connect');
      await until(() => socket.io.engine.transport.name === transport, `the transport ${transport}`);
      await ask(socket, ...call);
    })));
    const arrivals = sockets.map((socket) => event(socket, 'news'));
    await broadcast();
    for (const [text] of await Promise.all(arrivals)) assert.equal(text, news);
  } finally {
    for (const socket of sockets) socket.disconnect();
  }
}

async function playInPython({ call, broadcast }, url) {
  const command = ['/usr/bin/python3', '-B', pathOf('lib/balancer_client.py'), url, token, ...call];
  const client = new Process(command, { env: { REQUESTS_CA_BUNDLE: authorities, WEBSOCKET_CLIENT_CA_BUNDLE: authorities } });
  try {
    await client.says(/^connected/m);
    await broadcast();
    await client.says(new RegExp(['websocket', 'polling', 'websocket'].map((name) => `${name} ${news.length}\n`).join('')));
  } finally {
    await client.end();
  }
}

/** Chromium accepts gzip and brotli, and offers permessage-deflate. */
async function playInChromium({ call, broadcast }, url) {
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.setDefaultTimeout(patience_ms);
  try {
    await page.goto(`${url}/socket.io/`); // The refusal of this request is a page of the balancer's origin.
    await page.addScriptTag({ path: pathOf('node_modules/socket.io-client/dist/socket.io.js') });
    await within(patience_ms, page.evaluate(async (input) => {
      globalThis.reports = [];
      await Promise.all(input.kinds.map(async ({ options, transport }, i) => {
        const socket = globalThis.io({ ...options, auth: { token: input.token }, forceNew: true, reconnection: false });
        const { engine } = socket.io;
        socket.on('news', (text) => globalThis.reports.push([i, engine.transport.name, engine.transport.ws?.extensions, text]));
        if (engine.transport.name !== transport) await new Promise((resolve) => { engine.once('upgrade', resolve); });
        await socket.emitWithAck(...input.call);
      }));
    }, { kinds, token, call }), 'the clients in Chromium');
    await broadcast();
    await page.waitForFunction((count) => globalThis.reports.length === count, kinds.length);
    for (const [i, transport, extensions, text] of await page.evaluate(() => globalThis.reports)) {
      assert.deepEqual([transport, text], [kinds[i].transport, news]);
      if (transport === 'websocket') assert.match(extensions, /^permessage-deflate/);
    }
  } finally {
    await page.close();
  }
}

/** Polls with requests that all accept only this coding, until the broadcast has come in that coding. */
async function pollWith(coding, { broadcast }, url) {
  const headers = { 'accept-encoding': coding };
  const sid = await openSession(url, headers);
  const pollFor = async (text) => {
    let response;
    await until(async () => {
      response = await fetch(`${url}${handshake}&sid=${sid}`, { headers });
      const packets = (await response.text()).split('\x1e');
      if (packets.includes('2')) await post(url, sid, '3');
      return packets.some((packet) => packet.includes(text));
    }, 'a packet');
    return response;
  };
  await post(url, sid, `40${JSON.stringify({ token })}`);
  await pollFor('40{');
  await broadcast();
  assert.equal((await pollFor(news)).headers.get('content-encoding'), coding);
}

const plays = {
  'clients 4.x and 3.x': (cluster, url) => playInNode(cluster, url, releases, kinds),
  'clients 2.x and 1.x': (cluster, url) => playInNode(cluster, url, oldReleases, kinds),
  'Python clients': playInPython,
  'clients in Chromium': playInChromium,
};

for (const [name, subject] of Object.entries(subjects)) {
  describe(name, () => {
    let nodes;
    before(async () => { nodes = await subject.start(); });
    after(() => Promise.all((nodes ?? []).map((node) => node.stop())));
    const cluster = { call: subject.call, broadcast: () => subject.broadcast(nodes[0], news) };

    /** Each call has a new balancer, so that HAProxy must learn the nodes' tags from these clients. */
    async function detoursBehind(file, options, action) {
      const balancer = await startShipped(file, nodes, options);
      return detoursOf(nodes, () => action(balancer)).finally(() => balancer.close());
    }
    const assertDirect = async (...args) => assert.deepEqual(await detoursBehind(...args), { requests: 0, websockets: 0 });

    it("has the node's tag in the three characters at offset 16 of a session's id, where HAProxy reads it", async () => {
      const tags = await Promise.all(nodes.map(async (node) => {
        const ids = await Promise.all(Array.from({ length: 20 }, () => openSession(node.http)));
        return new Set(ids.map((id) => id.slice(16, 19)));
      }));
      assert.deepEqual(tags.map(({ size }) => size), [1, 1, 1]);
      assert.equal(new Set(tags.flatMap((tagsOfNode) => [...tagsOfNode])).size, nodes.length);
    });

    it(`relays clients behind ${files.roundRobin}, which shows that the counters work`, async () => {
      const { requests, websockets } = await detoursBehind(files.roundRobin, {},
        ({ http }) => playInNode(cluster, http, releases, Array(6).fill(upgrading)));
      assert.ok(requests > 0 && websockets > 0, `${requests} requests, ${websockets} WebSockets`);
    });

    it(`relays no client that begins with WebSocket behind ${files.haproxyTcp}`, () => assertDirect(files.haproxyTcp,
      { changes: [plainTcp] }, ({ http }) => playInNode(cluster, http, [releases[0]], Array(6).fill(websocketFirst))));

    it(`relays no client behind ${files.haproxyTcp} with stickiness by address`, () => assertDirect(files.haproxyTcp,
      { changes: [plainTcp, ['balance roundrobin', 'balance source\n  hash-type consistent']] },
      ({ http }) => playInNode(cluster, http, releases, kinds)));

    for (const file of [files.bySession, files.haproxyBySession]) {
      describe(`behind ${file}`, () => {
        for (const [clients, play] of Object.entries(plays)) {
          it(`relays no ${clients}, with or without TLS`, () => assertDirect(file, { pem }, async ({ http, https }) => {
            for (const url of [https, http]) await play(cluster, url);
          }));
        }

        for (const coding of subject.codings) {
          it(`forwards no poll whose answer has ${coding}`, () => assertDirect(file, {}, async ({ http }) => {
            for (let i = 0; i < 4; i++) await pollWith(coding, cluster, http);
          }));
        }

        it('forwards no request of a client that begins with WebSocket, and falls back to polling', () => {
          const refusal = file === files.bySession
            ? ['Upgrade $http_upgrade;', 'Upgrade "";'] : ['  balance ', '  http-request del-header Upgrade\n  balance '];
          return assertDirect(file, { changes: [refusal] },
            ({ http }) => playInNode(cluster, http, [releases[0]], Array(3).fill({ ...websocketFirst, transport: 'polling' })));
        });

        it('spreads the sessions of one address, and serves a session that has begun elsewhere', async (t) => {
          const balancer = await startShipped(file, nodes);
          t.after(() => balancer.close());
          for (const node of nodes) await post(balancer.http, await openSession(node.http), '6');
          const tags = new Set();
          await until(async () => tags.add((await openSession(balancer.http)).slice(-4, -1)).size === nodes.length, 'all nodes');
        });
      });
    }
  });
}
