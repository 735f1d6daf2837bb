// Drives `reach_rule`: tells it of the machine's addresses, the seeds, the members and the dials,
// and applies its decisions to the node.
//
// Runs on: the service lane.
#pragma once

#include "runtime/discovery/discovery.hpp"
#include "runtime/node/reach_rule.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::node {

class cluster_node;

class reach_watch final : private timer, private reach_rule::machine {
 public:
  class network {
   public:
    /// Closes all links, and opens them again under this address.
    virtual void set_address(const membership::address& endpoint) = 0;
    /// While the address is lost, nothing is sent or received.
    virtual void set_address_lost(bool is_lost) = 0;

   protected:
    ~network() = default;
  };

  /// `bound` is the address of the sockets, and `option` the value of `cluster_advertise`.
  /// `lookups` has the sources of seeds that are no addresses. The references must outlive the
  /// watch.
  reach_watch(lane& home, cluster_node& owner, network& sockets, discovery::discovery& search,
              const membership::address& bound, std::string option,
              std::vector<std::string> lookups);
  ~reach_watch() override = default;

  void seeds_changed();
  void members_changed();
  void dial_answered(const membership::address& endpoint, const membership::address& peer);
  /// `reason` completes a sentence whose subject is the node at `endpoint`.
  void dial_failed(const membership::address& endpoint, error_code error, std::string_view reason);
  /// See `reach_rule::unreached_seeds`.
  [[nodiscard]] std::vector<std::string> unreached_seeds() const {
    return rule_.unreached_seeds(reached());
  }

 private:
  void on_timer(time_point now) override;
  [[nodiscard]] bool has(const membership::address& endpoint) const override;
  [[nodiscard]] net::machine_addresses survey(
      std::span<const membership::address> seeds) const override;
  [[nodiscard]] std::vector<membership::address> reached() const;
  void execute();

  lane& home_;
  cluster_node& node_;
  network& network_;
  discovery::discovery& discovery_;
  reach_rule rule_;
  std::pair<std::vector<membership::address>, bool> voting_seeds_;  // As the votes know them.
  bool has_reported_wait_ = false;
};

}  // namespace gossamer::node
