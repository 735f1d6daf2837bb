// Starts the servers of a comparison. All of them run on CPU 0.
import { spawn } from 'node:child_process';

const start_ms = 30_000;
const stop_ms = 5000;

/** Starts a server and waits until it is ready. `ending()` says how it has ended, if it has. */
export async function launch(command, env) {
  const child = spawn('taskset', ['-c', '0', ...command], {
    env: { ...process.env, NODE_ENV: 'production', ...env }, stdio: ['ignore', 'pipe', 'inherit'],
  });
  const kill = () => child.kill('SIGKILL');
  process.once('exit', kill);
  const ended = new Promise((resolve) => { child.once('exit', resolve); }).then(() => process.off('exit', kill));
  const ending = () => child.signalCode ?? (child.exitCode === null ? undefined : `exit code ${child.exitCode}`);
  const within = (ms, awaited) => {
    const timer = setTimeout(kill, ms);
    return awaited.finally(() => clearTimeout(timer));
  };
  await within(start_ms, new Promise((resolve, reject) => {
    child.stdout.on('data', (text) => { if (/READY|listening|Ready to accept/.test(text)) resolve(); });
    child.once('error', reject);
    ended.then(() => reject(new Error(`the server did not get ready (${ending()})`)));
  }));
  const stop = () => {
    child.kill('SIGTERM');
    return within(stop_ms, ended);
  };
  return { port: Number(env.PORT), pid: child.pid, ending, stop };
}
