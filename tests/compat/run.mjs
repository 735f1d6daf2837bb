// The commands `run` and `reload` as the release has them, with the npm package of this tree and GOSSAMER_PROGRAM.
//
//   node run.mjs [CASE...] [--repeat N]
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { isAlive, program, temporaryFolder } from '../lib/launcher.mjs';
import { runCases } from '../lib/stage.mjs';
import { waitFor } from '../lib/wait.mjs';
import { Application, Project, assertOneServer, each, fromRoot, linked } from './node_project.mjs';
import { listed } from './release.mjs';

const project = new Project();
project.install(project.pack(fromRoot('gateway/npm_package')));
project.installProgram(program);

const brokenCode = 'throw new Error("the deploy is broken");';
const servingLine = /^(?:gossamer run: )?(?:1 worker serves|\d+ workers serve) \(([\d, ]+)\); the primary is (\d+)$/m;
const pidsOf = (workers) => workers.map(({ pid }) => pid).sort();
const ended = (workers) => waitFor(() => !pidsOf(workers).some(isAlive), 'the end of the old workers');

/** Returns a new folder of the project, with a copy of lobby.cjs that a case may change. */
function deploy() {
  const folder = fs.realpathSync(fs.mkdtempSync(`${project.folder}/deploy-`));
  fs.copyFileSync(`${project.folder}/lobby.cjs`, `${folder}/lobby.cjs`);
  return folder;
}

/** Waits for the workers that this output of `run` or `reload` names, and returns them. */
function workersIn(output, application) {
  assert.match(output, servingLine);
  const [, list, primary] = servingLine.exec(output);
  assert.equal(Number(primary), application.process.pid);
  return each(list.split(', '), (pid) =>
    waitFor(() => application.workers.find((worker) => worker.pid === Number(pid)), `the worker ${pid}`));
}

/** Waits for the next line in which `run` names its workers. */
const announced = async (application, offset) => workersIn((await application.process.says(servingLine, offset))[0], application);

async function start(stage, { args = ['--workers=1', 'lobby.cjs'], folder = deploy(), env } = {}) {
  const application = await Application.prepare(stage, env);
  application.run(project, args, folder);
  return { application, folder, workers: await announced(application, 0) };
}

/** A reload that must succeed. Returns its new workers and its standard output. */
async function reload(application, args, options) {
  const { code, stdout, stderr } = await application.command(project, ['reload', ...args], options);
  assert.deepEqual([code, stderr], [0, '']);
  return { workers: await workersIn(stdout, application), stdout };
}

/** A command that must fail. Returns its standard error. */
async function refusalOf(application, args, options) {
  const { code, stdout, stderr } = await application.command(project, args, options);
  assert.deepEqual([code, stdout], [1, ''], args.join(' '));
  assert.ok(stderr.includes(`gossamer ${args[0]}: `), stderr);
  return stderr;
}

async function helpHasFlags(stage) {
  const application = await Application.prepare(stage);
  for (const [name, flag] of listed('flags.txt').filter(([command]) => ['run', 'reload'].includes(command))) {
    for (const helpFlag of ['--help', '-h']) {
      const { code, stdout } = await application.command(project, [name, helpFlag]);
      assert.deepEqual([code, stdout.includes(`\n  ${flag} `)], [0, true], `${name} ${flag}`);
    }
  }
}

async function mistakesExitWithOne(stage) {
  const [application, folder] = [await Application.prepare(stage), deploy()];
  fs.writeFileSync(`${folder}/broken.cjs`, brokenCode);
  for (const args of [['run'], ['run', '--workers', '0', 'lobby.cjs'], ['reload']]) {
    await refusalOf(application, args, { folder });
  }
  assert.match(await refusalOf(application, ['run', '--workers=1', 'broken.cjs'], { folder }), /the deploy is broken/);
}

async function workersAreOneServer(stage) {
  const { application, workers } = await start(stage, { args: ['--workers', '2', 'attached.cjs'], folder: project.folder });
  assert.equal(workers.length, 2);
  await linked(workers);
  const clients = await application.spread();
  await each(workers, (worker) => worker.call('synced'));
  await assertOneServer(workers, clients);
}

async function preloadIsGiven(stage) {
  const { application } = await start(stage, { args: ['--workers=1', 'plain.mjs'], folder: project.folder });
  assert.equal((await application.client()).worker.childrenRunning(program).length, 1);
}

async function workersGetArguments(stage) {
  const flags = ['--max-old-space-size=512', '-r', 'node:os', '--enable-source-maps'];
  const { application, folder, workers } = await start(stage, {
    args: ['--workers', '1', ...flags, '--', 'lobby.cjs', '--workers', 'own'], env: { NOTE: 'of run' },
  });
  async function assertLaunch([worker]) {
    const { args, flags: givenFlags, isPrimary, note } = await worker.call('launch');
    assert.deepEqual([args, isPrimary, note], [['--workers', 'own'], false, 'of run']);
    assert.ok(givenFlags.join(' ').includes(flags.join(' ')), givenFlags.join(' '));
  }
  await assertLaunch(workers);
  await assertLaunch((await reload(application, [], { folder, env: { NOTE: 'of reload' } })).workers);
}

const signalStops = (signal) => async (stage) => {
  const { application, workers } = await start(stage);
  assert.deepEqual(await application.process.end(signal), { code: 0, signal: null });
  await ended(workers);
};

const signalReloads = (signal) => async (stage) => {
  const { application, workers } = await start(stage);
  const client = await application.client();
  const offset = application.process.output.length;
  application.process.signal(signal);
  const [successor] = await announced(application, offset);
  await ended(workers);
  assert.equal((await client.connected(2)).worker, successor);
};

async function crashedWorkerIsReplaced(stage) {
  const { application, workers: [worker] } = await start(stage);
  const client = await application.client();
  process.kill(worker.pid, 'SIGKILL');
  assert.notEqual((await client.connected(2)).worker, worker);
}

async function reloadFindsItsTarget(stage) {
  const { application, folder, workers } = await start(stage);
  await refusalOf(application, ['reload'], { folder: stage.folder });
  await refusalOf(application, ['reload'], { folder, env: { TMPDIR: temporaryFolder() } });
  await refusalOf(application, ['reload', '--drain', 'soon'], { folder });
  assert.deepEqual(pidsOf(application.workers), pidsOf(workers));
  for (const args of [[`${folder}/lobby.cjs`, '--drain=90s'], ['--drain', '2h', String(application.process.pid)]]) {
    const oldWorkers = application.workers;
    await reload(application, args, { folder: stage.folder });
    await ended(oldWorkers);
  }
}

async function failedReloadKeepsWorkers(stage) {
  const { application, folder, workers: [worker] } = await start(stage);
  const client = await application.client();
  fs.writeFileSync(`${folder}/lobby.cjs`, brokenCode);
  assert.match(await refusalOf(application, ['reload'], { folder }), /the deploy is broken/);
  assert.deepEqual([await client.ask('worker'), client.connects.length], [worker.pid, 1]);
}

async function reloadFollowsLink(stage) {
  const [folder, nextFolder] = [`${stage.folder}/current`, deploy()];
  fs.symlinkSync(deploy(), folder);
  const { application } = await start(stage, { folder, env: { PWD: folder } });
  fs.unlinkSync(folder);
  fs.symlinkSync(nextFolder, folder);
  const { workers: [worker] } = await reload(application, [], { folder });
  assert.equal((await worker.call('launch')).folder, nextFolder);
}

/** Returns a client that has made the first move of a game. */
async function playerOf(application, game) {
  const client = await application.client({ query: { game } });
  assert.equal((await client.ask('play', game)).count, 1);
  return client;
}

async function gamesDrain(stage) {
  const { application, folder, workers } = await start(stage);
  const [{ pid }] = workers;
  const player = await playerOf(application, 'chess');
  const { stdout } = await reload(application, [], { folder });
  assert.ok(stdout.split('\n').includes(`old worker ${pid} waits for 1 key and 1 client`), stdout);
  assert.deepEqual(await player.ask('play', 'chess'), { pid, count: 2 });
  player.socket.emit('finish', 'chess');
  await ended(workers);
}

async function flagsEndDrains(stage) {
  const { application, folder, workers: oldestWorkers } = await start(stage);
  const oldestPlayer = await playerOf(application, 'chess');
  oldestPlayer.socket.io.reconnection(false); // Otherwise its game would begin again, and keep a later generation.
  const { workers: olderWorkers } = await reload(application, ['--drain', '10m'], { folder });
  assert.equal(await olderWorkers[0].call('begin', 'go'), true);
  const player = await playerOf(application, 'go');
  await reload(application, [], { folder });
  assert.match(await refusalOf(application, ['reload'], { folder }), /--force/);
  await reload(application, ['--force'], { folder });
  await ended(oldestWorkers);
  assert.deepEqual(await player.ask('play', 'go'), { pid: olderWorkers[0].pid, count: 2 });
  await reload(application, ['--drain', '0'], { folder });
  await ended(olderWorkers);
}

async function workersReportReadiness(stage) {
  const application = await Application.prepare(stage);
  application.run(project, ['--workers=2', '--wait-ready', '--app-instance', '--drain', '8s', 'notes.cjs']);
  await application.listening(2);
  await linked(application.workers);
  const launches = await each(application.workers, (worker) => worker.call('launch'));
  assert.deepEqual(launches.map(({ slot, instance }) => [slot, instance]).sort(), [['0', '0'], ['1', '1']]);
  assert.doesNotMatch(application.process.output, servingLine);
  await each(application.workers, (worker) => worker.call('ready'));
  assert.equal((await announced(application, 0)).length, 2);
}

async function reloadStopsFirst(stage) {
  const options = { args: ['--workers=1', '--stop-first', 'notes.cjs'], folder: project.folder, env: { NOTES: stage.folder } };
  const { application } = await start(stage, options);
  const client = await application.client({ query: { note: 7 } });
  await client.ask('append', 'one');
  const { workers: [successor] } = await reload(application, []);
  assert.deepEqual((await successor.call('launch')).earlierWorkers, []);
  await client.connected(2);
  assert.equal(await client.ask('append', ', two'), 'one, two');
}

await runCases(program, {
  help: helpHasFlags,
  mistakes: mistakesExitWithOne,
  one_server: workersAreOneServer,
  preload: preloadIsGiven,
  arguments: workersGetArguments,
  sigterm: signalStops('SIGTERM'),
  sigint: signalStops('SIGINT'),
  sighup: signalReloads('SIGHUP'),
  sigusr2: signalReloads('SIGUSR2'),
  crash: crashedWorkerIsReplaced,
  target: reloadFindsItsTarget,
  failed_reload: failedReloadKeepsWorkers,
  link: reloadFollowsLink,
  drain: gamesDrain,
  force: flagsEndDrains,
  wait_ready: workersReportReadiness,
  stop_first: reloadStopsFirst,
}, {});
