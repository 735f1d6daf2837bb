// Each case changes a made-up history of one document with copies, and names the rule that must then object.
import { emptyHistory } from './checker/history.mjs';
import {
  all, brokenLink, crash, cut, declareCases, doubleCrash, ends, fourBoots, grows, linkBreaks, logs, longAgo, nextCrash,
  oneHost, pause, readyAgain, stop, tangle,
} from './lib/made_up.mjs';

const callOf = (boot, sentAt, fields) => ({ app: 'copied', key: 'doc', boot, sentAt, answeredAt: sentAt + 10, ...fields });
const documentsOf = (lines) => ({ copied: Object.fromEntries(fourBoots().map(({ id }) => [id, { doc: [...lines] }])) });
const keeps = (...lines) => (history) => { history.rounds[0].documents = documentsOf(lines); };

/** n1 appends a line before the faults of the round. During them it appends another, and sets a timer. */
const flawless = () => ({
  ...emptyHistory(),
  boots: fourBoots(),
  rounds: [
    { from: 1000, entities: {}, changesLostBefore: {}, changesLost: {}, documents: documentsOf(['old', 'new', 'timed']) },
    { from: 40_000 },
  ],
  calls: [
    callOf('n1.1', 1500, { line: 'old', position: 1 }),
    callOf('n1.1', 10_000, { line: 'new', position: 2 }),
    callOf('n1.1', 11_000, { line: 'timed', isSet: true }),
  ],
});

const changes = (index, fields) => (history) => Object.assign(history.calls[index], fields);
const fails = (error) => changes(2, { isSet: false, error, answeredAt: 13_050 });
const restored = (history) => history.entityRestorations.push(14_000);
const counts = (count) => (history) => { history.rounds[0].changesLost['n2.1'] = count; };
const reads = (time, ...lines) => (history) => history.calls.push(callOf('n2.1', time, { lines }));
const rival = (history) => history.calls.push(callOf('n2.1', 12_000, { line: 'rival', position: 2 }));
const rivalWins = all(cut, rival, keeps('old', 'rival'));
const loneSideLoses = all(cut, changes(1, { boot: 'n2.1' }), changes(2, { boot: 'n2.1' }), keeps('old'), counts(2));
const shortHold = (history) => { history.hold_ms = 5000; };
const twoStop = all(stop, ends(3, 13_000, false));
const noTimer = keeps('old', 'new');
const waits = logs('n1.1', 'cluster: run `gossamer ended` if they are off', 25_000);
const lateError = all(fails('entity_unavailable'), changes(2, { sentAt: 30_000, answeredAt: 30_010 }), noTimer);

const harmless = {
  'a stop': stop, 'a join': grows, 'a crash': crash, 'a pause': pause, 'two crashes': all(doubleCrash, restored),
  'the death of a host': all(doubleCrash, oneHost(0, 3)), 'a crash after a restart': all(doubleCrash, readyAgain(14_000)),
  'a broken link': brokenLink, 'a partition': cut, 'several cuts': tangle,
};
const inEach = (what, change) =>
  Object.fromEntries(Object.entries(harmless).map(([name, fault]) => [`${what} in ${name}`, [fault, change]]));

declareCases(flawless, {
  ...inEach('no loss', all()),
  'a loss in a double crash': [doubleCrash, keeps(), reads(16_000)],
  'a refusal on the smaller side': [cut, fails('entity_unavailable'), changes(2, { boot: 'n2.1' }), noTimer],
  'a read before the lease has ended': [cut, reads(6000, 'old')],
  'a refusal of nodes that wait for a crashed host': [crash, waits, lateError],
  'a count in a double crash': [doubleCrash, counts(1)],
  'a loss and a higher count after the hold': [rivalWins, shortHold, counts(3)],
  'a timeout before a broken link is relayed': [brokenLink, fails('outcome_unknown')],
  'no answer from a paused node': [pause, fails('no_answer'), changes(2, { boot: 'n2.1' })],
  'an error at a node that starts': [grows, fails('outcome_unknown'), changes(2, { boot: 'n3.1', sentAt: 6500 })],
  'an unknown outcome that was applied': [crash, fails('outcome_unknown')],
  'a refusal in a pause': [pause, fails('entity_unavailable'), noTimer],
  'no answer from a node that closes its clients at a gap': [
    cut, fails('no_answer'), changes(2, { boot: 'n2.1', answeredAt: 21_000 }),
    logs('n2.1', 'cluster: gap (partition): messages from n0 for clients may be lost', 20_900),
  ],
  'no answer from a node that stops': [stop, fails('no_answer'), changes(2, { boot: 'n0.1' })],
}, {
  lostChanges: {
    'a counted loss among several cuts': [tangle, keeps('old'), counts(1)],
    'counted changes that give way to a rival': [rivalWins, counts(2)],
    'the loss of the changes of a side that crashes': [loneSideLoses, counts(0), ends(2, 15_000, true)],
    'a loss that a new node does not log': [crash, nextCrash, readyAgain(16_000), keeps()],
    'a loss in a double crash that no node logs': [crash, nextCrash, keeps()],
    'a loss long after a double crash': [doubleCrash, changes(2, { sentAt: 35_000, answeredAt: 35_010 }), noTimer],
    ...inEach('a lost append', keeps('old', 'timed')),
    ...inEach('a lost timer', noTimer),
    'an append at another position': [keeps('old', 'timed', 'new')],
    'a lost line of an earlier round': [(history) => { history.rounds[1].documents = documentsOf(['old', 'new']); }],
    'a lost line from before the cuts': [tangle, keeps()],
    'a lost timer from before the cuts': [tangle, changes(2, { sentAt: 3000, answeredAt: 3010 }), noTimer],
  },
  miscountedChanges: inEach('a false count', counts(1)),
  minorityAnswers: {
    'a change that a minority confirms': [cut, changes(1, { boot: 'n2.1', sentAt: 17_500, answeredAt: 17_510 })],
    'a read that a minority answers': [cut, reads(17_500, 'old', 'new')],
  },
  failedCalls: {
    'an error behind a link that is relayed': [linkBreaks(1900), fails('outcome_unknown'), changes(2, { sentAt: 13_000 })],
    'an error in two stops': [twoStop, fails('outcome_unknown')],
    'an error long after a cut': [cut, longAgo, fails('outcome_unknown')],
    'an error before a crash': [nextCrash, fails('outcome_unknown')],
    'an error long after a crash': [crash, fails('outcome_unknown'), changes(2, { sentAt: 30_000, answeredAt: 30_010 })],
    'no answer from a node that runs': [cut, fails('no_answer')],
    'an error in a stop': [stop, fails('outcome_unknown')],
    'an error in a join': [grows, fails('entity_unavailable'), noTimer],
    'an error that no crash explains': [crash, fails('request_failed')],
  },
  misappliedCalls: {
    'a timer that fires twice': [crash, keeps('old', 'new', 'timed', 'timed')],
    'a refused timer that fires': [crash, fails('entity_unavailable')],
  },
  staleCopies: { 'two states after a merge': [cut, (history) => history.rounds[0].documents.copied['n2.1'].doc.pop()] },
  staleReads: { 'an old state after a crash': [crash, reads(16_000, 'old')] },
}, ['staleReads']);
