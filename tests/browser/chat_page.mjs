// What a visitor does and sees on the chat's page.
/* global socket -- the page's */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../clients/lib/server.mjs';

export const root = fileURLToPath(new URL('../..', import.meta.url));
export const clientDir = process.env.GOSSAMER_CLIENT_DIR ?? `${root}tests/clients/node_modules/socket.io/client-dist`;

export const isOnline = (page) => page.waitForSelector('#state[data-state=online]', { state: 'attached' });

/** Opens a tab that remembers a name and a room, as after a reload. Errors of the page go to `complaints`. */
export async function openChat(context, url, { name, room, complaints }) {
  const page = await context.newPage();
  page.on('pageerror', (error) => complaints.push(error.message));
  await page.addInitScript((tab) => { sessionStorage.chat ??= JSON.stringify(tab); }, { name, rooms: [room] });
  await page.goto(url);
  await isOnline(page);
  return page;
}

export async function submit(page, text, field = '#text') {
  await page.fill(field, text);
  await page.press(field, 'Enter');
}

/** Waits until the elements of the selector have exactly these texts. */
export async function shows(page, selector, wanted) {
  let seen;
  await until(async () => isDeepStrictEqual(seen = await page.locator(selector).allTextContents(), wanted),
    () => `${JSON.stringify(wanted)} in ${selector}, which has ${JSON.stringify(seen)}`);
}

/** Waits until the page has these messages, and none that is still to be sent. */
export async function showsMessages(page, wanted) {
  await shows(page, '.line:not(.pending, .failed) .bubble', wanted);
  await shows(page, '.bubble', wanted);
}

/** Breaks the page's connection, and returns the function that lets it connect again. */
export async function cut(page, { recovers = false } = {}) {
  await page.waitForFunction(() => socket._lastOffset && !socket.io.engine.upgrading);
  await page.evaluate(() => { socket.io.reconnection(false).engine.close(); });
  await page.waitForSelector('#offline');
  return async () => {
    await page.evaluate((keepsSession) => {
      if (!keepsSession) socket._pid = undefined;
      socket.io.reconnection(true);
      socket.connect();
    }, recovers);
    await page.waitForFunction(() => socket.connected);
    assert.equal(await page.evaluate(() => Boolean(socket.recovered)), recovers);
  };
}

export async function picture(page, name) {
  const folder = process.env.SCREENSHOT_DIR;
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, animations: 'disabled' });
}
