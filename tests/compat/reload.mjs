// The workers of a Node application are replaced under traffic, from the npm packages of the last release to those of this tree.
//
//   node reload.mjs [CASE...] [--repeat N]
//
// GOSSAMER_PROGRAM is the new program. ../cluster/roll_release.mjs finds the old one, and the old package comes from git.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { within } from '../clients/lib/poll.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { Process, isAlive, program as newProgram, runToExit, temporaryFolder } from '../lib/launcher.mjs';
import { runCases, secret } from '../lib/stage.mjs';
import { patience_ms, waitFor } from '../lib/wait.mjs';
import { releasedProgram } from '../cluster/roll_release.mjs';
import {
  Application, Project, assertOneServer, each, fromRoot, holderOf, linked, outputOf, preload, spawnNode,
} from './node_project.mjs';
import { commit } from './release.mjs';

const packageFolder = 'gateway/npm_package';
const workerCount = 3;
const movePause_ms = 50; // This only limits the players' traffic.

/** Returns the folder of the release's package. Without its commit, as in a shallow clone, the suite counts as skipped. */
function extractPackage() {
  const folder = temporaryFolder();
  const archive = `${folder}/package.tar`;
  const { status, stderr } = runToExit(['git', '-C', fromRoot(''), 'archive', '-o', archive, commit, packageFolder]);
  if (status !== 0) {
    console.log(`this needs a git clone with the commit ${commit}: ${stderr}`);
    process.exit(77);
  }
  outputOf(['tar', '-xf', archive, '-C', folder]);
  return `${folder}/${packageFolder}`;
}

const oldPackages = { source: extractPackage(), program: releasedProgram('gossamer') };
const newPackages = { source: fromRoot(packageFolder), program: newProgram };

/** Installs over the files of the running workers, as `npm install` does on a host. Returns a check for the later workers. */
function install(project, { source, program }) {
  project.install(project.pack(source));
  const version = project.installProgram(program);
  return async (worker) => assert.deepEqual([await worker.call('version'), worker.childrenRunning(program).length], [version, 1]);
}

/** Starts the workers under a primary. The function that it returns replaces one, in turns before and after the old one's end. */
async function underPrimary(application, project, script) {
  await application.start(project, [...preload, 'primary.cjs', script, String(workerCount)], workerCount);
  return async ([worker], step) => {
    const startsFirst = step % 2 === 0;
    if (startsFirst) {
      application.process.signal('SIGUSR2');
      await application.listening(workerCount + 1);
    }
    process.kill(worker.pid, 'SIGTERM');
    await waitFor(() => !isAlive(worker.pid), `the end of the worker ${worker.pid}`);
    if (!startsFirst) application.process.signal('SIGUSR2');
  };
}

/** The same under pm2, whose daemon is a child of the test, so that it cannot outlive it. It reloads one worker, or all. */
async function underPm2(application, project, script, settings = {}) {
  const { stage } = application;
  const [home, pm2] = [`${stage.folder}/pm2`, fromRoot('tests/node/node_modules/pm2')];
  // The first two variables turn off pm2's update checks, and the third one its monitoring agent.
  const env = { PM2_DISCRETE_MODE: 'true', PM2_DISABLE_VERSION_CHECK: 'true', PM2_NO_INTERACTION: 'true', PM2_HOME: home };
  const options = { name: 'pm2', cwd: stage.folder, env };
  async function command(...args) {
    const cli = spawnNode(stage, [`${pm2}/bin/pm2`, ...args], options);
    assert.equal((await within(patience_ms, cli.ended, `pm2 ${args[0]}`)).code, 0, cli.output);
    return cli.output;
  }
  const log = `${home}/shop.log`;
  fs.mkdirSync(home);
  fs.writeFileSync(`${home}/module_conf.json`, '{}');
  fs.writeFileSync(log, '');
  fs.writeFileSync(`${home}/shop.json`, JSON.stringify({
    name: 'shop', script: `${project.folder}/${script}`, node_args: project.preloadByPath, env: application.env,
    exec_mode: 'cluster', instances: workerCount, error_file: log, merge_logs: true, vizion: false, ...settings,
  }));
  // The launcher looks for crashes in the output of its processes.
  const reader = stage.own(new Process(['tail', '-n', '+1', '-F', log], { name: 'the workers' }));
  stage.after(() => reader.end());
  application.process = spawnNode(stage, [`${pm2}/lib/Daemon.js`], options, 'SIGTERM');
  await application.process.waitFor(() => ['rpc', 'pub'].every((name) => fs.existsSync(`${home}/${name}.sock`)), 'the sockets');
  await command('start', `${home}/shop.json`);
  await application.listening(workerCount);
  return async (workers) => {
    if (workers.length === workerCount) return command('reload', 'shop');
    const instances = JSON.parse(/^\[\{.*/m.exec(await command('jlist'))[0]);
    return command('reload', String(instances.find(({ pid }) => pid === workers[0].pid).pm_id));
  };
}

/** The same under the release's `gossamer run`, which stays. The new package's `reload` makes it replace all workers. */
async function underRun(application, project, script) {
  application.run(project, ['--workers', String(workerCount), script]);
  await application.process.says(`${workerCount} workers serve`);
  await application.listening(workerCount);
  return async () => {
    const { code, stderr } = await application.command(project, ['reload']);
    assert.equal(code, 0, stderr);
  };
}

/** Each worker broadcasts numbered events by a timer, up to its end, and each client must get them once and in order. */
class Feeds {
  clients = [];
  /** For each client, its first `id`, and the `counts` and the `ended` workers just after it has joined. */
  #starts = new Map();
  /** For each worker, how many events it has sent at least. */
  #counts = new Map();

  constructor(application) { this.application = application; }

  #numbersAt(client, worker) { return client.got('feed').filter(([pid]) => pid === worker.pid).map(([, number]) => number); }

  async #count() {
    await each(this.application.workers, async (worker) => this.#counts.set(worker, await worker.call('feedCount')));
  }

  /** Gives these workers clients, and starts their feeds. */
  async add(workers) {
    const clients = await this.application.spread(workers);
    await each(this.application.workers, (worker) => worker.call('synced'));
    await this.#count();
    const ended = [...this.#counts.keys()].filter(({ pid }) => !isAlive(pid));
    for (const client of clients) this.#starts.set(client, { id: client.id, counts: new Map(this.#counts), ended });
    this.clients.push(...clients);
    await each(workers, (worker) => worker.call('startFeed'));
  }

  /** Waits until each client has a new event of each worker. */
  async flowing() {
    await this.#count();
    const isAhead = (client) => this.application.workers
      .every((worker) => client.got('feed').findLast(([pid]) => pid === worker.pid)?.[1] >= this.#counts.get(worker));
    await each(this.clients, (client) => waitFor(() => isAhead(client), `new events of all workers at ${client.user}`));
  }

  /** Each client must still have its first session, with its id, data and rooms. */
  async assertRecovered() {
    const sockets = await this.application.workers.at(-1).call('sockets', 'feed');
    for (const [{ id, user, connects }, start] of this.#starts) {
      assert.ok(connects.slice(1).every(Boolean), `${user} has not always recovered: ${connects}`);
      const socket = sockets.find((candidate) => candidate.id === start.id);
      assert.deepEqual([id, socket?.data, socket?.rooms.includes(`user:${user}`)], [start.id, { user }, true]);
    }
  }

  /** Stops the feeds, and checks every event. Returns how many the clients have got. */
  async finish() {
    const { workers } = this.application;
    await each(workers, (worker) => worker.call('stopFeed'));
    await this.#count();
    // The events of a sender keep their order, so the clients have its feed when they answer.
    await each(workers, (worker) => worker.call('ask', 'feed', 'question', patience_ms));
    for (const [worker, count] of this.#counts) {
      // A worker that has ended cannot tell its last number, but every client must have what any client has.
      const end = Math.max(count, ...this.clients.map((client) => (this.#numbersAt(client, worker).at(-1) ?? -1) + 1));
      for (const [client, { counts, ended }] of this.#starts) {
        const numbers = this.#numbersAt(client, worker);
        const first = ended.includes(worker) ? end : Math.min(numbers[0] ?? end, counts.get(worker) ?? 0);
        const expected = Array.from({ length: end - first }, (_, i) => first + i);
        assert.deepEqual(numbers, expected, `the feed of the worker ${worker.pid} at ${client.user}`);
      }
    }
    return this.clients.reduce((sum, client) => sum + client.got('feed').length, 0);
  }
}

/** Breaks the connection of a client until it has recovered from an old worker on a new one, and the other way round. */
async function roam(client, oldWorkers) {
  const origins = new Set();
  for (let attempt = 0; origins.size < 2; attempt++) {
    assert.ok(attempt < 100, 'the client always returns to the same release');
    const wasOld = oldWorkers.includes(client.worker);
    await client.application.shiftRoundRobin();
    const count = client.connects.length + 1;
    client.socket.io.engine.close();
    await client.connected(count);
    if (oldWorkers.includes(client.worker) !== wasOld) origins.add(wasOld);
  }
}

async function clusterVariables() {
  const address = `127.0.0.1:${await freePorts(2 * workerCount + 1)}`;
  return { ...secret, GOSSAMER_CLUSTER_LISTEN: address, GOSSAMER_CLUSTER_JOIN: address };
}

/** `stride` says how many workers one step replaces. */
const reload = (startWorkers, { isConfigured = false, stride = 1 } = {}) => async (stage) => {
  const project = new Project();
  const application = await Application.prepare(stage, isConfigured ? await clusterVariables() : {});
  const assertOld = install(project, oldPackages);
  const replace = await startWorkers(application, project, 'attached.cjs');
  const oldWorkers = application.workers;
  await linked(oldWorkers);
  await each(oldWorkers, assertOld);
  const feeds = new Feeds(application);
  await feeds.add(oldWorkers);
  const assertNew = install(project, newPackages);

  for (let step = 0; oldWorkers.length > 0; step++) {
    await feeds.flowing();
    const earlier = application.workers;
    const leaving = oldWorkers.splice(0, stride);
    const pids = leaving.flatMap((worker) => [worker.pid, ...worker.childrenRunning(oldPackages.program)]);
    const connectCounts = feeds.clients.map((client) => client.connects.length + Number(leaving.includes(client.worker)));
    await replace(leaving, step);
    await waitFor(() => !pids.some(isAlive), () => `the end of the processes ${pids.filter(isAlive)}`);
    await application.listening(workerCount);
    const { workers } = application;
    const added = workers.filter((worker) => !earlier.includes(worker));
    await linked(workers);
    await each(added, assertNew);
    await each(feeds.clients, (client, i) => client.connected(connectCounts[i]));
    await feeds.add(added);
    await feeds.flowing();
    if (step === 0 && oldWorkers.length > 0) await roam(feeds.clients[0], oldWorkers);
    await feeds.assertRecovered();
    await assertOneServer(workers, feeds.clients);
    for (const worker of workers) assert.deepEqual((await worker.call('gaps')).on, [], `the gaps of the worker ${worker.pid}`);
  }
  const eventCount = await feeds.finish();
  const recoveryCount = feeds.clients.flatMap(({ connects }) => connects).filter(Boolean).length;
  return `${feeds.clients.length} clients, ${recoveryCount} recoveries, ${eventCount} events`;
};

/** A client of games.cjs that keeps making numbered moves. It repeats a move that a disconnect has left without an ack. */
class Player {
  #count = 0;
  #isPlaying = true;
  #failure;
  #end;

  constructor(client, event, key) {
    this.client = client;
    this.#end = this.#play(event, key).catch((error) => { this.#failure = error; });
  }

  async #play(event, key) {
    const { client } = this;
    while (this.#isPlaying) {
      await waitFor(() => client.socket.connected, `the return of ${client.user}`);
      const answer = await client.ask(event, key, this.#count).catch((error) => assert.match(error.message, /disconnected/));
      if (answer) assert.equal(answer.count, ++this.#count, `the moves of ${client.user} in ${key}`);
      await pause(movePause_ms);
    }
  }

  /** Waits for the ack of a move that begins after this call. */
  async advancing() {
    const count = this.#count + 2;
    await waitFor(() => this.#failure || this.#count >= count, `a move of ${this.client.user}`);
    assert.ifError(this.#failure);
  }

  /** Returns the number of its moves. */
  async stop() {
    this.#isPlaying = false;
    await this.#end;
    assert.ifError(this.#failure);
    return this.#count;
  }
}

/** Returns players of a key that arrive by the rules `request` and `connect`, and one at each worker that arrives by `event`. */
async function playersOf(application, key) {
  const directClients = await each([{ query: { game: key } }, { auth: { game: key } }], (fields) => application.client(fields));
  const spreadClients = await application.spread();
  return [
    ...directClients.map((client) => new Player(client, 'move', key)),
    ...application.workers.map((worker) => new Player(spreadClients.find((client) => client.worker === worker), 'play', key)),
  ];
}

/** Each worker, old or new, begins a game with players and an idle one. No game may lose a move or get a second holder. */
const reloadGames = (startWorkers, { isConfigured = false, stride = 1 } = {}) => async (stage) => {
  const project = new Project();
  const env = { GOSSAMER_AFFINITY: `${project.folder}/rules.cjs`, ...isConfigured && await clusterVariables() };
  const application = await Application.prepare(stage, env);
  const [keys, players] = [[], []];
  async function addGames(worker) {
    for (const key of [`idle-${worker.pid}`, `busy-${worker.pid}`]) {
      assert.equal(await worker.call('begin', key), true);
      keys.push([key, worker.pid]);
    }
    players.push(...await playersOf(application, `busy-${worker.pid}`));
  }
  const assertOld = install(project, oldPackages);
  const replace = await startWorkers(application, project, 'games.cjs', { kill_timeout: patience_ms });
  const oldWorkers = application.workers;
  await linked(oldWorkers);
  await each(oldWorkers, assertOld);
  await each(oldWorkers, addGames);
  const assertNew = install(project, newPackages);
  await each(players, (player) => player.advancing());

  for (let step = 0; oldWorkers.length > 0; step++) {
    const earlier = application.workers;
    const leaving = oldWorkers.splice(0, stride);
    await replace(leaving, step);
    await waitFor(() => !leaving.some(({ pid }) => isAlive(pid)), 'the end of the old workers');
    await application.listening(workerCount);
    const { workers } = application;
    const added = workers.filter((worker) => !earlier.includes(worker));
    await linked(workers);
    await each(added, assertNew);
    await each(added, addGames);
    await each(players, (player) => player.advancing());
    for (const [key, founder] of keys) assert.equal(await (await holderOf(workers, key)).call('founder', key), founder, key);
    assert.deepEqual((await each(workers, (worker) => worker.call('losses'))).flatMap(({ on }) => on), [], 'the lost keys');
  }
  const counts = await each(players, (player) => player.stop());
  return `${keys.length} keys, ${players.length} players, ${counts.reduce((sum, count) => sum + count)} moves`;
};

await runCases(newProgram, {
  primary_one_host: reload(underPrimary),
  primary_cluster_listen: reload(underPrimary, { isConfigured: true }),
  pm2_one_host: reload(underPm2),
  pm2_cluster_listen: reload(underPm2, { isConfigured: true }),
  pm2_all_at_once: reload(underPm2, { stride: workerCount }),
  run_one_host: reload(underRun, { stride: workerCount }),
  run_cluster_listen: reload(underRun, { isConfigured: true, stride: workerCount }),
  keys_primary: reloadGames(underPrimary),
  keys_cluster_listen: reloadGames(underPrimary, { isConfigured: true }),
  keys_pm2: reloadGames(underPm2, { stride: workerCount }),
  keys_run: reloadGames(underRun, { stride: workerCount }),
}, {});
