// Decides by cost whether this node *filters* for a peer, that is, sends it only the messages for
// its rooms. Filtering needs each of the peer's joins at once, and a heartbeat each second. An
// *unfiltered* peer needs to send neither, but gets messages that it does not want.
//
// All costs are measured in seconds of heartbeats. Each unwanted message adds to the time for which
// filtering pays, and each of the peer's joins takes some away. The limits of that time are the
// hysteresis: a node begins to filter at `filter_from`, and stops when no time is left.
//
// Pure. Counting a message costs nothing for the peers that do not get it.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace gossamer::directory {

/// What the choice needs to know about a message for rooms.
struct room_message {
  std::size_t size_bytes = 0;
  bool is_request = false;
};

/// This node's *selective* messages: those for rooms in which some peers have no members.
struct selective_traffic {
  /// A request waits for all its receivers, so it should not reach a sick peer without need.
  static constexpr seconds request_time{60};
  /// A large message makes the node filter for one second for each `large_bytes`.
  static constexpr std::size_t large_bytes = 16U << 10U;
  static constexpr seconds large_time_max{600};

  void add(time_point now, const room_message& message) {
    ++count;
    last_at = now;
    const seconds large_time(static_cast<seconds::rep>(message.size_bytes / large_bytes));
    const seconds time = message.is_request ? request_time : std::min(large_time, large_time_max);
    filter_until = std::max(filter_until, now + time);
  }

  std::uint64_t count = 0;
  time_point last_at{};
  time_point filter_until{};  // Until then the node filters for all peers, whatever their joins.
};

class filter_choice {
 public:
  /// A join and its ack wake both nodes. A message also wakes a lane, and needs credit.
  static constexpr seconds join_cost{1};
  static constexpr seconds message_cost{2};
  static constexpr seconds filter_from{3};
  /// This is about the cost of changing the choice twice, so keeping it wastes no more than that.
  static constexpr seconds time_max{6};

  filter_choice() = default;
  /// A new peer is filtered at first.
  filter_choice(const selective_traffic& traffic, time_point now)
      : counted_(traffic.count), pays_until_(now + time_max) {}

  /// Reports that the peer wants the latest message of the traffic.
  void count_wanted() { ++counted_; }
  /// Reports that joins of the peer have arrived, which it had to send at once.
  void count_join(const selective_traffic& traffic) {
    count_unwanted(traffic);
    pays_until_ -= join_cost;
  }
  /// Chooses again, and returns true if the choice has changed.
  [[nodiscard]] bool update(const selective_traffic& traffic, time_point now) {
    count_unwanted(traffic);
    const bool pays = pays_until_ > (filters_ ? now : now + filter_from);
    const bool filters = pays || now < traffic.filter_until;
    return std::exchange(filters_, filters) != filters;
  }

  [[nodiscard]] bool filters() const { return filters_; }
  /// Returns when filtering ends, unless there are further messages.
  [[nodiscard]] time_point filters_until(const selective_traffic& traffic) const {
    return std::max(pays_until_, traffic.filter_until);
  }

 private:
  void count_unwanted(const selective_traffic& traffic) {
    const std::uint64_t count = traffic.count - std::exchange(counted_, traffic.count);
    if (count == 0) return;
    const auto cost = message_cost * std::min<std::uint64_t>(count, time_max / message_cost);
    pays_until_ = std::min(std::max(pays_until_, traffic.last_at) + seconds(cost),
                           traffic.last_at + time_max);
  }

  std::uint64_t counted_ = 0;  // The messages of the traffic that are wanted, or in `pays_until_`.
  time_point pays_until_{};
  bool filters_ = true;
};

}  // namespace gossamer::directory
