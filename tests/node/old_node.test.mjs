// What the package says on a Node.js that is too old, and under a `gossamer run` that is.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { it } from 'node:test';
import { isAlive, patience_ms } from '../lib/launcher.mjs';
import { fromRoot, makeProject } from './project.mjs';
import { Site, ask, source } from './run/lib.mjs';

const packageFolder = fromRoot('gateway/npm_package');

/** Returns a real Node.js of this major version and the line that it should get, or else the reason to `skip`. */
function oldNode(major) {
  const { status, stdout, stderr } = spawnSync(fromRoot('tests/node/find-node.sh'), [String(major)], { encoding: 'utf8' });
  if (status === 77) return { skip: stderr.trim() };
  assert.equal(status, 0, stderr);
  const file = fs.realpathSync(stdout.trim());
  const version = spawnSync(file, ['-p', 'process.versions.node'], { encoding: 'utf8' }).stdout.trim();
  return { file, line: `socket.io-gossamer needs Node.js 26 or later, but ${file} is ${version}` };
}

// Node.js 12 cannot parse the package's other files, and 24 is the last release with long-term support that is refused.
const oldNodes = { 12: oldNode(12), 24: oldNode(24) };

for (const [major, { file, line, skip }] of Object.entries(oldNodes)) {
  const cwd = makeProject({ 'app.mjs': 'import "socket.io-gossamer"; console.log("started");' });
  const run = (args) => spawnSync(file, args, { cwd, encoding: 'utf8', timeout: patience_ms });

  for (const [entry, args] of [
    ['the preload', ['-r', 'socket.io-gossamer/register', '-p', '"started"']],
    ['the command', [`${packageFolder}/cli.cjs`, 'run', 'app.mjs']],
  ]) {
    it(`${entry} prints only one line on Node.js ${major}`, { skip }, () => {
      const { status, stdout, stderr } = run(args);
      assert.deepEqual([status, stdout, stderr], [1, '', `${line}\n`]);
    });
  }

  for (const [entry, args] of [['require', ['-p', 'require("socket.io-gossamer")']], ['import', ['app.mjs']]]) {
    it(`${entry} throws that line with a code and without a stack on Node.js ${major}`, { skip }, () => {
      const { status, stdout, stderr } = run(args);
      assert.deepEqual([status, stdout], [1, '']);
      assert.ok(stderr.includes(`[Error: ${line}]`) && stderr.includes('unsupported_release'), stderr);
      assert.doesNotMatch(stderr, /^\s+at /m);
    });
  }
}

/** Starts a primary that runs `change` before each worker of a reload, as if it had kept its own release and its Node.js. */
async function failsToReload(t, change, line) {
  const site = new Site(t, { 'primary.cjs': `const cluster = require('node:cluster');
    const { fork } = cluster;
    let count = 0;
    cluster.fork = (env) => {
      if (++count > 2) { ${change} }
      return fork(env);
    };` });
  site.env.NODE_OPTIONS = '-r ./primary.cjs';
  await site.run();
  const socket = await site.connect();
  site.write(source(2));
  const outcome = await site.reload();
  assert.match(outcome, /^1 .*the old workers stay\n/);
  assert.ok(outcome.includes(`\n${line}\n`), outcome);
  assert.deepEqual([await ask(socket, 'version'), socket.closedAt, site.workers.every(isAlive)], [1, [], true]);
}

it('a reload fails with that line if the primary starts its workers on an old Node.js', { skip: oldNodes[24].skip }, (t) =>
  failsToReload(t, `process.execPath = ${JSON.stringify(oldNodes[24].file)};`, oldNodes[24].line));

it('a reload fails if the primary is older than release 0.8, and so gives no slots', (t) =>
  failsToReload(t, 'delete env.GOSSAMER_WORKER_SLOT;',
    'socket.io-gossamer: this `gossamer run` is older than release 0.8, and a reload does not replace it. Restart it'));
