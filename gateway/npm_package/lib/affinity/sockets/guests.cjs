// A guest is a session of this worker's child whose client is connected to another worker, the front. The two children carry its
// packets; see gateway/program/npm_child/front_sessions.hpp.
'use strict';
const { clearTimeout, setTimeout } = require('node:timers');
const { uncount } = require('../../engine/accepted.cjs');
const { claimantOf } = require('../keys/keys.cjs');
const { warnOnce } = require('../../base/warnings.cjs');

/**
 * @typedef {import('../../engine/connection.cjs').Connection} Connection
 * @typedef {{ worker: string, session: number, id: string }} Front The client's own session, with its number and id.
 */

/** Keeps a blocked front from delaying the end of a guest. */
const frontWaitMs = 2000;
/** @type {WeakMap<object, Front>} by the handshake of a guest */
const fronts = new WeakMap();
const lingeringMax = 1000;
/** @type {Set<Connection>} the guests whose socket has gone, oldest first */
const lingeringGuests = new Set();

/**
 * @param {import('../../server/child.cjs').Child} child
 * @param {number} session the result of `Child.expectSession`
 * @param {import('../../engine/connection.cjs').Handshake} handshake
 * @param {Front} front
 * @param {string} namespace is empty if the guest gets the packets of all namespaces
 */
function openGuest({ link }, session, { request }, front, namespace) {
  fronts.set(request, front);
  const revision = request._query.EIO === '4' ? 4 : 3;
  link.toChild.openGuest(session, front.worker, front.session, namespace, String(front.id), revision, claimantOf(request));
}

/**
 * An application may close a client by way of `socket.request.socket`.
 * @param {Connection} conn
 */
function tieToRequest(conn) {
  const { socket } = conn.request;
  const close = () => conn.end('transport close');
  socket.once('close', close).once('finish', close);
  conn.once('close', () => socket.destroy());
}

/**
 * Closes a guest that gets no more packets. Until then, the handlers of its earlier events can still answer.
 * @type {(conn: Connection, delayMs: number) => void}
 */
function closeGuestLater(conn, delayMs) {
  if (conn.readyState === 'closed') return;
  if (conn.accepted) uncount(conn.accepted);
  const timer = setTimeout(() => conn.end('transport close'), delayMs).unref();
  conn.once('close', () => {
    clearTimeout(timer);
    lingeringGuests.delete(conn);
  });
  const [oldestGuest] = lingeringGuests.add(conn);
  if (lingeringGuests.size <= lingeringMax) return;
  warnOnce('limit_reached',
    `limit reached: over ${lingeringMax} sockets have just moved away, so late answers to their events are dropped`);
  oldestGuest.end('transport close');
}

/**
 * Only the front knows the cause of a transport error. Returns nothing unless the handshake is that of a guest.
 * @type {(workers: import('../keys/workers.cjs').Workers, request: object) => Promise<string> | undefined}
 */
function askForFault(workers, request) {
  const front = fronts.get(request);
  return front && workers.ask(front.worker, { kind: 'fault', session: front.session }, frontWaitMs)
    .then((description) => description ?? "the transport has failed at the client's front");
}

module.exports = { askForFault, closeGuestLater, frontWaitMs, openGuest, tieToRequest };
