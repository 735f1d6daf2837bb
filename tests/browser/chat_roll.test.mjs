// The chat pages of the last release and of this tree talk to each other, and their cluster is rolled from the one to the other.
//
// GOSSAMER_BIN is the new program. ../cluster/roll_release.mjs finds the old one, and the old page comes from git.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { it } from 'node:test';
import { freePorts } from '../clients/lib/ports.mjs';
import { releasedProgram } from '../cluster/roll_release.mjs';
import { commit } from '../compat/release.mjs';
import { Fleet, program, temporaryFolder } from '../lib/launcher.mjs';
import { launch } from './browser.mjs';
import { clientDir, isOnline, openChat, root, shows, showsMessages, submit } from './chat_page.mjs';

it('old and new pages talk before and after a roll, and keep their messages', async (t) => {
  const [folder, ports, complaints] = [temporaryFolder(), await freePorts(2), []];
  const installed = `${folder}/gossamer`;
  fs.copyFileSync(releasedProgram('gossamer'), installed);
  const fleet = await Fleet.start(2, [`--node-ports=${ports}`, '--drain-time=0'], ['--connection-state-recovery',
    `--client-dir=${clientDir}`, `--web-dir=${root}examples/chat/web`, `--store=sqlite:${folder}/chat.db`], {}, installed);
  const browser = await launch();
  t.after(async () => {
    await browser.close();
    await fleet.stop();
  });
  const [oldContext, newContext] = [await browser.newContext(), await browser.newContext()];
  await oldContext.route(({ pathname }) => !pathname.startsWith('/socket.io'), (route) => {
    const file = new URL(route.request().url()).pathname.slice(1) || 'index.html';
    fs.writeFileSync(`${folder}/${file}`, execFileSync('git', ['show', `${commit}:examples/chat/web/${file}`], { cwd: root }));
    return route.fulfill({ path: `${folder}/${file}` });
  });
  const enter = (context, node, name) => openChat(context, `http://127.0.0.1:${ports + node}`, { name, room: 'tea', complaints });
  const pages = [await enter(oldContext, 0, 'Old'), await enter(newContext, 1, 'New')];
  assert.deepEqual(await Promise.all(pages.map((page) => page.locator('#rename').count())), [0, 1]);
  const said = [];
  async function talk() {
    for (const page of pages) {
      await isOnline(page);
      said.push(`message ${said.length + 1}`);
      await submit(page, said.at(-1));
      for (const reader of pages) await showsMessages(reader, said);
    }
  }

  await talk();
  fs.copyFileSync(program, `${installed}.new`);
  fs.renameSync(`${installed}.new`, installed);
  await fleet.roll();
  assert.deepEqual(fleet.pids().map((pid) => fs.statSync(`/proc/${pid}/exe`).ino), Array(2).fill(fs.statSync(installed).ino));
  await talk();

  // A new tab knows no session, so only the stored key tells it which messages are its own.
  await pages[1].close();
  await shows(pages[0], '#people .name', ['Old']);
  pages[1] = await enter(newContext, 1, 'New');
  await pages[0].reload();
  for (const [i, page] of pages.entries()) {
    await shows(page, '.changeable .bubble', [said[i], said[i + 2]]);
    await page.locator('.edit').first().click();
    said[i] = `edited ${i + 1}`;
    await submit(page, said[i]);
    for (const reader of pages) await showsMessages(reader, said);
  }
  assert.deepEqual(complaints, []);
});
