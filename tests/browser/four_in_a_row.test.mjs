// examples/four_in_a_row in Chromium: a game on each of three workers is played through a roll of all of them.
//
// With SCREENSHOT_DIR set, four-in-a-row.png is written there.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { it } from 'node:test';
import { drop, newGame, viewOf } from '../../examples/four_in_a_row/game.mjs';
import { releases } from '../clients/lib/deps.mjs';
import { patience_ms, until } from '../clients/lib/server.mjs';
import { isAlive } from '../lib/launcher.mjs';
import { childrenOf, fromRoot, makeProject, runNode, urlOf } from '../node/project.mjs';
import { launch } from './browser.mjs';

const colours = ['Red', 'Yellow'];
// Each digit is the column of a drop. The games end with a diagonal, a column and a row.
const scripts = ['23344545515', '12123272', '4455667'];

const workerOf = async (page) => Number(/\d+$/.exec(await page.getByText(/on worker \d+/).textContent())[0]);
const boardOf = (page) => page.getByRole('button').evaluateAll((buttons) => buttons.map((button) => button.ariaLabel));
const boardAfter = ({ script, turn }) => [...'1234567'].map((column) => {
  const discs = [...script.slice(0, turn)].flatMap((digit, i) => (digit === column ? [colours[i % 2]] : []));
  return `Column ${column}: ${discs.join(', ') || 'empty'}`;
});

const clickNext = (game) => game.pages[game.turn % 2].getByLabel(`Column ${game.script[game.turn++]}`).click();

async function checkBoards(game) {
  for (const page of game.pages) {
    await page.locator('.Red, .Yellow').nth(game.turn - 1).waitFor();
    assert.deepEqual(await boardOf(page), boardAfter(game));
  }
}

const playUntil = (games, turn) => Promise.all(games.map(async (game) => {
  while (game.turn < Math.min(turn, game.script.length)) {
    await clickNext(game);
    await checkBoards(game);
  }
}));

/** Returns the code of a new game on a worker that has none of `games`. Chromium reuses connections, and may miss a worker. */
async function createElsewhere(url, games) {
  const socket = releases[0].io(url, { transports: ['websocket'], autoConnect: false, reconnection: false });
  const ask = (answer, ...event) => once(socket.emit(...event), answer, { signal: AbortSignal.timeout(patience_ms) });
  for (let tries = 0; tries < 50; tries++) {
    try {
      socket.connect();
      const [[code], [probe]] = [await ask('created', 'create'), await ask('created', 'create')];
      const [, worker] = await ask('joined', 'join', probe, 'token'); // A join takes a seat, so it uses a second game.
      if (games.every((game) => game.worker !== worker)) return code;
    } finally {
      socket.close();
    }
  }
  throw new Error('no game has reached another worker');
}

it('three games go on through a roll of all workers', async (t) => {
  const folder = makeProject();
  fs.cpSync(fromRoot('examples/four_in_a_row'), folder, { recursive: true, filter: (name) => !name.endsWith('node_modules') });
  const [, ...args] = JSON.parse(fs.readFileSync(`${folder}/package.json`)).scripts.start.split(' ');
  const app = runNode(t, folder, [fromRoot('gateway/npm_package/cli.cjs'), ...args], { HOST: '127.0.0.1', PORT: 0 });
  const workers = () => app.output.match(/(?<=in worker )\d+/g)?.map(Number) ?? [];
  const browser = await launch();
  t.after(() => browser.close());
  await app.waitFor(() => workers().length === 3, 'three workers');
  const url = await urlOf(app);
  const errors = [];
  const context = await browser.newContext({ viewport: { width: 560, height: 600 }, reducedMotion: 'reduce' });
  context.on('weberror', (error) => errors.push(error.error())).setDefaultTimeout(patience_ms);
  async function open(address) {
    const page = await context.newPage();
    await page.goto(address);
    return page;
  }

  const games = [];
  for (const script of scripts) {
    const red = await open(games.length === 0 ? url : `${url}/?game=${await createElsewhere(url, games)}`);
    const worker = await workerOf(red);
    const [yellow] = await Promise.all([context.waitForEvent('page'), red.getByText('Link to this game').click()]);
    assert.equal(await workerOf(yellow), worker);
    games.push({ script, worker, pages: [red, yellow], turn: 0 });
  }
  assert.deepEqual(games.map(({ worker }) => worker).sort(), workers().sort());
  await playUntil(games, 2);

  // This click comes while the page has no connection, so it counts only if the page repeats it.
  await games[0].pages[0].evaluate(() => new MutationObserver((_, observer) => {
    observer.disconnect();
    document.querySelectorAll('button')[2].click();
  }).observe(document.querySelector('footer'), { childList: true }));
  games[0].turn++;

  app.signal('SIGUSR2');
  await playUntil(games.slice(1), 3);
  await app.says(/old worker \d+/);
  await playUntil(games.slice(1), 5);
  await app.says('the old workers have ended');
  assert.deepEqual(workers().map(isAlive), [false, false, false, true, true, true]);
  await Promise.all(games.map(checkBoards));

  const spectator = await open(`${url}/?game=mistyped`);
  await spectator.getByText('There is no such game.').waitFor();
  await spectator.goto(games[0].pages[0].url());
  await spectator.getByText('You watch').waitFor();
  games[0].pages.push(spectator);
  await games[0].pages[1].reload();
  await playUntil(games, Infinity);
  for (const { pages, script } of games) {
    const holder = await workerOf(pages[0]);
    assert.ok(workers().slice(3).includes(holder));
    for (const page of pages) {
      assert.equal(await page.getByRole('status').textContent(), `${colours[(script.length - 1) % 2]} wins!`);
      assert.equal(await page.locator('.winning').count(), 4);
      assert.equal(await workerOf(page), holder);
    }
  }
  if (process.env.SCREENSHOT_DIR) await games[0].pages[0].screenshot({ path: `${process.env.SCREENSHOT_DIR}/four-in-a-row.png` });
  assert.deepEqual(errors, []);

  const pids = [...workers(), ...workers().flatMap(childrenOf)];
  await app.stop();
  await until(() => !pids.some(isAlive), 'the end of all workers and children');
});

it('the game refuses illegal drops, and knows its end', () => {
  function gameAfter(script) {
    const game = { ...newGame(), players: ['ada', 'bob'] };
    [...script].forEach((digit, turn) => assert.ok(drop(game, turn % 2, turn, digit - 1)));
    return game;
  }
  const game = gameAfter('111111');
  for (const column of [0, -1, 7, 1.5, 'length', null]) assert.equal(drop(game, 0, 6, column), false);
  for (const [seat, turn] of [[1, 6], [-1, 6], [0, 4]]) assert.equal(drop(game, seat, turn, 1), false);
  assert.equal(drop(newGame(), 0, 0, 0), false);
  assert.equal(drop(gameAfter('65544343373'), 1, 11, 0), false);
  assert.equal(viewOf(gameAfter('111111222222333333544444455555666666777777')).phase, 'drawn');
});
