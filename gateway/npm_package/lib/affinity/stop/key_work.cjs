// Pauses a key after the work that its clients have begun. So `save`, or the application's own storage, has each change that they
// see confirmed.
//
// The work that is under way finishes while the key still serves, so a slow handler delays no other event. The key is then
// paused, and the work that has begun meanwhile finishes.
'use strict';
const { performance } = require('node:perf_hooks');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { pausedWorkMs, pendingWorkMs } = require('../../base/timeouts.cjs');
const { waitWhile } = require('../keys/waits.cjs');

/** @import { HeldKey, Keys } from '../keys/keys.cjs' */

/** Keeps an endless response, such as an event stream, from delaying `save` once its key is paused. */
const streamWaitMs = 500;

/** @type {(entry: HeldKey, from: number, to: number) => boolean} */
const hasWork = ({ members, formerWork = [] }, from, to) =>
  [...[...members].flatMap(({ clientWork }) => clientWork ?? []), ...formerWork].some((work) => work.delaysKey(from, to));

/**
 * @param {Keys} keys
 * @param {HeldKey} entry
 * @param {{ startedAt: number, deadline: number, awaitsStreams: boolean }} limits Those of the whole handover. Work from before
 *   its start has had its time at the deadline, and so delays no further key.
 * @returns {Promise<boolean>} false if handlers of the key's clients still run
 */
async function pauseAfterWork(keys, entry, limits) {
  const isHeldBefore = (/** @type {number} */ time) => keys.isHeld(entry) && performance.now() < time;
  const turnAt = performance.now();
  const requests = [...entry.members].filter(({ isRequest }) => isRequest);
  const hasRequests = () => requests.some((member) => entry.members.has(member) && (limits.awaitsStreams || member.isPending()));
  await waitWhile(() => isHeldBefore(limits.deadline) && (hasRequests() || hasWork(entry, -Infinity, turnAt)));
  while (entry.vote) await entry.vote;
  keys.pause(entry);
  await nextTurn();
  const pausedAt = performance.now();
  const pauseEnd = pausedAt + Math.max(pendingWorkMs, Math.min(pausedWorkMs, limits.deadline - pausedAt));
  await Promise.all([keys.until([entry], () => !entry.hasMember(({ isRequest }) => isRequest), streamWaitMs),
    keys.until([entry], () => !entry.hasMember((member) => member.isPending()), pauseEnd - pausedAt)]);
  await nextTurn(); // Socket.IO calls a handler some ticks after its middleware.
  await waitWhile(() => isHeldBefore(pauseEnd) && hasWork(entry, limits.startedAt, Infinity));
  return !keys.isHeld(entry) || !hasWork(entry, -Infinity, Infinity);
}

module.exports = { pauseAfterWork };
