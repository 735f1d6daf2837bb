// Official clients that ask a node for more descriptors or memory than it may have. The history has no sessions of them.
import { releases } from '../../clients/lib/deps.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { tokenOf } from './client.mjs';

const waveSize = 20;
const ballast = 'x'.repeat(900_000);
/** A crowd asks for this multiple of a limit. */
const excess = 1.3;
const senderCount = 40;
/** The handlers hold their events for so long that all have been sent before the first one ends. */
const handler_ms = 15_000 * slowness;
const connect_ms = 10_000 * slowness;

/** The clients of one node. `visits` gets { askedAt, answeredAt, isAdmitted, closedAt, bytes, refusedCount } for each. */
export class Crowd {
  visits = [];
  #sockets = [];

  constructor(node) { this.node = node; }

  /** An account is a number, which stands for both a user and an address. */
  async #connect(account, auth = {}) {
    const visit = { askedAt: performance.now(), isAdmitted: false, bytes: auth.ballast?.length ?? 0, refusedCount: 0 };
    const socket = releases[0].io(`http://127.0.0.1:${this.node.port}`, {
      auth: { token: tokenOf({ sub: `visitor${account}` }), ...auth }, localAddress: `127.1.${account >> 7}.${1 + account % 128}`,
      transports: ['websocket'], forceNew: true, reconnection: false, timeout: connect_ms,
    });
    this.visits.push(visit);
    this.#sockets.push(socket);
    await new Promise((resolve) => {
      socket.on('connect', () => resolve(visit.isAdmitted = true)).on('connect_error', resolve);
      socket.io.on('close', () => resolve(visit.closedAt = performance.now()));
    });
    visit.answeredAt = performance.now();
    return { socket, visit };
  }

  /** Connects in waves, because the clients of the workload share this process. It gives up on a node that does not answer. */
  async #arrive(count, connect) {
    const hasTimedOut = ({ isAdmitted, askedAt, answeredAt }) => !isAdmitted && answeredAt - askedAt >= connect_ms;
    for (let first = 0; first < count && !this.visits.some(hasTimedOut); first += waveSize) {
      await Promise.all(Array.from({ length: Math.min(waveSize, count - first) }, (_, i) => connect(first + i)));
    }
  }

  /** Opens more connections than the node may have descriptors. */
  takeDescriptors(limit, { isOneAccount }) {
    return this.#arrive(Math.ceil(excess * limit), (i) => this.#connect(isOneAccount ? 0 : i));
  }

  /** One account sends more than the node may have: as `auth` to a backend, and else as events for a handler that waits. */
  takeMemory(limit_bytes) {
    const count = Math.ceil(excess * limit_bytes / ballast.length);
    if (this.node.app === 'backend') return this.#arrive(count, () => this.#connect(0, { ballast }));
    return this.#arrive(senderCount, () => this.#send(Math.ceil(count / senderCount)));
  }

  /** Sends large events as fast as the node reads them. It connects again if the node closes the connection. */
  async #send(count) {
    let socket, visit;
    for (let i = 0; i < count; i++) {
      if (!socket?.connected) ({ socket, visit } = await this.#connect(0));
      const [sender, record] = [socket, visit];
      record.bytes += ballast.length;
      sender.emit('hold', ballast, handler_ms, (answer) => { if (answer !== ballast.length) record.refusedCount++; });
      const { engine } = sender.io;
      await waitFor(() => !sender.connected || engine.writeBuffer.length + engine.transport.ws.bufferedAmount === 0,
        `${this.node.name} to read a large event`);
    }
  }

  leave() {
    for (const socket of this.#sockets) {
      socket.io.off('close');
      socket.disconnect();
    }
  }
}
