// A server's part in its cluster, behind `server::cluster`.
//
// Runs on: any thread, except where marked.
#pragma once

#include "gateway/cluster/node_host.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/options.hpp"
#include "runtime/lanes/log_brake.hpp"

#include <atomic>
#include <deque>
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

  cluster_side(caller call, std::shared_ptr<far_actors> actors)
      : call_(std::move(call)), actors_(std::move(actors)) {}
  cluster_side(const cluster_side&) = delete;
  cluster_side& operator=(const cluster_side&) = delete;
  ~cluster_side() { leave(); }  // the server may not have come to life
  /// Takes part in a cluster. Call it at most once, before the other functions.
  /// Errors: throws std::invalid_argument for a bad option.
  void enter(lane_group& lanes, const cluster_options& how, const std::string& scope,
             const links::carrier_factory& make_carrier);

  /// What the server has, for `gossamer rooms` and others.
  void show(const inventory& what);
  /// For the server's sockets. Null without a cluster.
  [[nodiscard]] std::shared_ptr<cluster::port> port() const { return port_; }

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
  [[nodiscard]] far_actors& actors() const { return *actors_; }
  /// Without a name while the node looks for others: one of them may own the key.
  [[nodiscard]] key_owner owner_of(const std::string& key) const;
  void on_owner_change(const std::string& key, std::function<void(const key_owner&)> what);

  /// True if this node knows a member, has nowhere to look for one, or has looked for 5 s. Also
  /// without a cluster.
  [[nodiscard]] bool has_joined() const;
  /// False if clients that leave this node would find no other one: the others leave as well. True
  /// without a cluster, because a load balancer may know other servers.
  [[nodiscard]] bool others_stay() const;
  /// Null before the node has started.
  [[nodiscard]] std::shared_ptr<const links::cluster_view> view() const;
  void on_member(std::function<void(const member&)> what);
  void on_gap(std::function<void(const gap&)> what);
  /// Calls the handlers of `on_gap`.
  void tell(const gap& what);
  /// This server does not know the session. Logs it, at most once a minute, if no member can have
  /// made its id.
  void unknown_session(std::string_view sid, const logger& log);

 private:
  void tell(const member& changed);
  void tell_owners();
  void run_waiting(std::size_t calls);
  void run_next();

  /// Shared by all its calls, because it may have state.
  template <class T>
  using handler = std::shared_ptr<const std::function<void(const T&)>>;
  template <class T>
  void tell_all(const std::vector<handler<T>>& handlers, const T& what);
  struct term {
    key_owner owner;
    /// Epoch and refutations of this node, if it is the owner and stays.
    std::pair<std::uint64_t, std::uint64_t> life{};
  };
  struct watched_key {
    std::string key;
    term last;
    handler<key_owner> tell;
  };
  [[nodiscard]] term term_of(const std::string& key) const;
  /// Adds calls of its handler to `waiting_`, and returns how many. Hold `mutex_`.
  [[nodiscard]] std::size_t compare_owner(watched_key& of);

  const caller call_;
  std::shared_ptr<far_actors> actors_;
  std::shared_ptr<node_host> host_;
  std::shared_ptr<links::node_port> port_;
  std::string scope_;
  std::atomic<bool> has_left_{false};

  log_brake brake_;
  std::mutex mutex_;
  std::vector<handler<member>> handlers_;
  std::vector<handler<gap>> gap_handlers_;
  std::vector<watched_key> keys_;
  std::deque<std::function<void()>> waiting_;  // calls of handlers, in order
};

}  // namespace gossamer::detail
