// Carries `socket.disconnect(true)` to the client's sockets on other workers. Socket.IO disconnects each namespace before it
// closes the connection. A client that only lost its connection would come back, and recover its sessions.
//
//     a guest ── kick ──> the front, which tells the client ── kicked ──> all workers, because sockets move on without the front
'use strict';
const { closeSocket, namespacesOf, sendPacket } = require('../../base/internals.cjs');
const { commandKinds } = require('../../child/messages.cjs');
const { nameOfRoom } = require('../../base/values.cjs');
const { frontWaitMs } = require('./guests.cjs');
const { callApplication } = require('../keys/keys.cjs');
const { packetTypes } = require('./packets.cjs');

/**
 * @typedef {import('../affinity.cjs').Affinity} Affinity
 * @typedef {import('./session_router.cjs').SessionRouter} SessionRouter
 * @typedef {Omit<import('./guests.cjs').Front, 'id'>} FrontSession
 */

/** A kick is needed only until the sockets that were on their way have arrived, so older ones are forgotten. */
const kickedFrontsMax = 10_000;
/** @type {Set<string>} the sessions of the latest kicked clients, oldest first */
const kickedFronts = new Set();

/** @type {(front: FrontSession) => string} */
const nameOfFront = ({ worker, session }) => `${worker} ${session}`;

/** @type {(router: SessionRouter) => Promise<unknown> | undefined} The connection must stay until the result resolves. */
function kickElsewhere(router) {
  const { affinity: { workers }, front: { worker, session } } = router;
  if (router.isGuest) return workers.ask(worker, { kind: 'kick', session, namespaces: [...router.routes.keys()] }, frontWaitMs);
  const sockets = [...router.movedSockets ?? []];
  router.movedSockets = undefined;
  if (sockets.length === 0) return undefined;
  const note = { kind: 'kicked', sockets, front: { worker, session } };
  for (const id of [workers.ownId, ...workers.peers.map((peer) => peer.id)]) workers.tell(id, note);
  for (const [nsp] of sockets) sendPacket(router.client, { type: packetTypes.disconnect, nsp });
  return undefined;
}

/** @type {(affinity: Affinity, note: { session: number, namespaces: string[] }) => Promise<void>} */
async function onKick({ workers }, { session, namespaces }) {
  const router = workers.child?.sessions.get(session)?.router;
  if (!router) return;
  for (const namespace of namespaces) router.movedSockets?.delete(namespace);
  callApplication(() => kickElsewhere(router));
  for (const { socket } of router.conn.mirrors) callApplication(() => socket.disconnect());
  await router.flush();
}

/** @param {SessionRouter} router loses its sockets if it is a guest of a kicked client */
function endIfKicked({ isGuest, front, conn }) {
  if (!isGuest || !kickedFronts.has(nameOfFront(front))) return;
  for (const { socket } of [...conn.mirrors]) callApplication(() => closeSocket(socket, 'server namespace disconnect'));
}

/**
 * An id is empty if the front has not read of the socket's admission.
 * @type {(affinity: Affinity, note: { sockets: [namespace: string, id: string][], front: FrontSession }) => void}
 */
function onKicked(affinity, { sockets, front }) {
  if (kickedFronts.add(nameOfFront(front)).size > kickedFrontsMax) {
    const [oldestFront] = kickedFronts;
    kickedFronts.delete(oldestFront);
  }
  if (sockets.some(([, id]) => id === '')) {
    for (const { router } of affinity.workers.child?.sessions.values() ?? []) if (router) endIfKicked(router);
  }
  for (const [namespace, id] of sockets) {
    const selection = { nsp: affinity.nameOf(namespace), rooms: [nameOfRoom(id)], except: [], isLocal: true };
    affinity.noteCommand({ selection, kind: commandKinds.disconnect, rooms: [] }); // The socket may be on its way here.
    const socket = namespacesOf(affinity.io).get(namespace)?.sockets.get(id);
    if (socket) callApplication(() => closeSocket(socket, 'server namespace disconnect'));
  }
}

module.exports = { endIfKicked, kickElsewhere, onKick, onKicked };
