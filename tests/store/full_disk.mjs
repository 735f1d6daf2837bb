// The database's disk fills up, and gets space again. The disk is a small tmpfs in a mount namespace of this script.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { until } from '../clients/lib/server.mjs';
import {
  ask, call, entry, fill, hears, key, killAll, read, reader, refusal, room, startDocuments, startNode, startUnready, succeedsSoon,
  unlimited, visitor,
} from './lib/calls.mjs';
import { ownPostgres, PostgresDatabase, SqliteDatabase } from './lib/databases.mjs';
import { plain, runDeclared } from './lib/runner.mjs';
import { serverAccount } from './lib/tools.mjs';

function mountDisk(stage, fileCount = 1000) {
  const { folder } = serverAccount();
  const options = `size=32m,nr_inodes=${fileCount},mode=700,uid=${fs.statSync(folder).uid}`;
  execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder]);
  stage.after(() => execFileSync('umount', ['--lazy', folder]));
  return folder;
}

/** Leaves only `spare_bytes` on the disk. Returns the function that frees it again. */
function fillDisk(disk, spare_bytes = 0) {
  const ballast = `${disk}/ballast`;
  assert.throws(() => fs.writeFileSync(ballast, Buffer.alloc(2 ** 25 + 1)), { code: 'ENOSPC' });
  fs.truncateSync(ballast, fs.statSync(ballast).size - spare_bytes);
  return () => fs.rmSync(ballast);
}

async function survivesFullDisk(stage, database, disk) {
  const node = await startNode(stage, database, unlimited);
  const client = await reader(stage, node, room);
  const answered = [];
  const next = () => ['publish', entry(room, answered.length), key(answered.length)];
  let answer = await call(node, ...next());
  assert.ok(answer.ok, answer.text);
  const free = fillDisk(disk);
  while (answer.ok && answered.push(answered.length) < 5000) answer = await call(node, ...next());
  assert.equal(refusal(answer), '503 unavailable');
  assert.match(answer.error.message, /full|space/);
  await node.says(/disk is full|No space left/);
  assert.deepEqual([await read(node, room, { last: 5000 }), (await node.readiness()).status], [answered, 200]);
  free();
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

// The space runs out in the journal, in the log's index and in the log.
for (const spare_kib of [0, 4, 16, 48]) {
  plain('extended', `sqlite: a first start with ${spare_kib} KiB of space leaves no broken file`, async (stage) => {
    const disk = mountDisk(stage);
    const database = new SqliteDatabase(stage, `${disk}/store.db`);
    const free = fillDisk(disk, spare_kib * 1024);
    await (await startUnready(stage, database)).says(/disk is full/);
    await killAll(stage);
    const node = await startUnready(stage, database);
    assert.match((await call(node, 'publish', entry(room, 0))).error.message, /full/);
    free();
    await succeedsSoon(node, 'publish', entry(room, 1));
    assert.deepEqual([await read(node, room), await database.sql('PRAGMA integrity_check')], [[1], 'ok']);
  });
}

// The folder takes one inode, and a store takes three.
for (const spareCount of [0, 1, 2]) {
  plain('extended', `sqlite: a first start with room for ${spareCount} files waits for more`, async (stage) => {
    const disk = mountDisk(stage, 1 + spareCount);
    const node = await startUnready(stage, new SqliteDatabase(stage, `${disk}/store.db`));
    await node.says(/disk is full.*No space left/);
    execFileSync('mount', ['--options-mode=ignore', '-o', 'remount,nr_inodes=10', disk]);
    await succeedsSoon(node, 'publish', entry(room, 0));
    assert.deepEqual(await read(node, room), [0]);
  });
}

plain('extended', 'sqlite: a checkpoint without space loses nothing', async (stage) => {
  const disk = mountDisk(stage);
  const database = new SqliteDatabase(stage, `${disk}/store.db`);
  const editor = await visitor(stage, ...await startDocuments(stage, database, 1));
  // The log is due for a checkpoint at 4 MiB, and the copy would need as much again.
  const free = fillDisk(disk, 6 * 2 ** 20);
  const answeredCount = await fill(editor, 'x'.repeat(20_000), 20, 25);
  assert.ok(answeredCount > 100 && answeredCount < 500, `${answeredCount} calls have succeeded`);
  assert.match(stage.logs(), /was not (saved|loaded).*disk is full/);
  await killAll(stage);
  const next = await visitor(stage, ...await startDocuments(stage, database, 1));
  free();
  await until(async () => await ask(next, 'append', 'new', 'line') === 1, 'a save');
  assert.deepEqual([await database.count('@entities WHERE length(state) > 20000'), await database.sql('PRAGMA integrity_check')],
    [answeredCount, 'ok']);
});

for (const getsSpace of [true, false]) {
  const outcome = getsSpace ? 'saves once there is space' : 'reports its loss';
  plain('extended', `sqlite: a stop on a full disk ${outcome}`, async (stage) => {
    const disk = mountDisk(stage);
    const database = new SqliteDatabase(stage, `${disk}/store.db`);
    const [node] = await startDocuments(stage, database, 1, { WRITE_BEHIND: 'yes' });
    assert.equal(await fill(await visitor(stage, node), 'x'.repeat(20_000), 20, 25), 500);
    const free = fillDisk(disk, 2 ** 20);
    process.kill(node.pid, 'SIGTERM');
    await node.says(/was not saved.*disk is full/);
    if (getsSpace) free();
    await until(() => node.exit, 'the exit');
    if (!getsSpace) free();
    const lostCount = Number(/(\d+) entities of doc could not be saved/.exec(node.output)?.[1] ?? 0);
    assert.deepEqual([node.exit.code, lostCount === 0, await database.count('@entities WHERE state IS NOT NULL')],
      [getsSpace ? 0 : 1, getsSpace, 500 - lostCount]);
  });
}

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
