// The codes of the package's warnings and errors, and the event `warning`.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';

const fileAt = (name) => fileURLToPath(new URL(name, import.meta.url));
const packageFolder = fileAt('../../gateway/npm_package');

/** Runs a script in which `warn()` causes a warning, and `listen()` prints the codes of warnings to stdout. */
function run(script) {
  const source = `const io = new (require('socket.io').Server)();
    const handle = require(process.argv[1]).attach(io);
    const warn = () => handle.setUser({ nsp: {} }, {});
    const listen = () => handle.on('warning', ({ code }) => console.log(code)); ${script}`;
  return spawnSync(process.execPath, ['-e', source, packageFolder], { cwd: fileAt('.'), encoding: 'utf8', timeout: 60_000 });
}

const moments = {
  'once': 'warn(); warn();',
  'directly before process.exit()': 'warn(); process.exit();',
  'in a listener of exit': 'process.on("exit", warn);',
  'in the first listener of exit': 'process.prependListener("exit", warn);',
};
for (const [moment, script] of Object.entries(moments)) {
  it(`prints a warning, or emits it instead, ${moment}`, () => {
    assert.equal(run(script).stderr, 'socket.io-gossamer: setUser() ignores a user that is neither a string nor a number\n');
    const { stdout, stderr } = run(`listen(); ${script}`);
    assert.deepEqual([stdout, stderr], ['invalid_user\n', '']);
  });
}

it('gives a listener the earlier warnings of its tick', () => {
  assert.equal(run('warn(); listen();').stdout, 'invalid_user\n');
});

it('prints again when the listener is removed', () => {
  assert.match(run('listen().removeAllListeners(); warn();').stderr, /setUser\(\) ignores/);
});

it('warns of a rule outside the option affinity', () => {
  assert.match(run('require(process.argv[1]).attach(io, { event() {} });').stderr, /attach\(\) ignores event\./);
});

it('rejects with a code', () => {
  const calls = 'for (const call of [handle.claim({}), handle.synced()]) call.catch(({ code }) => console.log(code));';
  assert.equal(run(calls).stdout, 'invalid_argument\nnot_listening\n');
});

const sourcesIn = (folder) => fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
  const file = `${folder}/${entry.name}`;
  if (entry.isDirectory()) return file.startsWith(`${packageFolder}/lib`) ? sourcesIn(file) : [];
  return file.endsWith('.cjs') ? [fs.readFileSync(file, 'utf8')] : [];
});
const matchesIn = (text, pattern) => [...new Set([...text.matchAll(pattern)].map((match) => match[1]))].sort();

it('lists exactly the codes of the source in the manual', () => {
  const source = sourcesIn(packageFolder).join('\n');
  const manual = fs.readFileSync(fileAt('../../docs/reference/warnings.md'), 'utf8');
  const section = manual.split('## Codes of warnings and errors')[1].split('\n## ')[0];
  const codes =
    matchesIn(source, /'(?<=(?:\b(?:warn|warnOnce|limitWarnings|withCode|refuseSetting)\(|refusalCodes = .*)')([a-z_]+)'/g);
  assert.deepEqual(matchesIn(section, /^\| `(\w+)` \|/gm), codes);
  assert.deepEqual(matchesIn(source, /(throw new \w*Error\(.socket\.io-gossamer.*)/g), []);
});
