// The promises of a cluster with the option `store`. No fault excuses a loss, a repeat, a wrong order or a reset.
import { seconds } from './history.mjs';

export { misappliedCalls, staleCopies } from './entities.mjs';
export { leaks } from './processes.mjs';
export { divergedLogs, laggingReaders } from './room_logs.mjs';
export { exhaustedNodes, failedProbes, idleShortages, mistreatedVisitors } from './shortages.mjs';

/** A call that needs the database is answered within 8 s. The rest is for the way there and back. */
const answer_ms = 10_000;
const refusals = ['unavailable', 'already_replaced'];

const first = (byBoot) => Object.values(byBoot)[0];
const same = (one, other) => one?.id === other?.id && one?.position === other?.position;
const describe = ({ id, room, boot, sentAt }) => `entry ${id} (${room}, from ${boot} at ${seconds(sentAt)})`;

function groupBy(items, key) {
  const groups = new Map(items.map((item) => [item[key], []]));
  for (const item of items) groups.get(item[key]).push(item);
  return groups;
}

/**
 * The log of each room after each round. `divergedLogs` compares the nodes, so this takes the first one's. `replaced` lists the
 * ids that the log's entries replace, and `kept` removes those from a list of entries.
 */
function* auditsOf({ rounds, publishes }) {
  const attempts = groupBy(publishes, 'id');
  for (const { name, from, logs: { reads, at } } of rounds.filter(({ logs }) => logs)) {
    for (const [room, log] of Object.entries(first(reads).logs).filter(([, found]) => found)) {
      const replaced = log.flatMap(({ id }) => attempts.get(id)?.[0].replaces ?? []);
      const kept = (entries) => entries.filter(({ id }) => !replaced.includes(id));
      yield { name, from, at, room, log, replaced, kept };
    }
  }
}

/** The first of `entries` that keeps them from being an unbroken part of the log. */
function firstStray(entries, log) {
  const start = log.findIndex((entry) => same(entry, entries[0]));
  return entries.find((entry, i) => !same(entry, log[start + i]));
}

/** A log has each answered entry that is not replaced, begins with the log of the round before, and is complete. */
export function* lostEntries(timeline) {
  const earlier = new Map();
  for (const { name, at, room, log, kept } of auditsOf(timeline)) {
    const ids = new Set(log.map(({ id }) => id));
    const answered = timeline.publishes.filter((one) => one.room === room && one.position && one.answeredAt < at);
    for (const lost of kept(answered).filter(({ id }) => !ids.has(id))) yield `${name} lacks the answered ${describe(lost)}`;
    const now = kept(log);
    const moved = kept(earlier.get(room) ?? []).find((entry, i) => !same(entry, now[i]));
    if (moved) yield `${name} has lost or moved entry ${moved.id} of ${room}`;
    earlier.set(room, log);
  }
  for (const { name, logs } of timeline.rounds) {
    for (const [boot, { incomplete }] of Object.entries(logs?.reads ?? {})) {
      if (incomplete.length > 0) yield `after ${name}, ${boot} reads ${incomplete} as incomplete`;
    }
  }
}

/** An entry is in its log once, and not if it was refused or replaced. It has its answered position, after earlier answers. */
export function* misappliedEntries(timeline) {
  const attempts = groupBy(timeline.publishes, 'id');
  const found = new Set();
  for (const { room, log, replaced } of auditsOf(timeline)) {
    const [ids, positions] = [new Set(), new Set()];
    let lastSentAt = 0;
    for (const { id, position } of log) {
      const all = attempts.get(id) ?? [];
      const [answered, possible] = [all.filter((one) => one.position), all.filter(({ error }) => !refusals.includes(error))];
      const add = (fault) => found.add(`${room} has entry ${id} ${fault}`);
      if (all[0]?.room !== room) add('although nobody has sent it there');
      else if (ids.has(id)) add('twice');
      else if (positions.has(position)) add('at the position of another');
      else if (possible.length === 0) add('although it was refused');
      else if (replaced.includes(id)) add('beside its replacement');
      else if (answered.some((one) => one.position !== position)) add('at another position than was answered');
      else if (answered.some((one) => one.answeredAt < lastSentAt)) add('behind one that was sent after its answer');
      ids.add(id);
      positions.add(position);
      lastSentAt = Math.max(lastSentAt, possible[0]?.sentAt ?? 0);
    }
    if (new Set(replaced).size < replaced.length) found.add(`${room} has two replacements of one entry`);
  }
  yield* found;
}

/** A read of a log's end is a part of the log, and shows all publishes and replacements that were answered before it. */
export function* wrongPages(timeline) {
  const [pages, publishes] = [groupBy(timeline.pages, 'room'), groupBy(timeline.publishes, 'room')];
  for (const { from, at, room, log, kept } of auditsOf(timeline)) {
    for (const { entries, complete, boot, sentAt, answeredAt } of pages.get(room) ?? []) {
      if (!entries || sentAt < from || answeredAt > at) continue;
      const subject = `at ${seconds(sentAt)}, ${boot} read ${room}`;
      const answered = publishes.get(room).filter((one) => one.position && one.answeredAt < sentAt);
      const shown = kept(entries);
      const end = log.findIndex((one) => same(one, shown.at(-1)));
      // If all entries of the page were replaced later, the log no longer shows where the page ended.
      const beyond = entries.length > 0 && shown.length === 0 ? [] : log.slice(end + 1);
      if (!complete) yield `${subject} as incomplete`;
      else if (firstStray(shown, kept(log))) yield `${subject} as [${entries.map(({ id }) => id)}], which is no part of its log`;
      else if (beyond.some(({ id }) => answered.some((one) => one.id === id))) yield `${subject} without an answered entry`;
      else if (entries.some(({ id }) => answered.some((one) => one.replaces === id))) yield `${subject} with a replaced entry`;
    }
  }
}

export function* resets({ streams }) {
  for (const { user, room, got } of streams) {
    for (const { at } of got.filter(({ isReset }) => isReset)) yield `${user} got a reset of ${room} at ${seconds(at)}`;
  }
}

/** Across its connections, a reader gets an unbroken part of the log. It may miss only entries that have been replaced. */
export function* holes(timeline) {
  const streams = groupBy(timeline.streams, 'room');
  const found = new Set();
  for (const { at, room, log, kept } of auditsOf(timeline)) {
    for (const { user, got } of streams.get(room) ?? []) {
      const entries = got.filter((item) => !item.isReset && item.at < at);
      const repeat = [...groupBy(entries, 'id').values()].find((copies) => copies.length > 1)?.[1];
      const stray = repeat ?? firstStray(kept(entries), kept(log));
      if (!stray) continue;
      found.add(`at ${seconds(stray.at)}, ${user} got entry ${stray.id} of ${room} ${repeat ? 'again' : 'out of turn'}`);
    }
  }
  yield* found;
}

/** A document begins with its lines of the round before, has those of all answered timers, and keeps the order of answers. */
export function* wrongDocuments({ rounds, calls }) {
  const [changes, earlier] = [groupBy(calls, 'line'), new Map()];
  for (const { name, to, documents } of rounds.filter((round) => round.documents)) {
    for (const [key, lines] of Object.entries(first(documents.store)).filter(([, found]) => found)) {
      if (earlier.get(key)?.some((line, i) => lines[i] !== line)) yield `${name} has lost or moved a line of ${key}`;
      earlier.set(key, lines);
      const timer = calls.find((call) => call.key === key && call.isSet && call.sentAt < to && !lines.includes(call.line));
      if (timer) yield `after ${name}, ${key} lacks the line of the timer that was set at ${seconds(timer.answeredAt)}`;
      let lastSentAt = 0;
      for (const { line, position, sentAt, answeredAt } of lines.flatMap((one) => changes.get(one) ?? [])) {
        if (position && answeredAt < lastSentAt) yield `after ${name}, ${key} has line ${line} behind one sent after its answer`;
        lastSentAt = Math.max(lastSentAt, sentAt);
      }
    }
  }
}

/** After a round, the last call for a user holds on each node. A `revoke` that fails still spreads, so it may hold or not. */
export function* lostRevocations({ rounds, revocations }) {
  const calls = groupBy(revocations, 'user');
  for (const { name, admissions = [] } of rounds) {
    for (const { user, boot, outcome } of admissions) {
      const { ok, lifts, answeredAt } = calls.get(user).at(-1);
      if (!ok || outcome === (lifts ? 'admitted' : 'token_revoked')) continue;
      yield `after ${name}, ${user} is ${outcome} at ${boot} despite the ${lifts ? 'lift' : 'revoke'} of ${seconds(answeredAt)}`;
    }
  }
}

/**
 * No node admits a revoked user, not even while it starts without the database. A cut may keep a new revocation from a node, so
 * that holds on its own node at once, and on the others after its round or after the end of all nodes.
 */
export function* forgottenRevocations({ rounds, boots, revocations, visits }) {
  const calls = groupBy(revocations, 'user');
  const isEmptyAt = (time) => !boots.some(({ startedAt, endedAt }) => startedAt < time && !(endedAt <= time));
  const marks = [...rounds.map(({ from }) => from), ...boots.flatMap(({ endedAt }) => endedAt ?? []).filter(isEmptyAt)];
  for (const { user, boot, sentAt } of visits.filter(({ outcome }) => outcome === 'admitted')) {
    const last = calls.get(user).at(-1);
    if (!last.ok || last.lifts || last.answeredAt > sentAt) continue;
    if (last.boot === boot || marks.some((mark) => last.sentAt < mark && mark < sentAt)) {
      yield `at ${seconds(sentAt)}, ${boot} admitted ${user}, who was revoked at ${seconds(last.answeredAt)}`;
    }
  }
}

/** A node that serves answers publishes and reads in time. They fail only in a round that has taken the database from it. */
export function* needlessFailures(timeline) {
  const rivals = groupBy(timeline.publishes, 'replaces');
  for (const call of [...timeline.publishes, ...timeline.pages]) {
    const { id, room, replaces, sentAt, answeredAt, error, cause } = call;
    const [boot, { starting, ending }] = [timeline.boot(call.boot), timeline.unready(call)];
    if (starting || ending || timeline.wasPaused(boot, sentAt, answeredAt)) continue;
    const subject = id === undefined ? `the read of ${room} at ${boot.id} at ${seconds(sentAt)}` : describe(call);
    const isAway = ({ slots, from }) => slots.includes(boot.slot) && from < answeredAt && timeline.roundAt(from).to > sentAt;
    const hasReason = error === 'already_replaced'
      ? replaces !== undefined && rivals.get(replaces).some((one) => one.id !== id && !refusals.includes(one.error))
      : ['unavailable', 'outcome_unknown'].includes(error) && timeline.databaseFaults.some(isAway);
    if (error && !hasReason) yield `${subject} failed with ${error}: ${cause}`;
    else if (answeredAt - sentAt > answer_ms * timeline.slowness) yield `${subject} took ${seconds(answeredAt - sentAt)}`;
  }
}

/** Nodes end only when they are told to. A stop is clean, unless it logs that a fault has kept it from saving entities. */
export function* wrongExits(timeline) {
  for (const { boot: id, app, status, report, at } of timeline.exits) {
    const boot = timeline.boot(id);
    const round = timeline.roundAt(at);
    const hadFault = round && (round.ended.some(({ killed }) => killed) ||
      [...timeline.faults, ...timeline.databaseFaults].some(({ from }) => round.has(from)));
    const isUnsaved = hadFault && timeline.hasLogged(boot, app, /entities of .* (are not|could not be) saved/);
    const expected = boot.killed ? ['SIGKILL'] : [0, ...isUnsaved ? [1] : []];
    if (report) yield `${id} ${app}: ${report}`;
    else if (!(boot.endingAt < at) || !expected.includes(status)) yield `${id} ${app} ended with ${status} at ${seconds(at)}`;
  }
}
