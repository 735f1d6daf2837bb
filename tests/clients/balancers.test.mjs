// Three nodes behind nginx, which gives each request to the next node and is configured well or badly.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Connection } from './abuse/connection.mjs';
import { oldReleases, releases } from './lib/deps.mjs';
import { documented, startNginx, ways } from './lib/nginx.mjs';
import { ask, startNodes } from './lib/nodes.mjs';
import { barrier, head } from './lib/pending.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, patience_ms, unique, until, within } from './lib/server.mjs';

let nodes;
before(async () => { nodes = await startNodes(3); });
after(async () => { for (const node of nodes ?? []) await node.stop(); });

const newest = releases[0];
const oldest = oldReleases.at(-1);

for (const [name, way] of [['as documented', documented], ...Object.keys(ways).map((one) => [`with ${one}`, one])]) {
  describe(`nginx ${name}`, () => {
    let nginx;
    let url;
    before(async () => {
      const port = await freePorts(1);
      nginx = await startNginx(port, nodes.map((node) => node.port), way);
      url = `http://127.0.0.1:${port}`;
    });
    after(() => nginx?.close());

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
