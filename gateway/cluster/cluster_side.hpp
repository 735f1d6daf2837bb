// Connects one server to its cluster, and implements `server::cluster`. It joins and leaves through
// the node that the server shares with other servers, and calls the application's handlers for
// members and for gaps (lost messages). It also works for a server without a cluster.
//
// Runs on: any thread, except where marked.
#pragma once

#include "actors/supervision/actor_service.hpp"
#include "gateway/cluster/key_owners.hpp"
#include "gateway/cluster/shared_node.hpp"
#include "gateway/http/ticket_key.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/options.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

class cluster_side final : public std::enable_shared_from_this<cluster_side> {
 public:
  /// Calls a function once, on the first lane, or never if the server stops.
  using caller = std::function<void(std::function<void()>)>;

  cluster_side(lane_group& lanes, caller call, std::shared_ptr<remote_actors> actors);
  cluster_side(const cluster_side&) = delete;
  cluster_side& operator=(const cluster_side&) = delete;
  ~cluster_side() { leave({}); }  // The server may never have started, and so never stopped.
  /// Takes part in a cluster. Call it at most once, before the other functions.
  /// Errors: throws std::invalid_argument for a bad option.
  void enter(lane_group& lanes, const cluster_options& options, const std::string& scope,
             const network_choice& network);

  /// Starts the service of `stable_actors`. Call it once, after `enter`.
  void serve_actors(caf::actor_system& system, lane_group& lanes, duration handover_time);

  /// Lets commands such as `gossamer rooms` read this server's state.
  void set_inventory(const control::inventory& inventory);
  /// These three functions return the server's interfaces to the node, or null without a cluster.
  [[nodiscard]] std::shared_ptr<cluster::adapter> adapter() const { return port_; }
  [[nodiscard]] std::shared_ptr<cluster::session_channel> sessions() const { return port_; }
  [[nodiscard]] std::shared_ptr<cluster::service_channel> services() const { return port_; }

  /// Tells the other nodes that this node only emits, and has no clients. Call it before `join`.
  void mark_as_emitter() {
    if (node_ != nullptr) node_->mark_as_emitter();
  }
  /// Tells the other nodes a `node::server_metadata`. Call it before `join`.
  void mark_server(std::string metadata) {
    if (node_ != nullptr) node_->mark_server(std::move(metadata));
  }
  /// Lets the other nodes' counts of sockets wait for another write, for up to 4 s. Call it before
  /// `join`, and only if nothing uses `nsp::cluster_socket_count` or a shared port.
  void let_counts_wait() {
    if (node_ != nullptr) node_->let_counts_wait();
  }
  /// Tells the other nodes whether this node has no port for clients, if this is its only server.
  void set_clientless(bool is_clientless) {
    if (node_ != nullptr) node_->set_clientless(is_clientless);
  }
  /// True once the program has called `cluster_handle::join`.
  std::atomic<bool> was_told_to_join{false};
  /// Starts the node if necessary, and connects this server to it. Like `drain`, `leave` and `end`,
  /// it changes no node without a cluster, and must not be called on a lane.
  [[nodiscard]] result<void> join();
  /// Tells the other nodes that this node will leave soon, if this is its last server.
  void drain();
  /// Tells the other nodes that this node leaves, if this is its last server. See
  /// `shared_node::leave`.
  void leave(time_point resign_by);
  /// Ends a node that is leaving. The other nodes get the time up to `until` to hear of it.
  void end(time_point until);
  /// Detaches the server from the node. Call it on any thread when the server has ended.
  void disconnect();

  /// Returns the named actors of the cluster, or of this server if it is in none.
  [[nodiscard]] remote_actors& actors() const { return *actors_; }
  [[nodiscard]] key_owners& owners() const { return *owners_; }
  [[nodiscard]] actor_service& stable_actors() const { return *stable_actors_; }

  /// Returns true if the node has joined (runtime/node/join_rule.hpp), or if there is no cluster.
  [[nodiscard]] bool has_joined() const;
  /// Returns true if another living node takes clients and is not leaving, so that this node's
  /// clients can go there. Without a cluster it returns true, because a load balancer may know
  /// other servers.
  [[nodiscard]] bool others_stay() const;
  /// Returns the latest snapshot of the cluster, or null before the node has started.
  [[nodiscard]] std::shared_ptr<const node::cluster_view> view() const;
  /// Returns the name of this node, or the id of the process without a cluster.
  [[nodiscard]] std::string own_name() const;
  /// Returns true while too much waits for another node; see `node::backpressure`.
  [[nodiscard]] bool is_full() const {
    return node_ != nullptr && node_->signals()->pressure.is_full();
  }
  /// See `node::backpressure::set_serves_worker`.
  void set_serves_worker(bool serves_worker) const {
    if (node_ != nullptr) node_->signals()->pressure.set_serves_worker(serves_worker);
  }
  /// Returns the keys that all nodes use for TLS session tickets, or nothing without a cluster.
  [[nodiscard]] http::ticket_key_source ticket_keys() const;
  /// Fences this server, which means that it is unready while `vote_report::is_cut_off`. Meanwhile
  /// `close_clients` runs on the first lane, at least once a second. Call it once.
  void fence(std::function<void()> close_clients);
  /// Returns true while the server must have no clients, because of `fence`.
  [[nodiscard]] bool is_fenced() const;
  /// Finds the absent nodes that may still serve clients, if all servers `fence` themselves. A host
  /// stands in for nodes that this one does not know. `done` runs on any thread.
  void find_unfenced(std::function<void(std::vector<std::string>)> done) const;
  void on_member(std::function<void(const member&)> callback);
  void on_gap(std::function<void(const gap&)> callback);
  /// `on_gap` sets this flag, which the server shares.
  const std::shared_ptr<std::atomic<bool>> has_gap_handler =
      std::make_shared<std::atomic<bool>>(false);
  /// Calls the handlers of `on_gap`.
  void notify(const gap& loss);
  /// Call it when a client names a session that this server does not have. Logs a warning, at most
  /// once a minute, if no member can have made the session's id.
  void unknown_session(std::string_view sid, const logger& log);

 private:
  void notify(const member& changed);

  /// All calls of a handler share one copy of it, because a handler may have state.
  template <class T>
  using handler = std::shared_ptr<const std::function<void(const T&)>>;
  template <class T>
  void call_handlers(const std::vector<handler<T>>& handlers, const T& event);

  const caller call_;  // Runs functions in the order in which they were given.
  const std::shared_ptr<key_owners> owners_;
  std::shared_ptr<remote_actors> actors_;
  std::shared_ptr<actor_service> stable_actors_;
  std::shared_ptr<shared_node> node_;
  std::shared_ptr<node::node_port> port_;
  std::string scope_;
  /// The node may run before `enter` returns, for another server.
  std::atomic<bool> is_entered_{false};
  std::atomic<bool> serves_actors_{false};
  std::atomic<bool> is_connected_{false};
  std::atomic<bool> has_left_{false};
  std::atomic<bool> has_fence_{false};
  std::function<void()> close_clients_;  // It is set before `has_fence_`.

  log_limiter log_limiter_;
  std::mutex mutex_;
  std::vector<handler<member>> handlers_;
  std::vector<handler<gap>> gap_handlers_;
};

}  // namespace gossamer::detail
