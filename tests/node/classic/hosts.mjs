// Hosts that are network namespaces, on a bridge in the test's own namespace.
import assert from 'node:assert/strict';
import { runToExit, temporaryFolder } from '../../cluster/lib/launcher.mjs';

export const bridgeAddress = '10.0.0.254';

function configure(script, prefix = []) {
  const { status, stderr, error } = runToExit([...prefix, 'sh', '-ec', script], { PATH: `${process.env.PATH}:/usr/sbin:/sbin` });
  assert.equal(status, 0, `${script}: ${error ?? stderr}`);
}

async function makeHost(stage, number) {
  const [name, address, folder] = [`host${number}`, `10.0.0.${number}`, temporaryFolder()];
  const holder = stage.spawn(['unshare', '--net', '--uts', 'sh', '-ec', `hostname ${name}; echo exists; exec sleep 3600`],
    { name: `the namespace of ${name}` });
  await holder.says('exists');
  const enter = ['nsenter', '--target', String(holder.pid), '--net', '--uts'];
  configure(`ip link add name ${name} up master lan type veth peer name eth0 netns ${holder.pid}`);
  configure(`ip link set lo up; ip link set eth0 up; ip address add ${address}/24 dev eth0`, enter);
  configure(`ip route add default via ${bridgeAddress}`, enter); // A node advertises the address of this route.
  // In a common temporary folder, the workers of different hosts could find each other without the network.
  const spawn = (line, env) => stage.spawn([...enter, ...line],
    { name, env: { ...stage.env, TMPDIR: folder, XDG_RUNTIME_DIR: folder, ...env } });
  return { name, address, spawn };
}

/** The hosts have the addresses from 10.0.0.1 on, and end with the stage. */
export function makeHosts(stage, count) {
  configure(`ip link add name lan up type bridge; ip address add ${bridgeAddress}/24 dev lan`);
  return Promise.all(Array.from({ length: count }, (_, i) => makeHost(stage, i + 1)));
}
