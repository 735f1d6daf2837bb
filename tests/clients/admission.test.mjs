// Admission limits of the gossamer program (GOSSAMER_BIN). No case depends on the machine being fast.
import assert from 'node:assert/strict';
import net from 'node:net';
import { describe, it } from 'node:test';
import { formed } from '../lib/launcher.mjs';
import { releases } from './lib/deps.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, patience_ms, startProgram, until, within } from './lib/server.mjs';
import { Polling, Wire, refusal } from './lib/wire.mjs';

async function start(t, ...flags) {
  const ops = await freePorts(1);
  const server = await startProgram([process.env.GOSSAMER_BIN, '--listen', '127.0.0.1:0', '--ops-listen', `127.0.0.1:${ops}`,
    '--lanes', '2', '--log-level', 'warn', ...flags]);
  t.after(() => server.stop());
  const metric = async (name) => {
    const lines = (await (await fetch(`http://127.0.0.1:${ops}/metrics`)).text()).split('\n');
    return Number(lines.find((line) => line.startsWith(`${name} `)).split(' ').at(-1));
  };
  return { ...server, metric, opsPort: ops, ws: `ws://127.0.0.1:${server.port}/socket.io/?EIO=4&transport=websocket` };
}

async function connect(t, server, more = {}) {
  const socket = releases[0].io(server.url, { forceNew: true, reconnection: false, ...more });
  t.after(() => socket.disconnect());
  await event(socket, 'connect');
  return socket;
}

async function handshake(server, from) {
  const headers = { origin: server.url, ...from && { 'x-forwarded-for': from } };
  const answer = await fetch(`${server.url}/socket.io/?EIO=4&transport=polling`, { headers });
  await answer.text();
  return answer;
}

describe('connections_per_address_max', () => {
  it('refuses a handshake before it has a session, until another one ends', async (t) => {
    const server = await start(t, '--connections-per-address-max', '2', '--cors-origins', '*');
    const upgrading = await connect(t, server);
    await until(() => upgrading.io.engine.transport.name === 'websocket', 'the upgrade');
    await connect(t, server, { transports: ['polling'] });
    const refused = await handshake(server);
    assert.equal(refused.status, 429);
    assert.deepEqual(['retry-after', 'access-control-allow-origin'].map((name) => refused.headers.get(name)), ['5', '*']);
    assert.equal((await refusal(server.ws)).status, 429);
    assert.equal(await server.metric('gossamer_handshakes_total{result="ok"}'), 2);
    assert.equal(await server.metric('gossamer_address_refusals_total{limit="connections"}'), 2);
    upgrading.disconnect();
    await until(async () => (await handshake(server)).status === 200, 'a free place');
  });

  it('counts the clients of a trusted proxy, and no handshake that fails', async (t) => {
    const server = await start(t, '--connections-per-address-max', '1', '--trusted-proxies', '127.0.0.1');
    const old = await fetch(`${server.url}/socket.io/?EIO=3&transport=polling`, { headers: { 'x-forwarded-for': '192.0.2.1' } });
    assert.equal(old.status, 400);
    const statuses = [];
    for (const from of ['192.0.2.1', '192.0.2.2', '10.1.1.1, 192.0.2.1', '2001:db8::1', '2001:db8::2', '2001:db8:0:1::1']) {
      statuses.push((await handshake(server, from)).status);
    }
    assert.deepEqual(statuses, [200, 200, 429, 200, 429, 200]);
    const many = await Promise.all(Array.from({ length: 20 }, (_, i) =>
      Wire.open(server.ws, { headers: { 'x-forwarded-for': `2001:db8:${i + 1}::1` } })));
    await Promise.all(many.map((wire) => wire.close()));
    await until(async () => await server.metric('gossamer_addresses') === 4, 'their addresses to be forgotten');
  });

  for (const proxied of [false, true]) {
    it(`closes TCP connections beyond what its clients need${proxied ? ', behind the PROXY protocol' : ''}`, async (t) => {
      const server = await start(t, '--connections-per-address-max', '1', '--headers-timeout', '300000',
        ...proxied ? ['--trusted-proxies', '127.0.0.1', '--proxy-protocol=true'] : []);
      const all = Array.from({ length: 30 }, () => net.connect(server.port, '127.0.0.1').on('error', () => {}).resume());
      if (proxied) for (const one of all) one.write('PROXY TCP4 192.0.2.1 192.0.2.2 1000 80\r\n');
      await until(() => all.filter((one) => one.destroyed).length === 30 - 9, 'the surplus to be closed');
      assert.equal(await server.metric('gossamer_address_refusals_total{limit="tcp"}'), 21);
      for (const one of all) one.destroy();
      await until(async () => await server.metric('gossamer_addresses') === 0, 'the address to be forgotten');
    });
  }
});

it('handshakes_per_second_max refuses a flood, and no other address', async (t) => {
  const server = await start(t, '--handshakes-per-second-max', '2', '--trusted-proxies', '127.0.0.1');
  const begun = performance.now();
  const answers = await Promise.all(Array.from({ length: 200 }, () => handshake(server, '192.0.2.1')));
  const refused = answers.filter((one) => one.status === 429);
  const accepted = answers.length - refused.length;
  assert.ok(accepted >= 2 && accepted <= 2 + 2 * (performance.now() - begun) / 1000, `${accepted} were accepted`);
  assert.deepEqual([...new Set(refused.map((one) => one.headers.get('retry-after')))], ['1']);
  assert.equal(await server.metric('gossamer_address_refusals_total{limit="handshakes"}'), refused.length);
  assert.equal((await handshake(server, '192.0.2.2')).status, 200);
  await until(async () => (await handshake(server, '192.0.2.1')).status === 200, 'the rate to allow one more');
});

describe('events_per_second_max', { concurrency: true }, () => {
  const [rate, count] = [200, 600];
  const flags = ['--events-per-second-max', String(rate), '--ping-interval', '300'];
  const numbers = Array.from({ length: count }, (_, i) => i);
  const assertSlow = (begun) => assert.ok(performance.now() - begun >= 1000 * (count - rate) / rate - 50, 'it was read too fast');

  for (const transports of [['websocket'], ['polling'], ['polling', 'websocket']]) {
    it(`reads ${transports.join(' then ')} more slowly, and loses nothing`, async (t) => {
      const server = await start(t, ...flags);
      const socket = await connect(t, server, { transports });
      const acked = [];
      const begun = performance.now();
      const acks = numbers.map((i) => socket.emitWithAck('join', 'x').then(() => acked.push(i)));
      await within(patience_ms, Promise.all(acks), 'the acks');
      assertSlow(begun);
      assert.deepEqual(acked, numbers);
      assert.ok(await server.metric('gossamer_throttles_total') > 0);
    });
  }

  it('answers polls and keeps pinging while a POST waits', async (t) => {
    const server = await start(t, '--events-per-second-max', '1', '--ping-interval', '300');
    const session = await Polling.open(server.url, '/socket.io/');
    const posting = new AbortController();
    const body = ['40', ...Array.from({ length: 1000 }, (_, i) => `42${i}["join","x"]`)].join('\x1e');
    const posted = fetch(session.url, { method: 'POST', body, signal: posting.signal }).then(() => 'answered', () => 'waiting');
    const packets = [];
    await until(async () => {
      packets.push(...(await session.poll()).split('\x1e'));
      return packets.filter((one) => one === '2').length >= 2 && packets.some((one) => one.startsWith('431['));
    }, () => `two pings and two acks, in ${packets}`);
    posting.abort();
    assert.equal(await posted, 'waiting');
    await until(async () => await server.metric('gossamer_sessions_closed_total{reason="post_aborted"}') === 1, 'the end');
  });

  it('ends the session of a polling client that is silent behind its POST', async (t) => {
    const server = await start(t, '--events-per-second-max', '1', '--ping-interval', '2000', '--ping-timeout', '2000');
    const session = await Polling.open(server.url, '/socket.io/');
    await session.post(['40', ...Array(1000).fill('42["join","x"]')].join('\x1e'));
    assert.equal(await server.metric('gossamer_sessions_closed_total{reason="ping_timeout"}'), 1);
  });

  it('ends the session of a client that has gone, whatever it has sent', async (t) => {
    const server = await start(t, '--events-per-second-max', '1', '--ping-interval', '300');
    const wire = await Wire.open(server.ws);
    wire.send('40');
    for (let i = 0; i < 1000; i++) wire.send('42["join","x"]');
    await until(async () => await server.metric('gossamer_throttles_total') > 0, 'the first wait');
    await wire.close();
    await until(async () => await server.metric('gossamer_sessions{transport="websocket"}') === 0, 'the end of the session');
  });

  it('slows a WebSocket that another node relays', async (t) => {
    const first = await freePorts(2);
    const [a, b] = await Promise.all([0, 1].map((i) =>
      start(t, ...flags, '--cluster-listen', `127.0.0.1:${first + i}`, '--cluster-join', `127.0.0.1:${first}`)));
    await formed([a, b]);
    const session = await Polling.open(a.url, '/socket.io/');
    const wire = await Wire.open(`${b.ws}&sid=${session.open.sid}`);
    t.after(() => wire.close());
    wire.send('2probe');
    assert.equal(await wire.next(), '3probe');
    const begun = performance.now();
    for (const packet of ['5', '40', ...numbers.map((i) => `42${i}["join","x"]`)]) wire.send(packet);
    for (const i of numbers) {
      let packet = await wire.next();
      while (!packet.startsWith('43')) packet = await wire.next();
      assert.ok(packet.startsWith(`43${i}[`), packet);
    }
    assertSlow(begun);
  });
});
