// Tells the process that supervises a server, systemd or `gossamer cluster`, about the server's
// state. gateway/ops/service_notice.hpp has the format.
//
// Runs on: any thread. The periodic notices run on a lane, so they cease if that lane hangs.
// Limits: a notice goes out every second, every 50 ms while the server is not ready, and at least
// three times in each watchdog interval.
// Errors: a notice that the socket does not take is dropped.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/ops/service_notice.hpp"
#include "gateway/server/delayed_calls.hpp"
#include "gateway/server/readiness.hpp"
#include "gossamer/options.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>

namespace gossamer::detail {

class supervisor_notifier {
 public:
  supervisor_notifier(const notify_options& settings, const server_core& table,
                      const cluster_side& cluster, const readiness& ready, delayed_calls& delayed,
                      std::function<std::size_t()> session_count);

  /// Begins the periodic notices, which end when `delayed` is closed. Does nothing if the settings
  /// name no socket, or if the notices have begun.
  void start();
  /// Sends a notice at once. Does nothing before `start`.
  void notify();
  /// Sends a notice at once. It and all later notices say that the stop has lost state which only
  /// this node had.
  void notify_loss() {
    has_lost_copies_ = true;
    notify();
  }

 private:
  void notify_again();
  [[nodiscard]] ops::process_state process_state() const;

  const notify_options& settings_;
  const server_core& table_;
  const cluster_side& cluster_;
  const readiness& ready_;
  delayed_calls& delayed_;
  const std::function<std::size_t()> session_count_;
  std::atomic<bool> has_lost_copies_{false};
  std::mutex mutex_;  // It guards the members below.
  ops::notice_sender sender_;
  ops::service_notices notices_;
  bool has_started_ = false;
};

}  // namespace gossamer::detail
