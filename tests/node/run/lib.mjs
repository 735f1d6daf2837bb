// An application under `gossamer run`, and its clients.
import fs from 'node:fs';
import path from 'node:path';
import { io } from 'socket.io-client';
import { Process, isAlive, patience_ms, program, temporaryFolder, until } from '../../lib/launcher.mjs';
import { childrenOf, fromRoot, makeProject, readProc, urlOf } from '../project.mjs';

const cli = fromRoot('gateway/npm_package/cli.cjs');
export const rules = { GOSSAMER_AFFINITY: 'query:game' };

/** The source of a server that evaluates what its clients ask. */
export const source = (version, extra = '') => `const version = ${version};
  const server = require('node:http').createServer((request, response) => response.end(String(version)));
  const io = new (require('socket.io').Server)(server, { connectionStateRecovery: {} });
  io.on('connection', (socket) => socket.on('run', async (code, ack) => ack?.(await eval(code))).emit('hello'));
  server.listen(0, '127.0.0.1', () => console.log('listening http://127.0.0.1:' + server.address().port));
  ${extra}`;

export const ask = (socket, code) => socket.timeout(patience_ms).emitWithAck('run', code);
export const descendantsOf = (pid) => childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)]);
export const allEnded = (pids) => until(() => !pids.some(isAlive), `the end of ${pids}`);
export const workersIn = (text) => /serves? \((.*?)\)/.exec(text)[1].split(', ').map(Number);

/** Returns the inode of the listening socket, in the notation of an epoll set. */
export function listenerOf({ url }) {
  const ending = `:${Number(new URL(url).port).toString(16).toUpperCase().padStart(4, '0')}`;
  const row = fs.readFileSync('/proc/net/tcp', 'utf8').split('\n').map((line) => line.trim().split(/\s+/))
    .find(([, local, , state]) => local?.endsWith(ending) && state === '0A');
  return row && `ino:${Number(row[9]).toString(16)} `;
}

/** Returns the processes that watch the site's port. */
export function acceptorsOf(site) {
  const listener = listenerOf(site);
  const watches = (pid) => fs.globSync(`${pid}/fdinfo/*`, { cwd: '/proc' })
    .some((file) => readProc(fs.readFileSync, file).includes(listener));
  return listener ? [site.app.pid, ...childrenOf(site.app.pid)].filter(watches) : [];
}

export async function exitCodeOf(command) {
  return (await command.waitFor(() => command.exit, 'the end')).code;
}

export class Site {
  constructor(t, files = {}, env = {}) {
    this.t = t;
    this.folder = makeProject({ 'app.cjs': source(1), ...files });
    this.env = { GOSSAMER_PROGRAM: path.resolve(program), TMPDIR: temporaryFolder(), ...env };
  }

  command(args, { launcher = [], ...options } = {}) {
    const command = new Process([...launcher, process.execPath, cli, ...args], { cwd: this.folder, env: this.env, ...options });
    this.t.after(() => command.end(launcher.length > 0 ? 'SIGKILL' : 'SIGTERM'));
    return command;
  }

  async run(args = ['--workers', '2', 'app.cjs'], options = {}) {
    this.app = this.command(['run', ...args], options);
    await this.app.says('the primary is');
    this.workers = workersIn(this.app.output);
    this.url = await urlOf(this.app);
    return this;
  }

  write(text) { fs.writeFileSync(`${this.folder}/app.cjs`, text); }

  /** Returns the exit code, a space and the output. */
  async reload(...args) {
    const command = this.command(['reload', ...args]);
    return `${await exitCodeOf(command)} ${command.output}`;
  }

  /** The socket's `closedAt` has the time of each disconnect. */
  async connect(query = {}) {
    const socket = Object.assign(io(this.url, { query, forceNew: true, reconnectionDelay: 100 }), { closedAt: [] });
    socket.on('disconnect', () => socket.closedAt.push(performance.now()));
    this.t.after(() => socket.close());
    await this.app.waitFor(() => socket.connected && socket.io.engine.transport.name === 'websocket', 'a connection');
    return socket;
  }

  /** Blocks a worker for five minutes, and returns its pid. */
  async hang() {
    (await this.connect()).emit('run', `console.log('hangs', process.pid);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300_000)`, () => {});
    return Number((await this.app.says(/hangs (\d+)/))[1]);
  }
}
