// The directory's state for one peer. Each node publishes the changes of its rooms as a numbered
// *stream*. This node reads the peer's stream into a *table*, and writes its own stream to the
// peer. A reader asks for missing changes with a request, whose number is its *round*.
#pragma once

#include "runtime/directory/action.hpp"
#include "runtime/directory/filter_choice.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace gossamer::directory {

/// How far this node has read the peer's stream.
struct read_state {
  /// The place of the peer's table in `remote_interest`. Without a slot, the peer counts as
  /// interested in everything, and its stream is not read.
  std::optional<std::size_t> slot;
  std::uint64_t applied = 0;  // The number of the last change that was applied.
  std::uint64_t needed = 0;   // Data has arrived that was sent after this change.
  /// True if the table is complete up to `applied`. (After change 0 it is empty.)
  bool is_complete = true;
  /// True if the peer has answered the last request over the current link.
  bool attached = false;
  /// True if the peer has no more changes that wait to be sent.
  bool current = false;
  std::uint32_t round = 0;  // The number of the last request.
  std::uint32_t parts = 0;  // How many parts of the answer have arrived.
  bool last_part = false;
  std::uint64_t sync_seq = 0;
  std::size_t ahead = 0;  // How many digests in a row were older than `applied`.
  std::uint64_t acked = 0;
  time_point asked_at = time_point::min();
  time_point retry_at = time_point::max();
  time_point ack_at = time_point::max();        // When the next ack is made.
  time_point ack_deadline = time_point::max();  // Until when that ack may wait for another write.
  time_point acked_at = time_point::min();
  /// Each change of the choice needs a request. Without `can_defer`, the choice is to filter.
  filter_choice choice;
  bool can_defer = false;
  time_point choose_at = time_point::max();

  /// The data of an unfiltered peer may overtake its deferred changes, because it gets everything.
  [[nodiscard]] bool synced() const {
    return slot.has_value() && is_complete && attached && current &&
           (applied >= needed || !choice.filters());
  }
};

/// A sync on its way to the peer.
struct sync_job {
  std::uint32_t round = 0;
  std::uint32_t sent = 0;
  std::uint32_t acked = 0;
  std::vector<std::uint32_t> buckets;  // The buckets that are still to be sent, in reverse order.
};

/// How far this node's stream has been sent to the peer.
struct write_state {
  /// True if the peer has asked over the current link.
  bool serving = false;
  std::uint64_t sent = 0;
  std::uint64_t acked = 0;
  std::uint32_t answers = 0;  // The round that the next update answers.
  bool must_tell = false;     // An update is due, even if it is empty.
  bool must_ask = false;      // The update must be acknowledged at once.
  bool told_more = false;
  bool counts_may_wait = false;
  std::uint64_t progress = 0;  // How much the peer had acknowledged when the last digest was due.
  std::optional<sync_job> sync;
};

struct peer {
  member identity;
  bool is_up = true;
  time_point purge_at = time_point::max();  // When a dead peer is forgotten.
  time_point digest_at;
  bool too_large = false;
  bool told_synced = false;
  /// The newest change of this node that the peer is known to have. The peer chooses the targets of
  /// its broadcasts by no older state. Unlike `writes.acked`, this number outlasts a link.
  std::uint64_t confirmed = 0;
  /// Set while the peer is late with its acks. Each update from this change on tells the peer to
  /// send this node all broadcasts, whatever their rooms.
  std::optional<std::uint64_t> unfiltered_from{};
  time_point unfiltered_until = time_point::max();
  /// The numbers of the first and the last change that this node has made while the peer had
  /// chosen not to filter. The peer sends everything until it has them. The last number is
  /// `open_end` while that choice lasts, and 0 if there has been none.
  static constexpr std::uint64_t open_end = UINT64_MAX;
  std::uint64_t deferred_from = 0;
  std::uint64_t deferred_through = 0;
  /// When this node met the peer. It is cleared by the peer's first request, which shows that the
  /// peer knows this node.
  std::optional<time_point> awaited_since{};
  read_state reads;
  write_state writes;

  [[nodiscard]] bool allows_deferral() const { return deferred_through == open_end; }
  /// Returns true if the peer has acknowledged this change over the current link, or is not alive,
  /// or has confirmed that it sends this node everything.
  [[nodiscard]] bool has(std::uint64_t seq) const {
    if (deferred_through != 0 && seq <= deferred_through) return true;
    if (!is_up || (unfiltered_from && confirmed >= *unfiltered_from)) return true;
    return writes.serving && !writes.sync && writes.acked >= seq;
  }
  /// Works like `has`, but a confirmation over an earlier link counts too.
  [[nodiscard]] bool knows(std::uint64_t seq) const {
    return has(seq) || (!awaited_since && confirmed >= seq);
  }
};

}  // namespace gossamer::directory
