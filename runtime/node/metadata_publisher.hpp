// Keeps this node's gossip up to date with what broken links cannot carry: how many members it has
// no link to, and which members would miss messages if it ended now. node_metadata.hpp has the
// format.
//
// The *incarnation* is the version number of a node's own gossip record.
//
// Pure.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/membership/swim.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::node {

class metadata_publisher {
 public:
  explicit metadata_publisher(const membership::settings& settings)
      : version_(settings.metadata), gossip_time_(3 * settings.timing.gossip_interval) {}

  void add_unlinked(const node_id& peer_id) { has_changed_ |= unlinked_.insert(peer_id).second; }
  void remove_unlinked(const node_id& peer_id) { has_changed_ |= unlinked_.erase(peer_id) != 0; }
  void set_clientless(bool is_clientless) {
    has_changed_ |= std::exchange(is_clientless_, is_clientless) != is_clientless;
  }
  /// Renames the host of a node that votes. The caller must then `publish`.
  void set_host(std::string_view name);
  /// Returns the living members whose link is missing.
  [[nodiscard]] const std::set<node_id>& unlinked() const { return unlinked_; }

  /// Looks for unreachable members for which messages wait, at most every 100 ms.
  void update_unsent(time_point now, const cluster::exchange& links);
  /// Sets the last list of a node that leaves: the unreachable members, and those in `unconfirmed`.
  /// `update_unsent` does nothing afterwards. Returns true if the caller must `publish` the list.
  [[nodiscard]] bool set_final_unsent(const cluster::exchange& links,
                                      const std::vector<node_id>& unconfirmed);

  /// Returns true once after the metadata has changed. The caller must then `publish` it.
  [[nodiscard]] bool take_change() { return std::exchange(has_changed_, false); }
  /// Gives the metadata to the membership protocol, whose actions the caller must execute.
  [[nodiscard]] membership::actions publish(time_point now, membership::swim& members);
  /// Returns the time by which gossip has spread the last publication.
  [[nodiscard]] time_point known_at() const { return known_at_; }
  /// Returns by how much the publications have raised this node's incarnation.
  [[nodiscard]] std::uint64_t own_updates() const { return own_updates_; }
  /// Call it when this node continues with a new id, whose incarnations begin anew.
  void renewed() { own_updates_ = 0; }

 private:
  std::string version_;
  const duration gossip_time_;
  std::set<node_id> unlinked_;
  std::vector<node_id> unsent_;
  time_point unsent_check_at_ = time_point::min();
  time_point known_at_ = time_point::min();
  bool is_clientless_ = false;
  bool has_changed_ = false;
  std::uint64_t own_updates_ = 0;
};

}  // namespace gossamer::node
