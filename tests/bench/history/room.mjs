// A room with readers on bare WebSockets. Each reader must get each of the room's events once and in order.
import assert from 'node:assert/strict';
import { sign } from '../../backend/lib.mjs';
import { WebSocket } from '../../clients/lib/deps.mjs';
import { event, within } from '../../clients/lib/server.mjs';
import { patience_ms } from '../../lib/launcher.mjs';
import { payloadOf } from '../backend/client.mjs';
import { inParallel } from '../cluster/measure.mjs';
import { call, entryOf, inTurn, publishAll, range } from './lib.mjs';

class Reader {
  #heard = 0;
  #pid;
  #ws;

  constructor(room, token) { Object.assign(this, { room, token }); }

  /** Connects with the last position, if there is one. A session that was dropped must recover. */
  async connect(node) {
    const { room, token, position, offset } = this;
    const history = position && { [room.name]: { since: position } };
    const auth = { token, history, ...this.#pid && { pid: this.#pid, offset } };
    const ws = new WebSocket(`ws://127.0.0.1:${node.port}/socket.io/?EIO=4&transport=websocket`, { perMessageDeflate: false });
    this.#ws = ws;
    const admitted = new Promise((resolve) => {
      ws.on('error', room.fail).on('close', () => room.fail(new Error(`a reader of ${room.name} has lost its connection`)));
      ws.on('message', (data) => {
        const packet = String(data);
        if (packet.startsWith('0')) ws.send(`40${JSON.stringify(auth)}`);
        else if (packet === '2') ws.send('3');
        else if (packet.startsWith('40')) resolve(JSON.parse(packet.slice(2)).pid);
        else this.#hear(packet);
      });
    });
    this.#pid = await room.inTime(admitted, 'a connect');
    if (auth.pid) assert.equal(this.#pid, auth.pid, 'a session has not recovered');
  }

  /** Closes the connection. With recovery, the session stays. */
  drop() {
    this.#ws.removeAllListeners('close').close();
    return event(this.#ws, 'close', patience_ms);
  }

  leave() {
    this.#pid = undefined;
    this.#ws.send('41');
    return this.drop();
  }

  #hear(packet) {
    const { room } = this;
    const [, data, entry, offset] = packet.startsWith('42["note",') ? JSON.parse(packet.slice(2)) : [];
    const { n, text } = payloadOf(this.#heard++);
    if (data?.n !== n || data.text !== text || (room.has_history && entry?.room !== room.name)) {
      room.fail(new Error(`a reader of ${room.name} has expected event ${n}, and got ${packet}`));
    }
    this.position = entry?.position;
    this.offset = offset;
    room.countDelivery();
  }
}

export class Room {
  readers = [];
  #sent = 0;
  #missing = 0;
  #arrived;
  #failure;

  static async withReaders(name, count) {
    const room = new Room(name);
    for (const i of range(count)) room.readers.push(new Reader(room, await sign({ sub: `${name}:${i}`, rooms: [name] })));
    return room;
  }

  constructor(name) {
    this.name = name;
    this.has_history = name.startsWith('chat:');
    this.#failure = new Promise((_, reject) => { this.fail = reject; });
    this.#failure.catch(() => {}); // The end of the nodes also calls `fail`.
  }

  /** Publishes an entry, or emits the same event if the room has no history. */
  send(node) {
    const { room, ...content } = this.#next();
    return this.has_history ? call(node, 'publish', { room, ...content }) : call(node, 'emit', { to: [room], ...content });
  }

  sendBatch(node, count) {
    return publishAll(node, range(count).map(() => this.#next()));
  }

  /** Waits until all readers have all that was sent. Throws if one has ever got something else. */
  delivered() {
    return this.inTime(this.#missing > 0 && new Promise((resolve) => { this.#arrived = resolve; }), 'the deliveries');
  }

  countDelivery() {
    if (--this.#missing === 0) this.#arrived?.();
  }

  inTime(promise, what) {
    return within(patience_ms, Promise.race([this.#failure, promise]), `${what} in ${this.name}`);
  }

  #next() {
    this.#missing += this.readers.length;
    return entryOf(this.name, this.#sent++);
  }
}

/** Sends `count` events to each room, through the nodes in turn. An event follows when all readers have the room's last. */
export async function converse(nodes, rooms, count, in_flight = rooms.length) {
  for (const n of range(count)) {
    await inParallel(in_flight, rooms, async (room, i) => {
      await room.send(inTurn(nodes, n + i));
      await room.delivered();
    });
  }
}
