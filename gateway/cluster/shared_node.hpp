// Lets all servers on one actor system share one cluster node. It starts and ends the node, and
// publishes the node's view of the cluster for other threads. Each server has its own *scope*, a
// name that keeps its messages apart.
//
//     server -> cluster_side -+
//                             +-> shared_node -+-> cluster_node
//     server -> cluster_side -+              +-> control_socket, for `gossamer members`
//
// The first server that listens starts the node, and the last one that stops ends it.
//
// Runs on: any thread that is not a lane, except where marked.
#pragma once

#include "actors/remote/remote_actors.hpp"
#include "gateway/cluster/secret.hpp"
#include "gateway/control/control_socket.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/options.hpp"
#include "gossamer/result.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/timer_wheel.hpp"
#include "runtime/node/cluster_node.hpp"
#include "runtime/node/node_port.hpp"
#include "runtime/node/socket_network.hpp"

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::detail {

/// How a node reaches the other nodes. The test kit sets `make_network`; without it the node opens
/// sockets, and `make_carrier` carries its links.
struct network_choice {
  links::carrier_factory make_carrier;
  node::network_factory make_network;
};

class shared_node final : private timer,
                          private flushable,
                          public std::enable_shared_from_this<shared_node> {
 public:
  static constexpr duration publish_interval = seconds(1);
  /// What a server wants to hear. Runs on: the service lane.
  struct listener {
    std::function<void(const member&)> changed;  // Another node's state has changed.
    std::function<void()> viewed;                // `latest` has a newer view.
  };

  /// Takes part in the node of these lanes, and makes it if there is none. `scope` is that of
  /// the server. The first server's `actors` become those of the node.
  /// A server with `make_network` shares its node with no other.
  /// Errors: another server has the scope, or other options for the cluster.
  [[nodiscard]] static net::checked<std::shared_ptr<shared_node>> enter(
      lane_group& lanes, const cluster_options& options, const std::string& scope,
      const network_choice& network, std::shared_ptr<remote_actors> actors, listener callbacks);
  shared_node(lane_group& lanes, cluster_options options, network_choice network,
              std::shared_ptr<remote_actors> actors);
  ~shared_node() override;

  /// Makes this a node that only emits; see `node::emitter_metadata`. Call it before `start`.
  void mark_as_emitter() { only_emits_ = true; }
  /// Announces a `node::server_metadata`. Call it before `start`.
  void mark_server(std::string metadata) {
    const std::lock_guard lock(starting_);
    server_mark_ = std::move(metadata);
  }
  /// See `cluster_side::let_counts_wait`. Call it before `start`.
  void let_counts_wait() { needs_prompt_counts_ = false; }

  /// Starts the node. Does nothing if it runs.
  [[nodiscard]] result<void> start();
  /// Connects the port of a server. Does nothing if it is connected, or if the node does not run.
  void connect(std::shared_ptr<node::node_port> port);
  /// Detaches and closes the port of a server that has ended.
  void disconnect(std::shared_ptr<node::node_port> port);
  /// Lets the commands that ask this node read the state of the server with this scope.
  void set_inventory(const std::string& scope, const control::inventory& inventory);
  /// Tells the other nodes that this node will leave soon, if only the server with this scope uses
  /// it.
  void drain(const std::string& scope);
  /// See `cluster_side::set_clientless`.
  void set_clientless(bool is_clientless);
  /// Calls `done` on the service lane when `latest` shows what the node has done so far. Any
  /// thread.
  void when_viewed(std::function<void()> done);
  /// Removes the server with this scope. After the last server, the node tells the other nodes that
  /// it leaves, and `end` ends it. Until `resign_by`, it first waits while its host gives up its
  /// vote.
  void leave(const std::string& scope, time_point resign_by);
  /// Ends the node when the other nodes have heard that it leaves, or at `until`, but no sooner
  /// than `timeouts::goodbye` after that wait. Does nothing if servers remain.
  void end(time_point until);

  [[nodiscard]] const std::shared_ptr<remote_actors>& actors() const { return actors_; }
  [[nodiscard]] const std::shared_ptr<node::node_signals>& signals() const { return signals_; }
  [[nodiscard]] bool is_ending() const;
  /// Returns the latest view of the cluster, or null before the node has started. Any thread.
  [[nodiscard]] std::shared_ptr<const node::cluster_view> latest() const;

 private:
  struct user {
    std::string scope;
    listener callbacks;
    control::inventory inventory{};
  };
  using outcome = std::promise<std::optional<net::setup_error>>;
  // The following functions run on the service lane.
  [[nodiscard]] std::vector<control::control_socket::server> servers() const;
  void open(node::cluster_settings settings, outcome& done);
  [[nodiscard]] node::cluster_node::listeners listeners();
  [[nodiscard]] remote_actors::node_side side_for_actors();
  void on_notice(const membership::notice& notice);
  void on_message(const cluster::receipt& receipt, cluster::message&& message);
  void notify_actors(const membership::notice& notice);
  void say_goodbye_when_idle();
  void follow_user_secret();
  void log_votes(const node::cluster_view* before, const node::cluster_view& after);
  void flush() override;
  void on_timer(time_point now) override;

  lane_group& lanes_;
  const cluster_options options_;
  const network_choice network_;
  std::atomic<bool> only_emits_{false};
  std::atomic<bool> needs_prompt_counts_{true};
  std::string server_mark_;  // `starting_` guards it.
  const std::shared_ptr<remote_actors> actors_;
  const std::shared_ptr<node::node_signals> signals_;

  std::mutex starting_;
  bool started_ = false;
  std::optional<control::control_socket> control_;
  // Only the service lane uses the following fields.
  std::unique_ptr<node::cluster_node> node_;
  node::socket_network* sockets_ = nullptr;  // The network of `node_`, or null in the test kit.
  std::optional<user_secret> user_secret_;   // `start` sets it if the sockets have no other secret.
  bool has_warned_of_secret_ = false;
  struct goodbye {
    time_point deadline;
    time_point resign_by;
    std::function<void()> done;
  };
  std::atomic<time_point> resigning_at_{};  // When the goodbye has last waited for the votes.
  std::optional<goodbye> goodbye_;          // Set while the goodbye waits for the last messages.
  std::vector<member> changes_;  // Changed members, whose handlers wait for the next view.
  bool is_member_ = true;
  quorum::standing logged_side_ = quorum::standing::majority;

  mutable std::mutex mutex_;
  std::vector<user> users_;
  std::shared_ptr<const node::cluster_view> latest_;
  bool ending_ = false;                    // True once the last server has left.
  std::optional<std::future<void>> left_;  // Becomes ready when the goodbye has spread.
};

}  // namespace gossamer::detail
