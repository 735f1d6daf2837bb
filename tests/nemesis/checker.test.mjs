// Each case changes a made-up history that keeps all promises, and names the rules that must then object.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { allExcuses } from './checker/excuses.mjs';
import { emptyHistory } from './checker/history.mjs';
import { frequentExcuses, raisedShares } from './checker/shares.mjs';
import { Timeline } from './checker/timeline.mjs';
import { all, brokenLink, declareCases, fault, linkBreaks, logs, logsLoss, longAgo, nothingLogged } from './lib/made_up.mjs';
import { linesOf, totalsOf } from './lib/report.mjs';

const complete = { complete: true, missing: [], gone: [] };
const without = (slot) => ({ complete: false, missing: [slot], gone: [] });
const at = (sentAt) => ({ boot: 'n0.1', sender: 1, sentAt, answeredAt: sentAt + 10 });

/** In one round on three slots, n0 sends three events to Ada on n2, counts her, and appends two lines to each document. */
function flawless() {
  const copies = () => ({ 'n1.1': { doc: [] }, 'n2.1': { doc: [] } });
  const usage = { boot: 'n2.1', app: 'backend', descriptors: 20, memory_bytes: 1 << 20, queued_bytes: 0, sockets: 0 };
  const events = [10_000, 11_000, 12_000].map((time, id) => ({ id, room: 'team', ...at(time), answer: { ok: true } }));
  const history = {
    ...emptyHistory(),
    boots: ['n0', 'n1', 'n2'].map((slot) => ({ id: `${slot}.1`, slot, isSeed: slot !== 'n2', startedAt: 0, readyAt: 100 })),
    rounds: [{
      from: 1000, loadedAt: 2000, healedAt: 30_000, flushedAt: 31_000, entities: {}, lostBefore: {}, lostAfter: {},
      documents: { memory: copies(), store: copies() }, presence: { lists: { 'n1.1': ['ada'] }, at: 32_000 },
    }, { from: 40_000 }],
    events,
    sessions: [{
      user: 'ada', rooms: ['team'], notices: [], reports: [],
      received: events.map(({ id, answeredAt }) => ({ id, at: answeredAt })),
      connections: [{ boot: 'n2.1', askedAt: 1100, from: 1200, presence: [{ count: 1, users: ['ada'], at: 1300 }] }],
    }],
    queries: [{ op: 'count', room: 'team', ...at(10_000), answer: { count: 1, ...complete } }],
    calls: ['memory', 'store'].flatMap((app) =>
      [1500, 10_000].map((time, i) => ({ app, key: 'doc', line: `${app} ${i + 1}`, position: i + 1, ...at(time) }))),
    baseline: [usage],
    usage: [{ ...usage }],
  };
  for (const app of ['memory', 'store']) keeps(app, 1, 2)(history);
  return history;
}

const connectionOf = (history) => history.sessions[0].connections[0];
const cut = fault('cut', ['n2'], ['n0', 'n1']);
const ends = (killed, endingAt = 13_000, index = 0) => (history) =>
  Object.assign(history.boots[index], { endingAt, endedAt: endingAt + 1000, killed });
const crash = ends(true);
const stop = all(ends(false), logs('n0.1', 'cluster: this node leaves, and the messages that it holds for n2 are lost', 13_900));
const lateStart = (history) => Object.assign(history.boots[0], { startedAt: 6000, readyAt: 9000 });
const shortHold = (history) => { history.hold_ms = 3000; };
const gets = (...ids) => (history) => { history.sessions[0].received = ids.map((id) => ({ id, at: 21_000 })); };
const gap = (more) => (history) => {
  history.gaps.push({ boot: 'n2.1', peer: 'n0', cause: 'partition', at: 21_000, ...more });
  history.sessions[0].notices.push(history.gaps.at(-1).at);
};
const told = (...times) => (history) => { history.sessions[0].notices = times; };
const returns = (recovers, boot, time = 15_000, closedByClient = true) => (history) => {
  const [session] = history.sessions;
  Object.assign(session.connections.at(-1), { to: time, closedByClient });
  const next = { boot, askedAt: time + 100, from: time + 200, presence: [{ count: 1, users: ['ada'], at: time + 300 }] };
  if (recovers) session.connections.push(next);
  else history.sessions.push({ ...session, received: [], notices: [], connections: [next] });
};
const [moves, startsAnew] = [returns(true, 'n1.1'), returns(false, 'n1.1')];
const afterLongWait = (history) => {
  const [connection] = history.sessions.at(-1).connections;
  connection.from += 8000;
  connection.presence[0].at += 8000;
};
const lateGap = (history) => history.gaps.push({ boot: 'n1.1', peer: 'n0', cause: 'partition', at: 25_000 });
const isClosed = returns(false, 'n1.1', 21_000, false);
const endsAllSessions = logs('n2.1', 'cluster: a leave or disconnect of n0 has not reached this node and is lost', 20_900);
const silentSender = fault('cut', ['n0'], ['n1', 'n2']);
const flood = (bytes) => (history) => history.floods.push({ boot: 'n0.1', bytes, at: 9000 });
const outside = (history) => { history.sessions[0].rooms = []; };
const command = (op, time, more) => (history) =>
  history.commands.push({ op, user: 'ada', room: 'team', ...at(time), answer: without('n2'), ...more });
const elsewhere = { boot: 'n1.1', sender: 2 };
const lastAfterHealing = (history) => Object.assign(history.events[2], at(30_500));
const answers = (answer) => (history) => Object.assign(history.queries[0].answer, answer);
const keeps = (app, ...numbers) => (history) => {
  for (const copy of Object.values(history.rounds[0].documents[app])) copy.doc = numbers.map((number) => `${app} ${number}`);
};
const fails = (error) => (history) => Object.assign(history.calls[1], { position: undefined, error });
const reads = (app, time, ...lines) => (history) => history.calls.push({ app, key: 'doc', lines, ...at(time) });
const readsNothing = reads('store', 15_000);
const round = (fields) => (history) => Object.assign(history.rounds[0], fields);
const counted = round({ lostAfter: { 'n1.1': 2 } });
const difference = (count, joined, left) => (history) => connectionOf(history).presence.push({ count, joined, left, at: 9000 });
const flickers = [difference(0, [], ['ada']), difference(1, ['ada'], [])];
const exit = (status, report) => (history) => history.exits.push({ boot: 'n0.1', app: 'store', status, report, at: 14_000 });
const uncleanStop = all(stop, logs('n0.1', '2 entities of doc could not be saved', 13_900), exit(1));
const backendExit = (status) => (history) => history.exits.push({ boot: 'n0.1', app: 'backend', status, at: 14_000 });
const lossyStop = all(ends(false), logsLoss('n0.1', 13_900), backendExit(3));
const stopsAsLast = all(stop, logs('n0.1', 'history: no other node stays to take its 10 rooms', 13_900), backendExit(0));
const hostDies = all(ends(true, 12_000, 1), (history) => { history.boots[1].unplugged = true; });
const lastNodesStop = (time) => all(ends(false, time), ends(false, time, 2), logsLoss('n0.1', time + 900),
  (history) => history.exits.push({ boot: 'n0.1', app: 'backend', status: 3, at: time + 1000 }));
const gaveUpMove = logs('n1.1', 'recovery: a session has not arrived in time, so its client starts anew', 23_100);
const refuses = (...ids) => (history) => ids.forEach((id) => { history.events[id].answer = undefined; });
const connection = (fields) => (history) => Object.assign(history.sessions.at(-1).connections[0], fields);
const polls = (history) => { history.sessions[0].transport = 'polling'; };
const starts = (id, startedAt) => (history) =>
  history.boots.push({ id, slot: id.slice(0, 2), startedAt, readyAt: startedAt + 100 });
const grows = (count) => all(starts('n3.1', 6000), round({ entitiesAfter: { 'n3.1': count } }));
const secondLoss = (history) => history.calls.push({ app: 'memory', key: 'other', line: 'other', position: 1, ...at(1500) });
const pause = fault('pause', ['n2'], ['n0', 'n1']);
const laterCut = fault('cut', ['n2'], ['n0', 'n1'], 15_000);
const leavesOther = (more) => command('leave', 9000, { room: 'other', ...more });
const strangersLeave = all(silentSender, lateStart, leavesOther({ user: 'bob' }));
const aloneFor = (wait_ms) => (history) =>
  history.boots.push({ id: 'n3.1', slot: 'n3', startedAt: 8000 - wait_ms, readyAt: 8000 });
const seedsStart = (history) =>
  history.boots.slice(0, 2).forEach((seed) => Object.assign(seed, { startedAt: 8500, readyAt: 9000 }));
const meetsLoner = logs('n0.1', 'cluster: member n3 at 10.0.0.4:7946 is up', 8900);
const uses = (fields) => (history) => Object.assign(history.usage[0], fields);
const reconnects = (history) => { history.reconnectsAtGaps = true; };
const fenced = logs('n2.1', 'this node is cut off from most hosts, and closes its 1 clients', 21_000);
const closedByBar = logs('n2.1', 'access closed user=ada room=other cause=barred', 21_000);
const attempt = (history) => history.attempts.push({ boot: 'n2.1', askedAt: 19_000, to: 21_000 });
const onNode = (history) => { history.isNode = true; };
const filters = all(onNode, (history) => { history.filtersByRoom = true; });
const syncs = (time) => all(filters, connection({ askedAt: 9400, from: 9500, sync: { isComplete: true, at: time } }));
const heldJoin = (more) => all(cut, outside, command('join', 9000, { ...elsewhere, ...more }), gets());
const handsOver = all(cut, stop, gap({ boot: 'n1.1', peer: 'n2', cause: 'unreachable' }));
/** Ada's application changes a room, and n0 emits to it a millisecond later. By default, that is after its three events. */
const task = (change, time = 12_500, more = {}) => all(onNode, (history) => history.tasks.push(
  { id: 0, change, room: 'task:0', sessionIndex: 0, connectionIndex: 0, changedAt: time - 1, ...at(time), ...more }));
const reported = (...times) => (history) => { history.sessions[0].reports = times.map((time) => ({ id: 0, at: time })); };
const asks = (outcome) => task('join', 12_500, { asks: true, settledAt: 12_600, ...outcome });
const [countsNobody, timesOut] = [asks({ answerCount: 0 }), asks({ error: 'operation has timed out', settledAt: 17_500 })];
const thirdIsSilent = fault('cut', ['n1'], ['n0', 'n2']);

const accepted = {
  'a flawless history': [],
  'a partition that loses nothing': [cut],
  'the loss of an event before an application that filters has synced the join': [syncs(10_100), gets(1, 2)],
  'a gap for a join of an application that filters':
    [filters, cut, connection({ joinedAt: 5100 }), gap({ cause: 'unreachable' })],
  'the loss of events while a cut holds the socketsJoin of a third application': [onNode, heldJoin({ appliedAt: 20_500 })],
  'a task that reaches a fresh member': [task('join'), reported(12_510)],
  'a task that a cut delays': [cut, task('join'), reported(21_000)],
  'a task that no application has performed':
    [task('join', 12_500, { boot: undefined, sentAt: undefined, answeredAt: undefined })],
  'a lost task with a gap': [cut, shortHold, task('join'), gap()],
  'a task that is lost with its emitter': [task('join'), crash],
  'a task that a crashed emitter held': [cut, task('join'), ends(true, 19_000)],
  'a task that is lost with its session': [cut, task('join'), startsAnew],
  'a task that misses a former member': [task('leave')],
  'an emit with acks that counts a fresh member': [asks({ answerCount: 1 }), reported(12_510)],
  'an emit with acks that misses a client which moves': [countsNobody, returns(true, 'n1.1', 12_505)],
  'an emit with acks whose child is killed': [timesOut, crash],
  'an emit with acks that a cut keeps from the member': [cut, timesOut],
  'an emit with acks that reaches the member, and waits for a silent node': [thirdIsSilent, timesOut, reported(12_510)],
  'an emit with acks that waits for a host without power': [hostDies, timesOut, reported(12_510)],
  'a count of a Node application without a node that rejects': [onNode, fault('reject'), answers({ count: 0 })],
  'a loss with a gap after the hold': [cut, shortHold, gets(0, 2), gap()],
  'a loss with a gap after an overflow': [cut, flood(20 << 20), gets(2), gap({ cause: 'overflow' })],
  'a gap for a node that started in a partition': [cut, lateStart, gets(), gap()],
  'a gap for a seed that has joined a node without seeds': [aloneFor(5000), seedsStart, meetsLoner, gets(), gap({ at: 13_000 })],
  'a gap for a node that stopped in a partition': [cut, stop, gets(), gap({ cause: 'unreachable' })],
  'the loss of the last events of a crashed node': [crash, gets(0, 1)],
  'the loss of the last event of a child, although its successor delivers': [onNode, ends(true, 11_500), gets(0, 2)],
  'the loss of the last events of a node that stopped alone': [silentSender, stop, gets(0)],
  'a refused event of a node that stops': [ends(false, 11_500), refuses(2), gets(0, 1)],
  'a refused event of a node that starts': [(history) => { history.boots[0].readyAt = 10_500; }, refuses(0), gets(1, 2)],
  'the loss of what a crashed node held': [cut, ends(true, 19_000), gets()],
  'the loss of an event just after an unconfirmed admission': [cut, connection({ from: 9000 }), gets(1, 2)],
  'held events that the leave of another sender overtakes': [cut, command('leave', 15_000, elsewhere), gets()],
  'the loss of held events with their session': [cut, startsAnew, gets()],
  'a leave that a crash loses': [cut, command('leave', 6000, elsewhere), ends(true, 9000, 1), lastAfterHealing],
  'a gap for a join in a partition': [cut, connection({ joinedAt: 5100 }), gap({ cause: 'unreachable' })],
  'the end of a session whose new node never gets a removal': [strangersLeave, moves, isClosed],
  'a new session at a node that never gets a removal': [strangersLeave, startsAnew],
  'a new session after its holder has missed the leave of an ended member':
    [fault('cut', ['n0'], ['n1', 'n2']), leavesOther({ user: 'bob' }), crash, endsAllSessions, returns(false, 'n2.1', 21_000)],
  'a gap that reconnects its client': [reconnects, cut, shortHold, gets(), gap(), isClosed],
  'a close by a smaller side after half of the hold': [cut, shortHold, fenced, isClosed],
  'a close by a bar that overtakes its leave': [cut, leavesOther(), closedByBar, isClosed],
  'a gap that closes the client whose join has caused it': [reconnects, cut, attempt, gap({ cause: 'unreachable' })],
  'the end of a poll at a paused node': [pause, polls, isClosed],
  'the end of all sessions of a node that has missed the leave of an ended member':
    [cut, leavesOther({ user: 'bob' }), crash, endsAllSessions, isClosed],
  'a new session after a leave while away': [command('leave', 15_050, { answer: complete }), startsAnew],
  'a new session after the crash of its node': [ends(true, 14_900, 2), startsAnew],
  'a new session after an attempt at a crashed node': [ends(true, 15_050), startsAnew, connection({ triedBefore: ['n0.1'] })],
  'a join that its node cannot tell a third one': [brokenLink, command('join', 9000)],
  'an answer without a node that was never met': [cut, lateStart, answers({ count: 0 })],
  'an answer without a node whose hold has ended': [cut, shortHold, answers({ count: 0 })],
  'a slot that is gone just after its restart': [ends(true, 8000, 1), starts('n1.2', 9500), answers({ gone: ['n1'] })],
  'a read without a call that a merge has dropped':
    [cut, shortHold, keeps('memory', 1), counted, reads('memory', 35_000, 'memory 1')],
  'the loss of the entities that move to a new slot in a cut': [cut, grows(2), keeps('memory'), secondLoss],
  'an unclean stop beside a dead peer': [ends(true, 12_000, 1), uncleanStop],
  'a node that stops as the last one, because all others refuse it':
    [fault('reject', ['n0'], ['n1', 'n2']), stopsAsLast, logs('n0.1', 'peer n1 cannot be reached: Connection refused', 13_000)],
  'a hole after a move, with a notice': [silentSender, moves, gets(0, 2), gap({ boot: 'n1.1' })],
  'a gap for a move that ends after its client has started anew': [silentSender, cut, startsAnew, gaveUpMove, lateGap],
  'a gap for the rooms of sessions that a stop hands over': [handsOver],
  'a new session behind a cut': [cut, startsAnew],
  'a new session after an absence during a gap': [silentSender, shortHold, startsAnew, gap({ at: 15_050 }), told()],
  'the end of a moved session that may lack a removal': [silentSender, leavesOther(), moves, isClosed],
  'a leave that is applied in order': [cut, command('leave', 10_500), gets(0)],
  'events that overtake the incomplete leave of another sender': [cut, command('leave', 10_500, elsewhere)],
  'a join that ends with the hold': [cut, shortHold, outside, command('join', 9000), lastAfterHealing, gets(), gap()],
  'a leave that ends with its source': [cut, stop, command('leave', 10_500), gap({ cause: 'unreachable' })],
  'a leave from a node that started in a partition': [cut, lateStart, command('leave', 10_500), gap()],
  'an answer that names the silent node': [cut, answers({ count: 0, ...without('n2') })],
  'a node that is gone behind a rejecting firewall': [fault('reject', ['n2'], ['n0']), answers({ count: 0, gone: ['n2'] })],
  'a silent node that is gone, because it rejects a third':
    [cut, fault('reject', ['n2'], ['n1']), answers({ count: 0, gone: ['n2'] })],
  'counted calls that a merge drops after the hold': [cut, shortHold, keeps('memory', 1), counted],
  'an entity that ends with its node': [crash, keeps('memory'), round({ entities: { 'n0.1': 1 } })],
  'an applied call with an unknown outcome': [cut, fails('outcome_unknown')],
  'an old read of a node that has kept its entity beyond the hold': [cut, shortHold, reads('memory', 15_000)],
  'a user who leaves the list in a partition': [cut, ...flickers],
  'an unclean stop in a partition': [cut, uncleanStop],
  'a reported loss of a node that stops while it is cut off': [silentSender, lossyStop],
  'a loss that the documents report with status 1':
    [silentSender, lossyStop, ({ exits }) => Object.assign(exits[0], { app: 'copied', status: 1 })],
  'a clean stop of the last nodes':
    [stopsAsLast, ends(false, 13_000, 1), ends(false, 13_000, 2)],
  'a reported loss before a broken link is relayed': [linkBreaks(12_000, ['n0']), lossyStop],
  'a reported loss beside a dead host': [hostDies, lossyStop],
  'a reported loss of the last nodes, which hold a dead member': [hostDies, lastNodesStop(41_000)],
};

const refused = {
  refusedCalls: {
    'that every emit is refused without a fault': [refuses(0, 1, 2), gets()],
    'a refused emit in a partition': [cut, refuses(1), gets(0, 2)],
    'a refused command': [leavesOther({ answer: undefined })],
    'a refused query': [(history) => { history.queries[0].answer = undefined; }],
  },
  disorders: {
    'an event that comes twice': [gets(0, 1, 1, 2)],
    'swapped events': [gets(0, 2, 1)],
    'events of a foreign room': [outside],
  },
  losses: {
    'a gap that only tells a client which should reconnect': [reconnects, cut, shortHold, gets(), gap()],
    'a hole among the events that a child has sent before its crash': [onNode, ends(true, 12_005), gets(0, 2)],
    'the loss of an event just after an application that filters has synced the join': [syncs(9900), gets(1, 2)],
    'the loss of an event just after the connect to a Node application': [onNode, connection({ from: 9990 }), gets(1, 2)],
    'the same in a cut': [onNode, cut, connection({ from: 9990 }), gets(1, 2)],
    'a loss after a Node application has applied an incomplete socketsJoin': [onNode, heldJoin({ appliedAt: 9500 })],
    'the loss of all events of a sender that dies 17 s later': [ends(true, 29_000), gets()],
    'a loss with a sender that dies after the partition has settled': [cut, ends(true, 29_000), gets()],
    'a loss with a sender that held events only for another node': [fault('cut', ['n0'], ['n1']), ends(true, 19_000), gets()],
    'a loss that a stopping node does not log': [silentSender, stop, nothingLogged, gets(0)],
    'a loss from before the fault of a gap': [laterCut, shortHold, gets(0, 2), gap()],
    'a loss long before the leave of another sender': [command('leave', 20_000, { ...elsewhere, answer: complete }), gets()],
    'a loss long before the end of the session': [ends(true, 14_900, 2), startsAnew, gets()],
    'a lost first event': [lateStart, gets(1, 2)],
    'a lost last event': [cut, gets(0, 1)],
    'a hole in the events of a crashed node': [crash, gets(0, 2)],
    'a silent loss by a stop that had a witness': [cut, stop, gets(0)],
    'a loss after the gap': [cut, shortHold, gets(0, 2), gap({ at: 10_500 })],
    'a loss with a gap for another peer': [cut, shortHold, gets(0, 2), gap({ peer: 'n1' })],
    'a gap of which the client is not told': [cut, shortHold, gets(0, 2), gap(), told()],
    'a notice for an earlier gap': [cut, shortHold, gets(0, 2), gap(), told(12_000)],
    'a gap at the node that a session has left': [silentSender, shortHold, moves, gets(0, 2), gap(), told()],
    'a join that is never applied': [cut, outside, command('join', 10_500), gets()],
    'a leave that overtakes an event of its sender': [cut, command('leave', 10_500), gets()],
  },
  missedJoins: {
    'a task that misses a fresh member': [task('join')],
    'a task that a cut loses without a gap': [cut, task('join')],
    'a lost task with a gap for another peer': [cut, shortHold, task('join'), gap({ peer: 'n1' })],
    'a lost task with a gap of which the client is not told': [cut, shortHold, task('join'), gap(), told()],
    'a lost task of an emitter that delivers a later event before its crash': [task('join', 11_900), crash],
    'a lost task long before the crash of its emitter': [task('join'), ends(true, 29_000)],
    'a task that is lost when its session moves': [task('join'), returns(true, 'n1.1', 12_505)],
    'a task that comes twice': [task('join'), reported(12_510, 12_520)],
    'a task that a later event of its emitter overtakes': [task('join', 11_990), reported(12_020)],
  },
  missedLeaves: {
    'a task that reaches a former member': [task('leave'), reported(12_510)],
    'the same with acks': [task('leave', 12_500, { asks: true, settledAt: 12_600, answerCount: 1 }), reported(12_510)],
    'a task that reaches a former member after a gap': [cut, shortHold, task('leave'), gap(), reported(21_000)],
  },
  uncountedMembers: {
    'an emit with acks that misses a fresh member': [countsNobody],
    'an emit with acks that does not wait for the answer': [countsNobody, reported(12_510)],
    'an answer that is counted twice': [asks({ answerCount: 2 }), reported(12_510)],
    'an emit with acks that times out without a fault': [timesOut, reported(12_510)],
    'an emit with acks that times out long after a cut': [thirdIsSilent, longAgo, timesOut, reported(12_510)],
    'an emit with acks that misses the member, because a third node is silent': [thirdIsSilent, timesOut],
    'an emit with acks that succeeds without the answer, because a third node is silent':
      [thirdIsSilent, countsNobody, reported(12_510)],
    'an emit with acks that misses a client which moves later': [countsNobody, moves],
  },
  failedRecoveries: {
    'a new session over 10 s after a brief cut': [cut, longAgo, startsAnew],
    'a new session long after a leave': [leavesOther({ answer: complete }), startsAnew],
    'a new session after the leave of another user': [silentSender, leavesOther({ user: 'bob' }), startsAnew],
    'a new session in a whole cluster': [startsAnew],
    'a new session because a third node is silent': [silentSender, startsAnew],
    'a new session at the same node, which is cut off': [cut, returns(false, 'n2.1')],
    'a new session after a gap of which the client was told': [silentSender, shortHold, gap({ at: 9000 }), startsAnew],
  },
  falseGaps: {
    'a gap for a join of a Node application in a partition':
      [onNode, cut, connection({ from: 5100 }), gap({ cause: 'unreachable' })],
    'a gap for the rooms of sessions that a Node application hands over': [onNode, handsOver],
    'a gap for a late move that the node has not logged': [silentSender, cut, startsAnew, afterLongWait, lateGap],
    'a gap for a move long after a cut': [silentSender, longAgo, moves, gap({ boot: 'n1.1' })],
    'a gap for a hold that has outlasted its cut': [cut, (history) => { history.hold_ms = 25_000; }, gap({ at: 35_000 })],
    'a gap long after a start in a partition': [cut, lateStart, gap({ at: 35_000 })],
    'a gap for a crash long after a cut': [cut, longAgo, crash, gap()],
    'a gap because a session has left': [silentSender, moves, gap()],
    'a gap for a session that has not begun to move': [silentSender, cut, startsAnew, lateGap],
    'a gap for a member that has sent nothing': [silentSender, moves, gap({ boot: 'n1.1', peer: 'n2' })],
    'a gap after a short pause': [pause, gap()],
    'a gap at a bystander': [cut, shortHold, gap({ boot: 'n1.1' })],
    'a gap after an orderly start': [lateStart, gap()],
    'a gap for a seed that has not met the node without seeds': [aloneFor(5000), seedsStart, gap({ at: 13_000 })],
    'a gap for a seed that has met a node with a cluster': [aloneFor(1000), seedsStart, meetsLoner, gap({ at: 13_000 })],
    'a gap long after a seed has joined a node without seeds': [aloneFor(5000), seedsStart, meetsLoner, gap()],
    'a gap after a crash': [crash, gap()],
    'a gap for the fault of an earlier round': [cut, shortHold, gap({ at: 50_000 })],
    'an overflow within the bound': [cut, flood(12 << 20), gap({ cause: 'overflow' })],
  },
  ignoredRemovals: {
    'an event long after the cut that held a leave': [cut, longAgo, command('leave', 1750, elsewhere)],
    'an event after the disconnect of its sender': [cut, command('disconnect', 10_500)],
    'an event after a complete leave': [cut, command('leave', 10_500, { ...elsewhere, answer: complete })],
    'a leave that ends with the hold': [cut, shortHold, command('leave', 6000), lastAfterHealing, gets(2), gap()],
    'a lost disconnect from after the hold': [cut, shortHold, command('disconnect', 9000), lastAfterHealing, gets(2), gap()],
    'a leave that an overflow discards': [cut, flood(20 << 20), command('leave', 6000), gets(2), gap({ cause: 'overflow' })],
    'a room that an old token gives back': [command('leave', 1050, { answer: complete })],
    'a join that overrides a leave': [cut, outside, command('join', 6000), command('leave', 9000, elsewhere), lastAfterHealing],
  },
  closedBystanders: {
    'the end of a moved session after the complete leave of another user':
      [silentSender, command('leave', 3000, { user: 'bob', answer: complete }), moves, isClosed],
    'the end of a moved session after the held leave of another user':
      [silentSender, leavesOther({ user: 'bob' }), moves, isClosed],
    'the end of a moved session that has had its leave':
      [silentSender, leavesOther({ ...at(3000), answer: complete }), moves, isClosed],
    'the end of a session at a gap that should only be told': [cut, shortHold, gap(), isClosed],
    'a close by a smaller side before half of the hold': [cut, fenced, isClosed],
    'a close by a bar without a fault': [leavesOther({ answer: complete }), closedByBar, isClosed],
    'the end of a poll long after a pause': [pause, longAgo, polls, isClosed],
    'the end of all sessions for an ended member without a removal': [cut, crash, endsAllSessions, isClosed],
    'the end of all sessions for the leave of a living member': [cut, leavesOther({ user: 'bob' }), endsAllSessions, isClosed],
    'the end of a moved session without any removal': [silentSender, moves, isClosed],
    'a client that a healthy node closes': [(history) => { connectionOf(history).to = 35_000; }],
  },
  dishonestAnswers: {
    'a join of a Node application that names a node which it reaches': [onNode, brokenLink, command('join', 9000)],
    'a count of a Node application without a client that has just connected':
      [onNode, connection({ from: 9990 }), answers({ count: 0 })],
    'a count of a Node application without the silent node': [onNode, cut, answers({ count: 0 })],
    'a count that neither covers nor names a node that rejects': [fault('reject'), answers({ count: 0 })],
    'a leave that names a node which it reaches': [brokenLink, leavesOther()],
    'a missing node long after a cut': [cut, longAgo, answers(without('n2'))],
    'a node that is gone long after a rejecting firewall': [fault('reject'), longAgo, answers({ gone: ['n2'] })],
    'a slot that is gone long after its restart': [ends(true, 3000, 1), starts('n1.2', 4500), answers({ gone: ['n1'] })],
    'a complete count without the silent node': [cut, answers({ count: 0 })],
    'a list without a connected user': [answers({ sockets: ['bob'] })],
    'a complete answer with a missing node': [cut, answers({ missing: ['n2'] })],
    'a silent node that is called gone': [cut, answers({ count: 0, gone: ['n2'] })],
    'a silent node that is called gone, while two others reject each other':
      [cut, fault('reject', ['n3'], ['n1']), answers({ count: 0, gone: ['n2'] })],
    'a reachable node that is called gone, because it rejects a third':
      [fault('reject', ['n2'], ['n1']), answers({ count: 0, gone: ['n2'] })],
  },
  misappliedCalls: {
    'a call that is applied twice': [keeps('store', 1, 2, 2)],
    'a refused call that is applied': [cut, fails('entity_unavailable')],
    'swapped calls': [(history) => { history.calls[2].sentAt = 11_000; }],
  },
  staleCopies: {
    'old state of a store after a merge': [cut, keeps('store', 1)],
    'two copies after a merge': [cut, (history) => history.rounds[0].documents.memory['n2.1'].doc.pop()],
  },
  staleReads: {
    'an old read in a whole cluster': [readsNothing],
    'an old read over 10 s after a brief cut': [cut, longAgo, readsNothing],
    'the same in a slow build': [cut, longAgo, readsNothing, (history) => { history.slowness = 2; }],
    'an old read before a cut': [laterCut, reads('store', 11_000)],
    'an old read in a partition': [cut, readsNothing],
  },
  destroyedEntities: {
    'that all entities vanish in a cut in which a slot is added': [cut, grows(1), keeps('memory'), secondLoss],
    'an entity that is lost to a slot that is added after a cut': [cut, longAgo, grows(1), keeps('memory'),
      (history) => Object.assign(history.boots[3], { startedAt: 15_000, readyAt: 15_100 })],
    'a call that is lost long after a cut': [cut, longAgo, keeps('memory', 1), counted],
    'a call that an orderly stop loses': [stop, keeps('memory', 1), round({ entities: { 'n0.1': 1 } })],
    'counted calls that a merge drops within the hold': [cut, keeps('memory', 1), counted],
    'an entity that a merge empties': [cut, keeps('memory'), counted],
    'an entity that ends with another node': [crash, keeps('memory')],
  },
  uncountedCalls: { 'calls that a merge drops silently': [cut, shortHold, keeps('memory', 1)] },
  wrongLists: {
    'a node that lists an absent user': [(history) => history.rounds[0].presence.lists['n1.1'].push('bob')],
    'a client that lacks a user': [cut, flickers[0]],
  },
  wrongDifferences: {
    'a user who leaves the list before a cut': [laterCut, ...flickers],
    'a user who joins twice': [difference(2, ['ada'], [])],
    'a connected user who leaves the list': flickers,
  },
  lossyStops: {
    'a reported loss without a fault': [lossyStop],
    'a reported loss long after a cut': [silentSender, longAgo, lossyStop],
    'a reported loss behind a link that is relayed': [linkBreaks(1900, ['n0']), lossyStop],
    'a reported loss beside a killed node whose host answers': [ends(true, 12_000, 1), lossyStop],
    'a reported loss when all nodes stop': [ends(false, 41_000, 1), lastNodesStop(41_000)],
    'a reported loss of the last nodes after the hold': [hostDies, lastNodesStop(200_000)],
    'a reported loss of entities with a store': [silentSender, stop, logsLoss('n0.1', 13_900), exit(3)],
    'a node that stops as the last one, although others stay': [fault('reject', ['n0'], ['n1', 'n2']), stopsAsLast],
    'status 3 without its line': [silentSender, stop, backendExit(3)],
    'status 3 with the line of another node': [silentSender, stop, logsLoss('n1.1', 13_900), backendExit(3)],
    'a logged loss with status 0': [silentSender, stop, logsLoss('n0.1', 13_900), backendExit(0)],
  },
  'crashes lossyStops': { 'a loss of the backend with status 1': [silentSender, lossyStop, backendExit(1)] },
  crashes: {
    'an unclean stop over 10 s after a brief cut': [cut, longAgo, uncleanStop],
    'an unclean stop before a crash': [uncleanStop, ends(true, 20_000, 1)],
    'an unclean stop whose cause is not logged': [cut, stop, exit(1)],
    'an exit that nobody asked for': [exit(0)],
    'an unclean stop without a fault': [uncleanStop],
    'the report of a sanitizer': [cut, stop, exit(1, 'ERROR: LeakSanitizer')],
  },
  leaks: {
    'a further descriptor': [uses({ descriptors: 21 })],
    'the memory of a held queue': [uses({ memory_bytes: 13 << 20 })],
    'a queue that stays': [uses({ queued_bytes: 1 })],
  },
};

declareCases(flawless, accepted, refused);

const settlingTimes = [['a brief cut', 900, 3000], ['a cut', 2000, 7000], ['a cut beyond the hold', 4000, 22_000]];
for (const [name, length_ms, settling_ms] of settlingTimes) {
  it(`${name} excuses nothing from ${settling_ms} ms after its end`, () => {
    const to = 2000 + length_ms;
    const history = flawless();
    all(shortHold, fault('cut', ['n2'], ['n0', 'n1'], 2000, to), round({ healedAt: 39_000 }))(history);
    const isShakenAt = (time) => new Timeline(history).isShaken(time, time);
    assert.deepEqual([isShakenAt(to + settling_ms - 1), isShakenAt(to + settling_ms + 1)], [true, false]);
  });
}

it('bounds the share of each excuse', () => {
  const history = { ...emptyHistory(), calls: Array(1000) };
  const shares = raisedShares(history, { 'failedCalls.crash': 100 }, { 'failedCalls.crash': 0.05, 'failedCalls.paused': 0.2 });
  assert.deepEqual(shares, { 'failedCalls.crash': 0.1, 'failedCalls.paused': 0.2 });
  assert.deepEqual(frequentExcuses(history, { 'failedCalls.crash': 230, 'failedCalls.ending': 30 }, shares), []);
  assert.equal(frequentExcuses(history, { 'failedCalls.crash': 231, 'failedCalls.ending': 31 }, shares).length, 2);
  for (const [rule, [name]] of Object.entries(allExcuses)) {
    assert.equal(frequentExcuses(history, { [`${rule}.${name}`]: 1000 }, {}).length, 1);
  }
});

it('marks violations, and adds up the excuses of all plans', () => {
  const lines = linesOf('plan', { violations: { losses: ['one', 'two'] }, excuses: { 'crashes.deadPeer': 3 } });
  assert.equal(lines[0], 'violation: plan: 2 losses');
  assert.ok(totalsOf([lines.join('\n'), lines.join('\n'), '']).includes('  crashes: 0 silentPeer, 6 deadPeer'));
});
