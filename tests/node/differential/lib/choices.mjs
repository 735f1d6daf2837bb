// Seeded choices for the generators.
import { Random } from '../../../nemesis/lib/random.mjs';

export class Choices extends Random {
  chance(percent) { return this.between(1, 100) <= percent; }

  /** From `least` to `most` results of `make`. */
  several(least, most, make) { return Array.from({ length: this.between(least, most) }, (_, index) => make(index)); }

  /** A list with the result of `make`, or an empty one. */
  maybe(percent, make) { return this.chance(percent) ? [make()] : []; }

  /** Calls one function of a list of `[weight, function]`. A weight of 0 or false excludes its function. */
  weighted(entries) { return this.pick(entries.flatMap(([weight, make]) => Array(Number(weight)).fill(make)))(); }
}
