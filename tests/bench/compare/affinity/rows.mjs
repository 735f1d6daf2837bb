// The workloads. Each row compares its variants with the first one. `rules` names rules of app.mjs.

const plain = { name: 'no rules', rules: 'none' };
const handshake = { name: 'key in the handshake', rules: 'handshake', target: 1.1 };

// Of the scenarios with checked events, only `rooms` sends an event first, which can move the socket.
const echoArgs = (...pace) => ['rooms', '--room-size', 1, '--event', 'echo', ...pace];

/** The `figure` is `cost`, whose target is the highest ratio, or `rate`, whose target is the lowest. */
export function rowsOf({ warm_up }) {
  const echo = { variants: [plain, handshake, { name: 'after a move', rules: 'move', target: 1.5 }] };
  const connect = {
    args: ['churn'], warm_up: 4 * warm_up,
    variants: [plain, { name: 'known key', rules: 'known', target: 1.5 }, { name: 'new key', rules: 'new', target: 2 }],
  };
  return [
    { ...echo, key: 'echo', label: 'echo, 10 in flight', args: echoArgs('--in-flight', 10) },
    { ...echo, key: 'echo-rate', label: 'echo, 2,000 a second', args: echoArgs('--rate', 2000), warm_up: 2 * warm_up },
    { ...connect, key: 'connect', label: 'polling connect, upgrade, leave', transport: 'upgrade' },
    { ...connect, key: 'connect-websocket', label: 'WebSocket connect, leave' },
    {
      key: 'scale', label: 'handler of 1 ms, two CPUs', args: echoArgs('--in-flight', 2),
      figure: 'rate', clients: 44, cpus: '0,1', has_work: true,
      variants: [
        { name: 'one worker, no rules', rules: 'none', workers: 1 },
        { name: 'two workers, no rules', rules: 'none', workers: 2 },
        { name: 'two workers, known keys', rules: 'known', workers: 2, target: 1.7 },
      ],
    },
  ].map((row) => ({ figure: 'cost', clients: 100, transport: 'websocket', cpus: '0', warm_up, ...row }));
}
