// The database's disk fills up, and gets space again. The disk is a small tmpfs in a mount namespace of this script.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import {
  call, entry, hears, key, killAll, read, reader, refusal, room, startNode, succeedsSoon, unlimited,
} from './lib/calls.mjs';
import { ownPostgres, PostgresDatabase, SqliteDatabase } from './lib/databases.mjs';
import { plain, runDeclared } from './lib/runner.mjs';
import { serverAccount } from './lib/tools.mjs';

function mountDisk(stage) {
  const { folder } = serverAccount();
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=32m,mode=700,uid=${fs.statSync(folder).uid}`, 'tmpfs', folder]);
  stage.after(() => execFileSync('umount', ['--lazy', folder]));
  return folder;
}

async function survivesFullDisk(stage, database, disk) {
  const node = await startNode(stage, database, unlimited);
  const client = await reader(stage, node, room);
  const answered = [];
  const next = () => ['publish', entry(room, answered.length), key(answered.length)];
  let answer = await call(node, ...next());
  assert.ok(answer.ok, answer.text);
  assert.throws(() => fs.writeFileSync(`${disk}/ballast`, Buffer.alloc(2 ** 25)), { code: 'ENOSPC' });
  while (answer.ok && answered.push(answered.length) < 5000) answer = await call(node, ...next());
  assert.equal(refusal(answer), '503 unavailable');
  assert.match(answer.error.message, /full|space/);
  await node.says(/disk is full|No space left/);
  assert.deepEqual([await read(node, room, { last: 5000 }), (await node.readiness()).status], [answered, 200]);
  fs.rmSync(`${disk}/ballast`);
  await succeedsSoon(node, ...next());
  answered.push(answered.length);
  await hears(client, answered);
  await killAll(stage);
  assert.deepEqual(await read(await startNode(stage, database, unlimited), room, { last: 5000 }), answered);
}

plain('extended', 'sqlite: a full disk is named, and loses nothing', (stage) => {
  const disk = mountDisk(stage);
  return survivesFullDisk(stage, new SqliteDatabase(stage, `${disk}/store.db`), disk);
});

plain('extended', 'postgres: a full disk is named, and loses nothing', async (stage) => {
  const [disk, { server }] = [mountDisk(stage), await ownPostgres(stage)];
  await server.sql(`CREATE TABLESPACE small OWNER gossamer LOCATION '${disk}'`);
  await survivesFullDisk(stage, new PostgresDatabase(stage, server, await server.createDatabase('TABLESPACE small')), disk);
});

if (process.env.HAS_OWN_MOUNTS) {
  await runDeclared();
} else {
  const flags = process.getuid() === 0 ? '-m' : '-rm';
  const trial = spawnSync('unshare', [flags, 'mount', '-t', 'tmpfs', 'tmpfs', serverAccount().folder], { encoding: 'utf8' });
  if (trial.status !== 0) {
    console.log(`no mount namespace with a tmpfs: ${trial.error?.message ?? trial.stderr.trim()}`);
    process.exit(77);
  }
  const env = { ...process.env, HAS_OWN_MOUNTS: 'yes' };
  process.exit(spawnSync('unshare', [flags, ...process.argv], { env, stdio: 'inherit' }).status ?? 1);
}
