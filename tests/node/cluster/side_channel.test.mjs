// An emit respects each join, leave and disconnect that has returned in another worker, even if a side channel tells of it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { within } from '../../clients/lib/poll.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { patience_ms } from '../../lib/wait.mjs';
import { Crew } from './crew.mjs';
import { NodeStage, assertNoGaps, each, range } from './lib.mjs';

// A handler that returns at once leaves only a short time for a fault to show, so it gets more rounds.
const handlers = [
  { title: 'returns at once', compute_ms: 0, rounds: range(60) },
  { title: 'goes on computing', compute_ms: 5, rounds: range(10) },
];

const eventOf = ({ socket }, name) => within(patience_ms, once(socket, name), `the client's ${name}`);

for (const [name, options] of Object.entries({ 'without recovery': {}, 'with recovery': { connectionStateRecovery: {} } })) {
  describe(name, () => {
    const stage = new NodeStage();
    let crew;
    before(() => stage.explaining(async () => { crew = await Crew.start(stage, { workers: 2, options }); }));
    after(() => stage.end());

    const check = (title, body) => it(title, () => stage.explaining(async () => {
      await body();
      await assertNoGaps(crew.app.workers);
    }));

    /** Each worker has these namespaces before their first socket, because the Redis adapter needs time to subscribe. */
    async function newNamespaces(count) {
      const names = range(count).map(() => `/${unique('space')}`);
      await each(crew.app.workers, async (worker) => {
        await worker.run(({ serveTasks }, names) => names.forEach(serveTasks), names);
        await worker.synced();
      });
      return names;
    }

    for (const { title, compute_ms, rounds } of handlers) {
      describe(`after a handler that ${title}`, () => {
        /** One task for each round, each with a room of its own. */
        const tasksOf = (fields) =>
          rounds.map((round) => ({ round, room: unique('room'), port: crew.emitter.channelPort, compute_ms, ...fields }));

        /** The client sends the tasks one after the other. Returns their outcomes. */
        async function send(client, tasks) {
          const outcomes = [];
          for (const task of tasks) {
            client.socket.emit('task', task);
            outcomes.push(await crew.nextOutcome());
          }
          return outcomes;
        }

        /** Each task comes with a new client. Returns the rounds that these clients get. */
        async function connectWith(tasks, namespaces = []) {
          const clients = [];
          for (const task of tasks) {
            clients.push(crew.dial({ task }, namespaces[task.round]));
            await crew.nextOutcome();
          }
          return crew.reportsOf(...clients);
        }

        check('an emit reaches a socket that has joined', async () => {
          const client = await crew.member();
          await send(client, tasksOf({ change: 'join' }));
          assert.deepEqual(await crew.reportsOf(client), rounds);
        });

        check('an emit reaches a socket that has joined in its connection handler', async () => {
          assert.deepEqual(await connectWith(tasksOf({ change: 'join' })), rounds);
        });

        check('an emit reaches a new socket by its id', async () => {
          assert.deepEqual(await connectWith(tasksOf({ isForId: true })), rounds);
        });

        check('an emit reaches the first socket of a namespace in the room that it has joined', async () => {
          assert.deepEqual(await connectWith(tasksOf({ change: 'join' }), await newNamespaces(rounds.length)), rounds);
        });

        check('an emit to a whole namespace reaches its first socket', async () => {
          assert.deepEqual(await connectWith(tasksOf({ room: undefined }), await newNamespaces(rounds.length)), rounds);
        });

        check('an emit with acks counts the answer of a socket that has joined', async () => {
          const outcomes = await send(await crew.member(), tasksOf({ change: 'join', timeout_ms: patience_ms / 2 }));
          assert.deepEqual(outcomes, rounds.map((round) => [round]));
        });

        check('an emit misses a socket that has left', async () => {
          const tasks = tasksOf({ change: 'leave' });
          const client = await crew.member(tasks.map(({ room }) => room));
          await crew.emitter.emit(tasks[0].room, 'report', 'before');
          await client.gets('report', ['before']);
          await send(client, tasks);
          assert.deepEqual(await crew.reportsOf(client), ['before']);
        });

        check('an emit with acks does not ask a socket that has left', async () => {
          const tasks = tasksOf({ change: 'leave', timeout_ms: patience_ms / 2 });
          const client = await crew.member(tasks.map(({ room }) => room));
          assert.deepEqual(await send(client, tasks), rounds.map(() => []));
          assert.deepEqual(await crew.reportsOf(client), []);
        });

        check('an emit misses a socket that was disconnected', async () => {
          const tasks = tasksOf({ change: 'disconnect' });
          const clients = await each(tasks, ({ room }) => crew.member([room]));
          for (const [round, client] of clients.entries()) {
            await Promise.all([eventOf(client, 'disconnect'), send(client, [tasks[round]])]);
          }
          assert.deepEqual(clients.flatMap((client) => client.disconnects), rounds.map(() => 'io server disconnect'));
          assert.deepEqual(clients.flatMap((client) => client.got('report')), []);
        });
      });
    }

    // Here the client is the side channel. With Socket.IO, no other worker's event falls between two joins of one handler.
    check('an emit that follows the connect at the client reaches all rooms of the connection handler', async () => {
      const [nsp] = await newNamespaces(1);
      await crew.home.run(({ io, compute }, nsp) => void io.of(nsp).on('connection', (socket) => {
        socket.join('lobby');
        compute(20);
        socket.join(socket.handshake.auth.room);
      }), nsp);
      const rounds = range(5);
      const clients = [];
      for (const round of rounds) {
        const room = unique('room');
        clients.push(crew.dial({ room }, nsp));
        await eventOf(clients[round], 'connect');
        await crew.emitter.run(({ io }, nsp, room, round) => void io.of(nsp).to(room).emit('report', round), nsp, room, round);
      }
      assert.deepEqual(await crew.reportsOf(...clients), rounds);
    });
  });
}
