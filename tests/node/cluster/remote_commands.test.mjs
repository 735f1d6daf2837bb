// An emit overtakes the earlier socketsJoin or socketsLeave of a third worker about as rarely as with the Redis adapter.
//
// Nothing orders the two, so both adapters may lose the race. The same application runs on both, and their rounds alternate, so
// the load of the machine hits them alike.
import assert from 'node:assert/strict';
import http from 'node:http';
import { it } from 'node:test';
import { unique } from '../../clients/lib/server.mjs';
import { request } from '../../nemesis/lib/http.mjs';
import { Crew } from './crew.mjs';
import { assertNoGaps, each, range, staged } from './lib.mjs';

const rounds = range(300);
/** A burst of load can spoil a series, whereas a fault of the product spoils all. */
const seriesMax = 3;
const allowedBeside = (redisCount) => 2 * redisCount + 0.03 * rounds.length;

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
