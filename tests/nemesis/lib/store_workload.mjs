// The load of a trial with a store: publishes, replacements, reads, changes of documents, and revocations.
import { releases } from '../../clients/lib/deps.mjs';
import { patience_ms } from '../../lib/wait.mjs';
import { tokenOf, urlOf } from './client.mjs';
import { post } from './room_logs.mjs';
import { Workload, allKeys, keys, timerMax_ms } from './workload.mjs';

/** Connects once as this user. Returns `admitted`, or else the reason. */
export function admission(boot, user) {
  const socket = releases[0].io(urlOf(boot), {
    auth: { token: tokenOf({ sub: user }) }, transports: ['websocket'], forceNew: true, reconnection: false, timeout: patience_ms,
  });
  return new Promise((resolve) => {
    socket.on('connect', () => resolve('admitted')).on('connect_error', ({ message }) => resolve(message));
    // A refused client closes its transport before it reports the refusal.
    socket.io.on('close', (reason) => setImmediate(resolve, reason));
  }).finally(() => socket.disconnect());
}

export class StoreWorkload extends Workload {
  get apps() { return ['store']; }

  /** The calls overlap, so that they keep arriving while earlier ones wait for the database. */
  load(boot) {
    const every = (pace_ms, call) => this.track(this.repeat(boot, pace_ms, () => this.track(call())));
    every(150, () => this.trial.logs.step(boot));
    every(700, () => this.#replace(boot));
    every(400, () => this.#readPage(boot));
    every(200, () => this.#change(boot, this.random.pick(keys.busy)));
    every(1500, () => this.#revoke(boot));
    every(500, () => this.#visit(boot));
  }

  /** Sends many calls of each kind, and returns when the first of some kind has ended. A fault then meets the others. */
  async burst() {
    const { random, trial: { logs } } = this;
    if (!this.anyBoot()) return;
    const kinds = [
      Array.from({ length: 6 }, () => this.#revoke(this.anyBoot(), 1)),
      logs.volley(random.shuffled([...logs.quiet, ...Array(8).fill(logs.busy).flat()])),
      allKeys.map((key) => this.#change(this.anyBoot(), key)),
    ];
    this.track(Promise.all(kinds.flat()));
    await Promise.race(random.pick(kinds));
  }

  #change(boot, key) {
    const { store } = this.callers.get(boot);
    return this.random.between(0, 3) > 0 ? store.append(key) : store.schedule(key, this.random.between(0, timerMax_ms));
  }

  /** Replaces one of the latest entries, which another node may choose too. Replacements stay, because the checker needs them. */
  async #replace(boot) {
    const { logs } = this.trial;
    const room = this.random.pick(logs.busy.slice(1));
    const originals = this.history.publishes.filter((one) => one.room === room && one.position && one.replaces === undefined);
    await logs.publish(boot, room, this.anyBoot, this.random.pick(originals.slice(-5)));
  }

  async #readPage(boot) {
    const page = { room: this.random.pick(this.trial.logs.busy), boot: boot.id, sentAt: performance.now() };
    const { entries, complete, error } = await post(boot, 'history', { room: page.room, last: 8 });
    this.history.pages.push({
      ...page, complete, error: error?.code, cause: error?.message, answeredAt: performance.now(),
      entries: entries?.map(({ args: [id], position }) => ({ id, position })),
    });
  }

  /** Revokes a new user. Further calls, each at any node, lift that and revoke again. A failure ends the series. */
  async #revoke(first, count = this.random.between(1, 3)) {
    const { revocations } = this.history;
    const user = `banned${revocations.length}`;
    for (let i = 0, boot = first; i < count && boot; i++, boot = this.anyBoot()) {
      const call = { user, lifts: i % 2 === 1, boot: boot.id, sentAt: performance.now() };
      revocations.push(call);
      const { ok, error } = await post(boot, 'revoke', { user, ...call.lifts && { until: 0 } });
      Object.assign(call, { ok, error: error?.code, answeredAt: performance.now() });
      if (!ok) return;
    }
  }

  async #visit(boot) {
    const { user } = this.random.pick(this.history.revocations.filter(({ ok }) => ok).slice(-30)) ?? {};
    if (user) this.history.visits.push({ user, boot: boot.id, sentAt: performance.now(), outcome: await admission(boot, user) });
  }
}
