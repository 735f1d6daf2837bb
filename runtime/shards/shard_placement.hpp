// Which nodes hold each shard of a service.
//
// Pure. Nodes with the same roster get the same result, by rendezvous hashing over the nodes that
// have the service and stay. If all of them leave, all count.
#pragma once

#include "runtime/cluster/service.hpp"
#include "runtime/shards/shard.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace gossamer::shards {

class shard_placement {
 public:
  explicit shard_placement(std::size_t copies) : copies_(copies) {}

  void update(const cluster::roster& now, bool is_leaving);
  /// Equal on nodes that agree on who has the service, and who leaves.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  /// The owner comes first. Empty before the first `update`.
  [[nodiscard]] const std::vector<node_id>& holders_of(std::size_t shard) const {
    return holders_[shard];
  }

 private:
  std::size_t copies_;
  std::uint64_t digest_ = 0;
  std::array<std::vector<node_id>, shard_count> holders_;
};

}  // namespace gossamer::shards
