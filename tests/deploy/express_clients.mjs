// Logs users into examples/express at a URL, prints `connected`, and lets them talk until stdin ends. By then each must have
// recovered its session at least once, never have lost it, and have heard the same messages as all others, each once.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { releases } from '../clients/lib/deps.mjs';
import { until } from '../clients/lib/server.mjs';

const [url] = process.argv.slice(2);

async function logIn(user, options) {
  const answer = await fetch(`${url}/account/login`, { method: 'POST', body: new URLSearchParams({ user }), redirect: 'manual' });
  const cookie = answer.headers.getSetCookie().map((line) => line.split(';')[0]).join('; ');
  const socket = releases[0].io(url, { forceNew: true, extraHeaders: { cookie }, ...options });
  const client = { user, socket, heard: [], connectCount: 0 };
  socket.io.on('reconnect_attempt', () => (socket.receiveBuffer.length = 0)); // The example's page does the same.
  socket.on('said', (speaker, text) => client.heard.push(`${speaker} ${text}`));
  socket.on('connect', () => assert.equal(socket.recovered, client.connectCount++ > 0, `${user} has lost its session`));
  socket.on('connect_error', (error) => assert.ok(socket.active, `${user} is refused: ${error}`));
  await until(() => socket.connected, `the connection of ${user}`);
  return client;
}

const choices = [{}, {}, { transports: ['polling'] }, { transports: ['websocket'] }];
const clients = await Promise.all([choices, choices, choices].flat().map((options, index) => logIn(`user${index}`, options)));
let round = 0;
const talking = setInterval(() => clients[++round % clients.length].socket.emit('say', String(round)), 40);
console.log('connected');
await once(process.stdin.resume(), 'end');

// A message that a client says into a closing connection is lost for all. So each must first be heard again.
const lastRound = round;
const hasSpokenAgain = ({ user, heard }) => heard.some((line) => line.startsWith(`${user} `) && line.split(' ')[1] > lastRound);
await until(() => clients.every((client) => client.connectCount > 1 && hasSpokenAgain(client)), 'the return of all clients');
clearInterval(talking);
for (const { socket } of clients) socket.emit('say', 'bye');
await until(() => clients.every(({ heard }) => clients.every(({ user }) => heard.includes(`${user} bye`))), 'the last messages');

const messages = [...new Set(clients.flatMap(({ heard }) => heard))].sort();
for (const { heard } of clients) assert.deepEqual(heard.sort(), messages);
process.exit(0);
