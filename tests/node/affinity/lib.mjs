// The calls for game.cjs: they lay its workers out on hosts, and send clients and requests to those that a case chooses.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { buffer } from 'node:stream/consumers';
import { after } from 'node:test';
import msgpack from 'socket.io-msgpack-parser';
import { poll, within } from '../../clients/lib/poll.mjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { isAlive, program, sumIn, temporaryFolder } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import { endless_ms, patience_ms, waitFor } from '../../lib/wait.mjs';
import { Client, NodeStage, each, fileAt, linked, polling, range, staged, websocket } from '../cluster/lib.mjs';
import { folderVariables } from '../workers/stage.mjs';

export const script = fileAt('../affinity/game.cjs');
export const rules = fileAt('../affinity/rules.cjs');
export const layouts = Object.entries({ 'on one host': {}, 'between hosts': { hasHosts: true } });
/** For cases that take too long to run twice in CI. */
export const costlyLayouts = process.env.ALL_LAYOUTS === '1' ? layouts : layouts.slice(0, 1);
export const transports = Object.entries({ polling, 'a WebSocket': websocket, 'an upgraded session': { transports: undefined } });
export const newKey = () => unique('key');

/** Starts one process of game.cjs. */
export async function launch(stage, settings, hostEnv) {
  const env = { GOSSAMER_BROADCASTS: 'cluster', GOSSAMER_AFFINITY: rules, ...hostEnv, ...settings.env };
  return (await stage.launchApp(settings, env, { file: script, cwd: settings.cwd })).processOf();
}

/** The workers of one application. With `hasHosts`, each is a process with a folder and a cluster address of its own. */
export class Arena {
  #workers = [];
  #hostCount = 0;
  #clients = [];

  constructor(stage, settings = {}) {
    Object.assign(this, { stage, settings });
    stage.after(() => this.closeClients());
  }

  static async start(stage, { count = 3, ...settings } = {}) {
    const arena = new Arena(stage, settings);
    if (settings.hasHosts) arena.clusterPort = await freePorts(4);
    else arena.primary = await launch(stage, { ...settings, forks: true });
    await arena.grow(count);
    return arena;
  }

  get workers() { return this.#workers.filter(({ pid }) => isAlive(pid)); }

  #startHost(env, settings = this.settings) {
    const number = ++this.#hostCount;
    return launch(this.stage, settings, {
      ...secret,
      ...folderVariables(temporaryFolder()),
      GOSSAMER_CLUSTER_NAME: `host${number}`,
      GOSSAMER_CLUSTER_LISTEN: `127.0.0.${number}:${this.clusterPort}`,
      GOSSAMER_CLUSTER_JOIN: range(number - 1).map((index) => `127.0.0.${index + 1}:${this.clusterPort}`).join(),
      ...env,
    });
  }

  /** Adds workers, and returns them when all are ready members. */
  async grow(count = 1, env = {}) {
    const added = await each(range(count), () => (this.primary ? this.primary.app.fork(env) : this.#startHost(env)));
    for (const worker of added) worker.port = await worker.openPort({ allowHalfOpen: !this.settings.pem, noDelay: true });
    this.#workers.push(...added);
    await this.ready();
    return added;
  }

  /** Adds a host with a primary, and returns its workers. */
  async addPrimary(count) {
    this.primary = await this.#startHost({}, { ...this.settings, forks: true });
    return this.grow(count);
  }

  async ready() {
    const stayers = this.workers.filter(({ isRetiring }) => !isRetiring);
    await each(stayers, (worker) => waitFor(() => worker.run(({ gossamer }) => gossamer.isReady()), 'the readiness'));
    await linked(this.workers);
  }

  /** The signal or the code with which a worker ends. */
  exitOf(worker) { return worker.ended().then(({ code, signal }) => signal ?? code); }

  /** Starts a client of this worker. By default it has a WebSocket and does not reconnect. `address` is its own address. */
  open(front, { namespace = '/', address, ...changes } = {}) {
    const { pem, msgpack: isPacked } = this.settings;
    const agent = new (pem ? https : http).Agent({ keepAlive: true, ca: pem, localAddress: address });
    const options = { ...websocket, agent, reconnection: false, ...isPacked && { parser: msgpack }, ...changes };
    if (!options.transports) delete options.transports;
    this.#clients.push(new Client(this, `${pem ? 'https' : 'http'}://127.0.0.1:${front.port}${namespace}`, options));
    return this.#clients.at(-1);
  }

  connect(front, options) { return this.open(front, options).connected(); }

  /** The `connect_error` of a client that must be refused. */
  refusal(front, options) {
    const { socket } = this.open(front, options);
    return Promise.race([next(socket, 'connect_error'), new Promise((_, reject) => {
      socket.on('connect', () => reject(new Error('the client was admitted')));
    })]);
  }

  /** A client of `front` that an event has moved to a new key of `holder`. Its member `key` is that key. */
  async guest(front, holder, options) {
    const [key, client] = [await keyAt(holder), await this.connect(front, options)];
    assert.equal(client.worker, front);
    assert.equal(await client.ask('join', key), holder.pid);
    return Object.assign(client, { key, worker: holder });
  }

  /** The options of a client that reconnects through a load balancer without sticky sessions. */
  balanced() {
    const agent = new http.Agent();
    agent.createConnection = (options) => {
      const { workers } = this;
      const { app } = workers[randomInt(workers.length || 1)] ?? this.#workers[0];
      return http.globalAgent.createConnection({ ...options, port: app.port });
    };
    return { agent, ...reconnecting };
  }

  closeClients() { for (const { socket } of this.#clients.splice(0)) socket.close(); }

  /** Begins a request on a connection of its own. */
  begin({ port }, path, options) {
    const { pem } = this.settings;
    const signal = AbortSignal.timeout(patience_ms);
    return (pem ? https : http).request({ host: '127.0.0.1', port, path, agent: false, ca: pem, signal, ...options });
  }

  request(front, path, { body, ...options } = {}) { return answerTo(this.begin(front, path, options).end(body)); }

  /** The pids of the workers that believe that they hold the key. */
  async holdersOf(key, workers = this.workers) {
    const answers = await each(workers, (worker) => holds(worker, key));
    return workers.filter((_, index) => answers[index]).map(({ pid }) => pid);
  }

  /** Checks that requests at all workers reach this holder, and that it is the only one. */
  async assertHolder(key, { pid }, workers = this.workers) {
    for (const front of workers) {
      const answer = await this.request(front, `/?game=${encodeURIComponent(key)}`);
      assert.deepEqual([answer.status, answer.pid], [200, pid]);
    }
    assert.deepEqual(await this.holdersOf(key, workers), [pid]);
  }

  /** What all workers have recorded about a socket or a key, as `[pid, kind, value?]` in the order of time. */
  async history(subject) {
    return (await each(this.workers, (worker) => journalOf(worker, subject))).flat().sort((a, b) => Number(a.time - b.time))
      .map(({ pid, kind, value }) => (value === undefined ? [pid, kind] : [pid, kind, value]));
  }

  openGate(name) { return each(this.workers, (worker) => worker.run(({ gate }, name) => gate(name).open(), name)); }

  /** Blocks a worker's event loop until the result is called. With a key, it blocks as soon as it has claimed that key. */
  block(worker, key) { return worker.block({ after: ({ gossamer }, key) => key && gossamer.claim(key), args: [key] }); }

  /** Starts a command of the program on the host of this worker. */
  command({ app }, ...args) {
    return this.stage.spawn([program, ...args], { name: args[0], env: { XDG_RUNTIME_DIR: app.variables.XDG_RUNTIME_DIR } });
  }
}

export const reconnecting = { reconnection: true, reconnectionDelay: 20, reconnectionDelayMax: 200 };

/** Makes the function of a test that runs `body(arena, ...workers)` on workers of its own. */
export const alone = (settings, body) => staged(async (stage) => {
  const arena = await Arena.start(stage, settings);
  await body(arena, ...arena.workers);
});

/** Within `describe`, returns a function like `alone` for cases that share their workers. A failure leads to new workers. */
export function sharing(settings) {
  const stages = [];
  let started;
  let runningCount = 0;
  after(() => each(stages, (stage) => stage.end()));
  return (body) => async () => {
    if (!started) stages.push(new NodeStage());
    runningCount++;
    await stages.at(-1).explaining(async (stage) => {
      const arena = await (started ??= Arena.start(stage, settings));
      try {
        await body(arena, ...arena.workers);
      } catch (failure) {
        started = undefined;
        throw failure;
      } finally {
        if (--runningCount === 0) arena.closeClients();
      }
    });
  };
}

/** The first argument of the next event of this name. */
export const next = (emitter, name) => within(patience_ms, new Promise((resolve) => { emitter.once(name, resolve); }), name);

export async function answerTo(request) {
  const [response] = await once(request, 'response');
  const { statusCode: status, headers } = response;
  return { status, headers, pid: Number(headers['x-pid']), body: await buffer(response) };
}

export const claim = (worker, key) => worker.run(({ gossamer }, key) => gossamer.claim(key), key);
export const release = (worker, key) => worker.run(({ gossamer }, key) => gossamer.release(key), key);
export const holds = (worker, key) => worker.run(({ gossamer }, key) => gossamer.holds(key), key);
export const keysOf = (worker) => worker.run(({ gossamer }) => [...gossamer.keys()].sort());
export const handOver = (worker) => worker.run(({ gossamer }) => gossamer.handOver());
export const nameOf = async (worker) => (await worker.members())[0].name;
export const disconnected = (client) => waitFor(() => client.disconnects[0], 'the disconnect');
export const atGate = (worker, name) => waitFor(() => worker.run(({ gates }, name) => gates.has(name), name), 'the slow rule');

/** A new key of this worker. With `moves`, it has a game. */
export async function keyAt(worker, moves) {
  const key = newKey();
  assert.equal(await claim(worker, key), true);
  if (moves) await worker.run(({ games }, key, moves) => void games.set(key, moves), key, moves);
  return key;
}

export const journalOf = (worker, subject) =>
  worker.run(({ journal }, subject) => journal.filter((entry) => entry.subject === subject), subject);

/** Waits until the worker has recorded `count` entries of this kind about a socket or a key, and returns the values of all. */
export const recorded = (worker, subject, kind, count = 1) => waitFor(async () => {
  const values = (await journalOf(worker, subject)).filter((entry) => entry.kind === kind).map(({ value }) => value);
  return values.length >= count && values;
}, `${count} of '${kind}' about ${subject}`);

/** From now on the worker records the message of each warning, with its code as the subject and the kind `warning`. */
export const recordWarnings = (worker) =>
  worker.run(({ gossamer, record }) => void gossamer.on('warning', ({ code, message }) => record(code, 'warning', message)));

/** Does what the agent of `gossamer run` does. */
export function retire(worker, order) {
  worker.isRetiring = true;
  return worker.run(({ retire }, order) => void retire(order).then(() => process.kill(process.pid)),
    { defaultDrainMs: endless_ms, spreadMs: 1000, ...order });
}

/** Stops workers with their children, which looks like a partition to the others. Returns the function that resumes them. */
export function freeze({ stage }, ...workers) {
  const resumers = workers.flatMap((worker) => [worker.child(), worker.pid]).map((pid) => stage.pause(pid));
  return () => resumers.forEach((resume) => resume());
}

export const gameAt = (worker, key) => worker.run(({ games }, key) => games.get(key), key);

/** The sum of `gossamer_affinity_NAME` over these workers. */
export const metricOf = async (workers, name, ...labels) =>
  sumIn((await each(workers, (worker) => worker.metrics())).flat().join('\n'), `affinity_${name}`, ...labels);

export async function metricBecomes(expected, workers, name, ...labels) {
  let value;
  await waitFor(async () => (value = await metricOf(workers, name, ...labels)) === expected,
    () => `${expected} in ${name} ${labels}; it is ${value}`);
}

/** Waits until a positive count has stopped changing, and returns it. */
export function stalled(read) {
  const counts = [];
  return poll(async () => counts.push(await read()) && counts.at(-1) === counts.at(-10) && counts.at(-1), 'a stalled sender',
    { patience_ms, pause_ms: 40 });
}

/** Starts `gossamer trace`. Returns a function that waits for a line with these fields. */
export async function startTrace(arena, worker, ...args) {
  const command = arena.command(worker, 'trace', '--json', ...args);
  const linesWith = (fields) => (command.output.match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line))
    .filter((line) => Object.entries(fields).every(([name, value]) => line[name] === value));
  await command.waitFor(() => linesWith({ kind: 'start' }).length >= arena.workers.length, 'the start');
  return (fields) => command.waitFor(() => linesWith(fields)[0], JSON.stringify(fields));
}
