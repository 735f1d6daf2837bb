// Plans in which clients must recover. They know their situation exactly, so they demand more than the checker can.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../lib/wait.mjs';
import { seeds } from './boot.mjs';
import { allBut, allSlots, firstSlots } from './slots.mjs';
import { rooms } from './workload.mjs';

const three = ['n0', 'n1', 'n2'];
const publisherOf = (trial, slot) => trial.workload.callers.get(trial.boot(slot)).publisher;
const goAway = (clients) => Promise.all(clients.map((client) => client.goAway()));
const returnTo = (trial, clients, slot) => Promise.all(clients.map((client) => client.returnTo(trial.boot(slot))));
export const assertNoGap = ({ history }) => assert.deepEqual(history.gaps, []);
/** The options of the plans in which sessions outlast a gap. */
const notifying = { notifiesOfGaps: true };
const told = (clients) => waitFor(() => clients.every(({ session }) => session.notices.length > 0), 'the notices of the gap');

export function assertNoNewSession({ history }) {
  const users = history.sessions.filter(({ startsAnew }) => !startsAnew).map(({ user }) => user);
  assert.deepEqual(users.filter((user, i) => users.indexOf(user) < i), []);
}

/** Each node that serves sends an event to each client. */
function notify(trial, clients) {
  const publishers = trial.living.filter((boot) => boot.serves).map(({ slot }) => publisherOf(trial, slot));
  return Promise.all(publishers.flatMap((publisher) => clients.map(({ user }) => publisher.emit(`user:${user}`))));
}

/** The clients miss events, and must recover on `slot`. */
export async function move(trial, clients, slot) {
  assert.notEqual(clients.length, 0, `no client is there to move to ${slot}`);
  await goAway(clients);
  await notify(trial, clients);
  const outcomes = await returnTo(trial, clients, slot);
  const failed = clients.filter((_, i) => !outcomes[i]).map(({ user }) => user);
  assert.equal(failed.length, 0, `${failed} did not recover on ${slot}`);
}

export async function roll(trial, slots) {
  for (const slot of slots) {
    await trial.stop(slot);
    await trial.start(slot);
    await trial.together();
    await trial.workload.connected();
  }
}

/** A round whose load begins when `slot` is cut off and knows it. So that slot holds all its messages for all nodes. */
function whileHeld(trial, kind, slot, meanwhile) {
  return trial.round(() => trial.disturb(kind, [slot], allBut(slot), async () => {
    await trial.together(trial.living.map((boot) => boot.slot).filter((other) => other !== slot));
    await trial.together([slot]);
    trial.workload.start();
    await meanwhile();
  }), { idle: true });
}

const rolls = {
  async quiet_roll(trial) {
    await trial.begin(three);
    await trial.round(() => roll(trial, three));
    assertNoNewSession(trial);
  },

  async paused_before_roll(trial) {
    await trial.begin(three);
    await trial.round(async () => {
      for (let i = 0; i < 150; i++) trial.workload.quiet(trial.boot(seeds[i % seeds.length]));
      await trial.workload.connected();
      await trial.disturb('pause', ['n2'], seeds, () => sleep(45_000));
      await trial.together();
      await roll(trial, three);
    }, { empty: ['n2'] });
    assertNoNewSession(trial);
    assertNoGap(trial);
  },

  /** n2 holds events for n0 and n1, and stops. It has never met n4, to which the sessions of n0 have moved meanwhile. */
  async holder_stops_after_move(trial) {
    const [near, far] = [seeds, ['n2', 'n3']];
    await trial.begin(firstSlots, notifying);
    await trial.round(async () => {
      const clients = trial.workload.travellers('n0');
      await trial.disturb('cut', far, [...near, 'n4'], async () => {
        await Promise.all([near, far].map((side) => trial.together(side)));
        await notify(trial, clients);
        await trial.start('n4');
        await trial.together([...near, 'n4']);
        await move(trial, clients, 'n4');
        await trial.stop('n2');
      });
      await told(clients);
    }, { idle: true });
  },

  /** n4 never gets the removal of n2, so it cannot tell that the removal selects none of the sessions that have come from n0. */
  async removal_before_meeting(trial) {
    await trial.begin(firstSlots);
    await trial.round(() => trial.disturb('cut', ['n2', 'n3'], [...seeds, 'n4'], async () => {
      await trial.together(seeds);
      await publisherOf(trial, 'n2').command('leave', 'nobody', rooms.secret);
      await trial.start('n4');
      await trial.together([...seeds, 'n4']);
      await move(trial, trial.workload.travellers('n0'), 'n4');
    }), { idle: true });
  },

  async gap_before_roll(trial) {
    await trial.begin(three, { hold_ms: 3000, ...notifying });
    await trial.round(async () => {
      // These clients are on the larger side, because the smaller one closes its own.
      const [absent, ...present] = trial.workload.travellers('n0');
      await absent.goAway();
      await trial.disturb('cut', ['n2'], seeds, () => trial.together(seeds).then(() => sleep(3 * trial.history.hold_ms)));
      await told(present);
      assert.equal(await absent.returnTo(trial.boot('n0')), false, 'a client that was away during the gap has recovered');
    });
    await trial.round(() => roll(trial, three));
  },
};

/** Each of these runs behind a firewall that drops, and behind one that rejects. `kind` is cut or reject. */
const silences = {
  async dead_host(trial, kind) {
    await trial.begin(allSlots);
    await trial.round(async () => {
      const [early, late] = seeds.map((slot) => trial.workload.travellers(slot));
      await trial.unplug('n4', { rejects: kind === 'reject' });
      for (const slot of ['n1', 'n2', 'n3']) await move(trial, early, slot);
      await trial.together();
      await move(trial, [...early, ...late], 'n0');
    });
    await trial.round(() => trial.start('n4'));
    assertNoGap(trial);
  },

  /** The searches of n1 reach n0 only after their clients have returned there: soon after, and long after. */
  async abandoned_search(trial, kind) {
    await trial.begin(three);
    for (const delay_ms of [0, 5000]) {
      await trial.round(async () => {
        const clients = trial.workload.travellers('n0');
        await goAway(clients);
        await trial.disturb(kind, ['n0'], ['n1'], async () => {
          await Promise.all(clients.map((client) => client.giveUpOn(trial.boot('n1'), 500)));
          await returnTo(trial, clients, 'n0');
          await sleep(delay_ms);
        });
      });
    }
    assertNoNewSession(trial);
    assertNoGap(trial);
  },

  async cut_off_return(trial, kind) {
    await trial.begin(three);
    await trial.round(() => trial.disturb(kind, ['n2'], seeds, async () => {
      const clients = trial.workload.travellers('n2');
      await move(trial, clients, 'n2');
      await trial.together(seeds);
      await trial.together(['n2']);
      await move(trial, clients, 'n2');
    }));
    assertNoNewSession(trial);
    assertNoGap(trial);
  },

  async silent_publisher(trial, kind) {
    await trial.begin(firstSlots);
    await whileHeld(trial, kind, 'n3', async () => {
      const [once, twice, back] = three.map((slot) => trial.workload.travellers(slot));
      await move(trial, [...once, ...twice], 'n2');
      await move(trial, [...twice, ...back], 'n0');
      await move(trial, back, 'n2');
    });
    assertNoNewSession(trial);
    assertNoGap(trial);
  },

  // One of the two nodes of each move has had events of n3 that the other has not.
  async uneven_silence(trial, kind) {
    await trial.begin(firstSlots, notifying);
    let behind;
    await trial.round(() => trial.disturb(kind, ['n3'], ['n0'], async () => {
      const ahead = trial.workload.travellers('n1');
      behind = trial.workload.travellers('n0');
      const witness = ahead.find((client) => !client.isQuiet);
      const { length: id } = trial.history.events;
      await publisherOf(trial, 'n3').emit(rooms.team);
      await waitFor(() => witness.session.received.some((event) => event.id === id), 'the event of n3');
      await trial.disturb(kind, ['n3'], ['n1', 'n2'], () => Promise.all([move(trial, ahead, 'n0'), move(trial, behind, 'n1')]));
    }));
    await told(behind);
    assertNoNewSession(trial);
    await trial.round(() => move(trial, trial.workload.travellers('n1'), 'n2'));
  },

  async held_removal(trial, kind) {
    await trial.begin(three);
    let banned;
    await whileHeld(trial, kind, 'n2', async () => {
      const leaver = trial.workload.resident(trial.boot('n0'), { rooms: [rooms.team, rooms.secret] });
      banned = trial.workload.resident(trial.boot('n0'));
      await trial.workload.connected();
      await publisherOf(trial, 'n2').command('leave', leaver.user, rooms.secret);
      await publisherOf(trial, 'n2').command('disconnect', banned.user);
      await move(trial, trial.workload.travellers('n0'), 'n1');
      banned.nextBoot = undefined;
    });
    assert.equal(banned.session.connections.at(-1).reason, 'io server disconnect');
    assertNoGap(trial);
  },

  // The removal reaches n1 before the session does, and n0 after it has gone. A bar would reach n0 earlier, through n1.
  async missed_removal(trial, kind) {
    await trial.begin(three);
    let session;
    await trial.round(async () => {
      const nextBoot = () => trial.boot('n1'); // On n0, the late removal would close the new session too.
      const client = trial.workload.resident(trial.boot('n0'), { rooms: [rooms.team, rooms.secret], nextBoot });
      await trial.workload.connected();
      ({ session } = client);
      await trial.disturb(kind, ['n2'], ['n0'], async () => {
        await publisherOf(trial, 'n2').command('leave', client.user, rooms.secret, { bar: false });
        await trial.disturb(kind, ['n2'], ['n1'], async () => {
          await goAway([client]);
          assert.deepEqual(await returnTo(trial, [client], 'n1'), [false]);
          await publisherOf(trial, 'n2').emit(rooms.secret);
        });
        await waitFor(() => client.session !== session, 'a new session');
      });
    });
    const { events, commands: [leave] } = trial.history;
    const isLeaked = ({ room, sender, sentAt }) => room === leave.room && sender === leave.sender && sentAt > leave.sentAt;
    assert.ok(!session.received.some(({ id }) => isLeaked(events[id])), 'the session has got events from after its removal');
  },
};

export const recoveryPlans = { ...rolls };
for (const [name, plan] of Object.entries(silences)) {
  recoveryPlans[`${name}_drop`] = (trial) => plan(trial, 'cut');
  recoveryPlans[`${name}_reject`] = (trial) => plan(trial, 'reject');
}
