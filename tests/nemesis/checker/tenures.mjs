// Who has had which game, and which faults may have disturbed a player.
//
// A worker is one life of an application, and has the id of its first boot. A tenure is the time for which a worker has a game.
import { overlaps } from './timeline.mjs';

/**
 * The tenures of each key: { key, game, worker, boot, isRestored, from, to, lostAt, playedAt }. `boot` is the worker's last one.
 * A tenure lasts until `keyLost` or until its worker begins to end, but at least until its last answered play.
 */
export function tenuresOf({ boots, gameChanges, plays }) {
  const tenures = new Map([...gameChanges, ...plays].map(({ key }) => [key, []]));
  const latest = (key, worker, time) => tenures.get(key).findLast((tenure) => tenure.worker === worker && tenure.from <= time);
  for (const { change, key, game, worker, at } of gameChanges) {
    if (change !== 'lost') {
      const boot = boots.findLast((candidate) => candidate.worker === worker);
      const to = Math.max(at, boot.endingAt ?? Infinity);
      tenures.get(key).push({ key, game, worker, boot, isRestored: change === 'restored', from: at, to });
    } else if (game) {
      const tenure = latest(key, worker, at);
      Object.assign(tenure, { lostAt: at, to: Math.min(tenure.to, at) });
    }
  }
  for (const { key, worker, appliedAt } of plays) {
    const tenure = latest(key, worker, appliedAt);
    if (tenure) Object.assign(tenure, { playedAt: appliedAt, to: Math.max(tenure.to, appliedAt) });
  }
  return tenures;
}

/** A restored value that was withdrawn before any play has never made its worker a holder. */
export const isUncommitted = ({ isRestored, lostAt, playedAt }) => isRestored && lostAt !== undefined && playedAt === undefined;

/** From the end of a boot until its keys can be used again. Only its goodbye, its host or its next boot proves that end. */
function absenceOf(timeline, boot) {
  const { worker, slot, host, killed, victim, endingAt, endedAt = Infinity, unplugged } = boot;
  const hasWitness = timeline.serving(endingAt, endedAt).some((other) => other.host === host);
  const nextBoot = timeline.boots.find((next) => next.slot === slot && next.startedAt > endingAt);
  if (unplugged || timeline.isShaken(endingAt, endedAt) || (killed && !victim && !hasWitness)) {
    const holdEnd = timeline.takeoverOf('backend', boot).to + (timeline.storesGames ? 0 : timeline.hold_ms);
    const returnedAt = Math.max(nextBoot?.readyAt ?? Infinity, timeline.dueAt(endedAt));
    return { from: endingAt, to: Math.min(holdEnd, returnedAt + timeline.orphan_ms) };
  }
  return { from: endingAt, to: (nextBoot?.worker === worker ? nextBoot.readyAt ?? Infinity : endedAt) + timeline.orphan_ms };
}

/** The excuses for a play or a connection that fails between two times. A socket that moves depends on its previous key too. */
export function disturbances(timeline, tenures, { boot, key, previousKey }, from, to) {
  const { boots, blocks, flight_ms, reunion_ms } = timeline;
  const front = timeline.boot(boot);
  const round = timeline.roundAt(from);
  const holders = [key, previousKey].flatMap((name) => tenures.get(name) ?? [])
    .filter((tenure) => overlaps(tenure, round.from, to));
  const hasHolder = holders.some((tenure) => tenure.key === key && tenure.from < from && to < tenure.to);
  const isHolder = ({ worker }) => holders.some((tenure) => tenure.worker === worker);
  const absent = boots.filter((ended) => ended.endingAt < to && overlaps(absenceOf(timeline, ended), from, to));
  const blocked = blocks.filter((block) => overlaps({ to: Infinity, ...block }, from, to));
  const isStalled = timeline.stalls(from, to).length > 0;
  const isCutOff = (tenure) => timeline.mayBeCutOff(front, tenure.boot, from - reunion_ms, to);
  const isOutnumbered = ({ boot: { slot } }) => timeline.stalls(from, to).some((stall) => timeline
    .logged('backend', /this side is outnumbered/, stall.from, stall.to).some((line) => timeline.boot(line.boot).slot === slot));
  const beginsNow = (time) => from - flight_ms < time && time < from + flight_ms;
  return {
    frontAway: !(front.readyAt < from) || front.endingAt < to || timeline.wasPaused(front, from, to) ||
      blocked.some(({ worker }) => worker === front.worker),
    holderEnded: absent.some(isHolder),
    holderBlocked: blocked.some(isHolder),
    holderCutOff: isStalled && holders.some(isCutOff),
    outnumbered: holders.some(isOutnumbered),
    undecided: !hasHolder && isStalled,
    offerLost: !hasHolder && [...absent.map(({ endingAt }) => endingAt), ...blocked.map((block) => block.from)].some(beginsNow),
  };
}
