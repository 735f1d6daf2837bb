// One run: a fresh server, its hook backend, and the operations that a row can do with them.
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { freePorts } from '../../clients/lib/ports.mjs';
import { launch } from '../compare/launch.mjs';
import { Client, payloadOf } from './client.mjs';

const host = '127.0.0.1';
const room = 'lobby';
const patience_ms = 30_000; // for one operation
const stragglers_ms = 100; // for anything that comes twice

async function untilListening(port, child) {
  for (let attempt = 0; attempt < 600 && !child.ending(); attempt++) {
    const socket = net.connect(port, host);
    const is_open = await once(socket, 'connect').then(() => true, () => false);
    socket.destroy();
    if (is_open) return;
    await sleep(50);
  }
  throw new Error(`the server does not listen (${child.ending() ?? 'it still runs'})`);
}

export class Trial {
  clients = [];
  seen = { connects: 0, deliveries: 0, hooks: 0, acks: 0 };
  #expected = { ...this.seen };
  #publications = [];
  #whispers = new Map();
  #agent = new http.Agent({ keepAlive: true, maxSockets: 1 }); // both servers keep the order of one connection
  #backend = http.createServer({ keepAliveTimeout: 0 }, (request, response) => this.#hook(request, response).catch(this.fail));
  #child;
  #failure;

  constructor(server) {
    this.server = server;
    this.#failure = new Promise((_, reject) => { this.fail = reject; });
    this.#failure.catch(() => {}); // closing the clients in the end also calls `fail`
  }

  /** Returns what `measure(trial)` returns. Throws at the first error, or if a count is wrong. */
  async run(measure, folder) {
    try {
      await this.#start(folder);
      const result = await Promise.race([measure(this), this.#failure]);
      await Promise.race([sleep(stragglers_ms), this.#failure]);
      if (!isDeepStrictEqual(this.seen, this.#expected)) throw new Error('the counts differ');
      return result;
    } catch (error) {
      const counts = Object.entries(this.seen).map(([name, count]) => `${count} of ${this.#expected[name]} ${name}`);
      throw new Error(`${this.server.name}: ${error.message} (${counts.join(', ')})`, { cause: error });
    } finally {
      for (const client of this.clients) client.close();
      this.#agent.destroy();
      await this.#child?.stop();
      this.#backend.close();
    }
  }

  get pid() {
    return this.#child.pid;
  }

  /** Connects a new user, whose token names one room: by default the common one. */
  connect(into = room) {
    const client = new Client(this, String(100_000 + this.clients.length), into);
    this.clients.push(client);
    this.#expected.connects++;
    return this.#inTime(client.connect());
  }

  /** Publishes through the API, and resolves when all `recipients` have the event. */
  publish(to = room, recipients = this.clients.length) {
    const n = this.#publications.length;
    const delivered = new Promise((resolve) => { this.#publications.push({ missing: recipients, resolve }); });
    this.#expected.deliveries += recipients;
    return this.#inTime(Promise.all([this.#post(this.server.publication(to, payloadOf(n))), delivered]));
  }

  /** A round trip from the next client through the hook. */
  ask() {
    this.#expected.hooks++;
    return this.#inTime(this.clients[this.#expected.acks++ % this.clients.length].ask());
  }

  /** The next client whispers to its room. Resolves when it has the ack, and all recipients have the whisper. */
  whisper() {
    const sender = this.clients[this.#whispers.size % this.clients.length];
    const n = Math.floor(this.#whispers.size / this.clients.length);
    const missing = new Set(this.clients.filter((one) => one.room === sender.room));
    if (!this.server.echoes_whispers) missing.delete(sender);
    const delivered = new Promise((resolve) => { this.#whispers.set(`${sender.user} ${n}`, { missing, resolve }); });
    this.#expected.deliveries += missing.size;
    this.#expected.acks++;
    return this.#inTime(Promise.all([sender.whisper(n), delivered]));
  }

  whisperDelivered(sender, n, recipient) {
    const whisper = this.#whispers.get(`${sender} ${n}`);
    if (!whisper?.missing.delete(recipient)) throw new Error(`whisper ${n} of user ${sender} is not for user ${recipient.user}`);
    this.seen.deliveries++;
    if (whisper.missing.size === 0) whisper.resolve();
  }

  delivered(n) {
    this.seen.deliveries++;
    if (--this.#publications[n].missing === 0) this.#publications[n].resolve();
  }

  async #start(folder) {
    await once(this.#backend.listen(0, host), 'listening');
    this.port = await freePorts(1);
    const command = this.server.command({ port: this.port, hook_url: `http://${host}:${this.#backend.address().port}/`, folder });
    // `launch` waits for a word that Centrifugo does not print. The port tells when a server is ready.
    this.#child = await launch(['sh', '-c', 'echo READY; exec "$@" >&2', 'sh', ...command], { ...this.server.env });
    await untilListening(this.port, this.#child);
  }

  #inTime(operation) {
    const timer = setTimeout(() => this.fail(new Error(`an operation has not ended within ${patience_ms} ms`)), patience_ms);
    return operation.finally(() => clearTimeout(timer));
  }

  async #post({ path, headers, body }) {
    const request = http.request({
      host, port: this.port, path, method: 'POST', agent: this.#agent,
      headers: { ...headers, 'content-type': 'application/json' },
    });
    const [response] = await once(request.end(JSON.stringify(body)), 'response');
    const answer = await text(response);
    if (response.statusCode !== 200 || !this.server.isPublished(JSON.parse(answer))) {
      throw new Error(`the API has answered ${response.statusCode} ${answer}`);
    }
  }

  async #hook(request, response) {
    const answer = this.server.answerHook(request.headers, await text(request));
    this.seen.hooks++;
    response.setHeader('content-type', 'application/json').end(JSON.stringify(answer));
  }
}
