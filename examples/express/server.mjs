// Runs app.mjs in several workers on one port, and replaces a worker that ends.
// SIGUSR2 replaces all workers, one by one. SIGTERM and SIGINT stop them.
import cluster from 'node:cluster';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';

/** @typedef {import('node:cluster').Worker} Worker */

const workerCount = Number(process.env.WORKERS ?? 3);
if (!Number.isInteger(workerCount) || workerCount < 1) throw new Error('WORKERS must be a whole number above 0');

// With a common secret, each worker accepts the cookies of the others.
if (process.env.NODE_ENV !== 'production') process.env.SESSION_SECRET ||= randomBytes(32).toString('hex');
if (!process.env.SESSION_SECRET) throw new Error('SESSION_SECRET must be set in production, to the same value on all hosts');

/** @type {Set<Worker>} the workers that run, and have not been told to stop */
const workers = new Set();
let isStopping = false;
let lastChange = Promise.resolve();

/** @param {() => Promise<void>} change runs after the earlier ones, so that the number of workers stays right */
const enqueue = (change) => (lastChange = lastChange.then(change));

/** @returns {Promise<boolean>} true once the worker listens, or false if it does not start */
async function startWorker() {
  if (isStopping) return false;
  const worker = cluster.fork();
  workers.add(worker);
  let hasListened = false;
  return new Promise((resolve) => {
    worker.on('error', (error) => console.error(`worker ${worker.process.pid}: ${error.message}`));
    worker.once('listening', ({ address, port }) => {
      console.log(`listening http://${address}:${port} in worker ${worker.process.pid}`);
      hasListened = true;
      resolve(true);
    });
    // A worker that fails before it listens is not replaced, because the next one would fail too.
    worker.once('exit', () => {
      if (workers.delete(worker) && hasListened) setTimeout(enqueue, 1000, startMissingWorkers);
      resolve(false);
    });
  });
}

async function startMissingWorkers() {
  await Promise.all(Array.from({ length: workerCount - workers.size }, startWorker));
}

/** @param {Worker} worker */
async function stopWorker(worker) {
  if (!workers.delete(worker)) return;
  const deadline = setTimeout(() => {
    console.error(`worker ${worker.process.pid} does not stop, and is killed`);
    process.exitCode = 1;
    worker.process.kill('SIGKILL');
  }, 20_000);
  worker.process.kill('SIGTERM');
  await new Promise((resolve) => worker.once('exit', resolve));
  clearTimeout(deadline);
}

// A worker stops only when its successor listens, so the port stays open and its sessions have a place to go.
async function reload() {
  for (const worker of [...workers]) {
    if (!await startWorker()) return console.error('a new worker does not start, so the reload ends');
    await stopWorker(worker);
  }
  await startMissingWorkers();
  console.log('reloaded');
}

// A container ends with its first process, so the primary does not exit here: Node ends it after its last worker.
function stop() {
  isStopping = true;
  process.exitCode = 0;
  workers.forEach(stopWorker);
}

cluster.setupPrimary({ exec: fileURLToPath(new URL('app.mjs', import.meta.url)) });
process.exitCode = 1; // Without a signal, the primary ends only if no worker can start.
process.on('SIGTERM', stop).on('SIGINT', stop).on('SIGUSR2', () => enqueue(reload));
enqueue(startMissingWorkers);
