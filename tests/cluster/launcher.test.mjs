// Both launchers fail a suite after a crash, even if the suite does not look at its server again. The servers are scripts.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { patience_ms } from '../lib/wait.mjs';

const suites = {
  JavaScript: [process.execPath, '--input-type=module', '-e', `import { Process, until } from '../lib/launcher.mjs';
    const server = new Process(['sh', '-c', process.env.SCRIPT]);
    await until(() => server.exit, 'the exit');
    process.exit(server.exit.code ?? 0);`],
  Python: ['python3', '-B', '-c',
    'import os, program; raise SystemExit(max(0, program.Process(["sh", "-c", os.environ["SCRIPT"]]).end()))'],
};

/** Each case has a script, and the report that it must cause. */
const cases = {
  'a fatal signal': ['ulimit -c 0; kill -SEGV $$', /crash: sh: SIGSEGV/],
  'the report of a sanitizer': ['printf "==1==ERROR: LeakSanitizer: x\\n#0 main\\n" >&2', /crash: .*LeakSanitizer[^]*#0 main/],
  'undefined behaviour': ['echo "a.cpp:1:1: runtime error: overflow" >&2', /crash: .*overflow/],
  'an abort under a supervisor': ['echo "warn node1 has ended (signal 6, Aborted)"', /crash: .*Aborted/],
  'a kill': ['echo "warn node1 has ended (signal 9, Killed)"; kill -KILL $$'],
  'a server that needs the timeout factor and no option': ['test "$GOSSAMER_INTERNAL_TIMEOUT_FACTOR/$GOSSAMER_LANES" = 3/'],
};

for (const [language, [file, ...args]] of Object.entries(suites)) {
  for (const [name, [SCRIPT, report]] of Object.entries(cases)) {
    it(`a suite in ${language} ${report ? 'fails' : 'passes'} with ${name}`, () => {
      const env = { ...process.env, SCRIPT, GOSSAMER_INTERNAL_TIMEOUT_FACTOR: '3', GOSSAMER_LANES: '1' };
      const cwd = new URL('../program', import.meta.url);
      const { status, stderr } = spawnSync(file, args, { cwd, env, encoding: 'utf8', timeout: patience_ms });
      assert.match(stderr, report ?? /^$/);
      assert.equal(status, report ? 1 : 0);
    });
  }
}
