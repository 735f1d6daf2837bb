// Puts a second worker, the front, between the clients and a server of the test's own process, which holds the only key.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { attach } from '../../../gateway/npm_package/index.cjs';
import { freePorts } from '../../clients/lib/ports.mjs';
import { patience_ms, until, within } from '../../clients/lib/server.mjs';
import { sumIn, temporaryFolder } from '../../lib/launcher.mjs';
import { secret } from '../../lib/stage.mjs';
import parsers from '../parsers.cjs';
import { childrenOf, fromRoot } from '../project.mjs';
import { frontMode } from '../variant.cjs';
import { folderVariables } from '../workers/stage.mjs';
import { key, moveEvent, rules, stayHeader } from './rules.cjs';

export const movesSockets = frontMode === 'event' || frontMode === 'connect';
const answers = new Map();
let worker;
/** A server closes only after its clients, which a case ends later. So the next case waits for this promise. */
let lastClose;

async function call(command, argument) {
  const number = answers.size;
  worker.send({ number, command, argument });
  const answer = new Promise((resolve) => { answers.set(number, resolve); });
  const { value, failure } = await within(patience_ms, answer, `'${command}' at the front`);
  assert.ok(!failure, failure);
  return value;
}

function startWorker() {
  worker = fork(fromRoot('tests/node/front/worker.cjs'), { execArgv: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  worker.on('message', (answer) => answers.get(answer.number)(answer)).unref();
  worker.channel.unref();
}

/** Completes the options of a client whose sockets move at their CONNECT, if this run moves sockets. */
export const viaFront = (options) =>
  (movesSockets ? { ...options, extraHeaders: { ...options.extraHeaders, [stayHeader]: '1' } } : options);

export class Front {
  /** The front's process and its child. */
  pids = [];
  #env;
  #formerEnv;
  #movesByEvent = frontMode === 'event';
  #movedIds = [];
  /** The holder's sockets whose handshakes the present child of the front has kept. */
  #socketCount = 0;
  #directCount = 0;

  /** Call this before the server is created. Each case has a cluster of its own. */
  static async prepare() {
    if (!worker?.connected) startWorker();
    await lastClose?.finally(() => { lastClose = undefined; });
    return new Front(await freePorts(4));
  }

  constructor(clusterPort) {
    const hostAt = (address) => ({
      ...secret, ...folderVariables(temporaryFolder()),
      GOSSAMER_BROADCASTS: 'cluster', GOSSAMER_CLUSTER_LISTEN: `${address}:${clusterPort}`,
    });
    const ownHost = hostAt('127.0.0.1');
    this.#env = frontMode !== 'remote' ? ownHost
      : { ...hostAt('127.0.0.2'), GOSSAMER_CLUSTER_NAME: 'front', GOSSAMER_CLUSTER_JOIN: ownHost.GOSSAMER_CLUSTER_LISTEN };
    this.#formerEnv = Object.keys(ownHost).map((name) => [name, process.env[name]]);
    Object.assign(process.env, ownHost);
  }

  /** Gives the server its rules. It must have no child yet. */
  attach(io) {
    this.io = io;
    const watch = (nsp) => nsp.on('connection', (socket) => {
      if (socket.handshake.headers[stayHeader]) this.#socketCount++;
      socket.on(moveEvent, (ack) => ack());
    });
    watch(io.sockets).on('new_namespace', watch);
    return attach(io, { affinity: rules });
  }

  /** Returns the front's port. Of the server's options, it gets the parser, `allowRequest` and the plain values. */
  async open({ parser, allowRequest, ...options } = {}) {
    const server = this.io.httpServer;
    const ownPort = server.address().port;
    server.on('connection', ({ localPort }) => localPort === ownPort && this.#directCount++);
    assert.ok(await attach(this.io).claim(key));
    const parserName = Object.keys(parsers).find((name) => parsers[name] === parser);
    const tls = server.cert && { key: String(server.key), cert: String(server.cert) };
    const formerChildren = childrenOf(worker.pid);
    const port = await call('open', { env: this.#env, options, parserName, tls, allowRequest: String(allowRequest) });
    this.pids = [worker.pid, ...childrenOf(worker.pid).filter((pid) => !formerChildren.includes(pid))];
    await this.linked();
    return port;
  }

  /** Waits for the children, which are new whenever the servers have begun to listen. */
  async linked() {
    this.#socketCount = 0;
    const gossamer = attach(this.io);
    const isLinked = (text) => sumIn(text, 'cluster_members', '"up"') === 2 && sumIn(text, 'link_open') === 1;
    await until(() => call('isReady'), 'the readiness of the front');
    await until(async () => isLinked(await this.metrics()) && isLinked(await gossamer.metrics()), 'the link to the front');
  }

  run(action, args) { return call('run', { source: String(action), args }); }

  /** Exempts a case from moves by an event, and prints the reason. Its sockets then move at their CONNECT. */
  moveAtConnect(t, reason) {
    if (this.#movesByEvent) t.diagnostic(`exempt from moves by an event: ${reason}`);
    this.#movesByEvent = false;
  }

  metrics() { return call('metrics'); }

  /** Returns the client that `connect` makes from the options, when its socket is at the holder. */
  async bring(connect, options = {}) {
    if (!this.#movesByEvent) return connect(options);
    const socket = await connect({ ...options, auth: { ...options.auth, movesByEvent: true } });
    await socket.timeout(patience_ms).emitWithAck(moveEvent);
    this.#movedIds.push(socket.id);
    return socket;
  }

  #end() {
    attach(this.io).release(key); // A closed server keeps its child for as long as it has keys.
    const closed = new Promise((resolve) => { this.io.close(resolve); });
    this.io.httpServer.closeAllConnections();
    lastClose = Promise.all([call('close'), within(patience_ms, closed, 'the close of the holder')]);
    for (const [name, value] of this.#formerEnv) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  }

  /** Ends both servers, and checks that all traffic has taken the way of this run. */
  async close() {
    const [{ movedIds, strays }, metrics] = await Promise.all([call('record'), this.metrics()]).finally(() => this.#end());
    assert.equal(this.#directCount, 0, 'no client has bypassed the front');
    assert.deepEqual(strays, []);
    assert.deepEqual(this.#movedIds.filter((id) => !movedIds.includes(id)), [], 'each socket has ended at the front as moved');
    const moveCount = sumIn(metrics, 'affinity_moves_total');
    assert.ok(movesSockets ? moveCount >= this.#socketCount : moveCount === 0, `${moveCount} of ${this.#socketCount} have moved`);
  }
}
