// Plays the steps of a scenario on a side, and records what the clients get and what the handlers see.
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { within } from '../../../clients/lib/poll.mjs';
import { Connection, messageCountOf } from './connection.mjs';
import { patience_ms } from './side.mjs';
import { textOf } from './source.mjs';

const roundsMax = 50;

class Run {
  /** Each phase has a title, the index of its step, and its entries by track. */
  phases = [];
  /** For each crowd, the batches in which its events have arrived: a client and a number of events. */
  orders = [];
  #scenario;
  #givenOrders;
  #stepIndex = -1;
  #entries = [];
  #labels = new Map();
  /** The latest connection of each client. */
  #connections = new Map();
  /** The connections that are not yet closed on both sides. */
  #live = new Set();
  /** For each client that has closed its connection, what it needs to recover each namespace. */
  #tickets = new Map();
  #connectionCount = 0;
  #socketCount = 0;
  #fenceCount = 0;
  #waiters = new Set();

  constructor(side, scenario, givenOrders) {
    this.side = side;
    this.hasRecovery = scenario.hasRecovery;
    this.#scenario = scenario;
    this.#givenOrders = givenOrders && [...givenOrders];
  }

  record(track, text) { this.#entries.push([track, text]); }

  /** The connections call this after each change. */
  notify() { for (const waiter of this.#waiters) waiter(); }

  async #until(holds, description) {
    let waiter;
    const reached = new Promise((resolve) => { this.#waiters.add(waiter = () => holds() && resolve()); });
    waiter();
    await within(patience_ms, reached, description).finally(() => this.#waiters.delete(waiter));
  }

  /** Waits for all workers, and for the clients whose connections they have closed. Returns a summary of the progress. */
  async #idle() {
    const states = await Promise.all(this.side.workers.map((worker) => this.side.call(worker, 'idle',
      [...this.#live].filter(({ client }) => client.worker === worker.index).map(({ expectation }) => expectation))));
    const closed = [...this.#live].filter(({ key }) => states.some((state) => state.closed.includes(key)));
    await this.#until(() => closed.every(({ isClosed }) => isClosed), 'the close at the client');
    for (const connection of closed) {
      this.#live.delete(connection);
      connection.destroy();
    }
    return String([this.#live.size, ...states.map(({ activityCount }) => activityCount)]);
  }

  /** Returns when nothing is under way: the workers were idle, all fences have arrived, and nothing has happened meanwhile. */
  async #settle() {
    let before = await this.#idle();
    for (let round = 0; round < roundsMax; round++) {
      const number = ++this.#fenceCount;
      await this.side.callAll('fence', number);
      const { workers } = this.side;
      const hasFences = ({ fences, isClosed }) => isClosed || workers.every(({ index }) => fences[index] === number);
      await this.#until(() => [...this.#live].every(hasFences), 'the fences at the clients');
      const after = await this.#idle();
      if (after === before) return;
      before = after;
    }
    assert.fail('the application does not come to rest');
  }

  /** Settles, lets the clients answer, and ends the phase. */
  async #finish(title) {
    await this.#settle();
    if ([...this.#live].filter((connection) => connection.answer()).length > 0) await this.#settle();
    for (const { entries, labels } of await this.side.callAll('takeRecord')) {
      this.#entries.push(...entries);
      for (const [id, label] of labels) if (!this.#labels.has(id)) this.#labels.set(id, label);
    }
    const labelled = (quoted, id) => (this.#labels.has(id) ? `<${this.#labels.get(id)}>` : quoted);
    const tracks = {};
    for (const [track, text] of this.#entries.splice(0)) {
      (tracks[track] ??= []).push(text.replace(/'([\w-]{16,})'/g, labelled));
    }
    this.phases.push({ title, stepIndex: this.#stepIndex, tracks });
  }

  async #open(client) {
    const connection = new Connection(this, client, String(++this.#connectionCount));
    this.#connections.set(client.name, connection);
    this.#live.add(connection);
    await this.#until(() => connection.sockets.has('/barrier') || connection.isClosed, `the connection of ${client.name}`);
    assert.ok(!connection.isClosed, `${client.name} cannot connect`);
    return connection;
  }

  /** Connects a client to a namespace, unless it is connected. Returns its connection, or nothing if the server refuses. */
  async #connect(name, nsp) {
    let connection = this.#connections.get(name);
    if (connection.isClosed) connection = await this.#open(connection.client);
    if (!connection.sockets.has(nsp)) {
      const ticket = this.#tickets.get(name)?.get(nsp);
      this.#tickets.get(name)?.delete(nsp);
      connection.connect(nsp, { label: `${name} ${++this.#socketCount}`, rooms: connection.client.rooms, ...ticket });
      await this.#finish(`${name} ${ticket ? 'returns' : 'connects'} to ${nsp}`);
      await this.#until(() => connection.isClosed || !connection.isUpgrading, `the upgrade of ${name}`);
      await this.#idle();
    }
    return connection.sockets.has(nsp) ? connection : undefined;
  }

  #emit(name, nsp, messages) {
    const idOf = (other) => this.#connections.get(other).sockets.get(nsp)?.sid ?? 'nobody';
    const events = messages.map(({ event, other, value, hasAck }) => ({ data: [event, idOf(other), value], hasAck }));
    this.#connections.get(name).emit(nsp, events);
  }

  /** The worker of the senders is stopped until all their events wait. */
  async #emitTogether(nsp, senders) {
    const connections = senders.map(({ client }) => this.#connections.get(client));
    const { pid } = this.side.workers[connections[0].client.worker];
    process.kill(pid, 'SIGSTOP');
    try {
      for (const { client, messages } of senders) this.#emit(client, nsp, messages);
      await nextTurn();
      // On gossamer, the events first pass the child, which goes on running.
      const pinged = this.side.isGossamer ? connections : [];
      await within(patience_ms, Promise.all(pinged.map((connection) => connection.ping())), 'the pongs of the child');
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  }

  async #send({ client, nsp, messages }) {
    if (!await this.#connect(client, nsp)) return;
    if (messages.length > 1) await this.#emitTogether(nsp, [{ client, messages }]);
    else this.#emit(client, nsp, messages);
    await this.#finish(`${client} sends ${messages.map(({ event }) => `'${event}'`).join(', ')}`);
  }

  /**
   * Several events wait together for one worker. The order of the clients is open, and so is which events of a client arrive
   * as one batch. But the result must be that of the same batches one after the other, which the second run therefore sends.
   */
  async #crowd({ nsp, senders }) {
    for (const { client } of senders) await this.#connect(client, nsp);
    const present = senders.filter(({ client }) => this.#connections.get(client).sockets.has(nsp));
    if (present.length === 0) return;
    if (this.#givenOrders) {
      const unsent = new Map(present.map(({ client, messages }) => [client, [...messages]]));
      for (const { client, eventCount } of this.#givenOrders.shift() ?? []) {
        if (unsent.has(client)) this.#emit(client, nsp, unsent.get(client).splice(0, eventCount));
        await this.#settle();
      }
    } else {
      await this.side.callAll('takeBatches');
      await this.#emitTogether(nsp, present);
      await this.#idle();
      this.orders.push(this.#orderOf(present, (await this.side.callAll('takeBatches')).flat()));
    }
    await this.#finish(`the events of ${present.map(({ client }) => client).join(', ')} wait together`);
  }

  /** An event belongs to the batch that has its last message. */
  #orderOf(senders, batches) {
    const completionsOf = ({ value }) => [...Array(messageCountOf(value) - 1).fill(false), true];
    const pending = new Map(senders.map(({ client, messages }) => (
      [this.#connections.get(client).key, { client, completions: messages.flatMap(completionsOf) }])));
    return batches.map(({ key, messageCount }) => {
      const { client, completions } = pending.get(key);
      return { client, eventCount: completions.splice(0, messageCount).filter(Boolean).length };
    });
  }

  /** A client joins a room. As soon as it has the ack, and without a barrier, another one has the server emit to that room. */
  async #relay({ client, nsp, teller }) {
    const connections = [await this.#connect(client, nsp), await this.#connect(teller, nsp)];
    if (!connections.every((connection) => connection?.sockets.has(nsp))) return;
    const room = `relay ${this.#stepIndex}`;
    const id = connections[0].emit(nsp, [{ data: ['enter', room, 1], hasAck: true }]);
    await this.#until(() => connections[0].acks.has(id), 'the ack of the join');
    connections[1].emit(nsp, [{ data: ['tell', room, 1] }]);
    await this.#finish(`${client} joins a room, and ${teller} emits to it`);
  }

  /** For each task, the client's handler joins or leaves a room, and has another worker emit to it through the side channel. */
  async #delegate({ client, nsp, emitter, tasks }) {
    const { side } = this;
    const connection = await this.#connect(client, nsp);
    if (!connection) return;
    const port = await side.call(side.workers[emitter], 'expectTasks', nsp);
    await side.call(side.workers[connection.client.worker], 'delegateTo', port);
    await this.#settle(); // The Redis adapter of a new namespace must have subscribed before it counts acks.
    for (const task of tasks) {
      connection.emit(nsp, [{ data: ['delegate', task, 1] }]);
      await this.#finish(`${client} ${task.change}s '${task.room}', and worker ${emitter} hears of it through the side channel`);
    }
  }

  async #disconnect({ client, nsp }) {
    (await this.#connect(client, nsp))?.disconnect(nsp);
    await this.#finish(`${client} disconnects from ${nsp}`);
  }

  /**
   * Socket.IO replays all events after a client's offset that match its last rooms, even if it joined them later. So the client
   * gets a new offset before it closes.
   */
  async #close({ client }) {
    const connection = this.#connections.get(client);
    if (connection.isClosed) return;
    if (this.hasRecovery) {
      const sockets = [...connection.sockets].filter(([nsp]) => nsp !== '/barrier');
      await this.side.callAll('mark', sockets.map(([nsp]) => nsp));
      await this.#finish(`${client} gets new offsets`);
      const tickets = sockets.map(([nsp, { pid }]) => [nsp, { pid, offset: connection.offsets.get(nsp) }]);
      this.#tickets.set(client, new Map([...this.#tickets.get(client) ?? [], ...tickets]));
    }
    connection.close();
    await this.#until(() => connection.isClosed, `the close of ${client}`);
    await this.#finish(`${client} closes its connection`);
  }

  #play(step) {
    switch (step.kind) {
      case 'connect': return this.#connect(step.client, step.nsp);
      case 'send': return this.#send(step);
      case 'crowd': return this.#crowd(step);
      case 'relay': return this.#relay(step);
      case 'delegate': return this.#delegate(step);
      case 'disconnect': return this.#disconnect(step);
      default: return this.#close(step);
    }
  }

  async #playAll() {
    const { nodes, clients, watcher, steps } = this.#scenario;
    const { side } = this;
    this.path = await side.start(textOf(nodes));
    const connections = await Promise.all([watcher, ...clients].map((client) => this.#open(client)));
    connections[0].connect('/watch');
    await this.#finish('the clients open their connections');
    await this.#until(() => connections.every(({ isUpgrading }) => !isUpgrading), 'the upgrades');
    for (const [index, step] of steps.entries()) {
      this.#stepIndex = index;
      await this.#play(step);
    }
    const usesOwnEngine = (await side.callAll('countHandshakes')).some((count) => count > 0);
    assert.equal(usesOwnEngine, !side.isGossamer, 'Engine.IO opens the sessions only on plain socket.io');
    await side.callAll('stop');
  }

  /** A run that cannot go on ends with a phase that has a `failure`. */
  async play() {
    try {
      await this.#playAll();
    } catch (error) {
      const failure = `${error.stack}\n${this.side.log}`;
      this.phases.push({ title: 'the run fails', stepIndex: this.#stepIndex, tracks: {}, failure });
      await this.side.end();
    } finally {
      for (const connection of this.#live) connection.destroy();
    }
    return this;
  }
}

/** Returns `phases` and `orders`. With the `orders` of another run, each crowd sends its batches singly. */
export const play = (side, scenario, orders) => new Run(side, scenario, orders).play();
