// Decides whether a server is ready for new clients, and tracks the stages of its start and stop:
//
//     starting ── mark_serving ── mark_will_drain (only with `drain_delay`) ── mark_draining
//
// A mark is never taken back. A server that has never listened can begin to drain (close its
// clients for a stop) too.
//
// Runs on: any thread, except where marked.
#pragma once

#include "gateway/cluster/cluster_side.hpp"
#include "gateway/redis/bridged_adapter.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace gossamer::detail {

class readiness {
 public:
  /// `bridge` is null without Redis. Its owner may set it until the server's constructor returns.
  /// `store_obstacle` returns the reason why the database keeps the server unready, or null.
  readiness(lane_group& lanes, const cluster_side& cluster,
            const std::shared_ptr<redis::bridged_adapter>& bridge,
            std::function<std::size_t()> awaited_count, std::function<const char*()> store_obstacle)
      : lanes_(lanes),
        cluster_(cluster),
        bridge_(bridge),
        awaited_count_(std::move(awaited_count)),
        store_obstacle_(std::move(store_obstacle)) {}

  /// Returns what a starting server still lacks, or an empty text. `is_alone` says that it has no
  /// peers. A text that begins with `copies_reason` makes a supervisor wait longer, and one that
  /// begins with `admission_reason` lets the start end; see `may_start_unready`.
  using start_wait = std::function<std::string(bool is_alone)>;
  static constexpr std::string_view copies_reason = "the node receives its copies";
  static constexpr std::string_view admission_reason = "the node cannot check its users";
  /// Keeps the server unready until the wait is over, unless it has been ready before.
  void wait_at_start(start_wait wait);

  /// Notes that a port for clients is open, or that the server needs none.
  void mark_serving() { serves_ = true; }
  /// Makes the server unready, while it still accepts clients until load balancers have noticed.
  void mark_will_drain() { will_drain_ = true; }
  /// Notes that the server accepts no more clients.
  void mark_draining() { draining_ = true; }

  [[nodiscard]] bool serves() const { return serves_; }
  [[nodiscard]] bool is_draining() const { return draining_; }
  /// True from the beginning of `drain_delay` on.
  [[nodiscard]] bool is_stopping() const { return will_drain_ || draining_; }
  /// Returns the reason why new clients should go to another server, or an empty text if this
  /// server is ready.
  [[nodiscard]] std::string not_ready() const;
  /// True if the server is unready only because of `cluster_options::members_min`, because it is
  /// fenced on a smaller side, or for the `admission_reason`. It is false for a node that replaces
  /// another node, because a rolling restart must not go on with a node that stays unready.
  [[nodiscard]] bool may_start_unready() const;

  /// True if the server is unready only because its copies of the cluster's state are still
  /// arriving.
  [[nodiscard]] bool awaits_copies() const { return not_ready().starts_with(copies_reason); }
  /// Returns when the other nodes know this node, when the server drains, or when `stop_signals`
  /// has got a signal. Calls `while_joining` every few milliseconds. Runs on: a thread that is not
  /// a lane. Limits: it waits at most 2 s longer than the node looks for its cluster.
  void await_others(const std::function<void()>& while_joining = {}) const;

 private:
  /// Works like `not_ready`, but ignores the minimum of members, the votes and the
  /// `start_obstacle`.
  [[nodiscard]] std::string own_obstacle() const;
  [[nodiscard]] bool awaits_hosts(const node::cluster_view* view) const;
  [[nodiscard]] std::string start_obstacle(bool is_alone) const;

  lane_group& lanes_;
  const cluster_side& cluster_;
  const std::shared_ptr<redis::bridged_adapter>& bridge_;
  /// Returns the number of shards whose copies have not arrived yet.
  const std::function<std::size_t()> awaited_count_;
  const std::function<const char*()> store_obstacle_;
  mutable std::mutex mutex_;  // It guards `start_waits_`.
  std::vector<start_wait> start_waits_;
  mutable std::atomic<bool> was_ready_{false};
  std::atomic<bool> will_drain_{false};
  std::atomic<bool> draining_{false};
  std::atomic<bool> serves_{false};
};

}  // namespace gossamer::detail
