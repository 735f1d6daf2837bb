// What the benchmarks of ../http have in common. The servers run on CPU 0, and the clients on that of this process.
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { readVariable } from '../lib/driver.mjs';
import * as option from '../lib/options.mjs';

const { WebSocket } = createRequire(new URL('../../redis/', import.meta.url))('ws');

export const seconds = readVariable('SECONDS_EACH', option.seconds(3));
export const repetitions = readVariable('REPETITIONS', option.count(3));

/** A client that gives the text of each event to `heard`. */
export const connect = (port, heard) => new Promise((resolve, reject) => {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket.io/?EIO=4&transport=websocket`, { perMessageDeflate: false });
  socket.on('error', reject);
  socket.on('message', (data) => {
    const text = data.toString('latin1');
    if (text[0] === '0') socket.send('40');
    else if (text[0] === '2') socket.send('3');
    else if (text.startsWith('40')) resolve(socket);
    else if (text.startsWith('42')) heard(text);
  });
});

/** Sends events at a steady rate, and returns how many. */
export async function emitFor(time, rate, emit) {
  const begin = performance.now();
  let sent = 0;
  for (let now = begin; now < begin + time * 1000; now = performance.now()) {
    for (; sent < (now - begin) * rate / 1000; sent++) emit();
    await sleep(1);
  }
  return sent;
}
