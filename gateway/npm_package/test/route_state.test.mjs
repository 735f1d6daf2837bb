// The state machine of a socket's route, in virtual time.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { RouteState } from '../lib/affinity/sockets/route_state.cjs';
import { flag, property } from './property.mjs';

/** Drives a route. The key `near` is served here. Waits for the application last until a step ends them. */
class Driver {
  state = new RouteState();
  now = 0;
  isPaused = false;
  needsLoad = false;
  ruleReadsSocket = false;
  hasListener = true;
  served = new Set(['near']);
  /** What has become of the packets, and the other effects, as `[verb, input]`. */
  effects = [];
  count = 0;

  isServed(key) { return this.served.has(key); }

  listenerWaitMs() { return this.hasListener ? 0 : 2000; }

  make(kind, ruleKey = '', isRepeated = false) { return { kind, ruleKey, isRepeated, number: ++this.count }; }

  add(...description) {
    const input = this.make(...description);
    const verdict = this.state.admit(input, this, () => this.now);
    if (verdict === 'direct') input.key = input.ruleKey;
    if (verdict === 'direct' && (!input.key || this.isServed(input.key))) this.perform('deliver', input);
    else if (verdict === 'direct' || verdict === 'queue') this.state.enqueue(input);
    else this.effects.push([verdict, input]);
  }

  perform(verb, input) {
    const { state } = this;
    if (verb === 'findKey') input.key = input.ruleKey;
    else if (verb === 'findHolder') input.holder = 'other';
    else if (verb === 'awaitDispatch') state.onDispatched(state.deliveredCount);
    else this.effects.push([verb, ['deliver', 'drop', 'skip'].includes(verb) ? input : undefined]);
    if (verb === 'load') this.needsLoad = false;
    if (verb === 'deliver') {
      assert.ok(!this.needsLoad || input.kind !== 'event' || input.key);
      const isSecondConnect = input.kind === 'connect' && state.hasSocket;
      assert.ok(!this.isPaused && (!input.ruleKey || isSecondConnect || this.isServed(input.ruleKey)));
      state.onDelivered(input);
    }
    if (verb === 'move') {
      assert.ok(!input.isRepeated && state.connectCount === 0 && !state.isInMiddleware(this.now));
      while (state.socketCount > 0) state.onSocketEnd();
    }
    if (verb === 'supersede') while (state.socketCount > 0) state.onSocketEnd();
    if (verb === 'close') this.effects.push(...state.onClose().map((rest) => ['drop', rest]));
  }

  /** Returns the verb of the wait at which it stops. */
  run(actionsMax = 1000) {
    for (let i = 0; i < actionsMax; i++) {
      const { verb, input, until } = this.state.next(this, this.now);
      assert.ok(until > this.now);
      if (verb === 'rest' || verb.startsWith('awaitHand') || until < Infinity) return verb;
      this.perform(verb, input);
    }
    return 'busy';
  }

  step(text) {
    const { state } = this;
    const [name, ...args] = text.split(':');
    const steps = {
      admit: () => state.connectCount > 0 && state.onVerdict(true),
      refuse: () => state.connectCount > 0 && state.onVerdict(false),
      end: () => state.socketCount > 0 && state.onSocketEnd(),
      begin: (step) => state.beginStep(step, 1, this.now),
      finish: (step) => state.endStep(step, 1),
      wait: (ms) => { this.now += Number(ms); },
      flip: (fact) => { this[fact] = !this[fact]; },
      swap: (key) => this.served.delete(key) || this.served.add(key),
      paused: () => /leaving|releasing/.test(state.phase) && this.effects.push(...state.onPaused().map((one) => ['send', one])),
      arrival: (...keys) => {
        state.beginArrival();
        state.enqueue(this.make('connect', 'near', true));
        for (const key of keys) state.enqueue(this.make('event', key, true));
        state.enqueue(this.make('event', 'near'));
      },
    };
    if (steps[name]) steps[name](...args);
    else this.add(name, ...args);
  }
}

for (const [name, steps, expected] of [
  ['a key of another worker moves the later packets', 'connect admit event event:far ack paused event',
    'deliver1 deliver2 move send3 send4 passOn5 rest'],
  ['a packet that has waited is checked again', 'connect admit flip:isPaused event:near swap:near flip:isPaused',
    'deliver1 move rest'],
  ['an event without a key waits for a load', 'connect admit flip:needsLoad ack event', 'deliver1 deliver2 load deliver3 rest'],
  ['a disconnect waits for delayed handlers', 'connect admit event flip:delayedCall other', 'deliver1 deliver2 awaitHandlers'],
  ['a key that comes here cancels a move', 'connect admit begin:middleware event:far swap:far', 'deliver1 deliver2 rest'],
  ['a move waits for middleware', 'connect admit begin:middleware event:far wait:1999', 'deliver1 awaitEvents'],
  ['a move does not wait for ever', 'connect admit begin:middleware begin:ack event:far wait:2000', 'deliver1 move rest'],
  ['a move follows the ack that it waits for', 'connect admit begin:ack event:far event finish:ack', 'deliver1 move rest'],
  ['a rule that reads the socket waits', 'connect admit flip:ruleReadsSocket begin:middleware event', 'deliver1 awaitEvents'],
  ['one refusal leaves the other CONNECT pending', 'connect:near connect:near refuse', 'deliver1 deliver2 rest'],
  ['the last refusal releases the route', 'connect connect refuse refuse', 'deliver1 deliver2 release rest'],
  ['a CONNECT moves after the refusal of another', 'connect connect:far refuse', 'deliver1 move rest'],
  ['a CONNECT that has waited replaces the socket', 'connect connect:far admit', 'deliver1 supersede move rest'],
  ['a later CONNECT never moves a socket', 'connect admit connect:far', 'deliver1 deliver2 rest'],
  ['a move waits for all CONNECTs', 'connect connect admit event:far', 'deliver1 deliver2 awaitAdmission'],
  ['silent middleware closes the client', 'connect connect:far wait:44999 wait:1', 'deliver1 close drop2 rest'],
  ['a release yields to a CONNECT', 'connect admit end connect paused', 'deliver1 release deliver2 rest'],
  ['the packets of an ended socket are dropped', 'connect admit begin:ack event:far end', 'deliver1 drop2 release rest'],
  ['a repeated event runs only at its holder', 'arrival:far:near admit', 'deliver1 skip2 deliver3 arrive deliver4 rest'],
  ['a repeated event waits for a handover', 'arrival: flip:isPaused admit', 'deliver1 awaitHandover'],
  ['an ack overtakes an arrival', 'arrival flip:hasListener admit ack wait:1999', 'deliver1 deliver3 awaitListener'],
  ['a listener is not awaited for ever', 'arrival flip:hasListener admit wait:2000', 'deliver1 arrive deliver2 rest'],
  ['a refused arrival runs no event', 'arrival: refuse', 'deliver1 drop2 arrive drop3 release rest'],
]) {
  it(name, () => {
    const driver = new Driver();
    const waits = steps.split(' ').map((step) => driver.step(step) ?? driver.run());
    assert.equal([...driver.effects.map(([verb, input]) => verb + (input?.number ?? '')), waits.at(-1)].join(' '), expected);
  });
}

const steps = ('connect connect:near connect:far event event event:near event:near event:far ack other admit admit admit refuse '
  + 'end begin:ack begin:middleware finish:ack finish:middleware wait:700 flip:isPaused flip:hasListener swap:near swap:far '
  + 'paused flip:needsLoad').split(' ');

property('each packet has one end, in order, and is delivered only where its key is served', (random) => {
  const driver = Object.assign(new Driver(), { ruleReadsSocket: flag(random) });
  const start = random.pick(['connect', 'arrival', 'arrival::far:near']);
  driver.step(start);
  for (let i = 0; i < 40; i++) {
    driver.run(random.between(0, 6));
    driver.step(random.pick(steps));
  }
  driver.isPaused = false;
  for (let i = 0; i < 50; i++) {
    assert.notEqual(driver.run(), 'busy');
    for (const step of ['paused', 'wait:45000']) driver.step(step);
  }
  const inputs = driver.effects.flatMap(([, input]) => input ?? []);
  assert.deepEqual([inputs.length, new Set(inputs).size], [driver.count, driver.count]);
  const numbers = inputs.filter(({ kind }) => kind !== 'ack' || start === 'connect').map(({ number }) => number);
  assert.deepEqual(numbers, [...numbers].sort((a, b) => a - b));
}, 1000);
