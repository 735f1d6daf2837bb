// Official clients behind balancers that behave as those of clouds do. They are the shipped HAProxy files with other lines.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { after, before, it } from 'node:test';
import { oldReleases, releases } from '../clients/lib/deps.mjs';
import { ask } from '../clients/lib/nodes.mjs';
import { event, patience_ms, unique, until, within } from '../clients/lib/server.mjs';
import { files, startBalanced, startShipped } from '../clients/lib/shipped.mjs';

let nodes;
before(async () => { nodes = await startBalanced(); });
after(async () => { for (const node of nodes ?? []) await node.stop(); });

/** Calls `use` with default clients of each release, which never reconnect. Then all must get a broadcast. */
async function behind(file, changes, use) {
  const balancer = await startShipped(file, nodes, { changes });
  const options = { forceNew: true, reconnection: false };
  const clients = [...releases, ...oldReleases].flatMap(({ io }) => [io(balancer.http, options), io(balancer.http, options)]);
  try {
    await Promise.all(clients.map((client) => event(client, 'connect')));
    await use(clients, balancer);
    const room = unique('room');
    for (const client of clients) await ask(client, 'join', room);
    const heard = clients.map((client) => event(client, 'news'));
    await ask(clients[0], 'op-emit', { to: [room] }, 'news', ['x'.repeat(100_000)]);
    for (const [text] of await Promise.all(heard)) assert.equal(text.length, 100_000);
    for (const { svname, stot } of await balancer.servers()) assert.ok(stot > 0, `${svname} got no connection`);
  } finally {
    for (const client of clients) client.disconnect();
    await balancer.close();
  }
}

const transports = (clients) => [...new Set(clients.map((client) => client.io.engine.transport.name))];
const plainTcp = [' send-proxy-v2\n', '\n'];
const noUpgrade = ['\nbackend gossamer\n', '\nbackend gossamer\n  http-request del-header Upgrade\n'];

it('clients stay on polling without Upgrade', () => behind(files.haproxy, [noUpgrade], async (clients, { http }) => {
  const direct = releases[0].io(http, { transports: ['websocket'], forceNew: true, reconnection: false });
  await event(direct, 'connect_error').finally(() => direct.disconnect());
  assert.deepEqual(transports(clients), ['polling']);
}));

it('clients upgrade behind a TCP balancer without stickiness', () => behind(files.haproxyTcp, [plainTcp], async (clients) => {
  await until(() => transports(clients).join() === 'websocket', 'the upgrades');
}));

// The nodes ping each 1.5 s.
const idle = [['timeout client 80s', 'timeout client 6s'], ['timeout server 80s', 'timeout server 6s']];
it('pings prevent an idle timeout', () => behind(files.haproxyTcp, [plainTcp, ...idle], async (clients, { port }) => {
  const polling = releases[0].io(`http://127.0.0.1:${port}`, { transports: ['polling'], forceNew: true, reconnection: false });
  clients.push(polling);
  await event(polling, 'connect');
  for (let round = 0; round < 2; round++) { // twice as long as the balancer leaves a silent connection open
    const silent = net.connect(port, '127.0.0.1').resume();
    silent.write('GET /none HTTP/1.1\r\nHost: a\r\n\r\n'); // the node would keep it for 75 s
    await within(patience_ms, once(silent, 'close'), 'the idle timeout');
  }
  assert.ok(clients.every((client) => client.connected));
}));
