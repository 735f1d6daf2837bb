// Unmodified clients of Socket.IO.
import { once } from 'node:events';
import { releases } from '../../../clients/lib/deps.mjs';

export const timeout_ms = 20_000;

/** Returns a connected client, after its upgrade if it has two transports. `index` chooses its port. */
export async function connect(ports, index, options) {
  const socket = releases[0].io(`http://127.0.0.1:${ports[index % ports.length]}`,
    { transports: ['websocket'], forceNew: true, reconnection: false, ...options });
  const signal = AbortSignal.timeout(timeout_ms);
  const upgrades = options.transports?.length > 1;
  await Promise.all([once(socket, 'connect', { signal }), upgrades && once(socket.io.engine, 'upgrade', { signal })]);
  return socket;
}

export const ask = (socket, ...event) => socket.timeout(timeout_ms).emitWithAck(...event);
