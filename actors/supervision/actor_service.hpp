// The service behind `singleton`, `any_of` and `on_actors_change` of one server. It runs the
// singletons that `singleton_election` gives to this node, each under a supervisor that has the
// singleton's name. It points the callers' stable handles at the actors that have their names.
//
// A node that stops waits until the callers have sent their last messages, and its named actors
// have handled them. Singletons and named supervisors also get time for their promised answers.
//
// Runs on: any thread, except where marked.
// Limits: `handles_max` names with a handle in use. A message waits at most `wait_time_max`.
#pragma once

#include "actors/remote/remote_actors.hpp"
#include "actors/supervision/actor_figures.hpp"
#include "runtime/node/cluster_view.hpp"
#include "runtime/node/service_driver.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::detail {

class actor_service : public node::service_driver {
 public:
  static constexpr std::size_t handles_max = 4096;
  static constexpr duration wait_time_max = seconds(30);

  using signature_source = remote_actors::signature_source;
  /// Calls functions on the first lane, in order, or never if the server stops.
  using caller = std::function<void(std::function<void()>)>;
  using factory = std::function<caf::actor(std::uint64_t fence)>;
  using change_handler = std::function<void(const std::vector<caf::actor>&)>;

  /// Errors: throws std::invalid_argument for a bad name, a second offer, or too many offers.
  virtual void offer(const std::string& name, factory make_instance,
                     signature_source signatures) = 0;
  /// These two functions change this node's actor of a name, for the handles' next messages too.
  /// Errors: throw std::invalid_argument for the name of a singleton, for a handle from
  /// `handle_of`, and as `remote_actors::add` does.
  virtual void add_name(const std::string& name, const caf::actor& actor) = 0;
  virtual void remove_name(const std::string& name) = 0;
  /// Returns the stable handle of a singleton, or of any actor with the name. It is empty after
  /// `close`. Errors: throws std::invalid_argument for a bad name, or too many handles.
  [[nodiscard]] virtual caf::actor handle_of(const std::string& name, bool is_singleton,
                                             signature_source wanted) = 0;
  virtual void watch(const std::string& name, change_handler on_change,
                     signature_source wanted) = 0;

  /// Notes which members are leaving, or may be down. Runs on: the service lane.
  virtual void update(const node::cluster_view& view) = 0;
  /// Returns the figures of the singletons and pools of the server's actor system.
  [[nodiscard]] virtual std::vector<actor_figures> figures() const = 0;
  /// False if a stop need not wait for this service.
  [[nodiscard]] virtual bool is_used() const = 0;

 protected:
  using service_driver::service_driver;
};

/// `nodes` is null without a cluster. A singleton has `end_time` to end, of which a stop waits half
/// for promised answers. Call `start` next.
[[nodiscard]] std::shared_ptr<actor_service> make_actor_service(
    caf::actor_system& system, lane_group& lanes, std::shared_ptr<cluster::service_channel> nodes,
    std::shared_ptr<remote_actors> names, actor_service::caller call, duration end_time);

}  // namespace gossamer::detail
