// `gossamer run` with a full TMPDIR, which is a small tmpfs in a mount namespace of the application.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { childrenOf } from '../project.mjs';
import { Site, allEnded, ask, source } from './lib.mjs';

const asRoot = process.geteuid() === 0 ? [] : ['--user', '--map-root-user'];
const fill = 'mount -t tmpfs -o size=64k,mode=700 none "$TMPDIR" && { head -c 1M /dev/zero > "$TMPDIR/filler" 2>&-; exec "$@"; }';
const launcher = ['unshare', '--mount', ...asRoot, 'sh', '-c', fill, 'sh'];

/** Connects clients until each worker has one, and checks that every worker sees them all. */
async function assertOneGroup(site, workerCount) {
  const sockets = [];
  const pids = new Set();
  while (pids.size < workerCount) {
    assert.ok(sockets.length < 200, 'a worker gets no clients');
    sockets.push(await site.connect());
    pids.add(await ask(sockets.at(-1), 'process.pid'));
  }
  for (const socket of sockets) {
    const ids = await ask(socket, 'io.fetchSockets().then((all) => all.map(({ id }) => id))');
    assert.deepEqual(sockets.filter(({ id }) => !ids.includes(id)).map(({ id }) => id), []);
  }
  for (const socket of sockets) socket.close();
}

for (const workerCount of [1, 2]) {
  it(`on a full disk, ${workerCount} worker(s) start, are replaced and reload as one group`, async (t) => {
    const site = new Site(t, { 'app.cjs': source(1, "server.on('listening', () => console.log('up', process.pid));") });
    await site.run([`--workers=${workerCount}`, 'app.cjs'], { launcher });
    const disk = `/proc/${site.app.pid}/root${site.env.TMPDIR}`;
    assert.throws(() => fs.appendFileSync(`${disk}/filler`, Buffer.alloc(4096)), { code: 'ENOSPC' });
    await assertOneGroup(site, workerCount);

    process.kill(site.workers[0], 'SIGKILL');
    await site.app.waitFor(() => site.app.output.match(/^up \d+/gm).length > workerCount, 'a replacement');
    site.url = site.app.output.match(/(?<=^listening )\S+/gm).at(-1); // The port 0 is chosen anew once no worker has it.
    await assertOneGroup(site, workerCount);

    const oldWorkers = childrenOf(site.app.pid);
    process.kill(site.app.pid, 'SIGHUP');
    await site.app.says('the old workers have ended');
    await allEnded(oldWorkers);
    await assertOneGroup(site, workerCount);
    process.kill(site.app.pid, 'SIGTERM');
    await allEnded([site.app.pid]);
  });
}
