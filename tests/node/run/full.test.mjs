// The worker, its child and the primary at their limit of open files.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import { test } from 'node:test';
import { io } from 'socket.io-client';
import { until } from '../../lib/launcher.mjs';
import { childrenOf } from '../project.mjs';
import { Site, acceptorsOf, ask, source } from './lib.mjs';

const limit = 256;
/** No client gets the highest 64 descriptors. A process may have a few files open for a moment. */
const openMax = limit - 64 + 4;
const launcher = ['prlimit', `--nofile=${limit}`];
const openCount = (pid) => fs.readdirSync(`/proc/${pid}/fd`).length;
const assertReserve = (pid) => assert.ok(openCount(pid) <= openMax, `${openCount(pid)} descriptors`);
const opensFile = (client) => ask(client, 'require("fs").readFileSync(__filename).length > 0');
const answers = (site) => fetch(site.url, { signal: AbortSignal.timeout(5000) }).then(({ ok }) => ok, () => false);

async function limitedSite(t) {
  const site = await new Site(t).run(['app.cjs'], { launcher });
  t.after(() => site.app.end('SIGTERM'));
  return site;
}

/** Connects clients one after the other, and returns them when each is connected or refused. */
async function crowd(site, transport) {
  const clients = [];
  while (clients.length < limit) {
    const client = io(site.url, { transports: [transport], forceNew: true, reconnection: false });
    site.t.after(() => client.close());
    await new Promise((resolve) => { client.on('connect', resolve).on('connect_error', resolve).on('disconnect', resolve); });
    clients.push(client);
  }
  return clients;
}

/** Opens more connections than a process can hold, and waits until some are closed. `meanwhile` runs before that wait. */
async function silentConnections(site, meanwhile = () => {}) {
  const { port } = new URL(site.url);
  const sockets = Array.from({ length: limit + 50 }, () => net.connect(port, '127.0.0.1').on('error', () => {}));
  const close = () => sockets.forEach((socket) => socket.destroy());
  site.t.after(close);
  await meanwhile(sockets);
  await until(() => sockets.filter(({ destroyed }) => destroyed).length >= sockets.length - openMax, 'the refusals');
  return close;
}

for (const transport of ['websocket', 'polling']) {
  test(`a full worker refuses further ${transport} clients, and serves the others`, async (t) => {
    const site = await limitedSite(t);
    const clients = await crowd(site, transport);
    const served = clients.filter(({ connected }) => connected);
    assert.ok(served.length > 64 && served.length < limit, `${served.length} clients`);
    for (const pid of [...site.workers, ...childrenOf(site.workers[0])]) assertReserve(pid);
    for (const client of served.slice(0, 20)) assert.ok(await opensFile(client));
    assert.ok(await answers(site));
  });
}

test('silent connections leave a worker its last descriptors', async (t) => {
  const site = await limitedSite(t);
  const client = await site.connect();
  const close = await silentConnections(site);
  assert.ok(await opensFile(client));
  close();
  await until(() => answers(site), 'an answer');
});

test('a worker gets connections again after its application has used up the descriptors', async (t) => {
  const site = await limitedSite(t);
  const client = await site.connect();
  await ask(client, `server.closeIdleConnections(); globalThis.files = [];
    try { for (let i = 0; i < ${limit}; i++) files.push(require('fs').openSync('/dev/null')); } catch {}`);
  assert.equal(await answers(site), false);
  await ask(client, 'files.forEach((fd) => require("fs").closeSync(fd))');
  await until(() => answers(site), 'an answer');
});

test('the primary can replace a worker for which too many connections wait', async (t) => {
  const site = await limitedSite(t);
  const worker = await site.hang();
  // From a reload on, the primary accepts until the lone worker takes the port again.
  site.write('process.exit(1)');
  assert.match(await site.reload(), /^1 /);
  site.write(source(2));
  const close = await silentConnections(site);
  assertReserve(site.app.pid);
  const reloaded = site.reload();
  await until(() => childrenOf(site.app.pid).some((pid) => pid !== worker), 'a new worker');
  close();
  process.kill(worker, 'SIGKILL');
  assert.match(await reloaded, /^0 /);
});

test('the primary keeps its reserve when a reload gives it the connections that wait for a lone worker', async (t) => {
  const site = await limitedSite(t);
  await until(() => acceptorsOf(site).join() === site.workers.join(), 'the loan of the port');
  const worker = await site.hang();
  site.write(`const timer = setInterval(() => {
    if (!require('node:fs').existsSync('go')) return;
    clearInterval(timer);
    ${source(2)}
  }, 50);`);
  let reloaded;
  const close = await silentConnections(site, async (sockets) => {
    await until(() => sockets.every(({ connecting }) => !connecting), 'the connections');
    reloaded = site.reload();
  });
  assertReserve(site.app.pid);
  close();
  process.kill(worker, 'SIGKILL');
  fs.writeFileSync(`${site.folder}/go`, '');
  assert.match(await reloaded, /^0 /);
});
