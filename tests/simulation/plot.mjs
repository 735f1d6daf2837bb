// Draws tables side by side as an SVG, with a size and a figure on logarithmic axes.
// It has its own white background, so the page's colours do not matter.

const panel = { width: 460, height: 340, left: 70, right: 30, top: 44, bottom: 54 };
const legend_height = 56;

const round = (number) => Number(number.toFixed(1));
const label = (x, y, words, more = 'text-anchor="middle"') => `<text x="${round(x)}" y="${round(y)}" ${more}>${words}</text>`;
const gridLine = (path) => `<path d="${path}" stroke="#d8dde3"/>`;

function curve({ colour, dash }, points) {
  const corners = points.map(({ x, y }) => `${round(x)},${round(y)}`).join(' ');
  return `<polyline points="${corners}" fill="none" stroke="${colour}" stroke-width="2" stroke-dasharray="${dash}"/>`;
}

function dot({ colour }, { x, y }) {
  return `<circle cx="${round(x)}" cy="${round(y)}" r="3.5" fill="${colour}" stroke="${colour}"/>`;
}

/** Maps the range of `values` to the range from `from` to `to`. */
function logarithmic(values, from, to) {
  const [least, most] = [Math.min(...values), Math.max(...values)];
  return (value) => from + (to - from) * (least === most ? 0.5 : Math.log(value / least) / Math.log(most / least));
}

/** Numbers that begin with 1, 2 or 5, and enclose all `values`. */
function ticksAround(values) {
  const all = Array.from({ length: 14 }, (_, i) => [1, 2, 5].map((digit) => Number(`${digit}e${i - 4}`))).flat();
  const first = all.findLastIndex((tick) => tick <= Math.min(...values));
  return all.slice(Math.max(0, first), all.findIndex((tick) => tick > Math.max(...values)) + 1);
}

function panelOf({ title, unit, series, rows }, column, line, x_name) {
  const [left, right] = [column * panel.width + panel.left, (column + 1) * panel.width - panel.right];
  const [top, bottom] = [line * panel.height + panel.top, (line + 1) * panel.height - panel.bottom];
  const values = rows.flatMap((row) => row.cells.map((cell) => cell.value)).filter((value) => value > 0);
  const ticks = values.length > 0 ? ticksAround(values) : [];
  const xOf = logarithmic(rows.map((row) => row.x), left, right);
  const yOf = logarithmic(ticks, bottom, top);
  return [
    label((left + right) / 2, top - 20, title, 'text-anchor="middle" font-weight="bold" font-size="14"'),
    label((left + right) / 2, bottom + 40, x_name),
    label(-(top + bottom) / 2, left - 56, unit, 'text-anchor="middle" transform="rotate(-90)"'),
    ...ticks.flatMap((tick) => [
      gridLine(`M${left} ${round(yOf(tick))}H${right}`),
      label(left - 8, yOf(tick) + 4, tick.toLocaleString('en-US'), 'text-anchor="end"'),
    ]),
    ...rows.flatMap(({ x }) => [
      gridLine(`M${round(xOf(x))} ${top}V${bottom}`), label(xOf(x), bottom + 20, x.toLocaleString('en-US')),
    ]),
    ...series.flatMap(({ style }, i) => {
      const points = rows.filter(({ cells }) => cells[i].value > 0)
        .map(({ x, cells }) => ({ x: xOf(x), y: yOf(cells[i].value) }));
      return [curve(style, points), ...points.map((point) => dot(style, point))];
    }),
  ];
}

function legendOf(tables, width, y) {
  const { series } = tables[0];
  const step = Math.min(210, width / series.length);
  return [
    ...series.flatMap(({ style, name }, i) => {
      const x = width / 2 + (i - series.length / 2) * step + 20;
      return [curve(style, [{ x, y }, { x: x + 36, y }]), label(x + 44, y + 4, name, '')];
    }),
    label(width / 2, y + 28, 'Lower is better. All axes are logarithmic.'),
  ];
}

/** Each row of a table has its `x`, and a cell for each of the `series`. The legend is that of the first table. */
export function plotOf(tables, { title, x_name, columns = tables.length }) {
  const [width, height] = [columns * panel.width, Math.ceil(tables.length / columns) * panel.height + legend_height];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img"`,
    '  font-family="sans-serif" font-size="12" fill="#1f2328">',
    `<title>${title}</title>`,
    `<rect width="${width}" height="${height}" rx="8" fill="#fff"/>`,
    ...tables.flatMap((table, i) => panelOf(table, i % columns, Math.floor(i / columns), x_name)),
    ...legendOf(tables, width, height - legend_height + 12),
    '</svg>\n',
  ].join('\n');
}
