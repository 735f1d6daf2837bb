// The rules for Node applications with affinity. Each export is a rule.
import { unless } from './excuses.mjs';
import { seconds } from './history.mjs';
import { disturbances, isUncommitted, tenuresOf } from './tenures.mjs';
import { overlaps } from './timeline.mjs';

export { crashes, leaks } from './processes.mjs';

const audited = ({ rounds }) => rounds.filter(({ games }) => games);
const describe = ({ line, key, entrance, boot, sentAt }) => `line ${line} of ${key} (${entrance} at ${boot}, ${seconds(sentAt)})`;

/** No worker gets a key that another still has. */
export function* doubleHolders(timeline) {
  for (const [key, tenures] of tenuresOf(timeline)) {
    const holders = tenures.filter((tenure) => !isUncommitted(tenure)).sort((a, b) => a.from - b.from);
    for (const [index, { worker, from }] of holders.entries()) {
      const rival = holders.slice(0, index).find((earlier) => earlier.worker !== worker && from < earlier.to);
      if (!rival) continue;
      yield unless({ split: timeline.maySplit('backend', from, from) },
        `${worker} got ${key} at ${seconds(from)}, which ${rival.worker} had since ${seconds(rival.from)}`);
    }
  }
}

/** Of the clients that race to make one key, only one gets it confirmed. */
export function* doubleCreations(timeline) {
  const firstCreations = new Map();
  for (const creation of timeline.creations.filter(({ worker }) => worker).sort((a, b) => a.answeredAt - b.answeredAt)) {
    const { code, worker, entrance, answeredAt } = creation;
    const first = firstCreations.get(code) ?? firstCreations.set(code, creation).get(code);
    if (first === creation) continue;
    const { endingAt, killed } = timeline.boots.findLast((boot) => boot.worker === first.worker);
    yield unless({
      split: timeline.maySplit('backend', first.sentAt, answeredAt),
      holderEnded: endingAt < answeredAt && (killed || timeline.storesGames),
    }, `${first.worker} (${first.entrance}) and ${worker} (${entrance}) have both confirmed ${code} at ${seconds(answeredAt)}`);
  }
}

/** After a round each key has one holder, and the requests at all workers reach it. */
export function* unsettledKeys(timeline) {
  for (const { name, games: { reads, keys } } of audited(timeline)) {
    for (const [key, answers] of Object.entries(reads)) {
      const holders = Object.keys(keys).filter((id) => keys[id].held.includes(key)).map((id) => timeline.boot(id).worker);
      if (holders.length === 1 && answers.every(({ worker }) => worker === holders[0])) continue;
      yield `after ${name}, [${holders}] hold ${key}, and [${answers.map(({ worker, status }) => worker ?? status)}] answer`;
    }
  }
}

/** The application deletes a game at `keyLost`. So after a round it has games only for the keys that it holds. */
export function* untoldLosers(timeline) {
  for (const { name, games } of audited(timeline)) {
    for (const [id, { held, stored }] of Object.entries(games.keys)) {
      for (const key of stored) if (!held.includes(key)) yield `after ${name}, ${id} has a game for ${key} without the key`;
    }
  }
}

/** After a round, no client is still connected to a game that has ended or has gone to another worker. */
export function* strandedPlayers(timeline) {
  for (const { name, games: { reads, at } } of audited(timeline)) {
    for (const { boot, key, game, worker } of timeline.seats.filter((seat) => seat.game && seat.from < at && !(seat.to < at))) {
      if (reads[key].some((read) => read.game === game && read.worker === worker)) continue;
      yield `after ${name}, a client of ${boot} still waits for the game ${game} of ${key} at ${worker}`;
    }
  }
}

/** A worker loses a game only to an older one. A game is created a moment after its claim, or after the end of a pause. */
export function* wrongLosers(timeline) {
  for (const [key, tenures] of tenuresOf(timeline)) {
    const originOf = ({ game }) => tenures.find((tenure) => tenure.game === game && !tenure.isRestored);
    const mayBeOlder = (rival, loser) =>
      rival.from < loser.from + timeline.flight_ms || timeline.wasPaused(rival.boot, rival.from, rival.from);
    for (const loser of tenures.filter(({ lostAt }) => lostAt !== undefined)) {
      const rivals = tenures.filter((rival) => rival !== loser && overlaps(rival, loser.from, loser.lostAt));
      yield unless({
        uncommitted: isUncommitted(loser),
        olderRival: rivals.some((rival) => mayBeOlder(originOf(rival), originOf(loser))),
      }, `${loser.worker} lost ${key} at ${seconds(loser.lostAt)}, and no other worker had an older game`);
    }
  }
}

/** An answered line stays at its position, through rolls and restarts of children, and in all later rounds. */
export function* lostLines(timeline) {
  const tenures = tenuresOf(timeline);
  for (const play of timeline.plays.filter(({ game }) => game)) {
    const { key, line, position, answeredAt } = play;
    const lacksLine = ({ lines }) => lines && lines[position - 1] !== line;
    const round = audited(timeline).find(({ games }) => answeredAt < games.at && games.reads[key].some(lacksLine));
    if (!round) continue;
    const hasEnded = round.games.reads[key].some(({ game }) => game !== play.game);
    const holders = tenures.get(key).filter((tenure) => hasEnded && tenure.game === play.game);
    const ended = holders.filter((tenure) => !isUncommitted(tenure) && round.has(tenure.boot.endingAt)).map(({ boot }) => boot);
    const hasRival = ({ from, lostAt }) =>
      tenures.get(key).some((rival) => rival.game !== play.game && overlaps(rival, from, lostAt));
    yield unless({
      holderKilled: !timeline.storesGames && ended.some(({ killed }) => killed),
      conflict: holders.some((tenure) => round.has(tenure.lostAt) && hasRival(tenure)),
      stopInFault: ended.some(({ endingAt, endedAt }) => timeline.isShaken(endingAt, endedAt)),
    }, `after ${round.name}, ${describe(play)} is not at position ${position}, where ${play.worker} put it`);
  }
}

/** A game has only lines that were sent for its key, each once, and those of one connection in their order. */
export function* misappliedLines(timeline) {
  for (const { name, games } of audited(timeline)) {
    for (const [key, [{ lines = [] }]] of Object.entries(games.reads)) {
      const lastLines = new Map();
      if (new Set(lines).size < lines.length) yield `after ${name}, ${key} has a line twice`;
      for (const line of lines) {
        const play = timeline.plays[line];
        if (play?.key !== key) yield `after ${name}, ${key} has the foreign line ${line}`;
        else if (lastLines.get(play.seat) > line) yield `after ${name}, ${describe(play)} follows a later line of its socket`;
        else if (play.seat !== undefined) lastLines.set(play.seat, line);
      }
    }
  }
}

/** A side below the quorum creates no game, except for a claim that was in flight when the cut began. */
export function* minorityKeys(timeline) {
  const { faults, boots, gameChanges, quorum, flight_ms } = timeline;
  for (const { side, others, from, to } of faults.filter(({ kind }) => ['cut', 'reject'].includes(kind))) {
    for (const { change, key, worker, at } of gameChanges) {
      if (change !== 'created' || at < from + flight_ms || at > to) continue;
      const beyond = side.includes(timeline.boot(worker).slot) ? others : side;
      const reached =
        boots.filter(({ slot, startedAt, endedAt }) => !beyond.includes(slot) && startedAt < at && !(endedAt < from));
      if (new Set(reached.map(({ slot }) => slot)).size < quorum) yield `${worker} took ${key} in a minority at ${seconds(at)}`;
    }
  }
}

/** A socket stays a client of each key that it has used at its worker, and so is closed when that worker loses one of them. */
function endsWithEarlierKey({ plays, gameChanges, flight_ms }, seat) {
  const hasUsed = ({ key, worker }) => key !== seat.key && worker === seat.worker &&
    plays.some((play) => play.seat === seat.id && play.key === key && play.worker === worker);
  return gameChanges.some((note) => note.change === 'lost' && Math.abs(note.at - seat.to) < flight_ms && hasUsed(note));
}

/** A play is answered in time, unless a fault has hit its own front or its own key. */
export function* failedPlays(timeline) {
  const tenures = tenuresOf(timeline);
  for (const play of timeline.plays.filter(({ error }) => error)) {
    const { sentAt, answeredAt, error } = play;
    const seat = timeline.seats[play.seat];
    const earlierKeyLost = seat?.reason === error && endsWithEarlierKey(timeline, seat);
    yield unless({ ...disturbances(timeline, tenures, play, sentAt, answeredAt), earlierKeyLost },
      `${describe(play)} failed after ${seconds(answeredAt - sentAt)}: ${error}`);
  }
}

/** The same faults are the only reasons to close a client that has played. */
export function* closedPlayers(timeline) {
  const tenures = tenuresOf(timeline);
  for (const seat of timeline.seats.filter(({ game, to, closedByClient }) => game && to !== undefined && !closedByClient)) {
    const { frontAway, holderEnded, holderCutOff } = disturbances(timeline, tenures, seat, seat.to, seat.to);
    // A forwarded poll may wait for its dead holder for longer than the key does.
    const isOrphan = timeline.boots.some(({ worker, endingAt }) => worker === seat.worker && overlaps(seat, endingAt));
    const earlierKeyLost = endsWithEarlierKey(timeline, seat);
    yield unless({ frontAway, holderEnded: holderEnded || isOrphan, holderCutOff, earlierKeyLost },
      `a client of ${seat.key} at ${seat.boot} was closed at ${seconds(seat.to)}: ${seat.reason}`);
  }
}
