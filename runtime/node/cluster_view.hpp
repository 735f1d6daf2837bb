// A snapshot of what a node knows about its cluster, for commands, metrics and readiness.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/links/node_links.hpp"
#include "runtime/membership/swim.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::node {

/// A member for people and programs. `state` of this node itself is always alive.
// clang-tidy: see membership::member_record.
// NOLINTNEXTLINE(bugprone-exception-escape)
struct member_view {
  membership::member_record record;
  membership::status state = membership::status::alive;
  time_point since;              // of this state
  duration round_trip{};         // of the last ping; 0 if there was none
  bool linked = false;           // the link works
  bool is_legacy = false;        // it has the handshake of an older release
  std::size_t queued_bytes = 0;  // wait for the peer
  std::size_t credit_bytes = 0;  // may still be sent before the peer must confirm some
  std::uint64_t dropped = 0;     // messages that did not reach the peer
  std::uint64_t resent = 0;
};

/// All that a node knows about its cluster, at one moment.
struct cluster_view {
  time_point taken_at;
  std::vector<member_view> members;  // this node first, and then the others by name
  std::size_t health = 0;            // 0: good; see membership::local_health
  membership::counters membership;
  links::link_counters links;
  std::string key_names;          // the key in use first
  std::string yields_to;          // the unreachable member because of which this node is unready
  std::uint64_t refutations = 0;  // see node_core
  std::uint64_t slowed = 0;       // see backpressure
  std::string name_holder{};      // the address of the node that has this node's name
  bool has_joined = false;        // see join_rule.hpp
  bool is_joining = false;
  std::vector<std::string> missing{};  // see node_core
  std::size_t reached_count = 1;       // this node, and the members that are not held
  std::size_t members_min = 1;
  /// One for each key of the cluster, the key in use first. Never show them.
  std::vector<membership::aead_key> ticket_secrets{};
  // The node's owner adds these.
  bool is_member = true;     // false once this node has said goodbye, and while it lacks its name
  std::uint64_t number = 0;  // see directory::view_number
  struct {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t refused = 0;
  } actor_messages{};  // between actors of two nodes

  [[nodiscard]] bool is_below_minimum() const { return reached_count < members_min; }
};

}  // namespace gossamer::node
