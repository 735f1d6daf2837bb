// The ways to a real Redis: TLS, several addresses, failovers, sentinels, and Redis that ends or cuts us off.
import { Emitter } from '@socket.io/redis-emitter';
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { describe, it } from 'node:test';
import tls from 'node:tls';
import { createClient } from 'redis';
import { ask } from '../clients/lib/nodes.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { emit, hears, logs, run, scene } from './lib.mjs';
import { until } from './redis.mjs';

const fine = { code: 0, errors: '' };
const restricted = (url) => url.replace('//', '//gossamer:secret@'); // the user that docs/redis.md recommends

function certificateFor(s, name) {
  const [key, cert] = [s.file(`${name}.key`), s.file(`${name}.pem`)];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2',
    '-subj', `/CN=${name}`,
    '-addext', `subjectAltName=DNS:${name}`, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  return { key, cert };
}

async function redisWithTls(s, { key, cert }, clients = 'no') {
  const port = await freePorts(1);
  const redis = await s.redis(['--tls-port', String(port), '--tls-cert-file', cert, '--tls-key-file', key, '--tls-ca-cert-file',
    cert,
    '--tls-auth-clients', clients]);
  return Object.assign(redis, { tlsPort: port });
}

/** Events pass in both directions between this Redis and a client of the server. */
async function passes(s, server, redis, size = 1) {
  await redis.heardBy(1);
  const client = await s.client(server);
  new Emitter(redis.client).emit('in', 'x'.repeat(size));
  await hears(client, 'in');
  assert.equal(client.heard[0][1].length, size);
  await redis.listening('socket.io#*', async (there) => {
    await ask(client, 'op-emit', {}, 'out', ['x'.repeat(size)]);
    await until(() => there.some(([, payload]) => payload.length > size && payload.includes('out')), server.errors);
  });
}

async function refuses(url, pattern, more = []) {
  const { code, errors } = await emit(url, more);
  assert.notEqual(code, 0);
  assert.match(errors, pattern);
}

describe('TLS', () => {
  it('carries large events, with a CA file or the system\'s authorities', scene(async (s) => {
    const { cert, key } = certificateFor(s, 'localhost');
    const redis = await redisWithTls(s, { cert, key });
    const url = restricted(`rediss://localhost:${redis.tlsPort}`);
    writeFileSync(s.file('saved.pem'), `\ufeff${readFileSync(cert, 'utf8').replaceAll('\n', '\r\n')}\r\n`);
    await passes(s, await s.server(url, { REDIS_CA_FILE: s.file('saved.pem') }), redis, 900_000);
    assert.deepEqual(await emit(url, ['--redis-ca-file', cert]), fine);
    assert.deepEqual(await emit(`${url}?ssl_ca_certs=${cert}`), fine);
    assert.deepEqual(await run(process.env.EMITTER_BIN, [], { REDIS_URL: url, SSL_CERT_FILE: cert }), fine);
    await refuses(url, /certificate is not trusted/);
    await refuses(url, /the CA file .*missing: No such file/, ['--redis-ca-file', s.file('missing')]);
    await refuses(`redis://127.0.0.1:${redis.tlsPort}`, /rediss:\/\//);
  }));

  it('sends the name, and no password to a trusted certificate of another name', scene(async (s) => {
    const { cert, key } = certificateFor(s, 'other.example');
    const [names, received] = [[], []];
    const impostor = tls.createServer({ cert: readFileSync(cert), key: readFileSync(key),
      SNICallback: (name, done) => { names.push(name); done(); } },
      (socket) => socket.on('data', (data) => received.push(data)).on('error', () => {}));
    await once(impostor.listen(0, '127.0.0.1'), 'listening');
    s.atEnd(() => impostor.close());
    const { port } = impostor.address();
    await logs(await s.server(`rediss://:hunter2@localhost:${port}`, { REDIS_CA_FILE: cert }),
      /certificate is not for the name localhost/);
    await refuses(`rediss://:hunter2@127.0.0.1:${port}`, /certificate is not for the name 127\.0\.0\.1/,
      ['--redis-ca-file', cert]);
    assert.deepEqual([...new Set(names)], ['localhost']);
    assert.deepEqual(received, []);
  }));

  it('presents a client certificate, and verifies the name that the URL asks for', scene(async (s) => {
    const { cert, key } = certificateFor(s, 'redis.example');
    const redis = await redisWithTls(s, { cert, key }, 'yes');
    const url = `rediss://127.0.0.1:${redis.tlsPort}?servername=redis.example&ssl_ca_certs=${cert}`;
    await passes(s, await s.server(`${url}&ssl_certfile=${cert}&ssl_keyfile=${key}`), redis);
    await refuses(url, /certificate required|closed the connection/);
  }));
});

describe('a name', () => {
  it('is tried at each of its addresses', scene(async (s) => {
    const redis = await s.redis();
    writeFileSync(s.file('hosts'), '::1 redis.test\n127.0.0.2 redis.test\n127.0.0.1 redis.test\n');
    const server = await s.server(`valkey://redis.test:${redis.port}?family=0&maxRetries=3\n`, { CARES_HOSTS: s.file('hosts') });
    await passes(s, server, redis);
    await logs(server, /parameters of the URL have no effect: maxRetries$/m);
  }));

  it('is resolved again when its server becomes a replica', scene(async (s) => {
    const [first, second] = [await s.redis(), await s.redis()];
    const toSecond = net.createServer((from) => {
      const onward = net.connect(second.port, '127.0.0.1');
      from.pipe(onward).on('error', () => from.destroy()).pipe(from).on('error', () => onward.destroy());
    });
    await once(toSecond.listen(first.port, '127.0.0.2'), 'listening');
    s.atEnd(() => toSecond.close());
    writeFileSync(s.file('hosts'), '127.0.0.1 redis.test\n');
    const server = await s.server(restricted(`redis://redis.test:${first.port}`), { CARES_HOSTS: s.file('hosts') });
    await logs(server, /connected to 127\.0\.0\.1/);
    await first.client.sendCommand(['REPLICAOF', '127.0.0.1', String(second.port)]);
    await logs(server, /has become a replica[^]*is a replica, and the URL leads to no primary/);
    await refuses(first.url, /it is a replica/, ['--redis-key', 'nobody']);
    writeFileSync(s.file('hosts'), '127.0.0.2 redis.test\n');
    await passes(s, server, second);
  }));
});

describe('sentinels', () => {
  async function sentinelOf(s, primary, password) {
    const port = await freePorts(1);
    const file = s.file(`sentinel-${port}.conf`);
    const login = password ? `requirepass ${password}\n` : '';
    writeFileSync(file, `port ${port}\nbind 127.0.0.1\n${login}sentinel monitor main 127.0.0.1 ${primary.port} 1\n`);
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'redis-server', file, '--sentinel'], { stdio: 'ignore' });
    const client = createClient({ url: `redis://127.0.0.1:${port}`, password, socket: { reconnectStrategy: 50 } })
      .on('error', () => {});
    s.atEnd(() => client.disconnect().finally(() => child.kill('SIGKILL')));
    return { port, client: await client.connect() };
  }

  it('get their own password, and are asked again while the old primary lives', scene(async (s) => {
    const [first, second] = [await s.redis(), await s.redis()];
    const sentinel = await sentinelOf(s, first, 'other');
    const url = restricted(`redis+sentinel://127.0.0.1:${await freePorts(1)},127.0.0.1:${sentinel.port}/main`);
    const server = await s.server(`${url}?sentinel_password=other`);
    await passes(s, server, first);
    assert.deepEqual(await emit(`${url}?sentinel_password=other`), fine);
    await refuses(url, /sentinel 127\.0\.0\.1:\d+: WRONGPASS/);
    await refuses(`redis://:other@127.0.0.1:${sentinel.port}`, /it is a sentinel/);
    await sentinel.client.sendCommand(['SENTINEL', 'REMOVE', 'main']);
    await sentinel.client.sendCommand(['SENTINEL', 'MONITOR', 'main', '127.0.0.1', String(second.port), '1']);
    await passes(s, server, second);
    await logs(server, /the primary is now/);
  }));

  it('get the primary\'s password only if they ask for one', scene(async (s) => {
    const redis = await s.redis();
    await s.server(redis.url);
    await redis.heardBy(1);
    await redis.client.configSet('requirepass', 'shared');
    for (const password of ['shared', undefined]) {
      assert.deepEqual(await emit(`redis+sentinel://:shared@127.0.0.1:${(await sentinelOf(s, redis, password)).port}/main`),
        fine);
    }
  }));
});

describe('Redis', () => {
  it('that cuts the subscriber off is explained', scene(async (s) => {
    const redis = await s.redis(['--client-output-buffer-limit', 'pubsub 100kb 0 0']);
    const server = await s.server(restricted(redis.url));
    await logs(server, /redis: connected/);
    new Emitter(redis.client).emit('large', 'x'.repeat(1_000_000));
    await logs(server, /client-output-buffer-limit[^]*redis: connected/);
    await redis.stop();
    await logs(server, /connected[^]*connected[^]*redis: away/);
    assert.equal(server.errors().match(/client-output-buffer-limit/g).length, 1);
  }));

  it('Cluster is recognised without INFO', scene(async (s) => {
    const redis = await s.redis(['--cluster-enabled', 'yes', '--cluster-port', String(await freePorts(1))]);
    await redis.client.sendCommand(['ACL', 'SETUSER', 'gossamer', '-info']);
    await logs(await s.server(restricted(redis.url)), /Redis Cluster is not supported/);
    await refuses(restricted(redis.url), /Redis Cluster is not supported/);
  }));

  it('that closes a Unix socket during a message does not kill the emitter', scene(async (s) => {
    const closing = net.createServer((socket) => socket.on('data', (data) => {
      if (data.includes('PUBLISH')) socket.destroy();
      else socket.write(data.includes('PING') ? '+PONG\r\n' : '-ERR unknown command\r\n');
    }));
    await once(closing.listen(s.file('redis.sock')), 'listening');
    s.atEnd(() => closing.close());
    const rooms = Array.from({ length: 8 }, (_, i) => ['--to',
      String(i).repeat(100_000) + 'x']).flat(); // more than the socket holds
    const { code, errors } = await emit(`unix://${s.file('redis.sock')}`, rooms);
    assert.equal(code, 1);
    assert.match(errors, /closed the connection/);
  }));

  it('that is away makes requests incomplete only if it had Node servers', scene(async (s) => {
    const redis = await s.redis();
    const [lonely, server] = [await s.server(redis.url, { REDIS_KEY: 'lonely' }), await s.server(redis.url)];
    await s.node(redis.url);
    await redis.heardBy(2);
    const answers = async (client) => ask(client, 'sse', 'sse-ping', ['x'], true);
    const [alone, mixed] = [await s.client(lonely), await s.client(server)];
    await until(async () => (await answers(mixed)).responses.length === 1, 'the Node server');
    await redis.stop();
    for (const one of [lonely, server]) await logs(one, /redis: away/);
    assert.equal((await answers(alone)).ok, true);
    assert.equal((await answers(mixed)).ok, false);
    assert.equal((await ask(mixed, 'op-emit-ack', { to: ['nobody'], timeout: 15_000 }, 'who', [])).ok, false);
    await redis.start();
    await until(async () => (await answers(mixed)).responses.length === 1, 'the Node server again');
    await until(async () => (await answers(mixed)).ok, 'a complete answer');
  }));
});
