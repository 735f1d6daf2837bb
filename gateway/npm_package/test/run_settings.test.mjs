// The command lines of `run` and `reload`, and the default number of workers.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hintsFor, parseReload, parseRun } from '../lib/run/arguments.cjs';
import { usableCores } from '../lib/run/cores.cjs';
import { explainCount, workerRange } from '../lib/run/worker_count.cjs';

it('run tells its own flag from those of Node and of the application', () => {
  assert.deepEqual(parseRun('-r a --workers=3 --inspect b.js --workers 4'.split(' ')),
    { workerCount: 3, flags: ['-r', 'a', '--inspect'], script: 'b.js', args: ['--workers', '4'] });
  for (const line of ['', '--workers a.js', '--workers 0 a.js', '--workers 1.5 a.js', '--watch a.js', '-r a.js',
    '--drain 5 a.js', '--stop-first=1 a.js', '-i 4 a.js']) {
    assert.throws(() => parseRun(line.split(' ')), Error, line);
  }
});

it('run names the settings that it does not obey', () => {
  const hintsOf = (line) => hintsFor(parseRun(line.split(' '))).join();
  assert.match(hintsOf('a.js --wait-ready --workers=2'), /^--wait-ready stands behind .*,--workers stands behind/);
  for (const line of ['a.js', '--workers 4 a.js --workers 2']) assert.equal(hintsOf(line), '');
  assert.match(explainCount({}, 1, { WEB_CONCURRENCY: '4' }), /WEB_CONCURRENCY is ignored.* --workers/);
  for (const WEB_CONCURRENCY of ['1', '']) assert.doesNotMatch(explainCount({}, 1, { WEB_CONCURRENCY }), /WEB_CONCURRENCY/);
});

it('run starts one worker unless a flag or a variable asks for more', () => {
  const cluster = { GOSSAMER_CLUSTER_LISTEN: '127.0.0.1:7946' };
  for (const [line, environment, min, max] of [
    ['a.js', {}, 1, 8], ['a.js', { GOSSAMER_AFFINITY: ' ', WEB_CONCURRENCY: '4' }, 1, 8], ['--workers auto a.js', {}, 8, 8],
    ['a.js', cluster, 8, 8], ['a.js', { GOSSAMER_AFFINITY: 'query:game' }, 8, 8], ['--workers=1 a.js', cluster, 1, 1],
  ]) assert.deepEqual(workerRange(parseRun(line.split(' ')), 8, environment), { min, max }, line);
});

it('reload needs a unit for each duration but 0', () => {
  assert.deepEqual(['0', '5ms', '1.5s', '2m', '1h'].map((text) => parseReload(['--drain', text]).drainMs),
    [0, 5, 1500, 120_000, 3_600_000]);
  for (const line of ['--drain', '--drain 5', '--drain=-1s', '--drain 597h', '--forc', 'a b', '--batch 0', '--workers 0']) {
    assert.throws(() => parseReload(line.split(' ')), Error, line);
  }
});

it('the lowest quota limits the cores', () => {
  const v2 = { '/proc/self/cgroup': '0::/a/b\n', '/proc/self/mountinfo': '1 2 0:3 / /cg rw - cgroup2 cgroup2 rw\n' };
  const v1 = { '/proc/self/cgroup': '3:cpuset:/\n2:cpu,cpuacct:/docker/a\n', '/cg/cpu.cfs_period_us': '100000\n',
    '/proc/self/mountinfo': '1 2 0:3 /docker/a /cg rw - cgroup cgroup rw,cpu,cpuacct\n' };
  for (const [files, count] of [
    [{}, 8],
    [{ ...v2, '/cg/a/b/cpu.max': 'max 100000\n', '/cg/a/cpu.max': '150000 100000\n' }, 2],
    [{ ...v2, '/proc/self/cgroup': '0::/\n', '/cg/cpu.max': '10000 100000\n' }, 1],
    [{ ...v2, '/cg/cpu.max': '1600000 100000\n' }, 8],
    [{ ...v1, '/cg/cpu.cfs_quota_us': '300000\n' }, 3],
    [{ ...v1, '/cg/cpu.cfs_quota_us': '-1\n' }, 8],
  ]) assert.equal(usableCores((file) => files[file] ?? '', 8), count);
});
