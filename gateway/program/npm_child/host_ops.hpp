// Serves /metrics, /readyz and /healthz at one address for all workers of a host.
//
// All children listen on the address with SO_REUSEPORT, so it stays open while workers come and go.
// The child that gets a request collects a report from each child. For that, each child listens on
// an abstract Unix socket, whose name has the address and the lowest free number. Such names belong
// to a network namespace as the address does, and end with their process. The number is the label
// `worker`, so reloads make no new time series.
//
// Runs on: the main thread. The object must exist until the process ends.
// Limits: `workers_max` workers. A worker that has not reported within `report_time` counts as
// down.
#pragma once

#include "actors/handlers/blocking_pool.hpp"
#include "gateway/http/server.hpp"
#include "gateway/ops/metrics.hpp"
#include "gossamer/http/router.hpp"
#include "runtime/base/unique_fd.hpp"

#include <functional>
#include <string>
#include <thread>

namespace gossamer::npm_child {

/// A worker that is unready for these reasons leaves its host ready, as long as another one stays.
inline constexpr std::string_view handover_obstacle = "the worker gives its keys away";
inline constexpr std::string_view leaving_obstacle = "the worker no longer listens";
/// A worker that is unready for this reason also makes /healthz fail.
inline constexpr std::string_view hang_obstacle =
    "the application's event loop is blocked for good";

class host_ops {
 public:
  static constexpr unsigned workers_max = 512;
  static constexpr milliseconds report_time{800};

  /// Binds the address, but does not listen yet.
  /// Errors: throws std::invalid_argument for a bad address, and std::runtime_error for an address
  /// that is in use.
  host_ops(lane_group& lanes, std::string address, const ops::metrics& metrics);

  /// Begins to listen, and only logs a failure. `obstacle` is called on any thread, and returns why
  /// this worker is not ready, or an empty text. A second call does nothing.
  void start(std::function<std::string()> obstacle);
  /// Leaves the address to the other workers. Further calls do nothing.
  void withdraw();

 private:
  void answer_siblings(const std::function<std::string()>& obstacle) const;

  const std::string address_;
  const ops::metrics& metrics_;
  unique_fd shared_socket_;
  unique_fd report_socket_;
  http::router routes_;
  http::server server_;
  detail::blocking_pool collectors_{2};
  detail::blocking_pool liveness_collector_{1};  // A probe does not wait behind scrapes.
  std::thread reporter_;
};

}  // namespace gossamer::npm_child
