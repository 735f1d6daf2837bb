// The rules for a cluster with different jobs, on made-up histories.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { violationsIn } from './jobs/rules.mjs';

const judge = (parts) => violationsIn({ instances: [], calls: [], handled: [], ledgers: {}, faults: [], ...parts }).join('; ');
const call = (kind, id, more) => ({ kind, id, sender: 1, from: 10, to: 20, ...more });
const fault = (kind) => [{ kind, from: 5, to: 50 }];

it('excuses an overlap only by a freeze, after which the old instance handles nothing', () => {
  const instances = [{ fence: '1', from: 0, to: 30 }, { fence: '2', from: 20 }];
  assert.match(judge({ instances, faults: fault('roll') }), /overlaps/);
  assert.match(judge({ instances, faults: fault('kill') }), /overlaps/);
  assert.match(judge({ instances, faults: fault('partition') }), /overlaps/);
  assert.equal(judge({ instances, faults: fault('freeze') }), '');
  assert.match(judge({ instances: [{ ...instances[0], handledAt: 25 }, instances[1]], faults: fault('freeze') }), /overlaps/);
});

it('demands a higher fence within 15 s of a death', () => {
  const first = { fence: '2', from: 0, to: 5 };
  assert.equal(judge({ instances: [first, { fence: '3', from: 15_000 }], faults: fault('kill') }), '');
  assert.match(judge({ instances: [first, { fence: '3', from: 15_100 }], faults: fault('kill') }), /15 s/);
  assert.match(judge({ instances: [first, { fence: '2', from: 9 }] }), /does not grow/);
});

it('finds failed, lost, repeated and reordered calls', () => {
  const failed = [call('price', 'a', { error: 'outcome_unknown' })];
  assert.match(judge({ calls: failed, faults: fault('roll') }), /has failed/);
  assert.equal(judge({ calls: failed, faults: fault('partition') }), '');
  assert.match(judge({ calls: [call('append', 'a')], faults: fault('partition') }), /is lost/);
  assert.match(judge({ calls: [call('append', 'a')], ledgers: { k: ['a', 'a'] } }), /twice/);
  assert.match(judge({ calls: [call('price', 'a', { error: 'actor_unavailable' })], handled: ['a'] }), /despite/);
  assert.match(judge({ calls: [call('note', 'a'), call('note', 'b')], handled: ['b', 'a'] }), /overtaken/);
});
