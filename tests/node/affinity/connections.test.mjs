// A forwarded request is a connection of the holder's server: the rows of promises.mjs have the same results in one plain
// process, at the holder, and through a front. The other cases have no counterpart in one process.
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import net from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { after, describe, it } from 'node:test';
import tls from 'node:tls';
import { waitFor } from '../../lib/wait.mjs';
import { pem } from '../certificate.mjs';
import { NodeStage, each, fileAt } from '../cluster/lib.mjs';
import { Arena, alone, holds, keyAt, newKey, next, recorded, sharing } from './lib.mjs';
import { promises } from './promises.mjs';

/** Runs in a server's process. It undoes the last row, and makes the argument of this row's functions. */
const install = (scope, prepare, serve, code) => {
  const { server, evaluate } = scope;
  for (const step of scope.row?.undoSteps ?? []) step();
  const row = scope.row = {
    server, state: { notes: [] }, undoSteps: [], json: JSON.stringify({ code }),
    connectionEvent: server.setSecureContext ? 'secureConnection' : 'connection',
    note: (value) => row.state.notes.push(value),
    undo: (step) => row.undoSteps.push(step),
    on: (name, listener) => server.on(name, listener) && row.undo(() => server.off(name, listener)),
    call: (source) => void evaluate(`(_, row) => (${source})?.(row)`, [row]),
  };
  process.removeAllListeners('case').on('case', (req, res) => Object.assign(row, { req, res }).call(serve));
  row.call(prepare);
};

const sourceOf = (action) => String(action).replace(/^\w+\(/, 'function (');
const installAt = (worker, { prepare, serve }, code) => worker.run(install, sourceOf(prepare), sourceOf(serve), code);

/** A raw connection to `entrance`, whose requests `holder` serves. It keeps the last 4,000 characters that it has read. */
class RawClient {
  #text = '';
  #holder;

  constructor(entrance, holder, key, ca) {
    this.#holder = holder;
    this.path = `/new-case?game=${key}`;
    this.socket = (ca ? tls : net).connect({ host: '127.0.0.1', port: entrance.app.port, allowHalfOpen: true, ca });
    this.socket.on('error', () => {}).on('data', (data) => { this.#text = (this.#text + data.toString('latin1')).slice(-4000); });
  }

  write(data) {
    this.socket.write(data);
    return this;
  }

  send(method, lines = [], body = '') {
    return this.write([`${method} ${this.path} HTTP/1.1`, 'Host: site', ...lines, '', body].join('\r\n'));
  }

  reads(pattern) { return waitFor(() => pattern.test(this.#text), () => `${pattern} in ${JSON.stringify(this.#text)}`); }

  async closed() {
    await waitFor(() => !this.socket.readable, () => `the end after ${JSON.stringify(this.#text)}`);
    return this.#text;
  }

  atServer(action) { return this.#holder.run(({ row }, source) => row.call(source), sourceOf(action)); }

  read(name) { return this.#holder.run(({ row }, name) => row.state[name], name); }

  async noted(...expected) {
    let notes;
    await waitFor(async () => (notes = await this.read('notes')).length >= expected.length, () => `${expected} in ${notes}`);
    assert.deepEqual(notes, expected);
  }
}

const startWorkers = async (stage, settings) =>
  (await Arena.start(stage, { ...settings, hasHosts: true, options: { destroyUpgrade: false } })).workers;
/** Each place starts its processes. The first is the holder, and the last takes the connections. */
const places = {
  'in one plain process': async (stage, settings) => {
    const app = await stage.launchApp({ ...settings, isOrdinary: true }, {}, { file: fileAt('../affinity/plain_site.cjs') });
    return [Object.assign(await app.processOf(), { isPlain: true })];
  },
  'at the holder': (stage, settings) => startWorkers(stage, { ...settings, count: 1 }),
  'through a front': (stage, settings) => startWorkers(stage, { ...settings, count: 2 }),
};

async function runRow(row, [holder, entrance = holder], ca) {
  const code = newKey();
  await installAt(holder, row, code);
  if (entrance !== holder) await installAt(entrance, { prepare: row.atEntrance });
  // No idle timer may close a connection in place of the cause that a row expects.
  await each([holder, entrance], (worker) => worker.run(({ server }) => { server.keepAliveTimeout = 600_000; }));
  const client = new RawClient(entrance, holder, holder.isPlain ? newKey() : await keyAt(holder), ca);
  await row.client(client).finally(() => client.socket.destroy());
  if (row.makesKey && !holder.isPlain) assert.ok(await holds(holder, code));
}

for (const [protocol, settings] of Object.entries({ HTTP: {}, ...process.env.ALL_LAYOUTS === '1' && { HTTPS: { pem } } })) {
  for (const [place, start] of Object.entries(places)) {
    describe(`a connection of ${protocol} ${place}`, () => {
      const stage = new NodeStage();
      let started;
      after(() => stage.end());
      for (const [name, row] of Object.entries(promises)) {
        it(name, () => stage.explaining(async () => {
          const workers = await (started ??= start(stage, settings));
          if (row.closesServer) started = undefined;
          await runRow(row, workers, settings.pem);
        }));
      }
    });
  }
}

describe('responses with a key, and other ports', () => {
  const shared = sharing({ count: 2, pem, http2: true });
  const serve = ({ res, json }) => {
    res.setHeader('ETag', 'a');
    res.end(json);
    res.statusCode = 404;
    if (!res.headersSent || !res.writableEnded) res.destroy();
  };

  it('a refusal replaces the response, in HTTP/1.1 and HTTP/2', shared(async (arena, maker, other) => {
    const session = http2.connect(`https://127.0.0.1:${maker.port}`, { ca: pem });
    arena.stage.after(() => session.destroy());
    async function byHttp2() {
      const stream = session.request({ ':path': '/new-case' });
      const headers = await next(stream, 'response');
      return { status: headers[':status'], headers, body: await textOf(stream) };
    }
    for (const ask of [() => arena.request(maker, '/new-case'), byHttp2]) {
      const [freeKey, usedKey] = [newKey(), newKey()];
      await installAt(other, { serve }, usedKey);
      assert.equal((await arena.request(other, '/new-case')).status, 200);
      const outcomes = [[freeKey, 200, 'a', `{"code":"${freeKey}"}`], [usedKey, 503, undefined, 'the key is unavailable']];
      for (const [code, ...expected] of outcomes) {
        await installAt(maker, { serve }, code);
        const { status, headers, body } = await ask();
        assert.deepEqual([status, headers.etag, String(body), Number(headers['x-pid'])], [...expected, maker.pid]);
      }
    }
  }));

  it('a key on another port causes a warning', shared(async (arena, ...workers) => {
    await each([[workers[0], '/?game=a'], [workers[1], '/new']], async ([worker, path]) => {
      const port = await worker.run(({ gossamer, record }, pem) => new Promise((resolve) => {
        gossamer.on('warning', ({ code, message }) => record('warning', code, message));
        const server = process.mainModule.require('node:https').createServer({ key: pem, cert: pem }, (_, response) =>
          response.end('{"code":"b"}'));
        server.listen({ host: '127.0.0.1', port: 0, exclusive: true }, () => resolve(server.address().port));
      }), pem);
      await arena.request({ port }, '/health');
      assert.deepEqual(await recorded(worker, 'warning', 'rules_bypassed', 0), []);
      await arena.request({ port }, path);
      assert.match((await recorded(worker, 'warning', 'rules_bypassed')).join(), new RegExp(`^a request to port ${port} `));
    });
  }));
});

it("a front's io.close() ends the streams that it passes on, and waits for a download", alone({ count: 2, hasHosts: true },
  async (arena, front, holder) => {
    await installAt(holder, {
      prepare: ({ on }) => on('upgrade', (_, socket) => socket.write('HTTP/1.1 101 OK\r\n\r\nfirst')),
      serve({ req, res, state }) {
        if (req.headers['x-download']) state.download = res.setHeader('Content-Length', 9);
        res.write('first');
      },
    });
    const key = await keyAt(holder);
    const clients = [['X-Download: 1', 'Connection: close'], [], ['Connection: Upgrade', 'Upgrade: lines']]
      .map((lines) => new RawClient(front, holder, key).send('GET', lines));
    arena.stage.after(() => clients.forEach(({ socket }) => socket.destroy()));
    await each(clients, (client) => client.reads(/first/));
    await front.run(({ io }) => void io.close(() => process.exit(3)));
    const [download, ...streams] = clients;
    await each(streams, (client) => client.closed());
    await download.atServer(({ state }) => state.download.end('last'));
    assert.match(await download.closed(), /firstlast$/);
    assert.equal(await arena.exitOf(front), 3);
  }));
