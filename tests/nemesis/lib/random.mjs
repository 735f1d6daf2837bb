import { createHash } from 'node:crypto';

/** Choices that depend only on the seed and on how many were made before. */
export class Random {
  #drawn = 0;

  constructor(seed) { this.seed = seed; }

  /** An integer from `least` to `most`, both included. */
  between(least, most) {
    return least + createHash('sha256').update(`${this.seed} ${this.#drawn++}`).digest().readUInt32BE() % (most - least + 1);
  }

  /** One of the items, or undefined if there is none. */
  pick(items) { return items[this.between(0, items.length - 1)]; }

  shuffled(items) {
    const rest = [...items];
    return items.map(() => rest.splice(this.between(0, rest.length - 1), 1)[0]);
  }
}
