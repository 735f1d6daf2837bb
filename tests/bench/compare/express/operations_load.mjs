// The costly operations, and their clients.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import http from 'node:http';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { sum } from '../../lib/figures.mjs';
import { ask, connect, timeout_ms } from './clients.mjs';

const [team_size, crowd_size, caller_count, room_count] = [12, 300, 6, 100];
const [short_text, block] = ['x'.repeat(100), randomBytes(64_000)];

/**
 * @typedef {object} Row
 * @property {string} key
 * @property {string} label
 * @property {(load: Load, caller: number, number: number) => Promise<unknown>} operate `number` is new for each operation.
 * @property {number} [callers] Each has one operation open at a time.
 * @property {number} [workers_min]
 * @property {boolean} [sharesPort] True if the workers of ws have one port, because the operation needs no sticky session.
 * @property {boolean} [warmsSlowly] True if the JIT needs twice the time.
 */

/** @type {Row[]} */
export const rows = [
  {
    key: 'download', label: 'sending 900 kB of binary data',
    operate: async ({ team }, caller) => assert.equal((await ask(team[caller], 'download')).length, 900_000),
  },
  {
    key: 'binary', label: 'an echo of 64 kB of binary data',
    operate: async ({ team }, caller) => assert.ok(block.equals(await ask(team[caller], 'echo', block))),
  },
  {
    key: 'gather', label: `\`socketsJoin\` and \`socketsLeave\` for ${crowd_size} sockets`,
    operate: ({ team }, caller, number) => ask(team[caller], 'gather', 'crowd', `meeting ${number}`),
  },
  {
    key: 'rooms', label: `${room_count} leaves and joins`,
    operate: async ({ team }, caller) => assert.equal(await ask(team[caller], 'turn', room_count), room_count),
  },
  {
    key: 'polling', label: 'an echo over polling', warmsSlowly: true,
    operate: async ({ pollers }, caller) => assert.equal(await ask(pollers[caller], 'echo', short_text), short_text),
  },
  {
    key: 'connect', label: 'a WebSocket\'s connect', callers: 3, warmsSlowly: true,
    operate: (load, _, number) => load.visit(number),
  },
  {
    key: 'request', label: 'an HTTP request without keep-alive', sharesPort: true, warmsSlowly: true,
    operate: (load) => load.request(),
  },
  {
    key: 'fetch', label: `\`fetchSockets\` for ${team_size} sockets`,
    operate: async ({ team }, caller) => assert.equal(await ask(team[caller], 'fetch', 'team'), team_size),
  },
  { key: 'notify', label: '`serverSideEmit`', workers_min: 2, operate: (load, caller) => load.notify(caller) },
];

/** The clients of one server. They connect one after the other, so each group is spread evenly over the workers. */
export class Load {
  team = [];
  pollers = [];
  #crowd = [];
  #agent = new http.Agent({ keepAlive: true });
  #operation_count = 0;
  #notice_count = 0;
  #ports;
  #worker_count;

  /** @param {number[]} ports Each client keeps to one of them. @param {number} worker_count */
  constructor(ports, worker_count) {
    this.#ports = ports;
    this.#worker_count = worker_count;
  }

  async start() {
    for (const [group, size, options] of [
      [this.team, team_size, { auth: { rooms: ['team'] } }],
      [this.#crowd, crowd_size, { auth: { rooms: ['crowd'] } }],
      [this.pollers, caller_count, { transports: ['polling'], agent: this.#agent }],
    ]) {
      while (group.length < size) group.push(await connect(this.#ports, group.length, options));
    }
  }

  stop() {
    for (const socket of [...this.team, ...this.#crowd, ...this.pollers]) socket.close();
    this.#agent.destroy();
  }

  /** Repeats a row's operation for this time, and returns how often. @param {Row} row @param {number} seconds */
  async apply({ operate, callers = caller_count }, seconds) {
    const [first, end] = [this.#operation_count, performance.now() + 1000 * seconds];
    await Promise.all(Array.from({ length: callers }, async (_, caller) => {
      while (performance.now() < end) await operate(this, caller, this.#operation_count++);
    }));
    await this.#awaitWorkers();
    return this.#operation_count - first;
  }

  /** The workers answer a question after the earlier messages of its sender, so no work is left for the next measurement. */
  async #awaitWorkers() {
    if (this.#worker_count === 1 || this.team.length === 0) return;
    await Promise.all(this.team.slice(0, caller_count).map((socket) => ask(socket, 'count')));
    assert.equal(sum(await ask(this.team[0], 'count')), this.#notice_count * (this.#worker_count - 1), 'the notices');
  }

  /** A client connects, joins a room of its own, sends one echo, and leaves. */
  async visit(number) {
    const socket = await connect(this.#ports, number, { auth: { rooms: [`visitor ${number}`] } });
    assert.equal(await ask(socket, 'echo', short_text), short_text);
    socket.close();
  }

  async request() {
    const socket = net.connect({ port: this.#ports[0], host: '127.0.0.1', timeout: timeout_ms });
    socket.on('timeout', () => socket.destroy(new Error('a request has no response')));
    socket.write('GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    assert.match(await text(socket), /^HTTP\/1.1 200 [^]*"hello"/);
  }

  notify(caller) {
    this.#notice_count++;
    return ask(this.team[caller], 'notify');
  }
}
