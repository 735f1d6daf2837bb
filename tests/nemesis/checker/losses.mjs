// The evidence that excuses the loss of an event for a member of its room.
import { anyApplies } from './excuses.mjs';

/** `skippedAt` is when the session got a later message of the event's sender, or Infinity. */
export function mayBeMissed(timeline, session, event, skippedAt) {
  const { grace_ms } = timeline;
  const { to = Infinity, boot } = session.connections.at(-1);
  const end = Math.min(to, timeline.boot(boot).endingAt ?? Infinity);
  const gaps = timeline.gapsFor(session, event);
  const isLast = skippedAt === Infinity;
  return {
    ...isLast && timeline.mayHaveDiedWith(event, session),
    // The log and the notice reach the test on different ways, so either may come first.
    told: !timeline.reconnectsAtGaps &&
      gaps.some((gap) => session.notices.some((at) => at > Math.max(event.sentAt, gap.at - grace_ms))),
    sessionEnded: (isLast && end < timeline.roundAt(event.sentAt).flushedAt && timeline.mayBeOnItsWay(event, session, end)) ||
      gaps.some((gap) => end < gap.at + grace_ms) ||
      (end < skippedAt + grace_ms && end < timeline.dueAt(event.sentAt) + grace_ms &&
        timeline.mayBeHeld(event, session) && anyApplies(timeline.mayLackRemoval(session, end))),
  };
}
