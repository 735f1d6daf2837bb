// What the faults of a round may do to data with copies, which are the logs of rooms and the copied entities.
import { lossLine } from './history.mjs';
import { overlaps } from './timeline.mjs';

/** The only fault of a round in which no node starts or ends. */
export const soleFault = ({ faults, started, ended }) =>
  (faults.length === 1 && started.length + ended.length === 0 ? faults[0] : null);

/** Whether a log may have had two owners between these times. A node that was only paused has answered nothing alone. */
export const mayFork = (timeline, app, from, to) =>
  soleFault(timeline.roundAt(from))?.kind !== 'pause' && timeline.maySplit(app, from, to);

export const hasFork = (timeline, app, round) => mayFork(timeline, app, round.from, round.to);

export const emptiedLine = /(history: \d+|entities doc:) shards begin empty/;

/** The hosts of the other nodes that the boot has certainly reached between two times. */
const hostsReached = (timeline, boot, from, to) => new Set(timeline.serving(from, to)
  .filter((other) => other !== boot && !timeline.mayBeCutOff(boot, other, from, to)).map(({ host }) => host));

/** Whether the end of the boot may have left a shard with one copy less. A stop must say so, or have had only one host to use. */
function takesCopies(timeline, app, boot) {
  const { killed, endingAt, endedAt } = boot;
  return killed || [lossLine, /not all (?!sessions).* were handed over/].some((line) => timeline.hasLogged(boot, app, line)) ||
    (timeline.isShaken(endingAt, endedAt) && hostsReached(timeline, boot, endingAt, endedAt).size < 2);
}

/** Whether the metrics, or the readiness of the slot's next boot, have shown all copies between the boot's end and `time`. */
function isRestored(timeline, app, { slot, endingAt }, time) {
  const hasCopies = (next) => next.slot === slot && !timeline.isUnsettled(next.startedAt, next.readyAt) &&
    !timeline.hasLogged(next, app, /this node starts although/);
  const measured = app === 'copied' ? timeline.entityRestorations : timeline.restorations;
  return [...measured, ...timeline.boots.filter(hasCopies).map(({ readyAt }) => readyAt)]
    .some((at) => endingAt < at && at < time);
}

/**
 * Whether a node has taken copies with it before those of such a node on another host were restored. Some node must log the
 * emptied shards or its loss, if any can know of them. `matters` gets the period of the second takeover.
 */
export function hasDoubleCrash(timeline, app, round, matters = () => true) {
  const ends = round.ended.filter((boot) => takesCopies(timeline, app, boot));
  const interrupts = (second, first) => first.host !== second.host &&
    overlaps(timeline.takeoverOf(app, first), second.endingAt) && !isRestored(timeline, app, first, second.endingAt);
  const isLogged = (line) => timeline.logged(app, line, round.from, round.to).length > 0;
  return [emptiedLine, lossLine].some(isLogged) &&
    ends.some((end) => ends.some((first) => interrupts(end, first)) && matters(timeline.takeoverOf(app, end)));
}

/** Whether a double crash may have taken all copies of what the request has written. */
export const mayLoseAllCopies = (timeline, app, round, { sentAt }) =>
  hasDoubleCrash(timeline, app, round, ({ to }) => sentAt < to);

/** Whether a host may have answered the request alone, and its nodes have crashed or reported a loss before the merge. */
export function mayEndWithItsSide(timeline, app, round, { sentAt, answeredAt }) {
  const endsInSplit = (boot) => sentAt < boot.endedAt && timeline.maySplit(app, boot.endingAt, boot.endedAt);
  return round.ended.some((boot) => endsInSplit(boot) && (boot.killed || timeline.hasLogged(boot, app, lossLine)) &&
    hostsReached(timeline, boot, sentAt, Math.max(answeredAt, boot.endedAt)).size === 0);
}

/** The excuses for a wait in vain for other nodes. A single broken link stalls them only until a third node relays it. */
export function mayBeStalled(timeline, app, from, to) {
  const stalls = timeline.stalls(from, to);
  if (stalls.length === 0) return {};
  const [{ kind, side, others, from: brokenAt }] = stalls;
  const isThird = ({ slot }) => !side.includes(slot) && !others.includes(slot);
  const isOneLink = stalls.length === 1 && side && kind !== 'pause' && timeline.serving(brokenAt, to).some(isThird) &&
    !timeline.maySplit(app, from, to) && timeline.crashed(app, from, to).length === 0;
  return { partition: !isOneLink, beforeRelay: isOneLink && from < brokenAt + timeline.relay_ms };
}

/** The round's only fault, if it divides the boots `ids` into two sides. Otherwise a node may reach several owners in turn. */
export function cleanPartition(timeline, round, ids) {
  const fault = soleFault(round);
  if (!['cut', 'reject'].includes(fault?.kind)) return null;
  if (!ids.every((id) => [...fault.side, ...fault.others].includes(timeline.boot(id).slot))) return null;
  const sideOf = ({ boot }) => fault.side.includes(timeline.boot(boot).slot);
  // A request that is on its way when the cut begins may be applied on either side.
  const mayReach = (side, request) =>
    !(request.answeredAt < fault.from) && (sideOf(request) === side || request.sentAt < fault.from);
  return { from: fault.from, to: fault.to, sideOf, mayReach };
}
