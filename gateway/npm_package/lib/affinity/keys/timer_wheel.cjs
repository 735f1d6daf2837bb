// Keeps one deadline in whole seconds for each of many items, so that a second costs only as much as the items that are due.
//
// Pure: the caller advances `now`, and takes the due items.
'use strict';

/** @template {{ dueAt: number }} Item The wheel owns `dueAt`, which is Infinity while the item has no deadline. */
class TimerWheel {
  now = 0;
  /** @type {Map<number, Set<Item>>} */
  #slots = new Map();
  #oldestSecond = 0;

  /** @type {(item: Item, second: number) => void} Infinity removes the item. */
  set(item, second) {
    this.#slots.get(item.dueAt)?.delete(item);
    item.dueAt = Math.max(second, this.now);
    if (second !== Infinity) this.#slots.getOrInsertComputed(item.dueAt, () => new Set()).add(item);
  }

  /** @param {number} countMax */
  takeDue(countMax) {
    /** @type {Item[]} */
    const items = [];
    for (; ; this.#oldestSecond++) {
      for (const item of this.#slots.get(this.#oldestSecond) ?? []) {
        this.set(item, Infinity);
        if (items.push(item) === countMax) return items;
      }
      this.#slots.delete(this.#oldestSecond);
      if (this.#oldestSecond === this.now) return items;
    }
  }
}

exports.TimerWheel = TimerWheel;
