// The clients and calls that run during a fault. A resident stays connected. A visitor connects, joins two rooms and leaves.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { poll, within } from '../../clients/lib/poll.mjs';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { slots } from './balancer.mjs';
import { Client } from './client.mjs';
import { clientKinds, deliveriesOf, victim } from './figures.mjs';

const round_ms = 500;
/** A call fails after this time, and an event is lost if it has not arrived this long after the last call. */
const deadline_ms = 10_000 * slowness;
const [hall, feedRoom] = ['hall:1', 'feed:1'];
/** Further residents of a slot and kind only listen. A failed POST would make them reconnect, and so hide a silent loss. */
const callerCounts = { default: 4, polling: 2 };

/** The time for which this process has waited for a CPU so far. */
const starvation_ms = () => Number(readFileSync('/proc/self/schedstat', 'latin1').split(' ')[1]) / 1e6;

export class Workload {
  residents = [];
  #callers = [];
  #pending = [];
  #timer;

  constructor(trial) { Object.assign(this, { trial, history: trial.history }); }

  /** Connects clients until the balancer has given each slot `count` of them. With `hasFeed`, one of them reads the feed. */
  async addResidents(kind, count, hasFeed) {
    const placed = [];
    for (let network = 1; placed.length < count * slots.length; network += slots.length) {
      assert.ok(network < 250, 'the balancer gives a member no clients');
      for (const client of slots.map((slot) => new Client(this.trial, kind, network + slot))) {
        const slot = await waitFor(() => this.trial.balancer.slotOf(client.id), 'a handshake');
        const rank = placed.filter(({ record }) => record.slot === slot).length;
        if (rank === count) {
          client.close();
          continue;
        }
        client.record.slot = slot;
        client.stayIn(hasFeed && rank === 0 && slot !== slots[0] ? [hall, feedRoom] : [hall]);
        placed.push(client);
        if (rank < callerCounts[kind] && slot !== victim.slot) this.#callers.push(client);
      }
    }
    this.residents.push(...placed);
  }

  /** Records a call by a `client` or to a `member`, and returns whether it has succeeded. */
  #measure(kind, caller, action) {
    const [at, before_ms] = [performance.now(), starvation_ms()];
    const outcome = within(deadline_ms, action(), kind).then(() => undefined, ({ message }) => message).then((failure) => {
      const [wait_ms, starved_ms] = [performance.now() - at, starvation_ms() - before_ms];
      this.history.calls.push({ kind, ...caller, at, wait_ms, starved_ms, failure });
      return failure === undefined;
    });
    this.#pending.push(outcome);
    return outcome;
  }

  async #visit(round) {
    const { network } = this.residents[Math.floor(round / 2) % this.residents.length];
    const client = new Client(this.trial, clientKinds[round % 2], network);
    const steps =
      { connect: () => client.connected, knownJoin: () => client.join(hall), newJoin: () => client.join(`new:${round}`) };
    for (const [kind, action] of Object.entries(steps)) if (!await this.#measure(kind, { client: client.id }, action)) break;
    client.close();
  }

  #emit(member, room, id, ...args) {
    const at = performance.now();
    return this.#measure('emit', { member: member.name }, async () => {
      await member.call('emit', { to: [room], event: 'numbered', args: [id, ...args] });
      this.history.events.push({ id, room, at });
    });
  }

  #inspect() {
    const { members, healthy, subject } = this.trial;
    for (const member of healthy) {
      this.#measure('fetchSockets', { member: member.name }, () => member.call('sockets', { to: [hall] }));
    }
    this.#measure('oneServer', { member: healthy[0].name }, () => this.trial.assertOneServer(healthy[0]));
    for (const member of subject.usesRedis ? [] : members) {
      for (const route of ['readyz', 'healthz']) this.#measure(route, { member: member.name }, () => member.probe(`/${route}`));
    }
  }

  start() {
    let round = 0;
    this.#timer = setInterval(() => {
      const { healthy } = this.trial;
      this.#emit(healthy[round % healthy.length], hall, `round ${round}`);
      for (const client of this.#callers.filter((_, i) => i % 2 === round % 2)) {
        this.#measure('ack', { client: client.id }, () => client.echo());
      }
      this.#pending.push(this.#visit(round));
      if (round++ % 2 === 0) this.#inspect();
    }, round_ms);
  }

  /** Lets `member` emit 2 MB a second. Backend mode has no timers, so a caller that awaits each answer emits there. */
  async feed(member, duration_ms) {
    // That caller needs larger events to reach the rate on a busy machine.
    const interval_ms = this.trial.subject.isNative ? 250 : 25;
    const [size_bytes, start] = [2000 * interval_ms, performance.now()];
    const count = duration_ms / interval_ms;
    const events = Array.from({ length: count }, (_, i) => ({ id: `feed ${i}`, room: feedRoom, at: start + i * interval_ms }));
    if (!this.trial.subject.isNative) {
      this.history.events.push(...events);
      await member.call('feed', { count, interval_ms, size_bytes });
      await sleep(duration_ms);
      return;
    }
    for (const { id, at } of events) {
      if (performance.now() > start + duration_ms) break;
      await sleep(Math.max(0, at - performance.now()));
      await this.#emit(member, feedRoom, id, 'x'.repeat(size_bytes));
    }
  }

  async finish() {
    clearInterval(this.#timer);
    const haveArrived = () => deliveriesOf(this.history).every(({ wait_ms }) => wait_ms !== undefined);
    await Promise.all(this.#pending);
    // The judge counts the events that are still missing then.
    await poll(haveArrived, 'the last events', { patience_ms: deadline_ms, pause_ms: 250 }).catch(() => {});
    for (const client of this.residents) client.close();
    await this.trial.balancer.flushLog();
    // An aborted handshake is logged a moment later. A client for which no server was tried counts as a healthy member's.
    const identifyAll = () =>
      this.history.clients.map((record, id) => record.slot ??= this.trial.balancer.slotOf(id)).every(Boolean);
    await poll(identifyAll, 'the last handshakes', { patience_ms: deadline_ms, pause_ms: 250 }).catch(() => {});
  }
}
