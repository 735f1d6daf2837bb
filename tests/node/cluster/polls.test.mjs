// A proxy repeats a poll whose connection closes without a response. The session must not go on without that response.
// A worker that closes in order costs the sessions of other workers no response.
import assert from 'node:assert/strict';
import http from 'node:http';
import https from 'node:https';
import { test } from 'node:test';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { each, ended, polling, range, staged } from './lib.mjs';

/** Makes a request at one worker, and returns the status and the packets. */
async function request({ port }, sid, body) {
  const response = await fetch(`http://127.0.0.1:${port}/socket.io/?EIO=4&transport=polling${sid ? `&sid=${sid}` : ''}`,
    { method: body ? 'POST' : 'GET', body, signal: AbortSignal.timeout(patience_ms) });
  return { status: response.status, packets: (await response.text()).split('\x1e') };
}

/** Polls until `count` packets have come, and returns their JSON. */
async function receive(worker, sid, count) {
  const values = [];
  while (values.length < count) {
    const { status, packets } = await request(worker, sid);
    assert.equal(status, 200);
    values.push(...packets.map((packet) => JSON.parse(packet.replace(/^\d+/, ''))));
  }
  return values;
}

async function connect(worker, auth) {
  const [{ sid }] = await receive(worker, '', 1);
  await request(worker, sid, `40${JSON.stringify(auth)}`);
  return sid;
}

/** Starts three workers with a port each, and a session at the first one. `auth` recovers that session. */
async function start(stage) {
  const { workers } = await stage.app({ workers: 3, options: { connectionStateRecovery: {}, pingInterval: 600_000 } });
  await each(workers, async (worker) => { worker.port = await worker.openPort(); });
  const [owner] = workers;
  const sid = await connect(owner, {});
  const [{ pid }] = await receive(owner, sid, 1);
  await owner.emit([], 'n', 0);
  const [[, , offset]] = await receive(owner, sid, 1);
  return { workers, sid, auth: { pid, offset } };
}

/** Each of these runs in a worker that is about to write a response. */
const faults = {
  exits: () => process.exit(1),
  'is killed': () => process.kill(process.pid, 'SIGKILL'),
  'has lost the connection': (_, { socket }) => socket.destroy(),
};

for (const [role, index] of [['the worker of the session', 0], ['a relaying worker', 1]]) {
  for (const [name, fault] of Object.entries(faults)) {
    test(`a repeated poll skips no event if ${role} ${name}`, staged(async (stage) => {
      const { workers, sid, auth } = await start(stage);
      const [owner, , survivor] = workers;
      await workers[index].run(`({ io }) => void io.engine.once('headers', () => io.emit('n', 2)).once('headers', ${fault})`);
      await owner.emit([], 'n', 1);
      await assert.rejects(request(workers[index], sid));
      assert.equal((await request(survivor, sid)).status, 400);
      // A killed worker cannot save the data of its sockets.
      if (name === 'is killed' && index === 0) return;
      const values = await receive(survivor, await connect(survivor, auth), 3);
      assert.deepEqual(values.filter(Array.isArray).map(([, number]) => number).sort(), [1, 2]);
    }));
  }
}

test('a poll that overtakes the confirmation of the last response waits for it', staged(async (stage) => {
  const { workers: [owner, relay], sid } = await start(stage);
  const releaseFile = `${stage.folder}/release`;
  await relay.run(({ io, fs }, file, waitMs) => void io.httpServer.prependOnceListener('request', (_, response) => {
    response.on('finish', () => {
      const sleeper = new Int32Array(new SharedArrayBuffer(4));
      for (let leftMs = waitMs; leftMs > 0 && !fs.existsSync(file); leftMs -= 10) Atomics.wait(sleeper, 0, 0, 10);
    });
  }), releaseFile, patience_ms);
  await owner.emit([], 'n', 1);
  await receive(relay, sid, 1);
  await owner.emit([], 'n', 2);
  await owner.run(({ io, notes }) => void io.httpServer.once('request', (_, response) => notes.push(response)));
  const nextPoll = receive(owner, sid, 1);
  await waitFor(() => owner.run(({ notes }) => notes.length), 'the next poll');
  await owner.metrics(); // The child has got the poll before this request.
  assert.equal(await owner.run(({ notes }) => notes[0].headersSent), false);
  await owner.run(({ fs }, file) => fs.writeFileSync(file, ''), releaseFile);
  assert.equal((await nextPoll)[0][1], 2);
  for (const number of range(50)) {
    await owner.emit([], 'n', number);
    assert.equal((await receive(number % 2 ? owner : relay, sid, 1))[0][1], number);
  }
}));

for (const [scheme, settings] of Object.entries({ HTTP: {}, HTTPS: { pem: String(pem) } })) {
  test(`the polling clients of other workers stay if one calls io.close() and exits, with ${scheme}`, staged(async (stage) => {
    const app = await stage.app({ workers: 3, ...settings, options: { pingInterval: 600_000 } });
    const [leaver, ...stayers] = app.workers;
    await leaver.run((scope) => void scope.io.httpServer.on('request', ({ method }, response) => {
      if (method === 'GET') response.on('close', () => scope.notes.pop()) && scope.notes.push(method);
    }));
    const connectTo = (options) => app.spread({ ...polling, reconnection: false, ...options }, stayers);
    const [idleClients, busyClients] = [[...await connectTo(), ...await connectTo(), ...await connectTo()], await connectTo()];
    const clients = [...idleClients, ...busyClients];
    // A browser keeps its connections.
    for (const { socket } of idleClients.slice(2)) {
      socket.io.engine.transport.opts.agent = new (settings.pem ? https : http).Agent({ keepAlive: true, ca: settings.pem });
    }
    await waitFor(async () => {
      await each(idleClients, (client) => client.ask('worker'));
      await app.shiftRoundRobin();
      return leaver.run(({ notes }) => notes.length > 1);
    }, 'polls that the worker carries');
    let hasLeft = false;
    const talks = each(busyClients, async (client) => {
      while (!hasLeft) await client.ask('worker');
    });
    await leaver.run(({ io }) => void setImmediate(() => io.close(() => process.exit(1))));
    await ended([leaver.pid]).finally(() => { hasLeft = true; });
    await talks;
    assert.deepEqual(clients.flatMap(({ disconnects }) => disconnects), []);
    await stayers[0].emit([], 'news', 1);
    await each(clients, (client) => client.gets('news', [1]));
  }));
}
