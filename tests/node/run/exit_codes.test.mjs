// A stop that cuts work exits with 3, and no other end does.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import { describe, it } from 'node:test';
import { connected } from '../harness.mjs';
import { isControl, itOnGossamer, makeProject, preload, runNode, urlOf } from '../project.mjs';
import { Site, ask, exitCodeOf, rules } from './lib.mjs';

/** The application has no recovery, so the package has nothing to hand over at a signal. */
const sourceWith = (extra = '') => `
  function respond(request, response) {
    response.writeHead(200, { 'Content-Type': request.url === '/events' ? 'text/event-stream' : 'text/csv' });
    response.write(String(process.pid));
  }
  const server = require('node:http').createServer(respond);
  const io = new (require('socket.io').Server)(server);
  io.on('connection', (socket) => socket.on('run', async (code, ack) => {
    const result = await eval(code);
    ack?.(result);
  }));
  server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));
  ${extra}`;
const closing = (code) => `process.on('SIGTERM', () => io.close(() => process.exit(${code})));`;
const exiting = 'process.on("SIGTERM", () => process.exit(0));';

/** Begins a handler that owes no ack. */
async function beginHandler(app, socket, work = 'new Promise((resolve) => setTimeout(resolve, 1e9))') {
  socket.emit('run', `require('node:fs').writeSync(1, 'begun\\n'), ${work}`);
  await app.says('begun');
}

/** Returns the pid of the process that answers. */
async function openResponse(url, agent) {
  const [response] = await once(http.get(url, { agent }).on('error', () => {}), 'response');
  return Number(await once(response.on('error', () => {}), 'data'));
}

const work = {
  nothing: () => {},
  'a finished handler': (_, socket) => ask(socket, '1'),
  'a handler': beginHandler,
  'a download': async (app) => openResponse(`${await urlOf(app)}/table`),
  'an event stream': async (app) => openResponse(`${await urlOf(app)}/events`),
};

describe('gossamer run', { concurrency: 2 }, () => {
  const start = (t, extra, flags = [], env = {}) =>
    new Site(t, { 'app.cjs': sourceWith(extra) }, env).run([...flags, 'app.cjs'], { detached: true });

  for (const [signal, name, listener, code] of [
    ['SIGTERM', 'a handler', '', 3], ['SIGTERM', 'an event stream', '', 0],
    ['SIGINT', 'a handler', '', 3], ['SIGINT', 'a finished handler', '', 0], ['SIGINT', 'an event stream', '', 0],
    ['SIGTERM', 'a handler', closing(0), 3], ['SIGTERM', 'a handler', closing(143), 3], ['SIGTERM', 'a handler', closing(7), 7],
  ]) {
    itOnGossamer(`exits with ${code} if ${signal} meets ${name} ${listener}`, async (t) => {
      const site = await start(t, listener);
      await work[name](site.app, await site.connect());
      assert.equal((await site.app.end(signal)).code, code, site.app.output);
      assert.equal(site.app.log.match(/it cuts/g)?.length ?? 0, code ? 1 : 0, site.app.log);
    });
  }

  itOnGossamer('exits with 3 if the signal to the group ends a blocked handler', async (t) => {
    const site = await start(t);
    await beginHandler(site.app, await site.connect(), 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)');
    process.kill(-site.app.pid, 'SIGTERM');
    assert.equal(await exitCodeOf(site.app), 3);
  });

  for (const [path, code] of [['/table', 3], ['/events', 0]]) {
    itOnGossamer(`exits with ${code} if it cuts ${path} on HTTP/2`, async (t) => {
      const site = await start(t, `require('node:http2').createServer(respond)
        .listen(0, '127.0.0.1', function () { console.log('second port', this.address().port); });`);
      const session = http2.connect(`http://127.0.0.1:${(await site.app.says(/second port (\d+)/))[1]}`).on('error', () => {});
      t.after(() => session.destroy());
      await once(session.request({ ':path': path }).on('error', () => {}), 'response');
      assert.equal((await site.app.end('SIGINT')).code, code, site.app.output);
    });
  }

  itOnGossamer("a key's holder counts the requests that another worker has forwarded", async (t) => {
    const site = await start(t, '', ['--workers=2'], rules);
    let holder;
    for (let count = 0; count < 4; count++) holder = await openResponse(`${site.url}/table?game=chess`, false);
    process.kill(holder, 'SIGINT');
    await site.app.says(new RegExp(`and 4 HTTP requests[^]*worker ${holder} has ended with code 3`));
  });

  itOnGossamer('a reload exits with 3 if it has waited for a worker that has cut a handler', async (t) => {
    const site = await start(t, '', ['--stop-first']);
    await beginHandler(site.app, await site.connect());
    assert.match(await site.reload('--drain', '1s'), /^3 1 worker serves[^]*have cut work/);
    assert.match(await site.reload(), /^0 /);
    assert.equal((await site.app.end()).code, 0);
  });
});

describe('a process without a primary', { concurrency: 2 }, () => {
  async function start(t, extra, flags = preload) {
    const app = runNode(t, makeProject({ 'app.cjs': sourceWith(extra) }), [...flags, 'app.cjs']);
    return { app, socket: await connected(t, await urlOf(app), { transports: ['websocket'] }) };
  }

  // Plain socket.io cuts the same work, but does not say so.
  for (const [name, listener, code, plainCode = code] of [
    ['a handler', closing(0), 3, 0], ['a handler', closing(7), 7], ['a finished handler', closing(0), 0],
    ['a download', exiting, 3, 0], ['an event stream', exiting, 0], ['nothing', exiting, 0],
  ]) {
    const expectedCode = isControl ? plainCode : code;
    it(`exits with ${expectedCode} if SIGTERM meets ${name} and ${listener}`, async (t) => {
      const { app, socket } = await start(t, listener);
      await work[name](app, socket);
      assert.equal((await app.end()).code, expectedCode, app.output);
    });
  }

  itOnGossamer('exits with 3 if it has listened for the signal before attach', async (t) => {
    const { app, socket } = await start(t, `${closing(0)} require('socket.io-gossamer').attach(io);`, []);
    await beginHandler(app, socket);
    assert.equal((await app.end()).code, 3, app.output);
  });

  it('exits with 0 if its listener lets a handler finish', async (t) => {
    const { app, socket } = await start(t, 'process.on("SIGTERM", () => io.close(() => finish()));');
    await beginHandler(app, socket, 'new Promise((resolve) => { globalThis.finish = resolve; })');
    assert.equal((await app.end()).code, 0, app.output);
  });

  it('exits with 0 if a handler ends the process', async (t) => {
    const { app, socket } = await start(t, exiting);
    socket.emit('run', 'io.close(() => process.exit()), new Promise(() => {})', () => {});
    assert.equal(await exitCodeOf(app), 0, app.output);
  });

  for (const removal of ['off("SIGTERM", ignore)', 'removeAllListeners("SIGTERM")']) {
    it(`ends by its own signal after ${removal}`, async (t) => {
      const { app, socket } = await start(t, 'function ignore() {} process.on("SIGTERM", ignore);');
      socket.emit('run', `process.${removal}.kill(process.pid, 'SIGTERM')`);
      assert.equal((await app.waitFor(() => app.exit, 'the end')).signal, 'SIGTERM');
    });
  }
});
