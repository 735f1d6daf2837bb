// An emit overtakes the earlier command of a third worker, such as socketsLeave, no more often than with the Redis adapter.
//
// The command has left its process when the call returns, but a busy receiver, like a busy Redis, may still read the emit first.
// So the races run the same application on both adapters. Their rounds alternate, and the load of the machine hits them alike.
import assert from 'node:assert/strict';
import http from 'node:http';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { unique } from '../../clients/lib/server.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { request } from '../../nemesis/lib/http.mjs';
import { Crew } from './crew.mjs';
import { assertNoGaps, each, range, staged, websocket } from './lib.mjs';

const rounds = range(300);
/** A burst of load can spoil a series, whereas a fault of the product spoils all. */
const seriesMax = 3;
const allowedBeside = (redisCount) => redisCount + 0.005 * rounds.length;

const races = {
  'socketsJoin in one request, and an emit in the next': {
    async play(crew, post, task) {
      await post(crew.commander, '/join', task);
      await post(crew.emitter, '/emit', task);
    },
  },
  'socketsJoin, and serverSideEmit to a worker that emits': {
    async play(crew, post, task) {
      await post(crew.commander, '/invite', { ...task, pid: crew.emitter.pid });
      await crew.nextOutcome();
    },
  },
  'socketsLeave in one request, and an emit in the next': {
    leaves: true,
    async play(crew, post, task) {
      await post(crew.commander, '/leave', task);
      await post(crew.emitter, '/emit', task);
    },
  },
};

/** Returns for each crew how many events were lost, or have reached a socket after its leave. */
async function countFaults(crews, post, { play, leaves }) {
  const rooms = rounds.map(() => unique('room'));
  const clients = await each(crews, (crew) => crew.member(leaves ? rooms : []));
  for (const round of rounds) {
    for (const [i, crew] of crews.entries()) {
      await play(crew, post, { id: clients[i].id, room: rooms[round], round });
      // The answers follow the command and the emit, so the next round meets idle workers.
      await each([crew.commander, crew.emitter], (worker) => worker.fetchIds('nobody'));
    }
  }
  return each(crews, async (crew, i) => {
    const { length: reportCount } = await crew.reportsOf(clients[i]);
    const roomCount = await crew.home.run(({ socketOf }, id) => socketOf(id).rooms.size, clients[i].id);
    assert.equal(roomCount, 1 + (leaves ? 0 : rounds.length), 'each command has been applied');
    return leaves ? reportCount : rounds.length - reportCount;
  });
}

for (const [title, race] of Object.entries(races)) {
  it(title, (t) => staged(async (stage) => {
    const crews = [
      await Crew.start(stage, { workers: 3 }),
      await Crew.start(stage, { workers: 3, isOrdinary: true, redis: await stage.redis() }),
    ];
    const agent = new http.Agent({ keepAlive: true });
    stage.after(() => agent.destroy());
    const post = async ({ apiPort }, route, task) =>
      assert.equal((await request(apiPort, route, { method: 'POST', agent, body: JSON.stringify(task) })).status, 200);
    const results = [];
    let isComparable = false;
    while (!isComparable && results.length < seriesMax) {
      const [gossamerCount, redisCount] = await countFaults(crews, post, race);
      results.push(`${gossamerCount} with gossamer and ${redisCount} with Redis`);
      isComparable = gossamerCount <= allowedBeside(redisCount);
    }
    const summary = `of ${rounds.length} events, these were ${race.leaves ? 'leaked' : 'lost'}: ${results.join('; ')}`;
    t.diagnostic(summary);
    assert.ok(isComparable, summary);
    await assertNoGaps(crews[0].app.workers);
  })());
}

/** The child stays stopped for this time unless the call returns earlier. A call waits for up to a second. */
const stopMs = 300;

const commands = [['socketsJoin', 'new', [1]], ['socketsLeave', 'old', []], ['disconnectSockets', false, []]];

for (const [method, argument, reports] of commands) {
  it(`${method} counts for the next emit of a third worker, although its own child was slow`, staged(async (stage) => {
    const app = await stage.app({ workers: 3 });
    const [home, emitter, commander] = app.workers;
    const [client] = await app.spread({ ...websocket, rooms: ['old'], reconnection: false }, [home]);
    const { id } = client;
    const resume = stage.pause(commander.child());
    const command = commander.run(({ io }, id, method, argument) => io.in(id)[method](argument), id, method, argument);
    if (await Promise.race([command, delay(stopMs, 'waits')]) === 'waits') resume();
    await command;
    await emitter.emit(argument || 'old', 'report', 1);
    await emitter.emit(id, 'fence', true);
    await waitFor(() => client.got('fence').length + client.disconnects.length > 0, 'the fence or the disconnect');
    assert.deepEqual(client.got('report'), reports);
  }));
}

it('a stopped child delays the commands of its worker only once, and sends them later', staged(async (stage) => {
  const app = await stage.app({ workers: 2 });
  const [home, commander] = app.workers;
  const [client] = await app.spread(websocket, [home]);
  const resume = stage.pause(commander.child());
  // With a wait of a second for each command, the call would exceed the test's patience.
  await commander.run(async ({ io }, id, rooms) => {
    for (const room of rooms) await new Promise((resolve) => setImmediate(resolve, io.in(id).socketsJoin(room)));
  }, client.id, rounds.map(String));
  resume();
  await commander.fetchIds();
  assert.equal(await home.run(({ socketOf }, id) => socketOf(id).rooms.size, client.id), 1 + rounds.length);
}));
