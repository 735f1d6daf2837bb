// The promises of docs/entities.md. A document is a list of unique lines, and an append answers with its line's position.
import { unless } from './excuses.mjs';
import { mayBeStalled, soleFault } from './forks.mjs';
import { seconds, waitLine } from './history.mjs';

const notApplied = ['entity_unavailable', 'lane_full', 'server_stopped'];
const holds = (lines, append) => lines[append.position - 1] === append.line;
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

const answeredAppends = (timeline, app, round) =>
  timeline.calls.filter((call) => call.app === app && call.position && round.has(call.sentAt));
const audited = (timeline) => timeline.rounds.filter((round) => round.documents);

/** Whether the append is missing at the end of the round, as the first node has read the documents. */
const isLost = (round, append) => !holds(Object.values(round.documents?.[append.app] ?? {})[0]?.[append.key] ?? [], append);
const lostAppends = (timeline, round) => answeredAppends(timeline, 'memory', round).filter((append) => isLost(round, append));

/** Whether a node was out of reach or newly dead at some time between these two. */
const isDisturbed = (timeline, app, from, to) => timeline.stalls(from, to).length + timeline.crashed(app, from, to).length > 0;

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

/** A read shows every call that was answered before it. */
export function* staleReads(timeline) {
  for (const round of timeline.rounds) {
    for (const app of ['store', 'memory', 'copied']) {
      const appends = answeredAppends(timeline, app, round);
      const reads = timeline.calls.filter((call) => call.app === app && call.lines && round.has(call.sentAt));
      for (const { key, lines, boot, sentAt, answeredAt } of reads) {
        const lacking = appends.filter((append) => append.key === key && append.answeredAt < sentAt && !holds(lines, append));
        if (lacking.length === 0) continue;
        yield unless({
          // `destroyedEntities` and `lostChanges` judge the loss itself.
          lostCall: app !== 'store' &&
            lacking.every((append) => isLost(round, append) && isDisturbed(timeline, app, append.sentAt, answeredAt)),
          holdEnded: app !== 'store' && timeline.mayOutlastHold(round),
        }, `${boot} read ${app} ${key} at ${seconds(sentAt)} without the line of ${seconds(lacking.at(-1).answeredAt)}`);
      }
    }
  }
}

/** How many entities each end or start of the round may destroy, and until when. The metrics count each node's entities. */
function allowancesOf(timeline, round) {
  // A node that stops in good order may hand its entities to one that crashes later.
  const ends = round.ended.flatMap((boot) => {
    const causes = round.ended.filter((one) => timeline.endedAbruptly(one)).map((one) => timeline.takeoverOf('memory', one).to);
    const until = boot.killed ? timeline.takeoverOf('memory', boot).to : Math.max(...causes);
    return until > boot.endingAt ? { excuse: 'ownerEnded', slot: boot.slot, count: round.entities[boot.id] ?? 0, until } : [];
  });
  const added = round.started.filter(({ slot }) => !ends.some((end) => end.slot === slot));
  const starts = added.flatMap(({ id, startedAt, readyAt }) => {
    if (!isDisturbed(timeline, 'memory', startedAt, readyAt + timeline.flight_ms)) return [];
    return { excuse: 'inTransit', count: round.entitiesAfter?.[id] ?? 0, until: timeline.dueAt(readyAt) + timeline.reunion_ms };
  });
  return [...ends, ...starts].sort((one, other) => one.until - other.until);
}

/** Within the hold, a call can only be lost with a node that ends, or on its way to a node that starts amid faults. */
export function* destroyedEntities(timeline) {
  for (const round of audited(timeline)) {
    const [lost, allowances] = [lostAppends(timeline, round), allowancesOf(timeline, round)];
    for (const key of new Set(lost.map((append) => append.key))) {
      const last = lost.findLast((one) => one.key === key);
      const allowance = allowances.find(({ count, until }) => count > 0 && last.sentAt < until);
      if (allowance) allowance.count--;
      yield unless({ ...allowance && { [allowance.excuse]: true }, holdEnded: timeline.mayOutlastHold(round) },
        `${round.name} destroyed ${key} with its line of ${seconds(last.answeredAt)}, beyond what ended or moved`);
    }
  }
}

/** The calls that a merge drops are counted. A second fault could lose a copy in transit, which no node can count. */
export function* uncountedCalls(timeline) {
  for (const round of audited(timeline).filter(({ lostAfter, faults }) => lostAfter && faults.length > 0)) {
    const counted = sum(Object.values(round.lostAfter)) - sum(Object.values(round.lostBefore));
    const lost = lostAppends(timeline, round).length;
    if (lost === 0 || counted >= lost) continue;
    yield unless({ severalFaults: !soleFault(round) },
      `${round.name} lost ${lost} answered calls, and the nodes counted ${counted}`);
  }
}

/** The documents' server has no handler for gaps, so one closes its editors' connections. Only a fault or strangers cause one. */
function closedAtGap(timeline, { app, boot, sentAt, answeredAt }) {
  const hasCause = (at) => timeline.faults.some(({ from }) => from < at) ||
    timeline.boots.some((peer) => timeline.mayBeStrangers(timeline.boot(boot), peer, at - timeline.grace_ms, at));
  return timeline.logged(app, /gap \(\w+\): .* for clients/, sentAt - timeline.grace_ms, answeredAt)
    .some((line) => line.boot === boot && hasCause(line.at));
}

/**
 * Whether a node has ended abruptly, and no next boot has proved that yet. The others then wait if it has had the only copies, or
 * if they have logged that they lack a majority without it.
 */
function awaitsHost(timeline, { app, sentAt, answeredAt }) {
  const absent = timeline.boots.filter((boot) => {
    const next = timeline.boots.find(({ slot, startedAt }) => slot === boot.slot && startedAt > boot.endingAt);
    const knownAt = next ? timeline.dueAt(next.readyAt ?? Infinity) + timeline.reunion_ms : timeline.endKnownAt(boot);
    return boot.endingAt < answeredAt && sentAt < knownAt && timeline.endedAbruptly(boot);
  });
  const copyCount = { memory: 1, copied: 2, store: Infinity }[app];
  return absent.length >= copyCount ||
    absent.some(({ endingAt }) => timeline.logged(app, waitLine, endingAt, answeredAt).length > 0);
}

/** A call at a ready node succeeds, also while other nodes join or stop in good order. */
export function* failedCalls(timeline) {
  for (const call of timeline.calls.filter(({ error }) => error)) {
    const { app, op, key, boot, sentAt, answeredAt, error } = call;
    yield unless({
      ...timeline.unready(call),
      paused: error === 'no_answer' && timeline.wasPaused(timeline.boot(boot), sentAt, answeredAt),
      gap: error === 'no_answer' && closedAtGap(timeline, call),
      ...['entity_unavailable', 'outcome_unknown'].includes(error) && {
        ...mayBeStalled(timeline, app, sentAt, answeredAt),
        crash: timeline.crashed(app, sentAt, answeredAt).length > 0,
        absentHost: awaitsHost(timeline, call),
      },
    }, `the ${op} (${app} ${key}, from ${boot} at ${seconds(sentAt)}) failed with ${error}`);
  }
}
