// Cases of copies.mjs: how long starts and stops wait for copies, and what a stop says if it loses the last ones.
import assert from 'node:assert/strict';
import { fast, placeOf, seeDown, total, totalReaches } from './hosts.mjs';
import { isAlive } from '../../lib/launcher.mjs';
import { Loops } from './loops.mjs';
import { emptiedAt } from './placement_cases.mjs';
import { endless_ms, slowness } from '../../lib/wait.mjs';

const default_handover_ms = 10_000;
const lossLine = /this stop loses the last copies of (\d+) .*, because no other member has taken them/;
const secondsSince = (began) => `${((performance.now() - began) / 1000).toFixed(1)} s`;

const receivesCopies = (node) => node.waitFor(async () => {
  const { status, body } = await node.readiness();
  assert.notEqual(status, 200, `${node.name} is ready before it can have its copies`);
  return /the node receives its copies: \d+ shards are left/.test(body);
}, 'the wait for the copies');

/** Each node is replaced in turn, while b and c do not reach each other. */
export async function rollAcrossBrokenLink(hosts) {
  const [a, b, c] = await hosts.start('a b c', { GOSSAMER_CLUSTER_MEMBERS_MIN: 2 });
  const ledger = hosts.ledger(300);
  await ledger.fill(a);
  hosts.network.cut(b, [c]);
  await b.says('no working link to c');
  const began = performance.now();
  for (const node of [a, b, c]) {
    await node.stop();
    await (await hosts.restart(node)).ready();
  }
  const took = secondsSince(began);
  await ledger.check(hosts.living[0]);
  await hosts.heal();
  return `the roll took ${took}; ${await hosts.checkWhole(ledger)}`;
}

/** Three of five nodes stop at once. With 200 MB on links of 50 Mbit/s, that takes longer than `cluster_handover_time`. */
export async function shrink(hosts) {
  const nodes = await hosts.start('a b c d e');
  const ledger = hosts.ledger(500);
  await ledger.fill(nodes[0], { rounds: 8, bytes: 50_000 });
  hosts.network.limitInto(nodes, hosts.isSmall ? '10mbit' : '50mbit');
  const began = performance.now();
  await Promise.all(nodes.slice(2).map((node) => node.stop()));
  const took = secondsSince(began);
  assert.ok(performance.now() - began > default_handover_ms, `the stops took only ${took}`);
  hosts.network.removeLimits();
  return `the stops took ${took}; ${await hosts.checkWhole(ledger)}`;
}

/** Starts two nodes with one key, whose only copy takes longer than `cluster_handover_time` to move. */
async function startLargeKey(hosts) {
  const isHistory = hosts.kind.metrics === 'history';
  const nodes = await hosts.start('a b', isHistory ? { GOSSAMER_HISTORY_COPIES: 1 } : { COPIES: '1' });
  const ledger = hosts.ledger(1);
  await ledger.fill(nodes[0], { rounds: 80, bytes: 50_000 });
  const gauge = isHistory ? 'history_rooms' : 'entities';
  await totalReaches(nodes, gauge, 1);
  const [owner, other] = await total([nodes[0]], gauge) ? nodes : [nodes[1], nodes[0]];
  // This read opens the owner's TCP window, so the handover then queues seconds of data in the network.
  await ledger.check(other);
  hosts.network.limitInto([other], '1mbit');
  return { owner, other, ledger };
}

export async function largeKey(hosts) {
  const { owner, other, ledger } = await startLargeKey(hosts);
  await owner.stop();
  hosts.network.removeLimits();
  return ledger.check(other);
}

/** Whether the node has reported lost copies. Its exit code and its log must agree on that. */
function hasReportedLoss(hosts, node) {
  const hasLost = lossLine.test(node.output);
  assert.equal(node.exit.code, hasLost ? hosts.kind.lossExitCode : 0, `the exit code of ${node.name}`);
  if (hosts.kind.metrics === 'history') assert.match(node.output, new RegExp(`stopped clean=${!hasLost}`));
  return hasLost;
}

/** The link breaks after the entity has left its owner, and before it has arrived. */
export async function lostInTransit(hosts) {
  const { owner, other } = await startLargeKey(hosts);
  const ended = owner.end();
  await totalReaches([owner], 'entities', 0);
  hosts.network.cut(owner, [other], { tcpOnly: true });
  await ended;
  assert.ok(hasReportedLoss(hosts, owner), 'the stop has reported no loss');
  await hosts.kill([other]);
  return lossLine.exec(owner.output)[0];
}

/** One of three nodes is paused and down. The first stop leaves a node for the copies, and the second does not. */
export async function lastCopy(hosts) {
  const [a, b, c] = await hosts.start('a b c', { ...fast, GOSSAMER_CLUSTER_HOLD_TIME: endless_ms });
  const ledger = hosts.ledger(300);
  await ledger.fill(a);
  c.signal('SIGSTOP');
  await seeDown([a, b], [c]);
  await ledger.fill(a);
  await a.stop();
  // One of three hosts serves no entities, so only the count of its stop shows that it has them.
  if (hosts.kind.metrics === 'history') await ledger.check(b);
  await b.end();
  assert.deepEqual([a, b].map((node) => hasReportedLoss(hosts, node)), [false, true]);
  const [line, count] = lossLine.exec(b.output);
  assert.equal(Number(count), ledger.keys.length, line);
  await hosts.kill([c]);
  return line;
}

/** Both others stop right after the pause has begun. Their logs must account for all that the paused node then lacks. */
export async function stopsBesidePause(hosts) {
  const [a, b, c] = await hosts.start('a b c');
  const ledger = hosts.ledger(300);
  await ledger.fill(a);
  c.signal('SIGSTOP');
  await Promise.all([a.end(), b.end()]);
  const reported = [a, b].filter((node) => hasReportedLoss(hosts, node)).map((node) => Number(lossLine.exec(node.output)[1]));
  c.signal('SIGCONT');
  await hosts.declareEnded(c, 2);
  const emptied = await emptiedAt(c, ledger);
  const figures = `${emptied.length} of ${ledger.keys.length} keys are empty, and the stops have reported [${reported}]`;
  assert.ok(emptied.length > 0 && reported.reduce((sum, count) => sum + count, 0) >= emptied.length, figures);
  return figures;
}

/** Nothing is reported as lost if no member remains. */
export async function allStop(hosts) {
  const nodes = await hosts.start(hosts.isSmall ? 'a b c' : 'a b c d e');
  await hosts.ledger(300).fill(nodes[0]);
  await Promise.all(nodes.map((node) => node.end()));
  for (const node of nodes) assert.ok(!hasReportedLoss(hosts, node), `${node.name} has reported a loss`);
}

/** Rooms have one copy, and the member that should take some of them is up but gets no data. */
export async function rollEndsAtLoss(hosts) {
  const [a] = await hosts.start('a', { GOSSAMER_HISTORY_COPIES: 1, GOSSAMER_CLUSTER_HANDOVER_TIME: 1000 * slowness });
  const fleet = await hosts.supervise('b', 2, ['--roll-in-place']);
  await hosts.ledger(500).fill(a);
  const pids = fleet.pids();
  hosts.network.cut(a, [fleet], { tcpOnly: true });
  fleet.signal('SIGHUP');
  const [line] = await fleet.says(/the roll stops.*|all nodes were replaced/);
  assert.match(line, /the roll stops: \S+ has lost last copies in its stop/);
  await fleet.says(lossLine);
  hosts.network.heal();
  await fleet.formed();
  assert.equal(pids.filter(isAlive).length, 1, 'the roll has continued');

  hosts.network.cut(a, [fleet], { tcpOnly: true });
  assert.equal((await fleet.end()).code, 3, 'the exit code of a supervisor whose stop loses last copies');
  await hosts.kill([a]);
}

/** A node is killed as soon as the successor of the previous one is ready. A node that serves stays ready meanwhile. */
export async function killWhenReady(hosts) {
  const nodes = await hosts.start('a b c');
  const ledger = hosts.ledger(500);
  await ledger.fill(nodes[0], { rounds: 5, bytes: 10_000 });
  hosts.network.limitInto(nodes, hosts.isSmall ? '10mbit' : '50mbit');
  const starts = [];
  for (const victim of nodes.slice(0, -1)) {
    await hosts.kill([victim]);
    const probes = new Loops(hosts);
    for (const node of hosts.living) {
      probes.repeat(node.name, async () => {
        const { status, body } = await node.readiness();
        assert.equal(status, 200, `${node.name} has turned unready: ${body}`);
      });
    }
    const began = performance.now();
    const successor = await hosts.restart(victim);
    await receivesCopies(successor);
    await successor.ready();
    starts.push(secondsSince(began));
    await probes.stop();
  }
  await hosts.kill([nodes.at(-1)]);
  hosts.network.removeLimits();
  const summary = await hosts.checkWhole(ledger);
  // Without the third host, the node that stops last would lack a majority, and report a loss.
  await (await hosts.restart(nodes.at(-1))).ready();
  return `the starts took ${starts.join(' and ')}; ${summary}`;
}

/** Starts node b with data that takes 20 s to reach host a, or longer in a slow build. */
async function startSlowSource(hosts) {
  const [source] = await hosts.start('b');
  const ledger = hosts.ledger(500);
  await ledger.fill(source, { rounds: 2 * slowness, bytes: 20_000 });
  hosts.network.limitInto([placeOf('a')], hosts.isSmall ? '1600kbit' : '8mbit');
  return { source, ledger };
}

/** The copies take longer than the supervisor's start time, and than a node waits without progress. */
export async function slowStart(hosts) {
  const { source, ledger } = await startSlowSource(hosts);
  const began = performance.now();
  const fleet = await hosts.supervise('a', 1, [`--start-time=${8000 * slowness}`]);
  const took = secondsSince(began);
  await hosts.kill([source]);
  assert.doesNotMatch(fleet.output, /starts although/);
  await hosts.declareEnded(fleet, 1);
  return `the start took ${took}; ${await ledger.check(fleet)}`;
}

/** The only source stays up, but its copies stop arriving. */
export async function stalledStart(hosts) {
  const { source, ledger } = await startSlowSource(hosts);
  const starting = await hosts.add('a');
  await receivesCopies(starting);
  hosts.network.cut(starting, [source], { tcpOnly: true });
  const began = performance.now();
  await starting.ready();
  const took = secondsSince(began);
  await starting.says(/this node starts although \d+ shards lack copies/);
  hosts.network.removeLimits();
  await hosts.heal();
  return `the node was ready after ${took}; ${await hosts.checkWhole(ledger)}`;
}
