// Between two living nodes, an event arrives once and in order, or the receiving node learns of the gap. Each case disturbs the
// links of real processes in a network namespace of its own, and lib/checker.mjs compares what was sent with what arrived.
//
//   node links.mjs [CASE...] [--repeat N] [--jobs N]
//
// SERVER_BIN is examples/conformance, and GOSSAMER_PROGRAM the `gossamer` program. Exits with 77 if it can make no namespace.
import {
  barredInPartition, gapReconnects, lateCommands, membersMin, removalsBeforeSeeds, removalsBeyondHold, revokedInPartition,
  revokedInPause, seedsRestart, sourceOfRemovalsRestarts, takenName,
} from './lib/backend_cases.mjs';
import { Cluster } from './lib/cluster.mjs';
import { blockedLane, holderStops, isolatedNode, overflow, pairCut, silentJoin, stoppedPeer } from './lib/gap_cases.mjs';
import { runInNamespaces } from './lib/namespaces.mjs';
import { death, heldPartition, partition, reconnectPolicy } from './lib/recovery_cases.mjs';
import { oneCopy } from './lib/relay_cases.mjs';
import { burst, heavySender, forgottenFlow, keyring, resets } from './lib/resume_cases.mjs';
import { runCase } from './lib/run_case.mjs';
import { listInStateDirectory, seedsNeverCome, smallerSide, tie } from './lib/vote_cases.mjs';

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
  reconnect_policy: reconnectPolicy({ ON_GAP: 'reconnect' }),
  gap_without_handler: reconnectPolicy({ HEARS_GAPS: '0' }),
  gap_in_backend_mode: gapReconnects,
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
  remover_restarts: sourceOfRemovalsRestarts,
  removed_before_seeds: removalsBeforeSeeds,
  smaller_side: smallerSide({ rejects: false }),
  rejected_side: smallerSide({ rejects: true }),
  tie,
  seeds_never_come: seedsNeverCome,
  list_in_state_directory: listInStateDirectory,
};

await runInNamespaces(cases, (name, network) =>
  runCase(name, new Cluster({ ownHosts: true }), (parts) => cases[name]({ ...parts, network })));
