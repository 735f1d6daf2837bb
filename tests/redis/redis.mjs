// A redis-server for tests.
import { Emitter } from '@socket.io/redis-emitter';
import { createClient } from 'redis';
import { spawn } from 'node:child_process';
import net from 'node:net';
import { until } from '../clients/lib/server.mjs';

export { until };

/** A redis-server on a port of its own. It can be stopped and started again. */
export class Redis {
  constructor(port) {
    this.port = port;
    this.url = `redis://127.0.0.1:${port}`;
  }

  async start(more = []) {
    this.process = spawn('redis-server', ['--port', String(this.port), '--bind', '127.0.0.1', '--save', '', '--appendonly', 'no', ...more,
      '--user', ...'gossamer on >secret allchannels -@all +publish +subscribe +unsubscribe +psubscribe +punsubscribe +pubsub +ping +info'.split(' ')],
      { stdio: 'ignore' });
    this.process.unref();
    process.once('exit', () => this.process.kill('SIGKILL'));
    this.client = createClient({ url: this.url, socket: { reconnectStrategy: 50 } });
    this.client.on('error', () => {});
    await this.client.connect();
    return this;
  }

  async stop(how = 'SIGKILL') {
    await this.client.disconnect().catch(() => {});
    this.process.ref();
    const ended = new Promise((resolve) => { this.process.once('exit', resolve); });
    this.process.kill(how);
    await ended;
  }

  /** Calls `use` with a list that grows by `[channel, payload]` for each message on these channels. */
  async listening(pattern, use) {
    const listener = this.client.duplicate();
    listener.on('error', () => {});
    await listener.connect();
    try {
      const all = [];
      await listener.pSubscribe(pattern, (payload, channel) => all.push([String(channel), payload]), true);
      return await use(all);
    } finally {
      await listener.disconnect();
    }
  }

  emitter() { return new Emitter(this.client); }

  /** How many servers hear requests of the main namespace. */
  async listeners(key = 'socket.io') {
    const channel = `${key}-request#/#`;
    return (await this.client.pubSubNumSub(channel))[channel];
  }
  async heardBy(count, key) { await until(async () => await this.listeners(key) === count, `${count} subscribers`); }
}

/** The network between servers and a port. While it is cut, nothing passes and nobody is told. */
export class Way {
  /** `before(text)` sees what passes. If it returns a promise, that direction of that connection waits for it. */
  constructor(to, before = () => {}) { Object.assign(this, { to, before, ends: new Set(), is_cut: false }); }

  async open() {
    this.server = net.createServer((from) => {
      const onward = net.connect(this.to, '127.0.0.1');
      for (const [one, other] of [[from, onward], [onward, from]]) {
        this.ends.add(one);
        let passed = Promise.resolve();
        one.on('data', (data) => {
          passed = passed.then(() => this.before(data.toString('latin1'))).then(() => { if (!this.is_cut) other.write(data); });
        });
        one.on('error', () => {});
        one.on('close', () => { if (!this.is_cut) other.destroy(); });
      }
    });
    await new Promise((resolve) => { this.server.listen(0, '127.0.0.1', resolve); });
    this.port = this.server.address().port;
    return this;
  }

  cut() { this.is_cut = true; }
  dropConnections() {
    for (const one of this.ends) one.destroy();
    this.ends.clear();
  }
  mend() {
    this.dropConnections();
    this.is_cut = false;
  }
  close() {
    this.mend();
    this.server.close();
  }
}
