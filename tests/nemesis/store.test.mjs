// The rules for a cluster with a store, on made-up histories.
import { describe } from 'node:test';
import { emptyHistory } from './checker/history.mjs';
import { all, crash, cut, declareCases, doubleCrash, ends, fault, fourBoots, logs, stop, tangle } from './lib/made_up.mjs';

const room = 'log:1';
const auditors = ['n1.1', 'n2.1'];
const entryOf = (id) => ({ id, position: `p${id}` });
const timed = (sentAt) => ({ boot: 'n1.1', sentAt, answeredAt: sentAt + 10 });
const publishOf = (id) => ({ ...entryOf(id), room, ...timed(10_000 + 100 * id) });
const callOf = (n) => ({ app: 'store', key: 'a', line: `${n}`, position: n, sender: `s${n}`, ...timed(10_000 + 100 * n) });
const ofEach = (make) => Object.fromEntries(auditors.map((boot) => [boot, make()]));

const logIs = (...ids) => ({ rounds }) => {
  const reads = ofEach(() => ({ logs: { [room]: ids.map(entryOf) }, incomplete: [] }));
  rounds.at(-1).logs = { reads, at: rounds.at(-1).from + 30_000 };
};
const readerGets = (...ids) => ({ streams }) => { streams[0].got = ids.map((id) => ({ ...entryOf(id), at: 12_000 })); };
const allSee = (...ids) => all(logIs(...ids), readerGets(...ids));
const linesAre = (...lines) => ({ rounds }) => { rounds.at(-1).documents = { store: ofEach(() => ({ a: lines.map(String) })) }; };
const userIs = (outcome) => ({ rounds }) => { rounds.at(-1).admissions = [{ user: 'eve', boot: 'n2.1', outcome }]; };

/** n1 has answered three publishes, three appends and a revocation, at about 10 s. */
function flawless() {
  const history = {
    ...emptyHistory(), store: 'postgres', boots: fourBoots(), rounds: [{ from: 1000 }],
    publishes: [1, 2, 3].map(publishOf), calls: [1, 2, 3].map(callOf), revocations: [{ user: 'eve', ok: true, ...timed(10_000) }],
    streams: [{ user: 'ada', room }], sessions: [{ user: 'ada', connections: [{ boot: 'n2.1', from: 1100 }] }],
  };
  all(allSee(1, 2, 3), linesAre(1, 2, 3), userIs('token_revoked'))(history);
  return history;
}

const add = (list, item) => (history) => history[list].push({ ...item });
const change = (list, index, fields) => (history) => Object.assign(history[list][index], fields);
const nextRound = add('rounds', { from: 40_000 });
const away = (...slots) => add('databaseFaults', { kind: 'cut', slots, from: 5000, to: 20_000 });
const fails = (error) => change('publishes', 1, { position: undefined, error });
const callFails = (error) => change('calls', 2, { position: undefined, error });
const replacement = (id, more) => add('publishes', { ...publishOf(id), replaces: 2, ...more });
const replaced = all(replacement(4), allSee(1, 3, 4));
const tooLate = { position: undefined, error: 'already_replaced' };
const page = (at, ids, complete = true) => add('pages', { room, ...timed(at), entries: ids.map(entryOf), complete });
const timer = add('calls', { ...callOf(4), position: undefined, isSet: true });
const lift = (ok) => add('revocations', { user: 'eve', lifts: true, ok, ...timed(11_000) });
const visit = (boot, sentAt, outcome = 'admitted') => add('visits', { user: 'eve', boot, sentAt, outcome });
const blackout = all(...[0, 1, 2, 3].map((i) => ends(i, 16_000, true)), add('boots', { id: 'n0.2', startedAt: 17_000 }));
const exit = (status, report) => add('exits', { boot: 'n0.1', app: 'store', status, report, at: 13_100 });
const unsaved = logs('n0.1', '2 entities of doc could not be saved', 13_050);
const secondNode = (edit) => ({ rounds }) => edit(rounds[0].logs.reads['n2.1']);

const accepted = {
  'a flawless history': [],
  'a refused publish that is absent': [away('n1'), fails('unavailable'), allSee(1, 3)],
  'an unknown outcome that is absent': [away('n1'), fails('outcome_unknown'), allSee(1, 3)],
  'an unknown outcome that is applied late': [away('n1'), fails('outcome_unknown'), allSee(1, 3, 2)],
  'a refused publish whose repeat is applied': [away('n1'), fails('unavailable'), add('publishes', publishOf(2))],
  'overlapping publishes in either order': [change('publishes', 1, { answeredAt: 11_000 }), allSee(1, 3, 2)],
  'a failure at a paused node': [fault('pause', ['n1'], ['n0']), fails('outcome_unknown')],
  'a failure at a node that dies': [ends(1, 10_205, true), fails('no_answer')],
  'a reader that misses a replaced entry': [replaced],
  'a reader and a page with an entry that is replaced later': [replaced, readerGets(1, 2, 3, 4), page(10_250, [2])],
  'the refusal of a second replacement': [replaced, replacement(5, tooLate)],
  'a reader that begins in the middle': [readerGets(2, 3)],
  'a page without an unanswered entry': [page(10_305, [1, 2])],
  'an append with an unknown outcome that is absent': [callFails('outcome_unknown'), linesAre(1, 2)],
  'a timer that has fired': [timer, linesAre(1, 2, 3, 4)],
  'a lifted revocation': [lift(true), userIs('admitted'), visit('n1.1', 12_000)],
  'a failed lift that holds': [lift(false), userIs('admitted')],
  'a failed lift that does not hold': [lift(false)],
  'a new revocation that another node lacks': [cut, visit('n2.1', 12_000)],
  'a starting node that closes the transport': [blackout, visit('n0.2', 18_000, 'transport close')],
  'a kill': [crash, exit('SIGKILL')],
  'a stop that cannot save without the database': [away('n0'), stop, unsaved, exit(1)],
};

const unsafe = {
  lostEntries: {
    'a lost entry': [allSee(1, 3)],
    'a lost last entry': [allSee(1, 2)],
    'an erased entry without its replacement': [away('n1'), replacement(4, { ...tooLate, error: 'unavailable' }), allSee(1, 3)],
    'an unanswered entry that is read and then lost':
      [away('n1'), fails('outcome_unknown'), readerGets(3), nextRound, logIs(1, 3)],
    'an incomplete log': [secondNode(({ incomplete }) => incomplete.push(room))],
  },
  misappliedEntries: {
    'a doubled entry': [logIs(1, 2, 2, 3), readerGets(3)],
    'reordered entries': [allSee(2, 1, 3)],
    'an entry that nobody has sent': [allSee(1, 2, 3, 9)],
    'a refused entry': [away('n1'), fails('unavailable')],
    'a refused entry that arrives a round later': [
      away('n1'), fails('unavailable'), allSee(1, 3), nextRound, logIs(1, 3, 2),
      ({ streams }) => streams[0].got.push({ ...entryOf(2), at: 50_000 }),
    ],
    'a refused entry that its repeat hides':
      [away('n1'), fails('unavailable'), add('publishes', { ...publishOf(2), ...timed(11_000) })],
    'a repeat with another position': [add('publishes', { ...publishOf(2), position: 'other' })],
    'a replaced entry that stays': [replacement(4), allSee(1, 2, 3, 4)],
    'two replacements of one entry': [replacement(4), replacement(5), allSee(1, 3, 4, 5)],
  },
  divergedLogs: { 'nodes with different logs': [secondNode((read) => read.logs[room].pop())] },
  wrongPages: {
    'a stale page': [page(11_000, [1, 2])],
    'an empty page': [page(11_000, [])],
    'a page with a hole': [page(11_000, [1, 3])],
    'a page with an entry that the log lacks': [page(11_000, [3, 9])],
    'an incomplete page': [page(11_000, [2, 3], false)],
    'a page with erased text': [replaced, page(11_000, [2, 3, 4])],
  },
  resets: { 'a reset': [({ streams }) => streams[0].got.push({ isReset: true, position: 'p3', at: 15_500 })] },
  holes: {
    'a hole': [readerGets(1, 3)],
    'a hole beside a replaced entry': [replaced, readerGets(1, 4)],
    'a repeated delivery': [readerGets(1, 2, 2, 3)],
    'a repeated delivery of a replaced entry': [replaced, readerGets(1, 2, 2, 3, 4)],
    'reordered deliveries': [readerGets(2, 1, 3)],
    'a delivery that the log lacks': [readerGets(9, 1, 2, 3)],
  },
  laggingReaders: { 'a reader without the last entry': [readerGets(1, 2)] },
  staleCopies: {
    'a lost append': [linesAre(1, 2)],
    'two appends with one position': [change('calls', 2, { position: 2 })],
  },
  misappliedCalls: {
    'a doubled append': [linesAre(1, 2, 3, 3)],
    'a timer that fires twice': [timer, linesAre(1, 2, 3, 4, 4)],
    'a refused append': [callFails('entity_unavailable')],
  },
  wrongDocuments: {
    'a lost timer': [timer],
    'reordered appends of two senders': [change('calls', 0, timed(11_000))],
    'an unanswered append that is read and then lost': [callFails('outcome_unknown'), nextRound, linesAre(1, 2)],
  },
  lostRevocations: {
    'a lost revocation': [userIs('admitted')],
    'a revocation that a later round loses': [nextRound, userIs('admitted')],
    'a revocation that overtakes its lift': [lift(true)],
    'a node that gives no verdict': [userIs('transport close')],
  },
  forgottenRevocations: {
    'an admission at the node that has revoked': [visit('n1.1', 12_000)],
    'an admission in a later round': [nextRound, visit('n2.1', 41_000)],
    'an admission after the end of all nodes': [blackout, visit('n0.2', 18_000)],
  },
};

const unwell = {
  needlessFailures: {
    'a failure in a partition of the nodes': [cut, fails('outcome_unknown')],
    'a failure because another node lacks the database': [away('n2'), fails('outcome_unknown')],
    'a failed read in the round after an outage':
      [away('n1'), nextRound, add('pages', { room, ...timed(41_000), error: 'unavailable' })],
    'an undocumented error': [away('n1'), fails('not_found')],
    'a late answer': [away('n1'), change('publishes', 1, { answeredAt: 25_000 })],
    'the refusal of the only replacement': [replacement(4, tooLate)],
  },
  wrongExits: {
    'a node that ends by itself': [away('n0'), exit(0)],
    'a stop that loses last copies': [cut, stop, exit(3)],
    'an unclean stop without a fault': [stop, unsaved, exit(1)],
    'the report of a sanitizer': [stop, exit(0, 'a leak')],
  },
};

declareCases(flawless, accepted, { ...unsafe, ...unwell });

describe('amid the faults that excuse a cluster without a store', () => {
  function shaken() {
    const history = flawless();
    all(tangle, doubleCrash, away('n0', 'n1', 'n2', 'n3'))(history);
    return history;
  }
  declareCases(shaken, { 'a flawless history': [] }, unsafe);
});
