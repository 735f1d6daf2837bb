// Nodes that share a listening socket: each leaves connections to the others while it has more
// clients than they have on average. Without that, the process that wakes first would get them all.
// The counts of the others are late, so while clients arrive, all nodes may seem to have too many.
// The wait grows with the excess, and the emptiest node then accepts first.
//
// Pure. Used by one thread at a time.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <functional>

namespace gossamer::detail {

struct client_counts {
  std::size_t local_clients = 0;
  std::size_t remote_clients = 0;
  std::size_t other_nodes = 0;  // nodes
};

class fair_share {
 public:
  /// What other nodes report may be older, so counting more often would not help.
  static constexpr milliseconds count_interval{100};
  static constexpr unsigned ticks_max = 8;

  explicit fair_share(std::function<client_counts()> count) : count_(std::move(count)) {}
  /// Call it before each connection is accepted. 0: take it.
  [[nodiscard]] unsigned ticks_to_wait(time_point now) {
    if (now - counted_at_ >= count_interval) {
      last_ = count_();
      counted_at_ = now;
    }
    const std::size_t mean =
        last_.other_nodes == 0 ? last_.local_clients : last_.remote_clients / last_.other_nodes;
    const std::size_t excess =
        last_.local_clients - std::min(last_.local_clients, mean + mean / 50);
    if (excess == 0) ++last_.local_clients;
    return std::min(ticks_max, static_cast<unsigned>(std::bit_width(excess)));
  }

 private:
  const std::function<client_counts()> count_;
  client_counts last_;
  time_point counted_at_{};
};

}  // namespace gossamer::detail
