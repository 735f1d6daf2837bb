// A trial whose nodes have the option `store`. Each slot runs a backend and a documents' server, and all share one database.
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { divergedLogs, laggingReaders, leaks, lostRevocations, staleCopies, wrongDocuments } from '../checker/store.mjs';
import { databases } from './databases.mjs';
import { RoomLogs } from './room_logs.mjs';
import { allSlots, ownHosts } from './slots.mjs';
import { StoreWorkload, admission } from './store_workload.mjs';
import { Trial } from './trial.mjs';
import { allKeys } from './workload.mjs';

/** A node opens up to four connections, and one for each blocking thread, when it needs them. */
const connectionsMax = 4 + 4;

export class StoreTrial extends Trial {
  layout = ownHosts;

  constructor(name, folder, store) {
    super(name, folder);
    this.history.store = store;
    this.workload = new StoreWorkload(this);
    this.logs = new RoomLogs(this, allSlots, 8);
  }

  get summary() {
    const { faults, databaseFaults, boots, publishes, pages, calls, revocations, streams } = this.history;
    const outcomes = Object.entries({ publishes, pages, 'entity calls': calls, revocations }).map(([name, list]) => {
      const errors = list.flatMap(({ error }) => error ?? []);
      const counts = [...new Set(errors)].map((code) => `${errors.filter((one) => one === code).length} ${code}`);
      return `${list.length} ${name} (${counts.join(', ') || 'no error'})`;
    });
    return [
      `${faults.length} cuts and pauses`, `${databaseFaults.length} faults of the database`, `${boots.length} boots`, ...outcomes,
      `${streams.flatMap(({ got }) => got).length} entries read`,
    ].join(', ');
  }

  /** All nodes start at once on an empty database. `setup` is its name in databases.mjs. */
  async begin(slots, { hasRecovery = true, setup = this.history.store, limits } = {}) {
    this.history.hasRecovery = hasRecovery;
    this.limit(limits);
    this.database = await databases[setup](this);
    await Promise.all(slots.map((slot) => this.launch(slot).ready()));
    await this.together();
    this.history.baseline = (await this.usage()).map((one) => ({ ...one, descriptors: one.descriptors + connectionsMax }));
    for (const boot of this.living) this.workload.attach(boot);
  }

  /** Takes the database from these slots while `during` runs. databases.mjs has the kinds. */
  async disturbDatabase(kind, slots, during) {
    const fault = { kind, slots, from: performance.now() };
    this.history.databaseFaults.push(fault);
    this.tell(`database: ${kind} ${slots}`);
    const heal = await this.database.disturb(kind, slots);
    this.workload.faultBegins();
    await during();
    await heal();
    fault.to = performance.now();
    this.tell(`database: end of ${kind} ${slots}`);
  }

  /** The signals come before all other work, so that no node sees another one die. */
  killAll() {
    const boots = this.living;
    for (const node of boots.flatMap(({ nodes }) => nodes)) node.signal('SIGKILL');
    return Promise.all(boots.map(({ slot }) => this.kill(slot)));
  }

  /** Waits until a publish at each of these slots has failed for lack of the database. */
  refusals(slots) {
    const { from } = this.history.databaseFaults.at(-1);
    const hasFailed = (slot) => this.history.publishes.some(({ boot, sentAt, error }) =>
      boot === this.boot(slot).id && sentAt > from && ['unavailable', 'outcome_unknown'].includes(error));
    return waitFor(() => slots.every(hasFailed), `a failed publish at each of ${slots}`);
  }

  /** Each node is asked about the users of this round, and one node about each earlier user. */
  async #auditRevocations(round) {
    const lastCalls = [...new Map(this.history.revocations.map((call) => [call.user, call])).values()].filter(({ ok }) => ok);
    await this.converge(lostRevocations, async () => {
      const admissions = [];
      for (const { user, sentAt } of lastCalls) {
        const boots = sentAt > round.from ? this.living : [this.random.pick(this.living)];
        const ask = async (boot) => ({ user, boot: boot.id, outcome: await admission(boot, user) });
        admissions.push(...await Promise.all(boots.map(ask)));
      }
      round.admissions = admissions;
    });
  }

  async #audit(round) {
    function* unsettledLogs(timeline) {
      for (const rule of [divergedLogs, laggingReaders]) yield* rule(timeline);
    }
    function* unsettledDocuments(timeline) {
      for (const rule of [staleCopies, wrongDocuments]) yield* rule(timeline);
    }
    await this.converge(unsettledLogs, async () => {
      round.logs = { reads: await this.ofEach((boot) => this.logs.read(boot)), at: performance.now() };
    });
    await this.converge(unsettledDocuments, async () => { round.documents = { store: await this.documents('store') }; });
    await this.#auditRevocations(round);
  }

  /** Runs `faults` under load. The audit follows without a further write, which could repair a reader or an entity. */
  async round(faults) {
    const { workload, history, logs } = this;
    const round = { from: performance.now() };
    this.tell(`round ${history.rounds.push(round)}`);
    await logs.touch(this.living[0]);
    await workload.touch(this.living[0], 'append', allKeys);
    await workload.populate(this.living);
    workload.start();
    await waitFor(() => history.revocations.some(({ ok, sentAt }) => ok && sentAt > round.from), 'an answered revocation');
    await workload.burst();
    await faults();
    await this.together();
    await workload.connected();
    await workload.stop();
    round.healedAt = performance.now();
    this.tell('healed');
    await this.#audit(round);
    await this.ofEach((boot) => logs.touch(boot, logs.busy));
  }

  /** The last round restarts all nodes, so that its audit sees only what the database has. */
  async finish() {
    const slots = this.living.map(({ slot }) => slot);
    this.workload.close();
    await this.converge(leaks, async () => { this.history.usage = await this.usage(); }, this.history.hold_ms + patience_ms);
    const round = { from: performance.now() };
    this.history.rounds.push(round);
    await this.killAll();
    await this.start(...slots);
    await this.together();
    await this.#audit(round);
    this.workload.close();
    this.history.rounds.push({ from: performance.now() });
    await this.stop(...slots);
  }
}
