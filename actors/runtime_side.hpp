// The actor system behind a server, without CAF's headers.
#pragma once

#include "runtime/lanes/lane_group.hpp"
#include "runtime/links/link_carrier.hpp"
#include "runtime/node/node_network.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace caf {
class actor_system;
class actor_system_config;
}  // namespace caf

namespace gossamer::detail {

/// What had not ended when the deadline passed.
struct runtime_left {
  std::size_t deliveries = 0;         // dropped while still queued
  std::size_t actors = 0;             // alive
  std::vector<std::string> handlers;  // each still blocks its lane
  bool late = false;                  // the actor system itself did not end in time
  [[nodiscard]] bool clean() const {
    return deliveries == 0 && actors == 0 && handlers.empty() && !late;
  }
};

/// Runs on: any thread that is not a lane.
class runtime_side {
 public:
  virtual ~runtime_side() = default;
  [[nodiscard]] virtual lane_group& lanes() = 0;
  [[nodiscard]] virtual caf::actor_system& system() = 0;
  /// For links to other nodes. Empty if the system was not prepared for them.
  [[nodiscard]] virtual links::carrier_factory make_carrier() = 0;
  /// True if the lanes belong to the program and keep running when the server has stopped.
  [[nodiscard]] virtual bool lanes_stay() const = 0;
  /// Ends actors and lanes; lanes that stay are left alone. Call once.
  ///
  /// `after_lanes` runs when no lane runs any more, before the lanes are destroyed. For lanes that
  /// stay, that is long after this has returned. It never runs if a lane did not finish its work:
  /// the rest of that work may still need the server. If it returns false, something still refers
  /// to the lanes, and they are never destroyed.
  virtual runtime_left stop(milliseconds deadline, std::function<bool()> after_lanes) = 0;

  /// The test kit sets this, so that the server's node uses no sockets.
  node::network_factory make_network;
};

/// An actor system that belongs to the server. `with_links`: prepared for links to other nodes.
/// `customize` may change its configuration.
[[nodiscard]] std::unique_ptr<runtime_side> own_runtime(
    lane_options options, bool with_links = false,
    const std::function<void(caf::actor_system_config&)>& customize = {});
/// The program's actor system, for one or several servers; its lanes run until it ends.
/// Errors: throws boost::system::system_error if gossamer::configure has not configured the system.
[[nodiscard]] std::unique_ptr<runtime_side> attached_runtime(caf::actor_system& system);

}  // namespace gossamer::detail
