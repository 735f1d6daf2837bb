// One of three hosts vanishes behind the balancers of deploy/: its packets are dropped, and nothing sends a reset. New clients
// and those that reconnect must get events again within seconds. Runs in a network namespace of its own.
//
//   node vanished_host.mjs [FILE...]     by default all files, such as nginx/ip-hash.conf
//
// SERVER_BIN is examples/conformance. Exits with 77 if it can make no namespace.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { releases } from '../clients/lib/deps.mjs';
import { event, never_ms } from '../clients/lib/server.mjs';
import { files, startShipped } from '../clients/lib/shipped.mjs';
import { Cluster } from './lib/cluster.mjs';
import { Network, unshare, whyUnavailable } from './lib/network.mjs';
import { select } from '../lib/select.mjs';
import { patience_ms, slowness, waitFor } from '../lib/wait.mjs';

const heartbeat_ms = 6500; // ping_interval + ping_timeout of the profile `matrix`: a client notices the loss by then
// With the heartbeat, this stays below the 20 s after which a client gives up an attempt that hangs.
const allowed_ms = 12_000 * slowness;

// HTTP balancers connect from 127.0.0.1 and send no PROXY header, so the one in TCP mode needs an address of its own.
const tcp_balancer = '127.0.0.2';
const env = { PROFILE: 'matrix', CONNECT_TIMEOUT: never_ms, TRUSTED_PROXIES: tcp_balancer, PROXY_PROTOCOL: 1 };
const start = (file, nodes) => startShipped(file, nodes, {
  changes: file === files.haproxyTcp ? [['default-server ', `default-server source ${tcp_balancer} `]] : [],
});

// Each of three /24 networks, which `ip_hash` gives to three nodes, has a client of each kind.
const kinds = [['websocket'], ['polling'], ['polling', 'websocket']];
const networks = ['127.1.0.1', '127.1.1.1', '127.1.2.1'];
const sockets = [];

function connect(url, options) {
  const socket = releases[0].io(url, { forceNew: true, reconnectionDelay: 200, reconnectionDelayMax: 500, ...options });
  sockets.push(socket);
  return socket;
}

function crowdAt(balancer, file) {
  // In TCP mode an idle connection stays with its host until HAProxy's probes close it. The default heartbeat outlasts them, but
  // this short one does not, so there the clients keep no idle connections.
  const keepAlive = file !== files.haproxyTcp;
  return kinds.flatMap((transports) => networks.map((localAddress) => {
    const socket = connect(balancer.http, { transports, agent: new http.Agent({ localAddress, keepAlive }) });
    // `servedAt` is the time of the first event of its present session, and `heardAt` that of the latest.
    const client = { socket, losses: 0, servedAt: undefined, heardAt: 0 };
    socket.on('disconnect', () => { Object.assign(client, { losses: client.losses + 1, servedAt: undefined, heardAt: 0 }); });
    socket.on('after', () => {
      client.heardAt = performance.now();
      client.servedAt ??= client.heardAt;
    });
    return client;
  }));
}

/** `used` has clients, and idle connections to each node. `fresh` has served nobody, so it must try to connect to the host. */
async function prepare(file, nodes) {
  const [used, fresh] = await Promise.all([start(file, nodes), start(file, nodes)]);
  const residents = crowdAt(used, file);
  await Promise.all(residents.map(({ socket }) => event(socket, 'connect')));
  return { file, used, fresh, residents };
}

function fillPool(balancer) {
  const get = async (localAddress) => {
    const [response] = await event(http.get(balancer.http, { localAddress, agent: false }), 'response');
    await event(response.resume(), 'end');
  };
  return Promise.all(networks.flatMap((address) => Array.from({ length: 8 }, () => get(address))));
}

/** Waits until all clients get events. Returns a report, and whether they were in time. */
async function judge({ file, fresh, used, residents }, vanishedAt) {
  const newcomers = crowdAt(fresh, file);
  const all = [...newcomers, ...residents];
  // A client that has had an event may still hang at the host, until its heartbeat tells it.
  const waiting = () => all.filter(({ heardAt }) => heardAt < vanishedAt + heartbeat_ms).length;
  const limit_ms = heartbeat_ms + allowed_ms;
  await waitFor(() => waiting() === 0 || performance.now() > vanishedAt + limit_ms, `the clients of ${file}`);
  const slowest = (clients) => Math.max(...clients.map(({ servedAt = Infinity }) => servedAt - vanishedAt));
  const reconnected = residents.filter(({ losses }) => losses > 0);
  const passed = waiting() === 0 && slowest(newcomers) <= allowed_ms && reconnected.length > 0;
  const seconds = (clients) => `${(slowest(clients) / 1000).toFixed(1)} s`;
  const report = `${passed ? 'ok  ' : 'FAIL'} ${file}: ${newcomers.length} new clients had events after ${seconds(newcomers)}, `
    + `${reconnected.length} that reconnected after ${seconds(reconnected)}`;
  return { passed, report: passed ? report : `${report}; ${waiting()} have none\n${fresh.log()}${used.log()}` };
}

async function runHere(names) {
  const network = new Network();
  const cluster = new Cluster({ ownHosts: true });
  const nodes = await cluster.start(3, env);
  const sender = connect(`http://127.0.0.1:${nodes[0].port}`, { transports: ['websocket'] });
  await event(sender, 'connect');
  const setups = await Promise.all(names.map((file) => prepare(file, nodes)));
  await Promise.all(setups.map(({ used }) => fillPool(used)));

  network.vanish(nodes[2]);
  const vanishedAt = performance.now();
  const ticks = setInterval(() => sender.emit('op-emit', {}, 'after', [], () => {}), 200);
  const results = await Promise.all(setups.map((setup) => judge(setup, vanishedAt)));
  clearInterval(ticks);
  for (const { report } of results) console.log(report);

  for (const socket of sockets) socket.disconnect();
  await Promise.all(setups.flatMap(({ used, fresh }) => [used.close(), fresh.close()]));
  assert.ok(nodes.every(({ child }) => child.exitCode === null && child.signalCode === null), cluster.describe());
  await cluster.kill();
  return results.every(({ passed }) => passed);
}

async function runInNamespace(names) {
  const obstacle = whyUnavailable();
  if (obstacle) {
    console.log(obstacle);
    process.exit(77);
  }
  const [program, ...args] = [...unshare, process.execPath, fileURLToPath(import.meta.url), '--inside', ...names];
  const child = spawn(program, args, { stdio: 'inherit', timeout: 3 * patience_ms });
  process.once('exit', () => child.kill('SIGTERM'));
  const [code] = await once(child, 'exit');
  return code === 0;
}

const { values, positionals } = parseArgs({ allowPositionals: true, options: { inside: { type: 'boolean' } } });
const names = select(Object.fromEntries(Object.values(files).map((file) => [file, file])), positionals);
const passed = await (values.inside ? runHere(names) : runInNamespace(names));
process.stdout.write('', () => process.exit(passed ? 0 : 1));
