// Between two living nodes, an event arrives once and in order, or the receiving node learns of the gap. Each case disturbs the
// links of real processes in a network namespace of its own, and lib/checker.mjs compares what was sent with what arrived.
//
//   node links.mjs [CASE...] [--repeat N] [--jobs N]
//
// SERVER_BIN is examples/conformance, and GOSSAMER_PROGRAM the `gossamer` program. Exits with 77 if it can make no namespace.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import {
  barredInPartition, lateCommands, membersMin, removalsBeyondHold, revokedInPartition, revokedInPause, seedsRestart, takenName,
} from './lib/backend_cases.mjs';
import { Cluster } from './lib/cluster.mjs';
import { blockedLane, holderStops, isolatedNode, overflow, pairCut, silentJoin, stoppedPeer } from './lib/gap_cases.mjs';
import { Network, unshare, whyUnavailable } from './lib/network.mjs';
import { death, heldPartition, partition, reconnectPolicy } from './lib/recovery_cases.mjs';
import { oneCopy } from './lib/relay_cases.mjs';
import { burst, heavySender, forgottenFlow, keyring, resets } from './lib/resume_cases.mjs';
import { runCase } from './lib/run_case.mjs';
import { select } from './lib/select.mjs';
import { patience_ms } from './lib/wait.mjs';

// The first two wait for over 30 s. Meanwhile the cases that need the most CPU run one after the other.
const cases = {
  pair_cut: pairCut,
  isolated_node: isolatedNode,
  burst_direct: burst({}),
  burst_relayed: burst({ relayed: true }),
  burst_polling: burst({ polling: true }),
  heavy_sender: heavySender({}),
  heavy_poller: heavySender({ polling: true }),
  blocked_lane: blockedLane,
  overflow,
  stopped_peer: stoppedPeer,
  silent_join: silentJoin,
  holder_stops: holderStops,
  held_partition: heldPartition,
  partition,
  reconnect_policy: reconnectPolicy,
  death,
  forgotten_flow: forgottenFlow,
  resets,
  one_copy: oneCopy,
  keyring,
  late_commands: lateCommands,
  seeds_restart: seedsRestart,
  members_min: membersMin,
  taken_name: takenName,
  revoked_in_partition: revokedInPartition,
  revoked_in_pause: revokedInPause,
  removed_while_down: removalsBeyondHold({ isDown: true }),
  removed_without_link: removalsBeyondHold({ isDown: false }),
  barred_in_partition: barredInPartition,
};

function runHere(name) {
  const network = new Network();
  return runCase(name, new Cluster({ ownHosts: true }), (parts) => cases[name]({ ...parts, network }));
}

const children = new Set();

async function runInNamespace(name) {
  const [program, ...args] = [...unshare, process.execPath, fileURLToPath(import.meta.url), '--inside', name];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'], timeout: 5 * patience_ms });
  children.add(child);
  const [report, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  children.delete(child);
  console.log(report.trimEnd() || `FAIL ${name}: no result, exit ${code ?? signal}`);
  return code === 0;
}

async function runAll(names, jobs) {
  process.once('exit', () => children.forEach((child) => child.kill('SIGTERM')));
  const queue = [...names];
  const failed = [];
  await Promise.all(Array.from({ length: jobs }, async () => {
    while (queue.length > 0) {
      const name = queue.shift();
      if (!await runInNamespace(name)) failed.push(name);
    }
  }));
  if (failed.length > 0) console.log(`${failed.length} of ${names.length} failed: ${failed.join(', ')}`);
  return failed.length === 0;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { repeat: { type: 'string', default: '1' }, jobs: { type: 'string', default: '3' }, inside: { type: 'string' } },
});
let passed;
if (values.inside) {
  passed = await runHere(values.inside);
} else {
  const names = Array(Number(values.repeat)).fill(select(cases, positionals)).flat();
  const obstacle = whyUnavailable();
  if (obstacle) {
    console.log(obstacle);
    process.exit(77);
  }
  passed = await runAll(names, Number(values.jobs));
}
process.stdout.write('', () => process.exit(passed ? 0 : 1));
