// What the cluster benchmarks share: a client that does little work per event.
import assert from 'node:assert/strict';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { event } from '../../clients/lib/server.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';

const endpoint = (node, transport) => `127.0.0.1:${node.port}/socket.io/?EIO=4&transport=${transport}`;

/** Begins a session by polling and joins the main namespace. Returns the session id. */
async function pollingSession(node) {
  const request = async (query, options) => {
    const signal = AbortSignal.timeout(patience_ms);
    const response = await fetch(`http://${endpoint(node, 'polling')}${query}`, { signal, ...options });
    assert.equal(response.status, 200);
    return response.text();
  };
  const { sid } = JSON.parse((await request('')).slice(1));
  await request(`&sid=${sid}`, { method: 'POST', body: '40' });
  await request(`&sid=${sid}`);
  return sid;
}

/** Speaks the protocol on a bare WebSocket and counts events without parsing them. For the profile `load`. */
export class CountingClient {
  events = 0;
  /** Whether an event of `warmUp` has arrived. These are not counted. */
  warm = false;

  /** A WebSocket from the start. */
  static async direct(node) {
    const client = new CountingClient(`ws://${endpoint(node, 'websocket')}`);
    await event(client.ws, 'message', patience_ms);
    await client.request('40');
    return client;
  }

  /** Polls at `node`, and upgrades at `front`. */
  static async upgraded(node, front) {
    const client = new CountingClient(`ws://${endpoint(front, 'websocket')}&sid=${await pollingSession(node)}`);
    await event(client.ws, 'open', patience_ms);
    await client.request('2probe');
    client.ws.send('5');
    return client;
  }

  constructor(url) {
    this.ws = new WebSocket(url, { perMessageDeflate: false, skipUTF8Validation: true });
    this.ws.on('upgrade', ({ socket }) => { this.tcp = socket; });
    this.ws.on('message', (data) => {
      const type = data.toString('latin1', 0, 2);
      if (type === '2') this.ws.send('3');
      else if (type === '42' && data.at(-2) === 0x30) this.warm = true;
      else if (type === '42') this.events++;
    });
  }

  /** Sends a packet and waits for the next one. */
  async request(packet) {
    this.ws.send(packet);
    await event(this.ws, 'message', patience_ms);
  }

  /** Emits the same event `count` times, in one write. Its last argument must be a string. */
  emit(count, ...args) {
    const packet = `42${JSON.stringify(args)}`;
    this.tcp.cork();
    for (let i = 0; i < count; i++) this.ws.send(packet);
    this.tcp.uncork();
  }

  /** Emits the event with the last argument 0 until it has reached all `receivers`: only then are the nodes linked. */
  warmUp(receivers, ...args) {
    return waitFor(() => {
      this.emit(1, ...args, 0);
      return receivers.every((receiver) => receiver.warm);
    }, 'the first event at all clients');
  }
}

/** Waits until each client has counted exactly `events`. */
export async function allCounted(clients, events) {
  await waitFor(() => clients.every((client) => client.events >= events), `${events} events at all clients`);
  assert.ok(clients.every((client) => client.events === events), 'a client got an event twice');
}
