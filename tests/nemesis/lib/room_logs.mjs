// A backend that publishes to rooms with history and reads their logs. It writes its publishes into the trial's history.
import { waitFor } from '../../lib/wait.mjs';
import { entriesMax, secret } from './boot.mjs';
import { request } from './http.mjs';

const attemptsMax = 3;
const ballast = 'x'.repeat(32 << 10);
const roomsOf = (kind, length) => Array.from({ length }, (_, i) => `log:${kind}${i}`);
const ownRoomOf = (slot) => `log:${slot}`;

/** Each call has a connection of its own, so that a shard without an owner does not hold up the others. */
export async function post(boot, route, body, headers) {
  const response = await request(boot.backend.port, `/api/v1/${route}`, {
    method: 'POST', headers: { authorization: `Bearer ${secret}`, ...headers }, body: JSON.stringify(body),
  });
  return response.status === 0 ? { error: { code: 'no_answer' } } : JSON.parse(response.body);
}

/**
 * All slots publish to the busy rooms. Each also has a room of its own, to which only one side of a partition publishes. The
 * quiet rooms get one entry as a fault begins, so no later one shows a reader what it has missed.
 */
export class RoomLogs {
  busy = roomsOf('busy', 3);
  #heavy = [];
  #count = 0;

  constructor(trial, slots, quietCount) {
    Object.assign(this, { trial, history: trial.history, random: trial.random });
    this.quiet = roomsOf('quiet', quietCount);
    this.rooms = [...this.busy, ...slots.map(ownRoomOf), ...this.quiet];
  }

  #anyBoot() { return this.random.pick(this.trial.living.filter((boot) => boot.serves)); }

  async #attempt(boot, { id, room, hasKey, replaced }) {
    const record = { id, room, hasKey, replaces: replaced?.id, boot: boot.id, sentAt: performance.now() };
    this.history.publishes.push(record);
    const headers = hasKey ? { 'idempotency-key': `entry ${id}` } : {};
    const args = this.#heavy.includes(room) ? [id, ballast] : [id];
    const body = { room, event: 'entry', args, replaces: replaced?.position };
    const { position, error } = await post(boot, 'publish', body, headers);
    Object.assign(record, { position, error: error?.code, cause: error?.message, answeredAt: performance.now() });
    return position;
  }

  /** Half of the entries have a key. These are repeated at `nextBoot()` after a failure, and some also after a success. */
  async publish(first, room, nextBoot = () => first, replaced = undefined) {
    const entry = { id: this.#count++, room, hasKey: this.random.pick([true, false]), replaced };
    let position = await this.#attempt(first, entry);
    for (let count = 1; entry.hasKey && count < attemptsMax && (!position || this.random.between(0, 3) === 0); count++) {
      const boot = nextBoot();
      if (boot?.serves) position = await this.#attempt(boot, entry);
    }
    return position;
  }

  /** One publish of the steady load. */
  step(boot) {
    if (this.random.between(0, 2) === 0) return this.publish(boot, ownRoomOf(boot.slot));
    return this.publish(boot, this.random.pick(this.busy), () => this.#anyBoot());
  }

  /** Publishes to all these rooms at once, each at any node. Returns a promise for each. */
  volley(rooms) {
    return this.#anyBoot() ? rooms.map((room) => this.publish(this.#anyBoot(), room, () => this.#anyBoot())) : [];
  }

  /** Gives each of these rooms an answered entry. */
  touch(boot, rooms = this.rooms) {
    return Promise.all(rooms.map((room) => waitFor(() => this.publish(boot, room), `a publish to ${room} at ${boot.id}`)));
  }

  /** Adds rooms without readers, each with one large entry. A node may keep their memory, and that of their transfer. */
  async addBallast(boot, bytes) {
    this.#heavy = roomsOf('heavy', bytes / ballast.length);
    this.history.growth_bytes += 3 * bytes;
    for (const room of this.#heavy) await this.touch(boot, [room]);
  }

  /** `logs` has the log of each room, or undefined if this node cannot read it. `incomplete` lists the rooms that say so. */
  async read(boot) {
    const logs = Object.fromEntries(this.rooms.map((room) => [room, undefined]));
    const incomplete = [];
    const readRoom = async (room) => {
      const { entries, complete } = await post(boot, 'history', { room, last: entriesMax });
      logs[room] = entries?.map(({ args: [id], position }) => ({ id, position }));
      if (complete === false) incomplete.push(room);
    };
    await Promise.all(this.rooms.map(readRoom));
    for (const room of this.#heavy) await readRoom(room);
    return { logs, incomplete };
  }
}
