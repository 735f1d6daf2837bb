// Reserves ports for servers that cannot use port 0: others must know the port first, or the server restarts on it.
//
// A port belongs to the process that has bound UDP port `port + lock_offset` of 127.0.0.1. The kernel releases that lock when the
// process ends. tests/program/ports.py follows the same rule.
import dgram from 'node:dgram';
import net from 'node:net';

// Below the ports that systems give to outgoing connections (Linux: from 32768). Otherwise a client of some test may take a port
// between our look at it and the server's start.
const lowest = 12_000;
const highest = 20_000;
const lock_offset = 12_000;

/** Opens `socket` by `open` and says whether that worked. */
const opens = (socket, open) => new Promise((resolve, reject) => {
  socket.once('error', (error) => (error.code === 'EADDRINUSE' ? resolve(false) : reject(error)));
  open(() => resolve(true));
});

async function isFree(port) {
  const tcp = net.createServer();
  const udp = dgram.createSocket('udp4');
  const free = [
    await opens(tcp, (done) => tcp.listen(port, '127.0.0.1', done)),
    await opens(udp, (done) => udp.bind(port, '127.0.0.1', done)),
  ];
  await Promise.all([new Promise((resolve) => { tcp.close(resolve); }), new Promise((resolve) => { udp.close(resolve); })]);
  return free.every(Boolean);
}

async function reserve(port) {
  const lock = dgram.createSocket('udp4');
  if (await opens(lock, (done) => lock.bind(port + lock_offset, '127.0.0.1', done))) {
    lock.unref();
    return isFree(port);
  }
  lock.close();
  return false;
}

/** The first of `count` consecutive ports that are free for TCP and UDP. No test gets one of them again while this process runs. */
export async function freePorts(count) {
  for (let attempt = 0; attempt < 100; attempt++) {
    const first = lowest + Math.floor(Math.random() * (highest - lowest - count));
    const ports = Array.from({ length: count }, (_, i) => first + i);
    if ((await Promise.all(ports.map(reserve))).every(Boolean)) return first;
  }
  throw new Error(`no ${count} free ports in a row`);
}
