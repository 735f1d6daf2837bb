// Faults for made-up histories. Each is a function that changes a history.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { judge } from '../checker/checker.mjs';
import { allExcuses } from '../checker/excuses.mjs';

export const fourBoots = () => ['n0', 'n1', 'n2', 'n3']
  .map((slot) => ({ id: `${slot}.1`, slot, host: slot, isSeed: slot < 'n2', startedAt: 0, readyAt: 100 }));

export const all = (...changes) => (history) => changes.forEach((change) => change(history));
export const logs = (boot, text, at) => (history) =>
  history.lines.push(...['backend', 'memory', 'store', 'copied'].map((app) => ({ boot, app, text, at })));
export const nothingLogged = (history) => { history.lines = []; };
export const fault = (kind, side = ['n2'], others = ['n0', 'n1', 'n3'], from = 5000, to = 20_000) => all(
  (history) => history.faults.push({ kind, side, others, from, to }),
  logs(`${others[0]}.1`, `cluster: member ${side[0]} at 10.0.0.2:7946 is down`, Math.min(to, from + 4000)));
/** Moves all faults so far to a time of 100 ms, whose effects end before the first call under load. */
export const longAgo = (history) => {
  for (const one of history.faults) Object.assign(one, { from: 1700, to: 1800 });
  for (const line of history.lines) line.at = 1800;
};
export const [cut, pause, tangle] = [fault('cut'), fault('pause'), all(fault('cut'), fault('one_way'))];
export const ends = (index, endingAt, killed) => (history) =>
  Object.assign(history.boots[index], { endingAt, endedAt: endingAt + 100, killed });
export const [stop, crash, nextCrash] = [ends(0, 13_000, false), ends(0, 13_000, true), ends(3, 15_000, true)];
export const doubleCrash = all(crash, nextCrash,
  logs('n1.1', 'entities doc: shards begin empty', 16_000), logs('n1.1', 'history: 40 shards begin empty', 16_000));
/** n0 is ready again at this time. The second node of `doubleCrash` ends at 15 s. */
export const readyAgain = (readyAt, more) => (history) =>
  history.boots.push({ ...fourBoots()[0], id: 'n0.2', startedAt: 13_500, readyAt, ...more });
export const oneHost = (...indexes) => (history) => indexes.forEach((index) => { history.boots[index].host = 'shared'; });
export const logsLoss = (boot, at) => logs(boot, 'this stop loses the last copies of 87 rooms of the history of /', at);
export const linkBreaks = (from, others = ['n1']) => (history) =>
  history.faults.push({ kind: 'cut', side: ['n2'], others, from, to: 20_000 });
export const brokenLink = linkBreaks(5000);
export const grows = (history) => Object.assign(history.boots[3], { startedAt: 6000, readyAt: 7000 });

/**
 * A case is a list of changes to `flawless()`. `refused` groups its cases by the only rules that must object. Each excuse of
 * these rules must apply to an accepted case, except for the rules that are tested `elsewhere`.
 */
export function declareCases(flawless, accepted, refused, elsewhere = []) {
  function verdictOf(steps) {
    const history = flawless();
    all(...steps)(history);
    return judge(history);
  }
  const assertBroken = (steps, rules) => assert.deepEqual(Object.keys(verdictOf(steps).violations), rules);
  for (const [name, steps] of Object.entries(accepted)) it(`accepts ${name}`, () => assertBroken(steps, []));
  for (const [rules, cases] of Object.entries(refused)) {
    for (const [name, steps] of Object.entries(cases)) it(`finds ${name}`, () => assertBroken(steps, rules.split(' ')));
  }
  it('counts each excuse in some accepted case', () => {
    const counted = Object.values(accepted).flatMap((steps) => Object.keys(verdictOf(steps).excuses));
    const listed = Object.keys(refused).flatMap((rules) => rules.split(' ')).filter((rule) => !elsewhere.includes(rule))
      .flatMap((rule) => (allExcuses[rule] ?? []).map((name) => `${rule}.${name}`));
    assert.deepEqual(listed.filter((name) => !counted.includes(name)), []);
  });
}
