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
 * @typedef {{ worker: string, session: number }} FrontSession
 */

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

/** @type {(affinity: Affinity, note: { session: number, namespaces: string[] }) => Promise<void> | undefined} */
function onKick({ workers }, { session, namespaces }) {
  const router = workers.child?.sessions.get(session)?.router;
  if (!router) return undefined;
  for (const namespace of namespaces) router.movedSockets?.delete(namespace);
  callApplication(() => kickElsewhere(router));
  for (const { socket } of router.conn.mirrors) callApplication(() => socket.disconnect());
  return router.flush();
}

/**
 * Ends the sockets of a client's guests, and those that they still admit before they close.
 * @type {(affinity: Affinity, front: FrontSession) => void}
 */
function kickGuests({ workers }, { worker, session }) {
  for (const conn of workers.child?.sessions.values() ?? []) {
    const front = conn.router?.isGuest ? conn.router.front : undefined;
    if (front?.worker !== worker || front.session !== session) continue;
    const endSockets = () => {
      for (const { socket } of [...conn.mirrors]) callApplication(() => closeSocket(socket, 'server namespace disconnect'));
    };
    conn.prependOnceListener('close', endSockets);
    endSockets();
  }
}

/**
 * An id is empty if the front has not read of the socket's admission. Release 0.7 sends no `front`.
 * @type {(affinity: Affinity, note: { sockets: [namespace: string, id: string][], front?: FrontSession }) => void}
 */
function onKicked(affinity, { sockets, front }) {
  if (front && sockets.some(([, id]) => id === '')) kickGuests(affinity, front);
  for (const [namespace, id] of sockets) {
    const selection = { nsp: affinity.nameOf(namespace), rooms: [nameOfRoom(id)], except: [], isLocal: true };
    affinity.noteCommand({ selection, kind: commandKinds.disconnect, rooms: [] }); // The socket may be on its way here.
    const socket = namespacesOf(affinity.io).get(namespace)?.sockets.get(id);
    if (socket) callApplication(() => closeSocket(socket, 'server namespace disconnect'));
  }
}

module.exports = { kickElsewhere, onKick, onKicked };
