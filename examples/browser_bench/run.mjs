// Runs many clients in Node, and prints their figures.
import { parseArgs } from 'node:util';
import { io } from './official_client.mjs';
import { Clients } from './web/clients.mjs';
import { counters, empty, formatMs, merge, percentile } from './web/figures.mjs';

const usage = `usage: node run.mjs [--url http://127.0.0.1:3000] [--clients 100] [--rate 10] [--seconds 10]
                    [--timeout 5] [--transport websocket|polling]`;

function readSettings() {
  const text = /** @type {const} */ ({ type: 'string' });
  const { values } = parseArgs({
    options: { url: text, clients: text, rate: text, seconds: text, timeout: text, transport: text },
  });
  /** @param {'clients' | 'rate' | 'seconds' | 'timeout'} name @param {number} fallback */
  const positive = (name, fallback) => {
    const value = Number(values[name] ?? fallback);
    if (!Number.isFinite(value) || value <= 0) throw new Error(`--${name} needs a number above 0`);
    return value;
  };
  const { url = 'http://127.0.0.1:3000', transport = 'websocket' } = values;
  if (!/^(http|ws)s?:\/\/./.test(url)) throw new Error('--url needs an address such as http://127.0.0.1:3000');
  if (transport !== 'websocket' && transport !== 'polling') throw new Error('--transport needs websocket or polling');
  const clients = positive('clients', 100);
  if (!Number.isInteger(clients)) throw new Error('--clients needs a whole number');
  const rate = positive('rate', 10);
  const events = Math.max(1, Math.round(rate * positive('seconds', 10)));
  return { url, transport, clients, rate, events, timeout: positive('timeout', 5) };
}

if (process.argv.includes('--help')) {
  console.log(usage);
  process.exit(0);
}

let settings;
try {
  settings = readSettings();
} catch (error) {
  console.error(`${/** @type {Error} */ (error).message}\n${usage}`);
  process.exit(2);
}

const clients = new Clients(io, settings);
process.once('SIGINT', () => clients.stop());
let total = empty();
const progress = setInterval(() => {
  const part = clients.take();
  total = merge(total, part);
  console.error(`${total.connected - total.closed} clients, ${part.received} echoes, p99 ${formatMs(percentile(part, 0.99))}`);
}, 1000);
await clients.done;
clearInterval(progress);
total = merge(total, clients.take());

for (const name of counters) console.log(name.padEnd(10), String(total[name]));
for (const [name, share] of Object.entries({ p50: 0.5, p99: 0.99, max: 1 })) {
  console.log(name.padEnd(10), formatMs(percentile(total, share)));
}
if (total.problem) console.error(`${settings.url}: ${total.problem}`);
const faults = total.failed + total.closed + total.lost + total.doubled + total.reordered + total.stray;
process.exitCode = faults > 0 ? 1 : 0;
setTimeout(() => process.exit(), 2000).unref(); // a server that hangs does not let the connections close
