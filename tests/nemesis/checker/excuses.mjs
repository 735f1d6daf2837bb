// A rule yields a finding for each observation that a cluster without faults would not allow. A finding is the sentence of a
// violation, or { excuse }. The rule's comments or README.md explain each excuse.

export const excusesOfRules = {
  refusedCalls: ['starting', 'ending'],
  losses: ['recentJoin', 'lateJoin', 'heldJoin', 'overtaken', 'diedInFlight', 'diedHeld', 'told', 'sessionEnded'],
  missedJoins: ['diedInFlight', 'diedHeld', 'told', 'sessionEnded'],
  uncountedMembers: ['connectionEnded', 'askerEnded', 'cutOff', 'silentMember'],
  ignoredRemovals: ['onItsWay', 'senderDied', 'gap'],
  falseGaps: ['holdEnded', 'overflow', 'strangers', 'blindMove', 'lateMove', 'filteredJoin', 'handover', 'endedHolding'],
  closedBystanders: ['pausedPoll', 'missedRemoval', 'unknownRemoval', 'lostRemoval', 'gap', 'fenced', 'barred'],
  failedRecoveries: [
    'removed', 'closedByNode', 'holderCrashed', 'triedBefore', 'holderCutOff', 'gapWhileAway', 'unknownRemoval', 'lostRemoval',
  ],
  dishonestAnswers: ['strangers', 'holdEnded', 'restarted', 'rejected', 'silent', 'unpublishedJoin'],
  staleReads: ['holdEnded', 'lostCall'],
  destroyedEntities: ['holdEnded', 'ownerEnded', 'inTransit'],
  uncountedCalls: ['severalFaults'],
  failedCalls: ['starting', 'ending', 'paused', 'gap', 'crash', 'beforeRelay', 'partition', 'absentHost'],
  lostChanges: ['holdEnded', 'doubleCrash'],
  miscountedChanges: ['holdEnded', 'doubleCrash'],
  wrongDifferences: ['split'],
  misappliedPublishes: ['fork', 'doubleCrash'],
  failedPublishes: ['starting', 'ending', 'paused', 'deadHost', 'partition'],
  lostPublishes: ['sideEnded', 'doubleCrash'],
  hiddenLosses: ['unseenBranch'],
  falseLosses: ['split', 'doubleCrash'],
  brokenStreams: ['fork', 'doubleCrash'],
  falseResets: ['appendedBranch', 'reconnected', 'otherCopy', 'doubleCrash'],
  lossyStops: ['takerCutOff', 'takerDead', 'takerHeld', 'rejected'],
  crashes: ['silentPeer', 'deadPeer'],
};

export const excusesOfAffinity = {
  doubleHolders: ['takenOver'],
  doubleCreations: ['holderEnded'],
  wrongLosers: ['uncommitted', 'takenOver'],
  lostLines: ['holderKilled', 'takenOver', 'stopInFault'],
  failedPlays: [
    'frontAway', 'holderEnded', 'holderBlocked', 'holderCutOff', 'outnumbered', 'undecided', 'offerLost', 'earlierKeyLost',
  ],
  closedPlayers: ['frontAway', 'holderEnded', 'holderCutOff', 'outnumbered', 'earlierKeyLost'],
};

export const allExcuses = { ...excusesOfRules, ...excusesOfAffinity };

/** The finding for `violation`. `excuses` says for each name whether it applies, and the first one that does is counted. */
export function unless(excuses, violation) {
  const excuse = Object.keys(excuses).find((name) => excuses[name]);
  return excuse ? { excuse } : violation;
}

export const anyApplies = (excuses) => Object.values(excuses).some(Boolean);

export const isViolation = (finding) => typeof finding === 'string';
