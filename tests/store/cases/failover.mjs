// PostgreSQL servers that stop being the primary, and commits that are not as durable as they seem.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { waitFor } from '../../lib/wait.mjs';
import {
  ask, ban, call, entry, failsInTime, hears, isRepeat, key, optionsFor, publish, reaches, read, reader, room, startDocuments,
  startNode, startNodes, succeedsSoon, valuesOf, visitor,
} from '../lib/calls.mjs';
import { ownPostgres, PostgresDatabase } from '../lib/databases.mjs';
import { Relay, startPgBouncer } from '../lib/proxies.mjs';
import { plain } from '../lib/runner.mjs';

const waitsForStandby = `wait_event = 'SyncRep'`;

/** Declares a case `run(stage, { primary, standby, url })`. The URL names both servers, and the primary first. */
const withStandby = (name, run) => plain('extended', `postgres: ${name}`, async (stage) => {
  const primary = await ownPostgres(stage, { fsync: 'off' });
  const standby = new PostgresDatabase(stage, await primary.server.startStandby());
  stage.after(standby.server.stop);
  const hosts = [primary, standby].map(({ url }) => new URL(url).host);
  await run(stage, { primary, standby, url: primary.url.replace(hosts[0], hosts.join(',')) });
});

/** Makes the node open several connections. One that it opened later would lead to the new primary by itself. */
async function fillPool(node, database) {
  const release = await database.lock('BEGIN; LOCK @rooms, @revocations');
  const requests = [['history', { room: 'chat:2' }], ['publish', entry('chat:3', 0)], ban('other')];
  await Promise.all([
    ...requests.map((request) => succeedsSoon(node, ...request)),
    waitFor(async () => await database.countBackends(`wait_event_type = 'Lock'`) >= 3, 'three waiting backends').then(release),
  ]);
}

withStandby('after a switchover, a node that only reads serves no page of the old primary', async (stage, servers) => {
  const [writer, node] = await startNodes(stage, servers, 2);
  const client = await reader(stage, node, room);
  const [replaces] = await publish(writer, room, 'regretted');
  await hears(client, ['regretted']);
  await fillPool(node, servers.primary);
  await servers.primary.server.configure('default_transaction_read_only', 'on');
  await servers.standby.server.promote();
  await succeedsSoon(writer, 'publish', entry(room, 'edited', { replaces }), key('k'));
  assert.deepEqual(valuesOf(await succeedsSoon(node, 'history', { room })), ['edited']);
  await hears(client, ['regretted', 'edited']);
  await reaches(node, 'store_up', 1);
});

/** `redirect` affects only new connections to the URL of `via`. The node's open ones could still read and write. */
async function followsNewLogins(stage, { primary, standby }, via, redirect) {
  const node = await startNode(stage, via);
  const client = await reader(stage, node, room);
  await publish(node, room, 'before');
  await fillPool(node, primary);
  await standby.server.promote();
  await primary.server.configure('synchronous_standby_names', '');
  await redirect();
  await publish(await stage.startAlone(optionsFor(standby)), room, 'elsewhere');
  await hears(client, ['before', 'elsewhere']);
  const rooms = [room, 'chat:2', 'chat:3'];
  await Promise.all([
    ...rooms.map((name) => succeedsSoon(node, 'publish', entry(name, 'moved on'), key(name))),
    succeedsSoon(node, ...ban('moved on')),
  ]);
  assert.deepEqual([await primary.contains('moved on'), await standby.contains('moved on')], [false, true]);
  await hears(client, ['before', 'elsewhere', 'moved on']);
}

withStandby('a node leaves a database that is read-only for new logins', (stage, servers) =>
  followsNewLogins(stage, servers, servers,
    () => servers.primary.sql('ALTER DATABASE gossamer SET default_transaction_read_only = on')));

withStandby('a node follows a proxy that now leads to another server', async (stage, servers) => {
  const relay = await Relay.start(stage, servers.primary);
  await followsNewLogins(stage, servers, relay, () => { relay.targetPort = servers.standby.server.port; });
});

withStandby('an old primary that returns writable is not used', async (stage, { primary, standby, url }) => {
  const node = await startNode(stage, { url });
  await publish(node, room, 'before');
  await primary.server.kill();
  await standby.server.promote();
  await succeedsSoon(node, 'publish', entry(room, 'promoted'), key('promoted'));
  await primary.server.start();
  await primary.server.configure('synchronous_standby_names', '');
  await standby.closeConnections();
  await succeedsSoon(node, 'publish', entry(room, 'returned'), key('returned'));
  assert.deepEqual(await read(node, room), ['before', 'promoted', 'returned']);
  assert.deepEqual(await read(await stage.startAlone(optionsFor({ url })), room), ['before', 'promoted', 'returned']);
  await standby.server.stop();
  await Promise.all([failsInTime(node, 'publish', entry(room, 'alone')), failsInTime(node, 'history', { room })]);
  assert.equal(await primary.count('@entries'), 1);
});

/** Cancels each wait for the standby, as a watchdog does, until `answers` has settled. Resolves to its value. */
async function cancellingWaits(database, answers) {
  let [hasSettled, hasCancelled] = [false, false];
  const watchdog = waitFor(async () => {
    if (await database.sql(`SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE ${waitsForStandby}`)) hasCancelled = true;
    return hasSettled;
  }, 'the answers');
  const [results] = await Promise.all([answers.finally(() => { hasSettled = true; }), watchdog]);
  assert.ok(hasCancelled, 'no commit has waited for the standby');
  return results;
}

for (const [tier, level] of [['long', 'notice'], ['extended', 'error']]) {
  plain(tier, `postgres: a cancelled wait for the standby is no success, with client_min_messages=${level}`, async (stage) => {
    const database = await ownPostgres(stage, { fsync: 'off', client_min_messages: level });
    const editor = await visitor(stage, (await startDocuments(stage, { url: await database.server.createDatabase() }, 1))[0]);
    const node = await stage.startAlone(optionsFor(database));
    await publish(node, room, 'before');
    assert.equal(await ask(editor, 'append', 'doc', 'before'), 1);
    await database.server.configure('synchronous_standby_names', 'absent');
    const requests = [['publish', entry(room, 'in doubt'), key('k')], ban('banned')];
    const answers = await cancellingWaits(database,
      Promise.all([...requests.map((request) => call(node, ...request)), ask(editor, 'append', 'doc', 'in doubt')]));
    assert.deepEqual(answers.map(({ error }) => error?.code), ['outcome_unknown', 'unavailable', 'outcome_unknown']);
    assert.match(answers[1].error.message, /is applied, but may not survive/);
    // The repeats find their rows on the primary, which does not show that a standby has them.
    await cancellingWaits(database, Promise.all(requests.map((request) => failsInTime(node, ...request))));
    await database.server.configure('synchronous_standby_names', '');
    assert.ok(isRepeat(await succeedsSoon(node, ...requests[0])));
    await succeedsSoon(node, ...requests[1]);
    assert.deepEqual(await read(node, room), ['before', 'in doubt']);
  });
}

withStandby('commits that wait for an absent standby leave no backends behind', async (stage, { primary, standby, url }) => {
  const node = await startNode(stage, { url });
  await publish(node, room, 'before');
  await standby.server.stop();
  const request = ['publish', entry(room, 'in doubt'), key('k')];
  const [error] = await Promise.all([failsInTime(node, ...request), primary.awaitEndOfQueries(waitsForStandby)]);
  assert.equal(error.code, 'outcome_unknown');
  await standby.server.start();
  await succeedsSoon(node, ...request);
  await primary.server.kill();
  await standby.server.promote();
  assert.deepEqual(valuesOf(await succeedsSoon(node, 'history', { room })), ['before', 'in doubt']);
});

plain('extended', 'postgres: a start warns of each setting that can lose commits, and of no other', async (stage) => {
  const database = await ownPostgres(stage);
  async function assertWarnings(...causes) {
    const node = await startNode(stage, database);
    await publish(node, room, 0);
    const warningOf = (cause) => new RegExp(`warn.*${cause}`, 'i');
    await waitFor(() => causes.every((cause) => warningOf(cause).test(node.output)), `warnings of ${causes}`);
    await node.stop();
    assert.deepEqual(['synchronous_commit', 'fsync', 'unlogged'].filter((cause) => warningOf(cause).test(node.output)), causes);
  }
  await database.sql('ALTER ROLE gossamer SET synchronous_commit = local');
  await assertWarnings();
  await database.server.configure('synchronous_standby_names', 'absent');
  await assertWarnings('synchronous_commit');
  await database.server.configure('synchronous_standby_names', '');
  await database.sql('ALTER ROLE gossamer SET synchronous_commit = off');
  await assertWarnings('synchronous_commit');
  await database.sql('ALTER ROLE gossamer RESET synchronous_commit; ALTER TABLE @entries SET UNLOGGED');
  await database.server.configure('fsync', 'off');
  await assertWarnings('fsync', 'unlogged');
});

withStandby('a standby is passed over, and used through PgBouncer after its promotion', async (stage, { primary, standby }) => {
  const url = await startPgBouncer(stage, standby);
  const { host } = new URL(url);
  const node = await startNode(stage, { url: url.replace(host, `${host},${new URL(primary.url).host}`) });
  await publish(node, room, 'before');
  await primary.server.kill();
  await standby.server.promote();
  await succeedsSoon(node, 'publish', entry(room, 'after'), key('k'));
  assert.deepEqual(await read(node, room), ['before', 'after']);
});

plain('extended', 'postgres: open connections end for a new synchronous_commit, and for another database', async (stage) => {
  const database = await ownPostgres(stage, { fsync: 'off', synchronous_commit: 'off' });
  const store_file = stage.file('url', database.url);
  await (await startNode(stage, database)).stop();
  const copy = new PostgresDatabase(stage, database.server, await database.server.createDatabase('TEMPLATE gossamer'));
  const node = await startNode(stage, {}, { store_file });
  await fillPool(node, database);
  // A backend that is still logging in may get the new setting, and then rightly stays.
  const pids = await database.sql(`SELECT string_agg(pid::text, ',') FROM pg_stat_activity
    WHERE usename = 'gossamer' AND query <> ''; ALTER ROLE gossamer SET synchronous_commit = on`);
  await waitFor(async () => await database.countBackends(`pid IN (${pids})`) === 0, 'new connections');
  await publish(node, room, 'before'); // The node has a connection again, so only the move can end the last one.
  fs.writeFileSync(store_file, copy.url);
  await waitFor(async () => await database.countBackends('true') === 0, 'the move');
  await publish(node, room, 'moved on');
  assert.ok(await copy.contains('moved on'));
});
