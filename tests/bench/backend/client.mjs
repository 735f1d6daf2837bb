// A WebSocket client of either server. It checks the content and order of all that it gets.
import { createRequire } from 'node:module';
import { isDeepStrictEqual } from 'node:util';

const { WebSocket } = createRequire(new URL('../../clients/', import.meta.url))('ws');
const text = 'x'.repeat(64);

export const payloadOf = (n) => ({ n, text });

function check(data, n) {
  if (data?.n !== n || data.text !== text) throw new Error(`expected payload ${n}, got ${JSON.stringify(data)}`);
}

export class Client {
  #trial;
  #socket;
  #admit;
  #asked = new Map();
  #last_id = 1; // Centrifugo's connect command has this id
  #heard = 0;
  #overheard = new Map(); // This counts the whispers of each sender.

  constructor(trial, user, room) {
    this.#trial = trial;
    this.user = user;
    this.room = room;
  }

  /** Resolves when the server has accepted the token. */
  connect(port) {
    const { server, fail } = this.#trial;
    this.#socket = new WebSocket(`ws://127.0.0.1:${port}${server.path}`, { perMessageDeflate: false });
    this.#socket.on('open', () => server.opened(this));
    this.#socket.on('error', fail);
    this.#socket.on('close', (code) => fail(new Error(`the connection of user ${this.user} has closed with code ${code}`)));
    this.#socket.on('message', (frame) => {
      try {
        server.read(frame.toString(), this);
      } catch (error) {
        fail(error);
      }
    });
    return new Promise((resolve) => { this.#admit = resolve; });
  }

  /** Sends an event, and resolves when its payload has come back as the ack. */
  ask() {
    const id = ++this.#last_id;
    return this.#request(id, this.#trial.server.ask(id, payloadOf(id)), payloadOf(id));
  }

  /** Sends payload `n` to the client's room, and resolves at the ack. */
  whisper(n) {
    const { server } = this.#trial;
    const id = ++this.#last_id;
    return this.#request(id, server.whisper(id, this.room, payloadOf(n)), server.whisper_ack);
  }

  #request(id, frame, ack) {
    this.send(frame);
    return new Promise((resolve) => { this.#asked.set(id, { ack, resolve }); });
  }

  send(frame) {
    this.#socket.send(frame);
  }

  close() {
    this.#socket.terminate();
  }

  admitted() {
    this.#trial.seen.connects++;
    this.#admit();
  }

  heard(data, position) {
    check(data, this.#heard++);
    this.#trial.delivered(this.room, data.n, position);
  }

  overheard(room, sender, data) {
    if (room !== this.room) throw new Error(`a member of ${this.room} has got a whisper to ${room}`);
    const n = this.#overheard.get(sender) ?? 0;
    check(data, n);
    this.#overheard.set(sender, n + 1);
    this.#trial.whisperDelivered(sender, n, this);
  }

  acked(id, data) {
    const asked = this.#asked.get(id);
    if (!this.#asked.delete(id)) throw new Error(`nobody waits for ack ${id}`);
    if (!isDeepStrictEqual(data, asked.ack)) throw new Error(`ack ${id} is ${JSON.stringify(data)}`);
    this.#trial.seen.acks++;
    asked.resolve();
  }
}
