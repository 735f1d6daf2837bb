// `gossamer cluster` in backend mode (GOSSAMER_PROGRAM) is rolled while all of its parts work: the API, hooks, presence, the
// recovery of official clients, and the entities that hold idempotency keys. ThreadSanitizer sees these threads together here.
// A second case kills nodes that hold such keys.
//
// Each kind of traffic waits for its answer before it goes on, so a slow build gets less load and no backlog.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { api, argumentsOf, heard, scene, sign, variables } from '../backend/lib.mjs';
import { all_transports } from './lib/audience.mjs';
import { assertDelivery } from './lib/checker.mjs';
import { patience_ms, until } from '../lib/launcher.mjs';
import { Loops } from './lib/loops.mjs';

const room = 'team:7';
const lobby = 'team:visitors';
const users = Array.from({ length: 18 }, (_, i) => `user ${i}`).sort();

/** Repeats a request to the API as a backend does, if its node has closed the connection or asks for a repeat. */
async function accepted(fleet, route, body, headers) {
  let answer;
  let attempts = 0;
  await until(async () => {
    attempts++;
    answer = await api(fleet, route, body, headers).catch((error) => {
      if (!['ECONNRESET', 'EPIPE'].includes(error.code)) throw error;
      return { text: error.code };
    });
    return ![undefined, 409, 503].includes(answer.status);
  }, () => `${route}: ${answer.text}`);
  assert.equal(answer.status, 200, answer.text);
  return { ...answer, attempts };
}

const emitNumbered = (fleet, number) =>
  accepted(fleet, 'emit', { to: [room], event: 'numbered', args: [number] }, { 'idempotency-key': `event ${number}` });

/** The users that a client's presence events add up to. */
function listOf(client) {
  let listed = new Set();
  for (const [name, news] of client.events.filter(([one]) => one.startsWith('gossamer:presence'))) {
    if (name === 'gossamer:presence') listed = new Set(news.users.map((one) => one.user));
    for (const user of news.left ?? []) listed.delete(user);
    for (const { user } of news.joined ?? []) listed.add(user);
  }
  return [...listed].sort();
}

/** An official client with the default reconnection, on the transports of its number. */
async function open(stage, fleet, sub, number) {
  const options = { transports: all_transports[number % all_transports.length], reconnection: true, reconnectionDelay: 200 };
  const client = stage.open(fleet, { token: await sign({ sub }) }, options);
  client.on('question', (answer) => answer?.(sub)); // a replayed event has no callback
  await until(() => client.connected, () => `a connection of ${sub}: ${client.refusal?.message}`);
  return client;
}

/** The ack of an event, or undefined if the connection has ended before it. */
function ackOf(client, ...sent) {
  const ends = client.ends.length;
  return client.timeout(patience_ms).emitWithAck(...sent).catch((error) => {
    if (client.ends.length === ends) throw error;
  });
}

/** Returns the traffic, and how many attempts each numbered event has needed. */
function startTraffic(stage, fleet, clients) {
  const traffic = new Loops(stage);
  const attempts = [];
  traffic.repeat('emits', async (number) => { attempts.push((await emitNumbered(fleet, number)).attempts); });
  const requests = [
    ['count', { to: [room] }],
    ['sockets', { to: [room] }],
    ['presence', { room }],
    ['ask', { to: [`user:${users[0]}`], event: 'question', timeout: 200 }],
    // Only for visitors, because a client that `leave` selects while it is away does not recover.
    ['batch', { commands: ['join', 'leave'].map((op) => ({ op, to: [lobby], rooms: ['by api'] })) }],
  ];
  traffic.repeat('requests', (round) => accepted(fleet, ...requests[round % requests.length]));
  traffic.repeat('events', async (round) => {
    const ack = await ackOf(clients[round % clients.length], 'order', round);
    if (ack !== undefined) assert.equal(ack, round);
  });
  traffic.repeat('visits', async (round) => {
    const visitor = await open(stage, fleet, `visitor ${round % 5}`, round);
    const ack = await ackOf(visitor, 'gossamer:join', lobby);
    if (ack !== undefined) assert.deepEqual(ack, { ok: true });
    visitor.disconnect();
  });
  return { traffic, attempts };
}

scene('a roll under API traffic, hooks and presence loses no client, event or idempotency key', async (stage) => {
  const backend = await stage.backend('connect,join,event,disconnect', (body) => {
    if (body.type === 'connect') return { rooms: users.includes(body.socket.user) ? [room] : [] };
    return body.type === 'event' ? { ack: body.args } : {};
  });
  const fleet = await stage.fleet(
    ['--drain-time=1000'],
    variables({ ...backend.options, presence_rooms: 'team:*', presence_linger: patience_ms, connection_state_recovery: true }),
  );
  const clients = await Promise.all(users.map((sub, i) => open(stage, fleet, sub, i)));
  const ids = clients.map((one) => one.id);
  const allAreListed = () => until(() => clients.every((one) => isDeepStrictEqual(listOf(one), users)), 'the lists of users');
  await allAreListed();

  const { traffic, attempts } = startTraffic(stage, fleet, clients);
  await traffic.advances(10);
  await until(() => clients.every((one) => argumentsOf(one, 'numbered').length > 0), 'an event to recover from');
  await fleet.roll();
  await until(() => clients.every((one) => one.connected && one.ends.length > 0), 'the return of all clients');
  await traffic.advances(10);
  await traffic.stop();

  assert.deepEqual(clients.map((one) => one.id), ids);
  for (const number of attempts.keys()) {
    assert.equal((await emitNumbered(fleet, number)).headers.get('idempotent-replayed'), 'true', `the key of event ${number}`);
  }
  for (const client of clients) {
    const copies = (number) => argumentsOf(client, 'numbered').filter((one) => one === number).length;
    const missing = () => [...attempts.keys()].filter((number) => copies(number) === 0);
    await until(() => missing().length === 0, () => `violation: the events ${missing()} are missing`);
    // A request that has failed may have been partly delivered.
    assertDelivery([...attempts.keys()].filter((number) => copies(number) > attempts[number]), [], 'doubled events');
    assert.deepEqual(argumentsOf(client, 'gossamer:presence_diff').flatMap((news) => news.left), []);
  }
  await allAreListed();
  for (const type of ['connect', 'join', 'event', 'disconnect']) {
    await until(() => backend.of(type).length > 0, `the hook ${type}`);
  }
});

scene('the idempotency keys of emit survive the kill of one node after the other', async (stage) => {
  const nodes = await stage.nodesOf(3, { cluster_profile: 'fast' });
  const client = await stage.connect(nodes[0], { sub: users[0], rooms: [room] });
  const numbers = [];
  while (nodes.length > 1) {
    for (const node of nodes) {
      await until(async () => await node.metric('entity_shards_underreplicated') === 0, `the copies of ${node.name}`);
    }
    for (let i = 0; i < 60; i++) {
      await emitNumbered(nodes[i % nodes.length], numbers.length);
      numbers.push(numbers.length);
    }
    await until(() => argumentsOf(client, 'numbered').length === 60, 'the events');
    client.events.length = 0;
    await nodes.pop().stop('SIGKILL');
    for (const number of numbers) {
      const { headers } = await emitNumbered(nodes[0], number);
      assert.equal(headers.get('idempotent-replayed'), 'true', `the key of event ${number}`);
    }
    assertDelivery(await heard(nodes[0], [client]), [[]], 'a repeated request was delivered');
  }
});
