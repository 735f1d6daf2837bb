// Each way in which `gossamer run` ends leaves no process behind.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { isAlive, until } from '../../lib/launcher.mjs';
import { childrenOf } from '../project.mjs';
import { Site, allEnded, ask, descendantsOf, exitCodeOf, rules, source } from './lib.mjs';

const everyProcess = (pid) => [pid, ...descendantsOf(pid)];

for (const [name, signal, targetsOf] of [
  ['the primary', 'SIGTERM', (pid) => [pid]], ['the group', 'SIGINT', (pid) => [-pid]], ['the unit', 'SIGTERM', everyProcess],
]) {
  it(`${signal} to ${name} reaches each worker once`, async (t) => {
    const text = source(1, `process.on('message', () => console.log('a message'));
      process.once('${signal}', () => setTimeout(() => io.close(() => console.log('closed')), 500));`);
    const { app } = await new Site(t, { 'app.cjs': text }).run(undefined, { detached: true });
    const pids = descendantsOf(app.pid);
    for (const pid of targetsOf(app.pid)) process.kill(pid, signal);
    assert.equal(await exitCodeOf(app), 0, app.output);
    assert.deepEqual(app.output.match(/^(closed|a message)$/gm), ['closed', 'closed']);
    assert.deepEqual(pids.filter(isAlive), []);
  });
}

for (const signal of ['SIGTERM', 'SIGKILL']) {
  it(`${signal} ends workers that drain, serve and start`, async (t) => {
    const site = await new Site(t, {}, rules).run(['--workers=1', 'app.cjs']);
    await site.connect({ game: 'a' });
    assert.match(await site.reload(), /^0 /);
    site.write('console.log("never listens"); setInterval(() => {}, 1000)');
    const result = site.reload();
    await site.app.says('never listens');
    const pids = everyProcess(site.app.pid);
    site.app.signal(signal);
    assert.match(await result, /^1 .*(is stopping|has ended)/);
    await allEnded(pids);
    assert.match(await site.reload(), /^1 .*no `gossamer run` answers/);
    assert.doesNotMatch(fs.readdirSync(`${site.env.TMPDIR}/gossamer-workers-${process.geteuid()}`).join(), /run-/);
  });
}

it('a closed terminal is no reload', async (t) => {
  const { app } = await new Site(t).run(undefined, { launcher: ['python3', '-c', 'import pty, sys; pty.spawn(sys.argv[1:])'] });
  const pids = descendantsOf(app.pid);
  app.signal('SIGKILL');
  await allEnded(pids);
});

it('as PID 1, it reaps orphans and obeys SIGTERM', async (t) => {
  const site = await new Site(t).run(undefined, { launcher: ['unshare', '-rp', '--kill-child', '--mount-proc'] });
  const [primary] = childrenOf(site.app.pid);
  const socket = await site.connect();
  assert.equal(await ask(socket, 'require("node:child_process").execSync("sleep 0.1 &"); process.ppid'), 1);
  await until(() => childrenOf(primary).length === 2, 'the end of the zombie');
  process.kill(primary, 'SIGTERM');
  assert.equal(await exitCodeOf(site.app), 0);
});
