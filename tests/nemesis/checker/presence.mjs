// The promises of docs/presence.md. All but the quiet clients are in the one room that has presence.
import { unless } from './excuses.mjs';
import { seconds } from './history.mjs';

const connectionsOf = ({ sessions }) => sessions.filter(({ isQuiet }) => !isQuiet)
  .flatMap(({ user, connections }) => connections.map((one) => ({ ...one, user })));

/** What a client lists after a further message, which is a whole list or a difference. */
const apply = (listed, { users, joined, left }) => users ?? [...listed.filter((user) => !left.includes(user)), ...joined];

/** After a round, every node and every client lists exactly the connected users. */
export function* wrongLists(timeline) {
  for (const { name, presence } of timeline.rounds.filter((round) => round.presence)) {
    const open = connectionsOf(timeline).filter(({ from, to }) => from < presence.at && !(to < presence.at));
    const online = open.map(({ user }) => user);
    const ofClients = open.map((one) => [one.user, one.presence.filter(({ at }) => at < presence.at).reduce(apply, [])]);
    for (const [who, listed = []] of [...Object.entries(presence.lists), ...ofClients]) {
      const absent = online.filter((user) => !listed.includes(user));
      const surplus = listed.filter((user) => !online.includes(user));
      if (absent.length + surplus.length > 0) yield `after ${name}, the list of ${who} lacks [${absent}] and has [${surplus}]`;
    }
  }
}

/** Each difference fits the list before it. While the cluster is in one piece, no user leaves who stays connected. */
export function* wrongDifferences(timeline) {
  const connections = connectionsOf(timeline);
  for (const { user, boot, presence } of connections) {
    let listed = [];
    for (const message of presence) {
      const { count, left = [], at } = message;
      const round = timeline.roundAt(at);
      const knewAll = left.every((one) => listed.includes(one));
      listed = apply(listed, message);
      if (!knewAll || listed.length !== count || new Set(listed).size !== count) {
        yield `the presence event for ${user} on ${boot} at ${seconds(at)} does not fit its list`;
      }
      const stayer = connections.find((one) => left.includes(one.user) && one.from < round.loadedAt && !(one.to < round.to));
      if (!stayer) continue;
      yield unless({ split: timeline.maySplit('backend', at) },
        `${user} on ${boot} saw the connected ${stayer.user} leave at ${seconds(at)}`);
    }
  }
}
