// The rules for Node applications with affinity. Each export is a rule.
import { unless } from './excuses.mjs';
import { seconds } from './history.mjs';
import { disturbances, isUncommitted, tenuresOf } from './tenures.mjs';
import { overlaps } from './timeline.mjs';

export { crashes, leaks } from './processes.mjs';

const audited = ({ rounds }) => rounds.filter(({ games }) => games);
const describe = ({ line, key, entrance, boot, sentAt }) => `line ${line} of ${key} (${entrance} at ${boot}, ${seconds(sentAt)})`;

/** Whether the second tenure has begun while the worker of the first was cut off for long enough, and has served no more. */
function isTakenOver(timeline, { boot, playedAt }, taker) {
  const [one, other, { from }] = [boot, taker.boot, taker];
  return !(playedAt > from) &&
    (timeline.storesGames ? timeline.mayBeCutOff(one, other, from) : timeline.holdMayHaveEnded(one, other, from));
}

/** No worker gets a key that another still serves. Without a store, a key waits for its absent worker until the hold ends. */
export function* doubleHolders(timeline) {
  for (const [key, tenures] of tenuresOf(timeline)) {
    const holders = tenures.filter((tenure) => !isUncommitted(tenure)).sort((a, b) => a.from - b.from);
    for (const [index, taker] of holders.entries()) {
      const { worker, from } = taker;
      for (const rival of holders.slice(0, index).filter((earlier) => earlier.worker !== worker && from < earlier.to)) {
        yield unless({ takenOver: isTakenOver(timeline, rival, taker) },
          `${worker} got ${key} at ${seconds(from)}, which ${rival.worker} had since ${seconds(rival.from)}`);
      }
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

const hasTaker = (timeline, tenures, loser) => tenures.some((taker) => taker.worker !== loser.worker &&
  overlaps({ from: loser.from, to: loser.lostAt }, taker.from) && isTakenOver(timeline, loser, taker));

/** A worker loses a game only to one that has taken it over. */
export function* wrongLosers(timeline) {
  for (const [key, tenures] of tenuresOf(timeline)) {
    for (const loser of tenures.filter(({ lostAt }) => lostAt !== undefined)) {
      yield unless({ uncommitted: isUncommitted(loser), takenOver: hasTaker(timeline, tenures, loser) },
        `${loser.worker} lost ${key} at ${seconds(loser.lostAt)}, and no other worker had taken it over`);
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
    yield unless({
      holderKilled: !timeline.storesGames && ended.some(({ killed }) => killed),
      takenOver: !timeline.storesGames &&
        holders.some((one) => round.has(one.lostAt) && hasTaker(timeline, tenures.get(key), one)),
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

/** At most one side of a cut creates games, except for a claim that was in flight when the cut began. */
export function* minorityKeys(timeline) {
  const { faults, gameChanges, flight_ms } = timeline;
  for (const { side, others, from, to } of faults.filter(({ kind }) => ['cut', 'reject'].includes(kind))) {
    const [one, other] = [side, others].map((slots) => gameChanges.find(({ change, worker, at }) =>
      change === 'created' && at >= from + flight_ms && at <= to && slots.includes(timeline.boot(worker).slot)));
    if (one && other) yield `${one.worker} took ${one.key} and ${other.worker} took ${other.key} in the cut at ${seconds(from)}`;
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
    const { frontAway, holderEnded, holderCutOff, outnumbered } = disturbances(timeline, tenures, seat, seat.to, seat.to);
    // A forwarded poll may wait for its dead holder for longer than the key does.
    const isOrphan = timeline.boots.some(({ worker, endingAt }) => worker === seat.worker && overlaps(seat, endingAt));
    const earlierKeyLost = endsWithEarlierKey(timeline, seat);
    yield unless({ frontAway, holderEnded: holderEnded || isOrphan, holderCutOff, outnumbered, earlierKeyLost },
      `a client of ${seat.key} at ${seat.boot} was closed at ${seconds(seat.to)}: ${seat.reason}`);
  }
}
