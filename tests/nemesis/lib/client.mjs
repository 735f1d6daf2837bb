// An official client of the backend's cluster, which writes its sessions into the history.
import { createHmac } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { releases } from '../../clients/lib/deps.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { secret } from './boot.mjs';
import { Reader } from './reader.mjs';

const retry_ms = 100;
export const urlOf = (boot) => `http://127.0.0.1:${boot.backend.port}`;

export function tokenOf(claims) {
  const parts = [{ alg: 'HS256' }, { ...claims, exp: Math.floor(Date.now() / 1000) + 86_400 }];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`;
}

export class Client {
  /** The open connection as the history has it, or null. */
  connection = null;
  /** The client will not connect again. */
  ended = false;
  barriers = new Set();
  #askedAt;
  #retry;
  #tried = [];
  #staysAway = false;

  /**
   * `nextBoot` chooses where the client reconnects. Without it, the client has only one connection. It `reads` rooms with history
   * through its grant. One that `startsAnew` joins them instead, and keeps only its positions, as a page that is loaded again.
   */
  constructor(history, boot, { user, rooms, transport = 'websocket', isQuiet = false, startsAnew = false, reads, nextBoot }) {
    Object.assign(this, { history, user, rooms, transport, isQuiet, startsAnew, nextBoot });
    const isGranted = reads && !startsAnew;
    const token = tokenOf({ sub: user, rooms: isGranted ? [...rooms, ...reads] : rooms });
    this.socket = releases[0].io(urlOf(boot), {
      auth: (send) => send(history.isNode ? { user, rooms } : { token, ...isGranted && { history: this.reader.starts } }),
      transports: [transport], forceNew: true, autoConnect: false, reconnection: false, timeout: patience_ms,
    });
    // The client hands out the events that it has recovered before it reports the connection.
    this.socket.onAny(() => this.#opened());
    this.socket.on('connect', () => this.#opened());
    if (history.filtersByRoom) this.socket.on('connect', () => this.#sync(this.connection));
    if (reads) this.reader = new Reader(this, reads);
    if (startsAnew) this.socket.on('connect', () => this.reader.join(this.connection));
    this.socket.on('numbered', (id) => this.session.received.push({ id, at: performance.now() }));
    this.socket.on('report', (id, ack) => {
      this.session.reports.push({ id, at: performance.now() });
      if (typeof ack === 'function') ack(); // An event without an ack has its offset here.
    });
    this.socket.on('gossamer:gap', () => this.session.notices.push(performance.now()));
    this.socket.on('barrier', (name) => this.barriers.add(name));
    this.socket.on('gossamer:presence', ({ count, users }) => {
      this.connection.presence.push({ count, users: users.map((one) => one.user), at: performance.now() });
    });
    this.socket.on('gossamer:presence_diff', ({ count, joined, left }) => {
      const names = (users) => users.map((one) => one.user ?? one);
      this.connection.presence.push({ count, joined: names(joined), left: names(left), at: performance.now() });
    });
    this.socket.on('disconnect', (reason) => this.#closed(reason));
    this.socket.on('connect_error', (error) => this.#closed(error.message));
    this.#connect(boot);
  }

  get isAdmitted() { return Boolean(this.history.filtersByRoom ? this.connection?.sync : this.connection); }

  /** Asks for the result of `synced()`. An ack has no offset, so a quiet client stays without one. */
  #sync(connection) {
    this.socket.emit('sync', (isComplete) => { connection.sync = { isComplete, at: performance.now() }; });
  }

  #connect(boot) {
    if (!boot) return this.#closed();
    this.boot = boot;
    this.#tried.push(boot.id);
    this.#askedAt = performance.now();
    this.socket.io.uri = urlOf(boot);
    this.socket.receiveBuffer.length = 0; // docs/reference/recovery.md explains why the client would repeat these events.
    if (this.startsAnew) this.socket._pid = undefined; // The client has no public way to give up its session.
    this.socket.connect();
  }

  #opened() {
    if (this.connection) return;
    if (!this.socket.recovered) {
      const { user, transport, isQuiet, startsAnew } = this;
      const rooms = [...this.rooms, `user:${user}`];
      this.session = { user, transport, isQuiet, startsAnew, rooms, connections: [], received: [], reports: [], notices: [] };
      this.history.sessions.push(this.session);
    }
    this.connection = { boot: this.boot.id, askedAt: this.#askedAt, from: performance.now(), presence: [] };
    this.connection.triedBefore = this.#tried.splice(0).slice(0, -1);
    this.session.connections.push(this.connection);
  }

  #closed(reason) {
    if (this.connection) Object.assign(this.connection, { to: performance.now(), reason });
    else if (reason) this.history.attempts.push({ boot: this.boot.id, askedAt: this.#askedAt, to: performance.now() });
    this.connection = null;
    this.ended ||= !this.nextBoot;
    clearTimeout(this.#retry);
    if (!this.ended && !this.#staysAway) this.#retry = setTimeout(() => this.#connect(this.nextBoot()), retry_ms);
  }

  /** Closes the transport, as a change of network does. */
  drop() {
    if (!this.connection) return;
    this.connection.closedByClient = true;
    this.socket.io.engine.close();
  }

  /** Drops the connection, and stays away until `returnTo`. */
  async goAway() {
    this.#staysAway = true;
    this.drop();
    await waitFor(() => !this.connection, `the disconnect of ${this.user}`);
  }

  /** Presents its session to a node, and goes away again after `wait_ms`. That node must be unable to answer by then. */
  async giveUpOn(boot, wait_ms) {
    const { io } = this.socket;
    this.#connect(boot);
    await waitFor(() => io.engine.readyState === 'open', `the transport of ${this.user}`);
    await sleep(wait_ms);
    io.engine.close();
    await waitFor(() => io.engine.readyState === 'closed', `the end of the transport of ${this.user}`);
  }

  /** Returns whether the session has recovered. */
  async returnTo(boot) {
    const { session } = this;
    const count = session.connections.length;
    this.#staysAway = false;
    this.#connect(boot);
    await waitFor(() => this.session !== session || session.connections.length > count, `the return of ${this.user}`);
    return session.connections.length > count;
  }

  close() {
    this.ended = true;
    clearTimeout(this.#retry);
    if (this.connection) this.connection.closedByClient = true;
    this.socket.disconnect();
  }
}
