// The rules for affinity, on made-up histories.
import { emptyHistory } from './checker/history.mjs';
import {
  all, crash, cut, declareCases, ends, fault, fourBoots, logs, longAgo, readyAgain, stop,
} from './lib/made_up.mjs';

const add = (list, item) => (history) => history[list].push({ ...item });
const change = (list, index, fields) => (history) => Object.assign(history[list].at(index), fields);
const notes = (worker, kind, game, at, key = 'a') => add('gameChanges', { change: kind, key, game, worker, at });
const play = (sentAt, fields) => ({ plays }) =>
  plays.push({ key: 'a', line: plays.length, boot: 'n1.1', sentAt, answeredAt: sentAt + 10, ...fields });
const answers = (worker, game, position, at) => play(at, { worker, game, position, appliedAt: at + 5, seat: 0 });
const fails = (sentAt, fields) => play(sentAt, { error: 'timeout', ...fields });

const auditFinds = (worker, game, lines) => ({ rounds }) => {
  const reads = { a: [{ worker, game, lines }, { worker, game, lines }] };
  rounds.at(-1).games = { reads, keys: { [worker]: { held: ['a'], stored: ['a'] } }, at: rounds.at(-1).from + 50_000 };
};
const linesAre = (...lines) => auditFinds('n0.1', 'old', lines);
const has = (boot, held, stored) => ({ rounds }) => { rounds[0].games.keys[boot] = { held, stored }; };
const secondRead = (answer) => ({ rounds }) => { rounds[0].games.reads.a[1] = answer; };

/** n0 has held the key `a` since 2 s, and has answered two plays of a client of n1. */
function flawless() {
  const boots = fourBoots().map((boot) => ({ ...boot, worker: boot.id }));
  const history = { ...emptyHistory(), hasAffinity: true, boots, rounds: [{ from: 1000 }] };
  all(notes('n0.1', 'created', 'old', 2000), answers('n0.1', 'old', 1, 2000), answers('n0.1', 'old', 2, 3000))(history);
  linesAre(0, 1)(history);
  return history;
}

const watcher = (fields) => add('seats', { boot: 'n1.1', key: 'a', worker: 'n0.1', game: 'old', from: 2000, ...fields });
const rivalWatcher = (fields) => watcher({ boot: 'n2.1', worker: 'n2.1', game: 'young', from: 12_000, ...fields });
const rival = all(notes('n2.1', 'created', 'young', 12_000), answers('n2.1', 'young', 1, 12_000));
const shortHold = (history) => { history.hold_ms = 5000; };
const holderCut = fault('cut', ['n0'], ['n1', 'n2', 'n3']);
const replaced = all(rival, notes('n0.1', 'lost', 'old', 21_000), auditFinds('n2.1', 'young', [2]));
const takeover = all(shortHold, holderCut, replaced);
const outnumbered = all(holderCut, logs('n0.1', 'cluster: this side is outnumbered', 18_000));
const restore = notes('n3.1', 'restored', 'old', 13_050);
const handover = all(stop, restore, auditFinds('n3.1', 'old', [0, 1]));
const withdrawal = all(notes('n2.1', 'restored', 'old', 13_020), notes('n2.1', 'lost', 'old', 13_090));
const beginsAnew = all(notes('n3.1', 'created', 'young', 14_000), auditFinds('n3.1', 'young', []));
const childRestart = all(crash, change('boots', 0, { victim: 'child' }), readyAgain(14_000, { worker: 'n0.1' }));
const blocked = (worker) => add('blocks', { worker, from: 5000, to: 15_000 });
const takesKey = (worker, at) => notes(worker, 'created', 'other', at, 'b');
const goesOnToOtherKey = (fields) => all(takeover, takesKey('n0.1', 4000),
  watcher({ id: 0, boot: 'n0.1', key: 'b', game: 'other', ...fields }));
const failsAtClose = (error) => all(goesOnToOtherKey({ to: 21_000, reason: 'transport close' }),
  fails(20_990, { key: 'b', boot: 'n0.1', seat: 0, error }));
const confirms = (worker, at) => add('creations', { code: 'made', worker, sentAt: at, answeredAt: at + 10 });
const madeTwice = all(confirms('n0.1', 12_900), confirms('n2.1', 13_200));
const stored = (history) => { history.storesGames = true; };
const unplugged = all(crash, change('boots', 0, { unplugged: true }));

declareCases(flawless, {
  'a flawless history of games': [watcher()],
  'a handover that closes its clients': [handover, watcher({ to: 13_060 }), fails(13_010)],
  'a handover whose first taker withdraws': [withdrawal, handover],
  'a game that ends with its killed worker': [crash, beginsAnew, fails(14_000), watcher({ to: 19_000 })],
  'a game that ends with a stop in a partition': [fault('cut', ['n0'], ['n1', 'n2', 'n3']), stop, beginsAnew],
  'a game that waits for its next child': [childRestart, fails(15_500)],
  'a key that waits until its host is down': [unplugged, fails(20_000)],
  'a takeover after the hold': [takeover, watcher({ to: 12_000 }), rivalWatcher()],
  'a smaller side that refuses its own key':
    [outnumbered, fails(18_000, { boot: 'n0.1' }), watcher({ boot: 'n0.1', to: 18_000 })],
  'a client that is closed with its earlier key': [goesOnToOtherKey({ to: 21_000 })],
  'a play in flight when its client is closed with its earlier key': [failsAtClose('transport close')],
  'an unanswered line that was applied': [blocked('n0.1'), fails(6000), linesAre(0, 1, 2)],
  'a failure at a blocked front': [blocked('n1.1'), fails(6000)],
  'a client that ends with its front': [ends(1, 13_000, true), watcher({ to: 13_010 })],
  'a failed move away from a blocked holder': [blocked('n0.1'), fails(9000, { key: 'b', previousKey: 'a' })],
  'a failure across a cut': [cut, fails(6000, { boot: 'n2.1' })],
  'a new key that fails in a partition': [cut, fails(9000, { key: 'b', boot: 'n2.1' })],
  'a new key that fails as a worker dies': [ends(3, 13_000, true), fails(12_995, { key: 'b' })],
  'a key that one of two creators gets': [confirms('n0.1', 6000), confirms(undefined, 6000)],
  'a key that is made again after a crash': [crash, beginsAnew, madeTwice],
  'a stored game that outlives its killed worker': [stored, crash, restore, auditFinds('n3.1', 'old', [0, 1])],
  'a new key of the majority': [cut, takesKey('n1.1', 12_000)],
  'a new key of the minority after the cut': [cut, takesKey('n1.1', 12_000), notes('n2.1', 'created', 'third', 22_000, 'c')],
}, {
  'doubleHolders lostLines wrongLosers': {
    'two holders without a fault': [replaced],
    'two holders long after a cut': [takeover, longAgo],
    'a takeover within the hold': [holderCut, replaced],
    'an answer of the old holder after a takeover': [takeover, answers('n0.1', 'old', 3, 13_000)],
    'a second holder beside a blocked worker': [blocked('n0.1'), replaced],
  },
  'doubleHolders wrongLosers': {
    'a second holder while a child restarts':
      [childRestart, notes('n2.1', 'created', 'young', 13_900), notes('n2.1', 'lost', 'young', 14_100)],
  },
  'doubleHolders lostLines': { 'an answer of the old holder after a handover': [handover, answers('n0.1', 'old', 3, 13_060)] },
  doubleCreations: {
    'two creators without a fault': [madeTwice],
    'two creators during a handover': [handover, madeTwice],
    'two creators on the sides of a cut': [cut, madeTwice],
  },
  unsettledKeys: {
    'two holders after a partition': [cut, has('n2.1', ['a'], ['a'])],
    'a key without a holder': [has('n0.1', [], [])],
    'a key that one worker cannot reach': [cut, secondRead({ status: 503 })],
    'a request that reaches another worker': [secondRead({ worker: 'n2.1', game: 'old', lines: [0, 1] })],
  },
  'lostLines untoldLosers': {
    'a loser that hears no keyLost': [shortHold, holderCut, rival, auditFinds('n2.1', 'young', [2]), has('n0.1', [], ['a'])],
  },
  strandedPlayers: {
    'a client of the loser that stays connected': [takeover, watcher()],
    'a client that stays through a handover': [handover, watcher()],
    'a client of a dead holder that stays connected': [crash, beginsAnew, watcher()],
  },
  'lostLines wrongLosers': {
    'a keyLost without a rival': [cut, notes('n0.1', 'lost', 'old', 13_000), beginsAnew],
    'a returning holder that displaces the taker': [shortHold, holderCut, rival, notes('n2.1', 'lost', 'young', 21_000)],
  },
  lostLines: {
    'a game that a roll loses': [stop, beginsAnew],
    'a stored game that ends with its killed worker': [stored, crash, beginsAnew],
    'a game whose only taker withdraws': [stop, withdrawal, beginsAnew],
    'a last line that a handover loses': [handover, auditFinds('n3.1', 'old', [0])],
    'a game that ends with its child': [childRestart, auditFinds('n0.1', 'young', [])],
    'a game that ends with another worker': [ends(3, 13_000, true), auditFinds('n0.1', 'young', [])],
    'a line that the winner loses': [takeover, auditFinds('n2.1', 'young', [])],
    'a line that a later round loses': [add('rounds', { from: 60_000 }), linesAre(0)],
  },
  misappliedLines: {
    'a line that is applied twice': [linesAre(0, 1, 1)],
    'a line of another key': [play(4000, { key: 'b' }), linesAre(0, 1, 2)],
    'lines of one socket that change places':
      [change('plays', 0, { position: 2 }), change('plays', 1, { position: 1 }), linesAre(1, 0)],
  },
  minorityKeys: {
    'new keys on both sides of a cut': [cut, takesKey('n2.1', 7000), notes('n1.1', 'created', 'third', 8000, 'c')],
  },
  failedPlays: {
    'a play that fails without a fault': [fails(6000)],
    'a key that waits for another blocked worker': [blocked('n3.1'), fails(6000)],
    'a new key that waits for a blocked worker': [blocked('n3.1'), fails(9000, { key: 'b' })],
    'a key that waits for another dead worker': [ends(3, 13_000, true), fails(13_050)],
    'a key that nobody takes soon after a crash': [crash, change('boots', 0, { victim: 'application' }), fails(16_000)],
    'a failure within one side of a cut': [cut, fails(12_000)],
    'a play that times out before its client is closed': [failsAtClose('timeout')],
    'a failure after a block': [blocked('n0.1'), fails(16_000)],
  },
  closedPlayers: {
    'a client that another worker takes with it': [ends(3, 13_000, false), watcher({ to: 13_050 })],
    'a client that is closed with a key that it has not used': [goesOnToOtherKey({ id: 1, to: 21_000 })],
    'a client that is closed without a fault': [watcher({ to: 6000 })],
  },
});
