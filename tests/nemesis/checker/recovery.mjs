// When docs/recovery.md promises a session back. The rules of delivery.mjs judge what a recovered session gets.
import { seconds, separates } from './history.mjs';

/** `last` is the session's last connection, and `next` the one with which its client has started anew. */
function mayBeLost(timeline, session, last, next) {
  const [source, target, round] = [timeline.boot(last.boot), timeline.boot(next.boot), timeline.roundAt(next.from)];
  const hasEnded = (boot) => boot.endingAt < next.from;
  // A node that stops hands the session to any other.
  const holders = hasEnded(source) ? [source, ...timeline.boots.filter((boot) => !(boot.endedAt < last.to))] : [source];
  const isOutOfReach = (holder) => (holder.killed && hasEnded(holder)) || timeline.mayBeStrangers(holder, target, round) ||
    round.faults.some((fault) => fault.from < next.from && separates(fault, holder, target));
  const wasAwayAt = ({ boot, at }) => at > last.to - timeline.grace_ms && at < next.from + timeline.grace_ms &&
    [...holders, target].some(({ id }) => id === boot);
  // The node of a failed attempt may have taken the session before it crashed.
  const hasCrashedSince = (boot) => boot.killed && boot.endingAt > last.to && hasEnded(boot);
  if (next.triedBefore?.some((id) => hasCrashedSince(timeline.boot(id)))) return true;
  const withAttempt = { connections: [...session.connections, next] };
  return holders.some(isOutOfReach) || timeline.gaps.some(wasAwayAt) || timeline.mayLackRemoval(withAttempt, next.from);
}

/** A client that returns recovers, however quiet it has been, and whatever happens to third nodes. */
export function* failedRecoveries(timeline) {
  if (timeline.isBusy || !timeline.hasRecovery) return;
  const latest = new Map();
  for (const session of timeline.sessions) {
    const earlier = latest.get(session.user);
    latest.set(session.user, session);
    if (!earlier || session.startsAnew || timeline.commandsFor(earlier).some(({ op }) => op !== 'join')) continue;
    const [last, next] = [earlier.connections.at(-1), session.connections[0]];
    const wasExpelled = !last.closedByClient && !(timeline.boot(last.boot).endingAt < last.to); // See `closedBystanders`.
    if (wasExpelled || mayBeLost(timeline, earlier, last, next)) continue;
    yield `${session.user} left ${last.boot} at ${seconds(last.to)}, and started anew on ${next.boot} at ${seconds(next.from)}`;
  }
}
