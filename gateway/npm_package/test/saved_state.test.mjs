// The search for a property that a method toJSON keeps out of a saved state.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findLostProperty } from '../lib/affinity/keys/saved_state.cjs';
import { Copier } from '../lib/base/values.cjs';

const showing = (view, state) => ({ ...state, toJSON: () => view });
const cycle = { turn: 1, toJSON() { return { ...this }; } };
cycle.self = cycle;

for (const [name, state, path] of [
  ['a hidden property', showing({ turn: 1 }, { turn: 1, cards: [] }), 'value.cards'],
  ['a property that a parent hides', showing({ seats: [{}] }, { seats: [{ hand: 0 }] }), 'value.seats.0.hand'],
  ['a property within a map', new Map([['ann', showing(null, { hand: 1 })]]), 'value.0.hand'],
  ['no loss in a cycle', cycle],
  ['no loss in dates and binary data', [new Date(0), Buffer.of(1), null]],
  ['no loss in what is never saved', showing({}, { stream: process.stdout, nothing: undefined })],
  ['no loss in a converted map', showing({ seats: { ann: 1 } }, { seats: new Map([['ann', 1]]) })],
]) {
  it(`finds ${name}`, () => assert.equal(findLostProperty(state, new Copier(Infinity).copy(state)), path));
}
