// The program that runs the generated applications, one after the other, alone or as workers. side.mjs controls it.
'use strict';
const { AsyncResource } = require('node:async_hooks');
const { once } = require('node:events');
const fs = require('node:fs');
const http = require('node:http');
const { createRequire } = require('node:module');
const { setImmediate: nextTurn, setTimeout: sleep } = require('node:timers/promises');
const v8 = require('node:v8');
const { socketIoPackage } = require('../../variant.cjs');
const { answerPid, attach, offer, settings } = require('../../workers/control.cjs');
const { runInWorkers } = require('../../workers/primary.cjs');
const { openSideChannel } = require('../../workers/side_channel.cjs');
const { Scope } = require('./scope.cjs');

const { port, forks, redisUrl, isGossamer, folder } = settings;
const worker = Number(process.env.HOST_WORKER ?? 0);

/** The storage that all workers of a stateful application share. */
const filesAt = (prefix) => ({
  read: (key) => fs.existsSync(`${prefix}-${key}`) && v8.deserialize(fs.readFileSync(`${prefix}-${key}`)),
  write: (key, value) => fs.writeFileSync(`${prefix}-${key}`, v8.serialize(value)),
  remove: (key) => fs.rmSync(`${prefix}-${key}`, { force: true }),
});

/** One run of one application. Its public methods are the commands of the control connection. */
class Instance {
  #scope;
  #io;
  #barrier;
  #subscriber;
  #sideChannel;
  #server = http.createServer((request, response) => (
    request.url.startsWith('/games') ? this.#scope.route(request, response) : answerPid(request, response)));
  /** What is known about each connection, by the key in its query. */
  #connections = new Map();
  /** Each batch has the messages of one connection that were dispatched without a tick between them. */
  #batches = [];
  #hasStopped = false;

  /** A stateful application has `ruleNames`, which selects among its rules. It must attach them before the server listens. */
  async start({ source, path, ruleNames }, redis) {
    this.#server.keepAliveTimeout = 0;
    const listen = () => once(this.#server.listen(port, '127.0.0.1'), 'listening');
    if (!ruleNames) await listen();
    this.#subscriber = redis?.[1];
    this.#scope = new Scope(worker, Boolean(redis), (options) => this.#serve(options, path, redis));
    this.#scope.names.files = filesAt(`${folder}${path}`);
    this.#scope.run(source);
    if (!ruleNames) return;
    const rules = Object.entries(this.#scope.names.rules).filter(([name]) => ruleNames.includes(name));
    if (isGossamer && rules.length > 0) this.#scope.gossamer = attach(this.#io, { affinity: Object.fromEntries(rules) });
    await listen();
  }

  #serve(options, path, redis) {
    const { Server } = require(socketIoPackage);
    const adapter = (redis && require('./redis_adapter.cjs').adapterClass(redis, path))
      || (!isGossamer && options?.connectionStateRecovery && require('./recovery_adapter.cjs').RecoveryAdapter);
    this.#io = new Server(this.#server, { ...options, ...adapter && { adapter }, path, serveClient: false,
      pingInterval: 3_600_000 });
    this.#barrier = this.#io.of('/barrier').on('fence', (ack) => ack(worker));
    this.#io.engine.on('connection', (conn) => {
      const { key } = conn.request._query;
      const connection = { conn, messageCount: 0, isClosed: false };
      this.#connections.set(key, connection);
      conn.on('close', () => { connection.isClosed = true; }).on('data', () => {
        connection.messageCount++;
        this.#countMessage(key);
      });
    });
    return this.#io;
  }

  #countMessage(key) {
    const last = this.#batches.at(-1);
    if (last?.key === key && last.isOpen) return void last.messageCount++;
    const batch = { key, messageCount: 1, isOpen: true };
    this.#batches.push(batch);
    process.nextTick(() => { batch.isOpen = false; });
  }

  fail(error) { this.#scope?.record('exceptions', [error.stack]); }

  async countWorkers() { return 1 + (await this.#barrier.serverSideEmitWithAck('fence')).length; }

  #isIdle(expected) {
    return this.#scope.taskCount === 0 && expected.every(({ key, messageCount, isClosed, isUpgraded }) => {
      const connection = this.#connections.get(key);
      if (connection.isClosed) return true;
      const { readyState, upgraded } = connection.conn;
      return !isClosed && readyState === 'open' && connection.messageCount >= messageCount && (upgraded || !isUpgraded);
    });
  }

  /** Waits until the application has handled all that the clients have done. A message starts its tasks within one turn. */
  async idle(expected) {
    for (let idleTurns = 0; idleTurns < 2 && !this.#hasStopped;) {
      idleTurns = this.#isIdle(expected) ? idleTurns + 1 : 0;
      await (idleTurns > 0 ? nextTurn() : sleep(1));
    }
    const closed = expected.map(({ key }) => key).filter((key) => this.#connections.get(key).isClosed);
    return { activityCount: this.#scope.activityCount, closed };
  }

  /** The other workers and the clients get the fence after all that this worker has sent them. */
  async fence(number) {
    if (forks) {
      await this.#subscriber?.ping();
      if (isGossamer) await attach(this.#io).synced();
      await this.countWorkers();
    }
    this.#barrier.emit('fence', worker, number);
  }

  /** In socket.io 4.6.0, `of` alone would create a dynamic namespace without its parent's handlers. */
  #namespace(name) {
    if (!this.#io._nsps.has(name)) this.#io._checkNamespace(name, {}, () => {});
    return this.#io.of(name);
  }

  mark(namespaces) { for (const name of namespaces) this.#namespace(name).emit('mark', worker); }

  act({ name, argument }) { return this.#scope.names.actions[name](argument); }

  async #openSideChannel() {
    return (this.#sideChannel ??= await openSideChannel((task) => this.act({ name: 'perform', argument: task })));
  }

  /** Returns the port at which this worker takes the tasks for a namespace. */
  async expectTasks(nsp) {
    this.#namespace(nsp);
    return (await this.#openSideChannel()).port;
  }

  async delegateTo(targetPort) {
    const { send } = await this.#openSideChannel();
    this.#scope.delegate = (task) => send(targetPort, task);
  }

  census() {
    return { taskCount: this.#scope.taskCount, ids: [...this.#io._nsps.values()].flatMap((nsp) => [...nsp.sockets.keys()]) };
  }

  /** A moved socket's packets take another way than those of `/barrier`, so this fence goes through the socket's namespace. */
  fenceIn({ namespaces, number }) { for (const name of namespaces) this.#namespace(name).emit('fence', worker, number); }

  takeBatches() { return this.#batches.splice(0); }

  takeRecord() { return { entries: this.#scope.entries.splice(0), labels: this.#scope.labels.splice(0) }; }

  async stop() {
    this.#hasStopped = true;
    this.#sideChannel?.close();
    const closed = new Promise((resolve) => { this.#io.close(resolve); });
    this.#server.closeAllConnections();
    await closed;
  }
}

/** Counts the sessions that Engine.IO's own code opens. There are none on gossamer. */
function countHandshakes() {
  const { prototype } = createRequire(require.resolve(socketIoPackage))('engine.io').Server;
  const { handshake } = prototype;
  let count = 0;
  prototype.handshake = function (...args) {
    count++;
    return handshake.apply(this, args);
  };
  return () => count;
}

async function connectToRedis() {
  const clients = [0, 1].map(() => require('redis').createClient({ url: redisUrl }).setMaxListeners(0));
  await Promise.all(clients.map((client) => client.connect()));
  return clients;
}

async function work() {
  const redis = redisUrl && await connectToRedis();
  let instance;
  const commands = {
    countHandshakes: countHandshakes(),
    start: (application) => (instance = new Instance()).start(application, redis),
  };
  process.on('uncaughtException', (error) => {
    console.error(error);
    instance?.fail(error);
  });
  const execute = (command, argument) => (commands[command] ? commands[command](argument) : instance[command](argument));
  // Without a scope of its own, a handler's `enterWith` would stay on the control connection and reach the next application.
  offer({ call: (...args) => new AsyncResource('command').runInAsyncScope(execute, null, ...args) });
}

runInWorkers(work);
