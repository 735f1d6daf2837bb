// How a node and `gossamer doctor` log in to PostgreSQL: URLs, TLS, new passwords, and which errors end a start.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { variables } from '../../backend/lib.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { Process } from '../../lib/launcher.mjs';
import {
  awaitsStore, entry, key, optionsFor, publish, publishMany, range, read, room, startNode, succeedsSoon,
} from '../lib/calls.mjs';
import { ownPostgres } from '../lib/databases.mjs';
import { poolerTls, Relay, startPgBouncer } from '../lib/proxies.mjs';
import { plain, postgres } from '../lib/runner.mjs';
import { createCertificate } from '../lib/tools.mjs';

/** Resolves to a `url` that demands TLS, and to the server's `key` and `certificate`. */
async function secureEndpoint(stage, database) {
  const files = await createCertificate();
  return { ...files, url: await startPgBouncer(stage, database, poolerTls(files)) };
}

const launch = (stage, url, env) => stage.launch({ ...variables(optionsFor({ url }, { cluster_join: '', lanes: 1 })), ...env });

async function assertWorks(stage, url, env) {
  const node = await launch(stage, url, env);
  await node.ready();
  await publish(node, room, 0);
  await node.stop();
}

async function assertRefused(stage, url, cause, env) {
  const node = await launch(stage, url, env);
  await node.waitFor(async () => node.exit || (await node.readiness()).status === 200, 'the exit');
  assert.equal(node.exit?.code, 2, `${url}\n${node.output}`);
  assert.match(node.output, cause);
}

/** A relay behind which the server claims to be PostgreSQL 11. */
async function oldServer(stage, database) {
  const editAnswer = (text) => text.replace(/(?<=server_version\0)\d\d/, '11');
  return Object.assign(await Relay.start(stage, database), { editAnswer });
}

postgres('extended', 'pages of all sizes arrive in TLS records of 16 KiB', async (stage, database) => {
  const { url } = await secureEndpoint(stage, database);
  const values = range(50).map((i) => String(i).padEnd(2500, '.'));
  const node = await startNode(stage, { url: `${url}?sslmode=require` });
  await publishMany(node, room, values);
  for (let last = 1; last <= values.length; last++) assert.deepEqual(await read(node, room, { last }), values.slice(-last));
  await node.stop();
  assert.doesNotMatch(node.output, /no result/);
});

postgres('extended', 'a rotated password in store_file needs no restart', async (stage, database) => {
  const { username, url } = await database.createRole();
  const store_file = stage.file('url', url);
  const node = await startNode(stage, {}, { store_file });
  await publish(node, room, 'before');
  const password = `${database.server.password}2`;
  await database.sql(`ALTER ROLE "${username}" PASSWORD '${password}'`);
  fs.renameSync(stage.file('next', `${database.urlWith({ username, password })}\n`), store_file);
  await database.closeConnections();
  await publish(node, room, 'rotated');

  // Here the file follows only after the server has refused the node.
  await database.sql(`ALTER ROLE "${username}" PASSWORD '${database.server.password}'`);
  await database.closeConnections();
  await node.says('password authentication failed');
  fs.writeFileSync(store_file, url);
  await succeedsSoon(node, 'publish', entry(room, 'late'), key('k'));
  assert.deepEqual(await read(node, room), ['before', 'rotated', 'late']);
});

postgres('extended', 'a start ends at wrong parameters, rejected settings and an old server', async (stage, database) => {
  for (const [query, cause] of [
    ['ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2', /protocol.version/],
    ['sslmode=disable&channel_binding=require', /channel.binding/],
    [`port=${database.server.port},${database.server.port}`, /port numbers/],
    ['connect_timeout=soon', /connect_timeout/],
    ['options=-c%20no_such_setting%3D1', /no_such_setting/],
    ['options=-c%20shared_buffers%3D1GB', /shared_buffers/],
  ]) await assertRefused(stage, `${database.url}?${query}`, cause);
  await assertRefused(stage, (await oldServer(stage, database)).url, /store.*\b12\b/);
});

postgres('extended', 'a start ends at errors of a server that speaks no English', async (stage, database) => {
  const relay = await Relay.start(stage, database);
  // The error keeps its code and the names in quotes.
  const translate = (message) => message.replace(/("[^"]*")|[a-z]/g, (_, name) => name ?? 'x');
  relay.editAnswer = (text) => text.replace(/(?<=\0C\w{5}\0M)[^\0]+/, translate);
  await assertRefused(stage, `${relay.url}?options=-c%20work_mem%3Dplenty`, /xxx "work_mem"/);
  await assertRefused(stage, `${relay.url}_absent`, /xxx "\w+_absent"/);
  await assertRefused(stage, relay.url.replace('@', 'x@'), /xxx "gossamer"/);
});

postgres('extended', 'a start ends at a key file that others can read', async (stage, database) => {
  const endpoint = await secureEndpoint(stage, database);
  const keyFile = stage.file('client.key', fs.readFileSync(endpoint.key));
  const store = `${endpoint.url}?sslmode=require&sslcert=${endpoint.certificate}&sslkey=${keyFile}`;
  fs.chmodSync(keyFile, 0o644);
  await assertRefused(stage, store, /client\.key.*(access|permissions)/);
  fs.chmodSync(keyFile, 0o600);
  await assertWorks(stage, store);
});

async function startWaiting(stage, url, cause) {
  const node = await awaitsStore(await launch(stage, url));
  await node.says(new RegExp(`warn.*${cause}`, 'i'));
  assert.equal(await node.metric('store_up'), 0);
  return node;
}

postgres('extended', 'a start waits for a missing certificate, key or socket', async (stage, database) => {
  const [endpoint, { folder }, { server }] = [await secureEndpoint(stage, database), stage, database];
  await Promise.all([
    ['late.crt', `${endpoint.url}?sslmode=verify-full&sslrootcert=`, endpoint.certificate],
    ['late.key', `${endpoint.url}?sslmode=require&sslcert=${endpoint.certificate}&sslkey=`, endpoint.key],
    ['late.sockets', `${database.url}?host=`, server.folder],
  ].map(async ([name, prefix, target]) => {
    const node = await startWaiting(stage, `${prefix}${folder}/${name}`, name);
    fs.symlinkSync(target, `${folder}/${name}`);
    await succeedsSoon(node, 'publish', entry(room, name), key(name));
  }));
  assert.equal(await database.count('@entries'), 3);
});

postgres('extended', 'a start waits for an unknown name and a refused connection', async (stage, database) => {
  // The first label is too long for DNS, so no query leaves the machine. The others are words of permanent errors.
  const hostname = `${'x'.repeat(64)}.certificate.invalid`;
  await startWaiting(stage, database.urlWith({ hostname }), 'host name');
  await startWaiting(stage, database.urlWith({ port: await freePorts(1) }), 'refused');
});

postgres('extended', 'URLs work as providers and other tools write them', async (stage, database) => {
  const { url, name, server } = database;
  const place = `${server.host}:${server.port}/${name}`;
  const { username } = await database.createRole('', `${unique('role')}@tenant`);
  await server.sql(`ALTER ROLE "${username}" PASSWORD 'p@${server.password}'`);
  const urls = [
    `jdbc:postgresql://${place}?user=gossamer&password=${server.password}`,
    url.replace('postgresql:', 'postgresql+psycopg2:'),
    `postgres://${username}:p@${server.password}@${place}`,
    `postgres://${place}?user=${username}&password=p@${server.password}`,
    `${url}?schema=public&connection_limit=5&sslmode=disable&pool_timeout=10&pgbouncer=true&supa=base-pooler.x`,
  ];
  for (const variant of urls) await assertWorks(stage, variant);
  assert.equal(await database.count('@entries'), urls.length);
  await assertRefused(stage, `${url}?schema=other`, /schema/);
  await assertRefused(stage, `${url}?connection_limit=5&colour=${server.password}`, /colour/);
});

postgres('extended', 'sslrootcert=system and sslaccept=strict verify the server', async (stage, database) => {
  const { url, certificate } = await secureEndpoint(stage, database);
  const [trusting, distrusting] = [certificate, (await createCertificate()).certificate].map((file) => ({ SSL_CERT_FILE: file }));
  const misnamed = url.replace('127.0.0.1', 'other.invalid');
  for (const query of ['sslrootcert=system', 'sslaccept=strict']) {
    await assertWorks(stage, `${url}?${query}`, trusting);
    await assertRefused(stage, `${url}?${query}`, /certificate verify failed/, distrusting);
    await assertRefused(stage, `${misnamed}?hostaddr=127.0.0.1&${query}`, /does not match host name/, trusting);
  }
  await assertRefused(stage, `${url}?sslmode=require&sslaccept=strict`, /certificate verify failed/, distrusting);
  await assertRefused(stage, `${url}?sslmode=require&sslrootcert=system`, /certificate verify failed|sslmode/, distrusting);
  await assertWorks(stage, `${url}?sslmode=no-verify`, distrusting);
  await assertRefused(stage, `${database.url}?sslmode=no-verify`, /does not support SSL/);
});

plain('extended', 'postgres: doctor checks the login, version, rights and settings, and creates nothing', async (stage) => {
  const database = await ownPostgres(stage);
  const env = variables({ auth_audience: 'chat', user_sockets_max: 10 });
  async function assertReport(url, code, ...findings) {
    const file = stage.file('options.toml', `store = "${url}"`);
    const doctor = stage.own(new Process([stage.program, 'doctor', '--config', file], { name: 'doctor', env }));
    await doctor.waitFor(() => doctor.exit, 'the exit');
    assert.equal(doctor.exit.code, code, doctor.output);
    for (const finding of findings) assert.match(doctor.output, finding);
  }
  const [before, version] = [await database.dump(), parseInt(await database.sql('SHOW server_version'), 10)];
  await assertReport(database.url, 0, new RegExp(`PostgreSQL ${version}\\b`));
  assert.equal(await database.dump(), before);
  await assertReport(database.url.replace('@', 'x@'), 1, /password authentication failed/);
  await assertReport(database.urlWith({ port: await freePorts(1) }), 1, /refused/);
  await assertReport((await oldServer(stage, database)).url, 1, /\b12\b/);

  const guest = await database.createRole('NOINHERIT');
  await assertReport(guest.url, 1, /create/i);
  await assertWorks(stage, database.url);
  const grant = (rights) => database.sql(`GRANT ${rights} SCHEMA gossamer TO "${guest.username}"`);
  await grant('USAGE ON');
  await grant('SELECT, INSERT, UPDATE ON ALL TABLES IN');
  await assertReport(guest.url, 1, /DELETE/);
  await grant('DELETE ON ALL TABLES IN');
  await assertReport(guest.url, 0);

  await database.sql('ALTER ROLE gossamer SET synchronous_commit = off; ALTER TABLE @entries SET UNLOGGED');
  await database.server.configure('fsync', 'off');
  await assertReport(database.url, 1, /synchronous_commit/, /fsync/, /unlogged/i);
});
