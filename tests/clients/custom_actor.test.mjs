// examples/custom_actor with a real client: CUSTOM_ACTOR_BIN is the front program, and CUSTOM_ACTOR_WORKER_BIN the
// worker. Release 0.1 has one program for both.
import assert from 'node:assert/strict';
import { after, before, beforeEach, it } from 'node:test';
import { Process } from '../lib/launcher.mjs';
import { releases } from './lib/deps.mjs';
import { freePorts } from './lib/ports.mjs';
import { event, patience_ms, startProgram, until, within } from './lib/server.mjs';

let server, worker;
before(async () => {
  if (!process.env.CUSTOM_ACTOR_BIN) throw new Error('set CUSTOM_ACTOR_BIN to the custom_actor program');
  const seed = `127.0.0.1:${await freePorts(1)}`;
  server = await startProgram([process.env.CUSTOM_ACTOR_BIN], { PORT: '0', GOSSAMER_CLUSTER_LISTEN: seed });
  if (!process.env.CUSTOM_ACTOR_WORKER_BIN) return;
  const env = { GOSSAMER_CLUSTER_LISTEN: '127.0.0.1:0', GOSSAMER_CLUSTER_JOIN: seed };
  worker = new Process([process.env.CUSTOM_ACTOR_WORKER_BIN], { env });
  const first = await connect();
  await until(async () => await ask(first, 'say', 'bot, hello') && first.heard.length > 0, 'the bot');
  await ask(first, 'say', 'bot, repeat last');
  await until(() => first.heard.at(-1).text === 'last', 'the last answer');
});
after(async () => {
  for (const socket of sockets) socket.disconnect();
  await worker?.stop();
  await server?.stop();
});

const sockets = [];
let a, b;
beforeEach(async () => { [a, b] = [await connect(), await connect()]; });

async function connect() {
  const socket = releases[0].io(server.url, { forceNew: true, reconnection: false });
  sockets.push(socket);
  socket.heard = [];
  socket.on('said', (line) => socket.heard.push(line));
  await event(socket, 'connect');
  return socket;
}
const ask = (socket, ...args) => within(patience_ms, new Promise((resolve) => { socket.emit(...args, resolve); }), args[0]);

it('sends a message to the other clients, and the bot stays silent', async () => {
  assert.equal(await ask(a, 'say', 'anybody here?'), true);
  await until(() => b.heard.length === 1, 'the line');
  assert.deepEqual(b.heard, [{ from: a.id, text: 'anybody here?' }]);
  assert.deepEqual(a.heard, []);
});

it('lets the bot answer all clients once when it is addressed', async () => {
  await ask(a, 'say', 'bot, hello');
  await ask(a, 'say', 'bot, repeat \u{1F600} "twice"');
  await ask(a, 'say', 'bot, dance');
  const answers = ['hello', '\u{1F600} "twice"', "I know 'hello' and 'repeat ...'"].map((text) => ({ from: 'bot', text }));
  await until(() => a.heard.length === 3 && b.heard.length === 6, 'the answers');
  assert.deepEqual(a.heard, answers);
  assert.deepEqual(b.heard.filter((line) => line.from === 'bot'), answers);
});

it('records the last hundred lines, including those of the bot', async () => {
  await ask(a, 'say', 'bot, repeat recorded');
  await until(async () => (await ask(b, 'history')).at(-1)?.text === 'recorded', 'the bot in the history');
  const history = await ask(b, 'history');
  assert.deepEqual(history.slice(-2), [{ from: a.id, text: 'bot, repeat recorded' }, { from: 'bot', text: 'recorded' }]);
  for (let i = 0; i < 120; i++) await ask(a, 'say', `line ${i}`);
  await until(async () => (await ask(a, 'history')).at(-1)?.text === 'line 119', 'the last line');
  assert.deepEqual((await ask(a, 'history')).map((line) => line.text), Array.from({ length: 100 }, (_, i) => `line ${i + 20}`));
});
