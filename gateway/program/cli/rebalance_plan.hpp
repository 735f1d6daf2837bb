// Decides which nodes close how many clients, until all nodes have about equally many. It works in
// rounds of one second.
//
// A load balancer decides where a closed client returns. So each round counts again, and a node
// closes only the clients that it has above the mean.
//
// Pure.
#pragma once

#include "gateway/control/inventory.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>

namespace gossamer::cli {

class rebalance_plan {
 public:
  /// The rounds that closed clients need to reconnect. socket.io-client waits up to 1.5 s.
  static constexpr std::size_t settling_rounds = 3;
  /// The rounds after which closed clients that have not returned count as gone.
  static constexpr std::size_t returning_rounds = 15;

  /// `rate` is the most clients to close in a round. A node counts as even if it is within
  /// `tolerance_percent` of the mean, in either direction.
  rebalance_plan(std::size_t rate, std::size_t tolerance_percent)
      : rate_(rate), tolerance_percent_(tolerance_percent) {}

  /// `stuck` means that closed clients return to the nodes that they came from, and `away` that
  /// they do not return.
  enum class verdict : std::uint8_t { goes_on, even, stuck, away };
  struct round {
    verdict decision = verdict::goes_on;
    control::clients_by_node to_close{};
  };
  /// Plans the next round from the number of clients that each node has now.
  [[nodiscard]] round next(const control::clients_by_node& clients);
  [[nodiscard]] std::size_t closed() const { return closed_; }

 private:
  const std::size_t rate_;
  const std::size_t tolerance_percent_;
  /// The highest sum of all clients so far, because closed clients are missing for a moment.
  std::size_t total_ = 0;
  std::size_t closed_ = 0;
  std::size_t quiet_rounds_ = 0;
  /// The fewest clients that the nodes below the mean have lacked. A new low is progress.
  std::size_t least_lack_ = std::numeric_limits<std::size_t>::max();
  std::size_t rounds_since_progress_ = 0;
  std::size_t closed_at_progress_ = 0;
};

}  // namespace gossamer::cli
