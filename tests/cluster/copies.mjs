// An answered call to a room's history or to an entity with copies survives one fault at a time, and each loss is reported.
//
//   node copies.mjs [CASE...] [--small] [--repeat N] [--jobs N]
//
// GOSSAMER_PROGRAM is the `gossamer` program, and DOCUMENTS_BIN tests/cluster/documents. `--small` takes a fifth of the keys and
// the profile `fast`, and leaves out the longest waits. Exits with 77 if it can make no network namespace.
import { runOnHosts } from './lib/hosts.mjs';
import { Documents, Rooms } from './lib/ledger.mjs';
import {
  brokenLink, heldCopies, hostCutOff, idleHostCutOff, lateJoin, merge, mergeBeyondSize, nodeCutOff, quorum, resumedReads,
  stopsBelowQuorum,
} from './lib/partition_cases.mjs';
import { confined, hostDies, namedHostDies, onlyCopyDies, twoDie, zoneDies } from './lib/placement_cases.mjs';
import {
  allStop, killWhenReady, largeKey, lastCopy, lostInTransit, rollAcrossBrokenLink, rollEndsAtLoss, shrink, slowStart,
  stalledStart, stopsBesidePause,
} from './lib/restart_cases.mjs';

const ofBoth = {
  host_dies: hostDies,
  zone_dies: zoneDies,
  named_host_dies: namedHostDies,
  confined,
  two_die: twoDie,
  late_join: lateJoin({}),
  resumed_reads: resumedReads,
  broken_link: brokenLink,
  roll_broken_link: rollAcrossBrokenLink,
  shrink,
  large_key: largeKey,
  last_copy: lastCopy,
  stops_beside_pause: stopsBesidePause,
  all_stop: allStop,
  kill_when_ready: killWhenReady,
  slow_start: slowStart,
  stalled_start: stalledStart,
};

const ofHistory = {
  host_cut_off: hostCutOff,
  node_cut_off: nodeCutOff,
  merge,
  merge_beyond_size: mergeBeyondSize,
  only_copy_dies: onlyCopyDies,
  roll_ends_at_loss: rollEndsAtLoss,
};

const ofEntities = {
  idle_host: idleHostCutOff,
  quorum,
  held_copies: heldCopies,
  lost_in_transit: lostInTransit,
  stops_below_quorum: stopsBelowQuorum,
  late_join_one_copy: lateJoin({ COPIES: '1' }),
};

const named = (prefix, kind, own) => Object.entries({ ...own, ...ofBoth }).map(([name, body]) => [prefix + name, [kind, body]]);

await runOnHosts(Object.fromEntries([...named('history_', Rooms, ofHistory), ...named('entities_', Documents, ofEntities)]));
