// trusted_proxies, proxy_protocol and drain_delay, behind the balancers of deploy/. A balancer connects from 127.0.0.1, and
// clients from other addresses of 127.0.0.0/8.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { oldReleases, releases } from './lib/deps.mjs';
import { ask } from './lib/nodes.mjs';
import { freePorts } from './lib/ports.mjs';
import { patience_ms, startServer, until, within } from './lib/server.mjs';
import { files, startBalanced, startShipped } from './lib/shipped.mjs';

const proxy = '127.0.0.1';
const client = '127.5.0.7';
const edge = '127.9.0.3'; // a trusted proxy in front of the balancer
const trusted = `${proxy},127.9.0.0/16`;
const forged = { 'X-Forwarded-For': '127.66.0.6', 'X-Forwarded-Proto': 'https' };

const folder = mkdtempSync(path.join(tmpdir(), 'gossamer-proxies-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
execFileSync(fileURLToPath(new URL('../../deploy/cluster/make-certs.sh', import.meta.url)), [folder, 'host,127.0.0.1']);
const read = (name) => readFileSync(path.join(folder, name), 'utf8');
const ca = read('authorities.pem');
const pem = path.join(folder, 'both.pem');
writeFileSync(pem, read('host.pem') + read('host.key'));

const started = []; // every server, for its log
async function startOne(env = {}) {
  started.push(await startServer('matrix', { ...env, LOG: 'debug' }));
  return started.at(-1);
}
async function startThree(env) {
  started.push(...await startBalanced({ ...env, LOG: 'debug' }));
  return started.slice(-3);
}
const stopAll = (nodes = []) => Promise.all(nodes.map((node) => node.stop()));

/** Starts a balancer that ends with the test. */
async function balancerFor(t, ...args) {
  const balancer = await startShipped(...args);
  t.after(() => balancer.close());
  return balancer;
}

const connected = (socket) => within(patience_ms, new Promise((resolve, reject) => {
  socket.on('connect', resolve).on('connect_error', reject);
}), 'connect');

/** The address in the handshake of `socket`. The app does not tell it, but a node logs it when it refuses a packet. */
async function addressOf(socket) {
  const refusals = (server) => [...server.errors().matchAll(/client refused address=(\S*) reason/g)];
  for (const server of started) server.forgetErrors();
  socket.io.engine.write('no packet');
  await until(() => started.flatMap(refusals).length > 0, 'the log line of a refused packet');
  return started.flatMap(refusals)[0][1];
}

/** What the app sees of a client at `localAddress`. */
async function seenOver(transport, url, localAddress, extraHeaders = {}, release = releases[0]) {
  const agent = url.startsWith('https:') ? new https.Agent({ localAddress, ca }) : new http.Agent({ localAddress });
  const socket = release.io(url, { agent, ca, extraHeaders, transports: [transport], forceNew: true, reconnection: false });
  try {
    await connected(socket);
    const { secure } = await ask(socket, 'handshake', []);
    return { address: await addressOf(socket), secure };
  } finally {
    socket.disconnect();
  }
}

async function assertSeen(expected, url, from, headers) {
  for (const transport of ['websocket', 'polling']) {
    assert.deepEqual({ transport, ...await seenOver(transport, url, from, headers) }, { transport, ...expected });
  }
}

/** Sends `preface` and a request from `localAddress`. Returns all that arrives until the connection ends. */
async function exchange(port, localAddress, preface, target = '/socket.io/?EIO=4&transport=polling') {
  const socket = net.connect({ port, host: '127.0.0.1', localAddress });
  let answer = '';
  socket.on('data', (chunk) => { answer += chunk; }).on('error', () => {}); // a reset is an end too
  socket.write(`${preface}GET ${target} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`, 'latin1');
  await within(patience_ms, new Promise((resolve) => { socket.once('close', resolve); }), 'the end of the connection');
  return answer;
}

describe('without trusted_proxies', () => {
  let server;
  before(async () => { server = await startOne(); });
  after(() => server?.stop());

  it('the client is the balancer', async (t) => {
    const balancer = await balancerFor(t, files.roundRobin, [server, server, server], { pem });
    await assertSeen({ address: proxy, secure: false }, balancer.https, client);
  });

  it('proxy_protocol refuses the start', async () => {
    await assert.rejects(startServer('matrix', { PROXY_PROTOCOL: '1' }), /an exit with 1 .*trusted_proxies/s);
  });
});

describe('trusted_proxies', () => {
  let nodes;
  before(async () => { nodes = await startThree({ TRUSTED_PROXIES: trusted }); });
  after(() => stopAll(nodes));

  it('ignores the headers of a client that connects directly', async () => {
    await assertSeen({ address: client, secure: false }, nodes[0].http, client, forged);
  });

  for (const file of [files.bySession, files.roundRobin, files.ipHash, files.haproxyBySession, files.haproxy]) {
    describe(`behind ${file}`, () => {
      let balancer;
      before(async () => { balancer = await startShipped(file, nodes, { pem }); });
      after(() => balancer?.close());

      it('gives the address of the client', () => assertSeen({ address: client, secure: false }, balancer.http, client));

      it('knows that the balancer has ended TLS', () => assertSeen({ address: client, secure: true }, balancer.https, client));

      it('ignores forged headers', async () => {
        await assertSeen({ address: client, secure: false }, balancer.http, client, forged);
        await assertSeen({ address: client, secure: false }, balancer.http, client, { 'X-Forwarded-For': `127.66.0.6, ${edge}` });
        await assertSeen({ address: client, secure: true }, balancer.https, client, { 'X-Forwarded-Proto': 'http' });
      });

      it('skips a trusted hop, and nothing beyond the client', async () => {
        await assertSeen({ address: client, secure: false }, balancer.http, edge, { 'X-Forwarded-For': `127.66.0.6, ${client}` });
      });

      it('stops at an entry that is no address', async () => {
        await assertSeen({ address: edge, secure: false }, balancer.http, edge, { 'X-Forwarded-For': `${client}, unknown` });
      });
    });
  }
});

describe('proxy_protocol', () => {
  const sender = '127.0.0.2'; // the clients that wait for the cluster to form connect from 127.0.0.1, and send no header
  const env = { TRUSTED_PROXIES: sender, PROXY_PROTOCOL: '1' };
  const source = ['default-server ', `default-server source ${sender} `];
  const v1 = 'PROXY TCP4 127.66.0.6 127.0.0.1 40000 443\r\n';
  const v2 = '\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x7f\x42\0\x06\x7f\0\0\x01\x9c\x40\x01\xbb'; // the same addresses
  let nodes;
  before(async () => { nodes = await startThree(env); });
  after(() => stopAll(nodes));

  for (const [version, changes] of [['v2', []], ['v1', [['send-proxy-v2', 'send-proxy']]]]) {
    it(`${version} gives the address of the client, whatever its headers say`, async (t) => {
      const balancer = await balancerFor(t, files.haproxyTcp, nodes, { changes: [source, ...changes] });
      await assertSeen({ address: client, secure: false }, balancer.http, client);
      await assertSeen({ address: client, secure: false }, balancer.http, client, forged);
      assert.equal((await seenOver('polling', balancer.http, client, {}, oldReleases[0])).address, client);
      for (const own of [v1, v2]) assert.match(await exchange(balancer.port, client, own), /^HTTP\/1.1 400/, 'a second header');
    });
  }

  it('v2 says that the balancer has ended TLS', async (t) => {
    const bind = ['\n  default_backend', ` ssl crt ${pem}\n  default_backend`];
    const changes = [source, bind, ['send-proxy-v2', 'send-proxy-v2-ssl']];
    const balancer = await balancerFor(t, files.haproxyTcp, nodes, { changes });
    await assertSeen({ address: client, secure: true }, `https://127.0.0.1:${balancer.port}`, client);
  });

  it('v2 comes before our TLS', async (t) => {
    const opsPort = await freePorts(1);
    const server = await startOne({ ...env, TLS_CERT: pem, OPS_PORT: String(opsPort) });
    t.after(() => server.stop());
    const balancer = await balancerFor(t, files.haproxyTcp, Array(3).fill({ port: server.port, opsPort }), { changes: [source] });
    await assertSeen({ address: client, secure: true }, `https://127.0.0.1:${balancer.port}`, client);
    await assertSeen({ address: client, secure: true }, `https://127.0.0.1:${server.port}`, client);
  });

  it("takes the header of HAProxy's check of the clients' port", async (t) => {
    const changes = [source, ['GET /readyz', 'GET /engine.io/?EIO=4&transport=polling'], ['rise 2', 'rise 2 check-send-proxy']];
    // The start waits until all checks have passed.
    await balancerFor(t, files.haproxyTcp, nodes.map(({ port }) => ({ port, opsPort: port })), { changes });
  });

  it('closes a connection of a trusted proxy that has no header', async () => {
    assert.equal(await exchange(nodes[0].port, sender, ''), '');
    const line = `without a PROXY header closed peer=${sender}`;
    await until(() => nodes[0].errors().includes(line), () => `a log line: ${nodes[0].errors()}`);
  });

  it('serves other peers directly, and refuses their headers', async () => {
    await assertSeen({ address: client, secure: false }, nodes[0].http, client, forged);
    for (const header of [v1, v2]) {
      assert.match(await exchange(nodes[0].port, sender, header), /^HTTP\/1.1 200/);
      assert.match(await exchange(nodes[0].port, client, header), /^HTTP\/1.1 400/);
    }
  });

  it("passes health checks with and without a header on the operators' port", async () => {
    for (const from of [sender, client]) {
      for (const header of ['', v1, v2]) {
        assert.match(await exchange(nodes[0].opsPort, from, header, '/readyz'), /^HTTP\/1.1 200/);
      }
    }
  });
});

it('drain_delay: no new connection fails behind HAProxy while a node stops', async (t) => {
  const delay_ms = 4000 * Number(process.env.TEST_SLOWNESS ?? 1); // the checks take up to 2 s
  const nodes = await startBalanced({}, { DRAIN_DELAY: String(delay_ms) });
  const [leaving, ...others] = nodes;
  t.after(() => stopAll(others));
  const balancer = await balancerFor(t, files.haproxy, nodes);
  const status = async (route) => (await fetch(`http://127.0.0.1:${leaving.opsPort}${route}`)).status;

  const visits = [];
  const visit = async (url) => {
    const socket = releases[0].io(url, { transports: ['websocket'], forceNew: true, reconnection: false });
    await connected(socket);
    const { instance } = await ask(socket, 'whoami');
    socket.disconnect();
    return instance;
  };
  const keepVisiting = (holds, what) => until(async () => {
    visits.push(await visit(balancer.http));
    return holds();
  }, what);

  process.kill(leaving.pid, 'SIGTERM');
  await keepVisiting(async () => await status('/readyz') === 503, '503 from /readyz');
  await keepVisiting(async () => (await balancer.servers())[0].status === 'DOWN', 'HAProxy takes the node out');
  assert.ok(visits.includes('a'), 'the node has served clients while it was unready');
  assert.equal(await status('/healthz'), 200);
  assert.equal(await visit(leaving.http), 'a');
  await keepVisiting(() => !leaving.alive(), 'the end of the node');

  // A retry would hide a refused connection from the client.
  for (const { svname, econ, eresp, wretr, wredis } of await balancer.servers()) {
    assert.deepEqual({ svname, econ, eresp, wretr, wredis }, { svname, econ: '0', eresp: '0', wretr: '0', wredis: '0' });
  }
  assert.deepEqual(await leaving.ended, { code: 0, signal: null });
});
