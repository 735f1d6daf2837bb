// A cluster of the release 994e7de is replaced node by node with this version while clients talk.
//
//   node roll.mjs [CASE...] [--repeat N]
//
// SERVER_BIN is examples/conformance. OLD_SERVER_BIN is that of the release; without it, build-release.sh builds one.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Cluster, secret } from './lib/cluster.mjs';
import { runCase } from './lib/run_case.mjs';
import { select } from './lib/select.mjs';
import { waitFor } from './lib/wait.mjs';

const release = '994e7de';
const env = { CLUSTER_PROFILE: 'fast' }; // the release's server has no other

function buildRelease() {
  const script = fileURLToPath(new URL('build-release.sh', import.meta.url));
  const { status, stdout } = spawnSync(script, [release], { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' });
  if (status !== 0) process.exit(status ?? 1);
  return stdout.trim();
}

/** Talkers whose connections cross the link between two nodes: in each direction a relayed WebSocket and forwarded polling. */
function talkAcross(traffic, one, other) {
  return Promise.all([[one, other], [other, one]].flatMap(([node, via]) =>
    [false, true].map((polling) => traffic.talker(node, { via, polling }))));
}

/** Waits until `node` has a link to each peer, of the old kind exactly if the peer is old. */
async function linksFit(node, peers, oldProgram) {
  for (const peer of peers) {
    const legacy = peer.program === oldProgram ? 1 : 0;
    const metric = (name) => node.metric(name, { peer: peer.name });
    await waitFor(async () => await metric('link_open') === 1 && await metric('link_legacy') === legacy,
      `a link from ${node.name} to ${peer.name} with link_legacy ${legacy}`);
  }
}

/** Replaces the nodes in this order of their addresses. */
const roll = (order, more = {}) => async ({ cluster, traffic }, oldProgram) => {
  const peersOf = (node) => cluster.nodes.filter((other) => other !== node);
  const [a, b, c] = await cluster.launch([oldProgram, oldProgram, oldProgram], { ...env, ...more });
  await traffic.talkers([a, b, c]);
  await traffic.flowing();
  for (const pair of [[a, b], [a, c], [b, c]]) await talkAcross(traffic, ...pair);
  await traffic.flowing({ events: 20 });

  for (const index of order) {
    const leaving = cluster.nodes[index];
    for (const client of traffic.clients) client.mayDisconnect ||= client.node === leaving || client.via === leaving;
    await leaving.stop();
    await waitFor(() => traffic.clients.every((client) => !client.mayDisconnect || !client.connected), 'the end of its clients');
    await traffic.flowing();

    const fresh = await cluster.startNode(index);
    await traffic.talker(fresh);
    await traffic.flowing();
    await linksFit(fresh, peersOf(fresh), oldProgram);
    for (const peer of peersOf(fresh)) await talkAcross(traffic, fresh, peer);
    await traffic.flowing({ events: 100 }); // for 5 s, in which a member that is not heard would be declared down
  }

  await cluster.healthy();
  for (const node of cluster.nodes) await linksFit(node, peersOf(node), oldProgram);
  return () => {
    cluster.assertGaps();
    for (const node of cluster.history) assert.doesNotMatch(node.log, / is down/, `${node.name} saw a split`);
  };
};

/** With LEGACY_LINKS=0, a new node and an old one get no link. `oldIndex` says which of both has the lower address. */
const refusal = (oldIndex) => async ({ cluster, traffic }, oldProgram) => {
  const programs = [0, 1].map((index) => (index === oldIndex ? oldProgram : process.env.SERVER_BIN));
  const nodes = await cluster.launch(programs, { ...env, LEGACY_LINKS: 0 });
  const clients = await traffic.talkers(nodes);
  const fresh = nodes[1 - oldIndex];
  const refusals = () => fresh.metric('link_handshake_failures_total', { reason: 'legacy_off' });
  await waitFor(async () => await refusals() >= 4, 'several refused handshakes');
  assert.equal(await fresh.metric('links_total', { event: 'opened' }), 0);
  for (const client of clients) {
    await traffic.delivered(client, [client]);
    assert.deepEqual(clients.filter((sender) => client.from(sender.name).length > 0).map(({ name }) => name), [client.name]);
  }
  await clients[oldIndex].goAway(); // the final check expects events between all connected clients
  return () => fresh.logs('cluster_legacy_links');
};

const cases = {
  roll_ascending: roll([0, 1, 2]),
  roll_descending: roll([2, 1, 0]),
  // The release counts a byte order mark and a line end as part of the secret.
  roll_with_saved_secret: roll([1, 0, 2], { CLUSTER_SECRET: `\ufeff${secret}\n` }),
  refuses_lower_address: refusal(0),
  refuses_higher_address: refusal(1),
};

const { values, positionals } = parseArgs({ allowPositionals: true, options: { repeat: { type: 'string', default: '1' } } });
const names = Array(Number(values.repeat)).fill(select(cases, positionals)).flat();
const oldProgram = process.env.OLD_SERVER_BIN || buildRelease();
let passed = true;
for (const name of names) passed = await runCase(name, new Cluster(), (parts) => cases[name](parts, oldProgram)) && passed;
process.stdout.write('', () => process.exit(passed ? 0 : 1));
