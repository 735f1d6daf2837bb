// The clients of one test, and the steady stream of events between them.
import assert from 'node:assert/strict';
import { faultsOf } from './checker.mjs';
import { Client } from './client.mjs';
import { waitFor } from '../../lib/wait.mjs';

export class Traffic {
  clients = [];
  #talkers = [];
  #timer;

  constructor() {
    this.pace(50);
  }

  /** Each talker sends an event every `ms`. */
  pace(ms) {
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#talk(), ms).unref();
  }

  #talk() {
    for (const talker of this.#talkers) if (talker.connected) talker.send();
  }

  /** A client that only receives. The options are those of Client. */
  async listener(node, options) {
    const client = new Client(this.clients.length, node, options);
    this.clients.push(client);
    await client.connect();
    return client;
  }

  /** A client that also sends. */
  async talker(node, options) {
    const client = await this.listener(node, options);
    this.#talkers.push(client);
    return client;
  }

  /** One talker on each node. */
  talkers(nodes, options) {
    return Promise.all(nodes.map((node) => this.talker(node, options)));
  }

  /** Waits until the receivers have caught up with what each sender has sent by now, and with `ahead` more events. */
  async #arrival(senders, receivers, ahead) {
    const due = senders.flatMap((sender) =>
      receivers.map((receiver) => ({ sender, receiver, number: sender.sentAt.length - 1 + ahead })));
    const latest = ({ sender, receiver }) => receiver.from(sender.name).at(-1) ?? -1;
    const late = () => due.filter((one) => one.sender.connected && one.receiver.listening && latest(one) < one.number);
    await waitFor(() => late().length === 0, () =>
      late().map((one) => `${one.receiver.name} is at event ${latest(one)} of ${one.sender.name}, not ${one.number}`).join('; '));
  }

  /** Waits until `receivers` have the latest event of `sender`. */
  delivered(sender, receivers = this.clients) {
    return this.#arrival([sender], receivers, 0);
  }

  /** Waits until `events` more events of each talker have reached each client. `among` selects the clients. */
  flowing({ among = this.clients, events = 5 } = {}) {
    return this.#arrival(this.#talkers.filter((talker) => among.includes(talker)), among, events);
  }

  /** Stops the stream, waits for its end and checks all of it. Returns the number of deliveries. */
  async finish() {
    await this.flowing();
    clearInterval(this.#timer);
    await this.#arrival(this.#talkers, this.clients, 0);
    assert.deepEqual(faultsOf(this.clients), []);
    for (const client of this.clients) client.socket.disconnect();
    return this.clients.flatMap((client) => [...client.received.values()]).reduce((sum, numbers) => sum + numbers.length, 0);
  }

  /** For the report of a failure. */
  describe() {
    return this.clients.filter((client) => client.disconnects.length > 0)
      .map((client) => `--- ${client.name} was disconnected: ${client.disconnects.join(', ')}\n`).join('');
  }
}
