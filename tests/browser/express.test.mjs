// examples/express in Chromium, with the command of its start script: three workers, of which one is killed.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { patience_ms, until } from '../clients/lib/server.mjs';
import { Process, get, isAlive, program } from '../lib/launcher.mjs';
import { Random } from '../nemesis/lib/random.mjs';
import { childrenOf, fromRoot, makeProject, urlOf } from '../node/project.mjs';
import { launch } from './browser.mjs';

const random = new Random(1);
const workerOf = async (page) => Number(/\d+$/.exec(await page.getByText(/on worker \d+/).textContent())[0]);
const messagesOf = (page) => page.getByRole('listitem').allTextContents();

async function submit(page, label, text) {
  await page.getByLabel(label).fill(text);
  await page.getByLabel(label).press('Enter');
}

/** Each tab says the text, and all must show each message once. */
async function talk(tabs, text) {
  for (const speaker of tabs) {
    await submit(speaker.page, 'Message', text);
    for (const { page, expected } of tabs) {
      expected.push(`${speaker.user}: ${text}`);
      await page.getByText(expected.at(-1)).waitFor();
      assert.deepEqual(await messagesOf(page), expected);
    }
  }
}

/** Logs a user in, with new browser contexts, until the session is on one of these workers. Waits for its upgrade. */
async function openTabOn(workers, browser, url, user) {
  for (let tries = 0; tries < 50; tries++) {
    const page = await (await browser.newContext({ baseURL: url })).newPage();
    page.setDefaultTimeout(patience_ms);
    const tab = { page, user, expected: [], errors: [], upgrades: [] };
    page.on('pageerror', (error) => tab.errors.push(error));
    for (let i = random.between(0, 2); i > 0; i--) await get(new URL(url).port, '/'); // This shifts the primary's round robin.
    await page.goto('/');
    page.once('framenavigated', () => page.on('websocket', (socket) => {
      socket.on('framesent', ({ payload }) => payload === '5' && tab.upgrades.push(socket));
    }));
    await submit(page, 'Name', user);
    tab.worker = await workerOf(page);
    if (workers.includes(tab.worker)) {
      await until(() => tab.upgrades.length > 0, 'the upgrade');
      return tab;
    }
    await page.context().close();
  }
  throw new Error(`no session has reached one of the workers ${workers}`);
}

it('the chat of three workers goes on after a kill -9', async (t) => {
  const folder = makeProject();
  fs.cpSync(fromRoot('examples/express'), folder, { recursive: true, filter: (name) => !name.endsWith('node_modules') });
  const { scripts } = JSON.parse(fs.readFileSync(`${folder}/package.json`));
  fs.symlinkSync(fromRoot('gateway/npm_package/cli.cjs'), `${folder}/gossamer`);
  const env = { HOST: '127.0.0.1', PORT: 0, PATH: `${folder}:${process.env.PATH}`, GOSSAMER_PROGRAM: path.resolve(program) };
  const app = new Process(['sh', '-c', scripts.start], { cwd: folder, env });
  t.after(() => app.end());
  const started = (count) => app.waitFor(() => {
    const pids = app.output.match(/(?<=in worker )\d+/g)?.map(Number);
    return pids?.length === count && pids;
  }, `${count} workers`);
  const workers = await started(3);
  const url = await urlOf(app);
  const browser = await launch();
  t.after(() => browser.close());
  assert.equal((await fetch(`${url}/api/online`)).status, 401);
  assert.equal((await fetch(`${url}/account/login`, { method: 'POST' })).status, 400);

  const tabs = [];
  for (const user of ['ada', 'bob', 'cy']) {
    tabs.push(await openTabOn(workers.filter((pid) => tabs.every(({ worker }) => worker !== pid)), browser, url, user));
  }
  const [ada, bob, cy] = tabs;
  const online = (users) => until(async () => {
    const answer = await bob.page.request.get('/api/online', { headers: { connection: 'close' } });
    return answer.ok() && (await answer.json()).join() === users;
  }, `the online list ${users}`);
  await online('ada,bob,cy');
  await talk(tabs, '<b>before</b>');

  const children = tabs.flatMap(({ worker }) => childrenOf(worker));
  assert.equal(children.length, 3);
  process.kill(ada.worker, 'SIGKILL');
  await talk([bob, cy], 'meanwhile');
  await until(() => ada.upgrades.length === 2 && !isAlive(children[0]), 'the return of the tab, and the end of its old child');
  assert.notEqual(await workerOf(ada.page), ada.worker);
  const replacement = (await started(4))[3];
  tabs.push(await openTabOn([replacement], browser, url, 'dee'));
  await online('ada,bob,cy,dee');
  ada.expected = await messagesOf(ada.page); // The time of its return decides what it has missed.
  await talk(tabs, 'after');
  for (const { upgrades } of [bob, cy]) assert.deepEqual(upgrades.map((socket) => socket.isClosed()), [false]);

  const second = await openTabOn([replacement, bob.worker], browser, url, 'cy');
  await cy.page.getByRole('button', { name: 'Log out' }).click();
  for (const { page } of [cy, second]) await page.getByLabel('Name').waitFor();
  await online('ada,bob,dee');
  assert.deepEqual(tabs.flatMap(({ errors }) => errors), []);

  const all = [...workers, ...children, replacement, ...childrenOf(replacement)];
  await app.end();
  await until(() => !all.some(isAlive), 'the end of all workers and children');
});
