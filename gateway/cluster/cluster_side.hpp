// A server's part in its cluster, behind `server::cluster`.
//
// Runs on: any thread, except where marked.
#pragma once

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
  ~cluster_side() { leave(); }  // the server may not have come to life
  /// Takes part in a cluster. Call it at most once, before the other functions.
  /// Errors: throws std::invalid_argument for a bad option.
  void enter(lane_group& lanes, const cluster_options& options, const std::string& scope,
             const network_choice& network);

  /// What the server has, for `gossamer rooms` and others.
  void set_inventory(const control::inventory& inventory);
  /// The three interfaces to the node. Each is null without a cluster.
  [[nodiscard]] std::shared_ptr<cluster::adapter> adapter() const { return port_; }
  [[nodiscard]] std::shared_ptr<cluster::session_channel> sessions() const { return port_; }
  [[nodiscard]] std::shared_ptr<cluster::service_channel> services() const { return port_; }

  /// Tells the other nodes that this one only emits, and has no clients. Call it before `join`.
  void mark_as_emitter() {
    if (node_ != nullptr) node_->mark_as_emitter();
  }
  /// These do nothing without a cluster. Not on a lane.
  [[nodiscard]] result<void> join();
  /// Tells the other nodes that this one will leave soon, if this is its last server.
  void drain();
  /// Tells the other nodes that this one leaves, if this is its last server.
  void leave();
  void end(time_point until);
  /// The server has ended. Any thread.
  void disconnect();

  /// The named actors of the cluster, or of this server if it is in none.
  [[nodiscard]] remote_actors& actors() const { return *actors_; }
  [[nodiscard]] key_owners& owners() const { return *owners_; }

  /// See runtime/node/join_rule.hpp. True without a cluster.
  [[nodiscard]] bool has_joined() const;
  /// False if clients that leave this node would find no other one: the others leave as well. True
  /// without a cluster, because a load balancer may know other servers.
  [[nodiscard]] bool others_stay() const;
  /// Null before the node has started.
  [[nodiscard]] std::shared_ptr<const node::cluster_view> view() const;
  /// True while too much waits for another node; see `node::backpressure`.
  [[nodiscard]] bool is_full() const {
    return node_ != nullptr && node_->signals()->pressure.is_full();
  }
  /// The keys that all nodes use for TLS session tickets. Empty without a cluster.
  [[nodiscard]] http::ticket_key_source ticket_keys() const;
  void on_member(std::function<void(const member&)> callback);
  void on_gap(std::function<void(const gap&)> callback);
  /// Calls the handlers of `on_gap`.
  void notify(const gap& loss);
  /// This server does not know the session. Logs it, at most once a minute, if no member can have
  /// made its id.
  void unknown_session(std::string_view sid, const logger& log);

 private:
  void notify(const member& changed);

  /// Shared by all its calls, because it may have state.
  template <class T>
  using handler = std::shared_ptr<const std::function<void(const T&)>>;
  template <class T>
  void call_handlers(const std::vector<handler<T>>& handlers, const T& event);

  const caller call_;  // in order
  const std::shared_ptr<key_owners> owners_;
  std::shared_ptr<remote_actors> actors_;
  std::shared_ptr<shared_node> node_;
  std::shared_ptr<node::node_port> port_;
  std::string scope_;
  std::atomic<bool> is_entered_{false};  // the node may run already, for another server
  std::atomic<bool> has_left_{false};

  log_limiter log_limiter_;
  std::mutex mutex_;
  std::vector<handler<member>> handlers_;
  std::vector<handler<gap>> gap_handlers_;
};

}  // namespace gossamer::detail
