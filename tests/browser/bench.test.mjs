// examples/browser_bench: its client module, its Node script, and its page in Chromium.
//
// SERVER_BIN is the conformance program. The servers that make mistakes are Node's socket.io.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { createRequire } from 'node:module';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Clients } from '../../examples/browser_bench/web/clients.mjs';
import { addLatency, counters, empty, merge, percentile } from '../../examples/browser_bench/web/figures.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { never_ms, patience_ms, startProgram, startServer, until, within } from '../clients/lib/server.mjs';
import { launch } from './browser.mjs';

const require = createRequire(new URL('../clients/', import.meta.url));
const { Server } = require('socket.io');
const { io } = require('socket.io-client');
const file = (name) => fileURLToPath(new URL(name, import.meta.url));
const example = (name) => file(`../../examples/browser_bench/${name}`);
const env = { NODE_PATH: file('../clients/node_modules') };
const never = never_ms / 1000;

/** Asserts these counters, and that all others are 0. */
function assertCounters(figures, expected) {
  const all = (from) => Object.fromEntries(counters.map((name) => [name, Number(from[name] ?? 0)]));
  assert.deepEqual(all(figures), all(expected));
}

/** Starts a server that calls `answer(socket, numbers)` with all that the client has sent so far. */
async function startMock(t, answer) {
  const listener = http.createServer().listen(0, '127.0.0.1');
  const mock = new Server(listener, { serveClient: false, cors: { origin: '*' } });
  mock.on('connection', (socket) => {
    const numbers = [];
    socket.on('echo', (number) => {
      numbers.push(number);
      answer(socket, numbers);
    });
  });
  t.after(() => { mock.close(); listener.closeAllConnections(); });
  await once(listener, 'listening');
  return `http://127.0.0.1:${listener.address().port}`;
}

/** Of five events, drops the first, doubles the second and swaps the next two. Adds a stray echo, and closes the client. */
function faulty(socket, numbers) {
  if (numbers.length !== 5) return;
  for (const i of [1, 1, 3, 2, 4]) socket.emit('echo', numbers[i]);
  socket.emit('echo', 'no number');
  socket.disconnect();
}
const faults = (n) => ({ connected: n, closed: n, sent: 5 * n, received: 4 * n, lost: n, doubled: n, reordered: n, stray: n });

let server;
before(async () => { server = await startServer('load'); });
after(() => server?.stop());

describe('the module', () => {
  /** Starts clients. `total()` is the sum of their figures so far. */
  function start(t, settings) {
    const clients = new Clients(io, { transport: 'websocket', clients: 1, rate: 100, timeout: never, ...settings });
    t.after(() => clients.stop());
    let sum = empty();
    return { clients, total: () => (sum = merge(sum, clients.take())), done: () => within(patience_ms, clients.done, 'the end') };
  }

  it('merges latencies, with percentiles that are at most 2 % too high', () => {
    const parts = [empty(), empty()];
    for (let i = 1; i <= 1000; i++) addLatency(parts[i <= 900 ? 0 : 1], i / 10);
    const sum = merge(...JSON.parse(JSON.stringify(parts)));
    for (const share of [0.005, 0.5, 0.99, 1]) {
      const ratio = percentile(sum, share) / (share * 100);
      assert.ok(ratio >= 1 && ratio <= 1.02, `${share}: ${ratio}`);
    }
    assert.ok(Number.isNaN(percentile(empty(), 0.5)));
  });

  it('ends a run whose echoes never come', async (t) => {
    const { total, done } = start(t, { url: await startMock(t, () => {}), clients: 2, events: 3, timeout: 0.01 });
    await done();
    assertCounters(total(), { connected: 2, sent: 6, lost: 6 });
  });

  it('counts a loss during the run, and takes it back if the echo comes', async (t) => {
    let release;
    const url = await startMock(t, (socket, numbers) => { release = () => socket.emit('echo', numbers[0]); });
    const { clients, total, done } = start(t, { url, timeout: 0.01 });
    await until(() => release && total().lost > 0, 'a loss');
    release();
    await until(() => total().received === 1, 'the late echo');
    clients.stop();
    await done();
    assert.equal(total().lost, total().sent - 1);
  });

  it('measures from the schedule, so a stalled sender shows', async (t) => {
    // Echoes at once. Only the first emit blocks, and the other events become due meanwhile.
    const handlers = {};
    const socket = {
      connected: true, off() {}, disconnect() {},
      on(name, handler) { handlers[name] = handler; if (name === 'connect') queueMicrotask(handler); },
      emit(name, number) {
        if (number === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
        queueMicrotask(() => handlers[name](number));
      },
    };
    const clients = new Clients(() => socket, { clients: 1, rate: 1000, events: 10, timeout: 1 });
    t.after(() => clients.stop());
    await within(patience_ms, clients.done, 'the end');
    assert.ok(percentile(clients.take(), 0.1) >= 45);
  });
});

describe('the Node script', () => {
  const run = (...args) => new Promise((resolve) => {
    const line = [example('run.mjs'), `--timeout=${never}`, ...args];
    execFile(process.execPath, line, { env: { ...process.env, ...env }, timeout: patience_ms }, (error, stdout, stderr) => {
      const figures = Object.fromEntries(stdout.split('\n').map((row) => row.split(/ +/)));
      resolve({ code: error ? error.code : 0, stderr, figures });
    });
  });

  for (const [transport, n] of [['websocket', 50], ['polling', 5]]) {
    it(`runs ${n} clients over ${transport}`, async () => {
      const options = [`--url=${server.http}`, `--clients=${n}`, `--transport=${transport}`];
      const { code, figures } = await run(...options, '--rate=20', '--seconds=0.2');
      assertCounters(figures, { connected: n, sent: 4 * n, received: 4 * n });
      assert.ok(Number(figures.p50) <= Number(figures.max));
      assert.equal(code, 0);
    });
  }

  it('counts the mistakes of a server', async (t) => {
    const { code, figures } = await run(`--url=${await startMock(t, faulty)}`, '--clients=3', '--rate=50', '--seconds=0.1');
    assertCounters(figures, faults(3));
    assert.equal(code, 1);
  });

  it('names a server that it cannot reach', async () => {
    const url = `http://127.0.0.1:${await freePorts(1)}`;
    const { code, figures, stderr } = await run(`--url=${url}`, '--clients=30');
    assertCounters(figures, { failed: 30 });
    assert.ok(stderr.includes(`${url}: websocket error`), stderr);
    assert.equal(code, 1);
  });

  it('refuses a bad option', async () => {
    const { code, stderr } = await run(`--url=${server.http}`, '--rate=0');
    assert.match(stderr, /--rate needs a number above 0\nusage:/);
    assert.equal(code, 2);
  });
});

describe('the page', () => {
  let pages;
  let browser;
  let page;
  const complaints = [];
  before(async () => {
    pages = await startProgram([process.execPath, example('serve.mjs')], { ...env, PORT: '0', SERVER: server.http });
    browser = await launch();
    page = await browser.newPage();
    page.setDefaultTimeout(patience_ms);
    page.on('pageerror', (error) => complaints.push(error.message));
    await page.goto(pages.url);
  });
  after(async () => {
    await browser?.close();
    await pages?.stop();
    assert.deepEqual(complaints, []);
  });

  // The tests share the page, so they also show that each run starts from zero.
  async function start(fields) {
    await page.evaluate((values) => {
      for (const [id, value] of Object.entries(values)) document.getElementById(id).value = value;
      document.getElementById('start').click();
    }, { url: server.http, transport: 'websocket', frames: 2, clients: 2, rate: 40, timeout: never, ...fields });
  }
  const figures = () => page.$$eval('dd',
    (all) => Object.fromEntries(all.map(({ id, textContent }) => [id, parseFloat(textContent)])));
  const state = (name) => page.waitForFunction((text) => document.getElementById('state').textContent === text, name);
  const stopped = () => state('stopped');

  /** Stops once every client is connected and every frame has an echo. Expects a run without faults. */
  async function finish(connected) {
    await until(async () => (await figures()).connected === connected, 'all clients');
    for (const frame of page.mainFrame().childFrames()) await frame.getByText(/[1-9]\d* echoes/).waitFor();
    await page.$eval('#stop', (button) => button.click());
    await stopped();
    const seen = await figures();
    assertCounters(seen, { connected, sent: seen.sent, received: seen.sent });
    assert.equal(await page.textContent('#error'), '');
    return seen;
  }

  it('adds up and plots the figures of several frames', async () => {
    await start({ frames: 4, clients: 3 });
    for (const line of ['#latency .first', '#latency .second', '#throughput .first', '#throughput .second']) {
      await page.locator(`${line}[d*=L]`).waitFor({ state: 'attached' });
    }
    const { received } = await finish(12);
    const tiles = await Promise.all(page.mainFrame().childFrames().map((frame) => frame.textContent('body')));
    assert.equal(tiles.length, 4);
    assert.equal(tiles.reduce((sum, text) => sum + Number(/(\d+) echoes/.exec(text)[1]), 0), received);
  });

  it('ignores messages from other windows and origins', async () => {
    await start({});
    await state('running');
    await page.evaluate((forged) => new Promise((resolve) => {
      const other = 'http://other.example';
      const send = (to, origin, source, data) => to.dispatchEvent(new MessageEvent('message', { origin, source, data }));
      // These run after the page has asked for a report, and before it has the answer of the second frame.
      window[0].addEventListener('message', () => {
        send(window, other, window[1], { type: 'figures', figures: forged });
        send(window, location.origin, window, { type: 'figures', figures: forged });
        resolve();
      });
      send(window[0], other, window, { type: 'stop' });
      send(window[0], location.origin, window[1], { type: 'stop' });
    }), { ...empty(), stray: 1 });
    await page.mainFrame().childFrames()[0].getByText(/2 clients\s+[1-9]\d+ echoes/).waitFor();
    await finish(4);
  });

  it('polls through the relay with five clients, and refuses six', async () => {
    await start({ transport: 'relay', frames: 1, clients: 5 });
    await finish(5);
    await start({ transport: 'relay', frames: 2, clients: 3 });
    await stopped();
    assert.match(await page.textContent('#error'), /at most 5 clients/);
  });

  it('shows the mistakes of a server', async (t) => {
    await start({ transport: 'polling', url: await startMock(t, faulty) });
    await stopped();
    const seen = await figures();
    // A client sends until it learns that it is closed.
    assertCounters(seen, { ...faults(4), sent: seen.sent, lost: seen.sent - 16 });
    assert.match(await page.textContent('#error'), /4 of 4 clients lost their connection/);
  });

  it('says why it cannot connect', async () => {
    const url = `http://127.0.0.1:${await freePorts(1)}`;
    await start({ url, clients: 1 });
    await stopped();
    assertCounters(await figures(), { failed: 2 });
    assert.equal(await page.textContent('#error'), `Cannot connect to ${url} (websocket error). Is the server running?`);
    await start({ transport: 'polling', clients: 1 });
    await stopped();
    assert.match(await page.textContent('#error'), /must allow the origin/);
  });
});
