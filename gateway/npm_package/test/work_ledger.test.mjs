// When a dismissed client may be closed, and which of its events run until then.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ClientWork } from '../lib/process/work_ledger.cjs';

/** Each step is `TIME VERB [TASK]`. The result has the verdict on each event, and `close` whenever the client may be closed. */
function play(script) {
  const [work, tasks] = [new ClientWork(), new Map()];
  return script.split(', ').flatMap((step) => {
    const [seconds, verb, name] = step.split(' ');
    const now = 1000 * Number(seconds);
    if (verb === 'event') return work.admit(now);
    if (verb === 'recall') return String(work.recall());
    if (verb === 'check') return work.beginAckWait(now) ? 'ask' : 'close';
    if (verb === 'owed' || verb === 'paid') return work.noteAck(verb === 'owed') ?? [];
    if (verb === 'promise' || verb === 'ack') tasks.set(name, work.begin(verb === 'promise', now));
    if (verb === 'dismiss') work.dismiss(5000, now);
    for (const task of verb === 'end' ? [tasks.get(name)] : work.expired(now)) work.end(task, () => now);
    return work.mayClose ? 'close' : [];
  }).join(' ');
}

for (const [name, script, expected] of [
  ['an idle client is closed at once', '0 dismiss', 'close'],
  ['a client stays until it is dismissed', '0 ack a, 1 end a, 2 event', 'run'],
  ['a handler and its ack are awaited', '0 ack a, 0 promise p, 1 dismiss, 2 end a, 3 event, 4 end p', 'run close'],
  ['old work never stops events', '0 promise p, 1 dismiss, 50 event', 'run'],
  ['new events get 5 s after the old work', '0 promise p, 1 dismiss, 2 promise q, 20 end p, 24 event, 25 event, 26 end q',
    'run skip close'],
  ['no event follows one that was left out', '0 dismiss, 0 event, 0 promise p, 1 event', 'close late skip'],
  ['an ack is awaited for 10 s', '0 ack a, 1 dismiss, 9.9 sweep, 10 sweep', 'close'],
  ['a pending promise is awaited for longer', '0 ack a, 0 promise p, 1 dismiss, 30 sweep, 30 event', 'run'],
  ["events run while the client's ack is awaited, for 10 s", '0 dismiss, 0 check, 0 event, 0 owed, 9 event, 9 check, 10 check',
    'close ask run run ask close'],
  ['they end with that wait', '0 dismiss, 0 check, 0 paid, 0 event', 'close ask late'],
  ['a recalled client goes on', '0 promise p, 1 dismiss, 2 recall, 3 end p, 9 event', 'true run'],
  ['a client that has lost an event cannot be recalled', '0 dismiss, 1 event, 1 recall', 'close late false'],
]) it(name, () => assert.equal(play(script), expected));
