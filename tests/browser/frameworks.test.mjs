// The package gossamer-client in a project of Vite, and the React hook and Vue composable of docs/reference/client.md,
// in Chromium.
//
// GOSSAMER_PROGRAM is the server program.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { transform } from 'esbuild';
import { build } from 'vite';
import { api, sharedScene } from '../backend/lib.mjs';
import { becomes, publish, token } from '../backend/module_lib.mjs';
import { launch } from './browser.mjs';

// Only in React's build for development does StrictMode mount twice.
process.env.NODE_ENV = 'development';

const file = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const installedModule = 'node_modules/gossamer-client/gossamer.mjs';

/** Makes a project that has installed the packed module. Its other packages are links to those of the tests. */
function makeProject(stage) {
  const root = path.join(stage.folder, 'project');
  fs.cpSync(file('tests/browser/frameworks'), root, { recursive: true });
  fs.writeFileSync(`${root}/package.json`, '{}');
  const packed = execFileSync(file('deploy/client/pack.sh'), [`${root}/vendor`], { encoding: 'utf8' }).trim();
  const flags = ['--offline', '--legacy-peer-deps', '--no-audit', '--no-update-notifier', '--cache=cache'];
  execFileSync('npm', ['install', ...flags, packed], { cwd: root });
  const link = (from, name) => fs.symlinkSync(file(`${from}/node_modules/${name}`), `${root}/node_modules/${name}`);
  for (const name of ['react', 'react-dom', 'vue']) link('tests/browser', name);
  link('deploy/client', 'socket.io-client');
  return root;
}

async function openPage(stage, root, framework) {
  const section = fs.readFileSync(file('docs/reference/client.md'), 'utf8').split(`\n### ${framework}\n`)[1];
  fs.writeFileSync(`${root}/guide.mjs`, /^```js\n(.*?)^```/ms.exec(section)[1]);
  const rolldownOptions = { input: `${root}/${framework.toLowerCase()}.mjs`, treeshake: false };
  const { output } = await build({ root, logLevel: 'error', build: { write: false, minify: false, rolldownOptions } });
  const site = await stage.serve((request, response) => {
    if (request.url === '/page.js') response.setHeader('content-type', 'text/javascript').end(output[0].code);
    else response.setHeader('content-type', 'text/html').end('<main></main><script type="module" src="/page.js"></script>');
  });
  const node = await stage.startAlone({ history_rooms: 'doc:*', cors_origins: site });
  const browser = await launch('--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1');
  stage.after(() => browser.close());
  const page = await browser.newPage();
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  await page.goto(`${site}/?${new URLSearchParams({ url: node.url, token: await token() })}`);
  return { node, page, errors };
}

const usesRooms = (framework) => async (stage, root) => {
  const { node, page, errors } = await openPage(stage, root, framework);
  const show = (...panes) => page.evaluate((all) => window.show(all), panes);
  const reads = (...texts) => becomes(async () => [...errors, ...await page.locator('p').allTextContents()], texts);
  await publish(node, 'doc:1', 1, 2, 3);
  await publish(node, 'doc:2', 'other');
  await show({ room: 'doc:1' });
  await reads('1 2 3');
  await show({ room: 'doc:1' }, { room: 'doc:1', last: 2 });
  await reads('1 2 3', '2 3');
  await api(node, 'disconnect', { all: true, reconnect: true });
  await publish(node, 'doc:1', 4);
  await reads('1 2 3 4', '3 4');
  await show({ room: 'doc:1' }, { room: 'team:1' });
  await reads('1 2 3 4', 'forbidden');
  await show({ room: 'doc:1' }, { room: 'doc:2' });
  const [replaces] = await publish(node, 'doc:1', 5);
  await reads('1 2 3 4 5', 'other');
  await api(node, 'emit', { all: true, event: 'message', args: ['five', { room: 'doc:1', position: 'later', replaces }] });
  await api(node, 'forget', { room: 'doc:2' });
  await reads('1 2 3 4 five', '');
  await api(node, 'leave', { all: true, rooms: ['doc:1'] });
  await reads('leave', '');
  await show();
  await becomes(async () => (await api(node, 'sockets', { all: true })).sockets.map(({ rooms }) => rooms), [['user:ada']]);
};

sharedScene('the package gossamer-client', makeProject, {
  async 'its syntax needs no change for the oldest supported browsers'(_, root) {
    const source = fs.readFileSync(`${root}/${installedModule}`, 'utf8');
    const target = ['es2020', 'edge88', 'firefox78', 'chrome87', 'safari14'];
    const codeFor = async (options) => (await transform(source, options)).code;
    // All targets have `?.`. esbuild would rewrite it for a fault of old Chrome in calls with spread arguments.
    // They have destructuring too, which esbuild refuses as a whole for these targets.
    const supported = { 'optional-chain': true, destructuring: true };
    assert.equal(await codeFor({ target, supported }), await codeFor({ target: 'esnext' }));
    assert.notEqual(await codeFor({ target: 'es2019' }), await codeFor({ target: 'esnext' }));
  },

  // Vite adds no polyfills, so the module must compile without the types of anything newer.
  async 'it calls only what the oldest supported browsers have, and its types fit an application'(_, root) {
    fs.copyFileSync(`${root}/${installedModule}`, `${root}/module.mjs`);
    fs.copyFileSync(`${root}/node_modules/gossamer-client/gossamer.d.mts`, `${root}/gossamer.d.mts`);
    const { status, stdout } = spawnSync(file('tests/clients/node_modules/.bin/tsc'), [
      '--noEmit', '--strict', '--checkJs', '--skipLibCheck', '--module', 'preserve', '--target', 'es2020', '--lib', 'es2020',
      'old_browsers.d.ts', 'module.mjs', 'typed.mts',
    ], { cwd: root, encoding: 'utf8' });
    assert.equal(status, 0, stdout);
  },

  "the guide's React hook": usesRooms('React'),
  "the guide's Vue composable": usesRooms('Vue'),
});
