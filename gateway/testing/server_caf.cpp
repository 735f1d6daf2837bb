// The server for tests. The test's thread runs its lanes, in virtual time.
#include "actors/runtime_side.hpp"
#include "actors/sending/room_actors_caf.hpp"
#include "gateway/testing/client_core.hpp"
#include "gateway/testing/environment.hpp"
#include "gateway/testing/wire.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/lanes/actor_runtime_caf.hpp"
#include "runtime/links/basp/node_identity_caf.hpp"

#include <utility>

namespace gossamer::testing {

void world::configure(caf::actor_system_config& config, std::size_t lanes) {
  gossamer::configure(config, environment_->lanes(lanes));
  gossamer::detail::add_actor_types(config);
  links::configure_identity(config);
}

struct server::own_lanes {
  own_lanes(const world& test_world, std::unique_ptr<gossamer::detail::runtime_side> runtime,
            options server_settings)
      : side(std::move(runtime)), settings(std::move(server_settings)) {
    auto& network = test_world.environment_->network();
    side->make_network = network.factory();
    settings.cluster =
        settings.cluster.listen.empty() ? cluster_options{} : network.adapted(settings.cluster);
  }
  std::unique_ptr<gossamer::detail::runtime_side> side;
  options settings;
};

server::own_lanes server::lanes_for(const world& test_world, const options& settings) {
  auto lanes = test_world.environment_->lanes(settings.lanes);
  lanes.lane_inbox_bytes_max = settings.lane_inbox_bytes_max;
  lanes.slow_handler = settings.slow_handler;
  lanes.log = settings.log;
  options rest = settings;
  const auto configure = [add_types = std::exchange(rest.actor_system, {})](auto& config) {
    links::configure_identity(config);
    if (add_types) add_types(config);
  };
  return {test_world,
          gossamer::detail::own_runtime(std::move(lanes), /*with_links=*/false, configure),
          std::move(rest)};
}

server::server(const options& settings) : server(world(), settings) {}

server::server(const world& test_world, const options& settings)
    : server(test_world, lanes_for(test_world, settings), settings) {}

server::server(const world& test_world, caf::actor_system& system, const options& settings)
    : server(test_world,
             own_lanes(test_world, gossamer::detail::attached_runtime(system), settings),
             settings) {}

server::server(const world& test_world, own_lanes&& lanes, const options& settings)
    : gossamer::server(std::move(lanes.side), lanes.settings),
      world_(test_world),
      parser_(settings.parser) {
  const bool is_node = !settings.cluster.listen.empty();
  if (is_node) cluster().join().value();
  world_.environment_->add(this, [this] { return inside().lanes; });
  if (!is_node) return;
  try {
    world_.run();  // Afterwards, all nodes know each other.
  } catch (const std::logic_error&) {
    world_.environment_->remove(this);  // The destructor of this class will not run.
    throw;
  }
}

server::~server() {
  try {
    thaw();
    (void)stop();
    world_.run();  // This lets the clients see that the server has ended.
  } catch (const std::logic_error&) {
    // `run` has found work that never ends, which a destructor cannot report.
  }
  world_.environment_->remove(this);
}

void server::crash() {
  auto internals = inside();
  if (internals.lanes == nullptr) return;  // The server has ended already.
  if (!internals.abandon) detail::fail("a server on the program's own actor system cannot crash");
  world_.environment_->network().crash(*internals.lanes);
  internals.entered.unlock();
  internals.abandon();
  world_.environment_->remove(this);
  world_.run();
}

void server::freeze() {
  if (const lane_group* const lanes = inside().lanes) world_.environment_->network().freeze(*lanes);
}

void server::thaw() {
  const lane_group* const lanes = inside().lanes;
  if (lanes != nullptr && world_.environment_->network().thaw(*lanes)) world_.run();
}

std::shared_ptr<detail::wire> server::make_wire(const connect_options& options) {
  const auto internals = inside();
  auto new_wire = std::make_shared<detail::wire>(
      world_.environment_, detail::destination{this, internals.lanes, internals.engine, parser_},
      options);
  world_.environment_->add(new_wire);
  return new_wire;
}

client server::connect(const connect_options& options) {
  const auto wire = make_wire(options);
  const auto core = std::make_shared<detail::client_core>(options.nsp, options.auth);
  wire->add(core);
  wire->open();
  wire->run();
  return client(core);
}

}  // namespace gossamer::testing
