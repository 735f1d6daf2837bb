// A gap: messages for this node were lost although their sender lives. docs/reference/delivery.md
// describes when that happens.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer {

/// Why messages were lost. Nodes send these values to each other, so their numbers are fixed.
enum class gap_cause : std::uint8_t {
  partition,     // Two nodes were apart for longer than the hold time, or before they met.
  unreachable,   // A member had no working link, and has discarded or skipped messages, or ended.
  overflow,      // This node took nothing while the sender's queue was full.
  blocked_lane,  // A handler blocked a lane while too much waited for it.
  redis,         // The subscription to Redis was lost, and is back.
  refused,       // A message was too large, or too much waited for an actor.
  reset,         // The sender has named no cause, or one that only a later release knows.
};
inline constexpr std::size_t gap_cause_count = 7;

/// Returns the name of the enumerator.
[[nodiscard]] std::string_view text(gap_cause cause);

struct gap {
  gap_cause cause = gap_cause::partition;
  /// The name of the node whose messages are missing, or empty if they came from Redis. It is this
  /// node's own name if a session that has moved here lacks this node's messages. For a node that
  /// this node has never met, it is the node's id.
  std::string node;
  /// False if only messages to actors were lost.
  bool affects_clients = true;
};

}  // namespace gossamer
