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
export const workSource = `const { setTimeout: delay } = require('node:timers/promises');
  const note = (kind, id) => require('node:fs').appendFileSync(process.env.JOURNAL, kind + ' ' + id + '\\n');
  const server = require('node:http').createServer({ keepAliveTimeout: 100_000 }, async (request, response) => {
    const [, kind, id, ms] = request.url.split('/');
    note('begun', id);
    if (kind === 'upload') await request.toArray();
    else response.setHeader('content-type', 'text/event-stream');
    for (let left = kind === 'stream' ? ms : 0; left > 0; left -= 250) await delay(250, response.write('data: word\\n\\n'));
    note('done', id);
    response.end('the end');
  });
  const io = new (require('socket.io').Server)(server, { connectionStateRecovery: {} });
  const work = async (id, ms, ack) => { note('begun', id); await delay(ms); note('done', id); ack?.(); };
  io.on('connection', (socket) => socket.on('async', work).on('promise', (...args) => work(...args))
    .on('callback', (...args) => void work(...args)));
  server.listen(Number(process.env.PORT ?? 0), '127.0.0.1', () =>
    console.log('listening http://127.0.0.1:' + server.address().port));`;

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
