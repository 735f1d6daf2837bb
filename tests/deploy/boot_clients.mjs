// Official clients for boot_test.py.
//
//   boot_clients.mjs chat URL...      one client at each URL; ends when each has heard all the others
//   boot_clients.mjs hold URL COUNT   prints `connected`; when all are closed, prints why and when, as JSON
import assert from 'node:assert/strict';
import { releases } from '../clients/lib/deps.mjs';

const [mode, ...rest] = process.argv.slice(2);
setTimeout(() => { throw new Error(`${mode}: not done within 150 s`); }, 150_000).unref();

function connect(url, i) {
  const socket = releases[i % releases.length].io(url, { forceNew: true, reconnection: false });
  return new Promise((resolve, reject) => { socket.on('connect', () => resolve(socket)).on('connect_error', reject); });
}

async function ask(socket, ...args) {
  const answer = await new Promise((resolve) => { socket.emit(...args, resolve); });
  assert.ok(answer.ok, JSON.stringify(answer));
}

if (mode === 'chat') {
  const sockets = await Promise.all(rest.map(connect));
  const heard = sockets.map((socket) => new Promise((resolve) => {
    const senders = new Set([socket.id]);
    socket.on('message', ({ from }) => { if (senders.add(from.id).size === sockets.length) resolve(); });
  }));
  for (const socket of sockets) {
    await ask(socket, 'hello', socket.id.slice(-20));
    await ask(socket, 'join', 'lobby');
  }
  // A node learns of a join on another one a moment later, so they keep talking.
  const talk = setInterval(() => { for (const socket of sockets) ask(socket, 'message', 'lobby', 'hello'); }, 600);
  await Promise.all(heard);
  clearInterval(talk);
  for (const socket of sockets) socket.disconnect();
} else {
  const sockets = await Promise.all(Array.from({ length: Number(rest[1]) }, (_, i) => connect(rest[0], i)));
  const closed = sockets.map((socket) => new Promise((resolve) => {
    socket.on('disconnect', (reason) => resolve({ reason, time: Date.now() / 1000 }));
  }));
  console.log('connected');
  console.log(JSON.stringify(await Promise.all(closed)));
}
