// What is measured. A section has loads; each is one kind of run of `gossamer bench`, and gives rows to the section's tables.
import fs from 'node:fs';
import { whole } from '../lib/tables.mjs';

const spare_files = 1000; // for all that is not a client
const descriptor_rules = fs.readFileSync(new URL('../../../gateway/http/descriptor_share.hpp', import.meta.url), 'utf8');
const own_files = 100;
// gossamer refuses clients beyond this share of the file limit, which includes its own files.
const clients_share = 1 - 1 / Number(/descriptors_per_spare = (\d+);/.exec(descriptor_rules)[1]);

const cpu = (result) => result.server?.cpu_us_per_unit;
const bytes = (result) => result.server?.bytes_per_client;
const latency = (member) => (result) => (result.latency.count > 0 ? result.latency[member] : undefined);

/** The most connections that the file limit and the ports of one address allow, in thousands. */
export function connectionsMax(file_limit) {
  const [lowest, highest] = fs.readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').trim().split(/\s+/).map(Number);
  const most = Math.min(Math.min(file_limit, highest - lowest) - spare_files, file_limit * clients_share - own_files);
  return Math.max(500, Math.floor(most / 1000) * 1000);
}

function memorySection({ most, hold }) {
  const table = { title: 'Resident bytes per idle client', unit: 'bytes' };
  const load = (key, label, clients, more) => ({
    key, scenario: 'idle', clients, warm_up: 0, seconds: hold, ...more,
    rows: [{ table, label: `${label}, ${whole(clients)} clients`, figure: bytes }],
  });
  const clients = Math.min(10_000, most);
  return {
    key: 'memory', servers: 'single',
    loads: [
      load('idle', 'WebSocket', clients, { shows_kernel: true }),
      load('idle-polling', 'polling', Math.min(5000, Math.floor(most / 2)), { transport: 'polling' }),
      load('idle-tls', 'WebSocket over TLS', clients, { tls: 'X25519' }),
      load('idle-p384', 'WebSocket over TLS with P-384', clients, { tls: 'P-384' }),
    ],
  };
}

function cpuSection({ most, warm_up, seconds }) {
  const table = { title: 'CPU time of one server per operation, us', unit: 'us' };
  const load = (key, label, scenario, clients, more) => ({
    key, scenario, clients, ...more, rows: [{ table, label, figure: cpu }],
  });
  const crowd = Math.min(1000, most);
  const echo = (key, how, more) => (
    load(key, `echo${how}, 100 clients, 10 in flight`, 'echo', 100, { args: ['--in-flight', 10], ...more }));
  const churn = (key, how, more) => load(key, `connect and leave${how}, 20 at a time`, 'churn', 20, more);
  const broadcast = (key, method, args) => load(key,
    `delivery, \`${method}\` to ${whole(crowd)}, 8 in flight`, 'broadcast', crowd, { args: [...args, '--in-flight', 8] });
  return {
    key: 'cpu', servers: 'single',
    loads: [
      echo('echo', ''),
      broadcast('broadcast', 'io.emit', []),
      broadcast('others', 'socket.broadcast.emit', ['--event', 'others']),
      load('crowd', `delivery, one broadcast a second to ${whole(most)}`, 'broadcast', most,
        { args: ['--rate', 1], warm_up: 2 * warm_up, seconds: 1.5 * seconds }),
      load('rooms', `delivery, ${whole(crowd)} clients in rooms of 10, 1 in flight`, 'rooms', crowd),
      churn('churn', ''),
      churn('churn-upgrade', ' with polling, then upgrade', { transport: 'upgrade' }),
      echo('echo-polling', ' over polling', { transport: 'polling' }),
      echo('echo-tls', ' over TLS', { tls: 'X25519' }),
      churn('churn-tls', ' over TLS', { tls: 'X25519' }),
      churn('churn-p384', ' over TLS with P-384', { tls: 'P-384' }),
    ],
  };
}

function clusterSection({ most }) {
  const clients = Math.min(1000, most);
  const table = { title: `Three nodes, ${whole(clients)} default clients`, unit: 'us' };
  const loads = (scenario, label, in_flight, rate) => [
    {
      key: `cluster-${scenario}`, args: ['--in-flight', in_flight],
      rows: [{ table, label: `${label}, ${in_flight} in flight: CPU per delivery, us`, figure: cpu }],
    },
    {
      key: `cluster-${scenario}-rate`, args: ['--rate', rate],
      rows: [['CPU per delivery, us', cpu], ['latency p50, ms', latency('p50_ms')], ['latency p99, ms', latency('p99_ms')]]
        .map(([what, figure]) => ({ table, label: `${label}, ${rate} events a second: ${what}`, figure })),
    },
  ].map((load) => ({ ...load, scenario, clients, transport: 'upgrade' }));
  return {
    key: 'cluster', servers: 'cluster',
    loads: [...loads('broadcast', 'broadcast', 8, 20), ...loads('rooms', 'rooms of 10', 1, 500)],
  };
}

function latencySection({ most, warm_up, seconds }) {
  const clients = Math.min(1000, most);
  const table = { title: `One node, ${whole(clients)} clients at a fixed rate`, unit: 'ms' };
  const load = (name, label, scenario, rate, args) => ({
    key: `latency-${name}`, scenario, clients, args: ['--rate', rate, ...args],
    warm_up: 4 * warm_up, seconds: 2 * seconds, // A percentile needs many events, and shows what a JIT compiler still does.
    rows: ['p50', 'p99'].map((which) => (
      { table, label: `${label}, ${whole(rate)} events a second: latency ${which}, ms`, figure: latency(`${which}_ms`) })),
  });
  return {
    key: 'latency', servers: 'single',
    loads: [
      load('rooms', 'rooms of 10', 'rooms', 500, []),
      load('others', '`socket.broadcast.emit`', 'broadcast', 20, ['--event', 'others']),
    ],
  };
}

/** Memory comes first: the closed connections of other loads would blur the kernel's share. */
export function sectionsOf(settings) {
  const usual = { transport: 'websocket', args: [], warm_up: settings.warm_up, seconds: settings.seconds };
  return [memorySection, cpuSection, latencySection, clusterSection].map((make) => make(settings))
    .map((section) => ({ ...section, loads: section.loads.map((load) => ({ ...usual, ...load })) }));
}
