// An emit that began after `socket.join` or `socket.leave` had returned in another Node application respects it.
//
// Each task has a room of its own, which only its session joins. The session leaves it only after it has got the join's event.
import { unless } from './excuses.mjs';
import { seconds } from './history.mjs';
import { mayBeMissed } from './losses.mjs';

const describe = ({ id, change, changedAt, boot, sentAt }) =>
  `task ${id} (${change} at ${seconds(changedAt)}, emit of ${boot} at ${seconds(sentAt)})`;

/** The tasks whose emit has begun, each with its session, and with the times at which that has got the event. */
function performedTasks(timeline, change) {
  return timeline.tasks.filter((task) => task.change === change && task.sentAt >= task.changedAt).map((task) => {
    const session = timeline.sessions[task.sessionIndex];
    return { task, session, arrivals: session.reports.filter(({ id }) => id === task.id).map(({ at }) => at) };
  });
}

/** When the session got a later event of the task's emitter, which is one sender with all its emits. */
function nextArrival(timeline, session, task) {
  const { killed, endingAt } = timeline.boot(task.boot);
  const isLater = ({ boot, sentAt, answeredAt }) =>
    boot === task.boot && sentAt > task.sentAt && (!killed || answeredAt < endingAt);
  return session.received.find(({ id }) => isLater(timeline.events[id]))?.at ?? Infinity;
}

/** The event reaches the fresh member once, and in its sender's order. Only what excuses any other loss excuses this one. */
export function* missedJoins(timeline) {
  for (const { task, session, arrivals } of performedTasks(timeline, 'join')) {
    if (arrivals.length > 1) yield `${session.user} got ${describe(task)} twice`;
    if (task.asks || !task.answeredAt) continue;
    const skippedAt = nextArrival(timeline, session, task);
    if (arrivals[0] > skippedAt) yield `${session.user} got ${describe(task)} after a later event of that sender`;
    if (arrivals.length > 0 || task.sentAt > session.connections.at(-1).to) continue;
    // The last barrier of a round follows only the emits from before its healing.
    const { healedAt, flushedAt } = timeline.roundAt(task.sentAt);
    if (skippedAt === Infinity && !(flushedAt && task.sentAt < healedAt)) continue;
    yield unless(mayBeMissed(timeline, session, task, skippedAt),
      `${session.user} missed ${describe(task)} without the notice of a gap`);
  }
}

/** The event never reaches the former member, whatever the faults are. */
export function* missedLeaves(timeline) {
  for (const { task, session, arrivals } of performedTasks(timeline, 'leave')) {
    if (arrivals.length > 0) yield `${session.user} got ${describe(task)}`;
  }
}

/** Whether a request may have waited in vain for some member. The others hold a host without power, even in later rounds. */
function mayLackMember(timeline, from, to) {
  const isAbsent = (boot) => boot.endingAt < to &&
    (boot.unplugged ? from < timeline.endKnownAt(boot) : !(boot.endedAt + timeline.flight_ms < from));
  return timeline.isUnsettled(from, to) || timeline.crashed('backend', from, to).length > 0 || timeline.boots.some(isAbsent);
}

/**
 * An emit with acks reaches the fresh member, and counts exactly its answer. Such an event is neither held nor recovered, so it
 * needs the connection on which the socket has joined, and a link. A third node's fault may only make the emit time out.
 */
export function* uncountedMembers(timeline) {
  for (const { task, session, arrivals } of performedTasks(timeline, 'join')) {
    const { sentAt, settledAt, answerCount, error } = task;
    if (!settledAt || (arrivals.length > 0 && answerCount === 1 && !error)) continue;
    const connection = session.connections[task.connectionIndex];
    const [asker, home] = [timeline.boot(task.boot), timeline.boot(connection.boot)];
    const outcome = `${arrivals.length > 0 ? 'got' : 'missed'} ${describe(task)}`;
    yield unless({
      // A client may learn late that its connection has ended.
      connectionEnded: home.endingAt < settledAt || connection.to < settledAt + timeline.flight_ms,
      askerEnded: asker.endingAt < settledAt,
      cutOff: timeline.mayBeCutOff(asker, home, sentAt, settledAt),
      silentMember: error && arrivals.length > 0 && mayLackMember(timeline, sentAt, settledAt),
    }, `${session.user} ${outcome}, which ended with ${error ? `"${error}"` : `${answerCount} acks`}`);
  }
}
