// The directory's state for one peer: as a reader of its stream, and as a writer to it.
#pragma once

#include "runtime/directory/action.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace gossamer::directory {

/// How far this node has read the peer's stream.
struct read_state {
  /// The place of its table. If absent, the peer counts as interested in everything, and its stream
  /// is not read.
  std::optional<std::size_t> slot;
  std::uint64_t applied = 0;  // all changes up to this one
  std::uint64_t needed = 0;   // data has arrived that was sent after this change
  /// True if the table is complete up to `applied`. (After change 0 it is empty.)
  bool is_complete = true;
  /// True if the peer has answered the last request over the current link.
  bool attached = false;
  /// True if the peer has no more changes that wait to be sent.
  bool current = false;
  std::uint32_t round = 0;  // of the last request
  std::uint32_t parts = 0;  // received parts of the answer
  bool last_part = false;
  std::uint64_t sync_seq = 0;
  std::size_t ahead = 0;  // how many digests in a row were older than `applied`
  std::uint64_t acked = 0;
  time_point asked_at = time_point::min();
  time_point retry_at = time_point::max();
  time_point ack_at = time_point::max();        // when the next ack is made
  time_point ack_deadline = time_point::max();  // see `send::deadline`
  time_point acked_at = time_point::min();

  [[nodiscard]] bool synced() const {
    return slot.has_value() && is_complete && attached && current && applied >= needed;
  }
};

/// A sync on its way to the peer.
struct sync_job {
  std::uint32_t round = 0;
  std::uint32_t sent = 0;
  std::uint32_t acked = 0;
  std::vector<std::uint32_t> buckets;  // still to send, in reverse order
};

/// How far this node's stream has been sent to the peer.
struct write_state {
  /// True if the peer has asked over the current link.
  bool serving = false;
  std::uint64_t sent = 0;
  std::uint64_t acked = 0;
  std::uint32_t answers = 0;  // the round that the next update answers
  bool must_tell = false;     // an update is due, even if it is empty
  bool must_ask = false;      // the update must be acknowledged at once
  bool told_more = false;
  std::uint64_t progress = 0;  // value of `acked` when the last digest was due
  std::optional<sync_job> sync;
};

struct peer {
  member identity;
  bool is_up = true;
  time_point purge_at = time_point::max();  // if dead
  time_point digest_at;
  bool too_large = false;
  bool told_synced = false;
  /// The peer filters by no older state of this node than this change. Unlike `writes.acked`, this
  /// outlasts a link.
  std::uint64_t confirmed = 0;
  /// Set for a late peer. Each update with this change or a later one tells it not to filter.
  std::optional<std::uint64_t> unfiltered_from{};
  time_point unfiltered_until = time_point::max();
  read_state reads;
  write_state writes;
};

}  // namespace gossamer::directory
