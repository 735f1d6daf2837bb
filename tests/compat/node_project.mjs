// A project with the Node applications of the release, in which a suite installs the npm packages of the release or of this tree.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { createRequire } from 'node:module';
import net from 'node:net';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { within } from '../clients/lib/poll.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { Process, isAlive, runToExit, sumIn, temporaryFolder } from '../lib/launcher.mjs';
import { patience_ms, waitFor } from '../lib/wait.mjs';
import { frozen } from './release.mjs';

export const fromRoot = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
export const releasedPackages = JSON.parse(fs.readFileSync(frozen('packages.json'), 'utf8'));
export const preload = ['-r', 'socket.io-gossamer/register'];
export const each = (list, action) => Promise.all(list.map(action));
export const idsOf = (sockets) => sockets.map(({ id }) => id).sort();

const { io: connect } = createRequire(fromRoot('tests/node/'))('socket.io-client');

/** Runs a command that must succeed, and returns its standard output. */
export function outputOf(line, env) {
  const { status, stdout, stderr, error } = runToExit(line, env);
  assert.equal(status, 0, `${line.join(' ')}: ${error ?? stdout + stderr}`);
  return stdout.trim();
}

export class Project {
  #outer = temporaryFolder();
  #npmFlags = ['--offline', '--no-update-notifier', '--loglevel=error', `--cache=${this.#outer}/cache`];
  folder = path.join(this.#outer, 'project');
  bin = `${this.folder}/node_modules/.bin/gossamer`;
  /** The preload as pm2 needs it. */
  preloadByPath = ['-r', `${this.folder}/node_modules/socket.io-gossamer/register.cjs`];

  constructor() {
    fs.symlinkSync(fromRoot('tests/node/node_modules'), `${this.#outer}/node_modules`);
    fs.cpSync(frozen('node'), this.folder, { recursive: true });
    fs.writeFileSync(`${this.folder}/package.json`, '{}');
  }

  /** Packs the folder of a package, so that only its published files count. Returns the path of the archive. */
  pack(source) {
    return path.join(this.#outer, outputOf(['npm', 'pack', source, `--pack-destination=${this.#outer}`, ...this.#npmFlags]));
  }

  /** This also removes the package of `installProgram`, which npm does not know. */
  install(...archives) {
    outputOf(['npm', 'install', `--prefix=${this.folder}`, '--legacy-peer-deps', '--no-audit', ...this.#npmFlags, ...archives]);
  }

  /** Makes the program's package in the layout of the release, from links to this program and to the addon beside it. */
  installProgram(program) {
    const name = releasedPackages.program.name.replace('ARCH', process.arch);
    const folder = `${this.folder}/node_modules/${name}`;
    const { version } = JSON.parse(fs.readFileSync(`${this.folder}/node_modules/socket.io-gossamer/package.json`, 'utf8'));
    fs.mkdirSync(`${folder}/bin`, { recursive: true });
    fs.writeFileSync(`${folder}/package.json`, JSON.stringify({ name, version }));
    fs.writeFileSync(`${folder}/index.js`, '');
    for (const file of releasedPackages.program.files) {
      const target = path.join(fs.realpathSync(program), '..', path.basename(file));
      assert.ok(fs.existsSync(target), `the program's package needs ${target}`);
      fs.symlinkSync(target, `${folder}/${file}`);
    }
    return version;
  }
}

/** A Unix socket's file exists before it listens. The flag 00010000 marks one that does. */
const isListening = (socketPath) => fs.readFileSync('/proc/net/unix', 'utf8').split('\n')
  .some((line) => line.endsWith(` ${socketPath}`) && line.split(' ')[3] === '00010000');

/** One process that serves the application. */
class Worker {
  constructor(folder, pid) {
    this.socketPath = `${folder}/${pid}`;
    this.pid = pid;
  }

  /** Runs one of the `commands` of the application, and returns its result. */
  async call(...command) {
    const options = { socketPath: this.socketPath, method: 'POST', agent: false, signal: AbortSignal.timeout(2 * patience_ms) };
    const [response] = await once(http.request(options).end(JSON.stringify(command)), 'response');
    const { value, failure } = await json(response);
    assert.ok(!failure, `${command[0]} in the worker ${this.pid}: ${failure}`);
    return value;
  }

  /** The pids of its children that run this program. */
  childrenRunning(program) {
    const pids = fs.readFileSync(`/proc/${this.pid}/task/${this.pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return pids.map(Number).filter((pid) => isAlive(pid) && fs.readlinkSync(`/proc/${pid}/exe`) === fs.realpathSync(program));
  }
}

/** An official client, which records what happens to it. */
class Client {
  #events = new Map();
  #steps = [];
  /** For each connect, whether it has recovered the session. */
  connects = [];

  constructor(application, user, { auth, query } = {}) {
    Object.assign(this, { application, user });
    this.socket = connect(`http://127.0.0.1:${application.port}`, { forceNew: true, auth: { user, ...auth }, query });
    this.socket.onAny((name, ...args) => this.got(name).push(args.slice(0, -1)));
    this.socket.on('connect', () => this.connects.push(this.socket.recovered));
    for (const step of ['connect', 'connect_error', 'disconnect']) {
      this.socket.on(step, (cause = '') => this.#steps.push(`${step}(${cause})`));
    }
    this.socket.on('question', (ack) => ack(this.id));
    // Otherwise the client itself may repeat an event; see "Special cases" in docs/guarantees.md#recovery.
    this.socket.io.on('reconnect_attempt', () => { this.socket.receiveBuffer.length = 0; });
  }

  get id() { return this.socket.id; }

  ask(...event) { return this.socket.timeout(patience_ms).emitWithAck(...event); }

  /** The arguments of each event of this name, without the offset of recovery. */
  got(name) {
    if (!this.#events.has(name)) this.#events.set(name, []);
    return this.#events.get(name);
  }

  /** Waits until it has connected so many times and has upgraded, and sets `worker`. */
  async connected(count = 1) {
    const { socket } = this;
    await waitFor(() => this.connects.length >= count && socket.connected && socket.io.engine.transport.name === 'websocket',
      () => `connect ${count} of ${this.user}, on ${socket.io.engine.transport.name} after ${this.#steps.join(', ')}`);
    const pid = await this.ask('worker');
    this.worker = await waitFor(() => this.application.workers.find((worker) => worker.pid === pid), `the worker ${pid}`);
    return this;
  }
}

/** The processes that share one port. Whoever starts them must give them `env`. */
export class Application {
  #controlFolder = temporaryFolder();
  #workers = new Map();
  #userCount = 0;

  static async prepare(stage, env = {}) { return new Application(stage, await freePorts(1), env); }

  constructor(stage, port, env) {
    Object.assign(this, { stage, port });
    this.env = { PORT: port, CONTROL_FOLDER: this.#controlFolder, TMPDIR: stage.folder, XDG_RUNTIME_DIR: stage.folder, ...env };
  }

  /** The living workers that listen. */
  get workers() {
    for (const pid of fs.readdirSync(this.#controlFolder).map(Number)) {
      if (this.#workers.has(pid) || !isListening(`${this.#controlFolder}/${pid}`)) continue;
      this.#workers.set(pid, new Worker(this.#controlFolder, pid));
    }
    return [...this.#workers.values()].filter(({ pid }) => isAlive(pid));
  }

  /** Runs Node in the project, and waits until so many workers listen. */
  async start(project, args, count = 1) {
    this.process = spawnNode(this.stage, args, { name: `port ${this.port}`, cwd: project.folder, env: this.env });
    await this.listening(count);
    return this;
  }

  /** Starts `gossamer run` with these arguments. */
  run(project, args, folder = project.folder) {
    const options = { name: `run on port ${this.port}`, cwd: folder, env: this.env };
    this.process = spawnNode(this.stage, [project.bin, 'run', ...args], options, 'SIGTERM');
  }

  /** Runs the package's command to its end, while the clients keep running. */
  async command(project, args, { folder = project.folder, env } = {}) {
    const command = spawnNode(this.stage, [project.bin, ...args], { name: args[0], cwd: folder, env: { ...this.env, ...env } });
    let stdout = '';
    command.child.stdout.on('data', (part) => { stdout += part; });
    const { code } = await within(patience_ms, command.ended, `gossamer ${args.join(' ')}`);
    return { code, stdout, stderr: command.log };
  }

  listening(count) { return this.process.waitFor(() => this.workers.length === count, `${count} workers`); }

  client(handshake) {
    const client = new Client(this, `${this.port}-${this.#userCount++}`, handshake);
    this.stage.after(() => client.socket.close());
    return client.connected();
  }

  /** Clients that make equally many connections could always meet the same worker, so this shifts the round robin. */
  async shiftRoundRobin() {
    for (let left = randomInt(this.workers.length); left > 0; left--) {
      await within(patience_ms, once(net.connect(this.port, '127.0.0.1').end().resume(), 'close'), 'the end of a connection');
    }
  }

  /** Connects clients until each of these workers has a new one, and returns them all. */
  async spread(workers = this.workers) {
    const clients = [];
    while (!workers.every((worker) => clients.some((client) => client.worker === worker))) {
      assert.ok(clients.length < 100, 'a worker gets no client');
      await this.shiftRoundRobin();
      clients.push(await this.client());
    }
    return clients;
  }
}

/** The end of the case sends the signal, and also waits for the descendants of the process, because they share its output. */
export function spawnNode(stage, args, options, signal = 'SIGKILL') {
  const started = stage.own(new Process([process.execPath, ...args], options));
  stage.after(() => started.end(signal));
  return started;
}

/** Waits until the node of each worker sees exactly these workers up, and has a link to the others. */
export async function linked(workers) {
  let pages;
  const agrees = (page) => sumIn(page, 'cluster_members', '"up"') === workers.length
    && sumIn(page, 'cluster_members', '"suspect"') === 0 && sumIn(page, 'link_open') === workers.length - 1;
  await waitFor(async () => (pages = await each(workers, (worker) => worker.call('metrics'))).every(agrees),
    () => `a cluster of ${workers.length}: ${pages.join('').match(/^gossamer_(cluster_members|link_open)\b.*/gm)}`);
}

/** Returns the worker of games.cjs that holds this key, which must be the only one. */
export async function holderOf(workers, key) {
  const answers = await each(workers, (worker) => worker.call('holds', key));
  assert.equal(answers.filter(Boolean).length, 1, `the number of holders of ${key}`);
  return workers[answers.indexOf(true)];
}

let roundCount = 0;

/** Each worker must reach exactly these clients and the other workers, with each of Socket.IO's calls that span a cluster. */
export async function assertOneServer(workers, clients) {
  const ids = idsOf(clients);
  for (const sender of workers) {
    const name = `round ${roundCount++}`;
    const others = workers.filter((worker) => worker !== sender);
    const roomHas = (count) => each(workers, (worker) =>
      waitFor(async () => (await worker.call('sockets', name)).length === count, `${count} sockets in ${name}`));
    assert.deepEqual(idsOf(await sender.call('sockets', [])), ids, 'fetchSockets');
    assert.deepEqual((await sender.call('ask', [], 'question', patience_ms)).sort(), ids, 'the acks of a broadcast');
    assert.deepEqual((await sender.call('askWorkers')).sort(), others.map(({ pid }) => pid).sort(), 'serverSideEmitWithAck');
    await sender.call('tellWorkers', name);
    await each(others, (worker) => waitFor(async () => (await worker.call('notes')).includes(name), 'serverSideEmit'));

    await sender.call('emit', [], name, 'for all');
    await sender.call('join', [], name);
    await roomHas(ids.length);
    await sender.call('leave', ids[0], name);
    await roomHas(ids.length - 1);
    await sender.call('emit', name, name, 'for the room');
    await sender.call('emit', ids, name, 'last');
    await each(clients, async (client) => {
      await waitFor(() => client.got(name).flat().includes('last'), `the broadcasts of ${sender.pid} at ${client.user}`);
      assert.deepEqual(client.got(name).flat(), ['for all', ...client.id === ids[0] ? [] : ['for the room'], 'last']);
    });
  }
}
