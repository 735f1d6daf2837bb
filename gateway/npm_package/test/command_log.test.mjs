// Which commands a moving socket has missed, in virtual time.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CommandLog } from '../lib/affinity/sockets/command_log.cjs';
import { commandKinds } from '../lib/child/messages.cjs';
import { property, some } from './property.mjs';

const command = (kind, to, rooms = [], rest = {}) =>
  ({ selection: { nsp: '/', rooms: to, except: [], ...rest }, kind: commandKinds[kind], rooms });
const kick = (to, rest) => command('disconnect', to, [], rest);
const cause = {};

/** A socket of the room `a` ends at the time 0. Each row has a command, and when the old worker and the holder get it. */
function missedOf(rows) {
  const [origin, holder] = [new CommandLog(-1e6), new CommandLog(-1e6)];
  for (const [one, at] of rows) if (at < 0) origin.add(one, at);
  const makeReceipt = origin.beginReceipt('/', ['a'], 0);
  for (const [one, at, , side] of rows) if (at >= 0) origin.add(one, at, side === 'origin' ? cause : undefined);
  for (const [one, , at, side] of rows) holder.add(one, at, side === 'holder' ? cause : undefined);
  return holder.missed(makeReceipt(cause), 0, cause).map(({ number }) => number - 1);
}

for (const [name, rows, expected] of [
  ['a command that reaches the holder first is not lost', [[kick(['a']), 500, -500]], [0]],
  ['a command that reaches the holder last is not repeated', [[kick(['a']), -500, 500]], []],
  ['an earlier equal command hides no later one', [[kick(['a']), -5, -5], [kick(['a']), 5, -5]], [1]],
  ['other rooms and namespaces do not count', [[kick(['b']), 1, 1], [kick([], { nsp: '/x' }), 1, 1], [kick([]), 1, 1]], [2]],
  ['an exception spares the socket', [[kick([], { except: ['a'] }), 1, 1]], []],
  ['a join counts for later commands', [[kick(['b']), 1, 1], [command('join', ['a'], ['b']), 1, 1], [kick(['b']), 1, 1]], [1, 2]],
  ['a leave counts for later commands', [[command('leave', [], ['a']), 1, 1], [kick(['a']), 1, 1]], [0]],
  ["the move's own handlers spare the socket", [[kick(['a']), 1, 2, 'origin'], [kick([]), 4, 3, 'holder']], []],
  ['a local command counts only during the move', [-1, 1].map((at) => [kick([], { isLocal: true }), NaN, at]), [1]],
]) {
  it(name, () => assert.deepEqual(missedOf(rows), expected));
}

it('a receipt lists a command only when it has been applied', () => {
  const log = new CommandLog(-1e6);
  const countListed = () => log.beginReceipt('/', ['a'], 0)().commands.length;
  log.begin(kick(['a']), 0);
  assert.equal(countListed(), 0);
  log.end();
  assert.equal(countListed(), 1);
});

it('a full log shortens the span of its receipts', () => {
  const log = new CommandLog(-1e6);
  for (let at = 0; at < 100; at++) log.add(kick(['x'.repeat(1 << 20)]), at);
  assert.equal(log.beginReceipt('/', [], 100)().spanMs, 4);
  assert.deepEqual([log.hasAllSince(92), log.hasAllSince(93)], [false, true]);
});

property('a socket misses just the commands that its old worker has not had', (random) => {
  const delayMs = random.between(-400, 400);
  const times = [...some(random, 30, () => -1000 * random.between(1, 200)), ...some(random, 9, () => random.between(-50, 50))];
  const rows = [...new Set(times)].sort((a, b) => a - b).map((at) => [kick(random.pick([[], ['a']])), at, at + delayMs]);
  assert.deepEqual(missedOf(rows), rows.flatMap(([, at], index) => (at >= 0 ? index : [])));
});
