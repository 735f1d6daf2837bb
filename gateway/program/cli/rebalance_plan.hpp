// Which nodes close how many clients, second by second, until all have about the same.
//
// A load balancer decides where a closed client returns. So each round counts again, and only nodes
// above the mean close clients, never more than they are above it.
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
  /// The rounds in which closed clients are back; socket.io-client waits up to 1.5 s.
  static constexpr std::size_t settling_rounds = 3;
  /// The rounds after which they count as gone.
  static constexpr std::size_t returning_rounds = 15;

  /// `rate`: clients in a round. `tolerance_percent`: of the mean, in both directions.
  rebalance_plan(std::size_t rate, std::size_t tolerance_percent)
      : rate_(rate), tolerance_percent_(tolerance_percent) {}

  enum class verdict : std::uint8_t { goes_on, even, stuck, away };
  struct round {
    verdict decision = verdict::goes_on;
    control::clients_by_node to_close{};
  };
  /// `stuck`: the clients return to the nodes that they came from. `away`: they do not return.
  [[nodiscard]] round next(const control::clients_by_node& clients);
  [[nodiscard]] std::size_t closed() const { return closed_; }

 private:
  const std::size_t rate_;
  const std::size_t tolerance_percent_;
  std::size_t total_ = 0;  // the highest so far, because closed clients are missing for a moment
  std::size_t closed_ = 0;
  std::size_t quiet_rounds_ = 0;
  std::size_t least_lack_ = std::numeric_limits<std::size_t>::max();  // of the nodes below the mean
  std::size_t rounds_since_progress_ = 0;
  std::size_t closed_at_progress_ = 0;
};

}  // namespace gossamer::cli
