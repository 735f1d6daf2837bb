// Runs app.mjs in three workers on one port. SIGUSR2 replaces them, one by one. SIGTERM and SIGINT stop them.
import cluster from 'node:cluster';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const workerCount = 3;
const workers = () => Object.values(cluster.workers ?? {}).filter((worker) => worker !== undefined);
let isStopping = false;

/** @returns {Promise<boolean>} true once the worker listens, or false if it does not start */
async function startWorker() {
  if (isStopping) return false;
  return new Promise((resolve) => cluster.fork().once('listening', () => resolve(true)).once('exit', () => resolve(false)));
}

// A worker stops only when its successor listens. At SIGTERM, gossamer hands its games to the workers that stay.
async function roll() {
  for (const worker of workers()) {
    if (!await startWorker()) return console.error('a new worker does not start, so the roll ends');
    if (worker.process.kill('SIGTERM')) await once(worker.process, 'exit');
  }
  console.log('rolled');
}

function stop() {
  isStopping = true;
  process.exitCode = 0;
  for (const worker of workers()) worker.process.kill('SIGTERM');
}

cluster.setupPrimary({ exec: fileURLToPath(new URL('app.mjs', import.meta.url)) });
cluster.on('fork', (worker) => worker.on('error', (error) => console.error(`worker ${worker.process.pid}: ${error.message}`)));
cluster.on('listening', (worker, { address, port }) => {
  console.log(`listening http://${address}:${port} in worker ${worker.process.pid}`);
});

/** @type {Promise<unknown>} */
let lastChange = Promise.all(Array.from({ length: workerCount }, startWorker));
process.exitCode = 1; // Without a signal, the primary ends only if all workers have failed.
process.on('SIGTERM', stop).on('SIGINT', stop).on('SIGUSR2', () => { lastChange = lastChange.then(roll); });
console.log(`to replace all workers: kill -USR2 ${process.pid}`);
