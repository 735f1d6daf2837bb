// Socket.IO clients that send numbered `echo` events at a fixed rate. Uses neither the DOM nor Node's modules.
import { addLatency, empty } from './figures.mjs';

/**
 * @typedef {object} Settings
 * @property {string} url
 * @property {string} transport `websocket` or `polling`
 * @property {number} clients
 * @property {number} rate events per second of each client
 * @property {number} timeout seconds after which an event without an echo is lost
 * @property {number} [handshakes] how many clients connect at a time; the default is 20
 * @property {number} [events] how many events each client sends; the default is to send until stop()
 *
 * @typedef {object} Socket the part of socket.io-client's socket that is used here
 * @property {boolean} connected
 * @property {(name: string, handler: (value: any) => void) => unknown} on
 * @property {(name: string, value: number) => unknown} emit
 * @property {() => unknown} off
 * @property {() => unknown} disconnect
 *
 * @typedef {(url: string, options: object) => Socket} Io
 * @typedef {{socket: Socket, waiting: Set<number>, highest: number, timer?: ReturnType<typeof setTimeout>}} Client
 */

const connectMs = 20_000;
const burstMax = 1000; // events in one turn of the event loop, so that a sender that is behind still reads echoes

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });

/** The clients take turns: event n belongs to client n % clients, and is due n intervals after the start. */
export class Clients {
  /** @type {Client[]} */
  #clients = [];
  #figures = empty();
  #settings;
  #stopped = false;
  #start = 0;
  #next = 0; // the first event that is not sent yet
  #expired = 0; // the first event whose timeout has not passed

  /** Starts at once. @param {Io} io @param {Settings} settings */
  constructor(io, settings) {
    this.#settings = settings;
    /** Resolves when the run is over and every client is closed. */
    this.done = this.#run(io);
  }

  /** The figures since the last call. `lost` is negative if more echoes came after their timeout than newly missed it. */
  take() {
    const figures = this.#figures;
    this.#figures = empty();
    return figures;
  }

  /** Ends sending. Echoes may still arrive until `done`. */
  stop() {
    this.#stopped = true;
  }

  /** @param {Io} io */
  async #run(io) {
    await this.#connect(io);
    await this.#send();
    const end = performance.now() + this.#settings.timeout * 1000;
    const expectsEcho = () => this.#clients.some(({ socket, waiting }) => socket.connected && waiting.size > 0);
    while (expectsEcho() && performance.now() < end) await sleep(10);
    this.#expire(Infinity);
    for (const { socket, timer } of this.#clients) {
      clearTimeout(timer);
      socket.off();
      socket.disconnect();
    }
  }

  /** Opens no more clients after a failure, because each further one could take the whole connect timeout. @param {Io} io */
  async #connect(io) {
    const { url, transport, clients, handshakes = 20 } = this.#settings;
    let pending = 0;
    let failed = false;
    while (!this.#stopped) {
      for (; !failed && pending < handshakes && this.#clients.length < clients; pending++) {
        const socket = io(url, { transports: [transport], forceNew: true, reconnection: false, timeout: false });
        this.#add(socket).then((connected) => {
          pending--;
          failed ||= !connected;
        });
      }
      if (pending === 0) {
        this.#figures.failed += clients - this.#clients.length;
        return;
      }
      await sleep(2);
    }
  }

  /** @param {Socket} socket @returns {Promise<boolean>} whether the socket connects */
  #add(socket) {
    /** @type {Client} */
    const client = { socket, waiting: new Set(), highest: -1 };
    this.#clients.push(client);
    socket.on('echo', (number) => this.#receive(client, number));
    socket.on('disconnect', (reason) => {
      this.#figures.closed++;
      this.#figures.problem ||= reason;
    });
    return new Promise((resolve) => {
      // The client's own timeout covers only the transport, not a server that never admits it to the namespace.
      client.timer = setTimeout(() => settle('failed', 'timeout'), connectMs);
      let settled = false;
      /** @param {'connected' | 'failed'} counter */
      const settle = (counter, problem = '') => {
        if (settled) return;
        settled = true;
        clearTimeout(client.timer);
        if (counter === 'failed') socket.disconnect();
        this.#figures[counter]++;
        this.#figures.problem ||= problem;
        resolve(counter === 'connected');
      };
      socket.on('connect', () => settle('connected'));
      socket.on('connect_error', (error) => settle('failed', error.message));
    });
  }

  async #send() {
    const last = (this.#settings.events ?? Infinity) * this.#clients.length;
    this.#start = performance.now();
    while (!this.#stopped && this.#next < last && this.#clients.some(({ socket }) => socket.connected)) {
      const now = performance.now();
      const limit = Math.min(last, this.#next + burstMax);
      for (; this.#next < limit && this.#due(this.#next) <= now; this.#next++) {
        const { socket, waiting } = this.#owner(this.#next);
        if (!socket.connected) continue;
        waiting.add(this.#next);
        socket.emit('echo', this.#next);
        this.#figures.sent++;
      }
      this.#expire(now);
      await sleep(Math.max(0, Math.min(100, this.#due(this.#next) - performance.now())));
    }
  }

  /** @param {Client} client @param {any} number */
  #receive(client, number) {
    const figures = this.#figures;
    if (!Number.isInteger(number) || number < 0 || number >= this.#next || this.#owner(number) !== client) {
      figures.stray++;
    } else if (!client.waiting.delete(number)) {
      figures.doubled++;
    } else {
      figures.received++;
      if (number < this.#expired) figures.lost--;
      if (number < client.highest) figures.reordered++;
      client.highest = Math.max(client.highest, number);
      // From the schedule, not from emit(): otherwise a stalled sender would hide its own delay.
      addLatency(figures, performance.now() - this.#due(number));
    }
  }

  /** @param {number} now */
  #expire(now) {
    for (; this.#expired < this.#next && this.#due(this.#expired) + this.#settings.timeout * 1000 <= now; this.#expired++) {
      if (this.#owner(this.#expired).waiting.has(this.#expired)) this.#figures.lost++;
    }
  }

  /** @param {number} number */
  #due(number) {
    return this.#start + number * 1000 / (this.#settings.rate * this.#clients.length);
  }

  /** @param {number} number */
  #owner(number) {
    return this.#clients[number % this.#clients.length];
  }
}
