// One session of the official client. It sends numbered events to the room of all clients, and records those it receives.
import { releases } from '../../clients/lib/deps.mjs';
import { ask } from '../../clients/lib/nodes.mjs';
import { event } from '../../clients/lib/server.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';

const room = 'all';

/** The offset from PORT of the app with connection state recovery, in the profile `matrix`. */
export const recovery_app = 2;

export class Client {
  /** When each event was sent; its index is its number. */
  sentAt = [];
  /** The numbers that have arrived, by the name of their sender. */
  received = new Map();
  /** The reason of each disconnect. */
  disconnects = [];
  /** Set by a test that may end this connection. Any other disconnect is a failure. */
  mayDisconnect = false;
  inRoom = false;

  /**
   * The session is on `node`. With `via`, the connection is at that other node: a relayed WebSocket, or with `polling` forwarded
   * requests. `app` is the offset from PORT.
   */
  constructor(id, node, { via, polling = false, app = 0 } = {}) {
    Object.assign(this, { node, via, polling, app });
    this.name = `${node.name}${id}${via ? `-via-${via.name}` : ''}${polling ? '-polling' : ''}`;
  }

  get connected() {
    return this.socket.connected;
  }

  async connect() {
    const { node, via, polling, app } = this;
    const upgrades = via && !polling;
    this.socket = releases[0].io(`http://127.0.0.1:${node.port + app}`, {
      transports: upgrades ? ['polling', 'websocket'] : [polling ? 'polling' : 'websocket'],
      transportOptions: { websocket: { port: (via ?? node).port + app } },
      forceNew: true,
      reconnection: false,
      timeout: patience_ms,
    });
    this.socket.on('disconnect', (reason) => this.disconnects.push(reason));
    this.socket.on('room', (sender, number) => this.from(sender).push(number));
    await event(this.socket, 'connect', patience_ms);
    const { engine } = this.socket.io;
    if (upgrades) await waitFor(() => engine.transport.name === 'websocket', `the upgrade of ${this.name}`);
    if (via && polling) engine.transport.opts.port = via.port + app;
    await ask(this.socket, 'join', room);
    this.inRoom = true;
  }

  /** From now on this client only sends. */
  async leaveRoom() {
    this.inRoom = false;
    await ask(this.socket, 'leave', room);
  }

  /** Whether events must reach this client. */
  get listening() {
    return this.connected && this.inRoom;
  }

  from(senderName) {
    if (!this.received.has(senderName)) this.received.set(senderName, []);
    return this.received.get(senderName);
  }

  /** Sends `count` events, each with `bytes` of padding. */
  send(count = 1, bytes = 0) {
    const padding = 'x'.repeat(bytes);
    for (let i = 0; i < count; i++) {
      const values = [this.name, this.sentAt.push(performance.now()) - 1, padding];
      if (this.node.env.PROFILE === 'load') this.socket.emit('room', room, ...values);
      else this.socket.emit('op-emit', { to: [room] }, 'room', values);
    }
  }

  /** Loses the connection without leaving the namespace, so that the server keeps the session. */
  async goAway() {
    this.mayDisconnect = true;
    this.socket.io.engine.close();
    await waitFor(() => !this.connected, `the disconnect of ${this.name}`);
  }

  /** Reconnects and says whether the session was recovered. If not, this client has ended. */
  async comeBack() {
    this.socket.receiveBuffer.length = 0; // the client would emit these and also request them again
    this.socket.connect();
    await event(this.socket, 'connect', patience_ms);
    const { recovered } = this.socket;
    if (!recovered) this.socket.disconnect();
    return recovered;
  }
}
