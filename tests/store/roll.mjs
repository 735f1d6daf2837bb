// Nodes of releases 0.5 to 0.7 share a store with today's. The first run builds those releases.
import assert from 'node:assert/strict';
import { programOf } from '../cluster/roll_releases.mjs';
import {
  accessOf, ban, entry, hears, publish, publishMany, range, read, reader, replace, room, startNode, stopAll, succeeds, unlimited,
} from './lib/calls.mjs';
import { both, runDeclared } from './lib/runner.mjs';

const oldPrograms = Object.fromEntries(['0.5', '0.6', '0.7'].map((release) => [release, programOf(release, 'gossamer')]));

function startOldNode(stage, database, release) {
  const { program } = stage;
  stage.program = oldPrograms[release];
  return startNode(stage, database, unlimited).finally(() => { stage.program = program; });
}

both('long', 'nodes of release 0.5 work through a roll and back', async (stage, database) => {
  const old = await startOldNode(stage, database, '0.5');
  const client = await reader(stage, old, room);
  const positions = await publish(old, room, 0, 1, 2);
  const [node] = await Promise.all([startNode(stage, database, unlimited), publish(old, 'chat:busy', ...range(300))]);
  await succeeds(node, 'publish', entry(room, 'gone', { deletes: positions[0] }));
  await replace(old, room, positions[1], 'edited');
  await succeeds(node, ...ban('banned'));
  await hears(client, [0, 1, 2, 'gone', 'edited']);
  assert.deepEqual(await read(node, room), [2, 'edited']);
  assert.deepEqual(await read(node, 'chat:busy', { last: 999 }), range(300));
  await stopAll(stage);
  const returned = await startOldNode(stage, database, '0.5');
  await publishMany(returned, room, [3, 4, 5]);
  assert.deepEqual(await read(returned, room), [2, 'gone', 'edited', 3, 4, 5]);
  assert.deepEqual(await accessOf(stage, returned, ['banned']), ['token_revoked']);
});

const shareDeletions = (release) => async (stage, database) => {
  const old = await startOldNode(stage, database, release);
  const client = await reader(stage, old, room);
  const positions = await publish(old, room, 0, 1, 2, 3);
  const [node] = await Promise.all([startNode(stage, database, unlimited), publish(old, 'chat:busy', ...range(300))]);
  await succeeds(old, 'publish', entry(room, 'gone at the old node', { deletes: positions[0] }));
  await succeeds(node, 'publish', entry(room, 'gone at the new node', { deletes: positions[1] }));
  await replace(old, room, positions[2], 'edited');
  await succeeds(node, ...ban('banned'));
  await hears(client, [0, 1, 2, 3, 'gone at the old node', 'gone at the new node', 'edited']);
  for (const source of [old, node]) assert.deepEqual(await read(source, room), [3, 'edited']);
  assert.deepEqual(await read(node, 'chat:busy', { last: 999 }), range(300));
  await stopAll(stage);
  const returned = await startOldNode(stage, database, release);
  await publishMany(returned, room, [4, 5]);
  assert.deepEqual(await read(returned, room), [3, 'edited', 4, 5]);
  assert.deepEqual(await accessOf(stage, returned, ['banned']), ['token_revoked']);
};

for (const release of ['0.6', '0.7']) {
  both('long', `nodes of release ${release} share deletions through a roll and back`, shareDeletions(release));
}

await runDeclared();
