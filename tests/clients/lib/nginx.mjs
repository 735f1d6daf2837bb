// nginx in front of several servers. It gives each request to the next one.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { until } from './server.mjs';

const running = new Set();
process.once('exit', () => { for (const stop of running) stop(); });

/** How it passes requests on. The second and third are common mistakes in configurations. */
export const ways = {
  'HTTP/1.1': 'proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $wanted;',
  'HTTP/1.0': 'proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $wanted;',
  'no upgrades': 'proxy_http_version 1.1; proxy_set_header Connection "";',
};

/** Whether something accepts connections. `where` is as for net.connect. */
export async function accepts(where) {
  const socket = net.connect(where);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

const configuration = (port, servers, way) => `
  map $http_upgrade $wanted { default upgrade; '' ''; }
  upstream nodes { ${servers.map((one) => `server 127.0.0.1:${one};`).join(' ')} keepalive 64; }
  server {
    listen 127.0.0.1:${port};
    location / { proxy_pass http://nodes; proxy_set_header Host $http_host; proxy_buffering off; ${ways[way]} }
  }`;

/** Passes what comes to `port` on to `servers`, which are ports of 127.0.0.1. `way` is one of `ways`, or makes a configuration. */
export async function startNginx(port, servers, way = 'HTTP/1.1') {
  const folder = mkdtempSync(path.join(tmpdir(), 'gossamer-nginx-'));
  const files = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder};`).join(' ');
  const write = (now) => writeFileSync(path.join(folder, 'nginx.conf'), `
    daemon off; user root; worker_processes 1; worker_shutdown_timeout 1s; error_log stderr notice; pid ${folder}/pid;
    events { worker_connections 16384; }
    http {
      access_log off; client_max_body_size 0; ${files}
      ${typeof now === 'string' ? configuration(port, servers, now) : now(port, servers)}
    }`);
  write(way);
  const program = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], {
    env: { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` }, stdio: ['ignore', 'ignore', 'pipe'],
  });
  let errors = '';
  program.stderr.on('data', (text) => { errors = (errors + text).slice(-200_000); });
  const ended = once(program, 'exit');
  const stop = () => {
    if (!running.delete(stop)) return;
    program.kill('SIGTERM'); // after SIGKILL its worker would stay
    rmSync(folder, { recursive: true, force: true });
  };
  running.add(stop);
  program.unref();
  program.stderr.unref();
  const end = Date.now() + 20_000;
  while (!await accepts({ port, host: '127.0.0.1' })) {
    if (program.exitCode !== null || Date.now() > end) throw new Error(`nginx does not listen: ${errors}`);
    await new Promise((resolve) => { setTimeout(resolve, 20); });
  }
  return {
    /** Goes on with another `way`. Resolves when the old worker accepts no more connections. */
    async reload(other) {
      write(other);
      errors = '';
      program.kill('SIGHUP');
      await until(() => errors.includes('gracefully shutting down'), () => `the reload of nginx: ${errors}`);
    },
    async close() {
      program.ref(); // otherwise nothing may be left that this process waits for
      stop();
      await ended;
    },
  };
}
