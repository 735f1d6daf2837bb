// With NODES=3, every server of the tests is three nodes behind a balancer that knows nothing of sessions. BALANCER says what it
// gives to the next node: `round-robin` each connection, `nginx` each request.
import { once } from 'node:events';
import net from 'node:net';
import { startNginx } from './nginx.mjs';
import { startNodes } from './nodes.mjs';
import { freePorts } from './ports.mjs';

const apps = 3; // a conformance server listens on as many ports

async function startRoundRobin(port, servers) {
  let connections = 0;
  const balancer = net.createServer({ allowHalfOpen: true }, (client) => {
    const onward = net.connect({ port: servers[connections++ % servers.length], host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
    client.setNoDelay();
    client.pipe(onward).pipe(client);
    for (const [one, other] of [[client, onward], [onward, client]]) {
      one.on('error', () => other.resetAndDestroy());
      one.on('close', () => other.destroy());
    }
  });
  balancer.listen(port, '127.0.0.1');
  await once(balancer, 'listening');
  balancer.unref();
  return balancer;
}

/** As startServer. `pid` is that of the first node, and `ports` are those of the nodes. */
export async function startFleet(count, profile, env, port = undefined) {
  const start = { 'round-robin': startRoundRobin, nginx: startNginx }[process.env.BALANCER ?? 'round-robin'];
  if (start === undefined) throw new Error(`BALANCER: round-robin or nginx, not ${process.env.BALANCER}`);
  const nodes = await startNodes(count, profile, { INSTANCE: 'A', ...env });
  port ??= await freePorts(apps);
  const balancers = [];
  for (let app = 0; app < apps; app++) balancers.push(await start(port + app, nodes.map((node) => node.port + app)));
  return {
    port,
    ports: nodes.map((node) => node.port),
    pid: nodes[0].pid,
    http: `http://127.0.0.1:${port}`,
    ws: `ws://127.0.0.1:${port}`,
    errors: () => nodes.map((node) => node.errors()).join(''),
    alive: () => nodes.every((node) => node.alive()),
    async stop() {
      for (const balancer of balancers) balancer.close();
      await Promise.all(nodes.map((node) => node.stop()));
    },
  };
}
