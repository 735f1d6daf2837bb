// Nodes of the last release share a store with today's. The first run builds that release.
import assert from 'node:assert/strict';
import { releasedProgram } from '../cluster/roll_release.mjs';
import {
  accessOf, ask, ban, entry, fill, hears, publish, publishMany, range, read, reader, replace, room, startDocuments, startNode,
  stopAll, succeeds, unlimited, visitor,
} from './lib/calls.mjs';
import { both, runDeclared } from './lib/runner.mjs';

const oldProgram = releasedProgram('gossamer');

function startOldNode(stage, database) {
  const { program } = stage;
  stage.program = oldProgram;
  return startNode(stage, database, unlimited).finally(() => { stage.program = program; });
}

both('long', 'nodes of the last release share edits, deletions and bans through a roll and back', async (stage, database) => {
  const old = await startOldNode(stage, database);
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
  const returned = await startOldNode(stage, database);
  await publishMany(returned, room, [4, 5]);
  assert.deepEqual(await read(returned, room), [3, 'edited', 4, 5]);
  assert.deepEqual(await accessOf(stage, returned, ['banned']), ['token_revoked']);
});

both('long', 'nodes of the last release share entities through a roll and back', async (stage, database) => {
  const startOldDocuments = () => {
    stage.program = releasedProgram('documents');
    return stage.node({ GOSSAMER_STORE: database.url, GOSSAMER_CLUSTER_JOIN: '' });
  };
  const appendAll = (editor, line) => Promise.all(range(200).map((i) => ask(editor, 'append', String(i), line)));
  const old = await startOldDocuments();
  assert.deepEqual(await appendAll(await visitor(stage, old), 'old'), Array(200).fill(1));
  const [node] = await startDocuments(stage, database, 1);
  const editor = await visitor(stage, node);
  assert.equal(await fill(editor, 'both', 200, 1), 200);
  await old.stop();
  assert.equal(await fill(editor, 'new', 200, 1), 200);
  await stopAll(stage);
  assert.deepEqual(await appendAll(await visitor(stage, await startOldDocuments()), 'back'), Array(200).fill(4));
});

await runDeclared();
