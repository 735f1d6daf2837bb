// Plans in which removed users try to come back, and in which a hook decides about a client while events come for it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { json } from 'node:stream/consumers';
import { releases } from '../../clients/lib/deps.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { seeds } from './boot.mjs';
import { tokenOf, urlOf } from './client.mjs';
import { roll } from './recovery_plans.mjs';
import { rooms } from './workload.mjs';

const three = ['n0', 'n1', 'n2'];
const publisherOf = (trial, slot) => trial.workload.callers.get(trial.boot(slot)).publisher;

/** Returns true if the node admits the user's token, and else the refusal's code. A node that only closes is tried again. */
function attempt(boot, user) {
  const socket = releases[0].io(urlOf(boot), {
    auth: { token: tokenOf({ sub: user }) }, transports: ['websocket'], forceNew: true, reconnectionDelay: 100,
    timeout: patience_ms,
  });
  let outcome;
  socket.on('connect', () => { outcome = true; });
  socket.on('connect_error', ({ data }) => { outcome = data?.code; });
  return waitFor(() => outcome, `the decision of ${boot.id} about ${user}`).finally(() => socket.close());
}

/** The checker finds any event of the room that reaches a later session of the user who has left it. */
async function removeTwoUsers(trial) {
  const leaver = trial.workload.resident(trial.boot('n2'), { rooms: [rooms.team, rooms.secret] });
  await trial.workload.connected();
  const answers = [
    await publisherOf(trial, 'n0').command('leave', leaver.user, rooms.secret),
    await publisherOf(trial, 'n1').call('revoke', { user: 'banned' }),
  ];
  assert.deepEqual(answers.map((answer) => answer?.complete), [true, true]);
  return leaver;
}

async function assertRevoked(trial) {
  for (const boot of trial.living) assert.equal(await attempt(boot, 'banned'), 'token_revoked', `at ${boot.id}`);
}

export const accessPlans = {
  async removed_until_all_die(trial) {
    // Copies in memory do not promise to survive this, unlike the lists of removed users.
    Object.assign(trial.history, { hasLogs: false, hasCopies: false });
    await trial.begin(three);
    let leaver;
    await trial.round(async () => {
      leaver = await removeTwoUsers(trial);
      await trial.kill('n2');
      await trial.start('n2');
      await trial.together();
      await roll(trial, seeds);
    });
    await assertRevoked(trial);
    leaver.close();
    await trial.round(async () => {
      await Promise.all(three.map((slot) => trial.kill(slot)));
      await trial.start(...three);
      leaver = trial.workload.resident(trial.boot('n2'), { user: leaver.user, rooms: leaver.rooms });
    });
    await assertRevoked(trial);
    assert.ok(leaver.session.received.length > 0, 'the user has not come back with an old token');
  },

  /** While a user's hook is pending, another node accepts an event for that user. */
  async pending_hooks(trial) {
    const accepted = [];
    async function decide(request) {
      const { socket: { user } } = await json(request);
      if (!user.startsWith('hooked') || accepted.some((one) => one.user === user)) return;
      const { length: id } = trial.history.events;
      if (await publisherOf(trial, 'n0').emit(`user:${user}`)) accepted.push({ user, id });
    }
    const backend = http.createServer((request, response) => decide(request).catch(() => {}).then(() => response.end('{}')));
    await once(backend.listen(0, '127.0.0.1').unref(), 'listening');
    const clients = [];
    async function arrive(slot) {
      for (let i = 0; i < 10; i++) clients.push(trial.workload.resident(trial.boot(slot), { user: `hooked${clients.length}` }));
      await trial.workload.connected();
    }
    await trial.begin(three, { hookUrl: `http://127.0.0.1:${backend.address().port}/` });
    await trial.round(() => arrive('n1'));
    await trial.round(() => trial.disturb('pause', ['n2'], seeds, () => arrive('n1')));
    await trial.round(async () => {
      await roll(trial, ['n2']);
      await arrive('n2');
    });
    assert.equal(accepted.length, clients.length);
    const arrived = new Set(trial.history.sessions.flatMap(({ received }) => received.map(({ id }) => id)));
    assert.deepEqual(accepted.filter(({ id }) => !arrived.has(id)), [], 'events are lost while a hook was pending');
  },
};

/** The application bans a user in its middleware alone, and a stop then moves that user's session. */
export async function bannedInRoll(trial) {
  await trial.begin(three);
  await trial.round(async () => {
    const client = trial.workload.resident(trial.boot('n2'), { rooms: [] });
    await trial.workload.connected();
    for (const slot of three) await publisherOf(trial, slot).call('ban', { user: client.user });
    let refusal;
    client.socket.on('connect_error', ({ message }) => {
      if (message !== 'banned') return;
      refusal = message;
      client.close();
    });
    client.socket.on('disconnect', () => trial.workload.track(publisherOf(trial, 'n0').emit(`user:${client.user}`)));
    await trial.stop('n2');
    await waitFor(() => refusal || client.session.connections.length > 1, 'the return of the banned user');
    assert.deepEqual([refusal, client.session.connections.length], ['banned', 1]);
    await trial.start('n2');
  });
}
