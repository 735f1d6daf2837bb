// Official clients of moving_node that check each stream of numbered events: none missed, doubled or reordered.
import assert from 'node:assert/strict';
import { releases } from '../../clients/lib/deps.mjs';
import { violation } from './checker.mjs';
import { patience_ms, until } from '../../lib/launcher.mjs';

export const all_transports = [['polling', 'websocket'], ['websocket'], ['polling']];

export class Listener {
  faults = [];
  last = new Map(); // by stream
  drops = 0;
  recoveries = 0;
  fresh_starts = -1;

  constructor(url, options = {}) {
    this.socket = releases[0].io(url, { forceNew: true, timeout: patience_ms, ...options });
    // The client itself doubles an event that it has read together with a close; see docs/reference/recovery.md.
    let hint = '';
    this.socket.io.on('reconnect_attempt', () => {
      if (this.socket.receiveBuffer.length !== 0) hint = ', and the client had buffered an event';
    });
    this.socket.on('welcome', () => { this.is_welcome = true; });
    this.socket.on('disconnect', () => { this.drops++; });
    this.socket.on('connect', () => {
      if (this.socket.recovered) return void this.recoveries++;
      this.fresh_starts++;
      this.last.clear();
    });
    this.socket.on('numbered', (stream, number) => {
      const before = this.last.get(stream);
      if (before !== undefined && number !== before + 1) {
        this.faults.push(violation(`${stream}: ${number} after ${before}${hint}`));
      }
      this.last.set(stream, number);
    });
  }

  static async start(url, options) {
    const one = new Listener(url, { transports: ['websocket'], reconnection: false, ...options });
    await until(() => one.is_welcome, 'the welcome');
    return one;
  }

  /** Ends the transport, as a network does. */
  async goAway() {
    this.socket.io.engine.close();
    await until(() => !this.socket.connected, 'the disconnect');
  }

  /** Connects to another node. True if the session has recovered. */
  async returnTo(url) {
    this.socket.io.uri = url;
    const back = new Promise((resolve) => { this.socket.once('connect', resolve); });
    this.socket.connect();
    await back;
    return this.socket.recovered;
  }

  async where() {
    const ask = (resolve) => this.socket.emit('where', (node, visitor, data) => resolve({ node, visitor, data }));
    return new Promise(ask);
  }
}

export class Audience {
  listeners = [];

  /** A third on each kind of transport. Connects in groups, because a third of them needs three requests each. */
  static async start(stage, url, count, options = {}) {
    const made = new Audience();
    stage.after(() => made.listeners.forEach((one) => one.socket.disconnect()));
    while (made.listeners.length < count) {
      for (let i = made.listeners.length, end = Math.min(count, i + 100); i < end; i++) {
        made.listeners.push(new Listener(url, { transports: all_transports[i % all_transports.length], ...options }));
      }
      await made.all((one) => one.is_welcome, 'the welcome');
    }
    const defaults = made.listeners.filter((one) => one.socket.io.opts.transports.length === 2);
    await until(() => defaults.every((one) => one.socket.io.engine.transport.name === 'websocket'), 'the upgrades');
    return made;
  }

  all(holds, what) {
    const lacking = () => this.listeners.filter((one, i) => !holds(one, i)).length;
    return until(() => this.listeners.every(holds), () => `${what}: ${lacking()} lack it`);
  }

  sum(name) { return this.listeners.reduce((sum, one) => sum + one[name], 0); }

  /** Waits until all have an event of the stream that was sent after this call. */
  async hears(stream) {
    const from = stream.sent;
    await this.all((one) => one.socket.connected && one.last.get(stream.name) >= from, `event ${from} of ${stream.name}`);
  }

  assertNoFault() { assert.deepEqual(this.listeners.flatMap((one) => one.faults).slice(0, 10), []); }
}

/** Calls `send(name, number)` at this interval, until the case ends. It stays within 150 of a `listener` that it is given. */
export function numbered(stage, name, interval_ms, send) {
  const stream = { name, sent: 0 };
  const isAhead = () => stream.sent - (stream.listener?.last.get(name) ?? Infinity) > 150;
  const timer = setInterval(() => isAhead() || send(name, stream.sent++), interval_ms);
  stage.after(() => clearInterval(timer));
  return stream;
}

/** A stream from a client of this node to a room. */
export async function speaker(stage, node, room = 'all', interval_ms = 100, nsp = '') {
  const { socket } = await Listener.start(node.url + nsp);
  stage.after(() => socket.disconnect());
  return numbered(stage, `${node.name} to ${room}`, interval_ms, (name, number) => socket.emit('say', room, name, number));
}
