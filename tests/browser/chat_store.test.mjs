// Chromium uses the chat of three nodes that share an SQLite file, as in the quickstart. GOSSAMER_BIN is the program.
/* global socket -- the page's */
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { numbered, sendAll } from '../clients/lib/chat.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { patience_ms, unique, until } from '../clients/lib/server.mjs';
import { Process, temporaryFolder } from '../lib/launcher.mjs';
import { launch } from './browser.mjs';
import { clientDir, picture, root } from './chat_page.mjs';

const env = { GOSSAMER_STORE: `sqlite:${temporaryFolder()}/chat.db`, GOSSAMER_OPS_LISTEN: '' };
const port = await freePorts(4);
const urlOf = (node) => `http://127.0.0.1:${port + node}`;
const phone = { viewport: { width: 390, height: 700 }, isMobile: true, hasTouch: true, colorScheme: 'dark' };
const complaints = [];
let cluster;
let browser;
let room;

async function startCluster() {
  cluster = new Process([process.env.GOSSAMER_BIN, 'cluster', '--nodes=3', '--host=127.0.0.1', `--port=${port}`,
    `--node-ports=${port + 1}`, '--', '--client-dir', clientDir, '--web-dir', `${root}examples/chat/web`, '--lanes=1',
    '--connection-state-recovery'], { env });
  await cluster.says(/all 3 nodes are up/);
}

async function enter(name, node, options = {}) {
  const page = await (await browser.newContext(options)).newPage();
  page.on('pageerror', (error) => complaints.push(error.message)).on('dialog', (dialog) => dialog.accept());
  await page.addInitScript((tab) => sessionStorage.setItem('chat', JSON.stringify(tab)), { name, rooms: [room] });
  await page.goto(urlOf(node));
  await page.waitForSelector('#chat');
  return page;
}

const line = (page, text) => page.locator('#log .line:not(.pending)').filter({ has: page.getByText(text, { exact: true }) });
const texts = (page) => page.locator('#log .bubble').allTextContents();
const textsOf = (messages) => messages.map((one) => one.text);
const write = (requests) => sendAll(urlOf(3), room, 'the secret of the author', requests);
const press = (page, text, name) => line(page, text).getByRole('button', { name }).click();

async function submit(page, text) {
  await page.fill('#text', text);
  await page.click('#say button');
  await line(page, text).waitFor();
}

async function shows(page, wanted) {
  let seen;
  await until(async () => (seen = await texts(page)).join() === wanted.join(), () => `${wanted}, but the page has ${seen}`);
}

const scrollToStart = (page) => until(() => page.evaluate(() => {
  document.querySelector('#log').scrollTop = 0;
  return !document.querySelector('.earlier');
}), 'the first message');

describe('chat page with a store', () => {
  before(async () => {
    await startCluster();
    browser = await launch();
  });
  after(async () => {
    await browser?.close();
    await cluster.stop('SIGINT', patience_ms);
  });
  beforeEach(() => { room = unique('room'); });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
    assert.deepEqual(complaints.splice(0), [], 'errors of the page');
  });

  it('edits and deletes across nodes, and keeps a draft', async () => {
    const [ada, grace] = [await enter('Ada', 1), await enter('Grace', 2, phone)];
    await submit(ada, 'Lunch at noon?');
    await submit(grace, 'Wrong room');
    await submit(grace, 'Gladly');
    await ada.fill('#text', 'a draft');
    await press(ada, 'Lunch at noon?', 'Edit');
    assert.equal(await ada.inputValue('#text'), 'Lunch at noon?');
    await submit(ada, 'Lunch at one?');
    await press(grace, 'Wrong room', 'Delete');
    for (const page of [ada, grace]) {
      await shows(page, ['Lunch at one?', 'Message deleted', 'Gladly']);
      assert.deepEqual([await page.locator('.edited').count(), await page.locator('.actions').count()], [1, 1]);
    }
    await press(ada, 'Lunch at one?', 'Edit');
    await picture(ada, 'chat-edit');
    await picture(grace, 'chat-edit-phone');
    await ada.press('#text', 'Escape');
    assert.equal(await ada.inputValue('#text'), 'a draft');
  });

  it('scrolls back without a jump, and shows an edited message only in its place', async () => {
    const said = await write(numbered(120));
    [said[2]] = await write([['edit', said[2].position, 'edited before the join']]);
    const page = await enter('Alan', 1);
    await shows(page, textsOf(said.slice(71)));
    const top = await line(page, 'number 72').locator('.bubble').evaluate((bubble) => {
      bubble.closest('#log').scrollTop = 0;
      return bubble.getBoundingClientRect().top;
    });
    await shows(page, textsOf(said.slice(21)));
    [said[4], said[30]] = await write([['edit', said[4].position, 'not loaded'], ['edit', said[30].position, 'two\nlines']]);
    await shows(page, textsOf(said.slice(21)));
    const { y } = await line(page, 'number 72').locator('.bubble').boundingBox();
    assert.ok(Math.abs(y - top) < 3, `the message has moved from ${top} to ${y}`);
    await scrollToStart(page);
    await shows(page, textsOf(said));
  });

  it('loads again what it has dropped from a long conversation', async () => {
    const page = await enter('Edsger', 1);
    const said = await write(numbered(480));
    [said[0]] = await write([['edit', said[0].position, 'edited']]);
    said.push(...await write([...numbered(40), ['message', 'the end']]));
    await line(page, 'the end').waitFor();
    assert.ok((await texts(page)).length <= 500);
    await scrollToStart(page);
    await shows(page, textsOf(said));
  });

  it('keeps no text that was deleted before it joins again, however far it has scrolled back', async () => {
    const said = await write(numbered(70));
    const page = await enter('Donald', 1);
    await scrollToStart(page);
    await shows(page, textsOf(said));
    await page.evaluate(() => { socket.disconnect(); });
    await write([69, 40, 3].map((index) => ['delete', said.splice(index, 1)[0].position]));
    await page.evaluate(() => { socket.connect(); });
    await page.waitForSelector('#state[data-state=online]', { state: 'attached' });
    await scrollToStart(page);
    await shows(page, textsOf(said));
  });

  it('keeps the messages and their authors through Ctrl-C, and drops a message that was deleted meanwhile', async () => {
    const [other] = await write([['message', 'soon gone']]);
    const page = await enter('Barbara', 1);
    await submit(page, 'before the stop');
    await page.evaluate(() => { socket.io.reconnection(false); });
    await cluster.stop('SIGINT', patience_ms);
    await startCluster();
    await write([['delete', other.position]]);
    await page.evaluate(() => { socket.connect(); });
    await shows(page, ['before the stop']);
    await page.reload();
    await press(page, 'before the stop', 'Edit');
    await submit(page, 'after the stop');
    await shows(await enter('Tony', 2), ['after the stop']);
  });
});
