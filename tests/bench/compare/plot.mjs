// Draws tables side by side as an SVG, with the number of clients and the figure on logarithmic axes.
// It has its own white background, so the page's colours do not matter.

const panel = { width: 460, height: 340, left: 70, right: 30, top: 44, bottom: 54 };
const legend_height = 56;
const styles = {
  gossamer: { colour: '#0072b2', dash: 'none' },
  ws: { colour: '#d55e00', dash: '8 4' },
  uws: { colour: '#00805e', dash: '2 3' },
  socketioxide: { colour: '#9c4a8b', dash: '10 3 2 3' },
};

const round = (number) => Number(number.toFixed(1));
const label = (x, y, words, more = 'text-anchor="middle"') => `<text x="${round(x)}" y="${round(y)}" ${more}>${words}</text>`;
const gridLine = (path) => `<path d="${path}" stroke="#d8dde3"/>`;

function curve(key, points) {
  const { colour, dash } = styles[key];
  const corners = points.map(({ x, y }) => `${round(x)},${round(y)}`).join(' ');
  return `<polyline points="${corners}" fill="none" stroke="${colour}" stroke-width="2" stroke-dasharray="${dash}"/>`;
}

function dot(key, { x, y, is_flawed }) {
  const { colour } = styles[key];
  return `<circle cx="${round(x)}" cy="${round(y)}" r="3.5" fill="${is_flawed ? '#fff' : colour}" stroke="${colour}"/>`;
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

function panelOf({ title, unit, servers, rows }, place) {
  const [left, right] = [place * panel.width + panel.left, (place + 1) * panel.width - panel.right];
  const [top, bottom] = [panel.top, panel.height - panel.bottom];
  const values = rows.flatMap((row) => row.cells.map((cell) => cell.value)).filter((value) => value > 0);
  const ticks = values.length > 0 ? ticksAround(values) : [];
  const xOf = logarithmic(rows.map((row) => row.clients), left, right);
  const yOf = logarithmic(ticks, bottom, top);
  return [
    label((left + right) / 2, 24, title, 'text-anchor="middle" font-weight="bold" font-size="14"'),
    label((left + right) / 2, bottom + 40, 'clients'),
    label(-(top + bottom) / 2, left - 56, unit, 'text-anchor="middle" transform="rotate(-90)"'),
    ...ticks.flatMap((tick) => [
      gridLine(`M${left} ${round(yOf(tick))}H${right}`),
      label(left - 8, yOf(tick) + 4, tick.toLocaleString('en-US'), 'text-anchor="end"'),
    ]),
    ...rows.flatMap(({ clients }) => [
      gridLine(`M${round(xOf(clients))} ${top}V${bottom}`), label(xOf(clients), bottom + 20, clients.toLocaleString('en-US')),
    ]),
    ...servers.flatMap(({ key }, i) => {
      const points = rows.filter(({ cells }) => cells[i].value > 0)
        .map(({ clients, cells }) => ({ x: xOf(clients), y: yOf(cells[i].value), is_flawed: Boolean(cells[i].flaw) }));
      return [curve(key, points), ...points.map((point) => dot(key, point))];
    }),
  ];
}

function legendOf(tables, width) {
  const y = panel.height + 12;
  const is_flawed = tables.some(({ rows }) => rows.some(({ cells }) => cells.some((cell) => cell.flaw && cell.value > 0)));
  const { servers } = tables[0];
  return [
    ...servers.flatMap(({ key, name, obstacle }, i) => {
      const x = width / 2 + (i - servers.length / 2) * 210 + 20;
      return [curve(key, [{ x, y }, { x: x + 36, y }]), label(x + 44, y + 4, obstacle ? `${name}: not run` : name, '')];
    }),
    label(width / 2, y + 28, `Lower is better. All axes are logarithmic.${is_flawed ? ' Hollow points had errors.' : ''}`),
  ];
}

export function svgOf(tables) {
  const [width, height] = [tables.length * panel.width, panel.height + legend_height];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img"`,
    '  font-family="sans-serif" font-size="12" fill="#1f2328">',
    '<title>Memory and CPU time by the number of clients</title>',
    `<rect width="${width}" height="${height}" rx="8" fill="#fff"/>`,
    ...tables.flatMap(panelOf),
    ...legendOf(tables, width),
    '</svg>\n',
  ].join('\n');
}
