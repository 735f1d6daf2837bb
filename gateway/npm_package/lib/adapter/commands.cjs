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
  /** @type {(number | string)[]} the socket and the room of each change that is newer than `#ownChanges` */
  #listedChanges = [];
  /** @type {Map<string, number>} the count of the latest change of each socket and room, oldest first */
  #ownChanges = new Map();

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
    for (let i = 0; i < changes.length; i += 2) {
      const key = `${changes[i]} ${changes[i + 1]}`;
      this.#ownChanges.delete(key);
      this.#ownChanges.set(key, this.changeCount + 1 - (changes.length - i) / 2);
    }
    changes.length = 0;
  }

  /** @type {(socket: number, room: string, changeCount: number) => boolean} */
  #hasChangedSince(socket, room, changeCount) {
    if (changeCount >= this.changeCount) return false;
    this.#indexChanges();
    return (this.#ownChanges.get(`${socket} ${room}`) ?? 0) > changeCount;
  }

  /** @param {number} changeCount no later command has a lower count */
  forgetUpTo(changeCount) {
    this.#listedChanges.splice(0, this.#listedChanges.length - 2 * (this.changeCount - changeCount));
    for (const [key, count] of this.#ownChanges) {
      if (count > changeCount) return;
      this.#ownChanges.delete(key);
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
      const [first] = bySocket.keys();
      const orderedSockets = new Set();
      if (bySocket.size > 1) {
        const rooms = new Set(selectedRooms.map(roomOfName));
        first.adapter.apply({ rooms }, (socket) => {
          if (bySocket.has(socket)) orderedSockets.add(socket);
        });
      }
      for (const socket of bySocket.keys()) orderedSockets.add(socket);
      this.#apply(changeCount, [...orderedSockets].flatMap((socket) => bySocket.get(socket) ?? []));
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
