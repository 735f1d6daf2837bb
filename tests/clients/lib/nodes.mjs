// Starts conformance servers that are nodes of one cluster.
import { formed, until } from '../../lib/launcher.mjs';
import { releases } from './deps.mjs';
import { poll } from './poll.mjs';
import { freePorts } from './ports.mjs';
import { event, startServer, within } from './server.mjs';

const secret = 'the secret of all nodes of a test';

/** The answer of the app to an event. */
export const ask = (socket, ...args) =>
  within(20_000, new Promise((resolve) => { socket.emit(...args, resolve); }), `ack of ${args[0]}`);

/**
 * A round trip to all other nodes. Their answers follow the events that they have sent to this client's node. A node can be silent
 * for longer than the request waits, so an incomplete request is repeated.
 */
export const barrier = (socket) => poll(async () => (await ask(socket, 'sse', 'sse-ping', ['barrier'], true)).ok,
  'an answer from all nodes', { patience_ms: 50_000, pause_ms: 10, pause_max_ms: 250 });

/** A connected client of the newest release. */
export async function connect(server, nsp = '/', more = {}) {
  const socket = releases[0].io(`${server.http}${nsp}`, { transports: ['websocket'], forceNew: true, reconnection: false, ...more });
  await event(socket, 'connect', 20_000);
  return socket;
}

/** Waits until all nodes know the namespaces and rooms that these sockets have joined. A node's request follows its joins. */
export async function joinsKnown(sockets) {
  for (const socket of sockets) await barrier(socket);
}

/** Waits until the cluster has formed, and its apps get answers from each other and from `others` servers behind Redis. */
export async function answering(servers, others = 0) {
  await formed(servers);
  for (const server of servers) {
    const socket = await connect(server);
    await until(async () => {
      const { ok, responses } = await ask(socket, 'sse', 'sse-ping', ['formed?'], true);
      return ok && responses.length === servers.length - 1 + others;
    }, `all answers at ${server.name}`);
    socket.disconnect();
  }
}

/**
 * `count` servers as startServer returns them, named a, b and so on. They know each other. `again()` starts the same node once more.
 * `env` may be a function of the node's index.
 */
export async function startNodes(count, profile = 'matrix', env = {}, others = 0) {
  const first = await freePorts(2 * count);
  const ports = Array.from({ length: count }, (_, i) => first + i);
  const start = async (port, i, more = {}) => {
    const server = await startServer(profile, {
      INSTANCE: String.fromCharCode(97 + i),
      ...typeof env === 'function' ? env(i) : env,
      NODE_NAME: String.fromCharCode(97 + i),
      NODE_PORT: String(port),
      OPS_PORT: String(port + count),
      JOIN: ports.map((one) => `127.0.0.1:${one}`).join(','),
      CLUSTER_SECRET: secret,
      ...more,
    });
    return Object.assign(server, { nodePort: port, again: () => start(port, i, { PORT: server.port }) });
  };
  // The first node founds the cluster. If all had seeds, they would wait for the whole join time.
  const servers = await Promise.all(ports.map((port, i) => start(port, i, i === 0 ? { JOIN: '' } : {})));
  await answering(servers, others);
  return servers;
}
