// The checker's verdicts as text. The test runner never repeats a suite that has printed a line that starts with `violation:`.
import { excusesOfAffinity, excusesOfRules } from '../checker/excuses.mjs';

const examplesMax = 4;

export function linesOf(plan, { violations, excuses }) {
  return [
    ...Object.entries(violations).flatMap(([rule, found]) =>
      [`violation: ${plan}: ${found.length} ${rule}`, ...found.slice(0, examplesMax).map((sentence) => `    ${sentence}`)]),
    `  excused: ${Object.entries(excuses).map(([name, count]) => `${count} ${name}`).join(', ') || 'nothing'}`,
  ];
}

/** Adds up the excuses in the output of several plans. It also lists those that never applied. */
export function totalsOf(reports, hasAffinity) {
  const counts = reports.flatMap((report) => [...(/^ {2}excused: .*/m.exec(report)?.[0] ?? '').matchAll(/(\d+) ([\w.]+)/g)]);
  const totalOf = (key) => counts.filter(([, , name]) => name === key).reduce((sum, [, count]) => sum + Number(count), 0);
  return ['excused in total:', ...Object.entries(hasAffinity ? excusesOfAffinity : excusesOfRules)
    .map(([rule, names]) => `  ${rule}: ${names.map((name) => `${totalOf(`${rule}.${name}`)} ${name}`).join(', ')}`)];
}
