// The virtual network: which datagrams arrive and when, and which machines can reach each other.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

namespace gossamer::simulation {

/// The state of the network; faults change it, healing resets it.
struct conditions {
  double loss = 0;
  double duplication = 0;
  double reordering = 0;   // share of datagrams that are delayed
  duration extra_delay{};  // up to this much, for all messages
  duration latency_min = std::chrono::microseconds(300);
  duration latency_max = std::chrono::microseconds(1000);
};

class network {
 public:
  explicit network(random_source& random) : random_(random) {}

  conditions now;

  /// Cuts one direction: nothing from `from` reaches `to`.
  void cut(std::size_t from, std::size_t to) { cuts_.emplace(from, to); }
  void mend(std::size_t from, std::size_t to) { cuts_.erase({from, to}); }
  /// Blocks datagrams from and to this machine. Links still work.
  void block_datagrams(std::size_t machine, bool blocked);
  /// Blocks links between the two machines. Datagrams still arrive.
  void block_links(std::size_t a, std::size_t b, bool blocked);
  /// A firewall refuses the connections from and to this machine. Datagrams still arrive.
  void reject_links(std::size_t machine, bool rejected);
  /// Machines with different numbers cannot reach each other. Empty: all can.
  void set_groups(std::vector<std::size_t> groups) { groups_ = std::move(groups); }
  void heal();

  [[nodiscard]] bool reaches(std::size_t from, std::size_t to) const;
  [[nodiscard]] bool connects(std::size_t a, std::size_t b) const;
  [[nodiscard]] bool rejects(std::size_t a, std::size_t b) const {
    return rejecting_.contains(a) || rejecting_.contains(b);
  }
  [[nodiscard]] bool datagram_reaches(std::size_t from, std::size_t to) const;
  [[nodiscard]] bool chance(double probability);
  /// The time that a message takes from one machine to another.
  [[nodiscard]] duration latency();
  /// The delays of the copies of a datagram that arrive; there may be none, one or two.
  [[nodiscard]] std::vector<duration> fate();

 private:
  [[nodiscard]] duration up_to(duration max);

  random_source& random_;
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  std::set<std::pair<std::size_t, std::size_t>> without_links_;
  std::set<std::size_t> without_datagrams_;
  std::set<std::size_t> rejecting_;
  std::vector<std::size_t> groups_;
};

}  // namespace gossamer::simulation
