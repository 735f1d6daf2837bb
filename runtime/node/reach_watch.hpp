// Keeps a node within reach of other hosts, or tells the operator why it is not.
//
// - A node is *isolated* while it has no member on another host; the other workers of its own host
//   do not count. It then keeps contacting its seeds, and warns of those that it cannot reach.
// - With `cluster_advertise = auto`, the node moves to the address that leads to its seeds when it
//   first learns of one elsewhere, and whenever it is isolated.
// - If the machine loses the advertised address, the node chooses again. If that fails, it stays
//   out of the cluster, because it could still send, and would seem to return again and again.
//
// Runs on: the service lane.
// Limits: one warning a minute for each seed.
#pragma once

#include "runtime/discovery/discovery.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::node {

class cluster_node;

class reach_watch final : private timer {
 public:
  static constexpr duration interval = seconds(2);
  /// Hosts that start together do not warn of each other during this time.
  static constexpr duration start_grace = seconds(10);

  class network {
   public:
    /// Closes all links, and opens them again under this address.
    virtual void set_address(const membership::address& endpoint) = 0;
    /// While the address is lost, nothing is sent or received.
    virtual void set_address_lost(bool is_lost) = 0;

   protected:
    ~network() = default;
  };

  /// `bound` is the address of the sockets, and `option` the value of `cluster_advertise`. The
  /// references must outlive the watch.
  reach_watch(lane& home, cluster_node& owner, network& sockets, discovery::discovery& search,
              const membership::address& bound, std::string option);
  ~reach_watch() override = default;

  void seeds_changed();
  void members_changed();
  /// `reason` completes a sentence whose subject is the node at `endpoint`.
  void dial_failed(const membership::address& endpoint, error_code error, std::string_view reason);

 private:
  void on_timer(time_point now) override;
  void check_address();
  void follow_seeds();
  void move_to(const membership::address& endpoint, log_level level, std::string_view reason);
  [[nodiscard]] const membership::address& advertised() const;
  [[nodiscard]] bool is_on_other_host(const membership::address& endpoint) const;
  [[nodiscard]] bool listens_everywhere() const;

  lane& home_;
  cluster_node& node_;
  network& network_;
  discovery::discovery& discovery_;
  const membership::address bound_;
  const std::string option_;
  const time_point warns_from_;
  const bool owns_address_;  // False behind NAT, and for a loopback address, which always stays.
  std::vector<membership::address> remote_seeds_;
  std::size_t contact_count_ = 0;
  bool is_isolated_ = true;
  bool has_had_remote_seed_ = false;
  bool lacked_address_ = false;  // True if the last check did not find the address.
  log_limiter log_limiter_;
};

}  // namespace gossamer::node
