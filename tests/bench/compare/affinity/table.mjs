// Turns runs into a Markdown table.
import { median } from '../../median.mjs';
import { cellOf, ratioOf } from '../express/table.mjs';
import { sum } from '../express/trial.mjs';

const head = ['Workload', 'Variant', 'CPU time, us', 'A second', 'Ratio', 'Target', 'Sockets', 'Generator busy'];
const paths = { forwarded: 'forwarded', moved: 'moved', keys: 'with a new key' };
const percent = (share) => `${Math.round(100 * share)} %`;

function targetText(figure, target, ratio) {
  if (!target) return '';
  const [text, is_met] = figure === 'cost' ? [`at most ${target}`, ratio <= target] : [`at least ${target}`, ratio >= target];
  return ratio ? `${text}: ${is_met ? 'met' : '**missed**'}` : text;
}

function evidenceOf(runs) {
  if (runs.some((run) => run.flaw)) return ['', ''];
  const shares = Object.entries(paths).flatMap(([name, text]) => {
    const share = sum(runs.map((run) => run.counts[name])) / sum(runs.map((run) => run.sockets));
    return share > 0 ? [`${percent(share)} ${text}`] : [];
  });
  return [shares.join(', '), percent(median(runs.map((run) => run.result.generator.busy)))];
}

function linesOf(row, runs) {
  const runsOf = (variant) => runs.filter((run) => run.row === row.key && run.variant === variant.name);
  const cell = (variant, figure) => cellOf(variant, runsOf(variant), figure);
  return row.variants.map((variant, i) => {
    const ratio = ratioOf(cell(variant, row.figure), cell(row.variants[0], row.figure));
    return [
      i === 0 ? row.label : '', variant.name, cell(variant, 'cost').text, cell(variant, 'rate').text,
      i > 0 && ratio ? ratio.toFixed(2) : '', targetText(row.figure, variant.target, ratio), ...evidenceOf(runsOf(variant)),
    ];
  });
}

export function markdownOf(rows, runs) {
  const table = [head, head.map((_, i) => (i < 2 ? '---' : '---:')), ...rows.flatMap((row) => linesOf(row, runs))]
    .map((line) => `| ${line.join(' | ')} |`).join('\n');
  return [
    table,
    table.includes('†') && '† The generator was the bottleneck in at least one run.',
    runs.filter((run) => run.flaw).map((run) => `- ${run.row}, ${run.variant} failed: ${run.flaw.split('\n')[0]}`).join('\n'),
  ].filter(Boolean).join('\n\n');
}
