// The fixed timeouts that wait for other lanes or nodes and depend on each other.
//
// Programs with sanitizers are several times slower, so their tests stretch all of these by
// GOSSAMER_INTERNAL_TIMEOUT_FACTOR. It is no option, and must be equal on all nodes.
//
// Runs on: any thread.
#pragma once

#include "runtime/base/time.hpp"

namespace gossamer::timeouts {

inline constexpr const char* factor_variable = "GOSSAMER_INTERNAL_TIMEOUT_FACTOR";
/// Constant for the process. It is 1, unless the variable is a digit from 2 to 9.
[[nodiscard]] int factor();

struct fixed {
  int ms;
  [[nodiscard]] milliseconds operator()() const { return milliseconds(ms) * factor(); }
};

// -- joins ----------------------------------------------------------------------------------------

/// A join that takes longer to reach a source is late, and may cause a gap.
inline constexpr fixed late_join{900};
/// `join_synced` waits so long for the other nodes.
inline constexpr fixed publication{1'000};
/// A starting node waits so long for the result of its first publication.
inline constexpr fixed first_publication{2'000};
static_assert(late_join.ms < publication.ms, "a caller that has waited must miss nothing silently");
static_assert(publication.ms < first_publication.ms);

// -- sessions that move ---------------------------------------------------------------------------

/// For an answer to `find_session`, and for a barrier.
inline constexpr fixed node_answer{1'500};
/// The same for a node that has let one pass before, and for a search that will be repeated.
inline constexpr fixed short_answer{200};
/// For the barrier of an origin that one of the two nodes still hears. Its link to the other may
/// only be reconnecting, and a move without its barrier would probably cause a gap.
inline constexpr fixed living_answer{4'000};
/// After so long, the two nodes find out which of the awaited origins live.
inline constexpr fixed origin_probe{500};
/// A search asks the other nodes if the session's first node has not answered after this time.
inline constexpr fixed first_node{300};
/// From the offer to its acceptance, and for the steps of the two nodes from there to the commit.
inline constexpr fixed transfer_step{2'000};
/// For a transfer whose end the other node decides.
inline constexpr fixed transfer{10'000};
static_assert(short_answer.ms < node_answer.ms && node_answer.ms < living_answer.ms);
static_assert(origin_probe.ms < node_answer.ms && first_node.ms < node_answer.ms);
static_assert(2 * transfer_step.ms + living_answer.ms < transfer.ms,
              "the source must give up before the target");

// -- clients that return --------------------------------------------------------------------------

/// A client waits so long for the lane that has its session.
inline constexpr fixed lane_answer{1'000};
/// It waits so long for nodes that do not answer.
inline constexpr fixed search{2'900};
/// It waits so long for a session that may be on its way.
inline constexpr fixed fetch{8'000};
static_assert(node_answer.ms < search.ms && search.ms < 2 * node_answer.ms,
              "a search has two attempts");
static_assert(2 * transfer_step.ms + living_answer.ms <= fetch.ms,
              "a client must outwait the move of its session");

// -- shards ---------------------------------------------------------------------------------------

/// A tunnel around a broken link probes its path so often.
inline constexpr fixed relay_probe{500};
/// It tries another relay after so long without an answer.
inline constexpr fixed relay_answer{1'500};
/// The services do without an unreachable member whose tunnel has been silent for so long.
inline constexpr fixed relay_search{10'000};
/// A starting node waits so long for the next progress of its copies, and so long for all of them.
inline constexpr fixed copy_progress{15'000};
inline constexpr fixed all_copies{600'000};
/// Meanwhile it asks its supervisor for so much more time, again and again.
inline constexpr fixed start_extension{30'000};
static_assert(2 * relay_probe.ms < relay_answer.ms && 3 * relay_answer.ms < relay_search.ms);
static_assert(copy_progress.ms < start_extension.ms && start_extension.ms < all_copies.ms);

// -- stops ----------------------------------------------------------------------------------------

/// A handover that makes progress may take so long, or `handover_time` if that is longer. The stop
/// timeouts in deploy/ cover it, so it is never stretched.
inline constexpr milliseconds handover_max{120'000};
/// For the handlers of `on_owner_change`, which a busy first lane delays.
inline constexpr fixed owner_handlers{1'000};
/// For a node to send its last messages, and to tell the others that it leaves.
inline constexpr fixed goodbye{8'000};
inline constexpr fixed redis_flush{1'500};
/// What the supervisor gives a node besides its drain and its handover.
inline constexpr fixed leave_margin{15'000};
static_assert(goodbye.ms + redis_flush.ms < leave_margin.ms,
              "the supervisor must not kill a node that stops in order");

}  // namespace gossamer::timeouts
