// A backend that keeps its connections to the API open, and never repeats a call, does not notice that nodes stop.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { get, until } from '../lib/launcher.mjs';
import { slowness } from '../lib/wait.mjs';
import { never_ms } from '../clients/lib/server.mjs';
import { api, ownConnection, scene, variables } from './lib.mjs';

const notice = { to: ['user:0'], event: 'notice' };
const connectUsers = (stage, node, length, options) =>
  Promise.all(Array.from({ length }, (_, i) => stage.connect(node, { sub: `${i}` }, options)));

scene('a node that drains answers on an idle connection, and says that it closes it', async (stage) => {
  const [leaving] = await stage.nodesOf(2, { drain_time: never_ms });
  const clients = await connectUsers(stage, leaving, 10); // The drain lasts while a client is left.
  const calls = [
    [200, 'emit', notice],
    [200, 'count', { all: true }],
    [400, 'emit', {}],
  ].map(([status, ...request]) => ({ status, request, connection: ownConnection(leaving) }));
  for (const { request, connection } of calls)
    assert.notEqual((await api(connection, ...request)).headers.get('connection'), 'close');
  const busy = ownConnection(leaving);
  const closesBusy = async () => (await api(busy, 'emit', notice)).headers.get('connection') === 'close';
  assert.equal(await closesBusy(), false);

  const stopped = leaving.stop();
  try {
    await until(closesBusy, 'the drain');
    // The port has closed before, or a caller that is sent away could return to it.
    await assert.rejects(get(leaving.port, '/'), { code: 'ECONNREFUSED' });
    for (const { status, request, connection } of calls) {
      const answer = await api(connection, ...request);
      assert.deepEqual([answer.status, answer.headers.get('connection')], [status, 'close']);
    }
  } finally {
    for (const one of clients) one.disconnect();
    for (const one of [busy, ...calls.map(({ connection }) => connection)]) one.close();
    await stopped;
  }
});

for (const [what, users] of [
  ['with clients', 12],
  ['without clients, whose drain ends at once', 0],
]) {
  scene(`no call fails in a roll of nodes ${what}`, async (stage) => {
    const fleet = await stage.fleet([`--drain-time=${2000 * slowness}`], variables({}));
    await connectUsers(stage, fleet, users, { reconnection: true, reconnectionDelay: 200 });
    const failures = [];
    const callers = [0, 1, 5, 5, 20, 20, 50, 50, 200, 200].map((pause_ms) => ({ pause_ms, calls: 0 }));
    let runs = true;
    async function call(caller) {
      const connection = ownConnection(fleet);
      for (; runs; caller.calls++) {
        const { status, text } = await api(connection, 'emit', notice).catch((error) => ({ text: error.message }));
        if (status !== 200) failures.push(`${text}, with pauses of ${caller.pause_ms} ms`);
        if (caller.pause_ms > 0) await sleep(caller.pause_ms);
      }
      connection.close();
    }
    async function eachCallsAgain() {
      const before = callers.map((one) => one.calls);
      await until(() => callers.every((one, i) => one.calls >= before[i] + 2), 'two calls of each caller');
    }
    const loops = callers.map(call);
    try {
      await eachCallsAgain();
      await fleet.roll();
      await eachCallsAgain();
    } finally {
      runs = false;
      await Promise.all(loops);
    }
    assert.deepEqual(failures, []);
  });
}
