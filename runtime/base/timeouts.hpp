// The fixed timeouts of waits for other threads or nodes. They depend on each other, so they stand
// in one place, where the compiler checks their relations. docs/internals/glossary.md has the
// terms.
//
// Programs with sanitizers are several times slower, so their tests stretch the timeouts by
// GOSSAMER_INTERNAL_TIMEOUT_FACTOR. That variable is not an option, and must be equal on all nodes.
//
// Runs on: any thread.
#pragma once

#include "runtime/base/time.hpp"

namespace gossamer::timeouts {

inline constexpr const char* factor_variable = "GOSSAMER_INTERNAL_TIMEOUT_FACTOR";
/// Returns the stretch factor, which is constant for the process. It is 1, unless the variable is a
/// digit from 2 to 9.
[[nodiscard]] int factor();

struct fixed {
  int ms;
  [[nodiscard]] milliseconds operator()() const { return milliseconds(ms) * factor(); }
};

// -- joins of rooms, which a node publishes to the other nodes ------------------------------------

/// A join that takes longer to reach a broadcasting node is late, and may cause a gap: a report
/// that events may be lost.
inline constexpr fixed late_join{900};
/// The time for which `join_synced` waits for the other nodes.
inline constexpr fixed publication{1'000};
/// The time for which a starting node waits for the result of its first publication.
inline constexpr fixed first_publication{2'000};
static_assert(late_join.ms < publication.ms, "a caller that has waited must miss nothing silently");
static_assert(publication.ms < first_publication.ms);

// -- sessions that move ---------------------------------------------------------------------------
//
// A session moves from a source node to a target node. Each node that may broadcast to it, an
// origin, sends both a barrier: a message that marks where the target takes over.

/// The wait for a node's answer to `find_session`, and for an origin's barrier.
inline constexpr fixed node_answer{1'500};
/// The shorter wait for a node that has missed `node_answer` before, and for a search that will be
/// repeated anyway.
inline constexpr fixed short_answer{200};
/// The wait for the barrier of an origin that the source or the target still hears. Its link to the
/// other of the two may only be reconnecting, and a move without its barrier would probably cause a
/// gap.
inline constexpr fixed living_answer{4'000};
/// After this time, the source and the target find out which of the awaited origins are alive.
inline constexpr fixed origin_probe{500};
/// A search asks the other nodes if the session's first node has not answered after this time.
inline constexpr fixed first_node{300};
/// The wait from the offer of a session to its acceptance, and again for the steps of both nodes
/// from there to the commit.
inline constexpr fixed transfer_step{2'000};
/// The wait for the end of a transfer whose outcome the other node decides.
inline constexpr fixed transfer{10'000};
static_assert(short_answer.ms < node_answer.ms && node_answer.ms < living_answer.ms);
static_assert(origin_probe.ms < node_answer.ms && first_node.ms < node_answer.ms);
static_assert(2 * transfer_step.ms + living_answer.ms < transfer.ms,
              "the source must give up before the target");

// -- clients that return --------------------------------------------------------------------------

/// The wait of a returning client for nodes that do not answer the search for its session.
inline constexpr fixed search{2'900};
/// The wait of a returning client for a session that may be moving, between nodes or lanes.
inline constexpr fixed fetch{8'000};
static_assert(node_answer.ms < search.ms && search.ms < 2 * node_answer.ms,
              "a search has two attempts");
static_assert(2 * transfer_step.ms + living_answer.ms <= fetch.ms,
              "a client must outwait the move of its session");

// -- shards ---------------------------------------------------------------------------------------

/// The interval at which a tunnel probes its path. A tunnel leads around a broken link, through a
/// third node, the relay.
inline constexpr fixed relay_probe{500};
/// A tunnel tries another relay after this time without an answer.
inline constexpr fixed relay_answer{1'500};
/// Services such as entities and histories go on without an unreachable member whose tunnel has
/// been silent for this time.
inline constexpr fixed relay_search{10'000};
/// The wait of a starting node for the next progress in receiving its replicas of shards.
inline constexpr fixed copy_progress{15'000};
/// The wait of a starting node for all of its copies.
inline constexpr fixed all_copies{600'000};
/// While its copies arrive, a starting node repeatedly asks its supervisor for this much more time.
inline constexpr fixed start_extension{30'000};
static_assert(2 * relay_probe.ms < relay_answer.ms && 3 * relay_answer.ms < relay_search.ms);
static_assert(copy_progress.ms < start_extension.ms && start_extension.ms < all_copies.ms);

// -- stops ----------------------------------------------------------------------------------------

/// A handover (the move of a stopping node's state to other nodes) that makes progress may take
/// this time, or `handover_time` if that is longer. The stop timeouts in deploy/ cover this time,
/// so it is never stretched.
inline constexpr milliseconds handover_max{120'000};
/// The wait of a stopping node for its `on_owner_change` handlers, which a busy first lane delays.
inline constexpr fixed owner_handlers{1'000};
/// The time for a node to send its last messages, and to tell the other nodes that it leaves.
inline constexpr fixed goodbye{8'000};
inline constexpr fixed redis_flush{1'500};
/// The time that the supervisor gives a stopping node on top of the times for closing its clients
/// and for its handover.
inline constexpr fixed leave_margin{15'000};
static_assert(goodbye.ms + redis_flush.ms < leave_margin.ms,
              "the supervisor must not kill a node that stops in order");

}  // namespace gossamer::timeouts
