// The lanes of a simulated node. Each runs its tasks in order, and lags behind at random, so the
// tasks of different lanes overtake each other.
#pragma once

#include "tests/simulation/wired_node.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

namespace gossamer::simulation {

class model_lanes {
 public:
  static constexpr std::size_t count = 2;

  /// One of `lags_one_in` tasks waits for up to 2 ms.
  model_lanes(wired_node& owner, unsigned lags_one_in) : node_(owner), lags_one_in_(lags_one_in) {}

  void post(std::size_t lane, std::function<void()> task) {
    const bool lags = node_.random().below(lags_one_in_) == 0;
    const std::chrono::microseconds lag(lags ? node_.random().below(2000) : 0);
    queues_.at(lane).emplace_back(node_.now() + lag, std::move(task));
  }

  void run_due(std::size_t lane) {
    for (auto& tasks = queues_.at(lane); !tasks.empty() && tasks.front().first <= node_.now();
         tasks.pop_front()) {
      tasks.front().second();
    }
  }

  [[nodiscard]] time_point wake() const {
    time_point first = time_point::max();
    for (const auto& tasks : queues_) {
      if (!tasks.empty()) first = std::min(first, tasks.front().first);
    }
    return first;
  }
  [[nodiscard]] bool is_idle() const { return wake() == time_point::max(); }

 private:
  wired_node& node_;
  unsigned lags_one_in_;
  std::array<std::deque<std::pair<time_point, std::function<void()>>>, count> queues_;
};

}  // namespace gossamer::simulation
