// The workloads. A target of N says that gossamer's figure should be at most 1/N of that on ws.
import { count } from '../sections.mjs';

const cpu = { main: 'main thread, us', total: 'total, us' };
const memory = { growth: 'growth, kB', whole: 'whole PSS, kB' };

/** `receivers` is the number of deliveries that each sent event must cause. An `is_extra` row runs only if it is named. */
export function rowsOf({ most, warm_up, seconds }) {
  const [few, crowd, many] = [100, 1000, 5000].map((clients) => Math.min(clients, most));
  const echo = { scenario: 'echo', clients: few, receivers: 1 };
  const rooms = { scenario: 'rooms', clients: crowd, receivers: 10, args: ['--room-size', 10, '--in-flight', 1] };
  const idle = { scenario: 'idle', clients: many, figures: memory, targets: { growth: 1 } };
  return [
    {
      key: 'broadcast', label: `delivery, \`socket.broadcast\` to ${count(crowd)}`, targets: { main: 30 },
      scenario: 'broadcast', clients: crowd, receivers: crowd, args: ['--in-flight', 8],
    },
    { ...rooms, key: 'rooms', label: 'delivery, rooms of 10', targets: { main: 6 } },
    { ...echo, key: 'echo', label: 'echo, 10 in flight', targets: { main: 3 }, args: ['--in-flight', 10] },
    {
      key: 'connect', label: 'polling connect, upgrade, leave', targets: { total: 1 },
      scenario: 'churn', clients: few, transport: 'upgrade', warm_up: 4 * warm_up, seconds: 2 * seconds,
    },
    { ...idle, key: 'memory', label: `memory per client, ${count(many)} WebSocket clients` },
    {
      ...idle, key: 'memory-upgrade', label: `memory per client, ${count(many)} default clients`,
      transport: 'upgrade', is_extra: true,
    },
    {
      ...rooms, key: 'workers', label: 'delivery, rooms of 10, three workers (ws: sticky, Redis)', targets: { total: 2 },
      workers: 3, transport: 'upgrade', warm_up: 3 * warm_up,
    },
    { ...echo, key: 'echo-rate', label: 'echo, 2,000 a second', args: ['--rate', 2000] },
    { ...rooms, key: 'rooms-tls', label: 'delivery, rooms of 10, HTTPS', tls: true },
    {
      ...rooms, key: 'workers-tls', label: 'delivery, rooms of 10, HTTPS, three workers (ws: sticky, Redis)',
      workers: 3, transport: 'upgrade', warm_up: 3 * warm_up, tls: true,
    },
  ].map((row) => ({ transport: 'websocket', args: [], figures: cpu, targets: {}, warm_up, seconds, ...row }));
}
