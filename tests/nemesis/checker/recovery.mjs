// When docs/reference/recovery.md promises a session back. The rules of delivery.mjs judge what a recovered session gets.
import { unless } from './excuses.mjs';
import { seconds } from './history.mjs';

/** `last` is the session's last connection, and `next` the one with which its client has started anew. */
function mayBeLost(timeline, session, last, next) {
  const [source, target] = [timeline.boot(last.boot), timeline.boot(next.boot)];
  const holders = timeline.holdersOf({ connections: [last] }, last.to, next.from);
  const hasCrashed = (boot) => boot.killed && boot.endingAt < next.from;
  const movedFrom = Math.min(next.askedAt, source.endingAt ?? Infinity);
  const wasAwayAt = ({ boot, at }) => at > last.to - timeline.grace_ms && at < next.from + timeline.grace_ms &&
    ([...holders, target].some(({ id }) => id === boot) || (timeline.reconnectsAtGaps && next.triedBefore?.includes(boot)));
  const endsSession = (command) =>
    command.op !== 'join' && command.sentAt < next.from && timeline.mayBeOnItsWay(command, session, last.to);
  const withAttempt = { ...session, connections: [...session.connections, next] };
  return {
    removed: timeline.commandsFor(session).some(endsSession),
    closedByNode: !last.closedByClient && !(source.endingAt < last.to), // `closedBystanders` judges that.
    holderCrashed: holders.some(hasCrashed),
    // The node of a failed attempt may have taken the session before it crashed.
    triedBefore: next.triedBefore?.map((id) => timeline.boot(id)).some((boot) => hasCrashed(boot) && boot.endingAt > last.to),
    holderCutOff: holders.some((holder) => timeline.mayBeCutOff(holder, target, movedFrom, next.from)),
    gapWhileAway: timeline.gaps.some(wasAwayAt),
    lostRemoval: holders.some((holder) => timeline.hasLostRemoval(holder, last.to, next.from)),
    unknownRemoval: timeline.mayLackRemoval(withAttempt, next.from).unknownRemoval,
  };
}

/** A client that returns recovers, however quiet it has been, and whatever happens to third nodes. */
export function* failedRecoveries(timeline) {
  if (!timeline.hasRecovery) return;
  const latest = new Map();
  for (const session of timeline.sessions) {
    const earlier = latest.get(session.user);
    latest.set(session.user, session);
    if (!earlier || session.startsAnew) continue;
    const [last, next] = [earlier.connections.at(-1), session.connections[0]];
    yield unless(mayBeLost(timeline, earlier, last, next),
      `${session.user} left ${last.boot} at ${seconds(last.to)}, and started anew on ${next.boot} at ${seconds(next.from)}`);
  }
}
