// The order between other nodes' commands and the application's own changes of rooms.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Commands } from '../lib/adapter/commands.cjs';
import { commandKinds } from '../lib/child/messages.cjs';

/** Returns what happens to the socket 1, which is in the rooms `a` and `b`. */
function effectsOf(ownChanges, prepare) {
  const effects = [];
  const socket = { rooms: new Set('ab'), disconnect: (closes) => effects.push(closes ? 'close' : 'disconnect') };
  const commands = new Commands(new Map([[1, { socket, follow: (joins, room) => effects.push((joins ? '+' : '-') + room) }]]));
  const execute = prepare(commands);
  for (const room of ownChanges) commands.noteOwnChange(1, room);
  assert.equal(commands.unappliedCount, 1);
  execute();
  assert.equal(commands.unappliedCount, 0);
  return effects;
}

const command = (kind, seenCount, socket = 1) => (commands) =>
  commands.prepare(seenCount, [], [{ socket, kind: commandKinds[kind], room: 'a' }]);
const listRooms = (commands) => commands.prepareRooms(1, 0, ['b', 'c']);

for (const [name, ownChanges, prepare, expected] of [
  ['a command wins over a change that it has seen', ['a'], command('leave', 1), ['-a']],
  ['a command yields to a later change', ['a', 'a'], command('leave', 1), []],
  ['a change of another room does not count', ['b'], command('join', 0), ['+a']],
  ['a disconnect never yields', ['a'], command('disconnect', 0), ['disconnect']],
  ['a disconnect can close the session', [], command('disconnectAndClose', 0), ['close']],
  ['a socket that has ended is left out', [], command('join', 0, 2), []],
  ['a list of rooms makes only the differences', [], listRooms, ['-a', '+c']],
  ['a list of rooms yields to a later change', ['a'], listRooms, ['+c']],
]) {
  it(name, () => assert.deepEqual(effectsOf(ownChanges, prepare), expected));
}

it('a command yields to exactly the later changes, however many are listed, indexed or forgotten', () => {
  const changeCount = 70_000;
  for (const [forgottenCount, seenCount] of [[0, 0], [10, 60_000], [65_537, 65_540], [69_999, 69_999], [0, changeCount]]) {
    const followedRooms = [];
    const commands = new Commands(new Map([[1, { socket: {}, follow: (_, room) => followedRooms.push(room) }]]));
    for (let count = 1; count <= changeCount; count++) commands.noteOwnChange(1, String(count));
    commands.forgetUpTo(forgottenCount);
    const rooms = [String(seenCount), String(seenCount + 1)];
    commands.prepare(seenCount, [], rooms.map((room) => ({ socket: 1, kind: commandKinds.join, room })))();
    assert.deepEqual(followedRooms, seenCount < changeCount ? rooms.slice(0, 1) : rooms);
  }
});
