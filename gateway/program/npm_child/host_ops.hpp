// Serves /metrics, /readyz and /healthz for all workers of a host, at one address.
//
// All children listen there with SO_REUSEPORT, so the address stays open while workers come and go.
// The child that gets a request collects a report from each child. For that, each listens on an
// abstract Unix socket, whose name has the address and the lowest free number. Such names belong to
// a network namespace as the address does, and end with their process. The number is the label
// `worker`, so reloads make no new time series.
//
// Runs on: the main thread. It must exist until the process ends.
// Limits: `workers_max` workers. One that has not reported within `report_time` counts as down.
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

class host_ops {
 public:
  static constexpr unsigned workers_max = 512;
  static constexpr milliseconds report_time{800};

  /// Binds the address, but does not listen yet.
  /// Errors: throws std::invalid_argument for a bad address, and std::runtime_error for one in use.
  host_ops(lane_group& lanes, std::string address, const ops::metrics& metrics);

  /// `obstacle` says why this worker is not ready, on any thread. A failure is logged.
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
  std::thread reporter_;
};

}  // namespace gossamer::npm_child
