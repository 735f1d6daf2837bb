// Keeps two states apart that have the same key on two workers, as when a server draws the code of a live game. Both usually
// have a room of that name, so nothing for that room may leave the loser until its `disconnect` handlers have ended.
//
// The child knows of a loss first, and confines the broadcasts and commands until the key is released; see `names_lost_key` in
// gateway/program/npm_child/app_affinity.hpp. It cannot read the messages between applications, so these are confined here.
'use strict';
const { setImmediate: nextTurn } = require('node:timers/promises');
const { namespacesOf } = require('../../base/internals.cjs');
const { commandKinds, reasons } = require('../../child/messages.cjs');
const { receiversOf } = require('../../adapter/adapter.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { whenHandled } = require('./moves.cjs');
const { within } = require('../keys/waits.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../engine/connection.cjs').Connection} Connection
 * @typedef {import('../../adapter/adapter.cjs').Selection & { namespace: string }} Audience The receivers of a packet.
 */

/** Keeps a handler that hangs from cutting this worker off from the winner's room for ever. */
const handlerWaitMs = 10_000;

class Collisions {
  /** @type {Map<string, number>} for each lost key, the number of its losses whose handlers still run */
  #lossCounts = new Map();
  #affinity;

  /** @param {import('../affinity.cjs').Affinity} affinity */
  constructor(affinity) {
    this.#affinity = affinity;
  }

  /** @type {(rooms: Iterable<unknown>) => boolean} true if a message for these rooms must not go to other workers */
  confines(rooms) {
    return [...rooms].filter((room) => typeof room === 'string' || typeof room === 'number').map(String)
      .some((name) => this.#lossCounts.has(name) || this.#affinity.keys.held.get(name)?.isUnconfirmed);
  }

  /**
   * Keeps a refused key from the receivers of its event. Later events may name the key too, so the child closes these clients
   * before it reads on, and none of them recovers its session. Their handlers run in a later turn.
   * @type {(conns: Connection[], audience?: Audience) => void}
   */
  cutOff(conns, audience) {
    const reason = reasons.indexOf('transport close');
    for (const { child: { link }, mirrors, number } of conns) {
      link.ahead(() => {
        for (const mirror of mirrors) link.toChild.detach(mirror.number, reason);
        link.toChild.close(number, reason);
      });
    }
    const { child } = this.#affinity.workers;
    if (!audience || !child?.hasRecovery) return;
    // The child applies a local command only to the sessions that are away.
    const sessions = receiversOf(this.#affinity.nameOf(audience.namespace), audience, true);
    child.link.toChild.command(sessions, commandKinds.disconnect, []);
  }

  /** @param {string} key */
  #routesInRoom(key) {
    const rooms = String(Number(key)) === key ? [key, Number(key)] : [key];
    return [...namespacesOf(this.#affinity.io).values()].flatMap(({ adapter, sockets }) =>
      rooms.flatMap((room) => [...adapter.rooms.get(room) ?? []]).flatMap((id) => {
        const socket = sockets.get(id);
        return socket?.conn.routeOf(socket) ?? [];
      }));
  }

  /**
   * Closes the clients of a used key that is lost, and tells the application. The sockets in its room are closed even if they
   * have never named the key, because they would get the winner's events.
   * @param {import('../keys/keys.cjs').HeldKey} entry
   * @returns {Promise<boolean>} resolves when the handlers have ended; to false if those of another loss of the key still run
   */
  async evict({ key, members }) {
    const clients = [...new Set([...members, ...this.#routesInRoom(key)])];
    const handlers = clients.flatMap(({ socket }) =>
      (socket ? [whenHandled(socket, 'disconnecting'), whenHandled(socket, 'disconnect')] : []));
    this.#lossCounts.set(key, (this.#lossCounts.get(key) ?? 0) + 1);
    for (const client of clients) callApplication(() => client.close());
    this.#affinity.emitLoss(key);
    if (!await within(Promise.all([...handlers, nextTurn()]), handlerWaitMs)) {
      warnOnce('limit_reached', `limit reached: the disconnect handlers of a lost key take over ${handlerWaitMs / 1000} s, `
        + "so their further broadcasts reach the other holder's clients");
    }
    const count = Number(this.#lossCounts.get(key)) - 1;
    if (count > 0) this.#lossCounts.set(key, count);
    else this.#lossCounts.delete(key);
    return count === 0;
  }
}

exports.Collisions = Collisions;
