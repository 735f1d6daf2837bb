// A history with the questions that several rules ask. A period is { from, to }, and no period outlasts its round.
import { separates } from './history.mjs';
import { timeoutsAt } from './timeouts.mjs';

export const overlaps = (period, from, to = from) => period.from <= to && from <= period.to;

/** The first time from `time` on that is inside none of the periods. */
function endOf(periods, time) {
  const current = periods.find(({ from, to }) => from <= time && time < to);
  return current ? endOf(periods, current.to) : time;
}

export class Timeline {
  /** For each cut or pause, the period until the links work again. */
  #outages;
  /** For each boot that may have begun to serve without some member, the period until it has met them all. */
  #searches;
  #lines = new Map();

  constructor(history) {
    Object.assign(this, history, timeoutsAt(history.slowness));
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
    this.#outages = this.faults.map((fault) => ({ ...fault, ...this.#untilHealed(fault.from, this.#settledAt(fault)) }));
    const started = this.rounds.flatMap((round) => round.started);
    const searches = started.flatMap((boot) => this.#searchOf(boot) ?? []);
    this.#searches = [...searches, ...searches.flatMap((search) => this.#sharedSearches(search, started))];
  }

  #untilHealed(from, to) {
    const round = this.roundAt(from);
    return { from, to: Math.min(to, round.healedAt ?? round.to) };
  }

  #withReunion(period) { return { ...period, to: Math.min(period.to + this.reunion_ms, this.roundAt(period.from).to) }; }

  #settledAt({ from, to = Infinity }) {
    if (to - from < this.brief_ms) return to + this.catchUp_ms;
    return to + this.relink_ms + (to - from > this.hold_ms ? this.heal_ms : 0);
  }

  /** The members find a seed by themselves. Any other node needs a seed that runs. */
  #searchOf(boot) {
    const { startedAt, readyAt = Infinity } = boot;
    const seeds = this.boots.filter((seed) => seed.isSeed && !(seed.endingAt < readyAt));
    const guidedAt = boot.isSeed ? 0 : Math.min(...seeds.map((seed) => seed.readyAt ?? Infinity));
    const gaveUp = guidedAt > startedAt && readyAt - startedAt >= this.join_ms;
    if (!gaveUp && !this.isShaken(startedAt, readyAt)) return null;
    const foundAt = endOf(this.#outages, Math.max(readyAt, guidedAt + this.relink_ms));
    return { boot, gaveUp, ...this.#untilHealed(startedAt, foundAt) };
  }

  /** A node that has given up serves as a cluster of its own. A boot that meets it first joins it, and serves at once. */
  #sharedSearches({ boot: loner, gaveUp, to }, started) {
    const hasMet = (boot) => this.logged('backend', new RegExp(`member ${loner.slot} .* is up`), boot.startedAt, boot.readyAt)
      .some((line) => line.boot === boot.id);
    return started
      .filter((boot) => gaveUp && loner.startedAt + this.join_ms < boot.readyAt && boot.readyAt < to && hasMet(boot))
      .map((boot) => ({ boot, from: boot.startedAt, to }));
  }

  boot(id) { return this.boots.find((boot) => boot.id === id); }

  roundAt(time) { return this.rounds.find((round) => round.has(time)); }

  /** The matching lines that the nodes of `app` have logged between two times. A line may reach the test after its effect. */
  logged(app, pattern, from, to) {
    const key = `${app} ${pattern}`;
    if (!this.#lines.has(key)) this.#lines.set(key, this.lines.filter((line) => line.app === app && pattern.test(line.text)));
    return this.#lines.get(key).filter(({ at }) => from <= at && at <= to + this.grace_ms);
  }

  /** Whether the boot's node of `app` has ever logged such a line. */
  hasLogged({ id }, app, pattern) { return this.logged(app, pattern, 0, Infinity).some(({ boot }) => boot === id); }

  /** The boots that have served for the whole time between these two. */
  serving(from, to) { return this.boots.filter(({ readyAt, endingAt }) => readyAt < from && !(endingAt < to)); }

  /** The cuts and pauses that were in effect, or had not settled, at some time between these two. */
  outages(from, to) { return this.#outages.filter((outage) => overlaps(outage, from, to)); }

  isShaken(from, to) { return this.outages(from, to).length > 0; }

  /** Whether the disk was full for the whole time between these two. */
  hasFullDisk(from, to = from) {
    return this.shortages.some((shortage) => shortage.kind === 'full_disk' && shortage.from <= from && !(shortage.to < to));
  }

  /** Whether some node may have been unable to reach another, or has not known it. */
  isUnsettled(from, to) { return this.isShaken(from, to) || this.#searches.some((search) => overlaps(search, from, to)); }

  /** By when a message of this time must have reached all living nodes, or have been discarded. */
  dueAt(time) { return endOf([...this.#outages, ...this.#searches], time + this.flight_ms); }

  /** Whether something at `time` can be the report of what happened during this period. */
  follows(time, from, to = from) { return from <= time && time <= this.dueAt(to) + this.grace_ms; }

  wasPaused({ slot }, from, to) {
    return this.outages(from, to).some(({ kind, side }) => kind === 'pause' && side.includes(slot));
  }

  mayBeStrangers(one, other, from, to) {
    return one !== other && this.#searches.some((search) => [one, other].includes(search.boot) && overlaps(search, from, to));
  }

  /** Whether the backends of two boots may have had no link. Gossip can make a node give up a member that it reaches itself. */
  mayBeCutOff(one, other, from, to = from) {
    const gaveUp = (boot, { slot }, outage) =>
      this.logged('backend', new RegExp(`member ${slot} .* is down`), outage.from, to).some((line) => line.boot === boot.id);
    return this.mayBeStrangers(one, other, from, to) || this.outages(from, to)
      .some((outage) => separates(outage, one, other) || gaveUp(one, other, outage) || gaveUp(other, one, outage));
  }

  holdMayHaveEnded(one, other, from, to = from) {
    const between = this.#outages.filter((outage) => separates(outage, one, other));
    return between.some((outage) => {
      const beyond = { from: outage.from + this.hold_ms, to: endOf(between, outage.from) };
      return beyond.from < beyond.to && overlaps(beyond, from, to);
    });
  }

  /** Whether the faults of the round have kept some nodes apart for longer than the hold. */
  mayOutlastHold(round) {
    return this.outages(round.from, round.to).some(({ from }) => endOf(this.#outages, from) - from > this.hold_ms);
  }

  /** The periods in which shards may have waited for a link or a member, if they overlap these times. */
  stalls(from, to) {
    return [...this.#outages, ...this.#searches].map((one) => this.#withReunion(one)).filter((one) => overlaps(one, from, to));
  }

  /**
   * Whether two parts of a cluster may have served without each other. That takes a start without some member, or a node that has
   * logged the loss of a living one. Behind a firewall that rejects, a suspicion is enough.
   */
  maySplit(app, from, to) {
    const isOfLiving = ({ text, at }) =>
      this.boots.some(({ slot, startedAt, endedAt }) => text.includes(`member ${slot} `) && startedAt < at && !(endedAt < at));
    // No member goes down in a brief cut by itself.
    const isBrief = (stall) => stall.kind === 'cut' && this.outages(stall.from, stall.to).length === 1 &&
      this.faults.some((fault) => fault.from === stall.from && fault.to - fault.from < this.brief_ms);
    const splits = (stall) => stall.boot || !isBrief(stall) &&
      this.logged(app, stall.kind === 'reject' ? / is (down|suspect)/ : / is down/, stall.from, stall.to).some(isOfLiving);
    // The sides cannot merge while a further fault stalls the shards.
    const stalls = this.stalls(0, Infinity);
    return stalls.some((stall) => overlaps({ from: stall.from, to: endOf(stalls, stall.from) }, from, to) && splits(stall));
  }

  /** From the end of a boot until the others have taken over its shards. Only their logs can show a slow detection. */
  takeoverOf(app, { slot, endingAt, endedAt = Infinity }) {
    const verdicts = this.logged(app, new RegExp(`member ${slot} .* is down`), endingAt, endedAt + this.loneDetection_ms);
    const noticedAt = Math.max(endedAt + this.detection_ms, ...verdicts.map(({ at }) => at));
    return this.#withReunion(this.#untilHealed(endingAt, endOf(this.#outages, noticedAt)));
  }

  /** The killed boots whose shards may have had no owner at some time between these two. */
  crashed(app, from, to) { return this.boots.filter((boot) => boot.killed && overlaps(this.takeoverOf(app, boot), from, to)); }

  /** Whether the boot has ended without a chance to hand its state over. */
  endedAbruptly(boot) { return boot.killed || this.isShaken(boot.endingAt, boot.endedAt); }

  /** The excuses for a failed call at a node that does not serve. */
  unready({ boot, sentAt, answeredAt }) {
    const { readyAt, endingAt } = this.boot(boot);
    return { starting: !(readyAt < sentAt), ending: endingAt < answeredAt };
  }

  /**
   * Admission waits a second for the other nodes, so a quicker one in a calm cluster has reached them all. A Node application
   * admits at once, and reports the result of `synced()` afterwards.
   */
  isConfirmed({ askedAt, from, sync }) {
    return (this.isNode ? sync?.isComplete : from - askedAt < 1000) && !this.isShaken(askedAt, sync?.at ?? from);
  }

  /** Whether a sender may leave out the nodes on which it knows no member of a room. Only then does a join need confirmations. */
  get mayFilter() { return !this.isNode || this.filtersByRoom; }

  /** From when the events and requests of all nodes must reach the rooms of this connection. */
  knownAt(connection) {
    const { from, sync } = connection;
    if (!this.mayFilter) return from;
    return Math.min(from + this.grace_ms, this.isConfirmed(connection) ? sync?.at ?? from : Infinity);
  }

  /** The boots that may have had the session between two times. A node that stops may hand the session to any other. */
  holdersOf({ connections }, from, to) {
    return connections.flatMap((connection, i) => {
      const [home, leftAt] = [this.boot(connection.boot), connections[i + 1]?.from ?? Infinity];
      if (!overlaps({ from: connection.askedAt, to: leftAt }, from, to)) return [];
      if (home.killed || !(home.endingAt < Math.min(leftAt, to))) return [home];
      return this.boots.filter((boot) => boot.startedAt < to && !(boot.endedAt < home.endingAt));
    });
  }

  /** Whether a fault may have kept the event or command from the session until `time`. */
  mayBeHeld(message, session, time = message.sentAt) {
    const { sentAt, answeredAt = sentAt } = message;
    const [sender, arrival] = [this.boot(message.boot), answeredAt + this.flight_ms];
    return time <= this.dueAt(answeredAt) && this.holdersOf(session, sentAt, arrival)
      .some((holder) => this.mayBeCutOff(sender, holder, sentAt, arrival) || this.wasPaused(holder, sentAt, arrival));
  }

  mayBeOnItsWay(message, session, time) {
    return !(time > message.answeredAt + this.flight_ms) || this.mayBeHeld(message, session, time);
  }

  /** Whether the boot has ended while it may have held messages. A node that stops logs their loss. */
  endedHolding({ id, killed, endingAt, endedAt = Infinity }) {
    return this.isUnsettled(endingAt, endedAt) &&
      (killed || this.logged('backend', /this node leaves/, endingAt, endedAt).some(({ boot }) => boot === id));
  }

  /** The excuses for a message that has ended with its node. A node that stops tells any lasting member what it held. */
  mayHaveDiedWith(message, session) {
    const [sender, round] = [this.boot(message.boot), this.roundAt(message.sentAt)];
    if (!round.ended.includes(sender)) return {};
    const { killed, endingAt, endedAt } = sender;
    const isWitness = (boot) =>
      boot.startedAt < round.from && !(boot.endingAt < round.to) && !this.mayBeCutOff(sender, boot, endingAt, endedAt);
    return {
      diedInFlight: killed && endingAt < message.answeredAt + this.flight_ms,
      diedHeld: this.mayBeHeld(message, session, endingAt) && this.endedHolding(sender) &&
        (killed || !this.boots.some(isWitness)),
    };
  }

  /** By when a node must know that a member has ended with messages for it. It may have to wait for the end of the hold. */
  endKnownAt({ endedAt = Infinity }) { return Math.max(this.dueAt(endedAt), endedAt + this.loneDetection_ms) + this.hold_ms; }

  /** The gaps that nodes of the session have reported for the node of `message`, if a fault may have held that message. */
  gapsFor(session, message) {
    if (!this.mayBeHeld(message, session)) return [];
    const [sender, dueAt] = [this.boot(message.boot), this.dueAt(message.answeredAt)];
    const until = (sender.endingAt < dueAt ? this.endKnownAt(sender) : dueAt) + this.grace_ms;
    return this.gaps.filter(({ boot, peer, at }) => peer === sender.slot && at > message.sentAt && at < until &&
      this.holdersOf(session, message.sentAt, at).includes(this.boot(boot)));
  }

  /** The connections with which the session has come to another node while `sender` may have been silent for either node. */
  blindMoves(session, sender) {
    return session.connections.filter(({ boot, askedAt, from }, i) => i > 0 && boot !== session.connections[i - 1].boot &&
      this.holdersOf(session, askedAt, from).some((holder) => this.mayBeCutOff(sender, holder, askedAt, from)));
  }

  /**
   * The excuses for a session that ends at `time`, because a blind move may have kept a removal from it. That of another user
   * counts only if its source had not met the new node, which therefore never learns whom it selects.
   */
  mayLackRemoval(session, time) {
    const movesWithout = (command) => this.blindMoves(session, this.boot(command.boot)).filter(({ askedAt, from }) =>
      command.op !== 'join' && command.sentAt < from && this.mayBeHeld(command, session, askedAt) && this.follows(time, from));
    return {
      missedRemoval: this.commandsFor(session).some((command) => movesWithout(command).length > 0),
      unknownRemoval: this.commands.some((command) => command.boot && movesWithout(command)
        .some(({ boot, from }) => this.mayBeStrangers(this.boot(command.boot), this.boot(boot), command.sentAt, from))),
    };
  }

  /** Whether the boot has said between these times that it ends all its sessions, for a removal that it may have missed. */
  hasLostRemoval(boot, from, to) {
    const isLost = ({ op, boot: sourceId, sentAt }, { text, at }) => {
      const source = this.boot(sourceId);
      return op !== 'join' && source?.endingAt < at && text.includes(`a leave or disconnect of ${source.slot} has not reached`) &&
        (this.mayBeCutOff(source, boot, sentAt, source.endingAt) || source.killed && source.endingAt < sentAt + this.flight_ms);
    };
    return this.logged('backend', /has not reached this node/, from - this.grace_ms, to)
      .some((line) => line.boot === boot.id && this.commands.some((command) => isLost(command, line)));
  }

  /** Whether the command also bars the token with which its user starts a later session. */
  bars({ op, bar = true }) { return op === 'leave' && bar && !this.isNode; }

  commandsFor({ user, connections }) {
    return this.commands
      .filter((command) => command.user === user && (command.sentAt > connections[0].askedAt || this.bars(command)));
  }
}
