// A backend that calls the HTTP API of one node, and writes its calls into the history.
import http from 'node:http';
import { secret } from './boot.mjs';
import { request } from './http.mjs';

const senders = new WeakMap();
let senderCount = 0;

/** Its calls go one after the other over one connection. Each connection is a sender with an order of its own. */
export class Caller {
  #agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  #last = Promise.resolve();

  constructor(history, boot) { Object.assign(this, { history, boot }); }

  /** Returns the answer, or undefined if the call has failed. Adds the times, the sender and the answer to `record`. */
  call(route, body, record = {}) {
    this.#last = this.#last.then(async () => {
      Object.assign(record, { boot: this.boot.id, sentAt: performance.now() });
      if (this.boot.record.endedAt !== undefined) return undefined; // The port may belong to the next boot.
      const response = await request(this.boot.backend.port, `/api/v1/${route}`, {
        method: 'POST', agent: this.#agent, headers: { authorization: `Bearer ${secret}` }, body: JSON.stringify(body),
      });
      if (![0, 200, 503].includes(response.status)) throw new Error(`${route} at ${this.boot.id}: ${response.body}`);
      const connection = response.socket ?? response; // A call that could not connect may have no socket.
      if (!senders.has(connection)) senders.set(connection, ++senderCount);
      const answer = response.status === 200 ? JSON.parse(response.body) : undefined;
      const sender = senders.get(connection);
      Object.assign(record, { sender, answeredAt: performance.now(), status: response.status, answer });
      return answer;
    });
    return this.#last;
  }

  emit(room) {
    const event = { id: this.history.events.length, room };
    this.history.events.push(event);
    return this.call('emit', { to: [room], event: 'numbered', args: [event.id] }, event);
  }

  /** `op` is join, leave or disconnect. The last one takes no room. A leave with `bar` false spares the user's tokens. */
  command(op, user, room, { bar } = {}) {
    const command = { op, user, room, bar };
    this.history.commands.push(command);
    return this.call(op, { to: [`user:${user}`], rooms: room && [room], bar }, command);
  }

  /** `op` is count or sockets. */
  async query(op, room) {
    const query = { op, room };
    const answer = await this.call(op, { to: [room] }, query);
    const sockets = answer?.sockets?.map(({ user }) => user);
    this.history.queries.push({ ...query, answer: answer && { ...answer, sockets } });
    return answer;
  }

  close() { this.#agent.destroy(); }
}
