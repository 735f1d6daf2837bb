// The health of a server: ok, draining (it is stopping and accepts no clients), or hanging (a lane
// is blocked).
#pragma once

#include "runtime/lanes/lane_group.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::ops {

struct sources;

struct health {
  bool draining = false;
  std::vector<stuck_lane> hanging;

  /// 200, or 503 if clients should go to another server.
  [[nodiscard]] unsigned http_status() const { return draining || !hanging.empty() ? 503 : 200; }
  /// `{"status":"ok"}`, `{"status":"draining"}` or, even while it drains,
  /// `{"status":"hanging","lanes":[{"lane":0,"handler":"save","held_ms":5300}]}`.
  [[nodiscard]] std::string json() const;
};

/// Any thread.
[[nodiscard]] health check_health(const sources& inputs);

/// Whether a load balancer may send new clients: the server accepts them, has found its cluster and
/// does not leave.
struct readiness {
  std::string missing;  // the reason if it is not ready
  [[nodiscard]] unsigned http_status() const { return missing.empty() ? 200 : 503; }
  /// `{"status":"ready"}` or `{"status":"not ready","reason":"the server stops"}`.
  [[nodiscard]] std::string json() const;
};

/// Any thread.
[[nodiscard]] readiness check_readiness(const sources& inputs);

}  // namespace gossamer::ops
