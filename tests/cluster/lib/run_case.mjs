import { Traffic } from './traffic.mjs';

/**
 * Runs `body({ cluster, traffic })`, checks the traffic, stops the nodes and prints the result. Returns whether the case passed.
 * If `body` returns a function, it makes the assertions that must wait for the end of the traffic.
 */
export async function runCase(name, cluster, body) {
  const began = performance.now();
  const seconds = () => `${((performance.now() - began) / 1000).toFixed(1)} s`;
  const traffic = new Traffic();
  try {
    const afterwards = await body({ cluster, traffic });
    const deliveries = await traffic.finish();
    await afterwards?.();
    await cluster.stop();
    console.log(`ok   ${name}: ${deliveries > 0 ? `${deliveries} deliveries checked, ` : ''}${seconds()}`);
    return true;
  } catch (error) {
    console.log(`FAIL ${name} after ${seconds()}: ${error.stack}\n${traffic.describe()}${cluster.describe()}`);
    await cluster.kill();
    return false;
  }
}
