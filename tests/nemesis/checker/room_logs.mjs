// The promises of docs/history.md. A room's history is called its log here: a list of { id, position }, which no limit trims.
import { unless } from './excuses.mjs';
import { cleanPartition, doubleCrashes, hasFork, mayBeStalled, mayFork, mayLoseAllCopies } from './forks.mjs';
import { seconds } from './history.mjs';

const describe = ({ id, room, boot, sentAt }) => `entry ${id} (${room}, from ${boot} at ${seconds(sentAt)})`;
const audited = (timeline) => timeline.rounds.filter((round) => round.logs);
const idsOf = (log) => log.map(({ id }) => id);
const holds = (log, { id, position }) => log.some((entry) => entry.id === id && entry.position === position);
const publishesOf = (timeline, round) => timeline.publishes.filter(({ sentAt }) => round.has(sentAt));
const connectionsOf = ({ sessions }, user) => sessions.filter((one) => one.user === user).flatMap((one) => one.connections);

/** The logs at the end of the round, as the first node has read them. */
const finalLogs = (round) => Object.values(round.logs.copies)[0];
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
  ...publishes[0] && mayLoseAllCopies(timeline, 'backend', round, publishes[0]),
});

function partitionOf(timeline, round) {
  const partition = cleanPartition(timeline, round, Object.keys(round.logs.copies));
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
  for (const { name, logs: { copies } } of audited(timeline)) {
    for (const room of new Set(Object.values(copies).flatMap(Object.keys))) {
      const versions = Object.values(copies).map((logs) => logs[room]);
      if (versions.every((log) => log && JSON.stringify(log) === JSON.stringify(versions[0]))) continue;
      yield `after ${name}, ${Object.keys(copies)} differ in ${room}, with ${versions.map((log) => log?.length ?? 'no')} entries`;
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

/** While no node is silent, a publish waits for its shard and succeeds. */
export function* failedPublishes(timeline) {
  for (const publish of timeline.publishes.filter(({ error }) => error)) {
    const { boot, sentAt, answeredAt, error } = publish;
    const deadHost = timeline.crashed('backend', sentAt, answeredAt).some(({ unplugged }) => unplugged);
    yield unless({
      ...timeline.unready(publish),
      paused: error === 'no_answer' && timeline.wasPaused(timeline.boot(boot), sentAt, answeredAt),
      ...['unavailable', 'outcome_unknown'].includes(error) && { ...mayBeStalled(timeline, publish), deadHost },
    }, `${describe(publish)} failed with ${error}`);
  }
}

/** An answered publish stays. A partition may discard only its own entries, and only if both sides have published. */
export function* lostPublishes(timeline) {
  for (const round of audited(timeline)) {
    const partition = partitionOf(timeline, round);
    for (const publish of lostIn(timeline, round)) {
      const { fork, ...crashes } = mayBeDisplaced(timeline, round, [publish]);
      yield unless({
        rivalBranch: fork && partition?.publishesOn(!partition.sideOf(publish), publish.room).length > 0,
        tangledFork: fork && !partition,
        ...crashes,
      }, `${round.name} lost the answered ${describe(publish)}`);
    }
  }
}

/** The logs that may stay of two branches, as lists of ids. `isOld` says whether an entry is from before the partition. */
function mergesOf(branches, isOld) {
  const changed = branches.filter((ids) => !ids.every(isOld));
  if (changed.length < 2) return [[...new Set(branches.flat().filter(isOld)), ...changed.flat().filter((id) => !isOld(id))]];
  const rooted = branches.filter((ids) => ids.some(isOld));
  return rooted.length === 1 ? rooted : branches.filter((ids) => branches.every((other) => ids.length >= other.length));
}

/** If a plan has read both sides after their last publishes, the documented branch stays. */
export function* wrongBranches(timeline) {
  const attempts = attemptsOf(timeline);
  for (const round of audited(timeline).filter(({ branches }) => branches)) {
    const isOld = (id) => attempts.get(id)[0].sentAt < round.faults[0].from;
    for (const [room, log = []] of Object.entries(finalLogs(round))) {
      const branches = round.branches.map((logs) => idsOf(logs[room] ?? []));
      if (mergesOf(branches, isOld).some((ids) => String(ids) === String(idsOf(log)))) continue;
      yield `${round.name} merged [${branches.join('] and [')}] of ${room} into [${idsOf(log)}]`;
    }
  }
}

/** What a partition discards is counted and logged. Under load, an owner may also count an entry whose answer never arrived. */
export function* miscountedEntries(timeline) {
  for (const round of audited(timeline)) {
    const [forked, partition] = [hasFork(timeline, 'backend', round), partitionOf(timeline, round)];
    const counted = Object.entries(round.logs.lost).reduce((sum, [id, now]) => sum + now - (round.entriesLostBefore[id] ?? 0), 0);
    const lost = forked ? lostIn(timeline, round).length : 0;
    if (counted !== lost) {
      yield unless({
        unanswered: forked && counted > lost && !round.branches,
        severalFaults: forked && !partition,
        ...doubleCrashes(timeline, 'backend', round),
      }, `${round.name} discarded ${lost} answered entries, and the nodes counted ${counted}`);
    }
    const isLogged = timeline.discards.some(({ at }) => round.has(at));
    if (partition && lost > 0 && !isLogged) yield `no node logged what ${round.name} discarded`;
  }
}

/** Between resets, each entry of a reader is the one after its last, across all its connections. */
export function* brokenStreams(timeline) {
  const [attempts, rounds] = [attemptsOf(timeline), audited(timeline)];
  // No log shows a branch that was discarded, but its readers must agree with each other.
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

/** In a partition, the reader must have been on a branch that has not stayed, or have asked a side that may lack its position. */
function mayBeReset(timeline, round, { user, room }, at) {
  const partition = partitionOf(timeline, round);
  const forked = mayFork(timeline, 'backend', at);
  if (!partition || !forked) {
    // The readers of a room that has lost all copies get their reset only with the next entry, which may be that of the audit.
    return { tangledFork: forked, ...doubleCrashes(timeline, 'backend', round, ({ from }) => from < at) };
  }
  const connection = connectionsOf(timeline, user).findLast(({ from }) => from <= at);
  return {
    lostBranch: partition.publishesOn(partition.sideOf(connection), room)
      .some((publish) => publish.sentAt < partition.from || !holds(finalLog(round, room), publish)),
    reconnected: connection.from > partition.from,
  };
}

/** A reader gets no reset in a roll, a scale-out, a pause or a single crash, nor because only the other side has published. */
export function* falseResets(timeline) {
  for (const stream of timeline.streams) {
    for (const { at } of stream.got.filter(({ isReset }) => isReset)) {
      const round = timeline.roundAt(at);
      if (!round.logs) continue;
      yield unless(mayBeReset(timeline, round, stream, at), `${stream.user} got a reset of ${stream.room} at ${seconds(at)}`);
    }
  }
}
