// What the tests of connections and messages share. Everything that they start ends after each test.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { releases } from '../clients/lib/deps.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { event, startProgram, startServer, until } from '../clients/lib/server.mjs';
import { spawnCommand } from '../lib/launcher.mjs';
import { Redis } from './redis.mjs';

/** Runs a program to its end. */
export async function run(command, args, env = {}) {
  const options = { env: { ...process.env, ...env }, stdio: ['ignore', 'ignore', 'pipe'], timeout: 60_000 };
  const child = spawnCommand(command, args, options);
  let errors = '';
  child.stderr.on('data', (chunk) => { errors += chunk; });
  const code = await new Promise((resolve) => { child.once('close', resolve); });
  return { code, errors };
}

export const emit = (url, more = [], env = {}) =>
  run(process.env.GOSSAMER_PROGRAM, ['emit', '--redis', url, ...more, 'news'], env);

export const logs = (server, pattern) => until(() => pattern.test(server.errors()), () => `${pattern} in ${server.errors()}`);

export const hears = (client, name) =>
  until(() => client.heard.some(([one]) => one === name), () => `${name} in ${JSON.stringify(client.heard)}`);

/** `it(name, scene(async (s) => ...))` */
export const scene = (body) => async () => {
  const ends = [];
  const folder = mkdtempSync(join(tmpdir(), 'gossamer-redis-'));
  try {
    await body({
      file: (name) => join(folder, name),
      atEnd: (end) => ends.push(end),
      async redis(more = []) {
        const redis = await new Redis(await freePorts(1)).start(['--dir', folder, ...more]);
        ends.push(() => redis.process.signalCode === null && redis.process.exitCode === null && redis.stop());
        return redis;
      },
      async server(url, env = {}) {
        const server = await startServer('matrix', { REDIS_URL: url, LOG: 'info', LANES: '1', ...env });
        ends.push(() => server.stop());
        return server;
      },
      async node(url, env = {}) {
        const node = await startProgram([process.execPath, fileURLToPath(new URL('node_server.mjs', import.meta.url))],
          { REDIS_URL: url, ADAPTER: '@socket.io/redis-adapter', PORT: String(await freePorts(1)), ...env });
        ends.push(() => node.stop());
        return { http: node.url };
      },
      async client(server, nsp = '', release = releases[0]) {
        const socket = release.io(server.http + nsp, { transports: ['websocket'], forceNew: true, reconnection: false });
        ends.push(() => socket.disconnect());
        socket.heard = [];
        socket.onAny?.((...all) => { if (all[0] !== 'auth') socket.heard.push(all); });
        await event(socket, 'connect');
        return socket;
      },
    });
  } finally {
    for (const end of ends.reverse()) await end();
    rmSync(folder, { recursive: true });
  }
};
