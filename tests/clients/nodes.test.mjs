// Clients on three nodes of one cluster: what Socket.IO does for all sockets, it does on all nodes.
import assert from 'node:assert/strict';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { after, afterEach, before, describe, it } from 'node:test';
import { startBalancer } from './lib/balancer.mjs';
import { ask, connect, joinsKnown, startNodes } from './lib/nodes.mjs';
import { poll } from './lib/poll.mjs';
import { unique } from './lib/server.mjs';

let nodes;
before(async () => { nodes = await startNodes(3); });
after(async () => { for (const node of nodes ?? []) await node.stop(); });

const open = new Set();
afterEach(() => {
  for (const socket of open) socket.disconnect();
  open.clear();
});

/** One client on each node, or more: client i is on node i % 3. All nodes know where the namespace has clients. */
async function clients(count = 3, nsp = '/') {
  const all = await Promise.all(Array.from({ length: count }, (_, i) => connect(nodes[i % 3], nsp)));
  for (const socket of all) {
    open.add(socket);
    socket.heard = [];
    socket.onAny((name, ...args) => { if (name !== 'auth') socket.heard.push([name, ...args]); });
  }
  await joinsKnown(all);
  return all;
}

/** Waits until `what()` is true: messages between nodes need a moment. */
async function until(what, saying = () => '') {
  await poll(what, () => `${what} ${saying()}`, { patience_ms: 20_000, pause_ms: 5, prefix: 'never true' });
}

/**
 * Each socket is told `last` by its own id from the node of `by`. What that node has sent before has then arrived, because
 * messages between two nodes keep their order.
 */
async function settled(by, sockets) {
  const last = unique('settled');
  for (const socket of sockets) await ask(by, 'op-emit', { to: [socket.id] }, last, []);
  await until(() => sockets.every((socket) => socket.heard.some(([name]) => name === last)), () => JSON.stringify(sockets.map((s) => s.heard)));
  for (const socket of sockets) socket.heard = socket.heard.filter(([name]) => name !== last);
}

/** Who has heard this event, as indices; each must have heard it once. */
function hearers(sockets, name) {
  return sockets.flatMap((socket, i) => socket.heard.filter(([heard]) => heard === name).map(() => i));
}

describe('three nodes', () => {
  it('broadcast to rooms and except rooms, the sender and ids', async () => {
    const all = await clients(6);
    const room = unique('room');
    const muted = unique('muted');
    for (const socket of all) await ask(socket, 'join', room);
    await ask(all[4], 'join', muted);
    await joinsKnown(all);
    await ask(all[1], 'op-emit', { from: 'socket', to: [room], except: [muted, all[5].id] }, 'news', [1, { a: 'ü' }]);
    await settled(all[1], all);
    assert.deepEqual(hearers(all, 'news'), [0, 2, 3]);
    assert.deepEqual(all[0].heard, [['news', 1, { a: 'ü' }]]);
    await ask(all[0], 'op-emit', { to: [room], local: true }, 'near', []);
    await settled(all[0], all);
    assert.deepEqual(hearers(all, 'near'), [0, 3]);
  });

  it('send binary attachments to other nodes', async () => {
    const all = await clients();
    await ask(all[0], 'op-emit', {}, 'binary', [Buffer.from([1, 2, 3]), 'x', Buffer.alloc(100_000, 7)]);
    await settled(all[0], all);
    for (const socket of all) {
      const [, small, text, large] = socket.heard.find(([name]) => name === 'binary');
      assert.deepEqual([...new Uint8Array(small)], [1, 2, 3]);
      assert.equal(text, 'x');
      assert.equal(Buffer.compare(Buffer.from(large), Buffer.alloc(100_000, 7)), 0);
    }
  });

  it('find, move and disconnect sockets of each other', async () => {
    const all = await clients();
    const room = unique('room');
    await ask(all[2], 'set-data', { name: 'zoe' });
    await ask(all[0], 'op-join', { to: all.map((socket) => socket.id) }, [room]);
    const found = await ask(all[0], 'op-fetch', { to: [room] });
    assert.deepEqual(found.map(({ id }) => id), all.map(({ id }) => id).sort());
    assert.deepEqual(found.find(({ id }) => id === all[2].id), { id: all[2].id, rooms: [room], data: { name: 'zoe' } });
    await ask(all[0], 'op-leave', { to: [all[1].id] }, [room]);
    assert.equal((await ask(all[0], 'op-fetch', { to: [room] })).length, 2);
    await ask(all[0], 'op-disconnect', { to: [room], except: [all[0].id] }, false);
    await until(() => !all[2].connected);
    assert.deepEqual([all[0].connected, all[1].connected], [true, true]);
  });

  it('collect acks from all nodes', async () => {
    const all = await clients();
    const room = unique('room');
    await ask(all[0], 'op-join', { to: all.map((socket) => socket.id) }, [room]);
    await joinsKnown(all);
    all.forEach((socket, i) => socket.on('question', (x, reply) => { if (i !== 2 || x === 1) reply(x * 10 + i); }));
    const whole = await ask(all[1], 'op-emit-ack', { to: [room], timeout: 20_000 }, 'question', [1]);
    assert.equal(whole.ok, true);
    assert.deepEqual(whole.responses.sort(), [10, 11, 12]);
    const part = await ask(all[1], 'op-emit-ack', { to: [room], timeout: 4000 }, 'question', [2]);
    assert.equal(part.ok, false);
    assert.deepEqual(part.responses.sort(), [20, 21]);
  });

  it('tell each other events of the program', async () => {
    const all = await clients();
    const word = unique('word');
    const { ok, responses } = await ask(all[1], 'sse', 'sse-ping', [word], true);
    assert.equal(ok, true);
    assert.deepEqual(responses.sort(), [`a:pong:${word}`, `c:pong:${word}`]);
    const logs = await Promise.all(all.map((socket) => ask(socket, 'sse-log')));
    assert.deepEqual(logs.map((log) => log.filter(([, x]) => x === word).length), [1, 0, 1]);
  });

  it('serve the requests of a session on any of them', async () => {
    const url = (i, more = '') => `${nodes[i].http}/socket.io/?EIO=4&transport=polling${more}`;
    const open = await (await fetch(url(0))).text();
    const sid = `&sid=${JSON.parse(open.slice(1)).sid}`;
    assert.equal(await (await fetch(url(1, sid), { method: 'POST', body: '40' })).text(), 'ok');
    assert.match(await (await fetch(url(2, sid))).text(), /^40{"sid"/);
    const unknown = await fetch(url(1, '&sid=aaaaaaaaaaaaaaaaaaaa'));
    assert.deepEqual([unknown.status, (await unknown.json()).code], [400, 1]);
    await until(() => nodes[1].errors().includes('a session of no member'), () => nodes[1].errors());
    assert.equal(await (await fetch(url(2, sid), { method: 'POST', body: '1' })).text(), 'ok');
    assert.equal((await fetch(url(1, sid))).status, 400);
  });

  it('send the last answers to a WebSocket that ends its side, also at another node', async () => {
    for (const node of [nodes[0], nodes[1]]) {
      const { sid } = JSON.parse((await (await fetch(`${nodes[0].http}/socket.io/?EIO=4&transport=polling`)).text()).slice(1));
      const url = `${nodes[0].http}/socket.io/?EIO=4&transport=polling&sid=${sid}`;
      await fetch(url, { method: 'POST', body: '40' });
      assert.match(await (await fetch(url)).text(), /^40{"sid"/);
      const socket = net.connect({ port: new URL(node.http).port, host: '127.0.0.1', allowHalfOpen: true });
      let heard = '';
      socket.on('data', (data) => { heard += data.toString('latin1'); });
      const frame = (text) => Buffer.concat([Buffer.from([0x81, 0x80 | text.length, 0, 0, 0, 0]), Buffer.from(text)]);
      socket.write(`GET /socket.io/?EIO=4&transport=websocket&sid=${sid} HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\n` +
        'Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n');
      await until(() => heard.includes('101 '), () => heard);
      socket.write(frame('2probe'));
      await until(() => heard.includes('3probe'), () => heard);
      socket.write(Buffer.concat([frame('5'), frame('420["whoami"]')]));
      await until(() => heard.includes('430['), () => heard);
      socket.end(frame('421["whoami"]'));
      await until(() => socket.destroyed || socket.readableEnded, () => heard);
      assert.match(heard, /431\[/);
    }
  });

  it('lose nothing when much goes to clients whose polls are elsewhere', async () => {
    const [sender] = await clients(1);
    const url = (node, sid) => `${node.http}/socket.io/?EIO=4&transport=polling${sid ? `&sid=${sid}` : ''}`;
    const post = (node, sid, body) => fetch(url(node, sid), { method: 'POST', body });
    const large = ['large', 'x'.repeat(300_000)];
    const heard = async (sid) => {
      for (;;) {
        const answer = await fetch(url(nodes[1], sid));
        const packets = (await answer.text()).split('\x1e');
        if (answer.status !== 200) return `${answer.status} ${packets}`;
        if (packets.includes('2')) await post(nodes[1], sid, '3');
        const event = packets.find((one) => one.startsWith('42["large"'));
        if (event) return event === `42${JSON.stringify(large)}` ? 'all' : `${event.length} characters`;
      }
    };
    const sids = await Promise.all(Array.from({ length: 130 }, async () => {
      const { sid } = JSON.parse((await (await fetch(url(nodes[0]))).text()).slice(1));
      await post(nodes[0], sid, '40');
      return sid;
    }));
    const all = sids.map(heard);
    await ask(sender, 'op-emit', {}, large[0], large.slice(1));
    assert.deepEqual(await Promise.all(all), sids.map(() => 'all'));
    await Promise.all(sids.map((sid) => post(nodes[0], sid, '1')));
  });

  it('keep the order of one sender over rooms, ids and namespaces', async () => {
    const all = await clients();
    const room = unique('room');
    await ask(all[0], 'op-join', { to: all.map((socket) => socket.id) }, [room]);
    const count = 3000;
    for (let i = 0; i < count; i++) {
      const to = [{ to: [room] }, { to: all.map((socket) => socket.id) }, {}][i % 3];
      all[0].emit('op-emit', to, 'n', [i], () => {});
    }
    await until(() => all.every((socket) => socket.heard.filter(([name]) => name === 'n').length >= count));
    const expected = Array.from({ length: count }, (_, i) => i);
    for (const socket of all) assert.deepEqual(socket.heard.filter(([name]) => name === 'n').map(([, i]) => i), expected);
  });
});

describe('behind a balancer without sticky sessions', () => {
  let balancer;
  let others; // whose program makes the ids of sessions
  let balancer_of_others;
  before(async () => {
    balancer = await startBalancer(nodes);
    others = await startNodes(3, 'matrix', { GENERATED_IDS: '1' });
    balancer_of_others = await startBalancer(others);
  });
  after(async () => {
    balancer.close();
    balancer_of_others?.close();
    for (const node of others ?? []) await node.stop();
  });

  it('serve clients whose ids the program made', async () => {
    const all = await Promise.all([0, 1, 2, 3, 4, 5].map(() => connect(balancer_of_others, '/', { transports: ['polling', 'websocket'] })));
    for (const socket of all) open.add(socket);
    const large = 'x'.repeat(200_000);
    for (const socket of all) assert.equal(await ask(socket, 'message-with-ack', large), large);
    await until(() => all.every((socket) => socket.io.engine.transport.name === 'websocket'), () => 'not upgraded');
    for (const socket of all) assert.equal(await ask(socket, 'message-with-ack', 1), 1);
  });

  for (const transports of [['polling'], ['polling', 'websocket'], ['websocket']]) {
    it(`serve clients with ${transports.join(' and ')}`, async () => {
      const all = await Promise.all([0, 1, 2, 3, 4, 5].map(async () => {
        const socket = await connect(balancer, '/', { transports });
        open.add(socket);
        socket.heard = [];
        socket.on('n', (i, data) => { socket.heard.push([i, data.length]); });
        return socket;
      }));
      const last = transports.at(-1);
      await until(() => all.every((socket) => socket.io.engine.transport.name === last), () => 'not upgraded');
      const room = unique('room');
      for (const socket of all) assert.ok((await ask(socket, 'join', room)).includes(room));
      const sizes = [1, 100_000, 10, 300_000, 0];
      for (const [i, size] of sizes.entries()) all[i % 2].emit('op-emit', { to: [room] }, 'n', [i, Buffer.alloc(size)], () => {});
      const expected = sizes.map((size, i) => [i, size]);
      const sorted = (socket) => [...socket.heard].sort((a, b) => a[0] - b[0]);
      await until(() => all.every((socket) => socket.heard.length === sizes.length), () => JSON.stringify(all.map(sorted)));
      for (const socket of all) assert.deepEqual(sorted(socket), expected);
      const gone = new Promise((resolve) => { all[0].on('disconnect', resolve); });
      all[0].emit('bye');
      assert.equal(await gone, 'io server disconnect');
    });
  }
});

describe('a node that stops answering', () => {
  it('gets what was sent during a short pause, and its death costs the others nothing', async () => {
    const three = await startNodes(3);
    const sockets = await Promise.all(three.map((node) => connect(node)));
    try {
      const room = unique('room');
      const heard = sockets.map((socket) => {
        const list = [];
        socket.on('n', (i) => list.push(i));
        return list;
      });
      for (const socket of sockets) await ask(socket, 'join', room);
      await joinsKnown(sockets);
      let last = -1;
      const say = async (count, pause) => {
        for (let i = 0; i < count; i++) {
          sockets[0].emit('op-emit', { to: [room] }, 'n', [++last], () => {});
          await sleep(pause);
        }
      };
      process.kill(three[2].pid, 'SIGSTOP');
      await say(20, 10);
      process.kill(three[2].pid, 'SIGCONT');
      await until(() => heard.every((list) => list.at(-1) === last), () => JSON.stringify(heard.map((list) => list.at(-1))));
      process.kill(three[2].pid, 'SIGKILL');
      await say(200, 5);
      await until(() => heard[0].at(-1) === last && heard[1].at(-1) === last);
      const all = Array.from({ length: last + 1 }, (_, i) => i);
      for (const list of heard.slice(0, 2)) assert.deepEqual(list, all);
      assert.deepEqual(heard[2], all.slice(0, 20));
    } finally {
      for (const socket of sockets) socket.disconnect();
      for (const node of three.slice(0, 2)) await node.stop();
    }
  });
});
