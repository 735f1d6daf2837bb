// `gossamer bench`, and a server of Node's socket.io for it, which may have planted faults.
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { Server } from 'socket.io';
import { spawnCommand } from '../../lib/launcher.mjs';

/** Starts it. `done` gives { code, stdout, stderr }. `before` is a command that runs it. */
export function startBench(args, before = []) {
  const [program, ...rest] = [...before, process.env.GOSSAMER_BIN, 'bench', ...args.map(String)];
  const child = spawnCommand(program, rest, { stdio: ['ignore', 'pipe', 'pipe'], timeout: 120_000, killSignal: 'SIGKILL' });
  const output = { stdout: '', stderr: '' };
  for (const name of Object.keys(output)) child[name].on('data', (part) => { output[name] += part; });
  return { child, output, done: once(child, 'close').then(([code]) => ({ code, ...output })) };
}

/** A short test with a long timeout, unless `args` say otherwise. The JSON, with `code`. */
export async function bench(...args) {
  const defaults = Object.entries({ '--clients': 6, '--warm-up': 0, '--duration': 0.3, '--timeout': 60 });
  const missing = defaults.filter(([flag]) => !args.includes(flag)).flat();
  const { code, stdout, stderr } = await startBench([...args, '--json', ...missing]).done;
  if (stdout === '') throw new Error(`gossamer bench ${args.join(' ')}: exit code ${code}\n${stderr}`);
  return { code, ...JSON.parse(stdout) };
}

/** The application of the scenarios, in each namespace. `pass(send, socket)` decides what becomes of an event. */
export async function startNode(t, { pass = (send) => send(), tls, options, answer } = {}) {
  const server = (tls ? https : http).createServer(tls ?? {}, answer ?? ((_, response) => response.writeHead(404).end()));
  const io = new Server(server, options);
  const serve = (socket) => {
    socket.on('echo', (text) => pass(() => socket.emit('echo', text), socket));
    socket.on('ping', (text, ack) => ack(text));
    socket.on('join', (room, ack) => { socket.join(room); ack('ok'); });
    socket.on('broadcast', (text) => pass(() => socket.nsp.emit('broadcast', text), socket));
    socket.on('room', (room, text) => pass((to = room) => socket.nsp.to(to).emit('room', text), socket));
  };
  for (const name of ['/', '/chat']) io.of(name).on('connection', serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    io.close();
    server.closeAllConnections();
  });
  return { io, server, url: `${tls ? 'https' : 'http'}://127.0.0.1:${server.address().port}` };
}
