// What `copies = 2` promises beyond the rules of entities.mjs. A change is an append, or a timer that appends its line later.
import { unless } from './excuses.mjs';
import { cleanPartition, hasDoubleCrash, hasFork, mayEndWithItsSide, mayFork, mayLoseAllCopies, soleFault } from './forks.mjs';
import { seconds } from './history.mjs';

const describe = ({ op, key, boot, sentAt }) => `${op} (${key}, from ${boot} at ${seconds(sentAt)})`;
const audited = (timeline) => timeline.rounds.filter((round) => round.documents?.copied);
const callsOf = (timeline) => timeline.calls.filter(({ app }) => app === 'copied');
const finalLines = (round, key) => Object.values(round.documents.copied)[0][key] ?? [];
const countedIn = ({ changesLost = {}, changesLostBefore }) =>
  Object.entries(changesLost).reduce((sum, [id, now]) => sum + now - (changesLostBefore[id] ?? 0), 0);

function keeps(round, { key, line, position }) {
  return position ? finalLines(round, key)[position - 1] === line : finalLines(round, key).includes(line);
}

/** The changes that the round has lost: of those that it has answered, and those that it began with. */
function lostIn(timeline, round) {
  const before = audited(timeline).findLast(({ from }) => from < round.from);
  const isOwed = (call) => (round.has(call.sentAt) ? call.position || call.isSet : before && keeps(before, call));
  return callsOf(timeline).filter((call) => isOwed(call) && !keeps(round, call));
}

/** In a clean partition, the other side must have changed the document too, or the change's side may have had no copy of it. */
function mayBeDiscarded(timeline, round, change) {
  if (timeline.quorum > 0) return {};
  if (!round.has(change.sentAt) || !mayFork(timeline, 'copied', change.sentAt, change.answeredAt)) return {};
  const ids = Object.keys(round.documents.copied);
  const partition = cleanPartition(timeline, round, ids);
  if (!partition) {
    // A node that ends takes its count with it, and one that is killed may not have counted yet.
    const isCounted = countedIn(round) > 0 || round.ended.some((boot) => change.sentAt < boot.endedAt);
    return { sideEnded: mayEndWithItsSide(timeline, 'copied', round, change), tangledFork: isCounted };
  }
  const { from, to, sideOf, mayReach } = partition;
  const side = sideOf(change);
  const calls = callsOf(timeline).filter(({ key, sentAt }) => key === change.key && round.has(sentAt));
  if (calls.some((call) => call.line && mayReach(!side, call))) return { rivalBranch: true };
  const old = calls.find(({ position, answeredAt }) => position && answeredAt < from);
  const showsCopy = (call) =>
    sideOf(call) === side && call.sentAt > from && call.answeredAt < to && call.lines?.includes(old.line);
  const otherHosts = new Set(ids.filter((boot) => sideOf({ boot }) !== side).map((id) => timeline.boot(id).host));
  return { sideWithoutCopy: otherHosts.size >= 2 && !calls.some(showsCopy) };
}

/** An answered append stays at its position, and an answered timer fires. Without a quorum, a fork may discard its changes. */
export function* lostChanges(timeline) {
  for (const round of audited(timeline)) {
    for (const change of lostIn(timeline, round)) {
      const doubleCrash = mayLoseAllCopies(timeline, 'copied', round, change);
      yield unless({ ...mayBeDiscarded(timeline, round, change), doubleCrash },
        `${round.name} lost the answered ${describe(change)}`);
    }
  }
}

/** A side below the quorum confirms no change, and answers no read, once it has noticed the partition. */
export function* minorityAnswers(timeline) {
  for (const round of audited(timeline)) {
    const ids = Object.keys(round.documents.copied);
    const partition = cleanPartition(timeline, round, ids);
    if (!partition) continue;
    const { from, to, sideOf } = partition;
    for (const call of callsOf(timeline).filter((one) => !one.error && one.sentAt > from + timeline.quorum_ms)) {
      const count = ids.filter((boot) => sideOf({ boot }) === sideOf(call)).length;
      if (call.answeredAt < to && count < timeline.quorum) yield `a side of ${count} nodes answered the ${describe(call)}`;
    }
  }
}

/** What a single fault discards is counted, and nothing is counted without a fork or with a quorum. */
export function* miscountedChanges(timeline) {
  for (const round of audited(timeline).filter((one) => one.changesLost)) {
    const counted = countedIn(round);
    const lost = lostIn(timeline, round).length;
    const forked = timeline.quorum === 0 && hasFork(timeline, 'copied', round);
    if (counted === lost || (counted < lost && !forked)) continue; // `lostChanges` judges a loss without a fork.
    yield unless({
      unanswered: forked && counted > lost,
      severalFaults: forked && !soleFault(round),
      doubleCrash: hasDoubleCrash(timeline, 'copied', round),
    }, `${round.name} lost ${lost} answered changes, and the nodes counted ${counted}`);
  }
}
