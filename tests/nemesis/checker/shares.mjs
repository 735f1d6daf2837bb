// Bounds how often each excuse may apply in a fixed plan. A fault of the product could otherwise hide behind an excuse.
//
// An excuse's *share* is its count, divided by the number of observations that its rule judges.

/** The timing of the processes changes the counts, so a run may have this multiple of the recorded share, and a little more. */
const factorMax = 2;
const spare = { share: 0.02, count: 10 };

const lists = {
  requests: ({ events, commands, queries }) => [events, commands, queries].flat(),
  deliveries: ({ sessions }) => sessions.flatMap(({ received }) => received),
  connections: ({ sessions }) => sessions.flatMap(({ connections }) => connections),
  entries: ({ streams }) => streams.flatMap(({ got }) => got),
};

/** The rules that judge each list of observations. A list that `lists` lacks is a member of the history. */
const rulesOfLists = {
  requests: ['refusedCalls', 'dishonestAnswers'],
  deliveries: ['losses', 'ignoredRemovals'],
  connections: ['falseGaps', 'closedBystanders', 'failedRecoveries', 'wrongDifferences'],
  entries: ['brokenStreams', 'falseResets'],
  tasks: ['missedJoins', 'uncountedMembers'],
  calls: ['staleReads', 'destroyedEntities', 'uncountedCalls', 'failedCalls', 'lostChanges', 'miscountedChanges'],
  publishes: ['misappliedPublishes', 'failedPublishes', 'lostPublishes', 'hiddenLosses', 'falseLosses'],
  exits: ['lossyStops', 'crashes'],
  gameChanges: ['doubleHolders', 'wrongLosers'],
  creations: ['doubleCreations'],
  plays: ['lostLines', 'failedPlays'],
  seats: ['closedPlayers'],
};

function observationCount(history, excuse) {
  const list = Object.keys(rulesOfLists).find((name) => rulesOfLists[name].includes(excuse.split('.')[0]));
  if (!list) throw new Error(`shares.mjs has no observations for ${excuse}`);
  return Math.max(1, (lists[list]?.(history) ?? history[list]).length);
}

/** Raises the recorded shares to those of this history, whose `counts` are the excuses of its verdict. */
export function raisedShares(history, counts, shares = {}) {
  const shareOf = (excuse) => Math.ceil(1000 * (counts[excuse] ?? 0) / observationCount(history, excuse)) / 1000;
  return Object.fromEntries(Object.keys({ ...shares, ...counts }).sort()
    .map((excuse) => [excuse, Math.max(shares[excuse] ?? 0, shareOf(excuse))]));
}

/** Returns a sentence for each excuse that has applied too often. */
export function frequentExcuses(history, counts, shares) {
  return Object.entries(counts).flatMap(([excuse, count]) => {
    const total = observationCount(history, excuse);
    const countMax = Math.floor((factorMax * (shares[excuse] ?? 0) + spare.share) * total) + spare.count;
    return count > countMax ? `${excuse} applies to ${count} of ${total} observations, and may apply to ${countMax}` : [];
  });
}
