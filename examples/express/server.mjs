// Runs app.mjs in several workers on one port, and replaces a worker that ends.
import cluster from 'node:cluster';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';

// With a common secret, each worker accepts the cookies of the others.
process.env.SESSION_SECRET ||= randomBytes(32).toString('hex');

// A worker that fails before it listens is not replaced, because the next one would fail too.
function startWorker() {
  const worker = cluster.fork();
  worker.once('listening', ({ address, port }) => {
    console.log(`listening http://${address}:${port} in worker ${worker.process.pid}`);
    worker.once('exit', () => setTimeout(startWorker, 1000));
  });
}

cluster.setupPrimary({ exec: fileURLToPath(new URL('app.mjs', import.meta.url)) });
for (let i = 0; i < Number(process.env.WORKERS ?? 3); i++) startWorker();
process.exitCode = 1; // The primary ends by itself only if no worker can start.
