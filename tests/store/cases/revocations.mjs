// Bans of users, and bars from rooms. No node here has a folder in which it could save them.
import assert from 'node:assert/strict';
import { now, sign } from '../../backend/lib.mjs';
import { until } from '../../clients/lib/server.mjs';
import {
  accessOf, awkwardTexts, ban, bar, killAll, optionsFor, range, reaches, startNode, startNodes, startUnready, succeeds,
  succeedsSoon,
} from '../lib/calls.mjs';
import { Relay } from '../lib/proxies.mjs';
import { both, postgres } from '../lib/runner.mjs';

both('default', 'bans, bars and their lifting survive a kill of all nodes', async (stage, database) => {
  const [a, b] = await startNodes(stage, database, 2);
  const [banned, barred] = [awkwardTexts, awkwardTexts.map((text) => `x${text}`)];
  for (const request of [ban('pardoned'), bar('pardoned')]) await succeeds(a, ...request);
  for (const request of [ban('pardoned', 0), bar('pardoned', 0)]) await succeeds(b, ...request);
  await Promise.all([...banned.map((user) => succeeds(a, ...ban(user))), ...barred.map((user) => succeeds(b, ...bar(user)))]);
  await killAll(stage);
  const node = await startNode(stage, database);
  assert.deepEqual(await accessOf(stage, node, banned), banned.map(() => 'token_revoked'));
  assert.deepEqual(await accessOf(stage, node, barred), barred.map(() => 'barred'));
  assert.deepEqual(await accessOf(stage, node, ['pardoned', 'other']), ['admitted', 'admitted']);
  assert.deepEqual(await accessOf(stage, node, [banned[0], barred[0]], now() + 5), ['admitted', 'admitted']);
});

both('extended', 'a node learns revocations from the store when no peer tells it', async (stage, database) => {
  const [a, b] = [await stage.startAlone(optionsFor(database)), await stage.startAlone(optionsFor(database))];
  const client = await stage.connect(b, { sub: 'banned', iat: now() - 5 });
  for (const request of [bar('barred'), ban('banned')]) await succeeds(a, ...request);
  await until(() => !client.connected, 'the disconnect');
  await reaches(b, 'revoked_rooms', 1);
  assert.deepEqual(await accessOf(stage, b, ['banned', 'barred']), ['token_revoked', 'barred']);
  await succeeds(b, ...ban('banned', 0));
  await reaches(a, 'revoked_users', 0);
  assert.deepEqual(await accessOf(stage, a, ['banned']), ['admitted']);
});

both('extended', 'a node writes back a ban that a restored backup lacks', async (stage, database) => {
  const [node, other] = [await stage.startAlone(optionsFor(database)), await stage.startAlone(optionsFor(database))];
  const restore = await database.backup();
  await succeeds(other, ...ban('banned'));
  await other.stop();
  await reaches(node, 'revoked_users', 1); // The node has now seen the ban in the store.
  await restore();
  await succeedsSoon(node, ...ban('later'));
  await until(async () => await database.count('@revocations') === 2, 'both bans in the store');
  await killAll(stage);
  assert.deepEqual(await accessOf(stage, await startNode(stage, database), ['banned']), ['token_revoked']);
});

both('long', 'a starting node has all of 20,000 bars before it admits a user', async (stage, database) => {
  const first = await startNode(stage, database);
  for (const round of range(20))
    await succeeds(first, 'leave', { ...bar('')[1], to: range(1000).map((i) => `user:${round}.${i}`) });
  await killAll(stage);
  const node = await startNode(stage, database);
  assert.deepEqual(await accessOf(stage, node, ['19.999', '0.0']), ['barred', 'barred']);
  await reaches(node, 'revoked_rooms', 20_000);
});

postgres('extended', 'a node is unready and admits nobody until it has a copy of the list', async (stage, database) => {
  const relay = await Relay.start(stage, database);
  await succeeds(await startNode(stage, database), ...ban('banned'));
  relay.refuse();
  assert.deepEqual(await accessOf(stage, await startNode(stage, relay), ['banned', 'other']), ['token_revoked', 'admitted']);
  await killAll(stage);
  // A peer that has no list itself must not count.
  const nodes = [await startUnready(stage, relay), await startUnready(stage, relay)];
  await Promise.all(nodes.map(async (node) => {
    assert.notEqual(await stage.attempt(node, { token: await sign({ sub: 'banned' }) }), true);
  }));
  relay.heal();
  await stage.formed();
  assert.equal(await nodes[0].metric('revoked_users'), 1);
  assert.deepEqual(await accessOf(stage, nodes[0], ['banned', 'other']), ['token_revoked', 'admitted']);
});
