// Each case changes a made-up history of one room, and names the rules of checker/room_logs.mjs that must then object.
import { emptyHistory } from './checker/history.mjs';
import {
  all, brokenLink, crash, cut, declareCases, doubleCrash, ends, fault, fourBoots, grows, linkBreaks, logs, logsLoss, longAgo,
  nextCrash, nothingLogged, oneHost, pause, readyAgain, stop, tangle,
} from './lib/made_up.mjs';

const room = 'log';
const entryOf = (item) => (typeof item === 'number' ? { id: item, position: `p${item}` } : item);
const moved = (id) => ({ id, position: `q${id}` });
const reset = (position) => ({ isReset: true, position });
const publishOf = (id, boot, sentAt) => ({ ...entryOf(id), room, boot, sentAt, answeredAt: sentAt + 10 });
const readOf = (items) => ({ logs: { [room]: items.map(entryOf) }, incomplete: [] });

const reads = (index) => (...items) => (history) => {
  history.streams[index].got = items.map((item) => ({ at: 21_000, ...entryOf(item) }));
};
const [bobGets, adaGets] = [reads(0), reads(1)];
const keeps = (...items) => (history) => { history.rounds[0].logs.reads = { 'n1.1': readOf(items), 'n2.1': readOf(items) }; };
const allHave = (...items) => all(keeps(...items), bobGets(...items), adaGets(...items));

/** n0 publishes entry 0 before the faults of the round, and 1 and 2 during them. Bob reads on n1, and Ada on n2. */
function flawless() {
  const sessionOf = (user, boot) =>
    ({ user, isQuiet: true, rooms: [], received: [], notices: [], connections: [{ boot, askedAt: 1100, from: 1200 }] });
  const history = {
    ...emptyHistory(),
    boots: fourBoots(),
    rounds: [{ from: 1000, loadedAt: 2000, entriesLostBefore: {}, logs: { lost: {}, at: 32_000 } }, { from: 40_000 }],
    publishes: [1500, 10_000, 11_000].map((time, id) => publishOf(id, 'n0.1', time)),
    sessions: [sessionOf('bob', 'n1.1'), sessionOf('ada', 'n2.1')],
    streams: ['bob', 'ada'].map((user) => ({ user, room })),
  };
  allHave(0, 1, 2)(history);
  return history;
}

const restored = (history) => history.restorations.push(14_000);
const changes = (id, fields) => (history) => Object.assign(history.publishes[id], fields);
const fails = (error) => changes(2, { position: undefined, error });
const repeats = (position) => (history) => history.publishes.push({ ...publishOf(2, 'n1.1', 12_000), position });
const rival = (history) => history.publishes.push(publishOf(3, 'n2.1', 12_000));
const counts = (count) => (history) => { history.rounds[0].logs.lost['n2.1'] = count; };
const incomplete = (history) => Object.values(history.rounds[0].logs.reads).forEach((read) => read.incomplete.push(room));
const emptied = logs('n1.1', 'history: 40 shards begin empty', 16_000);
const branches = (...sides) => (history) => {
  history.rounds[0].branches = sides.map((items) => ({ ...readOf(items), incomplete: items.includes(0) ? [] : [room] }));
};
const adaMoves = all(cut, rival, allHave(0, 1, 2, moved(3)), adaGets(0, 3, reset('q3')));
const bobMoves = all(cut, rival, allHave(0, 3, moved(1), moved(2)), bobGets(0, 1, 2, reset('q2')));
const oldEntriesLost = all(allHave(2), incomplete);
const adaIsReset = adaGets(0, reset('p2'));
const adaLeaves = (history) => Object.assign(history.sessions[1].connections[0], { to: 9000, closedByClient: true });
const adaReturns = (history) => history.sessions[1].connections.push({ boot: 'n2.1', askedAt: 9100, from: 9200 });
const nextRoundKeeps = (...items) => (history) =>
  Object.assign(history.rounds[1], { entriesLostBefore: {}, logs: { reads: { 'n1.1': readOf(items) }, lost: {}, at: 50_000 } });
const harmless = {
  'a roll': stop, 'a scale-out': grows, 'a pause': pause, 'a crash': crash,
  'a second crash after the copies were restored': all(crash, nextCrash, restored), 'a broken link': brokenLink,
};
const inEach = (what, change) =>
  Object.fromEntries(Object.entries(harmless).map(([name, cause]) => [`${what} in ${name}`, [cause, change]]));
const unplugged = (history) => { history.boots[3].unplugged = true; };

const accepted = {
  'a flawless log': [],
  'a reader that begins in the middle': [adaGets(1, 2)],
  'a reader that has left': [adaLeaves, adaGets(0)],
  'a repeat with the same position': [repeats('p2')],
  'an applied publish with an unknown outcome': [cut, fails('outcome_unknown')],
  'the loss of a publish with an unknown outcome': [cut, fails('outcome_unknown'), allHave(0, 1)],
  'either order of publishes that overlap': [changes(1, { answeredAt: 12_000 }), allHave(0, 2, 1)],
  'a loss and a reset after two crashes at once': [doubleCrash, oldEntriesLost, adaGets(0, 1, reset('start'), 2)],
  'a repeat with another position after a double crash': [doubleCrash, repeats('q2')],
  'a loss in a crash before a restarted node is ready': [doubleCrash, readyAgain(16_000), oldEntriesLost],
  'a loss in a crash after a start without copies':
    [doubleCrash, readyAgain(14_000), logs('n0.2', 'this node starts although 9 shards lack copies', 13_900), oldEntriesLost],
  'a loss with a side of which one node stops and the other crashes':
    [fault('cut', ['n0', 'n3'], ['n1', 'n2']), doubleCrash, stop, oldEntriesLost],
  'the loss of the entries of a side that crashes': [cut, rival, ends(2, 15_000, true)],
  'the loss of the entries of a side that stops and says so': [cut, rival, ends(2, 15_000, false), logsLoss('n2.1', 15_050)],
  'shards that begin empty in a partition': [cut, emptied],
  'a reset to an older copy among several cuts': [tangle, adaGets(0, 1, reset('p0'), 1, 2)],
  'a timeout behind several broken links': [brokenLink, linkBreaks(5000, ['n0']), fails('outcome_unknown')],
  'a timeout beside a dead host': [nextCrash, unplugged, fails('outcome_unknown'), changes(2, { answeredAt: 26_000 })],
  'no answer from a paused node': [pause, fails('no_answer'), changes(2, { boot: 'n2.1' })],
  'no answer from a node that stops': [stop, fails('no_answer'), changes(2, { answeredAt: 13_050 })],
  'no answer from a node that starts': [grows, fails('no_answer'), changes(2, { boot: 'n3.1', sentAt: 6500 })],
  'new positions for the shorter branch': [adaMoves, branches([0, 1, 2], [0, 3])],
  'new positions for a longer branch that began empty': [bobMoves, branches([1, 2], [0, 3])],
  'new positions among several cuts': [bobMoves, tangle],
  'new positions for the entries of a side without a copy':
    [cut, branches([1, 2], [0]), allHave(0, moved(1), moved(2)), bobGets(0, reset('start'), 1, 2, reset('q2'))],
  'a reset for a reader that reconnects in a partition': [cut, adaLeaves, adaReturns, adaIsReset],
  'a reset after a publish that the cut has interrupted': [cut, changes(1, { sentAt: 4999 }), adaIsReset],
};

const refused = {
  divergedLogs: {
    'two orders after a merge': [cut, (history) => history.rounds[0].logs.reads['n2.1'].logs[room].reverse()],
    'a log that a node cannot read': [(history) => { history.rounds[0].logs.reads['n2.1'].logs = {}; }],
  },
  misappliedPublishes: {
    'another position long after a cut': [cut, longAgo, repeats('q2')],
    'a repeat that is applied again': [tangle, keeps(0, 1, 2, moved(2)), adaGets(moved(2)), bobGets(moved(2))],
    'a repeat with another position': [crash, repeats('q2')],
    'a refused publish that is applied': [cut, fails('unavailable')],
    'an entry that nobody has published': [allHave(0, 1, 2, 9)],
    'an entry that overtakes an answered one': [allHave(0, 2, 1)],
  },
  reorderedBranches: { 'a branch that is appended in another order': [cut, rival, allHave(0, 3, moved(2), moved(1))] },
  failedPublishes: {
    'a timeout behind a broken link': [brokenLink, fails('outcome_unknown')],
    'a timeout long after a cut': [cut, longAgo, fails('outcome_unknown')],
    'a publish that fails because another node has crashed':
      [nextCrash, fails('outcome_unknown'), changes(2, { answeredAt: 26_000 })],
    'an error that no partition explains': [cut, fails('key_reused')],
  },
  lostPublishes: {
    'a loss in a partition in which one side has published': [cut, allHave(0, 1)],
    'the loss of the shorter branch': [cut, rival],
    'a loss among several cuts': [tangle, allHave(0, 1)],
    'a loss with one node of a larger side': [cut, crash, allHave(0, 1)],
    'a loss with a side that stops without saying so': [cut, rival, ends(2, 15_000, false)],
    'a loss with a node that crashes after the merge': [cut, rival, ends(2, 35_000, true)],
  },
  'hiddenLosses lostPublishes': {
    ...inEach('a lost entry', allHave(0, 1)),
    'the loss of an entry from before the faults': [tangle, crash, allHave(1, 2)],
    'the loss of an old entry with a side that crashes': [cut, ends(2, 15_000, true), allHave(1, 2)],
    'the loss of an entry of an earlier round': [nextRoundKeeps(1, 2)],
  },
  'falseLosses lostPublishes': {
    'a loss in a double crash that no node logs': [doubleCrash, readyAgain(16_000), nothingLogged, oldEntriesLost],
    'a loss with two nodes of one host': [doubleCrash, oneHost(0, 3), oldEntriesLost],
    'a loss after the metrics have shown all copies': [doubleCrash, restored, oldEntriesLost],
    'a loss after a restarted node was ready': [doubleCrash, readyAgain(14_000), oldEntriesLost],
    'a loss in a crash after a clean stop beside a cut': [cut, doubleCrash, stop, oldEntriesLost],
  },
  wrongBranches: {
    'a shorter branch that keeps its positions': [bobMoves, branches([0, 1, 2], [0, 3])],
    'new positions for both branches': [cut, rival, allHave(0, moved(1), moved(2), moved(3)), branches([0, 1, 2], [0, 3])],
    'a branch that began empty and comes first': [adaMoves, branches([1, 2], [0, 3])],
    'two branches that are mixed': [cut, rival, allHave(0, 1, 3, 2), branches([0, 1, 2], [0, 3])],
    'new entries in front of the older ones': [cut, changes(0, { answeredAt: 5010 }), allHave(1, 2, 0), branches([1, 2], [0])],
  },
  hiddenLosses: {
    'a room that is complete after a loss': [doubleCrash, allHave(2)],
    'a loss that one node hides': [doubleCrash, oldEntriesLost, ({ rounds }) => rounds[0].logs.reads['n2.1'].incomplete.pop()],
    'a loss that is forgotten in the next round': [doubleCrash, oldEntriesLost, nextRoundKeeps(2)],
    'a side that is complete without a copy':
      [bobMoves, branches([1, 2], [0, 3]), ({ rounds }) => rounds[0].branches[0].incomplete.pop()],
  },
  falseLosses: {
    'appended entries that count as discarded': [adaMoves, counts(1)],
    'a room that stays incomplete after the merge': [cut, emptied, incomplete],
    'shards that begin empty after one crash': [crash, emptied],
  },
  brokenStreams: {
    'a silent hole': [tangle, adaGets(0, 2)],
    'a duplicate': [tangle, adaGets(0, 1, 1, 2)],
    'a reader with an order of its own': [adaGets(1, 0, 2)],
    'an entry with another position than in the log': [adaGets(0, moved(1), 2)],
    'a change of branch without a reset': [adaMoves, adaGets(0, 3, 2, reset('q3'))],
    'a hole after a reset': [adaMoves, adaGets(0, 3, reset('p0'), 2, moved(3))],
    'a hole after a reset to the start': [tangle, adaGets({ ...reset('start'), at: 9000 }, 2)],
    'a hole in a branch that is appended later': [bobMoves, tangle, adaGets(0, 2, reset('q2'))],
  },
  laggingReaders: {
    'a missed last entry': [tangle, adaGets(0, 1)],
    'a reader that gets nothing': [adaGets()],
    'a reader that stays at the old position of an appended entry': [adaMoves, adaGets(0, 3)],
  },
  falseResets: {
    'a reset long after several cuts': [tangle, longAgo, adaIsReset],
    ...inEach('a reset', adaIsReset),
    'a reset on the branch that stays': [adaMoves, bobGets(0, 1, 2, reset('q3'))],
    'a reset in a partition in which only the other side has published': [cut, adaIsReset],
    'a reset among several cuts that have moved no entry': [tangle, adaIsReset],
  },
};

declareCases(flawless, accepted, refused);
