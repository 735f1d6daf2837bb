// Keeps this node's latest *removals*, the commands that make sockets leave rooms or disconnect,
// for peers that return after their waiting messages were discarded, or that it meets late.
//
// Such a peer has lost events, but its clients must still lose their rooms. One log serves all
// peers, so those that never return cost nothing.
//
// Pure. Limits: `bytes_max`; the oldest removals are forgotten.
#pragma once

#include "runtime/cluster/codec.hpp"

#include <deque>
#include <vector>

namespace gossamer::cluster {

class sent_removals {
 public:
  explicit sent_removals(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Stores a removal, encoded for `version_max`. Its `serial` must be higher than all earlier
  /// ones.
  void add(std::uint64_t serial, bytes record);
  /// Returns the removals from this serial on, in order.
  [[nodiscard]] std::vector<message> from(std::uint64_t serial) const;
  /// Returns the highest serial that the log lacks, or 0.
  [[nodiscard]] std::uint64_t last_forgotten() const { return last_forgotten_; }

 private:
  static constexpr std::size_t entry_bytes = 64;

  std::size_t bytes_max_;
  std::size_t size_bytes_ = 0;
  std::uint64_t last_forgotten_ = 0;
  std::deque<std::pair<std::uint64_t, bytes>> records_;
};

}  // namespace gossamer::cluster
