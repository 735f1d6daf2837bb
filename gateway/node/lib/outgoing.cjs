// Sends a packet that the child has diverted, because its session is tapped: an event of another node, a replay, or an event that
// has got its offset for recovery.
'use strict';
const { decodePacket, notifyOutgoing, reportError, writeFrames } = require('./internals.cjs');

/** @typedef {{ frames: import('./messages.cjs').Frame[], packet?: { nsp: string } }} Outgoing All its receivers share it. */

/** @type {(socket: import('./internals.cjs').Socket) => boolean} */
const watchesOutgoing = (socket) => socket.listenersAnyOutgoing().length > 0;

/**
 * @param {import('./internals.cjs').Socket[]} watchers the sockets of one session
 * @param {Outgoing} outgoing
 */
function notify(watchers, outgoing) {
  try {
    outgoing.packet ??= decodePacket(watchers[0].server, outgoing.frames);
  } catch (failure) {
    reportError(watchers[0], failure);
  }
  for (const socket of watchers) if (socket.nsp.name === outgoing.packet?.nsp) notifyOutgoing(socket, outgoing.packet);
}

/**
 * @param {import('./connection.cjs').Connection} conn
 * @param {Outgoing} outgoing
 * @param {{ isForeign: boolean, compress: boolean }} flags
 */
function deliverOutgoing(conn, outgoing, { isForeign, compress }) {
  const watchers = isForeign ? conn.mirrors.map(({ socket }) => socket).filter(watchesOutgoing) : [];
  if (watchers.length > 0) notify(watchers, outgoing);
  conn.writeNow(() => writeFrames(conn.client, outgoing.frames, { preEncoded: true, compress }));
}

module.exports = { deliverOutgoing, watchesOutgoing };
