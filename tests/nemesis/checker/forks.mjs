// What the faults of a round may do to data with copies, which are the logs of rooms and the copied entities.
import { overlaps } from './timeline.mjs';

/** The only fault of a round in which no node starts or ends. */
export const soleFault = ({ faults, started, ended }) =>
  (faults.length === 1 && started.length + ended.length === 0 ? faults[0] : null);

/** Whether a shard may have had two owners between these times. A node that was only paused has answered nothing alone. */
export const mayFork = (timeline, app, from, to) =>
  soleFault(timeline.roundAt(from))?.kind !== 'pause' && timeline.maySplit(app, from, to);

export const hasFork = (timeline, app, round) => mayFork(timeline, app, round.from, round.to);

/**
 * The excuses for a round in which a node has ended abruptly before the copies of another such node were restored. `matters` gets
 * the period of the second takeover. A node must log the emptied shards, unless it is too new to know that they were served.
 */
export function doubleCrashes(timeline, app, round, matters = () => true) {
  const [restorations, loss] = app === 'copied'
    ? [timeline.entityRestorations, /entities doc: shards begin empty/]
    : [timeline.restorations, /history: \d+ shards begin empty/];
  const ends = round.ended.filter((boot) => timeline.endedAbruptly(boot)).map((boot) => timeline.takeoverOf(app, boot));
  const interrupts = (second, first) => first !== second && overlaps(first, second.from) &&
    !restorations.some((at) => first.from < at && at < second.from);
  const doubles = ends.filter((end) => ends.some((first) => interrupts(end, first)) && matters(end));
  const hasNewOwner = (second) => round.started.some(({ startedAt, readyAt }) =>
    ends.some((first) => interrupts(second, first) && first.from < readyAt && startedAt < second.to));
  return {
    doubleCrash: doubles.some(({ to }) => timeline.logged(app, loss, round.from, to).length > 0),
    unloggedDoubleCrash: doubles.some(hasNewOwner),
  };
}

/** The excuses for a double crash that may have taken all copies of what the request has written. */
export const mayLoseAllCopies = (timeline, app, round, { sentAt }) =>
  doubleCrashes(timeline, app, round, ({ to }) => sentAt < to);

/** The excuses for a request that has waited in vain for its shard. A broken link leaves both its ends in the cluster. */
export function mayBeStalled(timeline, { sentAt, answeredAt }) {
  const stalls = timeline.stalls(sentAt, answeredAt);
  const isOneLink = ({ side, others }) => side?.length === 1 && others.length === 1;
  return { partition: !stalls.every(isOneLink), brokenLink: stalls.some(isOneLink) };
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
