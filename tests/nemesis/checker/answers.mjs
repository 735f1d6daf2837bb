// An answer of the API covers every node, or names those that it leaves out.
import { seconds, separates } from './history.mjs';

/** The users in the query's room whose connections outlast the query, and whose nodes the answer does not name. */
function owedUsers(timeline, { room, boot, sentAt, answeredAt, answer }) {
  const [asker, round] = [timeline.boot(boot), timeline.roundAt(sentAt)];
  const isOwed = (connection) => {
    const home = timeline.boot(connection.boot);
    // A client learns late that its connection has ended, so only one that outlasts the round is known to have been open.
    return timeline.knownAt(connection) < sentAt && !(connection.to < round.to) &&
      ![...answer.missing, ...answer.gone].includes(home.host) &&
      (sentAt > round.healedAt ||
        !(timeline.mayBeStrangers(asker, home, round) || timeline.holdMayHaveEnded(asker, home, round, answeredAt)));
  };
  return timeline.sessions.filter(({ rooms, connections }) => rooms.includes(room) && connections.some(isOwed))
    .map(({ user }) => user);
}

/** A living node looks gone only behind a firewall that rejects. A node that has ended is named for the hold time. */
function mayLookGone(timeline, host, { boot, sentAt, answeredAt }) {
  const [asker, round] = [timeline.boot(boot), timeline.roundAt(sentAt)];
  const boots = timeline.boots.filter((one) => one.host === host);
  return boots.every((one) => one.endingAt < answeredAt || one.startedAt > round.from) ||
    round.faults.some((fault) => fault.kind === 'reject' && fault.from < answeredAt && separates(fault, asker, { host }));
}

export function* dishonestAnswers(timeline) {
  const describe = ({ op, boot, sentAt }) => `${op} at ${boot} at ${seconds(sentAt)}`;
  for (const call of [...timeline.queries, ...timeline.commands].filter(({ answer }) => answer)) {
    const { complete, missing = [], gone = [] } = call.answer;
    if (complete === undefined) yield `${describe(call)} does not say whether it is complete`;
    if (complete && missing.length > 0) yield `${describe(call)} is complete although ${missing} is missing`;
    const living = gone.filter((host) => !mayLookGone(timeline, host, call));
    if (living.length > 0) yield `${describe(call)} calls the living ${living} gone`;
  }
  for (const query of timeline.queries) {
    const { count, sockets, complete, missing } = query.answer;
    const owed = owedUsers(timeline, query);
    const omitted = owed.filter((user) => sockets && !sockets.includes(user));
    if (count < owed.length || omitted.length > 0) {
      const lack = sockets ? `omits ${omitted}` : `has ${count} of at least ${owed.length} sockets`;
      yield `${describe(query)} ${lack}, with complete: ${complete} and missing: [${missing}]`;
    }
  }
}
