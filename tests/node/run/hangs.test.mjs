// Workers that hang, with the real limits of time.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isAlive } from '../../lib/launcher.mjs';
import { Site, allEnded, descendantsOf } from './lib.mjs';

describe('a worker that hangs', { concurrency: true }, () => {
  it('is replaced unless it has a debugger', async (t) => {
    const debuggedSite = await new Site(t).run(['--workers=1', '--inspect=127.0.0.1:0', 'app.cjs']);
    const debuggedPid = await debuggedSite.hang();
    const site = await new Site(t).run();
    await site.app.says(new RegExp(`worker ${await site.hang()} has hung for 45 s[^]*listening`));
    assert.ok(isAlive(debuggedPid));
  });

  it('ends after its primary is killed', async (t) => {
    const site = await new Site(t).run();
    await site.hang();
    const pids = descendantsOf(site.app.pid);
    site.app.signal('SIGKILL');
    await allEnded(pids);
  });
});
