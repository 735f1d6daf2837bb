// Reports each change of an adapter's `rooms`, whether Socket.IO makes it or the application edits the map and its sets itself.
//
// The report comes before Socket.IO's events `join-room` and `leave-room`, so the child has a change before a listener can
// broadcast. The map gets hidden methods of its own. The sets keep their classes, and get such methods from a further
// prototype, because rooms come and go often.
'use strict';

/**
 * @typedef {(joins: boolean, room: unknown, id: string) => void} Listener
 * @typedef {{ room: unknown, listener: Listener }} Watch An application may store one set under several names.
 */

/** @type {(value: unknown) => PropertyDescriptor} */
const hidden = (value) => ({ value, configurable: true, writable: true });

/** Its constructor returns the argument, so that a subclass adds its private fields to an existing object. */
class Adopter {
  /** @param {object} target */
  constructor(target) {
    return target;
  }
}

class Watched extends Adopter {
  /** @type {Watch[]} */
  #watches = [];

  /** @type {(members: any, watch: Watch) => void} */
  static begin(members, watch) {
    if (!(#watches in members)) {
      new Watched(Object.setPrototypeOf(members, prototypes.getOrInsertComputed(Object.getPrototypeOf(members), withMethods)));
    }
    members.#watches = [...members.#watches, watch];
  }

  /** @type {(members: any, room: unknown, listener: Listener) => boolean} returns false if the set has never been watched */
  static end(members, room, listener) {
    if (!(members instanceof Set && #watches in members)) return false;
    members.#watches = members.#watches.filter((watch) => watch.listener !== listener || !Object.is(watch.room, room));
    return true;
  }

  /** @type {(members: any, joins: boolean, id: string) => void} */
  static report(members, joins, id) {
    if (#watches in members) for (const { room, listener } of members.#watches) listener(joins, room, id);
  }
}

/** @type {ThisType<Set<string>> & Record<string, Function>} */
const setMethods = {
  /** @param {string} id */
  add(id) {
    const { size } = this;
    if (Set.prototype.add.call(this, id).size > size) Watched.report(this, true, id);
    return this;
  },
  /** @param {string} id */
  delete(id) {
    const wasMember = Set.prototype.delete.call(this, id);
    if (wasMember) Watched.report(this, false, id);
    return wasMember;
  },
  clear() {
    for (const id of this) this.delete(id);
  },
};
const setProperties = Object.fromEntries(Object.entries(setMethods).map(([name, method]) => [name, hidden(method)]));
/** @type {WeakMap<object, object>} the prototypes of watched sets, by their former prototypes */
const prototypes = new WeakMap();
/** @type {(prototype: object) => object} */
const withMethods = (prototype) => Object.create(prototype, setProperties);

/**
 * @param {Map<unknown, any>} rooms
 * @param {Listener} listener
 */
function watchRooms(rooms, listener) {
  /** @type {(room: unknown, members: any) => void} */
  const begin = (room, members) => {
    if (!(members instanceof Set)) return;
    Watched.begin(members, { room, listener });
    for (const id of members) listener(true, room, id);
  };
  /** @type {(room: unknown) => void} */
  const end = (room) => {
    const members = rooms.get(room);
    if (Watched.end(members, room, listener)) for (const id of members) listener(false, room, id);
  };
  for (const [room, members] of rooms) begin(room, members);
  Object.defineProperties(rooms, {
    set: hidden((/** @type {unknown} */ room, /** @type {unknown} */ members) => {
      if (rooms.get(room) !== members) {
        end(room);
        begin(room, members);
      }
      return Map.prototype.set.call(rooms, room, members);
    }),
    delete: hidden((/** @type {unknown} */ room) => {
      end(room);
      return Map.prototype.delete.call(rooms, room);
    }),
    clear: hidden(() => [...rooms.keys()].forEach((room) => rooms.delete(room))),
  });
}

module.exports = { watchRooms };
