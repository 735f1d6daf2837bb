// A line chart over time in an SVG element. style.css has the colours.

export const secondsShown = 60;

/** The smallest of 1, 2, 5, 10, 20... that is at least `value`. @param {number} value */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 5].find((factor) => factor * power >= value) ?? 10);
}

/**
 * @param {Element} svg
 * @param {string} label names the vertical axis
 * @param {{second: number, values: number[]}[]} points each with the values of two lines; NaN leaves a gap
 */
export function plot(svg, label, points) {
  const { width, height } = svg.getBoundingClientRect();
  const [left, right, top, bottom] = [68, width - 14, 10, height - 44];
  const latest = points.at(-1)?.second ?? 0;
  const first = Math.max(0, latest - secondsShown);
  const last = latest > secondsShown ? latest : Math.max(10, Math.ceil(latest / 10) * 10);
  const highest = Math.max(4, ...points.flatMap(({ values }) => values).filter(Number.isFinite));
  const step = roundUp(highest / 5);
  const ceiling = Math.ceil(highest / step) * step;
  const x = (/** @type {number} */ second) => left + (right - left) * (second - first) / (last - first);
  const y = (/** @type {number} */ value) => bottom - (bottom - top) * value / ceiling;

  /** @param {string} tag @param {Record<string, string | number>} attributes */
  const add = (tag, attributes, text = '') => {
    const node = svg.appendChild(document.createElementNS('http://www.w3.org/2000/svg', tag));
    for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, String(value));
    node.textContent = text;
  };
  svg.replaceChildren();
  for (let value = 0; value <= ceiling; value += step) {
    add('line', { x1: left, x2: right, y1: y(value), y2: y(value) });
    add('text', { x: left - 8, y: y(value) + 4, class: 'end' }, String(value));
  }
  const tick = roundUp((last - first) / 7);
  for (let second = Math.ceil(first / tick) * tick; second <= last; second += tick) {
    add('text', { x: x(second), y: bottom + 18 }, String(second));
  }
  add('text', { x: (left + right) / 2, y: height - 6 }, 'seconds since the start');
  add('text', { transform: `translate(12 ${(top + bottom) / 2}) rotate(-90)` }, label);
  for (const [line, name] of ['first', 'second'].entries()) {
    const pieces = points.map(({ second, values }, i) => {
      if (Number.isNaN(values[line])) return '';
      return `${Number.isFinite(points[i - 1]?.values[line]) ? 'L' : 'M'}${x(second)} ${y(values[line])}h0`;
    });
    add('path', { class: name, d: pieces.join('') });
  }
}
