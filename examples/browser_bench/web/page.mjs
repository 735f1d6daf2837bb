// The page: opens the iframes, drives them by postMessage, and shows the sum of their figures.
import { counters, empty, formatMs, merge, percentile } from './figures.mjs';
import { plot, secondsShown } from './plot.mjs';

/**
 * @typedef {import('./figures.mjs').Figures} Figures
 * @typedef {import('./clients.mjs').Settings} Settings
 * @typedef {{figures: Figures, done: boolean}} Report
 */

const reportMs = 500;
const webSocketsMax = 255;
const pollingClientsMax = 5; // each holds one of the browser's six HTTP/1.1 connections to a host, and sending needs one more

const element = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const input = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (element(id));

/** @type {Window[]} */
let frames = [];
/** @type {Map<unknown, (report: Report) => void>} the frames that owe a report */
const pendingReports = new Map();
/** @type {{second: number, latency: number[], rate: number[]}[]} */
let points = [];

window.addEventListener('message', ({ origin, source, data }) => {
  if (origin !== location.origin || data?.type !== 'figures') return;
  pendingReports.get(source)?.(data);
  pendingReports.delete(source);
});

/** @param {object} message */
function postToFrames(message) {
  for (const frame of frames) frame.postMessage(message, location.origin);
}

/** @returns {Promise<Report[]>} */
function askFrames() {
  const reports = frames.map((frame) => new Promise((resolve) => { pendingReports.set(frame, resolve); }));
  postToFrames({ type: 'report' });
  return Promise.all(reports);
}

/** @param {number} number @returns {Promise<Window>} */
function openFrame(number) {
  const frame = Object.assign(document.createElement('iframe'), { src: 'frame.html', title: `Frame ${number}` });
  element('tiles').append(frame);
  return new Promise((resolve, reject) => {
    frame.onload = () => {
      if (frame.contentWindow && frame.contentDocument?.querySelector('[data-ready]')) resolve(frame.contentWindow);
      else reject(new Error('A frame did not load. Is serve.mjs still running?'));
    };
  });
}

/** @param {'ready' | 'loading' | 'running' | 'stopping' | 'stopped'} state */
function showState(state) {
  element('state').textContent = state;
  input('settings').disabled = input('start').disabled = state !== 'ready' && state !== 'stopped';
  input('stop').disabled = state !== 'running';
}

function draw() {
  plot(element('latency'), 'milliseconds', points.map(({ second, latency }) => ({ second, values: latency })));
  plot(element('throughput'), 'events per second', points.map(({ second, rate }) => ({ second, values: rate })));
}

/** @param {Figures} total */
function showFigures(total) {
  for (const name of counters) {
    element(name).textContent = String(total[name]);
    element(name).classList.toggle('nonzero', total[name] > 0);
  }
  for (const [name, share] of Object.entries({ p50: 0.5, p99: 0.99, max: 1 })) {
    element(name).textContent = formatMs(percentile(total, share));
  }
  draw();
}

/** @param {Figures} total @param {Settings} settings */
function explain({ connected, failed, closed, received, lost, problem }, { url, transport }) {
  if (failed > 0 && connected === 0) {
    if (url === location.origin) return `Cannot connect through the relay (${problem}). Is the SERVER of serve.mjs running?`;
    const cors = transport === 'polling' ? ` For polling it must allow the origin ${location.origin}; or use the relay.` : '';
    return `Cannot connect to ${url} (${problem}). Is the server running?${cors}`;
  }
  if (failed > 0) {
    const limit = connected + failed > webSocketsMax ? ` Chromium opens at most ${webSocketsMax} WebSockets.` : '';
    return `${failed} of ${connected + failed} clients could not connect (${problem}).${limit}`;
  }
  if (closed > 0) return `${closed} of ${connected} clients lost their connection (${problem}).`;
  return lost > 0 && received === 0 ? 'No echo came back. Does the server emit "echo" to its sender?' : '';
}

/** @param {number} count the number of frames @param {Settings} settings */
async function run(count, settings) {
  let total = empty();
  points = [];
  showFigures(total);
  element('tiles').replaceChildren();
  if (settings.transport === 'polling' && !/^(https|wss):/.test(settings.url) && count * settings.clients > pollingClientsMax) {
    throw new Error(`Polling works with at most ${pollingClientsMax} clients in all: a browser opens six connections to a host.`);
  }
  frames = await Promise.all(Array.from({ length: count }, (_, i) => openFrame(i + 1)));
  postToFrames({ type: 'start', settings });
  showState('running');
  const start = performance.now();
  for (let before = start, done = false; !done;) {
    await new Promise((resolve) => { setTimeout(resolve, reportMs); });
    const reports = await askFrames();
    const now = performance.now();
    const part = merge(...reports.map(({ figures }) => figures));
    total = merge(total, part);
    done = reports.every((report) => report.done);
    const second = (now - start) / 1000;
    points = points.filter((point) => point.second >= second - secondsShown);
    points.push({
      second,
      latency: [percentile(part, 0.5), percentile(part, 0.99)],
      rate: [part.received, part.sent].map((events) => events * 1000 / (now - before)),
    });
    before = now;
    showFigures(total);
    element('error').textContent = explain(total, settings);
  }
}

element('form').addEventListener('submit', async (event) => {
  event.preventDefault();
  const isRelayed = input('transport').value === 'relay';
  element('error').textContent = '';
  showState('loading');
  try {
    await run(input('frames').valueAsNumber, {
      url: isRelayed ? location.origin : input('url').value,
      transport: isRelayed ? 'polling' : input('transport').value,
      clients: input('clients').valueAsNumber,
      rate: input('rate').valueAsNumber,
      timeout: input('timeout').valueAsNumber,
      handshakes: 1, // Chromium delays new WebSockets by seconds while many are pending
    });
  } catch (error) {
    element('error').textContent = /** @type {Error} */ (error).message;
  }
  showState('stopped');
});
element('stop').addEventListener('click', () => {
  showState('stopping');
  postToFrames({ type: 'stop' });
});
element('transport').addEventListener('change', () => { input('url').disabled = input('transport').value === 'relay'; });
window.addEventListener('resize', draw);
showState('ready');
showFigures(empty());
