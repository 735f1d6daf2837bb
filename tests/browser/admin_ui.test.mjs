// The Admin UI, as gossamer ships it, in Chromium, on three nodes.
//
// GOSSAMER_PROGRAM is the server program. With SCREENSHOT_DIR set, admin-ui.png is written there.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { api, heard, scene } from '../backend/lib.mjs';
import { patience_ms, until } from '../clients/lib/server.mjs';
import { launch } from './browser.mjs';

const password = 'correct horse';
const shipped = (file) => fileURLToPath(new URL(`../../deploy/client/${file}`, import.meta.url));

/** A page that reaches only loopback. */
async function openPage(stage) {
  const browser = await launch('--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1');
  stage.after(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, locale: 'en-GB' });
  page.setDefaultTimeout(patience_ms);
  return page;
}

const show = (page, view) => page.locator('.v-navigation-drawer a', { hasText: view }).click();
const row = (page, text) => page.locator('tbody tr', { hasText: text });
const status = (parent, text) => parent.getByText(text, { exact: true }).waitFor();

async function logIn(page, url) {
  await page.goto(`${url}/admin`);
  await page.getByLabel('Server URL').fill(url);
  await page.getByLabel('Username').fill('admin');
  await page.getByLabel('Password').fill('wrong horse');
  await page.keyboard.press('Enter');
  await page.getByText('Invalid credentials').waitFor();
  await page.getByLabel('Password').fill(password);
  await page.keyboard.press('Enter');
  await page.waitForFunction(() => globalThis.localStorage.getItem('session_id'));
}

/** The labels of the charts' series that have a bar. */
const chartedSeries = (page) => page.locator('canvas').evaluateAll((all) => all
  .flatMap((canvas) => canvas.parentElement.__vue__.chartData.datasets)
  .filter((series) => series.data.some((point) => point.y > 0))
  .map((series) => series.label));

async function checkFonts(page) {
  await page.waitForFunction(() => ['Roboto', 'Material Design Icons']
    .every((name) => [...document.fonts].some((font) => font.family.includes(name) && font.status === 'loaded')));
  const glyphs = await page.locator('.mdi').evaluateAll((all) => all.map((icon) => getComputedStyle(icon, '::before').content));
  assert.ok(glyphs.length > 0 && !glyphs.includes('none'), `each icon has a glyph: ${glyphs}`);
}

async function changeRoom(page, node, clients) {
  const client = clients.at(-1);
  const receivers = async () => {
    await api(node, 'emit', { to: ['support'], event: 'hello' });
    return (await heard(node, clients)).map((events) => events.length);
  };
  await row(page, client.id).getByText(client.id).click();
  await page.getByLabel('Join a room').fill('support');
  await page.locator('button:has(.mdi-tag-plus-outline)').click();
  await row(page, 'support').waitFor();
  assert.deepEqual(await receivers(), [0, 0, 1]);
  await row(page, 'support').getByRole('button').click();
  await until(() => client.events.some(([name]) => name === 'gossamer:left'), 'the leave');
  assert.deepEqual(await receivers(), [0, 0, 0]);
}

scene('an admin logs in, sees three nodes, changes a room and notices a crash', async (stage) => {
  const folder = path.join(stage.folder, 'admin-ui');
  execFileSync(shipped('admin-ui.sh'), [shipped('node_modules'), folder]);
  const nodes = await stage.nodesOf(3, {
    admin_ui_password: password, admin_ui_write: true, admin_ui_events_max: 10,
    admin_ui_dir: folder,
  });
  const page = await openPage(stage);
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('request', (request) => request.url().startsWith('http://127.0.0.1:') || errors.push(request.url()));
  await logIn(page, `http://127.0.0.1:${nodes[0].port + 1}`);
  await page.reload();
  await checkFonts(page);
  await show(page, 'Servers');
  const server = (node) => page.locator(`tbody tr:has(td:text-is("${node.name}"))`);
  for (const node of nodes) await status(server(node), /^\s*healthy/i);

  const clients = await Promise.all(nodes.map((node, i) =>
    stage.connect(node, { sub: node.name, rooms: ['lobby'] }, { transports: [i === 0 ? 'polling' : 'websocket'] })));
  const ids = clients.map((one) => one.id);
  await show(page, 'Rooms');
  await status(row(page, 'lobby'), '3');
  await show(page, 'Sockets');
  for (const id of ids) await row(page, id).waitFor();
  await changeRoom(page, nodes[1], clients);
  await show(page, 'Events');
  await row(page, 'hello').waitFor();

  await show(page, 'Dashboard');
  await until(async () => (await chartedSeries(page)).length >= 3, 'connections, and bytes in both directions');
  if (process.env.SCREENSHOT_DIR) {
    await page.waitForTimeout(2000); // The charts are animated.
    await page.screenshot({ path: path.join(process.env.SCREENSHOT_DIR, 'admin-ui.png') });
  }

  await nodes[2].stop('SIGKILL');
  await show(page, 'Servers');
  await status(server(nodes[2]), /unhealthy/i);
  for (const node of nodes.slice(0, 2)) await status(server(node), /^\s*healthy/i);
  await show(page, 'Sockets');
  await row(page, ids[1]).waitFor();
  await row(page, ids[2]).waitFor({ state: 'detached' });
  assert.deepEqual(errors, []);
});
