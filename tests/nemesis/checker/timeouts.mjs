// How long the effects of a fault may last. The comments name the product's timeouts from which each time follows.

const probe_ms = 1000; // profile::probe_interval and swim::absent_interval
const suspicion_ms = 4 * probe_ms; // profile::suspicion_multiplier
const silence_ms = 3000; // link_settings::silence_max
const redial_ms = 3000 + 2000; // link_table::timeout and member_retry_max
const slotCount = 5;

const timeouts = {
  /** A working link or connection delivers a message in this time: link_settings::stalled_after. */
  flight_ms: 1500,
  /** A link survives a fault that is shorter than this, although TCP's backoff may double the silence. */
  brief_ms: silence_ms / 3,
  /** After a brief fault, a link has caught up or has been opened again. */
  catchUp_ms: silence_ms,
  /** After any other fault, a probe finds the member, gossip spreads that, and the dial after a failed one succeeds. */
  relink_ms: 2 * probe_ms + redial_ms,
  /** A broken link counts as missing after link_settings::reconnect_within, and a relay answers within timeouts::relay_answer. */
  relay_ms: silence_ms + 5000 + 2 * 1500,
  /** A node notices that it has lost or regained its quorum. */
  quorum_ms: silence_ms + probe_ms,
  /** The grant of a lease has ended: host_votes::lease_intervals, and one more. */
  lease_ms: 12 * probe_ms,
  /** Beyond the hold time, only the heal loop finds a member: 1.5 times profile::heal_interval. */
  heal_ms: 15_000,
  /** Once the links work, each shard gets one owner: view_agreement::timeout and shard_replication::reunion_time. */
  reunion_ms: 5000,
  /** A dead member is probed, and its suspicion ends. */
  detection_ms: slotCount * probe_ms + suspicion_ms,
  /** The same if no other member confirms the suspicion: profile::suspicion_max_multiplier. */
  loneDetection_ms: slotCount * probe_ms + 6 * suspicion_ms,
  /** A starting node gives up its search: cluster_join_time. */
  join_ms: 5000,
  /** The keys of a worker that has ended are free: key_table::orphan_time, and a probe. */
  orphan_ms: 900 + probe_ms,
  /** A player gives up. A silent member delays a claim by key_table::vote_timeout, and each of two connects by a second. */
  play_ms: 3000,
};

export const timeoutsAt = (slowness) =>
  Object.fromEntries(Object.entries(timeouts).map(([name, time_ms]) => [name, time_ms * slowness]));
