// The receiving end of a link from a peer. It drops duplicates, notices losses, and limits the
// sender: at most a *window* of bytes may be unhandled here, and *credit* tells the sender what is
// free again. A *link session* is one run of numbered messages.
//
// Pure. It passes on each message of a link session once and in order, over any number of
// connections. Messages are lost only if the sender's heartbeat says so. The owner reports which
// messages are consumed, in any order. Each gives its bytes back at once, so a message that is held
// stops no other.
//
// Messages that are `is_bookkeeping` count as consumed when they arrive. They go to all peers for
// each connect, so they cause no credit of their own: it comes with a heartbeat, or in answer to
// one.
//
// The owner also says to which lanes it passes a message. A lane that makes progress may fill the
// window: then the peer waits for it. A stalled lane may hold as much of the window as no lane
// holds: half of it, or a third if two lanes are stalled, and so on. Beyond that, data for the lane
// is dropped, and the peer is told how much. What the lane had before no longer uses the window, so
// that there is space for the other lanes. A lane never holds more than a whole window.
//
// Limits: link_settings.hpp.
// Errors: errc::over_window if the peer ignores its credit, errc::out_of_order if a batch is
// missing; then close the connection.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/codec.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace gossamer::cluster {

struct incoming_counters {
  std::uint64_t received = 0;    // Messages that were passed on.
  std::uint64_t duplicates = 0;  // Messages that were passed on before, or are from an old session.
  std::uint64_t lost = 0;        // Messages that never arrived.
  std::uint64_t dropped = 0;     // Messages that did not reach all their lanes.
  std::uint64_t skipped = 0;     // Messages of unknown type.
};

/// Identifies a message of a peer until it is consumed.
struct message_place {
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
  bool operator==(const message_place&) const = default;
};

/// A message for the layers above. It was sent after the change `head` of the sender's room
/// directory, and may depend on it. 0 means that it depends on no change.
struct arrived_message {
  node_id from;
  message_place place;
  message content;
  std::uint64_t head = 0;
  std::size_t size_bytes = 0;
};

/// A set of lanes: a bit for each.
using lane_set = std::uint64_t;
[[nodiscard]] constexpr lane_set set_of(lane_index lane) {
  return lane_set{1} << static_cast<unsigned>(lane);
}

class incoming_link {
 public:
  explicit incoming_link(const link_settings& settings) : settings_(settings) {}

  /// Returns the messages of a batch that are new, and counts them against the window.
  [[nodiscard]] result<std::vector<numbered_message>> accept(batch decoded, time_point now);
  /// What a heartbeat says that this end did not know.
  struct news {
    std::uint64_t lost = 0;  // The number of lost messages, of any kind.
    bool is_reset = false;
    retention worst = retention::transient;  // The most important kind among the lost messages.
  };
  /// Handles a heartbeat; call it before `accept` for the same batch.
  [[nodiscard]] news heard(const heartbeat& beat);
  /// Returns true for a message from before the sender's last reset.
  [[nodiscard]] bool is_stale(std::uint64_t sequence) const { return sequence < stale_before_; }
  /// Notes that the message is for `lanes`, and returns the lanes that may get it now. It is
  /// dropped for lanes that hold too much, unless it is a control message. `count` messages from
  /// `place` on, none of them assigned yet, are treated as one message from now on. A message for
  /// no lane is consumed, and causes no credit of its own.
  [[nodiscard]] lane_set assign(const message_place& place, lane_set lanes, priority urgency,
                                time_point now, std::size_t count = 1);
  /// Reports that these lanes have handled the message. By default all lanes have.
  void consumed(const message_place& place, time_point now, lane_set lanes = ~lane_set{0});
  /// Reports that the lane has handled this message, and all earlier messages that it got.
  void consumed_through(const message_place& place, lane_index lane, time_point now);
  /// Lets the next credit acknowledge the messages that were accepted so far. The caller must
  /// assign them to their lanes, or drop them, before it calls `due`. An earlier acknowledgement
  /// could hide a later drop from the sender, if the connection broke in between.
  void handed_over();

  /// Makes credit due by this time at the latest.
  void report_by(time_point deadline) { report_at_ = std::min(report_at_, deadline); }
  /// Returns the credit to send now, if it is due.
  [[nodiscard]] std::optional<credit> due(time_point now);
  [[nodiscard]] time_point wake() const { return std::min(report_at_, forgive_at_); }
  [[nodiscard]] std::uint64_t session() const { return session_; }
  [[nodiscard]] std::size_t outstanding_bytes() const { return outstanding_bytes_; }
  [[nodiscard]] std::size_t held_bytes(lane_index lane) const {
    return backlogs_[static_cast<std::size_t>(lane)].size_bytes;
  }
  [[nodiscard]] const incoming_counters& counters() const { return counters_; }

 private:
  struct unhandled_message {
    std::size_t size_bytes = 0;
    lane_set lanes = 0;  // The lanes that have not handled the message yet; none before `assign`.
    bool forgiven = false;  // True if the message no longer uses the window.
  };
  /// The key is the message's number.
  using outstanding_map = std::map<std::uint64_t, unhandled_message>;
  struct backlog {
    std::size_t size_bytes = 0;
    time_point moved_at{};   // When the lane last handled a message, or had none.
    std::uint64_t next = 0;  // The lane has handled all of its messages before this number.
  };
  [[nodiscard]] bool adopt(std::uint64_t session);
  [[nodiscard]] std::uint64_t advance_over(std::uint64_t position, std::uint64_t position_bytes);
  [[nodiscard]] bool is_stalled(std::size_t lane, time_point now) const;
  [[nodiscard]] bool has_space(std::size_t lane, std::size_t size, time_point now) const;
  void forgive(time_point now);
  void release(outstanding_map::iterator entry, lane_set lanes, time_point now);

  link_settings settings_;
  std::uint64_t session_ = 0;         // The current link session, or 0 before the first.
  std::uint64_t expected_ = 0;        // The number of the next message.
  std::uint64_t expected_bytes_ = 0;  // The size of all messages before `expected_`.
  std::uint64_t lost_ = 0;            // The messages of this session that never arrived.
  std::uint64_t dropped_ = 0;         // The messages of this session that a lane has missed.
  std::uint64_t assigned_ = 0;        // The owner has all messages before this number.
  std::uint64_t assigned_lost_ = 0;   // The lost messages before `assigned_`.
  std::uint64_t resets_ = 0;
  std::uint64_t stale_before_ = 0;
  outstanding_map outstanding_;
  std::size_t outstanding_bytes_ = 0;
  std::size_t held_bytes_ = 0;  // The size of the messages that lanes hold, each counted once.
  std::array<backlog, lane_count_max> backlogs_{};
  std::uint64_t reported_bytes_ = 0;
  time_point report_at_ = time_point::max();
  time_point forgive_at_ = time_point::max();
  incoming_counters counters_;
};

}  // namespace gossamer::cluster
