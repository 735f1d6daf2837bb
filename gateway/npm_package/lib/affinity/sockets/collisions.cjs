// Keeps two states apart that have the same key on two workers, as when a server draws the code of a live game. Both usually
// have a room of that name, so nothing for that room may leave the loser until its `disconnect` handlers have ended.
//
// The child knows of a loss first, and confines the broadcasts and commands until the key is released; see `names_lost_key` in
// gateway/program/npm_child/app_affinity.hpp. It cannot read the messages between applications, so these wait here for the vote.
// The packet that announces a key waits in the child, and is discarded if the vote is lost. Connection state
// recovery has then stored that packet too, so the sessions that it was for end.
'use strict';
const { setImmediate: nextTurn } = require('node:timers/promises');
const { namespacesOf } = require('../../base/internals.cjs');
const { commandKinds, withholdActions } = require('../../child/messages.cjs');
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
  /** @type {Promise<boolean> | undefined} the result of `mayLeave` for the last message that waits */
  #lastVerdict;
  /** @type {Map<Audience, Promise<unknown>>} the open votes of the packets that recovery has stored */
  #storedVotes = new Map();
  #affinity;

  /** @param {import('../affinity.cjs').Affinity} affinity */
  constructor(affinity) {
    this.#affinity = affinity;
  }

  /**
   * Says whether a message for these rooms may go to other workers. The promises resolve in the order of the calls, within one
   * round trip to the child.
   * @type {(rooms: Iterable<unknown>) => boolean | Promise<boolean>}
   */
  mayLeave(rooms) {
    const names = [...rooms].filter((room) => typeof room === 'string' || typeof room === 'number').map(String);
    if (names.some((name) => this.#lossCounts.has(name))) return false;
    const votes = names.flatMap((name) => this.#affinity.keys.held.get(name)?.vote ?? []);
    if (votes.length === 0 && !this.#lastVerdict) return true;
    const verdict = Promise.all([this.#lastVerdict, ...votes]).then(([, ...refusals]) => {
      if (this.#lastVerdict === verdict) this.#lastVerdict = undefined;
      return !refusals.some(Boolean);
    });
    return (this.#lastVerdict = verdict);
  }

  /** @type {(conns: Connection[], vote: Promise<unknown>) => void} keeps the clients' further packets back until then */
  withhold(conns, vote) {
    for (const conn of conns) {
      const { router, number, child: { link: { toChild } } } = conn;
      if (!router) continue;
      toChild.withhold(number, withholdActions.begin);
      const decision = vote.then((isLost) => {
        if (isLost) this.#discardWithheld(conn);
        toChild.withhold(number, withholdActions.end);
        if (isLost) router.close();
      });
      const votes = Promise.all([router.pendingVotes, decision]).then(() => {
        if (router.pendingVotes === votes) router.pendingVotes = undefined;
      });
      router.pendingVotes = votes;
    }
  }

  /**
   * Keeps a packet from the sessions that are away from this worker. Call it after `withhold`, because a close saves sessions.
   * @type {(audience: Audience, vote: Promise<unknown>) => void}
   */
  withholdFromSessions(audience, vote) {
    const { child } = this.#affinity.workers;
    if (!child?.hasRecovery) return;
    this.#storedVotes.set(audience, vote);
    vote.then((isLost) => {
      this.#storedVotes.delete(audience);
      if (!isLost) return;
      // The child applies a local command only to the sessions that are away.
      const sessions = receiversOf(this.#affinity.nameOf(audience.namespace), audience, true);
      child.link.toChild.command(sessions, commandKinds.disconnect, []);
    });
  }

  /** @param {import('../../base/internals.cjs').Socket} socket is about to get the packets that it has missed */
  onRecovery(socket) {
    const isInAny = (/** @type {Iterable<any>} */ rooms = []) => [...rooms].some((room) => socket.rooms.has(room));
    for (const [audience, vote] of this.#storedVotes) {
      if (audience.namespace !== socket.nsp.name || !isInAny(audience.rooms) || isInAny(audience.except)) continue;
      this.withhold([socket.conn], vote);
      this.withholdFromSessions(audience, vote);
    }
  }

  /** @returns {Promise<unknown> | undefined} resolves when the packets that wait now have left, and is missing if none waits */
  whenDecided() {
    const votes = [...this.#affinity.workers.child?.sessions.values() ?? []].flatMap(({ router }) => router?.pendingVotes ?? []);
    return votes.length > 0 ? Promise.all(votes) : undefined;
  }

  /** @param {Connection} conn would otherwise get its packets when it is closed */
  #discardWithheld({ router, child, number }) {
    if (!router?.pendingVotes) return;
    child.link.toChild.withhold(number, withholdActions.discard);
    router.pendingVotes = undefined;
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
    for (const { socket } of clients) if (socket) this.#discardWithheld(socket.conn);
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
