// The players that use games_app.cjs while the faults happen.
import { setTimeout as sleep } from 'node:timers/promises';
import { slowness, waitFor } from '../../lib/wait.mjs';
import { Player } from './player.mjs';

const socketEntrances = ['query', 'auth', 'event'];
const pace_ms = 500 * slowness;

export class AffinityWorkload {
  /** The boots that get players. The values are unused. */
  callers = new Map();
  /** All slots play these games. */
  sharedKeys = [];
  #trial;
  #watchers = [];
  #loops = [];
  #runs = false;

  constructor(trial) { this.#trial = trial; }

  #playerAt(boot, entrances) {
    const { history, random } = this.#trial;
    return new Player(history, boot, random.pick(entrances), random.pick(['websocket', 'websocket', 'polling']));
  }

  attach(boot) {
    this.callers.set(boot);
    if (this.#runs) this.#load(boot);
  }

  detach(boot) { this.callers.delete(boot); }

  /** Each fault meets plays that are under way. */
  faultBegins() {
    const boots = this.#runs ? this.#trial.living.filter(({ serves }) => serves) : [];
    for (const boot of boots) this.#loops.push(...this.sharedKeys.map((key) => this.#playerAt(boot, ['http']).play(key)));
  }

  async #repeat(boot, step) {
    while (this.#runs && this.callers.has(boot)) {
      if (!boot.paused) await step();
      await sleep(pace_ms - performance.now() % pace_ms + 1);
    }
  }

  #load(boot) {
    const { random } = this.#trial;
    const keepPlaying = (player, nextKey) =>
      this.#loops.push(this.#repeat(boot, () => player.play(nextKey(), random.between(1, 3))).then(() => player.close()));
    for (const key of this.sharedKeys) keepPlaying(this.#playerAt(boot, ['http', ...socketEntrances]), () => key);
    keepPlaying(this.#playerAt(boot, ['event']), () => random.pick(this.sharedKeys));
    // All slots wake together and derive the key from the time, so they race for each new key.
    this.#loops.push(this.#repeat(boot, () => {
      const player = this.#playerAt(boot, ['http', ...socketEntrances]);
      this.#loops.push(player.play(`new${Math.floor(performance.now() / pace_ms)}`).then(() => player.close()));
      this.#loops.push(this.#playerAt(boot, ['claim', 'make', 'event']).create(`made${Math.floor(performance.now() / pace_ms)}`));
    }));
  }

  /** Chooses two keys of each worker. Keys of earlier rounds come first, so that a game meets many faults. */
  async chooseKeys() {
    const { history, living } = this.#trial;
    this.sharedKeys = [];
    for (const boot of living) {
      this.sharedKeys.push(...await waitFor(async () => {
        const { stored } = await this.#trial.ask(boot, '/keys');
        if (stored.length >= 2) return stored.slice(0, 2);
        await this.#playerAt(boot, ['http']).play(`shared${history.plays.length}`);
      }, `two keys at ${boot.id}`));
    }
  }

  /** Gives each boot a watcher for each shared key. A watcher plays once and then only listens, so the server must close it. */
  watch(boots) {
    return Promise.all(boots.flatMap((boot) => this.sharedKeys.map((key) => {
      const watcher = this.#playerAt(boot, socketEntrances);
      this.#watchers.push(watcher);
      return waitFor(() => watcher.play(key), `a watcher of ${key} at ${boot.id}`);
    })));
  }

  start() {
    this.#runs = true;
    for (const boot of this.callers.keys()) this.#load(boot);
  }

  async stop() {
    this.#runs = false;
    await Promise.all(this.#loops.splice(0));
  }

  close() { for (const watcher of this.#watchers.splice(0)) watcher.close(); }
}
