// An application with slow work, and a load that checks that all work which has begun is finished and confirmed.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { io } from 'socket.io-client';
import { patience_ms, temporaryFolder } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';

/** Each handler notes its beginning and its end in the file that JOURNAL names. */
const commonSource = `const { setTimeout: delay } = require('node:timers/promises');
  const note = (kind, id) => require('node:fs').appendFileSync(process.env.JOURNAL, kind + ' ' + id + '\\n');
  async function respond(request, response) {
    const [, kind, id, ms] = request.url.split('/');
    note('begun', id);
    if (kind === 'upload') await request.toArray();
    else response.setHeader('content-type', 'text/event-stream');
    for (let left = kind === 'stream' ? ms : 0; left > 0; left -= 250) await delay(250, response.write('data: word\\n\\n'));
    note('done', id);
    response.end('the end');
  }
  const work = async (id, ms, ack) => { note('begun', id); await delay(ms); note('done', id); ack?.(); };`;

export const workSource = `${commonSource}
  const server = require('node:http').createServer({ keepAliveTimeout: 100_000 }, respond);
  const io = new (require('socket.io').Server)(server, { connectionStateRecovery: {} });
  io.on('connection', (socket) => socket.on('async', work).on('promise', (...args) => work(...args))
    .on('callback', (...args) => void work(...args)));
  server.listen(Number(process.env.PORT ?? 0), '127.0.0.1', () =>
    console.log('listening http://127.0.0.1:' + server.address().port));`;

/** The same with NestJS, which hides the promises of its handlers. `save` and `handleDisconnect` owe no ack either. */
export const nestSource = `${commonSource}
  require('reflect-metadata');
  const { SubscribeMessage, WebSocketGateway } = require('@nestjs/websockets');
  async function save(cause, ms) { note('saving', cause); await delay(ms); note('saved', cause); }
  class Gateway {
    async async(_, [id, ms]) { return await work(id, ms) ?? true; }
    promise(_, [id, ms]) { return work(id, ms).then(() => true); }
    callback(_, [id, ms]) { return new (require('rxjs').Observable)((answers) => void work(id, ms, () => answers.next(true))); }
    async save(_, ms) { await save('event', ms); }
    async handleDisconnect() { await save('disconnect', 6000); }
  }
  for (const name of ['async', 'promise', 'callback', 'save']) {
    SubscribeMessage(name)(Gateway.prototype, name, Object.getOwnPropertyDescriptor(Gateway.prototype, name));
  }
  WebSocketGateway()(Gateway);
  class Application {}
  require('@nestjs/common').Module({ providers: [Gateway] })(Application);
  require('@nestjs/core').NestFactory.create(Application, { logger: ['error'] }).then(async (app) => {
    await app.use(respond).listen(0, '127.0.0.1');
    console.log('listening ' + await app.getUrl());
  });`;

const transportLists = [['websocket'], ['polling', 'websocket'], ['polling']];

export class Load {
  journal = `${temporaryFolder()}/journal`;
  sockets = [];
  #confirmedIds = new Set();
  #loops = [];
  #lastId = 0;
  #isRunning = true;

  constructor(t) {
    fs.writeFileSync(this.journal, '');
    t.after(() => this.#close());
  }

  #idsOf(kind) { return fs.readFileSync(this.journal, 'utf8').match(new RegExp(`(?<=^${kind} )\\d+`, 'gm'))?.map(Number) ?? []; }

  /** Repeats an action, which rejects unless its work is confirmed. */
  #repeat(action) {
    this.#loops.push((async () => {
      while (this.#isRunning) {
        const id = ++this.#lastId;
        await action(id).then(() => this.#confirmedIds.add(id), () => delay(50));
      }
    })());
  }

  async #request(url, kind, id, ms) {
    const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(patience_ms) };
    const request = http.request(`${url}/${kind}/${id}/${ms}`, options).on('error', () => {});
    const answer = once(request, 'response').then(([response]) => text(response)).catch(() => '');
    for (let left = kind === 'upload' ? ms : 0; left > 0 && !request.destroyed; left -= 250) await delay(250, request.write('x'));
    request.end();
    assert.match(await answer, /the end$/);
  }

  /** Each style of handler meets each transport, in a client with consecutive questions, and in one whose questions overlap. */
  async start(url, { handlerMs, streamMs, uploadMs }) {
    for (const transports of transportLists) {
      for (const style of ['async', 'promise', 'callback']) {
        for (const durations of [[100], [100, handlerMs]]) {
          const socket = io(url, { transports, forceNew: true, reconnectionDelay: 200, reconnectionDelayMax: 1000 });
          this.sockets.push(socket);
          for (const ms of durations) {
            this.#repeat(async (id) => {
              await waitFor(() => socket.connected || !this.#isRunning, 'a connection');
              if (this.#isRunning) await socket.timeout(patience_ms).emitWithAck(style, id, ms);
            });
          }
        }
      }
    }
    this.#repeat((id) => this.#request(url, 'stream', id, streamMs));
    this.#repeat((id) => this.#request(url, 'upload', id, uploadMs));
    await this.flowing();
  }

  /** Lets each client send an event without an ack once a second. It needs `nestSource`. */
  async startSaves(sockets, saveMs) {
    this.#loops.push((async () => {
      for (; this.#isRunning; await delay(1000)) for (const socket of sockets) if (socket.connected) socket.emit('save', saveMs);
    })());
    await waitFor(() => this.#countOf('saving event') >= 2 * sockets.length, 'the first saves');
  }

  #countOf(line) { return fs.readFileSync(this.journal, 'utf8').split(`${line}\n`).length - 1; }

  /** Returns the numbers of the events and the disconnects that have been saved. */
  async assertAllSaved() {
    this.#isRunning = false;
    await Promise.all(this.#loops);
    const countsOf = (kind) => ['event', 'disconnect'].map((cause) => this.#countOf(`${kind} ${cause}`));
    await waitFor(() => String(countsOf('saved')) === String(countsOf('saving')),
      () => `the end of ${countsOf('saving')} saves; ${countsOf('saved')} have ended`);
    return countsOf('saved');
  }

  async flowing() {
    const count = this.#confirmedIds.size + 2 * this.sockets.length;
    await waitFor(() => this.#confirmedIds.size >= count && this.sockets.every(({ connected }) => connected), 'further acks');
  }

  #close() {
    this.#isRunning = false;
    for (const socket of this.sockets) socket.close();
  }

  /** Returns the amount of work that has begun. */
  async assertNothingCut() {
    this.#isRunning = false;
    await Promise.all(this.#loops);
    const [begunIds, doneIds] = [this.#idsOf('begun'), new Set(this.#idsOf('done'))];
    assert.deepEqual({
      unfinished: begunIds.filter((id) => !doneIds.has(id)), unconfirmed: begunIds.filter((id) => !this.#confirmedIds.has(id)),
    }, { unfinished: [], unconfirmed: [] });
    return begunIds.length;
  }
}
