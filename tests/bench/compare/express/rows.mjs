// The workloads.
import { whole } from '../../lib/tables.mjs';

const cpu = { main: 'main thread, us', total: 'total, us' };
const memory = { growth: 'growth, kB' };

/** `receivers` is the number of deliveries that each sent event must cause. */
export function rowsOf({ max_clients, warm_up, seconds }) {
  const [few, crowd, many] = [100, 1000, 5000].map((clients) => Math.min(clients, Math.floor(max_clients / 10) * 10));
  const echo = { scenario: 'echo', clients: few, receivers: 1 };
  const rooms = { scenario: 'rooms', clients: crowd, receivers: 10, args: ['--room-size', 10, '--in-flight', 1] };
  const idle = { scenario: 'idle', clients: many, figures: memory };
  return [
    {
      key: 'broadcast', label: `a delivery of \`socket.broadcast\` to ${whole(crowd)}, with 8 in flight`,
      scenario: 'broadcast', clients: crowd, receivers: crowd, args: ['--in-flight', 8],
    },
    { ...rooms, key: 'rooms', label: 'a delivery in rooms of 10' },
    { ...echo, key: 'echo', label: 'an echo, with 10 in flight', args: ['--in-flight', 10] },
    {
      key: 'connect', label: 'a default client\'s connect, upgrade and leave',
      scenario: 'churn', clients: few, transport: 'upgrade', warm_up: 4 * warm_up, seconds: 2 * seconds, countsPrimary: true,
    },
    {
      ...rooms, key: 'workers', label: 'a delivery in rooms of 10 on three workers; ws has sticky sessions and Redis',
      workers: 3, transport: 'upgrade', warm_up: 3 * warm_up,
    },
    { ...echo, key: 'echo-rate', label: 'sparse traffic: an echo, at 2,000 a second', args: ['--rate', 2000] },
    { ...rooms, key: 'rooms-tls', label: 'a delivery in rooms of 10, with HTTPS in Node.js', tls: 'X25519' },
    { ...idle, key: 'memory', label: `kB that each of ${whole(many)} clients adds to all processes` },
  ].map((row) => ({ transport: 'websocket', args: [], figures: cpu, warm_up, seconds, ...row }));
}
