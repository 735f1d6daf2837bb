// Runs one `node_core` on the service lane: gives it the time and the ends of turns, logs what it
// reports, and passes its messages to the servers of this node.
//
//     node_port --> node_core <--> node_network
//                       └--> cluster_node --> node_port, listeners
//
// Runs on: the service lane.
// Owns: the core and the network.
#pragma once

#include "runtime/cluster/session_channel.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/node/backpressure.hpp"
#include "runtime/node/cluster_settings.hpp"
#include "runtime/node/cluster_view.hpp"
#include "runtime/node/lane_pulse.hpp"
#include "runtime/node/node_core.hpp"
#include "runtime/node/node_network.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace gossamer::node {

class node_port;

/// What a node shows to the senders on all threads.
struct node_signals {
  explicit node_signals(const cluster::link_settings& limits)
      : pressure(limits), write_interval(limits.write_interval) {}

  backpressure pressure;
  const duration write_interval;
  /// If the service lane has not run by this time, the process counts as paused.
  std::atomic<time_point> pause_deadline{time_point::max()};
};

class cluster_node final : private node_core::listener, private flushable, private timer {
 public:
  /// The callbacks of the node's owner. None of them may change the node's membership.
  struct listeners {
    std::function<void(const membership::notice&)> member = [](const auto&) {};
    /// Gets the messages that belong to no server, such as those between actors. Report each one
    /// to `handled`, or decline it. Without this function, all are declined.
    std::function<void(const cluster::receipt&, cluster::message&&)> message{};
    /// Called when messages of this member are missing.
    std::function<void(const node_id&)> missed = [](const auto&) {};
    /// Called when `view` may have changed, apart from its counters.
    std::function<void()> changed = [] {};
  };

  /// Starts the node. `lanes` must outlive it.
  cluster_node(lane_group& lanes, cluster_settings settings, std::unique_ptr<node_network> network,
               listeners callbacks, std::shared_ptr<node_signals> signals);
  /// Closes the ports that are still attached.
  // NOLINTNEXTLINE(bugprone-exception-escape): its messages are never valueless variants
  ~cluster_node() override;

  /// Returns the core for a call that changes it, and makes the turn end with `node_core::settle`.
  [[nodiscard]] node_core& core();
  [[nodiscard]] const node_core& state() const { return core_; }
  [[nodiscard]] const membership::member_record& self() const { return core_.self(); }
  /// Returns a snapshot of the cluster. It includes nodes that have left or died lately.
  [[nodiscard]] cluster_view view() const;

  /// Opens the port of a server, which then gets the messages of its scope. Does nothing if the
  /// port is attached.
  void attach(const std::shared_ptr<node_port>& port);
  /// Closes the port, whether it is attached or not.
  void detach(const std::shared_ptr<node_port>& port);
  [[nodiscard]] const std::vector<std::shared_ptr<node_port>>& ports() const { return ports_; }

  /// Reports that a message has been handled, so that its sender may send more.
  void handled(const cluster::receipt& receipt);
  /// Tells all servers that messages of that member are lost on this node.
  void report_gap(const node_id& sender, gap_cause cause, bool affects_clients);
  /// Announces that this node leaves, and calls `done` when the other nodes have had time to hear
  /// it.
  void leave(std::function<void()> done);
  /// Does at once the periodic work that publishes counts and confirmations. The test kit calls it,
  /// because its time stands still.
  void catch_up();

 private:
  void on_lanes(const lane_pulse::state& pulse);
  void flush() override;
  void on_timer(time_point now) override;

  void on_member(const membership::notice& notice) override;
  void on_directory(const directory::actions& orders) override;
  void on_link(const cluster::link_notice& notice) override;
  void on_lost(const node_id& peer_id) override;
  void on_missed_removals(const node_id& source) override;
  void on_other_scope(const node_id& peer_id, std::string_view peer_scope) override;
  void on_message(cluster::exchange_effects::delivery delivery) override;
  void on_events(std::span<cluster::arrived_message> events) override;

  [[nodiscard]] member_view view_of(const membership::member& peer) const;
  void mark_lagging(time_point now);
  void log_member(const membership::notice& notice);
  void log_link(const cluster::link_notice& notice);
  void count_dropped(const cluster::link_notice& notice);
  [[nodiscard]] std::shared_ptr<const cluster::tag_owners> tags() const;
  void publish_tags();

  lane_group& lanes_;
  lane& home_;
  const cluster_settings settings_;
  const listeners callbacks_;
  const std::shared_ptr<node_signals> signals_;
  const time_point started_at_;
  std::unique_ptr<node_network> network_;
  node_core core_;
  lane_pulse pulse_;
  std::vector<std::shared_ptr<node_port>> ports_;

  std::function<void()> left_;
  /// The number of lost messages for each peer's name, over all its boots.
  std::map<std::string, std::uint64_t> dropped_;
  log_limiter log_limiter_;
  time_point met_at_;  // When this node last met another node.
  std::uint64_t vote_changes_ = 0;
  bool tags_changed_ = false;
  bool is_settling_ = false;
  bool has_left_ = false;
  std::string stay_out_reason_;  // Empty unless another node keeps this one out of the cluster.
};

}  // namespace gossamer::node
