// A snapshot of what a node knows about its cluster, for commands, metrics and readiness.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/links/node_links.hpp"
#include "runtime/membership/swim.hpp"
#include "runtime/node/join_waits.hpp"
#include "runtime/quorum/host_votes.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::node {

/// One member, as commands and metrics show it. The `state` of this node itself is always alive.
// clang-tidy: see membership::member_record.
// NOLINTNEXTLINE(bugprone-exception-escape)
struct member_view {
  membership::member_record record;
  membership::status state = membership::status::alive;
  time_point since;              // When the member entered `state`.
  duration round_trip{};         // The time of the last ping, or 0 if there was none.
  bool linked = false;           // True if the link works.
  bool is_unfiltered = false;    // True if this node has chosen to send the member all broadcasts.
  std::size_t queued_bytes = 0;  // The bytes that wait to be sent to the peer.
  std::size_t credit_bytes = 0;  // The bytes that may be sent before the peer must confirm some.
  std::uint64_t dropped = 0;     // Messages that did not reach the peer.
  std::uint64_t resent = 0;
};

/// All that a node knows about its cluster, at one moment. It has whole structs of counters, so
/// that a new counter needs no copy of its own.
struct cluster_view {
  time_point taken_at;
  std::vector<member_view> members;  // This node comes first, and the others are sorted by name.
  std::size_t health = 0;            // 0 is best; see `membership::local_health`.
  membership::counters membership;
  links::link_counters links;
  join_waits joins;
  std::string key_names;          // The names of the cluster's keys, the key in use first.
  std::string yields_to;          // The unreachable member because of which this node is unready.
  std::uint64_t refutations = 0;  // Grows when other nodes may have taken this node for dead.
  std::uint64_t slowed = 0;       // How often `backpressure` has slowed or refused a sender.
  std::string stay_out_reason{};  // Why another node keeps this one out; see `swim::blocker`.
  bool has_lost_address = false;  // True while it stays out of its cluster; see reach_rule.hpp.
  /// True once the node has ended its search for the cluster; see join_rule.hpp.
  bool has_joined = false;
  bool is_joining = false;
  /// The names of the members that are down or lack a link, but may be alive.
  std::vector<std::string> missing{};
  /// The seeds of a new node that has reached no other host yet, for at most the hold time.
  std::vector<std::string> unreached_seeds{};
  std::size_t reached_count = 1;  // How many nodes this node reaches, including itself.
  std::size_t members_min = 1;
  quorum::vote_report hosts{};
  /// The secrets for TLS session tickets, one for each key, the key in use first. Never show them.
  std::vector<membership::aead_key> ticket_secrets{};
  // The owner of the `cluster_node` sets the following fields.
  bool is_member = true;     // False after this node's goodbye, and while it stays out.
  std::uint64_t number = 0;  // Grows with each change of members; see `directory::view_number`.
  struct {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t refused = 0;
  } actor_messages{};  // The counts of messages between actors of two nodes.

  [[nodiscard]] bool is_below_minimum() const { return reached_count < members_min; }
};

}  // namespace gossamer::node
