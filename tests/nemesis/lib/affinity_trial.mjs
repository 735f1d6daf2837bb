// A trial whose slots run games_app.cjs, a Node application with rules of affinity.
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { poll } from '../../clients/lib/poll.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { strandedPlayers, unsettledKeys, untoldLosers } from '../checker/affinity.mjs';
import { AffinityWorkload } from './affinity_workload.mjs';
import { request } from './http.mjs';
import { Trial } from './trial.mjs';

/** Plans wait for this many new keys, to show that a slot goes on or refuses. */
const newKeyCount = 3;
/** A new host votes after this time. */
const seasoning_ms = 30_000;

export class AffinityTrial extends Trial {
  constructor(name, folder) {
    super(name, folder);
    this.history.hasAffinity = true;
    this.workload = new AffinityWorkload(this);
  }

  get summary() {
    const { faults, blocks, boots, plays, seats, gameChanges, creations } = this.history;
    const lists = {
      'cuts and pauses': faults, blocks, boots, connections: seats, plays, 'answered plays': plays.filter(({ game }) => game),
      'made keys': creations.filter(({ worker }) => worker),
      ...Object.fromEntries(['created', 'restored', 'lost']
        .map((kind) => [`games ${kind}`, gameChanges.filter(({ change }) => change === kind)])),
    };
    return Object.entries(lists).map(([name, list]) => `${list.length} ${name}`).join(', ');
  }

  /** The JSON answer of a route, or { status } for any status but 200. */
  async ask(boot, route) {
    const { status, body } = await request(boot.backend.port, route);
    return status === 200 ? JSON.parse(body) : { status };
  }

  /** Blocks the event loop of the slot's application while `during` runs. Its child goes on. */
  async block(slot, during) {
    const boot = this.boot(slot);
    const block = { worker: boot.record.worker, from: performance.now() };
    const file = path.join(this.folder, `block-${this.history.blocks.push(block)}`);
    this.tell(`block ${slot}`);
    writeFileSync(file, '');
    const response = request(boot.backend.port, `/block?file=${encodeURIComponent(file)}`);
    await waitFor(() => this.history.lines.some(({ text }) => text === `blocked by ${file}`), `the block of ${slot}`);
    await during().finally(() => rmSync(file));
    await response;
    block.to = performance.now();
    this.tell(`end of block ${slot}`);
  }

  /** Waits until each slot has plays that were sent from `from` on and match, for `keyCount` different keys. */
  played(slots, description, matches, { keyCount = newKeyCount, from = performance.now() } = {}) {
    const keysAt = (slot) => new Set(this.history.plays
      .filter((play) => play.sentAt > from && play.boot === this.boot(slot).id && matches(play)).map(({ key }) => key));
    return waitFor(() => slots.every((slot) => keysAt(slot).size >= keyCount), `${description} at each of ${slots}`);
  }

  /** Waits until so many hosts vote. */
  voting(hostCount) {
    const hasAll = async () => (await this.living[0].backend.metrics())('cluster_voter_up') === hostCount;
    return poll(hasAll, `${hostCount} voters`, { patience_ms: seasoning_ms + patience_ms, pause_ms: 300 });
  }

  takeNewKeys(slots) {
    return this.played(slots, 'new keys', ({ key, game }) => game && !this.workload.sharedKeys.includes(key));
  }

  playSharedKeys(slots) {
    const { sharedKeys } = this.workload;
    const matches = ({ key, game }) => game && sharedKeys.includes(key);
    return this.played(slots, 'all shared keys', matches, { keyCount: sharedKeys.length });
  }

  /** Each worker is asked for the keys that this round has used, and one worker for each earlier key. */
  async #audit(round) {
    const { plays } = this.history;
    const usedKeys = new Set(plays.filter(({ sentAt }) => sentAt > round.from).map(({ key }) => key));
    function* unsettledGames(timeline) {
      for (const rule of [unsettledKeys, untoldLosers, strandedPlayers]) yield* rule(timeline);
    }
    await this.converge(unsettledGames, async () => {
      const reads = {};
      for (const key of new Set(plays.map((play) => play.key))) {
        const boots = usedKeys.has(key) ? this.living : [this.random.pick(this.living)];
        reads[key] = await Promise.all(boots.map((boot) => this.ask(boot, `/read?key=${key}`)));
      }
      round.games = { reads, keys: await this.ofEach((boot) => this.ask(boot, '/keys')), at: performance.now() };
    });
  }

  /** A polling session lives at its holder, which learns of the end of its front only from the ping timeout. */
  async finish() {
    for (const { pollingId } of this.history.seats.filter((seat) => seat.pollingId && this.#mayHaveLostFront(seat))) {
      const route = `/socket.io/?EIO=4&transport=polling&sid=${pollingId}`;
      await request(this.living[0].backend.port, route, { method: 'POST', body: '1' });
    }
    await super.finish();
  }

  #mayHaveLostFront({ boot, from, to, closedByClient }) {
    const { endingAt } = this.history.boots.find(({ id }) => id === boot);
    return !closedByClient || endingAt !== undefined || this.history.faults.some((fault) => fault.from < to && from < fault.to);
  }

  /** Runs `faults` under load, waits until each slot can play each shared game again, and then reads all games. */
  async round(faults) {
    const { workload, history } = this;
    const round = { from: performance.now() };
    this.tell(`round ${history.rounds.push(round)}`);
    await workload.chooseKeys();
    await workload.watch(this.living);
    workload.start();
    await faults();
    await this.together();
    await this.playSharedKeys(this.living.map(({ slot }) => slot));
    await workload.stop();
    round.healedAt = performance.now();
    this.tell('healed');
    await this.#audit(round);
    workload.close();
  }
}
