// Stops and rolls of backend mode with default options. tests/deploy/ssh_test.py does the same with deploy/cluster.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { accepts } from '../clients/lib/nginx.mjs';
import { never_ms } from '../clients/lib/server.mjs';
import { files, startShipped } from '../clients/lib/shipped.mjs';
import { Fleet, formed, metric, until } from '../lib/launcher.mjs';
import { secret } from '../lib/stage.mjs';
import { api, comeBack, goAway, heard, ownConnection, scene, variables } from './lib.mjs';

const TRANSPORTS = [['polling', 'websocket'], ['websocket'], ['polling']];
const isOpen = ({ port }) => accepts({ port, host: '127.0.0.1' });
const connectUsers = (stage, entrance, length, options) => Promise.all(Array.from({ length }, (_, i) =>
  stage.connect(entrance, { sub: `${i}`, rooms: ['news'] }, { transports: TRANSPORTS[i % 3], reconnection: true, ...options })));

/** Three supervisors of one node each, which roll in place as they do between hosts, and the shipped nginx. */
async function hostsBehindNginx(stage, options, program = stage.program) {
  const hosts = [];
  for (let i = 0; i < 3; ++i) {
    const flags = [`--name=web${i}-`, '--roll-in-place', ...hosts.map((one) => `--cluster-join=127.0.0.1:${one.cluster_port}`)];
    const fleet = await Fleet.launch(1, flags, [program], { ...secret, ...variables({ lanes: 1, ...options }) });
    hosts.push(stage.own(fleet, { mayEnd: true }));
  }
  for (const host of hosts) host.peers = () => hosts.filter((one) => one !== host && one.alive()).flatMap(({ nodes }) => nodes);
  await hosts[0].formed();
  const nginx = await startShipped(files.bySession, hosts);
  stage.after(() => nginx.close());
  return { hosts, nginx: { url: nginx.http } };
}

/** Emits numbered events during `change`. No call may fail, and each client must get each event once and unchanged. */
async function assertNothingLost(entrance, clients, change) {
  const [sent, changing] = [[], change()];
  let isOver = false;
  changing.catch(() => {}).then(() => { isOver = true; });
  const connection = ownConnection(entrance);
  while (!isOver || clients.some((client) => !client.connected && client.active)) {
    assert.ok(sent.length < 10_000, 'the clients do not return');
    // A client takes a final string for its offset.
    const args = [sent.length, `text ${sent.length}`];
    assert.equal((await api(connection, 'emit', { to: ['news'], event: 'news', args })).status, 200);
    sent.push(['news', ...args]);
    await sleep(40);
  }
  connection.close();
  await changing;
  const newsOf = (client) => client.events.filter(([name]) => name === 'news');
  await until(() => clients.every((client) => !client.recovered || newsOf(client).length >= sent.length), 'the last event');
  // Calls that different nodes have accepted have no order.
  for (const client of clients) {
    assert.deepEqual(newsOf(client).toSorted((a, b) => a[1] - b[1]), sent, `violation: ${client.ends}`);
  }
  assert.ok(clients.some((client) => client.recovered));
  for (const client of clients) client.events.length = 0;
}

for (const [what, signal] of [['stops', 'SIGTERM'], ['rolls its only node', 'SIGHUP']]) {
  scene(`a host that ${what} closes its port, so no call and no client waits for its drain`, async (stage) => {
    const { hosts: [host], nginx } = await hostsBehindNginx(stage, { drain_time: never_ms });
    // These clients prolong the drain.
    const holders = await connectUsers(stage, host, 10, { transports: ['websocket'], reconnection: false });
    const [node] = host.pids();
    host.signal(signal);
    await until(async () => !await isOpen(host), 'the close of the port');
    for (let call = 0; call < 30; ++call) assert.equal((await api(nginx, 'count', { all: true })).status, 200);
    const late = await connectUsers(stage, nginx, 9);
    assert.deepEqual(host.pids(), [node]);
    for (const client of [...holders, ...late]) client.disconnect();
    if (signal === 'SIGTERM') return until(() => !host.alive(), 'the end of the supervisor');
    await host.says('all nodes were replaced');
    assert.equal((await api(host, 'count', { all: true })).status, 200);
  });
}

scene('a host opens its port again, although its node has left a process behind', async (stage) => {
  const script = `#!/bin/sh\n[ -z "$LISTEN_PID" ] || sleep 600 &\nexec '${stage.program}' "$@"\n`;
  const program = stage.file('program', script);
  fs.chmodSync(program, 0o700);
  const { hosts: [host] } = await hostsBehindNginx(stage, {}, program);
  await host.roll();
  assert.equal((await api(host, 'count', { all: true })).status, 200);
});

scene('JavaScript clients behind nginx miss nothing while hosts roll and stop', async (stage) => {
  const { hosts, nginx } = await hostsBehindNginx(stage, {});
  const clients = await connectUsers(stage, nginx, 18);
  await assertNothingLost(nginx, clients, async () => {
    await hosts[0].roll();
    await hosts[1].stop();
    await hosts[0].formed();
  });
});

for (const flags of [[], ['--roll-in-place']]) {
  const manner = flags.length > 0 ? 'in place' : 'with replacements';
  scene(`JavaScript clients of a shared port miss nothing in a roll ${manner}`, async (stage) => {
    const fleet = await stage.fleet(flags, variables({}));
    await assertNothingLost(fleet, await connectUsers(stage, fleet, 18), () => fleet.roll());
  });
}

/** Passes the first connection to `owner`, and the later ones to `front` while that accepts them. */
async function throughFront(stage, owner, front) {
  let count = 0;
  function pass(client, target) {
    const node = net.connect(target.port, '127.0.0.1');
    node.once('error', () => (target === front ? pass(client, owner) : client.destroy()));
    node.once('connect', () => {
      node.removeAllListeners('error').on('error', () => client.destroy());
      client.pipe(node).pipe(client);
    });
  }
  const proxy = net.createServer((client) => pass(client.on('error', () => {}), count++ === 0 ? owner : front))
    .listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  stage.after(() => proxy.close());
  return { url: `http://127.0.0.1:${proxy.address().port}` };
}

scene('quiet clients keep their sessions when the node stops that relays them', async (stage) => {
  const [owner, front] = await stage.nodesOf(2);
  const upgraded = await stage.connect(await throughFront(stage, owner, front), { sub: '1' }, { transports: TRANSPORTS[0] });
  const polling = await stage.connect(await throughFront(stage, owner, front), { sub: '2' }, { transports: ['polling'] });
  await until(() => upgraded.io.engine.transport.name === 'websocket', 'the upgrade');
  await front.stop();
  await until(() => !upgraded.connected, 'the close');
  await api(owner, 'emit', { all: true, event: 'missed' });
  assert.equal(await comeBack(owner, upgraded), true);
  assert.deepEqual(await heard(owner, [upgraded, polling]), [[['missed']], [['missed']]]);
  assert.deepEqual([upgraded.ends, polling.ends], [['transport close'], []]);
});

scene('a poll that follows its connection after the stop has begun is answered, and its session stays', async (stage) => {
  const [owner, front] = await stage.nodesOf(2);
  const path = '/socket.io/?EIO=4&transport=polling';
  const { sid } = JSON.parse((await (await fetch(owner.url + path)).text()).slice(1));
  const [fresh, used] = [net.connect(front.port, '127.0.0.1'), net.connect(front.port, '127.0.0.1')];
  used.write('GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(used, 'data');
  const stopped = front.stop();
  await once(used.resume(), 'end');
  fresh.write(`GET ${path}&sid=${sid} HTTP/1.1\r\nHost: x\r\n\r\n`);
  assert.match((await fresh.toArray()).join(''), /^HTTP\/1.1 200 [^]*\r\n\r\n6$/);
  await stopped;
  assert.equal(await (await fetch(`${owner.url}${path}&sid=${sid}`, { method: 'POST', body: '6' })).text(), 'ok');
});

scene('no event is stored in ordinary times, and only the marker of the last stop lets a client recover', async (stage) => {
  const [first, second, third] = await stage.nodesOf(3);
  const [dropped, deaf] = [await stage.connect(first, { sub: '1' }), await stage.connect(first, { sub: '2' })];
  await api(first, 'emit', { all: true, event: 'plain', args: [1] });
  assert.deepEqual((await heard(first, [dropped, deaf]))[0], [['plain', 1]]);
  assert.equal(await metric(first.opsPort, 'recovery_events'), 0);

  await first.stop();
  await until(() => !dropped.connected && !deaf.connected, 'the close');
  assert.deepEqual(dropped.events.map(([name]) => name), ['gossamer:moving']);
  assert.deepEqual([await comeBack(second, dropped), await comeBack(second, deaf)], [true, true]);
  await goAway(second, dropped);
  assert.equal(await comeBack(third, dropped), false);

  const oldMarker = deaf._lastOffset;
  await second.stop();
  await until(() => !deaf.connected, 'the close');
  deaf._lastOffset = oldMarker; // Its connection was dead, so it has not got the new one.
  assert.equal(await comeBack(third, deaf), false);
});

scene('a session that a stop has left keeps no room that it loses, and takes no place of its user', async (stage) => {
  const [leaving, staying] = await stage.nodesOf(2, { user_sockets_max: 1 });
  const removed = await stage.connect(leaving, { sub: '1', rooms: ['secret'] });
  await stage.connect(leaving, { sub: '2' });
  await leaving.stop();
  await formed([staying]);
  await api(staying, 'leave', { to: ['user:1'], rooms: ['secret'] });
  await api(staying, 'emit', { to: ['secret'], event: 'secret' });
  assert.equal(await comeBack(staying, removed), false);
  assert.deepEqual(await heard(staying, [removed]), [[]]);
  await stage.connect(staying, { sub: '2' }); // Clients of other languages do not recover.
});
