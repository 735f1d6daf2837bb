// What an operator does: the first start, rolls, backups and a pooler.
import assert from 'node:assert/strict';
import { variables } from '../../backend/lib.mjs';
import { until } from '../../clients/lib/server.mjs';
import { Fleet } from '../../lib/launcher.mjs';
import {
  accessOf, ask, ban, bar, call, entry, failsInTime, hears, key, killAll, optionsFor, publish, range, read, reader, refusal,
  refusesToStart, replace, resets, room, said, startDocuments, startNode, startNodes, stopAll, succeeds, succeedsSoon, visitor,
} from '../lib/calls.mjs';
import { createDatabase } from '../lib/databases.mjs';
import { Relay, startPgBouncer } from '../lib/proxies.mjs';
import { both, plain, postgres } from '../lib/runner.mjs';

both('default', 'nodes that start together migrate once', async (stage, database) => {
  const nodes = await Promise.all(range(5).map((i) => stage.startAlone(optionsFor(database, { cluster_name: `n${i}` }))));
  const at = [];
  for (const [i, node] of nodes.entries()) at.push(...await publish(node, room, i));
  for (const node of nodes) assert.deepEqual(await read(node, room, { since: at[0] }), [1, 2, 3, 4]);
  assert.equal(await database.sql('SELECT version FROM @meta'), '1');
});

both('extended', 'a node with another store does not join', async (stage, database) => {
  const other = await createDatabase(stage, database.kind);
  const node = await startNode(stage, database);
  await publish(node, room, 0);
  const cluster_join = `127.0.0.1:${node.cluster_port}`;
  for (const cluster_name of ['a', 'z'])
    await refusesToStart(stage, optionsFor(other, { cluster_name, cluster_join }), /another store/);
  await publish(node, room, 1);
  assert.deepEqual(await read(node, room), [0, 1]);
});

postgres('extended', 'a node that reaches another store only after it has joined leaves', async (stage, database) => {
  const relay = await Relay.start(stage, await createDatabase(stage, 'postgres'));
  relay.refuse();
  const [node, wrong] = [await startNode(stage, database), await startNode(stage, relay)];
  relay.heal();
  await until(() => wrong.exit, 'the exit');
  assert.deepEqual([wrong.exit.code, wrong.log.includes('another store')], [2, true]);
  await publish(node, room, 0);
});

both('extended', 'the roll that turns the store on keeps the revocations, and resets positions', async (stage, database) => {
  const old = await startNodes(stage, {}, 2);
  const [since] = await publish(old[0], room, 'in memory');
  for (const request of [ban('banned'), bar('barred')]) await succeeds(old[0], ...request);
  const a = await startNode(stage, database);
  await old[0].stop();
  const errors = await Promise.all([failsInTime(a, 'publish', entry(room, 'refused')), failsInTime(a, 'history', { room })]);
  assert.deepEqual(errors.map(({ code }) => code), ['unavailable', 'unavailable']);
  assert.deepEqual(await read(old[1], room), ['in memory']);
  const b = await startNode(stage, database);
  await old[1].stop();
  for (const [i, node] of [a, b].entries()) await succeedsSoon(node, 'publish', entry(room, i), key(i));
  assert.deepEqual(await read(b, room, { since }), [0, 1, 'unknown_position']);
  const client = await reader(stage, b, room, { since });
  await publish(a, room, 2);
  await hears(client, [2], 1);
  assert.match(a.log, /reset/);
  await until(async () => await database.count('@revocations') === 2, 'the revocations in the store');
  await killAll(stage);
  assert.deepEqual(await accessOf(stage, await startNode(stage, database), ['banned', 'barred']), ['token_revoked', 'barred']);
});

both('default', 'after a restored backup, a lost position is unknown although its number returns', async (stage, database) => {
  const first = await startNode(stage, database);
  const [kept] = await publish(first, room, 'kept');
  const restore = await database.backup();
  const [lost] = await publish(first, room, 'lost');
  await stopAll(stage);
  await restore();
  const node = await startNode(stage, database);
  assert.deepEqual(await read(node, room, { since: lost }), ['kept', 'unknown_position']);
  await publish(node, room, 1, 2);
  assert.deepEqual(await read(node, room, { since: lost }), ['kept', 1, 2, 'unknown_position']);
  assert.deepEqual(await read(node, room, { before: lost }), ['unknown_position']);
  assert.equal(refusal(await call(node, 'publish', entry(room, 9, { replaces: lost }))), '404 not_found');
  const clients = await Promise.all([kept, lost].map((since) => reader(stage, node, room, { since })));
  await publish(node, room, 3);
  await hears(clients[0], [1, 2, 3]);
  await hears(clients[1], [3], 1);
});

both('extended', 'a backup that is restored under running nodes resets readers, and loses no ban', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  const rooms = range(4).map((i) => `chat:${i}`); // Their heads will be below, at and above those that the readers know.
  const clients = await Promise.all(rooms.map((name) => reader(stage, b, name)));
  const untouched = await reader(stage, b, 'chat:same');
  for (const name of [...rooms, 'chat:same']) await publish(a, name, 'kept');
  const restore = await database.backup();
  for (const name of rooms) await publish(a, name, 'lost', 'lost too');
  for (const client of clients) await hears(client, ['kept', 'lost', 'lost too']);
  await succeeds(a, ...ban('banned'));
  await restore();
  await succeedsSoon(a, ...ban('later'));
  for (const [i, name] of rooms.entries()) await publish(a, name, ...range(i));
  for (const [i, client] of clients.entries()) {
    await until(() => resets(client).length > 0, `the reset of ${rooms[i]}`);
    assert.equal(client.events[3][0], 'gossamer:reset');
    await publish(a, rooms[i], 'live');
    await until(() => said(client).includes('live'), `the live entry of ${rooms[i]}`);
  }
  await publish(a, 'chat:same', 'live');
  await hears(untouched, ['kept', 'live']);
  await until(async () => await database.count('@revocations') === 2, 'both bans in the store');
});

both('extended', 'the supervisor rolls its nodes, and prints no URL', async (stage, database) => {
  const fleet = stage.own(await Fleet.start(2, [], [`--store=${database.url}`], variables(optionsFor({}))));
  const [since] = await publish(fleet, room, 0, 1);
  await fleet.roll();
  assert.deepEqual(await read(fleet, room, { since }), [1]);
  assert.ok(!fleet.output.includes(database.url), fleet.output);
});

postgres('default', 'history, bans and entities work through PgBouncer in transaction mode', async (stage, database) => {
  const pooled = { url: await startPgBouncer(stage, database) };
  const nodes = await startNodes(stage, pooled, 2);
  const client = await reader(stage, nodes[1], room);
  const at = await Promise.all(range(6).map((i) => publish(nodes[i % 2], room, ...range(10).map((n) => `${i}.${n}`))));
  const order = await read(nodes[0], room);
  assert.equal(new Set(order).size, 60);
  await hears(client, order);
  await replace(nodes[0], room, at[0][0], 'edited');
  await succeeds(nodes[0], ...ban('banned'));
  for (const count of [1, 2]) {
    await killAll(stage);
    const [documents] = await startDocuments(stage, pooled, 1);
    assert.equal(await ask(await visitor(stage, documents), 'append', 'doc', 'line'), count);
  }
  await killAll(stage);
  const node = await startNode(stage, pooled);
  assert.deepEqual(await read(node, room), [...order.filter((value) => value !== '0.0'), 'edited']);
  assert.deepEqual(await accessOf(stage, node, ['banned']), ['token_revoked']);
});

plain('extended', 'postgres: the encoding and the defaults of a database change nothing', async (stage) => {
  const database = await createDatabase(stage, 'postgres', `TEMPLATE template0 ENCODING 'LATIN1'`);
  for (const setting of ['bytea_output = escape', `search_path = ''`, 'standard_conforming_strings = off',
    'default_transaction_isolation = serializable', `timezone = 'XYZ-9'`])
    await database.sql(`ALTER DATABASE ${database.name} SET ${setting}`);
  const nodes = await startNodes(stage, database, 2);
  await Promise.all(range(4).map((i) => publish(nodes[i % 2], 'chat:😀', ...Array(20).fill('é😀\\'))));
  assert.deepEqual(await read(nodes[0], 'chat:😀'), Array(80).fill('é😀\\'));
});
