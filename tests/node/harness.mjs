// Servers in the test's own process, clients, and the checks that gossamer serves them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import { io as connectTo } from 'socket.io-client';
import { attach } from '../../gateway/npm_package/index.cjs';
import { event, patience_ms, until, within } from '../clients/lib/server.mjs';
import { isAlive, sumIn } from '../lib/launcher.mjs';
import { Front, viaFront } from './front/front.mjs';
import { childrenOf, readProc } from './project.mjs';
import { frontMode, isControl, socketIoPackage } from './variant.cjs';

export { isControl, itOnGossamer } from './project.mjs';

/** The class of the selected release. An import of 'socket.io' would always give the latest one. */
export const { Server } = await import(socketIoPackage);
export const transports = ['polling', 'websocket'];

/** A client that records its events in `heard`. */
export function client(t, url, options = {}) {
  const socket = connectTo(url, { forceNew: true, reconnection: false, timeout: patience_ms, ...viaFront(options) });
  socket.heard = [];
  socket.onAny((...args) => socket.heard.push(args));
  t.after(() => { socket.close(); });
  return socket;
}

/** A client that has connected, and has finished its upgrade if it has the default transports. */
export async function connected(t, url, options = {}) {
  const socket = client(t, url, options);
  const admitted = new Promise((resolve, reject) => socket.once('connect', resolve).once('connect_error', reject));
  await within(patience_ms, admitted, `the connection to ${url}`);
  if (!options.transports) await until(() => socket.io.engine.transport.name === 'websocket', 'the upgrade');
  return socket;
}

export const ask = (socket, ...args) => socket.timeout(patience_ms).emitWithAck(...args);

/** Takes all events that the server has sent to the client so far. The ack of `echo` follows them. */
export async function heardBy(socket) {
  await ask(socket, 'echo', 0);
  return socket.heard.splice(0);
}

export const answerEcho = (socket) => socket.on('echo', (value, ack) => ack(value));

/**
 * Starts a server on gossamer. Its `connect` fails unless the child has counted the client's handshake.
 * In a control, `gossamer` and `child` are undefined, and Engine.IO counts the handshakes.
 *
 * With FRONT, `port` and `url` lead to the front. `atPort` runs a function in the process that has this port, and `everywhere` in
 * each process. The function gets `{ io, server, notes }` and the further arguments, and can use no other variable.
 */
export async function serve(t, options = {}, { Release = Server, server = http.createServer(), scheme = 'http' } = {}) {
  const front = frontMode ? await Front.prepare() : undefined;
  const io = new Release(server, { ...options });
  front?.attach(io);
  io.on('connection', answerEcho);
  const gaps = [];
  const gossamer = isControl ? undefined : attach(io).on('gap', (gap) => gaps.push(gap));
  let sessions = 0;
  if (isControl) io.engine.on('connection', () => sessions++);
  const others = childrenOf(process.pid);
  await event(server.listen(0, '127.0.0.1'), 'listening');
  const child = childrenOf(process.pid).find((pid) => !others.includes(pid));
  t.after(async () => {
    if (front) {
      await front.close();
    } else {
      io.close();
      server.closeAllConnections();
      await until(() => !isAlive(child), 'the end of the child');
    }
    assert.deepEqual(gaps, []);
  });
  assert.equal(Boolean(child), !isControl, 'the server has a child, except in a control');
  const port = front ? await front.open(options) : server.address().port;
  const url = `${scheme}://127.0.0.1:${port}`;
  const metrics = async () => await gossamer.metrics() + (await front?.metrics() ?? '');
  const handshakes = async () => (isControl ? sessions : sumIn(await metrics(), 'handshakes_total', '"ok"'));
  let count = 0;
  async function connect(clientOptions, nsp = '') {
    const open = (usedOptions) => connected(t, url + nsp, usedOptions);
    const socket = await (front ? front.bring(open, clientOptions) : open(clientOptions));
    const expected = ++count;
    await until(async () => await handshakes() >= expected, 'the handshake in the metrics of the child');
    return socket;
  }
  const scope = { io, server, notes: [] };
  const atPort = async (action, ...args) => (front ? front.run(action, args) : action(scope, ...args));
  const everywhere = (action, ...args) => Promise.all([action(scope, ...args), ...front ? [atPort(action, ...args)] : []]);
  const allNotes = async () => (await everywhere(({ notes }) => notes)).flat();
  return { io, server, gossamer, front, child, port, url, connect, handshakes, gaps, atPort, everywhere, allNotes };
}

export const socketsOf = (pid) => fs.readdirSync(`/proc/${pid}/fd`).map((fd) => readProc(fs.readlinkSync, `${pid}/fd/${fd}`))
  .filter((target) => target.startsWith('socket:'));

/**
 * Checks that the only child of an application has the client's WebSocket, and the application has not. Returns its pid.
 * In a control, it checks that the application has the WebSocket and no child.
 */
export async function assertHeldByChild(app, socket) {
  const { localPort, remotePort } = socket.io.engine.transport.ws._socket;
  const portOf = (address) => parseInt(address?.split(':')[1], 16);
  let row;
  await until(() => {
    const rows = fs.readFileSync('/proc/net/tcp', 'utf8').split('\n').map((line) => line.trim().split(/\s+/));
    return (row = rows.find(([, local, remote]) => portOf(local) === remotePort && portOf(remote) === localPort));
  }, 'the connection in the table of the kernel');
  const name = `socket:[${row[9]}]`;
  const children = childrenOf(app.pid);
  assert.equal(children.length, isControl ? 0 : 1);
  if (isControl) return void assert.ok(socketsOf(app.pid).includes(name), 'Node has the WebSocket');
  assert.ok(socketsOf(children[0]).includes(name), 'the child has the WebSocket');
  assert.ok(!socketsOf(app.pid).includes(name), 'Node has closed its descriptor');
  return children[0];
}
