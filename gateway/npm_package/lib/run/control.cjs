// Both ends of the Unix socket by which `reload` reaches `run`. It lies in the user's private folder.
//
// Each message is a line of JSON: `run` sends a greeting, `reload` a request, and `run` the answer. The two may be of different
// releases, so fields are only ever added.
'use strict';
const { randomBytes } = require('node:crypto');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { setInterval } = require('node:timers');
const { realPath } = require('./paths.cjs');
const { privateFolder } = require('../process/groups.cjs');

/**
 * @typedef {import('./supervisor.cjs').Request} Request
 * @typedef {{ pid: number, script: string, folders: string[], takesCounts?: boolean }} Greeting
 *   A `run` of release 0.8 lacks `takesCounts`, and would ignore a request's `batchSize` and `workerCount`.
 * @typedef {{ isDone: boolean, text: string, hasCutWork?: boolean }} Answer
 */

const lineLengthMax = 1 << 20;
/** Keeps a frozen primary from blocking `reload` for ever. */
const greetingWaitMs = 10_000;
/** A cleaner of temporary files may remove the socket, which is made again within this time. */
const repairMs = 1000;

/** @type {(socket: net.Socket) => Promise<any>} gives nothing if the peer closes, or sends no JSON */
const readMessage = (socket) => new Promise((resolve) => {
  let line = '';
  if (socket.destroyed) resolve('');
  socket.setEncoding('utf8').removeAllListeners('data').on('close', () => resolve('')).on('data', (part) => {
    line += part;
    if (line.length > lineLengthMax) socket.destroy();
    else if (line.endsWith('\n')) resolve(line);
  });
}).then(JSON.parse).catch(() => undefined);

/** @param {object} message */
const lineOf = (message) => `${JSON.stringify(message)}\n`;

/**
 * @param {() => Greeting} greet
 * @param {(request: Request, answer: (result: Answer) => void) => void} onRequest
 * @param {(failure: Error) => void} onFailure is called at most once
 */
function listenForReloads(greet, onRequest, onFailure) {
  let file = '';
  const server = net.createServer(async (socket) => {
    socket.on('error', () => {}).write(lineOf(greet()));
    const request = await readMessage(socket);
    if (request?.type === 'reload') onRequest(request, (result) => socket.end(lineOf(result)));
    else socket.destroy();
  }).once('error', onFailure).on('error', () => {});
  const listen = () => {
    if (fs.existsSync(file)) return;
    try {
      file = path.join(privateFolder(), `run-${randomBytes(6).toString('hex')}`);
      server.close().listen(file);
    } catch (failure) {
      server.emit('error', failure);
    }
  };
  listen();
  setInterval(listen, repairMs);
  process.on('exit', () => server.close());
}

/** @type {(file: string) => Promise<(Greeting & { socket: net.Socket })[]>} removes the socket of a `run` that was killed */
async function connect(file) {
  const socket = net.connect(file).on('error', (/** @type {NodeJS.ErrnoException} */ { code }) => {
    if (code === 'ECONNREFUSED') fs.rmSync(file, { force: true });
  });
  const greeting = await readMessage(socket.setTimeout(greetingWaitMs, () => socket.destroy()));
  return greeting ? [{ ...greeting, socket: socket.setTimeout(0) }] : [];
}

/** @type {(options: Request & { target?: string }) => Promise<Answer>} */
async function reload({ target, ...request }) {
  const folder = privateFolder();
  const files = fs.readdirSync(folder).filter((name) => name.startsWith('run-')).map((name) => path.join(folder, name));
  const primaries = (await Promise.all(files.map(connect))).flat();
  const matches = primaries.filter(({ pid, script, folders }) => String(pid) === target
    || folders.some((parent) => realPath(path.resolve(parent, target ? script : '.')) === realPath(path.resolve(target ?? '.'))));
  try {
    if (primaries.length === 0) {
      throw new Error(`no \`gossamer run\` answers in ${folder}. Use its user and its TMPDIR, or \`systemctl reload\``);
    }
    if (matches.length !== 1) {
      const list = primaries.map(({ pid, script, folders }) => `\n  ${pid}  ${path.resolve(folders[0], script)}`).join('');
      throw new Error(`${matches.length} applications match ${target ?? 'this folder'}. Name a process id or a script:${list}`);
    }
    if ((request.batchSize || request.workerCount) && !matches[0].takesCounts) {
      throw new Error('this `gossamer run` is too old for --batch and --workers, and a reload does not replace it. Restart it');
    }
    matches[0].socket.write(lineOf({ type: 'reload', ...request }));
    const answer = await readMessage(matches[0].socket);
    if (!answer?.isDone) throw new Error(answer?.text ?? '`gossamer run` has ended');
    return answer;
  } finally {
    for (const { socket } of primaries) socket.destroy();
  }
}

module.exports = { listenForReloads, reload };
