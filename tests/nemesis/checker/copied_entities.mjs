// What `copies = 2` promises beyond the rules of entities.mjs. A change is an append, or a timer that appends its line later.
import { unless } from './excuses.mjs';
import { cleanPartition, hasDoubleCrash, mayLoseAllCopies } from './forks.mjs';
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

/** An answered append stays at its position, and an answered timer fires. Only a partition beyond the hold may lose it. */
export function* lostChanges(timeline) {
  for (const round of audited(timeline)) {
    for (const change of lostIn(timeline, round)) {
      const doubleCrash = mayLoseAllCopies(timeline, 'copied', round, change);
      yield unless({ holdEnded: timeline.mayOutlastHold(round), doubleCrash },
        `${round.name} lost the answered ${describe(change)}`);
    }
  }
}

/** A side with fewer than half of the hosts answers nothing once its lease has ended. After a start or an end, fewer may vote. */
export function* minorityAnswers(timeline) {
  for (const round of audited(timeline)) {
    if (round.started.length + round.ended.length > 0) return;
    const ids = Object.keys(round.documents.copied);
    const partition = cleanPartition(timeline, round, ids);
    if (!partition) continue;
    const { from, to, sideOf } = partition;
    const hostCountOf = (boots) => new Set(boots.map((id) => timeline.boot(id).host)).size;
    const isLate = ({ error, sentAt, answeredAt }) => !error && sentAt > from + timeline.lease_ms && answeredAt < to;
    for (const call of timeline.calls.filter(isLate)) {
      const count = hostCountOf(ids.filter((boot) => sideOf({ boot }) === sideOf(call)));
      if (2 * count < hostCountOf(ids)) yield `a side of ${count} hosts answered the ${describe(call)}`;
    }
  }
}

/** The nodes count no loss that has not happened. `lostChanges` judges the losses themselves. */
export function* miscountedChanges(timeline) {
  for (const round of audited(timeline).filter((one) => one.changesLost)) {
    const counted = countedIn(round);
    const lost = lostIn(timeline, round).length;
    if (counted <= lost) continue;
    yield unless({ holdEnded: timeline.mayOutlastHold(round), doubleCrash: hasDoubleCrash(timeline, 'copied', round) },
      `${round.name} lost ${lost} answered changes, and the nodes counted ${counted}`);
  }
}
