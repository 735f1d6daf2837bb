// A worker that hangs fails its host's liveness probe, and a signal ends it. A worker that only has a backlog suffers neither.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import { describe, it } from 'node:test';
import { poll } from '../../clients/lib/poll.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Deployment, comeBack, concurrently, dataOf, equip, recovery } from './deployment.mjs';
import { each, staged } from './lib.mjs';

const hang_ms = 50_000;
const taskCount = 400;
const killLine = /does not respond to the stop signal, so this process ends without handing over its sessions/;

/** Each function sends `taskCount` tasks, and resolves when they are written. */
const backlogs = {
  'the events of one client': (client) => sendTasks(client),
  'events that each have their own callback': (client) => sendTasks(client, { areSeparate: true }),
  'HTTP requests': (_, connection) =>
    new Promise((resolve) => connection.write('GET /task HTTP/1.1\r\nHost: test\r\n\r\n'.repeat(taskCount), resolve)),
};

async function sendTasks({ socket }, { areSeparate } = {}) {
  for (let i = 0; i < taskCount; i++) {
    socket.emit('task');
    if (areSeparate) socket.io.engine.write('3999[]'); // Nobody waits for this ack.
  }
  await waitFor(() => socket.io.engine.writeBuffer.length === 0, 'the last write');
}

/** Gives the client's worker a single turn that lasts for `total_ms`, or until the result is called. */
async function startBacklog(deployment, client, send, total_ms) {
  const { worker, id } = client;
  const file = `${deployment.stage.folder}/done`;
  const path = `${deployment.stage.folder}/site`;
  await worker.run(({ fs, socketOf }, id, file, path, task_ms) => new Promise((resolve) => {
    let count = 0;
    const work = () => {
      if (++count === 1) fs.writeSync(1, 'the backlog has begun\n');
      if (!fs.existsSync(file)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, task_ms);
    };
    socketOf(id).on('task', work);
    process.mainModule.require('node:http').createServer(work).listen({ path, exclusive: true }, resolve);
  }), id, file, path, total_ms / taskCount);
  const connection = net.connect(path).on('error', () => {});
  const finish = () => fs.writeFileSync(file, '');
  deployment.stage.after(() => {
    finish();
    connection.destroy();
  });
  const unblock = await deployment.block(worker);
  await send(client, connection);
  unblock();
  await deployment.app.process.says('the backlog has begun');
  return finish;
}

describe('hangs and backlogs', concurrently, () => {
  it('liveness fails for each worker that hangs, even if it emits, and for no other', staged(async (stage) => {
    const address = `127.0.0.1:${await freePorts(1)}`;
    const deployment = await Deployment.start(stage, { env: { GOSSAMER_HOST_OPS_LISTEN: address } });
    const clients = [];
    for (let i = 0; i < 4; i++) clients.push(await deployment.connect(await deployment.forkServing()));
    const [, busy, silent, emitting] = clients;
    const probe = async () => {
      const response = await fetch(`http://${address}/healthz`);
      return { code: response.status, ...await response.json() };
    };
    const finish = await startBacklog(deployment, busy, backlogs['the events of one client'], hang_ms + patience_ms);
    const began = performance.now();
    const unblock = await deployment.block(silent.worker);
    await emitting.worker.run(({ fs, io }, file) => void setImmediate(() => {
      for (let round = 0; round < 3000 && !fs.existsSync(file); round++) {
        io.local.emit('again');
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
      }
    }), `${stage.folder}/done`);
    await poll(async () => (await probe()).code === 503, 'the failure', { patience_ms: hang_ms + patience_ms, pause_ms: 1000 });
    assert.ok(performance.now() - began > 0.9 * hang_ms);
    await waitFor(async () => (await probe()).workers.length >= 2, 'the second worker');
    assert.deepEqual(await probe(), { code: 503, status: 'hanging', workers: [2, 3] });
    await deployment.app.process.says('event loop has hung for 50 s');
    unblock();
    finish();
    await waitFor(async () => (await probe()).code === 200, 'the end of the failure');
  }));

  for (const [name, send] of Object.entries(backlogs)) {
    it(`all sessions recover if SIGTERM meets a backlog of ${name}`, staged(async (stage) => {
      const deployment = await Deployment.withWorkers(stage, 2, recovery);
      const [busy, heir] = deployment.workers;
      const clients = await deployment.spread([busy, busy]);
      await each(clients, (client, index) => equip(client, { index }));
      await startBacklog(deployment, clients[0], send, 12_000);
      process.kill(busy.pid, 'SIGTERM');
      assert.deepEqual(await deployment.exitOf(busy), { code: null, signal: 'SIGTERM' });
      assert.deepEqual(await each(clients, (client) => comeBack(client, heir)), [true, true]);
      assert.deepEqual(await each(clients, dataOf), [{ index: 0 }, { index: 1 }]);
      assert.doesNotMatch(deployment.app.process.log, killLine);
    }));
  }

  it('a blocked worker that SIGTERM ends says what is lost', staged(async (stage) => {
    const deployment = await Deployment.withWorkers(stage, 1, recovery);
    const [worker] = deployment.workers;
    await deployment.block(worker);
    process.kill(worker.pid, 'SIGTERM');
    assert.deepEqual(await deployment.exitOf(worker), { code: null, signal: 'SIGTERM' });
    await deployment.app.process.says(killLine);
  }));
});
