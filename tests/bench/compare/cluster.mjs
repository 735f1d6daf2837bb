// The measurements of cluster.sh.
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../clients/lib/ports.mjs';
import { Redis } from '../../redis/redis.mjs';
import { Figures, at, connect, cpuOf, emitFor, launch, repetitions, seconds } from './measure.mjs';

const clients = 1000;
const room_size = 10;
const in_flight = 500;
const rate = 1000; // messages a second, all rooms together
const room_of = (client) => `r${Math.floor(client / room_size)}`; // its members are on both nodes
// Which client sends the nth event. Consecutive events of one room can leave a server in one write; mixed ones rarely do.
const orders = { consecutive: (n) => n % clients, mixed: (n) => n * 7919 % clients };
const redis = await new Redis(await freePorts(1)).start();

const ours = async (count) => {
  const first = await freePorts(count);
  const join = Array.from({ length: count }, (_, i) => `127.0.0.1:${first + i}`).join(',');
  const nodes = await Promise.all(Array.from({ length: count }, async (_, i) => launch([process.env.SERVER_BIN], {
    PROFILE: 'load', LANES: '1', PORT: String(await freePorts(3)),
    ...(count > 1 && { NODE_NAME: `n${i}`, NODE_PORT: String(first + i), JOIN: join, CLUSTER_SECRET: 'the secret of a benchmark' }),
  })));
  await sleep(2000); // until they know each other
  return { ports: nodes.map((one) => one.port), pids: nodes.map((one) => one.pid), stop: () => Promise.all(nodes.map((one) => one.stop())) };
};
const theirs = async (adapter) => {
  const port = await freePorts(2);
  const node = await launch([process.execPath, new URL('cluster_peer.mjs', import.meta.url).pathname], { PORT: String(port), ADAPTER: adapter, REDIS_URL: redis.url });
  return { ports: [port, port + 1], pids: node.workers, stop: node.stop };
};
const servers = {
  'one gossamer': () => ours(1), 'two gossamer': () => ours(2), 'node, redis': () => theirs('redis'), 'node, cluster': () => theirs('cluster'),
};

async function measure({ ports, pids }, sender_of) {
  const times = [];
  let heard = 0;
  const sockets = await Promise.all(Array.from({ length: clients }, async (_, i) => {
    const socket = await connect(ports[i % ports.length], (text) => {
      if (++heard % 16 === 0) times.push(performance.now() - Number(text.slice(10, -1)));
    });
    socket.send(`42["join","${room_of(i)}"]`);
    return socket;
  }));
  await sleep(1500);
  const cpu = () => pids.reduce((sum, pid) => sum + cpuOf(pid), 0);
  let sent = 0;
  const emit = () => {
    const i = sender_of(sent++);
    sockets[i].send(`42["room","${room_of(i)}",${performance.now()}]`);
  };
  const settle = async () => {
    const end = Date.now() + 20_000;
    while (heard < sent * room_size && Date.now() < end) await sleep(5);
  };
  // As fast as they arrive, with so many on their way; then at a steady rate.
  const before = cpu();
  const until = Date.now() + seconds * 1000;
  while (Date.now() < until) {
    while (heard > (sent - in_flight) * room_size) emit();
    await sleep(0);
  }
  await settle();
  const used = cpu() - before;
  const deliveries = heard;
  times.length = 0;
  await emitFor(seconds, rate, emit);
  await settle();
  for (const one of sockets) one.terminate();
  times.sort((a, b) => a - b);
  return {
    'CPU of all servers, us a delivery': used * 1e6 / deliveries, 'lost, % of deliveries': 100 - 100 * heard / (sent * room_size),
    'us to a member, p50': at(times, 0.5) * 1000, 'us to a member, p99': at(times, 0.99) * 1000,
  };
}

for (const [order, sender_of] of Object.entries(orders)) {
  const figures = new Figures();
  for (let i = 0; i < repetitions; i++) {
    for (const [side, run] of Object.entries(servers)) {
      const server = await run();
      figures.add(side, await measure(server, sender_of));
      await server.stop();
    }
  }
  console.log(`${order} senders`);
  figures.print();
}
process.exit(0);
