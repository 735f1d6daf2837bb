// Three tabs on three nodes are in one chat. Chromium shows them side by side, each from the port of its node.
//
// GOSSAMER_BIN is the server program. With SCREENSHOT_DIR set, three-nodes.png is written there.
/* global socket -- the page's */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../clients/lib/ports.mjs';
import { until } from '../clients/lib/server.mjs';
import { launch } from './browser.mjs';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-tabs-'));
let output = '';
let fleet;
let ended;
let ports;
let browser;

before(async () => {
  ports = await freePorts(3);
  fleet = spawn(process.env.GOSSAMER_BIN, [
    'cluster', '--nodes=3', '--host=127.0.0.1', `--port=${await freePorts(1)}`, `--node-ports=${ports}`, `--ops-port=${await freePorts(3)}`,
    `--cluster-port=${await freePorts(3)}`, '--drain-time=0', '--', '--connection-state-recovery',
    `--client-dir=${path.join(root, 'tests/clients/node_modules/socket.io/client-dist')}`, `--web-dir=${path.join(root, 'examples/chat/web')}`,
  ], { env: { ...process.env, XDG_RUNTIME_DIR: folder }, stdio: ['ignore', 'pipe', 'inherit'] });
  ended = new Promise((resolve) => { fleet.once('exit', (code, signal) => resolve(code ?? signal)); });
  await new Promise((resolve, reject) => {
    fleet.stdout.on('data', (part) => {
      output += part;
      if (output.includes('all 3 nodes are up')) resolve();
    });
    ended.then((code) => reject(new Error(`gossamer cluster ended with ${code}\n${output}`)));
  });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  fleet?.kill('SIGTERM');
  assert.equal(await ended, 0);
  fs.rmSync(folder, { recursive: true, force: true });
});

it('people on three nodes talk in one room, and keep their sessions through a roll', async () => {
  const page = await browser.newPage({ viewport: { width: 1290, height: 640 }, colorScheme: 'light', locale: 'en-GB' });
  page.setDefaultTimeout(30_000);
  await page.setContent(`<style>
      body { margin: 0; display: flex; gap: 3px; background: #334; font: 14px sans-serif; color: white }
      figure { margin: 0; flex: 1 } figcaption { padding: 6px 12px } iframe { border: 0; width: 100%; height: 610px; display: block }
    </style>${[0, 1, 2].map((i) => `<figure><figcaption>node${i + 1}: localhost:${3001 + i}</figcaption>
      <iframe src="http://127.0.0.1:${ports + i}"></iframe></figure>`).join('')}`);
  const names = ['Ada Lovelace', 'Grace Hopper', 'Katherine Johnson'];
  const tabs = names.map((_, i) => page.frameLocator('iframe').nth(i));
  for (const [i, tab] of tabs.entries()) {
    await tab.locator('#name').fill(names[i]);
    await tab.locator('#hello button').click();
    await tab.locator('#state[data-state=online]').waitFor({ state: 'attached' });
  }
  for (const [i, text] of [[0, 'I am on the first node.'], [1, 'And I on the second. No broker between us.'], [2, 'Third here.'], [0, 'One chat, three processes.']]) {
    await tabs[i].locator('#text').fill(text);
    await tabs[i].locator('#say button').click();
    for (const tab of tabs) await tab.locator('#log .line:not(.pending) .bubble', { hasText: text }).last().waitFor();
  }
  if (process.env.SCREENSHOT_DIR) await page.screenshot({ path: path.join(process.env.SCREENSHOT_DIR, 'three-nodes.png'), animations: 'disabled' });

  const frames = page.mainFrame().childFrames();
  const ids = () => Promise.all(frames.map((frame) => frame.evaluate(() => socket.id)));
  const idsBefore = await ids();
  fleet.kill('SIGHUP');
  await until(() => output.includes('all nodes were replaced'), () => `the end of the roll\n${output}`);
  for (const frame of frames) await frame.waitForFunction(() => socket.connected && socket.recovered);
  assert.deepEqual(await ids(), idsBefore);
  await tabs[0].locator('#text').fill('Three new nodes.');
  await tabs[0].locator('#say button').click();
  for (const tab of tabs) {
    await tab.locator('#log .line:not(.pending) .bubble', { hasText: 'Three new nodes.' }).waitFor();
    await tab.locator('#room-sub', { hasText: '3 people online' }).waitFor();
    assert.equal(await tab.locator('#log .bubble').count(), 5);
  }
});
