// Faults for the made-up histories of data with copies. Each is a function that changes a history.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { violationsOf } from '../checker/checker.mjs';

export const fourBoots = () =>
  ['n0', 'n1', 'n2', 'n3'].map((host) => ({ id: `${host}.1`, host, isSeed: host < 'n2', startedAt: 0, readyAt: 100 }));

export const all = (...changes) => (history) => changes.forEach((change) => change(history));
export const fault = (kind) => (history) =>
  history.faults.push({ kind, side: ['n2'], others: ['n0', 'n1', 'n3'], from: 5000, to: 20_000 });
export const [cut, pause, tangle] = [fault('cut'), fault('pause'), all(fault('cut'), fault('one_way'))];
export const ends = (index, endingAt, killed) => (history) =>
  Object.assign(history.boots[index], { endingAt, endedAt: endingAt + 100, killed });
export const [stop, crash, nextCrash] = [ends(0, 13_000, false), ends(0, 13_000, true), ends(3, 15_000, true)];
export const grows = (history) => Object.assign(history.boots[3], { startedAt: 6000, readyAt: 7000 });

/** A case is a list of changes to `flawless()`. `refused` groups its cases by the only rule that must object. */
export function declareCases(flawless, accepted, refused) {
  function brokenRules(steps) {
    const history = flawless();
    all(...steps)(history);
    return Object.keys(violationsOf(history));
  }
  for (const [name, steps] of Object.entries(accepted)) it(`accepts ${name}`, () => assert.deepEqual(brokenRules(steps), []));
  for (const [rule, cases] of Object.entries(refused)) {
    for (const [name, steps] of Object.entries(cases)) it(`finds ${name}`, () => assert.deepEqual(brokenRules(steps), [rule]));
  }
}
