// A TCP proxy in front of cluster ports, and the case in which it is the only seed.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { pipeline } from 'node:stream';
import { formed, get, sumIn } from '../../lib/launcher.mjs';
import { waitFor } from '../../lib/wait.mjs';

/**
 * Passes connections to its `targets` in turn. Like Envoy, it accepts first, and closes without a byte if the target refuses or
 * does not answer in time. With `retry_ms`, it closes that long after a refusal, like HAProxy.
 * @param {import('../../lib/stage.mjs').Stage} stage
 * @param {string} host
 * @param {{ host: string, port: number }[]} targets
 */
export async function startProxy(stage, host, targets) {
  const proxy = { targets, address: '', dialCount: 0, timeoutCount: 0, retry_ms: 0 };
  const server = net.createServer({ noDelay: true }, (front) => {
    const back = net.connect({ ...proxy.targets[proxy.dialCount++ % proxy.targets.length], noDelay: true, timeout: 500 });
    back.on('connect', () => back.setTimeout(0)).on('timeout', () => {
      proxy.timeoutCount++;
      back.destroy();
      front.destroy();
    });
    front.on('error', () => back.destroy());
    back.on('error', () => setTimeout(() => front.destroy(), proxy.retry_ms));
    back.on('connect', () => pipeline(front, back, front, () => {}));
  }).listen(0, host);
  await once(server, 'listening');
  stage.after(() => server.close());
  proxy.address = `${host}:${server.address().port}`;
  return proxy;
}

/**
 * Two founders of `stage.program` get one joiner of `program` each. The two parts merge once the seed leads to both, and
 * further dials close no link.
 * @param {import('../../lib/stage.mjs').Stage} stage
 * @param {string} program
 * @param {Record<string, string>} variables
 */
export async function mergeBehindBalancer(stage, program, variables) {
  const targetOf = (node) => ({ host: '127.0.0.1', port: node.cluster_port });
  const start = (seed) => stage.node({ ...variables, GOSSAMER_LANES: '1', GOSSAMER_CLUSTER_JOIN: seed });
  const founders = [await start(''), await start('')];
  const balancers = [];
  stage.program = program;
  for (const founder of founders) {
    balancers.push(await startProxy(stage, '127.0.0.99', [targetOf(founder)]));
    await formed([founder, await start(balancers.at(-1).address)]);
  }
  for (const balancer of balancers) balancer.targets = founders.map(targetOf);
  await stage.formed();

  const closedCounts = () => Promise.all(stage.nodes.map(async ({ opsPort }) =>
    sumIn((await get(opsPort, '/metrics')).body, 'links_total', '"closed"')));
  const before = await closedCounts();
  for (const balancer of balancers) Object.assign(balancer, { targets: stage.nodes.map(targetOf), dialCount: 0 });
  await waitFor(() => balancers.every(({ dialCount }) => dialCount > 2 * stage.nodes.length), 'two more dials to each node');
  assert.deepEqual(await closedCounts(), before);
}
