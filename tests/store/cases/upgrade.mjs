// The statistics and grants of a new store, and of one that release 0.5 has made.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { unique } from '../../clients/lib/server.mjs';
import { entry, publish, publishMany, range, room, startNode, succeeds, unlimited } from '../lib/calls.mjs';
import { postgres } from '../lib/runner.mjs';
import { run } from '../lib/tools.mjs';

const loadSample = (database) =>
  run(database.shell, fs.readFileSync(new URL('../../compat/store_1/postgres.sql', import.meta.url)));

async function sampledPayloads(database) {
  await database.sql('ANALYZE @entries, @entities');
  return database.count(`pg_stats WHERE schemaname = 'gossamer'
    AND attname IN ('event', 'extra', 'state', 'attachments', 'timers')`);
}

postgres('extended', 'a new store keeps payloads out of the statistics', async (stage, database) => {
  await publishMany(await startNode(stage, database), room, range(50));
  assert.equal(await sampledPayloads(database), 0);
  assert.equal(await database.count(`pg_stats WHERE tablename = 'entries' AND attname = 'seq'`), 1);
});

postgres('extended', 'an older store loses the statistics of payloads, and keeps its grants', async (stage, database) => {
  const username = unique('role');
  await loadSample(database);
  await database.sql(`CREATE ROLE "${username}" LOGIN PASSWORD '${database.server.password}';
    GRANT USAGE ON SCHEMA gossamer TO "${username}";
    GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA gossamer TO "${username}"`);
  assert.equal(await sampledPayloads(database), 5);
  await startNode(stage, database, unlimited);
  assert.equal(await sampledPayloads(database), 0);
  const node = await startNode(stage, { url: database.urlWith({ username }) }, unlimited);
  const [deletes] = await publish(node, 'chat:new', 0);
  await succeeds(node, 'publish', entry('chat:new', 'gone', { deletes }));
  assert.doesNotMatch(stage.logs(), /pg_stats/);
});

postgres('extended', 'statistics that a node cannot drop get a warning with the command', async (stage, database) => {
  await loadSample(database);
  await database.sql('ANALYZE; CREATE VIEW report AS SELECT event FROM @entries');
  const node = await startNode(stage, database, unlimited);
  await node.says(/pg_stats/);
  await database.sql(`DROP VIEW report; ${node.log.match(/ALTER TABLE.*;/)[0]}`);
  assert.equal(await sampledPayloads(database), 0);
});
