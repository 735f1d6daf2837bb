// Writers and databases that fail while the cluster runs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { argumentsOf, outcome, pause } from '../../backend/lib.mjs';
import { until } from '../../clients/lib/server.mjs';
import {
  accessOf, ban, bar, call, entry, failsInTime, hears, isRepeat, key, killAll, member, optionsFor, publish, range, reaches, read,
  reader, replace, room, startNode, startNodes, succeeds, succeedsSoon,
} from '../lib/calls.mjs';
import { ownPostgres } from '../lib/databases.mjs';
import { Relay } from '../lib/proxies.mjs';
import { both, plain, postgres, sqlite } from '../lib/runner.mjs';

/** Connects, emits, whispers and presence work, and the nodes are ready. */
async function assertServing(stage, nodes) {
  const clients = await Promise.all(nodes.map((node) => member(stage, node, ['team:1', room])));
  await succeeds(nodes[0], 'emit', { to: [room], event: 'note' });
  assert.equal(await outcome(clients[0], 'gossamer:whisper', 'team:1', 'typing'), true);
  for (const name of ['note', 'gossamer:whisper', 'gossamer:presence'])
    await until(() => argumentsOf(clients[1], name).length > 0, name);
  for (const node of nodes) assert.equal((await node.readiness()).status, 200);
}

/** `begin` causes the outage, and resolves to the function that ends it. The nodes use the URL of `via`. */
async function survivesOutage(stage, database, { begin, cause, via = database, allowsReads = false }) {
  const [a, b] = await startNodes(stage, via, 2, { whisper_rooms: 'team:*', presence_rooms: 'team:*' });
  const client = await reader(stage, b, room);
  await publish(a, room, 'before');
  const end = await begin();
  const during = ['publish', entry(room, 'during'), key('during')];
  const [error] = await Promise.all([
    failsInTime(a, ...during), failsInTime(a, ...ban('banned')), failsInTime(b, ...bar('barred')),
    failsInTime(b, 'forget', { room: 'chat:2' }), (allowsReads ? succeeds : failsInTime)(b, 'history', { room }),
    assertServing(stage, [a, b]),
  ]);
  assert.match(error.message, cause);
  assert.deepEqual(await accessOf(stage, b, ['banned', 'barred']), ['token_revoked', 'barred']);
  await until(() => a.metric('store_errors_total'), 'a counted error');
  if (!allowsReads) await reaches(a, 'store_up', 0);
  await end();
  const repeat = await succeedsSoon(a, ...during);
  if (error.code === 'unavailable') assert.ok(!isRepeat(repeat), 'violation: a publish was applied in spite of "unavailable"');
  await succeedsSoon(b, 'publish', entry(room, 'after'), key('after'));
  await hears(client, ['before', 'during', 'after']);
  await reaches(a, 'store_up', 1);
  await until(async () => await database.count('@revocations') === 2, 'the revocations in the store');
}

postgres('long', 'an outage by silent connections ends by itself', async (stage, database) => {
  const via = await Relay.start(stage, database);
  function begin() {
    via.isSilent = true;
    return () => via.heal();
  }
  await survivesOutage(stage, database, { via, begin, cause: /answer|reach|time/ });
});

both('extended', 'an outage by a lock ends by itself', (stage, database) =>
  survivesOutage(stage, database, { begin: () => database.lock(), cause: /lock|answer|time/, allowsReads: true }));

plain('extended', 'postgres: an outage by kill -9 ends by itself', async (stage) => {
  const database = await ownPostgres(stage);
  const { kill, start } = database.server;
  await survivesOutage(stage, database, { begin: () => kill().then(() => start), cause: /connect|reach/ });
});

postgres('extended', 'an outage by a lost right ends by itself', (stage, database) => {
  async function begin() {
    await database.sql('REVOKE ALL ON ALL TABLES IN SCHEMA gossamer FROM gossamer');
    return () => database.sql('GRANT ALL ON ALL TABLES IN SCHEMA gossamer TO gossamer');
  }
  return survivesOutage(stage, database, { begin, cause: /denies access/ });
});

sqlite('extended', 'no publish is answered once the file has been deleted', async (stage, database) => {
  const node = await startNode(stage, database);
  await publish(node, room, 0);
  assert.equal(fs.statSync(database.file).mode & 0o777, 0o600);
  fs.rmSync(database.file);
  assert.equal((await failsInTime(node, 'publish', entry(room, 1))).code, 'unavailable');
  assert.ok(!fs.existsSync(database.file));
});

postgres('extended', 'no call notices that idle connections were closed', async (stage, database) => {
  const node = await startNode(stage, database, { blocking_threads: 1 });
  const connections = `pg_stat_activity WHERE datname = '${database.name}' AND usename = 'gossamer'`;
  for (const round of range(3)) {
    await Promise.all(range(20).map(async (i) => {
      await Promise.all([publish(node, `chat:${i}`, round), succeeds(node, ...ban(`user ${i}`))]);
      assert.deepEqual(await read(node, `chat:${i}`), range(round + 1));
    }));
    assert.ok(await database.count(connections) <= 5);
    await database.sql(`SELECT pg_terminate_backend(pid, 30000) FROM ${connections}`);
  }
});

/** Sends a publish through the relay, and waits for its commit, of which the node hears nothing. */
async function commitUnanswered(database, relay, node, body, headers) {
  relay.loseAnswerTo(body.args[0]);
  const answer = call(node, 'publish', body, headers).catch((error) => error);
  await until(() => database.contains(body.args[0]), 'the commit');
  assert.equal(await Promise.race([answer, 'pending']), 'pending');
  return { answer };
}

postgres('default', 'a commit whose answer is lost is repeated, and counts once', async (stage, database) => {
  const relay = await Relay.start(stage, database);
  const node = await startNode(stage, relay);
  const client = await reader(stage, node, room);
  const [replaces] = await publish(node, room, 'before');
  for (const [body, headers] of [[entry(room, 'lost once')], [entry(room, 'lost again', { replaces }), key('k')]]) {
    const { answer } = await commitUnanswered(database, relay, node, body, headers);
    relay.closeConnections();
    const { position, text } = await answer;
    assert.equal(position, (await succeeds(node, 'history', { room, last: 1 })).entries[0].position, text);
    assert.ok(!isRepeat(await answer));
  }
  await publish(node, room, 'after');
  await hears(client, ['before', 'lost once', 'lost again', 'after']);
});

postgres('extended', 'a commit that cannot be repeated has an unknown outcome', async (stage, database) => {
  const relay = await Relay.start(stage, database);
  const node = await startNode(stage, relay);
  const client = await reader(stage, node, room);
  const { answer } = await commitUnanswered(database, relay, node, entry(room, 'in doubt'), key('k'));
  relay.refuse();
  assert.equal((await answer).error?.code, 'outcome_unknown');
  relay.heal();
  await hears(client, ['in doubt']);
  assert.ok(isRepeat(await succeedsSoon(node, 'publish', entry(room, 'in doubt'), key('k'))));
});

postgres('extended', 'a writer that pauses or dies after its commit stalls nobody', async (stage, database) => {
  const relay = await Relay.start(stage, database);
  const [node, [paused, killed]] = [await startNode(stage, database), await startNodes(stage, relay, 2)];
  const client = await reader(stage, node, room);
  await commitUnanswered(database, relay, paused, entry(room, 'of the paused'));
  await pause(paused);
  await publish(node, room, 'next');
  await commitUnanswered(database, relay, killed, entry(room, 'of the killed'));
  await killed.stop('SIGKILL');
  await hears(client, ['of the paused', 'next', 'of the killed']);
  await killAll(stage);
});

// To the readers, a writer outside their cluster is like one that dies after each commit.
both('extended', 'readers get the entries that their writer never sends', async (stage, database) => {
  const [node, writer] = [await startNode(stage, database), await stage.startAlone(optionsFor(database))];
  const [client, quiet] = [await reader(stage, node, room), await reader(stage, node, 'chat:2')];
  const [replaces] = await publish(writer, room, 0, 1);
  await publish(node, room, 2);
  await hears(client, [0, 1, 2]);
  await replace(writer, room, replaces, 3);
  await hears(client, [0, 1, 2, 3]);
  await publish(writer, 'chat:2', 'first');
  await writer.stop('SIGKILL');
  await hears(quiet, ['first']);
});

both('default', 'an entry that the database refuses fails alone', async (stage, database) => {
  const node = await startNode(stage, database);
  const client = await reader(stage, node, room);
  const [replaces] = await publish(node, room, -1);
  await database.refuseEvent('refused');
  const release = await database.lock(); // The publishes gather behind the lock, and then share a commit.
  const bad = { 7: { event: 'refused' }, 13: { event: 'refused', replaces } };
  const pending = Promise.all(range(20).map((i) => call(node, 'publish', entry(room, i, bad[i]))));
  await succeeds(node, 'count', { all: true });
  await release();
  assert.deepEqual((await pending).map(({ error }) => error?.code), range(20).map((i) => bad[i] && 'unavailable'));
  await node.says('planted');
  const values = await read(node, room);
  await hears(client, values);
  assert.deepEqual(values.sort((x, y) => x - y), [-1, ...range(20).filter((i) => !bad[i])]);
});
