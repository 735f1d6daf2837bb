// An official client behind the balancer, which records what it receives.
import assert from 'node:assert/strict';
import http from 'node:http';
import { releases } from '../../clients/lib/deps.mjs';

export class Client {
  /** Whether the server has confirmed all its rooms. */
  #hasJoined = false;

  /** `kind` is default or polling. Each `network` from 1 to 255 is another /24 on loopback, as `ip_hash` needs. */
  constructor({ subject, balancer, history }, kind, network) {
    const id = history.clients.length;
    Object.assign(this, { subject, id, kind, network, record: { kind, rooms: [], arrivals: {}, disconnects: [] } });
    history.clients.push(this.record);
    this.agent = new http.Agent({ keepAlive: true, localAddress: `127.0.${network}.1` });
    this.socket = releases[0].io(balancer.http, {
      forceNew: true, agent: this.agent, query: { client: id }, auth: subject.auth,
      ...kind === 'polling' && { transports: ['polling'] },
    });
    this.connected = new Promise((resolve) => { this.socket.once('connect', resolve); });
    this.socket.on('numbered', (event) => { this.record.arrivals[event] ??= performance.now(); });
    this.socket.on('disconnect', (reason) => this.record.disconnects.push({ reason, at: performance.now() }));
  }

  get isSettled() {
    return this.#hasJoined && (this.kind === 'polling' || this.socket.io.engine.transport.name === 'websocket');
  }

  /** Joins these rooms in each session. */
  stayIn(rooms) {
    this.record.rooms = rooms;
    const joinAll = async () => {
      this.#hasJoined = await Promise.all(rooms.map((room) => this.join(room))).then(() => true, () => false);
    };
    this.socket.on('connect', () => this.socket.recovered || joinAll());
    if (this.socket.connected) joinAll();
  }

  async #ask(...args) {
    const answer = await this.socket.emitWithAck(...args);
    assert.ok(answer.ok, JSON.stringify(answer));
  }

  echo() { return this.#ask(...this.subject.echo); }

  join(room) { return this.#ask(this.subject.joinEvent, room); }

  /** A client without a session aborts its handshake, so that the balancer logs it. */
  close() {
    const hasSession = this.socket.connected;
    this.socket.off('disconnect').disconnect();
    if (!hasSession) this.agent.destroy();
  }
}
