// Chooses the nodes that hold each shard of a service, so that its copies do not fail together.
//
// Pure. Nodes with the same roster get the same result, by rendezvous hashing over the nodes that
// have the service and stay. If all such nodes leave, they all count. Once all nodes announce their
// zones and hosts, each replica comes from the least used zone, and then from the least used host.
#pragma once

#include "runtime/cluster/service.hpp"
#include "runtime/shards/shard.hpp"

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace gossamer::shards {

class shard_placement {
 public:
  explicit shard_placement(std::size_t copies) : copies_(copies) {}

  void update(const cluster::roster& members, bool is_leaving);
  /// Returns a hash that is equal on nodes which agree on who has the service, and who leaves.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  /// Returns the shard's owner, and then its replicas. The list is empty before the first `update`,
  /// and if no node has the service.
  [[nodiscard]] const std::vector<node_id>& holders_of(std::size_t shard) const {
    return holders_[shard];
  }

  /// True if the shard should have several copies, and they are all on one of several hosts.
  [[nodiscard]] bool is_confined(std::size_t shard) const {
    return has_several_hosts_ && is_on_one_host_[shard];
  }

 private:
  std::size_t copies_;
  bool has_several_hosts_ = false;
  std::bitset<shard_count> is_on_one_host_;
  std::uint64_t digest_ = 0;
  std::array<std::vector<node_id>, shard_count> holders_;
};

}  // namespace gossamer::shards
