// Applies the commands of other nodes to this process's sockets, one socket after the other as Socket.IO does.
//
// The child has already applied the commands, and the application may have changed the same room meanwhile. The order in the
// child counts. So both sides count the application's changes, and a change that the command has not seen yet wins.
//
// Limits: a change is remembered until the child's next `alive`, or until a round trip has confirmed it. Changes are only listed
// until a command needs them, or until there are `listedMax`, because an index costs more than the change itself.
'use strict';
const { guard } = require('../base/faults.cjs');
const { commandKinds } = require('../child/messages.cjs');
const { nameOfRoom, roomOfName } = require('../base/values.cjs');

/** @typedef {{ socket: number, kind: number, room: string }} Change */

const changesPerConfirmation = 1 << 12;
const listedMax = 1 << 16;

class Commands {
  /** While a command waits or runs, the child's rooms are ahead of those of the application. */
  unappliedCount = 0;
  #mirrors;
  changeCount = 0;
  /** @type {any[]} the socket and the room of each change that is newer than `#ownChanges` */
  #listedChanges = [];
  /** @type {Map<string, { count: number, sockets: Map<number, number> }>} the counts of the latest changes, oldest first */
  #ownChanges = new Map();
  #forgottenCount = 0;

  /** @param {Map<number, import('./mirror.cjs').Mirror>} mirrors */
  constructor(mirrors) {
    this.#mirrors = mirrors;
  }

  /** @type {(socket: number, room: string) => boolean} returns true if it is time to confirm the changes */
  noteOwnChange(socket, room) {
    this.changeCount++;
    if (this.#listedChanges.push(socket, room) > 2 * listedMax) this.#indexChanges();
    return this.changeCount % changesPerConfirmation === 0;
  }

  #indexChanges() {
    const changes = this.#listedChanges;
    for (let i = 0; i < changes.length;) {
      const room = changes[i + 1];
      const entry = this.#ownChanges.get(room) ?? { count: 0, sockets: new Map() };
      this.#ownChanges.delete(room);
      this.#ownChanges.set(room, entry);
      for (const [socket, count] of entry.sockets) {
        if (count > this.#forgottenCount) break;
        entry.sockets.delete(socket);
      }
      for (; changes[i + 1] === room; i += 2) {
        entry.count = this.changeCount + 1 - (changes.length - i) / 2;
        entry.sockets.delete(changes[i]);
        entry.sockets.set(changes[i], entry.count);
      }
    }
    changes.length = 0;
  }

  /** @type {(socket: number, room: string, changeCount: number) => boolean} */
  #hasChangedSince(socket, room, changeCount) {
    if (changeCount >= this.changeCount) return false;
    if (this.#listedChanges.length > 0) this.#indexChanges();
    return (this.#ownChanges.get(room)?.sockets.get(socket) ?? 0) > changeCount;
  }

  /** @param {number} changeCount no later command has a lower count */
  forgetUpTo(changeCount) {
    this.#listedChanges.splice(0, this.#listedChanges.length - 2 * (this.changeCount - changeCount));
    this.#forgottenCount = changeCount;
    for (const [room, { count }] of this.#ownChanges) {
      if (count > changeCount) return;
      this.#ownChanges.delete(room);
    }
  }

  /** @param {() => void} apply */
  #counted(apply) {
    this.unappliedCount++;
    return () => {
      try {
        apply();
      } finally {
        this.unappliedCount--;
      }
    };
  }

  /** @type {(changeCount: number, selectedRooms: string[], changes: Change[]) => () => void} */
  prepare(changeCount, selectedRooms, changes) {
    return this.#counted(() => {
      /** @type {Map<import('../base/internals.cjs').Socket, Change[]>} */
      const bySocket = new Map();
      for (const change of changes) {
        const socket = this.#mirrors.get(change.socket)?.socket;
        if (socket) bySocket.getOrInsert(socket, []).push(change);
      }
      /** @type {Change[]} */
      const orderedChanges = [];
      /** @param {import('../base/internals.cjs').Socket} socket */
      const take = (socket) => {
        for (const change of bySocket.get(socket) ?? []) orderedChanges.push(change);
        bySocket.delete(socket);
      };
      const [first] = bySocket.keys();
      if (bySocket.size > 1) first.adapter.apply({ rooms: new Set(selectedRooms.map(roomOfName)) }, take);
      bySocket.keys().forEach(take);
      this.#apply(changeCount, orderedChanges);
    });
  }

  /** @type {(socket: number, changeCount: number, rooms: string[]) => () => void} */
  prepareRooms(socket, changeCount, rooms) {
    return this.#counted(() => {
      const addedRooms = new Set(rooms);
      const leftRooms = [...this.#mirrors.get(socket)?.socket.rooms ?? []].map(nameOfRoom)
        .filter((room) => !addedRooms.delete(room));
      this.#apply(changeCount, [...leftRooms.map((room) => ({ socket, kind: commandKinds.leave, room })),
        ...[...addedRooms].map((room) => ({ socket, kind: commandKinds.join, room }))]);
    });
  }

  /** @type {(changeCount: number, changes: Change[]) => void} */
  #apply(changeCount, changes) {
    this.forgetUpTo(changeCount);
    for (const { socket, kind, room } of changes) {
      const mirror = this.#mirrors.get(socket);
      const isOverridden = this.#hasChangedSince(socket, room, changeCount);
      try {
        if (kind >= commandKinds.disconnect) mirror?.socket.disconnect(kind === commandKinds.disconnectAndClose);
        else if (mirror && !isOverridden) guard(mirror.socket.conn, () => mirror.follow(kind === commandKinds.join, room));
      } catch (error) {
        // The other sockets must still lose their access.
        process.nextTick(() => {
          throw error;
        });
      }
    }
  }
}

exports.Commands = Commands;
