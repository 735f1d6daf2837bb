// A cluster of a release from 0.2 to 0.7 is replaced node by node with this version while clients talk.
//
//   node roll.mjs [CASE...] [--repeat N]
//
// SERVER_BIN is examples/conformance. roll_releases.mjs finds that of each release.
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { Cluster, secret } from './lib/cluster.mjs';
import { runCase } from './lib/run_case.mjs';
import { select } from '../lib/select.mjs';
import { waitFor } from '../lib/wait.mjs';
import { programOf } from './roll_releases.mjs';

const env = { CLUSTER_PROFILE: 'fast' }; // the server of 0.2 has no other

/** Talkers whose connections cross the link between two nodes: in each direction a relayed WebSocket and forwarded polling. */
function talkAcross(traffic, one, other) {
  return Promise.all([[one, other], [other, one]].flatMap(([node, via]) =>
    [false, true].map((polling) => traffic.talker(node, { via, polling }))));
}

/** Waits until `node` has a link to each peer, which is a legacy link exactly if the peer runs `legacyProgram`. */
async function linksFit(node, peers, legacyProgram) {
  for (const peer of peers) {
    const legacy = peer.program === legacyProgram ? 1 : 0;
    const metric = (name) => node.metric(name, { peer: peer.name });
    await waitFor(async () => await metric('link_open') === 1 && await metric('link_legacy') === legacy,
      `a link from ${node.name} to ${peer.name} with link_legacy ${legacy}`);
  }
}

/** Replaces the nodes in this order of their addresses. */
const roll = (order, more = {}) => async ({ cluster, traffic }, oldProgram, release) => {
  const legacyProgram = release === '0.2' ? oldProgram : undefined;
  const peersOf = (node) => cluster.nodes.filter((other) => other !== node);
  const [a, b, c] = await cluster.launch([oldProgram, oldProgram, oldProgram], { ...env, ...more });
  if (!legacyProgram) await cluster.formed(); // The server of 0.2 has no metrics, so only its traffic shows its links.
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
    await fresh.ready(); // a client that came earlier would miss events, which is a gap
    await traffic.talker(fresh);
    await traffic.flowing();
    await linksFit(fresh, peersOf(fresh), legacyProgram);
    for (const peer of peersOf(fresh)) await talkAcross(traffic, fresh, peer);
    await traffic.flowing({ events: 100 }); // for 5 s, in which a member that is not heard would be declared down
  }

  await cluster.formed();
  for (const node of cluster.nodes) await linksFit(node, peersOf(node), legacyProgram);
  return () => {
    cluster.assertGaps();
    for (const node of cluster.history) assert.doesNotMatch(node.log, / is down/, `${node.name} saw a split`);
  };
};

/** With LEGACY_LINKS=0, a new node and one of 0.2 get no link. `oldIndex` says which of both has the lower address. */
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

/** The name of a case begins with the release that it starts from. */
const cases = {
  '0.2_roll_ascending': roll([0, 1, 2]),
  '0.2_roll_descending': roll([2, 1, 0]),
  // Release 0.2 counts a byte order mark and a line end as part of the secret.
  '0.2_roll_with_saved_secret': roll([1, 0, 2], { CLUSTER_SECRET: `\ufeff${secret}\n` }),
  '0.2_refuses_lower_address': refusal(0),
  '0.2_refuses_higher_address': refusal(1),
  '0.3_roll_ascending': roll([0, 1, 2]),
  '0.3_roll_descending': roll([2, 1, 0]),
  '0.3_roll_without_legacy_links': roll([1, 0, 2], { LEGACY_LINKS: 0 }),
  '0.4_roll_ascending': roll([0, 1, 2]),
  '0.4_roll_descending': roll([2, 1, 0]),
  '0.5_roll_ascending': roll([0, 1, 2]),
  '0.5_roll_descending': roll([2, 1, 0]),
  '0.6_roll_ascending': roll([0, 1, 2]),
  '0.6_roll_descending': roll([2, 1, 0]),
  '0.7_roll_ascending': roll([0, 1, 2]),
  '0.7_roll_descending': roll([2, 1, 0]),
};

const { values, positionals } = parseArgs({ allowPositionals: true, options: { repeat: { type: 'string', default: '1' } } });
const names = Array(Number(values.repeat)).fill(select(cases, positionals)).flat();
const releaseOf = (name) => name.split('_')[0];
const programs = new Map([...new Set(names.map(releaseOf))].map((release) => [release, programOf(release, 'conformance')]));
let passed = true;
for (const name of names) {
  const release = releaseOf(name);
  passed = await runCase(name, new Cluster(), (parts) => cases[name](parts, programs.get(release), release)) && passed;
}
process.stdout.write('', () => process.exit(passed ? 0 : 1));
