// A PostgreSQL that the nodes share with other programs: their locks, their pooler, and too few connections.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../lib/wait.mjs';
import {
  ban, call, entry, failsInTime, hears, key, publish, range, read, reader, room, startNode, startNodes, succeeds, succeedsSoon,
} from '../lib/calls.mjs';
import { startPgBouncer } from '../lib/proxies.mjs';
import { postgres } from '../lib/runner.mjs';
import { run } from '../lib/tools.mjs';

const waitsForLock = `wait_event_type = 'Lock'`;
const queryTimeout_ms = 4000;
const loginInterval_ms = 10_000;

async function leavesNoWaiters(stage, database, url) {
  const node = await startNode(stage, { url });
  await publish(node, room, 'before');
  const release = await database.lock('BEGIN; LOCK @meta, @rooms, @entries, @entities, @revocations');
  // The first waits are those of open connections, and the later ones also those of logins.
  const endOfWaits = () => database.awaitEndOfQueries(waitsForLock);
  await Promise.all([failsInTime(node, 'history', { room }), endOfWaits().then(endOfWaits)]);
  await release();
  await succeedsSoon(node, 'publish', entry(room, 'after'), key('k'));
  assert.deepEqual(await read(node, room), ['before', 'after']);
}

postgres('extended', 'waits for locked tables end on the server too', (stage, database) =>
  leavesNoWaiters(stage, database, database.url));

postgres('extended', 'waits for locked tables end behind PgBouncer too', async (stage, database) =>
  leavesNoWaiters(stage, database, await startPgBouncer(stage, database, { default_pool_size: 20 })));

async function assertOtherRoomsWork(node) {
  const began = performance.now();
  await Promise.all([publish(node, 'chat:0', 0), publish(node, 'chat:2', 0), read(node, 'chat:2')]);
  assert.ok(performance.now() - began < queryTimeout_ms, 'other rooms have waited for the locked one');
}

for (const [subject, rows] of [
  ['its row', `@rooms WHERE name = '${room}'`],
  ['an entry to replace', `@entries WHERE room = (SELECT id FROM @rooms WHERE name = '${room}')`],
]) {
  const statement = `BEGIN; DO $$ BEGIN PERFORM FROM ${rows} FOR UPDATE; END $$`;

  postgres('extended', `a room with a lock on ${subject} fails alone`, async (stage, database) => {
    const node = await startNode(stage, database);
    const [replaces] = await publish(node, room, 'before');
    const release = await database.lock(statement);
    const request = ['publish', entry(room, 'edited', { replaces }), key('k')];
    let hasFailed = false;
    await Promise.all([
      failsInTime(node, ...request).finally(() => { hasFailed = true; }),
      waitFor(async () => {
        await assertOtherRoomsWork(node);
        assert.deepEqual([await read(node, room), await node.metric('store_up')], [['before'], 1]);
        return hasFailed;
      }, 'the answer for the locked room'),
    ]);
    await release();
    await succeedsSoon(node, ...request);
    assert.deepEqual(await read(node, room), ['edited']);
  });

  postgres('extended', `a room with a lock on ${subject} keeps its order`, async (stage, database) => {
    const node = await startNode(stage, database, { lanes: 1 });
    const client = await reader(stage, node, room);
    const [replaces] = await publish(node, room, 'before');
    const release = await database.lock(statement);
    const [values, answers] = [range(16), []];
    // Each publish has reached the node once the later calls for other rooms are answered.
    for (const value of values) {
      answers.push(call(node, 'publish', entry(room, value, value === 0 ? { replaces } : {})).catch((error) => error));
      await assertOtherRoomsWork(node);
      if (value === 10) await release();
    }
    for (const { status, text } of await Promise.all(answers)) assert.equal(status, 200, text);
    assert.deepEqual(await read(node, room), values);
    await hears(client, ['before', ...values]);
  });
}

postgres('extended', `a node leaves nothing on PgBouncer's connection to the server`, async (stage, database) => {
  const url = await startPgBouncer(stage, database, { default_pool_size: 1, server_reset_query_always: 0 });
  const sessionState = async () => (await run([`${database.server.bin}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1', url], `
    DO $$ BEGIN END $$; -- This loads PL/pgSQL, which adds its settings to the list.
    SELECT pg_backend_pid();
    SELECT name, setting FROM pg_settings;
    SELECT name FROM pg_prepared_statements;
    SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
    SELECT pg_listening_channels()`)).split('\n');
  const before = await sessionState();
  const node = await startNode(stage, { url });
  await Promise.all([publish(node, room, 0), succeeds(node, ...ban('banned'))]);
  assert.deepEqual(await read(node, room), [0]);
  assert.deepEqual(await sessionState(), before);
});

/** No call may fail. The bursts go on until each node has tried its periodic login, which needs a connection too. */
async function servesBursts(stage, via, nodeCount) {
  const nodes = await startNodes(stage, via, nodeCount, { history_size: 1000 });
  const client = await reader(stage, nodes.at(-1), room);
  const end = performance.now() + loginInterval_ms + 1000;
  const values = [];
  await Promise.all(nodes.map(async (node) => {
    for (let round = 0; round < 3 || performance.now() < end; round++) {
      const burst = range(4).map((i) => `${node.name}.${round}.${i}`);
      values.push(...burst);
      const callsFor = (value) => [publish(node, room, value), read(node, room, { last: 5 }), succeeds(node, ...ban(value))];
      await Promise.all([...burst.flatMap(callsFor), sleep(200)]);
    }
    assert.equal(await node.metric('store_up'), 1);
  }));
  const order = await read(nodes[0], room, { last: 1000 });
  assert.deepEqual([...order].sort(), values.sort());
  await hears(client, order);
}

postgres('extended', 'a connection limit of 1 is enough for one node', async (stage, database) =>
  servesBursts(stage, await database.createRole('CONNECTION LIMIT 1'), 1));

postgres('extended', 'a connection limit of 3 is enough for three busy nodes', async (stage, database) =>
  servesBursts(stage, await database.createRole('CONNECTION LIMIT 3'), 3));

// PgBouncer accepts each login, and lets the first query wait for a free connection.
postgres('extended', 'a connection limit of PgBouncer in session mode fails no call', async (stage, database) =>
  servesBursts(stage, { url: await startPgBouncer(stage, database, { pool_mode: 'session', default_pool_size: 1 }) }, 1));

postgres('long', 'slow commits of three nodes to one room fail no publish', async (stage, database) => {
  const nodes = await startNodes(stage, database, 3);
  await database.sql(`CREATE FUNCTION public.slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      IF current_setting('test.has_slept', true) IS DISTINCT FROM 'on' THEN
        PERFORM set_config('test.has_slept', 'on', true), pg_sleep(0.4); END IF; RETURN NULL; END $$;
    CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON @entries INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.slow()`);
  await Promise.all(range(18).map((i) => publish(nodes[i % 3], room, ...range(5))));
  assert.equal(await database.count('@entries'), 90);
});
