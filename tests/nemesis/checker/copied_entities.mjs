// What `copies = 2` promises beyond the rules of entities.mjs. A change is an append, or a timer that appends its line later.
import { cleanPartition, forkedAt, hasDoubleCrash, mayFork, soleFault } from './forks.mjs';
import { seconds } from './history.mjs';

const describe = ({ op, key, boot, sentAt }) => `${op} (${key}, from ${boot} at ${seconds(sentAt)})`;
const audited = (timeline) => timeline.rounds.filter((round) => round.documents?.copied);
const callsOf = (timeline) => timeline.calls.filter(({ app }) => app === 'copied');
const finalLines = (round, key) => Object.values(round.documents.copied)[0][key] ?? [];
const mayLoseAllCopies = (timeline, round) => hasDoubleCrash(timeline, round, timeline.entityRestorations);

function keeps(round, { key, line, position }) {
  return position ? finalLines(round, key)[position - 1] === line : finalLines(round, key).includes(line);
}

/** The changes that the round has lost: of those that it has answered, and those that it began with. */
function lostIn(timeline, round) {
  const before = audited(timeline).findLast(({ from }) => from < round.from);
  const isOwed = (call) => (round.has(call.sentAt) ? call.position || call.isSet : before && keeps(before, call));
  return callsOf(timeline).filter((call) => isOwed(call) && !keeps(round, call));
}

/** Whether only the change's side of a clean partition has changed the document, and is known to have had a copy of it. */
function isUnrivalled(timeline, round, change) {
  const ids = Object.keys(round.documents.copied);
  const partition = cleanPartition(timeline, round, ids);
  if (!partition) return false;
  const { from, to, sideOf, mayReach } = partition;
  const side = sideOf(change);
  const calls = callsOf(timeline).filter(({ key, sentAt }) => key === change.key && round.has(sentAt));
  if (calls.some((call) => call.line && mayReach(!side, call))) return false;
  const old = calls.find(({ position, answeredAt }) => position && answeredAt < from);
  const showsCopy = (call) =>
    sideOf(call) === side && call.sentAt > from && call.answeredAt < to && call.lines?.includes(old.line);
  return ids.filter((boot) => sideOf({ boot }) !== side).length < 2 || calls.some(showsCopy);
}

/** An answered append stays at its position, and an answered timer fires. A fork may discard only its own changes. */
export function* lostChanges(timeline) {
  for (const round of audited(timeline).filter((one) => !mayLoseAllCopies(timeline, one))) {
    for (const change of lostIn(timeline, round)) {
      if (change.answeredAt > forkedAt(timeline, round) && !isUnrivalled(timeline, round, change)) continue;
      yield `${round.name} lost the answered ${describe(change)}`;
    }
  }
}

/** What a single fault discards is counted, and nothing is counted without a fork. */
export function* miscountedChanges(timeline) {
  for (const round of audited(timeline).filter((one) => one.changesLost && !mayLoseAllCopies(timeline, one))) {
    const counted = Object.entries(round.changesLost)
      .reduce((sum, [id, now]) => sum + now - (round.changesLostBefore[id] ?? 0), 0);
    const lost = lostIn(timeline, round).length;
    if (mayFork(timeline, round) ? soleFault(round) && counted < lost : counted > lost) {
      yield `${round.name} lost ${lost} answered changes, and the nodes counted ${counted}`;
    }
  }
}

/** A call at a ready node succeeds, also while other nodes join or stop in good order. */
export function* failedCalls(timeline) {
  for (const call of callsOf(timeline).filter(({ error }) => error)) {
    const [boot, round] = [timeline.boot(call.boot), timeline.roundAt(call.sentAt)];
    if (!(boot.readyAt < call.sentAt) || boot.endingAt < call.answeredAt) continue;
    if (!timeline.isOrderly(round) && ['entity_unavailable', 'outcome_unknown', 'no_answer'].includes(call.error)) continue;
    yield `the ${describe(call)} failed with ${call.error}`;
  }
}
