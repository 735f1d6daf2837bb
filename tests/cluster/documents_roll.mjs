// Nodes of the last release, whose entities have one copy, are rolled to this version with default options. A node is killed
// as soon as the roll has ended.
//
//   node documents_roll.mjs [CASE...] [--small] [--repeat N] [--jobs N]
//
// DOCUMENTS_BIN is the new program, and roll_release.mjs finds the old one.
import assert from 'node:assert/strict';
import { runOnHosts, total } from './lib/hosts.mjs';
import { Documents, errorsOf } from './lib/ledger.mjs';
import { until } from '../lib/launcher.mjs';
import { releasedProgram } from './roll_release.mjs';

/** @typedef {import('./lib/hosts.mjs').Hosts} Hosts */

const oldProgram = releasedProgram('documents');

class DefaultDocuments extends Documents {
  static env = {};
}

/**
 * Starts a node, and waits until it is ready.
 * @param {Hosts} hosts
 * @param {string} program
 * @param {string} name
 */
async function addNode(hosts, program, name) {
  hosts.program = program;
  const node = await hosts.add(name);
  await node.ready();
  return node;
}

/**
 * With `startsFirst`, a new node starts beside the old one, as under a supervisor.
 * @param {{ startsFirst: boolean }} order
 */
const roll = ({ startsFirst }) => async (/** @type {Hosts} */ hosts) => {
  for (const host of 'abc') await addNode(hosts, oldProgram, `${host}1`);
  await hosts.formed();
  const oldNodes = hosts.living;
  const ledger = hosts.ledger(500);
  await ledger.fill(oldNodes[0]);
  // These keys get no further call, so only the handovers can give them their copies.
  const idle = hosts.ledger(1000);
  idle.keys = idle.keys.map((key) => `${key} idle`);
  await idle.fill(oldNodes[0], { rounds: 2 });

  for (const oldNode of oldNodes) {
    const isLast = oldNode === oldNodes.at(-1);
    const writers = ledger.keepWriting(hosts.living.filter((node) => node !== oldNode));
    await writers.advances(3);
    if (!startsFirst) await oldNode.stop();
    await addNode(hosts, hosts.kind.program, `${oldNode.name[0]}2`);
    if (startsFirst) await oldNode.stop();
    if (!isLast) await writers.advances(3);
    await writers.stop();
  }
  assert.deepEqual(errorsOf(ledger.calls), []);
  await hosts.kill([hosts.living[0]]);
  return `${await hosts.checkWhole(ledger)}; idle: ${await hosts.checkWhole(idle)}`;
};

/**
 * The last old node has a large document, whose copy takes seconds after its move.
 * @param {Hosts} hosts
 */
async function slowCopy(hosts) {
  const oldNode = await addNode(hosts, oldProgram, 'a');
  const newNodes = [await addNode(hosts, hosts.kind.program, 'b'), await addNode(hosts, hosts.kind.program, 'c')];
  await hosts.formed();
  const ledger = hosts.ledger(1);
  await until(async () => {
    await ledger.ask(oldNode, 'erase', ledger.keys[0]);
    ledger.keys[0] += '+';
    await ledger.read(oldNode, ledger.keys[0]);
    return await total([oldNode], 'entities') === 1;
  }, 'a key of the old node');
  await ledger.fill(oldNode, { rounds: 20, bytes: 50_000 });
  hosts.network.limitInto(newNodes, '4mbit');
  await oldNode.stop();
  await hosts.kill([await total([newNodes[0]], 'entities') === 1 ? newNodes[0] : newNodes[1]]);
  hosts.network.removeLimits();
  return hosts.checkWhole(ledger);
}

await runOnHosts({
  start_first: [DefaultDocuments, roll({ startsFirst: true })],
  stop_first: [DefaultDocuments, roll({ startsFirst: false })],
  slow_copy: [DefaultDocuments, slowCopy],
});
