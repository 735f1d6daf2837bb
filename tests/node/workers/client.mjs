// Clients and connections that know which worker serves them.
import assert from 'node:assert/strict';
import net from 'node:net';
import { io as connect } from 'socket.io-client';
import { within } from '../../clients/lib/poll.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';

export const websocket = { transports: ['websocket'] };
export const polling = { transports: ['polling'] };

/** Opens connections until this process has accepted one. The application must answer with `answerPid`. */
export async function dial(port, pid) {
  for (let attempt = 0; attempt < 200; attempt++) {
    const connection = net.connect({ port, host: '127.0.0.1', noDelay: true });
    connection.write('GET /pid HTTP/1.1\r\nHost: test\r\n\r\n');
    const head = await within(patience_ms, new Promise((resolve, reject) => {
      connection.once('data', resolve).on('error', reject).on('close', () => reject(new Error(`port ${port} gave no answer`)));
    }), `the answer of port ${port}`);
    if (head.includes(`x-pid: ${pid}\r\n`)) return connection;
    connection.destroy();
  }
  throw new Error(`the process ${pid} gets no connection of port ${port}`);
}

/** An official client that records what happens to it. */
export class Client {
  events = [];
  disconnects = [];
  /** For each connect, whether it has recovered the session. */
  connects = [];

  constructor(application, url, options) {
    this.application = application;
    this.upgrades = !options.transports;
    this.socket = connect(url, { forceNew: true, ...options });
    this.socket.onAny((...event) => this.events.push(event));
    this.socket.on('connect', () => this.connects.push(this.socket.recovered));
    this.socket.on('disconnect', (reason) => this.disconnects.push(reason));
  }

  get id() { return this.socket.id; }

  ask(...event) { return this.socket.timeout(patience_ms).emitWithAck(...event); }

  /** Sends each later CONNECT twice, as a second call of `connect()` does. With polling, both share one request. */
  repeatConnects() {
    const { auth = {}, io } = this.socket;
    this.socket.auth = (send) => {
      io.engine.transport.writable = false;
      send(auth);
      send(auth);
      io.engine.transport.writable = true;
      io.engine.flush();
    };
  }

  /** The first argument of each event of this name. */
  got(name) { return this.events.filter((event) => event[0] === name).map((event) => event[1]); }

  /** Waits for as many events as expected, and compares them. */
  async gets(name, expected) {
    await waitFor(() => this.got(name).length >= expected.length,
      () => `${expected.length} of ${name}; got ${this.got(name).length}, with the disconnects [${this.disconnects}]`);
    assert.deepEqual(this.got(name), expected);
  }

  /** Waits for the connect of this number and for the upgrade, and sets `worker`. */
  async connected(count = 1) {
    const { socket } = this;
    const isUpgraded = () => !this.upgrades || socket.io.engine.transport.name === 'websocket';
    await waitFor(() => this.connects.length >= count && socket.connected && isUpgraded(),
      () => `connect ${count}; had ${this.connects.length}, on ${socket.io.engine.transport.name}`);
    const pid = await this.ask('worker');
    this.worker = await waitFor(() => this.application.workers.find((one) => one.pid === pid), `the worker ${pid}`);
    return this;
  }
}
