// Three tabs on three nodes are in one chat. Chromium loads each from the port of its node. The nodes are replaced, and then killed.
//
// GOSSAMER_BIN is the server program. With SCREENSHOT_DIR set, three-nodes.png is written there.
/* global socket -- the page's */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../clients/lib/ports.mjs';
import { until } from '../clients/lib/server.mjs';
import { Fleet, nameOf, temporaryFolder } from '../lib/launcher.mjs';
import { launch } from './browser.mjs';
import { picture, shows } from './chat_page.mjs';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
const folder = temporaryFolder();
let fleet;
let ports;
let browser;

before(async () => {
  // Only the page's bundle, because each of the nine nodes compresses this folder when it starts.
  const [clientDir, bundle] = [path.join(folder, 'client'), 'socket.io.js'];
  fs.cpSync(path.join(root, 'tests/clients/node_modules/socket.io/client-dist', bundle), path.join(clientDir, bundle));
  ports = await freePorts(3);
  fleet = await Fleet.start(3, [`--node-ports=${ports}`, '--drain-time=0'],
    ['--connection-state-recovery', `--client-dir=${clientDir}`, `--web-dir=${path.join(root, 'examples/chat/web')}`]);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await fleet?.stop();
});

it('people on three nodes talk in one room, and keep their sessions through a roll', async (t) => {
  const page = await browser.newPage({ viewport: { width: 1290, height: 640 }, colorScheme: 'light', locale: 'en-GB' });
  t.after(() => page.close());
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
  for (const [i, tab] of tabs.entries()) {
    const labels = [1, 2, 3].map((number) => `node${number}${number === i + 1 ? ': you' : ''}`);
    assert.deepEqual(await tab.locator('#nodes li').allTextContents(), labels);
  }
  if (process.env.SCREENSHOT_DIR) await page.screenshot({ path: path.join(process.env.SCREENSHOT_DIR, 'three-nodes.png'), animations: 'disabled' });

  const frames = page.mainFrame().childFrames();
  const ids = () => Promise.all(frames.map((frame) => frame.evaluate(() => socket.id)));
  const idsBefore = await ids();
  await fleet.roll();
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

function pidOf(node) {
  const found = fleet.pids().filter((pid) => nameOf(pid) === `node${node + 1}`);
  assert.equal(found.length, 1);
  return found[0];
}

async function copiesInPlace() {
  await fleet.formed();
  let shards;
  await until(async () => {
    const texts = await Promise.all([0, 1, 2].map((i) =>
      fetch(`http://127.0.0.1:${fleet.ops + i}/metrics`).then((answer) => answer.text()).catch(() => '')));
    shards = texts.map((text) => Number(/^gossamer_history_shards (\d+)/m.exec(text)?.[1]));
    return shards.every(Boolean) && shards[0] + shards[1] + shards[2] === 256
      && texts.every((text) => text.includes('\ngossamer_history_shards_underreplicated 0\n'));
  }, () => `all copies, with ${shards} shards\n${fleet.tail()}`);
}

async function openTab(t, node, name) {
  const tab = await browser.newPage({ reducedMotion: 'reduce' });
  t.after(() => tab.close());
  tab.setDefaultTimeout(60_000);
  await tab.goto(`http://127.0.0.1:${ports + node}`);
  await tab.fill('#name', name);
  await tab.press('#name', 'Enter');
  await tab.fill('#room-name', 'crash');
  await tab.press('#room-name', 'Enter');
  await tab.locator('#room-title', { hasText: 'crash' }).waitFor();
  return tab;
}

/** The texts that a tab shows, once the server has confirmed `count` of them. */
async function messagesOf(tab, count) {
  let confirmed;
  await until(async () => {
    confirmed = await tab.locator('#log .line:not(.pending, .failed) .bubble').allTextContents();
    return confirmed.length >= count;
  }, () => `${count} messages at ${tab.url()}, not only ${confirmed}\n${fleet.tail()}`);
  return tab.locator('#log .bubble').allTextContents();
}

// The 48 messages fit the history of a room, and the 16 of each tab its rate limit.
it('a tab whose node is killed shows every message once and in order, and new nodes show the past', async (t) => {
  const names = ['Ada', 'Grace', 'Katherine'];
  const tabs = await Promise.all(names.map((name, node) => openTab(t, node, name)));
  const said = names.map(() => []);
  const sayTwo = async (node) => {
    for (let i = 0; i < 2; i++) {
      said[node].push(`${names[node]} ${said[node].length + 1}`);
      await tabs[node].fill('#text', said[node].at(-1));
      await tabs[node].press('#text', 'Enter');
    }
  };
  let past = [];
  for (const [node, tab] of tabs.entries()) { // each in turn, so also the room's owner
    const others = [0, 1, 2].filter((other) => other !== node);
    const othersTalk = () => Promise.all(others.map(sayTwo));
    await copiesInPlace();
    const session = await tab.evaluate(() => socket.id);
    const pid = pidOf(node);
    let isAway = true; // until the tab has certainly missed something
    await tab.route(/EIO=4(?!.*sid=)/, (handshake) => (isAway ? handshake.abort() : handshake.continue()));

    await Promise.all([othersTalk(), messagesOf(tab, past.length + 1).then(() => process.kill(pid, 'SIGKILL'))]);
    await othersTalk();
    await tab.waitForSelector('#offline:not([hidden])');
    const listed = (state) => tabs[others[0]].locator(`#nodes ${state}`, { hasText: `node${node + 1}` }).first().waitFor();
    await listed('li:not([data-state=up])');
    await listed(':is([data-state=back], [data-state=up])');
    await messagesOf(tabs[others[0]], said.flat().length);
    const returned = tab.waitForResponse(/EIO=4/);
    isAway = false;
    await returned;
    await othersTalk();
    await tab.waitForSelector('#state[data-state=online]');
    await othersTalk();

    assert.notEqual(await tab.evaluate(() => socket.id), session);
    const shown = await messagesOf(tab, said.flat().length);
    assert.deepEqual(names.map((name) => shown.filter((text) => text.startsWith(name))), said);
    assert.deepEqual(shown.slice(0, past.length), past);
    for (const other of others) assert.deepEqual(await messagesOf(tabs[other], shown.length), shown);
    past = shown;
  }
  assert.deepEqual(await messagesOf(await openTab(t, 2, 'Newcomer'), past.length), past);
});

it('each tab shows that a killed node leaves and returns', async (t) => {
  await fleet.formed();
  const [own, other] = [await openTab(t, 0, 'Alan'), await openTab(t, 1, 'Barbara')];
  await shows(own, '#nodes li', ['node1: you', 'node2', 'node3']);
  await shows(other, '#nodes li', ['node1', 'node2: you', 'node3']);
  for (const tab of [own, other]) {
    await tab.locator('#nodes').evaluate((list) => {
      window.drawn = [];
      const states = () => [...list.children].map((item) => item.dataset.state);
      new MutationObserver(() => window.drawn.push({ time: performance.now(), states: states() })).observe(list, { childList: true });
    });
  }
  const pictures = (name) => Promise.all([picture(own, `node-${name}-own`), picture(other, `node-${name}-other`)]);
  let isAway = true;
  await own.route(/EIO=4(?!.*sid=)/, (handshake) => (isAway ? handshake.abort() : handshake.continue()));
  process.kill(pidOf(0), 'SIGKILL');
  await shows(own, '#nodes li', ['node1: you, no answer', 'node2: unknown', 'node3: unknown']);
  await other.waitForFunction(() => window.drawn.some(({ states }) => ['down', 'left'].includes(states[0])));
  await pictures('gone');
  isAway = false;
  await Promise.all([shows(own, '#nodes li', ['node1: you, back', 'node2', 'node3']),
    shows(other, '#nodes li', ['node1: back', 'node2: you', 'node3'])]);
  await pictures('back');

  for (const tab of [own, other]) {
    const drawn = await tab.evaluate(() => window.drawn);
    const first = (...states) => drawn.find((one) => states.includes(one.states[0])).time;
    assert.ok(first('back') - first('down', 'left') > 3000, JSON.stringify(drawn));
    for (const { states } of drawn) assert.match(states.slice(1).join(), /^(up|suspect|unknown),(up|suspect|unknown)$/);
  }
});
