// Official clients of nodes in backend mode that must all recover: quiet ones, many at once, and beside heavy ones.
//
//   node recovery.mjs [CASE...] [--scale N] [--repeat N]
//
// `--scale` divides the clients of `shared_events`, and the bytes that they may take, by N.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { api, argumentsOf, openClient, pause, sign, variables } from '../backend/lib.mjs';
import { assertDelivery } from './lib/checker.mjs';
import { isAlive, metric, nameOf, patience_ms, program, until } from '../lib/launcher.mjs';
import { runCases } from '../lib/stage.mjs';
import { slowness } from '../lib/wait.mjs';

const wave_size = 100;
const reconnection_delay_ms = 1000;
const recovering = (options) => variables({ connection_state_recovery: true, ping_timeout: patience_ms, ...options });
const range = (count) => Array.from({ length: count }, (_, i) => i);
const all = (clients, holds, what) =>
  until(() => clients.every(holds), () => `${what}: ${clients.filter((one) => !holds(one)).length} lack it`);

async function connect(node, clients) {
  for (let first = 0; first < clients.length; first += wave_size) {
    const wave = clients.slice(first, first + wave_size);
    for (const client of wave) {
      client.io.uri = node.url;
      client.connect();
    }
    await all(wave, (one) => one.connected, 'a connection');
  }
}

let userCount = 0;

/** Connects new users. They return only by `connect`. */
async function arrive(stage, node, count, rooms = []) {
  const tokens = await Promise.all(range(count).map(() => sign({ sub: `${userCount++}`, rooms })));
  const clients = tokens.map((token) => openClient(stage, node, { token }, { autoConnect: false }));
  await connect(node, clients);
  return clients;
}

/** The bytes are a further argument after the number. */
async function emit(node, selection, event, number, bytes = 0) {
  assert.equal((await api(node, 'emit', { ...selection, event, args: [number, 'x'.repeat(bytes)] })).status, 200);
}

/** All clients have recovered, and have got the `count` events `missed` once and in order, and no notice of a gap. */
async function assertRecovered(node, clients, count) {
  const recovered = clients.filter((one) => one.recovered).length;
  assert.equal(recovered, clients.length, `${recovered} of ${clients.length} have recovered`);
  await emit(node, { all: true }, 'last', 0);
  await all(clients, (one) => argumentsOf(one, 'last').length > 0, 'the last event');
  for (const one of clients) {
    assertDelivery([argumentsOf(one, 'missed'), argumentsOf(one, 'gossamer:gap')], [range(count), []], 'the replayed events');
  }
}

/** Rolls the fleet. Each client misses one event of `sender`, which stays, and then returns. */
async function roll(fleet, sender, clients) {
  await Promise.all([fleet.roll(), ...clients.map(async (client) => {
    const { id } = client;
    await until(() => !client.connected, 'the disconnect');
    await emit(sender, { to: [id] }, 'missed', 0);
    client.io.reconnection(true); // It may reach another old node, whose stop begins a moment later.
    await connect(fleet, [client]);
  })]);
  await all(clients, (one) => one.connected, 'the return');
}

async function startFleet(stage, options, flags = []) {
  const sender = await stage.node(recovering(options));
  return { sender, fleet: await stage.fleet(['--drain-time=500', ...flags], recovering(options)) };
}

/** The supervisor kills the node that hangs before it stops another, so only that node's sessions are lost. */
async function rollWithHungNode(stage, flags) {
  const { sender, fleet } = await startFleet(stage, {}, [`--watchdog=${4 * patience_ms}`, ...flags]);
  const clients = await arrive(stage, fleet, 90);
  const ids = clients.map(({ id }) => id);
  const lostCount = await metric(fleet.ops + 2, 'sockets');
  const victim = fleet.pids().find((pid) => nameOf(pid).startsWith('node3'));
  process.kill(victim, 'SIGSTOP');
  let closedEarly = 0;
  for (const client of clients) {
    client.io.reconnection(true);
    client.io.on('reconnect_attempt', () => { closedEarly += Number(isAlive(victim)); });
  }
  await fleet.roll();
  await all(clients, (one) => one.connected && one.ends.length > 0, 'the return');
  assert.equal(closedEarly, 0, 'a node has closed clients while the hung one lived');
  const kept = clients.filter(({ id }, i) => id === ids[i]);
  assert.equal(kept.length, clients.length - lostCount);
  await assertRecovered(sender, kept, 0);
}

/**
 * A paused member delays the move to the node that the clients try first. Meanwhile `giveUp(attempts, thatNode)` ends
 * the attempts, and each client tries the source, the same node or a third one.
 */
async function secondAttempt(stage, giveUp, targets) {
  const [source, first, third, paused] = await stage.cluster(4, recovering({ cluster_handover_time: patience_ms }));
  const nodes = targets.map((name) => ({ source, first, third })[name]);
  const clients = await arrive(stage, source, nodes.length);
  for (const client of clients) client.io.engine.close();
  await until(async () => await source.metric('recovery_sessions') === clients.length, 'the absence of all');
  await emit(source, { all: true }, 'missed', 0);
  process.kill(paused.pid, 'SIGSTOP');
  const attempts = clients.map(({ auth, _pid: pid }) => openClient(stage, first, { ...auth, pid }));
  await until(async () => await first.metric('recovery_sessions') + await first.metric('sockets') >= clients.length, 'the moves');
  const givenUp = giveUp(attempts, first);
  await Promise.all(clients.map((client, i) => connect(nodes[i], [client])));
  process.kill(paused.pid, 'SIGCONT');
  await givenUp;
  await assertRecovered(source, clients, 1);
}

const closeAll = (attempts) => attempts.forEach((one) => one.io.engine.close());

const cases = {
  /** The clients have had no event, or only those of presence. */
  async quiet_roll(stage) {
    const { sender, fleet } = await startFleet(stage, { presence_rooms: 'team:*' });
    const clients = [...await arrive(stage, fleet, 40), ...await arrive(stage, fleet, 10, ['team:1'])];
    assert.ok(clients.every((one) => one._lastOffset === undefined), 'a client has an offset');
    await roll(fleet, sender, clients);
    await assertRecovered(sender, clients, 1);
  },

  /** The clients' last event is older than the time for which events are stored. */
  async old_offset(stage) {
    const window_ms = 10_000 * slowness;
    const { sender, fleet } = await startFleet(stage, { connection_state_recovery_max_disconnection_duration: window_ms });
    const clients = await arrive(stage, fleet, 30);
    await emit(sender, { all: true }, 'early', 0);
    await all(clients, (one) => one._lastOffset, 'an offset');
    await sleep(window_ms);
    await until(async () => (await fleet.metrics('recovery_events')).every((count) => count === 0), 'the end of the event');
    await roll(fleet, sender, clients);
    await assertRecovered(sender, clients, 1);
  },

  /** 2,000 clients miss the same 100 kB, and return to any of 8 lanes. A copy for each would be three times the limit. */
  async shared_events(stage, { scale }) {
    const node = await stage.node(recovering({ lanes: 8, connection_state_recovery_bytes_max: Math.floor((64 << 20) / scale) }));
    const clients = await arrive(stage, node, 2000 / scale);
    await emit(node, { all: true }, 'early', 0);
    await all(clients, (one) => one._lastOffset, 'an offset');
    for (const client of clients) client.io.engine.close();
    await until(async () => await node.metric('recovery_sessions') === clients.length, 'the absence of all');
    for (const number of range(100)) await emit(node, { all: true }, 'missed', number, 1000);
    await connect(node, clients.reverse());
    await assertRecovered(node, clients, 100);
    assert.equal(await node.metric('recovery_evictions_total'), 0);
  },

  /** A node with 4,000 clients stops. 32 of them, spread among the others, are in a room that has carried 20 MB. */
  async heavy_room(stage) {
    const [a, b] = await stage.cluster(2, recovering({ cluster_handover_time: patience_ms }));
    const [heavy, light] = [[], []];
    while (heavy.length < 32) {
      heavy.push(...await arrive(stage, a, 4, ['heavy']));
      light.push(...await arrive(stage, a, 496));
    }
    const clients = [...heavy, ...light];
    await emit(a, { all: true }, 'early', 0);
    await all(clients, (one) => one._lastOffset, 'an offset');
    for (const number of range(200)) {
      await emit(a, { to: ['heavy'] }, 'ballast', number, 100_000);
      await all(heavy, (one) => argumentsOf(one, 'ballast').length > 0, 'the ballast');
      for (const one of heavy) one.events.length = 0;
    }
    await a.stop();
    await all(clients, (one) => !one.connected, 'the disconnect');
    await connect(b, clients);
    await assertRecovered(b, clients, 0);
    assertDelivery(heavy.flatMap((one) => argumentsOf(one, 'ballast')), [], 'a client has got an event twice');
  },

  second_attempt: (stage) => secondAttempt(stage, closeAll, ['source', 'first', 'third']),
  second_attempt_after_stop: (stage) => secondAttempt(stage, (attempts, node) => {
    closeAll(attempts);
    return node.stop();
  }, ['source', 'third']),

  /** The CONNECT of an attempt lies unread at a paused node, until its client has recovered at another. */
  async stale_attempt(stage) {
    const [source, paused] = await stage.cluster(2, recovering());
    const [client] = await arrive(stage, source, 1);
    client.io.engine.close();
    let present;
    const stale = openClient(stage, paused, (send) => { present = send; });
    await until(() => present, 'the transport');
    await pause(paused);
    present({ ...client.auth, pid: client._pid });
    await sleep(reconnection_delay_ms);
    await connect(source, [client]);
    paused.signal('SIGCONT');
    await until(() => stale.connected, 'the answer to the stale attempt');
    assert.notEqual(stale.id, client.id);
    assert.deepEqual([client.recovered, client.connected], [true, true]);
  },

  hung_roll: (stage) => rollWithHungNode(stage, []),
  hung_roll_in_place: (stage) => rollWithHungNode(stage, ['--roll-in-place']),
};

await runCases(program, cases, { scale: 1 });
