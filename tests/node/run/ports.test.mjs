// A lone worker accepts by itself, and the primary does so again whenever another worker needs connections.
import assert from 'node:assert/strict';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { patience_ms, waitFor } from '../../lib/wait.mjs';
import { Site, acceptorsOf, allEnded, ask, listenerOf, rules, source, workersIn } from './lib.mjs';

/** Starts one worker, which answers each request with its pid. */
async function loneSite(t, { flags = [], env = {}, extra = '' } = {}) {
  const port = await freePorts(1);
  const application = source(1, extra).replace('String(version)', 'String(process.pid)').replace('listen(0', `listen(${port}`);
  const site = await new Site(t, { 'app.cjs': application }, env).run([...flags, '--workers=1', 'app.cjs']);
  await acceptedBy(site, site.workers);
  return Object.assign(site, { application });
}

const acceptedBy = (site, pids) =>
  waitFor(() => String(acceptorsOf(site)) === String(pids), () => `${pids} to accept, in the place of ${acceptorsOf(site)}`);

/** Returns the pid of the worker that answers on a new connection. */
const answerer = ({ url }) => new Promise((resolve, reject) => {
  http.get(url, { agent: false, signal: AbortSignal.timeout(patience_ms) }, (response) => resolve(text(response).then(Number)))
    .on('error', reject);
});

/** Makes one connection after the other during the work, and throws if any of them gets no answer. */
async function whileConnecting(site, work) {
  let isWorking = true;
  const connect = async () => { while (isWorking) assert.ok(await answerer(site)); };
  await Promise.all([connect(), connect(), work().finally(() => { isWorking = false; })]);
}

async function reloadTo(site, count) {
  const result = await site.reload(`--workers=${count}`);
  assert.match(result, /^0 /);
  await allEnded(site.workers);
  site.workers = workersIn(result);
  await acceptedBy(site, count === 1 ? site.workers : [site.app.pid]);
}

describe('a lone worker', { concurrency: 2 }, () => {
  for (const flags of [[], ['--stop-first']]) {
    it(`gives way to several and comes back, and no connection is lost ${flags}`, async (t) => {
      const site = await loneSite(t, { flags });
      await whileConnecting(site, () => reloadTo(site, 2));
      const pids = [];
      while (pids.length < 40) pids.push(await answerer(site));
      for (const worker of site.workers) assert.ok(pids.filter((pid) => pid === worker).length >= 15, String(pids));
      await whileConnecting(site, () => reloadTo(site, 1));
      await whileConnecting(site, () => reloadTo(site, 1));
    });
  }

  it('accepts again after a failed reload', async (t) => {
    const site = await loneSite(t);
    site.write('throw new Error("broken")');
    await whileConnecting(site, async () => {
      assert.match(await site.reload(), /^1 .*the old workers stay/);
      await acceptedBy(site, site.workers);
    });
  });

  it('cannot keep the port from its successor by a hang or a crash', async (t) => {
    const site = await loneSite(t);
    const worker = await site.hang();
    // The primary gives one connection to the old worker, as it does with any worker that hangs.
    const answers = [answerer(site), answerer(site)];
    const reloaded = site.reload();
    const successor = await Promise.any(answers);
    process.kill(worker, 'SIGKILL');
    await allEnded([worker]);
    await whileConnecting(site, async () => {
      assert.deepEqual(workersIn(await reloaded), [successor]);
      await acceptedBy(site, [successor]);
    });
  });

  it('passes its port on to its replacement', async (t) => {
    const site = await loneSite(t);
    const offset = site.app.output.length;
    process.kill(site.workers[0], 'SIGKILL');
    await site.app.says(/listening (\S+)/, offset);
    await acceptedBy(site, [await answerer(site)]);
  });

  it('closes the port with its server, and accepts again when that listens again', async (t) => {
    const site = await loneSite(t, { extra: `const side = require('node:http').createServer((_, response) => response.end('1'));
      const listen = (port) => new Promise((resolve) => side.listen(port, '127.0.0.1', () => resolve(side.address().port)));` });
    const [socket, port] = [await site.connect(), await freePorts(1)];
    const side = { app: site.app, url: `http://127.0.0.1:${port}` };
    for (let round = 0; round < 2; round++) {
      await ask(socket, `listen(${port})`);
      await acceptedBy(side, site.workers);
      assert.equal(await answerer(side), 1);
      await ask(socket, 'void side.close()');
      await waitFor(() => !listenerOf(side), 'the close of the port');
    }
    await acceptedBy(site, site.workers);
  });

  it('lets connections beyond maxConnections wait', async (t) => {
    const port = await freePorts(1);
    await loneSite(t, { extra: `const side = require('node:http')
      .createServer((_, response) => setTimeout(() => response.end('1'), 20)).listen(${port}, '127.0.0.1');
      side.maxConnections = 1;` });
    const answers = Array.from({ length: 6 }, () => answerer({ url: `http://127.0.0.1:${port}` }));
    assert.deepEqual(await Promise.all(answers), [1, 1, 1, 1, 1, 1]);
  });

  it('frees the port if the primary is killed, although it still saves its games', async (t) => {
    const site = await loneSite(t, { env: rules, extra: `require('socket.io-gossamer')
      .attach(io, { affinity: { save: () => new Promise(() => {}), restore() {} } });` });
    await site.connect({ game: 'chess' });
    site.app.signal('SIGKILL');
    await waitFor(() => !listenerOf(site), 'the close of the port');
    await allEnded(site.workers);
  });
});
