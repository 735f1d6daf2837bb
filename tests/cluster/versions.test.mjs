// Rolls three nodes from one version of a program to the next and back, under load. The versions differ in a message, a state and
// a typed interface; see versioned_node.cpp. No request may fail, and no value may change or get lost.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { releases } from '../clients/lib/deps.mjs';
import { freePorts } from '../clients/lib/ports.mjs';
import { formed, patience_ms, Process, until } from '../lib/launcher.mjs';

const programs = { 1: process.env.OLD_VERSION_NODE, 2: process.env.NEW_VERSION_NODE };
const lot_count = 24;
const nodes = [];
const lots = Array.from({ length: lot_count }, () => []);
const seen = new Set(); // Each entry has an event, the version that has asked, and the one that has answered.
let log = '';
let nodeCount = 0;
let bidCount = 0;

async function add(version) {
  const [opsPort, seed] = [await freePorts(1), `127.0.0.1:${await freePorts(1)}`];
  const name = `n${++nodeCount}`;
  const env = { GOSSAMER_CLUSTER_NAME: name, GOSSAMER_CLUSTER_LISTEN: seed, GOSSAMER_OPS_LISTEN: `127.0.0.1:${opsPort}`,
    GOSSAMER_CLUSTER_SECRET: 'the secret of both versions', ...nodes.length > 0 && { GOSSAMER_CLUSTER_JOIN: nodes[0].seed } };
  const node = new Process([programs[version]], { env, name, opsPort, onLine: (line) => { log += `${name}: ${line}\n`; } });
  const [, url] = await node.says(/listening (http:\S+)/);
  await formed([...nodes, node]);
  const client = releases[0].io(url, { forceNew: true, reconnection: false, transports: ['websocket'] });
  await once(client, 'connect');
  nodes.push(Object.assign(node, { version, seed, client, openCount: 0 }));
}

/** As a balancer would, this sends the node no further requests. The other nodes go on sending to its actors and entities. */
async function removeOldest() {
  const node = nodes.shift();
  await until(() => node.openCount === 0, 'the last answers');
  node.client.disconnect();
  await node.stop();
  await formed(nodes);
}

const ask = async (node, ...event) => JSON.parse(await node.client.timeout(patience_ms).emitWithAck(...event));

/** Returns the bid as it must have arrived: the note passes only between two new nodes. */
async function send(node, event, bid, ...values) {
  const receipt = await ask(node, event, ...values);
  const { note, ...plain } = bid;
  const arrived = node.version === 2 && receipt.version === 2 ? { note, ...plain } : plain;
  const expected = event === 'place' ? [arrived] : [arrived, arrived];
  assert.deepEqual(receipt.bids, expected, `violation: ${event} at ${node.name} answers ${JSON.stringify(receipt)}\n${log}`);
  seen.add(`${event} ${node.version} ${receipt.version}`);
  return arrived;
}

async function bidOnce(node, lot) {
  const id = ++bidCount;
  const bid = { id, note: `note ${id}`, cents: 100 * id, outbid_count: 0 };
  await send(node, 'clerks', bid, [bid, bid]);
  await send(node, 'chief', bid, [bid, bid]);
  lots[lot].push(await send(node, 'place', bid, String(lot), bid));
  if (node.version === 2) assert.equal((await ask(node, 'audit')).version, 2, log);
  const stamp = await ask(node, 'stamp');
  if (stamp !== 'unknown_message_type') assert.equal(stamp.version, node.version, `violation: ${JSON.stringify(stamp)}\n${log}`);
}

/** Each of four callers has its own lots, so the order of a lot's bids is known. */
async function load(caller, signal) {
  for (let round = 0; !signal.aborted; round++) {
    const node = nodes[Math.floor(Math.random() * nodes.length)];
    node.openCount++;
    await bidOnce(node, (4 * round + caller) % lot_count).finally(() => node.openCount--);
    await sleep(20);
  }
}

async function moreBids() {
  const goal = bidCount + 2 * lot_count;
  await until(() => bidCount >= goal, 'further bids');
}

async function rollForwardsAndBack() {
  for (const version of [2, 2, 2, 1, 1, 1]) {
    await add(version);
    await moreBids();
    await removeOldest();
    await moreBids();
  }
}

it('two versions of a program lose no value in a roll forwards and back', async (t) => {
  t.after(() => nodes.forEach((node) => node.client.disconnect()));
  for (let i = 0; i < 3; i++) await add(1);
  const rolled = new AbortController();
  await Promise.all([...[0, 1, 2, 3].map((caller) => load(caller, rolled.signal)),
    rollForwardsAndBack().finally(() => rolled.abort())]).finally(() => rolled.abort());

  // Only old nodes hold the lots now, and have changed each of them. A new node shows what they have kept.
  await add(2);
  while (nodes.length > 1) await removeOldest();
  for (const [key, bids] of lots.entries()) {
    const note_count = bids.filter((bid) => bid.note).length;
    assert.ok(note_count > 0);
    const expected = { bids: bids.map((bid, i) => ({ ...bid, outbid_count: i + 1 < bids.length ? 1 : 0 })), note_count };
    assert.deepEqual(await ask(nodes[0], 'show', String(key)), expected, `violation: lot ${key} has lost a value`);
  }
  for (const event of ['clerks', 'chief', 'place']) {
    for (const pair of ['1 1', '1 2', '2 1', '2 2']) assert.ok(seen.has(`${event} ${pair}`), `no ${event} of versions ${pair}`);
  }
  assert.match(log, /stamp: this program reads more bytes/);
  assert.match(log, /stamp: this program reads fewer bytes/);
  t.diagnostic(`${bidCount} bids`);
  nodes[0].client.disconnect();
  await nodes[0].stop();
});
