// Gives access to a server's private parts, for polling, for the child process of the npm package,
// and for the in-memory clients of gossamer::testing.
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

/// Destroy this object soon, because the end of the server waits for it.
struct server_inside {
  std::shared_lock<std::shared_mutex> entered;  // Keeps the parts below alive.
  lane_group* lanes = nullptr;                  // Null after the lanes have ended.
  transport::engine* engine = nullptr;          // Null after the server has ended.
  // The remaining members are null if `engine` is null.
  http::server* connections = nullptr;
  readiness* ready = nullptr;
  ops::metrics* metrics = nullptr;
  forwarding::session_forwarder* forwarder = nullptr;  // It is also null without a cluster.
  /// Closes the clients within the given time and hands their sessions over, but stays in the
  /// cluster. Runs on: the thread that later calls `server::stop`.
  std::function<void(milliseconds)> retire{};
  redis::bridged_adapter* redis_adapter = nullptr;  // It is also null without Redis.
  tracing::recorder* traces = nullptr;
  /// Set these callbacks for the control socket's commands before `open`, and before the node joins
  /// its cluster.
  control::application_hooks* application = nullptr;
  /// Connects to Redis and opens the control socket, for a server that never calls `listen`.
  /// Runs on: a thread that is not a lane.
  std::function<void()> open{};
  cluster_side* cluster = nullptr;
  /// Takes the place of `server::stop`, but runs and destroys nothing. It is for lanes without
  /// threads that will never run again, and is null if the lanes are those of the program.
  std::function<void()> abandon{};
};

}  // namespace detail
}  // namespace gossamer
