// The promises of docs/history.md. A room's history is called its log here: a list of { id, position }, which no limit trims.
import { unless } from './excuses.mjs';
import {
  cleanPartition, emptiedLine, hasDoubleCrash, mayBeStalled, mayEndWithItsSide, mayFork, mayLoseAllCopies,
} from './forks.mjs';
import { seconds } from './history.mjs';

const describe = ({ id, room, boot, sentAt }) => `entry ${id} (${room}, from ${boot} at ${seconds(sentAt)})`;
const audited = (timeline) => timeline.rounds.filter((round) => round.logs);
const idsOf = (log) => log.map(({ id }) => id);
const holds = (log, { id, position }) => log.some((entry) => entry.id === id && entry.position === position);
const publishesOf = (timeline, round) => timeline.publishes.filter(({ sentAt }) => round.has(sentAt));
const connectionsOf = ({ sessions }, user) => sessions.filter((one) => one.user === user).flatMap((one) => one.connections);

/** The logs at the end of the round, as the first node has read them. */
const finalLogs = (round) => Object.values(round.logs.reads)[0].logs;
const finalLog = (round, room) => finalLogs(round)[room] ?? [];

/** The publishes of each entry by its id. An entry with a key may have several. */
function attemptsOf({ publishes }) {
  const attempts = new Map(publishes.map(({ id }) => [id, []]));
  for (const publish of publishes) attempts.get(publish.id).push(publish);
  return attempts;
}

/** The excuses for an entry that does not keep its place in this round. `publishes` are its attempts. */
const mayBeDisplaced = (timeline, round, publishes) => ({
  fork: publishes.some(({ sentAt, answeredAt }) => round.has(sentAt) && mayFork(timeline, 'backend', sentAt, answeredAt)),
  doubleCrash: publishes.length > 0 && mayLoseAllCopies(timeline, 'backend', round, publishes[0]),
});

function partitionOf(timeline, round) {
  const partition = cleanPartition(timeline, round, Object.keys(round.logs.reads));
  const publishesOn = (side, room) =>
    publishesOf(timeline, round).filter((one) => one.room === room && partition.mayReach(side, one));
  return partition && { ...partition, publishesOn };
}

/** One publish for each entry that the round has lost: of those that it has answered, and those that it began with. */
function lostIn(timeline, round) {
  const idsAfter = (one) => new Set(one ? Object.values(finalLogs(one)).flatMap((log = []) => idsOf(log)) : []);
  const [before, after] = [idsAfter(audited(timeline).findLast(({ from }) => from < round.from)), idsAfter(round)];
  const isOwed = ({ id, position, sentAt, answeredAt }) =>
    before.has(id) || (position && round.has(sentAt) && answeredAt < round.logs.at);
  return [...attemptsOf(timeline)].filter(([id]) => !after.has(id)).flatMap(([, attempts]) => attempts.find(isOwed) ?? []);
}

/** After a round all nodes read the same logs. */
export function* divergedLogs(timeline) {
  for (const { name, logs: { reads } } of audited(timeline)) {
    const copies = Object.values(reads).map(({ logs }) => logs);
    for (const room of new Set(copies.flatMap(Object.keys))) {
      const versions = copies.map((logs) => logs[room]);
      if (versions.every((log) => log && JSON.stringify(log) === JSON.stringify(versions[0]))) continue;
      yield `after ${name}, ${Object.keys(reads)} differ in ${room}, with ${versions.map((log) => log?.length ?? 'no')} entries`;
    }
  }
}

/** An entry is in its log at most once, and not if it was refused. It has its answered position, after all earlier answers. */
export function* misappliedPublishes(timeline) {
  const attempts = attemptsOf(timeline);
  const found = new Set();
  for (const round of audited(timeline)) {
    for (const [room, log = []] of Object.entries(finalLogs(round))) {
      const seen = new Set();
      let lastSentAt = 0;
      for (const { id, position } of log) {
        const all = attempts.get(id) ?? [];
        const binding = all.filter((one) => one.position && round.has(one.sentAt));
        const subject = `${room} has entry ${id}`;
        const misplaced = (where) => found.add(unless(mayBeDisplaced(timeline, round, all), `${subject} ${where}`));
        if (all[0]?.room !== room) found.add(`${subject}, which nobody has sent to it`);
        else if (seen.has(id)) found.add(`${subject} twice`);
        else if (all.every(({ error }) => error === 'unavailable')) found.add(`${subject}, which was refused`);
        else if (binding.some((one) => one.position !== position)) misplaced('at another position than was answered');
        else if (binding.some((one) => one.answeredAt < lastSentAt)) misplaced('behind one sent after its answer');
        seen.add(id);
        lastSentAt = Math.max(lastSentAt, all[0]?.sentAt ?? 0);
      }
    }
  }
  yield* found;
}

/** A merge keeps the order of the entries that one side of a partition has answered. A repeat may have reached both sides. */
export function* reorderedBranches(timeline) {
  const attempts = attemptsOf(timeline);
  for (const round of audited(timeline)) {
    const partition = partitionOf(timeline, round);
    if (!partition) continue;
    for (const log of Object.values(finalLogs(round)).filter(Boolean)) {
      const lastSentAt = new Map();
      for (const [publish, repeat] of log.map(({ id }) => attempts.get(id) ?? [])) {
        if (repeat || !publish?.position || publish.sentAt < partition.from || publish.answeredAt > partition.to) continue;
        const side = partition.sideOf(publish);
        if (publish.answeredAt < lastSentAt.get(side)) yield `${describe(publish)} is behind a later entry of its side`;
        lastSentAt.set(side, Math.max(lastSentAt.get(side) ?? 0, publish.sentAt));
      }
    }
  }
}

/** While no node is silent, a publish waits for its shard and succeeds. It outwaits the relay of a broken link. */
export function* failedPublishes(timeline) {
  for (const publish of timeline.publishes.filter(({ error }) => error)) {
    const { boot, sentAt, answeredAt, error } = publish;
    const deadHost = timeline.crashed('backend', sentAt, answeredAt).some(({ unplugged }) => unplugged);
    const { partition } = mayBeStalled(timeline, 'backend', sentAt, answeredAt);
    yield unless({
      ...timeline.unready(publish),
      paused: error === 'no_answer' && timeline.wasPaused(timeline.boot(boot), sentAt, answeredAt),
      ...['unavailable', 'outcome_unknown'].includes(error) && { partition, deadHost },
    }, `${describe(publish)} failed with ${error}`);
  }
}

/** An answered publish stays, in any partition whose nodes all return. */
export function* lostPublishes(timeline) {
  for (const round of audited(timeline)) {
    for (const publish of lostIn(timeline, round)) {
      const { fork, doubleCrash } = mayBeDisplaced(timeline, round, [publish]);
      yield unless({ sideEnded: fork && mayEndWithItsSide(timeline, 'backend', round, publish), doubleCrash },
        `${round.name} lost the answered ${describe(publish)}`);
    }
  }
}

/** The branches that may keep their positions: the one with the entries from before the partition, or else the longer one. */
function winnersOf(branches, isOld) {
  const rooted = branches.filter((log) => log.some(isOld));
  return rooted.length === 1 ? rooted : branches.filter((log) => branches.every((other) => log.length >= other.length));
}

/** If a plan has read both sides after their last publishes, the documented branch stays, and the other is appended. */
export function* wrongBranches(timeline) {
  const attempts = attemptsOf(timeline);
  for (const round of audited(timeline).filter(({ branches }) => branches)) {
    const isOld = ({ id }) => attempts.get(id)[0].sentAt < round.faults[0].from;
    for (const [room, log = []] of Object.entries(finalLogs(round))) {
      const branches = round.branches.map(({ logs }) => logs[room] ?? []);
      const hasWon = (winner) => winner.every((entry) => holds(log, entry)) &&
        String([...new Set([winner, ...branches].flatMap(idsOf))]) === String(idsOf(log));
      if (winnersOf(branches, isOld).some(hasWon)) continue;
      yield `${round.name} merged [${branches.map(idsOf).join('] and [')}] of ${room} into [${idsOf(log)}]`;
    }
  }
}

/** No node reads a room that has lost entries as complete, nor does a side of a partition that has no copy of the room. */
export function* hiddenLosses(timeline) {
  const isKnown = new Map();
  for (const round of audited(timeline)) {
    // The nodes that remain cannot know what the other side of a fork has answered.
    for (const publish of lostIn(timeline, round)) {
      isKnown.set(publish.room, isKnown.get(publish.room) || !mayBeDisplaced(timeline, round, [publish]).fork);
    }
    for (const [boot, { logs, incomplete }] of Object.entries(round.logs.reads)) {
      for (const room of [...isKnown.keys()].filter((one) => logs[one] && !incomplete.includes(one))) {
        yield unless({ unseenBranch: !isKnown.get(room) }, `after ${round.name}, ${boot} reads ${room} as complete`);
      }
    }
    for (const { logs, incomplete } of round.branches ?? []) {
      const isHidden = ({ id, room, position, answeredAt }) =>
        position && answeredAt < round.faults[0].from && !idsOf(logs[room] ?? []).includes(id) && !incomplete.includes(room);
      for (const one of publishesOf(timeline, round).filter(isHidden)) yield `a side is complete without ${describe(one)}`;
    }
  }
}

/** No log reaches a limit, so a merge discards nothing. No room or node reports a loss that the faults cannot have caused. */
export function* falseLosses(timeline) {
  let hadDoubleCrash = false;
  for (const round of audited(timeline)) {
    const { name, from, entriesLostBefore, logs: { reads, lost, at } } = round;
    const doubleCrash = hasDoubleCrash(timeline, 'backend', round);
    hadDoubleCrash ||= doubleCrash;
    for (const [boot, count] of Object.entries(lost)) {
      if (count > (entriesLostBefore[boot] ?? 0)) yield `${boot} counted discarded entries in ${name}`;
    }
    for (const room of new Set(Object.values(reads).flatMap(({ incomplete }) => incomplete))) {
      yield unless({ doubleCrash: hadDoubleCrash }, `after ${name}, ${room} reads as incomplete`);
    }
    for (const line of timeline.logged('backend', emptiedLine, from + timeline.grace_ms, at).filter((one) => one.at < at)) {
      yield unless({ doubleCrash, split: timeline.maySplit('backend', from, at) }, `${line.boot} emptied shards in ${name}`);
    }
  }
}

/** Between resets, each entry of a reader is the one after its last, across all its connections. */
export function* brokenStreams(timeline) {
  const [attempts, rounds] = [attemptsOf(timeline), audited(timeline)];
  // No log shows the first positions of a branch that was appended, but its readers must agree with each other.
  const steps = new Map();
  const faultOf = (room, last, entry) => {
    const round = rounds.find(({ logs }) => entry.at < logs.at);
    const log = round ? finalLog(round, room) : [];
    const index = log.findIndex(({ id, position }) => id === entry.id && position === entry.position);
    if (!last) return null;
    const before = log[index - 1];
    if (last.isReset) {
      if (index < 0 || before?.position === last.position) return null;
      // A reset may also name a position that no entry has, such as the start of a log.
      const isOff = log.some(({ position }) => position === last.position) || attempts.get(before?.id)?.[0].sentAt > last.at;
      return isOff ? 'after a reset to another position' : null;
    }
    if (index >= 0) return before?.id === last.id ? null : `after ${last.id}, but the log has it after ${before?.id ?? 'none'}`;
    const [place, step] = [`${room} ${entry.position}`, `${entry.id} after ${last.id}`];
    if (!steps.has(place)) steps.set(place, step);
    return steps.get(place) === step ? null : `after ${last.id}, where another reader got ${steps.get(place)}`;
  };
  for (const { user, room, got } of timeline.streams) {
    const seen = new Set();
    for (const [i, item] of got.entries()) {
      if (item.isReset) {
        seen.clear();
        continue;
      }
      const subject = `at ${seconds(item.at)}, ${user} got entry ${item.id} of ${room}`;
      const fault = seen.has(item.id) ? 'twice' : faultOf(room, got[i - 1], item);
      const round = rounds.find(({ logs }) => item.at < logs.at);
      if (fault) {
        yield `${subject} ${fault}`;
      } else if (round && !holds(finalLog(round, room), item)) {
        yield unless(mayBeDisplaced(timeline, round, attempts.get(item.id) ?? []), `${subject} at a position that the log lacks`);
      }
      seen.add(item.id);
    }
  }
}

/** After a round each connected reader is at the end of each log, without a further entry to wake it. */
export function* laggingReaders(timeline) {
  for (const round of audited(timeline)) {
    const { at } = round.logs;
    for (const { user, room, got } of timeline.streams) {
      const connection = connectionsOf(timeline, user).find(({ from, to }) => from < at && !(to < at));
      const [last, end] = [got.findLast((item) => item.at < at), finalLog(round, room).at(-1)];
      if (!connection || !end || last?.position === end.position) continue;
      yield `after ${round.name}, ${user} on ${connection.boot} is at ${last?.position} of ${room}, not at ${end.position}`;
    }
  }
}

/** Whether the final log leads from the reader's position to that of the reset, so that the reader could have caught up. */
function couldCatchUp(round, { room, got }, reset) {
  const indexOf = (item) => finalLog(round, room).findIndex(({ position }) => position === item?.position);
  const last = indexOf(got[got.indexOf(reset) - 1]);
  return last >= 0 && last <= indexOf(reset);
}

/** In a fork, the reader must have been on a branch that was appended, or have asked a side that may lack its position. */
function mayBeReset(timeline, round, stream, reset) {
  const [{ user, room }, { at }] = [stream, reset];
  // The readers of a room that has lost all copies get their reset only with the next entry, which may be that of the audit.
  const doubleCrash = hasDoubleCrash(timeline, 'backend', round, ({ from }) => from < at);
  if (!mayFork(timeline, 'backend', at)) return { doubleCrash };
  const partition = partitionOf(timeline, round);
  const connection = connectionsOf(timeline, user).findLast(({ from }) => from <= at);
  const publishes = partition?.publishesOn(partition.sideOf(connection), room) ??
    publishesOf(timeline, round).filter((one) => one.room === room);
  return {
    appendedBranch: publishes.some((publish) => publish.sentAt < partition?.from || !holds(finalLog(round, room), publish)),
    reconnected: connection.from > (partition?.from ?? round.loadedAt),
    otherCopy: !partition && !couldCatchUp(round, stream, reset),
    doubleCrash,
  };
}

/** A reader gets no reset in a roll, a scale-out, a pause or a single crash, nor because only the other side has published. */
export function* falseResets(timeline) {
  for (const stream of timeline.streams) {
    for (const reset of stream.got.filter(({ isReset }) => isReset)) {
      const { at } = reset;
      const round = timeline.roundAt(at);
      if (!round.logs) continue;
      yield unless(mayBeReset(timeline, round, stream, reset), `${stream.user} got a reset of ${stream.room} at ${seconds(at)}`);
    }
  }
}
