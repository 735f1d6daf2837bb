// Remembers the recent commands of the cluster (`socketsJoin`, `socketsLeave` and `disconnectSockets`), so that a socket which
// moves between workers misses none. Pure: time is an argument.
//
// Each worker hears of each command, but not at the same moment. So the old worker gives the socket a *receipt*, which lists the
// commands for its rooms that it has had. The holder applies the others from its own log. A command of a Redis emitter has no id,
// so commands are compared by their content, and equal ones by their age.
//
// Each of three spans is half of the one before, so that no command is near the edge of two: the log, the part of it that a
// receipt lists, and the part in which the holder looks for missed commands.
//
// Limits: the log has the commands of `keptMs`, up to `bytesMax`. A client is closed if its move outlasts them.
'use strict';
const { commandKinds } = require('../../child/messages.cjs');

/**
 * @typedef {{ selection: import('../../child/to_child.cjs').SocketSelection, kind: number, rooms: string[] }} Command
 * @typedef {Command & { text: string, at: number, number: number, cause?: object }} Entry
 * @typedef {object} Receipt Its ages and its span count back from the end of the old socket.
 * @property {string} nsp
 * @property {string[]} rooms
 * @property {number} spanMs
 * @property {[text: string, ageMs: number][]} commands
 */

/** Keeps a slow move from missing commands. It is twice the time that a move may take. */
const keptMs = 120_000;
/** Keeps a storm of commands from filling the memory. */
const bytesMax = 16 << 20;
/** Keeps many small commands within `bytesMax`. It estimates the memory of an entry, and of each room that it selects. */
const entryBytes = 512;

/** @type {(entry: Entry) => number} */
const sizeOf = ({ text, selection }) => 2 * text.length + entryBytes * (1 + selection.rooms.length);
/** @type {(nsp: string, rooms: string[]) => string[]} The name of a namespace has no line break. */
const placesOf = (nsp, rooms) => (rooms.length > 0 ? rooms.map((room) => `${nsp}\n${room}`) : [nsp]);

/** @type {(command: Command, joinedRooms: Set<string>) => boolean} */
function selects({ selection: { rooms, except } }, joinedRooms) {
  const isJoined = (/** @type {string} */ room) => joinedRooms.has(room);
  return (rooms.length === 0 || rooms.some(isJoined)) && !except.some(isJoined);
}

/**
 * Each listed command cancels an equal entry, from the oldest on. An entry near or before the beginning of the receipt
 * may have no partner there, so it is skipped if the next is nearer in time.
 * @type {(entries: Entry[], receipt: Receipt, endedAt: number) => Entry[]}
 */
function withoutListed(entries, { commands, spanMs }, endedAt) {
  const unlisted = new Set(entries.filter(({ at }) => at >= endedAt - spanMs / 2));
  const byText = Map.groupBy(entries.toReversed(), ({ text }) => text);
  for (const [text, ageMs] of commands) {
    const equals = byText.get(text) ?? [];
    const distanceAt = (/** @type {number} */ index) => Math.abs((equals.at(index)?.at ?? Infinity) - (endedAt - ageMs));
    while (distanceAt(-2) < distanceAt(-1) && equals[equals.length - 1].at < endedAt - 0.75 * spanMs) equals.pop();
    unlisted.delete(/** @type {Entry} */ (equals.pop()));
  }
  return [...unlisted];
}

class CommandLog {
  /** The number of the latest entry. */
  count = 0;
  /** @type {Map<number, Entry>} by number */
  #entries = new Map();
  /** @type {Map<string, Set<Entry>>} by the results of `placesOf` */
  #byPlace = new Map();
  /** @type {Entry | undefined} the command that may not have reached this worker's sockets yet */
  #unapplied;
  #sizeBytes = 0;
  #completeSince;
  #joinedAt = -Infinity;

  /** @param {number} now */
  constructor(now) {
    this.#completeSince = now;
  }

  /**
   * Adds a command that this worker's sockets get at once.
   * @type {(command: Command, now: number, cause?: object) => Entry} Only this worker's commands have a cause (causes.cjs).
   */
  add({ selection, kind, rooms }, now, cause) {
    const text = JSON.stringify([kind, ...[selection.rooms, selection.except, rooms].map((names) => names.toSorted())]);
    const entry = { selection, kind, rooms, text, at: now, number: ++this.count, cause };
    this.#entries.set(entry.number, entry);
    this.#sizeBytes += sizeOf(entry);
    for (const place of placesOf(selection.nsp, selection.rooms)) this.#byPlace.getOrInsert(place, new Set()).add(entry);
    this.expire(now);
    return entry;
  }

  /** @type {(command: Command, now: number) => void} adds a command that this worker's sockets get before `end` */
  begin(command, now) {
    this.#unapplied = this.add(command, now);
  }

  end() {
    this.#unapplied = undefined;
  }

  /** @param {number} time */
  hasAllSince(time) {
    return this.#completeSince < time || this.#entries.size === this.count;
  }

  /** @param {number} now Until then, this worker has not heard the others. */
  onJoin(now) {
    this.#joinedAt = now;
  }

  /** @param {number} now */
  expire(now) {
    for (let entry; (entry = this.#entries.get(this.count - this.#entries.size + 1));) {
      if (entry.at > now - keptMs && (this.#sizeBytes <= bytesMax || this.#entries.size === 1)) return;
      this.#entries.delete(entry.number);
      this.#sizeBytes -= sizeOf(entry);
      this.#completeSince = entry.at;
      for (const place of placesOf(entry.selection.nsp, entry.selection.rooms)) {
        this.#byPlace.get(place)?.delete(entry);
        if (!this.#byPlace.get(place)?.size) this.#byPlace.delete(place);
      }
    }
  }

  /** @type {(nsp: string, rooms: string[]) => Entry[]} the entries for these rooms and for those that they join, oldest first */
  #find(nsp, rooms) {
    if (this.#entries.size === 0) return [];
    const [places, entries] = [new Set([nsp, ...placesOf(nsp, rooms)]), new Set()];
    for (const place of places) {
      for (const entry of this.#byPlace.get(place) ?? []) {
        entries.add(entry);
        if (entry.kind === commandKinds.join) for (const joinedPlace of placesOf(nsp, entry.rooms)) places.add(joinedPlace);
      }
    }
    return [...entries].sort((a, b) => a.number - b.number);
  }

  /**
   * Call it when a socket ends. The result makes the receipt later, and adds the commands that have the given cause.
   * @type {(nsp: string, rooms: string[], now: number) => (cause?: object) => Receipt}
   */
  beginReceipt(nsp, rooms, now) {
    const [count, unapplied] = [this.count, this.#unapplied];
    const spanMs = Math.min(keptMs, now - this.#completeSince, now - this.#joinedAt) / 2;
    return (cause) => {
      const entries = this.#find(nsp, rooms).filter((entry) => entry.at >= now - spanMs && entry !== unapplied
        && !entry.selection.isLocal && (entry.number <= count || (cause && entry.cause === cause)));
      return { nsp, rooms, spanMs, commands: entries.map(({ text, at }) => [text, now - at]) };
    };
  }

  /**
   * Returns the commands that have selected a socket since its receipt, oldest first, except those that have the given cause.
   * @type {(receipt: Receipt, endedAt: number, cause?: object) => Entry[]}
   */
  missed(receipt, endedAt, cause) {
    const rooms = new Set(receipt.rooms);
    const entries = this.#find(receipt.nsp, receipt.rooms)
      .filter((entry) => (!cause || entry.cause !== cause) && (!entry.selection.isLocal || entry.at >= endedAt));
    const commands = receipt.commands.filter(([, ageMs]) => endedAt - ageMs >= this.#completeSince);
    return withoutListed(entries, { ...receipt, commands }, endedAt).filter((entry) => {
      if (!selects(entry, rooms)) return false;
      for (const room of entry.rooms) rooms[entry.kind === commandKinds.join ? 'add' : 'delete'](room);
      return true;
    });
  }
}

exports.CommandLog = CommandLog;
