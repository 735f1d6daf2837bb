// Starts the servers of a comparison. All of them run on CPU 0.
import { Process } from '../../lib/launcher.mjs';

const stop_ms = 5000;

/** Starts a server and waits until it is ready. `ending()` says how it has ended, and `says(text)` waits for output. */
export async function launch(command, env) {
  const server = new Process(['taskset', '-c', '0', ...command], { env: { NODE_ENV: 'production', ...env }, echo: true });
  // Only the standard output counts, because a server may log these words before it is ready.
  let printed = '';
  server.child.stdout.on('data', (text) => { printed += text; });
  await server.waitFor(() => /READY|listening|Ready to accept/.test(printed), 'the start').catch(async (error) => {
    await server.end('SIGKILL');
    throw error;
  });
  const ending = () => (server.alive() ? undefined : server.child.signalCode ?? `exit code ${server.child.exitCode}`);
  const says = (text) => server.says(text);
  return { port: Number(env.PORT), pid: server.pid, ending, says, stop: () => server.end('SIGTERM', stop_ms) };
}
