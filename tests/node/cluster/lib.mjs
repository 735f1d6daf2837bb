// The checks that workers are one server, and what the cases need of the harness.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { unique } from '../../clients/lib/server.mjs';
import { patience_ms } from '../../lib/wait.mjs';
import { each, range } from '../workers/application.mjs';

export { isControl, itOnGossamer } from '../project.mjs';
export { each, ended, linked, range } from '../workers/application.mjs';
export { Client, polling, websocket } from '../workers/client.mjs';
export { NodeStage, preload, script, staged } from '../workers/stage.mjs';
export const fileAt = (relative) => fileURLToPath(new URL(relative, import.meta.url));
export const idsOf = (list) => list.map(({ id }) => id).sort();

/** Returns when the clients have all that these workers have sent so far, because the events of a sender keep their order. */
export async function barrier(workers, clients) {
  const name = unique('barrier');
  await each(workers, (worker) => worker.emit(idsOf(clients), name, true));
  await each(clients, (client) => client.gets(name, workers.map(() => true)));
}

/** Each worker broadcasts, and each client must get each event once and in order. Returns the name of the events. */
export async function assertBroadcasts(workers, clients) {
  const name = unique('news');
  const values = range(10).map((number) => (number % 2 ? number : { number, bytes: Buffer.from([0, number, 255]) }));
  await each(workers, (worker) => worker.run(({ io }, name, values) => {
    for (const value of values) io.emit(name, { pid: process.pid, value });
  }, name, values));
  await barrier(workers, clients);
  for (const client of clients) {
    for (const { pid } of workers) {
      assert.deepEqual(client.got(name).filter((one) => one.pid === pid).map(({ value }) => value), values);
    }
  }
  return name;
}

/** Each worker must find exactly these clients in the rooms, and get an ack from each. */
export async function assertRequests(workers, clients, rooms = []) {
  const name = unique('question');
  for (const { socket } of clients) socket.on(name, (ack) => ack(socket.id));
  for (const worker of workers) {
    assert.deepEqual(await worker.fetchIds(rooms), idsOf(clients));
    const answers = await worker.run(({ io }, rooms, name, ms) => io.to(rooms).timeout(ms).emitWithAck(name),
      rooms, name, patience_ms);
    assert.deepEqual(answers.sort(), idsOf(clients));
  }
}

/** Sends the other workers more than the 64 MiB that a child keeps for a blocked application. */
export async function fillQueues(sender) {
  for (let round = 0; round < 18; round++) {
    await sender.run(({ io }, ms) => {
      io.sockets.adapter.requestsTimeout = ms;
      io.serverSideEmit('bulk', Buffer.alloc(4 << 20));
      return io.sockets.adapter.serverCount(); // The other child answers this by itself.
    }, patience_ms);
  }
}

/** Causes a gap at the other workers, by a command that names more rooms than a message may. */
export const causeGap = (sender) =>
  sender.run(({ io }) => io.except(Array.from({ length: 70_000 }, (_, i) => `${i}`)).socketsJoin('x'));

export async function assertNoGaps(workers) {
  assert.deepEqual((await each(workers, (worker) => worker.gaps())).flat(), []);
}
