// The processes of one application on one host. It finds, forks and replaces its workers, and places clients on them.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import msgpack from 'socket.io-msgpack-parser';
import { WebSocketServer } from 'ws';
import { within } from '../../clients/lib/poll.mjs';
import { isAlive, sumIn } from '../../lib/launcher.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { isControl } from '../variant.cjs';
import { Client, polling, websocket } from './client.mjs';
import { stickyAgent } from './plain.cjs';
import { Worker } from './worker.mjs';

export const range = (count) => Array.from({ length: count }, (_, i) => i);
export const each = (list, action) => Promise.all(list.map(action));
export const ended = (pids) => waitFor(() => !pids.some(isAlive), () => `the end of the processes ${pids.filter(isAlive)}`);

export class Application {
  #processes = [];

  constructor(stage, settings) {
    Object.assign(this, { stage, settings, port: settings.port });
    const server = http.createServer().listen(settings.control).unref();
    new WebSocketServer({ server }).on('connection', (control, { url, socket }) => {
      socket.unref();
      this.#processes.push(new Worker(this, control, Number(url.slice(1))));
    });
    stage.after(() => server.close());
  }

  /** Only a primary with the setting `forks` takes the test's functions. */
  get primary() { return this.#processes.find(({ pid }) => this.settings.forks && pid === this.process.pid); }

  get workers() { return this.#processes.filter((worker) => worker !== this.primary && isAlive(worker.pid)); }

  get env() { return { ...this.stage.env, APP_SETTINGS: JSON.stringify(this.settings) }; }

  /** Waits until all its workers listen. */
  async listening() {
    const count = this.settings.workers ?? 1;
    await this.process.waitFor(() => this.workers.length === count, `${count} workers`);
  }

  /** Waits until a process takes the test's functions, and returns it. */
  processOf(pid = this.process.pid) {
    return this.process.waitFor(() => this.#processes.findLast((worker) => worker.pid === pid), `the process ${pid}`);
  }

  /** Returns a new worker, which has these further variables. It needs the setting `forks`. */
  async fork(env = {}) {
    const primary = await this.processOf();
    return this.processOf(await primary.run(({ cluster }, env) => cluster.fork(env).process.pid, env));
  }

  /** Ends a worker, and waits until its replacement listens. */
  async replace(worker, signal) {
    const child = worker.child();
    process.kill(worker.pid, signal);
    await ended([worker.pid, child]);
    await this.listening();
  }

  /** The options that are not named here are those of socket.io-client. */
  client({ namespace = '/', port = this.port, rooms, ...options } = {}) {
    const { pem, msgpack: isPacked } = this.settings;
    // A proxy of the test must see all requests, so it routes them itself.
    const isSticky = isControl && [this.port, this.settings.second?.port].includes(port);
    const client = new Client(this, `${pem ? 'https' : 'http'}://127.0.0.1:${port}${namespace}`,
      {
        ...pem && { ca: pem },
        ...isPacked && { parser: msgpack },
        ...isSticky && { agent: stickyAgent(pem) },
        auth: rooms && { rooms },
        ...options,
      });
    this.stage.after(() => client.socket.close());
    return client.connected();
  }

  /** Clients that make equally many connections could always meet the same worker, so this shifts the round robin. */
  async shiftRoundRobin(port = this.port) {
    for (let left = randomInt(this.workers.length); left > 0; left--) {
      await within(patience_ms, once(net.connect(port, '127.0.0.1').end().resume(), 'close'), 'the end of an empty connection');
    }
  }

  /** One client on each of these workers, in their order. All nodes know their rooms. */
  async spread(options = {}, workers = this.workers) {
    const placed = new Map();
    for (let attempt = 0; placed.size < workers.length; attempt++) {
      assert.ok(attempt < 100, 'a worker gets no client');
      const client = await this.client(options);
      if (workers.includes(client.worker) && !placed.has(client.worker)) {
        placed.set(client.worker, client);
        continue;
      }
      await client.worker.run(({ servers }, nsp, id) => {
        for (const io of servers) io.of(nsp).sockets.get(id)?.disconnect();
      }, client.socket.nsp, client.id);
      client.socket.close();
      await this.shiftRoundRobin(options.port);
    }
    await each(workers, (worker) => worker.synced());
    return workers.map((worker) => placed.get(worker));
  }

  /** A default client, one that only polls, and one that starts with a WebSocket, on each worker. */
  async audience(options = {}) {
    return (await each([{}, polling, websocket], (transport) => this.spread({ ...transport, ...options }))).flat();
  }
}

/** Waits until each adapter of these workers counts all of them, and checks that they have no child. */
async function linkedByRedis(workers) {
  const countsOf = (worker) => worker.run(({ servers }) => Promise.all(servers.map((io) => io.sockets.adapter.serverCount())));
  let counts;
  await waitFor(async () => (counts = (await each(workers, countsOf)).flat()).every((count) => count >= workers.length),
    () => `${workers.length} servers at each adapter: ${counts}`);
  for (const worker of workers) worker.child();
}

/** Waits until each node of these workers sees `count` members up, and has a link to the others. */
export async function linked(workers, count = workers.length) {
  if (isControl) return linkedByRedis(workers);
  let texts;
  const agrees = (text) => sumIn(text, 'cluster_members', '"up"') === count && sumIn(text, 'cluster_members', '"suspect"') === 0
    && sumIn(text, 'link_open') === count - 1;
  await waitFor(async () => (texts = (await each(workers, (worker) => worker.metrics())).flat()).every(agrees),
    () => `a cluster of ${count}: ${texts.join('').match(/^gossamer_(cluster_members|link_open)\b.*/gm)}`);
}
