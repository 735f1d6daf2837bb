// What can happen to the three files of SQLite while nodes use them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import {
  entry, failsInTime, key, killAll, publish, publishMany, range, read, room, startNode, startNodes, succeedsSoon,
} from '../lib/calls.mjs';
import { sqlite } from '../lib/runner.mjs';

sqlite('long', 'the log stays bounded while three nodes write and read', async (stage, database) => {
  const nodes = await startNodes(stage, database, 3);
  let largest = 0;
  await Promise.all(range(9).map(async (i) => {
    for (const round of range(50)) {
      await publishMany(nodes[i % 3], `chat:${i}`, Array(4).fill(String(round).padEnd(60_000)));
      await read(nodes[(i + 1) % 3], `chat:${i}`, { last: 1 });
      largest = Math.max(largest, fs.statSync(`${database.file}-wal`).size);
    }
  }));
  assert.ok(largest < 32 * 2 ** 20, `the log has reached ${largest} bytes`);
  assert.deepEqual([await database.count('@entries'), await database.sql('PRAGMA integrity_check')], [1800, 'ok']);
});

for (const endings of [['-wal'], ['-shm'], ['-wal', '-shm']]) {
  sqlite('extended', `deleting ${endings.join(' and ')} under two nodes loses nothing`, async (stage, database) => {
    const nodes = await startNodes(stage, database, 2);
    for (const i of range(6)) {
      if (i === 2) for (const ending of endings) fs.rmSync(database.file + ending);
      await succeedsSoon(nodes[i % 2], 'publish', entry(room, i), key(i));
    }
    await killAll(stage);
    assert.deepEqual(await read(await startNode(stage, database), room), range(6));
    assert.equal(await database.sql('PRAGMA integrity_check'), 'ok');
  });
}

for (const kind of ['file', 'symbolic link']) {
  sqlite('extended', `a ${kind} that is replaced by a backup is refused until it is back`, async (stage, database) => {
    const [path, backup] = [kind === 'file' ? database.file : `${database.file}.link`, `${database.file}.backup`];
    if (kind !== 'file') fs.symlinkSync(database.file, path);
    const node = await startNode(stage, { url: `sqlite:${path}` });
    assert.equal(fs.statSync(database.file).mode & 0o777, 0o600);
    await database.backup();
    await publish(node, room, 0);
    const content = fs.readFileSync(backup);
    fs.renameSync(path, `${path}.away`);
    fs.renameSync(backup, path);
    assert.equal((await failsInTime(node, 'publish', entry(room, 'refused'))).code, 'unavailable');
    await failsInTime(node, 'history', { room });
    await node.says(/removed or replaced/);
    assert.ok(fs.readFileSync(path).equals(content));
    fs.renameSync(`${path}.away`, path);
    await succeedsSoon(node, 'publish', entry(room, 1));
    assert.deepEqual(await read(node, room), [0, 1]);
  });
}

sqlite('extended', 'a second hard link gets a warning', async (stage, database) => {
  const node = await startNode(stage, database);
  fs.linkSync(database.file, `${database.file}.second`);
  await node.says(/warn.*hard links/i);
});

sqlite('extended', 'a deleted log is saved once the transaction of a reader has ended', async (stage, database) => {
  const node = await startNode(stage, database);
  await publish(node, room, 0);
  // Like a killed program, this reader makes no checkpoint at its end.
  const release = await database.lock(
    '.output /dev/null\n.dbconfig no_ckpt_on_close on\nBEGIN; SELECT * FROM @rooms;\n.output\n');
  await publish(node, room, 1, 2);
  fs.rmSync(`${database.file}-wal`);
  await failsInTime(node, 'history', { room });
  await release();
  await succeedsSoon(node, 'publish', entry(room, 3), key('k'));
  assert.deepEqual([await read(node, room), await database.sql('PRAGMA integrity_check')], [range(4), 'ok']);
});
