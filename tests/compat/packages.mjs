// The Node application app.cjs and the typed programs of the release, with the npm packages of this tree and GOSSAMER_PROGRAM.
//
//   node packages.mjs [CASE...] [--repeat N]
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { freePorts } from '../clients/lib/ports.mjs';
import { get, program, runToExit, sumIn } from '../lib/launcher.mjs';
import { runCases } from '../lib/stage.mjs';
import { patience_ms, waitFor } from '../lib/wait.mjs';
import {
  Application, Project, assertOneServer, each, fromRoot, linked, outputOf, preload, releasedPackages,
} from './node_project.mjs';
import { listed } from './release.mjs';

const project = new Project();
const library = project.pack(fromRoot('gateway/npm_package'));
project.install(library, outputOf([fromRoot('deploy/client/pack.sh'), `${project.folder}/vendor`]));
project.installProgram(program);
const { bin } = project;

const start = async (stage, args, count, env) => (await Application.prepare(stage, env)).start(project, args, count);

async function startWorkers(stage, env) {
  const application = await start(stage, [...preload, 'primary.cjs', 'attached.cjs', '2'], 2, env);
  await linked(application.workers);
  return application;
}

/** The application must serve its page and a client, and have one child. */
async function assertServed(application) {
  const client = await application.client();
  assert.equal(client.worker.childrenRunning(program).length, 1);
  assert.equal((await get(application.port, '/')).body, 'the page');
  await assertOneServer(application.workers, [client]);
  return client;
}

async function exportsStay() {
  const { resolve } = createRequire(`${project.folder}/`);
  for (const name of ['socket.io-gossamer', 'gossamer-client']) {
    const { specifiers, exports } = releasedPackages[name];
    for (const specifier of specifiers) assert.ok(fs.existsSync(resolve(specifier)), specifier);
    const loaded = await import(pathToFileURL(resolve(name)));
    for (const [exported, type] of Object.entries(exports)) assert.equal(typeof loaded[exported], type, `${exported} of ${name}`);
  }
}

/** Few of the faults can be caused here, so this looks for each code in the package's sources. */
async function codesStay() {
  const folder = `${project.folder}/node_modules/socket.io-gossamer`;
  const sources = outputOf(['find', folder, '-name', '*.cjs']).split('\n').map((file) => fs.readFileSync(file, 'utf8')).join('');
  assert.deepEqual(listed('codes.txt').flat().filter((code) => !sources.includes(`'${code}'`)), []);
}

async function typesCompile() {
  const compile = (module, ...names) => outputOf([
    process.execPath, fromRoot('tests/node/node_modules/typescript/bin/tsc'), '--strict', '--noEmit', '--skipLibCheck',
    '--target', 'es2022', '--lib', 'es2022', '--typeRoots', fromRoot('tests/node/node_modules/@types'), '--types', 'node',
    '--module', module, ...names.map((name) => `${project.folder}/${name}`),
  ]);
  fs.copyFileSync(`${project.folder}/server_types.ts`, `${project.folder}/server_types.mts`);
  const serverPrograms = ['server_types.ts', 'games_types.ts'];
  compile('node16', ...serverPrograms, 'server_types.mts', 'client_types.mts');
  compile('commonjs', ...serverPrograms);
}

async function preloadServes(stage) {
  for (const [args, env] of [
    [[...preload, 'plain.cjs']],
    [[...preload, 'plain.mjs']],
    [[...project.preloadByPath, 'plain.cjs']],
    [['plain.cjs'], { NODE_OPTIONS: preload.join(' ') }],
  ]) await assertServed(await start(stage, args, 1, env));
}

async function attachServes(stage) {
  for (const args of [['attached.cjs'], ['attached.mjs'], [...preload, 'attached.cjs']]) {
    const { worker } = await assertServed(await start(stage, args));
    assert.equal(await worker.call('hasOneHandle'), true);
    assert.deepEqual(await worker.call('members'), []);
    assert.equal(await worker.call('synced'), undefined);
    await waitFor(async () => sumIn(await worker.call('metrics'), 'sockets', 'namespace="/"') === 1, 'the socket in the metrics');
  }
}

async function crashIsGap(stage) {
  const client = await (await start(stage, ['attached.cjs'])).client();
  const { worker } = client;
  process.kill(worker.childrenRunning(program)[0], 'SIGKILL');
  await client.connected(2);
  await waitFor(async () => (await worker.call('gaps')).on.length > 0, 'the gap');
  const { on, once, off } = await worker.call('gaps');
  assert.deepEqual(on.map(({ cause, node, affectsClients }) => [cause, node, typeof affectsClients]),
    [['restart', '', 'boolean']]);
  assert.deepEqual([once, off], [on, []]);
}

async function workersAreOneServer(stage) {
  const application = await startWorkers(stage);
  const { workers } = application;
  const clients = await application.spread();
  await each(workers, (worker) => worker.call('synced'));
  await assertOneServer(workers, clients);
  await waitFor(async () => (await each(workers, (worker) => worker.call('members'))).flat().length === 4, 'the members');
  const [first, second] = await each(workers, (worker) => worker.call('members'));
  assert.deepEqual(first, [...second].reverse(), 'the own node comes first');
  assert.notEqual(first[0].name, first[1].name);
  for (const { name, address, state } of first) {
    assert.deepEqual([typeof name, typeof address, state], ['string', 'string', 'up']);
  }
}

async function binRunsProgram(stage) {
  assert.equal(outputOf([bin, '--version']), outputOf([program, '--version']));
  assert.equal(runToExit([bin, '--no-such-flag']).status, runToExit([program, '--no-such-flag']).status);
  const { workers, env } = await startWorkers(stage);
  const names = await each(workers, async (worker) => (await worker.call('members'))[0].name);
  assert.deepEqual(JSON.parse(outputOf([bin, 'members', '--json'], env)).members.map(({ name }) => name).sort(), names.sort());
}

async function programVariable(stage) {
  const withoutProgram = new Project();
  withoutProgram.install(library);
  const application = await Application.prepare(stage, { GOSSAMER_PROGRAM: fs.realpathSync(program) });
  await assertServed(await application.start(withoutProgram, [...preload, 'plain.cjs']));
}

const broadcastsVariable = (value) => async (stage) => {
  const application = await startWorkers(stage, { GOSSAMER_BROADCASTS: value });
  const clients = await application.spread();
  for (const worker of application.workers) {
    await worker.call('synced');
    const reached = clients.filter((client) => value === 'cluster' || client.worker === worker);
    await worker.call('emit', [], 'news', worker.pid);
    assert.equal((await worker.call('ask', [], 'question', patience_ms)).length, reached.length);
  }
  for (const client of clients) {
    const senders = value === 'cluster' ? application.workers : [client.worker];
    assert.deepEqual(client.got('news').map(([pid]) => pid), senders.map(({ pid }) => pid));
  }
};

async function clusterVariables(stage) {
  const port = await freePorts(3);
  fs.writeFileSync(`${stage.folder}/secret`, 'the secret of both hosts of this test\n', { mode: 0o600 });
  const hosts = await each([1, 2], (number) => start(stage, ['attached.cjs'], 1, {
    GOSSAMER_CLUSTER_NAME: `host${number}`, // Real hosts differ in their host names.
    GOSSAMER_CLUSTER_LISTEN: `127.0.0.${number}:${port}`,
    GOSSAMER_CLUSTER_JOIN: `127.0.0.1:${port}`,
    GOSSAMER_CLUSTER_SECRET_FILE: `${stage.folder}/secret`,
  }));
  const workers = hosts.flatMap((host) => host.workers);
  await linked(workers);
  const clients = await each(hosts, (host) => host.client());
  await each(workers, (worker) => worker.call('synced'));
  await assertOneServer(workers, clients);
  assert.deepEqual((await workers[1].call('members')).map(({ name, address }) => `${name} ${address}`),
    [2, 1].map((number) => `host${number}-${port} 127.0.0.${number}:${port}`));
}

async function monitoringVariables(stage) {
  const port = await freePorts(2);
  const application = await startWorkers(stage, { GOSSAMER_OPS_LISTEN: `127.0.0.1:${port}`, GOSSAMER_LOG_LEVEL: 'info' });
  for (const ownPort of [port, port + 1]) assert.match((await get(ownPort, '/metrics')).body, /^gossamer_build_info/m);
  await application.process.waitFor(() => /\binfo\b/i.test(application.process.log), 'a line of the level info');
}

await runCases(program, {
  exports: exportsStay,
  codes: codesStay,
  types: typesCompile,
  preload: preloadServes,
  attach: attachServes,
  gap: crashIsGap,
  workers: workersAreOneServer,
  bin: binRunsProgram,
  variable_program: programVariable,
  variable_broadcasts_local: broadcastsVariable('local'),
  variable_broadcasts_cluster: broadcastsVariable('cluster'),
  variables_of_cluster: clusterVariables,
  variables_of_monitoring: monitoringVariables,
}, {});
