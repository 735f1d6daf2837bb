// What the benchmarks of room history share: options, nodes, the API, and rooms without readers.
import assert from 'node:assert/strict';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { secrets } from '../../backend/lib.mjs';
import { event } from '../../clients/lib/server.mjs';
import { get, patience_ms, until } from '../../lib/launcher.mjs';
import { payloadOf } from '../backend/client.mjs';
import { inParallel } from '../cluster/measure.mjs';
import { startBenchmark } from '../lib/driver.mjs';
import { sum } from '../lib/figures.mjs';
import * as option from '../lib/options.mjs';

const shard_count = 256;
const quiet_ms = 2000;
// The timeout closes an idle connection before its node does, which could fail a request.
const agent = new http.Agent({ keepAlive: true, timeout: 2000 });

export const range = (length) => Array.from({ length }, (_, i) => i);
export const inTurn = (items, turn) => items[turn % items.length];
export const nodeOptions = (more) => ({ history_rooms: 'chat:*', lanes: 1, ...more });
export const entryOf = (room, n) => ({ room, event: 'note', args: [payloadOf(n)] });

/** Reads the command line. Each option is a count, or a list of counts if its default is one. */
export function readOptions(defaults, operands) {
  const options = Object.entries(defaults)
    .map(([name, value]) => [name, (Array.isArray(value) ? option.counts : option.count)(value)]);
  return startBenchmark(Object.fromEntries(options), { operands, programVariable: 'GOSSAMER_PROGRAM' });
}

/** A request to the API, which must succeed. */
export async function call(node, route, body) {
  const headers = { authorization: `Bearer ${secrets.api}` };
  const request = http.request(`${node.url}/api/v1/${route}`, { agent, method: 'POST', headers });
  const [response] = await event(request.end(JSON.stringify(body)), 'response', patience_ms);
  const answer = await text(response);
  assert.equal(response.statusCode, 200, `${route} at ${node.name}: ${answer}`);
  return JSON.parse(answer);
}

export const publishAll = (node, entries) => call(node, 'batch', { commands: entries.map((one) => ({ op: 'publish', ...one })) });

/** The metrics `gossamer_history_NAME` by NAME. */
export async function historyMetrics(node) {
  const lines = [...(await get(node.port + 1, '/metrics')).body.matchAll(/^gossamer_history_(\w+) (.*)/gm)];
  assert.ok(lines.length > 0, `${node.name} has no history`);
  return Object.fromEntries(lines.map(([, name, value]) => [name, Number(value)]));
}

/** Waits until all shards are served, the nodes hold at least `copies` rooms, and nothing moves. Returns when that began. */
export async function settled(nodes, copies = 0) {
  let state, since;
  await until(async () => {
    await sleep(30); // A scrape is work for the nodes.
    const all = await Promise.all(nodes.map(historyMetrics));
    const found = all.map((one) => `${one.shards} shards, ${one.shards_underreplicated} short, ${one.rooms} rooms`).join('; ');
    if (found !== state) [state, since] = [found, performance.now()];
    const total = (name) => sum(all.map((one) => one[name]));
    const is_whole = total('shards') === shard_count && total('shards_underreplicated') === 0 && total('rooms') >= copies;
    return is_whole && all.every(({ shards }) => shards > 0) && performance.now() - since > quiet_ms;
  }, () => `all copies in place: ${state}`);
  return since;
}

export async function startNodes(stage, count, options) {
  const nodes = await stage.nodesOf(count, nodeOptions(options));
  stage.after(() => Promise.all(stage.nodes.map((one) => one.stop('SIGKILL'))));
  await settled(nodes);
  return nodes;
}

/** Publishes one entry to each of the rooms with these numbers. */
export function fill(nodes, numbers, { batch, in_flight }) {
  return inParallel(in_flight, range(Math.ceil(numbers.length / batch)), (i) =>
    publishAll(inTurn(nodes, i), numbers.slice(i * batch, (i + 1) * batch).map((n) => entryOf(`chat:${n}`, n))));
}

/** Each of these rooms must have the entries of so many calls of `fill`. */
export function checkFilled(nodes, numbers, fills = 1) {
  return inParallel(30, numbers, async (n, i) => {
    const { entries } = await call(inTurn(nodes, i), 'history', { room: `chat:${n}` });
    assert.deepEqual(entries.map(({ args }) => args[0]), Array(fills).fill(payloadOf(n)));
  });
}
