// A key's life and its deadlines, in virtual time.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KeyLife } from '../lib/affinity/keys/key_life.cjs';
import { TimerWheel } from '../lib/affinity/keys/timer_wheel.cjs';
import { flag, property } from './property.mjs';

const answers = { yes: true, no: false, fails: undefined };

/** Drives a life as keys.cjs does. A word is an input, a response as METHOD:STATUS, an answer of `has`, or seconds to wait. */
class Driver {
  now = 0;
  question = -1;
  effects = [];

  constructor(rules) { this.life = new KeyLife(rules, false, 0); }

  feed(word) {
    const [method, status] = word.split(':');
    if (status) return this.#step({ kind: 'response', method, status: Number(status) });
    if (word in answers) return this.#step({ kind: 'answer', question: this.question, hasState: answers[word] });
    if (!Number(word)) return this.#step({ kind: word });
    for (const end = this.now + Number(word); this.now < end;) if (++this.now >= this.life.checkAt) this.#step({ kind: 'check' });
  }

  #step(input) {
    const hasMembers = this.life.memberCount > 0;
    for (const effect of this.life.step({ ...input, isNeeded: hasMembers, mayHaveState: hasMembers }, this.now)) {
      if (effect === 'askHas') this.question = this.life.question;
      if (effect !== 'awaitTurnEnd') this.effects.push(effect + (this.now > 0 ? `@${this.now}` : ''));
    }
  }
}

function checkRows(rules, rows) {
  for (const [name, inputs, effects] of rows) {
    it(name, () => {
      const driver = new Driver(rules);
      for (const word of inputs.split(' ')) driver.feed(word);
      assert.equal(driver.effects.join(' '), effects);
    });
  }
}

describe('a key without the rule has', () => checkRows({}, [
  ['lapses if nobody uses it', '5 touch 99', 'free@16'],
  ['lapses after a refused request', 'join 30 GET:401 leave 99', 'free@41'],
  ['stays after an accepted request', 'join GET:200 leave 9999', 'announce'],
  ['ends at its release', 'use release', 'announce free'],
  ['outlasts its release while it is needed', 'join use release turnEnd 50 leave 9', 'announce free@51'],
  ['outlasts a page reload after a rematch', 'join use release turnEnd touch 50 leave 99', 'announce free@61'],
  ['stays if a socket names it after its release', 'join use release turnEnd use leave 99', 'announce'],
  ['ends if its only request releases it', 'use join release POST:200 leave turnEnd', 'announce free'],
  ['ends after a slow DELETE', 'use join release turnEnd DELETE:200 leave 9', 'announce free@1'],
  ['stays if another request succeeds', 'use join release turnEnd POST:200 leave 99', 'announce'],
  ['has one vote', 'make make win make 99', 'vote'],
  ['awaits its vote despite a release', 'make release turnEnd 20 defeat', 'vote lose@20'],
  ['ignores a loss from before its vote', 'make displace win 5 displace', 'vote lose@5'],
  ['is lost with a handler that has not answered yet', 'join displace', 'lose'],
  ['yields in silence after a refused request', 'join GET:401 leave displace', 'closeMembers'],
  ['ignores the release of its old copy', 'use pause save release turnEnd 20 give resume', 'announce free@20'],
  ['follows a release if its handover fails', 'use pause save release 20 resume 9', 'announce free@21'],
  ['is not lost to its heir', 'use pause save give displace', 'announce free'],
]));

describe('a key with the rule has', () => checkRows({ has() {} }, [
  ['ends if it has no clients and no state', 'join use 50 leave 11 no', 'announce askHas@61 free@61'],
  ['is checked at growing intervals', 'use 11 yes 22 fails 44 no', 'announce askHas@11 askHas@33 askHas@77 free@77'],
  ['stays while the rule hangs', 'use 99', 'announce askHas@11 askHas@33 askHas@77'],
  ['ignores an answer from before its last client', 'use 11 join leave no 11', 'announce askHas@11 askHas@22'],
  ['ignores an answer from before a claim', 'use 11 use no', 'announce askHas@11'],
  ['ignores an answer during its handover', 'use 11 pause no 99', 'announce askHas@11'],
  ['keeps the state of a failed request', 'join POST:500 leave 11 yes', 'askHas@11 announce@11'],
  ['lapses after a refused request', 'join GET:401 leave 11 no', 'askHas@11 free@11'],
  ['stays after a failed request if the rule fails', 'join POST:500 leave 11 fails 22 no', 'askHas@11 askHas@33 free@33'],
  ['stays after a failed request if the rule hangs', 'join POST:500 leave 99', 'askHas@11 askHas@33 askHas@77'],
  ['keeps the state of a failed request if the rule is slow', 'join POST:500 leave 20 yes', 'askHas@11 announce@20'],
  ['keeps a rematch', 'join use release turnEnd leave 11 yes 10', 'announce askHas@11'],
  ['keeps a rematch if the rule fails', 'join use release turnEnd leave 11 fails 10', 'announce askHas@11'],
  ['keeps a rematch if the rule hangs', 'join use release turnEnd leave 30', 'announce askHas@11 askHas@27'],
  ['keeps what a DELETE has made anew', 'use join release DELETE:200 leave turnEnd 11 yes 10', 'announce askHas@11'],
]));

const usualWords = 'join touch use make release turnEnd GET:200 GET:404 yes yes no fails 1 4 11 30'.split(' ');
const phaseWords = { voting: ['win'], serving: ['pause'], paused: ['save', 'resume'], saved: ['resume'] };

property('a key stays while it has clients or state, and ends once it has neither', (random) => {
  const has = flag(random) || undefined;
  const driver = new Driver({ has });
  const { life } = driver;
  let [memberCount, hasState, trafficAt, askedAt] = [0, false, 0, -1];
  for (let count = 0; count < 200 && life.phase !== 'ended'; count++) {
    const word = random.pick([...usualWords, ...phaseWords[life.phase], ...Array(3 * memberCount).fill('leave')]);
    memberCount += { join: 1, leave: -1 }[word] ?? 0;
    if (['join', 'leave', 'touch', 'use', 'make'].includes(word)) trafficAt = driver.now;
    if (['use', 'make', 'release'].includes(word)) hasState = word !== 'release';
    driver.feed(word);
    for (const [effect, time = 0] of driver.effects.splice(0).map((text) => text.split('@'))) {
      if (effect === 'askHas') assert.ok(has && memberCount === 0 && (askedAt = Number(time)) > trafficAt + 10);
      if (effect === 'free' && has) assert.ok(word === 'no' || word === 'release');
      if (effect === 'free') assert.ok(memberCount === 0 && (!hasState || (word === 'no' && askedAt > trafficAt)));
    }
  }
  if (life.phase !== 'serving') driver.feed(life.phase === 'voting' ? 'win' : 'resume');
  for (const word of [...Array(memberCount).fill('leave'), '600', has ? 'no' : 'release']) driver.feed(word);
  assert.equal(life.phase, 'ended');
}, 500);

property('a timer wheel yields exactly the due items, in bounded parts', (random) => {
  const wheel = new TimerWheel();
  const items = Array.from({ length: 20 }, () => ({ dueAt: Infinity, deadline: Infinity }));
  for (let round = 0; round < 50; round++) {
    for (const item of items.filter(() => flag(random))) {
      wheel.set(item, item.deadline = wheel.now + random.pick([-1, 0, 1, 5, Infinity]));
    }
    wheel.now += random.between(0, 3);
    const dueItems = new Set(items.filter(({ deadline }) => deadline <= wheel.now));
    const part = wheel.takeDue(8);
    assert.equal(part.length, Math.min(8, dueItems.size));
    for (const item of part) assert.ok(dueItems.delete(Object.assign(item, { deadline: Infinity })));
  }
});
