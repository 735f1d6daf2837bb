// The options `store` and `store_file`, and what a start does with a database that it cannot use.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { unique } from '../../clients/lib/server.mjs';
import { get } from '../../lib/launcher.mjs';
import {
  entry, failsInTime, key, killAll, optionsFor, publish, read, refusesToStart, room, startNode, startUnready, stopAll,
  succeedsSoon,
} from '../lib/calls.mjs';
import { SqliteDatabase } from '../lib/databases.mjs';
import { Relay } from '../lib/proxies.mjs';
import { both, plain, postgres, sqlite } from '../lib/runner.mjs';

async function fill(stage, database) {
  await publish(await startNode(stage, database), room, 'kept');
  await stopAll(stage);
}

async function assertOpens(stage, options) {
  assert.deepEqual(await read(await startNode(stage, {}, options), room), ['kept']);
  await stopAll(stage);
}

both('default', 'a newer schema is refused, and stays as it is', async (stage, database) => {
  await fill(stage, database);
  await database.sql('UPDATE @meta SET version = version + 1');
  const before = await database.dump();
  await refusesToStart(stage, optionsFor(database), /newer/);
  assert.equal(await database.dump(), before);
});

postgres('default', 'a wrong password and a missing database are named', async (stage, database) => {
  const password = `${database.server.password}x`;
  await refusesToStart(stage, { store: database.urlWith({ password }) }, /password/);
  await refusesToStart(stage, { store: database.urlWith({ password: '' }) }, /password/);
  await refusesToStart(stage, { store: database.urlWith({ pathname: '/absent' }) }, /does not exist/);
});

postgres('default', 'a missing right is named, and rights on the rows are enough', async (stage, database) => {
  const [username, password] = [unique('role'), `${database.server.password}/:#? %é`];
  await database.sql(`CREATE ROLE "${username}" LOGIN PASSWORD '${password}'`);
  const store = database.urlWith({ username, password: encodeURIComponent(password) }).replace('postgresql:', 'postgres:');
  await refusesToStart(stage, { store }, /permission denied|right/);
  await fill(stage, database);
  for (const right of ['USAGE ON', 'SELECT ON ALL TABLES IN', 'INSERT, UPDATE, DELETE ON ALL TABLES IN']) {
    await refusesToStart(stage, { store }, /permission denied|right/);
    await database.sql(`GRANT ${right} SCHEMA gossamer TO "${username}"`);
  }
  const node = await startNode(stage, { url: store });
  await publish(node, room, 'new');
  assert.deepEqual(await read(node, room), ['kept', 'new']);
});

postgres('extended', 'a prepared schema needs no right on the database', async (stage, database) => {
  await database.sql(`CREATE SCHEMA AUTHORIZATION gossamer; ALTER DATABASE ${database.name} OWNER TO postgres`);
  await fill(stage, database);
  await assertOpens(stage, { store: database.url });
});

sqlite('default', 'a foreign file is refused, and stays as it is', async (stage, database) => {
  await database.sql('CREATE TABLE orders (id); INSERT INTO orders VALUES (1)');
  for (const file of [stage.file('notes.txt', 'These are my notes.\n'.repeat(100)), database.file]) {
    const before = fs.readFileSync(file);
    await refusesToStart(stage, { store: `sqlite:${file}` }, /not a database|not a gossamer store/);
    assert.ok(fs.readFileSync(file).equals(before));
  }
});

sqlite('extended', 'a cut file, a folder and a missing folder are refused', async (stage, database) => {
  await fill(stage, database);
  await database.sql('PRAGMA wal_checkpoint(TRUNCATE)');
  fs.truncateSync(database.file, 5000);
  await refusesToStart(stage, optionsFor(database), /malformed|damaged/);
  for (const file of [stage.folder, `${stage.folder}/absent/store.db`])
    await refusesToStart(stage, { store: `sqlite:${file}` }, /open|folder/);
});

plain('extended', 'sqlite: an empty file with an odd name becomes a store with a write-ahead log', async (stage) => {
  const database = new SqliteDatabase(stage, stage.file(`Zoë's chat #1, 100%.db`, ''));
  await fill(stage, database);
  assert.deepEqual([await database.count('@entries'), await database.sql('PRAGMA journal_mode')], [1, 'wal']);
});

plain('default', 'sqlite: an ambiguous path is refused with both readings, unless its store exists', async (stage) => {
  const database = new SqliteDatabase(stage);
  const { file } = database;
  for (const [path, ...readings] of [
    ['file:absent/chat.db', 'absent/chat.db', './file:absent/chat.db'],
    [`file://${file}`, file, `./file://${file}`],
    [`/${file}`, file.slice(1), file],
  ]) {
    const output = await refusesToStart(stage, { store: `sqlite:${path}` }, /ambiguous/);
    for (const reading of readings) assert.ok(output.includes(` sqlite:${reading} `), output);
  }
  assert.ok(!fs.existsSync(file));
  await fill(stage, { url: `sqlite://${file}` });
  await assertOpens(stage, { store: `sqlite:/${file}` });
});

async function startsAndWarns(stage, database, warning, mend) {
  const node = await startUnready(stage, database);
  await node.says(warning);
  assert.equal(await node.metric('store_up'), 0);
  await mend();
  await node.ready();
  await succeedsSoon(node, 'publish', entry(room, 0), key('k'));
  assert.deepEqual(await read(node, room), [0]);
}

sqlite('extended', 'a node starts with a locked file, and migrates later', async (stage, database) =>
  startsAndWarns(stage, database, /warn.*locked/i, await database.lock()));

postgres('extended', 'a node starts without its database, and migrates later', async (stage, database) => {
  const relay = await Relay.start(stage, database);
  relay.refuse();
  await startsAndWarns(stage, relay, /warn.*store/i, () => relay.heal());
});

plain('default', 'a bad URL is refused, and its password is not shown', async (stage) => {
  const place = '127.0.0.1:1/db';
  for (const store of [
    'sqlite:', 'sqlite::memory:', 'hunter2', `mysql://ada:hunter2@${place}`, `postgresql:/ada:hunter2@${place}`,
    `postgresql://ada:hunter2%zz@${place}`, `postgresql://ada:hunter2%00@${place}`, 'postgresql://ada:hunter2@[::1/db',
    `postgresql://${place}?pasword=hunter2`, `postgresql://${place}?password=a&hunter2`,
    `postgresql://ada:hunter2@${place}?sslmode=sometimes`, `sqlite://ada:hunter2@${place}`,
    `postgresql://127.0.0.1:hunter2/rest@${place}`, // The slash in this password makes libpq take its beginning as the port.
  ]) {
    const output = await refusesToStart(stage, { store }, /store/i).catch(({ message }) => assert.fail(`${store}: ${message}`));
    assert.doesNotMatch(output, /hunter2/);
  }
});

both('default', 'neither --print-config, the debug log nor the metrics show the URL', async (stage, database) => {
  const { url } = database;
  const shows = (text) => text.includes(database.server?.password ?? url);
  for (const [options, ...flags] of [
    [{ store: url }], [{}, `--store=${url}`], [{ store_file: stage.file('url', url) }],
    [{}, `--config=${stage.file('options.toml', `store = "${url}"`)}`],
  ]) {
    const { status, stdout, stderr } = stage.runToExit(options, ...flags, '--print-config');
    assert.deepEqual([status, /\bstore_file\b/.test(stdout), shows(stdout + stderr)], [0, true, false], stderr);
  }
  assert.ok(!await database.contains('entries'), '--print-config has created the tables');
  const node = await startNode(stage, database, { log_level: 'debug' });
  await publish(node, room, 0);
  const { body } = await get(node.opsPort, '/metrics');
  await node.stop();
  assert.ok(!shows(body + node.output), node.output);
});

both('extended', 'store_file may have line breaks, blanks and a byte order mark', async (stage, database) => {
  await fill(stage, database);
  const { url } = database;
  for (const text of [url, `${url}\n`, `${url}\r\n`, `${url}\r`, `\ufeff${url}\r\n`, `\n  ${url} \t\n\n`])
    await assertOpens(stage, { store_file: stage.file('url', text) });
});

both('extended', 'a store_file without exactly one URL is refused', async (stage, { url }) => {
  for (const content of ['', ' \n', `${url}\n${url}2\n`, `${url}\n# production\n`, `"${url}"`, `GOSSAMER_STORE=${url}`])
    await refusesToStart(stage, { store_file: stage.file('url', content) }, /store/i);
  for (const store_file of [`${stage.folder}/absent`, stage.folder, url])
    await refusesToStart(stage, { store_file }, /store.file/i);
  await refusesToStart(stage, { store: url, store_file: stage.file('url', `${url}2`) }, /store.file/i);
});

postgres('extended', 'row-level security is refused, because it would hide entries and revocations', async (stage, database) => {
  const node = await startNode(stage, database);
  await publish(node, room, 0);
  await database.sql('ALTER TABLE @entries ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY');
  await failsInTime(node, 'history', { room });
  await refusesToStart(stage, optionsFor(database), /row-level security.*entries/);
});

postgres('extended', 'a sequence that logical replication has left behind is repaired', async (stage, database) => {
  await fill(stage, database);
  await database.sql('ALTER TABLE @rooms ALTER id RESTART');
  const node = await startNode(stage, database);
  await publish(node, 'chat:new', 0);
  assert.deepEqual([await read(node, room), await read(node, 'chat:new')], [['kept'], [0]]);
});

sqlite('extended', 'an emptied file beside its log is refused, and the log stays', async (stage, database) => {
  await publish(await startNode(stage, database), room, 'kept');
  await killAll(stage);
  const content = fs.readFileSync(database.file);
  fs.truncateSync(database.file);
  await refusesToStart(stage, optionsFor(database), /is empty, but its -wal/);
  fs.writeFileSync(database.file, content);
  await assertOpens(stage, { store: database.url });
});
