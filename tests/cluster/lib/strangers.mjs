// New connections at a steady rate, each with one request.
//
// They have their own thread. Thousands of official clients block theirs for seconds, and a connection that stays silent for a
// node's whole drain time is rightly closed.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker, isMainThread, parentPort, workerData } from 'node:worker_threads';
import { get } from '../../lib/launcher.mjs';

/** `rate` is per second. The returned function stops them, and gives the number of answers and the causes of the failures. */
export async function startStrangers(port, rate) {
  const worker = new Worker(new URL(import.meta.url), { workerData: { port, rate } });
  worker.unref();
  await once(worker, 'message');
  return async () => {
    worker.postMessage('stop');
    const [outcome] = await once(worker, 'message');
    return outcome;
  };
}

async function connectUntilStopped({ port, rate }) {
  const outcome = { answered: 0, failed: [] };
  const open = [];
  let running = true;
  parentPort.once('message', () => { running = false; });
  parentPort.postMessage('started');
  for (const begin = performance.now(); running; await sleep(5)) {
    for (const due = (performance.now() - begin) * rate / 1000; open.length < due;) {
      open.push(get(port, '/socket.io/?EIO=4&transport=polling').then(({ status }) => {
        if (status === 200) outcome.answered++;
        else outcome.failed.push(String(status));
      }, (error) => outcome.failed.push(error.code)));
    }
  }
  await Promise.all(open);
  parentPort.postMessage(outcome);
}

if (!isMainThread) await connectUntilStopped(workerData);
