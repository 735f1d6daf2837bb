// Says what new workers fail to serve, by their reports and those of the old workers. Each result is empty if nothing is lost.
//
// Pure.
'use strict';

/** @import { Status } from './messages.cjs' */

/** @param {Status[]} statuses */
const unservedIn = (statuses) => [...new Set(statuses.flatMap(({ unserved = [] }) => unserved))].join(' and ');

/** @type {(oldStatuses: Status[], statuses: Status[]) => string} An address that only some old workers have is their own. */
function addressLossOf(oldStatuses, statuses) {
  const lostAddresses = (oldStatuses[0]?.addresses ?? []).filter((address) =>
    oldStatuses.every(({ addresses }) => addresses?.includes(address))
    && statuses.some(({ addresses }) => !addresses?.includes(address)));
  return lostAddresses.length > 0 ? `the new workers do not answer at ${lostAddresses.join(' and ')}` : '';
}

/** @param {Status[]} statuses */
function unservedText(statuses) {
  const addresses = unservedIn(statuses);
  const consequence = statuses.length > 1 ? 'its polling clients fail, and its events stay within each worker'
    : 'a reload cuts its clients off';
  return addresses && `gossamer does not serve the Socket.IO server at ${addresses}, so ${consequence} `
    + '(if socket.io is bundled, call attach(io) of socket.io-gossamer)';
}

/** @type {(oldStatuses: Status[], statuses: Status[]) => string} */
function serverLossOf(oldStatuses, statuses) {
  const countOf = (/** @type {Status[]} */ list) => Math.max(0, ...list.map(({ servers = 0 }) => servers));
  return countOf(statuses) < countOf(oldStatuses) ? unservedText(statuses) : '';
}

/**
 * Some applications create their server at the first request. So only those count that each old worker had at its start.
 * @type {(firstStatuses: Status[], statuses: Status[]) => string}
 */
function startedServerLossOf(firstStatuses, statuses) {
  const oldCount = firstStatuses.length && Math.min(...firstStatuses.map(({ servers = 0 }) => servers));
  const isLost = statuses.some(({ servers = 0 }) => servers < oldCount) && !unservedIn(statuses);
  return isLost ? 'the new workers lack a Socket.IO server that the old ones had' : '';
}

module.exports = { addressLossOf, serverLossOf, startedServerLossOf, unservedText };
