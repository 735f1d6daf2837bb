// The API answers each call. An answer covers every node, or names those that it leaves out.
import { anyApplies, unless } from './excuses.mjs';
import { seconds, separates } from './history.mjs';

const describe = ({ op = 'emit', boot, sentAt }) => `${op} at ${boot} at ${seconds(sentAt)}`;

/** A node that is ready accepts each emit, command and query, whatever happens to the others. */
export function* refusedCalls(timeline) {
  for (const call of [...timeline.events, ...timeline.commands, ...timeline.queries]) {
    if (!call.answeredAt || call.answer) continue;
    yield unless(timeline.unready(call), `${describe(call)} failed with status ${call.status}`);
  }
}

/** A living node looks gone only if the asker does not reach it, and its firewall rejects the asker or a node that reports so. */
function mayLookGone(timeline, asker, other, from, to) {
  const rejects = (outage) => outage.kind === 'reject' && from <= timeline.dueAt(outage.from) &&
    timeline.boots.some((witness) => separates(outage, witness, other));
  return timeline.mayBeCutOff(asker, other, from, to) && timeline.outages(0, to).some(rejects);
}

/** The users in the query's room whose connections outlast the query, and whose nodes the answer does not name. */
function owedUsers(timeline, { room, boot, sentAt, answeredAt, answer }) {
  const asker = timeline.boot(boot);
  // A client may learn late that its connection has ended.
  const closedAfter = answeredAt + timeline.grace_ms;
  return timeline.sessions.filter(({ rooms }) => rooms.includes(room)).flatMap(({ user, connections }) => {
    const open = connections.find((one) => timeline.knownAt(one) < sentAt && !(one.to < closedAfter));
    const home = open && timeline.boot(open.boot);
    if (!home || home.endingAt < answeredAt || [...answer.missing, ...answer.gone].includes(home.slot)) return [];
    const excuses = {
      strangers: timeline.mayBeStrangers(asker, home, sentAt, answeredAt),
      holdEnded: timeline.holdMayHaveEnded(asker, home, sentAt, answeredAt),
      // The result of `fetchSockets` has no place for the names of nodes that are gone.
      rejected: timeline.isNode && mayLookGone(timeline, asker, home, sentAt, answeredAt),
    };
    return { user, excuses };
  });
}

/** A slot that does not run may be named. */
function* wrongNames(timeline, call) {
  const { sentAt, answeredAt, answer: { missing = [], gone = [] } } = call;
  const asker = timeline.boot(call.boot);
  for (const slot of [...missing, ...gone]) {
    const named = timeline.boots.find((one) => one.slot === slot && one.readyAt < sentAt && !(one.endingAt < answeredAt));
    if (!named) continue;
    const isCutOff = timeline.mayBeCutOff(asker, named, sentAt, answeredAt);
    // Where nodes filter, a join is complete only when its node has told all others, so that their emits reach the socket.
    const lacksPeer = timeline.crashed('backend', sentAt, answeredAt).length > 0 ||
      timeline.boots.some((third) => timeline.mayBeCutOff(named, third, sentAt, answeredAt));
    yield unless({
      silent: !gone.includes(slot) && isCutOff,
      unpublishedJoin: timeline.mayFilter && !gone.includes(slot) && call.op === 'join' && lacksPeer,
      rejected: mayLookGone(timeline, asker, named, sentAt, answeredAt),
      restarted: timeline.boots.some((one) => one.slot === slot && one.endingAt < sentAt) &&
        (sentAt < named.readyAt + timeline.grace_ms || timeline.mayBeStrangers(asker, named, sentAt, answeredAt)),
    }, `${describe(call)} calls the living ${slot} ${gone.includes(slot) ? 'gone' : 'missing'}`);
  }
}

export function* dishonestAnswers(timeline) {
  for (const call of [...timeline.queries, ...timeline.commands].filter(({ answer }) => answer)) {
    const { complete, missing = [] } = call.answer;
    if (complete === undefined) yield `${describe(call)} does not say whether it is complete`;
    if (complete && missing.length > 0) yield `${describe(call)} is complete although ${missing} is missing`;
    yield* wrongNames(timeline, call);
  }
  for (const query of timeline.queries.filter(({ answer }) => answer)) {
    const { count, sockets, complete, missing } = query.answer;
    const omitted = (some) => some.map(({ user }) => user).filter((user) => sockets && !sockets.includes(user));
    const covers = (some) => !(count < some.length) && omitted(some).length === 0;
    const owed = owedUsers(timeline, query);
    if (covers(owed)) continue;
    const certain = owed.filter(({ excuses }) => !anyApplies(excuses));
    const lack = sockets ? `omits ${omitted(certain)}` : `has ${count} of at least ${certain.length} sockets`;
    yield unless(covers(certain) ? owed.map(({ excuses }) => excuses).find(anyApplies) : {},
      `${describe(query)} ${lack}, with complete: ${complete} and missing: [${missing}]`);
  }
}
