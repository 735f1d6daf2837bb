// Unmodified clients for ssh_test.py, behind the balancer at a URL, or behind a round-robin balancer for some addresses.
// Numbered events flow until the standard input ends. The program then prints how many were confirmed, and what went wrong.
//
//   ssh_audience.mjs backend|lobby API-KEY URL|ADDRESS...
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { releases } from '../clients/lib/deps.mjs';

const [kind, apiKey, ...addresses] = process.argv.slice(2);
const CLIENT_COUNT = 12;
const PATIENCE_MS = 60_000;

let turn = 0;
function pass(client, index, triesLeft) {
  const host = net.connect(3000, addresses[index % addresses.length]);
  host.once('error', () => (triesLeft > 0 ? pass(client, index + 1, triesLeft - 1) : client.destroy()));
  host.once('connect', () => {
    host.removeAllListeners('error').on('error', () => client.destroy());
    client.pipe(host).pipe(client);
  });
}
const balancer = net.createServer((client) => pass(client.on('error', () => {}), turn++, addresses.length));
balancer.listen(0, '127.0.0.1');
await once(balancer, 'listening');
const url = URL.canParse(addresses[0]) ? addresses[0] : `http://127.0.0.1:${balancer.address().port}`;

const problems = [];
async function connect() {
  const socket = releases[0].io(url, { forceNew: true });
  const heard = new Set();
  socket.on('said', (line) => heard.add(line.text));
  socket.on('connect_error', (error) => console.error(`a client cannot connect: ${error.message}`));
  await once(socket, 'connect', { signal: AbortSignal.timeout(PATIENCE_MS) });
  return { socket, heard };
}
const listeners = await Promise.all(Array.from({ length: CLIENT_COUNT }, connect));
const speaker = (await connect()).socket;
let recoveryCount = 0;
// A client that has not recovered knows that it may have missed events.
const informed = new Set();
for (const listener of listeners) {
  listener.socket.on('connect', () => {
    if (listener.socket.recovered) return ++recoveryCount;
    informed.add(listener);
    problems.push('a client has lost its session');
  });
}

async function say(text) {
  if (kind === 'lobby') {
    if (await speaker.timeout(2000).emitWithAck('say', text) !== true) throw new Error('the line is refused');
    const review = await speaker.timeout(10_000).emitWithAck('review', text);
    if (typeof review !== 'string') problems.push(`a worker has failed: ${JSON.stringify(review)}`);
    return;
  }
  const response = await fetch(`${url}/api/v1/emit`, {
    method: 'POST', headers: { authorization: `Bearer ${apiKey}` },
    body: JSON.stringify({ all: true, event: 'said', args: [{ text }] }),
  });
  if (!response.ok) throw new Error(await response.text());
  await response.arrayBuffer();
}

const [confirmed, failed] = [[], []];
const missedCount = () => listeners.filter((listener) => !informed.has(listener))
  .reduce((sum, { heard }) => sum + confirmed.filter((text) => !heard.has(text)).length, 0);
async function awaitDeliveries() {
  for (const deadline = Date.now() + PATIENCE_MS; missedCount() > 0 && Date.now() < deadline;) await sleep(100);
  for (const { socket, heard } of listeners.filter((listener) => !informed.has(listener))) {
    const missed = confirmed.filter((text) => !heard.has(text));
    if (missed.length > 0) console.error(`a client with connected=${socket.connected} has missed ${missed.join(', ')}`);
  }
}

// A node that writes its pid into this file is killed between two calls, because a crash loses the calls that it interrupts.
let clientsOfCrashed = 0;
async function crashIfAsked() {
  const pid = fs.existsSync('/run/crash') ? Number(fs.readFileSync('/run/crash', 'utf8')) : 0;
  if (pid === 0) return;
  fs.renameSync('/run/crash', '/run/crashed');
  await awaitDeliveries();
  const metrics = execFileSync('nsenter', [`--net=/proc/${pid}/ns/net`, 'curl', '-sS', 'http://127.0.0.1:9464/metrics'],
    { encoding: 'utf8' });
  clientsOfCrashed = Number(/^gossamer_sockets(?:\{.*\})? (\d+)/m.exec(metrics)[1]);
  process.kill(pid, 'SIGKILL');
  for (const deadline = Date.now() + PATIENCE_MS; fs.existsSync(`/proc/${pid}`) && Date.now() < deadline;) await sleep(10);
}

console.log('ready');
process.stdin.resume();
for (let number = 0; !process.stdin.readableEnded && number < 100_000; ++number) {
  // The speaker's own connection may end during a call, which then has no promise to keep.
  await say(`line ${number}`).then(() => confirmed.push(`line ${number}`), (error) => failed.push(error.message));
  await crashIfAsked();
  await sleep(50);
}
await awaitDeliveries();
console.log(JSON.stringify({
  confirmed: confirmed.length, failed, missed: missedCount(), recoveries: recoveryCount, problems, clientsOfCrashed,
}));
process.exit(0);
