// Games of examples/quiz (QUIZ_BIN) run to their end under `gossamer cluster` (GOSSAMER_PROGRAM), through a roll and a kill.
//
// With SCREENSHOT_DIR set, quiz.png is written there.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { until } from '../clients/lib/server.mjs';
import { Fleet, nameOf } from '../lib/launcher.mjs';
import { slowness } from '../lib/wait.mjs';
import { launch } from './browser.mjs';

const roundMs = 4000 * slowness;
const players = [
  { game: 'pub', name: 'Ada', choices: ['Jupiter', 'Three', 'Tungsten', 'Canberra', '128'] },
  { game: 'pub', name: '<b>Bob</b>', choices: ['Mars', 'Three', 'Tin', 'Canberra', '64'] },
  { game: 'café <i>', name: 'Grace', choices: ['Jupiter', 'One', 'Tungsten', 'Sydney', '128'] },
  { game: 'office', name: 'Linus', choices: ['Jupiter', 'Three', 'Tungsten', 'Canberra', '256'] },
];
const scores = { pub: ['Ada', '5', '<b>Bob</b>', '2'], 'café <i>': ['Grace', '3'], office: ['Linus', '4'] };

async function startNodes(t) {
  // Only the page's bundle, because each node compresses this folder when it starts.
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'gossamer-quiz-'));
  const bundle = new URL('../clients/node_modules/socket.io/client-dist/socket.io.min.js', import.meta.url);
  fs.copyFileSync(bundle, path.join(folder, 'socket.io.js'));
  const fleet = await Fleet.start(3, ['--drain-time=0'], [process.env.QUIZ_BIN], { CLIENT_DIR: folder, ROUND_MS: roundMs });
  t.after(() => fleet.stop().finally(() => fs.rmSync(folder, { recursive: true })));
  return fleet;
}

/** Runs in the page. Its first answer fails, as if the game's node had crashed. */
function failFirstAnswer() {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (packet) {
    const id = /^42(\d+)\["answer"/.exec(packet)?.[1];
    if (id === undefined) return send.call(this, packet);
    WebSocket.prototype.send = send;
    this.dispatchEvent(new MessageEvent('message', { data: `43${id}[{"error":{"code":"outcome_unknown"}}]` }));
  };
}

/** Runs in the page. Clicks each of these choices as soon as it appears, so that a slow test misses no round. */
function play(choices) {
  const list = document.getElementById('choices');
  const choose = () => [...list.children].find((button) => choices.includes(button.textContent))?.click();
  new MutationObserver(choose).observe(list, { childList: true });
}

async function enter(context, { game, name, choices }) {
  const page = await context.newPage();
  await page.goto('/');
  await page.fill('#player', name);
  await page.fill('#key', game);
  await page.click('#enter button');
  await page.locator('#start').waitFor();
  await page.evaluate(failFirstAnswer);
  await page.evaluate(play, choices);
  return page;
}

it('countdowns continue through a roll and a kill, and each answer counts once', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const fleet = await startNodes(t);
  const context = await browser.newContext({ baseURL: `http://127.0.0.1:${fleet.port}`, viewport: { width: 560, height: 640 } });
  context.setDefaultTimeout(15 * roundMs);
  const pages = await Promise.all(players.map((player) => enter(context, player)));
  const allShow = (text) => Promise.all(pages.map((page) => page.getByText(text).waitFor()));

  await Promise.all(pages.slice(1).map((page) => page.click('#start')));
  await allShow('Your answer is in.');
  await fleet.roll();
  const hasCopies = async () => (await fleet.metrics('entity_shards_underreplicated')).every((count) => count === 0);
  await until(hasCopies, 'all copies');

  // The node with the most games dies while only their states have this round's answers.
  const games = await fleet.metrics('entities');
  const victim = fleet.pids().find((pid) => nameOf(pid) === `node${games.indexOf(Math.max(...games)) + 1}`);
  await allShow('Your answer is in.');
  process.kill(victim, 'SIGKILL');
  if (process.env.SCREENSHOT_DIR) await pages[0].screenshot({ path: path.join(process.env.SCREENSHOT_DIR, 'quiz.png') });

  await allShow('The game is over');
  for (const [i, { game }] of players.entries()) {
    assert.equal(await pages[i].textContent('#title'), game);
    assert.deepEqual(await pages[i].locator('#scores li > *').allTextContents(), scores[game], fleet.output);
  }
  await fleet.formed();
});
