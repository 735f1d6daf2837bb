// Turns runs into a Markdown table.
import { median } from '../../median.mjs';
import { threeDigits } from '../tables.mjs';

/** A cell with a failed run has no values, so that no ratio rests on it. */
export function cellOf(server, runs, figure) {
  if (server.obstacle) return { text: 'not run' };
  if (runs.length === 0) return { text: '-' };
  if (runs.some((run) => run.flaw)) return { text: '**failed**' };
  const values = runs.map((run) => run.figures[figure]);
  const value = median(values);
  const range = values.length > 1 ? ` (${threeDigits(Math.min(...values))}–${threeDigits(Math.max(...values))})` : '';
  return { values, text: threeDigits(value) + range + (runs.some((run) => run.result.generator.is_bottleneck) ? ' †' : '') };
}

/** The median of the repetitions' ratios. The machine's speed varies less within a repetition than between two of them. */
export function ratioOf(ours, other) {
  const ratio = ours?.values && other?.values && median(ours.values.map((value, i) => value / other.values[i]));
  return ratio > 0 && ratio < Infinity ? ratio : undefined;
}

function ratioText(ratio) {
  if (ratio === undefined) return '-';
  if (ratio > 1) return `**${ratio.toFixed(2)}, behind**`;
  return ratio > 0.5 ? ratio.toFixed(2) : `1/${threeDigits(1 / ratio)}`;
}

function targetText(target, ratio) {
  if (!target) return '';
  const text = target === 1 ? 'at most 1' : `1/${target}`;
  if (ratio === undefined) return text;
  return ratio * target <= 1 ? `${text}: met` : `${text}: **missed**`;
}

export function markdownOf(rows, servers, runs) {
  const others = servers.filter(({ key }) => key !== 'gossamer');
  const head = ['Workload', 'Figure', ...servers.map(({ name }) => name), ...others.map(({ name }) => `gossamer / ${name}`),
    'Target against ws'];
  const body = rows.flatMap((row) => Object.entries(row.figures).map(([figure, title], i) => {
    const runsOf = (server) => runs.filter((run) => run.row === row.key && run.server === server.key);
    const cells = Object.fromEntries(servers.map((server) => [server.key, cellOf(server, runsOf(server), figure)]));
    return [
      i === 0 ? row.label : '', title, ...Object.values(cells).map(({ text }) => text),
      ...others.map(({ key }) => ratioText(ratioOf(cells.gossamer, cells[key]))),
      targetText(row.targets[figure], ratioOf(cells.gossamer, cells.ws)),
    ];
  }));
  const table = [head, head.map((_, i) => (i < 2 ? '---' : '---:')), ...body].map((line) => `| ${line.join(' | ')} |`).join('\n');
  return [
    table,
    table.includes('†') && '† The generator was the bottleneck in at least one run.',
    runs.filter((run) => run.flaw).map((run) => `- ${run.row} on ${run.server} failed: ${run.flaw.split('\n')[0]}`).join('\n'),
  ].filter(Boolean).join('\n\n');
}
