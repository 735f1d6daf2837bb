// Chromium uses the chat page: two people in two tabs, and one on a phone.
//
// GOSSAMER_BIN is the server program (or GOSSAMER_CMD a command line), GOSSAMER_CLIENT_DIR the folder of the browser
// client it serves. With SCREENSHOT_DIR set, chat.png and chat-phone.png are written there.
/* global socket -- the page's */
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../clients/lib/ports.mjs';
import { startGossamer } from '../clients/lib/server.mjs';
import { launch } from './browser.mjs';

const folder = path.dirname(fileURLToPath(import.meta.url));
const root = path.resolve(folder, '../..');

/** Starts the server on the given port and resolves when it has printed its address. */
async function startServer(port) {
  const clientDir = process.env.GOSSAMER_CLIENT_DIR ?? path.join(root, 'tests/clients/node_modules/socket.io/client-dist');
  const server = await startGossamer(
    ['--client-dir', clientDir, '--web-dir', path.join(root, 'examples/chat/web'), '--connection-state-recovery'], port);
  return { ...server, stop: () => (server.alive() ? server.stop() : assert.fail('the server ended by itself')) };
}

describe('chat page', () => {
  let server;
  let browser;
  let contexts = [];
  const complaints = [];

  before(async () => {
    server = await startServer(await freePorts(1)); // a test restarts it on the same port
    browser = await launch();
  });
  after(async () => {
    await browser?.close();
    await server?.stop();
  });
  afterEach(async () => {
    await Promise.all(contexts.map((context) => context.close()));
    contexts = [];
    assert.deepEqual(complaints.splice(0), [], 'errors of the page');
  });

  const desk = { viewport: { width: 1280, height: 800 }, colorScheme: 'light' };
  const phone = { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true, colorScheme: 'dark' };

  async function enter(name, options = desk) {
    const context = await browser.newContext({ locale: 'en-GB', ...options });
    contexts.push(context);
    const page = await context.newPage();
    page.setDefaultTimeout(30_000);
    page.on('pageerror', (error) => complaints.push(error.message));
    await page.goto(server.url);
    await page.fill('#name', name);
    await page.click('#hello button');
    await page.waitForSelector('#state[data-state=online]', { state: 'attached' });
    return page;
  }
  const joinRoom = async (page, room) => {
    await page.fill('#room-name', room);
    await page.press('#room-name', 'Enter');
    await page.waitForFunction((name) => document.querySelector('#room-title').textContent === name, room);
  };
  const say = async (page, text) => {
    await page.fill('#text', text);
    await page.click('#say button');
    await shows(page, text);
  };
  const shows = (page, text) => page.locator('#log .line:not(.pending) .bubble', { hasText: text }).last().waitFor();
  const people = async (page, names) => page.waitForFunction(
    (expected) => [...document.querySelectorAll('ul#people .name')].map((node) => node.textContent).join() === expected, names.join());
  const picture = async (page, name) => {
    if (process.env.SCREENSHOT_DIR) await page.screenshot({ path: path.join(process.env.SCREENSHOT_DIR, name), animations: 'disabled' });
  };

  it('shows how two people meet, type, talk and leave', async () => {
    const [ada, grace] = [await enter('Ada Lovelace'), await enter('Grace Hopper')];
    await Promise.all([joinRoom(ada, 'engine room'), joinRoom(grace, 'engine room')]);
    await Promise.all([ada, grace].map((page) => people(page, ['Ada Lovelace', 'Grace Hopper'])));

    await grace.type('#text', 'I am');
    await ada.waitForFunction(() => document.querySelector('#typing').textContent === 'Grace Hopper is typing');
    await grace.fill('#text', '');
    await ada.waitForFunction(() => document.querySelector('#typing').textContent === '');

    await say(ada, 'Hello <b>Grace</b> \u{1F44B}');
    await shows(grace, 'Hello <b>Grace</b> \u{1F44B}');
    assert.equal(await grace.locator('#log b').count(), 0, 'text stays text');
    await say(grace, 'two\nlines');
    await shows(ada, 'two');
    assert.match(await ada.locator('#log .line').last().locator('time').textContent(), /^\d\d:\d\d$/);

    await grace.context().close();
    contexts = contexts.filter((context) => context !== grace.context());
    await people(ada, ['Ada Lovelace']);
    await ada.locator('#log .note', { hasText: 'Grace Hopper left' }).waitFor();
  });

  it('hides that a person types three seconds after the last key', async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    await grace.type('#text', 'hm');
    await ada.waitForFunction(() => document.querySelector('#typing').textContent === 'Grace is typing');
    await ada.waitForFunction(() => document.querySelector('#typing').textContent === '');
  });

  it('counts new messages in other rooms', async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    await joinRoom(ada, 'quiet');
    await say(grace, 'one');
    await say(grace, 'two');
    const lobby = ada.locator('#mine .room', { hasText: 'lobby' });
    await lobby.locator('b', { hasText: '2' }).waitFor();
    assert.match(await ada.title(), /^\(2\) /);
    await lobby.click();
    await shows(ada, 'two');
    assert.equal(await lobby.locator('b').count(), 0);
  });

  it('refuses a name that is taken or invalid, with the reason', async () => {
    await enter('Ada');
    const context = await browser.newContext(desk);
    contexts.push(context);
    const page = await context.newPage();
    await page.goto(server.url);
    for (const [name, answer] of [['ADA', 'This name is taken.'], ['   ', 'A name has 1 to 24 characters.']]) {
      await page.fill('#name', name);
      await page.click('#hello button');
      await page.locator('#hello-error', { hasText: answer }).waitFor();
    }
  });

  it('shows earlier messages to a newcomer, and reconnects after a reload', async () => {
    const ada = await enter('Ada');
    await joinRoom(ada, 'memory');
    await say(ada, 'remember this');
    const grace = await enter('Grace');
    await joinRoom(grace, 'memory');
    await shows(grace, 'remember this');
    await grace.reload();
    await shows(grace, 'remember this');
    await people(ada, ['Ada', 'Grace']);
  });

  /** Breaks the page's connection while `meanwhile` runs. From then on, the page's `sent` lists the events that it emits. */
  async function away(page, meanwhile) {
    await page.waitForFunction(() => socket._lastOffset && !socket.io.engine.upgrading);
    await page.evaluate(() => {
      window.sent = [];
      socket.onAnyOutgoing((event) => window.sent.push(event));
      socket.io.reconnection(false).engine.close();
    });
    await page.waitForSelector('#offline:not([hidden])');
    await meanwhile();
    await page.evaluate(() => { socket.connect(); });
    await page.waitForFunction(() => socket.connected);
    assert.equal(await page.evaluate(() => socket.recovered), true);
  }

  it('recovers missed messages without a second hello or join', async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    await away(ada, () => say(grace, 'in the tunnel'));
    await say(ada, 'out again');
    await shows(grace, 'out again');
    assert.equal(await ada.locator('#log .bubble', { hasText: 'in the tunnel' }).count(), 1);
    assert.deepEqual(await ada.evaluate(() => window.sent.filter((event) => !['typing', 'nodes'].includes(event))), ['message']);
    for (const page of [ada, grace]) await people(page, ['Ada', 'Grace']);
  });

  it('shows a message whose id a room repeats after all were away', async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    for (const page of [ada, grace]) await joinRoom(page, 'train');
    await say(grace, 'before');
    await away(ada, async () => {
      await people(grace, ['Grace']);
      await away(grace, () => {});
    });
    await say(grace, 'after');
    await shows(ada, 'after');
    assert.deepEqual(await ada.locator('#log .bubble').allTextContents(), ['before', 'after']);
  });

  it('waits for its name if somebody took it before the recovery', async () => {
    const ada = await enter('Ada');
    let other;
    await away(ada, async () => { other = await enter('Ada'); });
    await ada.waitForFunction(() => window.sent.includes('hello'));
    await other.close();
    await say(ada, 'mine again');
    assert.equal(await ada.locator('#log .failed').count(), 0);
  });

  it('learns after a recovery that a message without an ack has arrived', async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    await ada.evaluate(() => { socket.onack = () => {}; });
    await ada.fill('#text', 'no ack');
    await ada.click('#say button');
    await shows(grace, 'no ack');
    await away(ada, () => ada.evaluate(() => { delete socket.onack; }));
    await ada.waitForSelector('#state[data-state=online]');
    assert.equal(await ada.locator('#log .failed').count(), 0);
    assert.equal(await ada.locator('#log .bubble', { hasText: 'no ack' }).count(), 1);
  });

  const showsOnly = (page, texts) => page.waitForFunction((expected) => !document.querySelector('#log .pending, #log .failed')
    && [...document.querySelectorAll('#log .bubble')].map((node) => node.textContent).join() === expected, texts.join());

  /** Keeps the server's next ack of `event` from the page, until the returned function passes it on, or an error in its place. */
  async function holdAck(page, event) {
    await page.evaluate((held) => {
      window.release = null;
      socket.emit = (name, ...args) => {
        if (name === held) {
          delete socket.emit;
          const ack = args.pop();
          args.push((late, answer) => {
            window.release = (code) => ack(late, code ? { ok: false, error: { code, message: code } } : answer);
          });
        }
        return Object.getPrototypeOf(socket).emit.call(socket, name, ...args);
      };
    }, event);
    return async ({ code, meanwhile }) => {
      await page.waitForFunction(() => Boolean(window.release));
      await meanwhile?.();
      await page.evaluate((given) => window.release(given), code);
    };
  }

  for (const code of [undefined, 'outcome_unknown']) {
    it(`shows its own message once and in its place if the ack is ${code ?? 'late'}`, async () => {
      const [ada, grace] = [await enter('Ada'), await enter('Grace')];
      for (const page of [ada, grace]) await joinRoom(page, code ?? 'late');
      const release = await holdAck(ada, 'message');
      await ada.fill('#text', 'first');
      await ada.click('#say button');
      await release({ code, meanwhile: () => Promise.all([say(grace, 'second'), shows(ada, 'second')]) });
      await showsOnly(ada, ['first', 'second']);
    });
  }

  it('keeps a message that overtakes the ack of a join', async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    await joinRoom(grace, 'race');
    await say(grace, 'first');
    await ada.evaluate(() => { socket.once('message', () => { window.heard = true; }); });
    const release = await holdAck(ada, 'join');
    const meanwhile = () => Promise.all([say(grace, 'second'), ada.waitForFunction(() => window.heard)]);
    await Promise.all([joinRoom(ada, 'race'), release({ meanwhile })]);
    await showsOnly(ada, ['first', 'second']);
  });

  for (const code of [undefined, 'unavailable']) {
    it(`replaces its messages after a reset if the first join is ${code ?? 'answered'}`, async () => {
      const ada = await enter('Ada');
      const name = code ?? 'answered';
      await joinRoom(ada, name);
      await say(ada, 'kept');
      const release = await holdAck(ada, 'join');
      await ada.evaluate((room) => {
        socket.emitEvent(['message', { id: 2, room, from: { id: 'far', name: 'Grace' }, text: 'discarded', time: Date.now() }]);
        socket.emitEvent(['gossamer:reset', { room: `said:${room}`, position: '' }]);
      }, name);
      await release({ code, meanwhile: () => showsOnly(ada, ['kept', 'discarded']) });
      await showsOnly(ada, ['kept']);
    });
  }

  it('reconnects after a restart of the server', async () => {
    const ada = await enter('Ada');
    await joinRoom(ada, 'phoenix');
    await say(ada, 'ashes');
    const { port } = server;
    await server.stop();
    await ada.waitForSelector('#offline:not([hidden])');
    await ada.fill('#text', 'still here');
    await ada.click('#say button');
    server = await startServer(port);
    await showsOnly(ada, ['still here']);
    assert.equal(await ada.locator('#room-title').textContent(), 'phoenix');
  });

  const talk = [
    ['g', 'Morning! The new lanes are up on both cores.'],
    ['k', 'Nice. How does the fan-out look?'],
    ['g', 'One thousand tabs in a room, one frame encoded once, and everybody gets a pointer to it.'],
    ['g', 'The fans have not even started \u{1F60C}'],
    ['a', 'I opened the page on my phone on the train. It came back by itself after every tunnel.'],
    ['k', 'Then let us write the release notes?'],
    ['a', 'On it. First line: “Your existing clients connect unchanged.”'],
    ['g', '\u{1F60E}'],
  ];

  it('looks right on a desk and on a phone', async () => {
    const [ada, grace, katherine] = [await enter('Ada Lovelace'), await enter('Grace Hopper'), await enter('Katherine Johnson', phone)];
    const pages = { a: ada, g: grace, k: katherine };
    for (const page of [ada, grace]) for (const room of ['release notes', 'off topic']) await joinRoom(page, room);
    await joinRoom(grace, 'bug hunters');
    await ada.locator('#mine .room', { hasText: 'lobby' }).click();
    await grace.locator('#mine .room', { hasText: 'lobby' }).click();
    await Promise.all(Object.values(pages).map((page) => people(page, ['Ada Lovelace', 'Grace Hopper', 'Katherine Johnson'])));
    for (const [who, text] of talk) {
      await say(pages[who], text);
      for (const page of Object.values(pages)) await shows(page, text);
    }
    await grace.locator('#mine .room', { hasText: 'off topic' }).click();
    await say(grace, 'Tea?');
    await ada.locator('#mine .room', { hasText: 'off topic' }).locator('b').waitFor();
    await grace.locator('#mine .room', { hasText: 'lobby' }).click();
    await grace.type('#text', 'And one more thing');
    for (const page of [ada, katherine]) await page.waitForFunction(() => document.querySelector('#typing').textContent.includes('is typing'));
    await picture(ada, 'chat.png');
    await picture(katherine, 'chat-phone.png');

    for (const page of [ada, katherine]) {
      const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      assert.ok(wide <= 0, 'nothing is wider than the page');
    }
    await katherine.click('#show-rooms');
    await katherine.locator('#rooms-pane.shown').waitFor();
    await picture(katherine, 'chat-phone-rooms.png');
    await katherine.locator('#open .room', { hasText: 'release notes' }).click();
    await katherine.waitForFunction(() => document.querySelector('#room-title').textContent === 'release notes');
    const box = await katherine.locator('#say').boundingBox();
    assert.ok(box.x >= 0 && box.x + box.width <= 390 && box.y + box.height <= 844, 'the composer is on the screen');
  });
});
