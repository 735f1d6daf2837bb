// Unmodified clients with recovery, behind a round-robin balancer, for ssh_test.py.
// Numbered events flow until the standard input ends. The program then prints how many were confirmed, and what went wrong.
//
//   ssh_audience.mjs backend|lobby API-KEY ADDRESS...
import { once } from 'node:events';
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
const url = `http://127.0.0.1:${balancer.address().port}`;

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
for (const { socket } of listeners) {
  socket.on('connect', () => (socket.recovered ? ++recoveryCount : problems.push('a client has lost its session')));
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

const confirmed = [];
console.log('ready');
process.stdin.resume();
for (let number = 0; !process.stdin.readableEnded && number < 100_000; ++number) {
  // The speaker's own connection may end during a call, which then has no promise to keep.
  await say(`line ${number}`).then(() => confirmed.push(`line ${number}`), () => {});
  await sleep(50);
}
const missedCount = () => listeners.reduce((sum, { heard }) => sum + confirmed.filter((text) => !heard.has(text)).length, 0);
for (const deadline = Date.now() + PATIENCE_MS; missedCount() > 0 && Date.now() < deadline;) await sleep(100);
console.log(JSON.stringify({ confirmed: confirmed.length, missed: missedCount(), recoveries: recoveryCount, problems }));
process.exit(0);
