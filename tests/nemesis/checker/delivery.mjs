// The promises of docs/reference/delivery.md. Each rule takes a Timeline, and yields the findings that excuses.mjs describes.
import { anyApplies, unless } from './excuses.mjs';
import { seconds } from './history.mjs';
import { mayBeMissed } from './losses.mjs';

const describe = (event) => `event ${event.id} (${event.room}, from ${event.boot} at ${seconds(event.sentAt)})`;
const nameOf = (session) => `${session.user} on ${session.connections.map(({ boot }) => boot).join(', ')}`;
const removes = (command, room) => command.op === 'disconnect' || (command.op === 'leave' && command.room === room);

/** A session gets each sender's events in order and at most once, and only those of its rooms. */
export function* disorders(timeline) {
  for (const session of timeline.sessions) {
    const joins = timeline.commandsFor(session).filter(({ op }) => op === 'join');
    const [seen, latest] = [new Set(), new Map()];
    for (const { id, at } of session.received) {
      const event = timeline.events[id];
      if (seen.has(id)) yield `${nameOf(session)} got ${describe(event)} twice`;
      else if (id < latest.get(event.sender)) yield `${nameOf(session)} got ${describe(event)} after ${latest.get(event.sender)}`;
      if (!session.rooms.includes(event.room) && !joins.some((join) => join.room === event.room && join.sentAt < at)) {
        yield `${nameOf(session)} got ${describe(event)} without being in the room`;
      }
      seen.add(id);
      if (event.sender) latest.set(event.sender, id);
    }
  }
}

/** The excuses for an answered command that has not been applied to the session when a later event reaches it. */
function mayBeUnapplied(timeline, session, command, event) {
  const { sentAt, answeredAt } = command;
  const [source, home] = [timeline.boot(command.boot), timeline.boot(session.connections[0].boot)];
  const areStrangers = timeline.mayBeStrangers(source, home, sentAt, answeredAt);
  const { complete = true, gone = [] } = command.answer; // A bare `ok` claims that the command is done.
  if (complete && gone.length === 0 && !areStrangers && !timeline.holdMayHaveEnded(source, home, sentAt, answeredAt)) return {};
  // A source that survives keeps its removals for the nodes that it knows, through an overflow and beyond the hold.
  const isKept = command.op !== 'join' && !(source.endingAt < timeline.dueAt(answeredAt)) && !areStrangers &&
    session.connections.every(({ boot }) => boot === home.id);
  const isUnordered = command.sender !== event.sender;
  return {
    onItsWay: isUnordered && timeline.mayBeHeld(command, session, event.sentAt),
    senderDied: isUnordered && anyApplies(timeline.mayHaveDiedWith(command, session)),
    gap: !isKept && timeline.gapsFor(session, command).length > 0,
  };
}

const precedes = (command, event) => command.answer && command.answeredAt <= event.sentAt;

/** The excuses for a session whose membership is in doubt, or null if the event was not meant for the session. */
function mayBeOutside(timeline, session, commands, event) {
  const removals = commands.filter((command) => removes(command, event.room));
  const joins = commands.filter((command) => command.op === 'join' && command.room === event.room && precedes(command, event));
  const [[first], isGranted] = [session.connections, session.rooms.includes(event.room)];
  if (event.sentAt <= first.from || !(isGranted || joins.length > 0)) return null;
  if (removals.some(({ sentAt }) => sentAt <= event.sentAt)) return null;
  const mayBeLate = !isGranted && joins.every((join) => anyApplies(mayBeUnapplied(timeline, session, join, event)));
  return {
    recentJoin: isGranted && event.sentAt <= timeline.knownAt(first),
    lateJoin: timeline.mayFilter && mayBeLate,
    // Even without filtering, a command that a fault keeps from the socket's node has made no member yet.
    heldJoin: !timeline.mayFilter && mayBeLate && !joins.some(({ appliedAt }) => appliedAt < event.sentAt),
    overtaken: removals.some(({ sender, sentAt }) => sender !== event.sender && timeline.mayBeOnItsWay(event, session, sentAt)),
  };
}

/** An accepted event reaches each member of its room, however often that has recovered, or the member gets `gossamer:gap`. */
export function* losses(timeline) {
  for (const session of timeline.sessions) {
    const commands = timeline.commandsFor(session);
    const arrivals = new Map(session.received.map(({ id, at }) => [id, at]));
    const { to: end = Infinity, reason } = session.connections.at(-1);
    const disconnect = reason === 'io server disconnect' && commands.find(({ op }) => op === 'disconnect');
    // The events are visited from the last to the first, so this has the arrival of each sender's next message.
    const nextArrival = new Map(disconnect ? [[disconnect.sender, end]] : []);
    for (const event of [...timeline.events].reverse()) {
      // A Node application outlives its child, and may emit through the next one before the history has that boot.
      const { killed, endingAt } = timeline.boot(event.boot);
      const isOfSuccessor = killed && event.sentAt > endingAt;
      if (arrivals.has(event.id) && !isOfSuccessor) nextArrival.set(event.sender, arrivals.get(event.id));
      if (arrivals.has(event.id) || !event.answer || event.sentAt > end) continue;
      const doubts = mayBeOutside(timeline, session, commands, event);
      const skippedAt = nextArrival.get(event.sender) ?? Infinity;
      // A plan that has failed in the middle of a round has not waited for the last events.
      if (!doubts || (skippedAt === Infinity && !timeline.roundAt(event.sentAt).flushedAt)) continue;
      yield unless({ ...doubts, ...mayBeMissed(timeline, session, event, skippedAt) },
        `${nameOf(session)} missed ${describe(event)} without the notice of a gap`);
    }
  }
}

/** No event reaches a socket after its removal, not even if an earlier join arrives late. */
export function* ignoredRemovals(timeline) {
  for (const session of timeline.sessions) {
    for (const command of timeline.commandsFor(session)) {
      for (const event of session.received.map(({ id }) => timeline.events[id])) {
        if (!removes(command, event.room) || !precedes(command, event)) continue;
        yield unless(mayBeUnapplied(timeline, session, command, event),
          `${nameOf(session)} got ${describe(event)} after the ${command.op} of ${seconds(command.sentAt)}`);
      }
    }
  }
}

/** The periods in which clients have joined rooms at `receiver` without the confirmation of all nodes. */
function unconfirmedJoins(timeline, receiver) {
  const isAtReceiver = ({ boot }) => boot === receiver.id;
  // The gap that such a join causes may close its client before the admission has ended.
  const attempts = timeline.reconnectsAtGaps ? timeline.attempts.filter(isAtReceiver) : [];
  const joins = timeline.sessions.flatMap((session) => session.connections.filter(isAtReceiver).flatMap((one) => [
    ...timeline.isConfirmed(one) ? [] : [[one.askedAt, one.from]],
    ...one.joinedAt ? [[one.from, one.joinedAt]] : [],
    ...timeline.commandsFor(session).filter(({ op, answer }) => op === 'join' && !(answer?.complete && !answer.gone.length))
      .map(({ sentAt, answeredAt }) => [sentAt, timeline.dueAt(answeredAt)]),
  ]));
  return [...joins, ...attempts.map(({ askedAt, to }) => [askedAt, to])];
}

/** Whether `receiver` has logged that it gave up waiting for a session. That session may still arrive. */
function hasLateMove(timeline, receiver, time) {
  return timeline.logged('backend', /recovery: a session has not arrived in time/, 0, time)
    .some(({ boot, at }) => boot === receiver.id && timeline.isShaken(at) && timeline.follows(time, at));
}

function mayHaveDiscarded(timeline, sender, { boot, cause, at }) {
  const [receiver, since] = [timeline.boot(boot), at - timeline.grace_ms];
  const endedHolding = sender.endingAt < at && timeline.endedHolding(sender) && since < timeline.endKnownAt(sender);
  const round = timeline.roundAt(timeline.outages(since, at)[0]?.from ?? at);
  if (!round || sender.startedAt > at || sender.endedAt < round.from) return { endedHolding };
  const hasSent = [...timeline.events, ...timeline.publishes, ...timeline.tasks]
    .some((one) => one.boot === sender.id && round.has(one.sentAt));
  const mayMissMove = cause === 'partition' && hasSent;
  const mayMissRoom = cause === 'unreachable' && timeline.mayFilter;
  const wasUnheard = ([from, to]) => timeline.follows(at, from, to) && timeline.mayBeCutOff(sender, receiver, from, to);
  // A node that stops hands its sessions, with their rooms, to any other.
  const handedOver = (one) => !one.killed && timeline.follows(at, one.endingAt, one.endedAt) &&
    [one, receiver].some((holder) => timeline.mayBeCutOff(sender, holder, one.endingAt, one.endedAt));
  const overflowed = (flood) => flood.boot === sender.id && flood.bytes >= timeline.queue_bytes && wasUnheard([flood.at]);
  return {
    holdEnded: timeline.holdMayHaveEnded(sender, receiver, since, at),
    overflow: cause === 'overflow' && timeline.floods.some(overflowed),
    strangers: cause === 'partition' && timeline.mayBeStrangers(sender, receiver, since, at),
    endedHolding,
    blindMove: mayMissMove && timeline.sessions.flatMap((session) => timeline.blindMoves(session, sender))
      .some((move) => move.boot === boot && timeline.follows(at, move.askedAt, move.from)),
    lateMove: mayMissMove && hasLateMove(timeline, receiver, at),
    filteredJoin: mayMissRoom && unconfirmedJoins(timeline, receiver).some(wasUnheard),
    handover: (mayMissMove || mayMissRoom) && round.ended.some((one) => one !== sender && handedOver(one)),
  };
}

/** A node reports a gap for clients only if something for it may have been discarded. */
export function* falseGaps(timeline) {
  for (const gap of timeline.gaps) {
    const senders = timeline.boots.filter(({ slot }) => slot === gap.peer);
    yield unless(senders.map((sender) => mayHaveDiscarded(timeline, sender, gap)).findLast(anyApplies) ?? {},
      `${gap.boot} reported a gap (${gap.cause}) for ${gap.peer} at ${seconds(gap.at)}, but nothing had to be discarded`);
  }
}

/** A fault of one node closes no client of another. A paused node may find that a poll's HTTP timeout has passed. */
export function* closedBystanders(timeline) {
  for (const session of timeline.sessions) {
    for (const { boot, to, reason, closedByClient } of session.connections) {
      if (to === undefined || closedByClient || timeline.boot(boot).endingAt < to) continue;
      if (timeline.commandsFor(session).some(({ op, sentAt }) => op === 'disconnect' && sentAt < to)) continue;
      yield unless({
        pausedPoll: session.transport === 'polling' && timeline.wasPaused(timeline.boot(boot), to),
        lostRemoval: timeline.hasLostRemoval(timeline.boot(boot), to, to),
        gap: timeline.reconnectsAtGaps &&
          timeline.gaps.some((gap) => gap.boot === boot && Math.abs(to - gap.at) < timeline.grace_ms),
        // A smaller side closes its clients half a hold after its lease of 11 s, which may be 6 s old when a fault begins.
        fenced: timeline.outages(to, to).some(({ from }) => from + 5000 + timeline.hold_ms / 2 < to) &&
          timeline.logged('backend', /cut off from most hosts/, to - timeline.grace_ms, to).some((line) => line.boot === boot),
        // A bar can reach a node through a third one while a fault holds the leave. It then closes the room's member.
        barred: timeline.commandsFor(session).some((command) => timeline.bars(command) && command.sentAt < to &&
          timeline.mayBeHeld(command, session, to)) &&
          timeline.logged('backend', / closed user=.* cause=barred/, to - timeline.grace_ms, to)
            .some(({ text }) => text.includes(`user=${session.user} `)),
        ...to === session.connections.at(-1).to && timeline.mayLackRemoval(session, to),
      }, `${session.user} lost its connection to ${boot} at ${seconds(to)}: ${reason}`);
    }
  }
}
