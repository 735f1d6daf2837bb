// Connects the nodes of one `world` without sockets. It replaces only `node::socket_network`, so
// the nodes run the same membership, messages and services as in production.
//
// A packet or batch is posted to its receiver's service lane, and is lost only in a partition. The
// nodes' periodic delays are 0, so that what a test does has taken effect when `world::run`
// returns.
//
// Runs on: the test's thread, which also runs the lanes of all servers.
#pragma once

#include "gossamer/options.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/node/node_network.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace gossamer::testing::detail {

class memory_network final : public std::enable_shared_from_this<memory_network> {
 public:
  /// Returns the options for a node in this network. It leaves out the test's options that concern
  /// sockets and files, and chooses a name that no other node has.
  [[nodiscard]] cluster_options adapted(cluster_options test_options);
  [[nodiscard]] node::network_factory factory();

  /// Asks each node to do its periodic work now; see `node::cluster_node::catch_up`.
  void catch_up();
  /// Returns the number of packets and batches that the nodes have sent so far.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }
  /// Returns the lanes of all nodes that are not frozen.
  [[nodiscard]] std::vector<lane_group*> lanes() const;
  [[nodiscard]] bool has_node(const std::string& name) const;
  /// Returns true if there are several nodes, or one that may still wait for a crashed one.
  [[nodiscard]] bool has_had_peers() const { return endpoints_.size() > 1 || has_had_crash_; }

  /// Puts the nodes with these names on a new side, which reaches no other.
  void partition(const std::vector<std::string>& names);
  void heal();
  /// Removes the node of these lanes. The nodes of its side learn that its process has ended.
  void crash(const lane_group& lanes);
  void freeze(const lane_group& lanes) { frozen_.insert(&lanes); }
  /// Returns false if the lanes were not frozen.
  bool thaw(const lane_group& lanes);
  [[nodiscard]] bool is_frozen(const lane_group& lanes) const { return frozen_.contains(&lanes); }

 private:
  class endpoint;

  std::map<membership::address, endpoint*> endpoints_;
  std::set<const lane_group*> frozen_;
  std::uint32_t last_number_ = 0;
  std::uint32_t last_side_ = 0;
  bool has_had_crash_ = false;
  std::uint64_t sent_ = 0;
};

}  // namespace gossamer::testing::detail
