// How many workers a reload starts, at once and in all, and what operators see of each.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe, it } from 'node:test';
import { freePorts } from '../../clients/lib/ports.mjs';
import { get, temporaryFolder } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';
import { Site, allEnded, ask, exitCodeOf, rules, source, workersIn } from './lib.mjs';

/** Returns the source of an application whose workers each need a connection to a database that has room for `capacity`. */
async function withDatabase(t, capacity) {
  const database = net.createServer((connection) => connection.on('error', () => {}).resume().write('welcome'));
  await once(Object.assign(database, { maxConnections: capacity }).listen(0, '127.0.0.1'), 'listening');
  t.after(() => database.close());
  return (version) => `require('node:net').connect(${database.address().port}, '127.0.0.1')
    .on('close', () => { throw new Error('too many clients'); }).once('data', () => { ${source(version)} });`;
}

describe('reload', { concurrency: 2 }, () => {
  it('--batch stays within a limit that a plain reload passes, and that failure names it', async (t) => {
    const sourceOf = await withDatabase(t, 3);
    const site = await new Site(t, { 'app.cjs': sourceOf(1) }).run();
    const socket = await site.connect();
    site.write(sourceOf(2));
    assert.match(await site.reload(), /^1 .*the old workers stay.* --batch 1[^]*too many clients/);
    assert.match(await site.reload('--batch', '1'), /^0 2 workers serve/);
    await allEnded(site.workers);
    await waitFor(() => socket.connected, 'a reconnect');
    assert.deepEqual([await ask(socket, 'version'), socket.recovered], [2, true]);
  });

  it('--batch starts the stopped workers again if a later batch fails', async (t) => {
    const site = await new Site(t).run();
    site.write(`if (process.env.GOSSAMER_WORKER_SLOT === '1') throw new Error('late'); ${source(2)}`);
    assert.match(await site.reload('--batch', '1'), /^1 .*1 of the old workers have stopped[^]*Error: late/);
    await site.app.waitFor(() => site.app.output.match(/^listening/gm).length === 4, 'the replacement');
    assert.match(await site.reload('--workers', '1'), /^0 /);
  });

  it('--batch is refused with affinity', async (t) => {
    const site = await new Site(t, {}, rules).run(['--workers=1', 'app.cjs']);
    assert.match(await site.reload('--batch', '1'), /^1 .*--batch does not work with affinity/);
  });

  it('--workers changes the number, also for later reloads', async (t) => {
    const site = await new Site(t).run(['app.cjs']);
    for (const [args, count] of [[['--workers', '2'], 2], [[], 2], [['--workers=1'], 1]]) {
      const result = await site.reload(...args);
      assert.equal(workersIn(result).length, count);
      assert.doesNotMatch(result, /for each core/);
    }
  });
});

it("members and the metrics show each worker's own memory and restarts, also while it is blocked", async (t) => {
  const [opsPort, ballastBytes] = [await freePorts(1), 400 << 20];
  const env = { GOSSAMER_HOST_OPS_LISTEN: `127.0.0.1:${opsPort}`, XDG_RUNTIME_DIR: temporaryFolder() };
  const text = source(1, `if (require('node:fs').existsSync('crashed')) globalThis.ballast = Buffer.alloc(${ballastBytes}, 1);`);
  const site = await new Site(t, { 'app.cjs': text }, env).run();
  const outputOf = async (...args) => {
    const command = site.command(['members', ...args]);
    assert.equal(await exitCodeOf(command), 0, command.output);
    return command.output;
  };
  (await site.connect()).emit('run', 'require("node:fs").writeFileSync("crashed", ""), process.exit(1)', () => {});
  const usagesOf = async () => JSON.parse(await outputOf('--json')).members.flatMap(({ worker }) => worker ?? [])
    .map(({ restarts, resident_bytes: bytes }) => `${restarts} ${bytes > ballastBytes}`).sort().join();
  await site.app.waitFor(() => site.app.output.match(/^listening/gm).length === 3, 'the replacement');
  let usages;
  await waitFor(async () => (usages = await usagesOf()) === '0 false,1 true', () => `the replacement's figures, in ${usages}`);
  const valuesOf = async (name) => (await get(opsPort, '/metrics')).body
    .match(new RegExp(`(?<=^gossamer_worker_${name}\\S* ).*`, 'gm')).map(Number).sort((a, b) => a - b);
  await waitFor(async () => (await valuesOf('restarts_total')).join() === '0,1', 'the restarts in the metrics');
  const blockedPid = await site.hang();
  assert.deepEqual((await valuesOf('resident_memory_bytes')).map((bytes) => bytes > ballastBytes), [false, true]);
  assert.match(await outputOf(), /MEMORY +RESTARTS\n(?=[^]* \d+ MiB +0\n)(?=[^]* \d+ MiB +1\n)/);
  process.kill(blockedPid, 'SIGKILL');
});
