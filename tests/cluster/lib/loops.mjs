// The traffic of the tests that roll a cluster in backend mode.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../lib/launcher.mjs';

const pace_ms = 20;

/** Repeats named steps side by side, until `stop` or the first failure. */
export class Loops {
  #rounds = new Map();
  #loops = [];
  #runs = true;
  #failure;

  /** The loops are abandoned when the stage ends. */
  constructor(stage) {
    stage.after(() => { this.#runs = false; });
  }

  get runs() { return this.#runs; }

  /** How many rounds all steps together have completed. */
  get rounds() { return [...this.#rounds.values()].reduce((sum, rounds) => sum + rounds, 0); }

  repeat(name, step) {
    this.#rounds.set(name, 0);
    const loop = async () => {
      for (let round = 0; this.#runs; round++) {
        await step(round);
        this.#rounds.set(name, round + 1);
        await sleep(pace_ms);
      }
    };
    this.#loops.push(loop().catch((error) => { this.#failure ??= error; }));
    return this;
  }

  /** Waits until each step has run so many more times. */
  async advances(count) {
    for (const [name, before] of [...this.#rounds]) {
      await until(() => this.#failure || this.#rounds.get(name) >= before + count, `${count} rounds of ${name}`);
    }
    assert.ifError(this.#failure);
  }

  async stop() {
    this.#runs = false;
    await Promise.all(this.#loops);
    assert.ifError(this.#failure);
  }
}
