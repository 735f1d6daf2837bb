// What the faults of a round may do to data with copies, which are the logs of rooms and the copied entities.

/** The only fault of a round in which no node starts or ends. */
export const soleFault = ({ faults, started, ended }) =>
  (faults.length === 1 && started.length + ended.length === 0 ? faults[0] : null);

/** Whether a shard may have had two owners. A node that was only paused cannot have answered without the others. */
export const mayFork = (timeline, round) => timeline.maySplit(round) && soleFault(round)?.kind !== 'pause';

/** The earliest time at which that may have begun, or Infinity. */
export function forkedAt(timeline, round) {
  if (!mayFork(timeline, round)) return Infinity;
  const strangers = round.started.filter((boot) => timeline.startedApart(boot, round));
  return Math.min(...round.faults.map(({ from }) => from), ...strangers.map(({ startedAt }) => startedAt));
}

/** Whether two nodes have ended without handing their copies over, and none of the times `restorations` is between them. */
export function hasDoubleCrash(timeline, round, restorations) {
  const ends = round.ended.filter((boot) => boot.killed || timeline.isShaken(boot.endedAt))
    .map(({ endingAt }) => endingAt).sort((one, other) => one - other);
  return ends.slice(1).some((end, i) => !restorations.some((at) => ends[i] < at && at < end));
}

/** The round's only fault, if it divides the boots `ids` into two sides. Otherwise a node may reach several owners in turn. */
export function cleanPartition(timeline, round, ids) {
  const fault = soleFault(round);
  if (!['cut', 'reject'].includes(fault?.kind)) return null;
  if (!ids.every((id) => [...fault.side, ...fault.others].includes(timeline.boot(id).host))) return null;
  const sideOf = ({ boot }) => fault.side.includes(timeline.boot(boot).host);
  // A request that is on its way when the cut begins may be applied on either side.
  const mayReach = (side, request) =>
    !(request.answeredAt < fault.from) && (sideOf(request) === side || request.sentAt < fault.from);
  return { from: fault.from, to: fault.to, sideOf, mayReach };
}
