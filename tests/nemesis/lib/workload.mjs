// The clients, API calls and edits that run while the faults happen.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { Caller } from './caller.mjs';
import { Client } from './client.mjs';
import { Editor } from './editor.mjs';
import { delegate } from './tasks.mjs';

/** All but the quiet clients are in `team`, which has presence. Commands give and take `secret`. Newcomers are in `news`. */
export const rooms = { team: 'team:1', secret: 'secret:1', news: 'news:1' };

// An edit would repair a stale copy, or turn a copy that was only read into a changed one. So the load never edits the
// still documents, and edits the split ones only while the network has a fault.
const keysOf = (kind) => Array.from({ length: 16 }, (_, i) => `${kind}${i}`);
export const keys = { still: keysOf('still'), split: keysOf('split'), busy: keysOf('busy') };
export const allKeys = Object.values(keys).flat();
/** With copies, each split document is edited by one slot, and so on one side of a partition. That goes on during the merge. */
const ownKeysOf = (slot) => keys.split.filter((_, i) => slot === `n${i % 5}`);
/** The audit of a round waits for its last timer. */
export const timerMax_ms = 1500;

/** Each slot has one guest for each of these sequences of commands. */
const fates = [['leave'], ['disconnect'], ['join'], ['join', 'leave']];

export class Workload {
  /** What calls each boot: { publisher, inquirer, memory, store, copied }. */
  callers = new Map();
  #clients = [];
  #guests = [];
  #runs = false;
  #pending = new Set();

  constructor(trial) { Object.assign(this, { trial, history: trial.history, random: trial.random }); }

  /** The clusters with documents. */
  get apps() { return this.history.isNode ? [] : ['memory', 'store', ...this.history.hasCopies ? ['copied'] : []]; }

  get clients() { return this.#clients.filter((client) => !client.ended); }

  /** The calls begin as soon as the ports are open, because a backend need not ask /readyz. */
  attach(boot) {
    const [publisher, inquirer] = [new Caller(this.history, boot), new Caller(this.history, boot)];
    const editors = this.apps.map((app) => [app, new Editor(this.history, boot, app)]);
    this.callers.set(boot, { publisher, inquirer, ...Object.fromEntries(editors) });
    if (this.#runs) this.load(boot);
  }

  detach(boot) {
    for (const caller of Object.values(this.callers.get(boot) ?? {})) caller.close();
    this.callers.delete(boot);
  }

  track(promise) {
    this.#pending.add(promise);
    promise.then(() => this.#pending.delete(promise));
  }

  async repeat(boot, pace_ms, step) {
    while (this.#runs && this.callers.has(boot)) {
      if (!boot.paused) await step();
      await sleep(pace_ms * slowness);
    }
  }

  load(boot) {
    const { publisher, inquirer, memory, store, copied } = this.callers.get(boot);
    const { random, trial } = this;
    const anyUser = () => random.pick(this.clients.filter((client) => !client.isQuiet)).user;
    const anyRoom = () => random.pick([rooms.team, ...Object.values(rooms), `user:${anyUser()}`]);
    this.track(this.repeat(boot, 100, () => publisher.emit(anyRoom())));
    this.track(this.repeat(boot, 700, () => inquirer.query(random.pick(['count', 'sockets']), rooms.team)));
    if (this.history.isNode && !this.history.filtersByRoom) this.track(this.repeat(boot, 150, () => delegate(this, boot)));
    if (trial.logs) this.track(this.repeat(boot, 200, () => this.track(trial.logs.step(boot))));
    for (const editor of [memory, store].filter(Boolean)) {
      // The calls overlap, so that one shard without an owner does not hold up the others.
      this.track(this.repeat(boot, 300, () => {
        this.track(editor.read(random.pick(allKeys)));
        this.track(editor.append(random.pick(trial.isSplit ? [...keys.busy, ...keys.split] : keys.busy)));
      }));
    }
    if (!copied) return;
    this.track(this.repeat(boot, 300, () => {
      const key = random.pick(random.pick([keys.busy, ownKeysOf(boot.slot)]));
      this.track(copied.read(random.pick([key, random.pick(allKeys)])));
      this.track(random.pick([true, false]) ? copied.append(key) : copied.schedule(key, random.between(0, timerMax_ms)));
    }));
  }

  /** Gives the quiet rooms with history an entry, if the load runs. */
  faultBegins() {
    const { logs } = this.trial;
    if (this.#runs && logs) this.track(Promise.all(logs.volley(logs.quiet)));
  }

  #client(boot, kind, options) {
    const client = new Client(this.history, boot, { user: `${kind}${this.#clients.length}`, ...options });
    this.#clients.push(client);
    return client;
  }

  anyBoot = () => this.random.pick(this.trial.living.filter((boot) => boot.serves));

  /** A client that reconnects. */
  resident(boot, options) { return this.#client(boot, 'resident', { rooms: [rooms.team], nextBoot: this.anyBoot, ...options }); }

  /** A client that reconnects, and gets events only while it is away. So it has no offset at its first return. */
  quiet(boot) {
    const client = this.#client(boot, 'quiet', { rooms: [], isQuiet: true, nextBoot: this.anyBoot });
    client.socket.on('disconnect', () => {
      const publisher = this.callers.get(this.anyBoot())?.publisher;
      if (this.#runs && publisher) this.track(publisher.emit(`user:${client.user}`));
    });
    return client;
  }

  /**
   * Gives each of `boots` two residents, which stay for later rounds, a new quiet client and new guests. One of the residents
   * reads the rooms with history, and so does a new client that never recovers.
   */
  async populate(boots) {
    const reads = this.trial.logs?.rooms;
    for (const client of this.clients.filter((one) => !one.nextBoot || one.isQuiet)) client.close();
    for (const boot of boots) {
      const residents = this.clients.filter((client) => client.boot === boot);
      for (const surplus of residents.splice(3)) surplus.close();
      const lacksReader = () => reads && !residents.some((client) => client.reader);
      while (residents.length < 2 || lacksReader()) {
        const transport = this.clients.some((client) => client.transport === 'polling') ? 'websocket' : 'polling';
        residents.push(this.resident(boot, { transport, ...lacksReader() && { reads } }));
      }
      this.quiet(boot);
      if (reads) this.#client(boot, 'reader', { rooms: [], isQuiet: true, startsAnew: true, reads, nextBoot: this.anyBoot });
    }
    this.#guests = boots.flatMap((boot) => fates.map((fate) => ({
      fate, client: this.#client(boot, 'guest', { rooms: fate[0] === 'join' ? [rooms.team] : [rooms.team, rooms.secret] }),
    })));
    await this.connected();
    await waitFor(() => this.clients.every(({ reader }) => !reader || reader.hasPositions), 'the first replays');
  }

  connected() {
    const absent = () => this.clients.filter((client) => !client.isAdmitted).map((client) => client.user);
    return waitFor(() => absent().length === 0, () => `the connections of ${absent()}`);
  }

  /** Connects the first member of a room on this node. */
  newcomer(boot) { this.#client(boot, 'newcomer', { rooms: [rooms.team, rooms.news] }); }

  #reconnecting(slot) { return this.clients.filter((one) => one.nextBoot && one.boot.slot === slot); }

  /** The clients of `slot` that reconnect with their sessions. */
  travellers(slot) { return this.#reconnecting(slot).filter((one) => !one.startsAnew); }

  /** Makes the clients of `slot` reconnect to any node. */
  scatter(slot) {
    for (const client of this.#reconnecting(slot)) client.drop();
  }

  /** Sends the commands for the guests of `slot`. A guest's first command comes from another slot, and its second from any. */
  async command(slot) {
    await Promise.all(this.#guests.filter(({ client }) => client.boot.slot === slot).map(async ({ client, fate }) => {
      for (const [i, op] of fate.entries()) {
        // Nodes compare the times of commands by estimated clocks, so the second one keeps a distance.
        if (i > 0) await sleep(this.history.grace_ms);
        const from = this.random.pick(this.trial.living.filter((boot) => boot.serves && (i > 0 || boot.slot !== slot)));
        const room = op === 'disconnect' ? undefined : rooms.secret;
        if (!await this.callers.get(from)?.publisher.command(op, client.user, room)) return;
      }
    }));
  }

  /** Repeats `op`, which is read or append, for each of the documents in these clusters until it succeeds. */
  async touch(boot, op, documents, apps = this.apps) {
    await Promise.all(apps.map((app) => this.callers.get(boot)[app]).flatMap((editor) =>
      documents.map((key) => waitFor(() => editor[op](key), `${op} of ${key} at ${boot.id} ${editor.app}`))));
  }

  /** Tries `op` once for each of the documents in every cluster, and demands that the node serves none. */
  async assertRefuses(boot, op, documents) {
    await Promise.all(this.apps.flatMap((app) => documents.map(async (key) =>
      assert.ok(!await this.callers.get(boot)[app][op](key), `${boot.id} ${app} has served the ${op} of ${key}`))));
  }

  /** Waits until every client has got an event that each node has sent after all its numbered ones. */
  async barrier(stage) {
    const names = [...this.callers.keys()].map((boot) => `${boot.id}, ${stage} in round ${this.history.rounds.length}`);
    const to = [rooms.team, ...this.clients.filter((client) => client.isQuiet).map(({ user }) => `user:${user}`)];
    const lacking = () => this.clients.flatMap((client) =>
      names.filter((name) => !client.barriers.has(name)).map((name) => `${client.user} from ${name}`));
    await waitFor(async () => {
      await Promise.all([...this.callers.values()].map(({ publisher }, i) =>
        publisher.call('emit', { to, event: 'barrier', args: [names[i]] })));
      return lacking().length === 0;
    }, () => `events for ${lacking().join(', ')}`);
  }

  start(boots = this.callers.keys()) {
    this.#runs = true;
    for (const boot of boots) this.load(boot);
  }

  async stop() {
    this.#runs = false;
    await Promise.all(this.#pending);
  }

  close() {
    this.#runs = false;
    for (const client of this.clients) client.close();
    for (const boot of [...this.callers.keys()]) this.detach(boot);
  }
}
