// What a trial has done and seen, and what its faults may have caused.
//
// All times are milliseconds on the clock of the test. A time that has not come is undefined, so comparisons with it are false.

export function emptyHistory(slowness = 1) {
  return {
    hold_ms: 60_000 * slowness,
    /** This stands for the second that a join may take to reach all nodes, and that a gap may take to be reported. */
    grace_ms: 2000 * slowness,
    queue_bytes: 16 << 20,
    /** A node may keep this much more memory than it had before its first client. Sanitizers keep more than allocators do. */
    growth_bytes: (slowness > 1 ? 64 : 8) << 20,
    /** Other programs may take the CPU for so long that the move of a session runs into a timeout. */
    isBusy: false,
    hasRecovery: true,
    hasLogs: true,
    hasCopies: true,
    // For entities with copies, a round also has `changesLostBefore` and `changesLost`.
    // For rooms with history, a round also has `entriesLostBefore`, `logs: { copies, lost, at }` and perhaps `branches`.
    rounds: [], // { from, loadedAt, healedAt, flushedAt, entities, lostBefore, lostAfter, documents, presence }
    boots: [], // { id, host, isSeed, startedAt, readyAt, endingAt, endedAt, killed, unplugged }
    faults: [], // { kind, side, others, from, to }
    floods: [], // { boot, bytes, at }
    // `notices` has the times of `gossamer:gap`. A connection is { boot, askedAt, from, to, reason, closedByClient, presence }.
    // Its `triedBefore` lists the boots at which the client has failed to connect since its last connection.
    // Its `joinedAt` is the time of the last ack of a join.
    sessions: [], // { user, transport, isQuiet, startsAnew, rooms, received, notices, connections }
    events: [], // { id, room, boot, sender, sentAt, answeredAt, answer }
    commands: [], // { op, user, room, boot, sender, sentAt, answeredAt, answer }
    queries: [], // { op, room, boot, sentAt, answeredAt, answer }
    calls: [], // { app, op, key, line, boot, sender, sentAt, answeredAt, position, isSet, lines, error }
    publishes: [], // { id, room, hasKey, boot, sentAt, answeredAt, position, error }. A repeat has the same id.
    streams: [], // { user, room, got: [{ id, position, at } or { isReset, position, at }] }, across the user's sessions
    discards: [], // { boot, at }
    restorations: [], // The times at which the metrics showed all copies of the logs in place.
    entityRestorations: [], // The same for the copies of entities.
    gaps: [], // { boot, peer, cause, at }
    exits: [], // { boot, app, status, report, at }
    baseline: [], // { boot, app, descriptors, memory_bytes, queued_bytes, sockets }
    usage: [], // The same is measured again when all clients have gone.
  };
}

/** A move waits this long for a silent member. */
const barrier_ms = 1500;
/** A client starts anew if its move takes longer. */
const move_ms = 8000;

export const seconds = (time) => `${(time / 1000).toFixed(3)} s`;

/** Whether the fault is between these two boots. */
export function separates({ side, others }, one, other) {
  return (side.includes(one.host) && others.includes(other.host)) || (side.includes(other.host) && others.includes(one.host));
}

/** A history with the questions that several rules ask. A fault excuses nothing beyond its round. */
export class Timeline {
  constructor(history) {
    Object.assign(this, history);
    this.rounds = history.rounds.map((round, i) => {
      const to = history.rounds[i + 1]?.from ?? Infinity;
      const has = (time) => time >= round.from && time < to;
      return {
        ...round, to, has,
        name: `round ${i + 1}`,
        faults: history.faults.filter((fault) => has(fault.from)),
        started: history.boots.filter((boot) => has(boot.startedAt)),
        ended: history.boots.filter((boot) => has(boot.endingAt)),
      };
    });
  }

  boot(id) { return this.boots.find((boot) => boot.id === id); }

  roundAt(time) { return this.rounds.find((round) => round.has(time)); }

  /** Whether a cut or pause of this round has begun. Gossip spreads its effects to all nodes, and they outlast the fault. */
  isShaken(time) { return this.roundAt(time)?.faults.some((fault) => fault.from <= time) ?? false; }

  /** Whether the boot may have given up its search for the others in this round. The members find a seed by themselves. */
  startedApart(boot, round) {
    if (!round.started.includes(boot)) return false;
    const guides = (seed) => seed.isSeed && seed.readyAt < boot.startedAt && !(seed.endingAt < boot.readyAt);
    return round.faults.some((fault) => !(fault.from > boot.readyAt)) || !(boot.isSeed || this.boots.some(guides));
  }

  mayBeStrangers(one, other, round) {
    return one !== other && (this.startedApart(one, round) || this.startedApart(other, round));
  }

  /** Whether two parts of the cluster may have served without each other. */
  maySplit(round) { return round.faults.length > 0 || round.started.some((boot) => this.startedApart(boot, round)); }

  isOrderly(round) { return !this.maySplit(round) && !round.ended.some((boot) => boot.killed); }

  holdMayHaveEnded(one, other, round, time) {
    return round.faults.some((fault) => separates(fault, one, other) && time - fault.from > this.hold_ms);
  }

  /** Admission waits a second for the other nodes, so a quicker one in a calm cluster has reached them all. */
  isConfirmed({ askedAt, from }) { return from - askedAt < 1000 && !this.isShaken(from); }

  /** From when all nodes must know the rooms of this connection. */
  knownAt(connection) { return connection.from + (this.isConfirmed(connection) ? 0 : this.grace_ms); }

  /**
   * The gaps that nodes of the session have reported for the node of `message`, between its sending and `until`. A node that
   * stops may hand the session to any other.
   */
  gapsFor(session, message, until = Infinity) {
    const { host } = this.boot(message.boot);
    const mayHaveHad = ({ boot, at }) => session.connections.some((connection, i) =>
      connection.boot === boot || (this.boot(connection.boot).endingAt < at && at < session.connections[i + 1]?.from));
    return this.gaps.filter((gap) => gap.peer === host && gap.at > message.sentAt && gap.at < until && mayHaveHad(gap));
  }

  /** The connections with which the session has come to another node in this round, while a member may have been silent. */
  blindMoves({ connections }, round) {
    const wasSlow = ({ askedAt, from }) => this.isBusy && from - askedAt > barrier_ms;
    return connections.filter((one, i) =>
      i > 0 && one.boot !== connections[i - 1].boot && round.has(one.from) && (this.isShaken(one.from) || wasSlow(one)));
  }

  /** Whether a client has started anew at `receiver` because its move took too long. The old session may still arrive. */
  hasLateMove(receiver, round) {
    return this.sessions.some(({ user, connections: [first] }) =>
      first?.boot === receiver.id && round.has(first.from) && this.isShaken(first.from) && first.from - first.askedAt > move_ms &&
      this.sessions.some(({ user: other, connections }) =>
        other === user && connections.at(-1)?.to <= first.askedAt && connections.at(-1).boot !== receiver.id));
  }

  /** Whether a blind move may have kept a removal from the session. Its sender does not remember whom a removal has selected. */
  mayLackRemoval(session, time) {
    const round = this.roundAt(time);
    return this.blindMoves(session, round).some(({ from }) =>
      from <= time && this.commands.some(({ op, sentAt }) => op !== 'join' && round.has(sentAt) && sentAt < from));
  }

  /** Whether the message's node has crashed in its round, or has stopped when it could tell no lasting member what it held. */
  mayHaveDiedWith(message) {
    const [sender, round] = [this.boot(message.boot), this.roundAt(message.sentAt)];
    if (!round.ended.includes(sender)) return false;
    const isWitness = (boot) => boot.startedAt < round.from && !(boot.endingAt < round.to) &&
      !round.faults.some((fault) => fault.from < sender.endedAt && separates(fault, sender, boot));
    return sender.killed || !this.boots.some(isWitness);
  }

  commandsFor({ user, connections }) {
    return this.commands.filter((command) => command.user === user && command.sentAt > connections[0].askedAt);
  }
}
