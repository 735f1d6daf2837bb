// Flow control in both directions of the link. The cases bound the accepted bytes, because sanitizers inflate RSS.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { poll } from '../../clients/lib/poll.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { metric } from '../../lib/launcher.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { each, range, staged } from './lib.mjs';

const event_bytes = 64 << 10;
const eventsIn = (mebibytes) => (mebibytes << 20) / event_bytes;

/** Waits until a positive count has stopped growing, and returns it. */
function stalled(read) {
  const counts = [];
  return poll(async () => counts.push(await read()) && counts.at(-1) === counts.at(-20) && counts.at(-1), 'a stalled sender',
    { patience_ms, pause_ms: 50 });
}

test('the event of a quiet client overtakes most of a flood of small events', staged(async (stage) => {
  const opsPort = await freePorts(1);
  const app = await stage.app({}, { GOSSAMER_OPS_LISTEN: `127.0.0.1:${opsPort}` });
  const [flooder, quiet] = await each(range(2), () => app.client());
  await app.workers[0].run(({ io }) => {
    let count = 0;
    for (const socket of io.sockets.sockets.values()) socket.on('f', () => count++).on('count', (ack) => ack(count));
  });
  const release = await app.workers[0].block();
  const total = 20_000;
  // The client itself is too slow for a flood, so these are its frames, with a mask of zeros.
  flooder.socket.io.engine.transport.ws._socket.write('\x81\x87\0\0\0\x0042["f"]'.repeat(total), 'latin1');
  await waitFor(async () => await metric(opsPort, 'packets_received_total') > 1200, 'the flood in the child');
  const [earlier] = await Promise.all([quiet.ask('count'), release()]);
  assert.ok(earlier < total / 2, `${earlier} events came first`);
  assert.equal(await flooder.ask('count'), total);
}));

test('a blocked event loop stalls flooding clients, and then gets all their events', staged(async (stage) => {
  const opsPort = await freePorts(1);
  const app = await stage.app({}, { GOSSAMER_OPS_LISTEN: `127.0.0.1:${opsPort}` });
  const [worker] = app.workers;
  const clients = await each(range(2), () => app.client());
  const numbers = range(eventsIn(24));
  await worker.run(({ io }) => {
    for (const socket of io.sockets.sockets.values()) {
      const seen = [];
      socket.on('flood', (number, text) => seen.push([number, text.length])).on('seen', (ack) => ack(seen));
    }
  });
  const release = await app.workers[0].block();
  const earlier = await metric(opsPort, 'packets_received_total');
  const text = 'x'.repeat(event_bytes);
  for (const { socket } of clients) for (const number of numbers) socket.emit('flood', number, text);
  const accepted = await stalled(async () => await metric(opsPort, 'packets_received_total') - earlier);
  await release();
  assert.ok(accepted < eventsIn(20), `the child has read ${accepted} events`); // Its limit is 16 MiB.
  for (const client of clients) assert.deepEqual(await client.ask('seen'), numbers.map((number) => [number, event_bytes]));
}));

test('a stopped child stalls a loop of emits, and then delivers all its events', staged(async (stage) => {
  const app = await stage.app();
  const [worker] = app.workers;
  const client = await app.client();
  const count = eventsIn(48);
  const progress = `${stage.folder}/progress`;
  fs.writeFileSync(progress, '');
  const resume = stage.pause(worker.child());
  const emitting = worker.run(({ io, fs }, count, text, progress) => {
    for (let number = 0; number < count; number++) {
      io.emit('flood', number, text);
      fs.appendFileSync(progress, '.');
    }
  }, count, 'x'.repeat(event_bytes), progress);
  const accepted = await stalled(() => fs.statSync(progress).size);
  resume();
  await emitting;
  assert.ok(accepted < eventsIn(36), `the application has emitted ${accepted} events`); // Its limit is 32 MiB.
  await client.gets('flood', range(count));
  assert.ok(client.events.every(([, , text]) => text.length === event_bytes));
  assert.deepEqual([client.disconnects, await worker.gaps()], [[], []]);
}));

test('the emits that wait for the child arrive after a SIGTERM without a listener', staged(async (stage) => {
  const app = await stage.app({ workers: 2 });
  const client = await app.client({ transports: ['websocket'], port: await app.workers[1].openPort() });
  const sender = app.workers[0];
  const child = sender.child();
  const count = eventsIn(8);
  await sender.run(({ io }, child, count, size) => {
    process.kill(child, 'SIGSTOP');
    for (let number = 0; number < count; number++) io.emit('news', 'x'.repeat(size));
  }, child, count, event_bytes);
  process.kill(sender.pid, 'SIGTERM');
  process.kill(child, 'SIGCONT');
  await waitFor(() => client.got('news').length === count, 'all events');
}));
