// Chromium uses the chat with awkward texts, lost connections and reused names. GOSSAMER_BIN is the program.
/* global socket -- the page's */
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, it } from 'node:test';
import { numbered, sendAll } from '../clients/lib/chat.mjs';
import { startGossamer, unique } from '../clients/lib/server.mjs';
import { temporaryFolder } from '../lib/launcher.mjs';
import { launch } from './browser.mjs';
import { clientDir, cut, isOnline, openChat, picture, root, shows, showsMessages, submit } from './chat_page.mjs';

const complaints = [];
let server;
let browser;
let room;

before(async () => {
  server = await startGossamer([`--client-dir=${clientDir}`, `--web-dir=${root}examples/chat/web`, '--connection-state-recovery',
    `--store=sqlite:${temporaryFolder()}/chat.db`, '--drain-time=0', '--lanes=1']);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await server?.stop();
});
beforeEach(() => { room = unique('room'); });
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()));
  assert.deepEqual(complaints.splice(0), [], 'errors of the page');
});

async function enter(name, context) {
  context ??= await browser.newContext({ viewport: { width: 1020, height: 600 }, reducedMotion: 'reduce' });
  return openChat(context, server.url, { name, room, complaints });
}

it('keeps a text that is too long, and names the limit', async () => {
  const ada = await enter('Ada');
  const paste = async (field, text) => {
    await ada.fill(field, '');
    await ada.keyboard.insertText(text);
    await ada.press(field, 'Enter');
  };
  const long = 'Some words. '.repeat(249) + 'And the end.';
  await paste('#text', long);
  await shows(ada, '#limit', ['A message has at most 2000 characters. This one has 3000.']);
  assert.equal(await ada.inputValue('#text'), long);
  await picture(ada, 'chat-limit');

  const longest = '😀'.repeat(2000);
  await paste('#text', longest);
  await showsMessages(ada, [longest]);
  await shows(ada, '#limit', ['']);

  await paste('#room-name', 'r'.repeat(33));
  await shows(ada, '#toast', ['A room has 1 to 32 characters.']);
  assert.equal(await ada.inputValue('#room-name'), 'r'.repeat(33));
  await ada.evaluate(() => sessionStorage.setItem('chat', '{}'));
  await ada.reload();
  await paste('#name', 'n'.repeat(25));
  await shows(ada, '#hello-error', ['A name has 1 to 24 characters.']);
});

// After 50 more messages, the ack of the join no longer tells the page that its message has arrived.
for (const [recovers, laterCount] of [[true, 0], [false, 0], [false, 55]]) {
  it(`has a message once after a lost ack and a press offline (recovery: ${recovers}, later ones: ${laterCount})`, async () => {
    const [ada, grace] = [await enter('Ada'), await enter('Grace')];
    await submit(ada, 'again');
    await showsMessages(ada, ['again']);
    await ada.evaluate(() => { socket.onack = () => {}; });
    await submit(ada, 'again');
    await showsMessages(grace, ['again', 'again']);
    const reconnect = await cut(ada, { recovers });
    await ada.evaluate(() => { delete socket.onack; });
    await ada.click('.failed .bubble');
    const later = (await sendAll(server.url, room, 'the secret of another', numbered(laterCount))).map(({ text }) => text);
    await reconnect();
    await submit(ada, 'last');
    const all = ['again', 'again', ...later, 'last'];
    await showsMessages(grace, all);
    await ada.locator('#log').evaluate((log) => { log.scrollTop = 0; });
    await showsMessages(ada, all);
  });
}

it('sends by itself a message that the connection has lost, although an equal one has arrived', async () => {
  const [ada, grace] = [await enter('Ada'), await enter('Grace')];
  await submit(ada, 'again');
  await showsMessages(ada, ['again']);
  await ada.evaluate(() => { socket.packet = () => {}; });
  for (const text of ['again', 'last']) await submit(ada, text);
  const reconnect = await cut(ada);
  await ada.evaluate(() => { delete socket.packet; });
  await reconnect();
  for (const page of [ada, grace]) await showsMessages(page, ['again', 'again', 'last']);
});

it('sends what is entered offline or during a rejoin after the join, in order', async () => {
  const [ada, grace] = [await enter('Ada'), await enter('Grace')];
  await submit(ada, 'frist');
  await showsMessages(ada, ['frist']);
  const reconnect = await cut(ada);
  await submit(ada, 'offline');
  await ada.evaluate(() => {
    socket.packet = (packet) => {
      const pass = () => Object.getPrototypeOf(socket).packet.call(socket, packet);
      if (packet.data?.[0] === 'join') window.passJoin = pass;
      else pass();
    };
  });
  await reconnect();
  await ada.waitForFunction(() => Boolean(window.passJoin));
  await submit(ada, 'rejoining');
  await ada.click('.edit');
  await submit(ada, 'first');
  await shows(ada, '.pending .bubble', ['offline', 'rejoining']);
  await ada.evaluate(() => {
    delete socket.packet;
    window.passJoin();
  });
  for (const page of [ada, grace]) await showsMessages(page, ['first', 'offline', 'rejoining']);
  await shows(ada, '#toast', ['']);
});

it('keeps the text in the field while 20 messages wait, and asks before a reload loses them', async () => {
  const ada = await enter('Ada');
  await cut(ada);
  for (const [, text] of numbered(21)) await submit(ada, text);
  await shows(ada, '#toast', ['20 messages wait to be sent. This one stays here.']);
  assert.equal(await ada.inputValue('#text'), 'number 21');
  const asked = ada.waitForEvent('dialog');
  await ada.close({ runBeforeUnload: true });
  assert.equal((await asked).type(), 'beforeunload');
  await (await asked).accept();
});

it('drops control characters, or names them as the cause', async () => {
  const ada = await enter('Ada');
  await submit(ada, 'a\u0007b\u001b\u007f\tc\vd');
  await showsMessages(ada, ['ab\tc\nd']);
  await submit(ada, 'a\tb', '#room-name');
  await shows(ada, '#toast', ['A room cannot have control characters.']);
});

/** Returns the words in the order in which the last element of the selector shows them, from the left. */
const fromTheLeft = (page, selector, words) => page.locator(selector).last().evaluate((node, wanted) => {
  const leftOf = (word) => {
    const texts = document.createTreeWalker(node, NodeFilter.SHOW_TEXT);
    while (texts.nextNode() && !texts.currentNode.data.includes(word));
    const [range, at] = [new Range(), texts.currentNode.data.indexOf(word)];
    range.setStart(texts.currentNode, at);
    range.setEnd(texts.currentNode, at + word.length);
    return range.getBoundingClientRect().left;
  };
  return wanted.toSorted((a, b) => leftOf(a) - leftOf(b));
}, words);

it('shows Hebrew with a Latin word from the right, in messages and in names', async () => {
  const words = ['אני', 'Linux', 'היום'];
  const nameWords = ['דנה', 'Levi'];
  const ada = await enter('Ada');
  const dana = await enter(nameWords.join(' '));
  const text = `${words.join(' ')}!\nHello שלום world`;
  await submit(dana, text);
  for (const page of [ada, dana]) {
    await showsMessages(page, [text]);
    assert.deepEqual(await fromTheLeft(page, '.bubble', [...words, '!']), ['!', ...words.toReversed()]);
    assert.deepEqual(await fromTheLeft(page, '.bubble', ['world', 'שלום', 'Hello']), ['Hello', 'שלום', 'world']);
  }
  for (const selector of ['.who span', '#people .name'])
    assert.deepEqual(await fromTheLeft(ada, selector, nameWords), nameWords.toReversed());
  assert.deepEqual(await fromTheLeft(ada, '.note', ['came', ...nameWords]), [...nameWords.toReversed(), 'came']);
  await ada.fill('#text', words.join(' '));
  assert.equal(await ada.locator('#text:dir(rtl)').count(), 1);
  await picture(ada, 'chat-hebrew');
});

/** Returns the WCAG contrast of each bubble's text to each colour of what is behind it. */
const contrasts = (page) => page.locator('.bubble').evaluateAll((bubbles) => bubbles.flatMap((bubble) => {
  const luminance = (colour) => colour.match(/\d+/g).map((value) => ((value / 255 + 0.055) / 1.055) ** 2.4)
    .reduce((sum, value, i) => sum + value * [0.2126, 0.7152, 0.0722][i], 0.05);
  const groundsOf = (node) => getComputedStyle(node).background.match(/rgb\(.*?\)/g) ?? groundsOf(node.parentElement);
  const ink = luminance(getComputedStyle(bubble).color);
  return groundsOf(bubble).map(luminance).map((ground) => Math.max(ink / ground, ground / ink));
}));

it('shows numbers and symbols beside emoji readably in both colour schemes', async () => {
  const [ada, grace] = [await enter('Ada'), await enter('Grace')];
  const said = [];
  for (const page of [grace, ada]) {
    for (const text of ['100 🎉', '© 🎉']) {
      await submit(page, text);
      said.push(text);
      await showsMessages(ada, said);
    }
  }
  await shows(ada, '.big .bubble', ['© 🎉', '© 🎉']);
  for (const colorScheme of ['light', 'dark']) {
    await ada.emulateMedia({ colorScheme });
    await picture(ada, `chat-emoji-${colorScheme}`);
    const found = await contrasts(ada);
    assert.ok(found.length >= said.length && Math.min(...found) > 4, `${colorScheme}: ${found}`);
  }
});

for (const recovers of [true, false]) {
  it(`says that its name was taken while it was offline, and offers to rename (recovery: ${recovers})`, async () => {
    const ada = await enter('Ada');
    await submit(ada, 'before');
    await showsMessages(ada, ['before']);
    const reconnect = await cut(ada, { recovers });
    const other = await enter('Ada');
    await submit(other, 'the other Ada');
    await submit(ada, 'meanwhile');
    await reconnect();
    await ada.locator('#rename', { hasText: 'You cannot come back as “Ada”. Somebody has taken it' }).waitFor();
    assert.equal(await ada.isVisible('#offline'), false);
    await picture(ada, 'chat-rename');
    await submit(ada, 'A'.repeat(25), '#new-name');
    await ada.locator('#rename', { hasText: 'A name has 1 to 24 characters.' }).waitFor();
    await submit(ada, 'Ada L.', '#new-name');
    await isOnline(ada);
    assert.equal(await ada.isVisible('#rename'), false);
    for (const page of [ada, other]) await showsMessages(page, ['before', 'the other Ada', 'meanwhile']);
    await shows(other, '#people .name', ['Ada', 'Ada L.']);
    await shows(other, '.mine .bubble', ['the other Ada']);
    await ada.reload();
    await shows(ada, '.mine .bubble', ['before', 'meanwhile']);
  });
}

it('does not show the messages of an earlier owner of the name as its own', async () => {
  const leave = async (page) => {
    await page.evaluate(() => { socket.disconnect(); });
    await page.close();
  };
  const first = await enter('Ada');
  await submit(first, 'by the first');
  await showsMessages(first, ['by the first']);
  await leave(first);
  const second = await enter('Ada');
  await submit(second, 'by the second');
  await showsMessages(second, ['by the first', 'by the second']);
  await shows(second, '.mine .bubble', ['by the second']);
  await shows(second, '.changeable .bubble', ['by the second']);
  await leave(second);

  const returned = await enter('Ada', first.context());
  await shows(returned, '.changeable .bubble', ['by the first']);
  await shows(returned, '.mine .bubble', ['by the first']);
  const neighbour = await enter('Grace', first.context());
  await showsMessages(neighbour, ['by the first', 'by the second']);
  await shows(neighbour, '.mine .bubble', []);
  await shows(neighbour, '.who span', ['Ada', 'Ada']);
});
