// The promises of docs/entities.md. A document is a list of unique lines, and an append answers with its line's position.
import { hasDoubleCrash, soleFault } from './forks.mjs';
import { seconds } from './history.mjs';

const notApplied = ['entity_unavailable', 'lane_full', 'server_stopped'];
const holds = (lines, append) => lines[append.position - 1] === append.line;
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

const answeredAppends = (timeline, app, round) =>
  timeline.calls.filter((call) => call.app === app && call.position && round.has(call.sentAt));
const audited = (timeline) => timeline.rounds.filter((round) => round.documents);

/** The documents without a store at the end of the round, as the first node has read them. */
const finalOf = (round) => Object.values(round.documents.memory)[0];
const lostAppends = (timeline, round) =>
  answeredAppends(timeline, 'memory', round).filter((append) => !holds(finalOf(round)[append.key] ?? [], append));

/** A call is applied at most once, in its sender's order, and not at all if its error says so. */
export function* misappliedCalls(timeline) {
  const appends = new Map(timeline.calls.filter(({ line }) => line).map((call) => [call.line, call]));
  const found = new Set();
  for (const round of audited(timeline)) {
    for (const [app, copies] of Object.entries(round.documents)) {
      for (const [key, lines = []] of Object.values(copies).flatMap(Object.entries)) {
        const latest = new Map();
        for (const [i, line] of lines.entries()) {
          const append = appends.get(line);
          const subject = `${app} ${key} has line ${line}`;
          if (append?.key !== key) found.add(`${subject}, which nobody has sent to it`);
          else if (lines.indexOf(line) !== i) found.add(`${subject} twice`);
          else if (notApplied.includes(append.error)) found.add(`${subject}, whose call failed with ${append.error}`);
          else if (append.position && append.sentAt < latest.get(append.sender)) found.add(`${subject} out of order`);
          if (append?.position) latest.set(append.sender, append.sentAt);
        }
      }
    }
  }
  yield* found;
}

/** After a round all nodes read the same. With a store, that includes every answered call. */
export function* staleCopies(timeline) {
  for (const round of audited(timeline)) {
    for (const [app, copies] of Object.entries(round.documents)) {
      for (const key of new Set(Object.values(copies).flatMap(Object.keys))) {
        const versions = Object.values(copies).map((documents) => documents[key]);
        if (versions.some((lines) => !lines || String(lines) !== String(versions[0]))) {
          const lengths = versions.map((lines) => lines?.length ?? 'no');
          yield `after ${round.name}, ${Object.keys(copies)} read ${lengths} lines of ${app} ${key}`;
        } else if (app === 'store') {
          const lacking = timeline.calls.find((call) =>
            call.app === app && call.key === key && call.position && call.sentAt < round.to && !holds(versions[0], call));
          if (lacking) yield `after ${round.name}, store ${key} lacks the line of ${seconds(lacking.answeredAt)}`;
        }
      }
    }
  }
}

/** While the cluster is in one piece, a read shows every call that was answered before it. */
export function* staleReads(timeline) {
  for (const round of timeline.rounds.filter((one) => !timeline.maySplit(one))) {
    const apps = ['store'];
    if (timeline.isOrderly(round)) apps.push('memory');
    if (!hasDoubleCrash(timeline, round, timeline.entityRestorations)) apps.push('copied');
    for (const app of apps) {
      const appends = answeredAppends(timeline, app, round);
      const reads = timeline.calls.filter((call) => call.app === app && call.lines && round.has(call.sentAt));
      for (const { key, lines, boot, sentAt } of reads) {
        const lacking = appends.find((append) => append.key === key && append.answeredAt < sentAt && !holds(lines, append));
        if (lacking) yield `${boot} read ${app} ${key} at ${seconds(sentAt)} without the line of ${seconds(lacking.answeredAt)}`;
      }
    }
  }
}

/**
 * Without a store, an orderly round loses no answered call. In any other round, the state from before the faults is the oldest
 * changed copy, so it wins every merge. It can only be lost with a node that ends, or on its way to a host that is added.
 */
export function* destroyedEntities(timeline) {
  for (const round of audited(timeline)) {
    const orderly = timeline.isOrderly(round);
    const grows = round.started.some(({ host }) => !round.ended.some((boot) => boot.host === host));
    if (grows && !orderly) continue;
    const lost = lostAppends(timeline, round).filter((append) => orderly || append.answeredAt < round.loadedAt);
    const keys = [...new Set(lost.map(({ key }) => key))];
    const allowed = orderly ? 0 : sum(round.ended.map(({ id }) => round.entities[id] ?? 0));
    if (keys.length > allowed) yield `${round.name} destroyed ${keys.length} entities, and may destroy ${allowed}: ${keys}`;
  }
}

/** The calls that a merge drops are counted. A second fault could lose a copy in transit, which no node can count. */
export function* uncountedCalls(timeline) {
  for (const round of audited(timeline)) {
    if (!round.lostAfter || !soleFault(round)) continue;
    const counted = sum(Object.values(round.lostAfter)) - sum(Object.values(round.lostBefore));
    const lost = lostAppends(timeline, round).length;
    if (counted < lost) yield `${round.name} lost ${lost} answered calls, and the nodes counted ${counted}`;
  }
}
