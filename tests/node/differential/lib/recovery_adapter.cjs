// Socket.IO's adapter for recovery, with one documented difference of gossamer: a command also applies to the clients that are
// away. A disconnect, or a leave that takes a room, ends such a session. A join gives it the room's later events.
'use strict';
const { SessionAwareAdapter } = require('./internals.cjs');

const matches = (rooms, selection) => (selection.rooms.size === 0 || rooms.some((room) => selection.rooms.has(room)))
  && !rooms.some((room) => selection.except?.has(room));

class RecoveryAdapter extends SessionAwareAdapter {
  #awaySessions(selection) {
    return [...this.sessions.values()].filter(({ sid, rooms }) => !this.nsp.sockets.has(sid) && matches(rooms, selection));
  }

  addSockets(selection, rooms) {
    for (const session of this.#awaySessions(selection)) {
      for (const room of rooms) {
        if (session.rooms.includes(room)) continue;
        session.rooms.push(room);
        (session.joinIndexes ??= new Map()).set(room, this.packets.length);
      }
    }
    super.addSockets(selection, rooms);
  }

  delSockets(selection, rooms) {
    const losers = this.#awaySessions(selection).filter((session) => rooms.some((room) => session.rooms.includes(room)));
    for (const { pid } of losers) this.sessions.delete(pid);
    super.delSockets(selection, rooms);
  }

  disconnectSockets(selection, closes) {
    for (const { pid } of this.#awaySessions(selection)) this.sessions.delete(pid);
    super.disconnectSockets(selection, closes);
  }

  restoreSession(pid, offset) {
    const restored = super.restoreSession(pid, offset);
    const { rooms, joinIndexes } = this.sessions.get(pid) ?? {};
    if (!restored || !joinIndexes) return restored;
    const offsetIndex = this.packets.findIndex(({ id }) => id === offset);
    const roomsAt = (index) => rooms.filter((room) => index >= (joinIndexes.get(room) ?? 0));
    const missedPackets = this.packets.filter(({ opts }, index) => index > offsetIndex && matches(roomsAt(index), opts))
      .map(({ data }) => data);
    return Promise.resolve({ ...this.sessions.get(pid), missedPackets });
  }
}

module.exports = { RecoveryAdapter };
