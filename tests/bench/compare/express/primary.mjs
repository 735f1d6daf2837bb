// Starts one worker for each port in PORTS, and prints READY when all listen. The arguments are the workers' flags and script.
import cluster from 'node:cluster';
import { once } from 'node:events';

cluster.setupPrimary({
  execArgv: process.argv.slice(2, -1), exec: process.argv.at(-1), args: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
});
const workers = process.env.PORTS.split(',').map((port) => cluster.fork({ PORT: port }));
const fail = () => process.exit(1);
cluster.on('exit', fail);
process.on('SIGTERM', () => {
  cluster.off('exit', fail);
  for (const worker of workers) worker.process.kill();
});
await Promise.all(workers.map((worker) => once(worker, 'listening')));
console.log('READY');
