// One run of a plan: its slots, the faults that a plan can cause, and the observations at the end of each round.
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { poll } from '../../clients/lib/poll.mjs';
import { patience_ms, slowness, waitFor } from '../../lib/wait.mjs';
import { lostChanges, miscountedChanges } from '../checker/copied_entities.mjs';
import { losses } from '../checker/delivery.mjs';
import { staleCopies, uncountedCalls } from '../checker/entities.mjs';
import { isViolation } from '../checker/excuses.mjs';
import { emptyHistory } from '../checker/history.mjs';
import { wrongLists } from '../checker/presence.mjs';
import { leaks } from '../checker/processes.mjs';
import { divergedLogs, laggingReaders } from '../checker/room_logs.mjs';
import { missedJoins } from '../checker/tasks.mjs';
import { Timeline } from '../checker/timeline.mjs';
import { Boot, outnumbered } from './boot.mjs';
import { Disk } from './disk.mjs';
import { Firewall } from './firewall.mjs';
import { NodeBoot } from './node_boot.mjs';
import { Random } from './random.mjs';
import { RoomLogs } from './room_logs.mjs';
import { allBut, allSlots, firstSlots, onHostsOf, ownHosts } from './slots.mjs';
import { Workload, allKeys, rooms } from './workload.mjs';

const shardCount = 256;
const pairsOf = (side, others) => side.flatMap((one) => others.map((other) => [one, other]));
const bothWays = (pairs) => pairs.flatMap(([one, other]) => [[one, other], [other, one]]);

export class Trial {
  firewall = new Firewall();
  #boots = new Map();
  /** For each host that has lost power, the function that connects it again. */
  #unplugged = new Map();

  constructor(name, folder) {
    this.folder = folder;
    this.disk = new Disk(folder);
    this.random = new Random(`workload of ${name}`);
    this.history = emptyHistory(slowness);
    this.workload = new Workload(this);
  }

  /** The line of a node begins with its boot and its app. The history keeps it as evidence for the checker. */
  log = (line) => {
    const at = performance.now();
    appendFileSync(path.join(this.folder, 'log.txt'), `${(at / 1000).toFixed(3)} ${line}\n`);
    const [, boot, app, text] = /^(n\d+\.\d+) (\w+): (.*)/.exec(line) ?? [];
    if (boot) this.history.lines.push({ boot, app, text, at });
  };

  tell(line) { this.log(`nemesis: ${line}`); }

  get living() { return [...this.#boots.values()].filter((boot) => boot.lives); }

  get isSplit() { return this.history.faults.some((fault) => fault.to === undefined); }

  boot(slot) { return this.#boots.get(slot); }

  launch(slot) {
    this.tell(`start ${slot}`);
    this.#unplugged.get(this.layout[slot])?.();
    this.#unplugged.delete(this.layout[slot]);
    this.#boots.set(slot, this.history.isNode ? new NodeBoot(slot, this) : new Boot(slot, this));
    return this.boot(slot);
  }

  async start(...slots) {
    const boots = slots.map((slot) => this.launch(slot));
    for (const boot of boots) this.workload.attach(boot);
    await Promise.all(boots.map((boot) => boot.ready()));
  }

  async #end(slot, signal, victim) {
    this.tell(`${signal} ${slot}${victim ? `, only its ${victim}` : ''}`);
    this.workload.faultBegins();
    await this.boot(slot).end(signal, victim);
    this.workload.detach(this.boot(slot));
  }

  stop(...slots) { return Promise.all(slots.map((slot) => this.#end(slot, 'SIGTERM'))); }

  /** With a `victim`, only the child or the application of a Node application's two processes is killed. */
  kill(slot, victim) { return this.#end(slot, 'SIGKILL', victim); }

  #routesOf(pairs) {
    const routes = pairs.map((pair) => pair.map((slot) => this.layout[slot]));
    if (routes.some(([source, destination]) => source === destination)) throw new Error('the network cannot divide a host');
    return routes;
  }

  #block(pairs, rejects) { return this.firewall.block(this.#routesOf(pairs), rejects); }

  /** Kills all nodes on the slot's host, and drops or rejects the host's packets until one of its slots starts again. */
  unplug(slot, { rejects = false } = {}) {
    const slots = onHostsOf(this.layout, slot);
    const boots = this.living.filter((boot) => slots.includes(boot.slot));
    this.tell(`unplug ${slots}`);
    for (const boot of boots) boot.record.unplugged = true;
    this.#unplugged.set(this.layout[slot], this.#block(bothWays(pairsOf([slot], allBut(...slots))), rejects));
    return Promise.all(boots.map((boot) => this.kill(boot.slot)));
  }

  /** Slows the links between `side` and `others` while `during` runs. That excuses nothing, so the history omits it. */
  async throttle(side, others, rate_kbit, during) {
    this.tell(`${rate_kbit} kbit/s ${side} | ${others}`);
    this.firewall.throttle(this.#routesOf(bothWays(pairsOf(side, others))), rate_kbit);
    await during();
    this.firewall.throttle([]);
    this.tell(`end of ${rate_kbit} kbit/s ${side} | ${others}`);
  }

  /** Keeps a fault between the slots of `side` and `others` while `during` runs. `kind` is cut, one_way, reject or pause. */
  async disturb(kind, side, others, during) {
    const pairs = pairsOf(side, others);
    const fault = { kind, side, others, from: performance.now() };
    this.history.faults.push(fault);
    this.tell(`${kind} ${side} | ${others}`);
    if (kind === 'pause') {
      await Promise.all(side.map((slot) => this.boot(slot).pause()));
      this.workload.faultBegins();
      await during();
      for (const slot of side) this.boot(slot).resume();
    } else {
      const heal = this.#block(kind === 'one_way' ? pairs : bothWays(pairs), kind === 'reject');
      this.workload.faultBegins();
      await during();
      heal();
    }
    fault.to = performance.now();
    this.tell(`end of ${kind} ${side} | ${others}`);
  }

  /** Sends large events to a room without members. Only the queues for silent members keep them. */
  async flood(slot, bytes) {
    const ballast = 'x'.repeat(256 << 10);
    const boot = this.boot(slot);
    this.history.floods.push({ boot: boot.id, bytes, at: performance.now() });
    const { publisher } = this.workload.callers.get(boot);
    for (let sent = 0; sent < bytes; sent += ballast.length) {
      await waitFor(() => publisher.call('emit', { to: ['nobody:1'], event: 'ballast', args: [ballast] }), 'a large event');
    }
  }

  /** Waits until the nodes of these slots are ready and linked, and take no other node for alive. */
  async together(slots = this.living.map((boot) => boot.slot)) {
    const nodes = slots.flatMap((slot) => this.boot(slot).nodes);
    let laggard;
    const agrees = async (node) => {
      const [readiness, metric] = await Promise.all([node.readiness(), node.metrics()]);
      const [up, suspect] = ['"up"', '"suspect"'].map((label) => metric('cluster_members', label));
      const links = slots.filter((slot) => metric('link_open', `"${slot}"`) > 0);
      const isReady = readiness === 200 || (readiness === outnumbered && (this.isSplit || this.#unplugged.size > 0));
      if (isReady && up === slots.length && suspect === 0 && links.length === slots.length - 1) return true;
      laggard = { node, state: `${up} up, ${suspect} suspect, links to ${links}, and /readyz ${readiness}` };
      return false;
    };
    // Metrics are expensive, so the other nodes are asked again only when the last laggard has caught up.
    const allAgree = async () =>
      (!laggard || await agrees(laggard.node)) && (await Promise.all(nodes.map(agrees))).every(Boolean);
    await poll(allAgree, () => `${slots} together: ${laggard.node.name} has ${laggard.state}`, { patience_ms, pause_ms: 300 });
  }

  /** Waits until the metrics say that the rooms with history have all their copies. */
  async restored() {
    let [served, lacking] = [];
    await waitFor(async () => {
      const metrics = await Promise.all(this.living.map((boot) => boot.backend.metrics()));
      const sumOf = (name) => metrics.reduce((sum, metric) => sum + metric(name), 0);
      [served, lacking] = ['history_shards', 'history_shards_underreplicated'].map(sumOf);
      return served === shardCount && lacking === 0;
    }, () => `the copies of the logs: ${served} shards are served, and ${lacking} lack copies`);
    this.history.restorations.push(performance.now());
    this.tell('restored');
  }

  /** The same for entities. Their gauge is also 0 until a crash is noticed, so it counts only once all documents answer. */
  async entitiesRestored() {
    await this.workload.touch(this.living[0], 'read', allKeys, ['copied']);
    const lacking = async () => Object.values(await this.#entityMetric('entity_shards_underreplicated', 'copied'));
    await waitFor(async () => !(await lacking()).some(Boolean), 'the copies of the entities');
    this.history.entityRestorations.push(performance.now());
    this.tell('entities restored');
  }

  /** Waits until the hosts of all living slots vote in the cluster with copies. */
  async voting() {
    const hostCount = new Set(this.living.map(({ slot }) => this.layout[slot])).size;
    const voterCounts = async () => Object.values(await this.#entityMetric('cluster_voter_up', 'copied'));
    await waitFor(async () => (await voterCounts()).every((count) => count === hostCount), 'the votes of all hosts');
  }

  /** Repeats `observe` until `rule` finds no violation. If the time runs out, the last observation stays for the checker. */
  async converge(rule, observe, limit_ms = patience_ms) {
    const end = performance.now() + limit_ms;
    for (let pause_ms = 100; performance.now() < end; pause_ms = Math.min(2 * pause_ms, 1000)) {
      await observe();
      if (![...rule(new Timeline(this.history))].some(isViolation)) return;
      await sleep(pause_ms);
    }
    throw new Error(`not in time: the end of ${rule.name}`);
  }

  /** An object with the result of `observe` for the id of each living boot. */
  async ofEach(observe) {
    const entryOf = async (boot) => [boot.id, await observe(boot, this.workload.callers.get(boot))];
    return Object.fromEntries(await Promise.all(this.living.map(entryOf)));
  }

  #entityMetric(name, app = 'memory') { return this.ofEach(async (boot) => (await boot[app].metrics())(name)); }

  #entriesLost() { return this.ofEach(async (boot) => (await boot.backend.metrics())('history_lost_total')); }

  async #auditLogs(round) {
    const { logs, living: [first] } = this;
    await this.restored();
    // The readers of a room that has lost all copies get their reset only with the next entry.
    const { logs: found } = await logs.read(first);
    await logs.touch(first, logs.rooms.filter((room) => found[room]?.length === 0));
    function* unsettledLogs(timeline) {
      for (const rule of [divergedLogs, laggingReaders]) yield* rule(timeline);
    }
    await this.converge(unsettledLogs, async () => {
      const reads = await this.ofEach((boot) => logs.read(boot));
      round.logs = { reads, lost: await this.#entriesLost(), at: performance.now() };
    });
  }

  documents(app) {
    return this.ofEach(async (_, { [app]: editor }) =>
      Object.fromEntries(await Promise.all(allKeys.map(async (key) => [key, await editor.read(key)]))));
  }

  async #auditCopies(round) {
    await this.entitiesRestored();
    function* unsettledCopies(timeline) {
      for (const rule of [staleCopies, lostChanges, miscountedChanges]) yield* rule(timeline);
    }
    await this.converge(unsettledCopies, async () => {
      round.documents.copied = await this.documents('copied');
      round.changesLost = await this.#entityMetric('entity_calls_lost_total', 'copied');
    });
  }

  async #auditAnswers() {
    for (const [boot, { inquirer }] of this.workload.callers) {
      const isWhole = async () =>
        (await inquirer.query('sockets', rooms.team))?.missing.every((slot) => this.#unplugged.has(this.layout[slot]));
      await waitFor(isWhole, `a complete answer of ${boot.id}`);
    }
  }

  async #prepareAudit(round, keepsCopied) {
    const { workload, history } = this;
    await workload.touch(this.living[0], 'append', allKeys, keepsCopied ? ['memory', 'store'] : workload.apps);
    round.entities = await this.#entityMetric('entities');
    round.lostBefore = await this.#entityMetric('entity_calls_lost_total');
    round.entriesLostBefore = await this.#entriesLost();
    if (history.hasCopies) round.changesLostBefore = await this.#entityMetric('entity_calls_lost_total', 'copied');
  }

  async #audit(round) {
    // The entities of an absent host that have no copy are refused until its hold ends.
    await this.converge(staleCopies, async () => {
      round.documents = { memory: await this.documents('memory'), store: await this.documents('store') };
    }, this.history.hold_ms + patience_ms);
    round.entitiesAfter = await this.#entityMetric('entities');
    await this.converge(wrongLists, async () => {
      const list = async (_, { inquirer }) =>
        (await inquirer.call('presence', { room: rooms.team }))?.users.map(({ user }) => user);
      round.presence = { lists: await this.ofEach(list), at: performance.now() };
    });
    await this.#auditAnswers();
    await this.converge(uncountedCalls, async () => { round.lostAfter = await this.#entityMetric('entity_calls_lost_total'); });
  }

  /**
   * Runs `faults` under load, and waits until the cluster has healed. The slots in `empty` get no clients of the backend. In a
   * round that begins `idle`, `faults` starts the load. `keepsCopied` omits the first appends, which would renew the copies.
   */
  async round(faults, { empty = [], idle = false, keepsCopied = false } = {}) {
    const { workload, history } = this;
    const round = { from: performance.now() };
    this.tell(`round ${history.rounds.push(round)}`);
    await this.logs?.touch(this.living[0]);
    await workload.populate(this.living.filter((boot) => !empty.includes(boot.slot)));
    if (!history.isNode) await this.#prepareAudit(round, keepsCopied);
    round.loadedAt = performance.now();
    if (!idle) workload.start();
    await faults();
    await this.together();
    await workload.connected();
    await workload.stop();
    await workload.barrier('healed');
    round.healedAt = performance.now();
    this.tell('healed');
    // These events show who is in which room now that all late commands have arrived.
    await this.ofEach((_, { publisher }) => Promise.all(Object.values(rooms).map((room) => publisher.emit(room))));
    await workload.barrier('flushed');
    round.flushedAt = performance.now();
    await (history.isNode ? this.#auditAnswers() : this.#audit(round));
    if (this.logs) await this.#auditLogs(round);
    if (history.hasCopies) await this.#auditCopies(round);
  }

  async usage() {
    const nodes = this.living.flatMap((boot) => boot.nodes.map(({ app }) => ({ boot, app })));
    return Promise.all(nodes.map(async ({ boot, app }) => ({ boot: boot.id, app, ...await boot[app].usage() })));
  }

  /** Sets the limits of all nodes that start from now on. */
  limit(limits = {}) {
    this.history.limits = limits;
    if (limits.disk_bytes) this.disk.mount(limits.disk_bytes);
  }

  /** Starts a new cluster, and measures what its nodes use without clients. */
  async begin(slots = firstSlots, options = {}) {
    const { hold_ms = this.history.hold_ms, hasRecovery = true, quietRooms = 8, layout = ownHosts } = options;
    // A Node application listens for gaps, and so keeps its clients.
    const reconnectsAtGaps = !this.history.isNode && !options.notifiesOfGaps;
    const { hookUrl, supervisedSlot } = options;
    Object.assign(this.history, { hold_ms, hasRecovery, reconnectsAtGaps, hookUrl, supervisedSlot });
    this.limit(options.limits);
    this.layout = layout;
    if (this.history.hasLogs) this.logs = new RoomLogs(this, allSlots, quietRooms);
    // SQLite does not wait for a lock while another process creates the database.
    const { store } = this.launch(slots[0]);
    if (store) await waitFor(() => store.readiness(), 'the database');
    for (const slot of slots.slice(1)) this.launch(slot);
    await Promise.all(this.living.map((boot) => boot.ready()));
    await this.together();
    if (this.logs) await this.restored();
    this.history.baseline = await this.usage();
    for (const boot of this.living) this.workload.attach(boot);
  }

  /**
   * An application hears of gaps once a second. A gap for a node that has ended in a partition, and the release of its queue, may
   * take the whole hold time.
   */
  async finish() {
    const limit_ms = this.history.hold_ms + patience_ms;
    for (const rule of [losses, missedJoins]) await this.converge(rule, () => {}, limit_ms);
    this.workload.close();
    await this.converge(leaks, async () => { this.history.usage = await this.usage(); }, limit_ms);
    this.history.rounds.push({ from: performance.now() });
    await this.stop(...this.living.map((boot) => boot.slot));
  }
}
