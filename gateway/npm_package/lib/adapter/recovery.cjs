// Connection state recovery. The child stores the sessions and their events, and moves them between nodes.
//
// Limits: a session recovers only in this process if its data exceeds `dataBytesMax` or cannot be copied.
'use strict';
const { randomUUID } = require('node:crypto');
const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { guard } = require('../base/faults.cjs');
const { asFrame } = require('../child/fields.cjs');
const { ClaimBatches } = require('./claim_batches.cjs');
const { mirrorOf } = require('./mirror.cjs');
const { clamp } = require('../child/settings.cjs');
const { nameOfRoom, namesOfRooms, pack, roomOfName, unpack } = require('../base/values.cjs');
const { warn, warnOnce } = require('../base/warnings.cjs');

/**
 * @typedef {import('../engine/connection.cjs').Connection} Connection
 * @typedef {import('../affinity/sockets/socket_route.cjs').SocketRoute['repeats']} Repeats
 * @typedef {{ number: number, user: string, session: object, isForeign: boolean, repeats?: Repeats }} ClaimedSession
 *   A session is foreign if another process has saved it.
 */

/** The child replaces this last argument of an event by its offset, with leading zeros. */
const offsetMarker = 'gossamer-offs';
/** As in the child, this many sessions are kept beyond twice the most sockets that the server has had. */
const baseSessionCount = 10_000;
const dataBytesMax = 1 << 20;

class Recovery {
  /**
   * The sessions that this process has saved, by private id.
   * @type {Map<string, { data: unknown, rooms: unknown[], repeats?: Repeats, saved: string, stays: boolean,
   *   timer: NodeJS.Timeout }>}
   */
  #localSessions = new Map();
  /** Tells the sessions that this process has saved from those of other processes. */
  #saver = randomUUID();
  #peakSocketCount = 0;
  #batches = new ClaimBatches();
  /** @type {WeakMap<Connection, Map<string, { answer: Promise<ClaimedSession | undefined> }>>} by namespace and ticket */
  #openClaims = new WeakMap();

  /** @param {unknown} durationMs */
  constructor(durationMs) {
    this.durationMs = clamp(durationMs);
  }

  /**
   * @param {import('../base/internals.cjs').Server} io
   * @returns {Recovery | undefined}
   */
  static of(io) {
    const options = io.opts.connectionStateRecovery;
    if (!options) return undefined;
    const frames = [io.encoder.encode({ type: 2, nsp: '/', data: ['event', offsetMarker] })].flat();
    if (frames.some((frame) => Buffer.from(asFrame(frame)).includes(offsetMarker))) {
      return new Recovery(options.maxDisconnectionDuration);
    }
    warn('recovery_unavailable',
      'clients do not recover their sessions, because the parser compresses or encrypts the offsets of events');
    return undefined;
  }

  /**
   * @param {{ pid?: unknown, offset?: unknown }} auth
   * @returns {string} what the client has presented, for the child
   */
  ticketOf({ pid, offset }) {
    if (typeof pid !== 'string') return '';
    const digits = typeof offset === 'string' ? offset.slice(0, 100).replace(/^0+/, '') : null;
    return JSON.stringify({ pid: pid.slice(0, 100), offset: digits });
  }

  /**
   * A client repeats its CONNECT if the application calls `connect()` before the answer. Only the latest gets the session.
   * @param {Connection} conn
   * @param {string} namespace
   * @param {string} pid
   * @param {string} ticket
   * @returns {Promise<ClaimedSession | 'superseded' | undefined>}
   */
  async claim(conn, namespace, pid, ticket) {
    const openClaims = this.#openClaims.getOrInsert(conn, new Map());
    const name = `${namespace} ${ticket}`;
    const openClaim = { answer: openClaims.get(name)?.answer ?? this.#fetch(conn, namespace, pid, ticket) };
    openClaims.set(name, openClaim);
    const claim = await openClaim.answer;
    if (openClaims.get(name) !== openClaim) return 'superseded';
    openClaims.delete(name);
    if (openClaims.size === 0) this.#openClaims.delete(conn);
    return claim;
  }

  /** @type {(conn: Connection, namespace: string, pid: string, ticket: string) => Promise<ClaimedSession | undefined>} */
  #fetch(conn, namespace, pid, ticket) {
    return this.#ask(conn, namespace, ticket, (claim, number) => {
      const saved = claim.data.toString();
      const local = this.#localSessions.get(pid);
      const { id, data, saver, stays, key, keySinceUs, repeats = local?.repeats, user = '', rooms: formerRooms = [id] }
        = unpack(Buffer.from(saved, 'base64'));
      // A key that has been lost and claimed again has other state than the session has seen.
      const lacksKey = key !== undefined && conn.router?.affinity.keys.held.get(key)?.tenure.sinceUs !== keySinceUs;
      if (lacksKey || (stays && local?.saved !== saved)) {
        conn.child.link.toChild.detach(number, 0);
        return undefined;
      }
      // The child knows which rooms the session has now, but not their order.
      const names = new Set(formerRooms.includes(id) ? [id, ...claim.rooms] : claim.rooms);
      const roomsByName = new Map(local?.rooms.map((room) => [nameOfRoom(room), room]));
      const rooms = [...new Set([...formerRooms.filter((/** @type {string} */ name) => names.has(name)), ...names])]
        .map((name) => (roomsByName.has(name) ? roomsByName.get(name) : roomOfName(name)));
      const session = { sid: id, pid, rooms, data: local?.saved === saved ? local.data : data, missedPackets: [] };
      return { number, user, session, isForeign: saver !== this.#saver, repeats };
    });
  }

  /**
   * Reads the key of affinity that a saved session has used, and leaves the session to a later claim.
   * @type {(conn: Connection, namespace: string, ticket: string) => Promise<string | undefined>}
   */
  findKey(conn, namespace, ticket) {
    return this.#ask(conn, namespace, ticket, (claim, number) => {
      conn.child.link.toChild.detach(number, 0);
      return unpack(Buffer.from(claim.data.toString(), 'base64')).key;
    });
  }

  /**
   * Asks the child for a session, and returns `undefined` if there is none.
   * @template Result
   * @param {Connection} conn
   * @param {string} namespace
   * @param {string} ticket
   * @param {(claim: import('../server/child.cjs').Claim, number: number) => Result} read runs in the turn of the answer
   * @returns {Promise<Result | undefined>}
   */
  #ask(conn, namespace, ticket, read) {
    const { child, number: sessionNumber } = conn;
    /** @type {() => Promise<Result | undefined>} */
    const send = () => new Promise((resolve) => {
      const number = child.expect((/** @type {import('../server/child.cjs').Claim | undefined} */ claim) =>
        guard(conn, () => resolve(claim?.id ? read(claim, number) : undefined)));
      child.link.toChild.claim(number, sessionNumber, namespace, ticket);
    });
    return this.#batches.join(performance.now())?.then(send) ?? send();
  }

  /**
   * Saves a socket's session in the child. A client that returns to this process gets the object itself as its data, as it does
   * without gossamer.
   * @param {import('../base/internals.cjs').Socket} socket
   */
  save(socket) {
    guard(socket.conn, () => this.#save(socket));
  }

  /** @param {import('../base/internals.cjs').Socket} socket */
  #save(socket) {
    const { id, pid, data } = socket;
    if (!pid) return;
    if (socket.adapter.isWrapped) {
      return warnOnce('recovery_unavailable', 'sessions do not recover, because the application wraps the in-memory adapter');
    }
    const rooms = [...socket.rooms];
    const session = { id, saver: this.#saver, rooms: namesOfRooms(rooms), user: mirrorOf(socket)?.user };
    const route = socket.conn.routeOf(socket);
    const entry = route?.lastEntry;
    const repeats = route?.repeats.size ? new Map(route.repeats) : undefined;
    if (entry && !entry.isReleased) Object.assign(session, { key: entry.key, keySinceUs: entry.tenure.sinceUs });
    let packed;
    try {
      packed = pack({ ...session, data, ...repeats && { repeats } }, dataBytesMax);
    } catch (failure) {
      const cause = failure instanceof RangeError ? 'exceeds 1 MiB' : 'cannot be copied';
      warnOnce('recovery_local', `socket.data ${cause}, so such sessions recover only in their own process`);
    }
    const saved = (packed ?? pack({ ...session, stays: true })).toString('base64');
    // Any worker must be able to read the key, which leads the client back to this process.
    mirrorOf(socket)?.save(saved, packed !== undefined || 'key' in session);
    this.forget(pid);
    const timer = setTimeout(this.forget.bind(this, pid), this.durationMs).unref();
    this.#localSessions.set(pid, { data, rooms, repeats, saved, stays: !packed, timer });
    this.#evictSurplus(socket.conn.child.sockets.size);
  }

  /** @param {number} socketCount */
  #evictSurplus(socketCount) {
    this.#peakSocketCount = Math.max(this.#peakSocketCount, socketCount);
    if (this.#localSessions.size <= baseSessionCount + 2 * this.#peakSocketCount) return;
    const [[pid, { stays }]] = this.#localSessions;
    // Any other session still recovers, with the child's copy of its data.
    if (stays) {
      warnOnce('limit_reached',
        'limit reached: too many clients are away, so sessions whose socket.data stays in this process are lost');
    }
    this.forget(pid);
  }

  /**
   * Drops this process's copy of a session. A claim keeps the copy, because its client may be refused and try again.
   * @param {string} pid
   */
  forget(pid) {
    clearTimeout(this.#localSessions.get(pid)?.timer);
    this.#localSessions.delete(pid);
  }
}

exports.Recovery = Recovery;
exports.offsetMarker = offsetMarker;
