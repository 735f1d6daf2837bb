// Keeps the highest descriptors of a Node process free of clients, by the rules of gateway/http/descriptor_share.hpp. Without
// them, the process could not start a child or a worker, and the application could not open a file or reach its database.
'use strict';
const { subscribe } = require('node:diagnostics_channel');
const { readFileSync } = require('node:fs');
const { limitWarnings } = require('./warnings.cjs');

const spareMin = 128;
const descriptorsPerSpare = 16;
const warnOfRefusal = limitWarnings('no_descriptors', 'refused clients');

/** The limit of open files, or 0 before it was read. */
let filesMax = 0;

function readLimit() {
  try {
    filesMax = Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? Infinity);
  } catch {
    filesMax ||= Infinity;
  }
}

/** @type {(fd: number, share: number) => boolean} true if the number is among this highest share of the spare ones */
function isAmongHighest(fd, share) {
  const isHigh = () => fd >= filesMax - share * Math.min(filesMax / 2, Math.max(filesMax / descriptorsPerSpare, spareMin));
  if (!isHigh()) return false;
  readLimit(); // An operator may have raised it.
  if (!isHigh()) return false;
  warnOfRefusal(`connections are used up, so new clients are refused: the limit of open files is ${filesMax}`);
  return true;
}

/** @type {(socket: any) => boolean} true if the connection may serve a request, but must not begin a session or a WebSocket */
const isSurplus = (socket) => isAmongHighest(socket._handle?.fd, 1);

/** @type {(handle?: { fd: number }) => boolean} true if no client may hold the descriptor of this new connection */
const mustClose = (handle) => isAmongHighest(handle?.fd ?? -1, 0.5);

let isGuarding = false;

/** From now on, the servers of this process close each new connection that no client may hold. */
function guardServers() {
  if (isGuarding) return;
  isGuarding = true;
  subscribe('net.server.socket', (/** @type {any} */ { socket }) => mustClose(socket._handle) && socket.destroy());
}

module.exports = { guardServers, isSurplus, mustClose };
