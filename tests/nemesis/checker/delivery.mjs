// The promises of docs/delivery.md. Each rule takes a Timeline, and yields one sentence for each violation.
import { seconds, separates } from './history.mjs';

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

/** Whether the command must have been applied to the session before the event reaches it. */
function precedes(timeline, session, command, event) {
  if (!command.answer || !(command.answeredAt <= event.sentAt)) return false;
  const round = timeline.roundAt(command.sentAt);
  const [source, home] = [timeline.boot(command.boot), timeline.boot(session.connections[0].boot)];
  const knowsHome = !timeline.mayBeStrangers(source, home, round) &&
    !timeline.holdMayHaveEnded(source, home, round, command.answeredAt);
  const { complete = true, gone = [] } = command.answer; // A bare `ok` claims that the command is done.
  if (complete && gone.length === 0 && knowsHome) return true;
  // A source that survives keeps its removals for the nodes that it knows, through an overflow and beyond the hold.
  const isKept = command.op !== 'join' && !round.ended.includes(source) && !timeline.mayBeStrangers(source, home, round) &&
    session.connections.every(({ boot }) => boot === home.id);
  if (!isKept && timeline.gapsFor(session, command).length > 0) return false;
  return command.sender === event.sender || (event.sentAt > round.healedAt && !timeline.mayHaveDiedWith(command));
}

function isMember(timeline, session, commands, event) {
  const mayOvertake = (command) => command.sentAt < timeline.roundAt(event.sentAt).to &&
    !(command.sender === event.sender && command.sentAt > event.sentAt);
  if (commands.some((command) => removes(command, event.room) && mayOvertake(command))) return false;
  if (session.rooms.includes(event.room)) return event.sentAt > timeline.knownAt(session.connections[0]);
  return commands.some((command) =>
    command.op === 'join' && command.room === event.room && precedes(timeline, session, command, event));
}

/** Whether the client itself has got the notice of a gap that explains the loss, or its session has ended before it could. */
function wasTold(timeline, session, event, skippedAt) {
  const { grace_ms } = timeline;
  const { to: end } = session.connections.at(-1);
  const round = timeline.roundAt(event.sentAt);
  if (end < skippedAt + grace_ms && end < round.flushedAt && timeline.mayLackRemoval(session, end)) return true;
  // The log and the notice reach the test on different ways, so either may come first.
  return timeline.gapsFor(session, event, Math.max(skippedAt, round.to) + grace_ms).some((gap) =>
    end < gap.at + grace_ms || session.notices.some((at) => at > Math.max(event.sentAt, gap.at - grace_ms)));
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
      if (arrivals.has(event.id)) nextArrival.set(event.sender, arrivals.get(event.id));
      if (arrivals.has(event.id) || !event.answer || !isMember(timeline, session, commands, event)) continue;
      const skippedAt = nextArrival.get(event.sender) ?? Infinity;
      const isDue = skippedAt < Infinity || (end > timeline.roundAt(event.sentAt).flushedAt && !timeline.mayHaveDiedWith(event));
      if (!isDue || wasTold(timeline, session, event, skippedAt)) continue;
      yield `${nameOf(session)} missed ${describe(event)} without the notice of a gap`;
    }
  }
}

/** No event reaches a socket after its removal, not even if an earlier join arrives late. */
export function* ignoredRemovals(timeline) {
  for (const session of timeline.sessions) {
    for (const command of timeline.commandsFor(session)) {
      const leaked = session.received.map(({ id }) => timeline.events[id])
        .find((event) => removes(command, event.room) && precedes(timeline, session, command, event));
      if (leaked) yield `${nameOf(session)} got ${describe(leaked)} after the ${command.op} of ${seconds(command.sentAt)}`;
    }
  }
}

/** Whether a node has stopped while a member was silent. It hands its sessions, with their rooms, to any other. */
const mayHaveHandedOver = (timeline, round) => round.ended.some((boot) => !boot.killed && timeline.isShaken(boot.endedAt));

/** Whether a client has joined a room at `receiver` while `sender` may have filtered that room out. */
function mayHaveFiltered(timeline, receiver, round) {
  return timeline.sessions.some((session) => session.connections.some((connection) => {
    if (connection.boot !== receiver.id) return false;
    if (round.has(connection.joinedAt) && timeline.isShaken(connection.joinedAt)) return true;
    const isSlowJoin = ({ op, sentAt, answer }) =>
      op === 'join' && round.has(sentAt) && !(answer?.complete && !answer.gone.length);
    return (round.has(connection.from) && !timeline.isConfirmed(connection)) || timeline.commandsFor(session).some(isSlowJoin);
  }));
}

/** Whether a session may have come to `receiver` without events of `sender`. */
function mayHaveMoved(timeline, sender, receiver, round) {
  if (!timeline.events.some(({ boot, sentAt }) => boot === sender.id && round.has(sentAt))) return false;
  return mayHaveHandedOver(timeline, round) || timeline.hasLateMove(receiver, round) ||
    timeline.sessions.some((session) => timeline.blindMoves(session, round).some(({ boot }) => boot === receiver.id));
}

function mayHaveDiscarded(timeline, sender, round, { boot, cause, at }) {
  const receiver = timeline.boot(boot);
  const endedHolding = round.ended.includes(sender) && sender.endingAt < at && timeline.isShaken(sender.endedAt);
  if (endedHolding && at < round.to + timeline.hold_ms + timeline.grace_ms) return true;
  if (at < round.from || at > round.to + timeline.grace_ms || sender.startedAt > at || sender.endedAt < round.from) return false;
  if (timeline.holdMayHaveEnded(sender, receiver, round, at)) return true;
  switch (cause) {
    case 'partition':
      return timeline.mayBeStrangers(sender, receiver, round) || mayHaveMoved(timeline, sender, receiver, round);
    case 'unreachable': return mayHaveFiltered(timeline, receiver, round) || mayHaveHandedOver(timeline, round);
    case 'overflow': return round.faults.some((fault) => separates(fault, sender, receiver)) &&
      timeline.floods.some((flood) => flood.boot === sender.id && round.has(flood.at) && flood.bytes >= timeline.queue_bytes);
    default: return false;
  }
}

/** A node reports a gap for clients only if something for it may have been discarded. */
export function* falseGaps(timeline) {
  for (const gap of timeline.gaps) {
    const senders = timeline.boots.filter(({ host }) => host === gap.peer);
    if (!senders.some((sender) => timeline.rounds.some((round) => mayHaveDiscarded(timeline, sender, round, gap)))) {
      yield `${gap.boot} reported a gap (${gap.cause}) for ${gap.peer} at ${seconds(gap.at)}, but nothing had to be discarded`;
    }
  }
}

/** A fault of one node closes no client of another. A paused node may find that a poll's HTTP timeout has passed. */
export function* closedBystanders(timeline) {
  for (const session of timeline.sessions) {
    for (const { boot, to, reason, closedByClient } of session.connections) {
      const { host, endingAt } = timeline.boot(boot);
      if (to === undefined || closedByClient || endingAt < to) continue;
      const wasPaused = timeline.roundAt(to).faults.some(({ kind, side }) => kind === 'pause' && side.includes(host));
      const wasRemoved = timeline.commandsFor(session).some(({ op, sentAt }) => op === 'disconnect' && sentAt < to);
      if (wasRemoved || (wasPaused && session.transport === 'polling')) continue;
      if (to === session.connections.at(-1).to && timeline.mayLackRemoval(session, to)) continue;
      yield `${session.user} lost its connection to ${boot} at ${seconds(to)}: ${reason}`;
    }
  }
}
