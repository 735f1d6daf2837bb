// Whether new clients may come to a server, and how far its start or its stop has got.
//
//     starting ── mark_serving ── mark_will_drain (only with `drain_delay`) ── mark_draining
//
// A mark is never taken back. A server that has never listened can begin to drain too.
//
// Runs on: any thread, except where marked.
#pragma once

#include "gateway/cluster/cluster_side.hpp"
#include "gateway/redis/bridged_adapter.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>

namespace gossamer::detail {

class readiness {
 public:
  /// `bridge` is null without Redis. Its owner may set it until the server's constructor returns.
  readiness(lane_group& lanes, const cluster_side& cluster,
            const std::shared_ptr<redis::bridged_adapter>& bridge,
            std::function<std::size_t()> awaited_count, std::function<const char*()> store_obstacle)
      : lanes_(lanes),
        cluster_(cluster),
        bridge_(bridge),
        awaited_count_(std::move(awaited_count)),
        store_obstacle_(std::move(store_obstacle)) {}

  /// A port for clients is open.
  void mark_serving() { serves_ = true; }
  /// The server is unready, but still accepts clients until load balancers have noticed.
  void mark_will_drain() { will_drain_ = true; }
  /// The server accepts no more clients.
  void mark_draining() { draining_ = true; }

  [[nodiscard]] bool serves() const { return serves_; }
  [[nodiscard]] bool is_draining() const { return draining_; }
  /// True from the beginning of `drain_delay` on.
  [[nodiscard]] bool is_stopping() const { return will_drain_ || draining_; }
  /// The reason why new clients should go to another server. Empty if this server is ready.
  [[nodiscard]] std::string not_ready() const;
  /// True if `cluster_options::members_min` is the only reason, unless this node is a replacement:
  /// a roll must not go on with a node that stays unready.
  [[nodiscard]] bool awaits_members() const;

  /// True if the only reason is that copies are still arriving.
  [[nodiscard]] bool awaits_copies() const { return not_ready().starts_with(copies_reason); }
  /// Returns when the other nodes know this node, or when the server drains.
  /// Runs on: a thread that is not a lane.
  /// Limits: it waits at most 2 s longer than `cluster_options::join_time`.
  void await_others() const;

 private:
  static constexpr std::string_view copies_reason = "the node receives its copies";

  /// `not_ready` without the minimum of members.
  [[nodiscard]] std::string own_obstacle() const;

  lane_group& lanes_;
  const cluster_side& cluster_;
  const std::shared_ptr<redis::bridged_adapter>& bridge_;
  const std::function<std::size_t()> awaited_count_;  // See `service_driver`.
  const std::function<const char*()> store_obstacle_;
  mutable std::atomic<bool> was_ready_{false};
  std::atomic<bool> will_drain_{false};
  std::atomic<bool> draining_{false};
  std::atomic<bool> serves_{false};
};

}  // namespace gossamer::detail
