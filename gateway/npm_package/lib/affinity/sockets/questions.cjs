// Brings a client's acks back to the socket that has asked for them, after that socket has moved away. A question is an event of
// the server whose ack is open, also one of another node's broadcast.
//
// Limits: this worker keeps the questions of `askersMax` sockets, and a socket takes those of `movesMax` moves along.
'use strict';
const { guard } = require('../../base/faults.cjs');
const { awaitedAckIdsOf, decodePacket, deliverAck } = require('../../base/internals.cjs');
const { mirrorOf } = require('../../adapter/mirror.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../base/internals.cjs').Socket} Socket
 * @typedef {import('../../child/fields.cjs').Frame} Frame
 * @typedef {{ worker: string, number: number, ids: Set<unknown> }} Asker An ended socket, by the number of its mirror.
 */

const askersMax = 10_000;
const movesMax = 64;

const warnOfLimit = () => warnOnce('limit_reached', 'limit reached: too many moved sockets await acks, so the oldest get none');

class Questions {
  /** @type {Map<number, { socket: Socket, childIds: number[] }>} oldest first */
  #askers = new Map();
  #workers;

  /** @param {import('../keys/workers.cjs').Workers} workers */
  constructor(workers) {
    this.#workers = workers;
    workers.handlers.set('ack', ({ number, frames }) => this.#onAck(number, frames));
    workers.handlers.set('acksEnd', ({ number }) => this.#forget(number));
  }

  // -- at the old worker --

  /**
   * Call it before the socket ends, and its result once the child has executed that end.
   * @type {(socket: Socket) => () => Asker[]}
   */
  keep(socket) {
    const number = mirrorOf(socket)?.number ?? 0;
    const entry = { socket, childIds: [] };
    if (this.#askers.set(number, entry).size > askersMax) {
      warnOfLimit();
      this.#forget(Number(this.#askers.keys().next().value));
    }
    return () => {
      const ids = new Set([...awaitedAckIdsOf(socket), ...entry.childIds]);
      if (ids.size > 0) return [{ worker: this.#workers.ownId, number, ids }];
      this.#forget(number);
      return [];
    };
  }

  /** @type {(number: number, ids: number[]) => void} */
  onAcksKept(number, ids) {
    const entry = this.#askers.get(number);
    if (entry) entry.childIds = ids;
    else this.#workers.child?.link.toChild.dropAcks(number);
  }

  /** @type {(number: number, frames: Frame[]) => void} */
  #onAck(number, frames) {
    const socket = this.#askers.get(number)?.socket;
    if (!socket) return;
    guard(socket.conn, () => {
      const packet = decodePacket(socket.server, frames);
      callApplication(() => deliverAck(socket, packet));
    });
  }

  /** @param {number} number */
  #forget(number) {
    const entry = this.#askers.get(number);
    this.#askers.delete(number);
    if (entry?.childIds.length) entry.socket.conn.child.link.toChild.dropAcks(number);
  }

  // -- where the socket is now --

  /** @type {(askers: Asker[], id: unknown, frames: Frame[]) => boolean} returns false if none of them awaits this ack */
  passBack(askers, id, frames) {
    const index = askers.findIndex(({ ids }) => ids.delete(id));
    if (index < 0) return false;
    const { worker, number, ids } = askers[index];
    this.#workers.tell(worker, { kind: 'ack', number, frames });
    if (ids.size === 0) this.dismiss(askers.splice(index, 1));
    return true;
  }

  /** @type {(askers: Asker[]) => Asker[]} returns those that a socket may take along */
  limit(askers) {
    if (askers.length > movesMax) warnOfLimit();
    this.dismiss(askers.slice(0, -movesMax));
    return askers.slice(-movesMax);
  }

  /** @param {Asker[]} askers get no more acks */
  dismiss(askers) {
    for (const { worker, number } of askers) this.#workers.tell(worker, { kind: 'acksEnd', number });
  }
}

exports.Questions = Questions;
