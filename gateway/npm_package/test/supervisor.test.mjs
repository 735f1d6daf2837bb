// The decisions of `gossamer run` for two workers. Each row has an input, and the effects other than logs that follow it.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Supervisor } from '../lib/run/supervisor.cjs';

const ready = { isReady: true, hasCalledListen: true, ports: 1, servers: 1, keys: 1, addresses: ['a'] };

/** Lets time pass while the workers report. `changes` alters the status of some, and null keeps one silent. */
const pass = (seconds, changes = {}) => (supervisor) => Array.from({ length: seconds * 4 }, () => {
  for (const id of supervisor.workers.keys()) if (changes[id] !== null) supervisor.onStatus(id, { ...ready, ...changes[id] });
  return supervisor.advance(250);
}).flat();
const crash = (...ids) => (supervisor) => ids.forEach((id) => supervisor.onExit(id, 'code 1'));
const end = (...ids) => (supervisor) => ids.forEach((id) => supervisor.onExit(id, 'SIGTERM'));
const endWith = (id, cause) => (supervisor) => supervisor.onExit(id, cause);
const reload = (request = {}) => (supervisor) => supervisor.reload(request);
const stop = (supervisor) => supervisor.stop('SIGTERM');

const sendReady = (...ids) => (supervisor) => ids.forEach((id) => supervisor.onReady(id));
/** Begins a generation whose first worker has this id. */
const forks = (input, id, before = '') => [[input, `${before}fork ${id}`], [pass(0.25), `fork ${id + 1}`]];
const both = (id, changes) => ({ [id]: changes, [id + 1]: changes });

const listening = [pass(0.25), 'fork 2'];
const started = [listening, [pass(3), 'served']];
const reloading = [...started, ...forks(reload(), 3)];
const reloaded = [...reloading, [pass(3), 'retire 1, retire 2, served']];
const reloadedTwice = [...reloaded, ...forks(reload(), 5), [pass(3), 'retire 3, retire 4, served']];
const stopping = [...started, [stop, 'stop 1 SIGTERM, stop 2 SIGTERM']];
const firstBatch = [...started, [pass(1), ''], [reload({ batchSize: 1 }), 'fork 3'], [pass(3), 'retire 1']];
const deaf = { isReady: false };
const portless = { isReady: false, hasLostPort: true };
const [twoPorts, bundled] = [both(1, { addresses: ['a', 'b'] }), { servers: 0, unserved: ['a'] }];

const cases = {
  'a failed start ends it': [listening, [crash(1), 'stop 2 SIGTERM'], [end(2), 'exit 1']],
  'a start may block for long': [[pass(100, { 1: null }), ''], ...started],
  'the others do not wait for the readiness of the first': [[pass(1, { 1: deaf }), 'fork 2']],
  'a start fails by its exit code': [[pass(0.25, { 1: { exitCode: 1, hasCalledListen: false, ports: 0 } }), 'signal 1 SIGKILL']],
  'a start fails by a closed port': [listening, [pass(3, { 2: portless }), 'signal 2 SIGKILL']],
  'a worker without a port is replaced': [...started, [pass(1, { 1: portless }), ''], [pass(1), ''],
    [pass(3, { 1: portless }), 'retire 1, fork 3']],
  'a worker must listen in the end': [[pass(119, { 1: deaf }), 'fork 2'], [pass(2, { 1: deaf }), 'signal 1 SIGKILL']],
  'the delay grows up to a bound, and a stable worker resets it': [...started,
    ...[0.25, 0.5, 1, 2, 4, 8, 16, 30, 30].flatMap((seconds, i) => [
      [crash(2 + i), ''], [pass(seconds - 0.25), ''], [pass(0.25), `fork ${3 + i}`]]),
    [pass(63), ''], [crash(11), ''], [pass(0.25), 'fork 12']],
  'it ends if no worker can start any more': [...started,
    ...[0, 2, 4, 6, 8].flatMap((i) => [[crash(i + 1, i + 2), ''], [pass(2 ** (i / 2) / 4), `fork ${i + 3}, fork ${i + 4}`]]),
    [crash(11, 12), 'stop 12 SIGTERM, exit 1']],
  'a hang lasts 45 s': [...started, [pass(44, { 1: null }), ''], [pass(2, { 1: null }), 'signal 1 SIGKILL']],
  'a draining worker can hang too': [...reloaded, [pass(46, { 1: null }), 'signal 1 SIGKILL'], [crash(1), ''], [pass(40), '']],
  'a debugger is no hang': [[pass(3, { 1: { hasDebugger: true } }), 'fork 2, served'], [pass(600, { 1: null }), '']],
  'a suspended machine is no hang': [...started, [(supervisor) => supervisor.advance(3_600_000), '']],
  'a reload waits for all successors': [...reloading, [pass(60, { 4: deaf }), ''], reloaded.at(-1)],
  'a reload waits for a late address': [listening, [pass(3, twoPorts), 'served'], ...forks(reload(), 3), [pass(20), ''],
    [pass(1, both(3, { addresses: ['b', 'a'] })), 'retire 1, retire 2, served']],
  'a lost address fails the reload': [listening, [pass(3, twoPorts), 'served'], ...forks(reload(), 3), [pass(29), ''],
    [pass(2), 'failed, retire 3, retire 4']],
  'force accepts that': [listening, [pass(3, twoPorts), 'served'], ...forks(reload({ isForced: true }), 3),
    [pass(31), 'retire 1, retire 2, served']],
  'an address of one worker may go': [listening, [pass(3, { 1: twoPorts[1] }), 'served'], ...reloaded.slice(2)],
  'a lost server fails the reload': [...reloading, [pass(3, both(3, bundled)), 'failed, retire 3, retire 4']],
  'a server that was never served does not': [listening, [pass(3, both(1, bundled)), 'served'], ...forks(reload(), 3),
    [pass(3, both(3, bundled)), 'retire 1, retire 2, served']],
  'a successor that listens and throws fails the reload': [...reloading, [pass(1), ''], [crash(3), 'failed, retire 4']],
  'a server that the old workers had at their start is awaited': [...reloading, [pass(29, both(3, { servers: 0 })), ''],
    [pass(2, both(3, { servers: 0 })), 'failed, retire 3, retire 4']],
  'a server that came with the first request is not': [listening, [pass(3, both(1, { servers: 0 })), 'served'], [pass(1), ''],
    ...forks(reload(), 3), [pass(3, both(3, { servers: 0 })), 'retire 1, retire 2, served']],
  'an address counts while no old worker serves': [listening, [pass(3, twoPorts), 'served'], [crash(1, 2), ''],
    [pass(0.25), 'fork 3, fork 4'], ...forks(reload(), 5), [pass(31), 'failed, retire 5, retire 6']],
  'a crashed worker is replaced during a reload': [...reloading, [crash(1), ''], [pass(0.25), 'fork 5'],
    [pass(3), 'retire 2, retire 5, served']],
  'a worker that closes its channel is replaced': [...started, [(supervisor) => supervisor.onDisconnect(1), ''],
    [pass(3, { 1: null }), 'retire 1, fork 3']],
  'one reload can wait': [...reloading, [reload(), ''], [reload(), 'failed'],
    [pass(3), 'retire 1, retire 2, served, fork 5, fork 6']],
  'a third old generation needs force': [...reloadedTwice, [reload(), 'failed'],
    [reload({ isForced: true }), 'retire 1 0, retire 2 0'], [end(1), ''], [end(2), 'fork 7']],
  'a reload waits while a generation closes its clients': [...reloadedTwice, [pass(1, both(3, { keys: 0 })), ''],
    [reload(), ''], [end(3, 4), 'fork 7']],
  'a reload then ends the oldest generation without keys': [...reloadedTwice, [pass(21, both(3, { keys: 0 })), ''],
    [reload(), 'retire 3 0, retire 4 0'], [pass(1), ''], [end(3, 4), 'fork 7']],
  'an urgent fix needs no force': [...reloadedTwice, [reload({ drainMs: 0 }), 'retire 1 0, retire 2 0']],
  'an urgent fix ends all old code': [...reloaded, ...forks(reload({ drainMs: 0 }), 5),
    [pass(3), 'retire 1 0, retire 2 0, retire 3 0, retire 4 0, served']],
  'a batch waits for the end of the old workers before it': [...firstBatch, [pass(30), ''], [end(1), 'fork 4'],
    [pass(3), 'retire 2, served'], [reload({ batchSize: 1 }), ''], [end(2), 'fork 5']],
  'a later batch that fails brings the old workers back': [...firstBatch, [end(1), 'fork 4'],
    [crash(4), 'failed, retire 3, fork 5']],
  'a batch takes the place of a crashed worker': [...started, [reload({ batchSize: 1 }), 'fork 3'], [pass(2), ''], [crash(1), ''],
    [pass(0.25), 'fork 4'], [pass(3), 'retire 2, served']],
  'the last old worker stays until the last batch': [...started, [reload({ batchSize: 2, range: { min: 3, max: 3 } }), 'fork 3'],
    [pass(3), 'fork 4, retire 1'], [end(1), 'fork 5'], [pass(3), 'retire 2, served']],
  'affinity refuses batches': [...started, [pass(1, { 1: { hasAffinity: true } }), ''], [reload({ batchSize: 1 }), 'failed']],
  'a new number of workers stays': [...started, [reload({ range: { min: 1, max: 1 } }), 'fork 3'],
    [pass(3), 'retire 1, retire 2, served'], [reload(), 'fork 4'], [pass(3), 'retire 3, served']],
  'but not after a failure': [...started, [reload({ range: { min: 1, max: 1 } }), 'fork 3'], [crash(3), 'failed'],
    ...forks(reload(), 4)],
  'a stop ends a reload': [...reloading, [stop, 'failed, stop 1 SIGTERM, stop 2 SIGTERM, stop 3 SIGTERM, stop 4 SIGTERM'],
    [reload(), 'failed'], [pass(3), ''], [end(1, 2, 3, 4), 'exit 0']],
  'a stop waits for keys, but not for ever for a listener': [...started, [crash(2), ''], [stop, 'stop 1 SIGTERM'], [stop, ''],
    [pass(600), ''], [stop, 'signal 1 SIGTERM'], [pass(46, { 1: { isSignalled: true } }), 'signal 1 SIGKILL'],
    [endWith(1, 'SIGKILL'), 'exit 3']],
  'a stop reports the loss of one worker': [...stopping, [endWith(1, 'code 3'), ''], [endWith(2, 'code 143'), 'exit 3']],
  'a failure counts for more than a loss': [...stopping, [endWith(1, 'code 3'), ''], [endWith(2, 'code 7'), 'exit 7']],
  'also if it comes first': [...stopping, [endWith(1, 'SIGSEGV'), ''], [endWith(2, 'code 3'), 'exit 1']],
  'a signal that ends a blocked worker cuts its work': [...stopping, [end(1), ''], [pass(5, { 2: null }), ''],
    [(supervisor) => supervisor.onDisconnect(2), ''], [end(2), 'exit 3']],
  'a worker that has seen its signal may take long to end': [...stopping, [pass(1, both(1, { isSignalled: true })), ''],
    [pass(20, both(1, null)), ''], [end(1, 2), 'exit 0']],
  'the loss of an earlier reload is not that of the stop': [...reloaded, [endWith(1, 'code 3'), ''], [end(2), ''],
    [stop, 'stop 3 SIGTERM, stop 4 SIGTERM'], [end(3, 4), 'exit 0']],
  'a reload reports the work that it has cut to make way': [...reloadedTwice,
    [reload({ isForced: true }), 'retire 1 0, retire 2 0'], [endWith(1, 'code 3'), ''], ...forks(end(2), 7),
    [pass(3), 'retire 5, retire 6, served with cuts']],
};

const textOf = (effects) => effects.filter(({ type }) => type !== 'log')
  .map(({ type, id, signal, drainMs, code, hasCutWork }) =>
    [type, hasCutWork ? 'with cuts' : id ?? code, signal ?? drainMs].join(' ').trim()).join(', ');

const stoppedFirst = [listening, [pass(3), 'releasePorts, served'], [reload(), 'holdPorts, makeWay 1, makeWay 2'], [end(1), ''],
  ...forks(end(2), 3)];
const casesByOption = {
  none: cases,
  waitsForReady: {
    'a worker counts once it has sent ready': [listening, [sendReady(1), ''], [pass(60), ''], [sendReady(2), ''],
      [pass(1), 'served']],
    'it must do so in the end': [listening, [sendReady(2), ''], [pass(121), 'signal 1 SIGKILL']],
  },
  stopsFirst: {
    'the old workers end before a new one starts': [...stoppedFirst, [pass(3), 'releasePorts, served']],
    'the old files start again after a failure': [...stoppedFirst, [crash(3), 'failed, retire 4 0'], [end(4), 'fork 5, fork 6'],
      [pass(3), 'releasePorts, releasePorts']],
    'a replacement waits for the end of a worker without a port': [listening, stoppedFirst[1],
      [pass(9, { 1: portless }), 'retire 1'], [end(1), 'fork 3']],
  },
};

for (const [option, table] of Object.entries(casesByOption)) {
  for (const [name, rows] of Object.entries(table)) {
    it(name, () => {
      const supervisor = new Supervisor({ min: 2, max: 2 }, { [option]: true });
      assert.equal(textOf(supervisor.advance(0)), 'fork 1');
      assert.deepEqual(rows.map(([input]) => textOf(input(supervisor) ?? supervisor.advance(0))), rows.map(([, text]) => text));
    });
  }
}

it('a generation has several workers only if its own first worker expects peers', () => {
  const supervisor = new Supervisor({ min: 1, max: 2 });
  const keyed = { expectsPeers: true };
  const rows = [[pass(3), 'fork 1, served'], [reload(), 'fork 2'], [pass(1), ''],
    [pass(4, { 2: keyed }), 'fork 3, retire 1, served'], [end(1), ''], [reload(), 'fork 4'],
    [pass(3, both(2, keyed)), 'retire 2, retire 3, served']];
  assert.deepEqual(rows.map(([input]) => textOf(input(supervisor) ?? supervisor.advance(0))), rows.map(([, text]) => text));
});

it('a replacement and a successor get the slots of their predecessors, and only the first counts as a restart', () => {
  const supervisor = new Supervisor({ min: 2, max: 2 });
  const effects = [pass(3), crash(2), pass(3), reload(), pass(3)].flatMap((input) => input(supervisor) ?? []);
  assert.deepEqual(effects.filter(({ type }) => type === 'fork').map(({ slot, restartCount }) => [slot, restartCount]),
    [[0, 0], [1, 0], [1, 1], [0, 0], [1, 0]]);
});

it('failing workers are replaced as long as the disk is full', () => {
  let isFull = true;
  const supervisor = new Supervisor({ min: 1, max: 1 }, { isDiskFull: () => isFull });
  const fail = () => {
    crash(...supervisor.workers.keys())(supervisor);
    return textOf(pass(31, { [nextId++]: deaf })(supervisor));
  };
  let nextId = 2;
  pass(4)(supervisor);
  for (let id = 2; id < 20; id++) assert.equal(fail(), `fork ${id}`);
  isFull = false;
  assert.match(fail(), /^exit 1/);
});
