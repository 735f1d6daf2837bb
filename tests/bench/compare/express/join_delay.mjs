// Measures how much longer the ack of a join takes than an echo, on three workers. README.md has the method.
//
//   node join_delay.mjs PROGRAM
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { releases } from '../../../clients/lib/deps.mjs';
import { freePorts } from '../../../clients/lib/ports.mjs';
import { formed } from '../../../lib/launcher.mjs';

const workerCount = 3;
const warmUpCount = 1000;
const roundCount = 3000;
const pauseMs = 5;

const fileAt = (relative) => path.join(import.meta.dirname, relative);
const port = await freePorts(1 + workerCount);
const preload = fileAt('../../../../gateway/npm_package/register.cjs');
const primary = spawn(process.execPath, [fileAt('primary.mjs'), '-r', preload, fileAt('app.mjs')], {
  stdio: ['ignore', 'pipe', 'inherit'],
  env: {
    ...process.env, PORTS: Array(workerCount).fill(port).join(), GOSSAMER_PROGRAM: path.resolve(process.argv[2]),
    GOSSAMER_BROADCASTS: 'cluster', GOSSAMER_OPS_LISTEN: `127.0.0.1:${port + 1}`,
  },
});
try {
  await once(primary.stdout, 'data');
  await formed(Array.from({ length: workerCount }, (_, i) => ({ opsPort: port + 1 + i })));
  const socket = releases[0].io(`http://127.0.0.1:${port}`, { transports: ['websocket'] });
  const requests = {
    echo: () => once(socket.emit('echo', 'text'), 'echo'),
    join: (round) => socket.emitWithAck('join', `room ${round}`),
  };
  for (const [name, request] of Object.entries(requests)) {
    const times = [];
    for (let round = 0; round < warmUpCount + roundCount; round++) {
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      const startedAt = performance.now();
      await request(round);
      if (round >= warmUpCount) times.push(performance.now() - startedAt);
    }
    times.sort((a, b) => a - b);
    console.log(`${name}: median ${times[roundCount / 2].toFixed(2)} ms, 99 % ${times[roundCount * 0.99].toFixed(2)} ms`);
  }
  socket.close();
} finally {
  primary.kill();
}
