// Three nodes behind the HTTP balancers of deploy/, and behind an nginx that is configured in other ways, also badly.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { Connection } from './abuse/connection.mjs';
import { oldReleases, releases } from './lib/deps.mjs';
import { startNginx, ways } from './lib/nginx.mjs';
import { ask, startNodes } from './lib/nodes.mjs';
import { barrier, head } from './lib/pending.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, patience_ms, unique, until, within } from './lib/server.mjs';
import { files, readShipped, startBalanced, startShipped } from './lib/shipped.mjs';

let nodes;
before(async () => { nodes = await startBalanced(); });
after(async () => { for (const node of nodes ?? []) await node.stop(); });

const newest = releases[0];
const oldest = oldReleases.at(-1);

const shipped = [files.bySession, files.roundRobin, files.ipHash, files.haproxyBySession, files.haproxy];

async function startBalancer(way) {
  if (shipped.includes(way)) return startShipped(way, nodes);
  const port = await freePorts(1);
  return { http: `http://127.0.0.1:${port}`, ...await startNginx(port, nodes.map((node) => node.port), way) };
}

for (const way of [...shipped, ...Object.keys(ways)]) {
  describe(shipped.includes(way) ? `deploy/${way}` : `nginx with ${way}`, () => {
    let balancer;
    let url;
    before(async () => {
      balancer = await startBalancer(way);
      url = balancer.http;
    });
    after(() => balancer?.close());

    for (const [release, which] of [[newest, 'newest'], [oldest, 'oldest']]) {
      it(`serves the ${which} clients`, async () => {
        const sockets = Array.from({ length: 6 }, () => release.io(url, { forceNew: true, reconnection: false }));
        try {
          await Promise.all(sockets.map((socket) => event(socket, 'connect', 20_000)));
          const room = unique('room');
          for (const socket of sockets) await ask(socket, 'join', room);
          const heard = sockets.map((socket) => within(20_000, new Promise((resolve) => { socket.on('news', resolve); }), 'the broadcast'));
          sockets[0].emit('op-emit', { to: [room] }, 'news', ['x'.repeat(100_000)], () => {});
          for (const text of await Promise.all(heard)) assert.equal(text.length, 100_000);
          const transports = new Set(sockets.map((socket) => socket.io.engine.transport.name));
          if (way === 'no upgrades') assert.deepEqual([...transports], ['polling']);
        } finally {
          for (const socket of sockets) socket.disconnect();
        }
      });
    }

    it('serves clients that use only WebSockets', { skip: way === 'no upgrades' && 'there are none' }, async () => {
      const socket = newest.io(url, { transports: ['websocket'], forceNew: true, reconnection: false });
      await event(socket, 'connect', 20_000);
      assert.equal(await ask(socket, 'message-with-ack', 'x'), 'x');
      socket.disconnect();
    });

    if (shipped.includes(way)) {
      it('lets a client upgrade', async (t) => {
        const socket = newest.io(url, { forceNew: true, reconnection: false });
        t.after(() => socket.disconnect());
        await event(socket.io.engine, 'upgrade');
        assert.equal((await ask(socket, 'whoami')).transport, 'websocket');
      });

      it('passes a body of max_http_buffer_size, and no longer one', async () => {
        const path = `${url}/engine.io/?EIO=4&transport=polling`;
        const { sid } = JSON.parse((await (await fetch(path)).text()).slice(1));
        const size = defaultOf('max_http_buffer_size');
        assert.equal((await fetch(`${path}&sid=${sid}`, { method: 'POST', body: '4'.repeat(size) })).status, 200);
        // Only the head, because the refusal may close the connection in the middle of a body.
        const post = new Connection(balancer.port);
        await post.write(head('POST', `${path}&sid=${sid}`, `Content-Length: ${size + 1}`));
        assert.match(await post.lines.take(patience_ms), /^413/);
        post.destroy();
      });
    }
  });
}

/** The default of a numeric option. */
function defaultOf(option) {
  const page = readFileSync(new URL('../../docs/reference/options.md', import.meta.url), 'utf8');
  return Number(new RegExp(`^\\| \`${option}\` \\| \`(\\d+)\``, 'm').exec(page)[1]);
}

describe('the timeouts in deploy/', () => {
  const nginx = { silence: ['proxy_read_timeout'], idle: ['keepalive_timeout'] };
  const haproxy = { silence: ['timeout client', 'timeout server', 'timeout tunnel'], idle: ['timeout http-keep-alive'] };
  const settings = {
    [files.bySession]: nginx,
    [files.roundRobin]: nginx,
    [files.ipHash]: nginx,
    [files.haproxyBySession]: haproxy,
    [files.haproxy]: haproxy,
    [files.haproxyTcp]: { silence: ['timeout client', 'timeout server'], idle: [] },
  };
  for (const [file, { silence, idle }] of Object.entries(settings)) {
    it(`fit the defaults of the options: ${file}`, () => {
      const ms = (name) => 1000 * Number(new RegExp(`^ *${name} (\\d+)s`, 'm').exec(readShipped(file))?.[1]);
      for (const name of silence) assert.ok(ms(name) > defaultOf('ping_interval') + defaultOf('ping_timeout'), name);
      for (const name of idle) assert.ok(ms(name) < defaultOf('keep_alive_timeout'), name);
    });
  }
});

/** The node of a new session of a client at `localAddress`. */
async function nodeOf(url, localAddress, transports) {
  const socket = newest.io(url, { agent: new http.Agent({ localAddress }), transports, forceNew: true, reconnection: false });
  try {
    await event(socket, 'connect');
    return (await ask(socket, 'whoami')).instance;
  } finally {
    socket.disconnect();
  }
}

describe('the choice of a node', () => {
  for (const file of [files.roundRobin, files.haproxy]) {
    it(`${file} spreads the sessions of one address`, async (t) => {
      const balancer = await startShipped(file, nodes);
      t.after(() => balancer.close());
      const seen = await Promise.all(Array.from({ length: 6 }, () => nodeOf(balancer.http, '127.1.0.1', ['websocket'])));
      assert.deepEqual(new Set(seen), new Set('abc'));
    });
  }

  it(`${files.ipHash} keeps a client on one node, with its whole /24 network`, async (t) => {
    const balancer = await startShipped(files.ipHash, nodes);
    t.after(() => balancer.close());
    const used = new Set();
    for (let network = 0; network < 6; network++) {
      const visits = [[1, 'polling'], [1, 'websocket'], [1, 'websocket'], [2, 'websocket'], [203, 'polling']];
      const seen = await Promise.all(visits.map(([host, by]) => nodeOf(balancer.http, `127.1.${network}.${host}`, [by])));
      assert.equal(new Set(seen).size, 1, `the nodes of 127.1.${network}.0/24: ${seen}`);
      used.add(seen[0]);
    }
    assert.deepEqual(used, new Set('abc'));
  });
});

/** Stands for a node that dies after it has read a POST. It adds the body to `posts`. */
async function startDyingNode(t, posts) {
  const server = http.createServer((request, response) => {
    if (request.method !== 'POST') {
      response.end();
      return;
    }
    let body = '';
    request.on('data', (chunk) => { body += chunk; }).on('end', () => {
      posts.push(body);
      request.socket.destroy();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => { server.close(); server.closeAllConnections(); });
  return { port: server.address().port, opsPort: server.address().port };
}

for (const file of shipped) {
  it(`${file} never repeats a POST that it has sent`, async (t) => {
    const posts = [];
    const balancer = await startShipped(file, await Promise.all([1, 2, 3].map(() => startDyingNode(t, posts))));
    t.after(() => balancer.close());
    const lastAnswer = async (requests) => {
      const connection = new Connection(balancer.port);
      let answer;
      for (const request of requests) {
        await connection.write(request);
        answer = await connection.lines.take(patience_ms);
      }
      connection.destroy();
      return answer;
    };
    const post = (body) => head('POST', balancer.http, `Content-Length: ${body.length}`) + body;
    assert.match(await lastAnswer([post('on a new connection')]), /^502/);
    // HAProxy passes the close of a reused connection on, instead of answering.
    assert.match(await lastAnswer([...Array(3).fill(head('GET', balancer.http)), post('on a reused one')]), /^(502|close)/);
    assert.deepEqual(posts, ['on a new connection', 'on a reused one']);
  });
}

it('a client notices that a node has died with its messages, although nginx repeats the poll', async () => {
  const [owner, front] = await startNodes(2);
  const port = await freePorts(1);
  const nginx = await startNginx(port, [front.port, owner.port]);
  try {
    const path = '/socket.io/?EIO=4&transport=polling';
    const { sid } = JSON.parse((await (await fetch(owner.http + path)).text()).slice(1));
    const session = `${path}&sid=${sid}`;
    const post = (body) => fetch(owner.http + session, { method: 'POST', body });
    await post('40');
    const url = owner.http + session;
    // While a ping is unanswered, no other one can end the poll.
    await until(async () => (await (await fetch(url)).text()).split('\x1e').includes('2'), 'a ping');
    const poll = new Connection(port);
    await poll.write(head('GET', url, 'Connection: close'));
    // Follows the poll through nginx and the front. If it overtakes the poll, nothing is lost, which passes too.
    await barrier({ ports: [port, front.port] }, url);
    process.kill(front.pid, 'SIGSTOP');
    await post('421["message-with-ack","first"]');
    await post('422["message-with-ack","second"]');
    process.kill(front.pid, 'SIGKILL');
    assert.match(await poll.lines.take(patience_ms), /"code":1|first/);
  } finally {
    await nginx.close();
    await owner.stop();
  }
});
