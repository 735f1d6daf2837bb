// What a client does to read rooms with history: it keeps its positions, and writes what it gets into the trial's history.

export class Reader {
  #positions = new Map();
  #streams = new Map();

  constructor({ history, socket, user }, rooms) {
    Object.assign(this, { socket, rooms });
    for (const room of rooms) this.#streams.set(room, { user, room, got: [] });
    history.streams.push(...this.#streams.values());
    socket.on('entry', (id, { room, position }) => this.#got(room, { id, position }));
    socket.on('gossamer:reset', ({ room, position }) => this.#got(room, { isReset: true, position }));
  }

  #got(room, item) {
    this.#positions.set(room, item.position);
    this.#streams.get(room).got.push({ ...item, at: performance.now() });
  }

  /** The start for each room, as `auth.history` takes it. */
  get starts() {
    const startOf = (since) => (since ? { since } : { last: 3 });
    return Object.fromEntries(this.rooms.map((room) => [room, startOf(this.#positions.get(room))]));
  }

  get hasPositions() { return this.#positions.size === this.rooms.length; }

  join(connection) {
    for (const [room, start] of Object.entries(this.starts)) {
      this.socket.emit('gossamer:join', room, start, ({ position }) => {
        connection.joinedAt = performance.now();
        if (position) this.#positions.set(room, position);
      });
    }
  }
}
