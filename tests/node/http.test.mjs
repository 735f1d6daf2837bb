// The application's port: the hooks of Engine.IO, other WebSockets, HTTPS, and upgrades that fail.
import assert from 'node:assert/strict';
import https from 'node:https';
import net from 'node:net';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { WebSocket, WebSocketServer } from 'ws';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { Polling, Wire, exchange, refusal } from '../clients/lib/wire.mjs';
import { pem } from './certificate.mjs';
import { ask, connected, heardBy, isControl, itOnGossamer, serve, socketsOf, transports } from './harness.mjs';

const target = (transport) => `/socket.io/?EIO=4&transport=${transport}`;
const upgrade = ({ query = '', version = 13 } = {}) => [`GET ${target('websocket')}${query} HTTP/1.1`, 'Host: localhost',
  'Connection: keep-alive, Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==',
  `Sec-WebSocket-Version: ${version}`, '', ''].join('\r\n');
const badUpgrades = {
  'an unknown session': upgrade({ query: `&sid=${'a'.repeat(20)}` }),
  'a wrong version': upgrade({ version: 1 }),
  'no key': upgrade().replace('Sec-WebSocket-Key', 'Other'),
};

async function headersOfHandshake(url, transport) {
  if (transport === 'polling') return Object.fromEntries((await fetch(url + target(transport))).headers);
  return (await event(new WebSocket(url + target(transport)), 'upgrade'))[0].headers;
}

for (const transport of transports) {
  const only = { transports: [transport] };

  it(`engine middleware prepares socket.request, or refuses, over ${transport}`, async (t) => {
    const { io, port, connect, everywhere, allNotes } = await serve(t);
    await everywhere(({ io, notes }) => {
      io.engine.on('connection_error', ({ code, context }) => notes.push([code, context.name]));
      io.engine.use((request, response, next) => {
        request.user = request.headers['x-user'];
        setImmediate(next, request.user ? undefined : new Error('no user'));
      });
    });
    await assert.rejects(connect(only), { type: 'TransportError' });
    assert.deepEqual(await allNotes(), [[3, 'MIDDLEWARE_FAILURE']]);
    const { id } = await connect({ ...only, extraHeaders: { 'x-user': 'ada' }, query: { a: 'b' } });
    const { request, handshake: { address, query, secure }, conn } = io.sockets.sockets.get(id);
    assert.deepEqual([request.user, address, query.a, secure, conn.transport.name], ['ada', '127.0.0.1', 'b', false, transport]);
    assert.equal(request.socket.remoteAddress, '127.0.0.1');
    if (transport === 'websocket') assert.equal(request.socket.localPort, port);
  });

  it(`allowRequest decides before the child opens a session over ${transport}`, async (t) => {
    const allowRequest = (request, decide) => setImmediate(decide, 'no key', request.url.includes('key=right'));
    const { connect, handshakes, everywhere, allNotes } = await serve(t, { allowRequest });
    await everywhere(({ io, notes }) => {
      io.engine.on('connection_error', ({ code, context }) => notes.push([code, context.message]));
    });
    await assert.rejects(connect(only), { type: 'TransportError' });
    await connect({ ...only, query: { key: 'right' } });
    assert.deepEqual([await allNotes(), await handshakes()], [[[4, 'no key']], 1]);
  });

  it(`the headers of events and middleware reach the client over ${transport}`, async (t) => {
    const { io, url, handshakes } = await serve(t);
    io.engine.on('initial_headers', (headers) => { headers['x-initial'] = 'a'; });
    io.engine.on('headers', (headers) => { headers['x-each'] = 'b'; });
    io.engine.use((request, response, next) => {
      response.setHeader('x-middleware', 'c');
      next();
    });
    const headers = await headersOfHandshake(url, transport);
    assert.deepEqual([headers['x-initial'], headers['x-each'], headers['x-middleware']], ['a', 'b', 'c']);
    await until(handshakes, 'the handshake in the metrics');
  });

  it(`connection_error reports an unknown session and an old protocol over ${transport}`, async (t) => {
    const { url, front, connect, everywhere, allNotes } = await serve(t);
    await connect(only);
    await everywhere(({ io, notes }) => void io.engine.on('connection_error', ({ code }) => notes.push(code)));
    const request = transport === 'polling' ? fetch : refusal;
    assert.equal((await request(`${url}${target(transport)}&sid=${'a'.repeat(20)}`)).status, 400);
    const oldProtocol = url + target(transport).replace('EIO=4', 'EIO=3');
    // Engine.IO accepts this WebSocket and then writes its HTTP error into it, whereas gossamer refuses the upgrade.
    const isAccepted = isControl && transport === 'websocket';
    if (isAccepted) assert.match((await event(new WebSocket(oldProtocol), 'error'))[0].code, /^WS_ERR_/);
    else assert.equal((await request(oldProtocol)).status, 400);
    // In any cluster, a child refuses the WebSocket of an unknown session, and no event tells of it (docs/reference/node.md).
    const expected = front && transport === 'websocket' ? [5] : [1, 5];
    let codes;
    await until(async () => (codes = await allNotes()).length >= expected.length, () => `the codes ${expected}, not ${codes}`);
    assert.deepEqual(codes.sort(), expected);
  });
}

it('only the handshake has the cookie and the initial headers', async (t) => {
  const { url, handshakes, everywhere } = await serve(t, { cookie: { name: 'route', maxAge: 60, sameSite: 'strict' } });
  await everywhere(({ io }) => {
    io.engine.on('initial_headers', (headers) => { headers['x-initial'] = 'a'; });
    io.engine.on('headers', (headers) => { headers['x-each'] = 'b'; });
  });
  const session = await Polling.open(url, '/socket.io/');
  assert.equal(session.headers.get('set-cookie'), `route=${session.open.sid}; Max-Age=60; Path=/; HttpOnly; SameSite=Strict`);
  for (const { headers } of [await session.post('40'), await session.get()]) {
    assert.deepEqual(['set-cookie', 'x-initial', 'x-each'].map((name) => headers.get(name)), [null, null, 'b']);
  }
  await until(handshakes, 'the handshake in the metrics');
});

it('CORS allows only the origins of the application', async (t) => {
  const allowed = 'http://allowed.example';
  const { url, handshakes } = await serve(t, { cors: { origin: [allowed], credentials: true } });
  for (const [method, expected] of [['OPTIONS', 204], ['GET', 200]]) {
    for (const origin of [allowed, 'http://other.example']) {
      const { status, headers } = await fetch(url + target('polling'), { method, headers: { origin } });
      assert.deepEqual([status, headers.get('access-control-allow-origin')], [expected, origin === allowed ? origin : null]);
      assert.equal(headers.get('access-control-allow-credentials'), 'true');
      assert.match(headers.get('vary'), /Origin/);
    }
  }
  await until(handshakes, 'the handshakes in the metrics');
});

it('another WebSocket server shares the port', async (t) => {
  const { server, url, connect } = await serve(t);
  const other = new WebSocketServer({ noServer: true });
  server.on('upgrade', (request, socket, head) => {
    if (request.url !== '/feed') return;
    other.handleUpgrade(request, socket, head, (ws) => ws.on('message', (data) => ws.send(`${data}!`)));
  });
  const wire = await Wire.open(`${url}/feed`);
  t.after(() => wire.close());
  const socket = await connect();
  wire.send('hello');
  assert.deepEqual([await wire.next(), await ask(socket, 'echo', 1)], ['hello!', 1]);
});

it('HTTPS in Node carries polling, WebSockets and upgrades', async (t) => {
  const { io, connect } = await serve(t, {}, { server: https.createServer({ key: pem, cert: pem }), scheme: 'https' });
  const large = Buffer.alloc(500_000, 'abcdefg');
  for (const options of [{}, ...transports.map((transport) => ({ transports: [transport] }))]) {
    const socket = await connect({ ...options, ca: pem });
    const { secure, address } = io.sockets.sockets.get(socket.id).handshake;
    assert.deepEqual([secure, address], [true, '127.0.0.1']);
    assert.ok(large.equals(await ask(socket, 'echo', large)));
    io.emit('news');
    assert.deepEqual(await heardBy(socket), [['news']]);
    socket.io.engine.close();
    await until(() => io.engine.clientsCount === 0, 'the end of the session');
  }
});

for (const [fault, request] of Object.entries(badUpgrades)) {
  it(`the child takes no further request after an upgrade with ${fault}`, async (t) => {
    const { io, port, connect, handshakes } = await serve(t);
    const further = `GET ${target('polling')} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
    const pipelined = await exchange(port, request + further, { ms: patience_ms });
    let afterwards = '';
    const socket = net.connect(port, '127.0.0.1').on('error', () => {}).on('data', (part) => { afterwards += part; });
    t.after(() => { socket.destroy(); });
    socket.once('data', () => socket.write(further)).write(request);
    await until(() => socket.destroyed, 'the close by the server');
    for (const answer of [pipelined, afterwards]) assert.deepEqual(answer?.match(/HTTP\/1\.1 \d/g), ['HTTP/1.1 4']);
    await connect();
    assert.deepEqual([io.engine.clientsCount, await handshakes()], [1, 1]);
  });
}

it('good, refused and reset upgrades leave no descriptor in either process', async (t) => {
  const allowRequest = (request, decide) => setImmediate(decide, null, !request.url.includes('deny'));
  const { io, server, child, front, port, url, connect } = await serve(t, { allowRequest });
  const bystander = await connect({ transports: ['websocket'] });
  const descriptors = () => [process.pid, child, ...front?.pids ?? []].filter(Boolean).flatMap(socketsOf);
  const before = descriptors();
  for (let round = 0; round < 20; round++) {
    (await connected(t, url)).close();
    for (const request of [...Object.values(badUpgrades), upgrade({ query: '&deny' })]) {
      assert.match(await exchange(port, request, { ms: patience_ms }), /^HTTP\/1\.1 4/);
    }
    for (const step of [(socket) => event(socket, 'ready'), () => event(server, 'upgrade'), (socket) => event(socket, 'data')]) {
      const socket = net.connect(port, '127.0.0.1');
      socket.write(upgrade());
      await step(socket);
      await event(socket.resetAndDestroy(), 'close');
    }
  }
  const added = () => descriptors().filter((name) => !before.includes(name));
  const connections = promisify(server.getConnections).bind(server);
  // The front and its child may each open one lasting connection to the holder's child. A leak would add one in each round.
  await until(() => added().length <= (front ? 4 : 0), () => `the close of ${added()}`);
  await until(async () => io.engine.clientsCount === 1 && await connections() === 1, 'the end of all other sessions');
  assert.equal(await ask(bystander, 'echo', 1), 1);
});

it('after io.engine.close(), polling goes on, and WebSockets get 503 until the server listens again', async (t) => {
  const { url, connect, everywhere, front } = await serve(t);
  const closed = event(await connect({ transports: ['websocket'] }), 'disconnect');
  await everywhere(({ io }) => void io.engine.close());
  await closed;
  assert.equal((await refusal(url + target('websocket'))).status, 503);
  const poller = await connected(t, url, { transports: ['polling'] });
  for (const query of ['', `&sid=${poller.io.engine.id}`]) {
    assert.equal((await refusal(url + target('websocket') + query)).status, 503);
  }
  assert.equal(await ask(poller, 'echo', 1), 1);
  await within(patience_ms, everywhere(async ({ server }) => {
    const { port } = server.address();
    await new Promise((resolve) => {
      server.close(resolve);
      server.closeAllConnections();
    });
    await new Promise((resolve) => { server.listen(port, '127.0.0.1', resolve); });
  }), 'the restart');
  await front?.linked();
  assert.equal(await ask(await connected(t, url, { transports: ['websocket'] }), 'echo', 2), 2);
});

it('a client that sends a close packet over its WebSocket ends with "transport close"', async (t) => {
  const { io, url } = await serve(t);
  const opened = event(io.engine, 'connection');
  const wire = await Wire.open(url + target('websocket'));
  const [conn] = await opened;
  const closed = event(conn, 'close');
  await wire.next();
  wire.send('1');
  // Engine.IO ignores the packet, and waits for the end of the WebSocket. gossamer closes at once.
  if (isControl) {
    wire.send('40');
    assert.match(await wire.next(), /^40/);
    wire.close();
  }
  await wire.closed();
  assert.equal((await closed)[0], 'transport close');
});

itOnGossamer('a client that polls without reading leaves one response in Node', async (t) => {
  const { io, port, url, atPort } = await serve(t);
  const path = '/socket.io/?EIO=4&transport=polling';
  const { sid } = JSON.parse((await (await fetch(url + path)).text()).slice(1));
  await atPort(({ server, notes }) => void server.prependListener('request', (request, response) => notes.push(response)));
  for (let i = 0; i < 3; i++) {
    const socket = net.connect(port, '127.0.0.1').on('error', () => {}).pause();
    t.after(() => socket.destroy());
    socket.write(`GET ${path}&sid=${sid} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
    io.engine.clients[sid].send('x'.repeat(16e6));
    await until(() => atPort(({ notes }, i) => notes[i]?.writableEnded, i), 'the response');
  }
  assert.deepEqual(await atPort(({ notes }) => notes.map(({ req }) => req.socket.destroyed)), [true, true, false]);
});
