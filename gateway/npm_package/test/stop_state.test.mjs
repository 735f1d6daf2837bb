// The steps of a worker's stop. Each row has the inputs, the times until which some facts hold, and the effects with their times.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { StopState, awaitsChild, awaitsKeys, childAfterClose, needsListener, tickMs } from '../lib/process/stop_state.cjs';

const retire = (changes) => ({ kind: 'retire', order: { defaultDrainMs: 3_600_000, spreadMs: 5000, ...changes } });
const [sigterm, sigint] = ['SIGTERM', 'SIGINT'].map((signal) => ({ kind: 'signal', signal }));
const underRun = { stopMs: 5000, ignoresListener: false };
const shown = ['leavePorts', 'pauseKeys', 'retired', 'moveSessions', 'deliver', 'deliverSigint'];
const ever = Infinity;

/** `inputs` is by the second. A fact is true, or 1, until its second. */
function play(inputs, ends, plan) {
  const state = Object.assign(new StopState(), { plan });
  const lines = [];
  for (let now = 0; now < 200_000; now += 50) {
    const holds = (name) => now < 1000 * ({ serverCount: ever, ...ends }[name] ?? 0);
    const facts = new Proxy({}, { get: (_, name) => (name === 'keysDrainMs' ? ends[name] ?? 0 : holds(name)) });
    const input = inputs[now / 1000] ?? (state.isWaiting && { kind: 'tick' });
    const effects = input ? state.step(input, facts, now) : [];
    lines.push(...effects.filter((effect) => shown.includes(effect)).map((effect) => `${effect} ${Math.floor(now / 1000)}`));
    if (state.signalPhase === 'delivered') break;
  }
  return lines.join(', ');
}

for (const [name, inputs, ends, expected] of [
  ['an empty worker waits for the last polls', { 0: retire() }, {}, 'leavePorts 0, retired 3'],
  ['a request finishes', { 0: retire() }, { hasRequests: 50 }, 'leavePorts 0, retired 50'],
  ['so does the handler of a client that has left', { 0: retire() }, { hasClients: 20 }, 'leavePorts 0, retired 20'],
  ['so does hidden work', { 0: retire() }, { mayHideWork: 14 }, 'leavePorts 0, retired 14'],
  ['but only within the time', { 0: retire({ drainMs: 8000 }) }, { mayHideWork: ever }, 'leavePorts 0, retired 8'],
  ['an endless stream gets a minute', { 0: retire() }, { hasRequests: ever }, 'leavePorts 0, retired 60'],
  ['--drain sets the deadline', { 0: retire({ drainMs: 90_000 }) }, { hasRequests: ever }, 'leavePorts 0, retired 90'],
  ['affinity lengthens it', { 0: retire() }, { hasRequests: ever, keysDrainMs: 120_000 }, 'leavePorts 0, retired 120'],
  ['a further order shortens it', { 0: retire(), 20: retire({ drainMs: 0 }) }, { hasRequests: ever }, 'leavePorts 0, retired 20'],
  ['a proxy gets 65 s', { 0: retire() }, { hasIdleProxies: ever }, 'leavePorts 0, retired 68'],
  ['games that end do not delay it, but are paused', { 0: retire() }, { isDraining: 9, keyCount: ever, hasClients: ever },
    'leavePorts 0, pauseKeys 11, retired 11'],
  ['the handlers of paused games finish', { 0: retire({ drainMs: 0 }) }, { keyCount: ever, hasBusyClients: 7 },
    'leavePorts 0, pauseKeys 1, retired 7'],
  ['but get only 10 s', { 0: retire({ drainMs: 0 }) }, { keyCount: ever, hasBusyClients: ever },
    'leavePorts 0, pauseKeys 1, retired 11'],
  ['the signal after a retirement waits no more', { 0: retire(), 4: sigterm }, { hasRequests: 1 },
    'leavePorts 0, retired 3, deliver 4'],
  ['SIGTERM ends an idle worker', { 0: sigterm }, {}, 'leavePorts 0, deliver 0'],
  ['sessions do not wait for a stream', { 0: sigterm }, { hasClients: 1, hasRequests: ever },
    'leavePorts 0, moveSessions 1, deliver 5'],
  ['nor for hidden work', { 0: sigterm }, { mayHideWork: 3 }, 'leavePorts 0, moveSessions 0, deliver 3'],
  ['polling clients keep the port open', { 0: sigterm }, { hasClients: 1, hasPollingClients: 1 }, 'leavePorts 1, deliver 2'],
  ['but only for half the time', { 0: sigterm }, { hasClients: ever, hasPollingClients: ever }, 'leavePorts 2, deliver 5'],
  ['SIGTERM shortens a retirement', { 0: retire(), 9: sigterm }, { hasClients: ever }, 'leavePorts 0, leavePorts 9, deliver 14'],
  ['SIGINT adds no wait', { 0: sigint }, { hasRequests: ever }, 'deliver 0'],
  ['a listener decides', { 0: sigterm }, { hasRequests: ever, listensForSigterm: ever }, 'deliver 0'],
  ['a listener of SIGINT alone gets that', { 0: sigterm }, { hasClients: 2, listensForSigint: ever },
    'leavePorts 0, deliverSigint 2'],
  ['the keys come first', { 0: sigterm, 9: { kind: 'handedOver' } }, { hasKeysToAwait: 9, hasClients: ever },
    'leavePorts 9, deliver 14'],
  ['only a late second signal ends the wait', { 0: sigterm, 0.5: sigterm, 2: sigterm }, { hasClients: ever },
    'leavePorts 0, deliver 2'],
]) {
  it(name, () => assert.equal(play(inputs, ends, underRun), expected));
}

it('after SIGTERM, 100 clients leave each second, but all within a quarter of the time', () => {
  const spreadMsOf = (clientCount, plan) => {
    const state = Object.assign(new StopState(), { plan });
    state.step(sigterm, { hasClients: true }, 0);
    let now = 0;
    for (let count = clientCount; (count -= state.leaverCount(count, now)) > 0;) now += tickMs;
    return now + tickMs;
  };
  const long = { ...underRun, stopMs: 30_000 };
  assert.deepEqual([[3, long], [500, long], [30_000, long], [500, underRun], [500, { ...long, ignoresListener: true }]]
    .map((row) => spreadMsOf(...row)), [50, 5000, 7500, 1250, 50]);
});

it('without run, a signal waits only for keys', () => {
  assert.equal(play({ 0: sigterm }, { hasRequests: ever, listensForSigint: ever }), 'deliver 0');
  assert.equal(play({ 0: sigterm, 7: { kind: 'handedOver' } }, { hasKeysToAwait: 7 }), 'deliver 7');
});

it('a worker that makes way finishes its work before the listener runs', () => {
  assert.equal(play({ 0: sigterm }, { hasClients: 3, listensForSigterm: ever }, { ...underRun, ignoresListener: true }),
    'leavePorts 0, deliver 3');
});

it('io.close() keeps the child for the keys of a stopping server', () => {
  const server = { isLastEngine: true, hasCluster: true };
  assert.deepEqual([{ isStopping: true }, { isListening: true }, {}, { isStopping: true, isLastEngine: false }]
    .map((changes) => childAfterClose({ ...server, ...changes })), ['keepKeys', 'serve', 'close', 'close']);
  assert.deepEqual([{ saves: true, keyCount: 1 }, { saves: true, keyCount: 0 }, { drainMs: 1 }, { drainMs: 1, isDrained: true }]
    .map((facts) => awaitsKeys(facts)), [true, false, true, false]);
});

it('an exit waits for the child unless another process outlives it', () => {
  assert.deepEqual([{}, { isUnderRun: true }, { hasRecovery: true }, { hasFirstProcessAsPrimary: true }, { isWorker: false }]
    .map((facts) => Boolean(awaitsChild({ isWorker: true, ...facts }))), [false, true, true, true, true]);
  assert.deepEqual([{ hasCluster: true }, { keepsState: true }, { hasCluster: true, keepsState: true }]
    .map((child) => Boolean(needsListener(child))), [false, false, true]);
});
