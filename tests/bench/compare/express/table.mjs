// Turns runs into a Markdown table.
import { median, pairedRatios } from '../../lib/figures.mjs';
import { markdownTable, medianAndRange, threeDigits, whole, withNotes } from '../../lib/tables.mjs';

export const outcomeText = (run) =>
  run.flaw ?? Object.entries(run.figures).map(([name, value]) => `${name} ${threeDigits(value)}`).join(', ');

/** The median ratio within the repetitions, and the microseconds of both sides. @param {number[]} ours @param {number[]} plain */
export const pairedCell = (ours, plain) =>
  `${median(pairedRatios(ours, plain)).toFixed(2)} (${whole(median(ours))} / ${whole(median(plain))})`;

export const workersTitle = (count) => `${count} worker${count === 1 ? '' : 's'}`;

export const failureNotes = (runs) =>
  runs.filter((run) => run.flaw).map((run) => `- ${run.row}, ${run.server ?? run.variant} failed: ${run.flaw.split('\n')[0]}`);

/** A cell with a failed run has no values, so that no ratio rests on it. */
export function cellOf(server, runs, figure) {
  if (server.obstacle) return { text: 'not run' };
  if (runs.length === 0) return { text: '-' };
  if (runs.some((run) => run.flaw)) return { text: '**failed**' };
  const values = runs.map((run) => run.figures[figure]);
  return { values, text: medianAndRange(values) + (runs.some((run) => run.result.generator.is_bottleneck) ? ' †' : '') };
}

export function ratioOf(ours, other) {
  const ratio = ours?.values && other?.values && median(pairedRatios(ours.values, other.values));
  return ratio > 0 && ratio < Infinity ? ratio : undefined;
}

function ratioText(ratio) {
  if (ratio === undefined) return '-';
  if (ratio > 1) return `**${ratio.toFixed(2)}, behind**`;
  return ratio > 0.5 ? ratio.toFixed(2) : `1/${threeDigits(1 / ratio)}`;
}

const runsOf = (runs, row, server) => runs.filter((run) => run.row === row.key && run.server === server.key);

/** The table of docs/performance.md. A cell has the medians of all figures of its row. */
export function summaryOf(rows, servers, runs) {
  const body = rows.map((row) => {
    const cells = Object.fromEntries(servers.map((server) => (
      [server.key, Object.keys(row.figures).map((figure) => cellOf(server, runsOf(runs, row, server), figure))])));
    const medians = Object.values(cells).map((list) => (
      list.every(({ values }) => values) ? list.map(({ values }) => threeDigits(median(values))).join(' / ') : list[0].text));
    const ratios = Object.keys(row.figures).map((_, i) => ratioOf(cells.gossamer?.[i], cells.ws?.[i]));
    const textOf = (ratio) => (ratio > 1 ? `**${ratio.toFixed(2)}**` : ratio.toPrecision(2));
    return [row.label, ...medians, ratios.every(Boolean) ? ratios.map(textOf).join(' / ') : '-'];
  });
  return markdownTable(['Express application', ...servers.map(({ name }) => name), 'gossamer / ws'], body);
}

export function markdownOf(rows, servers, runs) {
  const others = servers.filter(({ key }) => key !== 'gossamer');
  const head = ['Workload', 'Figure', ...servers.map(({ name }) => name), ...others.map(({ name }) => `gossamer / ${name}`)];
  const body = rows.flatMap((row) => Object.entries(row.figures).map(([figure, title], i) => {
    const cells = Object.fromEntries(servers.map((server) => [server.key, cellOf(server, runsOf(runs, row, server), figure)]));
    return [
      i === 0 ? row.label : '', title, ...Object.values(cells).map(({ text }) => text),
      ...others.map(({ key }) => ratioText(ratioOf(cells.gossamer, cells[key]))),
    ];
  }));
  return withNotes(markdownTable(head, body, 2), failureNotes(runs));
}
