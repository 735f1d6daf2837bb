// Access to the inside of a server, for polling, the npm child, and the in-memory clients of
// gossamer::testing.
#pragma once

#include "runtime/lanes/lane_group.hpp"

#include <functional>
#include <shared_mutex>

namespace gossamer {

namespace control {
struct application_hooks;
}
namespace forwarding {
class session_forwarder;
}
namespace http {
class server;
}
namespace ops {
class metrics;
}
namespace redis {
class bridged_adapter;
}
namespace tracing {
class recorder;
}
namespace transport {
class engine;
}

namespace detail {

class cluster_side;
class readiness;

/// Release it soon, because the end of the server waits for it.
struct server_inside {
  std::shared_lock<std::shared_mutex> entered;  // keeps the rest alive
  lane_group* lanes = nullptr;                  // null after they have ended
  transport::engine* engine = nullptr;          // null after the server has ended
  // These are null if `engine` is.
  http::server* connections = nullptr;
  readiness* ready = nullptr;
  ops::metrics* metrics = nullptr;
  forwarding::session_forwarder* forwarder = nullptr;  // also null without a cluster
  /// Closes the clients within the given time and hands their sessions over, but stays in the
  /// cluster. Runs on: the thread that later calls `server::stop`.
  std::function<void(milliseconds)> retire{};
  redis::bridged_adapter* redis_adapter = nullptr;  // also null without Redis
  tracing::recorder* traces = nullptr;
  /// Set them before `open`, and before the node joins its cluster.
  control::application_hooks* application = nullptr;
  /// Connects to Redis and opens the control socket, for a server that never calls `listen`.
  /// Runs on: a thread that is not a lane.
  std::function<void()> open{};
  cluster_side* cluster = nullptr;
};

}  // namespace detail
}  // namespace gossamer
