// A temporary project in which socket.io-gossamer and the packages of this folder are installed.
import fs from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Process, program, temporaryFolder } from '../lib/launcher.mjs';
import { isControl, socketIoPackage } from './variant.cjs';

export { isControl };
export const fromRoot = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
export const preload = isControl ? [] : ['-r', 'socket.io-gossamer/register'];

/** As `it`, for a test of gossamer itself. Such a test has no control, so a control run does not register it. */
export const itOnGossamer = isControl ? () => {} : it;

/** Returns the folder, in which `socket.io` is the selected release. `files` maps names to their contents. */
export function makeProject(files = {}) {
  const outer = temporaryFolder();
  const folder = path.join(outer, 'project');
  fs.symlinkSync(fromRoot('tests/node/node_modules'), path.join(outer, 'node_modules'));
  fs.mkdirSync(path.join(folder, 'node_modules'), { recursive: true });
  fs.symlinkSync(fromRoot('gateway/npm_package'), path.join(folder, 'node_modules/socket.io-gossamer'));
  fs.symlinkSync(fromRoot(`tests/node/node_modules/${socketIoPackage}`), path.join(folder, 'node_modules/socket.io'));
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(folder, name), text);
  return folder;
}

/** Runs Node in a project, at most until the test ends. */
export function runNode(t, folder, args, env = {}) {
  const defaults = isControl ? {} : { GOSSAMER_PROGRAM: path.resolve(program) };
  const app = new Process([process.execPath, ...args], { cwd: folder, env: { ...defaults, ...env } });
  t.after(() => app.end());
  return app;
}

export const urlOf = async (app) => (await app.says(/^listening (http:\S+)/m))[1];

/** The result of `read`, or an empty string if its process or descriptor has just ended. */
export function readProc(read, file) {
  try {
    return read(`/proc/${file}`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}

/** The pids of the children of a process. */
export const childrenOf = (pid) => fs.readdirSync('/proc').map(Number).filter(Boolean)
  .filter((other) => readProc(fs.readFileSync, `${other}/status`).includes(`\nPPid:\t${pid}\n`));
