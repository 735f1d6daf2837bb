// The calls for blank.cjs: they make servers on demand, and connect each client to the process that the case chooses.
import assert from 'node:assert/strict';
import http from 'node:http';
import { freePorts } from '../../clients/lib/ports.mjs';
import { unique } from '../../clients/lib/server.mjs';
import { secret } from '../../lib/stage.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { childrenOf } from '../project.mjs';
import { dial } from '../workers/client.mjs';
import { each, fileAt, range, websocket } from './lib.mjs';

export const blank = fileAt('blank.cjs');
/** Most cases wait for processes and timers, so several run at a time. */
export const concurrently = { concurrency: 4 };
/** A server with recovery. Its control has the Redis adapter, which never recovers a session. */
export const recovery = { options: { connectionStateRecovery: {} } };
/** The same, but its control has the Redis Streams adapter, which recovers sessions on any worker. */
export const sharedRecovery = { ...recovery, usesStreams: true };

/** The variables of a host in a configured cluster. `seed` has those of an earlier host. */
export async function clusterVariables(seed) {
  const own = { ...secret, GOSSAMER_CLUSTER_LISTEN: `127.0.0.1:${await freePorts(8)}` };
  return seed ? { ...own, GOSSAMER_CLUSTER_JOIN: seed.GOSSAMER_CLUSTER_LISTEN } : own;
}

/** Sends all requests to one process, or to any if `worker` is undefined. */
class PinnedAgent extends http.Agent {
  // Two agents that dial in step could each get the other's turn of the round robin for ever.
  static #turns = new Map();

  constructor(worker) {
    super({ keepAlive: true });
    this.worker = worker;
  }

  createConnection(options, done) {
    if (!this.worker) return super.createConnection(options, done);
    const port = Number(options.port);
    const { pid } = this.worker;
    const turn = Promise.resolve(PinnedAgent.#turns.get(port)).then(() => dial(port, pid));
    PinnedAgent.#turns.set(port, turn.then((connection) => done(null, connection), done));
    return undefined;
  }
}

export class Deployment {
  constructor(stage, app) { Object.assign(this, { stage, app, port: app.port }); }

  /** Starts the first process, which becomes `primary`. `prefix` is the beginning of its command line. */
  static async start(stage, { env, prefix, isAlone, ...settings } = {}) {
    const variables = { GOSSAMER_BROADCASTS: 'cluster', ...env };
    const app = await stage.launchApp({ forks: !isAlone, ...settings }, variables, { file: blank, prefix });
    return Object.assign(new Deployment(stage, app), { primary: await app.processOf() });
  }

  /** A deployment whose `workers` serve as one, with this description of blank.cjs's `create`. */
  static async withWorkers(stage, count, description, settings) {
    const deployment = await Deployment.start(stage, settings);
    deployment.workers = await each(range(count), () => deployment.forkServing(description));
    await united(deployment.workers);
    return deployment;
  }

  /** A deployment of one process, which serves. Its control has no adapter. */
  static async alone(stage, description, settings) {
    const deployment = await Deployment.start(stage, { isAlone: true, ...settings });
    await serve(deployment.primary, description);
    return deployment;
  }

  /** A new worker without a server. */
  fork(env) { return this.app.fork(env); }

  async forkServing(description) {
    const worker = await this.fork();
    await serve(worker, description);
    return worker;
  }

  exitOf(worker) { return worker.ended(); }

  block(worker, ms) { return worker.block({ ms }); }

  agent(worker) {
    const agent = new PinnedAgent(worker);
    this.stage.after(() => agent.destroy());
    return agent;
  }

  /** A client of this process. It has a WebSocket, and does not reconnect by itself. */
  async connect(worker, options = websocket) {
    const agent = this.agent(worker);
    const client = Object.assign(await this.app.client({ agent, reconnection: false, ...options }), { agent });
    assert.equal(client.worker, worker);
    return client;
  }

  /** One client for each of these processes. */
  spread(workers, options) { return each(workers, (worker) => this.connect(worker, { ...websocket, ...options })); }

  /** The warnings of the package, once all that this process has written so far has arrived. */
  async warnings(worker) {
    const mark = unique('mark');
    await worker.run((_, mark) => console.error(mark), mark);
    await this.app.process.says(mark);
    return this.app.process.log.match(/^socket\.io-gossamer: .*/gm) ?? [];
  }
}

export const create = (worker, description) => worker.run(({ create }, description) => create(description), description);
export const serve = (worker, description) => worker.run(({ serve }, description) => serve(description), description);
export const close = (worker) => worker.run(({ io }) => new Promise((resolve) => io.close(() => resolve())));
export const serverCount = (worker, name = 'main') =>
  worker.run(({ servers }, name) => servers[name].sockets.adapter.serverCount(), name);
export const childless = ({ pid }) => waitFor(() => childrenOf(pid).length === 0, `the end of the child of ${pid}`);

/** Waits until the server of this name counts exactly these processes, in each of them. */
export async function united(workers, name) {
  let counts;
  const agree = async () => {
    counts = await each(workers, (worker) => serverCount(worker, name).catch(({ message }) => message));
    return counts.every((count) => count === workers.length);
  };
  await waitFor(agree, () => `${workers.length} servers; the counts are ${counts}`);
}

/** Gives a client's socket data, and gives the client the first offset, without which Socket.IO does not recover. */
export async function equip(client, data) {
  const name = unique('welcome');
  await client.worker.run(({ socketOf }, id, data, name) => {
    Object.assign(socketOf(id).data, data);
    socketOf(id).emit(name, true);
  }, client.id, data, name);
  await client.gets(name, [true]);
}

export const dataOf = ({ worker, id }) => worker.run(({ socketOf }, id) => socketOf(id).data, id);

/** Closes the connection of a client as a network would, and waits until its process has noticed. */
export async function goAway({ socket, worker, id }) {
  socket.io.engine.close();
  await waitFor(() => socket.disconnected && worker.run(({ socketOf }, id) => !socketOf(id), id), 'the disconnect');
  await worker.run(({ redisSynced }) => redisSynced());
}

/** Connects a client again, to this process. Returns whether it has recovered its session. */
export async function comeBack(client, worker) {
  await waitFor(() => client.socket.disconnected, 'the disconnect');
  client.agent.destroy();
  client.agent.worker = worker;
  const count = client.connects.length + 1;
  client.socket.connect();
  await client.connected(count);
  return client.socket.recovered;
}
