// Clients whose sessions are on one node and whose connections on another get what they would get from one node.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { after, before, it } from 'node:test';
import { ask, connect, startNodes } from './lib/nodes.mjs';
import { barrier } from './lib/pending.mjs';
import { event, unique } from './lib/server.mjs';
import { Polling, Wire } from './lib/wire.mjs';

const patience = 60_000;
let owner;
let front;
before(async () => { [owner, front] = await startNodes(2); });
after(() => Promise.all([owner, front].filter((node) => node?.alive()).map((node) => node.stop())));

/** A session at the owner, and its probed WebSocket at the front. */
async function probed() {
  const session = await Polling.open(owner.http, '/socket.io/');
  await session.post('40');
  await session.packet();
  const wire = await Wire.open(`${front.ws}/socket.io/?EIO=4&transport=websocket&sid=${session.open.sid}`);
  wire.send('2probe');
  await wire.next(patience);
  return { session, wire };
}

async function nextWith(wire, start) {
  for (;;) {
    const packet = await wire.next(patience);
    if (packet.startsWith(start)) return packet;
  }
}

it('a broadcast that is many times larger than the link arrives whole, and crowds out nothing', async () => {
  const room = unique('room');
  const wires = [];
  while (wires.length < 100) {
    const { wire } = await probed();
    wire.send('5');
    wire.send(`421["join","${room}"]`);
    await nextWith(wire, '431');
    wires.push(wire);
  }
  const [sender, bystander] = await Promise.all([connect(owner), connect(front)]);
  const small = [];
  bystander.on('small', (i) => small.push(i));
  const last = event(bystander, 'last', patience);
  const large = 'x'.repeat(300_000);
  for (let i = 0; i < 4; i++) sender.emit('op-emit', { to: [room] }, 'large', [i, large], () => {});
  for (let i = 0; i < 100; i++) await ask(sender, 'op-emit', { to: [bystander.id] }, 'small', [i]);
  for (const wire of wires) {
    for (let i = 0; i < 4; i++) assert.ok(await nextWith(wire, '42["large"') === `42["large",${i},"${large}"]`);
    await wire.close();
  }
  await ask(sender, 'op-emit', { to: [bystander.id] }, 'last', []);
  await last;
  assert.deepEqual(small, [...Array(100).keys()]);
  sender.disconnect();
  bystander.disconnect();
});

it('the last event of a client arrives although its WebSocket had to wait for a POST', async () => {
  const listener = await connect(owner);
  const heard = event(listener, 'goodbye', patience);
  const { session, wire } = await probed();
  const post = net.connect(owner.port, '127.0.0.1');
  post.write(`POST ${session.url.slice(owner.http.length)} HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n`);
  await once(post, 'data');
  await barrier(owner, session.url);
  wire.send('5');
  wire.send(`421["op-emit",{"to":["${listener.id}"]},"goodbye",[]]`);
  await wire.close();
  await barrier(front, session.url); // follows the news of the close to the session
  post.end('6');
  await heard;
  listener.disconnect();
});

it('the last events of a node that stops arrive, and then its close', async () => {
  const { wire } = await probed();
  wire.send('5');
  wire.send('421["whoami"]');
  await nextWith(wire, '431');
  const sender = await connect(owner);
  await Promise.all([0, 1, 2].map((i) => ask(sender, 'op-emit', { from: 'socket' }, 'large', [i, 'x'.repeat(900_000)])));
  await owner.stop();
  await nextWith(wire, '42["large",2');
  assert.equal((await wire.closed(patience)).code, 1005);
});
