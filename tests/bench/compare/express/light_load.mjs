// The clients and the operations of the light load.
import assert from 'node:assert/strict';
import { until } from '../../../lib/launcher.mjs';
import { ask, connect } from './clients.mjs';

const resident_count = 96;
const text = 'x'.repeat(64);

/** @typedef {{ key: string, label: string, rate: number, operate: (load: Load, index: number) => Promise<void> }} Row */

/** `rate` is the number of operations a second, over all workers. @type {Row[]} */
export const rows = [
  { key: 'connect', label: 'a WebSocket connects', rate: 50, operate: (load, index) => load.visit(index, {}) },
  {
    key: 'join', label: 'it also joins its user\'s room', rate: 50,
    operate: (load, index) => load.visit(index, { hasUser: true }),
  },
  {
    key: 'default', label: 'the same with a default client', rate: 50,
    operate: (load, index) => load.visit(index, { hasUser: true, polls: true }),
  },
  { key: 'echo', label: 'a lone echo', rate: 250, operate: (load, index) => load.ask(load.resident(index), 'echo') },
  {
    key: 'tell', label: 'an event for another user', rate: 250,
    operate: (load, index) => load.tell(load.resident(index), index + 1),
  },
  {
    key: 'mixed', label: 'a WebSocket connects, joins, and sends ten such events', rate: 25,
    operate: (load, index) => load.visit(index, { hasUser: true, event_count: 10 }),
  },
];

/** The clients of one server. The *residents* stay connected, each in the room of its user. */
export class Load {
  #ports;
  #residents = [];
  #visit_count = 0;
  #undelivered_count = 0;

  /** @param {number[]} ports Each client keeps to one of them. */
  constructor(ports) {
    this.#ports = ports;
  }

  async start() {
    for (let index = 0; index < resident_count; index++) {
      const socket = await connect(this.#ports, index, { auth: { user: `resident ${index}` } });
      this.#residents.push(socket.on('told', () => this.#undelivered_count--));
    }
  }

  stop() {
    for (const socket of this.#residents) socket.close();
  }

  /** @param {number} index */
  resident(index) {
    return this.#residents[index % resident_count];
  }

  /** @type {(socket: any, ...event: string[]) => Promise<void>} */
  async ask(socket, ...event) {
    assert.equal(await ask(socket, ...event, text), text);
  }

  /** @type {(socket: any, receiver_index: number) => Promise<void>} */
  tell(socket, receiver_index) {
    this.#undelivered_count++;
    return this.ask(socket, 'tell', `resident ${receiver_index % resident_count}`);
  }

  /** A client connects, sends its events or else one echo, and leaves. */
  async visit(index, { hasUser = false, polls = false, event_count = 0 }) {
    const auth = hasUser ? { user: `visitor ${this.#visit_count++}` } : {};
    const socket = await connect(this.#ports, index, { auth, ...polls && { transports: ['polling', 'websocket'] } });
    if (event_count === 0) await this.ask(socket, 'echo');
    for (let event = 0; event < event_count; event++) await this.tell(socket, index + event);
    socket.close();
  }

  /** Throws unless the residents get as many events as were sent to them. */
  awaitDeliveries() {
    return until(() => this.#undelivered_count === 0, 'the events for the residents');
  }
}
