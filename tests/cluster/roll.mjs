// A cluster of the last release is replaced node by node with this version while clients talk.
//
//   node roll.mjs [CASE...] [--repeat N]
//
// SERVER_BIN is examples/conformance. roll_release.mjs finds that of the release.
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { Cluster, secret } from './lib/cluster.mjs';
import { runCase } from './lib/run_case.mjs';
import { select } from '../lib/select.mjs';
import { waitFor } from '../lib/wait.mjs';
import { releasedProgram } from './roll_release.mjs';

const env = { CLUSTER_PROFILE: 'fast' };

/** Talkers whose connections cross the link between two nodes: in each direction a relayed WebSocket and forwarded polling. */
function talkAcross(traffic, one, other) {
  return Promise.all([[one, other], [other, one]].flatMap(([node, via]) =>
    [false, true].map((polling) => traffic.talker(node, { via, polling }))));
}

/** Replaces the nodes in this order of their addresses. */
const roll = (order, more = {}) => async ({ cluster, traffic }, oldProgram) => {
  const peersOf = (node) => cluster.nodes.filter((other) => other !== node);
  const [a, b, c] = await cluster.launch([oldProgram, oldProgram, oldProgram], { ...env, ...more });
  await cluster.formed();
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
    await cluster.formed();
    for (const peer of peersOf(fresh)) await talkAcross(traffic, fresh, peer);
    await traffic.flowing({ events: 100 }); // for 5 s, in which a member that is not heard would be declared down
  }

  return () => {
    cluster.assertGaps();
    for (const node of cluster.history) assert.doesNotMatch(node.log, / is down/, `${node.name} saw a split`);
  };
};

const cases = {
  ascending: roll([0, 1, 2]),
  descending: roll([2, 1, 0]),
  // Both releases must derive the same key from a secret with a byte order mark and a line end.
  saved_secret: roll([1, 0, 2], { CLUSTER_SECRET: `\ufeff${secret}\n` }),
};

const { values, positionals } = parseArgs({ allowPositionals: true, options: { repeat: { type: 'string', default: '1' } } });
const names = Array(Number(values.repeat)).fill(select(cases, positionals)).flat();
const oldProgram = releasedProgram('conformance');
let passed = true;
for (const name of names) passed = await runCase(name, new Cluster(), (parts) => cases[name](parts, oldProgram)) && passed;
process.stdout.write('', () => process.exit(passed ? 0 : 1));
